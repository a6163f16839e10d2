//! A page of one run, and a page of all sixteen.

use serde_json::json;

use super::{Content, PageText, Step, Strip, page};
use crate::export::film::{Film, RUN_SIZES};
use crate::export::stops::stops;
use crate::model::{Fault, Scenario, Strategy};
use crate::report;
use crate::sim::simulate;
use crate::trace::{OutcomeKind, Trace};
use crate::tui::app::{App, Medium};
use crate::tui::lesson::LessonState;
use crate::tui::theme::Appearance;

const KEYS: &str = "<kbd>&larr;</kbd> <kbd>&rarr;</kbd> one step, <kbd>PageUp</kbd> <kbd>PageDown</kbd> one event, \
    <kbd>space</kbd> plays, <kbd>Home</kbd> <kbd>End</kbd>, <kbd>t</kbd> theme";
const MATRIX_KEYS: &str = ", <kbd>1</kbd> to <kbd>4</kbd> strategy, <kbd>f</kbd> fault";
const TOUCH: &str = "Swipe left for the next event, right for the previous one.";

pub fn run(run: &Trace, ascii: bool) -> Result<String, String> {
    let scenario = run.scenario();
    let mut film = Film::new(RUN_SIZES);
    let strip = strip(&mut film, run, ascii)?;
    let name = strip.name.clone();
    let title = if scenario.name.is_empty() { name.clone() } else { format!("{}: {name}", scenario.name) };
    let story = vec![(name, report::story::text(run))];
    let words = PageText { is_lesson: false, title: &title, keys: KEYS, touch: TOUCH, story };
    Ok(page(&film, Content { strips: vec![strip], ..Content::default() }, &words))
}

/// All sixteen runs, and the table of their outcomes.
pub fn matrix(ascii: bool) -> Result<String, String> {
    let mut film = Film::new(RUN_SIZES);
    let runs: Vec<Trace> =
        Scenario::presets().map(|scenario| simulate(&scenario).expect("a preset has few events")).collect();
    let strips = runs.iter().map(|run| strip(&mut film, run, ascii)).collect::<Result<_, _>>()?;
    let (all, quiet) = report::duplicates(&runs);
    let outcomes = runs.iter().map(|run| {
        let charges = run.tally().charges;
        let kind = run.worst();
        let words = format!("{}, {}", run.scenario().task.effect().counted(charges), kind.words());
        json!({ "charges": charges, "right": kind == OutcomeKind::Right, "words": words })
    });
    let count = runs.len();
    let table = json!({
        "strategies": Strategy::presets().each_ref().map(Strategy::title),
        "faults": Fault::presets().each_ref().map(|fault| &fault.name),
        "caption": format!("{all} of {count} runs charge twice, and in {quiet} of these the agent reports success. Choose one."),
        "outcomes": outcomes.collect::<Vec<_>>(),
    });
    let story = runs.iter().map(|run| (run.title(), report::story::text(run))).collect();
    let keys = [KEYS, MATRIX_KEYS].concat();
    let words = PageText {
        is_lesson: false,
        title: "Four retry strategies under four faults",
        keys: &keys,
        touch: TOUCH,
        story,
    };
    Ok(page(&film, Content { strips, table: Some(table), ..Content::default() }, &words))
}

fn strip(film: &mut Film, run: &Trace, ascii: bool) -> Result<Strip, String> {
    let appearance = Appearance { ascii, ..Appearance::default() };
    let mut app = App::showing(run.clone(), LessonState::built_in(), appearance);
    app.medium = Medium::Page;
    let steps = stops(run)?.into_iter().map(|at| {
        app.set_clock(at);
        Step::of(film, &mut app)
    });
    Ok(Strip { name: run.title(), steps: steps.collect() })
}
