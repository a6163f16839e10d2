//! Refuses the actions that cannot work on the run of a real client, which was recorded earlier or is live in the lab.
//!
//! For example, "What if" simulates a run again with a change, but the app cannot simulate a real client. The screen
//! "Search and Map" would simulate many such changes.

use crate::app::App;
use crate::keys::Action::{
    self, Advise, Challenges, Compare, Edit, Incidents, Lesson, Notes, OpenExplore, Quiz, SearchAndMap,
    SearchAndMapTab, Summary, WhatIf,
};
use crate::keys::Context;

impl App {
    /// The message to show, or `None` if the action may run.
    pub(super) fn refusal_on_observed_run(&self, action: Action) -> Option<&'static str> {
        if self.live.is_some() {
            // Opening another run would disconnect the view from the lab. That includes `Advise`, a questionnaire that
            // simulates the user's answers. The lab offers no presenter's notes either.
            let opens_other_run = matches!(action, Summary | Incidents | Lesson | Quiz | Compare | Challenges | Advise);
            let is_unavailable = self.reruns_on_current_screen(action) || opens_other_run || action == Notes;
            return is_unavailable.then_some("Not available in the lab. Run retryscope without arguments to see it.");
        }

        if self.reruns_on_current_screen(action) {
            Some(
                "This run was recorded, so it cannot be rerun with changes. c compares it with \
                 simulated runs, w explains each ledger entry.",
            )
        } else {
            None
        }
    }

    /// Whether the action would have to simulate a changed version of a real client's run.
    fn reruns_on_current_screen(&self, action: Action) -> bool {
        if matches!(action, OpenExplore | WhatIf | Edit | SearchAndMap | SearchAndMapTab(_)) {
            return true;
        }

        // Other actions depend on the screen. On the run screen, `2` reruns with strategy 2. On the Why screen, it only
        // selects item 2. A live run has `Context::Live` instead, in which `f` injects a real fault and reruns nothing.
        let is_on_recorded_run_screen = self.active_key_context() == Context::Recorded;
        is_on_recorded_run_screen && action.reruns_on_run_screen()
    }
}
