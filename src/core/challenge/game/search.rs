//! The search over stops, which plays every game of a challenge.
//!
//! A *stop* is an instant at which the player has a choice. The search tries every move at every stop, depth first.

use std::ops::ControlFlow;

use super::{Game, Move};
use crate::challenge::spec::ChallengeSpec;

/// The most games with one number of tricks. A search that reaches it proves nothing.
const GAMES_MAX: u64 = 200_000;

/// The result of the search over stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Games {
    /// The fewest tricks that win.
    Won { tricks: usize },
    /// None of this many games wins.
    Lost { games: u64 },
    /// There were too many games or events, or the search was cancelled.
    Incomplete,
}

impl ChallengeSpec {
    /// Plays every game without a trick, then every game with up to one, and so on, until one earns the best mark.
    pub fn play_every_game(&self) -> Games {
        let Ok(first) = Game::new(self) else { return Games::Incomplete };
        let mut games = 0;
        for limit in 0..=self.rules.moves as usize {
            games = 0;
            if let ControlFlow::Break(result) = self.play_from(&first, limit, &mut games) {
                return result;
            }
        }
        Games::Lost { games }
    }

    fn play_from(&self, game: &Game, limit: usize, games: &mut u64) -> ControlFlow<Games> {
        // A long run has thousands of stops, so the games to come are on a stack and not in nested calls.
        let mut open = vec![game.clone()];
        while let Some(game) = open.pop() {
            if game.is_over() {
                *games += 1;
                if !self.monitor.count(1) || *games > GAMES_MAX {
                    return ControlFlow::Break(Games::Incomplete);
                }
                if game.tricks() == limit && self.judge_game(&game, None).is_some_and(|grade| grade.at_par) {
                    return ControlFlow::Break(Games::Won { tricks: limit });
                }
            }
            for made in game.moves().into_iter().filter(|made| is_worth_trying(&game, *made, limit)) {
                let Ok(next) = game.after(made) else { return ControlFlow::Break(Games::Incomplete) };
                open.push(next);
            }
        }
        ControlFlow::Continue(())
    }
}

/// Whether a move stays within `limit` tricks. A switch turns a circumstance on before the run. Switching 0 and then 1
/// gives the same game as 1 and then 0, so only ascending order is tried.
fn is_worth_trying(game: &Game, made: Move, limit: usize) -> bool {
    match made {
        Move::Proceed | Move::Release(_) => true,
        Move::Trick(_) => game.tricks() < limit,
        Move::Switch(index) => {
            let is_earlier = |made| matches!(made, Move::Switch(other) if other < index);
            game.tricks() < limit && game.played().iter().all(|played| is_earlier(played.made))
        }
    }
}
