//! Reads bytes from the terminal and decodes them.

use std::io;
use std::thread;
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{Errno, ioctl_fionread};
use rustix::stdio::{stdin, stdout};

use super::decode::Decoder;
use super::terminal;
use crate::input::InputEvent;

/// How often to check a terminal that does not support `poll`.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// Blocks and passes each event to `deliver` until it returns false or reading fails.
pub(crate) fn read_events(mut deliver: impl FnMut(InputEvent, Instant) -> bool) -> io::Result<()> {
    // Versions of xterm before 354 do not report their name, so recognise xterm by its environment.
    let is_xterm = std::env::var_os("XTERM_VERSION").is_some();
    let mut decoder = Decoder::default();
    let mut bytes = [0; 1024];
    loop {
        // The time limit ends an unfinished sequence. For example, a lone ESC then becomes the Escape key.
        let events: &mut dyn Iterator<Item = InputEvent> = match read(decoder.time_limit(), &mut bytes)? {
            ReadOutcome::Bytes(count) => &mut bytes[..count].iter().filter_map(|byte| decoder.feed(*byte)),
            ReadOutcome::TimedOut => &mut decoder.time_out().into_iter(),
            ReadOutcome::Interrupted => continue,
        };
        let read_at = Instant::now();
        for event in events {
            // With this event, the terminal answers our query whether it can draw text in double size. xterm says that
            // it can, but may draw garbage, so its answer is ignored.
            if is_xterm && event == InputEvent::DoubleSizeLines {
                continue;
            }
            if !deliver(event, read_at) {
                return Ok(());
            }
        }
    }
}

enum ReadOutcome {
    Bytes(usize),
    TimedOut,
    /// The wait ended early without input, for example because of a signal.
    Interrupted,
}

/// Waits up to `limit` for input, and reads it into `bytes`. A closed terminal is an error.
fn read(limit: Option<Duration>, bytes: &mut [u8]) -> io::Result<ReadOutcome> {
    let input = stdin();
    let output = stdout();
    // The output is polled without flags, so it reports only a hang-up or an error.
    let mut terminals = [PollFd::new(&input, PollFlags::IN), PollFd::new(&output, PollFlags::empty())];
    let timeout = limit.and_then(|limit| Timespec::try_from(limit).ok());
    match poll(&mut terminals, timeout.as_ref()) {
        Ok(0) => return Ok(ReadOutcome::TimedOut),
        Err(Errno::INTR) => return Ok(ReadOutcome::Interrupted),
        Err(error) => return Err(error.into()),
        Ok(_) => {}
    }

    let has_flag = |flags| terminals.iter().any(|fd| fd.revents().intersects(flags));
    if has_flag(PollFlags::HUP | PollFlags::ERR) {
        return Err(Errno::IO.into());
    }
    // `NVAL` means that `poll` does not support this terminal, and has not waited.
    if has_flag(PollFlags::NVAL) && !wait_without_poll(limit)? {
        return Ok(ReadOutcome::TimedOut);
    }

    match rustix::io::read(input, bytes) {
        // An earlier program may have left the terminal in non-blocking mode.
        Err(Errno::INTR | Errno::AGAIN) => Ok(ReadOutcome::Interrupted),
        // If the shell was killed, the terminal still exists but reads never succeed again.
        Ok(0) => Err(Errno::IO.into()),
        count => Ok(ReadOutcome::Bytes(count?)),
    }
}

/// Checks for input at intervals, because `poll` on macOS rejects `/dev/tty`. Returns whether any came in time.
fn wait_without_poll(limit: Option<Duration>) -> io::Result<bool> {
    let mut waited = Duration::ZERO;
    while limit.is_none_or(|limit| waited < limit) {
        // The size query fails once the terminal is closed.
        terminal::size().map_err(|_| Errno::IO)?;
        if ioctl_fionread(stdin())? > 0 {
            return Ok(true);
        }
        thread::sleep(CHECK_INTERVAL);
        waited += CHECK_INTERVAL;
    }
    Ok(false)
}
