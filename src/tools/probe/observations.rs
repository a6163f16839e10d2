//! Everything that the probe has observed, and what follows from it about the service's usual behaviour.
//!
//! The [probe](crate::probe) defines checks, trials and findings. The *calibration checks*, `replay` and
//! `new-key`, run first and show how the service usually responds.

use std::collections::BTreeMap;
use std::time::Duration;

use super::Check;
use super::comparison::{OPERATIONS_TO_LEARN_FROM, ResponseComparison};
use super::reply::Reply;
use super::trial::{Exchange, Role, Trial};

/// How far the count can be trusted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum CountReliability {
    /// The user gave no way to count, or no write has been sent yet.
    #[default]
    Off,
    /// One operation raises the count by `increase_per_effect`.
    Reliable { increase_per_effect: u64 },
    /// The first successful request did not raise it.
    NeverRose,
    /// A later new operation did not raise the count in time, so the count may also have missed an earlier duplicate.
    StoppedRising,
    /// The count changed when the probe expected no effect, for example because someone else wrote to the service.
    Noisy,
}

#[derive(Debug, Default)]
pub(super) struct Observations {
    pub(super) trials: BTreeMap<Check, Vec<Trial>>,
    /// Trials that decide no check: tests of the count, and unsuccessful attempts to reproduce a failure with fewer
    /// requests.
    pub(super) unjudged_trials: Vec<Trial>,
    /// Many repeats of one completed request. They are sent if a check finds a duplicate, to learn its cause.
    pub(super) diagnosis_trial: Option<Trial>,
    /// Copies that were sent one after another while a request ran, to learn whether the service unlocks the key when
    /// it refuses a copy.
    pub(super) staggered_trials: Vec<Trial>,
    pub(super) count_reliability: CountReliability,
    /// An estimate of how long the handler takes, measured on new operations only. The shortest time is kept, because
    /// a longer one may include the service's warm-up.
    pub(super) shortest_response_time: Duration,
    /// Whether each operation has a URL of its own, as in `PUT /orders/{{uuid}}`.
    pub(super) has_url_per_operation: bool,
    /// Whether `reordered-json` found members to reorder. Otherwise it changed only the spacing.
    pub(super) has_reordered_members: bool,
    pub(super) seed: u64,
}

impl Observations {
    pub(super) fn trials_of(&self, check: Check) -> &[Trial] {
        self.trials.get(&check).map_or(&[], Vec::as_slice)
    }

    /// Makes the finding of a check's latest trial unknown. Controls have no finding, so they are passed over.
    pub(super) fn spoil_latest_trial(&mut self, check: Check, problem: String) {
        let mut trials = self.trials.get_mut(&check).into_iter().flatten();
        if let Some(latest) = trials.rfind(|trial| trial.first().role != Role::Control) {
            latest.problem.get_or_insert(problem);
        }
    }

    pub(super) fn all_trials(&self) -> impl Iterator<Item = &Trial> {
        self.trials
            .values()
            .flatten()
            .chain(&self.unjudged_trials)
            .chain(&self.diagnosis_trial)
            .chain(&self.staggered_trials)
    }

    /// How long after a request its handler should have ended, with a margin of 50 %.
    pub(super) fn assumed_handler_time_max(&self) -> Duration {
        self.shortest_response_time * 3 / 2
    }

    /// A trial's effects, if the count is reliable. If one order writes 3 rows, then 3 rows are one effect, and 4 to 6
    /// rows are two.
    pub(super) fn counted_effects(&self, trial: &Trial) -> Option<u64> {
        let CountReliability::Reliable { increase_per_effect } = self.count_reliability else { return None };
        trial.count_increase().map(|counted| counted.div_ceil(increase_per_effect))
    }

    /// By how much one operation raises the count.
    pub(super) const fn increase_per_effect(&self) -> u64 {
        if let CountReliability::Reliable { increase_per_effect } = self.count_reliability {
            increase_per_effect
        } else {
            1
        }
    }

    /// The response to the very first request, which shows what a finished operation looks like.
    fn usual_success(&self) -> Option<&Reply> {
        let replay_trial = self.trials_of(Check::Replay).first()?;
        replay_trial.first().success()
    }

    /// Whether `reply` has the body of a finished operation, apart from its numbers or its id.
    pub(super) fn resembles_usual_success(&self, reply: &Reply) -> bool {
        self.usual_success()
            .is_none_or(|usual| reply.evidence.same_wording(&usual.evidence) || reply.has_comparable_object_id(usual))
    }

    /// The responses to the separate operations of the calibration checks.
    fn calibration_successes(&self) -> Vec<&Reply> {
        self.usual_success()
            .into_iter()
            .chain(self.trials_of(Check::NewKey).iter().flat_map(Trial::successes))
            .collect()
    }

    /// Whether any new operation of `new-key` succeeded after the very first request.
    pub(super) fn accepts_new_operations(&self) -> bool {
        self.calibration_successes().len() > 1
    }

    /// Learns which fields of a response identify its operation: those that differ between separate operations, but not
    /// between repeats of one.
    pub(super) fn learn_comparison(&self) -> ResponseComparison {
        let repeated: Vec<_> =
            self.trials_of(Check::Replay).iter().flat_map(|trial| self.final_successes(trial)).collect();

        // The calibration checks normally supply enough separate operations. But the `new-key` check sends one payload
        // twice, and a service may refuse the second request. Responses from later checks then fill the gap.
        let later =
            [Check::Concurrent, Check::VolatileHeaders, Check::ReorderedJson].map(|check| self.trials_of(check));
        let later_results = later.into_iter().flatten().filter_map(|trial| self.final_successes(trial).next());
        let separate: Vec<_> =
            self.calibration_successes().into_iter().chain(later_results).take(OPERATIONS_TO_LEARN_FROM).collect();
        ResponseComparison::learn(&separate, &repeated)
    }

    /// Did a retry get a *final answer*, after which further retries are pointless?
    ///
    /// That depends on how the service usually responds, which the `replay` check shows. Suppose that its order got
    /// "201, order 1", and its last retry got "409, order 1 exists".
    ///
    /// | The retry of a later order gets | Is that final? |
    /// |---|---|
    /// | "201, order 2" | Yes, it is the result. |
    /// | "409, order 2 exists" | Yes, this is how the service says "already done". |
    /// | "202, processing" | No, that success is only *interim*. |
    /// | "409, in progress", or a 500 | No |
    pub(super) fn got_final_answer(&self, retry: &Exchange) -> bool {
        let Some(reply) = retry.reply() else { return false };
        let Some(usual_success) = self.usual_success() else { return false };
        if reply.is_success() {
            return !is_interim(reply, usual_success);
        }
        self.usual_refusal().is_some_and(|usual_refusal| matches_usual_refusal(reply, usual_refusal))
    }

    /// How this service says "already done": the response to the last retry of `replay`, if that was refused for good.
    fn usual_refusal(&self) -> Option<&Reply> {
        let last_response = self.trials_of(Check::Replay).first()?.last().reply()?;
        is_lasting_refusal(last_response, self.usual_success()?).then_some(last_response)
    }

    /// The successes of a trial that report a finished operation.
    pub(super) fn final_successes<'a>(&'a self, trial: &'a Trial) -> impl Iterator<Item = &'a Reply> {
        trial.successes().filter(|reply| self.usual_success().is_none_or(|usual| !is_interim(reply, usual)))
    }
}

fn matches_usual_refusal(reply: &Reply, usual_refusal: &Reply) -> bool {
    // "409, order 2 exists" is of the same kind as "409, order 1 exists", but "409, wrong amount" is not.
    let is_same_apart_from_order = reply.is_same_kind_as(usual_refusal);
    // An added `Retry-After` header changes the meaning, because it asks the client to come back.
    is_same_apart_from_order && reply.is_retry_later_error() == usual_refusal.is_retry_later_error()
}

/// Whether the successful `reply` only says that the result is not ready, such as a 202 from a service whose `usual`
/// success is a 201.
pub(super) fn is_interim(reply: &Reply, usual: &Reply) -> bool {
    // The service's usual response counts as its result, even if it is a 202 or says "processing".
    let is_usual_apart_from_numbers = reply.evidence.same_wording(&usual.evidence);
    if usual.status == Some(202) || is_usual_apart_from_numbers {
        return false;
    }

    let asks_to_wait = reply.status == Some(202) || (reply.retry_after.is_some() && usual.retry_after.is_none());
    // A response with the usual fields is a result, even if it describes an order that is "processing".
    let reports_progress =
        reply.says_in_progress && !usual.says_in_progress && !reply.fields.has_same_shape(&usual.fields);
    asks_to_wait || reports_progress
}

/// Whether `reply` refuses a repeat of `original` for good, and not because the key is still locked.
pub(super) fn is_lasting_refusal(reply: &Reply, original: &Reply) -> bool {
    if !reply.is_refusal() {
        return false;
    }
    if !reply.is_retry_later_error() {
        return true;
    }

    // A word such as "processing" makes an error look temporary. But a 409 may contain the stored order, and the word
    // may only be that order's status. Such a refusal is lasting, unless it has a `Retry-After` header.
    let has_result = reply.has_same_content(original) || reply.has_same_object_id(original);
    has_result && reply.retry_after.is_none()
}
