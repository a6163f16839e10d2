//! The harness's code in a game, which stays the same whatever moves the player makes.

use retryscope_core::internal::challenge::{Game, Trick};
use retryscope_core::model::Time;
use retryscope_core::trace::Snapshot;

use super::harness::{self, HarnessLineId};
use super::{CodeView, diff};

impl CodeView {
    /// The harness's code, covering every circumstance that a trick can add. The line executing at `at` is marked.
    pub(crate) fn of_game(game: &Game, at: Time) -> Self {
        let trace = game.trace();
        let mut listing = harness::listing(&game.run_for_code_listing(), &trace.scenario().task);

        // The usual line, `if attempt >= 2: args = new_args()`, says that every retry is reworded. In a game, the
        // player decides that.
        if game.level().rules().offers_trick(Trick::Reword)
            && let Some(statement) = listing.iter_mut().find(|statement| statement.id == HarnessLineId::NewArgs)
        {
            "  args = model.write_call()".clone_into(&mut statement.text);
        }

        let current = harness::current_line(trace, &Snapshot::at(trace, at));
        // No line is shown as changed.
        let previous_listing = None;
        Self::generated("Harness code", diff(listing, previous_listing, current), None)
    }
}
