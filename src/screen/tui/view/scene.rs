//! A run at the current time, prepared for rendering.

use ratatui::text::Line;

use crate::model::{AgentId, Time};
use crate::trace::world::Gap;
use crate::trace::{Key, MessageId, Snapshot, Trace, Verdict};
use crate::tui::app::App;
use crate::tui::lesson::PageKind;
use crate::tui::theme::{Appearance, Glyph, StyleRole};
use crate::tui::view::lines::{LineBuilder, best_fit, short_key};
use crate::tui::view::outcome::believed;

/// The input of every pane.
pub(crate) struct Scene<'a> {
    pub(crate) trace: &'a Trace,
    pub(crate) world: Snapshot<'a>,
    pub(crate) appearance: Appearance,
    pub(crate) future: bool,
    /// The end of the timeline. In a live run it is later than the last event.
    pub(crate) until: Time,
    /// Whether beliefs are shown. They could give away the answer to a question.
    pub(crate) beliefs: bool,
    pub(crate) marked: Option<MessageId>,
}

impl<'a> Scene<'a> {
    pub(crate) fn of(app: &App, trace: &'a Trace) -> Self {
        let until = if app.live.is_some() { app.end_of_run() } else { trace.end() };
        let world = Snapshot::at(trace, app.at());
        let is_question =
            app.lesson().is_some_and(|lesson| matches!(lesson.page().kind, PageKind::Question | PageKind::Results));
        Self {
            trace,
            world,
            appearance: app.appearance(),
            future: app.shows_future(),
            until,
            beliefs: !is_question,
            marked: None,
        }
    }

    pub(crate) fn whole(appearance: Appearance, trace: &'a Trace) -> Self {
        let world = Snapshot::at(trace, trace.end());
        let until = trace.end();
        Self { trace, world, appearance, future: true, until, beliefs: true, marked: None }
    }

    /// The style and label of an agent's belief, compared with the ledger.
    pub(super) fn believed(&self, agent: AgentId) -> (StyleRole, Option<Glyph>, &'static str) {
        if self.beliefs {
            believed(self.world.belief_of(agent), self.world.gap_of(agent) == Gap::Wrong)
        } else {
            (StyleRole::Dim, None, "(hidden)")
        }
    }

    /// Whether the reported status was not observed.
    pub(crate) fn misses_report(&self) -> bool {
        !self.trace.knows_report() || (self.world.ended && self.trace.misses_report())
    }

    /// The verdict on a task with this many charges, if it is already known to be a failure.
    pub(crate) fn wrong(&self, charges: u32) -> Option<Verdict> {
        // A real client's tasks share one count.
        let several = self.trace.has_more_tasks();
        let verdict = if several && self.world.ended { self.trace.verdict() } else { Verdict::of(charges) };
        let is_wrong = match verdict {
            Verdict::ExactlyOnce => false,
            Verdict::Missing => self.world.ended && !self.trace.worst().is_honest(),
            Verdict::Duplicate => self.world.is_duplicate(),
        };
        is_wrong.then_some(verdict)
    }

    /// The count for each task, or the total and the number of tasks for a real client.
    pub(crate) fn counted(&self) -> String {
        let counted = self.trace.scenario().task.effect().counted_each(&self.world.charged_each());
        let tasks = self.world.ledger.iter().filter(|charge| charge.nth == 1).count();
        if tasks > 1 && self.trace.has_more_tasks() { format!("{counted} for {tasks} tasks") } else { counted }
    }

    /// Appends a request's idempotency key, as the full header if it fits in `columns`.
    pub(super) fn with_key(&self, words: LineBuilder, key: Option<Key>, columns: usize) -> LineBuilder {
        const HEADER: &str = "Idempotency-Key: ";
        let room = columns.saturating_sub(words.width());
        let Some(key) = key else {
            return words.text(StyleRole::Unseen, best_fit(self.appearance, &["no idempotency key", "no key"], room));
        };
        let key = self.trace.key_text(key);
        let label = if HEADER.len() + key.len() <= room { HEADER } else { "key " };
        let key = short_key(self.appearance, &key, room.saturating_sub(label.len()));
        words.text(StyleRole::Text, label).styled_text(key, self.appearance.code())
    }

    /// Starts a pane's line, with a marker if it has just changed.
    pub(crate) fn margin(&self, fresh: bool) -> LineBuilder {
        let words = LineBuilder::new(self.appearance);
        if fresh { words.glyph(StyleRole::Title, Glyph::Fresh) } else { words.text(StyleRole::Text, " ") }
    }

    /// A pane's line for an event, with its time if that fits.
    pub(crate) fn entry(&self, at: Time, glyph: Glyph, role: StyleRole, text: &str, columns: usize) -> Line<'static> {
        let words = self.margin(at == self.world.at).glyph(role, glyph).text(role, format!(" {text}"));
        words.at(at, columns).line()
    }
}
