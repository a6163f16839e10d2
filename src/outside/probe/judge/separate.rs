//! Checks in which a request is a separate operation, so it must not get an earlier one's response.
//!
//! Each trial has a first request, whose response is the *original*, and then a second one that differs in one part:
//! the key, the payload, the user or the endpoint. A *control* sends that second request under a fresh key, which shows
//! how the service responds when it does carry it out.
//!
//! For example, Ann orders under the key K and gets order 1. Bob then sends K. If he gets order 1 too, the service has
//! replayed. If he gets 403, that is a refusal of the key only if his control succeeds.
//!
//! A `Rule` returns `Err` with a finding as soon as it decides the trial, so `?` skips the later rules.

use super::{Defect, Finding, Judge, NEEDS_COUNT, NO_EFFECT, Rule, fail, pass, unknown, warn};
use crate::probe::Check;
use crate::probe::comparison::Relation;
use crate::probe::observations::Counting;
use crate::probe::reply::Reply;
use crate::probe::trial::Trial;

/// How the service handled a changed request under a used key.
enum Reuse {
    Replayed,
    Executed,
    Refused,
    /// A server error without an effect.
    Failed,
}

impl Judge<'_> {
    pub(super) fn new_key(&self) -> Rule<Finding> {
        let second = self.trial.last();
        if second.is_refused() {
            return Ok(warn(format!("the same payload under a new key was refused with {}", second.brief())));
        }
        let (original, reply) =
            self.trial.first().success().zip(second.success()).ok_or_else(|| self.not_accepted())?;

        let is_distinct = reply.evidence.is_distinct_from(&original.evidence);
        let swallowed = || fail(Defect::WrongReplay, "a new key with the same payload was treated as a repeat");
        // A service that deduplicates by payload stalls the count, unless the payloads differ.
        let is_stored_result = self.observations.counting == Counting::Stalled
            && reply.status != Some(202)
            && reply.names_same_object(original);

        let keys = if self.observations.has_unique_paths { "2 keys and paths" } else { "2 keys" };
        match self.effects {
            Some(2) => Ok(pass(format!("2 effects for one payload under {keys}"))),
            Some(3..) => Err(unknown("2 requests had more than 2 effects; stop other writers, or raise --settle")),
            // The responses show two results, so it is the count that has missed one.
            Some(_) if is_distinct => Err(unknown(NO_EFFECT)),
            Some(_) => Ok(swallowed()),
            None if reply.is_marked_replay || is_stored_result => Ok(swallowed()),
            None if is_distinct => Ok(pass(format!("2 different results for one payload under {keys}"))),
            None => Err(unknown(NEEDS_COUNT)),
        }
    }

    pub(super) fn missing_key(&self) -> Finding {
        let request = self.trial.first();
        let status = request.brief();
        match (request.success(), self.effects) {
            (_, Some(2..)) => unknown("1 request had several effects; stop other writers, or raise --settle"),
            (Some(_), Some(0)) => unknown(NO_EFFECT),
            (Some(_), _) => pass("a key is optional; a lost second write is not tested without --other-data"),
            (None, Some(1)) => {
                fail(Defect::RefusedWrite, format!("a request without a key got {status}, but took effect"))
            }
            (None, _) if !self.observations.accepts_new_operations() => self.not_accepted(),
            (None, _) if request.is_refused_with(400) => {
                pass(format!("a key is required: a request without one gets {status}"))
            }
            (None, _) => warn(format!("a key is required, but a request without one got {status} instead of 400")),
        }
    }

    /// Two different requests without a key are separate operations. A service may store both under one empty key.
    pub(super) fn two_missing_keys(&self, control: Option<&Trial>) -> Rule<Finding> {
        // The first request need not have an effect, because an earlier run may have used up the empty key.
        let original = self.trial.first().success().ok_or_else(|| self.not_accepted())?;
        let second = self.trial.last();
        if self.effects > Some(2) {
            return Err(unknown("2 requests had more than 2 effects; stop other writers, or raise --settle"));
        }
        let separate = || pass("a key is optional: two different requests without one were both carried out");
        if self.effects == Some(2) && second.success().is_some() {
            return Ok(separate());
        }

        let status = second.brief();
        let is_invalid = second.is_refused() && control.is_some_and(|control| control.first().is_refused());
        if is_invalid && matches!(self.effects, None | Some(1)) {
            return Ok(pass(format!(
                "a key is optional; two different requests without one were not tested: --other-data got {status}, \
                 and is refused under a new key too"
            )));
        }

        // Without a key, a service may deduplicate by payload. Each request then gets its own earlier result.
        let has_own_result = second.counted > Some(0)
            || second.success().is_some_and(|reply| self.comparison.relation(reply, original) == Relation::Different);
        Ok(match self.reuse(original, "--other-data", control)? {
            Reuse::Replayed if second.success().is_some() && !has_own_result => fail(
                Defect::WrongReplay,
                "a second, different request without a key got a success response, but was not carried out",
            ),
            _ if self.effects == Some(0) => unknown(NO_EFFECT),
            Reuse::Replayed if has_own_result && self.effects.is_some() => unknown(NO_EFFECT),
            Reuse::Replayed if has_own_result => {
                pass("a key is optional: two requests without one got their own results")
            }
            Reuse::Executed => separate(),
            _ => warn(format!("one request without a key was accepted, but a different one then got {status}")),
        })
    }

    pub(super) fn changed_body(&self, control: Option<&Trial>) -> Rule<Finding> {
        let second = self.trial.last();
        let original = self.original()?;
        let is_updated = |reply: &Reply| !reply.is_marked_replay && !self.comparison.has_same_content(reply, original);
        Ok(match self.reuse(original, "--other-data", control)? {
            // A second `PUT /orders/ID` may update the order, which changes the response but adds no row.
            Reuse::Replayed if self.observations.has_unique_paths && second.success().is_some_and(is_updated) => {
                warn("a different payload to the same path was accepted, and may have updated the resource")
            }
            Reuse::Replayed if second.success().is_some() => {
                fail(Defect::WrongReplay, "a different payload got a success response, but was not carried out")
            }
            Reuse::Executed => fail(Defect::Duplicate, "a different payload under the same key was carried out too"),
            _ if second.is_refused_with(422) => {
                pass(format!("a different payload under the same key is refused with {}", second.brief()))
            }
            _ => warn(format!("a different payload under the same key got {} instead of 422", second.brief())),
        })
    }

    /// `other` is the part of the request that changed.
    pub(super) fn scope(&self, other: &str, option: &str, control: Option<&Trial>) -> Rule<Finding> {
        let status = self.trial.last().brief();
        let original = self.original()?;
        let reveals_id = self.trial.last().reply().is_some_and(|reply| self.is_same_result(reply, original));
        Ok(match self.reuse(original, option, control)? {
            Reuse::Replayed => fail(Defect::WrongReplay, format!("another {other} got the first {other}'s response")),
            Reuse::Executed => pass(format!("the same key is a new operation for another {other}")),
            Reuse::Refused | Reuse::Failed if self.trial.last().is_temporary() => self.stuck(),
            Reuse::Refused if reveals_id => warn(format!("another {other} is refused, but sees the first result's id")),
            Reuse::Refused => pass(format!("the same key is refused with {status} for another {other}")),
            Reuse::Failed => warn(format!("no replay, but the same key got {status} for another {other}")),
        })
    }

    /// What became of the second request. `option` names the part that changed, for the messages.
    fn reuse(&self, original: &Reply, option: &str, control: Option<&Trial>) -> Rule<Reuse> {
        let second = self.trial.last();
        if second.reply().is_some_and(|reply| self.is_replay_of(original, reply)) {
            return Ok(Reuse::Replayed);
        }

        // Without a successful control, a refusal may only mean that the changed request is invalid.
        let control = control.ok_or_else(|| self.not_accepted())?;
        let Some(fresh) = control.first().success() else {
            return Err(unknown(format!("{option} must succeed under a new key, but got {}", control.first().brief())));
        };
        let Some(reply) = second.success() else { return self.reuse_without_success(option) };

        // The count may not cover the other user or endpoint. The control shows whether it does.
        let is_counted =
            self.effects.is_some() && (control.counted() > Some(0) || control.counted_as_other_user > Some(0));
        let is_unchanged = reply.has_same_content(original);
        let is_readable = reply.is_readable() && fresh.is_readable();
        if self.second_has_effect() {
            Ok(Reuse::Executed)
        } else if is_counted || (is_unchanged && is_readable && !fresh.has_same_content(original)) {
            Ok(Reuse::Replayed)
        } else if is_readable && self.is_own_result(reply, original, fresh) {
            Ok(Reuse::Executed)
        } else {
            Err(unknown(format!("the response could be a replay or a new result; pass a --count that covers {option}")))
        }
    }

    fn second_has_effect(&self) -> bool {
        self.effects > Some(1) || (self.effects.is_some() && self.trial.counted_as_other_user > Some(0))
    }

    /// Separate tables can issue the same id, so an id alone does not prove a replay. A new effect disproves one,
    /// unless this service also writes when it replays.
    fn is_replay_of(&self, original: &Reply, reply: &Reply) -> bool {
        if reply.is_marked_replay && reply.is_success() {
            return true;
        }
        let has_content = self.comparison.has_same_content(reply, original) || reply.quotes(original);
        let has_same_id = self.comparison.relation(reply, original) == Relation::Same;
        let plain_retries = self.observations.of(Check::Replay);
        let writes_on_replay = plain_retries.iter().any(|trial| self.observations.effects(trial) > Some(1));
        has_content && has_same_id && (!self.second_has_effect() || writes_on_replay)
    }

    /// What became of a second request that got an error or no response.
    fn reuse_without_success(&self, option: &str) -> Rule<Reuse> {
        let second = self.trial.last();
        if self.second_has_effect() {
            Err(fail(Defect::RefusedWrite, format!("{option} got {}, but took effect", second.brief())))
        } else if second.is_refused() {
            Ok(Reuse::Refused)
        } else if second.reply().is_none() {
            Err(unknown(format!("{option} got no response; raise --timeout")))
        } else if self.effects.is_some() {
            Ok(Reuse::Failed)
        } else {
            Err(unknown(NEEDS_COUNT))
        }
    }

    /// Whether `reply` is like the `fresh` result of the changed request, and differs from `original` in more than a
    /// number that could be a timestamp.
    fn is_own_result(&self, reply: &Reply, original: &Reply, fresh: &Reply) -> bool {
        let is_reworded = !reply.has_same_content(original) && !reply.evidence.is_distinct_from(&original.evidence);
        let differs = match self.comparison.relation(reply, original) {
            Relation::Same => false,
            Relation::Different => true,
            Relation::Unclear => is_reworded || !reply.fields.has_same_paths(&original.fields),
        };
        differs && reply.resembles(fresh)
    }
}
