//! The state of the screen "Why?": the chain that led to a charge in the ledger, and the smallest change that would
//! have prevented what went wrong.

use std::collections::BTreeSet;

use super::choice::{Way, turned};
use super::maps::work::Task;
use crate::advise::prevent::{Prevention, prevent};
use crate::model::strategy::KeyPolicy;
use crate::model::text::capital;
use crate::model::{Scenario, Strategy, Time};
use crate::search::mend::is_unsafe;
use crate::sim::simulate;
use crate::trace::world::Charge;
use crate::trace::{Key, Kind, Link, Payload, Snapshot, Trace, cause};

#[derive(Debug)]
pub struct Why {
    /// The instant that the ledger is read at. The clock may be moved from it, the explanation stays.
    pub opened_at: Time,
    /// The charges that stood in the ledger then.
    pub charges: Vec<Charge>,
    pub charge: usize,
    /// What led to the chosen charge, from it back to its first cause.
    pub links: Vec<Link>,
    pub link: usize,
    /// What went wrong by then, in a word or two.
    pub wrong: Option<&'static str>,
    /// What would have prevented it, if anything would.
    pub advice: Option<Task<Option<Prevention>>>,
    /// The same in a sentence, for a run that was seen: nobody knows the client's own numbers, which could be changed. Of one that
    /// is over, honest and not right, its outcome.
    pub said: Option<String>,
}

impl Why {
    /// Reads the ledger of a run at an instant; the last charge too many is chosen, or else the last, since that asks for a
    /// reason.
    pub fn new(trace: &Trace, at: Time) -> Self {
        let world = Snapshot::at(trace, at);
        let outcome = Some(trace.worst()).filter(|worst| at >= trace.end() && *worst != Kind::Right);
        let wrong = if world.is_duplicate() {
            Some("duplicate")
        } else {
            outcome.filter(|worst| !worst.is_honest()).map(Kind::words)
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
                Some(_) if world.is_duplicate() => Some(of_seen(trace)),
                Some(seen) if wrong.is_none() && !seen.ledger_known => {
                    trace.half_known().map(|known| format!("{}.", capital(&known)))
                }
                None if wrong.is_some() => None,
                // No key is the cause of that.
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

    /// To the next link, after the last of a charge to the first of the next charge; or back.
    pub fn step(&mut self, trace: &Trace, way: Way) {
        match way {
            Way::Forward if self.link + 1 < self.links.len() => self.link += 1,
            Way::Forward if self.charge + 1 < self.charges.len() => self.choose(trace, self.charge + 1),
            Way::Back if self.link > 0 => self.link -= 1,
            Way::Back if self.charge > 0 => {
                self.choose(trace, self.charge - 1);
                self.link = self.links.len().saturating_sub(1);
            }
            Way::Forward | Way::Back => {}
        }
    }

    pub fn turn(&mut self, trace: &Trace, way: Way) {
        self.choose(trace, turned(self.charge, self.charges.len(), way));
    }

    fn choose(&mut self, trace: &Trace, charge: usize) {
        self.charge = charge;
        self.link = 0;
        let chosen = self.charges.get(charge);
        self.links = chosen.map_or_else(Vec::new, |charge| cause::chain(trace, charge.id, self.opened_at));
    }
}

/// What would have kept a run from its duplicate that was seen: what is known of its client are its keys.
fn of_seen(trace: &Trace) -> String {
    let scenario = trace.scenario();
    let made = || trace.ledger().iter().filter(|charge| charge.nth > 0);
    let twice = made().rfind(|charge| charge.nth > 1).map(|charge| charge.task);
    let of = |own| made().filter(move |charge| twice.is_none_or(|task| charge.task == task) == own);
    // What only the charges for other tasks carried is no part of it.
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
