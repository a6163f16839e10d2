//! Notes why the objects in a JSON file hold no records, such as spans or messages, for a later error message.
//!
//! For example, `{"traceEvents": []}` is a Chrome trace, which is not supported, and `{"colour": "red"}` is in no known
//! format. Neither stops the walk through the file, because records may follow. Only the first of each kind is noted.

use std::io::Read;

use retryscope_core::model::text::{Text, fit};

use super::{OTLP_NON_SPAN_KEYS, RecordSink, Walker};
use crate::import::ImportError;
use crate::import::input::kind::ExpectedContent;
use crate::import::input::stream::{Position, fatal_error_at};
use crate::import::input::unsupported::{self, UnsupportedFormat};

/// What a walk found besides records.
#[derive(Debug, Default)]
pub(in crate::import) struct FormatProblems {
    /// The error for the first top-level object that holds no record.
    pub unknown_object_error: Option<ImportError>,
    /// An unsupported format that some object resembled. It is reported if the file has no records.
    pub unsupported_format: Option<UnsupportedFormat>,
}

impl<R: Read, S: RecordSink> Walker<'_, R, S> {
    pub(super) fn note_if_unsupported_format(&mut self, keys: &[String]) {
        if self.format_problems.unsupported_format.is_none() {
            self.format_problems.unsupported_format = unsupported::detect_by_keys(keys);
        }
    }

    pub(super) fn note_object_without_records(
        &mut self,
        keys: &[String],
        position: Position,
        expected: ExpectedContent,
    ) {
        if keys.iter().any(|key| OTLP_NON_SPAN_KEYS.contains(&key.as_str())) {
            self.format_problems.unsupported_format.get_or_insert(UnsupportedFormat::OTLP_WITHOUT_SPANS);
            return;
        }

        // `{"messages": []}` and `{"spans": [], "total": 0}` have no records, but their formats are known. Any file
        // may have `messages` among other keys, whereas `spans`, `entries` and `resourceSpans` imply a log.
        let has_only_known_keys = keys.iter().all(|key| ExpectedContent::of_member(key).is_some());
        let has_log_key =
            || keys.iter().filter_map(|key| ExpectedContent::of_member(key)).any(ExpectedContent::implies_log);
        if has_only_known_keys || has_log_key() {
            return;
        }

        let is_top_level = expected == ExpectedContent::Document;
        if is_top_level && self.format_problems.unknown_object_error.is_none() {
            let keys = fit(&Text::new(&keys.join(", ")), 80, "...");
            let message = format!(
                "found an object in no known format, with the keys {keys}; allowed: an agent transcript, OTLP, Jaeger \
                 or Zipkin spans, HAR, or an event log (see retryscope import --help)"
            );
            self.format_problems.unknown_object_error = Some(self.with_location(fatal_error_at(position, message)));
        }
    }
}
