//! A preview of a whole run: its timeline above a list of its events.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::lines::{Words, beside, columns_in, extent, lower, paragraph};
use super::{Scene, ladder};
use crate::trace::{Event, EventKind, Trace, story};
use crate::tui::theme::{Look, StyleRole};

/// The minimum width and height of the timeline.
pub(super) const LEAST: (u16, u16) = (40, 8);
const STORY_MIN: u16 = 3;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, look: Look, trace: &Trace) {
    if area.height < STORY_MIN || area.width < LEAST.0 {
        return;
    }
    // An extra line triggers the ellipsis.
    let story = story(look, trace, columns_in(area), usize::from(area.height) + 1);
    let high = match area.height {
        // Without room for a timeline, only the events are listed.
        rows if rows < LEAST.1 => 0,
        rows if rows < ladder::ROWS_MAX => rows,
        rows => rows.saturating_sub(extent(story.len() + 1)).clamp(LEAST.1, ladder::ROWS_MAX),
    };
    let below = lower(area, usize::from(high + high.min(1)));
    if high > 0 {
        ladder::draw(frame, Rect { height: high, ..area }, &Scene::whole(look, trace));
    }
    paragraph(frame, below, &story);
}

/// Draws text, and the preview below it.
pub(super) fn below(frame: &mut Frame<'_>, area: Rect, look: Look, words: &[Line<'_>], trace: Option<&Trace>) {
    let rest = paragraph(frame, area, words);
    if let Some(trace) = trace {
        draw(frame, lower(rest, 1), look, trace);
    }
}

/// The events in at most `rows`. Sends and arrivals are left to the timeline.
fn story(look: Look, trace: &Trace, columns: usize, rows: usize) -> Vec<Line<'static>> {
    let events = (0..).map_while(|place| trace.event(place));
    let sentences = events.filter(|event| !matches!(event.what, EventKind::Sent(_) | EventKind::Arrived(_)));
    let sentences: Vec<(String, &Event)> = sentences.take(rows).map(|event| (event.at.to_string(), event)).collect();
    let indent = sentences.iter().map(|(at, _)| at.len() + 2).max().unwrap_or(0);
    let lines = sentences.into_iter().flat_map(|(at, event)| {
        let at = Words::new(look).say(StyleRole::Dim, at);
        beside(at, indent, StyleRole::Text, &story::sentence(trace, event), columns)
    });
    lines.take(rows).collect()
}
