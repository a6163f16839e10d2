//! The guard has decided that a client's request, such as a first `send_email`, is a new write. This file records it
//! before it goes to the server.
//!
//! Usually the request gets a new [`Record`] in the journal. But it may *continue* an identical call that had no
//! effect, because the server asked for input, or because a person checked and resolved it as *not applied*. The
//! request then takes over that call's idempotency key, and normally its record too.

use super::{Admission, Step};
use crate::guard::coordinator::{Binding, Role};
use crate::guard::decision::{EarlierCall, NewCall, Sharing};
use crate::guard::record::{REPLAY_PERIOD, Record, State};
use crate::guard::store::Result;

impl<M> Admission<'_, M> {
    /// Records the request, and returns the step that sends it. `key_from` is the call that it continues, if any.
    pub(super) fn forward(
        &mut self,
        key_from: Option<&EarlierCall>,
        warnings_from: Option<&EarlierCall>,
    ) -> Result<Step> {
        let call = &self.request.call;
        let client = self.settings.client;
        let mut record = self.new_record();
        if let Some(previous_poll) = warnings_from {
            // The tool replied "Still running", and the model asks again. One warning about repeating is enough.
            record.inherit_repeat_warnings(&previous_poll.record, client);
        }

        if let Some(EarlierCall { record: previous, .. }) = key_from {
            inherit_key(&mut record, previous, call);
            if previous.has_environment(&client.environment) {
                return self.forward_in_place_of(previous, record);
            }
            // Other environment variables may mean another account, whose late response must not answer this request.
            // So the records stay separate, and only the key moves.
            self.journal.save(&Record { key: None, ..previous.clone() })?;
        }

        self.begin_write(&mut record)?;
        record.id = self.journal.insert(&record, &call.arguments)?;
        let binding = Binding::new(&record, Role::Sender, Sharing::Allowed);
        Ok(Step::Send { binding, arguments: call.arguments.clone(), key: record.key })
    }

    /// Sends the request as a new write, whose `record` overwrites `previous` in the journal.
    fn forward_in_place_of(&mut self, previous: &Record, mut record: Record) -> Result<Step> {
        record.id = previous.id;
        // The counts of messages to the server (sends) and of the client's requests (attempts) go on, so that a late
        // response or cancellation is not taken for this request's.
        record.latest_send = previous.latest_send;
        record.latest_attempt = previous.latest_attempt;
        // Mark a resolved call as abandoned, so that a reworded retry gets a warning. An older request may still be
        // waiting for it. A record tracks only the latest request, so the older one could time out unnoticed.
        record.was_abandoned = previous.state == State::NotApplied;

        let arguments = &self.request.call.arguments;
        self.begin_write(&mut record)?;
        self.journal.save(&record)?;
        self.journal.set_arguments(record.id, arguments)?;
        self.journal.set_response(record.id, None)?;
        let binding = Binding::new(&record, Role::Sender, Sharing::Allowed);
        Ok(Step::Send { binding, arguments: arguments.clone(), key: record.key })
    }

    fn begin_write(&mut self, record: &mut Record) -> Result<()> {
        record.begin_attempt(self.settings.client.process, self.request.deadline);
        record.begin_send(self.settings.client.process);
        // This write may undo earlier ones, so their stored results become out of date.
        self.journal.mark_all_results_outdated()
    }

    fn new_record(&self) -> Record {
        let call = &self.request.call;
        Record {
            tool: call.tool.clone(),
            operation: call.operation.clone(),
            identity: call.identity.clone(),
            inputs: call.inputs.clone(),
            key: call.key.clone(),
            directory: Some(self.settings.client.directory),
            environment: Some(self.settings.client.environment.fingerprint()),
            is_strict: self.settings.policy.is_strict,
            started_at: self.now,
            replay_until: Some(self.now + REPLAY_PERIOD),
            ..Record::default()
        }
    }
}

/// Gives `record` the key of the call that it continues, in case the previous request still reaches the service.
///
/// A key has *failed* if a person resolved a call with that key as not applied. After the second failure the key is
/// dropped, because the service may have stored an error under it.
fn inherit_key(record: &mut Record, previous: &Record, call: &NewCall) {
    if call.key.is_none() || previous.key.is_none() {
        return;
    }
    let was_not_applied = previous.state == State::NotApplied;
    let has_failed_twice = was_not_applied && previous.has_failed_key;
    if !has_failed_twice {
        record.key.clone_from(&previous.key);
        record.has_failed_key = was_not_applied || previous.has_failed_key;
    } else if call.key == previous.key && call.generated_key.is_some() {
        // The client itself has repeated the failed key, so the guard uses the key that it has generated.
        record.key.clone_from(&call.generated_key);
    }
}
