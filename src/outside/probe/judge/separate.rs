//! Checks in which a request is a separate operation, so it must not get an earlier one's response.

use super::{Defect, Finding, Judge, NEEDS_COUNT, NO_EFFECT, Rule, fail, pass, unknown, warn};
use crate::probe::Check;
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
        match self.effects {
            Some(2) => Ok(pass("2 effects for one payload under 2 keys")),
            Some(3..) => Err(unknown("2 requests had more than 2 effects; stop other writers, or raise --settle")),
            Some(_) if is_distinct => Err(unknown(NO_EFFECT)),
            Some(_) => Ok(swallowed()),
            None if reply.is_marked_replay => Ok(swallowed()),
            None if is_distinct => Ok(pass("2 different results for one payload under 2 keys")),
            None => Err(unknown(NEEDS_COUNT)),
        }
    }

    pub(super) fn missing_key(&self) -> Finding {
        let request = self.trial.first();
        let status = request.brief();
        match (request.success(), self.effects) {
            (_, Some(2..)) => unknown("1 request had several effects; stop other writers, or raise --settle"),
            (Some(_), Some(0)) => unknown(NO_EFFECT),
            (Some(_), _) => pass("a key is optional: a request without one is accepted"),
            (None, Some(1)) => {
                fail(Defect::RefusedWrite, format!("a request without a key got {status}, but took effect"))
            }
            (None, _) if self.samples().len() < 2 => self.not_accepted(),
            (None, _) if request.status() == Some(400) => pass("a key is required: a request without one gets 400"),
            (None, _) => warn(format!("a key is required, but a request without one got {status} instead of 400")),
        }
    }

    pub(super) fn changed_body(&self, control: Option<&Trial>) -> Rule<Finding> {
        let second = self.trial.last();
        Ok(match self.reuse("--other-data", control)? {
            Reuse::Replayed if second.success().is_some() => {
                fail(Defect::WrongReplay, "a different payload got a success response, but was not carried out")
            }
            Reuse::Executed => fail(Defect::Duplicate, "a different payload under the same key was carried out too"),
            _ if second.status() == Some(422) => pass("a different payload under the same key is refused with 422"),
            _ => warn(format!("a different payload under the same key got {} instead of 422", second.brief())),
        })
    }

    /// `other` is the part of the request that changed.
    pub(super) fn scope(&self, other: &str, option: &str, control: Option<&Trial>) -> Rule<Finding> {
        let status = self.trial.last().brief();
        let original = self.original()?;
        let reveals_id = self.trial.last().reply().is_some_and(|reply| self.is_same_result(reply, original));
        Ok(match self.reuse(option, control)? {
            Reuse::Replayed => fail(Defect::WrongReplay, format!("another {other} got the first {other}'s response")),
            Reuse::Executed => pass(format!("the same key is a new operation for another {other}")),
            Reuse::Refused if reveals_id => warn(format!("another {other} is refused, but sees the first result's id")),
            Reuse::Refused => pass(format!("the same key is refused with {status} for another {other}")),
            Reuse::Failed => warn(format!("no replay, but the same key got {status} for another {other}")),
        })
    }

    fn reuse(&self, option: &str, control: Option<&Trial>) -> Rule<Reuse> {
        let original = self.original()?;
        let second = self.trial.last();
        let has_effect = self.effects > Some(1);
        if let Some(reply) = second.reply() {
            // Separate tables can issue the same id. An id alone does not prove a replay, and a new effect disproves one,
            // unless this service writes on replays too.
            let writes_on_replay =
                self.observations.of(Check::Replay).iter().any(|trial| self.observations.effects(trial) > Some(1));
            let has_content = reply.has_same_content(original)
                || (!original.excerpt.is_empty() && reply.excerpt.contains(&original.excerpt));
            let is_copy = has_content && self.is_same_result(reply, original) && (!has_effect || writes_on_replay);
            if is_copy || (reply.is_marked_replay && reply.is_success()) {
                return Ok(Reuse::Replayed);
            }
        }

        // Without a successful control, a refusal may only mean that the changed request is invalid.
        let control = control.ok_or_else(|| self.not_accepted())?;
        let Some(fresh) = control.first().success() else {
            return Err(unknown(format!("{option} must succeed under a new key, but got {}", control.first().brief())));
        };
        let Some(reply) = second.success() else {
            return match self.effects {
                _ if has_effect => {
                    Err(fail(Defect::RefusedWrite, format!("{option} got {}, but took effect", second.brief())))
                }
                _ if second.is_refused() => Ok(Reuse::Refused),
                _ if second.reply().is_none() => Err(unknown(format!("{option} got no response; raise --timeout"))),
                Some(_) => Ok(Reuse::Failed),
                None => Err(unknown(NEEDS_COUNT)),
            };
        };

        // The count may not cover the other user or endpoint. The control shows whether it does.
        let is_counted = self.observations.effects(control) > Some(0);
        let is_unchanged = reply.has_same_content(original);
        let is_readable = reply.is_readable() && fresh.is_readable();
        if has_effect {
            Ok(Reuse::Executed)
        } else if is_counted || (is_unchanged && is_readable && !fresh.has_same_content(original)) {
            Ok(Reuse::Replayed)
        } else if is_readable && !is_unchanged && !self.is_same_result(reply, original) && reply.resembles(fresh) {
            Ok(Reuse::Executed)
        } else {
            Err(unknown(format!("the response could be a replay or a new result; pass a --count that covers {option}")))
        }
    }
}
