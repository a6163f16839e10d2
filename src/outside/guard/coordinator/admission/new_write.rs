//! The guard has decided that a client's request is a new write. This file saves it in the journal, as a *call*, before
//! it goes to the server.
//!
//! For example, a first `send_email` gets a new [`Record`], and becomes call 7. If the guard then crashes, the next
//! guard finds that record, and knows that the email may have gone out.

mod continued_call;

use super::{Admission, AdmissionStep, find_call};
use crate::guard::coordinator::{CallBinding, RequestRole};
use crate::guard::decision::{EarlierCall, Predecessors, ResultSharing};
use crate::guard::record::{REPLAY_PERIOD, Record, RecordedDirectory, RecordedEnvironment, ReplayLimit};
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
            // After the reply "Still running", a model may poll by repeating its request. That looks like a retry, so
            // the first poll got a warning. Remember that warning, so that later polls get none.
            record.inherit_repeat_warnings(&previous_poll.record, client);
        }

        match continued_call {
            None => self.insert_record(&mut record)?,
            // An identical call has had no effect, so the request normally takes over its key and record.
            Some(continued) => self.continue_call(&continued.record, &mut record)?,
        }

        // `Allowed` lets this request receive the result of the call, which it has started itself.
        let binding = CallBinding::new(&record, RequestRole::Sender, ResultSharing::Allowed);
        Ok(AdmissionStep::Send { binding, arguments: incoming.arguments.clone(), key: record.key })
    }

    fn insert_record(&mut self, record: &mut Record) -> Result<()> {
        self.begin_write(record)?;
        record.id = self.journal.insert(record, &self.request.incoming.arguments)?;
        Ok(())
    }

    fn begin_write(&mut self, record: &mut Record) -> Result<()> {
        record.begin_request(self.settings.client.process, self.request.client_deadline);
        record.begin_send(self.settings.client.process);
        // This write may undo earlier ones, so their results must no longer be replayed. After `create(a)` and
        // `delete(a)`, the stored "created" must not answer another `create(a)`.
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
            replay_limit: ReplayLimit::Until(self.now + REPLAY_PERIOD),
            ..Record::default()
        }
    }
}
