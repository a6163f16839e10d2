//! Released API that the lab no longer uses: old names, and the upstream heuristics that `evidence::Ledger` replaces.
//!
//! The heuristics guess which request caused which effect in a real service, the *upstream*. For example, a request
//! times out, so an effect may still be *owed* for it. If the service's count of effects later grows by one,
//! `made_late` attributes that effect to the request.

#![expect(deprecated, reason = "the old entry points call each other")]

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::{Entry, Live, TaskName, UpstreamOutcome};
use crate::model::TaskId;
use crate::model::json::plain;
use crate::trace::{ChargeId, MessageId, Response};

/// The earlier names of two enums. Type aliases would give a warning, but break `use When::Variant`.
pub(super) mod aliases {
    pub use crate::sim::live::{FaultSchedule as When, UpstreamOutcome as Served};
}

const MAY_HAVE_DONE: &str = "A request failed or got no response, but may have taken effect.";
const MAY_REPEAT: &str = "A key succeeded twice without a replay marker, so it may have taken effect twice.";
const UNCLEAR: &str = "A repeated response or a redirect does not show whether the request took effect.";
const OTHERS_MAY_ORDER: &str = "The count grew while no request was pending. Writes by other clients are counted too.";
const MAY_BE_TRIED_AGAIN: &str = "A failed request took effect, and so did a different one that may be its retry.";
const MAY_BE_OF_OTHERS: &str = "A late effect may belong to either of two tasks.";

/// A request, its call, and whether its response was ambiguous.
type Candidate = (MessageId, u32, bool);

#[derive(Debug, Default)]
pub(super) struct Heuristics {
    /// Whether the caller counts the upstream's effects. Otherwise, they are inferred from its responses.
    is_counted: bool,
    latest: Option<Candidate>,
    /// Requests that may have an uncounted effect.
    owed: Vec<Candidate>,
    /// Successes that may be replays.
    repeats: VecDeque<Candidate>,
    /// Hashes of the successful responses to each task.
    said: BTreeSet<(TaskName, u64)>,
    /// Hashes of the object ids returned to each call.
    named: BTreeSet<(u32, u64)>,
    /// Each finished call, whether it succeeded, and the number of calls at that time.
    ended: Vec<(u32, bool, usize)>,
}

impl Live {
    /// Renamed to [`Live::upstream_in_flight`].
    #[deprecated]
    pub fn at_work(&self) -> usize {
        self.upstream_in_flight()
    }

    /// Renamed to [`Live::dropped_events`].
    #[deprecated]
    pub const fn events_let_go(&self) -> u64 {
        self.dropped_events()
    }

    /// Renamed to [`Live::resend_response`].
    #[deprecated]
    pub fn answer_again(&mut self, call: u32) -> bool {
        self.resend_response(call)
    }

    /// Renamed to [`Live::reset_connection`].
    #[deprecated]
    pub fn break_off(&mut self, call: u32) {
        self.reset_connection(call);
    }

    /// Renamed to [`Live::reset_lookup_connection`].
    #[deprecated]
    pub fn break_off_lookup(&mut self, to: MessageId) {
        self.reset_lookup_connection(to);
    }

    /// Replaced by [`Live::warn`] and [`Live::mark_unknown`].
    #[deprecated]
    pub fn mind(&mut self, note: &str, doubts_ledger: bool) {
        self.warn(note);
        if doubts_ledger {
            self.mark_unknown();
        }
    }

    /// Replaced by [`Live::with_upstream`].
    #[deprecated]
    #[must_use]
    pub fn served_elsewhere(mut self, is_counted: bool) -> Self {
        self.heuristics.is_counted = is_counted;
        self.with_upstream()
    }

    /// The number of requests that may have an uncounted effect.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub const fn owed(&self) -> usize {
        self.heuristics.owed.len()
    }

    /// Whether further effects may appear.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn may_grow(&self) -> bool {
        !(self.heuristics.owed.is_empty() && self.heuristics.repeats.is_empty())
    }

    /// Records the hashes of a response and its object id. Returns whether the task had this response before.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn said_before(&mut self, request: MessageId, said: u64, named: Option<u64>) -> bool {
        let Some(call) = self.upstream.as_ref().and_then(|at_work| at_work.get(&request.number()).copied()) else {
            return false;
        };
        self.heuristics.named.extend(named.map(|named| (call, named)));
        self.names_of(call).fold(false, |before, name| before | !self.heuristics.said.insert((name, said)))
    }

    /// Whether responses name more objects than were counted.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn tells_of_more(&self) -> bool {
        let mut named: BTreeMap<_, BTreeSet<u64>> = BTreeMap::new();
        for (call, name) in &self.heuristics.named {
            if let Some(task) = self.charged_task(*call) {
                named.entry((task, self.kind(*call))).or_default().insert(*name);
            }
        }
        named.iter().any(|((task, _), names)| names.len() > self.charged_each()[task.index()] as usize)
            || (self.charges().is_empty() && self.heuristics.owed.iter().any(|(.., is_ambiguous)| !is_ambiguous))
    }

    /// A call's tool or route, without ids.
    fn kind(&self, call: u32) -> String {
        let tool = self.journal.trace.args(self.state.calls[call as usize - 1].args).map().get("tool").map(plain);
        let has_no_digit = |part: &&str| !part.contains(|letter: char| letter.is_ascii_digit());
        tool.unwrap_or_default().split('/').filter(has_no_digit).collect()
    }

    /// Marks the verdict unknown if a failed call may have been retried with another payload.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn mind_new_words(&mut self) {
        let task_of = |(call, is_done, _): &(u32, bool, usize)| if *is_done { self.charged_task(*call) } else { None };
        let done: BTreeSet<TaskId> = self.heuristics.ended.iter().filter_map(task_of).collect();
        // The last call of each kind that began a task.
        let mut began = BTreeMap::new();
        let mut tasks = BTreeSet::new();
        for (place, call) in (1..=self.calls()).zip(1..) {
            if self.charged_task(call).is_some_and(|task| tasks.insert(task)) {
                began.insert(self.kind(call), place);
            }
        }
        // A call took effect, its task never saw a success, and a new task for the same tool began after it ended.
        let may_be_retried = |(call, _, then): &(u32, bool, usize)| {
            let task = self.charged_task(*call).filter(|task| !done.contains(task));
            task.is_some() && began.get(&self.kind(*call)).is_some_and(|last| last > then)
        };
        if self.heuristics.ended.iter().any(may_be_retried) {
            self.mind(MAY_BE_TRIED_AGAIN, true);
        }
    }

    /// Records an upstream response and its number of effects, if known. Returns whether the client gets this response
    /// instead of an injected one.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn served(&mut self, request: MessageId, made: Option<u32>, served: UpstreamOutcome) -> bool {
        let Some(call) = self.upstream.as_mut().and_then(|upstream| upstream.remove(&request.number())) else {
            return false;
        };
        let is_done = served.is_success();
        // A success under a known key may be an unmarked replay.
        let may_repeat = is_done && self.has_charged_key(call);
        let known =
            made.or((is_done && served != UpstreamOutcome::Unclear && !may_repeat && !self.heuristics.is_counted)
                .then_some(1));
        if known.is_none() && !self.heuristics.is_counted {
            let failed = if is_done { UNCLEAR } else { MAY_HAVE_DONE };
            self.mind(if may_repeat { MAY_REPEAT } else { failed }, true);
        }
        let made = known.unwrap_or_default();
        self.made(request, call, made, false);
        if made == 0 && served == UpstreamOutcome::Replayed && self.was_made_unseen(call) {
            self.made(request, call, 1, true);
            self.mind("The service replayed an earlier response. The earlier effect is counted.", false);
        }
        let charge =
            if known.is_some() || self.heuristics.is_counted { self.reported_charge(call, served) } else { None };
        // An effect is owed for a success that has no charge yet, and for a failure whose effects were not counted.
        if self.heuristics.is_counted && if is_done { charge.is_none() } else { known.is_none() } {
            self.heuristics.owed.push((request, call, known.is_none()));
        } else if self.heuristics.is_counted && is_done && made == 0 {
            self.heuristics.repeats.push_back((request, call, true));
        }
        // A new response is no replay; its effect may still appear.
        let charge = if made == 0 && served == UpstreamOutcome::New { None } else { charge };
        self.heuristics.latest = Some((request, call, false));
        self.send_upstream_response(request, call, served.response(charge, made == 0 && charge.is_some()))
    }

    /// Attributes effects that were counted late, giving each task one before any gets two.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn made_late(&mut self, made: u32) {
        let Some(last) = self.heuristics.latest else { return };
        let mut late = BTreeSet::new();
        let mut is_doubtful = false;
        for _ in 0..made {
            // Prefer a task without a charge, and then a request with an ambiguous response (`false` sorts first).
            let owed = (0..self.heuristics.owed.len()).min_by_key(|place| {
                let (_, call, is_ambiguous) = self.heuristics.owed[*place];
                (self.charged_task(call).is_some(), !is_ambiguous)
            });
            let owed =
                owed.map(|place| self.heuristics.owed.remove(place)).or_else(|| self.heuristics.repeats.pop_front());
            if owed.is_none() {
                self.mind(OTHERS_MAY_ORDER, false);
            }
            let (request, call, is_ambiguous) = owed.unwrap_or(last);
            // It could also be another task's second effect.
            is_doubtful |= !is_ambiguous && self.charged_task(call).is_none() && !self.charges().is_empty();
            self.made(request, call, 1, false);
            late.extend(self.charged_task(call));
        }
        let mut left = self.heuristics.owed.iter().filter_map(|(_, call, _)| self.charged_task(*call));
        if is_doubtful || left.any(|task| late.iter().any(|other| *other != task)) {
            self.mind(MAY_BE_OF_OTHERS, true);
        }
    }

    /// Records `charges` effects of a request. `earlier` means that they happened unseen, before this request.
    fn made(&mut self, request: MessageId, call: u32, charges: u32, earlier: bool) {
        for _ in 0..charges {
            self.commit_upstream(request, call, earlier);
        }
    }

    /// Whether two calls have the same key or, without one, the same arguments.
    fn is_repeat(&self, call: u32, other: u32) -> bool {
        let [call, other] = [call, other].map(|call| self.state.calls[call as usize - 1]);
        call.key == other.key && (call.key.is_some() || call.args == other.args)
    }

    /// Whether a replay refers to an effect that this run has not seen and will not see.
    fn was_made_unseen(&self, call: u32) -> bool {
        let at_work = self.upstream.iter().flat_map(BTreeMap::values).copied();
        !self.charges().iter().map(|entry| entry.call).chain(at_work).any(|other| self.is_repeat(call, other))
    }

    /// The charge that a response refers to.
    fn reported_charge(&self, call: u32, served: UpstreamOutcome) -> Option<ChargeId> {
        let is_known = served == UpstreamOutcome::Replayed || self.state.calls[call as usize - 1].key.is_some();
        let is_told = |entry: &&Entry| entry.call == call || (is_known && self.is_repeat(call, entry.call));
        self.charges().iter().rev().find(is_told).map(|entry| entry.charge)
    }

    /// Whether a request's key already has a charge.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn may_repeat(&self, request: MessageId) -> bool {
        let call = self.upstream.as_ref().and_then(|at_work| at_work.get(&request.number()));
        call.is_some_and(|call| self.has_charged_key(*call))
    }

    fn has_charged_key(&self, call: u32) -> bool {
        self.state.calls[call as usize - 1].key.is_some_and(|key| self.tasks.contains_key(&TaskName::Key(key)))
    }

    pub(super) fn remember_ending(&mut self, call: u32, answer: Response) {
        if self.assigned_tasks.is_empty() {
            self.heuristics.ended.push((call, matches!(answer, Response::Success { .. }), self.calls()));
        }
    }

    pub(super) fn remember_forwarding(&mut self, request: MessageId, call: u32) {
        self.heuristics.latest.get_or_insert((request, call, false));
    }
}
