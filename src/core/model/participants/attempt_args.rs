//! The arguments that an agent's model writes for each attempt. They are prepared before the run, and each set gets a
//! number, its [`ArgsId`].
//!
//! A call's arguments can change in two ways. Under a *rewording*, the model uses other words after an operation's
//! first call. A strategy's *drift* changes them from a given attempt on. So an agent has up to four sets of arguments.
//! For example, with a drift that adds a timestamp:
//!
//! | | First call | Later call |
//! |---|---|---|
//! | Before the drift | "March invoice" | "Bill for March" |
//! | After the drift | "March invoice", timestamp | "Bill for March", timestamp |

use super::{AgentSpec, ArgsId, IdTable};
use crate::model::circumstance::Rewording;

#[derive(Clone, Copy, Debug)]
pub(super) struct AttemptArgs {
    /// The first attempt to which the drift applies. `None` if the strategy has no drift.
    drifts_from: Option<u32>,
    before_drift: Wordings,
    after_drift: Wordings,
}

/// The arguments of an operation's first call, and of any later one. They differ only under a rewording.
#[derive(Clone, Copy, Debug)]
struct Wordings {
    first: ArgsId,
    later: ArgsId,
}

impl AttemptArgs {
    /// The column "First call" above is already numbered, as `agent.args` and `agent.drifted`. This adds the column
    /// "Later call" to `table`.
    pub(super) fn new(agent: &AgentSpec<'_>, rewording: Option<&Rewording>, table: &mut IdTable<'_>) -> Self {
        let drift = agent.strategy.drift.as_ref();
        let reworded = match rewording {
            Some(rewording) => table.intern_patched(agent.args, rewording.retry_arguments()),
            None => agent.args,
        };
        // The drift is applied last, so that a rewording of the same argument does not cancel it.
        let reworded_and_drifted = match drift {
            Some(drift) => table.intern_patched(reworded, &drift.args),
            None => reworded,
        };

        Self {
            drifts_from: drift.map(|drift| drift.from_attempt.get()),
            before_drift: Wordings { first: agent.args, later: reworded },
            after_drift: Wordings { first: agent.drifted, later: reworded_and_drifted },
        }
    }

    /// `attempt` counts from 1 for each agent. `is_repeat` says whether any agent has called the operation before.
    pub(super) fn for_attempt(self, attempt: u32, is_repeat: bool) -> ArgsId {
        let has_drifted = self.drifts_from.is_some_and(|from| attempt >= from);
        let wordings = if has_drifted { self.after_drift } else { self.before_drift };
        if is_repeat { wordings.later } else { wordings.first }
    }
}
