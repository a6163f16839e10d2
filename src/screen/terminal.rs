//! Connects a [`Program`] to the terminal: sets the terminal up, runs the event loop and restores the terminal.
//!
//! Only this module and its folder touch the terminal, files, threads and the wall clock. `clippy.toml` bans them
//! elsewhere.
//!
//! At start-up, *queries* ask the terminal whether its background is light, whether it is limited to ASCII, and whether
//! it can draw a line in double size. The replies arrive later as input, and the event loop passes them on.
//!
//! Start reading at [`run`], and then `event_loop.rs`. `runtime.rs` connects the app to its files.

mod double_lines;
mod event_loop;
pub mod findings;
pub(crate) mod input;
pub mod notes_files;
pub mod notes_window;
mod output;
pub mod panics;
pub mod runtime;
mod screen;
mod threads;
mod writer;

use std::time::{Duration, Instant};
use std::{fmt, io, thread};

use crossterm::event::KeyEvent;
use event_loop::event_loop;
use input::Inbox;
use ratatui::Frame;
use ratatui::layout::{Position, Size};
use retryscope_core::model::text;
use retryscope_platform::SIGHUP;
use retryscope_platform::terminal::is_closed;
use screen::Screen;

use crate::keys::ControlFlow;
use crate::lesson::state::Page;
use crate::theme::Appearance;

/// A full-screen program that the event loop drives.
pub trait Program {
    /// Renders the current state. Not called while the terminal has zero size. If the frame has a line in double
    /// size, this returns the top row of that line.
    fn draw(&self, frame: &mut Frame<'_>) -> Option<u16>;

    /// Handles a key press or repeat. `repeated_after` is the time since the previous key, if that was the same one.
    fn key(&mut self, key: KeyEvent, repeated_after: Option<Duration>) -> ControlFlow;

    /// The lesson page on screen. Each new page is drawn in full, which repairs a terminal that was cleared.
    fn page(&self) -> Option<Page> {
        None
    }

    /// Called once the terminal has shown that it can draw a line in double size.
    fn enable_double_lines(&mut self) {}

    /// Handles a left click on a cell, counted from 0.
    fn click(&mut self, _at: Position) -> ControlFlow {
        ControlFlow::Continue
    }

    /// Whether to capture the mouse. While it is captured, most terminals need Shift to select text.
    fn wants_mouse(&self) -> bool {
        false
    }

    /// Handles pasted text, which is not treated as keys. On Windows, a single pasted character arrives as a key.
    fn paste(&mut self, _text: &str) {}

    /// The display settings, which the event loop adapts to the terminal's background and character support.
    fn appearance_mut(&mut self) -> &mut Appearance;

    /// Receives the drawable size in cells, at start-up and after each resize.
    fn resized(&mut self, _size: Size) {}

    /// Advances animations. After a stall, `elapsed` is capped at the duration that [`Program::wake`] last returned,
    /// plus half a second.
    fn advance(&mut self, elapsed: Duration);

    /// The time until the next animation step (at least 10 ms), or `None` to sleep until there is input.
    fn wake(&self) -> Option<Duration>;

    /// Saves any work. Called when the event loop has ended for any reason, before the terminal is restored.
    fn finish(&mut self) {}
}

/// Whether the terminal's background may change the theme that a program starts with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ThemeChoice {
    /// The user named the theme.
    Fixed,
    /// The dark theme becomes the light one if the terminal reports a light background.
    Automatic,
}

/// A failure of the terminal: what could not be done, and its cause.
#[derive(Debug)]
pub struct Error(&'static str, io::Error);

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(problem, cause) = self;
        write!(f, "{problem}: {}.", text::cause(cause))
    }
}

impl std::error::Error for Error {}

/// How long the terminal may take to reply to the start-up queries. A program that quits sooner waits for the rest of
/// this time, or the reply would appear at the shell prompt.
const QUERY_TIMEOUT: Duration = Duration::from_millis(300);

const CANNOT_START: &str = "The TUI cannot start";
const CANNOT_SUSPEND: &str = "Cannot suspend the TUI";
const CANNOT_SET_UP: &str = "Cannot set up the terminal";
const CANNOT_WRITE: &str = "Cannot write to the terminal";

fn context(problem: &'static str) -> impl Fn(io::Error) -> Error {
    move |cause| Error(problem, cause)
}

/// Runs a program until it quits, and returns its exit status. `theme_choice` says what a light terminal does to the
/// theme.
pub fn run(program: &mut impl Program, theme_choice: ThemeChoice) -> Result<u8, Error> {
    let inbox = Inbox::open().map_err(context(CANNOT_START))?;
    panics::restore_on_panic();

    // `Screen::open` also sends the start-up queries.
    let opened = Screen::open().and_then(|screen| inbox.start_reading_input().map(|()| screen));
    let queried_at = Instant::now();
    // The closure drops `screen` when it returns, which restores the terminal.
    let result = opened.map_err(context(CANNOT_SET_UP)).and_then(|mut screen| {
        let result = event_loop(program, &mut screen, &inbox, theme_choice);
        program.finish();
        let status = result?;
        thread::sleep(QUERY_TIMEOUT.saturating_sub(queried_at.elapsed()));
        Ok(status)
    });

    match result {
        Err(Error(_, cause)) if is_closed(&cause) => Ok(exit_status_for_signal(SIGHUP)),
        result => result,
    }
}

fn exit_status_for_signal(signal: i32) -> u8 {
    // Shells report a process that a signal has ended as 128 plus the signal's number.
    u8::try_from(128 + signal).unwrap_or(u8::MAX)
}
