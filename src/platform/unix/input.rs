//! Reads bytes from the terminal and decodes them.

use std::io;
use std::thread;
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{Errno, ioctl_fionread};
use rustix::stdio::{stdin, stdout};

use super::decode::Decoder;
use super::terminal;
use crate::input::InputEvent;

/// How often to check a terminal that does not support `poll`.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

pub(crate) fn read_events(mut deliver: impl FnMut(InputEvent) -> bool) -> io::Result<()> {
    // xterm may draw garbage for lines in double size, so `DoubleLines` is dropped. The decoder does that if xterm
    // replies with its name, but before patch 354 only this variable identifies it.
    let is_xterm = std::env::var_os("XTERM_VERSION").is_some();
    let mut deliver = |event: InputEvent| (is_xterm && event == InputEvent::DoubleLines) || deliver(event);
    let mut decoder = Decoder::default();
    let mut bytes = [0; 1024];
    loop {
        let keep_reading = match read(decoder.timeout(), &mut bytes)? {
            None => decoder.time_out().is_none_or(&mut deliver),
            Some(count) => bytes[..count].iter().filter_map(|byte| decoder.byte(*byte)).all(&mut deliver),
        };
        if !keep_reading {
            return Ok(());
        }
    }
}

/// Waits up to `limit` for input. Returns the number of bytes read, or `None` on timeout.
fn read(limit: Option<Duration>, bytes: &mut [u8]) -> io::Result<Option<usize>> {
    let input = stdin();
    let output = stdout();
    let mut terminals = [PollFd::new(&input, PollFlags::IN), PollFd::new(&output, PollFlags::empty())];
    let until = limit.and_then(|limit| Timespec::try_from(limit).ok());
    match poll(&mut terminals, until.as_ref()) {
        Ok(0) => return Ok(None),
        Err(Errno::INTR) => return Ok(Some(0)),
        ready => _ = ready?,
    }
    let has = |flags| terminals.iter().any(|fd| fd.revents().intersects(flags));
    if has(PollFlags::HUP | PollFlags::ERR) {
        return Err(Errno::IO.into());
    }
    if has(PollFlags::NVAL) && !wait_without_poll(limit)? {
        return Ok(None);
    }
    match rustix::io::read(input, bytes) {
        // An earlier program may have left the terminal in non-blocking mode.
        Err(Errno::INTR | Errno::AGAIN) => Ok(Some(0)),
        // If the shell was killed, the terminal still exists but reads never succeed again.
        Ok(0) => Err(Errno::IO.into()),
        count => Ok(Some(count?)),
    }
}

/// Checks for input at intervals, because `poll` on macOS rejects `/dev/tty`.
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
