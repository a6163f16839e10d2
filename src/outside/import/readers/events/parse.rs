//! Parses one line of an event log, such as `{"event":"sent","at":0,"call":"a"}`.

use retryscope_core::model::json::Error;
use retryscope_core::trace::Report;
use serde_json::{Map, Value};

use super::units::LoggedTime;
use super::{Event, EventKind};
use crate::evidence::{json_size, spelling};
use crate::import::input::item::{JsonObject, invalid_member, missing_member, trim_punctuation};
use crate::import::input::time::TIMESTAMP_EXAMPLE;
use crate::import::limit;
use crate::import::options::TrackedOptions;
use crate::import::task::LoggedKey;
use crate::import::tool::Payload;

impl Event {
    pub(super) fn parse(mut object: JsonObject, line: usize, options: &TrackedOptions) -> Result<Self, Error> {
        const KINDS: &str = "sent, received, effect, replied, answered, timed-out, broke or reported";
        let name = object.take_text("event")?;
        // For example, " Sent." is read as "sent".
        let kind = trim_punctuation(&spelling::normalized_text(&name)).to_lowercase().parse();
        let kind = kind.map_err(|_| invalid_member("event", &name.into(), KINDS))?;

        // A report may give a reason after a colon, as in "failed: card declined".
        let report_text = object.take_text("report")?;
        let report = report_text.to_lowercase().split(':').next().and_then(Report::named);
        if kind == EventKind::Reported && report.is_none() {
            return Err(invalid_member("report", &report_text.into(), "completed, failed or unknown"));
        }

        let allowed_times = format!("a number that is not negative, or {TIMESTAMP_EXAMPLE}");
        let at = object.take("at").ok_or_else(|| missing_member("at", &allowed_times))?;
        let logged_at = LoggedTime::parse(&at).ok_or_else(|| invalid_member("at", &at, &allowed_times))?;
        let at = logged_at.provisional_ns();

        let call_id = match kind {
            EventKind::Reported => object.take_text("call")?,
            _ => object.take_required_text("call", "an id that all events of one call share")?,
        };
        let status = take_status(&mut object)?;
        let replayed = object.take("replayed").unwrap_or(false.into());
        let is_replay = replayed.as_bool().ok_or_else(|| invalid_member("replayed", &replayed, "true or false"))?;

        // An event names no tool, so the name is empty. Its `key` member overrides a key among its arguments.
        let mut payload = Payload::new("", take_arguments(&mut object)?, options);
        let mut key = LoggedKey::new(&object.take_text("key")?);
        key.fill_if_missing(&payload.key);
        payload.key = key;
        let task_name = spelling::normalized_text(&object.take_text("task")?).into_owned();
        Ok(Self { kind, at, logged_at, line, call_id, task_name, payload, status, is_replay, report })
    }
}

fn take_status(object: &mut JsonObject) -> Result<Option<u16>, Error> {
    match object.take_integer("status")? {
        None => Ok(None),
        Some(status @ 100..=599) => Ok(u16::try_from(status).ok()),
        Some(other) => Err(invalid_member("status", &other.into(), "100 to 599")),
    }
}

/// `args` is an object, which may be JSON in a string, as `OpenAI`'s API writes a call's arguments.
fn take_arguments(object: &mut JsonObject) -> Result<Map<String, Value>, Error> {
    let Some(Value::String(text)) = object.0.get("args") else { return Ok(object.take_object("args")?.0) };
    if text.trim().is_empty() {
        return Ok(Map::new());
    }
    json_size::parse_within_limits(text).ok_or_else(|| {
        let allowed = format!("an object, or the JSON text of an object with up to {}", limit::json_size_text());
        invalid_member("args", &text.as_str().into(), &allowed)
    })
}
