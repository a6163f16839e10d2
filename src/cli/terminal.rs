//! The terminal as the commands that draw on it share it.

use std::cell::LazyCell;
use std::ffi::OsString;
use std::io::{IsTerminal, stdin, stdout};

use super::output::Failure;
use super::values::LookOptions;
use super::{export, kept, progress};
use crate::tui::advising::Advising;
use crate::tui::app::{App, Save, Screen};
use crate::tui::challenges::Challenges;
use crate::tui::runtime::Runtime;
use crate::tui::theme::{Look, Theme};
use crate::tui::{self, Program};

/// The program with its save outside: to export the open run.
pub(super) fn exporting(mut app: App) -> Runtime {
    // Whoever begins with the challenges has brought them.
    if app.screen != Screen::Challenges {
        app.analysis.challenges = LazyCell::new(|| Challenges::new(Vec::new(), kept::progress()));
    }
    Runtime::new(app, |app, save| match (save, app.edit()) {
        (Save::Progress, _) => kept::keep(&app.challenges().progress).map(|()| String::new()),
        (Save::Quiz, _) => kept::keep_quiz(app),
        (Save::Advice, _) => {
            app.advising().and_then(Advising::advice_to_save).map_or(Ok(String::new()), export::keep_advice)
        }
        (Save::Scenario, Some(edit)) => export::keep_scenario(edit.scenario()),
        (Save::Page | Save::Scenario, _) => export::keep(app.trace(), app.look.ascii),
    })
}

/// Runs a program on the terminal; gives the exit status.
pub(super) fn run(mut program: impl Program) -> Result<u8, Failure> {
    progress::share(None).map_err(Failure::Screen)?;
    tui::run(&mut program).map_err(|error| Failure::Screen(error.to_string()))
}

pub(super) fn look(options: &LookOptions) -> Look {
    let theme = options.theme.unwrap_or(if no_color() { Theme::Mono } else { Theme::Default });
    // The letters of the Linux console have room for 512 signs, and half of ours are not among them.
    Look { theme, ascii: options.ascii || term() == "linux", ..Look::default() }
}

fn term() -> OsString {
    std::env::var_os("TERM").unwrap_or_default()
}

pub(super) fn no_color() -> bool {
    std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty())
}

pub(super) fn on_a_terminal() -> bool {
    term() != "dumb" && stdin().is_terminal() && stdout().is_terminal()
}
