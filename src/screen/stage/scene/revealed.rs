//! How much of a run may be drawn, without giving away what happens next?
//!
//! Most drawing code needs only [`Scene::revealed_until`], which is normally the clock's time.
//!
//! But a lesson page can *stop* for the speaker between two events of one instant. Suppose that a retry starts (event
//! 7) and its request leaves (event 8), both at 00:31. A stop between them shows the eight events 0 to 7, so its
//! `event_limit` is 8. The clock says 00:31, but event 8 is *pending*, so the request is not drawn yet.

use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::trace::world::Activity;
use retryscope_core::trace::{Event, EventKind, Message};

use super::Scene;

impl Scene<'_> {
    /// The time up to which events are drawn: normally the clock's time. A scene that `shows_future` also draws later
    /// events, dimmed, up to the end of its picture.
    pub(crate) const fn revealed_until(&self) -> Time {
        if self.shows_future { self.picture_end } else { self.clock_time() }
    }

    /// The time up to which arrows are drawn. During playback, arrows run slightly ahead of the clock.
    pub(crate) fn animated_until(&self) -> Time {
        self.animated_at.max(self.revealed_until())
    }

    /// Whether a message is drawn as sent: its time has come, and its `Sent` event is not pending.
    pub(crate) fn shows_departure(&self, message: &Message) -> bool {
        message.sent_at <= self.revealed_until()
            && self.pending_events().all(|event| event.what != EventKind::Sent(*message))
    }

    /// The events of the clock's instant that come after the page's stop. There are none without an `event_limit`.
    pub(crate) fn pending_events(&self) -> impl Iterator<Item = &Event> {
        let count = self.trace.event_count();
        let first_pending = self.event_limit.unwrap_or(count);
        let later = (first_pending..count).filter_map(|index| self.trace.event(index));
        later.take_while(|event| event.at == self.clock_time())
    }

    /// Whether a lesson page has stopped between two events that have the same time.
    pub(crate) const fn is_stopped_within_instant(&self) -> bool {
        self.event_limit.is_some()
    }

    /// The clock's time, for code that selects events by time alone and must not show a pending event. If a page has
    /// stopped between two events at 00:31, the result is 00:30.999.
    pub(crate) fn last_complete_instant(&self) -> Time {
        if self.is_stopped_within_instant() { self.clock_time().back(SimDuration::ms(1)) } else { self.clock_time() }
    }

    /// The agents whose operations and reports the status bar counts.
    pub(crate) fn agents_so_far(&self) -> impl Iterator<Item = AgentId> {
        let hides_later_agents = self.hides_agents_until_they_start();
        self.trace.agents().filter(move |agent| !hides_later_agents || self.has_agent_started(*agent))
    }

    /// This is true while a simulation plays. If a second agent will charge another invoice, the text `1 charge for 2
    /// operations` would give that away.
    fn hides_agents_until_they_start(&self) -> bool {
        // A stop is an exception. The stage may already show the second invoice while its agent's first event is
        // pending, and hiding that agent would leave the count at one operation. For simplicity, a stop hides no agent.
        if self.is_stopped_within_instant() {
            return false;
        }
        !self.snapshot.ended && !self.is_real_client()
    }

    /// Every run has a first agent, so that agent counts as started from the beginning.
    fn has_agent_started(&self, agent: AgentId) -> bool {
        let is_first_agent = agent == AgentId::default();
        is_first_agent || self.snapshot.doing_of(agent) != Activity::Nothing || self.snapshot.report_of(agent).is_some()
    }
}
