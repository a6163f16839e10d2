//! Moving a selection through a list.

pub use crate::tui::deprecated::choice::{Way, stepped, turned};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepDirection {
    Forward,
    Back,
}

/// The next or previous index in a list of length `all`, wrapping around.
pub fn wrapping_step(place: usize, all: usize, way: StepDirection) -> usize {
    let by = if way == StepDirection::Forward { 1 } else { all.saturating_sub(1) };
    (place + by).checked_rem(all).unwrap_or(0)
}

/// The next or previous index in a list of length `all`, stopping at the ends.
pub fn clamped_step(place: usize, all: usize, way: StepDirection) -> usize {
    match way {
        StepDirection::Forward => (place + 1).min(all.saturating_sub(1)),
        StepDirection::Back => place.saturating_sub(1),
    }
}
