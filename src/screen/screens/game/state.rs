//! A game in progress, with the positions that undo and redo return to.
//!
//! A *position* is the game at a [stop](retryscope_core::challenge#terms).

use retryscope_core::challenge::game::{Game, Move};
use retryscope_core::challenge::trick::Trick;
use retryscope_core::recipe::fix::{self, RunFix};

#[derive(Debug)]
pub(crate) struct GameState {
    /// Every position since the start. Those after `current` can be redone.
    positions: Vec<Position>,
    current: usize,
    phase: GamePhase,
    /// After a win, the change that would have prevented the harm that the player caused, such as pinning the key.
    fix: Option<RunFix>,
    /// Whether the player may claim that no moves can win. They must first finish a game with at least
    /// `tricks_before_claim` tricks.
    may_claim_impossible: bool,
    tricks_before_claim: usize,
    /// The tricks that no earlier level offers, and that the player has not tried yet.
    new_tricks: Vec<Trick>,
}

#[derive(Debug)]
struct Position {
    game: Game,
    /// The move that led here. It is `None` at the first stop, and after skipping ahead.
    reached_by: Option<Move>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GamePhase {
    Playing,
    Lost,
    Won,
    /// The player has claimed that no moves can win, and is right.
    ProvedUnwinnable,
}

impl GameState {
    pub(crate) fn new(first: Game, new_tricks: Vec<Trick>, tricks_before_claim: usize) -> Self {
        let positions = vec![Position { game: first, reached_by: None }];
        let mut state = Self {
            positions,
            current: 0,
            phase: GamePhase::Playing,
            fix: None,
            may_claim_impossible: false,
            tricks_before_claim,
            new_tricks,
        };
        state.go_to(0);
        state
    }

    pub(crate) fn game(&self) -> &Game {
        &self.positions[self.current].game
    }

    /// The previous position, and the move that was made there.
    pub(super) fn last_move(&self) -> Option<(&Game, Move)> {
        let previous = &self.positions[self.current.checked_sub(1)?];
        let last_move = self.positions[self.current].reached_by?;
        Some((&previous.game, last_move))
    }

    pub(crate) const fn phase(&self) -> GamePhase {
        self.phase
    }

    pub(crate) const fn is_solved(&self) -> bool {
        matches!(self.phase, GamePhase::Won | GamePhase::ProvedUnwinnable)
    }

    pub(crate) const fn fix(&self) -> Option<&RunFix> {
        self.fix.as_ref()
    }

    pub(crate) const fn may_claim_impossible(&self) -> bool {
        self.may_claim_impossible
    }

    /// Whether the player must try a trick before claiming that no moves can win.
    pub(super) const fn claim_needs_trick(&self) -> bool {
        self.tricks_before_claim > 0
    }

    pub(super) fn is_new(&self, trick: Trick) -> bool {
        self.new_tricks.contains(&trick)
    }

    pub(super) fn mark_as_tried(&mut self, trick: Trick) {
        self.new_tricks.retain(|new| *new != trick);
    }

    pub(super) const fn can_undo(&self) -> bool {
        self.current > 0
    }

    pub(super) const fn can_redo(&self) -> bool {
        self.current + 1 < self.positions.len()
    }

    pub(super) fn push(&mut self, game: Game, reached_by: Option<Move>) {
        self.positions.truncate(self.current + 1);
        self.positions.push(Position { game, reached_by });
        self.go_to(self.current + 1);
    }

    /// Forgets the oldest positions except the first, so that at most `steps` can be undone.
    pub(crate) fn limit_undo(&mut self, steps: usize) {
        let forgotten = self.current.saturating_sub(steps);
        // If `forgotten` is 0, this range is empty.
        self.positions.drain(1..=forgotten);
        self.current -= forgotten;
    }

    pub(super) fn undo(&mut self) {
        self.go_to(self.current.saturating_sub(1));
    }

    pub(super) fn redo(&mut self) {
        self.go_to((self.current + 1).min(self.positions.len() - 1));
    }

    pub(super) fn restart(&mut self) {
        self.go_to(0);
    }

    pub(crate) const fn accept_claim(&mut self) {
        self.phase = GamePhase::ProvedUnwinnable;
    }

    /// Makes a position current and judges it. If the player has won by causing a duplicate or a false report, this
    /// also finds the fix.
    fn go_to(&mut self, index: usize) {
        self.current = index;
        let game = &self.positions[index].game;
        self.phase = phase_of(game);
        self.may_claim_impossible |= game.is_over() && game.trick_count() >= self.tricks_before_claim;

        let has_harm = self.phase == GamePhase::Won && !game.trace().worst().is_honest();
        self.fix = if has_harm { fix::find(game.trace().spec()) } else { None };
    }
}

fn phase_of(game: &Game) -> GamePhase {
    if !game.is_over() {
        GamePhase::Playing
    } else if is_won(game) {
        GamePhase::Won
    } else {
        GamePhase::Lost
    }
}

fn is_won(game: &Game) -> bool {
    // A game has a score only if it is won. The par does not affect that.
    let par = None;
    game.level().judge_game(game, par).is_some_and(|grade| grade.score.is_some())
}
