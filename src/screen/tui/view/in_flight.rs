//! The In flight pane: each message on the network, with its progress and its key or result.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::lines::{LineBuilder, best_fit, draw_newest};
use super::outcome::refusal_label;
use super::timeline::{message_labels, message_role};
use super::{Scene, write};
use crate::trace::world::InFlight;
use crate::trace::{Message, Payload, Response, Trace};
use crate::tui::theme::symbols::{LEFT, RIGHT};
use crate::tui::theme::{Glyph, StyleRole};

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let messages = &scene.world.wire;
    if messages.is_empty() {
        return write(frame, area, &Line::styled(" nothing", scene.appearance.style(StyleRole::Dim)));
    }
    let columns = usize::from(area.width);
    let has_details = 2 * messages.len() <= area.height.into();
    let entries = messages.iter().rev().map(|in_flight| {
        [has_details.then(|| details(scene, in_flight, columns)), Some(progress(scene, in_flight, columns))]
    });
    draw_newest(frame, area, scene.appearance, messages.len() * (1 + usize::from(has_details)), entries);
}

/// `request 1  ────▶·····`. Requests move right, towards the ledger, and responses left.
fn progress(scene: &Scene<'_>, in_flight: &InFlight, columns: usize) -> Line<'static> {
    let appearance = scene.appearance;
    let message = &in_flight.message;
    let role = message_role(scene.trace, message);
    let label = best_fit(appearance, &message_labels(scene.trace, message), columns.saturating_sub(8));
    let head = scene.margin(message.sent_at == scene.world.at).text(StyleRole::Title, label + " ");
    let head = head.pad_to(" response 1 ".len().min(columns.saturating_sub(6)));
    if scene.trace.is_unseen(message.id) {
        return head.glyph(StyleRole::Dim, Glyph::Unsure).text(StyleRole::Dim, " not seen").line();
    }
    if message.arrives_at().is_none() {
        return head.glyph(StyleRole::Bad, Glyph::Lost).text(StyleRole::Bad, " lost").line();
    }
    let length = columns.saturating_sub(head.width() + 2);
    let covered = usize::try_from(in_flight.progress(scene.world.at)).unwrap_or(0) * length / 1_000;
    let behind = appearance.glyph(Glyph::Horizontal).repeat(covered);
    let ahead = appearance.glyph(Glyph::Dot).repeat(length - covered);
    if message.is_outbound() {
        head.text(role, behind).text(role, appearance.arrowhead(RIGHT)).text(StyleRole::Dim, ahead).line()
    } else {
        head.text(StyleRole::Dim, ahead).text(role, appearance.arrowhead(LEFT)).text(role, behind).line()
    }
}

fn details(scene: &Scene<'_>, in_flight: &InFlight, columns: usize) -> Line<'static> {
    let message = &in_flight.message;
    let mut words = LineBuilder::new(scene.appearance).text(StyleRole::Text, "   ");
    if scene.trace.agents().len() > 1 {
        words = words.text(StyleRole::Dim, format!("{} ", message.agent));
    }
    let words = match message.payload {
        Payload::Request { key, .. } => scene.with_key(words, key, columns),
        _ => words.cut(StyleRole::Text, &contents(scene.trace, message), columns),
    };
    if in_flight.awaited { words } else { words.text_if_fits(StyleRole::Dim, ", not awaited".to_owned(), columns) }
        .line()
}

fn contents(trace: &Trace, message: &Message) -> String {
    match message.payload {
        Payload::Response { answer, .. } => match answer {
            Response::Success { charge: Some(charge), replayed: false } => {
                format!("created {}", trace.effect_id(charge))
            }
            Response::Success { charge: Some(charge), replayed: true } => {
                format!("replayed {}", trace.effect_id(charge))
            }
            Response::Success { charge: None, .. } => "success".to_owned(),
            Response::Refused(refusal) => refusal_label(refusal).to_owned(),
            Response::Error { .. } => "server error".to_owned(),
            Response::Broken { .. } => "no response".to_owned(),
        },
        Payload::Finding { found: Some(charge), .. } => format!("found {}", trace.effect_id(charge)),
        Payload::Finding { found: None, .. } => "no match".to_owned(),
        Payload::LookupFailed { .. } => "lookup failed".to_owned(),
        Payload::Request { .. } | Payload::Lookup { .. } | Payload::Notice { .. } => {
            format!("sent {}", message.sent_at)
        }
    }
}
