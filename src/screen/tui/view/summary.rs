//! The summary: every run of the grid, what the ledger says and what the agent said.
//!
//! ```text
//! │ the 16 runs                          Enter opens a run │
//! │              naive retry   verify then retry  …        │
//! │ none         1 ok          1 ok                        │
//! │              completed     completed                   │
//! │ …                                                      │
//! │ Contract 1 of 14, the scenario's own: keyed. …         │
//! │ Duplicates: 7 of 16 runs                               │
//! │ Duplicates the agent reported as completed: 7          │
//! │ The same key sent again for another amount: refused, … │
//! ```
//!
//! Where the grid has more rows or columns than there is room for, it scrolls with the choice, and the bar says which of
//! them are shown.

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;

use super::letters::{self, QUARTER};
use super::lines::{
    Words, alone, columns_in, cut, extent, first, flow, lower, of_each, paragraph, wrap, wrapped, write_all,
};
use super::outcome::{looks, told};
use super::{big, chrome, lesson, list, run, whole, write};
use crate::model::text::width;
use crate::search::explore::Counts;
use crate::sim::details::{key_reuse, sources};
use crate::trace::{Kind, Report, Tally};
use crate::tui::app::App;
use crate::tui::grid::{Cell, Grid};
use crate::tui::lesson::LessonState;
use crate::tui::theme::{Glyph, Look, StyleRole};

/// The columns that the faults' names take.
const NAMES: u16 = 14;
/// The same on a narrow screen, where there are few.
const NAMES_FEW: u16 = 12;
/// The same in large letters: `late-commit`.
const NAMES_LARGE: u16 = 11 * QUARTER.width;
/// The least columns of a cell.
const CELL_MIN: u16 = 12;
/// The most columns of a cell, where there are few.
const CELL_MAX: u16 = 48;
/// The columns of a cell with the chosen run beside the grid.
const CELL_BESIDE: u16 = 22;
const CELL_ROWS: u16 = 5;
/// The most rows of a cell where nothing stands below.
const CELL_ROWS_TALL: u16 = 11;
/// The columns of a contract's name.
const CONTRACT: usize = 40;

/// Where the rest of a promise stands.
const MORE: &str = "d tells where that was read, and what is not said there.";
/// The rows that the names of so many strategies take, with each one's key and verify below.
const fn head(strategies: usize) -> u16 {
    if strategies > 4 { 5 } else { 4 }
}
/// The most lines of a strategy's name in large letters, and the rows of all that stands above the cells then.
const LINES_LARGE: usize = 3;
const HEAD_LARGE: u16 = 3 * QUARTER.height + 2;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let look = app.look;
    let is_big = app.is_large_on(area.as_size());
    let columns = columns_in(area);
    let foot = if is_big { Vec::new() } else { foot(app, columns, area.height) };
    // For the back row the totals alone, in large letters where they have room.
    let foot_rows = match area.height {
        _ if !is_big => extent(foot.len()),
        36.. => 2 * QUARTER.height,
        _ => 1,
    };
    let [_, body, _] = chrome::parts(area, app);
    let body = app.lesson().map_or(body, |_| big::above(frame, body, app));
    let body = if is_big { lesson::notes_below(frame, body, app, lesson::NOTE_ROWS) } else { body };
    let [grid, below] = Layout::vertical([Constraint::Fill(1), Constraint::Length(foot_rows)]).areas(body);
    let grid = if is_big { grid } else { draw_run(frame, grid, app) };
    let shown = draw_grid(frame, grid, app, is_big);
    let title = if app.lesson().is_some() { run::title(app, area.width) } else { app.grid().title() };
    chrome::page(frame, area, app, &title, &shown);
    paragraph(frame, below, &foot);
    if is_big {
        let (counts, duplicates) = counts(app);
        let all = counts.all();
        let quiet = counts.of(Kind::QuietDuplicate);
        let said = format!("Duplicates: {duplicates} of {all}. Reported as completed: {quiet}.");
        letters::words(frame, below, look, &said, StyleRole::Bad, 0);
    }
}

/// Draws the chosen run under its name, where there is room for it beside or below all cells; what is left for the grid.
fn draw_run(frame: &mut Frame<'_>, area: Rect, app: &App) -> Rect {
    let cells = |count: usize, of: u16| of * extent(count);
    let across = NAMES + 1 + cells(app.grid().strategies.len(), CELL_BESIDE);
    let down = head(app.grid().strategies.len()) + cells(app.grid().faults.len(), CELL_ROWS);
    let run = if app.lesson().is_none() { app.grid().run(app.grid().choice) } else { None };
    let Some(trace) = run else { return area };
    let [grid, run] = if area.width > across + whole::LEAST.0 && area.height > whole::LEAST.1 {
        Layout::horizontal([Constraint::Length(across), Constraint::Fill(1)]).areas(area)
    } else if area.height > down + whole::LEAST.1 && area.width >= whole::LEAST.0 {
        Layout::vertical([Constraint::Length(down), Constraint::Fill(1)]).areas(area)
    } else {
        return area;
    };
    let name = run::name(app.look, trace);
    chrome::rule(frame, Rect { height: 1, ..run }, app.look, &[(0, &name)], Glyph::Horizontal);
    whole::draw(frame, lower(run, 1), app.look, trace);
    grid
}

/// Draws the grid, as much of it as has room; what the bar says: what the cells tell, where a lesson does not, or which of them
/// are in sight.
fn draw_grid(frame: &mut Frame<'_>, area: Rect, app: &App, is_big: bool) -> String {
    let grid = app.grid();
    let look = app.look;
    // A narrow screen has no room for a margin.
    let is_narrow = area.width < run::NARROW;
    let large = if is_big { large_names(area, look, grid) } else { Vec::new() };
    let names = match grid.faults.len() {
        _ if !large.is_empty() => NAMES_LARGE,
        0..=4 if is_narrow => NAMES_FEW,
        _ => NAMES,
    };
    let margin = u16::from(!is_narrow && large.is_empty());
    let head = if large.is_empty() { head(grid.strategies.len()) } else { HEAD_LARGE };
    let across = area.width.saturating_sub(margin + names);
    let down = area.height.saturating_sub(head);
    let strategies = list::window(app.grid().choice.strategy, grid.strategies.len(), across / CELL_MIN);
    let faults = list::window(app.grid().choice.fault, grid.faults.len(), down);
    let wide = (across / extent(strategies.len()).max(1)).min(CELL_MAX);
    // Below the grid of a lesson stands nothing that needs the room.
    let is_tall = app.lesson().is_some() || area.height > 4 * CELL_ROWS_TALL;
    let most = if is_tall { CELL_ROWS_TALL } else { CELL_ROWS };
    let high = (down / extent(faults.len()).max(1)).clamp(1, most);
    // What a cell leaves empty below its words stands above them as well.
    let is_apart = high == 3 || high > QUARTER.height;
    let left = Rect { x: area.x + margin, width: names, height: head.min(area.height), ..area };
    // Where a cell's words stand. The column before them is free for a mark.
    let place = |column: u16, row: u16| {
        let x = left.right() + wide * column + 1;
        let y = area.y + head + u16::from(is_apart) + high * row;
        Rect { x, y, width: wide.saturating_sub(1), height: high }.intersection(area)
    };
    // The rows of the strategies' names: below them stand key and verify.
    let title = usize::from(head) - 2;
    let say = |role, text: &str, room: u16| Line::styled(cut(look, text, room.into()), look.style(role));
    write_all(frame, lower(left, title), ["key", "verify"].map(|label| say(StyleRole::Dim, label, names)));
    for (strategy, n) in grid.strategies[strategies.clone()].iter().zip(0..) {
        let column = Rect { y: left.y, height: left.height, ..place(n, 0) };
        let mut lines = wrap(&strategy.title(), column.width.into());
        lines.truncate(if large.is_empty() { title } else { 0 });
        letters::stack(frame, column, look, large.get(usize::from(n)).map_or(&[], |name| name), StyleRole::Title);
        let names = lines.iter().map(|line| say(StyleRole::Title, line, column.width));
        let policy = [strategy.key.word(), strategy.verify.word()].map(|word| say(StyleRole::Text, word, column.width));
        write_all(frame, lower(column, title - lines.len()), names.chain(policy));
    }
    for (fault, m) in faults.clone().zip(0..) {
        let name = Rect { y: place(0, m).y, height: place(0, m).height.min(1), ..left };
        if large.is_empty() {
            write(frame, name, &say(StyleRole::Title, &grid.faults[fault].name, names - 1));
        } else {
            letters::stack(frame, name, look, &[grid.faults[fault].name.to_string()], StyleRole::Title);
        }
        for (strategy, n) in strategies.clone().zip(0..) {
            draw_cell(frame, place(n, m), app, Cell { strategy, fault }, is_big);
        }
    }
    let part = |what: &str, shown: &Range<usize>, all: usize| {
        (shown.len() < all).then(|| format!("{what} {}-{} of {all}", shown.start + 1, shown.end))
    };
    let parts = [part("strategies", &strategies, grid.strategies.len()), part("faults", &faults, grid.faults.len())];
    match parts.into_iter().flatten().collect::<Vec<_>>().join(", ") {
        all if all.is_empty() && app.lesson().is_none() => "what is true, what was said".to_owned(),
        part => part,
    }
}

/// The strategies' names in lines of large letters, where they, the faults' and the figures all have room; else none.
fn large_names(area: Rect, look: Look, grid: &Grid) -> Vec<Vec<String>> {
    let column = area.width.saturating_sub(NAMES_LARGE) / extent(grid.strategies.len());
    let letters = usize::from(column.saturating_sub(1) / QUARTER.width);
    let names: Vec<_> = grid.strategies.iter().map(|strategy| wrap(&strategy.title(), letters)).collect();
    let high = HEAD_LARGE + QUARTER.height * extent(grid.faults.len());
    let fits = |name: &Vec<String>| name.len() <= LINES_LARGE && name.iter().all(|line| width(line) <= letters);
    let has_room = !look.ascii && high <= area.height && names.iter().all(fits);
    let faults_fit = grid.faults.iter().all(|fault| extent(width(&fault.name)) * QUARTER.width <= NAMES_LARGE);
    let mut all = names.iter().flatten().map(String::as_str).chain(grid.faults.iter().map(|fault| &*fault.name));
    if has_room && faults_fit && all.all(letters::is_spelled) { names } else { Vec::new() }
}

fn draw_cell(frame: &mut Frame<'_>, area: Rect, app: &App, cell: Cell, is_big: bool) {
    let grid = app.grid();
    let look = app.look;
    let run = grid.outcome(cell);
    let words = match &run {
        Some((tally, kind)) if is_big => large(frame, area, app, tally, *kind),
        _ => area,
    };
    let columns = usize::from(words.width);
    let lines = match &run {
        Some((tally, kind)) => outcome(app, tally, *kind, columns, words.height),
        None => vec![Line::styled(cut(look, "too long", columns), look.style(StyleRole::Bad))],
    };
    let taken = extent(lines.len()).min(area.height);
    let head = extent(lines[0].width()).min(words.width);
    write_all(frame, words, lines);
    mark(frame, area, app, cell);
    // A page of the lesson has no cursor: nobody has moved one.
    if cell == app.grid().choice && app.lesson().is_none() {
        // A duplicate stays the strongest ink, and a figure whole.
        let is_alarm = taken > 1 && run.is_some_and(|(_, kind)| looks(kind).role == StyleRole::Bad);
        let chosen = Rect { height: taken - u16::from(is_alarm), ..lower(words, usize::from(is_alarm)) };
        frame.buffer_mut().set_style(chosen, look.chosen());
        if is_alarm {
            let beside = Rect { x: words.x + head, width: words.width - head, height: 1, ..area };
            frame.buffer_mut().set_style(beside, look.chosen());
        }
    }
}

/// The number of charges in large figures, where they leave room for the words beside them; and that room.
fn large(frame: &mut Frame<'_>, area: Rect, app: &App, tally: &Tally, kind: Kind) -> Rect {
    let each: Vec<String> = tally.charged_each(&app.grid().base).iter().map(u32::to_string).collect();
    let figures = each.join("/");
    let wide = QUARTER.width * extent(figures.len());
    if area.height < QUARTER.height || area.width < wide + CELL_MIN {
        return area;
    }
    let [left, right] = Layout::horizontal([Constraint::Length(wide), Constraint::Fill(1)]).areas(area);
    let left = Rect { height: QUARTER.height, ..left };
    letters::draw(frame, left, app.look, QUARTER, &figures, looks(kind).role);
    right
}

/// Where the lesson speaks of some cells, they bear a sign and the others stand back.
fn mark(frame: &mut Frame<'_>, area: Rect, app: &App, cell: Cell) {
    let marked = app.lesson().map_or(&[][..], |lesson| &lesson.beat().mark);
    if marked.is_empty() {
        return;
    }
    let strategy = &app.grid().strategies[cell.strategy].name;
    let fault = &app.grid().faults[cell.fault].name;
    if marked.iter().any(|run| run.strategy == *strategy && run.fault == *fault) {
        let sign = Rect { x: area.x.saturating_sub(1), width: 1, height: area.height.min(1), ..area };
        write(frame, sign, &Words::new(app.look).glyph(StyleRole::Title, Glyph::Chosen).line());
    } else {
        frame.buffer_mut().set_style(area, alone(app.look.style(StyleRole::Dim)));
    }
}

fn outcome(app: &App, tally: &Tally, kind: Kind, columns: usize, rows: u16) -> Vec<Line<'static>> {
    let look = app.look;
    let scenario = &app.grid().base;
    let marks = looks(kind);
    let role = if marks.role == StyleRole::Bad { StyleRole::Alarm } else { marks.role };
    let said = |report: &Option<Report>| report.map_or_else(|| "no report".to_owned(), |report| report.to_string());
    let report = of_each(tally.said(scenario).iter().map(said));
    let indent = if width(&report) + 2 <= columns { "  " } else { "" };
    // What stands before the colon says enough.
    let report = match report.split_once(':') {
        Some((head, _)) if width(&report) > columns => format!("  {head}"),
        _ => report,
    };
    let report = Words::new(look).say(StyleRole::Text, indent).cut(StyleRole::Dim, &report, columns).line();
    let each = tally.charged_each(scenario);
    let charges = scenario.task.effect().counted_each(&each);
    let each = each.iter().map(u32::to_string).collect::<Vec<_>>().join("/");
    let long = format!(" {}", marks.word);
    let short = format!(" {}", marks.short);
    let count = if rows >= 4 { String::new() } else { format!(" {each}") };
    // The word in full with the number, the short one with it, what was counted, the short one alone. Where there is no room
    // for any, the number says it.
    let head = Words::new(look).glyph(role, marks.glyph);
    let tries = [long + &count, short.clone() + &count, format!(" {charges}"), short];
    let text = tries.into_iter().find(|text| width(text) < columns).unwrap_or(count);
    let head = head.cut(role, &text, columns).line();
    match rows {
        0..=1 => vec![head],
        2..=3 => vec![head, report],
        _ => vec![head, Words::new(look).cut(StyleRole::Text, &format!("  {charges}"), columns).line(), report],
    }
}

/// What stands below the grid: what is chosen, the contract, the totals, how one did, the notes; and last, outside of a
/// lesson, the key-reuse check.
fn foot(app: &App, columns: usize, height: u16) -> Vec<Line<'static>> {
    let look = app.look;
    let has_room = app.lesson().is_none() && height >= 22;
    let mut foot: Vec<Line<'_>> = choice(app, columns).filter(|_| has_room).into_iter().collect();
    if has_room || !app.grid().is_under_own() {
        let rows = match height {
            0..22 => 4,
            22..30 => 5,
            _ => 8,
        };
        foot.extend(promise(look, app.grid(), columns, rows));
    }
    let is_end = app.lesson().is_some_and(LessonState::is_at_end);
    // At the end a low screen has room for one of the two, and the totals were on the pages before.
    if !is_end || height >= 22 {
        foot.extend(totals(app, columns));
    }
    if is_end {
        foot.extend(lesson::end(app, columns));
        return foot;
    }
    let score = app.lesson_state().score();
    if score.answered > 0 || score.hands[0] > 0 {
        foot.extend(lesson::score(look, &score, columns));
    }
    foot.extend(lesson::notes(app, columns, lesson::NOTE_ROWS));
    if app.lesson().is_none() {
        let said = app.grid().base.task.effect().say(&key_reuse(&app.grid().base.contract));
        foot.extend(wrapped(look, StyleRole::Dim, &said, columns));
    }
    foot
}

/// The contract of a grid: its promise alone where it is the scenario's own, else all of it, in at most `rows`.
fn promise(look: Look, grid: &Grid, columns: usize, rows: usize) -> Vec<Line<'static>> {
    let contract = &grid.base.contract;
    let place = format!("{} of {}", grid.contract_place() + 1, grid.contracts().len());
    let whose = if grid.is_under_own() { "" } else { ", what if" };
    let name = cut(look, &contract.name, CONTRACT);
    let head = format!("Contract {place}{whose}: {name}.");
    let (source, unsaid) = if grid.is_under_own() { (None, None) } else { sources(contract) };
    let mut rest: Vec<Line<'_>> =
        [source, unsaid].iter().flatten().flat_map(|text| wrapped(look, StyleRole::Dim, text, columns)).collect();
    let room = rows.saturating_sub(rest.len().min(1)).max(1);
    let promise = grid.base.task.effect().say(&contract.brief());
    let said = first(look, &format!("{head} {promise}"), columns, room);
    if said.len() + rest.len() > rows {
        rest = wrapped(look, StyleRole::Dim, MORE, columns);
    }
    // The name stands out.
    let said = said.into_iter().map(|line| match line.strip_prefix(&head) {
        Some(rest) => Words::new(look).say(StyleRole::Title, head.clone()).say(StyleRole::Text, rest.to_owned()).line(),
        None => Line::styled(line, look.style(StyleRole::Text)),
    });
    said.chain(rest).take(rows).collect()
}

/// The run that is chosen, and what its outcome means.
fn choice(app: &App, columns: usize) -> Option<Line<'static>> {
    let grid = app.grid();
    let look = app.look;
    let (_, kind) = grid.outcome(grid.choice)?;
    let scenario = grid.scenario(grid.choice);
    // Names come after the sign, so that no name moves it.
    let words = told(look, kind, format!("{kind}: "));
    let title = scenario.strategy.title();
    let brief = scenario.strategy.brief();
    let times = look.glyph(Glyph::Times);
    let words = words.cut(StyleRole::Title, &format!("{title} ({brief}) {times} {}.", scenario.fault.name), columns);
    let meaning = format!(" {}", scenario.task.effect().say(kind.meaning()));
    Some(words.fitting(StyleRole::Text, meaning, columns).line())
}

/// What the runs come to, by the worst for any agent; and in how many a task is charged more than once, whatever else is wrong.
fn counts(app: &App) -> (Counts, usize) {
    let mut counts = Counts::default();
    let mut duplicates = 0;
    for (tally, kind) in app.grid().cells().filter_map(|cell| app.grid().outcome(cell)) {
        counts.add(kind);
        duplicates += usize::from(tally.by_task.iter().any(|charges| *charges > 1));
    }
    (counts, duplicates)
}

/// The two totals that there always are; and a line of the others, as far as there is something to say.
fn totals(app: &App, columns: usize) -> Vec<Line<'static>> {
    let look = app.look;
    let (counts, duplicates) = counts(app);
    let totals = Words::new(look)
        .say(StyleRole::Bad, format!("Duplicates: {duplicates}"))
        .say(StyleRole::Text, format!(" of {} runs. Reported as completed: ", counts.all()))
        .say(StyleRole::Bad, counts.of(Kind::QuietDuplicate).to_string());
    let others = [Kind::FalseSuccess, Kind::FalseFailure, Kind::HonestFailure, Kind::HonestUnknown];
    let others = others.into_iter().filter(|kind| counts.of(*kind) > 0).map(|kind| {
        let plural = if kind == Kind::FalseSuccess { "es" } else { "s" };
        told(look, kind, format!("{kind}{plural} {}", counts.of(kind)))
    });
    std::iter::once(totals.line()).chain(flow(look, others.collect(), columns).into_iter().take(1)).collect()
}
