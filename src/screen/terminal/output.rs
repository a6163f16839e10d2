//! Takes over the terminal, and gives it back in a usable state, even in the middle of a frame.
//!
//! The usual order is [`activate`], [`write_frame`] for each frame, and [`restore`]. A panic or the signal thread may
//! also restore the terminal at any time, so its state is in statics.
//!
//! For example, a signal arrives while a frame is stuck, because nothing reads the terminal. The signal thread then
//! [abandons the terminal](super::writer), which drops the rest of that frame, and [`force_restore`] gives it back.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;
use std::{io, thread};

use crossterm::cursor::{Hide, Show};
use crossterm::event::{DisableBracketedPaste, EnableBracketedPaste};
use crossterm::queue;
use crossterm::style::{Attribute, Print, SetAttribute};
use crossterm::terminal::{BeginSynchronizedUpdate, EndSynchronizedUpdate, EnterAlternateScreen, LeaveAlternateScreen};
use parking_lot::Mutex;
use retryscope_platform::terminal as system;
use retryscope_platform::terminal::write_all;

use super::double_lines::{self, DoubledRow};
use super::writer::{abandon_terminal, is_terminal_abandoned};

/// Whether the terminal is in raw mode on the alternate screen.
static ACTIVE: Mutex<bool> = Mutex::new(false);

/// A frame may have one line in double size, such as a headline. This is the upper of its two rows.
static DOUBLED_ROW: Mutex<Option<u16>> = Mutex::new(None);

/// How long [`force_restore`] waits for a terminal that is not being read.
const RESTORE_TIMEOUT: Duration = Duration::from_millis(200);

/// Bytes per write. Smaller than the terminal's buffer, which leaves room for the restore sequence.
const CHUNK_BYTES: usize = 1_024;

// On the alternate screen, xterm's mode 1007 turns one notch of the mouse wheel into several arrow keys, which would
// turn several pages.
const SAVE_WHEEL_MODE: &str = "\x1b[?1007s";
const DISABLE_WHEEL_ARROWS: &str = "\x1b[?1007l";
/// A terminal that cannot restore a saved mode is left with the usual setting, which is on.
const RESTORE_WHEEL_MODE: &str = "\x1b[?1007h\x1b[?1007r";

/// Enables raw mode, the alternate screen and bracketed paste, and hides the cursor.
pub(super) fn activate() -> io::Result<()> {
    let mut active = ACTIVE.lock();
    let was_active = *active;
    if was_active {
        // crossterm skips entering raw mode if it believes that the mode is still on, so leave the mode first.
        system::leave_raw_mode()?;
    }
    // Enter raw mode before writing. The OS stops a background process here (SIGTTOU), so that it never draws over
    // the shell.
    system::enter_raw_mode()?;
    *active = true;
    drop(active);

    let mut bytes = Vec::new();
    queue!(bytes, EnterAlternateScreen, EnableBracketedPaste, Hide)?;
    if !was_active {
        queue!(bytes, Print(SAVE_WHEEL_MODE))?;
    }
    queue!(bytes, Print(DISABLE_WHEEL_ARROWS))?;
    write_all(&bytes)
}

pub(super) fn is_active() -> bool {
    // A write that has been abandoned may hold the lock for ever.
    !is_terminal_abandoned() && *ACTIVE.lock()
}

pub(super) fn doubled_row() -> Option<u16> {
    *DOUBLED_ROW.lock()
}

/// Writes a frame as one synchronized update, in chunks so that a forced exit can stop it.
pub(super) fn write_frame(text: &str, doubled_row: DoubledRow) -> io::Result<()> {
    // If the frame is cut short, either its new row or the previous frame's may be in double size. It is enough for
    // `restore` to know one of them, because it then also clears the screen, which resets the other.
    *DOUBLED_ROW.lock() = doubled_row.new.or(doubled_row.old);

    let mut bytes = Vec::new();
    queue!(bytes, BeginSynchronizedUpdate, Print(text), EndSynchronizedUpdate)?;
    for chunk in bytes.chunks(CHUNK_BYTES) {
        if is_terminal_abandoned() {
            break;
        }
        write_all(chunk)?;
    }

    if !is_terminal_abandoned() {
        *DOUBLED_ROW.lock() = doubled_row.new;
    }
    Ok(())
}

/// Restores the terminal. Safe to call more than once. Errors are ignored, because there is nowhere to report them.
pub(crate) fn restore() {
    let mut active = ACTIVE.lock();
    if !*active {
        return;
    }
    *active = false;
    let _ = system::leave_raw_mode();

    // On a terminal without an alternate screen, the shell would inherit the line in double size.
    let reset_size_sequence = DOUBLED_ROW.lock().take().map_or_default(double_lines::reset_and_clear);
    let mut bytes = Vec::new();
    // A frame may have been cut short, so end its synchronized update and reset its colours.
    let _ = queue!(
        bytes,
        EndSynchronizedUpdate,
        SetAttribute(Attribute::Reset),
        Print(reset_size_sequence),
        Print(RESTORE_WHEEL_MODE),
        DisableBracketedPaste,
        LeaveAlternateScreen,
        Show
    );
    let _ = write_all(&bytes);
}

/// Restores the terminal. Writes block if the terminal is not being read, and this then waits at most [`RESTORE_TIMEOUT`].
///
/// Unread output is discarded first. That makes room, and drops any partial escape sequence that would corrupt later
/// output.
pub(crate) fn force_restore() {
    abandon_terminal();
    system::discard_output();
    let (done, wait) = mpsc::channel();
    let started = thread::Builder::new().spawn(move || {
        restore();
        let _ = done.send(());
    });
    // On a busy machine, the thread may need longer although nothing blocks it.
    let is_unfinished = || wait.recv_timeout(RESTORE_TIMEOUT) == Err(RecvTimeoutError::Timeout);
    while started.is_ok() && is_unfinished() && !system::may_block_output() {}
}
