//! Opens the TUI. All input is validated before the terminal is set up.

use std::path::{Path, PathBuf};

use clap::Args;
use retryscope_core::internal::spec::{HasSpec as _, RunSpec};
use retryscope_screen::internal::{app_of, with_watched_spec};

use super::challenge::{self, ChallengeArgs};
#[expect(deprecated, reason = "keeps the released paths")]
pub use super::deprecated::parser::open;
use super::import::{self, ImportArgs};
use super::input::Kind;
use super::output::{Failure, print};
use super::terminal::{appearance, exporting, on_a_terminal, run, run_walkthrough};
use super::values::{Format, LookOptions, SetOptions, SummaryFormat, Which};
use super::{commands, input, room};
use crate::model::Time;
use crate::tui::app::App;
use crate::tui::grid::Sets;
use crate::tui::keys::Action;
use crate::tui::notes_view::{self, NotesView};
use crate::tui::presenter::{NotesFolder, Presenter};

/// The options that the program takes without a subcommand.
#[derive(Debug, Args)]
#[command(mut_arg("file", |file| file.help("Scenario, recorded run, log, lesson or challenge")))]
#[command(mut_arg("room", |room| room.help("Let phones follow the talk, vote and play")))]
pub(super) struct WalkthroughArgs {
    #[command(flatten)]
    pub(super) which: Which,
    /// Start on the summary
    #[arg(long, conflicts_with_all = ["lesson", "kiosk"])]
    pub(super) matrix: bool,
    #[command(flatten)]
    pub(super) sets: SetOptions,
    /// Start at this time, such as 00:37 or 37s
    #[arg(long, value_name = "TIME")]
    pub(super) at: Option<Time>,
    /// Present this lesson file
    #[arg(long, value_name = "FILE")]
    pub(super) lesson: Option<PathBuf>,
    /// Skip the optional chapters
    #[arg(long, conflicts_with = "matrix")]
    pub(super) short: bool,
    /// Autoplay the lesson until a key is pressed
    #[arg(long = "loop")]
    pub(super) kiosk: bool,
    #[command(flatten)]
    pub(super) room: room::RoomOptions,
    #[command(flatten)]
    pub(super) display: LookOptions,
}

impl WalkthroughArgs {
    /// The lesson file to present, or `None` for the built-in lesson.
    pub(super) fn lesson(&self) -> Option<&Path> {
        let is_lesson = |(file, kind)| (kind == Kind::Lesson).then_some(file);
        self.lesson.as_deref().or_else(|| self.which.file().and_then(is_lesson))
    }

    /// Whether the options select a run instead of the lesson.
    pub(super) fn asks_for_a_run(&self) -> bool {
        let which = &self.which;
        let run = which.strategy.is_some() || which.fault.is_some() || self.at.is_some();
        let run = run || which.file().is_some_and(|(_, kind)| kind != Kind::Lesson);
        run || which.contract.is_some() || self.asks_for_the_matrix()
    }

    pub(super) const fn asks_for_the_matrix(&self) -> bool {
        self.matrix || !self.sets.strategies.is_empty() || !self.sets.faults.is_empty()
    }
}

/// Opens the selected run, or else the lesson. Without a terminal, prints the summary instead.
pub(super) fn walkthrough(args: &WalkthroughArgs) -> Result<u8, Failure> {
    let which = &args.which;
    let file = which.file();
    match file {
        Some((file, Kind::Challenge)) => {
            return challenge::run(&ChallengeArgs {
                files: vec![file.into()],
                room: args.room.room.then(|| args.room.clone()),
                display: args.display.clone(),
                ..Default::default()
            });
        }
        Some((file, Kind::Trace)) => {
            return import::run(&ImportArgs {
                files: vec![file.into()],
                display: args.display.clone(),
                ..Default::default()
            });
        }
        _ => {}
    }
    if args.room.room && (args.asks_for_a_run() || args.kiosk) {
        return Err("--room only works with a lesson, and not with a run or --loop".to_owned().into());
    }
    if args.kiosk && args.asks_for_a_run() {
        return Err("--loop only works with a lesson, not with a run".to_owned().into());
    }
    let lesson = input::lesson_state(args.lesson(), args.short)?;
    let mut own = None;
    let mut app = if args.asks_for_a_run() {
        let run = which.run_on_screen()?;
        // In the printed summary, `pinned-intent-key` has no record.
        own = Some(if file.is_some() { run.spec().clone() } else { which.presets()? });
        App::showing(run, lesson, appearance(&args.display))
    } else {
        App::with_lesson(lesson, appearance(&args.display)).map_err(|error| error.to_string())?
    };
    if let Some(at) = args.at {
        app.set_clock(at);
    }
    if args.asks_for_the_matrix() {
        let strategies = args.sets.strategies();
        let faults = args.sets.faults();
        app.show_matrix(Sets { strategies, faults, every_strategy: false, every_fault: false });
    }
    if args.kiosk {
        app.update(Some(Action::Kiosk));
    }
    if args.room.room {
        room::require_terminal()?;
    }
    if !on_a_terminal() {
        if let Some((_, Kind::Record)) = file {
            return commands::run(which, Format::Text);
        }
        let own = own.map_or_else(|| args.sets.base_run(None), Ok)?;
        return print(&commands::summary_around(&args.sets, &own, SummaryFormat::Text)?).map(|()| 0);
    }
    let mut runtime = exporting(app);
    let memory = room::open_lasting_workshop(&args.room, args.short, app_of(&mut runtime))?;
    // The talk still works if the notes cannot be shared.
    let runtime = runtime.with_presenter(NotesFolder::of_this_user().and_then(Presenter::register).ok());
    let mut runtime = match file {
        Some((file, Kind::Scenario)) if file.as_os_str() != "-" => {
            // The user has just saved this file, so errors need not name it.
            let read = |file: &Path| RunSpec::from_json(&input::text(file)?).map_err(|errors| errors.to_string());
            with_watched_spec(runtime, file, read)
        }
        _ => runtime,
    };
    let status = run_walkthrough(&mut runtime, &args.display);
    if let Some(memory) = memory {
        room::close_workshop(memory, app_of(&mut runtime));
    }
    status
}

/// Opens the presenter notes, or prints them without a terminal.
pub fn notes(options: &LookOptions) -> Result<u8, Failure> {
    let place = NotesFolder::of_this_user().map_err(|error| Failure::Screen(error.to_string()))?;
    if on_a_terminal() {
        return run(NotesView::new(place, appearance(options)), options);
    }
    let lines = notes_view::lines(place.latest_notes().as_ref(), 78);
    let lines: Vec<String> = lines.into_iter().map(|(_, line)| line).collect();
    print(&format!("{}\n", lines.join("\n").trim_end())).map(|()| 0)
}
