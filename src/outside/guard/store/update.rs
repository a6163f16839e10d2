//! Something has happened to a tool call that the guard sent. This file writes that to the journal of calls, with its
//! consequences for other calls.
//!
//! For example, the server reports that call 7, "create folder", has succeeded:
//!
//! 1. Call 7 may have undone an earlier "delete folder". So the stored results of other calls become *outdated*, and
//!    are no longer replayed to retries.
//! 2. Call 7's record gets its new state, and its response is stored for a retry.
//! 3. Call 7 may have fixed the cause of a failed "write file". A failure starts a *warning period*, in which a repeat
//!    of the failed call gets a warning instead of being sent. That period now ends.
//!
//! A server can also run a call as a background *task*, whose result the client fetches later by the task's ID. Such a
//! call also ends if the server forgets the task.

use super::{JournalTable, JournalUpdate, RecordSelector, Result};
use crate::guard::record::{Client, Record, RecordChange, Resolution};

pub(super) fn apply(journal: &mut (impl JournalTable + ?Sized), update: &JournalUpdate) -> Result<()> {
    let records = records_to_update(journal, &update.selector)?;

    // Whenever a call ends, mark the results of the other calls as outdated. To be safe, do so even if the call was
    // rejected, or has no record to update. A wrong replay would silently lose a write.
    let ends_call = matches!(update.change, RecordChange::SendEnded { .. } | RecordChange::ServerForgotTask);
    if ends_call {
        // Such an update is about a single call, so there is at most one record.
        let ended_call = records.first().map(|record| record.id);
        journal.mark_results_outdated_except(ended_call)?;
    }

    records.into_iter().try_for_each(|record| apply_to_record(journal, record, update))
}

fn apply_to_record(
    journal: &mut (impl JournalTable + ?Sized),
    mut record: Record,
    update: &JournalUpdate,
) -> Result<()> {
    let had_confirmed_effect = record.state.has_confirmed_effect();
    // A record ignores a change that no longer applies, such as an error after a success.
    let is_change_accepted = record.apply(&update.change);
    if !is_change_accepted {
        return Ok(());
    }
    journal.save(&record)?;

    match &update.change {
        RecordChange::SendEnded { outcome, .. } if outcome.state().is_success() => {
            journal.set_response(record.id, update.response.as_deref())?;
            // This write may have fixed the cause of earlier failures, whose repeats then need no warning.
            journal.update(&JournalUpdate::end_warning_periods_after_write(record.directory.id(), record.started_at))
        }
        RecordChange::SendEnded { .. } | RecordChange::ServerForgotTask => {
            journal.set_response(record.id, update.response.as_deref())
        }
        RecordChange::ResolvedByPerson(resolution) => {
            // A person has checked whether the call took effect. Keep the stored response only if the person confirms
            // a known success. Any other response, such as "timed out", must no longer be replayed.
            let confirms_success = had_confirmed_effect && *resolution == Resolution::Applied;
            if confirms_success { Ok(()) } else { journal.set_response(record.id, None) }
        }
        _ => Ok(()),
    }
}

/// Returns all the selected records, but at most one for a task. A task's ID may match several calls, because guards
/// share the journal, and each guard's server may number its tasks from 1. If the match is doubtful, the returned
/// record is changed to forbid a replay.
fn records_to_update(journal: &(impl JournalTable + ?Sized), selector: &RecordSelector) -> Result<Vec<Record>> {
    let selected = journal.select(selector)?;
    let RecordSelector::BackgroundTask { client, .. } = selector else { return Ok(selected) };

    let Some(mut record) = guess_task_call(journal, selected, client) else { return Ok(Vec::new()) };
    // Never replay the result if the guess is doubtful. For example, task "1" was started in the directory `/a`, but a
    // client in `/b` fetches it, and may mean another task "1".
    if !record.matches_directory_and_environment(client) {
        record.forbid_replay();
    }
    Ok(vec![record])
}

/// The call whose task `client` is most likely asking about. A client is recognised by its directory and environment.
fn guess_task_call(
    journal: &(impl JournalTable + ?Sized),
    records_with_task_id: Vec<Record>,
    client: &Client,
) -> Option<Record> {
    let this_guard = client.process;
    let candidates = records_with_task_id.into_iter().filter(|record| {
        if record.sending_process == this_guard || record.matches_directory_and_environment(client) {
            return true;
        }
        // If the call's guard has exited, its client may have restarted with another directory or environment.
        !journal.is_process_alive(record.sending_process)
    });
    // Prefer a call that this guard sent, then one from the same directory and environment, and then the latest.
    candidates.max_by_key(|record| {
        (record.sending_process == this_guard, record.matches_directory_and_environment(client), record.id)
    })
}
