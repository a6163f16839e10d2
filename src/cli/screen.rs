//! Opens the TUI. All input is validated before the terminal is set up.

use std::path::Path;

use super::challenge::{self, ChallengeOptions};
use super::import::{self, Import};
use super::input::Kind;
use super::output::{Failure, print};
use super::terminal::{exporting, look, on_a_terminal, run};
use super::values::{Format, LookOptions, SummaryFormat};
use super::{Screen, commands, input, room};
use crate::model::Scenario;
use crate::tui::app::App;
use crate::tui::grid::Sets;
use crate::tui::keys::Action;
use crate::tui::notes_view::{self, NotesView};
use crate::tui::presenter::{NotesFolder, Presenter};

/// Opens the selected run, or else the lesson. Without a terminal, prints the summary instead.
pub fn open(screen: &Screen) -> Result<u8, Failure> {
    let which = &screen.which;
    let file = which.file();
    let look_of = || screen.look.clone();
    match file {
        Some((file, Kind::Challenge)) => {
            return challenge::open(&ChallengeOptions {
                files: vec![file.into()],
                look: look_of(),
                ..Default::default()
            });
        }
        Some((file, Kind::Trace)) => {
            return import::import(&Import { file: file.into(), look: look_of(), ..Default::default() });
        }
        _ => {}
    }
    if screen.room.room && (screen.asks_for_a_run() || screen.kiosk) {
        return Err("--room only works with a lesson, and not with a run or --loop".to_owned().into());
    }
    if screen.kiosk && screen.asks_for_a_run() {
        return Err("--loop only works with a lesson, not with a run".to_owned().into());
    }
    let lesson = input::lesson_state(screen.lesson(), screen.short)?;
    let mut own = None;
    let mut app = if screen.asks_for_a_run() {
        let run = which.run()?;
        own = Some(run.scenario().clone());
        App::showing(run, lesson, look(&screen.look))
    } else {
        App::with_lesson(lesson, look(&screen.look)).map_err(|error| error.to_string())?
    };
    if let Some(at) = screen.at {
        app.set_clock(at);
    }
    if screen.asks_for_the_matrix() {
        let strategies = screen.sets.strategies();
        let faults = screen.sets.faults();
        app.show_matrix(Sets { strategies, faults, every_strategy: false, every_fault: false });
    }
    if screen.kiosk {
        app.update(Some(Action::Kiosk));
    }
    room::open(&screen.room, &mut app)?;
    if !on_a_terminal() {
        if let Some((_, Kind::Record)) = file {
            return commands::run(which, Format::Text);
        }
        let own = own.map_or_else(|| screen.sets.around(None, None), Ok)?;
        return print(&commands::summary(&screen.sets, own, SummaryFormat::Text)?).map(|()| 0);
    }
    // The talk still works if the notes cannot be shared.
    let runtime = exporting(app).with_presenter(NotesFolder::of_this_user().and_then(Presenter::register).ok());
    let runtime = match file {
        Some((file, Kind::Scenario)) if file.as_os_str() != "-" => {
            // The user has just saved this file, so errors need not name it.
            let read = |file: &Path| Scenario::from_json(&input::text(file)?).map_err(|errors| errors.to_string());
            runtime.with_watched_file(file, read)
        }
        _ => runtime,
    };
    run(runtime)
}

/// Opens the presenter notes, or prints them without a terminal.
pub fn notes(options: &LookOptions) -> Result<u8, Failure> {
    let place = NotesFolder::of_this_user().map_err(|error| Failure::Screen(error.to_string()))?;
    if on_a_terminal() {
        return run(NotesView::new(place, look(options)));
    }
    let lines = notes_view::lines(place.latest_notes().as_ref(), 78);
    let lines: Vec<String> = lines.into_iter().map(|(_, line)| line).collect();
    print(&format!("{}\n", lines.join("\n").trim_end())).map(|()| 0)
}
