//! Runs the guards in the guard's model checker, a test that tries every order of a few events.
//!
//! Each guard is a real [`Coordinator`], which makes decisions but sends no messages itself. For example, it answers a
//! first request with [`ProxyAction::Send`]. This file starts the guards, performs their actions, and crashes them. It
//! reports to the `observer`, the checker's referee, which returns an error if a guard breaks a promise.

use std::sync::LazyLock;

use super::{CLIENT_TIMEOUT, GuardIndex, PromiseResult, RequestIndex, World};
use crate::guard::coordinator::exploration::{Defect, Setup};
use crate::guard::coordinator::{Coordinator, ProxyAction, ReplyContent, Settings};
use crate::guard::environment::Environment;
use crate::guard::record::{Client, END_OF_TIME, GuardProcessId};

/// The guards start with the process ids 0 and 1, and a restart adds this number to the id. So `id % GUARD_COUNT` is
/// always the guard's index.
const GUARD_COUNT: GuardProcessId = 2;

/// Made once, because every explored crash starts a guard, and hashing its environment is slow without optimisation.
static ENVIRONMENTS: LazyLock<[Environment; 2]> = LazyLock::new(|| {
    let salt = 0;
    ["staging", "production"].map(|database| Environment::new([("DATABASE".into(), database.into())], salt))
});

impl Setup {
    pub(super) fn start_guard(self, process: GuardProcessId) -> Coordinator<RequestIndex> {
        let guard = process % GUARD_COUNT;
        // The guards may differ in their working directory, as for two projects, or in their environment variables.
        let directory = if self.has_two_directories { guard } else { 0 };
        let [staging, production] = *ENVIRONMENTS;
        let environment = if self.has_two_environments && guard == 1 { production } else { staging };
        let client = Client { process, directory, environment };
        let Self { safety, assumes_late_replies_are_read, .. } = self;
        Coordinator::new(Settings {
            client,
            safety,
            client_timeout_micros: CLIENT_TIMEOUT,
            assumes_late_replies_are_read,
        })
    }
}

impl World {
    pub(super) fn perform(
        &mut self,
        guard: GuardIndex,
        actions: impl IntoIterator<Item = ProxyAction<RequestIndex>>,
    ) -> PromiseResult {
        for action in actions {
            match action {
                ProxyAction::Send { message: request, send_id, key, .. } => {
                    self.send_to_server(guard, request, send_id, key)?;
                }
                ProxyAction::Reply { message: request, answer, mut receipt } => {
                    self.observer.reply(request, &answer)?;

                    let is_warning = matches!(answer, ReplyContent::WithheldWithWarning(_));
                    if is_warning && self.setup.planted_defect == Some(Defect::AcceptsLateWarning) {
                        // This bug is planted to test the checker. The guard believes that the client has read the
                        // warning, even if the client had already timed out.
                        receipt.client_deadline = END_OF_TIME;
                    }
                    // Returning the receipt tells the guard that its reply has been written to the client.
                    self.guards[guard].note_reply_written(&mut self.journal, receipt, self.now);

                    // The guard promises to send a request that the client repeats after reading a warning.
                    self.check_warned_client_gets_through(request, &answer)?;
                    self.ask_person_if_needed(request, &answer);
                }
            }
        }
        Ok(())
    }

    /// Replaces the guard with a new process. Any question that it was asking a person is lost, and so are the
    /// responses that it was waiting for.
    pub(super) fn crash(&mut self, guard: GuardIndex) {
        self.observer.crash(guard);
        self.question.take_if(|question| self.observer.requests[question.request].guard == guard);
        self.open_sends.retain(|send| send.guard != guard);
        self.journal.live_processes[guard] += GUARD_COUNT;
        self.guards[guard] = self.setup.start_guard(self.journal.live_processes[guard]);
    }

    pub(super) const fn has_restarted(&self, guard: GuardIndex) -> bool {
        self.journal.live_processes[guard] >= GUARD_COUNT
    }
}
