//! Ends the guard's session, after the client has left, the server has closed its output, or a signal has arrived.
//!
//! Suppose that the client leaves while an email is being sent. Killing the server at once would leave the email's
//! outcome unknown, so the guard stops it in phases:
//!
//! | The guard | Waits for at most | Or until |
//! |---|---|---|
//! | 1. Lets the running writes finish | [`DRAIN_TIMEOUT`] | No call is open, or the guard has caught a signal |
//! | 2. Closes the server's input | [`EXIT_TIMEOUT`] | The server has exited, or the guard has caught a signal |
//! | 3. Asks the server to terminate, if needed | [`GRACE_PERIOD`] | The server closes its output |
//! | 4. Lets the server exit, or else kills it | [`GRACE_PERIOD`], or 0 if phase 3 timed out | The server has exited |
//!
//! Once the server has closed its output, no response can arrive, so phases 1 to 3 do not wait at all.

use std::time::Duration;

use super::Proxy;
use super::transport::DescendantPolicy;

/// How long running writes may take after the client has left.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);
/// How long the server may take to exit after its input is closed.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);
/// How long to wait for the server's last output, and then for its exit, before killing it. This is short, because
/// clients kill the guard 2 s after they have asked it to exit.
const GRACE_PERIOD: Duration = Duration::from_secs(1);

impl Proxy<'_> {
    /// Returns the guard's exit status.
    pub(super) fn shut_down(mut self) -> u8 {
        let did_server_end_session = !self.is_server_output_open;
        if !did_server_end_session {
            self.disconnect_client();
        }

        // 1. The writes must finish first, because some servers abandon their work when their input is closed.
        self.relay_while(DRAIN_TIMEOUT, |proxy| proxy.has_open_calls() && proxy.caught_signal().is_none());

        // 2. The end of its input tells the server to exit.
        self.transport.close_server_input();
        self.relay_while(EXIT_TIMEOUT, |proxy| proxy.caught_signal().is_none() && !proxy.is_idle_after_server_exit());

        // 3. Some servers ignore the end of their input.
        let (time_to_exit, descendant_policy) = self.terminate_server_if_running();

        // 4. Nothing more is read, so each write without a response gets an unknown outcome.
        self.abandon_all_sends();
        let signal = self.caught_signal();
        self.journal.close();
        let server_status = self.transport.stop(self.clock.timeout(time_to_exit), descendant_policy);

        match signal {
            Some(number) => 128 + number,
            None if did_server_end_session => server_status.unwrap_or(1),
            None => 0,
        }
    }

    /// Returns how much longer the server may take to exit, and what becomes of the processes that it has started.
    fn terminate_server_if_running(&mut self) -> (Duration, DescendantPolicy) {
        if !self.is_server_output_open || self.is_idle_after_server_exit() {
            // Those processes may outlive the server, as they would without the guard.
            return (GRACE_PERIOD, DescendantPolicy::KeepIfServerExits);
        }
        self.transport.terminate_server();
        // This wait ends early if the server closes its output.
        self.relay_while(GRACE_PERIOD, |_| true);
        // A server whose output is still open has ignored the signal, and gets no more time to exit.
        let time_to_exit = if self.is_server_output_open { Duration::ZERO } else { GRACE_PERIOD };
        (time_to_exit, DescendantPolicy::Kill)
    }

    /// A server's output normally closes when it exits, but stays open if a child process has inherited the pipe. The
    /// guard then stops waiting as soon as no call is open and all messages are handled.
    fn is_idle_after_server_exit(&mut self) -> bool {
        !self.has_open_calls() && self.is_idle && self.transport.has_server_exited()
    }

    fn has_open_calls(&self) -> bool {
        self.open_sends.values().any(|send| !send.is_cancelled)
            || self.coordinator.pending_count() > 0
            || self.tool_discovery.is_listing()
    }
}
