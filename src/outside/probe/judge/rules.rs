//! The rules that every trial of a repeated operation must satisfy.
//!
//! For example, a trial sends an order and then its retry, which makes two *exchanges*. Both should get the same
//! *result*, a success that reports the finished operation: "201, order 7". If the probe has a reliable count of the
//! orders, `effects` must be `Some(1)`. Otherwise it is `None`, and the responses are the only evidence.
//!
//! A rule returns `Err` with a finding as soon as it decides the trial, so `?` skips the later rules.

use super::{Defect, Finding, Judge, NEEDS_COUNT, NO_EFFECT, OrFinding, fail, unknown, warn};
use crate::evidence;
use crate::probe::Check;
use crate::probe::comparison::Relation;
use crate::probe::reply::Reply;
use crate::probe::trial::{Ending, Exchange};

impl Judge<'_> {
    /// One key must have at most one effect and one result. Without a count, a second result shows a second effect.
    pub(super) fn ensure_no_duplicate(&self) -> OrFinding {
        let requests = self.trial.exchanges.len();
        match self.effects {
            Some(effects @ 2..) => {
                Err(fail(Defect::Duplicate, format!("{effects} effects from {requests} requests with one key")))
            }
            Some(_) if self.has_different_ids() => {
                Err(fail(Defect::OtherResult, "requests with one key got different ids"))
            }
            None if self.has_different_results() || self.has_renumbered_results() => {
                Err(fail(Defect::Duplicate, format!("{requests} requests with one key got different results")))
            }
            _ => Ok(()),
        }
    }

    /// Whether two results differ in the fields that identify an operation at this service.
    pub(super) fn has_different_results(&self) -> bool {
        self.any_two_results(|one, other| self.comparison.relation(one, other) == Relation::Different)
    }

    /// Like [`Self::has_different_results`], but needs firmer evidence, because the count shows no duplicate.
    fn has_different_ids(&self) -> bool {
        self.any_two_results(|one, other| {
            // Without a field that is named like an id, responses are comparable only if they have the same wording.
            let are_comparable = one.names_other_object(other) || one.evidence.same_wording(&other.evidence);
            are_comparable && self.comparison.relation(one, other) == Relation::Different
        })
    }

    /// Whether two results differ as "order 1" and "order 2" do, and no identifier shows that they are the same.
    fn has_renumbered_results(&self) -> bool {
        let responses = self.observations.results(self.trial).map(|reply| &reply.evidence);
        let proven_effects = evidence::estimate(responses).min;
        if proven_effects <= 1 {
            return false;
        }
        self.any_two_results(|one, other| {
            self.comparison.relation(one, other) != Relation::Same && one.evidence.is_distinct_from(&other.evidence)
        })
    }

    fn any_two_results(&self, predicate: impl Fn(&Reply, &Reply) -> bool) -> bool {
        let results = || self.observations.results(self.trial);
        results().enumerate().any(|(index, one)| results().take(index).any(|other| predicate(one, other)))
    }

    /// Requires positive evidence: a count, replay markers, or equal responses that identify the operation.
    pub(super) fn ensure_one_effect_is_proven(&self) -> OrFinding {
        if let Some(effects) = self.effects {
            return if effects == 0 { Err(unknown(NO_EFFECT)) } else { Ok(()) };
        }

        // Any success that is not marked as a replay may have run the handler, so those must all have one result.
        let mut unmarked = self.trial.successes().filter(|reply| !reply.is_marked_replay);
        let Some(original) = unmarked.next() else { return Err(unknown(NEEDS_COUNT)) };
        let has_one_result = original.is_readable() && unmarked.all(|reply| self.is_same_result(reply, original));
        if !has_one_result || self.trial.exchanges.iter().any(|exchange| self.may_hide_effect(exchange)) {
            return Err(unknown(NEEDS_COUNT));
        }
        Ok(())
    }

    /// Whether a request may have taken effect although it got no success.
    fn may_hide_effect(&self, exchange: &Exchange) -> bool {
        match &exchange.ending {
            // Three errors come from the check of the key, and so hide no effect: "still in progress", this service's
            // usual refusal of a completed repeat, and its usual refusal of a changed body.
            Ending::Reply(reply) => {
                reply.may_hide_effect()
                    && !reply.is_temporary_error()
                    && !self.observations.got_final_answer(exchange)
                    && !self.resembles_changed_body_refusal(reply)
            }
            Ending::NotSent(_) => false,
            Ending::HungUp | Ending::TimedOut | Ending::Broken(_) => true,
        }
    }

    /// Whether the service refused like this when `changed-body` sent another payload under a used key.
    pub(super) fn resembles_changed_body_refusal(&self, reply: &Reply) -> bool {
        let usual = self.observations.trials_of(Check::ChangedBody).first().and_then(|trial| trial.last().reply());
        reply.is_refusal() && usual.is_some_and(|usual| reply.resembles(usual))
    }

    /// If the service gives each result an id, a successful last retry must have one too, unlike a bare `{"ok": true}`.
    pub(super) fn ensure_retry_has_id(&self) -> OrFinding {
        let Some(retry) = self.trial.last().success() else { return Ok(()) };
        let Some(first) = self.observations.results(self.trial).next() else { return Ok(()) };
        let original = self.observations.results(self.trial).find(|reply| reply.names_object()).unwrap_or(first);

        // `None` means that the two have no id or `Location` to compare.
        let has_lost_id = retry.evidence.same_object(&original.evidence).is_none();
        if has_lost_id && self.comparison.has_unique_ids() {
            return Err(fail(Defect::OtherResult, "1 effect, but the retry's response lost the id of the result"));
        }
        Ok(())
    }

    /// Warns about harmless differences between a replay and the original response.
    pub(super) fn ensure_same_response(&self, reply: &Reply, original: &Reply) -> OrFinding {
        let deviation =
            if original.location_fingerprint.is_some() && reply.location_fingerprint != original.location_fingerprint {
                "lost the original Location header".to_owned()
            } else if reply.status != original.status {
                format!("got {} instead of {}", reply.describe_status(), original.describe_status())
            } else if !self.comparison.is_equal_ignoring_retry_changes(reply, original) {
                "got a different body".to_owned()
            } else if !reply.is_readable() && reply.location.is_none() {
                "got a body that could not be decoded and compared".to_owned()
            } else {
                return Ok(());
            };
        Err(warn(format!("1 effect, but the retry {deviation}")))
    }

    /// A refused retry says nothing about the key if the service refuses the payload under any key.
    pub(super) fn ensure_new_keys_are_accepted(&self) -> OrFinding {
        if !self.observations.accepts_new_operations() {
            return Err(unknown("the service refuses this payload under any new key; put {{unique}} in --data"));
        }
        Ok(())
    }

    /// Whether the retry got a result, or the usual refusal of a completed repeat, such as "409, already done".
    pub(super) fn retry_is_answered(&self) -> bool {
        self.observations.got_final_answer(self.trial.last())
    }

    /// The retry of a request that is known to have succeeded must get a final answer. `circumstances` is for the
    /// message, such as "after the restart".
    pub(super) fn ensure_retry_is_answered(&self, circumstances: &str) -> OrFinding {
        let retry = self.trial.last();
        if self.retry_is_answered() {
            Ok(())
        } else if retry.is_temporary_error() || retry.success().is_some() {
            // A success that is no answer only asks the client to wait, as a 202 does.
            Err(self.stuck_key_finding())
        } else {
            Err(fail(Defect::RetryFails, format!("the retry {circumstances} got {}", retry.describe_status())))
        }
    }

    pub(super) fn stuck_key_finding(&self) -> Finding {
        let retry = self.trial.last();
        let waited = retry.ended.saturating_sub(self.trial.first().ended);
        let observed = format!("the retry still got {} after {:.1} s", retry.describe_status(), waited.as_secs_f64());
        match retry.retry_after() {
            // The probe gave up sooner than the service asked, so the lock may yet expire.
            Some(requested) if requested > waited => {
                unknown(format!("{observed}, with Retry-After: {}; raise --lock-wait", requested.as_secs()))
            }
            _ => fail(Defect::StuckKey, format!("the key is stuck: {observed}")),
        }
    }
}
