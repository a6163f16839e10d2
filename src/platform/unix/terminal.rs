//! Terminal size, output and modes.

use std::fs::File;
use std::io;
use std::os::fd::AsFd as _;
use std::os::unix::fs::FileTypeExt as _;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{Errno, retry_on_intr};
use rustix::stdio::{dup2_stdin, stdout};
use rustix::termios::{QueueSelector, tcflush, tcgetwinsize};

/// Makes the controlling terminal the standard input, and returns the former one. `None` if there is no such terminal.
pub fn replace_standard_input() -> Option<File> {
    let terminal = File::open("/dev/tty").ok()?;
    let former = io::stdin().as_fd().try_clone_to_owned().ok()?;
    dup2_stdin(terminal).ok()?;
    Some(former.into())
}

/// Switches to raw mode.
pub fn enter_raw_mode() -> io::Result<()> {
    crossterm::terminal::enable_raw_mode()
}

/// Leaves raw mode and stops mouse reports.
pub fn leave_raw_mode() -> io::Result<()> {
    // The mode comes first, because a write blocks if the terminal is not being read.
    crossterm::terminal::disable_raw_mode().and(capture_mouse(false))
}

/// Turns reports of mouse buttons on or off. Motion is not reported, so an idle program stays asleep.
pub fn capture_mouse(enabled: bool) -> io::Result<()> {
    // Mode 1000 reports the buttons, and mode 1006 selects the SGR format for those reports.
    write_all(if enabled { b"\x1b[?1000h\x1b[?1006h" } else { b"\x1b[?1006l\x1b[?1000l" })
}

/// Whether standard output is a pipe, whose reader may decode it with a code page, and so garble UTF-8.
///
/// Through WSL, SSH or Docker, the reader may be Windows PowerShell 5.1, which does that for `> file`.
pub fn may_recode_output() -> bool {
    let output = io::stdout().as_fd().try_clone_to_owned().and_then(|output| File::from(output).metadata());
    output.is_ok_and(|output| output.file_type().is_fifo() || output.file_type().is_socket())
}

/// Whether this is the Linux console, whose fonts have at most 512 glyphs.
pub fn has_limited_font() -> bool {
    std::env::var_os("TERM").is_some_and(|term| term == "linux")
}

/// The size as columns and rows.
pub fn size() -> io::Result<(u16, u16)> {
    let size = tcgetwinsize(stdout())?;
    Ok((size.ws_col, size.ws_row))
}

/// Whether a write may block, because the terminal has stopped reading. That is assumed if the system cannot tell.
pub fn may_block_output() -> bool {
    let output = stdout();
    let mut terminal = [PollFd::new(&output, PollFlags::OUT)];
    // A write to a closed terminal fails at once.
    let returns_at_once = PollFlags::OUT | PollFlags::HUP | PollFlags::ERR;
    poll(&mut terminal, Some(&Timespec::default())).is_err() || !terminal[0].revents().intersects(returns_at_once)
}

/// Discards output that the terminal has not read yet.
pub fn discard_output() {
    _ = tcflush(stdout(), QueueSelector::OFlush);
}

/// Writes to the terminal without the lock of [`io::stdout`], so that a blocked thread cannot stop another from
/// restoring the terminal.
pub fn write_all(mut bytes: &[u8]) -> io::Result<()> {
    while !bytes.is_empty() {
        match rustix::io::write(stdout(), bytes) {
            Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
            Ok(written) => bytes = &bytes[written..],
            Err(Errno::INTR) => {}
            // An earlier program may have left the terminal in non-blocking mode.
            Err(Errno::AGAIN) => _ = retry_on_intr(|| poll(&mut [PollFd::new(&stdout(), PollFlags::OUT)], None))?,
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

/// Whether an I/O error means that the terminal was closed.
pub fn is_closed(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::IO | Errno::PIPE | Errno::NXIO))
}
