//! An adversary attacks the policies that `advise` approves. Every break must violate an assumption that the verdict
//! names.
//!
//! It shares only the simulator with the table. It writes its attacks as scenario files, counts the ledger itself, and
//! has its own reading of each assumption's sentence.

use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;
use retryscope::model::spec::RunSpec;
use retryscope::search::fix::NEVER;
use retryscope::trace::{Message, Payload, Report, Trace};
use retryscope_core::advise::Advice;
use serde_json::{Value, json};

use crate::support::effort;
use crate::support::generators::{any_spec, times};

const ATTACKS_PER_POLICY: usize = 200;
/// Times on both sides of the generated timeouts, locks, retentions and key lifetimes.
const TIMES: [&str; 16] =
    ["1ms", "1s", "3s", "9s", "29s", "31s", "39s", "61s", "95s", "10m", "59m", "2h", "7h", "1379m", "25h", "200h"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Harm {
    Duplicate,
    FalseSuccess,
    FalseFailure,
    OtherAmount,
}

/// The first harm that the ledger shows.
pub(super) fn harm(run: &Trace) -> Option<Harm> {
    run.agents().zip(run.agent_results()).find_map(|(agent, result)| {
        let effects: Vec<_> = run.ledger().iter().filter(|effect| effect.task == Some(run.task_id_of(agent))).collect();
        let amount = |args: &retryscope::model::task::Args| args.map().get("amountCents").cloned();
        match (result.report.map(|(_, report)| report), &effects[..]) {
            (_, [_, _, ..]) => Some(Harm::Duplicate),
            (Some(Report::Completed), []) => Some(Harm::FalseSuccess),
            (Some(Report::Completed), [one]) if amount(run.args_of(one)) != amount(&run.task_of(agent).args) => {
                Some(Harm::OtherAmount)
            }
            (Some(Report::Failed | Report::FailedBecause(_)), [_]) => Some(Harm::FalseFailure),
            _ => None,
        }
    })
}

/// A sound policy, in which up to four fields come from a random file.
fn nearly_sound_policy() -> impl Strategy<Value = Value> {
    let keys = select(vec![
        json!({ "key": "per-intent" }),
        json!({ "key": "pinned" }),
        json!({ "key": "pinned", "material": ["amountCents", "customer"] }),
        json!({ "key": "pinned", "material": ["amountCents"], "keyLifetime": "0s" }),
        json!({ "key": "per-run", "crash": { "at": "1h", "resumeAfter": "5s", "key": "kept", "progress": "kept" } }),
    ]);
    let retention = select(vec!["forever", "forever", "24h"]);
    let parts = (keys, retention, any_spec(), proptest::collection::vec(any::<Index>(), 1..=4));
    parts.prop_map(|(strategy, retention, donor, picks)| {
        let donor = donor.to_expanded_json();
        let fields_of = |part| donor[part].as_object().unwrap().keys().map(move |field| vec![part, field.as_str()]);
        let mut paths: Vec<_> = ["strategy", "contract"].into_iter().flat_map(fields_of).collect();
        paths.extend(["network", "others", "whatIf", "seed"].map(|field| vec![field]));

        let mut policy = json!({ "strategy": strategy, "contract": { "retention": retention }, "fault": "none" });
        policy["strategy"]["onExhausted"] = json!("escalate");
        for path in picks.iter().map(|pick| pick.get(&paths)) {
            let value = path.iter().fold(&donor, |value, field| &value[field]);
            if !value.is_null() {
                *path.iter().fold(&mut policy, |value, field| &mut value[field]) = value.clone();
            }
        }
        policy
    })
}

fn any_fault() -> impl Strategy<Value = Value> {
    (1..=5, select(&TIMES[..]), any::<Index>()).prop_map(|(call, time, pick)| {
        let faults = [
            json!({ "call": call, "request": "lose" }),
            json!({ "call": call, "request": "reset" }),
            json!({ "call": call, "request": "refuse" }),
            json!({ "call": call, "request": { "delay": time } }),
            json!({ "call": call, "request": { "copies": 2, "apart": time } }),
            json!({ "call": call, "request": { "lease": time, "deliveries": 3 }, "response": "lose" }),
            json!({ "call": call, "response": "lose" }),
            json!({ "call": call, "response": "reset" }),
            json!({ "call": call, "response": { "delay": time } }),
            json!({ "call": call, "service": "error-before" }),
            json!({ "call": call, "service": "error-after" }),
            json!({ "call": call, "service": "unavailable" }),
            json!({ "call": call, "service": "crash" }),
            json!({ "call": call, "service": { "rate-limited": { "retryAfter": "7h" } } }),
            json!({ "call": call, "service": { "rate-limited": { "retryAfter": "1s" } } }),
            json!({ "lookup": call, "request": "lose" }),
            json!({ "lookup": call, "response": { "delay": time } }),
            json!({ "lookup": call, "service": "error" }),
        ];
        pick.get(&faults).clone()
    })
}

/// Up to four faults on the first calls, or one fault on every call from some call on.
fn any_plan() -> impl Strategy<Value = Vec<Value>> {
    (proptest::collection::vec(any_fault(), 0..=4), any::<bool>(), any::<bool>()).prop_map(
        |(mut faults, is_dense, repeats)| {
            let target = |fault: &Value| if fault["call"].is_null() { "lookup" } else { "call" };
            if let Some(last) = faults.last().filter(|_| repeats).cloned() {
                faults.resize(4, last);
            }
            for (fault, number) in faults.iter_mut().zip(1..).filter(|_| is_dense) {
                let field = target(fault);
                fault[field] = json!(number);
            }
            faults.sort_by_key(|fault| (target(fault), fault[target(fault)].as_u64()));
            faults.dedup_by_key(|fault| (target(fault), fault[target(fault)].as_u64()));
            faults
        },
    )
}

fn any_event() -> impl Strategy<Value = Value> {
    let time = || select(&TIMES[..]);
    (time(), time(), select(vec!["kept", "lost"]), any::<Index>()).prop_map(|(at, down, progress, pick)| {
        let events = [
            json!({ "agent-restarts": { "at": at, "resumeAfter": down, "key": "lost", "progress": progress } }),
            json!({ "agent-restarts": { "at": "3s", "resumeAfter": down, "key": "lost", "progress": progress } }),
            json!({ "second-worker": { "startsAt": at } }),
            json!({ "second-operation": { "startsAt": at } }),
            json!({ "slow-service": { "processing": at } }),
            json!("turn-repeats"),
            json!("model-rewords"),
            json!("error-after-effect"),
            json!("rejected"),
            json!("no-responses"),
        ];
        pick.get(&events).clone()
    })
}

/// A policy under attack.
struct Attack {
    file: Value,
    run: Trace,
    harm: Harm,
}

/// The random attacks that break a policy.
fn breaks(policy: &Value, count: usize, random: &mut TestRunner) -> Vec<Attack> {
    let attacks = (any_plan(), proptest::collection::vec(any_event(), 0..=3));
    let attack = |_| {
        let (faults, events) = attacks.new_tree(random).unwrap().current();
        let mut file = policy.clone();
        file["fault"] = json!(faults);
        file["whatIf"] = policy["whatIf"].as_array().into_iter().flatten().cloned().chain(events).collect();
        file["horizon"] = json!("1000h");
        // A file may have each circumstance only once, and not every key can meet a rewording.
        let run = RunSpec::from_json(&file.to_string()).ok()?.simulate().ok()?;
        Some(Attack { harm: harm(&run)?, file, run })
    };
    (0..count).filter_map(attack).collect()
}

/// The times of one request, in milliseconds.
struct Journey {
    /// For a copy, when its original was sent.
    sent: u64,
    /// When the service began to work on it.
    handled: u64,
}

impl Attack {
    fn has(&self, words: &[&str]) -> bool {
        let text = self.file.to_string();
        words.iter().any(|word| text.contains(word))
    }

    fn processing(&self) -> u64 {
        self.run.scenario().contract.processing.as_ms()
    }

    fn journeys(&self) -> Vec<Journey> {
        let journey = |message: &Message| {
            let Payload::Request { copy_of, .. } = message.payload else { return None };
            let sent = copy_of.map_or(message.sent_at, |original| self.run.message(original).sent_at).as_ms();
            // The service can hold a request until an earlier one has ended.
            let effect = self.run.ledger().iter().find(|effect| effect.request == Some(message.id));
            let handled = effect.map_or(message.arrives_at()?.as_ms(), |effect| effect.at.as_ms() - self.processing());
            Some(Journey { sent, handled })
        };
        self.run.messages().filter_map(journey).collect()
    }

    fn violates(&self, name: &str, limit: Option<u64>) -> bool {
        let journeys = self.journeys();
        let slowest = journeys.iter().map(|journey| journey.handled + self.processing() - journey.sent).max();
        let handled = || journeys.iter().map(|journey| journey.handled);
        let span = handled().max().zip(handled().min()).map(|(last, first)| last - first);
        let starts_again = self.run.agents().len() > self.run.scenario().tasks().len()
            || self.has(&["turn-repeats", r#""key":"lost""#, r#""progress":"lost""#]);
        let is_duplicate = self.harm == Harm::Duplicate;
        match name {
            "no-hidden-effect" => is_duplicate && journeys.len() > 1,
            "started-once" | "one-key-source" => starts_again,
            "no-copies" => self.has(&["copies", "lease"]),
            "same-arguments" => self.has(&["model-rewords", "drift"]),
            "change-intended" => self.harm == Harm::OtherAmount,
            "unique-arguments" => {
                self.harm == Harm::FalseSuccess && self.has(&["second-operation", "others", "ledger"])
            }
            "completed-is-true" => self.harm == Harm::FalseSuccess,
            "failed-is-true" => self.harm == Harm::FalseFailure,
            "resends-connect" => self.has(&[r#""request":"refuse""#, "rate-limited"]),
            "failed-is-final" => self.harm == Harm::FalseFailure && starts_again,
            "person-waits" => slowest >= limit,
            "request-time" => slowest > limit,
            "key-retention" => span >= limit,
            "no-overlap" => self.processing() > 0,
            "lock-holds" => Some(self.processing()) >= limit,
            "no-service-crash" => self.has(&[r#""service":"crash""#]),
            _ => panic!("an approved policy assumes {name}"),
        }
    }
}

/// The name and the limit of each assumption, if the policy is valid and approved.
fn approval(policy: &Value) -> Option<Vec<(&'static str, Option<u64>)>> {
    let spec = RunSpec::from_json(&policy.to_string()).ok().filter(Advice::is_affordable)?;
    let advice = Advice::judge(&spec, &NEVER);
    let named = advice.is_safe().then(|| advice.assumptions().relied_on)?;
    Some(named.iter().map(|one| (one.kind.name(), one.time_limit.map(retryscope::model::SimDuration::as_ms))).collect())
}

#[test]
#[ignore = "slow: it attacks hundreds of policies"]
fn whatever_breaks_an_approved_policy_violates_a_named_assumption() {
    let mut random = TestRunner::new(times(1));
    let policies = nearly_sound_policy();
    let count: usize = 600;

    let mut approved = 0;
    let mut explained = 0;
    let mut unexplained = Vec::new();
    for _ in 0..count {
        let policy = policies.new_tree(&mut random).unwrap().current();
        let Some(named) = approval(&policy) else { continue };
        approved += 1;
        for attack in breaks(&policy, ATTACKS_PER_POLICY, &mut random) {
            if named.iter().any(|(name, limit)| attack.violates(name, *limit)) {
                explained += 1;
            } else {
                unexplained.push(format!("{:?} despite {named:?}: {}", attack.harm, attack.file));
            }
        }
    }
    println!("{approved} of {count} policies were approved, and {explained} breaks were explained");
    assert!(unexplained.is_empty(), "{}", unexplained.join("\n"));
    assert!(approved > count / 3 && explained > approved, "{approved} of {count} approved, {explained} breaks");
}

#[test]
fn the_adversary_would_notice_a_missing_assumption() {
    let mut random = TestRunner::new(times(1));
    // No file can reword the key of the first, and a break of the second is too rare for a test of this length.
    let is_easy = |name: &str| !["same-arguments", "resends-connect"].contains(&name);
    for (missing, policy) in effort::sampled(super::named().into_iter().filter(|(name, _)| is_easy(name)), 20) {
        let mut others = approval(&policy).unwrap();
        others.retain(|(name, _)| *name != missing);
        let is_unexplained = |attack: &Attack| !others.iter().any(|(name, limit)| attack.violates(name, *limit));
        assert!((0..20).any(|_| breaks(&policy, 500, &mut random).iter().any(is_unexplained)), "{missing}");
    }
}
