//! Sets up the terminal, draws frames on it and restores it.
//!
//! Every exit path (the event loop, a panic, the signal thread) calls [`restore`]. A lock ensures that it runs once.
//!
//! A frame may have one line in *double size*, such as a headline. That line takes two rows. The code stores the number
//! of the upper row, and calls it the *doubled row*. The terminal keeps both rows at that size until they are reset.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::time::Duration;
use std::{io, panic, process, thread};

use crossterm::cursor::{Hide, Show};
use crossterm::event::{DisableBracketedPaste, EnableBracketedPaste};
use crossterm::queue;
use crossterm::style::{Attribute, Print, SetAttribute};
use crossterm::terminal::{BeginSynchronizedUpdate, EndSynchronizedUpdate, EnterAlternateScreen, LeaveAlternateScreen};
use parking_lot::Mutex;
use ratatui::Frame;
use ratatui::layout::Size;
use retryscope_platform::input::queries;
use retryscope_platform::terminal as system;
use retryscope_platform::terminal::write_all;

use super::double_lines;
use crate::widgets::picture::Canvas;

/// The largest area that is drawn, in cells. A terminal may claim 65535 × 65535, which would be 4 billion
/// cells in each of two buffers. Beyond this size the rest of the screen stays empty.
const SIZE_MAX: Size = Size::new(500, 200);

/// The size assumed if the terminal reports 0 × 0, as serial lines and containers do.
const SIZE_UNKNOWN: Size = Size::new(80, 24);

/// The standard library's exit status for a panic.
const EXIT_PANIC: i32 = 101;

/// Whether the terminal is in raw mode on the alternate screen.
static ACTIVE: Mutex<bool> = Mutex::new(false);

/// The upper row of the line that the terminal draws in double size, if there is one.
static DOUBLED_ROW: Mutex<Option<u16>> = Mutex::new(None);

/// Set during a forced exit, to stop writing the current frame.
static ABORT_FRAME: AtomicBool = AtomicBool::new(false);

/// Bytes per write. Smaller than the terminal's buffer, which leaves room for the restore sequence.
const CHUNK_BYTES: usize = 1_024;

/// Restores the terminal. Safe to call more than once. Errors are ignored, because there is nowhere to report them.
pub(crate) fn restore() {
    let mut active = ACTIVE.lock();
    if !*active {
        return;
    }
    *active = false;
    let _ = system::leave_raw_mode();

    // On a terminal without an alternate screen, the shell would inherit the line in double size.
    let reset_size_sequence = DOUBLED_ROW.lock().take().map(double_lines::reset_and_clear).unwrap_or_default();
    let mut bytes = Vec::new();
    // A frame may have been cut short, so end its synchronized update and reset its colours.
    let _ = queue!(
        bytes,
        EndSynchronizedUpdate,
        SetAttribute(Attribute::Reset),
        Print(reset_size_sequence),
        DisableBracketedPaste,
        LeaveAlternateScreen,
        Show
    );
    let _ = write_all(&bytes);
}

/// Restores the terminal, waiting at most `limit`, because writes block if the terminal is not being read.
///
/// Unread output is discarded first. That makes room, and drops any partial escape sequence that would corrupt later
/// output.
pub(crate) fn restore_within(limit: Duration) {
    ABORT_FRAME.store(true, Ordering::SeqCst);
    system::discard_output();
    let (done, wait) = mpsc::channel();
    let started = thread::Builder::new().spawn(move || {
        restore();
        let _ = done.send(());
    });
    if started.is_ok() {
        let _ = wait.recv_timeout(limit);
    }
}

thread_local! {
    /// Whether this thread is inside [`contain_panic`].
    static IS_CATCHING_PANICS: Cell<bool> = const { Cell::new(false) };
}

/// Runs `work`, and returns the message if it panics. Such a panic leaves the terminal and the process alone.
///
/// The caller must discard whatever `work` was changing.
pub fn contain_panic<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    let was_catching = IS_CATCHING_PANICS.replace(true);
    let result = panic::catch_unwind(panic::AssertUnwindSafe(work));
    IS_CATCHING_PANICS.set(was_catching);
    result.map_err(|payload| {
        let formatted = payload.downcast_ref::<String>().map(String::as_str);
        formatted.or(payload.downcast_ref::<&str>().copied()).unwrap_or("a panic without a message").to_owned()
    })
}

/// Installs a panic hook that restores the terminal before the message is printed.
///
/// The calling thread unwinds as usual. A panic in another thread exits the process, which could otherwise wait for
/// that thread forever.
pub(crate) fn restore_on_panic() {
    let default_hook = panic::take_hook();
    let main_thread = thread::current().id();
    panic::set_hook(Box::new(move |info| {
        if IS_CATCHING_PANICS.get() {
            return;
        }
        restore();
        default_hook(info);
        if thread::current().id() != main_thread {
            process::exit(EXIT_PANIC);
        }
    }));
}

/// The terminal's current size in cells, capped at [`SIZE_MAX`].
pub(crate) fn size() -> io::Result<Size> {
    Ok(match system::size()? {
        (0, 0) => SIZE_UNKNOWN,
        (columns, rows) => Size::new(columns.min(SIZE_MAX.width), rows.min(SIZE_MAX.height)),
    })
}

/// The terminal while the TUI uses it. Dropping it restores the terminal.
#[derive(Default)]
pub(crate) struct Screen {
    /// The previous frame, or `None` if the terminal's contents are unknown.
    canvas: Option<Canvas>,
    /// Whether the next frame writes every cell, and not only the changed ones.
    overwrites_next_frame: bool,
    captures_mouse: bool,
}

impl Screen {
    /// Sets up the terminal, and restores it if that fails.
    pub(crate) fn open() -> io::Result<Self> {
        let mut screen = Self::default();
        screen.activate()?;
        // Ask for the background colour and similar traits. The event loop gets the replies as input.
        write_all(queries().as_bytes())?;
        Ok(screen)
    }

    /// Enables raw mode, the alternate screen and bracketed paste, and hides the cursor. Also called on resume, since
    /// the shell may have changed those.
    pub(crate) fn activate(&mut self) -> io::Result<()> {
        self.erase_on_next_frame();
        self.captures_mouse = false;
        let mut active = ACTIVE.lock();
        if *active {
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
        write_all(&bytes)
    }

    /// Turns mouse capture on or off. Does nothing while the terminal is restored.
    pub(crate) fn capture_mouse(&mut self, enabled: bool) -> io::Result<()> {
        if enabled != self.captures_mouse && *ACTIVE.lock() {
            system::capture_mouse(enabled)?;
            self.captures_mouse = enabled;
        }
        Ok(())
    }

    /// Makes the next frame erase the screen and draw everything.
    pub(crate) fn erase_on_next_frame(&mut self) {
        self.canvas = None;
    }

    /// Makes the next frame write every cell. That removes stray output too, without the flicker of an erased screen.
    pub(crate) const fn overwrite_on_next_frame(&mut self) {
        self.overwrites_next_frame = true;
    }

    /// Writes the changed cells as one synchronized update. Does nothing while the terminal is restored.
    ///
    /// `paint` draws the frame, and returns its doubled row if it has one.
    pub(crate) fn draw(&mut self, size: Size, paint: impl Fn(&mut Frame<'_>) -> Option<u16>) -> io::Result<()> {
        if !*ACTIVE.lock() {
            return Ok(());
        }

        let size = (size.width, size.height);
        let previous = self.canvas.take().filter(|canvas| canvas.size() == size);
        let is_new_canvas = previous.is_none();
        let canvas = self.canvas.insert(previous.unwrap_or_else(|| Canvas::new(size)));

        let doubled_before = *DOUBLED_ROW.lock();
        let mut doubled_row = None;
        let changes = canvas.update(|frame| {
            if !frame.area().is_empty() {
                doubled_row = paint(frame);
            }
        });

        let text = if is_new_canvas {
            // The first changes of a canvas erase the screen and draw everything.
            with_row_sizes(changes, doubled_before, doubled_row)
        } else if doubled_row != doubled_before {
            // A row that changes its size may lose its text, so reset the old doubled row, write every cell in normal
            // size, and only then double the new row.
            let no_doubled_row = None;
            with_row_sizes(canvas.escapes_for_full_redraw(no_doubled_row), doubled_before, doubled_row)
        } else if self.overwrites_next_frame {
            canvas.escapes_for_full_redraw(doubled_row)
        } else {
            changes
        };
        self.overwrites_next_frame = false;
        if text.is_empty() {
            return Ok(());
        }

        // If a forced exit cuts the frame short, a row that it should have reset may still be doubled. So `restore`
        // must know about that row until the whole frame is written.
        *DOUBLED_ROW.lock() = doubled_row.or(doubled_before);
        write_until_aborted(&text)?;
        if !ABORT_FRAME.load(Ordering::SeqCst) {
            *DOUBLED_ROW.lock() = doubled_row;
        }
        Ok(())
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        restore();
    }
}

/// Adds the escape sequences that reset the old doubled row before a frame's `text`, and double the new row after it.
fn with_row_sizes(mut text: String, old_doubled_row: Option<u16>, new_doubled_row: Option<u16>) -> String {
    if !text.is_empty() {
        text.insert_str(0, &old_doubled_row.map(double_lines::reset).unwrap_or_default());
        text += &new_doubled_row.map(double_lines::set).unwrap_or_default();
    }
    text
}

/// Writes a frame as one synchronized update, in chunks so that a forced exit can stop it.
fn write_until_aborted(text: &str) -> io::Result<()> {
    let mut bytes = Vec::new();
    queue!(bytes, BeginSynchronizedUpdate, Print(text), EndSynchronizedUpdate)?;
    for chunk in bytes.chunks(CHUNK_BYTES) {
        if ABORT_FRAME.load(Ordering::SeqCst) {
            break;
        }
        write_all(chunk)?;
    }
    Ok(())
}
