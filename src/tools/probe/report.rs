//! The result of a probe, and the parts that its output formats share.
//!
//! The [probe](crate::probe) defines checks, trials and findings.

mod json;
mod junit;
mod plan;
mod text;

use std::collections::BTreeMap;

pub(super) use plan::render_dry_run;
use retryscope_core::model::SimDuration;
use strum::VariantArray as _;

use super::Check;
use super::judge::{self, Cause, Finding, Status};
use super::observations::{CountReliability, Observations};
use super::target::Target;
use super::trial::Trial;

/// An output format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Format {
    Text,
    Json,
    Markdown,
    Junit,
}

/// The status of every check, with the requests behind it.
#[derive(Debug)]
#[cfg_attr(test, derive(Default))]
pub struct Report {
    pub(super) target: String,
    pub(super) findings: BTreeMap<Check, Finding>,
    /// The cause of each failure.
    causes: BTreeMap<Check, Cause>,
    pub(super) observations: Observations,
    /// `--retention`: how long the `retention` check waited before its retry.
    pub(super) retention: Option<SimDuration>,
    requests_max: usize,
}

impl Report {
    pub(super) fn new(target: &Target, observations: Observations) -> Self {
        let finding = |check: Check| match check.skip_reason(&target.options) {
            Some(reason) => Finding::new(Status::Skipped, reason),
            None => judge::finding_of(check, &observations),
        };
        let findings = Check::all().map(|check| (check, finding(check))).collect();
        Self {
            target: target.name(),
            causes: judge::causes(&findings, &observations),
            findings,
            observations,
            retention: target.options.retention,
            requests_max: target.requests_max(),
        }
    }

    /// Whether no check failed or was unknown.
    pub fn passed(&self) -> bool {
        self.first_failure().is_none()
    }

    /// The first check that failed or was unknown.
    pub fn first_failure(&self) -> Option<Check> {
        Check::all().find(|check| self.findings[check].status.is_fail_or_unknown())
    }

    pub fn render(&self, format: Format) -> String {
        match format {
            Format::Text => text::plain(self),
            Format::Markdown => text::markdown(self),
            Format::Json => json::render(self),
            Format::Junit => junit::render(self),
        }
    }

    /// The trial that decided a check; `None` if the check was skipped.
    pub(super) fn deciding_trial(&self, check: Check) -> Option<&Trial> {
        let finding = &self.findings[&check];
        if finding.status == Status::Skipped {
            None
        } else {
            self.observations.trials_of(check).get(finding.trial_index)
        }
    }

    /// Each cause once, with the checks that it explains.
    fn grouped_causes(&self) -> Vec<(Cause, Vec<Check>)> {
        let mut groups: Vec<(Cause, Vec<Check>)> = Vec::new();
        for (check, cause) in &self.causes {
            match groups.iter_mut().find(|(other, _)| other == cause) {
                Some((_, checks)) => checks.push(*check),
                None => groups.push((*cause, vec![*check])),
            }
        }
        groups
    }

    fn count_checks_with(&self, status: Status) -> usize {
        self.findings.values().filter(|finding| finding.status == status).count()
    }

    fn requests_sent(&self) -> usize {
        self.observations.all_trials().map(|trial| trial.exchanges.len() + trial.resends_after_429).sum()
    }

    /// The effects of all trials, if they were counted reliably.
    fn effects(&self) -> Option<u64> {
        self.observations.all_trials().map(|trial| self.observations.counted_effects(trial)).sum()
    }

    /// For example, "1 fail, 8 pass, 6 skipped. Sent 150 of at most 480 write requests."
    fn totals(&self) -> String {
        // List the most severe status first.
        let present = Status::VARIANTS.iter().rev().filter(|status| self.count_checks_with(**status) > 0);
        let counts: Vec<_> = present.map(|status| format!("{} {status}", self.count_checks_with(*status))).collect();
        format!("{}. Sent {} of at most {} write requests.", counts.join(", "), self.requests_sent(), self.requests_max)
    }

    /// States the evidence that the results rest on.
    fn evidence_note(&self) -> String {
        let total = self.effects().map_or_default(|effects| format!(": {effects} in total"));
        match self.observations.count_reliability {
            CountReliability::Off => {
                "Only responses were compared. Pass --count, --count-command or --count-tool to count effects."
                    .to_owned()
            }
            CountReliability::NeverRose | CountReliability::StoppedRising | CountReliability::Noisy => {
                "The count was unusable, so only responses were compared.".to_owned()
            }
            CountReliability::Reliable { increase_per_effect: 1 } => format!("Effects were counted{total}."),
            CountReliability::Reliable { increase_per_effect } => {
                format!(
                    "Effects were counted{total}. One request raised the count by {increase_per_effect}, which is \
                     taken as one effect."
                )
            }
        }
    }
}
