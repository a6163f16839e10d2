//! Lets a person list the calls that need a decision, and resolve them.

use std::path::Path;

use chrono::{DateTime, SecondsFormat};
use serde::Serialize;
use serde_json::Value;
use serde_json::value::RawValue;

use super::error::{Error, ErrorKind, JournalError};
use super::journal::{Calls, Journal};
use super::outcome::summary;
use super::record::{Change, Record, Resolution, State, now};
use super::store::{self, Durability, Table as _, Target, Update};
use crate::evidence::json_text;
use crate::evidence::secrets::Masker;
use crate::mcp::message::Message;

/// The guard refuses a request that is nested more deeply.
const JSON_DEPTH_MAX: usize = 128;

/// A call whose outcome the client does not know, with its secrets masked.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct UnresolvedCall {
    pub id: String,
    /// `unknown`, `running`, or `unseen` for a success that blocks a strict guard.
    pub state: &'static str,
    /// An RFC 3339 time in UTC.
    pub sent_at: String,
    /// The server's program, and its script or package.
    pub server: String,
    pub tool: String,
    pub arguments: Box<RawValue>,
    /// The idempotency key that the server received.
    pub key: Option<Box<RawValue>>,
    /// The text of the server's response.
    pub response: Option<String>,
}

/// The unresolved calls of all servers, oldest first. A journal that does not exist has none.
pub fn unresolved(journal: &Path) -> Result<Vec<UnresolvedCall>, Error> {
    let calls =
        access(journal, |calls| calls.unresolved()?.into_iter().map(|record| describe(calls, record)).collect());
    Ok(calls?.unwrap_or_default())
}

fn describe(calls: &Calls<'_>, record: Record) -> store::Result<UnresolvedCall> {
    let payload = calls.payload(record.id)?;
    let sent_at = DateTime::from_timestamp_micros(record.started_at).ok_or(JournalError::Corrupt)?;
    let call = UnresolvedCall {
        id: record.id.to_string(),
        state: match record.state_at(now(), |process| calls.is_alive(process)) {
            State::Running | State::Task => "running",
            State::Succeeded | State::Disputed | State::Accepted => "unseen",
            _ => "unknown",
        },
        sent_at: sent_at.to_rfc3339_opts(SecondsFormat::Secs, true),
        server: calls.server_name(record.id)?,
        tool: record.tool,
        arguments: raw_json(payload.arguments)?,
        key: record.key.map(raw_json).transpose()?,
        response: payload.response.map(|response| summary(&Message::parse(response))),
    };
    without_secrets(call)
}

/// The journal keeps the secrets, because a call may have to be resent.
fn without_secrets(mut call: UnresolvedCall) -> store::Result<UnresolvedCall> {
    let mut arguments = json_text::read(call.arguments.get(), JSON_DEPTH_MAX);
    let mut key: Option<String> = call.key.as_ref().and_then(|key| serde_json::from_str(key.get()).ok());
    let has_secret = Masker::default().mask(|pass| {
        if let Some(key) = &mut key {
            pass.key(key);
        }
        pass.value(&mut arguments);
        pass.text(&mut call.server);
        call.response.iter_mut().for_each(|response| pass.text(response));
    });

    if has_secret {
        call.arguments = raw_json(json_text::write_like(&arguments, call.arguments.get()))?;
        if let Some(key) = key {
            call.key = Some(raw_json(Value::from(key).to_string())?);
        }
    }
    Ok(call)
}

fn raw_json(text: String) -> store::Result<Box<RawValue>> {
    RawValue::from_string(text).map_err(|_| JournalError::Corrupt)
}

/// Records what a person found out about a call. Returns whether the call is still running.
pub fn resolve(journal: &Path, id: i64, resolution: Resolution) -> Result<bool, Error> {
    Ok(!resolve_all(journal, &[id], resolution)?.is_empty())
}

/// Like [`resolve`] for several calls. If one cannot be resolved, none is. Returns those that are still running.
pub fn resolve_all(journal: &Path, ids: &[i64], resolution: Resolution) -> Result<Vec<i64>, Error> {
    let missing = |id| ErrorKind::NoSuchCall(journal.to_owned(), id);
    let outcome = access(journal, |calls| {
        let mut running = Vec::new();
        for id in ids.iter().copied() {
            let Some(record) = calls.find(&Target::Call(id))? else { return Ok(Err(missing(id))) };
            match calls.observe(record, now()).state {
                State::Rejected | State::NeedsInput => return Ok(Err(ErrorKind::HadNoEffect(id))),
                State::Running | State::Task => running.push(id),
                _ => {}
            }
        }
        ids.iter().try_for_each(|id| calls.update(&Update::of_call(*id, Change::Resolve(resolution))))?;
        Ok(Ok(running))
    })?;

    match (outcome, ids.first()) {
        (Some(running), _) => Ok(running?),
        // The journal does not exist.
        (None, Some(id)) => Err(missing(*id).into()),
        (None, None) => Ok(Vec::new()),
    }
}

/// `None` if the journal does not exist.
fn access<T>(path: &Path, work: impl FnOnce(&mut Calls<'_>) -> store::Result<T>) -> Result<Option<T>, Error> {
    let run = || {
        if !path.try_exists()? {
            return Ok(None);
        }
        let mut journal = Journal::for_review(path);
        journal.purge()?;
        journal.access(Durability::PowerLoss, work).map(Some)
    };
    run().map_err(|error| ErrorKind::Journal(path.to_owned(), error).into())
}
