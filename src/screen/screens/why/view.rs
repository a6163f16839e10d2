//! The Why screen: the causes in time order, the fix, and the stage with the number of each cause.
//!
//! ```text
//!   Why are there 2 charges?
//!   1  Request 1 took 90 s to arrive, so the agent timed out.
//!   2  The lookup ran before request 1 arrived, so the agent retried.
//!   3  Without a key, the service could not spot the repeat.
//!  Fix Pin the key: save it and the first arguments, and resend those.
//!      Drop the lookup. Stop if refused. After the last attempt, report unknown.
//!        ╭ Agent ──────╮   In flight   ╭ Ledger ──────╮
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::model::Time;
use retryscope_core::model::number::counted;
use retryscope_core::recipe;
use retryscope_core::recipe::fix::StepRole;
use retryscope_core::trace::{OutcomeKind, Snapshot};

use super::state::Why;
use crate::explain::causes::Explanation;
use crate::explain::fix::Fix;
use crate::explain::wording::duplicate_name;
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::input::ViewInput;
use crate::frame::{chrome, titles};
use crate::stage::scene::Scene;
use crate::stage::{circumstances, preview};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{self, LineBuilder, skip_rows, width_inside_margins, write_paragraph};
use crate::widgets::text_block::{SectionPriority, TextBlock, wrap_prose};
use crate::widgets::{geometry, headline};

/// The column at which the sentences start.
const INDENT: usize = 5;
/// The rows that the longest of the 16 runs needs, with its status.
const STAGE_ROWS: u16 = 14;
/// A smaller stage is left out.
const STAGE_ROWS_MIN: u16 = 5;

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, why: &Why, input: &ViewInput<'_>) {
    let trace = input.trace();
    let name = circumstances::run_name(input);
    let title = format!("Why  {name}");
    let status = titles::contract_label(input, area.width).unwrap_or_default();
    let body = geometry::content_area(chrome::draw_title_and_footer(frame, area, input, &title, &status));

    let explained_until = why.explained_until();
    let snapshot = Snapshot::at(trace, explained_until);
    let explanation = why.explanation(trace, &snapshot);
    let scene = Scene {
        snapshot,
        animated_at: explained_until,
        shows_future: false,
        causes: &explanation.causes,
        // A long run scrolls to the selected cause.
        scroll_to: why.selected_cause().map(|cause| cause.at),
        ..Scene::at_clock_time(input, trace)
    };

    let circumstances_line = circumstances::line_about(&[trace], input, "In this run,", width_inside_margins(body));
    let notices =
        circumstances_line.into_iter().chain(unseen_charge_notice(input, why, width_inside_margins(body))).collect();
    let mut text = build_text(&scene, why, &explanation, notices, width_inside_margins(body));
    if let Some(fix) = why.shown_fix(input.grid) {
        add_fix(&mut text, scene.appearance, &fix, body);
    }
    text.add_optional_space();
    // If the model rewords its call, the stage needs one more row to quote it.
    let stage_rows = if input.grid.has_rewording() { STAGE_ROWS + 1 } else { STAGE_ROWS };
    text.fit_to_height(body.height.saturating_sub(stage_rows));
    input.announce_lines_to_screen_reader(AnnouncementTopic::Result, text.lines());
    write_paragraph(frame, body, &text.lines().cloned().collect::<Vec<_>>());

    let stage = skip_rows(body, text.row_count().into());
    if stage.height >= STAGE_ROWS_MIN {
        preview::draw_at_clock_time(frame, stage, &scene);
    }
}

/// A notice for a user who opened Why in mid-run. If the clock is at 00:40 and a charge follows at 01:30, the
/// explanation includes a charge that they have not seen yet.
fn unseen_charge_notice(input: &ViewInput<'_>, why: &Why, columns: usize) -> Option<Line<'static>> {
    let at = input.clock.at;
    let has_started_watching = at > Time::ZERO;
    let has_unseen_charge = has_started_watching && why.charges.last().is_some_and(|effect| effect.at > at);
    let sentence = format!(" Here the run plays on from {at} to its end.");
    has_unseen_charge
        .then(|| LineBuilder::new(input.appearance).truncated_text(StyleRole::WARNING, &sentence, columns).into_line())
}

fn build_text(
    scene: &Scene<'_>,
    why: &Why,
    explanation: &Explanation,
    notices: Vec<Line<'static>>,
    columns: usize,
) -> TextBlock {
    let appearance = scene.appearance;
    let mut text = TextBlock::default();
    text.add_optional_space();
    text.add(SectionPriority::Required, notices);

    if explanation.causes.is_empty() {
        text.add(SectionPriority::Required, headline::lines(appearance, &explanation.headline, columns));
        text.add_optional_space();
        // If the run has a caveat, `explanation.detail` describes it.
        if scene.caveat_about_count().is_some() {
            text.add(SectionPriority::Required, indented(appearance, &explanation.detail, columns));
        }
    } else {
        text.add(SectionPriority::Required, headline::lines(appearance, &question(scene, why), columns));
        text.add_optional_space();
        add_causes(&mut text, appearance, explanation, why, columns);
    }
    text
}

fn add_causes(text: &mut TextBlock, appearance: Appearance, explanation: &Explanation, why: &Why, columns: usize) {
    for (index, cause) in explanation.causes.iter().enumerate() {
        let number =
            LineBuilder::new(appearance).styled_text(format!(" {} ", index + 1), appearance.filled(StyleRole::WARNING));
        let (label, role) = if why.is_cause_selected(index) {
            (number.glyph(StyleRole::Highlight, Glyph::Chosen), StyleRole::Title)
        } else {
            (number, StyleRole::Text)
        };
        text.add(SectionPriority::Required, lines::wrap_beside_heading(label, INDENT, role, &cause.sentence, columns));
    }
}

/// The steps take precedence over the stage. If even the whole `body` is too small for them, the last ones are counted.
fn add_fix(text: &mut TextBlock, appearance: Appearance, fix: &Fix, body: Rect) {
    let columns = width_inside_margins(body);
    let free_rows = usize::from(body.height).saturating_sub(text.required_rows());
    let with_first_steps = |count: usize| {
        let mut lines = step_lines(appearance, &fix.steps[..count], columns);
        let hidden = fix.steps.len() - count;
        if hidden > 0 {
            let notice = format!("A taller window shows {}.", counted(hidden, "more step"));
            lines.extend(indented(appearance, &notice, columns));
        }
        lines
    };
    let fitting = (1..=fix.steps.len()).rev().map(with_first_steps).find(|lines| lines.len() <= free_rows);

    text.add(SectionPriority::Low, [Line::default()]);
    text.add(SectionPriority::Required, fitting.unwrap_or_else(|| with_first_steps(0)));
    let closing = format!("{} For code, run `{}`.", fix.closing_remark.unwrap_or_default(), recipe::COMMAND);
    text.add(SectionPriority::High, indented(appearance, closing.trim_start(), columns));
}

/// A paragraph for each group of steps. Those that this run needs are bold, and those that Enter does not play are
/// marked as later.
fn step_lines(appearance: Appearance, steps: &[(StepRole, String)], columns: usize) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    for group in steps.chunk_by(|(role, _), (next, _)| role == next || !role.is_applied()) {
        let sentences = group.iter().map(|(_, sentence)| sentence.as_str()).collect::<Vec<_>>().join(" ");
        let (style, paragraph) = match group[0].0 {
            StepRole::Needed => (StyleRole::Title, sentences),
            // "Only after that, resend …" says for itself that it comes later.
            StepRole::Precaution | StepRole::AfterService => (StyleRole::Text, sentences),
            StepRole::Later => (StyleRole::Text, format!("Further changes: {sentences}")),
        };
        let label = LineBuilder::new(appearance).text(StyleRole::Good, if lines.is_empty() { "Fix" } else { "" });
        lines.extend(lines::wrap_beside_heading(label, INDENT, style, &paragraph, columns));
    }
    lines
}

fn indented(appearance: Appearance, text: &str, columns: usize) -> Vec<Line<'static>> {
    let mut lines = wrap_prose(appearance, StyleRole::Text, text, columns.saturating_sub(INDENT));
    for line in &mut lines {
        line.spans.insert(0, " ".repeat(INDENT).into());
    }
    lines
}

/// The question that the causes answer.
fn question(scene: &Scene<'_>, why: &Why) -> String {
    let trace = scene.trace;
    let effect = trace.scenario().task.effect();
    let noun = &effect.noun;
    let agent = if trace.agents().len() > 1 { "an agent" } else { "the agent" };
    match (why.explained_duplicate(), trace.worst()) {
        (Some(_), _) if why.charges.len() == 2 => format!("Why are there {}?", effect.counted(2)),
        // With more than two charges, name the one that is explained.
        (Some(duplicate), _) => format!("Why is {} a duplicate?", trace.effect_id(duplicate.id)),
        (None, OutcomeKind::HonestUnknown) => "Why does a person have to decide?".to_owned(),
        (None, OutcomeKind::FalseFailure) => {
            // The effect may come before or after the report.
            format!("Why is there {}, although {agent} reports \"failed\"?", effect.noun_with_article())
        }
        (None, OutcomeKind::FalseSuccess) if trace.unintended_success().is_some() => {
            format!("Why is the {noun} not the one that was intended?")
        }
        (None, OutcomeKind::FalseSuccess) => {
            format!("Why does {agent} report \"completed\" without {}?", effect.noun_with_article())
        }
        (None, OutcomeKind::HonestFailure) => format!("Why is there no {noun}?"),
        (None, _) => format!("Why is there no {}?", duplicate_name(trace, noun)),
    }
}
