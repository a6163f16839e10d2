//! A harness that remembers its successes, and does not send the same call again. A strategy's `memo` turns this on.
//!
//! For example, a harness caches by arguments, and has charged `acme` $49.00 for `invoice-7`. If `invoice-8` has the
//! same arguments, the harness reports "completed" for it, and sends nothing.

use crate::model::participants::AgentSpec;
use crate::model::strategy::SuccessCache;
use crate::sim::Run;
use crate::trace::{EventKind, Recorder, Report};

impl<R: Recorder> Run<'_, R> {
    #[inline]
    pub(super) fn cache_success_if_enabled(&mut self) {
        if self.caches_successes() {
            self.state.cached_successes.push((self.agent_spec.task, self.agent.args));
        }
    }

    /// Reports success without sending if the client has cached one for this request. Returns whether it did.
    #[inline]
    pub(in crate::sim) fn try_report_cached_success(&mut self) -> bool {
        let is_cached = self.caches_successes() && self.has_cached_success();
        if is_cached {
            self.log_event(self.agent_id, EventKind::Remembered);
            self.report(Report::Completed);
        }
        is_cached
    }

    /// Whether an agent has cached a success of the same task or with the same arguments, as the strategy's `memo`
    /// says.
    #[cold]
    fn has_cached_success(&self) -> bool {
        let AgentSpec { strategy, task: own_task, .. } = *self.agent_spec;
        // Calls with the same tool and arguments have the same fingerprint.
        let fingerprint = self.args_classes.of(self.agent.args).fingerprint;
        self.state.cached_successes.iter().any(|(task, args)| match strategy.memo {
            SuccessCache::None => false,
            SuccessCache::ByTask => *task == own_task,
            SuccessCache::ByArguments => self.args_classes.of(*args).fingerprint == fingerprint,
        })
    }

    #[inline]
    fn caches_successes(&self) -> bool {
        self.agent_spec.strategy.memo != SuccessCache::None
    }
}
