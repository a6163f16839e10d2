//! The `restart` check: completes a request, runs `--restart-command`, and retries to see whether the key survived.

use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use std::{fmt, io, thread};

use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

use crate::probe::Check;
use crate::probe::runner::{POLL_INTERVAL, Runner};
use crate::probe::template::Request;
use crate::probe::trial::{Exchange, Role};

const COMMAND_TIMEOUT: Duration = Duration::from_secs(120);

enum RestartError {
    Io(io::Error),
    Failed(ExitStatus),
    StillRunning,
    ServiceDown,
}

impl fmt::Display for RestartError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Io(error) => write!(f, "could not run: {error}"),
            Self::Failed(status) => write!(f, "failed ({status})"),
            Self::StillRunning => {
                write!(f, "did not exit within {} s; start the service in the background", COMMAND_TIMEOUT.as_secs())
            }
            Self::ServiceDown => f.write_str("ran, but the service was not back within --timeout"),
        }
    }
}

impl Runner<'_> {
    pub(super) async fn restart(&mut self) {
        let request = self.target.template.new_request();
        self.send_first_and_await_effect(&request).await;
        if self.current_trial.first_request_succeeded() {
            // Effects are counted afresh after the restart, so late effects of earlier checks must be noticed now.
            self.verify_count_stays_still().await;
            // Retries end at a success, or at a refusal that waiting will not cure.
            let is_lasting_refusal = |retry: &Exchange| retry.is_refused() && !retry.is_retry_later_error();
            match self.restart_service(&request).await {
                Ok(()) => {
                    self.retry_until_final_answer_or(Role::Retry, &request, self.target.timeout(), is_lasting_refusal)
                        .await;
                }
                Err(error) => self.current_trial.problem = Some(format!("--restart-command {error}")),
            }
        }
        self.finish_single_operation_trial(Check::Restart).await;
    }

    async fn restart_service(&mut self, request: &Request) -> Result<(), RestartError> {
        // Forget any MCP sessions, and stop an MCP server that the probe has started, so that the retry starts afresh.
        self.transport.reset();
        let command = self.target.options.restart_command.clone().unwrap_or_default();
        spawn_blocking(move || run_command(&command)).await.map_err(|error| RestartError::Io(error.into()))??;

        let deadline = Instant::now() + self.target.timeout();
        // Wait until the service is back. Its count needs a new baseline, because a service that keeps its effects in
        // memory starts again from zero.
        while self.transport.connect(request).await.is_err() || self.refresh_last_count().await.is_err() {
            if Instant::now() > deadline {
                return Err(RestartError::ServiceDown);
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }
}

/// Runs a shell command. Its background children keep running, since the restarted service may be one of them.
fn run_command(command: &str) -> Result<(), RestartError> {
    let mut shell = retryscope_platform::process::shell(command);
    // A service that inherited our output would keep the caller's pipe open.
    shell.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    let mut child = shell.spawn().map_err(RestartError::Io)?;
    let started = std::time::Instant::now();
    while started.elapsed() < COMMAND_TIMEOUT {
        match child.try_wait().map_err(RestartError::Io)? {
            Some(status) if status.success() => return Ok(()),
            Some(status) => return Err(RestartError::Failed(status)),
            None => thread::sleep(POLL_INTERVAL),
        }
    }
    _ = child.kill();
    _ = child.wait();
    Err(RestartError::StillRunning)
}
