//! The state of the Why screen: the causes of a charge, and the smallest change that prevents the failure.

use std::collections::BTreeSet;

use super::choice::{StepDirection, wrapping_step};
use super::maps::work::Task;
use crate::advise::prevent::{Prevention, prevent};
use crate::model::strategy::KeyPolicy;
use crate::model::text::capital;
use crate::model::{Scenario, Strategy, Time};
use crate::search::fix::is_unsafe;
use crate::sim::simulate;
use crate::trace::world::Charge;
use crate::trace::{Key, Link, OutcomeKind, Payload, Snapshot, Trace, cause};

#[derive(Debug)]
pub struct Why {
    /// The time of the explanation. It stays fixed when the clock moves.
    pub opened_at: Time,
    /// The ledger at that time.
    pub charges: Vec<Charge>,
    pub charge: usize,
    /// The causes of the selected charge, from the charge back to the root cause.
    pub links: Vec<Link>,
    pub link: usize,
    /// The name of the failure so far, if any.
    pub wrong: Option<&'static str>,
    /// The background search for a fix.
    pub advice: Option<Task<Option<Prevention>>>,
    /// A sentence shown instead of a search: advice for a recorded run, whose settings are unknown, or the outcome of a
    /// run that correctly reported a failure or an unknown result.
    pub said: Option<String>,
}

impl Why {
    /// Explains the ledger at a time. Selects the last duplicate, or else the last charge.
    pub fn new(trace: &Trace, at: Time) -> Self {
        let world = Snapshot::at(trace, at);
        let outcome = Some(trace.worst()).filter(|worst| at >= trace.end() && *worst != OutcomeKind::Right);
        let wrong = if world.is_duplicate() {
            Some("duplicate")
        } else {
            outcome.filter(|worst| !worst.is_honest()).map(OutcomeKind::words)
        };
        let mut why = Self {
            opened_at: at,
            charges: world.ledger.to_vec(),
            charge: 0,
            links: Vec::new(),
            link: 0,
            wrong,
            advice: (wrong.is_some() && trace.observed().is_none()).then(|| search(trace)),
            said: match trace.observed() {
                Some(_) if world.is_duplicate() => Some(advice_for_recording(trace)),
                Some(observed) if wrong.is_none() && !observed.ledger_known => {
                    trace.incomplete_outcome().map(|known| format!("{}.", capital(&known)))
                }
                None if wrong.is_some() => None,
                // Advice about keys does not apply.
                _ => outcome.map(|outcome| format!("Outcome: {outcome}.")),
            },
        };
        let too_many = why.charges.iter().rposition(|charge| charge.nth > 1);
        why.choose(trace, too_many.unwrap_or(why.charges.len().saturating_sub(1)));
        why
    }

    pub fn chosen(&self) -> Option<&Link> {
        self.links.get(self.link)
    }

    /// Moves through the causes, continuing with the neighbouring charge at either end.
    pub fn step(&mut self, trace: &Trace, way: StepDirection) {
        match way {
            StepDirection::Forward if self.link + 1 < self.links.len() => self.link += 1,
            StepDirection::Forward if self.charge + 1 < self.charges.len() => self.choose(trace, self.charge + 1),
            StepDirection::Back if self.link > 0 => self.link -= 1,
            StepDirection::Back if self.charge > 0 => {
                self.choose(trace, self.charge - 1);
                self.link = self.links.len().saturating_sub(1);
            }
            StepDirection::Forward | StepDirection::Back => {}
        }
    }

    pub fn turn(&mut self, trace: &Trace, way: StepDirection) {
        self.choose(trace, wrapping_step(self.charge, self.charges.len(), way));
    }

    fn choose(&mut self, trace: &Trace, charge: usize) {
        self.charge = charge;
        self.link = 0;
        let chosen = self.charges.get(charge);
        self.links = chosen.map_or_else(Vec::new, |charge| cause::chain(trace, charge.id, self.opened_at));
    }
}

/// Advice for a duplicate in a recorded run, based on the keys that the client sent.
fn advice_for_recording(trace: &Trace) -> String {
    let scenario = trace.scenario();
    let charges = || trace.ledger().iter().filter(|charge| charge.nth > 0);
    let twice = charges().rfind(|charge| charge.nth > 1).map(|charge| charge.task);
    let of = |own| charges().filter(move |charge| twice.is_none_or(|task| charge.task == task) == own);
    // Ignore keys that only other tasks used.
    let [own, others] = [true, false].map(|own| of(own).map(|charge| charge.key).collect::<BTreeSet<_>>());
    let keys: BTreeSet<Option<Key>> = trace
        .messages()
        .filter_map(|message| match message.payload {
            Payload::Request { key, copy_of: None, .. } => Some(key),
            _ => None,
        })
        .filter(|key| own.contains(key) || !others.contains(key))
        .collect();
    let (all, each) = if trace.has_more_tasks() { ("each task", " each") } else { ("all of them", "") };
    let sent = match (keys.len(), keys.contains(&None)) {
        (0 | 1, true) => "The requests had no idempotency key.".to_owned(),
        (0 | 1, false) => {
            return "The requests had the same key, so the cause is in how the service handles it.".to_owned();
        }
        (n, true) => format!("The requests had {} different keys, or none.", n - 1),
        (n, false) => format!("The requests had {n} different keys."),
    };
    let strategy = Strategy { key: KeyPolicy::PerIntent, ..scenario.strategy.clone() };
    let effect = scenario.task.effect();
    let then = match simulate(&Scenario { strategy, ..scenario.clone() }) {
        Ok(run) if !run.kinds().into_iter().any(is_unsafe) => {
            format!("With one key for {all}, a simulation of the same faults ends with {}{each}.", effect.counted(1))
        }
        _ => format!("One key for {all} may not be enough with this service: verify before each retry, or escalate."),
    };
    format!("{sent} {then}")
}

fn search(trace: &Trace) -> Task<Option<Prevention>> {
    let run = trace.scenario().clone();
    let mut task = Task::default();
    task.start(None, move |publisher| {
        publisher.publish(prevent(&run, &publisher.stop), (1, 1));
    });
    task
}
