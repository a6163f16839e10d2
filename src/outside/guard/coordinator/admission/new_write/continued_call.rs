//! If an identical call has had no effect so far, a new request to the guard *continues* that call: it normally takes
//! over the call's idempotency key, and its record in the journal. For example:
//!
//! 1. Call 7 sends an email with the key "a", and gets no response.
//! 2. A person finds no email, and tells the guard so. Call 7's state becomes `NotApplied`.
//! 3. The model asks for the same email again, with the key "b".
//! 4. The original request may only be late, so the guard sends the new one with "a", and reuses call 7's record.
//!
//! The only other case is a call to which the server has replied with a question, such as "Confirm?". The client
//! continues it by repeating the request with the answer.

use super::Admission;
use crate::guard::decision::NewRequest;
use crate::guard::record::{Record, State};
use crate::guard::store::Result;

impl<Message> Admission<'_, Message> {
    /// Saves the request's new `record`, with whatever it inherits from the `continued` call.
    pub(super) fn continue_call(&mut self, continued: &Record, record: &mut Record) -> Result<()> {
        choose_key(record, continued, &self.request.incoming);
        if continued.has_environment(&self.settings.client.environment) {
            self.replace_record(continued, record)
        } else {
            self.insert_separate_record(continued, record)
        }
    }

    fn replace_record(&mut self, continued: &Record, record: &mut Record) -> Result<()> {
        record.id = continued.id;
        // A call numbers its requests from the client, and its sends to the server. Keep counting, or a late error for
        // the original send 1 would be taken for the response to this request.
        record.latest_send_number = continued.latest_send_number;
        record.latest_request_number = continued.latest_request_number;

        // If a person had to check the call, its client may have timed out, so the model may reword its retry. Until
        // the client has seen the result, this flag makes even other arguments count as a possible retry.
        if continued.state == State::NotApplied {
            record.client_may_have_given_up = true;
        }

        self.begin_write(record)?;
        self.journal.save(record)?;
        self.journal.set_arguments(record.id, &self.request.incoming.arguments)?;
        self.journal.set_response(record.id, None)
    }

    /// A request with other environment variables inherits only the key, because the guard cannot tell who is asking:
    ///
    /// - The same client, after a restart, needs the old call's key to prevent a duplicate.
    /// - Another account needs its own record, so that it never gets the old call's late response.
    fn insert_separate_record(&mut self, continued: &Record, record: &mut Record) -> Result<()> {
        // Remove the key from the old record, so that no later request can take it over too.
        self.journal.save(&Record { key: None, ..continued.clone() })?;
        self.insert_record(record)
    }
}

/// Replaces the request's own key in `record` with the key of the `continued` call, unless that key has failed twice.
///
/// A key has *failed* if it was sent, and a person then found no effect. After two failures, the service may be
/// replaying an error that it has stored under the key, so only another key can get through.
fn choose_key(record: &mut Record, continued: &Record, incoming: &NewRequest) {
    // Some tools take no idempotency key.
    if incoming.key.is_none() || continued.key.is_none() {
        return;
    }

    let has_just_failed = continued.state == State::NotApplied;
    let has_failed_twice = has_just_failed && continued.has_key_failed_before;
    if !has_failed_twice {
        record.key.clone_from(&continued.key);
        record.has_key_failed_before = has_just_failed || continued.has_key_failed_before;
        return;
    }

    // The request keeps its own key. But if that is the failed key, it gets a fresh one that the guard has generated.
    // The guard generates none if the tool's schema does not declare a key, and then the failed key is sent again.
    let brings_failed_key = incoming.key == continued.key;
    if brings_failed_key && incoming.generated_key.is_some() {
        record.key.clone_from(&incoming.generated_key);
    }
}
