//! Something has happened to a tool call that the guard sent. This file writes that to the journal of calls, with its
//! consequences for other calls.
//!
//! For example, the server reports that call 7, "create folder", has succeeded:
//!
//! 1. Call 7 may have undone an earlier "delete folder". So the stored results of other calls become *outdated*, and
//!    are no longer replayed to retries.
//! 2. Call 7's record gets its new state, and its response is stored for a retry.
//! 3. Call 7 may have fixed the cause of a failed "write file". The guard would have answered a repeat of that call
//!    with a warning, and now sends it at once.
//!
//! A call can also start a *background task*, an MCP job whose result the client fetches later. An update about such a
//! task has only the task's id, so the call must be found first.

use super::{Result, Table, Target, Update};
use crate::guard::record::{Change, Client, Record, Resolution};

pub(super) fn apply(journal: &mut (impl Table + ?Sized), update: &Update) -> Result<()> {
    let records = select_records(journal, &update.target)?;

    // Step 1, when a call ends. The call may have undone others even if its own record has expired.
    let ends_call = matches!(update.change, Change::SendEnded { .. } | Change::TaskLost);
    if ends_call {
        // Such an update is about a single call, so there is at most one record.
        let ended_call = records.first().map(|record| record.id);
        journal.mark_results_outdated_except(ended_call)?;
    }

    records.into_iter().try_for_each(|record| apply_to_record(journal, record, update))
}

fn apply_to_record(journal: &mut (impl Table + ?Sized), mut record: Record, update: &Update) -> Result<()> {
    // Step 2.
    let had_confirmed_effect = record.state.has_confirmed_effect();
    let is_change_accepted = record.apply(&update.change);
    if !is_change_accepted {
        return Ok(());
    }
    journal.save(&record)?;

    match &update.change {
        Change::SendEnded { outcome, .. } if outcome.state().is_success() => {
            journal.set_response(record.id, update.response.as_deref())?;
            // Step 3.
            journal.update(&Update::after_successful_write(record.directory, record.started_at))
        }
        Change::SendEnded { .. } | Change::TaskLost => journal.set_response(record.id, update.response.as_deref()),
        Change::Resolved(resolution) => {
            // A person has checked whether the call took effect. An old "timed out" must not be replayed after that, so
            // the stored response is kept only if it and the person agree on a success.
            let confirms_success = had_confirmed_effect && *resolution == Resolution::Applied;
            if confirms_success { Ok(()) } else { journal.set_response(record.id, None) }
        }
        _ => Ok(()),
    }
}

fn select_records(journal: &(impl Table + ?Sized), target: &Target) -> Result<Vec<Record>> {
    let records = journal.select(target)?;
    let Target::BackgroundTask { client, .. } = target else { return Ok(records) };

    let Some(record) = choose_task_call(journal, records, client) else { return Ok(Vec::new()) };
    Ok(vec![forbid_replay_unless_local(record, client)])
}

/// Guesses which call `client` means when it asks about a background task, such as task "1". Several guards share the
/// journal, and each one's server may number its tasks from 1.
///
/// A call is *local* if it was made with the client's working directory and environment variables. A client that has
/// restarted may have another directory or other variables. So any call whose guard (`sender`) has exited is a
/// candidate too.
fn choose_task_call(journal: &(impl Table + ?Sized), with_task_id: Vec<Record>, client: &Client) -> Option<Record> {
    let candidates = with_task_id.into_iter().filter(|record| {
        record.sender == client.process || record.is_local_to(client) || !journal.is_alive(record.sender)
    });
    // Prefer a call that this guard sent, then a local call, and then the latest.
    candidates.max_by_key(|record| (record.sender == client.process, record.is_local_to(client), record.id))
}

/// Suppose that task "1" was started in `/a`, and a client in `/b` fetches its result. That result may belong to
/// another task "1", so it must not be replayed to a retry from `/a`. A replay needs a matching environment, so erasing
/// the record's environment prevents it.
fn forbid_replay_unless_local(record: Record, client: &Client) -> Record {
    if record.is_local_to(client) { record } else { Record { environment: None, ..record } }
}
