//! Descriptions of a strategy.
//!
//! The method `words` returns a phrase, and `word` a table label. Both names are released.

use super::habit::Habit;
use super::{KeyPolicy, Strategy, Verify};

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

impl Strategy {
    /// The key policy and the verification: `no key, look-alike`.
    pub fn brief(&self) -> String {
        format!("{}, {}", self.key.words(), self.verify.words())
    }

    /// The full description. It has one sentence for each *habit*, such as how the strategy makes its key.
    pub fn describe(&self) -> String {
        self.habits().into_iter().map(Habit::sentence).collect::<Vec<_>>().join(" ")
    }
}
