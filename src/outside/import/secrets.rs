//! Masks the credentials in what an import shows and saves. Tasks are judged first, so masking changes no verdict.
//!
//! A [`Masker`] goes over its input in [passes](Pass): first to find the secrets, and then to replace them wherever
//! they appear. Each `visit_` function hands the texts of one value to the current pass.

use std::sync::Arc;

use retryscope_core::trace::{Trace, record};
use serde_json::Value;

use super::task::{Key, Task};
pub(super) use crate::evidence::secrets::mask_text;
use crate::evidence::secrets::{Masker, Pass};

/// A *record* is a run saved as JSON Lines. These parts of a line can hold the client's own text.
const RECORD_POINTERS: [&str; 4] = ["/args", "/run/scenario/task/args", "/run/observed/notes", "/observed/notes"];

/// Masks a task in place. Masks are numbered, and the numbers start again in each task.
pub(super) fn mask_task(task: &mut Task) {
    Masker::default().mask(|pass| visit_task(pass, task));
}

/// Writes a run as a record, masks it and reads it back. `None` if the masked record is no longer valid.
pub(super) fn mask_record(trace: &Trace) -> Option<Trace> {
    let mut lines: Vec<String> = record::to_text(trace).lines().map(str::to_owned).collect();
    Masker::default().mask(|pass| lines.iter_mut().for_each(|line| visit_record_line(pass, line)));

    let mut reader = record::Reader::default();
    for line in lines {
        reader.line(&line).ok()?;
    }
    reader.finish().ok()
}

fn visit_record_line(pass: &mut Pass<'_>, line: &mut String) {
    let mut json: Value = serde_json::from_str(line).unwrap_or_default();
    for pointer in RECORD_POINTERS {
        if let Some(part) = json.pointer_mut(pointer) {
            pass.mask_json(part);
        }
    }
    *line = json.to_string();
}

fn visit_task(pass: &mut Pass<'_>, task: &mut Task) {
    // All keys come first, so that they also stay readable where another text quotes them.
    for call in &mut task.calls {
        if let Key::Known(key) = &mut call.key {
            let mut masked = key.to_string();
            pass.mask_idempotency_key(&mut masked);
            *key = masked.into();
        }
    }

    for call in &mut task.calls {
        if let Some(arguments) = &mut call.arguments {
            let mut fields = arguments.to_map().into();
            pass.mask_json(&mut fields);
            *arguments = Arc::new(arguments.shown_as(&fields));
        }
        if let Some(result) = &mut call.result_excerpt {
            visit_text(pass, result);
        }
    }

    for lookup in &mut task.lookups {
        visit_text(pass, &mut lookup.operation);
    }
    for note in &mut task.notes {
        pass.mask_text(note);
    }
    visit_text(pass, &mut task.operation);
    if let Some(trace) = &mut task.trace_id {
        visit_text(pass, trace);
    }
    if let Some(message) = &mut task.last_message {
        visit_text(pass, message);
    }
}

/// A task stores its texts as `Arc<str>` or `Box<str>`.
fn visit_text<T: AsRef<str> + From<String>>(pass: &mut Pass<'_>, text: &mut T) {
    let mut masked = text.as_ref().to_owned();
    pass.mask_text(&mut masked);
    *text = masked.into();
}
