//! The guard has decided that a client's request, such as a first `send_email`, is a new write. This file saves it in
//! the journal, as a *call*, before it goes to the server.
//!
//! Usually the request gets a new [`Record`]. But if an identical call has had no effect, the request *continues* that
//! call: it takes over the call's idempotency key and record. For example:
//!
//! 1. Call 7 sends an email with the idempotency key "a", and gets no response.
//! 2. A person finds no email, and tells the guard so. Call 7's state becomes `NotApplied`.
//! 3. The model asks for the same email again, with the key "b".
//! 4. The first request may only be late, so the guard sends the new one with "a", and reuses call 7's record.
//!
//! A call is continued in the same way if the server has asked "Confirm?", and the client calls again with its answer.

use super::{Admission, AdmissionStep};
use crate::guard::coordinator::{CallBinding, RequestRole};
use crate::guard::decision::{EarlierCall, NewRequest, ResultSharing};
use crate::guard::record::{REPLAY_PERIOD, Record, State};
use crate::guard::store::Result;

impl<M> Admission<'_, M> {
    /// Records the request, and returns the step that sends it. Usually both arguments are `None`.
    ///
    /// - `call_without_effect` is the call that the request continues, like call 7 above.
    /// - `previous_poll` is an identical call to which the tool has recently replied "Still running".
    pub(super) fn record_new_write(
        &mut self,
        call_without_effect: Option<&EarlierCall>,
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

        match call_without_effect {
            None => self.insert_record(&mut record)?,
            Some(continued) => self.continue_call(&continued.record, &mut record)?,
        }

        // Link the request to its new call, and allow it to receive that call's result.
        let binding = CallBinding::new(&record, RequestRole::Sender, ResultSharing::Allowed);
        Ok(AdmissionStep::Send { binding, arguments: incoming.arguments.clone(), key: record.key })
    }

    fn insert_record(&mut self, record: &mut Record) -> Result<()> {
        self.begin_write(record)?;
        record.id = self.journal.insert(record, &self.request.incoming.arguments)?;
        Ok(())
    }

    /// Saves the request's `record` with the key of call 7, the `continued` call, and normally in that call's place.
    fn continue_call(&mut self, continued: &Record, record: &mut Record) -> Result<()> {
        choose_key(record, continued, &self.request.incoming);

        // If call 7 was made with other environment variables, reuse its key but not its record:
        //
        // - Call 7 may come from this client before a restart, so the request still needs the key "a".
        // - Call 7 may come from another account, whose late response must not answer this request.
        if !continued.has_environment(&self.settings.client.environment) {
            // Remove "a" from call 7. Otherwise later emails would inherit it too, and the server would skip them.
            self.journal.save(&Record { key: None, ..continued.clone() })?;
            return self.insert_record(record);
        }

        record.id = continued.id;
        // A call numbers the client's requests (attempts) and its own sends to the server. The numbering goes on, so
        // that a late error or cancellation from step 1 is not applied to the new request.
        record.latest_send_number = continued.latest_send_number;
        record.latest_request_number = continued.latest_request_number;

        // The client may have timed out on its first request (step 1), and may retry once more, in other words. This
        // flag makes the guard watch for such a retry. A client that was only asked "Confirm?" has no reason to retry.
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

/// Chooses the key of a request that continues a call. On entry, `record` holds the request's own key, "b".
///
/// The request inherits the call's key, "a", unless that key has *failed* twice. A key fails each time that a person
/// finds no effect, as in step 2. After two failures, the service may be replaying an error that it stored under "a".
fn choose_key(record: &mut Record, continued: &Record, incoming: &NewRequest) {
    if incoming.key.is_none() || continued.key.is_none() {
        return;
    }

    let has_just_failed = continued.state == State::NotApplied;
    let has_failed_twice = has_just_failed && continued.is_key_from_not_applied_call;
    if has_failed_twice {
        // Keep "b". But if the model has written "a" again, use the spare key that the guard has generated.
        if incoming.key == continued.key && incoming.generated_key.is_some() {
            record.key.clone_from(&incoming.generated_key);
        }
        return;
    }

    record.key.clone_from(&continued.key);
    record.is_key_from_not_applied_call = has_just_failed || continued.is_key_from_not_applied_call;
}
