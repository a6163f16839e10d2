//! Properties of all runs, over generated strategies, faults, contracts and agents.

use std::sync::Arc;

use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::Strategy as _;

use retryscope::model::by_name::Preset;
use retryscope::model::contract::{Contract, InProgress, KeyRecording, Keys, Retention};
use retryscope::model::fault::{Call, CallFault, Copies, FaultPlan, MessageDelivery, RequestDelivery};
use retryscope::model::gallery;
use retryscope::model::json::from_str;
use retryscope::model::number::WholeNumber;
use retryscope::model::strategy::{Attempts, Backoff, Jitter, KeySource, RetryOn, Survival, Transport, Verify};
use retryscope::model::task::{Args, Name};
use retryscope::model::{Fault, Scenario, SimDuration, Strategy, Text, Time};
use retryscope::sim::alternatives::alternatives;
use retryscope::sim::{EVENTS_MAX, Simulator, simulate};
use retryscope::trace::story::sentence;
use retryscope::trace::{
    Divergence, Event, EventKind, OutcomeKind, Recorder, Report, Snapshot, Tally, Trace, Verdict, divergence,
};
use retryscope_screen::screens::why::state::Why;
use serde_json::Value;

use crate::support::effort;
use crate::support::spec_of;

use crate::support::generators::times_or;
pub(crate) use crate::support::generators::{contract, run, sensible, strategy, times};

/// Whether the two runs are described differently at their divergence.
fn tells_apart(one: &Trace, other: &Trace, parts: &Divergence) -> bool {
    let said = |trace: &Trace, event: Option<Event>| event.map(|event| (event.agent, sentence(trace, &event)));
    said(one, parts.one) != said(other, parts.other)
}

// ── Properties ───────────────────────────────────────────────────────────────────────────────────

proptest! {
    #![proptest_config(times_or(2_000, 100))]

    #[test]
    fn every_duplicate_has_causes_and_none_lies_in_the_future(
        scenario in sensible(), share in 0_u64..=100,
    ) {
        let trace = run(&scenario);
        let known = Time::from_ms(trace.end().as_ms() * share / 100);

        let links = Why::new(&trace, known).links;

        prop_assert!(!links.is_empty() || !Snapshot::at(&trace, known).is_duplicate());
        prop_assert!(links.iter().all(|link| link.at <= known), "{links:#?}");
        prop_assert!(links.is_sorted_by_key(|link| link.at), "{links:#?}");
    }

    #[test]
    fn alternatives_match_a_fresh_simulation(scenario in sensible()) {
        let trace = run(&scenario);
        prop_assert_eq!(divergence(&trace, &trace), None);
        for message in effort::sampled(trace.messages().take(6), 3) {
            let all = alternatives(&trace, message.id).unwrap_or_default();
            prop_assert!(all.is_empty() || all.iter().filter(|one| one.is_present()).count() == 1, "{message:?}");
            for alternative in all {
                let changed = run(&alternative.scenario);
                prop_assert_eq!(alternative.tally, changed.tally());
                let parts = divergence(&trace, &changed);
                prop_assert!(parts.is_none_or(|parts| tells_apart(&trace, &changed, &parts)), "{parts:?}");
                prop_assert!(!alternative.is_present() || parts.is_none());
                prop_assert!(alternative.scenario.check().is_ok());
            }
        }
    }
}

/// Whether the contract guarantees at most one effect per stored key.
fn keeps_keys(contract: &Contract) -> bool {
    contract.locks_keys() && contract.lock == Retention::Forever && contract.recorded != KeyRecording::After
}

proptest! {
    #![proptest_config(times_or(10_000, 250))]

    #[test]
    fn every_run_keeps_the_invariants(scenario in sensible()) {
        let trace = run(&scenario);
        let end = Snapshot::at(&trace, trace.end());

        // Time is monotonic, and every agent eventually reports.
        prop_assert!(trace.events().is_sorted_by_key(|event| event.at));
        for agent in trace.agents() {
            prop_assert!(end.report_of(agent).is_some());
        }

        // Each message arrives at most once, at its scheduled time.
        let mut arrived = vec![false; trace.messages().len()];
        for event in trace.events() {
            if let EventKind::Arrived(id) | EventKind::ArrivedToNobody(id) = event.what {
                prop_assert_eq!(trace.message(id).arrives_at(), Some(event.at));
                prop_assert!(!std::mem::replace(&mut arrived[id.index()], true));
            }
        }

        // A stored, unexpired key is charged once.
        if keeps_keys(&scenario.contract) {
            for (n, charge) in end.ledger.iter().enumerate() {
                let Some(key) = charge.key else { continue };
                let again = end.ledger[..n].iter().filter(|other| other.key == Some(key));
                // A key is kept from its arrival on, which is its processing time before the charge.
                for other in again {
                    let since = charge.at.since(other.at);
                    prop_assert!(!scenario.contract.retention.holds(since), "{key:?} {since:?}");
                }
            }
        }

        // All ways of counting agree with the trace.
        let tally = trace.tally();
        prop_assert_eq!(spec_of(&scenario).outcome_with(&mut Simulator::default()).map(|(tally, _)| tally), Ok(tally));
        let spec = spec_of(&scenario);
let prepared = spec.participants();
        let mut simulator = Simulator::default();
        prop_assert_eq!(simulator.count_under(&prepared, &FaultPlan::default(), 0).is_ok(), true);
        prop_assert_eq!(simulator.count_under(&prepared, &scenario.fault.plan, scenario.seed), Ok(tally));

        // Per-task counts add up to the total.
        let of_tasks = end.ledger.iter().filter(|charge| charge.task.is_some()).count();
        prop_assert_eq!(of_tasks, tally.charges as usize);
        prop_assert_eq!(tally.by_task.iter().map(|n| u32::from(*n)).sum::<u32>(), tally.charges);
        let participants = spec.participants();
        prop_assert_eq!(tally.kinds(&participants).collect::<Vec<_>>(), trace.kinds());
    }

    #[test]
    fn snapshots_match_an_incrementally_built_trace(scenario in sensible(), share in 0_u64..=100) {
        let trace = run(&scenario);
        let at = Time::from_ms(trace.end().as_ms() / 100 * share);
        let whole = Snapshot::at(&trace, at);
        // A trace that is queried while it grows gives the same results.
let mut growing = Trace::new(Arc::new(scenario.clone()));
let mut tally = Tally::default();
        for event in trace.during(Time::ZERO, at) {
            growing.record(*event);
            tally.record(*event);
            prop_assert_eq!(growing.tally(), tally);
        }
        let grown = Snapshot::at(&growing, at);
        prop_assert!(whole.attempts().eq(grown.attempts()) && whole.lookups().eq(grown.lookups()));
        prop_assert_eq!((&whole.wire, whole.ledger), (&grown.wire, grown.ledger));
        prop_assert_eq!(whole.ended, grown.ended);
        prop_assert!(trace.agents().all(|agent| whole.gap_of(agent) == grown.gap_of(agent)));
        for agent in trace.agents() {
            prop_assert_eq!(whole.doing_of(agent), grown.doing_of(agent));
            prop_assert_eq!((whole.report_of(agent), whole.belief_of(agent)), (grown.report_of(agent), grown.belief_of(agent)));
            prop_assert_eq!(trace.agent_actions(agent, at), growing.agent_actions(agent, at));
        }
        prop_assert_eq!(trace.service_actions(at), growing.service_actions(at));
        for event in trace.events() {
            prop_assert!(!retryscope::trace::story::sentence(&trace, event).is_empty());
        }
    }

    /// The narration of an empty lookup names any charge that it missed.
    #[test]
    fn narration_never_contradicts_the_ledger(scenario in sensible()) {
        let trace = run(&scenario);
        for event in trace.events() {
            let EventKind::Read { found: None, lag, .. } = event.what else { continue };
            let told = retryscope::trace::story::sentence(&trace, event);
            let own = &trace.task_of(event.agent).args;
            let stands = |charge: &&retryscope::trace::world::Charge| charge.at < event.at && trace.args_of(charge) == own;
            let stand: Vec<_> = trace.ledger().iter().filter(stands).collect();
            let named = stand.iter().find(|charge| told.contains(&format!("{} ", charge.id)));
            prop_assert_eq!(named.is_some(), !stand.is_empty(), "{}", told);
            prop_assert_eq!(told.contains("ch_"), !stand.is_empty(), "{}", told);
            prop_assert!(named.is_none_or(|charge| told.contains(&charge.at.to_string())), "{}", told);
            // Lag only hides recent charges.
            let is_hidden = named.is_some_and(|charge| charge.at + lag > event.at);
            prop_assert_eq!(told.contains("the read is stale"), is_hidden, "{}", told);
            prop_assert_eq!(told.contains("earlier"), !lag.is_zero(), "{}", told);
        }
    }

    /// Proposition 1 (arXiv 2609.29095): a keyless strategy that completes within T after a lost request causes a
    /// duplicate if the request instead arrives later than T plus the read lag.
    #[test]
    fn no_keyless_strategy_survives_a_request_late_enough(
        mut strategy in strategy(),
        reads in contract().prop_map(|contract| contract.reads),
    ) {
        strategy.key = KeySource::None;
        strategy.drift = None;
        strategy.crash = None;
        let mut scenario = Scenario::new(strategy, Fault::preset("lost-request").unwrap());
        scenario.contract.reads = reads;
        if scenario.strategy.verify == Verify::ByKey {
            scenario.strategy.verify = Verify::LookAlike;
        }
        let lost = run(&scenario).tally();
        // It completes, by an attempt after the first, within T.
        let Some((at, Report::Completed)) = lost.report() else { return Ok(()) };
        if lost.charges == 0 {
            return Ok(());
        }
        let late = SimDuration::ms(at.as_ms()) + scenario.contract.reads.lag + SimDuration::ms(1);
        scenario.fault.plan.calls[0].request = RequestDelivery::Once(MessageDelivery::Delayed(late));
        scenario.horizon = SimDuration::MAX;
        let kind = run(&scenario).worst();
        prop_assert_eq!(kind, OutcomeKind::QuietDuplicate);
    }

    /// Proposition 2: a stable key from the first attempt on, stored and unexpired, gives at most one effect.
    #[test]
    fn a_stored_stable_key_never_charges_twice(mut scenario in sensible()) {
        let contract = &mut scenario.contract;
        contract.keys = Keys::Stored;
        contract.retention = Retention::Forever;
        contract.lock = Retention::Forever;
        contract.in_progress = if contract.in_progress == InProgress::BothRun { InProgress::Wait } else { contract.in_progress };
        contract.recorded = if contract.recorded == KeyRecording::After { KeyRecording::Before } else { contract.recorded };
        let others = scenario.others.iter_mut().filter_map(|other| other.strategy.as_mut());
        for strategy in std::iter::once(&mut scenario.strategy).chain(others) {
            strategy.key = KeySource::PerIntent;
            if let Some(transport) = &mut strategy.transport {
                transport.repeats_key = true;
            }
            if let Some(crash) = &mut strategy.crash {
                crash.key = Survival::Kept;
            }
            if let Some(drift) = &mut strategy.drift {
                drift.key_follows = false;
            }
        }
        let tally = run(&scenario).tally();
        prop_assert!(tally.by_task.iter().all(|charges| *charges <= 1));
    }
}

proptest! {
    #![proptest_config(times(300))]

    #[test]
    fn simulation_is_deterministic_across_threads(scenario in sensible()) {
        let here = run(&scenario);
        let there = std::thread::scope(|scope| scope.spawn(|| run(&scenario)).join().unwrap());
        prop_assert_eq!(here, there);
    }

    #[test]
    fn scenarios_round_trip(
        mut scenario in sensible(),
        (name, id, customer, text) in any::<(String, String, String, String)>(),
        (amount, number, ms) in (1..=Args::AMOUNT_MAX, -1e15..1e15, 0..=SimDuration::MAX.as_ms()),
    ) {
        let plain = |text: String| -> Value { text.chars().filter(|c| u32::from(*c) & 0xFFFE != 0xFFFE).collect::<String>().into() };
        let args = serde_json::json!({
            "customer": plain(customer), "amountCents": amount, "x": number, "y": [plain(text), null, {"deeper": ""}],
        });
        scenario.task.args = from_str(&args.to_string()).unwrap();
        scenario.task.id = Name::new(&id).unwrap_or_else(|_| scenario.task.id.clone());
        scenario.strategy.name = Text::new(&name);
        scenario.fault.name = Text::new(&name);
        scenario.name = Text::new(&name);
        scenario.horizon = SimDuration::ms(ms);
        let text = serde_json::to_string(&scenario).unwrap();
        let back = Scenario::from_json(&text).map_err(|error| TestCaseError::fail(format!("{error}: {text}")))?;
        prop_assert_eq!(back, scenario);
    }
}

// ── Facts ────────────────────────────────────────────────────────────────────────────────────────

#[test]
fn waiting_120_s_but_not_60_s_survives_a_90_s_delay() {
    let wait = Strategy::preset("wait-then-verify").unwrap();
    for (secs, verdict) in [(0, Verdict::Duplicate), (60, Verdict::Duplicate), (120, Verdict::ExactlyOnce)] {
        let strategy = Strategy { verify_after: SimDuration::secs(secs), ..wait.clone() };
        let tally = run(&Scenario::new(strategy, Fault::preset("late-commit").unwrap())).tally();
        assert_eq!(tally.verdict(), verdict, "{secs} s");
    }
}

#[test]
fn extreme_values_finish_or_hit_the_event_limit() {
    let copies = RequestDelivery::Copied { copies: Copies::new(100), apart: SimDuration::MAX };
    let calls = (1..=100).map(|n| CallFault { request: copies, ..CallFault::none(Call::new(n)) });
    let mut strategy = Strategy::preset("naive-retry").unwrap();
    strategy.max_attempts = Attempts::new(1_000);
    strategy.timeout = SimDuration::ms(1);
    strategy.backoff =
        Backoff { first: SimDuration::MAX, factor: WholeNumber::new(10), cap: SimDuration::MAX, jitter: Jitter::Full };
    strategy.transport = Some(Transport {
        retries: WholeNumber::new(100),
        timeout: SimDuration::ms(1),
        backoff: Backoff::fixed(SimDuration::ZERO),
        repeats_key: true,
        retry_on: RetryOn::ALL,
    });
    let plan = FaultPlan { calls: calls.collect(), ..FaultPlan::default() };
    let fault = Fault { name: Text::new("hostile"), plan };
    let mut scenario = Scenario::new(strategy, fault);
    scenario.horizon = SimDuration::MAX;
    scenario.contract.in_progress = InProgress::Wait;
    for (timeout, processing) in [
        (SimDuration::ms(1), SimDuration::ZERO),
        (SimDuration::ms(1), SimDuration::MAX),
        (SimDuration::MAX, SimDuration::MAX),
    ] {
        scenario.strategy.timeout = timeout;
        scenario.contract.processing = processing;
        match simulate(&scenario) {
            Ok(trace) => assert!(trace.events().len() <= EVENTS_MAX as usize),
            Err(error) => assert!(error.to_string().contains("10,000")),
        }
    }
}

#[test]
fn built_in_cases_meet_their_expectations() {
    for (name, scenario) in gallery::cases() {
        let judged = simulate(&scenario).expect(name);
        let expect = scenario.expect.as_ref().expect(name);
        let about = scenario.about.as_ref().expect(name);
        // Every task has an expected count.
        assert!(expect.charges.is_some() != (expect.tasks.len() == scenario.tasks().len()), "{name}");
        assert_eq!(judged.unmet_expectations(), [""; 0], "{name}");
        assert!(!about.kinds.is_empty() && about.sources.iter().all(|at| at.starts_with("https://")), "{name}");
    }
}

#[test]
fn every_case_starts_with_a_documented_status() {
    let manual = include_str!("../../../docs/reference/scenarios.md");
    let statuses = [
        "Confirmed by a merged fix",
        "Confirmed by the maintainers",
        "Reported, not confirmed",
        "Documented behaviour",
    ];
    for status in statuses {
        assert!(manual.contains(&format!("| {status} |")), "the manual does not define: {status}");
    }
    for (name, scenario) in gallery::cases() {
        let about = scenario.about.expect(name);
        let (status, _) = about.what.split_once(". ").expect(name);
        assert!(statuses.contains(&status), "{name} starts with: {status}");
        assert!(!about.sources.is_empty(), "{name}");
    }
}

#[test]
fn presets_are_recognised_by_value() {
    fn check<T: Preset + std::fmt::Debug>(name: impl Fn(&T) -> String) {
        let all = T::all();
        assert_eq!(all.iter().map(name).collect::<Vec<_>>(), T::names());
        for (preset, name) in all.iter().zip(T::names()) {
            // A file spells these two out, because their options depend on its task.
            let is_spelled_out = ["pinned-key", "hashed-key"].contains(&name);
            assert_eq!(preset.known_as(), (!is_spelled_out).then_some(name));
        }
    }
    check::<Strategy>(|preset| preset.name.to_string());
    check::<Fault>(|preset| preset.name.to_string());
    check::<Contract>(|preset| preset.name.to_string());
}

/// Every valid combination of presets runs, and each divergence between strategies has a description.
#[test]
fn all_presets_run_together() {
    let mut ran = 0;
    for contract in Contract::all() {
        for fault in Fault::all() {
            let mut runs = Vec::new();
            for strategy in Strategy::plain_presets().cloned() {
                let scenario = Scenario { contract: contract.clone(), ..Scenario::new(strategy, fault.clone()) };
                if scenario.check().is_ok() {
                    let trace = run(&scenario);
                    let kind = trace.worst();
                    runs.push(trace);
                    let keyed = scenario.contract.name.as_str() == "keyed";
                    if scenario.strategy.name.as_str() == "pinned-intent-key" && keyed {
                        assert!(kind.is_honest(), "{} {}", scenario.fault.name, kind);
                    }
                    ran += 1;
                }
            }
            for (one, other) in runs.iter().zip(&runs[1..]) {
                assert!(divergence(one, other).is_none_or(|parts| tells_apart(one, other, &parts)), "{}", fault.name);
            }
        }
    }
    assert!(ran > 2_000, "{ran}");
}

#[test]
fn contradictory_settings_are_rejected() {
    for (text, reason) in [
        (
            r#"{"strategy": "verify-by-key", "fault": "none", "contract": "github-create-issue"}"#,
            "strategy.verify: found by-key, but the service does not store idempotency keys",
        ),
        (
            r#"{"strategy": "naive-retry", "fault": "none", "others": [{"startsAt": "1m", "strategy": "resume-with-key"}]}"#,
            "others[0].strategy.crash.at: found 3s, before the start",
        ),
        (
            r#"{"strategy": "naive-retry", "fault": "none", "others": [{"task":
                {"id": "task-42", "tool": "create_charge", "args": {"customer": "acme", "amountCents": 1}}}]}"#,
            "others[0].task: found the id task-42 with a different tool or arguments",
        ),
        (
            r#"{"strategy": "naive-retry", "fault": [{"call": 1, "service": {"rate-limited": {"retryAfter": "19h"}}}]}"#,
            "fault[0].service.rate-limited.retryAfter: found 19h, allowed: at most 18h",
        ),
        (r#"{"strategy": "naive-retry", "fault": [{"down": {"from": "2s", "until": "2s"}}]}"#, "until later than from"),
        (
            r#"{"strategy": "naive-retry", "fault": [{"lookup": 1, "service": "crash"}]}"#,
            "found \"crash\", allowed: works, error or lag",
        ),
        (
            r#"{"strategy": "naive-retry", "fault": [{"call": 1, "request": {"delay": {"from": "2s", "to": "1s"}}}]}"#,
            "from 2s to 1s",
        ),
    ] {
        let error = Scenario::from_json(text).expect_err(text).to_string();
        assert!(error.contains(reason), "{error}");
    }
    let ignored = r#"{"strategy": "pinned-intent-key", "fault": "none", "contract": "github-create-issue"}"#;
    let warnings = Scenario::from_json(ignored).unwrap().warnings();
    assert_eq!(warnings, ["The strategy sends an idempotency key, but the service ignores it."]);
    let capped = r#"{"strategy": {"key": "none", "backoff": {"first": "10s", "cap": "1s"}}, "fault": "none"}"#;
    let warnings = Scenario::from_json(capped).unwrap().warnings();
    assert_eq!(warnings, ["The backoff cap is below the first delay, so every delay is cut to the cap."]);
}

/// Replaces the `at`-th node of a JSON value, in depth-first order.
fn mutate(value: &mut Value, mut at: usize, with: &Value) -> bool {
    fn size(value: &Value) -> usize {
        1 + match value {
            Value::Array(items) => items.iter().map(size).sum(),
            Value::Object(map) => map.values().map(size).sum(),
            _ => 0,
        }
    }
    if at == 0 {
        *value = with.clone();
        return true;
    }
    at -= 1;
    let children: Vec<&mut Value> = match value {
        Value::Array(items) => items.iter_mut().collect(),
        Value::Object(map) => map.values_mut().collect(),
        _ => return false,
    };
    for child in children {
        let whole = size(child);
        if at < whole {
            return mutate(child, at, with);
        }
        at -= whole;
    }
    false
}

proptest! {
    #![proptest_config(times_or(10_000, 250))]

    #[test]
    fn mutated_scenarios_are_rejected_or_run_to_the_end(
        file in select(gallery::FILES.map(|(_, text)| text).to_vec()),
        places in proptest::collection::vec((1_usize..60, 0_usize..16), 1..4),
        cut in proptest::option::weighted(0.1, 0_usize..2_000),
    ) {
        let extremes = serde_json::json!([
            null, true, 0, -1, 1, 3, 1_000, 18_446_744_073_709_551_615_u64, 1.5, "", "0s", "1ms", "8784h", "9999h",
            [], {},
        ]);
        let mut value: Value = serde_json::from_str(file).unwrap();
        for (place, with) in places {
            mutate(&mut value, place, &extremes[with]);
        }
        let mut text = value.to_string();
        if let Some(cut) = cut {
            text = text.chars().take(cut).collect();
        }
        match Scenario::from_json(&text) {
            Err(error) => prop_assert!(!error.to_string().is_empty()),
            Ok(scenario) => match simulate(&scenario) {
                Ok(trace) => prop_assert!(Snapshot::at(&trace, trace.end()).ended),
                Err(error) => prop_assert!(error.to_string().contains("10,000 events")),
            },
        }
    }
}
