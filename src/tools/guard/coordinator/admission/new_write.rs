//! Saves a new write in the journal, as a [call](crate::guard), before it goes to the server.
//!
//! For example, a first `send_email` gets a new [`Record`], and becomes call 7. If the guard then crashes, the next
//! guard finds that record, and knows that the email may have gone out.
//!
//! Most writes start afresh. But a write inherits from an identical earlier call, its *predecessor*, in two cases:
//!
//! | The earlier call | Is named | The write inherits |
//! |---|---|---|
//! | had no effect, and the client is trying again | `continued_call` | Normally its key and its record |
//! | got the tool's reply "Still running" | `previous_poll` | Its list of the warnings that the client has had |

use super::{Admission, AdmissionStep, find_call};
use crate::guard::coordinator::{CallBinding, RequestRole};
use crate::guard::decision::{EarlierCall, NewRequest, Predecessors, ResultSharing};
use crate::guard::record::{REPLAY_PERIOD, Record, RecordedDirectory, RecordedEnvironment, ReplayLimit, State};
use crate::guard::store::Result;

impl<Message> Admission<'_, Message> {
    /// Records the request, and returns the step that sends it.
    pub(super) fn record_new_write(
        &mut self,
        predecessors: &Predecessors,
        earlier_calls: &[EarlierCall],
    ) -> Result<AdmissionStep> {
        let find = |id| find_call(earlier_calls, id);
        let continued_call = predecessors.continued_call.map(find).transpose()?;
        let previous_poll = predecessors.previous_poll.map(find).transpose()?;

        let incoming = &self.request.incoming;
        let client = self.settings.client;
        predecessors.superseded_calls.iter().try_for_each(|id| self.journal.delete(*id))?;

        let mut record = Record { is_repeat_of_slow_call: predecessors.follows_slow_call, ..self.new_record() };
        if let Some(previous_poll) = previous_poll {
            // Warn a polling model only once.
            record.inherit_repeat_warnings(&previous_poll.record, client);
        }

        match continued_call {
            None => self.insert_record(&mut record)?,
            Some(continued) => self.continue_call(&continued.record, &mut record)?,
        }

        // `Allowed` lets this request receive the result of the call, which it has started itself.
        let binding = CallBinding::new(&record, RequestRole::Sender, ResultSharing::Allowed);
        Ok(AdmissionStep::Send { binding, arguments: incoming.arguments.clone(), key: record.key, is_resend: false })
    }

    /// Adds `record` to the journal as a running call, and sets its `id`.
    fn insert_record(&mut self, record: &mut Record) -> Result<()> {
        self.begin_write(record)?;
        record.id = self.journal.insert(record, &self.request.incoming.arguments)?;
        Ok(())
    }

    /// Notes that the client now waits for this guard, and that this guard waits for the server.
    fn begin_write(&mut self, record: &mut Record) -> Result<()> {
        record.begin_request(self.settings.client.process, self.request.client_deadline);
        record.begin_send(self.settings.client.process);
        // This write may undo earlier ones, so their results must no longer be replayed.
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
            directory: RecordedDirectory::Known(self.settings.client.directory),
            environment: RecordedEnvironment::Known(self.settings.client.environment.salted_hash()),
            is_strict: self.settings.safety.is_strict,
            started_at: self.now,
            requested_at: incoming.arrived_at,
            replay_limit: ReplayLimit::Until(self.now + REPLAY_PERIOD),
            ..Record::default()
        }
    }

    /// Saves the request's new `record`, with whatever it inherits from an identical call that has had no effect:
    ///
    /// 1. Call 7 sends an email with the key "a", and gets no response.
    /// 2. A person finds no email, and tells the guard so. Call 7's state becomes `NotApplied`.
    /// 3. The model asks for the same email again, with the key "b".
    /// 4. The original request may only be late, so the guard sends the new one with "a", and reuses call 7's record.
    ///
    /// The only other case is a call to which the server has replied with a question, such as "Confirm?". The client
    /// continues it by repeating the request with the answer.
    fn continue_call(&mut self, continued: &Record, record: &mut Record) -> Result<()> {
        choose_key(record, continued, &self.request.incoming);

        let has_person_found_no_effect = continued.state == State::NotApplied;
        // While this flag is set and the client has no result, even a request with other arguments counts as a possible
        // retry. Set it from the start, because this operation has already gone wrong once.
        if has_person_found_no_effect {
            record.client_may_have_given_up = true;
        }

        if continued.has_environment(&self.settings.client.environment) {
            self.replace_record(continued, record)
        } else {
            self.insert_separate_record(continued, record)
        }
    }

    /// Overwrites the continued call with `record`, which takes over its ID.
    fn replace_record(&mut self, continued: &Record, record: &mut Record) -> Result<()> {
        record.id = continued.id;
        // Continue the numbering of the call's messages. If this one went to the server as number 1 again, a late error
        // for the original would be taken for its response.
        record.latest_send_number = continued.latest_send_number;
        record.latest_request_number = continued.latest_request_number;

        self.begin_write(record)?;
        self.journal.save(record)?;
        self.journal.set_arguments(record.id, &self.request.incoming.arguments)?;
        self.journal.set_response(record.id, None)
    }

    /// Saves a request whose environment variables differ from those of the continued call. It takes over the key, but
    /// gets its own record. That is safe whoever is asking:
    ///
    /// - The same client, after a restart, needs the old call's key to prevent a duplicate.
    /// - Another account needs its own record, so that it never gets the old call's late response.
    fn insert_separate_record(&mut self, continued: &Record, record: &mut Record) -> Result<()> {
        // Remove the key from the old record, so that no later request can take it over too.
        self.journal.save(&Record { key: None, ..continued.clone() })?;
        self.insert_record(record)
    }
}

/// Chooses the key of `record`, which starts with the request's own key.
///
/// A key has *failed* if it was sent, and a person then found no effect. After two failures, the service may be
/// replaying an error that it has stored under the key, so only another key can get through.
///
/// | The `continued` call's key "a" | The request's key | Chosen key |
/// |---|---|---|
/// | has failed at most once | "a" or "b" | "a" |
/// | has failed twice | "b" | "b" |
/// | has failed twice | "a" | A fresh one that the guard has generated |
/// | has failed twice | "a", and the tool's schema declares no key to generate | "a" |
fn choose_key(record: &mut Record, continued: &Record, incoming: &NewRequest) {
    // The request keeps its own key, if any, unless there are two keys to choose from.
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

    let brings_failed_key = incoming.key == continued.key;
    if brings_failed_key && incoming.generated_key.is_some() {
        record.key.clone_from(&incoming.generated_key);
    }
}
