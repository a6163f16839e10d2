//! Finds the mistake in the service (the [`Cause`]) behind the symptom that each failed check saw (the [`Defect`]).
//!
//! A *check* tests one property of the service. A *trial* is one of its experiments, such as a request and its retry.
//!
//! For example, a duplicate in the `disconnect` check suggests that a hang-up releases the key. But if even the plain
//! retry of the `replay` check made a duplicate, the hang-up is not to blame, and both get the cause of `replay`.

mod further_trials;
mod handler_runs;
mod plausibility;
mod race;
mod repeat_pattern;
mod underlying;

use std::collections::BTreeMap;

pub(in crate::probe) use self::further_trials::{has_general_cause, ignores_keys, needs_staggered_trial};
use self::race::race_cause;
use self::repeat_pattern::{RepeatPattern, classify_repeats};
use super::{Cause, Defect, Finding};
use crate::probe::Check;
use crate::probe::observations::Observations;
use crate::probe::trial::Trial;

/// The cause of each check that failed.
pub(in crate::probe) fn causes(
    findings: &BTreeMap<Check, Finding>,
    observations: &Observations,
) -> BTreeMap<Check, Cause> {
    let diagnosis = Diagnosis { findings, observations, repeat_pattern: classify_repeats(observations) };
    findings.iter().filter_map(|(check, finding)| Some((*check, diagnosis.cause(*check, finding.defect?)))).collect()
}

struct Diagnosis<'a> {
    findings: &'a BTreeMap<Check, Finding>,
    observations: &'a Observations,
    /// After a duplicate, the probe completes one more request, and sends many *repeats* of it: first several at once,
    /// and then one by one. This says which repeats the service carried out again, if that is known.
    repeat_pattern: Option<RepeatPattern>,
}

impl Diagnosis<'_> {
    fn cause(&self, check: Check, defect: Defect) -> Cause {
        // Suppose that the service has two worker processes, and each carried out the request once. They do not share
        // their keys, which explains a duplicate in any check.
        if defect == Defect::Duplicate && self.repeat_pattern == Some(RepeatPattern::OncePerWorker) {
            return Cause::SeparateStores;
        }
        // If a simpler check failed in the same way, use the cause of that check.
        if let Some(simpler_check) = self.underlying_check(check, defect)
            && let Some(its_defect) = self.findings[&simpler_check].defect
        {
            return self.cause(simpler_check, its_defect);
        }

        // Start with the cause that this check alone suggests, and test it against the other evidence.
        let suggested = self.suggested_cause(check, defect);
        // If a repeat was refused while another repeat was running, the service does not ignore the key after all. It
        // locks the key during a request, but forgets it afterwards.
        if suggested == Cause::KeyIgnored && self.repeat_pattern == Some(RepeatPattern::AllRunUnlessLocked) {
            return Cause::LockedButNotStored;
        }
        // Name no cause that the evidence contradicts, such as an ignored key although some repeats were replayed.
        if !self.is_plausible(suggested, check, defect) {
            return Cause::Unidentified;
        }
        // Two simultaneous requests both ran. Either both took the key at once (`ClaimNotAtomic`), or the service
        // unlocked the key when it refused a third request. `race_cause` tries to tell which.
        if suggested == Cause::ClaimNotAtomic
            && let Some(trial) = self.failed_trial(check)
        {
            return race_cause(trial, self.observations);
        }
        suggested
    }

    /// The requests on which `check` failed.
    fn failed_trial(&self, check: Check) -> Option<&Trial> {
        self.observations.trials_of(check).get(self.findings[&check].trial_index)
    }

    /// The cause that this check points to, before it is compared with the other observations.
    fn suggested_cause(&self, check: Check, defect: Defect) -> Cause {
        self.findings[&check].cause_shown_by_trial.unwrap_or(Cause::usual_for(defect, check))
    }
}
