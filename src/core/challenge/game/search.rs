//! Plays every possible game of a challenge, to find the fewest tricks that win.
//!
//! The search tries every move at every [stop](crate::challenge#terms), depth first.

use super::{Game, Move};
use crate::challenge::Challenge;

/// The search gives up after this many games with the same limit on tricks.
const GAMES_MAX: u64 = 200_000;

/// The result of playing every game.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GameSearchResult {
    /// The fewest tricks that win.
    Winnable { tricks: usize },
    /// None of this many games wins.
    Unwinnable { games: u64 },
    /// There were too many games or events, or the search was cancelled.
    Incomplete,
}

impl Challenge {
    /// Plays every game without a trick, then every game with up to one, and so on, until one wins.
    pub fn play_every_game(&self) -> GameSearchResult {
        let Ok(start) = Game::new(self) else { return GameSearchResult::Incomplete };
        let most_tricks = self.rules.trick_limit();
        for trick_limit in 0..most_tricks {
            let result = self.play_within_limit(&start, trick_limit);
            if !matches!(result, GameSearchResult::Unwinnable { .. }) {
                return result;
            }
        }
        // At the highest limit, the result is final even if it is `Unwinnable`.
        self.play_within_limit(&start, most_tricks)
    }

    fn play_within_limit(&self, start: &Game, trick_limit: usize) -> GameSearchResult {
        let mut finished_games = 0;
        // A long run has thousands of stops, which is too deep for recursion.
        let mut positions = vec![start.clone()];
        while let Some(game) = positions.pop() {
            if game.is_over() {
                finished_games += 1;
                self.monitor.add_runs(1);
                if self.monitor.is_cancelled() || finished_games > GAMES_MAX {
                    return GameSearchResult::Incomplete;
                }
                // A game with fewer tricks has already lost under a lower limit.
                if game.trick_count() == trick_limit && self.is_win(&game) {
                    return GameSearchResult::Winnable { tricks: trick_limit };
                }
                continue;
            }

            for next_move in game.legal_moves() {
                if is_worth_trying(&game, next_move, trick_limit) {
                    let Ok(next_position) = game.after_move(next_move) else { return GameSearchResult::Incomplete };
                    positions.push(next_position);
                }
            }
        }
        GameSearchResult::Unwinnable { games: finished_games }
    }

    /// Whether a finished game meets the goal and every side condition, such as "without late requests".
    fn is_win(&self, game: &Game) -> bool {
        // The par is what this search is looking for, so it is not known yet. Without a par, `at_par` ignores the
        // number of tricks, and reflects only the goal and the side conditions.
        let par = None;
        self.judge_game(game, par).is_some_and(|grade| grade.at_par)
    }
}

fn is_worth_trying(game: &Game, next_move: Move, trick_limit: usize) -> bool {
    match next_move {
        Move::Proceed | Move::Release(_) => true,
        Move::Trick(_) => game.trick_count() < trick_limit,
        // Turning a circumstance on before the run counts as a trick. Turning on number 0 and then 1 gives the same
        // game as 1 and then 0, so only ascending order is tried.
        Move::ToggleCircumstance(index) => {
            let is_ascending = game
                .played_moves()
                .iter()
                .all(|played| matches!(played.player_move, Move::ToggleCircumstance(earlier) if earlier < index));
            game.trick_count() < trick_limit && is_ascending
        }
    }
}
