//! Reduces an agent's strategy to the facts that matter for safety.
//!
//! For example, a client `compares_arguments` if its lookup or its cache goes by the arguments alone. Either could
//! mistake a second order for $49 for a repeat of the first.
//!
//! The patterns here name every field and variant on purpose, so that a new setting does not compile until someone has
//! decided whether it matters for safety. If a pattern ignores a setting, the comment above it says why.

use super::key_scope::KeyScope;
use super::service_profile::ServiceProfile;
use crate::model::strategy::habit::Setback;
use crate::model::strategy::{Drift, OnExhausted, Reaction, RetryTrigger, SuccessCache, Transport, Verify};
use crate::model::{SimDuration, Strategy};

#[derive(Debug)]
pub(super) struct ClientProfile {
    pub(super) attempts: u32,
    pub(super) timeout: SimDuration,
    /// An upper bound for one attempt with its backoff and its lookup. It leaves out the wait after a 429.
    pub(super) longest_attempt: SimDuration,
    /// `None` if no SDK ever resends.
    pub(super) sdk: Option<SdkProfile>,
    /// The strategy's drift. `None` if it has none, or if the drift would start after the last attempt.
    pub(super) drift: Option<Drift>,
    /// Whether a lookup or a cache treats two calls with equal arguments as one operation.
    pub(super) compares_arguments: bool,
    /// What the client does after each kind of failed attempt that it can meet, such as `(Timeout, Retry)`.
    pub(super) reactions: Vec<(Setback, Reaction)>,
    /// The report after an unsuccessful last attempt.
    pub(super) on_exhausted: Reaction,
}

impl ClientProfile {
    pub(super) fn of(strategy: &Strategy, service: &ServiceProfile, key_scope: KeyScope) -> Self {
        let Strategy {
            name: _,
            // `key` is ignored here, because `KeyScope::of` classifies the key.
            key: _,
            verify,
            max_attempts,
            timeout,
            backoff,
            on_refused,
            on_exhausted,
            on_timeout,
            on_server_error,
            on_reset,
            on_conflict,
            on_unavailable,
            on_unverified,
            verify_after,
            // `verify_knows_lag` is ignored, because `longest_lookup` below always allows for the read lag.
            verify_knows_lag: _,
            memo: success_cache,
            transport,
            drift,
            // `crash` is ignored here, because `AgentProfile::of` reads it.
            crash: _,
        } = strategy;

        let lookup_compares = match verify {
            Verify::None | Verify::ByKey => false,
            Verify::LookAlike | Verify::LookAlikeSince => service.lookups_work,
        };
        let cache_compares = match success_cache {
            SuccessCache::None | SuccessCache::ByTask => false,
            SuccessCache::ByArguments => true,
        };

        let mut reactions = vec![
            (Setback::Rejection, *on_refused),
            (Setback::Timeout, *on_timeout),
            (Setback::ServerError, *on_server_error),
            (Setback::ConnectionError, *on_reset),
            (Setback::Unavailable, *on_unavailable),
        ];
        // A conflict (409) is about a key that the service has stored, so it cannot occur without keys.
        if key_scope != KeyScope::Keyless {
            reactions.push((Setback::Conflict, *on_conflict));
        }
        if *verify != Verify::None {
            reactions.push((Setback::InconclusiveLookup, *on_unverified));
        }

        let attempts = max_attempts.get();
        // Pauses never shrink, so a pause that would come after all the attempts is an upper bound for the real ones.
        // The closure picks the longest pause that jitter allows.
        let earlier_pauses = attempts;
        let longest_backoff = backoff.pause(earlier_pauses, |_shortest, longest| longest);
        let longest_lookup = *verify_after + service.read_lag + *timeout;
        // Arguments that change from attempt 3 on never change in a client with two attempts.
        let reachable_drift =
            drift.clone().filter(|Drift { from_attempt, args: _, key_follows: _ }| from_attempt.get() <= attempts);

        Self {
            attempts,
            timeout: *timeout,
            longest_attempt: *timeout + longest_backoff + longest_lookup,
            sdk: transport.as_ref().and_then(|transport| SdkProfile::of(transport, *timeout)),
            drift: reachable_drift,
            compares_arguments: lookup_compares || cache_compares,
            reactions,
            on_exhausted: match on_exhausted {
                OnExhausted::Failed => Reaction::Fail,
                OnExhausted::Escalate => Reaction::Escalate,
                OnExhausted::Completed => Reaction::Completed,
            },
        }
    }

    /// The most requests of one attempt.
    pub(super) fn requests_per_attempt(&self) -> u32 {
        1 + self.sdk.map_or(0, |sdk| sdk.resends)
    }
}

/// An SDK or HTTP client that resends on its own, within one attempt. It is the strategy's `transport`.
#[derive(Clone, Copy, Debug)]
pub(super) struct SdkProfile {
    pub(super) resends: u32,
    pub(super) repeats_key: bool,
    /// Whether it resends after a failure that may have had an effect. The harness sees only the last result: if a
    /// request charges and times out, and its resend cannot connect, it seems that nothing has happened.
    pub(super) may_resend_after_effect: bool,
}

impl SdkProfile {
    /// `None` if the SDK never resends, for example because the attempt always ends first.
    fn of(transport: &Transport, attempt_timeout: SimDuration) -> Option<Self> {
        let Transport { retries, timeout, backoff, repeats_key, retry_on } = transport;
        let may_hide_effect = |trigger| match trigger {
            // The SDK's timeout causes a resend only if it fires before the attempt ends.
            RetryTrigger::Timeout => *timeout < attempt_timeout,
            RetryTrigger::Reset | RetryTrigger::Conflict | RetryTrigger::ServerError => true,
            // A request that is refused with a 429 has had no effect.
            RetryTrigger::TooMany => false,
        };
        let may_resend_after_effect = retry_on.each().any(may_hide_effect);

        let resends_after_429 = retry_on.has(RetryTrigger::TooMany);
        let has_trigger = may_resend_after_effect || resends_after_429;
        let earlier_pauses = 0;
        let shortest_backoff = backoff.pause(earlier_pauses, |shortest, _longest| shortest);
        let can_resend = retries.get() > 0 && has_trigger && shortest_backoff < attempt_timeout;
        can_resend.then_some(Self { resends: retries.get(), repeats_key: *repeats_key, may_resend_after_effect })
    }
}
