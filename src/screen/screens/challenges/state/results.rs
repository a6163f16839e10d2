//! An LRU cache for the results of searches, such as the search for a level's par. All players in a workshop share the
//! cache, so equal searches run only once.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::Mutex;

/// The number of results that are kept. The least recently used one is dropped first.
const CAPACITY: usize = 256;

/// The place of one result. A search holds its lock, so an equal search waits for the result instead of repeating the
/// work.
pub(super) type ResultSlot<T> = Arc<Mutex<Option<T>>>;

#[derive(Debug)]
pub(super) struct ResultCache<K, T>(Mutex<VecDeque<(K, ResultSlot<T>)>>);

impl<K, T> Default for ResultCache<K, T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: PartialEq, T> ResultCache<K, T> {
    /// Finds or creates the slot for `key`, and moves it to the front as the most recently used.
    pub(super) fn slot(&self, key: K) -> ResultSlot<T> {
        let mut entries = self.0.lock();
        let earlier = entries.iter().position(|(other, _)| *other == key).and_then(|index| entries.remove(index));
        let slot = earlier.map(|(_, slot)| slot).unwrap_or_default();
        entries.truncate(CAPACITY - 1);
        entries.push_front((key, Arc::clone(&slot)));
        slot
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_stays_while_it_is_among_the_latest() {
        let results = ResultCache::default();
        for key in 0..=CAPACITY {
            *results.slot(key).lock() = Some(key);
            // Key 0 is used again each time, so key 1 is the one that is dropped.
            results.slot(0);
        }
        assert_eq!([0, 2, CAPACITY, 1].map(|key| *results.slot(key).lock()), [Some(0), Some(2), Some(CAPACITY), None]);
    }
}
