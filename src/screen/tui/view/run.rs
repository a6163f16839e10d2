//! The run screen: two truths, one cursor.
//!
//! ```text
//! │ verify then retry × late-commit                              00:37 ▮▮ paused │ bar
//! │ The service charges acme $49.00 for request #4: ch_1.                        │ caption
//! ├─ Agent: what it has seen ────┬─ Wire: in flight ──┬─ Ledger: the truth ──────┤
//! │                              │                    │                          │ panes
//! ├─ Space and time ─────────────┴────────────────────┴──────────────────────────┤
//! │                                                                              │ ladder
//! ├─ Calls ─── 1 ─────────── 2 ──────────────────────────────────────────────────┤
//! │                                                                              │ of a client from outside
//! │ 3 attempts · timeout 30 s · backoff 1 s · …                                  │ foot
//! │ → tick   ] event   space play   1-4 strategy   f fault   …                   │ footer
//! ```
//!
//! In a lesson the caption is the lesson's, and the foot its question or the presenter's notes.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;

use super::lines::{Words, write};
use super::maps::risk;
use super::{Scene, agent, calls, caption, chrome, ladder, ledger, lesson, letters, lines, numbers, wire};
use crate::lesson::Pane;
use crate::model::Time;
use crate::trace::Trace;
use crate::trace::world::Gap;
use crate::tui::app::{App, Medium, Told};
use crate::tui::keys::Action;
use crate::tui::lesson::{LessonState, PageKind};
use crate::tui::theme::{Glyph, Look, StyleRole};

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let scene = Scene::of(app, app.trace());
    let columns = lines::columns_in(area);
    let mut foot = foot(app, &scene, columns);
    // On a low screen the risk takes the place of the numbers.
    if app.evidence.risk.shown && app.lesson().is_none() && area.height < 24 {
        foot.clear();
    }
    let asked = large_question(app, area, &mut foot);
    let high = asked.map_or(0, |asked| letters::large_rows(asked, columns));
    let body = chrome::page(frame, area, app, &title(app, area.width), &chrome::clock(app));
    let all = foot.len() + usize::from(high);
    let [caption, upper, panes, lower, rest, below] = Layout::vertical(heights(area, all, app)).areas(body);
    draw_caption(frame, caption, app, &scene);
    self::panes(frame, [upper, panes, lower], app, &scene);
    let risk = if app.lesson().is_none() { risk::rows(app, rest.height) } else { 0 };
    let [space, risk] = Layout::vertical([Constraint::Fill(1), Constraint::Length(risk)]).areas(rest);
    let space = if app.lesson().is_none() { calls::draw(frame, space, &scene, LADDER_MIN) } else { space };
    ladder::draw(frame, space, &scene);
    risk::draw(frame, risk, app, &scene);
    let below = match asked {
        Some(asked) => letters::words(frame, below, scene.look, asked, StyleRole::Title, lines::extent(foot.len())),
        None => below,
    };
    lines::paragraph(frame, below, &foot);
}

/// What the lesson asks, where there is room for it in large letters and for a good ladder; the foot then leaves it out.
fn large_question<'a>(app: &'a App, area: Rect, foot: &mut Vec<Line<'static>>) -> Option<&'a str> {
    let lesson = app.lesson().filter(|lesson| lesson.page().kind == PageKind::Question)?;
    let question = lesson.beat().question.as_ref().filter(|asked| letters::is_large(area, app.look, &asked.ask))?;
    let columns = lines::columns_in(area);
    let small = lesson::ask(app, question, columns).len();
    let taken = lines::extent(foot.len()) + letters::large_rows(&question.ask, columns) + 4 + LARGE_KEEPS;
    (app.medium == Medium::Terminal && taken <= area.height).then(|| {
        foot.drain(..small);
        question.ask.as_str()
    })
}

/// The rows of caption, panes and ladder that a large question leaves alone.
const LARGE_KEEPS: u16 = 4 + 6 + LADDER_MIN + 2;

const LADDER_MIN: u16 = ladder::ROWS_BESIDES_WIRE + 2;
/// The rows of the ladder where it is lowest: agent, wire and ledger.
const LANES: u16 = 3;
const FOOT_ROWS: usize = 3;
const PANES_MIN: u16 = 4;

/// Shares the height of a screen out: to the caption, the panes between their rules, the ladder and the foot. The words come
/// first, then the panes, which have as much as the run fills of them, and what is left is the ladder's. Where that is too little
/// for a ladder, the panes have it.
fn heights(area: Rect, foot: usize, app: &App) -> [Constraint; 6] {
    let needed = agent::rows(app.trace()).max(ledger::rows(app.trace()));
    let [needed, foot] = [needed, foot].map(lines::extent);
    // On a low screen the lesson's words take no more than they fill.
    let words = app.lesson().map_or(2, |_| lesson::caption(app, lines::columns_in(area)).len());
    let words = lines::extent(words).clamp(2, 3);
    let caption = match area.height {
        _ if app.medium == Medium::Page => 0,
        0..20 => words,
        20..30 => 3,
        _ => 3 + u16::from(app.lesson().is_some()),
    };
    // On a low screen the rule above the ladder makes room for the ladder.
    let lower_rule = u16::from(area.height >= 20 && area.height >= caption + foot + 4 + PANES_MIN + LADDER_MIN);
    let left = area.height.saturating_sub(caption + foot + 3 + lower_rule);
    let panes = match left {
        // Below a question even the lanes alone are worth more than a long list.
        _ if left < PANES_MIN + LADDER_MIN => left.saturating_sub(LANES).max(left.min(PANES_MIN)),
        0..14 => needed.max(5).min(left - LADDER_MIN),
        // Beside a run calls may have to have room as well.
        _ => needed.clamp(6, (left / if app.lesson().is_some() { 2 } else { 3 }).max(6)),
    };
    let [caption, upper, panes, lower, foot] = [caption, 1, panes, lower_rule, foot].map(Constraint::Length);
    [caption, upper, panes, lower, Constraint::Fill(1), foot]
}

/// What stands below the ladder: the lesson's question or notes, else all the numbers of the run.
pub(super) fn foot(app: &App, scene: &Scene<'_>, columns: usize) -> Vec<Line<'static>> {
    let look = scene.look;
    let say = |role, text: &str| Line::styled(lines::cut(look, text, columns), look.style(role));
    let mut foot = app.lesson().map_or_else(Vec::new, |_| lesson::panel(app, columns));
    if app.medium == Medium::Terminal && app.lesson().is_some_and(|lesson| lesson.progress().0 == 1) {
        let more = match app.refusal(Action::Close) {
            _ if app.is_locked() => "",
            None => " Esc: explore. ?: all keys",
            Some(_) => " ?: all keys",
        };
        foot.push(say(StyleRole::Key, &format!("Right arrow: next page.{more}")));
    }
    if let Some(live) = &app.live {
        foot.extend(live.feed.trouble().map(|trouble| say(StyleRole::Bad, &trouble)));
        foot.push(say(StyleRole::Key, &live.feed.says()));
    }
    // The lesson has its own words, and speaks of contracts and plans when their time comes.
    if foot.len() < 2 && app.lesson().is_none() {
        foot.extend(parameters(scene, columns, app.medium));
    }
    foot.extend(lesson::notes(app, columns, lesson::NOTE_ROWS));
    foot
}

/// What an engineer should know, in a line; and all the numbers of the run. What has no room is replaced by an ellipsis, and
/// stands with the details.
fn parameters(scene: &Scene<'_>, columns: usize, medium: Medium) -> Vec<Line<'static>> {
    let look = scene.look;
    let mut lines = Vec::new();
    let warnings = scene.trace.warnings();
    if let Some(warning) = warnings.first() {
        let more = match warnings.len() - 1 {
            n if n > 0 && medium == Medium::Terminal => format!(" (d: {n} more)"),
            _ => String::new(),
        };
        let warning = lines::cut(look, &format!("Mind: {warning}"), columns.saturating_sub(more.len())) + &more;
        lines.push(Line::styled(warning, look.style(StyleRole::Late)));
    }
    let room = FOOT_ROWS - lines.len();
    let mut numbers = numbers::lines(look, scene.trace, columns);
    if numbers.len() > room {
        let more = if medium == Medium::Terminal { " d: all" } else { "" };
        let goes_on = format!("{} {}", numbers[room - 1], look.glyph(Glyph::Ellipsis));
        numbers.truncate(room - 1);
        numbers.push(lines::cut(look, &goes_on, columns.saturating_sub(more.len())) + more);
    }
    lines.extend(lines::styled(look, StyleRole::Dim, numbers));
    lines
}

/// Below so many columns a title leaves out what others tell as well.
pub(super) const NARROW: u16 = 70;

/// What the bar says of the open run, in a screen so many columns wide.
pub(super) fn title(app: &App, columns: u16) -> String {
    if let Some(title) = app.lesson().map(LessonState::title) {
        // The page's number tells the chapter too.
        let page = title.split_once(", ").filter(|_| columns < NARROW).map(|(_, page)| page.to_owned());
        return page.unwrap_or(title);
    }
    let (name, run) = (&app.trace().scenario().name, name(app.look, app.trace()));
    match &**name {
        "" if columns < NARROW => run,
        "" => format!("retryscope  {run}"),
        name => format!("{name}  {run}"),
    }
}

/// The strategy and the fault of a run, or where it was seen.
pub(super) fn name(look: Look, trace: &Trace) -> String {
    let scenario = trace.scenario();
    format!("{} {} {}", trace.whose(), look.glyph(Glyph::Times), scenario.fault.name)
}

/// What the caption says: the notice, the lesson's words, or what just happened.
pub(super) fn caption(app: &App, scene: &Scene<'_>, columns: usize, rows: usize) -> (StyleRole, Vec<String>) {
    let told = match &app.told {
        Some(Told::Problem(problem)) => Some((StyleRole::Bad, problem.as_str())),
        Some(Told::News(news)) => Some((StyleRole::Title, news.as_str())),
        _ => app.live_awaits().map(|text| (StyleRole::Title, text)),
    };
    if let Some((role, text)) = told {
        return (role, lines::first(scene.look, text, columns, rows));
    }
    match app.lesson() {
        Some(_) if !app.plays_out() => (StyleRole::Title, lesson::caption(app, columns)),
        _ => caption::lines(scene, columns, rows),
    }
}

fn draw_caption(frame: &mut Frame<'_>, area: Rect, app: &App, scene: &Scene<'_>) {
    let columns = lines::columns_in(area);
    let welcome = welcome(app, columns);
    let (role, text) = caption(app, scene, columns, usize::from(area.height).saturating_sub(welcome.len()).max(1));
    let lines: Vec<Line<'_>> = lines::styled(scene.look, role, text).chain(welcome).collect();
    lines::paragraph(frame, area, &lines);
}

/// Which keys to press, for who has just come.
pub(super) fn welcome(app: &App, columns: usize) -> Vec<Line<'static>> {
    let text = match app.lesson() {
        // The lesson's own words fill the caption; see the foot.
        Some(_) => None,
        _ if app.is_observed() || matches!(app.told, Some(Told::Problem(_) | Told::News(_))) => None,
        // As long as a clicker's buttons for the pages lead back too.
        _ if app.turns_back() => Some("PgDn or F5: back to the lesson, to the page that you left"),
        _ if app.lesson_state().begun => Some("F5 or l: back to the lesson, to the page that you left"),
        None => (app.at() == Time::ZERO).then_some("Right arrow steps, ] next event, space plays, ? help"),
    };
    text.map_or_else(Vec::new, |text| lines::wrapped(app.look, StyleRole::Key, text, columns))
}

/// The three panes side by side, between the rule with their heads and the one above the ladder.
pub(super) fn panes(frame: &mut Frame<'_>, [upper, area, lower]: [Rect; 3], app: &App, scene: &Scene<'_>) {
    let look = scene.look;
    let shares = [Constraint::Ratio(9, 26), Constraint::Ratio(1, 3), Constraint::Fill(1)];
    let [agent, wire, ledger] = chrome::side_by_side(frame, area, look, shares);
    agent::draw(frame, agent, scene);
    wire::draw(frame, wire, scene);
    ledger::draw(frame, ledger, scene);
    let [first, second] = [wire.x, ledger.x].map(|x| x - area.x);
    // Where the reply to an answer is seen.
    let pointed = app.lesson().filter(|_| !app.plays_out()).and_then(LessonState::pane);
    let is_narrow = area.width < 76;
    let head = |pane: Pane, text: &str| {
        if pointed == Some(pane) { format!("{} {text}", look.glyph(Glyph::Chosen)) } else { text.to_owned() }
    };
    let heads = [
        head(Pane::Agent, if is_narrow { "Agent saw" } else { "Agent: what it has seen" }),
        head(Pane::Wire, if is_narrow { "In flight" } else { "Wire: in flight" }),
        head(Pane::Ledger, if is_narrow { "Truth" } else { "Ledger: the truth" }),
    ];
    chrome::rule(frame, upper, look, &[(0, &heads[0]), (first, &heads[1]), (second, &heads[2])], Glyph::TeeDown);
    let space_and_time = head(Pane::Ladder, "Space and time");
    chrome::rule(frame, lower, look, &[(0, &space_and_time), (first, ""), (second, "")], Glyph::TeeUp);
    let legend = Rect { x: lower.x + second + 1, width: lower.width.saturating_sub(second + 1), ..lower };
    write(frame, legend, &shades(scene, legend.width.into()).line());
}

/// What the shades of the ledger's lane mean; closer together where so many columns are few. Each has its colour once the lane
/// shows it: nothing is red in a run in which nothing is wrong.
fn shades(scene: &Scene<'_>, columns: usize) -> Words {
    let books = scene.trace.books(scene.world.at);
    let shade = |gap, role, glyph, word: String| {
        let role = if books.iter().any(|(_, then)| then.gap == gap) { role } else { StyleRole::Dim };
        Words::new(scene.look).say(StyleRole::Text, " ").glyph(role, glyph).say(StyleRole::Text, word)
    };
    let spaced = |blank: &str| {
        let unseen = shade(Gap::Unseen, StyleRole::Unseen, Glyph::Unseen, format!("{blank}unseen{blank}"));
        unseen.and(shade(Gap::Wrong, StyleRole::Bad, Glyph::Wrong, format!("{blank}wrong ")))
    };
    Some(spaced(" ")).filter(|wide| wide.width() <= columns).unwrap_or_else(|| spaced(""))
}
