//! Borrowing the terminal: taking it, painting frames on it, and giving it back.
//!
//! The terminal belongs to the user's shell. Whatever ends this program (the loop, a panic, a thread that answers a
//! signal because the loop is stuck) gives it back through [`restore`], and one lock sees to it that this happens once.

use std::io;
use std::panic;
use std::process;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use crossterm::cursor::{Hide, Show};
use crossterm::event::{DisableBracketedPaste, EnableBracketedPaste};
use crossterm::queue;
use crossterm::style::{Attribute, Print, SetAttribute};
use crossterm::terminal::{
    BeginSynchronizedUpdate, EndSynchronizedUpdate, EnterAlternateScreen, LeaveAlternateScreen, disable_raw_mode,
    enable_raw_mode,
};
use parking_lot::Mutex;
use ratatui::Frame;
use ratatui::layout::Size;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::{Errno, retry_on_intr};
use rustix::stdio::stdout;
use rustix::termios::{QueueSelector, tcflush, tcgetwinsize};

use super::picture::Canvas;

/// The largest area that is drawn, in cells. A terminal may claim 65535 × 65535, which would be 4 billion
/// cells twice over; beyond this size the rest of the screen stays empty.
const SIZE_MAX: Size = Size::new(500, 200);

/// What is drawn where nobody set the size: a serial line or a container reports 0 × 0 and shows this much.
const SIZE_UNKNOWN: Size = Size::new(80, 24);

/// How the standard library ends a program whose main thread panicked; other threads end it alike.
const EXIT_PANIC: i32 = 101;

/// Whether the terminal is ours at this moment.
static TAKEN: Mutex<bool> = Mutex::new(false);

/// Whether the program ends over a frame that nobody reads: no more of it is written.
static CUT: AtomicBool = AtomicBool::new(false);

/// How much of a frame is written at once, in bytes: less than a terminal holds unread, so that what gives it back has room.
const PIECE: usize = 1_024;

/// What asks the terminal for its background, and how wide a sign is that ASCII has not: two columns where it is taken for two
/// signs, in a terminal without UTF-8, or is painted wide, as for languages of East Asia. The first frame goes over it.
const ASK: &str = "\u{1b}]11;?\u{1b}\\\r\u{b7}\u{1b}[6n";

/// Gives the terminal back as it was. Does nothing where it is not taken, so every way out may call it.
///
/// Failing is not reported: there is no better place to report it to than the terminal that just failed.
pub(super) fn restore() {
    let mut taken = TAKEN.lock();
    if !*taken {
        return;
    }
    *taken = false;
    // First, because it works even where nobody reads what is written.
    let _ = disable_raw_mode();
    let mut bytes = Vec::new();
    // A frame may have been cut short, hence the end of the update and of the attributes.
    let _ = queue!(
        bytes,
        EndSynchronizedUpdate,
        SetAttribute(Attribute::Reset),
        DisableBracketedPaste,
        LeaveAlternateScreen,
        Show
    );
    let _ = write_all(&bytes);
}

/// Gives the terminal back, but waits no longer than `limit`: a terminal that nobody reads blocks every write.
///
/// What nobody has read by then is thrown away. It makes room for what gives the terminal back, and a frame
/// that was cut short in the middle of a control sequence would swallow the first words of whoever writes next.
pub(super) fn restore_within(limit: Duration) {
    CUT.store(true, Ordering::SeqCst);
    let _ = tcflush(stdout(), QueueSelector::OFlush);
    let (done, wait) = mpsc::channel();
    let started = thread::Builder::new().spawn(move || {
        restore();
        let _ = done.send(());
    });
    if started.is_ok() {
        let _ = wait.recv_timeout(limit);
    }
}

/// From now on a panic gives the terminal back before its message is printed, so that it can be read.
///
/// The calling thread then unwinds as usual. In any other thread a panic ends the program, which would
/// otherwise wait for ever for what that thread no longer says.
pub(super) fn restore_on_panic() {
    let usual = panic::take_hook();
    let main = thread::current().id();
    panic::set_hook(Box::new(move |info| {
        restore();
        usual(info);
        if thread::current().id() != main {
            process::exit(EXIT_PANIC);
        }
    }));
}

/// Writes all bytes to the terminal, past the lock and the buffer of [`io::stdout`]: a thread blocked in a
/// write must not keep another one from giving the terminal back.
fn write_all(mut bytes: &[u8]) -> io::Result<()> {
    while !bytes.is_empty() {
        match rustix::io::write(stdout(), bytes) {
            Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
            Ok(written) => bytes = &bytes[written..],
            Err(Errno::INTR) => {}
            // Some programs leave the terminal in non-blocking mode for whoever comes next.
            Err(Errno::AGAIN) => _ = retry_on_intr(|| poll(&mut [PollFd::new(&stdout(), PollFlags::OUT)], None))?,
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

/// Whether reading or writing failed because nobody is at the other end any more.
pub(super) fn is_gone(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::IO | Errno::PIPE | Errno::NXIO))
}

/// The size that the terminal has now, in cells, capped at what is drawn.
pub(super) fn size() -> io::Result<Size> {
    let size = tcgetwinsize(stdout())?;
    Ok(match (size.ws_col, size.ws_row) {
        (0, 0) => SIZE_UNKNOWN,
        (columns, rows) => Size::new(columns.min(SIZE_MAX.width), rows.min(SIZE_MAX.height)),
    })
}

/// The taken terminal, on which frames are drawn. Dropping it gives the terminal back.
#[derive(Default)]
pub(super) struct Screen {
    /// What it is painted on; none where the terminal may show anything.
    canvas: Option<Canvas>,
}

impl Screen {
    /// Takes the terminal; where that fails, it is given back.
    pub(super) fn take() -> io::Result<Self> {
        let mut screen = Self::default();
        screen.retake()?;
        write_all(ASK.as_bytes())?;
        Ok(screen)
    }

    /// Takes the terminal: raw mode, alternate screen, bracketed paste, no cursor. All of it is painted with the next frame.
    ///
    /// Taking it again after somebody else stopped us puts right whatever the shell did meanwhile.
    pub(super) fn retake(&mut self) -> io::Result<()> {
        self.repaint();
        let mut taken = TAKEN.lock();
        if *taken {
            disable_raw_mode()?;
        }
        // First, because a background process is stopped here, before it has drawn over the shell.
        enable_raw_mode()?;
        *taken = true;
        drop(taken);
        let mut bytes = Vec::new();
        queue!(bytes, EnterAlternateScreen, EnableBracketedPaste, Hide)?;
        write_all(&bytes)
    }

    /// Paints the whole screen with the next frame, since the terminal may show anything now.
    pub(super) fn repaint(&mut self) {
        self.canvas = None;
    }

    /// Draws one frame: what changed, as one synchronized update, and nothing where nothing did. Draws nothing while the
    /// terminal is given back.
    pub(super) fn draw(&mut self, size: Size, paint: impl FnOnce(&mut Frame<'_>)) -> io::Result<()> {
        if !*TAKEN.lock() {
            return Ok(());
        }
        let size = (size.width, size.height);
        let kept = self.canvas.take().filter(|canvas| canvas.size() == size);
        let canvas = self.canvas.insert(kept.unwrap_or_else(|| Canvas::new(size)));
        let update = canvas.update(|frame| {
            if !frame.area().is_empty() {
                paint(frame);
            }
        });
        if update.is_empty() {
            return Ok(());
        }
        let mut bytes = Vec::new();
        queue!(bytes, BeginSynchronizedUpdate, Print(update), EndSynchronizedUpdate)?;
        let mut pieces = bytes.chunks(PIECE).take_while(|_| !CUT.load(Ordering::SeqCst));
        pieces.try_for_each(write_all)
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        restore();
    }
}
