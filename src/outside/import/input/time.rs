//! Parses timestamps and durations to nanoseconds. Timestamps count from 1970.

use chrono::{DateTime, NaiveDateTime};
use serde_json::Value;

pub(in crate::import) const MILLISECOND_NS: u64 = 1_000_000;
pub(in crate::import) const SECOND_NS: u64 = 1_000_000_000;
/// The latest accepted time, in 2262. The sum of two such times cannot overflow.
pub(in crate::import) const LATEST_NS: u64 = i64::MAX.unsigned_abs();

pub(in crate::import) const TIMESTAMP_EXAMPLE: &str = "an ISO 8601 time from 1970 on, such as 2026-03-01T12:00:00.250Z";

/// Parses an ISO 8601 date and time. Without an offset it is read as UTC.
pub(in crate::import) fn timestamp(text: &str) -> Option<u64> {
    let text = text.trim();
    let parsed = DateTime::parse_from_rfc3339(text).ok().map(|time| time.to_utc()).or_else(|| {
        let text = text.replacen(' ', "T", 1).replacen(',', ".", 1);
        let with_offset = DateTime::parse_from_str(&text, "%Y-%m-%dT%H:%M:%S%.f%#z").map(|time| time.to_utc());
        with_offset
            .or_else(|_| NaiveDateTime::parse_from_str(&text, "%Y-%m-%dT%H:%M:%S%.f").map(|time| time.and_utc()))
            .ok()
    });
    u64::try_from(parsed?.timestamp_nanos_opt()?).ok()
}

/// Parses a timestamp that is text, or a number of seconds or milliseconds.
pub(in crate::import) fn any_timestamp(value: &Value) -> Option<u64> {
    /// As seconds, this is in the year 5138. As milliseconds, it is in 1973.
    const MILLISECONDS_FROM: f64 = 1e11;
    match value.as_f64() {
        Some(number) if number < MILLISECONDS_FROM => from_milliseconds(number * 1e3),
        Some(number) => from_milliseconds(number),
        None => timestamp(value.as_str()?),
    }
}

/// Converts a non-negative number of milliseconds.
pub(in crate::import) fn milliseconds(value: &Value) -> Option<u64> {
    match value.as_u64() {
        Some(whole) => whole.checked_mul(MILLISECOND_NS).filter(|ns| *ns <= LATEST_NS),
        None => from_milliseconds(value.as_f64()?),
    }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the range is checked")]
pub(in crate::import) fn from_milliseconds(ms: f64) -> Option<u64> {
    (0.0..9e12).contains(&ms).then(|| (ms * 1e6).round() as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spelling_of_an_instant_gives_the_same_time() {
        for text in [
            "2024-02-29T12:30:05.25Z",
            "2024-02-29T13:30:05.250+01:00",
            "2024-02-29T13:30:05.250+0100",
            "2024-02-29T11:30:05.250-01",
            "2024-02-29 12:30:05.250000",
            "2024-02-29T12:30:05,25Z",
        ] {
            assert_eq!(timestamp(text), Some(1_709_209_805_250_000_000), "{text}");
        }
    }

    #[test]
    fn impossible_times_are_refused() {
        for text in [
            "",
            "2024",
            "2023-02-29T00:00:00Z",
            "2024-13-01T00:00:00Z",
            "2024-01-01T24:00:00Z",
            "2024-01-01T00:00:00+99:99",
            "2024-01-01T00:00:00Z05:00",
            "1969-12-31T23:59:59Z",
            "9999-01-01T00:00:00Z",
            "\u{e9}024-01-01T00:00:00Z",
        ] {
            assert_eq!(timestamp(text), None, "{text}");
        }
    }
}
