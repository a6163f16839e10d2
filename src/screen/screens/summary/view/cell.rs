//! One cell of the summary: the count in the ledger and, if there is room, the reported status.
//!
//! Usually all runs have the same report, and a cell stresses its count ([`draw_count`]). Otherwise it also names the
//! outcome ([`draw_outcome`]). A *caveat* is a problem that a right count hides, such as a request still in flight.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::internal::caveat::{self, Caveat};
use retryscope_core::internal::names;
use retryscope_core::internal::outcome::words;
use retryscope_core::model::Time;
use retryscope_core::model::text::width;
use retryscope_core::trace::world::Activity;
use retryscope_core::trace::{OutcomeKind, Report, Snapshot, Tally, Trace};

use crate::lesson::input::PageInput;
use crate::runs::grid::Cell;
use crate::stage::pending::Pending;
use crate::theme::{Appearance, StyleRole, Theme};
use crate::widgets::letters::{self, FULL, QUARTER};
use crate::widgets::lines::{best_fit, capped_u16, centered, columns_in, first_fitting, join_values, skip_rows, write};
use crate::widgets::outcome::{WITH_CAVEAT, is_wrong, outcome_style};
use crate::widgets::{geometry, pane};

/// The width that the text keeps next to a count in block letters.
const TEXT_MIN: u16 = 9;
/// The width of `"completed"`.
const REPORT_COLUMNS: u16 = 11;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &PageInput<'_>, cell: Cell) {
    let grid = input.view.grid;
    let (Some((tally, kind)), Some(run)) = (grid.outcome(cell), grid.run(cell)) else {
        return centered(frame, area, "too long", input.view.appearance.style(StyleRole::Bad));
    };
    if let Some(now) = input.view.clock.summary
        && now < run.end()
    {
        // The run is still playing, so it has no outcome yet.
        return draw_count(frame, area, input, run, now);
    }

    let caveat = caveat::of_run(run);
    if is_count_enough(kind, caveat) && super::states_report(input) {
        draw_count(frame, area, input, run, run.end());
    } else {
        draw_outcome(frame, area, input, run, &tally, kind, caveat);
    }
}

/// Whether the count alone tells the outcome.
fn is_count_enough(kind: OutcomeKind, caveat: Option<Caveat>) -> bool {
    matches!(kind, OutcomeKind::Right | OutcomeKind::QuietDuplicate) && caveat.is_none()
}

/// Draws a finished run in up to three rows: the verdict, the count and the report.
fn draw_outcome(
    frame: &mut Frame<'_>,
    mut area: Rect,
    input: &PageInput<'_>,
    run: &Trace,
    tally: &Tally,
    kind: OutcomeKind,
    caveat: Option<Caveat>,
) {
    let appearance = input.view.appearance;
    let scenario = run.scenario();
    let outcome = if caveat.is_some() { WITH_CAVEAT } else { outcome_style(kind) };
    let counts = tally.charged_each(scenario);
    let number = counts.iter().map(u32::to_string).collect::<Vec<_>>().join("/");
    let counted = scenario.task.effect().counted_each(&counts);
    let labels = caveat.map_or(words(kind).labels, Caveat::labels);

    // Without colours, the fill is all that sets a wrong outcome apart.
    let is_alarm = outcome.role == StyleRole::Bad || (appearance.theme == Theme::Mono && is_wrong(kind));
    let style = |role| appearance.style(if is_alarm { StyleRole::Alarm } else { role });
    if is_alarm {
        pane::fill(frame, area, " ", style(outcome.role));
    }

    // In large type, the number stands to the left of the text.
    let [figure, rest] = geometry::split(area, QUARTER.width * capped_u16(number.len()) + 2);
    if super::is_large(input) && area.height >= QUARTER.height && rest.width >= TEXT_MIN {
        let figure = skip_rows(figure, usize::from((area.height - QUARTER.height).div_ceil(2)));
        letters::draw_centered(frame, figure, appearance, QUARTER, &number, style(outcome.role));
        area = Rect { width: rest.width - 1, ..rest };
    }

    let columns = usize::from(area.width);
    let glyph = appearance.glyph(outcome.glyph);
    let mut ledger = if is_count_enough(kind, caveat) {
        [&counted, &number].map(|count| count_label(appearance, kind, count)).to_vec()
    } else {
        vec![format!("{glyph} {counted}"), format!("{glyph}{counted}"), format!("{glyph} {number}")]
    };

    // Three rows can be centred only in an odd height. Otherwise the verdict follows the count, if it fits there.
    let has_verdict_row = area.height >= 3 && area.height % 2 == 1;
    if (kind != OutcomeKind::Right || caveat.is_some()) && !has_verdict_row {
        let count = ledger[0].clone();
        ledger.splice(..0, labels.map(|word| format!("{count}: {word}")));
    }
    let report = report_labels(run, tally);

    area = skip_rows(area, usize::from(area.height.saturating_sub(2) / 2));
    if has_verdict_row {
        centered(frame, area, &best_fit(appearance, &labels, columns), style(StyleRole::Dim));
        area = skip_rows(area, 1);
    }
    centered(frame, area, &best_fit(appearance, &ledger, columns), style(outcome.role));
    centered(frame, skip_rows(area, 1), &best_fit(appearance, &report, columns), style(StyleRole::Text));
}

/// The reports of a run's agents, longest form first.
fn report_labels(run: &Trace, tally: &Tally) -> [String; 3] {
    let reports = tally.said(run.scenario());
    let short = join_values(reports.iter().map(|report| report.map_or("nothing", names::of_report).to_owned()));
    let full = join_values(reports.iter().map(|report| match report {
        Some(report) => report.to_string(),
        None => "nothing".to_owned(),
    }));
    [format!("reported: {full}"), full, short]
}

/// `✓ 1 charge`, or `2 CHARGES`. A duplicate has capitals instead of its glyph, which would read as "times".
pub(super) fn count_label(appearance: Appearance, kind: OutcomeKind, counted: &str) -> String {
    match kind {
        OutcomeKind::QuietDuplicate => counted.to_uppercase(),
        _ => format!("{} {counted}", appearance.glyph(outcome_style(kind).glyph)),
    }
}

/// A run's count at one time.
struct Count {
    number: String,
    /// The word beside a number in large type.
    noun: String,
    /// Alternatives in normal type, longest first.
    labels: [String; 2],
    role: StyleRole,
}

impl Count {
    fn of(appearance: Appearance, run: &Trace, world: &Snapshot<'_>) -> Self {
        let effect = run.scenario().task.effect();
        let counts = world.charged_each();
        let number = counts.iter().map(u32::to_string).collect::<Vec<_>>().join("/");
        let noun = if counts == [1] { &effect.noun } else { &effect.plural };
        let plain = [effect.counted_each(&counts), number.clone()];
        let labels_of = |kind| plain.each_ref().map(|count| count_label(appearance, kind, count));
        let is_completed = run.agents().all(|agent| matches!(world.report_of(agent), Some((_, Report::Completed))));

        let (role, noun, labels) = if world.is_duplicate() {
            (StyleRole::Alarm, noun.to_uppercase(), labels_of(OutcomeKind::QuietDuplicate))
        } else if world.charged() == 0 {
            (StyleRole::Dim, noun.to_string(), plain)
        } else if !is_completed || counts.contains(&0) {
            (StyleRole::Title, noun.to_string(), plain)
        } else if Pending::in_run(run, world).is_some() {
            (StyleRole::Late, "so far".to_owned(), [format!("{number} so far"), number.clone()])
        } else {
            let right = outcome_style(OutcomeKind::Right);
            (right.role, format!("{noun} {}", appearance.glyph(right.glyph)), labels_of(OutcomeKind::Right))
        };
        Self { number, noun, labels, role }
    }
}

/// The report or, until there is one, what the agent is doing. Longest first.
fn agent_words(run: &Trace, world: &Snapshot<'_>) -> [String; 2] {
    if let Some(agent) = run.agents().find(|agent| world.report_of(*agent).is_none()) {
        let verb = match world.doing_of(agent) {
            Activity::Attempting(2..) => "retries",
            Activity::LookingUp(_) => "checks",
            Activity::Down { .. } => "crashed",
            _ => "waits",
        };
        return [format!("agent {verb}"), verb.to_owned()];
    }
    let reports = run.agents().filter_map(|agent| world.report_of(agent));
    let status = join_values(reports.map(|(_, report)| names::of_report(report).to_owned()));
    [format!("\"{status}\""), status]
}

/// Draws the count at a time, in the largest letters that fit beside its noun, and below that the agent's status.
fn draw_count(frame: &mut Frame<'_>, area: Rect, input: &PageInput<'_>, run: &Trace, now: Time) {
    let appearance = input.view.appearance;
    let world = Snapshot::at(run, now);
    let Count { number, noun, labels, role } = Count::of(appearance, run, &world);
    let style = appearance.line_style(role);
    let agent = agent_words(run, &world);
    let is_alarm = role == StyleRole::Alarm;
    let agent_style = if is_alarm { appearance.quiet(role) } else { appearance.style(StyleRole::Dim) };
    if is_alarm {
        pane::fill(frame, area, " ", style);
    }

    // Every noun gets the same columns, so that the number stays in place.
    let effect = run.scenario().task.effect();
    let noun_columns = capped_u16(width(&effect.plural).max(width(&effect.noun)) + 2).max(TEXT_MIN);
    let digits = capped_u16(number.len());
    let fonts: &[_] = if super::is_large(input) { &[FULL, QUARTER] } else { &[] };
    let largest =
        fonts.iter().find(|font| font.height <= area.height && font.width * digits + 1 + noun_columns <= area.width);

    let Some(&font) = largest else {
        // Normal type: the count above the agent's status.
        let row = skip_rows(area, usize::from(area.height.saturating_sub(1) / 2));
        centered(frame, row, &best_fit(appearance, &labels, area.width.into()), style);

        // A phone has room for the noun only below the number.
        let unit = if role == StyleRole::Good && world.charged() == 1 { effect.noun.as_str() } else { &noun };
        if area.width <= TEXT_MIN && width(&labels[0]) > area.width.into() && width(unit) <= area.width.into() {
            return centered(frame, skip_rows(row, 1), unit, style);
        }
        let status = first_fitting(&agent, columns_in(area)).map_or("", String::as_str);
        return centered(frame, skip_rows(row, 1), status, agent_style);
    };

    // Large type: the number on the left, and its noun above the agent's status on the right.
    let columns = font.width * digits;
    let both = skip_rows(
        geometry::centered_columns(area, columns + 1 + noun_columns.max(REPORT_COLUMNS)),
        usize::from((area.height - font.height).div_ceil(2)),
    );
    let [figure, rest] = geometry::split(both, columns + 1);
    let rest = skip_rows(Rect { width: area.right() - rest.x, ..rest }, usize::from(font.height / 2 - 1));
    let status = first_fitting(&agent, rest.width.into()).map_or("", String::as_str);
    letters::draw_centered(frame, figure, appearance, font, &number, style);
    write(frame, rest, &Line::styled(noun, style));
    write(frame, skip_rows(rest, 1), &Line::styled(status, agent_style));
}
