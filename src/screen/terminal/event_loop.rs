//! The event loop: draws a frame, waits for input or the next animation step, and passes it to the [`Program`].
//!
//! For example, the user presses a key that quits. The [`Inbox`] delivers an `InboxMessage::Key`, the program answers
//! `ControlFlow::Quit(0)`, and the loop returns the exit status 0.
//!
//! The inbox also delivers signals, and the terminal's replies to the [start-up queries](super).

use std::time::{Duration, Instant};

use crossterm::event::KeyCode;
use ratatui::layout::Position;
use retryscope_platform::input::InputEvent;
use retryscope_platform::{Signal, signals};

use super::input::{Inbox, InboxMessage};
use super::screen::{self, Screen};
use super::{
    CANNOT_SET_UP, CANNOT_SUSPEND, CANNOT_WRITE, Error, Program, ThemeChoice, context, exit_status_for_signal,
};
use crate::keys::ControlFlow;
use crate::theme::Theme;

/// The minimum time between animation frames.
const FRAME_INTERVAL_MIN: Duration = Duration::from_millis(10);

/// The most that a late frame catches up, so that an animation does not jump after a suspend or a stall.
const LATE_MAX: Duration = Duration::from_millis(500);

/// Draws, waits and dispatches messages until the program exits.
pub(super) fn event_loop(
    program: &mut impl Program,
    screen: &mut Screen,
    inbox: &Inbox,
    theme_choice: ThemeChoice,
) -> Result<u8, Error> {
    // The time of the last `advance`, while an animation is running.
    let mut last_advance: Option<Instant> = None;
    let mut last_size = None;
    let mut last_page = None;
    loop {
        let size = screen::size().map_err(context(CANNOT_WRITE))?;
        if last_size != Some(size) {
            last_size = Some(size);
            program.resized(size);
        }
        let page = program.page();
        if last_page != page {
            last_page = page;
            screen.overwrite_on_next_frame();
        }
        screen.capture_mouse(program.wants_mouse()).map_err(context(CANNOT_WRITE))?;
        screen.draw(size, |frame| program.draw(frame)).map_err(context(CANNOT_WRITE))?;

        let messages = if let Some(requested_interval) = program.wake() {
            let frame_interval = requested_interval.max(FRAME_INTERVAL_MIN);
            let start = last_advance.unwrap_or_else(Instant::now);
            // Drawing has used up part of the time until the next frame.
            let time_to_wait = frame_interval.saturating_sub(start.elapsed()).max(FRAME_INTERVAL_MIN);
            let messages = inbox.wait(Some(time_to_wait));

            let now = Instant::now();
            program.advance((now - start).min(frame_interval + LATE_MAX));
            last_advance = Some(now);
            messages
        } else {
            last_advance = None;
            inbox.wait(None)
        };

        for message in messages {
            if let Some(status) = handle(message, program, screen, theme_choice)? {
                return Ok(status);
            }
        }
    }
}

/// Handles one message. Returns the exit status if the program should exit.
fn handle(
    message: InboxMessage,
    program: &mut impl Program,
    screen: &mut Screen,
    theme_choice: ThemeChoice,
) -> Result<Option<u8>, Error> {
    match message {
        InboxMessage::Key { key, repeated_after } => {
            if key.code == KeyCode::Char('!') {
                inject_test_fault();
            }
            return apply_control_flow(program.key(key, repeated_after), screen);
        }
        InboxMessage::Input(InputEvent::Click { column, row }) => {
            return apply_control_flow(program.click(Position::new(column, row)), screen);
        }
        InboxMessage::Input(InputEvent::Pasted(text)) => program.paste(&text),

        // The replies to the start-up queries.
        InboxMessage::Input(InputEvent::LightBackground) => {
            let appearance = program.appearance_mut();
            appearance.on_light = true;
            if theme_choice == ThemeChoice::Automatic && appearance.theme == Theme::Dark {
                appearance.theme = Theme::Light;
            }
        }
        InboxMessage::Input(InputEvent::AsciiOnly) => {
            program.appearance_mut().ascii = true;
            // The terminal may have read the previous frame's UTF-8 as control characters.
            screen.activate().map_err(context(CANNOT_SET_UP))?;
        }
        InboxMessage::Input(InputEvent::DoubleSizeLines) => program.enable_double_lines(),

        InboxMessage::Input(InputEvent::Resized) | InboxMessage::Signal(Signal::Resize) => screen.erase_on_next_frame(),
        InboxMessage::Signal(Signal::Suspend) if signals::has_job_control() => {
            screen.restore();
            signals::suspend().map_err(context(CANNOT_SUSPEND))?;
        }
        InboxMessage::Signal(Signal::Resume) => screen.activate().map_err(context(CANNOT_SET_UP))?,
        InboxMessage::Signal(Signal::Terminate(signal)) => return Ok(Some(exit_status_for_signal(signal))),
        InboxMessage::ReadError(cause) => return Err(Error("Cannot read from the terminal", cause)),
        InboxMessage::Input(_) | InboxMessage::Signal(_) => {}
    }
    Ok(None)
}

/// Carries out the program's request. Returns the exit status if it asked to quit.
fn apply_control_flow(flow: ControlFlow, screen: &Screen) -> Result<Option<u8>, Error> {
    match flow {
        ControlFlow::Quit(status) => return Ok(Some(status)),
        ControlFlow::Suspend if signals::has_job_control() => {
            // Restore first: the shell takes over the terminal as soon as its child stops.
            screen.restore();
            // This signals the whole process group, and comes back to this loop as `Signal::Suspend`.
            signals::request_suspend().map_err(context(CANNOT_SUSPEND))?;
        }
        ControlFlow::Continue | ControlFlow::Suspend => {}
    }
    Ok(None)
}

/// With debug assertions, panics or hangs if `RETRYSCOPE_FAULT` says so. Tests trigger this with the key `!`, and check
/// that the terminal is still restored. The value `contained` causes a panic that is caught, which must leave the
/// terminal as it is.
fn inject_test_fault() {
    if !cfg!(debug_assertions) {
        return;
    }
    match std::env::var("RETRYSCOPE_FAULT").as_deref() {
        Ok("panic") => panic!("RETRYSCOPE_FAULT asks for a panic"),
        Ok("contained") => _ = super::panics::contain_panic(|| panic!("RETRYSCOPE_FAULT asks for a panic")),
        Ok("hang") => loop {
            std::hint::spin_loop();
        },
        _ => {}
    }
}
