//! How long a pause is, from one attempt to the next.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::model::by_name::{is_usual, schema};
use crate::model::json;
use crate::model::number::WholeNumber;
use crate::model::time::Span;

/// How long the pauses between attempts are. In a file: a span where all are the same, or an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backoff {
    pub first: Span,
    pub factor: Factor,
    pub cap: Span,
    pub jitter: Jitter,
}

/// By how much each pause is longer than the one before.
pub type Factor = WholeNumber<1, 10>;

/// How much of a pause is left to chance ("Exponential Backoff And Jitter", AWS Architecture Blog, 2015).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Jitter {
    /// Nothing.
    #[default]
    None,
    /// All of it: anything from no time to the whole pause.
    Full,
    /// Half of it: anything from half the pause to the whole.
    Equal,
}

impl Backoff {
    /// Pauses that are all the same.
    pub const fn fixed(pause: Span) -> Self {
        Self { first: pause, factor: Factor::new(1), cap: Span::MAX, jitter: Jitter::None }
    }

    /// The pause after the `nth` failure, counted from 0. Where it is left to chance, `choose` is called for one from the
    /// shortest to the longest. Never longer than the cap, whatever `nth` is.
    #[inline]
    pub fn pause(&self, nth: u32, choose: impl FnOnce(Span, Span) -> Span) -> Span {
        if self.factor.get() == 1 && self.jitter == Jitter::None {
            return self.first.min(self.cap);
        }
        let grown = u64::from(self.factor.get()).checked_pow(nth).and_then(|by| self.first.as_ms().checked_mul(by));
        let whole = grown.map_or(self.cap, |ms| Span::ms(ms).min(self.cap));
        match self.jitter {
            Jitter::None => whole,
            Jitter::Full => choose(Span::ZERO, whole),
            Jitter::Equal => choose(Span::ms(whole.as_ms() / 2), whole),
        }
    }

    /// The pauses in plain words: `1 s`, or `1 s, then ×2 up to 60 s`.
    pub fn human(&self) -> String {
        let first = self.first.min(self.cap).human();
        let mut words = match self.factor.get() {
            1 => first,
            factor if self.cap == Span::MAX => format!("{first}, then ×{factor}"),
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

/// The object form.
#[derive(Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Fields {
    /// The first pause.
    first: Span,
    /// By how much each pause is longer than the one before.
    #[serde(default = "same")]
    factor: Factor,
    /// The longest pause.
    #[serde(default = "longest", skip_serializing_if = "is_longest")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    cap: Span,
    /// How much of it is left to chance.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    jitter: Jitter,
}

const fn same() -> Factor {
    Factor::new(1)
}

const fn longest() -> Span {
    Span::MAX
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde calls it so")]
fn is_longest(span: &Span) -> bool {
    *span == Span::MAX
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
        let allowed = format!(r#"{}, or {{"first": "1s", "factor": 2, "cap": "60s"}}"#, Span::FORM);
        json::text_or::<D, Self, Fields>(deserializer, &allowed, |text| text.parse().map(Self::fixed))
    }
}

schema!(Backoff, |generator| {
    let span = generator.subschema_for::<Span>();
    let fields = generator.subschema_for::<Fields>();
    schemars::json_schema!({ "anyOf": [span, fields] })
});
