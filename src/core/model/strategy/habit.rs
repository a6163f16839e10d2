//! A strategy as a list of *habits*. Each is one sentence of its description, with the values that the sentence states.
//!
//! For example, "At most 3 attempts; each waits 30 s for a response." is one habit. Two strategies are compared by
//! their habits, and only the differences are put into words.

use super::{Backoff, KeySource, OnExhausted, Reaction, RetryOn, Strategy, SuccessCache, Survival, Verify};
use crate::model::number::thousands;
use crate::model::time::SimDuration;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Habit<'a> {
    Attempts {
        max_attempts: u32,
        timeout: SimDuration,
    },
    BacksOffBeforeVerifying(Backoff),
    BacksOffBetweenAttempts(Backoff),
    BacksOffAfterEachAttempt(Backoff),
    Key(&'a KeySource),
    Verifies(Verify),
    Reacts(Setback, Reaction),
    OutOfAttempts(OnExhausted),
    VerifiesAfter(SimDuration),
    /// Before a lookup, the agent waits for as long as a new charge takes to become visible.
    WaitsOutReadLag,
    CachesByTask,
    CachesByArguments,
    TransportResends {
        retries: u32,
        timeout: SimDuration,
        backoff: Backoff,
        repeats_key: bool,
    },
    TransportRetriesOn(RetryOn),
    /// The key is hashed from the arguments, but no retry changes them.
    KeyWouldFollowArguments,
    /// With `key_follows`, the retry also has another key.
    ChangesArguments {
        from_attempt: u32,
        key_follows: bool,
    },
    /// Only a `per-run` key can be lost in a crash, so `key` is `None` for every other kind of key.
    Crashes {
        at: SimDuration,
        resume_after: SimDuration,
        key: Option<Survival>,
        progress: Survival,
    },
}

/// A way in which an attempt or a lookup can fail. A strategy has one [`Reaction`] to each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Setback {
    /// The service rejects the key or the arguments.
    Rejection,
    Timeout,
    ServerError,
    ConnectionError,
    Conflict,
    Unavailable,
    InconclusiveLookup,
}

impl Strategy {
    /// All habits, in the order of the description.
    pub(crate) fn habits(&self) -> Vec<Habit<'_>> {
        [self.timing_habits(), self.habits_without_timing()].concat()
    }

    fn timing_habits(&self) -> Vec<Habit<'_>> {
        let max_attempts = self.max_attempts.get();
        let backoff = match (max_attempts, self.verify) {
            (1, Verify::None) => None,
            // The backoff also precedes a lookup, so it matters even with one attempt.
            (1, _) => Some(Habit::BacksOffBeforeVerifying(self.backoff)),
            (_, Verify::None) => Some(Habit::BacksOffBetweenAttempts(self.backoff)),
            _ => Some(Habit::BacksOffAfterEachAttempt(self.backoff)),
        };
        std::iter::once(Habit::Attempts { max_attempts, timeout: self.timeout }).chain(backoff).collect()
    }

    /// All habits except the number of attempts, the timeout and the backoff.
    pub(crate) fn habits_without_timing(&self) -> Vec<Habit<'_>> {
        let mut habits = vec![Habit::Key(&self.key)];
        if self.verify != Verify::None {
            habits.push(Habit::Verifies(self.verify));
        }
        habits.push(Habit::Reacts(Setback::Rejection, self.on_refused));
        habits.push(Habit::OutOfAttempts(self.on_exhausted));
        habits.extend(self.optional_habits());
        habits
    }

    /// The habits that a description mentions only if the strategy differs from the default, such as having a cache.
    pub(crate) fn optional_habits(&self) -> Vec<Habit<'_>> {
        let reactions = [
            (Setback::Timeout, self.on_timeout),
            (Setback::ServerError, self.on_server_error),
            (Setback::ConnectionError, self.on_reset),
            (Setback::Conflict, self.on_conflict),
            (Setback::Unavailable, self.on_unavailable),
            (Setback::InconclusiveLookup, self.on_unverified),
        ];
        let mut habits: Vec<Habit<'_>> = reactions
            .into_iter()
            .filter(|(_, reaction)| *reaction != Reaction::Retry)
            .map(|(setback, reaction)| Habit::Reacts(setback, reaction))
            .collect();

        if !self.verify_after.is_zero() {
            habits.push(Habit::VerifiesAfter(self.verify_after));
        }
        if self.verify_knows_lag {
            habits.push(Habit::WaitsOutReadLag);
        }
        match self.memo {
            SuccessCache::None => {}
            SuccessCache::ByTask => habits.push(Habit::CachesByTask),
            SuccessCache::ByArguments => habits.push(Habit::CachesByArguments),
        }

        if let Some(transport) = &self.transport {
            habits.push(Habit::TransportResends {
                retries: transport.retries.get(),
                timeout: transport.timeout,
                backoff: transport.backoff,
                repeats_key: transport.repeats_key,
            });
            if transport.retry_on != RetryOn::ALL {
                habits.push(Habit::TransportRetriesOn(transport.retry_on));
            }
        }
        if let Some(drift) = &self.drift {
            let key_follows = match self.key {
                KeySource::Hashed => true,
                KeySource::Pinned(_) => false,
                _ => drift.key_follows,
            };
            habits.push(if drift.args.is_empty() && key_follows {
                Habit::KeyWouldFollowArguments
            } else {
                Habit::ChangesArguments { from_attempt: drift.from_attempt.get(), key_follows }
            });
        }
        if let Some(crash) = &self.crash {
            let key = (self.key == KeySource::PerRun).then_some(crash.key);
            habits.push(Habit::Crashes {
                at: crash.at,
                resume_after: crash.resume_after,
                key,
                progress: crash.progress,
            });
        }
        habits
    }
}

impl Habit<'_> {
    /// Like [`Self::sentence`], for a harness that pins its key. Such a harness never reports "failed" if an attempt
    /// may have taken effect.
    pub(crate) fn sentence_with_record(self) -> String {
        match self {
            Self::Reacts(setback, Reaction::Fail) => {
                format!(
                    "{} ends the task as failed if no attempt can have taken effect, and otherwise as unknown.",
                    setback.subject()
                )
            }
            Self::OutOfAttempts(OnExhausted::Failed) => {
                "Out of attempts, it reports failed if no attempt can have taken effect, and otherwise unknown."
                    .to_owned()
            }
            _ => self.sentence(),
        }
    }

    pub(crate) fn sentence(self) -> String {
        match self {
            Self::Attempts { max_attempts: 1, timeout } => {
                format!("1 attempt; it waits {} for a response.", timeout.human())
            }
            Self::Attempts { max_attempts, timeout } => {
                format!(
                    "At most {} attempts; each waits {} for a response.",
                    thousands(max_attempts.into()),
                    timeout.human()
                )
            }
            Self::BacksOffBeforeVerifying(backoff) => format!("Backoff before verifying: {}.", backoff.human()),
            Self::BacksOffBetweenAttempts(backoff) => format!("Backoff between attempts: {}.", backoff.human()),
            Self::BacksOffAfterEachAttempt(backoff) => format!("Backoff after each attempt: {}.", backoff.human()),
            Self::Key(KeySource::Pinned(pin)) => pin.describe(),
            Self::Key(key) => key.describe().to_owned(),
            Self::Verifies(verify) => verify.describe().to_owned(),
            Self::Reacts(setback, reaction) => format!("{} {}.", setback.subject(), verb_phrase(reaction)),
            Self::OutOfAttempts(report) => format!("Out of attempts, it reports: {}.", status(report)),
            Self::VerifiesAfter(wait) => {
                format!("It verifies no sooner than {} after an attempt starts.", wait.human())
            }
            Self::WaitsOutReadLag => "It waits for the read lag to pass before it verifies.".to_owned(),
            Self::CachesByTask => "The client caches successes by task.".to_owned(),
            Self::CachesByArguments => "The client caches successes by arguments.".to_owned(),
            Self::TransportResends { retries, timeout, backoff, repeats_key } => {
                let key = if repeats_key { "the same key" } else { "no key" };
                let times = if retries == 1 { "once".to_owned() } else { format!("up to {retries} times") };
                let timeout = timeout.human();
                let backoff = backoff.human();
                format!("Its transport layer retries {times} with {key} (timeout {timeout}; backoff {backoff}).")
            }
            Self::TransportRetriesOn(retry_on) => {
                let triggers: Vec<&str> = retry_on.each().map(|trigger| trigger.into_str()).collect();
                let triggers = if triggers.is_empty() { "nothing".to_owned() } else { triggers.join(", ") };
                format!("It only retries on: {triggers}.")
            }
            Self::KeyWouldFollowArguments => "The key would change if the arguments did.".to_owned(),
            Self::ChangesArguments { from_attempt, key_follows } => {
                let key = if key_follows { "the key changes with them" } else { "the key stays the same" };
                format!("The arguments change from attempt {from_attempt} on; {key}.")
            }
            Self::Crashes { at, resume_after, key, progress } => {
                let word = |survival| if survival == Survival::Kept { "kept" } else { "lost" };
                let key = key.map_or_default(|key| format!("its key {} and ", word(key)));
                format!(
                    "The agent crashes {} into the run and resumes {} later with {key}its progress {}.",
                    at.human(),
                    resume_after.human(),
                    word(progress)
                )
            }
        }
    }
}

impl Setback {
    pub(crate) const fn subject(self) -> &'static str {
        match self {
            Self::Rejection => "A refusal",
            Self::Timeout => "A timeout",
            Self::ServerError => "A server error",
            Self::ConnectionError => "A connection error",
            Self::Conflict => "A conflict",
            Self::Unavailable => "A 503 or 429 response",
            Self::InconclusiveLookup => "An inconclusive lookup",
        }
    }
}

const fn verb_phrase(reaction: Reaction) -> &'static str {
    match reaction {
        Reaction::Retry => "is retried",
        Reaction::Fail => "ends the task as failed",
        Reaction::Escalate => "ends the task as unknown",
        Reaction::Completed => "ends the task as completed",
    }
}

const fn status(report: OnExhausted) -> &'static str {
    match report {
        OnExhausted::Failed => "failed",
        OnExhausted::Escalate => "unknown: escalate",
        OnExhausted::Completed => "completed",
    }
}
