//! Decides whether requests that share one key are proven to have had one effect.
//!
//! Finding no duplicate is not enough for a pass. If an order and its retry both get `{"ok": true}`, the service may
//! have made one order or two. Without a count of its effects, the finding is then "unknown".

use super::{Judge, NEEDS_COUNT, RuleResult, SUCCESS_NOT_COUNTED, unknown};
use crate::evidence::ReplayValues;
use crate::probe::Check;
use crate::probe::reply::Reply;
use crate::probe::trial::{Exchange, ExchangeResult};

impl Judge<'_> {
    /// Requires positive evidence: a count, replay markers, or equal responses that identify the operation.
    /// The caller has already ruled out a count above one.
    pub(super) fn ensure_one_effect_is_proven(&self) -> RuleResult {
        if let Some(effects) = self.counted_effects {
            return if effects == 0 { Err(unknown(SUCCESS_NOT_COUNTED)) } else { Ok(()) };
        }

        // Any success that is not marked as a replay may have run the handler, so those must all have one result.
        let mut unmarked = self.trial.successes().filter(|reply| !reply.is_marked_replay);
        // If every success is marked as a replay, the probe has not seen the original.
        let Some(original) = unmarked.next() else { return Err(unknown(NEEDS_COUNT)) };
        // An unreadable response, such as a body that cannot be decoded, proves nothing.
        let has_one_result =
            original.is_readable() && unmarked.all(|reply| self.proves_same_operation(reply, original));
        if !has_one_result || self.trial.exchanges.iter().any(|exchange| self.may_hide_effect(exchange)) {
            return Err(unknown(NEEDS_COUNT));
        }
        self.ensure_no_value_changed(original)
    }

    /// An equal id does not show that a repeat created nothing else, so the other values must agree too.
    fn ensure_no_value_changed(&self, original: &Reply) -> RuleResult {
        let unmarked = self.observations.final_successes(self.trial).filter(|reply| !reply.is_marked_replay);
        let Some(name) = ReplayValues::changed_field(unmarked.map(|reply| &reply.values)) else { return Ok(()) };

        // Even a name can be a secret, so show it only if the masked excerpt does.
        let quoted = format!("{name:?}");
        let field = if !name.is_empty() && original.excerpt.contains(&quoted) { &quoted } else { "a value" };
        Err(unknown(format!("a repeat changed {field} and has no replay marker, so {NEEDS_COUNT}")))
    }

    /// Whether a request may have taken effect although it got no success.
    fn may_hide_effect(&self, exchange: &Exchange) -> bool {
        match &exchange.result {
            ExchangeResult::Reply(reply) => reply.may_hide_effect() && !self.is_from_key_check(exchange, reply),
            ExchangeResult::NotSent(_) => false,
            ExchangeResult::HungUp | ExchangeResult::TimedOut | ExchangeResult::Broken(_) => true,
        }
    }

    /// Whether an error comes from the service's check of the key, which precedes any effect.
    fn is_from_key_check(&self, exchange: &Exchange, error: &Reply) -> bool {
        // For example, "409, in progress", 423 (Locked), or any error with `Retry-After`. A bare 503 does not count.
        let says_in_progress = error.is_retry_later_error();
        // The refusal that this service gives to every repeat of a completed request, such as "409, order 7 exists".
        let says_already_done = self.observations.got_final_answer(exchange);
        says_in_progress || says_already_done || self.resembles_changed_body_refusal(error)
    }

    /// Whether the service refused like this in the probe's `changed-body` check, which sends another payload under a
    /// used key.
    pub(super) fn resembles_changed_body_refusal(&self, reply: &Reply) -> bool {
        let known_refusal =
            self.observations.trials_of(Check::ChangedBody).first().and_then(|trial| trial.last().reply());
        reply.is_refusal() && known_refusal.is_some_and(|known_refusal| reply.is_same_kind_as(known_refusal))
    }
}
