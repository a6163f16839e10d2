//! The coarse features of a request. They can make two requests look related, which only ever raises a doubt.

use std::hash::{DefaultHasher, Hash, Hasher};

use chrono::{DateTime, NaiveDateTime};
use serde_json::Value;

use super::arguments::{is_uuid, names_run};
use super::fields::{self, Role};
use super::payload::Fingerprint;

/// How far a client's clock reading may be from ours, in seconds.
const CLOCK_SKEW_S: u64 = 120;
/// Time zones are multiples of this many seconds from UTC.
const ZONE_STEP_S: u64 = 15 * 60;
const ZONE_OFFSET_MAX_S: u64 = 14 * 3_600;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Outline {
    /// Route and payload without volatile fields and clock readings: what stays if a job runs a step again.
    pub content: Fingerprint,
    /// `content` without the UUIDs in fields such as `run_id`.
    pub without_run_ids: Fingerprint,
    /// `content` without any UUID: what stays if a client generates its order number for each attempt.
    pub without_uuids: Fingerprint,
    /// The names of the payload's fields.
    pub shape: Option<Fingerprint>,
    /// The method and the last segment of the path.
    pub resource: Fingerprint,
    /// The length of the payload's longest list. A bulk request may have that many effects.
    pub items: usize,
}

impl Outline {
    /// With `now_unix_s`, a value near that time counts as a clock reading, whatever its field is called.
    pub(super) fn of(route: &str, payload: &Value, now_unix_s: Option<u64>) -> Self {
        let (path, query) = route.split_once('?').unwrap_or((route, ""));
        let mut reader = Reader { now_unix_s, ..Reader::default() };
        path.hash(&mut reader.other_values);
        for (name, value) in form_urlencoded::parse(query.as_bytes()) {
            reader.add_field(&name, &value.into());
        }
        reader.add("", payload);
        let without_uuids = Fingerprint::of(reader.other_values.finish());
        let without_run_ids = Fingerprint::of((without_uuids, reader.references.finish()));
        Self {
            content: Fingerprint::of((without_run_ids, reader.run_ids.finish())),
            without_run_ids,
            without_uuids,
            shape: shape(payload),
            resource: Fingerprint::of((path.split(' ').next(), path.rsplit('/').next())),
            items: reader.items,
        }
    }
}

/// The names of an object's fields, if it has any.
pub(super) fn shape(value: &Value) -> Option<Fingerprint> {
    let object = value.as_object().filter(|object| !object.is_empty())?;
    Some(Fingerprint::of(object.keys().collect::<Vec<_>>()))
}

#[derive(Default)]
struct Reader {
    /// The UUIDs that name an order, a customer or the like.
    references: DefaultHasher,
    run_ids: DefaultHasher,
    other_values: DefaultHasher,
    items: usize,
    now_unix_s: Option<u64>,
}

impl Reader {
    fn add_field(&mut self, name: &str, value: &Value) {
        // A step that runs again reuses its card token. Another token is another payer.
        let is_ignored = matches!(fields::role(name), Role::Key | Role::Volatile) && !fields::is_card_token(name);
        if !is_ignored {
            name.hash(&mut self.other_values);
            self.add(name, value);
        }
    }

    fn add(&mut self, name: &str, value: &Value) {
        match value {
            Value::Object(object) => object.iter().for_each(|(name, field)| self.add_field(name, field)),
            Value::Array(items) => {
                self.items = self.items.max(items.len());
                for item in items {
                    self.add(name, item);
                }
            }
            scalar if self.now_unix_s.is_some_and(|now| is_clock_reading(scalar, now)) => {}
            scalar if !is_uuid(scalar) => scalar.hash(&mut self.other_values),
            uuid if !names_run(name) => uuid.hash(&mut self.references),
            uuid => uuid.hash(&mut self.run_ids),
        }
    }
}

/// Whether a value is the present time: as Unix time in any unit down to nanoseconds, in ISO 8601 or as an HTTP date.
fn is_clock_reading(value: &Value, now_unix_s: u64) -> bool {
    match value {
        Value::Number(number) => is_unix_time(&number.to_string(), now_unix_s),
        Value::String(text) => {
            let dated = DateTime::parse_from_rfc3339(text).or_else(|_| DateTime::parse_from_rfc2822(text));
            match dated.map(|time| u64::try_from(time.timestamp())) {
                Ok(unix_s) => unix_s.is_ok_and(|unix_s| unix_s.abs_diff(now_unix_s) <= CLOCK_SKEW_S),
                Err(_) => is_unix_time(text, now_unix_s) || is_local_time(text, now_unix_s),
            }
        }
        _ => false,
    }
}

fn is_unix_time(text: &str, now_unix_s: u64) -> bool {
    let whole = text.split('.').next().and_then(|digits| digits.parse::<u64>().ok());
    let is_now = |whole: u64, per_second: u64| (whole / per_second).abs_diff(now_unix_s) <= CLOCK_SKEW_S;
    whole.is_some_and(|whole| [1, 1_000, 1_000_000, 1_000_000_000].into_iter().any(|unit| is_now(whole, unit)))
}

/// Many clients omit the offset, so any time zone will do. A whole minute is an appointment, not a reading.
fn is_local_time(text: &str, now_unix_s: u64) -> bool {
    let parse = |format| NaiveDateTime::parse_and_remainder(text, format).ok();
    let Some((time, _)) = parse("%Y-%m-%dT%H:%M:%S").or_else(|| parse("%Y-%m-%d %H:%M:%S")) else { return false };
    let Ok(unix_s) = u64::try_from(time.and_utc().timestamp()) else { return false };
    // Adding the skew turns "within the skew on either side of a zone's offset" into one range of remainders.
    let distance = unix_s.abs_diff(now_unix_s) + CLOCK_SKEW_S;
    unix_s % 60 != 0 && distance <= ZONE_OFFSET_MAX_S + 2 * CLOCK_SKEW_S && distance % ZONE_STEP_S <= 2 * CLOCK_SKEW_S
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_present_time_is_a_clock_reading() {
        // 2026-03-01T12:07:00Z
        let now = 1_772_366_820;
        for (value, expected) in [
            (json!(1_772_366_821.25), true),
            (json!(1_772_366_819_123_u64), true),
            (json!("1772366820123456789"), true),
            (json!("2026-03-01T12:07:01.5Z"), true),
            (json!("2026-03-01 17:36:59"), true),
            (json!("2026-03-01T13:00:00Z"), false),
            (json!("2026-03-02T12:07:00Z"), false),
            (json!(1_772_000_000), false),
            (json!("order-1772366820"), false),
            (json!("Sun, 01 Mar 2026 12:07:02 GMT"), true),
            (json!("2026-03-01T14:07:02+02:00"), true),
            (json!("2026-03-01T14:07:02Z"), false),
            (json!("2026-03-01T14:07:00"), false),
        ] {
            assert_eq!(is_clock_reading(&value, now), expected, "{value}");
        }
    }
}
