//! Renders the search tab: progress, findings, bounds and the smallest counterexample.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use crate::model::Effect;
use crate::model::number::{counted, thousands};
use crate::model::text::width;
use crate::search::explore::Findings;
use crate::search::{Bounds, Forbid};
use crate::trace::OutcomeKind;
use crate::tui::app::App;
use crate::tui::maps::search::Search;
use crate::tui::maps::work::AnyTask;
use crate::tui::theme::{Appearance, Glyph, StyleRole};
use crate::tui::view::lines::{LineBuilder, columns_in, flow, paragraph, percent, wrapped};
use crate::tui::view::outcome::{OutcomeStyle, outcome_label, outcome_style};

/// The widths of an outcome's label, and of its count and share.
const NAMES: usize = 18;
const FIGURES: usize = 9 + 8;

/// Renders the tab. Returns the remaining area.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) -> Rect {
    let appearance = app.appearance();
    let search = &app.evidence.search;
    let columns = columns_in(area);
    let low = area.height < 18;
    let mut lines = verdict(appearance, search, columns);
    let found = search.task.latest.as_ref().and_then(|found| found.as_ref());
    if let Some(found) = found {
        let in_short =
            counts(found).map(|(kind, count)| outcome_label(appearance, kind, format!("{} {kind}", thousands(count))));
        lines.extend(if low {
            flow(appearance, in_short.collect(), columns)
        } else {
            shares(appearance, found, columns)
        });
    }
    // A low screen shows no shares.
    let shares = if low { "" } else { " Shares of plans are not probabilities." };
    let bounds = format!("Searched: {}.{shares}", search.bounds.describe(app.trace().scenario()));
    lines.extend(wrapped(appearance, StyleRole::Dim, &bounds, columns));
    if let Some(found) = found
        && search.task.is_whole()
    {
        lines.extend(wrapped(appearance, StyleRole::Text, &end(found, app.trace().scenario().task.effect()), columns));
    }
    paragraph(frame, area, &lines)
}

/// The question and progress, or the result once the search is complete.
fn verdict(appearance: Appearance, search: &Search, columns: usize) -> Vec<Line<'static>> {
    let question = format!("Is there a fault plan that ends in {}?", search.forbids().0);
    let mut lines = wrapped(appearance, StyleRole::Title, &question, columns);
    let plans = |found: &Findings| counted(found.plans(), "plan");
    let stopped = match &search.task.latest {
        Some(Some(found)) if search.task.is_whole() => return answer(appearance, search, found, columns),
        Some(None) => format!(
            "This search may need more than {} plans. Use fewer calls ([) or faults (-), or run retryscope \
             explore --force.",
            thousands(Bounds::PLANS_MAX)
        ),
        so_far if search.task.is_running() => {
            let label = so_far.as_ref().and_then(|found| found.as_ref()).map(|found| plans(found) + " so far");
            lines.push(progress_bar(appearance, search.task.progress, label.as_deref().unwrap_or("starting"), columns));
            return lines;
        }
        None => "Stopped before anything was found. Space searches again.".to_owned(),
        Some(Some(found)) => format!(
            "Stopped after {} with {}. The search is incomplete. Space searches again.",
            plans(found),
            counted(found.forbidden, "forbidden outcome")
        ),
    };
    lines.extend(wrapped(appearance, StyleRole::Late, &stopped, columns));
    lines
}

fn answer(appearance: Appearance, search: &Search, findings: &Findings, columns: usize) -> Vec<Line<'static>> {
    let (role, glyph, how_many) = match findings.forbidden {
        0 => (StyleRole::Good, Glyph::Done, "None".to_owned()),
        n => (StyleRole::Bad, Glyph::Failed, thousands(n)),
    };
    let (what, forbidden) = search.forbids();
    let end = if findings.forbidden > 1 { "end" } else { "ends" };
    let left_out = match findings.too_long {
        0 => String::new(),
        n => format!(" {} skipped: too many events.", counted(n, "run")),
    };
    // Mention false failures even if they are not forbidden.
    let falsely = match findings.counts.of(OutcomeKind::FalseFailure) {
        n if n > 0 && findings.forbidden > 0 && !forbidden.contains(&Forbid::Kind(OutcomeKind::FalseFailure)) => {
            format!(" {} more end in a false failure.", thousands(n))
        }
        _ => String::new(),
    };
    let symbol = appearance.glyph(glyph);
    let plans = thousands(findings.plans());
    let text = format!("{symbol} {how_many} of {plans} fault plans {end} in {what}.{falsely}{left_out}");
    wrapped(appearance, role, &text, columns)
}

fn progress_bar(appearance: Appearance, (done, of): (usize, usize), label: &str, columns: usize) -> Line<'static> {
    let room = columns.saturating_sub(width(label) + 8).min(60);
    let part = (done * 1_000).checked_div(of).unwrap_or(0) as u64;
    let words = LineBuilder::new(appearance).bar(StyleRole::Request, room, part, Glyph::TimerFull, Glyph::TimerEmpty);
    words.text(StyleRole::Text, format!(" {:>3} % {label}", part / 10)).line()
}

/// Plans per outcome, as bars.
fn shares(appearance: Appearance, found: &Findings, columns: usize) -> Vec<Line<'static>> {
    let plans = found.plans();
    let room = columns.saturating_sub(NAMES + FIGURES + 1);
    let line = |(kind, count): (OutcomeKind, u64)| {
        let OutcomeStyle { glyph, role, .. } = outcome_style(kind);
        // Give every outcome at least one cell.
        let cells = usize::try_from(count * room as u64 / plans).unwrap_or(room).max(1);
        let fill = appearance.glyph(if appearance.ascii { glyph } else { Glyph::Bar }).repeat(cells);
        outcome_label(appearance, kind, format!("{:<1$}", kind.words(), NAMES - 2))
            .text(role, format!("{:>9}", thousands(count)))
            .text(StyleRole::Dim, format!("{:>8}", percent(count, plans)))
            .text(role, format!(" {fill}"))
            .line()
    };
    counts(found).map(line).collect()
}

/// The outcomes that occurred, with their counts.
fn counts(found: &Findings) -> impl Iterator<Item = (OutcomeKind, u64)> {
    OutcomeKind::ALL.into_iter().map(|kind| (kind, found.counts.of(kind))).filter(|(_, count)| *count > 0)
}

/// Describes the counterexample, or the limits of finding none.
fn end(found: &Findings, effect: &Effect) -> String {
    let Some(smallest) = &found.smallest else {
        let except = match found.idle {
            0 => String::new(),
            idle => format!(", except {}", counted(idle, "redundant plan")),
        };
        return format!(
            "Every fault plan within these bounds was run{except}. More calls, more faults or other kinds of \
             fault were not tested."
        );
    };
    let plan = smallest.plan.describe();
    let faults = match smallest.plan.len() {
        0 => "With no fault at all".to_owned(),
        1 => format!("One fault is enough: {plan}"),
        n => format!("{n} faults are enough: {plan}"),
    };
    format!("{faults}. {}", effect.reword(smallest.kind.meaning()))
}
