//! The tab that searches every fault plan: its bounds, what is forbidden, how far it is, what it found.

use std::ops::RangeInclusive;

use super::work::{AnyTask, Task};
use crate::model::Scenario;
use crate::search::explore::{Exploration, Findings, is_affordable};
use crate::search::{Bounds, Forbid};
use crate::trace::Kind;
use crate::tui::choice::{Way, turned};
use crate::tui::keys::Action;

/// How many pieces of a search are done between two looks at the flag.
const PIECES: usize = 4;

/// The most calls that the key goes to. The command line goes further.
const CALLS_MAX: u32 = 9;
/// The most faults that the key goes to.
const FAULTS_MAX: u32 = 5;

/// What can be forbidden with a key, in turn.
pub const FORBIDDEN: [(&str, &[Forbid]); 5] = [
    ("a duplicate, or a false success", &Forbid::USUAL),
    ("a duplicate", &[Forbid::Duplicate]),
    ("a missing charge", &[Forbid::Missing]),
    (
        "a report that is not true",
        &[Forbid::Kind(Kind::FalseFailure), Forbid::Kind(Kind::FalseSuccess), Forbid::Kind(Kind::QuietDuplicate)],
    ),
    (
        "anything but right",
        &[
            Forbid::Kind(Kind::HonestUnknown),
            Forbid::Kind(Kind::HonestFailure),
            Forbid::Kind(Kind::FalseFailure),
            Forbid::Kind(Kind::LoudDuplicate),
            Forbid::Kind(Kind::FalseSuccess),
            Forbid::Kind(Kind::QuietDuplicate),
        ],
    ),
];

#[derive(Debug, Default)]
pub struct Search {
    pub bounds: Bounds,
    /// Which of [`FORBIDDEN`] must not happen.
    pub forbidden: usize,
    /// What was found; nothing where it would take more plans than a screen should wait for.
    pub task: Task<Option<Findings>>,
    /// What is searched, without its own fault plan, within which bounds and for what.
    about: Option<(Scenario, Bounds, usize)>,
}

impl Search {
    /// What must not happen, in words and as it is searched for.
    pub const fn forbids(&self) -> (&'static str, &'static [Forbid]) {
        FORBIDDEN[self.forbidden]
    }

    /// Searches for a scenario, unless that was done already.
    pub fn open(&mut self, scenario: &Scenario) {
        let about = Some((scenario.clone(), self.bounds.clone(), self.forbidden));
        if self.about != about || self.task.is_due() {
            self.about = about;
            let scenario = scenario.clone();
            let bounds = self.bounds.clone();
            let (_, forbid) = self.forbids();
            self.task.start(None, move |publisher| {
                if !is_affordable(&scenario, &bounds) {
                    publisher.publish(None, (1, 1));
                    return;
                }
                let mut search = Exploration::new(&scenario, bounds, forbid.to_vec());
                let tell =
                    |search: &Exploration<'_>| publisher.publish(Some(search.findings().clone()), search.progress());
                while search.advance(PIECES, || publisher.is_stopped()) && tell(&search) {}
                tell(&search);
            });
        }
    }

    /// Does what its own keys ask for. Whether the action is one of theirs.
    pub fn act(&mut self, action: Action) -> bool {
        match action {
            Action::Play if self.task.stop() => {}
            Action::Play => self.task.renew(),
            Action::Calls(way) => self.bounds.calls = one_on(self.bounds.calls, 1..=CALLS_MAX, way),
            Action::Faults(way) => self.bounds.faults = one_on(self.bounds.faults, 0..=FAULTS_MAX, way),
            Action::Fault(way) => self.forbidden = turned(self.forbidden, FORBIDDEN.len(), way),
            _ => return false,
        }
        true
    }

    /// The smallest counterexample, once all is searched.
    pub fn counterexample(&self) -> Option<Scenario> {
        let found = self.task.latest.as_ref().filter(|_| self.task.is_whole())?.as_ref()?;
        Some(found.smallest.as_ref()?.scenario(&self.about.as_ref()?.0))
    }
}

fn one_on(n: u32, range: RangeInclusive<u32>, way: Way) -> u32 {
    let next = if way == Way::Forward { n + 1 } else { n.saturating_sub(1) };
    next.clamp(*range.start(), *range.end())
}
