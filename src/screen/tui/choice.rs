//! Moving a selection through a list.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    Forward,
    Back,
}

/// The next or previous index in a list of length `all`, wrapping around.
pub fn turned(place: usize, all: usize, way: Way) -> usize {
    let by = if way == Way::Forward { 1 } else { all.saturating_sub(1) };
    (place + by).checked_rem(all).unwrap_or(0)
}

/// The next or previous index in a list of length `all`, stopping at the ends.
pub fn stepped(place: usize, all: usize, way: Way) -> usize {
    match way {
        Way::Forward => (place + 1).min(all.saturating_sub(1)),
        Way::Back => place.saturating_sub(1),
    }
}
