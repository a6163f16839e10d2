//! Keeps the player's choices within the game's row of buttons.
//!
//! Each trick has a button, and each message that the player holds back has a Release button.

use super::trick::Trick;

/// The most buttons that are shown at once, besides the one that proceeds without a trick.
pub(super) const BUTTONS_MAX: usize = 5;

/// The number of buttons that these tricks need side by side. `Reword` does not count, because the game offers it
/// alone, just before the model's second call.
pub(super) fn count_buttons(tricks: &[Trick]) -> usize {
    tricks.iter().filter(|trick| **trick != Trick::Reword).count()
}

/// How many messages the player can hold at once: two, if a Release button fits beside all the tricks. Otherwise one,
/// so that Hold disappears while a message is held, and Release takes its place.
pub(super) fn held_messages_max(tricks: &[Trick]) -> usize {
    let has_spare_button = count_buttons(tricks) < BUTTONS_MAX;
    if has_spare_button { 2 } else { 1 }
}
