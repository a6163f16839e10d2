//! Everything that a run has observed, and what follows from it about the service's usual behaviour.
//!
//! A *trial* is one experiment of a check, such as a request and its retry. The *count* is the service's number of
//! effects, read through an option such as `--count`. The *calibration checks*, `replay` and `new-key`, run first and
//! show how the service usually responds.

use std::collections::BTreeMap;
use std::time::Duration;

use super::Check;
use super::comparison::{Comparison, SAMPLES_MIN};
use super::reply::Reply;
use super::trial::{Exchange, Trial};

/// How far the count can be trusted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Counting {
    #[default]
    Off,
    /// One operation raises the count by `unit`.
    Reliable { unit: u64 },
    /// The first successful request did not raise it.
    Blind,
    /// A later new operation did not raise it in time, so it may have hidden a duplicate before.
    Stalled,
    /// It changed when no effect was due.
    Noisy,
}

#[derive(Debug, Default)]
pub(super) struct Observations {
    pub(super) trials: BTreeMap<Check, Vec<Trial>>,
    /// Trials that no check rests on: tests of the count, and shorter histories that did not fail.
    pub(super) auxiliary: Vec<Trial>,
    /// The repeats of a completed request that follow a duplicate, to find its cause.
    pub(super) diagnosis: Option<Trial>,
    /// Copies that were sent one after another while a request ran, to learn whether refusing one frees the key.
    pub(super) staggered: Vec<Trial>,
    pub(super) counting: Counting,
    /// The shortest response time of a new operation.
    pub(super) latency: Duration,
    /// Whether each operation has a path of its own, as in `PUT /orders/{{uuid}}`.
    pub(super) has_unique_paths: bool,
    pub(super) seed: u64,
}

impl Observations {
    pub(super) fn of(&self, check: Check) -> &[Trial] {
        self.trials.get(&check).map_or(&[], Vec::as_slice)
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Trial> {
        self.trials.values().flatten().chain(&self.auxiliary).chain(&self.diagnosis).chain(&self.staggered)
    }

    /// A trial's effects in operations, if the count is reliable. A partial operation counts as one.
    pub(super) fn effects(&self, trial: &Trial) -> Option<u64> {
        let Counting::Reliable { unit } = self.counting else { return None };
        trial.counted().map(|counted| counted.div_ceil(unit))
    }

    /// By how much one operation raises the count.
    pub(super) const fn unit(&self) -> u64 {
        if let Counting::Reliable { unit } = self.counting { unit } else { 1 }
    }

    /// The response to the very first request.
    fn first_success(&self) -> Option<&Reply> {
        self.of(Check::Replay).first()?.first().success()
    }

    /// The responses to the separate operations of the calibration checks.
    pub(super) fn samples(&self) -> Vec<&Reply> {
        self.first_success().into_iter().chain(self.of(Check::NewKey).iter().flat_map(Trial::successes)).collect()
    }

    pub(super) fn accepts_new_operations(&self) -> bool {
        self.samples().len() > 1
    }

    pub(super) fn comparison(&self) -> Comparison {
        let repeated: Vec<_> = self.of(Check::Replay).iter().flat_map(|trial| self.results(trial)).collect();
        // A service that refuses an equal payload leaves `new-key` one sample short.
        let later = [Check::Concurrent, Check::VolatileHeaders, Check::ReorderedJson].map(|check| self.of(check));
        let spares = later.into_iter().flatten().filter_map(|trial| self.results(trial).next());
        let separate: Vec<_> = self.samples().into_iter().chain(spares).take(SAMPLES_MIN).collect();
        Comparison::learn(&separate, &repeated)
    }

    /// The successes of a trial that report a finished operation.
    pub(super) fn results<'a>(&'a self, trial: &'a Trial) -> impl Iterator<Item = &'a Reply> {
        trial.successes().filter(|reply| self.first_success().is_none_or(|usual| !is_interim(reply, usual)))
    }

    /// Whether a retry got a final answer: the result, or the refusal that this service gives to every completed
    /// repeat.
    pub(super) fn is_answered(&self, retry: &Exchange) -> bool {
        let trial = self.of(Check::Replay).first();
        let (Some(reply), Some(trial)) = (retry.reply(), trial) else { return false };
        let Some(original) = trial.first().success() else { return false };
        if reply.is_success() {
            return !is_interim(reply, original);
        }
        // An error that contains the stored result may well mention an order that is "processing".
        let is_usual = |usual: &Reply| {
            is_final_refusal(usual, original) && reply.resembles(usual) && reply.is_temporary() == usual.is_temporary()
        };
        trial.last().reply().is_some_and(is_usual)
    }
}

/// Whether `reply` is a success that only stands in for a result, from a service that normally responds like `usual`.
pub(super) fn is_interim(reply: &Reply, usual: &Reply) -> bool {
    // A result in its usual form may well describe an order that is "processing".
    let reports_progress =
        reply.mentions_progress && !usual.mentions_progress && !reply.fields.has_same_paths(&usual.fields);
    let asks_to_wait = reply.status == Some(202) || (reply.retry_after.is_some() && usual.retry_after.is_none());
    // If the service always responds with 202, or in these words, that is its result.
    usual.status != Some(202) && !reply.evidence.same_wording(&usual.evidence) && (asks_to_wait || reports_progress)
}

/// Whether `reply` refuses a repeat of `original` for good, and not because the key is still locked.
pub(super) fn is_final_refusal(reply: &Reply, original: &Reply) -> bool {
    let has_result = reply.has_same_content(original) || reply.names_same_object(original);
    reply.is_refusal() && (!reply.is_temporary() || (has_result && reply.retry_after.is_none()))
}
