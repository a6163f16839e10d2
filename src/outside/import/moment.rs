//! Points in time as files write them, as nanoseconds since 1970, and how long something took.

use serde_json::Value;

use crate::model::Span;

const SECOND: u64 = 1_000_000_000;
/// The latest time that is taken, in 2262: the sum of two still fits, whatever a file says.
pub(super) const LATEST: u64 = i64::MAX.unsigned_abs();

pub(super) const FORM: &str = "a time such as 2026-03-01T12:00:00.250Z (RFC 3339, from 1970 on)";

/// Nanoseconds as a span that can be read: to 1 ms, or to about a hundredth where it is long.
pub(super) fn tidy(ns: u64) -> Span {
    let ms = (ns + 500_000) / 1_000_000;
    let grain = match ms {
        0..=99 => 1,
        100..=999 => 10,
        1_000..=9_999 => 100,
        _ => 1_000,
    };
    let tidied = (ms + grain / 2) / grain * grain;
    Span::ms(tidied.min(Span::MAX.as_ms()))
}

/// Milliseconds, whole or not, as nanoseconds.
pub(super) fn millis(ms: &Value) -> Option<u64> {
    let exact = ms.as_u64().and_then(|ms| ms.checked_mul(1_000_000));
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "from 0 to 1e19")]
    let rounded = || ms.as_f64().filter(|ms| (0.0..1e13).contains(ms)).map(|ms| (ms * 1e6).round() as u64);
    exact.or_else(rounded)
}

/// Reads a time in the form of RFC 3339, which HAR has from ISO 8601; nanoseconds since 1970.
pub(super) fn rfc3339(text: &str) -> Option<u64> {
    let (date, time) = text.split_once(['T', 't', ' '])?;
    let (time, offset) = time.split_at(time.find(['Z', 'z', '+', '-'])?);
    let (time, fraction) = time.split_once('.').unwrap_or((time, "0"));
    let [year, month, day] = numbers('-', [4, 2, 2], date)?;
    let [hour, minute, second] = numbers(':', [2, 2, 2], time)?;
    if !(1970..=2261).contains(&year) || !(1..=12).contains(&month) || hour > 23 || minute > 59 || second > 60 {
        return None;
    }
    if day == 0 || days(year, month, day) >= days(year, month + 1, 1) {
        return None;
    }
    let [_] = numbers(':', [fraction.len().max(1)], fraction)?;
    let nanos: u64 = format!("{fraction:0<9}")[..9].parse().ok()?;
    let mut seconds = (days(year, month, day) * 24 + hour) * 3_600 + minute * 60 + second;
    // An offset says how far the clock on the wall was ahead.
    if !offset.eq_ignore_ascii_case("z") {
        let [hours, minutes] = numbers(':', [2, 2], offset.strip_prefix(['+', '-'])?)?;
        let ahead = hours * 3_600 + minutes * 60;
        seconds = if offset.starts_with('+') { seconds.checked_sub(ahead)? } else { seconds + ahead };
    }
    Some(seconds * SECOND + nanos)
}

/// Numbers of so many digits each, with that between them.
fn numbers<const N: usize>(between: char, digits: [usize; N], text: &str) -> Option<[u64; N]> {
    let is_plain = |part: &str, long| part.len() == long && part.bytes().all(|byte| byte.is_ascii_digit());
    let parts = text.split(between).zip(digits).map(|(part, long)| part.parse().ok().filter(|_| is_plain(part, long)));
    let all: Vec<u64> = parts.collect::<Option<_>>()?;
    all.try_into().ok().filter(|_| text.len() == digits.iter().sum::<usize>() + N - 1)
}

/// The days from 1970 to a day. The year begins in March here, so that a leap day is its last; month 13 is the next January.
const fn days(year: u64, month: u64, day: u64) -> u64 {
    let (year, month) = if month > 2 { (year, month - 3) } else { (year - 1, month + 9) };
    year * 365 + year / 4 - year / 100 + year / 400 + (month * 153 + 2) / 5 + day - 719_469
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_to_the_nanosecond() {
        assert_eq!(rfc3339("1970-01-01T00:00:00Z"), Some(0));
        assert_eq!(rfc3339("2000-01-01T00:00:00Z"), Some(946_684_800 * SECOND));
        assert_eq!(rfc3339("2024-02-29T12:30:05.25Z"), Some(1_709_209_805 * SECOND + 250_000_000));
        assert_eq!(rfc3339("2024-02-29T13:30:05.250+01:00"), rfc3339("2024-02-29T12:30:05.25Z"));
        assert_eq!(rfc3339("2024-02-29T11:30:05.250-01:00"), rfc3339("2024-02-29T12:30:05.25Z"));
        for wrong in [
            "",
            "2024",
            "2023-02-29T00:00:00Z",
            "2024-13-01T00:00:00Z",
            "2024-01-01T24:00:00Z",
            "2024-01-01T00:00:00",
            "2024-01-01T00:00:00.Z",
            "2024-01-01T00:00:00+1:00",
            "2024-01-01T00:00:00Z05:00",
            "1969-12-31T23:59:59Z",
            "\u{e9}024-01-01T00:00:00Z",
        ] {
            assert_eq!(rfc3339(wrong), None, "{wrong}");
        }
    }
}
