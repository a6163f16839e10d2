//! Converts between a [`Record`] and a row of the `calls` table.

use rusqlite::Row;
use rusqlite::types::{FromSqlError, Value};

use crate::guard::environment::EnvironmentHash;
use crate::guard::record::{Record, RecordedDirectory, RecordedEnvironment, ReplayLimit, RequestStatus, Timestamp};

/// The columns that [`record_to_values`] fills and [`read_record`] reads, in order. A query selects the id after them.
pub(super) const RECORD_COLUMNS: &str = "tool, operation, identity, key, directory, state, is_strict, started_at, \
    task, sender, send, is_resent, overdue_at, waiter, attempt, deadline, was_abandoned, seen_at, held_until, \
    replay_until, warnings, environment_salt, environment_hash, inputs, has_failed_key, task_expires_at, was_shown, \
    sdk_cancelled, copy_waiter, was_followed, repeats_slow, requested_at, \
    relevant_until, others_until, repeated_until, expires_at";
pub(super) const RECORD_COLUMN_COUNT: usize = 36;

/// The row of a record that is saved at `now`. A comment gives the column's name if it differs from the field's.
pub(super) fn record_to_values(record: &Record, now: Timestamp) -> [Value; RECORD_COLUMN_COUNT] {
    let (environment_salt, environment_hash) = match record.environment {
        RecordedEnvironment::Known(EnvironmentHash { salt, hash }) => (Some(salt), Some(hash)),
        RecordedEnvironment::Unknown => (None, None),
    };
    let replay_until = match record.replay_limit {
        ReplayLimit::Until(end) => Some(end),
        ReplayLimit::Outdated => None,
    };
    [
        record.tool.clone().into(),
        record.arguments_digest.clone().into(), // operation
        record.identity_digest.clone().into(),  // identity
        record.key.clone().into(),
        record.directory.id().into(),
        <&str>::from(record.state).to_owned().into(),
        record.is_strict.into(),
        record.started_at.into(),
        record.background_task_id.clone().into(), // task
        record.sending_process.into(),            // sender
        record.latest_send_number.into(),         // send
        record.is_resent.into(),
        record.response_overdue_at.into(),              // overdue_at
        record.latest_request_process.into(),           // waiter
        record.latest_request_number.into(),            // attempt
        record.latest_request_status.deadline().into(), // deadline
        record.client_may_have_given_up.into(),         // was_abandoned
        record.client_saw_result_at.into(),             // seen_at
        record.warning_period_ends_at.into(),           // held_until
        replay_until.into(),
        serde_json::json!(record.warnings_given).to_string().into(), // warnings
        environment_salt.into(),
        environment_hash.into(),
        record.answer_digests.clone().into(),       // inputs
        record.has_key_failed_before.into(),        // has_failed_key
        record.background_task_expires_at.into(),   // task_expires_at
        record.was_result_quoted_in_warning.into(), // was_shown
        record.was_cancelled_by_sdk.into(),         // sdk_cancelled
        record.waiting_copy_process.into(),         // copy_waiter
        record.was_followed_by_other_call.into(),   // was_followed
        record.is_repeat_of_slow_call.into(),       // repeats_slow
        record.requested_at.into(),
        record.relevant_until().into(),
        record.relevant_to_others_until().into(), // others_until
        record.repeated_warnings_end_at().into(), // repeated_until
        record.expires_at(now).into(),
    ]
}

pub(super) fn read_record(row: &Row<'_>) -> rusqlite::Result<Record> {
    let environment_salt: Option<i64> = row.get(21)?;
    let environment_hash: Option<i64> = row.get(22)?;
    Ok(Record {
        tool: row.get(0)?,
        arguments_digest: row.get(1)?,
        identity_digest: row.get(2)?,
        key: row.get(3)?,
        directory: row.get::<_, Option<_>>(4)?.map_or(RecordedDirectory::MatchesEveryClient, RecordedDirectory::Known),
        state: row.get::<_, String>(5)?.parse().map_err(|_| FromSqlError::InvalidType)?,
        is_strict: row.get(6)?,
        started_at: row.get(7)?,
        background_task_id: row.get(8)?,
        sending_process: row.get(9)?,
        latest_send_number: row.get(10)?,
        is_resent: row.get(11)?,
        response_overdue_at: row.get(12)?,
        latest_request_process: row.get(13)?,
        latest_request_number: row.get(14)?,
        latest_request_status: RequestStatus::from_deadline(row.get(15)?),
        client_may_have_given_up: row.get(16)?,
        client_saw_result_at: row.get(17)?,
        warning_period_ends_at: row.get(18)?,
        replay_limit: row.get::<_, Option<_>>(19)?.map_or(ReplayLimit::Outdated, ReplayLimit::Until),
        warnings_given: serde_json::from_str(&row.get::<_, String>(20)?).map_err(|_| FromSqlError::InvalidType)?,
        environment: match environment_salt.zip(environment_hash) {
            Some((salt, hash)) => RecordedEnvironment::Known(EnvironmentHash { salt, hash }),
            None => RecordedEnvironment::Unknown,
        },
        answer_digests: row.get(23)?,
        has_key_failed_before: row.get(24)?,
        background_task_expires_at: row.get(25)?,
        was_result_quoted_in_warning: row.get(26)?,
        was_cancelled_by_sdk: row.get(27)?,
        waiting_copy_process: row.get(28)?,
        was_followed_by_other_call: row.get(29)?,
        is_repeat_of_slow_call: row.get(30)?,
        requested_at: row.get(31)?,
        // The remaining columns are skipped: they are derived, and stored only for queries.
        id: row.get(RECORD_COLUMN_COUNT)?,
    })
}
