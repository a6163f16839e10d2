//! Simulates the circumstance `turn-repeats`.
//!
//! A *turn* is all that an agent does for one prompt, and it repeats if a later part fails. For example, an agent
//! charges a customer, fails to send the receipt, and starts over with no memory of the charge.

use crate::model::strategy::KeyPolicy;
use crate::model::{AgentId, Time};
use crate::sim::Run;
use crate::sim::agent::Phase;
use crate::trace::steps::StepKind;
use crate::trace::{EventKind, Recorder};

impl<R: Recorder> Run<'_, R> {
    /// Called when the current agent reports. Returns when it will repeat its turn, or `None` if it will not.
    #[inline]
    pub(in crate::sim) fn time_of_repeated_turn(&self) -> Option<Time> {
        let earliest = self.rules?.turn_repeats_at?;
        // Only the first agent repeats its turn, and only once.
        if self.agent_id != AgentId(0) || self.state.rules_state.has_repeated_turn {
            return None;
        }
        Some(earliest.max(self.now))
    }

    /// Runs the operation again. `EventKind` has no variant for this, so it is logged as a crash that takes no time.
    #[cold]
    pub(in crate::sim) fn repeat_turn(&mut self) {
        self.state.rules_state.has_repeated_turn = true;
        self.end_invocation_and_log(StepKind::RepeatsTurn);

        // Suppose that a crash is planned for 00:20, and that the agent's memory would survive it. A report at 00:04
        // has cancelled that crash as harmless. If the turn repeats at 00:10, the crash matters again.
        self.agent.crashes_at = self.first_crash_strictly_after_now();
        self.agent.enter_phase(Phase::Down, self.now);
        self.log_event(self.agent_id, EventKind::HarnessCrashed { until: self.now });

        // A `per-run` key is generated each time that the agent starts its work, so a repeated turn loses that key.
        let key_kept = self.agent_spec.strategy.key != KeyPolicy::PerRun;
        let progress_kept = false;
        self.resume_with(key_kept, progress_kept);
    }
}
