//! Notices if a call was [resolved](crate::guard) as not applied too early, so that it may take effect twice.
//!
//! For example, call 7 is still running when a person resolves it as not applied. The guard sends the retry as send 2
//! of that call, and the server then reports a success for each send. The guard logs that, and marks the stored
//! response, so that no replay says that the tool ran once.
//!
//! A resend under `--trust-keys` does not count, because its second success is only a replay.

use std::rc::Rc;

use serde_json::Value;

use super::{OpenSend, Proxy, log_problem};
use crate::guard::record::{CallId, Record, State};
use crate::guard::reply::SENT_TWICE_ID;
use crate::guard::store::{self, Durability, JournalStore as _, JournalTable, RecordSelector};
use crate::mcp::message::Message;

impl Proxy<'_> {
    /// Compares the success of `send` with the other sends of its call, and logs any conflict. Returns the marked
    /// response if the call may take effect twice.
    pub(super) fn mark_if_sent_twice(&mut self, send: &OpenSend, response: &Message) -> Option<String> {
        let call = send.send_id.call;
        let is_other_send_open = self.open_sends.values().any(|other| other.send_id.call == call);
        let is_awaited = self.coordinator.requests_waiting_for(call).any(|request| Rc::ptr_eq(request, &send.request));
        // The usual case needs no further transaction.
        if send.send_id.send_number == 1 && is_awaited && !is_other_send_open {
            return None;
        }

        // If the journal is broken, the next guarded call reports that.
        let record =
            self.journal.transaction(Durability::SurvivesProcessCrash, |table| mark_earlier_success(table, call));
        let record = record.ok().flatten();
        // The record may have expired since the first success.
        if record.as_ref().map_or(send.is_call_resent, |record| record.is_resent) {
            return None;
        }

        let is_second_success =
            send.has_other_send_succeeded || record.as_ref().is_some_and(|record| record.state.is_success());
        let was_sent_again = record.as_ref().is_some_and(|record| record.latest_send_number > send.send_id.send_number);
        let is_resolved_as_not_applied = record.is_some_and(|record| record.state == State::NotApplied);
        let tool = send.request.tool_name();
        if is_second_success {
            log_problem(&format!("both sends of call {call} to {tool} succeeded: look for a duplicate at the service"));
        } else if was_sent_again || is_resolved_as_not_applied {
            log_problem(&format!("call {call} to {tool} succeeded, although it was resolved as not applied"));
        }

        for other in self.open_sends.values_mut().filter(|other| other.send_id.call == call) {
            other.has_other_send_succeeded = true;
        }
        let may_run_twice = is_second_success || was_sent_again || is_other_send_open;
        may_run_twice.then(|| response.with_id(&Value::from(SENT_TWICE_ID)))
    }
}

/// Returns the call's record. If it already has a success, that response stays, so this marks it.
fn mark_earlier_success(table: &mut dyn JournalTable, call: CallId) -> store::Result<Option<Record>> {
    let record = table.find(&RecordSelector::Call(call))?;
    if record.as_ref().is_some_and(|record| record.state.is_success() && !record.is_resent)
        && let Some(stored) = table.payload(call)?.response
    {
        table.set_response(call, Some(&Message::parse(stored).with_id(&Value::from(SENT_TWICE_ID))))?;
    }
    Ok(record)
}
