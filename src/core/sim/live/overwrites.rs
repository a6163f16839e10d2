//! A PUT that gives a resource the content that it already has adds no effect (RFC 9110, section 9.2.2).
//!
//! The rule applies when a request is carried out, because a fault may delay or copy it. If a client writes A and then
//! B, and a delayed copy of A arrives last, that copy undoes B. So it is an effect.

use std::collections::BTreeMap;

use super::LiveSimulator;
use crate::sim::queue::ScheduledEvent;
use crate::trace::ChargeId;

/// What a call writes, as hashes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResourceWrite {
    /// Identifies the resource.
    pub url_hash: u64,
    /// The whole new content. `None` if the call changes the resource in another way, as a PATCH does.
    pub content_hash: Option<u64>,
}

#[derive(Debug, Default)]
pub(super) struct Resources {
    writes_by_call: BTreeMap<u32, ResourceWrite>,
    /// The latest write that each resource has had, with its effect.
    latest: BTreeMap<u64, (ResourceWrite, ChargeId)>,
    identical_overwrites: usize,
}

impl Resources {
    /// If this call would write the content that its resource already has, returns the effect that wrote it.
    fn effect_repeated_by(&self, call: u32) -> Option<ChargeId> {
        let write = self.writes_by_call.get(&call)?;
        let (latest, charge) = self.latest.get(&write.url_hash)?;
        let repeats_content = write.content_hash.is_some() && latest == write;
        if repeats_content { Some(*charge) } else { None }
    }
}

/// Says what the next call writes.
pub fn declare_next_write(live: &mut LiveSimulator, write: ResourceWrite) {
    let call = u32::try_from(live.calls() + 1).unwrap_or(u32::MAX);
    live.resources.writes_by_call.insert(call, write);
}

/// How many requests have overwritten a resource with the same content.
pub const fn identical_overwrite_count(live: &LiveSimulator) -> usize {
    live.resources.identical_overwrites
}

impl LiveSimulator {
    /// Lets the mock service work on a request. Returns the charge, if it has made a new one.
    pub(super) fn process_request(&mut self, call: u32, due: ScheduledEvent) -> Option<ChargeId> {
        let charges_before = self.charges().len();

        // If the call repeats its resource's content, offer the earlier effect to the service, in the field
        // `repeated_effect`. If the service commits the request, it empties that field and reuses the effect, so
        // no charge is added. If the service refuses or replays the request, the field stays filled.
        let repeated_effect = self.resources.effect_repeated_by(call);
        self.simulator.repeated_effect = repeated_effect;
        self.run_step(call, |simulator| simulator.dispatch(due));
        let unused_effect = self.simulator.repeated_effect.take();
        let was_reused = repeated_effect.is_some() && unused_effect.is_none();
        if was_reused {
            self.resources.identical_overwrites += 1;
        }

        // If the request has made a new charge, it is now the latest write of its resource.
        let charge = self.charges().get(charges_before)?.charge;
        if let Some(write) = self.resources.writes_by_call.get(&call) {
            self.resources.latest.insert(write.url_hash, (*write, charge));
        }
        Some(charge)
    }
}
