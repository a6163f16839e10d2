//! Guesses the kind of a JSON file from its top-level field names. For example:
//!
//! | Fields | Possible kinds |
//! |---|---|
//! | `strategy` | A scenario |
//! | `data`, `strategy` | A log or a scenario |
//! | `type` | A log |
//! | `type`, `strategy` | A scenario, because `type` is only a weak sign of a log |

use std::collections::BTreeMap;
use std::fmt;
use std::io::Read;

use serde::Deserializer as _;
use serde::de::{IgnoredAny, MapAccess, SeqAccess, Visitor};

use super::Kind;

/// Another program's log, transcript or trace, which `import` reads.
const LOG: Kind = Kind::Trace;
/// A run that retryscope saved, as with `lab --out`.
const SAVED_RUN: Kind = Kind::Record;

/// The kinds that the fields suggest, in the order of those fields. Empty if no field is recognised.
pub(in crate::cli) fn possible_kinds(json: impl Read) -> Vec<Kind> {
    let mut fields = TopLevelFields::default();
    // Callers pass only the start of a long file, so ignore errors and use the names that were read until then.
    _ = serde_json::Deserializer::from_reader(json).deserialize_any(&mut fields);
    let has_field = |field: &str| fields.names.iter().any(|name| name == field);

    // The output of `run --format json` is identified by these two fields together, whatever else it has.
    if has_field("scenario") && has_field("verdict") {
        return vec![Kind::Result];
    }

    let kinds: Vec<Kind> = fields.names.iter().filter_map(|name| kind_with_field(name)).collect();
    let is_log = kinds.is_empty() && WEAK_LOG_FIELDS.into_iter().any(has_field);
    if is_log { vec![LOG] } else { kinds }
}

/// The kind of file that a top-level field identifies.
fn kind_with_field(name: &str) -> Option<Kind> {
    match name {
        "strategy" | "fault" => Some(Kind::Scenario),
        "run" => Some(SAVED_RUN),
        "chapters" => Some(Kind::Lesson),
        "ask" => Some(Kind::Challenge),
        "resourceSpans" | "resource_spans" | "batches" | "data" | "log" | "event" => Some(LOG),
        _ => None,
    }
}

/// Fields of logs that other files could have too. They count only if no other field is recognised.
const WEAK_LOG_FIELDS: [&str; 12] = [
    "role",
    "type",
    "messages",
    // Short for "trajectory": an agent's list of messages.
    "traj",
    "simulations",
    "input",
    "observations",
    // The new entries in a batch for LangSmith, a tracing service.
    "post",
    "run_type",
    "traceId",
    "spans",
    "result",
];

/// The field names of a JSON object, as far as it could be read.
#[derive(Default)]
struct TopLevelFields {
    names: Vec<String>,
}

impl<'de> Visitor<'de> for &mut TopLevelFields {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    /// Reads an array, such as the transcript `[{"role": "user", …}, …]`, by the fields of its first entry.
    ///
    /// Only a log can be an array, so this keeps only the [`WEAK_LOG_FIELDS`]. If it kept every field, the entry
    /// `{"role": "user", "run": 1}` would make the file look like a saved run.
    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<(), A::Error> {
        let first: Option<BTreeMap<String, IgnoredAny>> = elements.next_element()?;
        let names = first.unwrap_or_default().into_keys();
        self.names.extend(names.filter(|name| WEAK_LOG_FIELDS.contains(&name.as_str())));
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<(), A::Error> {
        while let Some(name) = members.next_key()? {
            self.names.push(name);
            members.next_value::<IgnoredAny>()?;
        }
        Ok(())
    }
}
