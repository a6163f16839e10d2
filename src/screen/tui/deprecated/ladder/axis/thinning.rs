//! Which items, such as messages, are drawn if a run has more of them than its time axis has room for?
//!
//! The axis is measured in Braille *dots*, two to a column, and is divided into *buckets* of equal width:
//!
//! | Bucket | Its items | Drawn |
//! |---|---|---|
//! | First | 0 to 99 | 0, and 96 to 99 |
//! | Second | 100 and 101 | Both |
//! | Third | 102 to 499 | 496 to 499 |

use retryscope_core::model::{SimDuration, Time};

use super::Axis;

/// How many items [`Axis::thinned`] keeps in each bucket.
const ITEMS_PER_BUCKET: usize = 4;

impl Axis {
    /// Picks which of `len` items in time order to draw, so that the cost depends on the width and not on the run.
    ///
    /// The axis is divided into buckets of `bucket_dots`. The result has the indices of the very first item and of the
    /// last few in each bucket. `count_until` must return the number of items up to and including a time.
    pub fn thinned(&self, len: usize, bucket_dots: usize, count_until: impl Fn(Time) -> usize) -> Vec<usize> {
        let total_dots = 2 * usize::from(self.columns);
        if len <= total_dots {
            return (0..len).collect();
        }

        // For each bucket, the index of the first item that comes after it.
        let end_indices = (bucket_dots..total_dots).step_by(bucket_dots).map(|boundary| {
            let last_instant = self.time(boundary as u64).back(SimDuration::ms(1));
            count_until(last_instant).min(len)
        });
        let mut indices = vec![0];
        let mut start_index = 1;
        for end_index in end_indices.chain([len]) {
            let first_kept = end_index.saturating_sub(ITEMS_PER_BUCKET).max(start_index);
            indices.extend(first_kept..end_index);
            start_index = start_index.max(end_index);
        }
        indices
    }
}
