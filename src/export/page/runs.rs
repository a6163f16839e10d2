//! An HTML page of one run, and an HTML page of all sixteen, which the command line calls the *matrix*.
//!
//! Each run is a `<section>`. Its animation is a [clip](crate::export::film).

use retryscope_core::model::Scenario;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::report;
use retryscope_core::trace::{OutcomeKind, Trace, names};
use retryscope_screen::app::App;
use retryscope_screen::frame::input::Medium;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::runs::grid::Grid;
use retryscope_screen::theme::Appearance;

use super::outcomes::{self, ShowReports};
use super::{HtmlDocument, KeyboardHelp};
use crate::export::film::{Film, PictureHeight};
use crate::export::markup::{Element, element};
use crate::export::playback::{Ticks, run_frames};

const KEYS: KeyboardHelp = &[
    ("← →", "One tick back or forward"),
    ("PageUp PageDown", "Previous or next event"),
    ("Home End", "Start or end of the run"),
    ("Space", "Play or pause"),
    ("r", "Play again"),
    ("+ -", "Faster or slower"),
];
const MATRIX_KEYS: KeyboardHelp = &[("1 2 3 4", "Choose the strategy"), ("f F", "Next or previous fault")];

/// Renders a run as one HTML page. Fails if it has too many events.
pub fn run(run: &Trace, ascii: bool) -> Result<String, String> {
    let mut film = Film::new(PictureHeight::WHOLE_WINDOW);
    let name = &run.scenario().name;
    let title = if name.is_empty() { names::run_title(run) } else { format!("{name}: {}", names::run_title(run)) };
    let sections = vec![render_into_film(&mut film, run, &title, ascii)?.attribute("id", "run")];
    let transcript = Some(transcript([run]));
    let description = "Step through the requests, the responses and the ledger of one run.";
    let document = HtmlDocument {
        body_class: "run",
        title: &title,
        description,
        keyboard_help: &[KEYS],
        sections,
        aside: None,
        transcript,
    };
    Ok(document.html(&film))
}

/// All sixteen runs, and the table of their outcomes.
pub fn matrix(ascii: bool) -> Result<String, String> {
    // The picture shares the window with the table.
    let mut film = Film::new(PictureHeight::SHARED_WINDOW);
    // As on the summary screen, the fourth strategy, `pinned-intent-key`, becomes `pinned-key`.
    let specs = Scenario::presets()
        .map(RunSpec::from_scenario)
        .map(|spec| spec.with_strategy_adding_record(&spec.base_scenario().strategy));
    let runs: Vec<Trace> = specs.map(|spec| spec.simulate().expect("a preset has few events")).collect();

    // The page opens on the first run that goes wrong.
    let first_wrong = runs.iter().position(|run| run.worst() != OutcomeKind::Right);
    let mut sections = Vec::new();
    for (index, run) in runs.iter().enumerate() {
        let section = render_into_film(&mut film, run, &names::run_title(run), ascii)?
            .attribute("id", section_id(run.scenario()));
        sections.push(if Some(index) == first_wrong { section.class("start") } else { section });
    }

    // A grid varies the strategy and the fault of the run that it is given, so it has the same 16 runs.
    let grid = Grid::around(runs[0].clone());
    let (duplicates, reported_as_success) = report::duplicates(&runs);
    let totals =
        format!("{duplicates} of {} runs charge twice, and {reported_as_success} of these report success.", runs.len());
    let is_highlighted = |_cell| false;
    let link_target = |cell| Some(section_id(&grid.scenario(cell)));
    let table = outcomes::table(&grid, ShowReports::Always, is_highlighted, link_target);

    let aside = element("nav").attribute("id", "runs").attribute("aria-label", "Runs");
    let document = HtmlDocument {
        body_class: "matrix",
        title: "Four retry strategies, with and without faults",
        description: &totals,
        keyboard_help: &[KEYS, MATRIX_KEYS],
        sections,
        aside: Some(aside.child(table).child(element("p").text(&totals))),
        transcript: Some(transcript(&runs)),
    };
    Ok(document.html(&film))
}

fn section_id(scenario: &Scenario) -> String {
    format!("{}-{}", scenario.strategy.name, scenario.fault.name)
}

/// Adds a run's clip to the film, and returns a section with the title and the run's last caption.
pub(super) fn render_into_film(film: &mut Film, run: &Trace, title: &str, ascii: bool) -> Result<Element, String> {
    let mut app = App::showing(run.clone(), LessonState::built_in(), Appearance { ascii, ..Appearance::default() });
    // The app draws only its picture, because the text and the controls are HTML.
    app.replace_medium(Medium::Page);
    let frames = run_frames(run, Ticks::ForStepping)?;
    let steps: Vec<_> = frames.into_iter().map(|frame| film.capture(&mut app, frame)).collect();

    let caption = steps.last().map(|last| element("p").class(format!("caption {}", last.tone)).text(&last.caption));
    let text = element("div").class("text").child(element("h2").class("place").text(title)).children(caption);
    Ok(element("section").attribute("data-clip", film.add_clip(steps)).child(text))
}

fn transcript<'a>(runs: impl IntoIterator<Item = &'a Trace>) -> Element {
    // With `tabindex`, a click on the text gives it the focus, so that the keys scroll it. On `<details>` itself, that
    // attribute would keep Tab from reaching `<summary>`.
    let part = |tag| element(tag).attribute("tabindex", "-1");
    let of_run = |run: &Trace| [part("h2").text(names::run_title(run)), part("pre").text(report::story::text(run))];
    element("details")
        .attribute("id", "transcript")
        .child(element("summary").text("Settings and transcript"))
        .children(runs.into_iter().flat_map(of_run))
}
