//! What a trace derives from its events. The [`Timeline`] computes all of it on first use.

use super::timeline::{self, Timeline};
use super::world::Charge;
use super::{Action, ActionSubject, Event, Expiry, MessageId, Trace};
use crate::model::{AgentId, Time};

impl Trace {
    pub(super) fn timeline(&self) -> &Timeline {
        self.timeline.get_or_init(|| {
            let mut timeline = Timeline::new(&self.id_tables().task_by_agent, self.knows_ledger());
            timeline.catch_up(&self.log, &self.scenario().contract, self.scenario().network.latency);
            Box::new(timeline)
        })
    }

    /// All charges in commit order, including pre-existing ones.
    pub fn ledger(&self) -> &[Charge] {
        &self.timeline().ledger
    }

    /// An agent's actions up to and including `until`.
    pub fn agent_actions(&self, agent: AgentId, until: Time) -> &[Action] {
        timeline::up_to(&self.timeline().agent_actions[agent.index()], until, |action| action.at)
    }

    /// The service's actions up to and including `until`.
    pub fn service_actions(&self, until: Time) -> &[Action] {
        timeline::up_to(&self.timeline().service_actions, until, |action| action.at)
    }

    /// The keys and locks that expire up to `until` or the end of the run, whichever is earlier.
    pub fn expiries(&self, until: Time) -> &[(Time, Expiry)] {
        timeline::up_to(&self.timeline().expiries.in_order, until.min(self.end()), |(at, _)| *at)
    }

    /// Messages that were lost or did not take exactly the network latency, in sending order.
    pub fn irregular_messages(&self) -> &[MessageId] {
        &self.timeline().irregular_messages
    }
}

impl Action {
    /// The underlying event, unless this is an attempt or a lookup.
    pub fn event(self, trace: &Trace) -> Option<&Event> {
        let subject = self.subject;
        match subject {
            ActionSubject::Other(index) => trace.event(index),
            ActionSubject::Attempt(_) | ActionSubject::Lookup(_) => None,
        }
    }
}
