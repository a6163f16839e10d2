//! Descriptions of a strategy.

use super::habit::Habit;
use super::{KeySource, Strategy, Verify};
use crate::model::Text;
use crate::model::spec::PinOptions;
use crate::model::text::truncated_name;

struct Wording {
    phrase: &'static str,
    /// For a narrow table column.
    label: &'static str,
    sentence: &'static str,
}

impl KeySource {
    /// A full sentence.
    pub const fn describe(&self) -> &'static str {
        match self {
            Self::None => "No idempotency key.",
            Self::PerAttempt => "A new idempotency key for each attempt.",
            Self::PerIntent => "The same idempotency key for every attempt.",
            Self::PerRun => "A new idempotency key for each run of the agent.",
            Self::AfterFirst => "No idempotency key on the first attempt, the same one on every later attempt.",
            Self::Hashed => "The idempotency key is a hash of the tool and the arguments of each call.",
            Self::Pinned(_) => "The key is pinned.",
        }
    }
}

impl PinOptions {
    pub(super) fn describe(&self) -> String {
        let resending = if self.sends_once() {
            "The harness saves the call under its operation ID, and sends it only once.".to_owned()
        } else {
            format!("The key is pinned, and the harness resends it for up to {}.", self.key_lifetime.readable())
        };
        let material = match &self.material {
            None => "Every argument is material.".to_owned(),
            Some(names) if names.is_empty() => "No argument is material.".to_owned(),
            Some(names) => {
                let names: Vec<&str> = names.iter().map(String::as_str).collect();
                format!("Material arguments: {}.", truncated_name(&Text::new(&names.join(", "))))
            }
        };
        format!("{resending} {material}")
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
    /// The key's name in a list of settings, such as `pinned key`.
    pub fn key_phrase(&self) -> &'static str {
        match self.key {
            KeySource::None => "no key",
            KeySource::PerAttempt => "key per attempt",
            KeySource::PerIntent if !self.hashes_arguments() => "key per intent",
            KeySource::PerRun => "key per run",
            KeySource::AfterFirst => "key after first",
            KeySource::PerIntent | KeySource::Hashed => "hashed key",
            KeySource::Pinned(_) => "pinned key",
        }
    }

    pub(crate) fn key_phrase_with_lifetime(&self) -> String {
        match self.key.pin_options() {
            Some(pin) if pin.sends_once() => format!("{}, sent once", self.key_phrase()),
            Some(pin) if pin.key_lifetime != PinOptions::DEFAULT_KEY_LIFETIME => {
                format!("{}, resent for up to {}", self.key_phrase(), pin.key_lifetime.readable())
            }
            _ => self.key_phrase().to_owned(),
        }
    }

    /// The full description. It has one sentence for each *habit*, such as how the strategy makes its key.
    pub fn describe(&self) -> String {
        self.describe_habits(self.habits())
    }

    /// Like [`Strategy::describe`], without the number of attempts, the timeout and the backoff.
    pub fn describe_without_timing(&self) -> String {
        self.describe_habits(self.habits_without_timing())
    }

    fn describe_habits(&self, habits: Vec<Habit<'_>>) -> String {
        let sentence = if self.key.pin_options().is_some() { Habit::sentence_with_record } else { Habit::sentence };
        habits.into_iter().map(sentence).collect::<Vec<_>>().join(" ")
    }
}
