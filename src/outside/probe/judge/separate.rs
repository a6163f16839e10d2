//! Checks in which a request is a separate operation, so it must not get an earlier one's response.
//!
//! Each trial has a first request, whose response is the *original*, and then a second one that differs in one part:
//! the key, the payload, the user or the endpoint. A *control* sends that second request under a fresh key, which shows
//! how the service responds when it does carry it out.
//!
//! For example, Ann orders under the key K and gets order 1. Bob then sends K. If he gets order 1 too, the service has
//! replayed. If he gets 403, that is a refusal of the key only if his control succeeds.
//!
//! `self.effects` is the number of effects in the whole trial: normally 2 if both requests ran, and 1 if the second was
//! replayed or refused. It is `None` without a reliable `--count`, and the responses alone must then decide.
//!
//! In `OrFinding<Finding>`, `Ok` and `Err` hold the trial's result. `Err` only lets a helper end the check with `?`.

use super::{Defect, Finding, Judge, NEEDS_COUNT, NO_EFFECT, OrFinding, fail, pass, unknown, warn};
use crate::probe::Check;
use crate::probe::comparison::Relation;
use crate::probe::observations::Counting;
use crate::probe::reply::Reply;
use crate::probe::trial::Trial;

const TOO_MANY_EFFECTS: &str = "2 requests had more than 2 effects; stop other writers, or raise --settle";
const NEW_KEY_REPLAYED: &str = "a new key with the same payload was treated as a repeat";
const BOTH_KEYLESS_RAN: &str = "a key is optional: two different requests without one were both carried out";

/// How the service handled the second request of a trial.
#[derive(PartialEq, Eq)]
enum Handling {
    Replayed,
    Executed,
    Refused,
    /// A server error without an effect.
    Failed,
}

impl Judge<'_> {
    /// The check sends one payload under two keys, and expects both requests to be carried out.
    pub(super) fn new_key(&self) -> OrFinding<Finding> {
        let second = self.trial.last();
        if second.is_refused() {
            return Ok(warn(format!("the same payload under a new key was refused with {}", second.describe_status())));
        }
        let original = self.trial.first().success().ok_or_else(|| self.not_accepted_finding())?;
        let reply = second.success().ok_or_else(|| self.not_accepted_finding())?;

        // The ids differ or, without ids, only the numbers in the bodies do, as in "order 1" and "order 2".
        let are_results_distinct = reply.evidence.is_distinct_from(&original.evidence);

        // A service that deduplicates by payload writes only once for all requests with this payload. The count then
        // stops rising and is considered unreliable, so the evidence of a replay is that both responses have one id.
        // An id in a 202 (Accepted) response does not count.
        let is_replay_by_payload = self.observations.counting == Counting::StoppedRising
            && reply.status != Some(202)
            && reply.names_same_object(original);

        let keys = if self.observations.has_unique_paths { "2 keys and paths" } else { "2 keys" };
        Ok(match self.effects {
            Some(2) => pass(format!("2 effects for one payload under {keys}")),
            Some(3..) => unknown(TOO_MANY_EFFECTS),
            // The responses show two results, so it is the count that has missed one.
            Some(_) if are_results_distinct => unknown(NO_EFFECT),
            Some(_) => fail(Defect::WrongReplay, NEW_KEY_REPLAYED),
            // Without a reliable count, the responses decide.
            None if reply.is_marked_replay || is_replay_by_payload => fail(Defect::WrongReplay, NEW_KEY_REPLAYED),
            None if are_results_distinct => pass(format!("2 different results for one payload under {keys}")),
            None => unknown(NEEDS_COUNT),
        })
    }

    /// The check sends one request without a key, and expects a success, or a 400 without an effect.
    pub(super) fn missing_key(&self) -> Finding {
        let request = self.trial.first();
        let status = request.describe_status();
        if self.counted_more_than(1) {
            return unknown("1 request had several effects; stop other writers, or raise --settle");
        }
        if request.success().is_some() {
            return match self.effects {
                Some(0) => unknown(NO_EFFECT),
                _ => pass("a key is optional; a lost second write is not tested without --other-data"),
            };
        }

        if self.effects == Some(1) {
            fail(Defect::RefusedWrite, format!("a request without a key got {status}, but took effect"))
        } else if !self.observations.accepts_new_operations() {
            self.not_accepted_finding()
        } else if request.is_refused_with(400) {
            pass(format!("a key is required: a request without one gets {status}"))
        } else {
            warn(format!("a key is required, but a request without one got {status} instead of 400"))
        }
    }

    /// The check sends two payloads without a key, and expects both to be carried out. A faulty service treats a
    /// missing key as the key "", and so replays the first response to the second request.
    pub(super) fn two_missing_keys(&self, control: Option<&Trial>) -> OrFinding<Finding> {
        // The first request need not have an effect, because an earlier probe may have stored the empty key already.
        let original = self.trial.first().success().ok_or_else(|| self.not_accepted_finding())?;
        let second = self.trial.last();
        if self.counted_more_than(2) {
            return Ok(unknown(TOO_MANY_EFFECTS));
        }
        if self.effects == Some(2) && second.success().is_some() {
            return Ok(pass(BOTH_KEYLESS_RAN));
        }

        let status = second.describe_status();
        let is_other_data_invalid = second.is_refused() && control.is_some_and(|control| control.first().is_refused());
        if is_other_data_invalid && matches!(self.effects, None | Some(1)) {
            return Ok(pass(format!(
                "a key is optional; two different requests without one were not tested: --other-data got {status}, \
                 and is refused under a new key too"
            )));
        }

        let handling = self.handling_of_second(original, "--other-data", control)?;
        if handling == Handling::Replayed
            && let Some(finding) = self.keyless_replay_finding(original)
        {
            return Ok(finding);
        }

        Ok(if self.effects == Some(0) {
            unknown(NO_EFFECT)
        } else if handling == Handling::Executed {
            pass(BOTH_KEYLESS_RAN)
        } else {
            warn(format!("one request without a key was accepted, but a different one then got {status}"))
        })
    }

    /// Judges a second request without a key that seems replayed. `None` if it neither succeeded nor raised the count.
    fn keyless_replay_finding(&self, original: &Reply) -> Option<Finding> {
        let second = self.trial.last();
        // A service that deduplicates by payload may replay an earlier request with `--other-data`. That is the
        // right result for this payload, so no write was lost.
        let has_own_result = second.raised_count()
            || second.success().is_some_and(|reply| self.comparison.relation(reply, original) == Relation::Different);
        if has_own_result {
            return Some(match self.effects {
                // The caller has already passed a success with two effects, so the count has missed a result.
                Some(_) => unknown(NO_EFFECT),
                None => pass("a key is optional: two requests without one got their own results"),
            });
        }
        if second.success().is_some() {
            return Some(fail(
                Defect::WrongReplay,
                "a second, different request without a key got a success response, but was not carried out",
            ));
        }
        None
    }

    /// The check sends two payloads under one key, and expects the second to be refused with 422.
    pub(super) fn changed_body(&self, control: Option<&Trial>) -> OrFinding<Finding> {
        let second = self.trial.last();
        let original = self.require_first_success()?;
        let handling = self.handling_of_second(original, "--other-data", control)?;
        if handling == Handling::Executed {
            return Ok(fail(Defect::Duplicate, "a different payload under the same key was carried out too"));
        }

        if handling == Handling::Replayed
            && let Some(reply) = second.success()
        {
            // A second `PUT /orders/ID` may update the order, which changes the response but adds no row.
            let may_be_update = self.observations.has_unique_paths
                && !reply.is_marked_replay
                && !self.comparison.is_equal_ignoring_retry_changes(reply, original);
            return Ok(if may_be_update {
                warn("a different payload to the same path was accepted, and may have updated the resource")
            } else {
                fail(Defect::WrongReplay, "a different payload got a success response, but was not carried out")
            });
        }

        Ok(if second.is_refused_with(422) {
            pass(format!("a different payload under the same key is refused with {}", second.describe_status()))
        } else {
            warn(format!("a different payload under the same key got {} instead of 422", second.describe_status()))
        })
    }

    /// The check reuses a key as another user or at another endpoint, and expects a new operation or a refusal.
    /// Judges `user-scope` or `route-scope`. `part` is "user" or "endpoint", and `option` is the flag that changes it.
    pub(super) fn scope(&self, part: &str, option: &str, control: Option<&Trial>) -> OrFinding<Finding> {
        let status = self.trial.last().describe_status();
        let original = self.require_first_success()?;
        let reveals_id = self.trial.last().reply().is_some_and(|reply| self.is_same_result(reply, original));
        Ok(match self.handling_of_second(original, option, control)? {
            Handling::Replayed => fail(Defect::WrongReplay, format!("another {part} got the first {part}'s response")),
            Handling::Executed => pass(format!("the same key is a new operation for another {part}")),
            Handling::Refused | Handling::Failed if self.trial.last().is_temporary_error() => self.stuck_key_finding(),
            Handling::Refused if reveals_id => {
                warn(format!("another {part} is refused, but sees the first result's id"))
            }
            Handling::Refused => pass(format!("the same key is refused with {status} for another {part}")),
            Handling::Failed => warn(format!("no replay, but the same key got {status} for another {part}")),
        })
    }

    /// What became of the second request. `option` names the part that changed, for the messages.
    fn handling_of_second(&self, original: &Reply, option: &str, control: Option<&Trial>) -> OrFinding<Handling> {
        let second = self.trial.last();
        if second.reply().is_some_and(|reply| self.is_replay_of(original, reply)) {
            return Ok(Handling::Replayed);
        }

        // Without a successful control, a refusal may only mean that the changed request is invalid.
        let control = control.ok_or_else(|| self.not_accepted_finding())?;
        let Some(control_reply) = control.first().success() else {
            return Err(unknown(format!(
                "{option} must succeed under a new key, but got {}",
                control.first().describe_status()
            )));
        };
        let Some(reply) = second.success() else { return self.handling_of_unsuccessful_second(option) };

        if self.second_has_effect() {
            return Ok(Handling::Executed);
        }

        // Bob's request succeeded, but the count did not rise. That shows a replay only if the count includes Bob's
        // orders at all, which it does if his control raised it.
        let control_was_counted = control.count_increase().unwrap_or(0) > 0 || raised_other_users_count(control);
        if self.effects.is_some() && control_was_counted {
            return Ok(Handling::Replayed);
        }

        // Only the responses are left. Equal ones show a replay, unless the control got the same, as with a service
        // that always says `{"ok": true}`.
        let are_readable = reply.is_readable() && control_reply.is_readable();
        if are_readable && reply.has_same_content(original) && !control_reply.has_same_content(original) {
            Ok(Handling::Replayed)
        } else if are_readable && self.is_new_result(reply, original, control_reply) {
            Ok(Handling::Executed)
        } else {
            Err(unknown(format!("the response could be a replay or a new result; pass a --count that covers {option}")))
        }
    }

    fn second_has_effect(&self) -> bool {
        self.counted_more_than(1) || (self.effects.is_some() && raised_other_users_count(self.trial))
    }

    /// Whether `reply` is evidently the original again, so that no control is needed.
    fn is_replay_of(&self, original: &Reply, reply: &Reply) -> bool {
        if reply.is_marked_replay && reply.is_success() {
            return true;
        }

        // Separate tables can issue the same id, so the content must match too.
        let has_original_content =
            self.comparison.is_equal_ignoring_retry_changes(reply, original) || reply.quotes(original);
        let has_same_id = self.comparison.relation(reply, original) == Relation::Same;
        if !has_original_content || !has_same_id {
            return false;
        }

        // A new effect disproves a replay, unless the `replay` check has shown that this service writes on a retry too.
        let replay_trials = self.observations.trials_of(Check::Replay);
        let writes_on_replay =
            replay_trials.iter().filter_map(|trial| self.observations.effects(trial)).any(|effects| effects > 1);
        !self.second_has_effect() || writes_on_replay
    }

    /// What became of a second request that got an error or no response.
    fn handling_of_unsuccessful_second(&self, option: &str) -> OrFinding<Handling> {
        let second = self.trial.last();
        if self.second_has_effect() {
            Err(fail(Defect::RefusedWrite, format!("{option} got {}, but took effect", second.describe_status())))
        } else if second.is_refused() {
            Ok(Handling::Refused)
        } else if second.reply().is_none() {
            Err(unknown(format!("{option} got no response; raise --timeout")))
        } else if self.effects.is_some() {
            Ok(Handling::Failed)
        } else {
            Err(unknown(NEEDS_COUNT))
        }
    }

    /// Whether `reply` is the same kind of response as the control got, and clearly differs from `original`.
    fn is_new_result(&self, reply: &Reply, original: &Reply, control_reply: &Reply) -> bool {
        let differs = match self.comparison.relation(reply, original) {
            Relation::Same => false,
            Relation::Different => true,
            // No id decides. "Sent to Bob" after "Sent to Ann" is a new result, but "Sent at 12" after "Sent at 11"
            // may be a replay.
            Relation::Unclear => {
                // Without ids, `is_distinct_from` means "the same words with other numbers". `new_key` accepts that as
                // two results. This rule is stricter, because the numbers may be times.
                let only_numbers_differ = reply.evidence.is_distinct_from(&original.evidence);
                let has_other_words = !reply.has_same_content(original) && !only_numbers_differ;
                has_other_words || !reply.fields.has_same_paths(&original.fields)
            }
        };
        differs && reply.resembles(control_reply)
    }
}

/// Whether the count rose when read with the other user's credentials. `user-scope` takes this second count because
/// a service may hide Bob's orders from Ann.
fn raised_other_users_count(trial: &Trial) -> bool {
    trial.counted_as_other_user.is_some_and(|increase| increase > 0)
}
