//! Items that retryscope's own crates and tests share. They are not part of the API, and can change in any release.

pub mod advise;
pub mod caveat;
pub mod challenge;
pub mod circumstance;
pub mod fix;
pub mod lesson;
pub mod live;
pub mod names;
pub mod outcome;
pub mod recipe;

pub use crate::model::currency::Currency;
use crate::trace::world::Charge;
use crate::trace::{Trace, cause};

/// Why the service committed `duplicate` although `original` has the same key, as a clause.
pub fn why_not_deduplicated(trace: &Trace, duplicate: &Charge, original: &Charge) -> String {
    cause::why_not_deduplicated(trace, duplicate, original)
}
