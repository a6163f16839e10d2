//! The pane of the wire: what is in flight, since when, how far along, and whether anyone waits for it.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::ladder::message_role;
use super::lines::{Words, newest};
use super::{Scene, write};
use crate::trace::world::OnWire;
use crate::tui::theme::{Glyph, StyleRole};

/// Two rows a message: its way, and who waits.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    if scene.world.wire.is_empty() {
        let said = if area.width < 22 { " nothing in flight" } else { " nothing is in flight" };
        return write(frame, area, &Line::styled(said, scene.look.style(StyleRole::Dim)));
    }
    let lines = scene.world.wire.iter().rev().map(|on_wire| message(scene, on_wire, usize::from(area.width)).map(Some));
    newest(frame, area, scene.look, 2 * scene.world.wire.len(), lines);
}

/// Who waits for a message, and above it its way.
fn message(scene: &Scene<'_>, on_wire: &OnWire, columns: usize) -> [Line<'static>; 2] {
    let message = &on_wire.message;
    let role = message_role(scene.trace, message);
    let head = scene
        .margin(message.sent_at == scene.world.at)
        .say(StyleRole::Title, format!("{} ", message.id))
        .say(role, format!("{} ", message.word()));
    let way = if scene.trace.is_unseen(message.id) {
        head.glyph(StyleRole::Dim, Glyph::Unsure).say(StyleRole::Dim, " not seen").line()
    } else if message.arrives_at().is_none() {
        head.glyph(StyleRole::Lost, Glyph::Lost).say(StyleRole::Lost, " lost").line()
    } else {
        // Answers travel from the ledger on the right to the agent on the left.
        let room = columns.saturating_sub(head.width()).clamp(1, 16) - 1;
        let gone = usize::try_from(on_wire.progress(scene.world.at)).unwrap_or(0) * room / 1_000;
        let place = if message.is_outbound() { gone } else { room - gone };
        let way = |columns| scene.look.glyph(Glyph::Dot).repeat(columns);
        let before = head.say(StyleRole::Dim, way(place)).glyph(role, Glyph::OnItsWay);
        before.say(StyleRole::Dim, way(room - place)).line()
    };
    let several = scene.trace.agents().len() > 1;
    let (wait_role, wait): (_, &str) = match on_wire.awaited {
        true if several => (StyleRole::Dim, &format!("{} waits", message.agent)),
        true => (StyleRole::Dim, "agent waits"),
        false => (StyleRole::Late, "nobody waits"),
    };
    let since = Words::new(scene.look).say(StyleRole::Dim, format!("  {} ", message.sent_at));
    [since.cut(wait_role, wait, columns).line(), way]
}
