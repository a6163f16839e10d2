//! Refuses the actions that cannot work on the run of a real client, which was recorded earlier or is live in the lab.
//!
//! For example, "What if" simulates a run again with a change, but the app cannot simulate a real client.

use crate::app::App;
use crate::keys::Action::{
    self, Advise, Challenges, Compare, Edit, Incidents, Lesson, Notes, PickRun, Quiz, SearchAndMap, SearchAndMapTab,
    Summary, WhatIf,
};
use crate::keys::Context;

impl App {
    /// The message to show, or `None` if the action may run.
    pub(super) fn refusal_on_observed_run(&self, action: Action) -> Option<&'static str> {
        if self.live.is_some() {
            // Opening another run would disconnect the view from the lab. The lab offers no presenter's notes either.
            let opens_other_run = matches!(action, Summary | Incidents | Lesson | Quiz | Compare | Challenges | Advise);
            let is_unavailable = self.needs_simulation(action) || opens_other_run || action == Notes;
            return is_unavailable.then_some("Not available in the lab. Run retryscope without arguments to see it.");
        }

        if self.needs_simulation(action) {
            Some(
                "This run was recorded, so it cannot be rerun with changes. c compares it with \
                 simulated runs, w explains each ledger entry.",
            )
        } else {
            None
        }
    }

    /// Whether the action would have to simulate a changed version of a real client's run.
    fn needs_simulation(&self, action: Action) -> bool {
        // Some actions do so only on the run screen. A digit picks another strategy there, but only an item on "Why".
        let is_on_recorded_run_screen = self.working_context() == Context::Recorded;
        let changes_run = is_on_recorded_run_screen && action.resimulates_run();
        changes_run || matches!(action, PickRun | WhatIf | Edit | SearchAndMap | SearchAndMapTab(_))
    }
}
