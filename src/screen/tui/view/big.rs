//! The large view: large figures and, where they fit, large words, for the back row.
//!
//! ```text
//! │  00:37              1 charge                             │
//! │  (large)            (large)                              │
//! │  The agent waits for an answer … (large)                 │
//! │  the agent's belief: unknown                             │
//! │  space and time                                          │
//! ```
//!
//! At a question its answers take the place of all that. Where they have been played out, the figures and the ladder stay:
//!
//! ```text
//! │  01:30              2 charges (large)                    │
//! │  How many charges will the ledger hold?                  │
//! │  x One: only request #2 arrives: 14 (large)              │
//! │  ✓ Two: nothing marks the second as a repeat: 3 (large)  │
//! │  Each request is a new order to the service. …           │
//! │  space and time                                          │
//! ```

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect, Size};

use super::letters::{self, FULL, HALF_WIDTH, QUARTER, SMALL_LETTER, is_large, is_spelled, large_rows, words};
use super::lines::{columns_in, extent, indented, lower, paragraph, wrap, wrapped};
use super::{Scene, caption, chrome, ladder, lesson, run};
use crate::lesson::ResolvedQuestion;
use crate::model::AgentId;
use crate::model::text::capital;
use crate::trace::Belief;
use crate::trace::world::Gap;
use crate::tui::app::App;
use crate::tui::lesson::{LessonState, PageKind};
use crate::tui::theme::{Glyph, StyleRole};

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let scene = &Scene::of(app, app.trace());
    let body = chrome::page(frame, area, app, &run::title(app, area.width), &chrome::clock(app));
    let body = lower(body, usize::from(area.height >= 20));
    let lesson = app.lesson().filter(|_| !app.plays_out());
    let asked = lesson.and_then(|lesson| Some((lesson.page().kind, lesson.beat().question.as_ref()?)));
    let body = if asked.is_some() { lesson::notes_below(frame, body, app, lesson::NOTE_ROWS) } else { body };
    let said = || run::caption(app, scene, columns_in(area), 3).1.join(" ");
    let rest = match asked {
        Some((PageKind::Question, asked)) => question(frame, body, app, asked, &said()),
        Some((PageKind::Answer, asked)) => reveal(frame, body, app, asked, scene),
        _ => show(frame, body, app, scene),
    };
    picture(frame, rest, app, scene);
}

/// Figures, what just happened and what is believed; what is left below them.
fn show(frame: &mut Frame<'_>, area: Rect, app: &App, scene: &Scene<'_>) -> Rect {
    let columns = columns_in(area);
    figures(frame, area, scene);
    let rest = lower(area, usize::from(FULL.height + u16::from(area.height >= 20)));
    // The ladder keeps its place, but for a lesson, whose words are whole, and lead on at its end.
    let (foot, ladder) = match app.lesson() {
        Some(_) => (run::foot(app, scene, columns), 0),
        None => (run::welcome(app, columns), LADDER_MIN),
    };
    let foot_rows = extent(foot.len());
    let kept = 2 + foot_rows + ladder;
    let (role, mut caption) = run::caption(app, scene, columns, 3);
    if is_large(area, scene.look, &caption.join(" ")) {
        caption = run::caption(app, scene, columns / usize::from(SMALL_LETTER), 3).1;
    }
    let rest = words(frame, rest, scene.look, &caption.join(" "), role, kept);
    let (role, said) = beliefs(scene);
    let rest = words(frame, rest, scene.look, &said, role, foot_rows + LADDER_MIN);
    lower(paragraph(frame, rest, &foot), foot.len().min(1))
}

/// The ladder where it has room, below the panes where they have room as well.
fn picture(frame: &mut Frame<'_>, area: Rect, app: &App, scene: &Scene<'_>) {
    let (rule, panes) = if area.height >= PICTURE { (1, PANES) } else { (0, 0) };
    let heights = [rule, panes, rule].map(Constraint::Length).into_iter().chain([Constraint::Fill(1)]);
    let [upper, panes, lower, space] = Layout::vertical(heights).areas(area);
    if rule > 0 {
        run::panes(frame, [upper, panes, lower], app, scene);
    }
    ladder::draw(frame, space, scene);
}

/// The rows of the panes beside large words.
const PANES: u16 = 8;
/// The least rows that panes and ladder take together.
const PICTURE: u16 = PANES + 2 + LADDER_MIN;

/// The lesson's words above what else its page shows, large where the lesson is and they leave room for it; what is left below.
pub(super) fn above(frame: &mut Frame<'_>, area: Rect, app: &App) -> Rect {
    let said = lesson::caption(app, columns_in(area)).join(" ");
    let kept = if app.is_large_on(frame.area().as_size()) { 40 } else { area.height };
    words(frame, area, app.look, &said, StyleRole::Title, kept)
}

/// The least rows that are kept for the ladder before words are large.
const LADDER_MIN: u16 = ladder::ROWS_BESIDES_WIRE + 5;

/// The question and its answers, as large as they fit together; below them how to pick. What is left is given back.
fn question(frame: &mut Frame<'_>, area: Rect, app: &App, question: &ResolvedQuestion, said: &str) -> Rect {
    let look = app.look;
    let lesson = app.lesson_state();
    let columns = columns_in(area);
    let mut small = lesson::answers(app, question, columns);
    let below = small.split_off(question.options.len());
    let options = question.options.iter().enumerate().flat_map(|(n, option)| {
        let is_chosen = lesson::chosen(lesson) == Some(n);
        let sign = if is_chosen { ">" } else { " " };
        // The one that hands are counted for is no favourite.
        let role = if is_chosen && !lesson.room { StyleRole::Key } else { StyleRole::Text };
        let lines = wrap(&format!("{}{}", option.text, hands(lesson, n)), columns / usize::from(SMALL_LETTER) - 2);
        let signs = std::iter::once(format!("{}{sign}", n + 1)).chain(std::iter::repeat("  ".to_owned()));
        signs.zip(lines).map(move |(sign, line)| (role, sign + &line))
    });
    let options: Vec<(StyleRole, String)> = options.collect();
    let high = SMALL_LETTER * extent(options.len());
    // What leads to the question stands above it where the answers stay large.
    let asked = extent(below.len()) + high + large_rows(&question.ask, columns);
    let area = words(frame, area, look, said, StyleRole::Text, asked + 2);
    let is_large = options.iter().all(|(_, line)| is_large(area, look, line))
        && high + extent(below.len() + wrap(&question.ask, columns).len()) < area.height;
    let kept = extent(below.len()) + if is_large { high } else { extent(small.len()) };
    let mut rest = words(frame, area, look, &question.ask, StyleRole::Title, kept);
    if is_large {
        for (role, line) in options {
            let row = Rect { height: SMALL_LETTER.min(rest.height), ..rest };
            letters::draw(frame, indented(row), look, QUARTER, &line, role);
            rest = lower(rest, SMALL_LETTER.into());
        }
    } else {
        rest = paragraph(frame, rest, &small);
    }
    lower(paragraph(frame, rest, &below), 1)
}

/// What the question came to: the charges, the right answer, the one that was given and why, each as large as they fit together
/// above the ladder; what is left is given back.
fn reveal(frame: &mut Frame<'_>, area: Rect, app: &App, question: &ResolvedQuestion, scene: &Scene<'_>) -> Rect {
    let look = app.look;
    let lesson = app.lesson_state();
    let columns = columns_in(area);
    let small = lesson::reveal(app, question, columns).into_iter().take(question.options.len());
    let said = run::caption(app, scene, columns, 3).1.join(" ");
    // Where on the screen that is seen is not said: here its parts have no headings.
    let given = lesson.reply(question);
    let why = given.map_or("", |reply| &*reply.why);
    let asked = wrapped(look, StyleRole::Title, &question.ask, columns);
    let kept = extent(question.options.len() + wrap(&said, columns).len() + wrap(why, columns).len()) + 2 + LADDER_MIN;
    // On a low screen the ladder alone tells of the charges.
    let has_room = area.height > extent(asked.len()) + kept;
    let figures_rows = if has_room { QUARTER.height } else { 0 };
    figures(frame, Rect { height: figures_rows, ..area }, scene);
    let rest = lower(area, usize::from(figures_rows + figures_rows.min(1)));
    let mut rest = paragraph(frame, rest, &asked);
    for ((n, option), line) in question.options.iter().enumerate().zip(small) {
        let counts = option.right || given.is_some_and(|given| std::ptr::eq(given, option));
        let (role, sign) =
            if option.right { (StyleRole::Good, look.glyph(Glyph::Done)) } else { (StyleRole::Bad, "x") };
        let mine = if lesson::chosen(lesson) == Some(n) && !lesson.room { " (yours)" } else { "" };
        let text = format!("{sign} {}{mine}{}", option.text, hands(lesson, n));
        rest = if counts && is_large(area, look, &text) && large_rows(&text, columns) + kept <= rest.height {
            words(frame, rest, look, &text, role, kept)
        } else {
            paragraph(frame, rest, &[line])
        };
    }
    let rest = words(frame, rest, look, &said, StyleRole::Title, large_rows(why, columns) + LADDER_MIN);
    words(frame, rest, look, why, StyleRole::Text, LADDER_MIN)
}

/// The hands that were counted for an answer, as far as the room may see them.
fn hands(lesson: &LessonState, option: usize) -> String {
    match lesson::counted(lesson).map(|counted| counted[option]) {
        None => String::new(),
        Some([first, 0]) => format!(": {first}"),
        Some([first, second]) => format!(": {first}, then {second}"),
    }
}

/// The clock on the left, the charges on the right; these alone where not both have room, since the bar has the time as well.
fn figures(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let world = &scene.world;
    let each = scene.world.charged_each();
    let wrong = each.iter().filter(|charges| scene.wrong(**charges).is_some()).count();
    let columns = |text: &str, size: Size| size.width * extent(text.chars().count()) + 2;
    let counted = scene.trace.scenario().task.effect().counted_each(&each);
    let has_room = columns(&counted, QUARTER) <= area.width && is_spelled(&counted);
    let counted = if has_room { counted } else { format!("{wrong} wrong") };
    let (role, figure) = match world.charged() {
        _ if scene.trace.unseen_ledger().is_some() => (StyleRole::Unknown, "not known".to_owned()),
        _ if wrong > 0 => (StyleRole::Bad, counted),
        0 => (StyleRole::Dim, counted),
        _ => (StyleRole::Good, counted),
    };
    let clock = world.at.to_string();
    let clock = clock.split('.').next().unwrap_or_default();
    let has_room = columns(clock, QUARTER) + columns(&figure, QUARTER) <= area.width;
    let clock = if has_room { clock } else { "" };
    // The truth is never smaller than the time.
    let fits =
        |size: &Size| size.height <= area.height && columns(clock, *size) + columns(&figure, *size) <= area.width;
    let size = [FULL, HALF_WIDTH].into_iter().find(fits).unwrap_or(QUARTER);
    let left = area.width.saturating_sub(columns(&figure, size));
    let [left, right] = Layout::horizontal([Constraint::Length(left), Constraint::Fill(1)]).areas(area);
    letters::draw(frame, indented(left), scene.look, size, clock, StyleRole::Dim);
    letters::draw(frame, indented(right), scene.look, size, &figure, role);
}

fn beliefs(scene: &Scene<'_>) -> (StyleRole, String) {
    let world = &scene.world;
    let charges = scene.counted();
    let truth = match (scene.trace.unseen_ledger(), world.charged()) {
        (Some(why), _) => format!("not known, {why}"),
        (None, 0) if !world.ledger.is_empty() => format!("{charges} but those from before"),
        _ => format!("{charges} in the ledger"),
    };
    let several = scene.trace.agents().len() > 1;
    // Whoever is wrong first, else whoever is not sure.
    let gravity = |agent: &AgentId| match world.belief_of(*agent) {
        _ if world.gap_of(*agent) == Gap::Wrong => (2, StyleRole::Bad),
        Belief::Unknown => (1, StyleRole::Unknown),
        Belief::Done | Belief::Several => (0, StyleRole::Good),
        Belief::Waiting | Belief::Refused => (0, StyleRole::Text),
    };
    let gravest = scene.trace.agents().max_by_key(|agent| gravity(agent).0).unwrap_or_default();
    let said = scene.trace.agents().map(|agent| {
        let who = capital(&caption::name(scene.trace, agent));
        match world.report_of(agent) {
            Some((_, report)) => format!("{who} says: {report}."),
            None if several => format!("{who} believes: {}.", world.belief_of(agent).word()),
            None => format!("{who}'s belief: {}.", world.belief_of(agent).word()),
        }
    });
    let role = gravity(&gravest).1;
    let agent = said.collect::<Vec<_>>().join(" ");
    (role, format!("{agent} The truth: {truth}."))
}
