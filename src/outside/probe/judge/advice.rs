//! The usual cause and fix of each defect.

use crate::probe::Check;

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "kebab-case")]
pub(in crate::probe) enum Defect {
    /// One key had several effects.
    Duplicate,
    /// The retry of an interrupted request never got a result.
    StuckKey,
    /// The retry of a completed request got an error.
    RetryFails,
    /// A retry succeeded without the original result.
    OtherResult,
    /// A separate operation got a stored response.
    WrongReplay,
    /// A success had no effect.
    LostWrite,
    /// An error had an effect.
    RefusedWrite,
}

pub(in crate::probe) struct Advice {
    pub(in crate::probe) cause: &'static str,
    pub(in crate::probe) fix: &'static str,
}

impl Defect {
    pub(in crate::probe) const fn advice(self, check: Check) -> Advice {
        match (self, check) {
            (Self::StuckKey, _) => Advice {
                cause: "The key is marked as in progress, and an error or a cancellation skips the cleanup.",
                fix: "Release the key in a finally block, and let the lock expire. If it does expire, raise --lock-wait.",
            },
            (Self::LostWrite, _) => Advice {
                cause: "The key is recorded as done before the effect is committed.",
                fix: "Commit the key, the effect and the response in one transaction.",
            },
            (Self::RefusedWrite, _) => Advice {
                cause: "The handler runs although the key check has failed.",
                fix: "Check the key first, and return without calling the handler.",
            },
            (Self::Duplicate | Self::RetryFails, Check::VolatileHeaders) => Advice {
                cause: "The request fingerprint includes headers that change with every attempt.",
                fix: "Fingerprint only the caller, method, path and body.",
            },
            (Self::OtherResult | Self::RetryFails, _) => Advice {
                cause: "The service detects the repeat, but has not stored the whole response.",
                fix: "Store the status, body and Location with the key, and return them to every retry.",
            },
            (_, Check::Concurrent) => Advice {
                cause: "The key is checked before the handler and stored after it, so simultaneous requests all pass the check.",
                fix: "Claim the key atomically before the handler (a unique index, or SET NX), and answer 409 while it is held.",
            },
            (_, Check::Disconnect) => Advice {
                cause: "The key is not held while the handler runs, or is dropped when the response cannot be delivered.",
                fix: "Hold the key until the handler ends, and store the response even if the client has gone.",
            },
            (_, Check::ChangedBody) => Advice {
                cause: "The payload is not compared with the one that first used the key.",
                fix: "Store a hash of the payload beside the key, not as part of it, and answer 422 if it differs.",
            },
            (_, Check::NewKey) => Advice {
                cause: "Requests are deduplicated by payload, so a second, intended operation is dropped.",
                fix: "Deduplicate by key. If a payload field is meant to be the key, name it with --key.",
            },
            (_, Check::UserScope) => Advice {
                cause: "All users share one key space.",
                fix: "Authenticate first, and store responses under the user and the key together.",
            },
            (_, Check::RouteScope) => Advice {
                cause: "Stored responses are found by key alone.",
                fix: "Include the method and path in the key's scope or in the request fingerprint.",
            },
            (_, Check::AfterError) => Advice {
                cause: "The handler commits and then fails, and the failure releases the key.",
                fix: "Roll back the effect with the key, or store the error and replay it.",
            },
            (_, Check::Retention) => Advice {
                cause: "Keys expire or are evicted before the tested time.",
                fix: "Keep keys for longer than any client or queue can retry.",
            },
            (_, Check::Restart) => Advice {
                cause: "Keys are held in process memory.",
                fix: "Store keys in the database that holds the effects.",
            },
            (_, Check::Replay | Check::VolatileHeaders | Check::MissingKey) => Advice {
                cause: "The endpoint ignores the idempotency key, or expects it under another name (see --key).",
                fix: "Store each key with its response, and return that response instead of running the handler again.",
            },
        }
    }
}
