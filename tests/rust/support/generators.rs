//! Proptest generators for strategies, faults, contracts and whole scenarios.

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::strategy::Strategy as Generate;
use proptest::test_runner::RngAlgorithm;
use retryscope::model::circumstance::CircumstanceKind;
use retryscope::model::contract::{
    Contract, InProgress, KeyRecording, Keys, Mismatch, ReadPath, Reads, Repeat, Retention, StoredOutcomes,
    UnfinishedKey,
};
use retryscope::model::fault::{
    Call, CallFault, Copies, FaultPlan, LookupFault, LookupOutcome, MessageDelivery, Outage, OutageResponse, Pause,
    RequestDelivery, ServiceOutcome,
};
use retryscope::model::number::WholeNumber;
use retryscope::model::scenario::Agent;
use retryscope::model::spec::RunSpec;
use retryscope::model::strategy::{
    Attempts, Backoff, Crash, Drift, Jitter, KeySource, OnExhausted, Reaction, RetryTrigger, SuccessCache, Survival,
    Transport, Verify,
};
use retryscope::model::task::{Args, Name};
use retryscope::model::{Fault, Scenario, SimDuration, Strategy, Task, Text};
use retryscope::sim::simulate;
use retryscope::trace::Trace;
use serde_json::{Map, Value, json};
use strum::VariantArray as _;

use crate::support::effort;

/// Durations on both sides of the default latency, timeouts and lags.
fn span() -> impl Generate<Value = SimDuration> {
    select(vec![0, 1, 500, 1_000, 2_000, 4_000, 8_000, 29_000, 30_000, 31_000, 90_000, 120_000, 3_600_000, 86_400_000])
        .prop_map(SimDuration::ms)
}

fn some_time() -> impl Generate<Value = SimDuration> {
    span().prop_map(|span| span.max(SimDuration::ms(1)))
}

fn reaction() -> impl Generate<Value = Reaction> {
    prop_oneof![
        6 => Just(Reaction::Retry),
        1 => Just(Reaction::Fail),
        1 => Just(Reaction::Escalate),
        1 => Just(Reaction::Completed),
    ]
}

fn backoff() -> impl Generate<Value = Backoff> {
    let jitter = select(vec![Jitter::None, Jitter::Full, Jitter::Equal]);
    (span(), 1_u32..=10, span(), jitter).prop_map(|(first, factor, cap, jitter)| Backoff {
        first,
        factor: WholeNumber::new(factor),
        cap,
        jitter,
    })
}

fn survival() -> impl Generate<Value = Survival> {
    select(vec![Survival::Kept, Survival::Lost])
}

fn key() -> impl Generate<Value = KeySource> {
    use KeySource::{AfterFirst, None, PerAttempt, PerIntent, PerRun};
    select(vec![None, PerAttempt, PerIntent, PerRun, AfterFirst])
}

prop_compose! {
    fn reactions()(r in proptest::array::uniform7(reaction())) -> [Reaction; 7] { r }
}

prop_compose! {
    pub(crate) fn strategy()(
        key in key(),
        verify in select(vec![Verify::None, Verify::LookAlike, Verify::LookAlikeSince, Verify::ByKey]),
        max_attempts in 1_u32..=4,
        (timeout, backoff, verify_after, verify_knows_lag) in (some_time(), backoff(), span(), any::<bool>()),
        [on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable, on_unverified] in reactions(),
        on_exhausted in select(vec![OnExhausted::Failed, OnExhausted::Escalate, OnExhausted::Completed]),
        memo in select(vec![SuccessCache::None, SuccessCache::ByTask, SuccessCache::ByArguments]),
        transport in proptest::option::of((0_u32..=3, some_time(), backoff(), any::<bool>(), subsequence(RetryTrigger::VARIANTS, 0..=5))),
        drift in proptest::option::weighted(0.2, (2_u32..=3, any::<bool>(), any::<bool>())),
        crash in proptest::option::weighted(0.2, (span(), span(), survival(), survival())),
    ) -> Strategy {
        Strategy {
            name: Text::new("generated"),
            key,
            verify,
            max_attempts: Attempts::new(max_attempts),
            timeout,
            backoff,
            on_refused,
            on_exhausted,
            on_timeout,
            on_server_error,
            on_reset,
            on_conflict,
            on_unavailable,
            on_unverified,
            verify_after,
            verify_knows_lag,
            memo,
            transport: transport.map(|(retries, timeout, backoff, repeats_key, retry_on)| Transport {
                retries: WholeNumber::new(retries), timeout, backoff, repeats_key, retry_on: retry_on.try_into().unwrap(),
            }),
            drift: drift.map(|(from, amount, key_follows)| {
                let (name, value) = if amount { ("amountCents", 5_000) } else { ("stamp", 2) };
                let args = Map::from_iter([(name.to_owned(), Value::from(value))]);
                Drift { from_attempt: WholeNumber::new(from), args, key_follows }
            }),
            crash: crash.map(|(at, resume_after, key, progress)| Crash { at, resume_after, key, progress }),
        }
    }
}

fn request() -> impl Generate<Value = RequestDelivery> {
    prop_oneof![
        3 => Just(RequestDelivery::Once(MessageDelivery::Delivered)),
        2 => Just(RequestDelivery::Once(MessageDelivery::Lost)),
        2 => span().prop_map(|by| RequestDelivery::Once(MessageDelivery::Delayed(by))),
        1 => Just(RequestDelivery::Once(MessageDelivery::Drawn { from: SimDuration::secs(40), to: SimDuration::secs(7_200) })),
        2 => (2_u32..=4, span()).prop_map(|(copies, apart)| RequestDelivery::Copied { copies: Copies::new(copies), apart }),
        2 => (2_u32..=4, some_time()).prop_map(|(n, lease)| RequestDelivery::Leased { lease, deliveries: Copies::new(n) }),
        1 => Just(RequestDelivery::Once(MessageDelivery::Reset)),
        1 => Just(RequestDelivery::Refused),
    ]
}

fn response() -> impl Generate<Value = MessageDelivery> {
    prop_oneof![
        3 => Just(MessageDelivery::Delivered),
        2 => Just(MessageDelivery::Lost),
        2 => span().prop_map(MessageDelivery::Delayed),
        1 => Just(MessageDelivery::Drawn { from: SimDuration::secs(40), to: SimDuration::secs(7_200) }),
        1 => Just(MessageDelivery::Reset),
    ]
}

fn service() -> impl Generate<Value = ServiceOutcome> {
    prop_oneof![
        4 => Just(ServiceOutcome::Works),
        1 => Just(ServiceOutcome::ErrorBefore),
        1 => Just(ServiceOutcome::ErrorAfter),
        1 => Just(ServiceOutcome::Unavailable),
        1 => Just(ServiceOutcome::RateLimited { retry_after: SimDuration::secs(20) }),
        1 => Just(ServiceOutcome::Crash),
    ]
}

prop_compose! {
    fn plan()(
        calls in proptest::collection::vec((request(), service(), response()), 0..5),
        lookups in proptest::collection::vec((response(), 0_u8..3, span(), response()), 0..3),
        outage in proptest::option::weighted(0.2, (span(), some_time(), any::<bool>())),
        pauses in proptest::collection::vec(span(), 0..3),
    ) -> FaultPlan {
        let calls = calls.into_iter().zip(1..).map(|((request, service, response), n)| CallFault {
            call: Call::new(n), request, service, response,
        });
        let lookups = lookups.into_iter().zip(1..).map(|((request, service, lag, response), n)| LookupFault {
            lookup: Call::new(n),
            request,
            service: [LookupOutcome::Works, LookupOutcome::Error, LookupOutcome::Lag(lag)][usize::from(service)],
            response,
        });
        let outages = outage.into_iter().map(|(from, long, silent)| Outage {
            from,
            until: from + long,
            sees: if silent { OutageResponse::Nothing } else { OutageResponse::Unavailable },
        });
        let pauses = pauses.into_iter().zip(1..).map(|(lasts, n)| Pause { pause: Call::new(n), lasts });
        FaultPlan {
            calls: calls.collect(),
            lookups: lookups.collect(),
            outages: outages.collect(),
            pauses: pauses.collect(),
        }
    }
}

prop_compose! {
    pub(crate) fn contract()(
        keys in select(vec![Keys::Stored, Keys::Stored, Keys::Required, Keys::Ignored, Keys::Refused]),
        retention in prop_oneof![Just(Retention::Forever), span().prop_map(Retention::For)],
        mismatch in select(vec![Mismatch::Refuse, Mismatch::Answer]),
        (in_progress, lock, unfinished) in (
            select(vec![InProgress::Conflict, InProgress::Wait, InProgress::BothRun]),
            prop_oneof![Just(Retention::Forever), span().prop_map(Retention::For)],
            select(vec![UnfinishedKey::InProgress, UnfinishedKey::Success]),
        ),
        stores in select(vec![StoredOutcomes::Successes, StoredOutcomes::Everything]),
        repeat in select(vec![Repeat::Replay, Repeat::Conflict]),
        recorded in select(vec![KeyRecording::WithEffect, KeyRecording::Before, KeyRecording::After]),
        processing in prop_oneof![Just(SimDuration::ZERO), span()],
        (path, lag, by_key) in (select(vec![ReadPath::Works, ReadPath::Works, ReadPath::Fails, ReadPath::None]),
            prop_oneof![Just(SimDuration::ZERO), span()], any::<bool>()),
        prior in any::<bool>(),
    ) -> Contract {
        let prior = prior.then(|| serde_json::from_str(r#"{"customer": "acme", "amountCents": 4900}"#).unwrap());
        Contract {
            name: Text::new("generated"),
            keys, retention, mismatch, in_progress, lock, unfinished, stores, repeat, recorded, processing,
            reads: Reads { path, lag, by_key },
            ledger: prior.into_iter().collect(),
            source: None,
        }
    }
}

fn other_task(id: &str, cents: u64) -> Task {
    let args = [("customer", Value::from("acme")), ("amountCents", Value::from(cents))];
    Task {
        id: Name::new(id).unwrap(),
        tool: Name::new("create_charge").unwrap(),
        args: Args::new(args.map(|(k, v)| (k.to_owned(), v)).into_iter().collect()).unwrap(),
        effect: None,
    }
}

prop_compose! {
    fn agent()(
        starts_at in span(),
        task in proptest::option::of(select(vec![other_task("task-43", 4_900), other_task("task-44", 700)])),
        strategy in proptest::option::of(strategy()),
    ) -> Agent {
        Agent { starts_at, task, strategy }
    }
}

prop_compose! {
    fn any_scenario()(
        strategy in strategy(),
        plan in plan(),
        contract in contract(),
        latency in span(),
        horizon in span(),
        seed in any::<u32>(),
        others in prop_oneof![3 => Just(vec![]), 1 => proptest::collection::vec(agent(), 1..4)],
    ) -> Scenario {
        let mut scenario = Scenario::new(strategy, Fault { name: Text::new("generated"), plan });
        scenario.contract = contract;
        scenario.network.latency = latency;
        scenario.horizon = horizon;
        scenario.seed = seed;
        scenario.others = others;
        scenario
    }
}

pub(crate) fn sensible() -> impl Generate<Value = Scenario> {
    any_scenario().prop_filter("makes no sense together", |scenario| scenario.check().is_ok())
}

/// Any file: a generated scenario or one of the 16 runs, perhaps with a pinned or hashed key, and with circumstances.
pub(crate) fn any_spec() -> impl Generate<Value = RunSpec> {
    let keys = vec![
        json!({}),
        json!({}),
        json!({ "key": "hashed" }),
        json!({ "key": "pinned" }),
        json!({ "key": "pinned", "material": ["amountCents"] }),
        json!({ "key": "pinned", "keyLifetime": "0s" }),
        json!({ "key": "pinned", "keyLifetime": "40s", "material": ["amountCents"] }),
    ];
    let scenario = prop_oneof![sensible().boxed(), select(Scenario::presets().collect::<Vec<_>>())];
    let circumstances: Vec<&str> = CircumstanceKind::VARIANTS.iter().map(|kind| kind.name()).collect();

    let parts = (scenario, select(keys), subsequence(circumstances, 0..=2));
    parts.prop_filter_map("makes no sense together", |(scenario, key, circumstances)| {
        let mut file = scenario.to_expanded_json();
        file["strategy"].as_object_mut()?.extend(key.as_object()?.clone());
        file["whatIf"] = json!(circumstances);
        RunSpec::from_json(&file.to_string()).ok()
    })
}

pub(crate) fn run(scenario: &Scenario) -> Trace {
    simulate(scenario).expect("generated scenarios stay small")
}

/// `cases` is the number for a thorough run. `.cargo/config.toml` fixes the seed.
///
/// `prop_oneof!` seeds a generator per choice, so one that is cheap to seed halves the run time.
pub(crate) fn times(cases: u32) -> ProptestConfig {
    ProptestConfig {
        cases: effort::count(cases),
        failure_persistence: None,
        rng_algorithm: RngAlgorithm::XorShift,
        ..ProptestConfig::default()
    }
}

/// `all` cases of a property in a thorough run, otherwise `sample`.
pub(crate) fn times_or(all: u32, sample: u32) -> ProptestConfig {
    ProptestConfig { cases: effort::either(all, sample), ..times(all) }
}
