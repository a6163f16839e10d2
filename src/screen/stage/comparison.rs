//! The words above runs that share a clock: how they differ, and since when.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::model::Time;
use retryscope_core::model::text::{capital, width};
use retryscope_core::sim::TooManyEvents;
use retryscope_core::trace::Trace;

use super::scene::Scene;
use super::{caption, circumstances};
use crate::frame::annotations::Topic;
use crate::frame::input::ViewInput;
use crate::runs::side_by_side::Runs;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::headline;
use crate::widgets::lines::{best_fit, columns_in, paragraph, styled};
use crate::widgets::text_block::{Priority, TextBlock};

/// The rows that the text leaves for the diagrams and the progress bar. Any of the 16 standard runs fits in them.
const PICTURE_ROWS: u16 = 19;
const JUMP_HINT: &str = "] skips the wait.";

/// A run as far as the clock. Only a lesson page can ask for its future.
pub(crate) fn scene<'a>(input: &'a ViewInput<'a>, trace: &'a Trace) -> Scene<'a> {
    let scene = Scene::of(input, trace);
    Scene { future: scene.future && input.is_lesson_page(), until: trace.end(), ..scene }
}

/// Draws a headline, the first of the alternative sentences that fits, and any remarks. Returns the rest of the area.
pub(crate) fn draw_text(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ViewInput<'_>,
    headline: &str,
    sentences: &[String],
    remarks: impl IntoIterator<Item = Line<'static>>,
) -> Rect {
    input.announce(Topic::Goal, headline);
    let columns = columns_in(area);
    let mut text = TextBlock::default();
    text.add_space();
    // The key bar may have no room for the jump over a long wait.
    let hinted = sentences.iter().map(|sentence| format!("{sentence} {JUMP_HINT}")).chain([JUMP_HINT.to_owned()]);
    let offers_jump = input.clock.idle.is_some() && input.clock.at > Time::ZERO && !input.is_seat();
    let sentences = if offers_jump { hinted.collect() } else { sentences.to_vec() };
    text.add(Priority::Required, two_rows(input.appearance, headline, &sentences, columns));
    text.add(Priority::Required, circumstances::line(input, "In each run,", columns));
    text.add(Priority::Required, remarks);
    text.add(Priority::Low, [Line::default()]);
    text.fit(area.height.saturating_sub(PICTURE_ROWS));
    paragraph(frame, area, &text.lines().cloned().collect::<Vec<_>>())
}

/// A headline, and below it the first sentence that fits. A long headline takes both rows.
pub(crate) fn two_rows(
    appearance: Appearance,
    headline: &str,
    sentences: &[String],
    columns: usize,
) -> Vec<Line<'static>> {
    let mut lines = headline::lines(appearance, headline, columns);
    let fitting = sentences.iter().any(|sentence| width(sentence) < columns);
    let sentence = if fitting { format!(" {}", best_fit(appearance, sentences, columns - 1)) } else { String::new() };
    if lines.len() < 2 {
        lines.extend(styled(appearance, StyleRole::Text, vec![sentence]));
    }
    lines
}

/// When the runs diverge and what happens in the selected one, from the longest wording to the shortest.
pub(crate) fn sentences(input: &ViewInput<'_>, runs: &Runs) -> Vec<String> {
    let identical = identical(input, runs);
    let selected = &runs.rows[runs.row];
    let Some(trace) = &selected.trace else { return vec![format!("{}: {TooManyEvents}.", capital(&selected.name))] };
    let event = caption::of(&scene(input, trace)).headline;
    let number = runs.row + 1;
    vec![format!("{identical} Run {number}: {event}"), identical]
}

/// How long the runs are alike. A divergence after the clock is not mentioned.
pub(crate) fn identical(input: &ViewInput<'_>, runs: &Runs) -> String {
    // `parts` is the earliest point at which any run differs from the first one.
    let until = match runs.parts {
        Some((_, divergence)) if divergence.at <= input.clock.at => format!("until {}", divergence.at),
        _ if input.clock.at < input.clock.end => "so far".to_owned(),
        _ => "to the end".to_owned(),
    };
    let mut faults = runs.traces().map(|trace| &trace.scenario().fault.plan);
    let first = faults.next();
    // A bare "identical" would contradict the picture, which shows a different key or a delayed message before that has
    // any consequence.
    if faults.all(|fault| Some(fault) == first) {
        format!("Apart from their keys, the runs are identical {until}.")
    } else {
        format!("For the agent and the service, the runs are identical {until}.")
    }
}
