//! How much of a run may be drawn, without giving away what happens next?
//!
//! Most drawing code needs only [`Scene::revealed_until`], which is normally the clock's time.
//!
//! But a lesson page can *stop* for the speaker between two events of one instant. Suppose that a retry starts (event
//! 7) and its request leaves (event 8), both at 00:31. A stop between them has an `event_limit` of 8, which shows
//! events 0 to 7. The clock says 00:31, but event 8 is *pending*, so the request is not drawn yet.

use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::trace::world::Activity;
use retryscope_core::trace::{Event, EventKind, Message};

use super::Scene;

impl Scene<'_> {
    /// The time up to which events are drawn: normally the clock's time. A scene that `shows_future` also draws later
    /// events, up to the time at which its diagram ends.
    pub(crate) const fn revealed_until(&self) -> Time {
        if self.shows_future { self.picture_end } else { self.snapshot.at }
    }

    /// The time up to which arrows are drawn. During playback, arrows run slightly ahead of the clock.
    pub(crate) fn animated_until(&self) -> Time {
        self.animated_at.max(self.revealed_until())
    }

    /// Whether a message has left, in the part of the run that is drawn.
    pub(crate) fn shows_departure(&self, message: &Message) -> bool {
        message.sent_at <= self.revealed_until()
            && self.pending_events().all(|event| event.what != EventKind::Sent(*message))
    }

    /// The events of the clock's instant that come after the page's stop. There are none without an `event_limit`.
    pub(crate) fn pending_events(&self) -> impl Iterator<Item = &Event> {
        let count = self.trace.event_count();
        let first_pending = self.event_limit.unwrap_or(count);
        let later = (first_pending..count).filter_map(|index| self.trace.event(index));
        later.take_while(|event| event.at == self.snapshot.at)
    }

    /// Whether a lesson page has stopped between two events that have the same time.
    pub(crate) const fn is_stopped_within_instant(&self) -> bool {
        self.event_limit.is_some()
    }

    /// The clock's time, for code that selects events by time alone and must not show a pending event. If a page has
    /// stopped between two events at 00:31, the result is 00:30.999.
    pub(crate) fn last_complete_instant(&self) -> Time {
        if self.is_stopped_within_instant() { self.snapshot.at.back(SimDuration::ms(1)) } else { self.snapshot.at }
    }

    /// The agents that the screen may mention. While a simulation plays, an agent that has not started yet is left out,
    /// because naming it would give away what happens next.
    pub(crate) fn agents_so_far(&self) -> impl Iterator<Item = AgentId> {
        let is_simulation_playing = !self.snapshot.ended && !self.is_real_client();
        // At a stop within an instant, a page about two invoices may already show the second, although the first event
        // of its agent is still pending. So such a stop includes every agent, even one that starts much later.
        let shows_all = !is_simulation_playing || self.is_stopped_within_instant();
        self.trace.agents().filter(move |agent| {
            let has_started =
                self.snapshot.doing_of(*agent) != Activity::Nothing || self.snapshot.report_of(*agent).is_some();
            let is_first_agent = *agent == AgentId::default();
            shows_all || has_started || is_first_agent
        })
    }
}
