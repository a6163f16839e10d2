//! An adversary attacks the policies that `advise` approves. Whatever breaks one must be named under "Not tested".
//!
//! It shares only the simulator with the safety check. It writes its attacks as scenario files, counts the ledger
//! itself, and reads the verdict as a user does.

use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;
use retryscope::model::spec::RunSpec;
use retryscope::search::fix::NEVER;
use retryscope::trace::{Report, Trace};
use retryscope_core::advise::Advice;
use serde_json::{Value, json};

use crate::support::effort;
use crate::support::generators::{any_spec, times};

const ATTACKS_PER_POLICY: usize = 150;

/// A fault or a circumstance, as a file states it.
#[derive(Clone, Debug)]
struct Move {
    json: Value,
    /// The entry of "Not tested" that would excuse a failure. `None` if nothing does.
    excuse: Option<&'static str>,
}

const fn ordinary(json: Value) -> Move {
    Move { json, excuse: None }
}

const fn unusual(excuse: &'static str, json: Value) -> Move {
    Move { json, excuse: Some(excuse) }
}

fn faults(call: u32, delay: &str) -> Vec<Move> {
    vec![
        ordinary(json!({ "call": call, "request": "lose" })),
        ordinary(json!({ "call": call, "request": "reset" })),
        ordinary(json!({ "call": call, "request": "refuse" })),
        ordinary(json!({ "call": call, "request": { "delay": delay } })),
        ordinary(json!({ "call": call, "request": { "copies": 2, "apart": delay } })),
        ordinary(json!({ "call": call, "response": "lose" })),
        ordinary(json!({ "call": call, "response": "reset" })),
        ordinary(json!({ "call": call, "response": { "delay": delay } })),
        ordinary(json!({ "call": call, "service": "error-before" })),
        ordinary(json!({ "call": call, "service": "error-after" })),
        ordinary(json!({ "call": call, "service": "unavailable" })),
        ordinary(json!({ "call": call, "service": { "rate-limited": { "retryAfter": "5s" } } })),
        ordinary(json!({ "lookup": call, "request": "lose" })),
        ordinary(json!({ "lookup": call, "service": "error" })),
        unusual("other faults of lookups", json!({ "lookup": call, "response": { "delay": delay } })),
        unusual("other crashes", json!({ "call": call, "service": "crash" })),
        unusual("a queue's redelivery", json!({ "call": call, "request": { "lease": delay, "deliveries": 3 } })),
        unusual("delays over 1 hour", json!({ "call": call, "request": { "delay": "30h" } })),
    ]
}

fn circumstances() -> Vec<Move> {
    vec![
        unusual("work that outlasts the lock", json!("slow-service")),
        ordinary(json!("second-operation")),
        ordinary(json!("no-responses")),
        unusual("other crashes", json!("agent-restarts")),
        unusual("a second worker", json!("second-worker")),
        unusual("a rerun task", json!("turn-repeats")),
        unusual("rejections", json!("rejected")),
        unusual("a person's decision", json!("person-decides")),
    ]
}

#[derive(Clone, Debug)]
struct Attack {
    faults: Vec<Move>,
    circumstance: Option<Move>,
}

impl Attack {
    fn any() -> impl Strategy<Value = Self> {
        let fault = |call| {
            let delay = select(vec!["3s", "20s", "31s", "70s", "10m", "55m"]);
            proptest::option::weighted(
                0.7,
                (delay, any::<Index>()).prop_map(move |(delay, index)| index.get(&faults(call, delay)).clone()),
            )
        };
        let parts = (fault(1), fault(2), proptest::option::of(select(circumstances())));
        parts.prop_map(|(first, second, circumstance)| Self {
            faults: first.into_iter().chain(second).collect(),
            circumstance,
        })
    }

    fn file(&self, policy: &Value) -> Value {
        let mut file = policy.clone();
        file["fault"] = self.faults.iter().map(|fault| fault.json.clone()).collect();
        file["whatIf"] = self.circumstance.iter().map(|circumstance| circumstance.json.clone()).collect();
        file["horizon"] = json!("48h");
        file
    }

    /// "Other combinations" would excuse almost anything, so it counts only for two faults that start with no loss.
    fn excuses(&self) -> impl Iterator<Item = &'static str> {
        let is_loss = |fault: &Move| fault.json["request"] == "lose" || fault.json["response"] == "lose";
        let is_other_pair = matches!(&self.faults[..], [first, _] if !is_loss(first));
        let own = self.faults.iter().chain(&self.circumstance).filter_map(|one| one.excuse);
        own.chain(is_other_pair.then_some("other combinations"))
    }
}

/// A sound policy, in which up to three fields of the strategy or the contract come from a random file.
fn nearly_sound_policy() -> impl Strategy<Value = Value> {
    let parts = (select(vec!["per-intent", "pinned"]), any_spec(), proptest::collection::vec(any::<Index>(), 1..=3));
    parts.prop_map(|(key, donor, picks)| {
        let donor = donor.to_expanded_json();
        let fields_of = |part| donor[part].as_object().unwrap().keys().map(move |field| (part, field));
        let fields: Vec<_> =
            ["strategy", "contract"].into_iter().flat_map(fields_of).filter(|(_, field)| *field != "name").collect();

        let mut policy =
            json!({ "strategy": { "key": key, "onExhausted": "escalate" }, "contract": {}, "fault": "none" });
        for (part, field) in picks.iter().map(|pick| *pick.get(&fields)) {
            policy[part][field] = donor[part][field].clone();
        }
        policy
    })
}

/// Whether an operation has two effects, or a report that the ledger contradicts.
fn is_broken(run: &Trace) -> bool {
    run.agents().zip(run.agent_results()).any(|(agent, result)| {
        let effects = run.ledger().iter().filter(|effect| effect.task == Some(run.task_id_of(agent))).count();
        match result.report {
            Some((_, Report::Completed)) => effects != 1,
            Some((_, Report::Failed | Report::FailedBecause(_))) => effects != 0,
            Some((_, Report::UnknownEscalate)) | None => effects > 1,
        }
    })
}

/// The line "Not tested", if the policy is valid and approved.
fn limits_of_approval(policy: &Value) -> Option<String> {
    let spec = RunSpec::from_json(&policy.to_string()).ok().filter(Advice::is_affordable)?;
    let lines = Advice::judge(&spec, &NEVER).verdict_lines();
    lines[0].starts_with("Safe").then(|| lines.iter().find(|line| line.starts_with("Not tested")).unwrap().clone())
}

/// The random attacks that break a policy.
fn successful_attacks(policy: &Value, random: &mut TestRunner) -> Vec<Attack> {
    let attacks = Attack::any();
    let succeeds = |attack: &Attack| {
        let file = attack.file(policy).to_string();
        let spec = RunSpec::from_json(&file).unwrap_or_else(|errors| panic!("{file}: {errors}"));
        is_broken(&spec.simulate().unwrap())
    };
    (0..ATTACKS_PER_POLICY).map(|_| attacks.new_tree(random).unwrap().current()).filter(succeeds).collect()
}

#[test]
fn whatever_breaks_an_approved_policy_is_named_as_not_tested() {
    let mut random = TestRunner::new(times(1));
    let policies = nearly_sound_policy();
    let count: usize = effort::either(400, 3);

    let mut approved = 0;
    for _ in 0..count {
        let policy = policies.new_tree(&mut random).unwrap().current();
        let Some(not_tested) = limits_of_approval(&policy) else { continue };
        approved += 1;
        for attack in successful_attacks(&policy, &mut random) {
            assert!(attack.excuses().any(|excuse| not_tested.contains(excuse)), "{}", attack.file(&policy));
        }
    }
    assert!(approved > count / 3, "only {approved} of {count} policies were attacked");
}

#[test]
fn the_adversary_would_expose_the_approval_of_a_guessed_report() {
    let mut random = TestRunner::new(times(1));
    for field in ["onReset", "onUnavailable"] {
        let policy = json!({ "strategy": { "key": "per-intent", "onExhausted": "escalate", field: "completed" } });
        let mut attacks = (0..5).flat_map(|_| successful_attacks(&policy, &mut random));
        assert!(attacks.any(|attack| attack.excuses().next().is_none()), "{field}");
    }
}
