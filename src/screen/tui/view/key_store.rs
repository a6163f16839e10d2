//! The service's key store, reconstructed from the trace for the Ledger pane.

use ratatui::text::Line;

use super::Scene;
use super::lines::{LineBuilder, best_fit, short_key};
use crate::model::Time;
use crate::model::contract::StoredOutcomes;
use crate::model::text::width;
use crate::trace::{ChargeId, EventKind, Key, MessageId, Payload};
use crate::tui::theme::StyleRole;

/// How many of the service's latest actions are read, which keeps the cost of a frame independent of the run's length.
const HISTORY: usize = 48;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stored {
    Running,
    Charge(ChargeId),
    Error,
    /// The service crashed between recording the key and committing.
    Stuck,
}

struct Entry {
    key: Key,
    request: MessageId,
    since: Time,
    stored: Stored,
}

/// A heading and the newest keys, in at most `rows`. Empty if the service's contract is unknown.
pub(super) fn lines(scene: &Scene<'_>, columns: usize, rows: usize) -> Vec<Line<'static>> {
    if rows == 0 || !scene.trace.knows_contract() {
        return Vec::new();
    }
    let appearance = scene.appearance;
    let contract = &scene.trace.scenario().contract;
    let heading = |state: &str| {
        let text = best_fit(appearance, &[format!(" Key store{state}"), format!(" Keys{state}")], columns);
        Line::styled(text, appearance.style(StyleRole::Dim))
    };
    if !contract.stores_keys() {
        return vec![heading(": none")];
    }
    let entries = entries(scene);
    let shown = &entries[entries.len().saturating_sub(rows - 1)..];
    let is_partial = shown.len() < entries.len() || scene.trace.service_actions(scene.world.at).len() > HISTORY;
    let state = match (shown.is_empty(), is_partial) {
        (true, true) => return Vec::new(),
        (true, false) => ": empty",
        (false, true) => " (latest)",
        (false, false) => "",
    };
    let line = |entry: &Entry| {
        let value = match entry.stored {
            _ if !contract.retention.holds(scene.world.at.since(entry.since)) => "expired".to_owned(),
            Stored::Running => "running".to_owned(),
            Stored::Charge(charge) => scene.trace.effect_id(charge),
            Stored::Error => "error".to_owned(),
            Stored::Stuck => "stuck".to_owned(),
        };
        let value = format!(" {} {value}", appearance.right_arrow());
        let key = short_key(appearance, &scene.trace.key_text(entry.key), columns.saturating_sub(1 + width(&value)));
        LineBuilder::new(appearance)
            .styled_text(format!(" {key}"), appearance.code())
            .text(StyleRole::Text, value)
            .line()
    };
    std::iter::once(heading(state)).chain(shown.iter().map(line)).collect()
}

/// Replays the service's recent actions. Oldest entry first.
fn entries(scene: &Scene<'_>) -> Vec<Entry> {
    let contract = &scene.trace.scenario().contract;
    let actions = scene.trace.service_actions(scene.world.at);
    let mut entries: Vec<Entry> = Vec::new();
    for event in actions[actions.len().saturating_sub(HISTORY)..].iter().filter_map(|action| action.event(scene.trace))
    {
        let Some(request) = event.what.message() else { continue };
        let Payload::Request { key: Some(key), .. } = scene.trace.message(request).payload else { continue };
        let existing = entries.iter().position(|entry| entry.request == request);
        let stored = match event.what {
            EventKind::Began { .. } => Some(Stored::Running),
            EventKind::Committed { charge, .. } => Some(Stored::Charge(charge)),
            EventKind::Failed { replayed: false, .. } if contract.stores == StoredOutcomes::Everything => {
                Some(Stored::Error)
            }
            // An error after the commit leaves the charge stored. An error before it releases the key.
            EventKind::Failed { replayed: false, .. } => {
                existing.map(|index| entries[index].stored).filter(|stored| *stored != Stored::Running)
            }
            EventKind::ServiceCrashed { key_recorded, .. } => key_recorded.then_some(Stored::Stuck),
            _ => continue,
        };
        let since = existing.map_or(event.at, |index| entries.remove(index).since);
        if let Some(stored) = stored {
            let is_live =
                |old: &Entry| old.stored != Stored::Stuck && contract.retention.holds(event.at.since(old.since));
            entries.retain(|old| old.key != key || is_live(old));
            entries.push(Entry { key, request, since, stored });
        }
    }
    entries
}
