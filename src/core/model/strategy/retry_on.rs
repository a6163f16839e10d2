//! The failures after which the [transport](crate::model#terms) resends a request by itself.
//!
//! [`RetryOn`] is a bit set, in which bit `n` stands for variant `n` of [`RetryTrigger`].

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

use crate::model::by_name::schema;

/// A failure that a transport can retry.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr, VariantArray, strum::VariantNames,
)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum RetryTrigger {
    /// No response within the transport's timeout.
    Timeout,
    /// A reset or refused connection.
    Reset,
    /// A conflict (HTTP 409): the first request with the key still runs.
    #[serde(rename = "409")]
    #[strum(serialize = "409")]
    Conflict,
    /// Too many requests (HTTP 429).
    #[serde(rename = "429")]
    #[strum(serialize = "429")]
    TooMany,
    /// HTTP 500 or 503.
    #[serde(rename = "5xx")]
    #[strum(serialize = "5xx")]
    ServerError,
}

impl RetryTrigger {
    /// The variant's name. A `const` form of the conversion to `&str`.
    pub const fn into_str(&self) -> &'static str {
        <Self as strum::VariantNames>::VARIANTS[*self as usize]
    }
}

/// A set of retryable failures, written as a list without duplicates. Defaults to all of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Vec<RetryTrigger>", into = "Vec<RetryTrigger>")]
pub struct RetryOn(u8);

impl RetryOn {
    /// Every retryable failure.
    pub const ALL: Self = Self(0b1_1111);

    /// Whether the set contains this failure.
    #[inline]
    pub const fn has(self, trigger: RetryTrigger) -> bool {
        self.0 & (1 << trigger as u8) != 0
    }

    /// The failures in the set.
    pub fn each(self) -> impl Iterator<Item = RetryTrigger> {
        RetryTrigger::VARIANTS.iter().copied().filter(move |trigger| self.has(*trigger))
    }
}

impl Default for RetryOn {
    fn default() -> Self {
        Self::ALL
    }
}

impl TryFrom<Vec<RetryTrigger>> for RetryOn {
    type Error = &'static str;

    fn try_from(triggers: Vec<RetryTrigger>) -> Result<Self, Self::Error> {
        let set = Self(triggers.iter().fold(0, |set, trigger| set | 1 << *trigger as u8));
        if set.each().count() == triggers.len() {
            Ok(set)
        } else {
            Err("found a duplicate item, allowed: each item once")
        }
    }
}

impl From<RetryOn> for Vec<RetryTrigger> {
    fn from(set: RetryOn) -> Self {
        set.each().collect()
    }
}

schema!(RetryOn, |_| {
    schemars::json_schema!({ "type": "array", "uniqueItems": true, "items": { "enum": RetryTrigger::VARIANTS } })
});
