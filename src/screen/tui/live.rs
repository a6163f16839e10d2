//! The state of the connection to a running lab.

use std::time::Duration;

use crate::model::Time;
pub use crate::trace::feed::Feed;
#[expect(deprecated, reason = "released paths")]
pub use crate::tui::deprecated::live::LOOK_EVERY;

pub const POLL_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Debug)]
pub struct Live {
    pub(super) feed: Box<dyn Feed>,
    /// The number of the lab's current run.
    pub(super) run: u32,
    pub(super) now: Time,
    /// Whether the clock follows live traffic.
    pub(super) follows: bool,
    /// The index of the last armed fault preset, and when it was armed.
    pub(super) armed: Option<(usize, Time)>,
}
