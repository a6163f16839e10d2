//! Renders the Policies tab: every key and lookup setting under one service contract.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use crate::model::Scenario;
use crate::model::number::{counted, thousands};
use crate::search::map::{KEYS, VERIFIES};
use crate::trace::OutcomeKind;
use crate::tui::app::App;
use crate::tui::maps::policy::failure::{Failure, Trigger};
use crate::tui::maps::policy::{Policies, bounds, key_and_verify};
use crate::tui::theme::{Appearance, Glyph, StyleRole};
use crate::tui::view::lines::{LineBuilder, columns_in, cut, extent, paragraph, wrapped};
use crate::tui::wording;

/// The width of the row labels.
const NAMES: u16 = 17;
/// The maximum width of a cell.
const CELL_MAX: u16 = 20;
/// Below this height a cell has one row instead of two.
const LOW: u16 = 20;

/// Renders the grid and the details of the selected cell. Returns the remaining area.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) -> Rect {
    let appearance = app.appearance();
    let policies = &app.evidence.policy;
    let scenario = app.trace().scenario();
    let cell_height = if area.height < LOW { 1 } else { 2 };
    let cell_width = (area.width.saturating_sub(NAMES + 1) / extent(VERIFIES.len())).min(CELL_MAX);
    let mut lines = grid(appearance, policies, scenario, cell_width.into(), cell_height.into());
    lines.push(Line::default());
    lines.extend(details(appearance, policies, scenario, columns_in(area)));
    let rest = paragraph(frame, area, &lines);
    let x = area.x + 1 + NAMES + extent(policies.cursor % VERIFIES.len()) * cell_width;
    let y = area.y + 1 + extent(policies.cursor / VERIFIES.len()) * cell_height;
    let selected = Rect { x, y, width: cell_width.saturating_sub(1), height: cell_height }.intersection(area);
    frame.buffer_mut().set_style(selected, appearance.selection());
    rest
}

/// How a policy's result is displayed.
struct Grade {
    glyph: Glyph,
    role: StyleRole,
    word: &'static str,
    /// Replaces the word in a narrow cell.
    short: &'static str,
    /// The second row of the cell.
    condition: String,
    sentence: String,
}

impl Grade {
    fn new(glyph: Glyph, role: StyleRole, [word, short]: [&'static str; 2], sentence: String) -> Self {
        Self { glyph, role, word, short, condition: String::new(), sentence }
    }

    fn of(policies: &Policies, scenario: &Scenario, cell: usize) -> Self {
        let Some(result) = policies.shown().get(cell) else {
            return Self::new(Glyph::Ellipsis, StyleRole::Dim, ["", ""], "Not searched yet.".to_owned());
        };
        let Some(findings) = result else {
            let sentence = "A lookup by key needs a key, and a service that supports it.".to_owned();
            return Self::new(Glyph::Dot, StyleRole::Dim, ["impossible", "n/a"], sentence);
        };
        if let Some(failure) = policies.failure(scenario, cell) {
            return Self::of_failure(&failure);
        }
        let count = |kind| findings.counts.of(kind);
        let plans = counted(findings.plans(), "fault combination");
        if count(OutcomeKind::FalseFailure) > 0 {
            let wrong = thousands(count(OutcomeKind::FalseFailure));
            let sentence = format!("In {wrong} of {plans} it reports \"failed\" although the task was done.");
            Self::new(Glyph::FalseSuccess, StyleRole::Late, ["misreports", "wrong"], sentence)
        } else if count(OutcomeKind::Right) == 0 {
            let sentence = "The task never completes, even without a fault.".to_owned();
            Self::new(Glyph::Never, StyleRole::Late, ["never works", "never"], sentence)
        } else if findings.too_long > 0 {
            let sentence = "Some runs had too many events to simulate.".to_owned();
            Self::new(Glyph::Unsure, StyleRole::Unknown, ["unknown", "unsure"], sentence)
        } else if count(OutcomeKind::HonestUnknown) > 0 {
            let escalations = thousands(count(OutcomeKind::HonestUnknown));
            let sentence = format!("No duplicate or false report in {plans}; {escalations} need a person.");
            Self::new(Glyph::Honest, StyleRole::Honest, ["escalates", "asks"], sentence)
        } else {
            let sentence = format!("No duplicate or false report in {plans}.");
            Self::new(Glyph::Done, StyleRole::Good, ["passes", "passes"], sentence)
        }
    }

    fn of_failure(failure: &Failure) -> Self {
        let plan = &failure.scenario.fault.plan;
        let (condition, example) = match failure.trigger {
            Trigger::Faults => (format!("with {}", counted(plan.len(), "fault")), wording::faults(plan)),
            Trigger::Crash => ("after a crash".to_owned(), "the agent crashes and starts over".to_owned()),
            Trigger::NoResponses => ("if no response".to_owned(), "every response is lost".to_owned()),
        };
        let sentence = format!("Example: {example}. Result: {}.", wording::outcome(failure.outcome));
        let grade = if matches!(failure.outcome, OutcomeKind::QuietDuplicate | OutcomeKind::LoudDuplicate) {
            Self::new(Glyph::Failed, StyleRole::Bad, ["duplicates", "twice"], sentence)
        } else {
            Self::new(Glyph::FalseSuccess, StyleRole::Late, ["misreports", "wrong"], sentence)
        };
        Self { condition, ..grade }
    }
}

fn grid(
    appearance: Appearance,
    policies: &Policies,
    scenario: &Scenario,
    cell_width: usize,
    cell_height: usize,
) -> Vec<Line<'static>> {
    let room = cell_width.saturating_sub(1);
    let start_of = |column: usize| usize::from(NAMES) + column * cell_width;
    let mut heading = LineBuilder::new(appearance).text(StyleRole::Dim, "Key / lookup");
    for (column, verify) in VERIFIES.into_iter().enumerate() {
        let name = wording::lookup(verify);
        let name = if name.len() > room { name.rsplit(' ').next().unwrap_or(name) } else { name };
        heading = heading.pad_to(start_of(column)).text(StyleRole::Title, cut(appearance, name, room));
    }
    let mut lines = vec![heading.line()];
    for (row, key) in KEYS.into_iter().enumerate() {
        let mut upper = LineBuilder::new(appearance).text(StyleRole::Title, wording::key(key));
        let mut lower = LineBuilder::new(appearance);
        for column in 0..VERIFIES.len() {
            let cell = row * VERIFIES.len() + column;
            let grade = Grade::of(policies, scenario, cell);
            let is_current = policies.own() == Some((policies.page, cell));
            let word = if grade.word.len() + 2 > room { grade.short } else { grade.word };
            upper = upper
                .pad_to(start_of(column))
                .glyph(grade.role, grade.glyph)
                .text(StyleRole::Title, if is_current { appearance.glyph(Glyph::Own) } else { " " })
                .text(grade.role, cut(appearance, word, room.saturating_sub(2)));
            lower = lower.pad_to(start_of(column)).text(StyleRole::Dim, cut(appearance, &grade.condition, room));
        }
        lines.extend([upper.line(), lower.line()].into_iter().take(cell_height));
    }
    lines
}

/// The selected policy's result, what the search left out, then the policy and the search in full.
fn details(appearance: Appearance, policies: &Policies, scenario: &Scenario, columns: usize) -> Vec<Line<'static>> {
    let (key, verify) = key_and_verify(policies.cursor);
    let grade = Grade::of(policies, scenario, policies.cursor);
    let selected = policies.selected_scenario(scenario);
    let policy = scenario.task.effect().reword(&format!("{} {}", key.describe(), verify.describe()));
    let untested = wording::not_tested(&bounds(), selected.as_ref().unwrap_or(scenario));
    let paragraphs = [
        (grade.role, grade.sentence),
        (StyleRole::Text, policy),
        (StyleRole::Dim, untested.replace("faults, crashes", "faults, other crashes")),
        (StyleRole::Dim, format!("Tried: {}; one agent crash; every response lost.", bounds().tested())),
    ];
    paragraphs.iter().flat_map(|(role, text)| wrapped(appearance, *role, text, columns)).collect()
}
