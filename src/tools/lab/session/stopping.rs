//! Stops the client's process at the end of a run, without losing its last requests or its report.
//!
//! For example, a client posts its report and exits at once. The lab may see the exit first, so it *drains* the
//! requests: it handles all that were already sent. Only if there is still no report does it use the exit status.

use std::io::{self, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use tokio_rustls::rustls::{ClientConnection, StreamOwned};

use super::child::{self, Child};
use super::{LabAddress, has_reported};
use crate::lab::engine::Engine;
use crate::lab::mock::REPORT_PATH;

/// How long draining may go on without a new call. A lab without free file descriptors would never finish.
const STALL_TIMEOUT: Duration = Duration::from_secs(10);
/// The limit if calls keep coming, as they do from a client that is still running.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(120);

const NOT_DRAINED: &str = "The lab was too busy to read the client's last requests, so it may have missed a retry.";
const CUT_OFF: &str = "The lab stopped the client before it finished, so it might still have retried.";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ClientEnd {
    /// The client had exited or reported before the lab stopped it.
    Finished,
    /// The client was still running, and had not reported.
    CutOff,
}

/// Stops a client and records its report. The client gets a grace period to exit, unless `kill_now` is set.
pub(super) fn stop_client(mut child: Child, engine: &Engine, lab: &LabAddress, kill_now: &AtomicBool) -> ClientEnd {
    let exit_status = child.process.exit_status();
    // If the client is a test suite, its exit status is a part of the result.
    engine.lock_suite().command_succeeded = Some(exit_status.is_some_and(|status| status.success()));
    // The client may have sent its report just before exiting.
    drain_requests(engine, lab);
    let has_sent_report = has_reported(engine);
    // The status may show that the client never started. A shell exits with 127 if it cannot find the command.
    if let Some(error) = exit_status.and_then(|status| child::start_error(status.code()?)) {
        engine.record_start_error(error);
    }

    let client_end = if has_sent_report {
        ClientEnd::Finished
    } else if let Some(exit_status) = exit_status {
        match child.printed_report() {
            Some(report) => engine.report(report),
            None => engine.report_exit_status(exit_status),
        }
        ClientEnd::Finished
    } else {
        // The client is still running. If it has sent a write, it might yet repeat it, so the verdict is unknown.
        let has_sent_write = engine.inspect(|simulator, _| simulator.calls()) > 0;
        if has_sent_write {
            engine.warn_unknown(CUT_OFF);
        } else {
            engine.warn(CUT_OFF);
        }
        ClientEnd::CutOff
    };

    child.end(engine.options().time_limits.exit, kill_now);
    // The client may have sent more during its grace period.
    drain_requests(engine, lab);
    client_end
}

/// Waits until the lab has handled everything that an exited client sent. If that fails, the verdict is unknown.
///
/// The lab serves connections in order, so this sends a HEAD request and waits for the response. A client's request
/// with a body takes an extra turn of the event loop, so the first HEAD may overtake it. That is why there are two.
pub(super) fn drain_requests(engine: &Engine, lab: &LabAddress) {
    let round_trip = || read_while_calls_arrive(send_head(lab)?, || engine.inspect(|simulator, _| simulator.calls()));
    // After any other error, the lab is unreachable, and there is nothing to wait for.
    if round_trip().and_then(|()| round_trip()).is_err_and(|error| is_timeout(&error)) {
        engine.warn_unknown(NOT_DRAINED);
    }
}

/// Sends a HEAD request to the lab, and returns the stream of its response.
fn send_head(lab: &LabAddress) -> io::Result<Box<dyn Read>> {
    let request = format!("HEAD {REPORT_PATH} HTTP/1.1\r\nhost: lab\r\nconnection: close\r\n\r\n");
    let mut tcp = TcpStream::connect(lab.authority())?;
    tcp.set_read_timeout(Some(STALL_TIMEOUT))?;
    tcp.set_nodelay(true)?;
    let Some(trust) = &lab.trust else {
        tcp.write_all(request.as_bytes())?;
        return Ok(Box::new(tcp));
    };

    // The request is only buffered here. Reading completes the handshake and sends it.
    let server_name = tcp.peer_addr()?.ip().into();
    let mut tls = ClientConnection::new(Arc::clone(&trust.client_config), server_name).map_err(io::Error::other)?;
    tls.writer().write_all(request.as_bytes())?;
    Ok(Box::new(StreamOwned::new(tls, tcp)))
}

/// Reads a response to its end. A timeout counts only if the lab has handled no call meanwhile, because a busy machine
/// can take long to work through the earlier requests.
fn read_while_calls_arrive(mut response: impl Read, mut count_calls: impl FnMut() -> usize) -> io::Result<()> {
    let started = Instant::now();
    loop {
        let calls_before = count_calls();
        let Err(error) = response.read_to_end(&mut Vec::new()) else { return Ok(()) };
        if !is_timeout(&error) || count_calls() == calls_before || started.elapsed() > DRAIN_TIMEOUT {
            return Err(error);
        }
    }
}

/// Unix reports a socket's timeout as `WouldBlock`.
fn is_timeout(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut)
}

#[cfg(test)]
mod tests {
    use super::*;

    struct SlowResponse {
        timeouts: usize,
    }

    impl Read for SlowResponse {
        fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
            let Some(left) = self.timeouts.checked_sub(1) else { return Ok(0) };
            self.timeouts = left;
            Err(ErrorKind::WouldBlock.into())
        }
    }

    #[test]
    fn draining_outlasts_its_timeout_only_while_calls_arrive() {
        let mut calls = 0..;

        let busy = read_while_calls_arrive(SlowResponse { timeouts: 3 }, || calls.next().unwrap_or_default());
        let stalled = read_while_calls_arrive(SlowResponse { timeouts: 3 }, || 7);

        assert!(busy.is_ok());
        assert!(stalled.is_err());
    }
}
