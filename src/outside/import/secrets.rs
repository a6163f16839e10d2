//! Masks the credentials in what an import shows and saves. Tasks are judged first, so masking changes no verdict.

use std::sync::Arc;

use serde_json::Value;

use super::task::{Key, Task};
use crate::evidence::secrets::Masker;
pub(super) use crate::evidence::secrets::mask_text;
use crate::trace::{Trace, record};

/// Each task numbers its own secrets.
pub(super) fn mask_task(task: &mut Task) {
    let mut masker = Masker::default();
    // A secret may be quoted before the place that shows it to be one.
    mask_parts(&mut masker, &mut task.clone());
    mask_parts(&mut masker, task);
}

/// `None` if the record is no longer valid without its secrets.
pub(super) fn mask_record(trace: &Trace) -> Option<Trace> {
    let mut masker = Masker::default();
    let mut reader = record::Reader::default();
    for line in record::to_text(trace).lines() {
        let mut line: Value = serde_json::from_str(line).ok()?;
        for pointer in ["/args", "/run/scenario/task/args", "/run/observed/notes", "/observed/notes"] {
            line.pointer_mut(pointer).into_iter().for_each(|part| masker.value(part, false));
        }
        reader.line(&line.to_string()).ok()?;
    }
    reader.finish().ok()
}

fn mask_parts(masker: &mut Masker, task: &mut Task) {
    for call in &mut task.calls {
        if let Some(arguments) = &mut call.arguments {
            let mut fields = arguments.to_map().into();
            masker.value(&mut fields, false);
            *arguments = Arc::new(arguments.shown_as(&fields));
        }
        if let Key::Known(key) = &mut call.key {
            *key = masker.text(key).into();
        }
        call.result = call.result.as_deref().map(|result| masker.text(result).into());
    }
    for lookup in &mut task.lookups {
        lookup.operation = masker.text(&lookup.operation).into();
    }
    for note in &mut task.notes {
        *note = masker.text(note);
    }
    task.operation = masker.text(&task.operation).into();
    task.trace = task.trace.as_deref().map(|trace| masker.text(trace).into());
    task.last_message = task.last_message.as_deref().map(|message| masker.text(message).into());
}
