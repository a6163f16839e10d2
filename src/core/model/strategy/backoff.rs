//! The delay between attempts.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::model::by_name::{is_default, schema};
use crate::model::json;
use crate::model::number::WholeNumber;
use crate::model::time::SimDuration;

/// Exponential backoff with optional jitter. Written as an object, or as a duration for a fixed delay.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Backoff {
    /// The first delay.
    pub first: SimDuration,
    /// The multiplier from one delay to the next.
    pub factor: Factor,
    /// The maximum delay.
    pub cap: SimDuration,
    /// How each delay is randomised.
    pub jitter: Jitter,
}

/// The multiplier from one delay to the next.
pub type Factor = WholeNumber<1, 10>;

/// How a delay is randomised ("Exponential Backoff And Jitter", AWS Architecture Blog, 2015).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Jitter {
    /// No jitter.
    #[default]
    None,
    /// Uniform between zero and the full delay.
    Full,
    /// Uniform between half the delay and the full delay.
    Equal,
}

impl Backoff {
    /// A constant delay.
    pub const fn fixed(delay: SimDuration) -> Self {
        Self { first: delay, factor: Factor::new(1), cap: SimDuration::MAX, jitter: Jitter::None }
    }

    /// The delay after failure `nth` (from 0), never above the cap. With jitter, `choose(shortest, longest)` picks it.
    #[inline]
    pub fn pause(&self, nth: u32, choose: impl FnOnce(SimDuration, SimDuration) -> SimDuration) -> SimDuration {
        // A fast path for a constant delay.
        if self.factor.get() == 1 && self.jitter == Jitter::None {
            return self.first.min(self.cap);
        }

        let growth = u64::from(self.factor.get()).checked_pow(nth);
        let full_delay = match growth.and_then(|growth| self.first.as_ms().checked_mul(growth)) {
            Some(ms) => SimDuration::ms(ms).min(self.cap),
            None => self.cap,
        };
        match self.jitter {
            Jitter::None => full_delay,
            Jitter::Full => choose(SimDuration::ZERO, full_delay),
            Jitter::Equal => choose(SimDuration::ms(full_delay.as_ms() / 2), full_delay),
        }
    }

    /// A description: `1 s`, or `1 s, then ×2 up to 60 s`.
    pub fn human(&self) -> String {
        let first = self.first.min(self.cap).human();
        let mut words = match self.factor.get() {
            1 => first,
            factor if self.cap == SimDuration::MAX => format!("{first}, then ×{factor}"),
            factor => format!("{first}, then ×{factor} up to {}", self.cap.human()),
        };
        match self.jitter {
            Jitter::None => {}
            Jitter::Full => words.push_str(", full jitter"),
            Jitter::Equal => words.push_str(", equal jitter"),
        }
        words
    }
}

impl fmt::Display for Backoff {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.human())
    }
}

/// Exponential backoff with optional jitter.
#[derive(Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Fields {
    /// The first delay.
    first: SimDuration,
    /// The multiplier from one delay to the next.
    #[serde(default = "default_factor")]
    factor: Factor,
    /// The maximum delay.
    #[serde(default = "default_cap", skip_serializing_if = "is_default_cap")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    cap: SimDuration,
    /// How each delay is randomised.
    #[serde(default, skip_serializing_if = "is_default")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    jitter: Jitter,
}

const fn default_factor() -> Factor {
    Factor::new(1)
}

const fn default_cap() -> SimDuration {
    SimDuration::MAX
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde requires a reference")]
fn is_default_cap(delay: &SimDuration) -> bool {
    *delay == SimDuration::MAX
}

impl Serialize for Backoff {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { first, factor, cap, jitter } = *self;
        if *self == Self::fixed(first) {
            return first.serialize(serializer);
        }
        Fields { first, factor, cap, jitter }.serialize(serializer)
    }
}

impl From<Fields> for Backoff {
    fn from(Fields { first, factor, cap, jitter }: Fields) -> Self {
        Self { first, factor, cap, jitter }
    }
}

impl<'de> Deserialize<'de> for Backoff {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let allowed = format!(r#"{}, or {{"first": "1s", "factor": 2, "cap": "60s"}}"#, SimDuration::FORM);
        json::text_or::<D, Self, Fields>(deserializer, &allowed, |text| text.parse().map(Self::fixed))
    }
}

schema!(Backoff, |generator| {
    let delay = generator.subschema_for::<SimDuration>();
    let fields = generator.subschema_for::<Fields>();
    schemars::json_schema!({ "anyOf": [delay, fields] })
});
