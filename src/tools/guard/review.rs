//! Implements `guard list` and `guard resolve`.
//!
//! If the guard cannot tell whether a tool call took effect, it refuses to repeat that call. A person then lists such
//! calls from the guard's journal, checks each with the service, and resolves it as applied or not applied.

use std::path::Path;

use chrono::{DateTime, SecondsFormat};
use serde::de::IgnoredAny;
use serde::{Serialize, Serializer};
use serde_json::Value;
use serde_json::value::RawValue;

use super::clock::Clock;
use super::error::{Error, ErrorKind, JournalError};
use super::journal::{CallsTable, Journal};
use super::outcome::response_text;
use super::record::{CallId, Record, RecordChange, Resolution, State, Timestamp};
use super::store::{self, Durability, JournalTable as _, JournalUpdate, RecordSelector};
use crate::evidence::json_text;
use crate::evidence::secrets::Masker;
use crate::mcp::message::Message;

/// A person who looks too early finds nothing, and lets a second write through.
pub const WAIT_BEFORE_CHECK: &str = "wait for slow requests and for the service's search to catch up";

/// The guard refuses a request that is nested more deeply, so this depth reads any stored call.
const JSON_DEPTH_MAX: usize = 128;

/// A call whose outcome the client does not know, with its secrets masked.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct UnresolvedCall {
    pub id: String,
    /// `unknown`, `running`, or `unseen` for a result that the client has not seen.
    pub state: &'static str,
    /// An RFC 3339 time in UTC.
    pub sent_at: String,
    /// The server's program, and its script or package.
    pub server: String,
    pub tool: String,
    pub arguments: JsonText,
    /// The idempotency key that the server received.
    pub key: Option<JsonText>,
    /// The text of the server's response.
    pub response: Option<String>,
}

/// Valid JSON, whose numbers keep every digit if it is serialised.
#[derive(Debug)]
pub struct JsonText(String);

impl JsonText {
    fn new(text: String) -> store::Result<Self> {
        serde_json::from_str::<IgnoredAny>(&text).map_err(|_| JournalError::Corrupt)?;
        Ok(Self(text))
    }

    pub fn get(&self) -> &str {
        &self.0
    }
}

impl Serialize for JsonText {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if let Ok(raw) = serde_json::from_str::<&RawValue>(&self.0) {
            return raw.serialize(serializer);
        }

        // `RawValue` refuses an object with a name that it reserves, at any depth.
        let part = |text: &str| Self(text.to_owned());
        match json_text::members(&self.0) {
            Some(members) => serializer.collect_map(members.iter().map(|member| (member.name(), part(member.value)))),
            None => serializer.collect_seq(json_text::items(&self.0).into_iter().flatten().map(part)),
        }
    }
}

/// The unresolved calls of all servers, oldest first. A journal that does not exist has none.
pub fn unresolved(journal: &Path, clock: &'static dyn Clock) -> Result<Vec<UnresolvedCall>, Error> {
    let unresolved_calls = purge_and_transact_if_exists(journal, clock, |calls| {
        calls.unresolved()?.into_iter().map(|record| describe(calls, record, clock.now())).collect()
    })?;
    Ok(unresolved_calls.unwrap_or_default())
}

fn describe(calls: &CallsTable<'_>, record: Record, now: Timestamp) -> store::Result<UnresolvedCall> {
    let payload = calls.payload(record.id)?;
    let sent_at = DateTime::from_timestamp_micros(record.started_at).ok_or(JournalError::Corrupt)?;
    let call = UnresolvedCall {
        id: record.id.to_string(),
        state: match record.state_at(now, |process| calls.is_process_alive(process)) {
            State::Running | State::BackgroundTask => "running",
            // The server has responded without an error. Such a call is listed only under `--strict`, until the client
            // has seen that response.
            State::Succeeded | State::SucceededButSdkMayThrow | State::RepliedStillRunning => "unseen",
            _ => "unknown",
        },
        sent_at: sent_at.to_rfc3339_opts(SecondsFormat::Secs, true),
        server: calls.server_name(record.id)?,
        tool: record.tool,
        arguments: JsonText::new(payload.arguments)?,
        key: record.key.map(JsonText::new).transpose()?,
        response: payload.response.map(|response| response_text(&Message::parse(response))),
    };
    without_secrets(call)
}

/// Masks the secrets for display. The journal itself keeps them, because a call may have to be resent.
fn without_secrets(mut call: UnresolvedCall) -> store::Result<UnresolvedCall> {
    let mut arguments = json_text::parse_to_depth(call.arguments.get(), JSON_DEPTH_MAX);
    let mut key: Option<String> = call.key.as_ref().and_then(|key| serde_json::from_str(key.get()).ok());
    // The masker calls this closure first to find the secrets, and again to replace them wherever they occur.
    let has_secret = Masker::default().mask(|pass| {
        if let Some(key) = &mut key {
            pass.mask_idempotency_key(key);
        }
        pass.mask_json(&mut arguments);
        pass.mask_text(&mut call.server);
        if let Some(response) = &mut call.response {
            pass.mask_text(response);
        }
    });

    if has_secret {
        call.arguments = JsonText::new(json_text::write_keeping_number_spelling(&arguments, call.arguments.get()))?;
        if let Some(key) = key {
            call.key = Some(JsonText::new(Value::from(key).to_string())?);
        }
    }
    Ok(call)
}

/// Records what a person found out about these calls. If one cannot be resolved, none is. Returns those that are still
/// running.
///
/// [`Resolution::NotApplied`] is refused if the server has reported a call's success. To overrule the server, resolve
/// the call as [`Resolution::Applied`] first.
pub fn resolve_all(
    journal: &Path,
    ids: &[i64],
    resolution: Resolution,
    clock: &'static dyn Clock,
) -> Result<Vec<i64>, Error> {
    let outcome = purge_and_transact_if_exists(journal, clock, |calls| {
        let mut still_running = Vec::new();
        for &id in ids {
            let Some(record) = calls.find(&RecordSelector::Call(id))? else {
                return Ok(ResolveOutcome::Refused(ErrorKind::NoSuchCall(journal.to_owned(), id)));
            };
            match record.state_at(clock.now(), |process| calls.is_process_alive(process)) {
                State::Rejected | State::NeedsInput => return Ok(ResolveOutcome::Refused(ErrorKind::HadNoEffect(id))),
                // The success may have arrived while the person was looking.
                state if state.is_success() && resolution == Resolution::NotApplied => {
                    let response = describe(calls, record, clock.now())?.response.unwrap_or_default();
                    return Ok(ResolveOutcome::Refused(ErrorKind::Succeeded { call: id, response }));
                }
                State::Running | State::BackgroundTask => still_running.push(id),
                _ => {}
            }
        }

        for &id in ids {
            calls.update(&JournalUpdate::for_call(id, RecordChange::ResolvedByPerson(resolution)))?;
        }
        Ok(ResolveOutcome::Resolved { still_running })
    })?;

    match outcome {
        Some(ResolveOutcome::Resolved { still_running }) => Ok(still_running),
        Some(ResolveOutcome::Refused(reason)) => Err(reason.into()),
        // The journal does not exist, so it has none of the calls.
        None => match ids.first() {
            Some(&id) => Err(ErrorKind::NoSuchCall(journal.to_owned(), id).into()),
            None => Ok(Vec::new()),
        },
    }
}

enum ResolveOutcome {
    Resolved { still_running: Vec<CallId> },
    Refused(ErrorKind),
}

/// Deletes the expired calls, and then runs `work` in a transaction. Returns `None` if the journal does not exist.
fn purge_and_transact_if_exists<T>(
    path: &Path,
    clock: &'static dyn Clock,
    work: impl FnOnce(&mut CallsTable<'_>) -> store::Result<T>,
) -> Result<Option<T>, Error> {
    let run = || {
        if !path.try_exists()? {
            return Ok(None);
        }
        let mut journal = Journal::for_review(path, clock);
        journal.purge_expired()?;
        journal.with_calls_table(Durability::SurvivesPowerLoss, work).map(Some)
    };
    run().map_err(|error| ErrorKind::Journal(path.to_owned(), error).into())
}
