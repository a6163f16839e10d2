//! The glyph and the style of each outcome.
//!
//! An outcome compares the ledger with the agent's report. For example, a duplicate is *quiet* if the agent reports
//! "completed", and otherwise *loud*. A *false success* is a report of "completed" without the intended effect.

use std::fmt::Display;

use ratatui::style::{Modifier, Style};
use retryscope_core::judgement::Judgement;
use retryscope_core::judgement::caveat::Caveat;
use retryscope_core::trace::{OutcomeKind, Report, Trace};

use super::lines::LineBuilder;
use crate::theme::{Appearance, Glyph, StyleRole, Theme};

/// A report of "failed" has no role of its own, so it borrows one. It must not look like "unknown".
const FAILED: StyleRole = StyleRole::Request;

#[derive(Clone, Copy)]
pub(crate) struct OutcomeStyle {
    pub(crate) role: StyleRole,
    pub(crate) glyph: Glyph,
}

/// Replaces the outcome's style if a run has a [caveat](retryscope_core::judgement::caveat): its count could mislead, as
/// with a single charge of the wrong amount.
pub(crate) const WITH_CAVEAT: OutcomeStyle = OutcomeStyle { role: StyleRole::Unknown, glyph: Glyph::Unsure };

/// An outcome looks the same on every screen.
pub(crate) const fn outcome_style(kind: OutcomeKind) -> OutcomeStyle {
    let (role, glyph) = match kind {
        OutcomeKind::Right => (StyleRole::Good, Glyph::Done),
        OutcomeKind::HonestUnknown => (StyleRole::Honest, Glyph::Honest),
        OutcomeKind::HonestFailure => (FAILED, Glyph::HonestFailure),
        OutcomeKind::FalseFailure => (StyleRole::WARNING, Glyph::FalseFailure),
        OutcomeKind::FalseSuccess => (StyleRole::Bad, Glyph::FalseSuccess),
        OutcomeKind::LoudDuplicate => (StyleRole::Bad, Glyph::LoudDuplicate),
        OutcomeKind::QuietDuplicate => (StyleRole::Bad, Glyph::Failed),
    };
    OutcomeStyle { role, glyph }
}

/// Treats a loud duplicate as a quiet one, for screens that also show the report. The two differ only in that report.
pub(crate) const fn merge_duplicate_kinds(kind: OutcomeKind) -> OutcomeKind {
    if matches!(kind, OutcomeKind::LoudDuplicate) { OutcomeKind::QuietDuplicate } else { kind }
}

pub(crate) fn is_wrong(kind: OutcomeKind) -> bool {
    Judgement::of_outcome(kind) == Judgement::Wrong
}

/// The style of a result on a solid bar. Without colours all bars would look alike, so only a wrong result gets one.
pub(crate) fn result_bar_style(appearance: Appearance, role: StyleRole, is_wrong: bool) -> Style {
    if appearance.theme == Theme::Mono && !is_wrong {
        appearance.style(StyleRole::Title)
    } else {
        appearance.filled(role)
    }
}

/// The outcome's glyph followed by `text`, both in the outcome's colour.
pub(crate) fn outcome_label(appearance: Appearance, kind: OutcomeKind, text: impl Display) -> LineBuilder {
    label_with_caveat(appearance, kind, None, text)
}

/// Like [`outcome_label`], but in the style [`WITH_CAVEAT`] if there is a caveat.
pub(crate) fn label_with_caveat(
    appearance: Appearance,
    kind: OutcomeKind,
    caveat: Option<Caveat>,
    text: impl Display,
) -> LineBuilder {
    let OutcomeStyle { role, glyph } = if caveat.is_some() { WITH_CAVEAT } else { outcome_style(kind) };
    LineBuilder::new(appearance).glyph(role, glyph).text(role, format!(" {text}"))
}

/// The final number of effects, such as `2 charges`, or `1 / 0 charges` for two operations.
pub(crate) fn effect_count_text(trace: &Trace) -> String {
    let scenario = trace.scenario();
    scenario.task.effect().counted_each(&trace.tally().charged_each(scenario))
}

/// The style of a cell in a map of outcomes. `Good` outcomes get no solid background, so that they differ from wrong
/// ones by more than red and green.
pub(crate) fn map_cell_style(appearance: Appearance, role: StyleRole) -> Style {
    let style = appearance.style(role);
    match role {
        StyleRole::Dim => style,
        StyleRole::Good => style.remove_modifier(Modifier::BOLD),
        // An honest "unknown" or "failed" normally gets a background, from `REVERSED` below. Without colours, that
        // background would make the cell look like a wrong outcome.
        StyleRole::Honest | FAILED if appearance.theme == Theme::Mono => style.remove_modifier(Modifier::BOLD),
        StyleRole::Bad => appearance.filled(role),
        _ => style.add_modifier(Modifier::REVERSED),
    }
}

/// The style of a report, regardless of whether it is true.
pub(crate) const fn report_style(report: Report) -> OutcomeStyle {
    let (role, glyph) = match report {
        Report::Completed => (StyleRole::Good, Glyph::Done),
        Report::Failed | Report::FailedBecause(_) => (FAILED, Glyph::Failed),
        Report::UnknownEscalate => (StyleRole::Honest, Glyph::Honest),
    };
    OutcomeStyle { role, glyph }
}
