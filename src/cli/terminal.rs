//! Set-up shared by the commands that open the TUI.

use std::ffi::OsString;
use std::io::{IsTerminal, stdin, stdout};

use retryscope_platform::terminal::has_limited_font;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::screens::challenges::state::Challenges;
use retryscope_screen::screens::reply::SaveRequest;
use retryscope_screen::terminal::runtime::Runtime;
use retryscope_screen::terminal::{self, Program, ThemeChoice};
use retryscope_screen::theme::{Appearance, Theme};

use super::output::{EXIT_OK, Failure, print, warn};
use super::progress::{ONE_THREAD_PER_CORE, start_thread_pool};
use super::quiz_results::ResultsFiles;
use super::values::LookOptions;
use super::{challenge_progress, quick_save, quiz_results};

/// Connects the TUI to the file system, so that it can export runs and save progress.
pub(super) fn runtime_with_saving(mut app: App) -> Runtime {
    // An app that starts on the list of challenges already has them. Any other app loads the built-in challenges and
    // the saved progress on first use. `Challenges::new` uses the built-in ones if it is given an empty list.
    if app.drawn_screen() != Screen::Levels {
        app.load_challenges_with(|| Challenges::new(Vec::new(), challenge_progress::load_or_default()));
    }
    let mut results_files = ResultsFiles::default();
    Runtime::new(app, move |app, request| save(app, request, &mut results_files))
}

/// Writes the file that the TUI asks for. Returns a sentence for the screen, which is empty if there is nothing to say.
fn save(app: &App, request: SaveRequest, results_files: &mut ResultsFiles) -> Result<String, String> {
    let save_run_as_html = || quick_save::save_run(app.trace(), app.appearance().ascii);
    match request {
        SaveRequest::Progress => challenge_progress::save(&app.challenges().progress).map(|()| String::new()),
        SaveRequest::Quiz => quiz_results::save(app, results_files),
        SaveRequest::Page => save_run_as_html(),
        SaveRequest::Advice => match app.advice_to_save() {
            Some(advice) => quick_save::save_advice(&advice),
            None => Ok(String::new()),
        },
        // Only a game or the editor has a scenario to save. If neither is open, the run is saved instead.
        SaveRequest::Scenario => match app.scenario_to_save() {
            Some(spec) => quick_save::save_scenario(&spec),
            None => save_run_as_html(),
        },
    }
}

/// Runs a TUI and returns its exit status.
pub(super) fn run_tui(mut program: impl Program, options: &LookOptions) -> Result<u8, Failure> {
    prepare_and_run(options, |choice| terminal::run(&mut program, choice))
}

/// Like [`run_tui`], with the walkthrough's extras, such as large headlines and the report of a saved quiz.
pub(super) fn run_walkthrough(runtime: &mut Runtime, options: &LookOptions) -> Result<u8, Failure> {
    let status = prepare_and_run(options, |choice| runtime.run_walkthrough(choice));

    // Quitting saves an open quiz, so no screen may have named its file. The terminal may be gone by now, which must
    // not change the exit status.
    let app = runtime.app_mut();
    match app.result_of_save_at_exit() {
        Some(Ok(saved)) => _ = print(&format!("{saved}\n")),
        Some(Err(problem)) => {
            _ = print(&quiz_results::unsaved_text(app));
            if matches!(status, Ok(EXIT_OK)) {
                return Err(Failure::Input(problem.clone()));
            }
            // A signal keeps its own status.
            warn(problem);
        }
        None => {}
    }
    status
}

/// Starts the thread pool, and then calls `run`, telling it whether the theme may follow the terminal.
fn prepare_and_run(
    options: &LookOptions,
    run: impl FnOnce(ThemeChoice) -> Result<u8, terminal::Error>,
) -> Result<u8, Failure> {
    start_thread_pool(ONE_THREAD_PER_CORE).map_err(Failure::Screen)?;
    let choice = if options.theme.is_some() { ThemeChoice::Fixed } else { ThemeChoice::Automatic };
    run(choice).map_err(|error| Failure::Screen(error.to_string()))
}

pub(super) fn appearance(options: &LookOptions) -> Appearance {
    let theme = options.theme.unwrap_or_else(initial_theme);
    Appearance { theme, ascii: options.ascii || has_limited_font(), ..Appearance::default() }
}

/// The theme without `--theme`, until the terminal has reported its background.
fn initial_theme() -> Theme {
    if no_color() {
        Theme::Mono
    } else if has_few_colours(&term().to_string_lossy()) {
        // This theme uses the terminal's own palette.
        Theme::Default
    } else {
        Theme::Dark
    }
}

/// Whether `TERM` names a terminal with fewer than 256 colours. Plain `xterm` and `screen` do not count: Docker and
/// tmux set them in terminals that have 256.
fn has_few_colours(term: &str) -> bool {
    // For example, `vt100` has the family `vt`, and `xterm-16color` states its colours.
    let mut parts = term.split('-');
    let family = parts.next().unwrap_or_default().trim_end_matches(|c: char| c.is_ascii_digit());
    match parts.find(|part| part.ends_with("color")) {
        Some(colours) => colours != "256color",
        None => ["linux", "vt", "wsvt", "ansi", "cons", "sun"].contains(&family),
    }
}

fn term() -> OsString {
    std::env::var_os("TERM").unwrap_or_default()
}

fn no_color() -> bool {
    std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty())
}

pub(super) fn on_a_terminal() -> bool {
    term() != "dumb" && stdin().is_terminal() && stdout().is_terminal()
}

#[cfg(test)]
mod tests {
    use super::has_few_colours;

    #[test]
    fn the_name_of_a_terminal_tells_its_colours() {
        for term in ["linux", "vt100", "vt220", "ansi", "cons25", "xterm-16color", "xterm-color", "rxvt-88color"] {
            assert!(has_few_colours(term), "{term}");
        }
        // Windows sets no `TERM`.
        for term in ["", "xterm", "screen", "xterm-256color", "screen-256color-bce", "xterm-kitty", "vte", "alacritty"]
        {
            assert!(!has_few_colours(term), "{term}");
        }
    }
}
