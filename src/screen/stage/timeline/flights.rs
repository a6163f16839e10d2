//! The In flight lanes: each request, and each message that is late or lost, as an arrow that lasts as long as it does.
//!
//! Other messages are drawn only if the scale leaves room for their names. If two arrows have to share a row, the one
//! that is on time is in front, with its number: `━━ request 1 ━━━━ 2▶ ━━━━━━▶`.

use std::ops::Range;

use super::axis::Axis;
use super::{Piece, columns};
use crate::model::Time;
use crate::stage::scene::Scene;
use crate::theme::symbols::{LEFT, RIGHT, Stroke};
use crate::theme::{Glyph, StyleRole};
use crate::trace::{Message, Payload, Response};

/// The columns of an arrow that holds `response 1`.
const NAMED_FROM: u16 = 16;
/// The columns of an arrow before its name.
const NAME_INDENT: u16 = 2;

struct Arrow<'a> {
    message: &'a Message,
    extent: Range<u16>,
    is_late: bool,
}

impl Arrow<'_> {
    fn is_over_at(&self, at: Time) -> bool {
        self.message.arrives_at().is_none_or(|arrival| arrival <= at)
    }

    const fn role(&self) -> StyleRole {
        match self.message.payload {
            _ if self.message.arrives_at().is_none() => StyleRole::Lost,
            _ if self.is_late => StyleRole::Late,
            Payload::Response { answer: Response::Success { .. }, .. } => StyleRole::Response,
            Payload::Response { .. } | Payload::LookupFailed { .. } => StyleRole::Lost,
            _ => StyleRole::Request,
        }
    }
}

pub(super) fn lanes(scene: &Scene<'_>, axis: &Axis, rows: usize) -> Vec<Vec<Piece>> {
    arrange(scene, axis, rows).into_iter().map(|arrows| pieces(scene, axis, arrows)).collect()
}

/// Puts each message in a row that is free when it leaves, so that no row depends on later messages.
fn arrange<'a>(scene: &Scene<'a>, axis: &Axis, rows: usize) -> Vec<Vec<Arrow<'a>>> {
    let trace = scene.trace;
    let has_room_for_all = rows > 1 && axis.column(Time::ZERO + trace.scenario().network.latency) >= NAMED_FROM;
    // A question may stop just before a request leaves.
    let has_left = |at| at < scene.world.at || (at == scene.settled() && scene.beliefs);
    let mut lanes: Vec<Vec<Arrow<'a>>> = (0..rows).map(|_| Vec::new()).collect();
    for message in trace.messages().take_while(|message| has_left(message.sent_at)) {
        let mut free = (0..rows).filter(|row| lanes[*row].iter().all(|arrow| arrow.is_over_at(message.sent_at)));
        // As on the stage, a response is below its request.
        let free = if message.answers().is_some() { free.next_back() } else { free.next() };
        let is_on_time = trace.is_on_time(message);
        let is_shown = match message.payload {
            Payload::Request { .. } => true,
            Payload::Notice { .. } => false,
            // A lookup that overtakes a request is the reason why it finds nothing.
            Payload::Lookup { .. } if free.is_some_and(|row| row > 0) => true,
            _ => !is_on_time || (has_room_for_all && free.is_some()),
        };
        if !is_shown {
            continue;
        }

        let lane = &mut lanes[free.unwrap_or(rows - 1)];
        let own = axis.column(message.sent_at);
        let covers_tip = lane.iter().any(|arrow| arrow.is_over_at(message.sent_at) && arrow.extent.end > own);
        let start = own + u16::from(covers_tip);
        let end = message.arrives_at().map_or(start, |arrival| axis.column(arrival.min(scene.motion)));
        let is_late = !is_on_time && message.arrives_at().is_some();
        lane.push(Arrow { message, extent: start..end.max(start + 1), is_late });
    }
    lanes
}

fn pieces(scene: &Scene<'_>, axis: &Axis, mut arrows: Vec<Arrow<'_>>) -> Vec<Piece> {
    let appearance = scene.appearance;
    arrows.sort_by_key(|arrow| !arrow.is_late);
    let mut lines = Vec::new();
    let mut names = Vec::new();
    let mut tips = Vec::new();
    for (index, arrow) in arrows.iter().enumerate() {
        let style = appearance.quiet(arrow.role());
        let stroke = if arrow.is_late { Stroke::Heavy } else { Stroke::Light };
        let name = name(scene, axis, &arrows, index);
        lines.extend(gap(scene, arrow, &arrows[..index], name.is_some()));
        lines.push(Piece::repeated(arrow.extent.clone(), appearance.stroke_of(stroke, LEFT | RIGHT), style));
        names.extend(name);

        let is_lost = arrow.message.arrives_at().is_none();
        let tip = if is_lost { appearance.glyph(Glyph::Lost) } else { appearance.arrowhead(RIGHT) };
        tips.push(Piece::new(arrow.extent.end - 1, tip, style));
    }
    lines.into_iter().chain(names).chain(tips).collect()
}

/// Interrupts a longer arrow `behind` this one, whose tip would otherwise seem to be the end of that one.
fn gap(scene: &Scene<'_>, arrow: &Arrow<'_>, behind: &[Arrow<'_>], is_named: bool) -> Option<Piece> {
    let number = if is_named { String::new() } else { scene.trace.message_number(arrow.message.id).to_string() };
    let start = arrow.extent.start.checked_sub(columns(&number) + 1)?;
    let is_crossed = behind.iter().any(|other| other.extent.start < start && other.extent.end >= arrow.extent.end);
    let text = format!(" {number}{} ", " ".repeat(arrow.extent.len()));
    is_crossed.then(|| Piece::new(start, text, scene.appearance.quiet(arrow.role())))
}

/// An arrow's name, on a part of it that is in view or else after its tip. `arrows` are ordered from back to front.
fn name(scene: &Scene<'_>, axis: &Axis, arrows: &[Arrow<'_>], index: usize) -> Option<Piece> {
    let arrow = &arrows[index];
    let in_front = &arrows[index + 1..];
    let label = scene.trace.message_label(arrow.message.id);
    let forms = match arrow.message.payload {
        _ if arrow.message.arrives_at().is_none() => vec![format!(" {label} is lost "), " lost ".to_owned()],
        Payload::Request { copy_of: Some(_), .. } => vec![format!(" {label} "), " copy ".to_owned()],
        _ => vec![format!(" {label} ")],
    };
    let is_clear = |of: &[Arrow<'_>], range: &Range<u16>| {
        of.iter().all(|other| other.extent.end <= range.start || range.end <= other.extent.start)
    };

    forms.into_iter().find_map(|text| {
        let from = |start: u16| start..start + columns(&text);
        let starts = std::iter::once(arrow.extent.start).chain(in_front.iter().map(|other| other.extent.end));
        let inside = starts.map(|start| from(start + NAME_INDENT)).find(|range| {
            let has_tip = arrows.iter().any(|other| range.contains(&(other.extent.end - 1)));
            arrow.extent.start < range.start && range.end < arrow.extent.end && is_clear(in_front, range) && !has_tip
        });
        let after = from(arrow.extent.end);
        let shares_tip = in_front.iter().any(|other| other.extent.end == after.start);
        let fits_after = after.end <= axis.width && is_clear(arrows, &after) && !shares_tip;
        // The retry will follow a lookup, so its name comes first if nothing else is there.
        let leads_row = matches!(arrow.message.payload, Payload::Lookup { .. })
            && arrows.iter().all(|other| other.extent.start >= arrow.extent.start);
        let before = arrow.extent.start.checked_sub(columns(&text)).filter(|_| leads_row).map(from);
        let range = before.or(inside).or_else(|| fits_after.then_some(after))?;
        Some(Piece::new(range.start, text, scene.appearance.quiet(arrow.role())))
    })
}
