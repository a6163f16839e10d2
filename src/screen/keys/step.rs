//! Moving a selection through a list.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepDirection {
    Forward,
    Back,
}

/// The next or previous index in a list of length `len`, wrapping around.
pub(crate) fn wrapping_step(index: usize, len: usize, way: StepDirection) -> usize {
    let offset = if way == StepDirection::Forward { 1 } else { len.saturating_sub(1) };
    (index + offset).checked_rem(len).unwrap_or(0)
}

/// The next or previous index in a list of length `len`, stopping at the ends.
pub(crate) fn clamped_step(index: usize, len: usize, way: StepDirection) -> usize {
    match way {
        StepDirection::Forward => (index + 1).min(len.saturating_sub(1)),
        StepDirection::Back => index.saturating_sub(1),
    }
}
