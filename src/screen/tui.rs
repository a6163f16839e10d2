//! The terminal program: the loop between a [`Program`] and the terminal that it borrows.
//!
//! Only this file knows the wall clock, and only `terminal.rs` and `input.rs` touch the terminal.

pub mod advising;
pub mod app;
pub mod ballot;
pub mod cases;
pub mod challenges;
pub mod choice;
pub mod clock;
pub mod compare;
mod decode;
pub mod edit;
pub mod grid;
mod input;
pub mod keys;
pub mod lesson;
pub mod live;
pub mod maps;
pub mod notes_view;
pub mod picture;
pub mod presenter;
pub mod runtime;
mod terminal;
pub mod theme;
pub mod view;
pub mod what_if;
pub mod why;

use std::fmt;
use std::io;
use std::thread;
use std::time::{Duration, Instant};

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::Frame;
use ratatui::layout::Size;
use rustix::process::{Signal, getpgrp, getppid, getsid, kill_current_process_group};
use signal_hook::consts::{SIGHUP, SIGTSTP};
use signal_hook::low_level::emulate_default_handler;

use decode::Told;
use input::{Inbox, Message};
use terminal::Screen;
use theme::Look;

use crate::model::text;

/// The shortest wait for something that moves by itself: at most a hundred frames a second.
const WAKE_MIN: Duration = Duration::from_millis(10);

/// How late a turn of the loop may be and still count in full. What holds it up for longer, a stop or a
/// terminal that stalls, must not make the picture leap.
const LATE_MAX: Duration = Duration::from_millis(500);

/// What the loop needs of a terminal program.
pub trait Program {
    /// Paints the state. Drawing never changes it. Not called while the terminal has no cells at all.
    fn draw(&self, frame: &mut Frame<'_>);

    /// A key was pressed or repeats. Releases and pasted text never get here. Gives what is wanted of the loop.
    fn key(&mut self, key: KeyEvent) -> ControlFlow;

    /// Text was pasted, of any kind and length. It is no keys: a `q` in it does not quit.
    fn paste(&mut self, _text: &str) {}

    /// What it looks like, to be fitted to what the terminal tells of itself.
    fn look(&mut self) -> &mut Look;

    /// The terminal has this size, in cells, capped at what is drawn. Told once at the start, and when it changes.
    fn resized(&mut self, _size: Size) {}

    /// Wall time has passed while [`Program::wake`] gave a time: at most that time and half a second, however
    /// long the program was stopped.
    fn advance(&mut self, elapsed: Duration);

    /// How long until something moves by itself; at least 10 ms are waited. `None` while nothing does: the
    /// loop then sleeps until something happens.
    fn wake(&self) -> Option<Duration>;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ControlFlow {
    Continue,
    /// To end with this exit status.
    Quit(u8),
    /// To stop until the shell continues it, as Ctrl-Z does everywhere.
    Suspend,
}

#[derive(Debug)]
pub struct Error(&'static str, io::Error);

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(what, cause) = self;
        write!(f, "{what}: {}.", text::cause(cause))
    }
}

/// How long a terminal may take to answer what it is asked at the start, as over `ssh`. Whoever quits sooner waits for so long:
/// else the answer would stand at the shell's prompt.
const ANSWERS_WITHIN: Duration = Duration::from_millis(300);

const START: &str = "The terminal program cannot start";
const TAKE: &str = "The terminal cannot be used";
const WRITE: &str = "The terminal cannot be written to";

fn cannot(what: &'static str) -> impl Fn(io::Error) -> Error {
    move |cause| Error(what, cause)
}

/// Runs a program on the terminal until it wants to end or a signal ends it, and gives the exit status that says so. On
/// return the terminal is given back.
///
/// To be called once, from the main thread, as the last thing that the process does: signals stay received after it, and
/// each that ends programs ends this one. A terminal that vanished is no error but a hangup. Where the program panics, the
/// terminal is given back before the message is printed.
pub fn run(program: &mut impl Program) -> Result<u8, Error> {
    let inbox = Inbox::open().map_err(cannot(START))?;
    terminal::restore_on_panic();
    let taken = Screen::take().and_then(|screen| inbox.read_keys().map(|()| screen));
    let asked = Instant::now();
    let ended = taken.map_err(cannot(TAKE)).and_then(|mut screen| {
        let status = step(program, &mut screen, &inbox)?;
        thread::sleep(ANSWERS_WITHIN.saturating_sub(asked.elapsed()));
        Ok(status)
    });
    match ended {
        Err(Error(_, cause)) if terminal::is_gone(&cause) => Ok(status_after(SIGHUP)),
        ended => ended,
    }
}

fn status_after(signal: i32) -> u8 {
    u8::try_from(128 + signal).unwrap_or(u8::MAX)
}

/// The loop: draw, wait, tell the program what happened.
fn step(program: &mut impl Program, screen: &mut Screen, inbox: &Inbox) -> Result<u8, Error> {
    // When the program last heard how much time has passed, while something moves by itself.
    let mut since: Option<Instant> = None;
    let mut told = None;
    loop {
        let size = terminal::size().map_err(cannot(WRITE))?;
        if told.replace(size) != Some(size) {
            program.resized(size);
        }
        screen.draw(size, |frame| program.draw(frame)).map_err(cannot(WRITE))?;
        let wake = program.wake().map(|wake| wake.max(WAKE_MIN));
        since = wake.and(since.or_else(|| Some(Instant::now())));
        let messages = inbox.wait(wake);
        if let (Some(wake), Some(last)) = (wake, since) {
            let now = Instant::now();
            program.advance((now - last).min(wake + LATE_MAX));
            since = Some(now);
        }
        for message in messages {
            if let Some(status) = handle(message, program, screen)? {
                return Ok(status);
            }
        }
    }
}

/// Whether no shell is above us that could continue what was stopped: in a window that was opened for this program alone, or
/// over `ssh`. The system itself then leaves a program that knows nothing of stops running (POSIX, orphaned process group).
fn is_alone() -> bool {
    let session = getsid(None).ok();
    let of_parent = getppid().and_then(|parent| getsid(Some(parent)).ok());
    Some(getpgrp()) == session || of_parent != session
}

/// Passes one message on. Gives the exit status where it is the last.
fn handle(message: Message, program: &mut impl Program, screen: &mut Screen) -> Result<Option<u8>, Error> {
    match message {
        Message::Told(Told::Key(key)) => {
            panic_or_hang_if_told(key);
            match program.key(key) {
                ControlFlow::Continue => {}
                ControlFlow::Quit(status) => return Ok(Some(status)),
                ControlFlow::Suspend if is_alone() => {}
                ControlFlow::Suspend => {
                    // The terminal is given back first: a shell above takes it as soon as its child has stopped. The
                    // whole group is told, as the terminal itself would, so that a wrapper script stops with us.
                    // We hear of it as well, and stop then.
                    terminal::restore();
                    kill_current_process_group(Signal::TSTP).map_err(|error| Error(START, error.into()))?;
                }
            }
        }
        Message::Told(Told::Pasted(text)) => program.paste(&text),
        Message::Told(Told::Light) => program.look().on_light = true,
        Message::Told(Told::Ascii) => {
            program.look().ascii = true;
            // Taken for other signs, those of the frame before may have told the terminal anything.
            screen.retake().map_err(cannot(TAKE))?;
        }
        Message::Resized => screen.repaint(),
        Message::Stop if is_alone() => {}
        Message::Stop => {
            terminal::restore();
            // Returns when somebody continues us, which comes as a message of its own.
            emulate_default_handler(SIGTSTP).map_err(cannot(START))?;
        }
        Message::Continued => screen.retake().map_err(cannot(TAKE))?,
        Message::End(signal) => return Ok(Some(status_after(signal))),
        Message::Unreadable(cause) => return Err(Error("Keys cannot be read from the terminal", cause)),
    }
    Ok(None)
}

/// Makes a fault that is not supposed to exist, so that `tests/terminal.rs` can show that the terminal survives
/// it: in debug builds, with `RETRYSCOPE_FAULT` set to `panic` or `hang`, the key `!` does just that.
fn panic_or_hang_if_told(key: KeyEvent) {
    if !cfg!(debug_assertions) || key.code != KeyCode::Char('!') {
        return;
    }
    match std::env::var("RETRYSCOPE_FAULT").as_deref() {
        Ok("panic") => panic!("RETRYSCOPE_FAULT asks for a panic"),
        Ok("hang") => loop {
            std::hint::spin_loop();
        },
        _ => {}
    }
}
