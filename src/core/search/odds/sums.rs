//! Adds up simulated runs, each weighted by its probability, into [`Odds`].
//!
//! For example, a run with two calls and a duplicate has the weight 0.09. It adds 0.09 to the probability of that
//! duplicate, and 0.18 to the mean number of calls.

use super::Odds;
use crate::model::Participants;
use crate::search::walk::Target;
use crate::trace::{Event, Report, Tally};

impl Odds<CompensatedSum> {
    #[expect(clippy::cast_precision_loss, reason = "times are below 2^53 ms")]
    pub(super) fn add_run(&mut self, events: &[Event], participants: &Participants<'_>, weight: f64) {
        let tally = Tally::of(events);
        self.runs += 1;
        self.events += events.len() as u64;
        self.kinds[tally.worst(participants) as usize].add(weight);
        self.verdicts[tally.verdict() as usize].add(weight);
        if let Some((at, report)) = tally.report() {
            self.reported_after_ms.add(weight * at.as_ms() as f64);
            if report == Report::UnknownEscalate {
                self.escalations.add(weight);
            }
        }
        let calls_and_lookups = || events.iter().filter_map(Target::sent_in);
        self.calls.add(weight * calls_and_lookups().filter(|sent| !sent.is_lookup()).count() as f64);
        self.lookups.add(weight * calls_and_lookups().filter(|sent| sent.is_lookup()).count() as f64);
    }

    pub(super) fn totals(&self) -> Odds {
        Odds {
            kinds: self.kinds.map(CompensatedSum::value),
            verdicts: self.verdicts.map(CompensatedSum::value),
            error: self.error.value(),
            reported_after_ms: self.reported_after_ms.value(),
            calls: self.calls.value(),
            lookups: self.lookups.value(),
            escalations: self.escalations.value(),
            runs: self.runs,
            events: self.events,
        }
    }
}

/// A sum that keeps its rounding error, so that tiny weights are not lost (Neumaier 1974).
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct CompensatedSum {
    sum: f64,
    rounding_error: f64,
}

impl CompensatedSum {
    pub(super) fn add(&mut self, term: f64) {
        let sum = self.sum + term;
        self.rounding_error +=
            if self.sum.abs() >= term.abs() { (self.sum - sum) + term } else { (term - sum) + self.sum };
        self.sum = sum;
    }

    fn value(self) -> f64 {
        self.sum + self.rounding_error
    }
}
