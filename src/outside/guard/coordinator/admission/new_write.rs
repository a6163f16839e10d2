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
//! A call has also had no effect if the server has only asked "Confirm?". The client then repeats its request with the
//! answer, and that request continues the call in the same way.

use super::{Admission, AdmissionStep, find_call};
use crate::guard::coordinator::{CallBinding, RequestRole};
use crate::guard::decision::{EarlierCall, NewRequest, Predecessors, ResultSharing};
use crate::guard::record::{REPLAY_PERIOD, Record, State};
use crate::guard::store::Result;

impl<Message> Admission<'_, Message> {
    /// Records the request, and returns the step that sends it.
    pub(super) fn record_new_write(
        &mut self,
        predecessors: Predecessors,
        earlier_calls: &[EarlierCall],
    ) -> Result<AdmissionStep> {
        let find = |id| find_call(earlier_calls, id);
        let continued_call = predecessors.continued_call.map(find).transpose()?;
        let previous_poll = predecessors.previous_poll.map(find).transpose()?;

        let incoming = &self.request.incoming;
        let client = self.settings.client;
        let mut record = self.new_record();
        if let Some(previous_poll) = previous_poll {
            // The tool has replied "Still running", and the model polls by repeating its request. That looks like a
            // retry, so the first poll got a warning. Copy the record of that warning, so that later polls get none.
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

        // Environment variables hold the credentials, so a call with other variables may be another account's. Its late
        // response must not answer this request, which therefore gets a record of its own.
        let may_be_other_account = !continued.has_environment(&self.settings.client.environment);
        if may_be_other_account {
            // The request has still taken over the key, in case this is the same client after a restart. Remove the key
            // from the old record, so that no later email takes it over too.
            self.journal.save(&Record { key: None, ..continued.clone() })?;
            return self.insert_record(record);
        }

        record.id = continued.id;
        // Keep counting from the old record's numbers. If the new request were number 1 again, a late error or
        // cancellation of the original request would be applied to it.
        record.latest_send_number = continued.latest_send_number;
        record.latest_request_number = continued.latest_request_number;

        // If a person had to check the call, its client may have timed out. Keep watching for a reworded retry.
        let was_checked_by_person = continued.state == State::NotApplied;
        if was_checked_by_person {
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

/// Sets `record.key`, which starts as the request's own key. In the example above, call 7 has the key "a":
///
/// | A person has found that "a" had no effect | The request is sent with |
/// |---|---|
/// | Never, or once | "a" |
/// | Twice | Another key, because the service may be replaying an error that it has stored under "a" |
fn choose_key(record: &mut Record, continued: &Record, incoming: &NewRequest) {
    if incoming.key.is_none() || continued.key.is_none() {
        return;
    }

    let has_just_failed = continued.state == State::NotApplied;
    let has_failed_twice = has_just_failed && continued.has_key_failed_before;
    if has_failed_twice {
        // The request keeps its own key. But if that is "a" too, use the fresh key that the guard has generated.
        if incoming.key == continued.key && incoming.generated_key.is_some() {
            record.key.clone_from(&incoming.generated_key);
        }
        return;
    }

    record.key.clone_from(&continued.key);
    record.has_key_failed_before = has_just_failed || continued.has_key_failed_before;
}
