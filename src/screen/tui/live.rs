//! What a live run is fed from: something outside that real clients talk to.

use std::time::Duration;

use crate::model::Time;
pub use crate::trace::feed::Feed;

pub const LOOK_EVERY: Duration = Duration::from_millis(50);

#[derive(Debug)]
pub struct Live {
    pub(super) feed: Box<dyn Feed>,
    /// The number of the run that is followed.
    pub(super) run: u32,
    pub(super) now: Time,
    /// Whether the clock goes with it.
    pub(super) follows: bool,
    /// Which fault was armed last, among all that have a name, and when: that is told for a while.
    pub(super) armed: Option<(usize, Time)>,
}
