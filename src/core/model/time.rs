//! Simulated time, in integer milliseconds. The system clock is never read.

use std::fmt;
use std::ops::{Add, Sub};
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::by_name::schema;
#[expect(deprecated, reason = "keeps the released path")]
pub use super::deprecated::Span;
use super::json::{self, quote};
use super::number::thousands;

/// An instant of a run: milliseconds since its start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Time(u64);

/// A length of time in milliseconds, from 0 to [`SimDuration::MAX`]. Written as a whole number and a unit:
/// `250ms`, `90s`, `15m`, `24h`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SimDuration(u64);

/// Duration units and their lengths in milliseconds.
const UNITS: [(&str, u64); 4] = [("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1)];

/// One step of the clock on screen.
pub const TICK: SimDuration = SimDuration::secs(1);

impl Time {
    /// The start of a run.
    pub const ZERO: Self = Self(0);

    /// The instant `ms` milliseconds after the start.
    pub const fn from_ms(ms: u64) -> Self {
        Self(ms)
    }

    /// Milliseconds since the start.
    pub const fn as_ms(self) -> u64 {
        self.0
    }

    /// The time elapsed since `earlier`, saturating at zero.
    pub const fn since(self, earlier: Self) -> SimDuration {
        SimDuration(self.0.saturating_sub(earlier.0))
    }

    /// The instant `span` earlier, saturating at the start.
    pub const fn back(self, span: SimDuration) -> Self {
        Self(self.0.saturating_sub(span.0))
    }
}

impl SimDuration {
    /// No time.
    pub const ZERO: Self = Self(0);
    /// The longest duration in a scenario: 366 days. Adding one per event of a run cannot overflow.
    pub const MAX: Self = Self::hours(366 * 24);
    /// The duration syntax, for error messages.
    pub const FORM: &'static str = "a whole number and a unit, such as 250ms, 90s, 15m, 24h";

    /// `n` milliseconds.
    pub const fn ms(n: u64) -> Self {
        Self(n)
    }

    /// `n` seconds.
    pub const fn secs(n: u64) -> Self {
        Self(n * 1_000)
    }

    /// `n` hours.
    pub const fn hours(n: u64) -> Self {
        Self(n * 3_600_000)
    }

    /// The length in milliseconds.
    pub const fn as_ms(self) -> u64 {
        self.0
    }

    /// Whether the length is zero.
    pub const fn is_zero(&self) -> bool {
        self.0 == 0
    }

    /// Formats for display without rounding: `250 ms`, `1.25 s`, `30 s`, `2 min`, `24 h`, `31 days`.
    pub fn human(self) -> String {
        match self.in_largest_unit(120) {
            (ms, "ms") if ms >= 1_000 => {
                let rest = format!("{:03}", ms % 1_000);
                format!("{}.{} s", thousands(ms / 1_000), rest.trim_end_matches('0'))
            }
            (hours, "h") if hours >= 48 && hours % 24 == 0 => format!("{} days", hours / 24),
            (number, unit) => format!("{} {}", thousands(number), if unit == "m" { "min" } else { unit }),
        }
    }

    /// Reads a duration of at least 1 ms, for serde's `deserialize_with`.
    pub fn deserialize_nonzero<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Self::deserialize(deserializer)? {
            Self::ZERO => Err(serde::de::Error::custom("found a zero duration, allowed: at least 1ms")),
            span => Ok(span),
        }
    }

    /// The schema of a duration of at least 1 ms.
    #[cfg(feature = "schema")]
    pub fn schema_nonzero(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        Self::schema_of(1, Self::MAX)
    }

    /// The schema of a duration from `min` (0 or 1) ms to `max`. The pattern has the exact limit for each unit.
    #[cfg(feature = "schema")]
    pub(super) fn schema_of(min: u64, max: Self) -> schemars::Schema {
        let mut each = UNITS.map(|(unit, ms)| format!("({}){unit}", positive_up_to(max.0 / ms)));
        each.reverse();
        let zero = if min == 0 { "|0+(ms|s|m|h)" } else { "" };
        schemars::json_schema!({
            "type": "string",
            "description": format!("{}; {}at most {max}", Self::FORM, if min == 0 { "" } else { "at least 1ms, " }),
            "pattern": format!("^(0*({}){zero})$", each.join("|")),
        })
    }

    /// The value in the largest unit that divides it. Uses at most seconds below `keep_secs_below`.
    fn in_largest_unit(self, keep_secs_below: u64) -> (u64, &'static str) {
        let keeps_secs = self.0 < keep_secs_below * 1_000;
        let fits = |(_, ms): &(&str, u64)| self.0.is_multiple_of(*ms) && (*ms <= 1_000 || !keeps_secs);
        let (unit, ms) = UNITS.into_iter().find(fits).unwrap_or(("ms", 1));
        (self.0 / ms, unit)
    }
}

impl Add<SimDuration> for Time {
    type Output = Self;
    fn add(self, span: SimDuration) -> Self {
        Self(self.0 + span.0)
    }
}

impl Add for SimDuration {
    type Output = Self;
    fn add(self, other: Self) -> Self {
        Self(self.0 + other.0)
    }
}

impl Sub for Time {
    type Output = SimDuration;
    fn sub(self, earlier: Self) -> SimDuration {
        SimDuration(self.0 - earlier.0)
    }
}

impl fmt::Display for Time {
    /// Formats as a clock: `00:37`, `1:00:35`, or `00:37.250` if there are milliseconds.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ms = self.0 % 1_000;
        let secs = self.0 / 1_000;
        let clock = if secs < 3_600 {
            format!("{:02}:{:02}", secs / 60, secs % 60)
        } else {
            format!("{}:{:02}:{:02}", secs / 3_600, secs / 60 % 60, secs % 60)
        };
        if ms == 0 { f.pad(&clock) } else { f.pad(&format!("{clock}.{ms:03}")) }
    }
}

impl fmt::Display for SimDuration {
    /// As in a scenario file: `90s`, `250ms`, `1h`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (number, unit) = self.in_largest_unit(60);
        f.pad(&format!("{number}{unit}"))
    }
}

impl FromStr for SimDuration {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let digits = text.len() - text.trim_start_matches(|c: char| c.is_ascii_digit()).len();
        let (number, unit) = text.split_at(digits);
        let Some((_, ms)) = UNITS.into_iter().find(|(name, _)| *name == unit && !number.is_empty()) else {
            return Err(format!("found {}, allowed: {}", quote(text), Self::FORM));
        };
        let span = number.parse().ok().and_then(|n: u64| n.checked_mul(ms));
        span.map(Self)
            .filter(|span| *span <= Self::MAX)
            .ok_or_else(|| format!("found {}, allowed: at most {}", quote(text), Self::MAX))
    }
}

impl FromStr for Time {
    type Err = String;

    /// Parses a clock such as `00:37`, `1:00:35` or `00:37.250`, or an offset such as `37s`.
    fn from_str(text: &str) -> Result<Self, String> {
        let span = if text.contains(':') { read_clock(text) } else { text.parse().ok() };
        span.filter(|span| *span <= SimDuration::MAX).map(|span| Self(span.0)).ok_or_else(|| {
            let found = quote(text);
            format!(
                "found {found}, allowed: a clock such as 00:37 or 1:00:35, or a time such as 37s, up to {}",
                SimDuration::MAX
            )
        })
    }
}

/// A regular expression for the integers from 1 to `max`, without leading zeros.
#[cfg(feature = "schema")]
fn positive_up_to(max: u64) -> String {
    let digits = max.to_string();
    let free = |n: usize| if n == 0 { String::new() } else { format!("[0-9]{{{n}}}") };
    let mut each = vec![digits.clone()];
    if digits.len() > 1 {
        each.push(format!("[1-9][0-9]{{0,{}}}", digits.len() - 2));
    }
    // Numbers of the same length whose first differing digit is smaller.
    for (n, digit) in digits.bytes().enumerate() {
        let least = if n == 0 { b'1' } else { b'0' };
        if digit > least {
            let head = &digits[..n];
            let below = char::from(digit - 1);
            each.push(format!("{head}[{}-{below}]{}", char::from(least), free(digits.len() - n - 1)));
        }
    }
    each.join("|")
}

/// Parses `[h:]m:s[.mmm]`. Every part except the first must be below 60.
fn read_clock(text: &str) -> Option<SimDuration> {
    let (clock, ms) = match text.split_once('.') {
        Some((clock, ms)) if ms.len() == 3 => (clock, clock_part(ms)?),
        Some(_) => return None,
        None => (text, 0),
    };

    let parts: Vec<u64> = clock.split(':').map(clock_part).collect::<Option<_>>()?;
    let total_secs = match parts[..] {
        [minutes, secs @ 0..60] => minutes * 60 + secs,
        [hours, minutes @ 0..60, secs @ 0..60] => hours * 3_600 + minutes * 60 + secs,
        _ => return None,
    };
    Some(SimDuration::ms(total_secs * 1_000 + ms))
}

/// Parses one to four digits.
fn clock_part(digits: &str) -> Option<u64> {
    let is_valid = (1..=4).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit());
    if is_valid { digits.parse().ok() } else { None }
}

impl Serialize for SimDuration {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for SimDuration {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        json::text(deserializer, Self::FORM, str::parse)
    }
}

schema!(SimDuration as "Span", |_| Self::schema_of(0, Self::MAX));
