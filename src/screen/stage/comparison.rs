//! The words above runs that share a clock: how they differ, and since when.
//!
//! Below a headline, one sentence reads, for example: "Apart from their keys, the runs are identical until 00:31."
//! Callers pass several wordings of that sentence, longest first, and the first that fits is drawn.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::model::Time;
use retryscope_core::model::text::{capital, width};
use retryscope_core::sim::TooManyEvents;
use retryscope_core::trace::Trace;

use super::scene::Scene;
use super::{caption, circumstances};
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::input::ViewInput;
use crate::runs::side_by_side::Runs;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::headline;
use crate::widgets::lines::{best_fit, styled, width_inside_margins, write_paragraph};
use crate::widgets::text_block::{SectionPriority, TextBlock};

/// The rows that the text leaves for the diagrams and the progress bar. Any of the 16 standard runs fits in them.
const PICTURE_ROWS: u16 = 19;
/// `]` is the key to press.
const JUMP_HINT: &str = "] skips the wait.";

/// The scene of one compared run. Events after the clock are shown only if a lesson page asks for them. The picture
/// always ends where this run's trace ends, even if the run is live.
pub(crate) fn scene<'a>(input: &'a ViewInput<'a>, trace: &'a Trace) -> Scene<'a> {
    let scene = Scene::at_clock_time(input, trace);
    Scene { shows_future: scene.shows_future && input.is_lesson_page(), picture_end: trace.end(), ..scene }
}

/// Draws a headline about the `runs`, the first of the `wordings` that fits, and any remarks. Returns the area below.
pub(crate) fn draw_text(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ViewInput<'_>,
    runs: &Runs,
    headline: &str,
    wordings: &[String],
    remarks: impl IntoIterator<Item = Line<'static>>,
) -> Rect {
    input.announce_to_screen_reader(AnnouncementTopic::Goal, headline);
    let columns = width_inside_margins(area);

    // During a long wait, the sentence names the key that skips it, because the key bar may have no room for that key.
    // A seat has buttons instead of keys.
    let is_in_long_wait = input.clock.long_wait.is_some() && input.clock.at > Time::ZERO;
    let wordings = if is_in_long_wait && !input.is_seat() {
        wordings.iter().map(|wording| format!("{wording} {JUMP_HINT}")).chain([JUMP_HINT.to_owned()]).collect()
    } else {
        wordings.to_vec()
    };

    let traces: Vec<&Trace> = runs.traces().collect();
    let mut text = TextBlock::default();
    text.add_optional_space();
    let headline = headline::lines(input.appearance, headline, columns);
    // The headline and the sentence share two rows, so a long headline leaves no room for the sentence.
    let sentence = if headline.len() < 2 { sentence_line(input.appearance, &wordings, columns) } else { Vec::new() };
    text.add(SectionPriority::Required, headline);
    text.add(SectionPriority::Required, circumstances::further_agents_line(&traces, input.appearance, columns));
    text.add(SectionPriority::Required, sentence);
    text.add(SectionPriority::Required, circumstances::line_about(&traces, input, "In each run,", columns));
    text.add(SectionPriority::Required, remarks);
    text.add(SectionPriority::Low, [Line::default()]);
    text.fit_to_height(area.height.saturating_sub(PICTURE_ROWS));
    write_paragraph(frame, area, &text.lines().cloned().collect::<Vec<_>>())
}

/// The first of the `wordings` that fits, or else a blank row.
fn sentence_line(appearance: Appearance, wordings: &[String], columns: usize) -> Vec<Line<'static>> {
    // The sentence is indented by one column.
    let any_fits = wordings.iter().any(|wording| width(wording) < columns);
    let sentence = if any_fits { format!(" {}", best_fit(appearance, wordings, columns - 1)) } else { String::new() };
    styled(appearance, StyleRole::Text, vec![sentence]).collect()
}

/// When the runs diverge and what happens in the selected one, from the longest wording to the shortest.
pub(crate) fn sentences(input: &ViewInput<'_>, runs: &Runs) -> Vec<String> {
    let identical = identical_until_sentence(input, runs);
    let selected_index = runs.row;
    let selected = &runs.rows[selected_index];
    // A run lacks a trace if it had too many events to simulate. The message of that error is shown instead.
    let Some(trace) = &selected.trace else { return vec![format!("{}: {TooManyEvents}.", capital(&selected.name))] };
    let event = caption::for_scene(&scene(input, trace)).headline;
    let number = selected_index + 1;
    vec![format!("{identical} Run {number}: {event}"), identical]
}

/// The sentence that says how long the runs are identical. A divergence after the clock is not mentioned.
pub(crate) fn identical_until_sentence(input: &ViewInput<'_>, runs: &Runs) -> String {
    // `parts` is the point at which the runs first part ways.
    let first_divergence = runs.parts.as_ref().map(|(_run, divergence)| divergence.at);
    let until = if let Some(diverged_at) = first_divergence
        && diverged_at <= input.clock.at
    {
        format!("until {diverged_at}")
    } else if input.clock.at < input.clock.end {
        "so far".to_owned()
    } else {
        "to the end".to_owned()
    };

    let mut faults = runs.traces().map(|trace| &trace.scenario().fault.plan);
    let first = faults.next();
    let share_one_fault = faults.all(|fault| Some(fault) == first);
    // Even before the runs diverge, the picture can show different keys. With different faults, the network can differ
    // too, so the second wording speaks only of the agent and the service.
    if share_one_fault {
        format!("Apart from their keys, the runs are identical {until}.")
    } else {
        format!("For the agent and the service, the runs are identical {until}.")
    }
}
