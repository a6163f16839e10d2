//! The guard has decided that a client's request, such as a first `send_email`, is a new write. This file saves it in
//! the journal, as a *call*, before it goes to the server.
//!
//! Usually the request gets a new [`Record`]. But if an identical call has had no effect, the request *continues* that
//! call: it takes over the call's idempotency key and record. For example:
//!
//! 1. Call 7 sends an email with the idempotency key "a", and gets no response.
//! 2. A person finds no email, and tells the guard so. Call 7's state becomes `NotApplied`.
//! 3. The model asks for the same email again, with the key "b".
//! 4. The original request may only be late, so the guard sends the new one with "a", and reuses call 7's record.
//!
//! A call is continued in the same way if the server has asked "Confirm?", and the client calls again with its answer.

use super::{Admission, AdmissionStep};
use crate::guard::coordinator::{CallBinding, RequestRole};
use crate::guard::decision::{EarlierCall, NewRequest, ResultSharing};
use crate::guard::record::{REPLAY_PERIOD, Record, State};
use crate::guard::store::Result;

impl<Message> Admission<'_, Message> {
    /// Records the request, and returns the step that sends it. Usually both arguments are `None`.
    ///
    /// - `continued_call` is the call that the request continues.
    /// - `previous_poll` is an identical call to which the tool has recently replied "Still running".
    pub(super) fn record_new_write(
        &mut self,
        continued_call: Option<&EarlierCall>,
        previous_poll: Option<&EarlierCall>,
    ) -> Result<AdmissionStep> {
        let incoming = &self.request.incoming;
        let client = self.settings.client;
        let mut record = self.new_record();
        if let Some(previous_poll) = previous_poll {
            // The model is polling a slow tool. A poll looks like a retry, so the guard has warned the model that it
            // may cause a duplicate. Copy that fact to the new record, so that the model is not warned at every poll.
            record.inherit_repeat_warnings(&previous_poll.record, client);
        }

        match continued_call {
            None => self.insert_record(&mut record)?,
            Some(continued) => self.continue_call(&continued.record, &mut record)?,
        }

        let binding = CallBinding::new(&record, RequestRole::Sender, ResultSharing::Allowed);
        Ok(AdmissionStep::Send { binding, arguments: incoming.arguments.clone(), key: record.key })
    }

    fn insert_record(&mut self, record: &mut Record) -> Result<()> {
        self.begin_write(record)?;
        record.id = self.journal.insert(record, &self.request.incoming.arguments)?;
        Ok(())
    }

    /// Saves the request's `record`, normally with the key of the `continued` call and in that call's place.
    fn continue_call(&mut self, continued: &Record, record: &mut Record) -> Result<()> {
        choose_key(record, continued, &self.request.incoming);

        // If the continued call had other environment variables, the guard cannot tell who made it:
        //
        // - It may be this client before a restart. So the request still takes over the key.
        // - It may be another account, whose late response must not answer this request. So the record is not reused.
        if !continued.has_environment(&self.settings.client.environment) {
            // Clear the old record's key. Otherwise later emails would inherit it too, and the server would skip them.
            self.journal.save(&Record { key: None, ..continued.clone() })?;
            return self.insert_record(record);
        }

        record.id = continued.id;
        // A call numbers the client's requests and its own sends to the server. The numbering goes on, so that a late
        // error or cancellation of the original request is not applied to the new one.
        record.latest_send_number = continued.latest_send_number;
        record.latest_request_number = continued.latest_request_number;

        // The client may have timed out on the original request, and may yet send a reworded retry. This flag makes the
        // guard watch for such a retry. A client that was only asked "Confirm?" has no reason to retry.
        if continued.state == State::NotApplied {
            record.client_may_have_given_up = true;
        }

        self.begin_write(record)?;
        self.journal.save(record)?;
        self.journal.set_arguments(record.id, &self.request.incoming.arguments)?;
        self.journal.set_response(record.id, None)
    }

    fn begin_write(&mut self, record: &mut Record) -> Result<()> {
        record.begin_request(self.settings.client.process, self.request.client_deadline);
        record.begin_send(self.settings.client.process);
        // This write may undo earlier ones, so their stored results must no longer be replayed to retries.
        self.journal.mark_all_results_outdated()
    }

    fn new_record(&self) -> Record {
        let incoming = &self.request.incoming;
        Record {
            tool: incoming.tool.clone(),
            arguments_digest: incoming.arguments_digest.clone(),
            identity_digest: incoming.identity_digest.clone(),
            answer_digests: incoming.answer_digests.clone(),
            key: incoming.key.clone(),
            directory: Some(self.settings.client.directory),
            environment: Some(self.settings.client.environment.fingerprint()),
            is_strict: self.settings.safety.is_strict,
            started_at: self.now,
            replay_until: Some(self.now + REPLAY_PERIOD),
            ..Record::default()
        }
    }
}

/// Replaces the request's own key in `record` with the continued call's key, unless that key has failed twice.
///
/// A key fails each time that a person finds that a call with this key had no effect. After two failures, the service
/// may be replaying an error that it has stored under the key.
fn choose_key(record: &mut Record, continued: &Record, incoming: &NewRequest) {
    if incoming.key.is_none() || continued.key.is_none() {
        return;
    }

    let has_just_failed = continued.state == State::NotApplied;
    let had_failed_before = continued.is_key_from_not_applied_call;
    if has_just_failed && had_failed_before {
        // Keep the request's own key. But if the model has written the failed key again, use a generated one.
        if incoming.key == continued.key && incoming.generated_key.is_some() {
            record.key.clone_from(&incoming.generated_key);
        }
        return;
    }

    record.key.clone_from(&continued.key);
    record.is_key_from_not_applied_call = has_just_failed || had_failed_before;
}
