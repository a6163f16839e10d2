//! Descriptions of a strategy.

use super::{Crash, KeyPolicy, OnExhausted, Reaction, RetryOn, Strategy, SuccessCache, Survival, Transport, Verify};
use crate::model::number::thousands;
use crate::model::time::SimDuration;

struct Wording {
    phrase: &'static str,
    /// For a narrow table column.
    label: &'static str,
    sentence: &'static str,
}

impl KeyPolicy {
    const fn wording(self) -> Wording {
        match self {
            Self::None => Wording { phrase: "no key", label: "none", sentence: "No idempotency key." },
            Self::PerAttempt => Wording {
                phrase: "key per attempt",
                label: "attempt",
                sentence: "A new idempotency key for each attempt.",
            },
            Self::PerIntent => Wording {
                phrase: "key per intent",
                label: "intent",
                sentence: "The same idempotency key for every attempt.",
            },
            Self::PerRun => Wording {
                phrase: "key per run",
                label: "run",
                sentence: "A new idempotency key for each run of the agent.",
            },
            Self::AfterFirst => Wording {
                phrase: "key after first",
                label: "retries",
                sentence: "No idempotency key on the first attempt, the same one on every later attempt.",
            },
        }
    }

    /// A short phrase, such as `key per intent`.
    pub const fn words(self) -> &'static str {
        self.wording().phrase
    }

    /// A one-word table label, such as `intent`.
    pub const fn word(self) -> &'static str {
        self.wording().label
    }

    /// A full sentence.
    pub const fn describe(self) -> &'static str {
        self.wording().sentence
    }
}

impl Verify {
    const fn wording(self) -> Wording {
        match self {
            Self::None => Wording { phrase: "no verify", label: "none", sentence: "" },
            Self::LookAlike => Wording {
                phrase: "look-alike",
                label: "alike",
                sentence: "After the backoff it looks for a charge with the same customer and amount.",
            },
            Self::LookAlikeSince => Wording {
                phrase: "alike, since",
                label: "since",
                sentence: "After the backoff it looks for a charge with the same customer and amount, made since its first attempt.",
            },
            Self::ByKey => Wording {
                phrase: "by key",
                label: "by key",
                sentence: "After the backoff it looks up the charge by its idempotency key.",
            },
        }
    }

    /// A short phrase, such as `look-alike`.
    pub const fn words(self) -> &'static str {
        self.wording().phrase
    }

    /// A table label, such as `alike`.
    pub const fn word(self) -> &'static str {
        self.wording().label
    }

    /// A full sentence. Empty for [`Verify::None`].
    pub const fn describe(self) -> &'static str {
        self.wording().sentence
    }
}

impl Reaction {
    /// The status that ends the task, or `None` for a retry.
    const fn end(self) -> Option<&'static str> {
        match self {
            Self::Retry => None,
            Self::Fail => Some("failed"),
            Self::Escalate => Some("unknown"),
            Self::Completed => Some("completed"),
        }
    }
}

impl Strategy {
    /// The key policy and the verification: `no key, look-alike`.
    pub fn brief(&self) -> String {
        format!("{}, {}", self.key.words(), self.verify.words())
    }

    /// The full description, in sentences.
    pub fn describe(&self) -> String {
        self.describe_with_key(self.key.describe())
    }

    /// Like [`Strategy::describe`], with these sentences about the key.
    pub(crate) fn describe_with_key(&self, key: &str) -> String {
        let timeout = self.timeout.human();
        let backoff = self.backoff.human();
        let attempts = match self.max_attempts.get() {
            1 => "1 attempt; it".to_owned(),
            n => format!("At most {} attempts; each", thousands(n.into())),
        };
        let pause = match (self.max_attempts.get(), self.verify) {
            (1, Verify::None) => String::new(),
            (1, _) => format!(" Backoff before verifying: {backoff}."),
            (_, Verify::None) => format!(" Backoff between attempts: {backoff}."),
            _ => format!(" Backoff after each attempt: {backoff}."),
        };
        let verify = match self.verify.describe() {
            "" => String::new(),
            verify => format!(" {verify}"),
        };
        let refused = self.on_refused.end().map_or("is retried".to_owned(), |end| format!("ends the task as {end}"));
        let exhausted = match self.on_exhausted {
            OnExhausted::Failed => "failed",
            OnExhausted::Escalate => "unknown: escalate",
            OnExhausted::Completed => "completed",
        };
        let more = self.describe_more();
        format!(
            "{attempts} waits {timeout} for a response.{pause} {key}{verify} A refusal {refused}. Out of attempts, it reports: \
             {exhausted}.{more}"
        )
    }

    /// Describes the optional settings. Each sentence is preceded by a space.
    pub(crate) fn describe_more(&self) -> String {
        let reactions = [
            ("A timeout", self.on_timeout),
            ("A server error", self.on_server_error),
            ("A connection error", self.on_reset),
            ("A conflict", self.on_conflict),
            ("A 503 or 429 response", self.on_unavailable),
            ("An inconclusive lookup", self.on_unverified),
        ];
        let ending = |(what, reaction): (&str, Reaction)| Some(format!("{what} ends the task as {}.", reaction.end()?));
        let mut more: Vec<String> = reactions.into_iter().filter_map(ending).collect();
        if self.verify_after > SimDuration::ZERO {
            more.push(format!("It verifies no sooner than {} after an attempt starts.", self.verify_after.human()));
        }
        if self.verify_knows_lag {
            more.push("It waits for the read lag to pass before it verifies.".to_owned());
        }
        match self.memo {
            SuccessCache::None => {}
            SuccessCache::ByTask => more.push("The client caches successes by task.".to_owned()),
            SuccessCache::ByArguments => more.push("The client caches successes by arguments.".to_owned()),
        }
        if let Some(Transport { retries, timeout, backoff, repeats_key, retry_on }) = &self.transport {
            let key = if *repeats_key { "the same key" } else { "no key" };
            let times = if retries.get() == 1 { "once".to_owned() } else { format!("up to {retries} times") };
            let timeout = timeout.human();
            let backoff = backoff.human();
            more.push(format!(
                "Its transport layer retries {times} with {key} (timeout {timeout}; backoff {backoff})."
            ));
            if *retry_on != RetryOn::ALL {
                let after: Vec<&str> = retry_on.each().map(|trigger| trigger.into_str()).collect();
                let after = if after.is_empty() { "nothing".to_owned() } else { after.join(", ") };
                more.push(format!("It only retries on: {after}."));
            }
        }
        if self.drift.as_ref().is_some_and(|drift| drift.args.is_empty() && drift.key_follows) {
            more.push("The key would change if the arguments did.".to_owned());
        } else if let Some(drift) = &self.drift {
            let key = if drift.key_follows { "the key changes with them" } else { "the key stays the same" };
            more.push(format!("The arguments change from attempt {} on; {key}.", drift.from_attempt));
        }
        if let Some(Crash { at, resume_after, key, progress }) = &self.crash {
            let word = |survival| if survival == Survival::Kept { "kept" } else { "lost" };
            // Only a generated key can be lost.
            let key =
                if self.key == KeyPolicy::PerRun { format!("its key {} and ", word(*key)) } else { String::new() };
            more.push(format!(
                "The agent crashes {} into the run and resumes {} later with {key}its progress {}.",
                at.human(),
                resume_after.human(),
                word(*progress)
            ));
        }
        more.insert(0, String::new());
        more.join(" ")
    }
}
