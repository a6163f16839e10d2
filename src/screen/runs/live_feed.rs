//! The state of the connection to a running lab, the server that injects faults into a real client's calls.

use std::time::Duration;

use retryscope_core::model::Time;
use retryscope_core::trace::Trace;
pub use retryscope_core::trace::feed::Feed;

pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Debug)]
pub struct Live {
    pub(crate) feed: Box<dyn Feed>,
    /// The number of the lab's current run.
    pub(crate) run_number: u32,
    /// The lab's present time. The clock on screen can show an earlier time.
    pub(crate) now: Time,
    /// Whether the clock on screen keeps up with `now`. False after the user pauses or seeks.
    pub(crate) follows_traffic: bool,
    /// The fault that the user last armed.
    pub(crate) armed_fault: Option<ArmedFault>,
}

/// A fault that the user has *armed*: scheduled for the client's next call.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ArmedFault {
    /// An index into those preset faults that can be injected into a live run.
    pub(crate) preset_index: usize,
    pub(crate) armed_at: Time,
}

impl Live {
    /// The caption of a live run, `trace`, that has no events yet.
    pub(crate) fn waiting_caption(&self, trace: &Trace) -> Option<&'static str> {
        if !self.follows_traffic || trace.event_count() > 0 {
            return None;
        }
        Some(if self.feed.runs_client() {
            "The client is running and has not called yet. f injects a fault into its first call."
        } else {
            "The lab is waiting for the first call. f injects a fault into it."
        })
    }
}
