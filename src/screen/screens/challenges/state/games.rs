//! Sets up the game of a challenge that is played move by move.
//!
//! The game is told which tricks are new to the player. For example, if this challenge offers `Lose` and `Hold`, and
//! the earlier ones offer only `Lose`, then `Hold` is new.

use retryscope_core::challenge::Kind;
use retryscope_core::internal::challenge::{Game, Trick};

use super::Challenges;
use crate::screens::game::state::GameState;

/// Before claiming that a built-in challenge is impossible, the player must finish a game with at least this many
/// tricks.
const BUILT_IN_TRICKS_BEFORE_CLAIM: usize = 1;

/// The tricks of a challenge that does not list any.
const DEFAULT_TRICKS: &[Trick] = &[Trick::Lose, Trick::Hold, Trick::Copy];

impl Challenges {
    /// `None` if the selected challenge cannot be played move by move. The player then gets the field editor.
    pub(super) fn new_game(&self) -> Option<GameState> {
        let game = Game::new(self.selected_spec()).ok()?;
        // On a network without latency, the player cannot stop any message, so the game is over before the first move.
        if game.is_over() {
            return None;
        }

        // A challenge from the user's files may offer no playable trick, so it requires none.
        let tricks_before_claim = if self.is_from_user_files { 0 } else { BUILT_IN_TRICKS_BEFORE_CLAIM };
        Some(GameState::new(game, self.new_tricks(), tricks_before_claim))
    }

    /// The tricks of the selected challenge that no earlier one has.
    fn new_tricks(&self) -> Vec<Trick> {
        let rules = self.selected_spec().rules();
        let earlier = &self.all[..self.choice.min(self.all.len())];
        let offered = if rules.lists_tricks() { &rules.tricks[..] } else { DEFAULT_TRICKS };

        let mut new_tricks = offered.to_vec();
        // A `Mend` challenge is solved by changing settings, so it introduces no tricks.
        for earlier_game in earlier.iter().filter(|other| other.challenge().kind != Kind::Mend) {
            new_tricks.retain(|trick| !earlier_game.rules().offers_trick(*trick));
        }
        new_tricks
    }
}
