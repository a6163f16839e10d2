//! One of several, chosen step by step: as far as a list goes, or round and round.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    Forward,
    Back,
}

/// The place after one of `all`, or the one before it, round and round.
pub fn turned(place: usize, all: usize, way: Way) -> usize {
    let by = if way == Way::Forward { 1 } else { all.saturating_sub(1) };
    (place + by).checked_rem(all).unwrap_or(0)
}

/// The same on a list that has a first and a last.
pub fn stepped(place: usize, all: usize, way: Way) -> usize {
    match way {
        Way::Forward => (place + 1).min(all.saturating_sub(1)),
        Way::Back => place.saturating_sub(1),
    }
}
