//! Turns observations into a status per check. No clock and no I/O.
//!
//! Harm fails, a harmless deviation from the IETF `Idempotency-Key` draft warns, and ambiguous evidence is unknown.

mod advice;
mod repeat;
mod separate;

pub(super) use advice::{Advice, Defect};

use super::Check;
use super::trial::{Counting, Ending, Observations, Reply, Role, Trial};

const NEEDS_COUNT: &str = "the responses do not show how many effects there were; pass --count or --count-command";
const NO_EFFECT: &str = "a successful request did not raise the count; put {{unique}} in --data, use a --count that is not \
                         paginated, or raise --settle";
const BLIND_COUNT: &str = "the first write did not raise the count; check --count, or raise --settle";
const NOISY_COUNT: &str = "the count changed on its own; stop other writers, or raise --settle";

/// In order of severity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::Display, strum::VariantArray)]
#[strum(serialize_all = "lowercase")]
pub(super) enum Status {
    Skipped,
    Pass,
    Warn,
    Unknown,
    Fail,
}

impl Status {
    /// Whether it makes the command exit with 1.
    pub(super) const fn fails(self) -> bool {
        matches!(self, Self::Unknown | Self::Fail)
    }
}

/// The result of one check.
#[derive(Clone, Debug)]
pub(super) struct Finding {
    pub(super) status: Status,
    pub(super) summary: String,
    pub(super) defect: Option<Defect>,
    /// The index of the trial that shows it.
    pub(super) trial: usize,
}

impl Finding {
    pub(super) fn new(status: Status, summary: impl Into<String>) -> Self {
        Self { status, summary: summary.into(), defect: None, trial: 0 }
    }
}

fn pass(summary: impl Into<String>) -> Finding {
    Finding::new(Status::Pass, summary)
}

fn warn(summary: impl Into<String>) -> Finding {
    Finding::new(Status::Warn, summary)
}

fn unknown(summary: impl Into<String>) -> Finding {
    Finding::new(Status::Unknown, summary)
}

fn fail(defect: Defect, summary: impl Into<String>) -> Finding {
    Finding { defect: Some(defect), ..Finding::new(Status::Fail, summary) }
}

/// A rule returns `Err` with its finding if it decides the trial, so that rules chain with `?`.
type Rule<T = ()> = Result<T, Finding>;

/// The most severe finding among a check's trials.
pub(super) fn check(check: Check, observations: &Observations) -> Finding {
    let trials = observations.of(check);
    let mut worst = Finding::new(Status::Skipped, "not run");
    for (index, trial) in trials.iter().enumerate().filter(|(_, trial)| trial.first().role != Role::Control) {
        let judge = Judge { observations, trial, effects: observations.effects(trial) };
        let (Ok(finding) | Err(finding)) = judge.decide(check, trials.get(index + 1));
        if finding.status > worst.status {
            worst = Finding { trial: index, ..finding };
        }
    }
    // The responses can still prove a defect, but the user asked for a count and must not get a pass without one.
    match observations.counting {
        Counting::Blind if worst.status != Status::Fail => unknown(BLIND_COUNT),
        Counting::Noisy if worst.status != Status::Fail => unknown(NOISY_COUNT),
        _ => worst,
    }
}

/// One trial under judgement.
struct Judge<'a> {
    observations: &'a Observations,
    trial: &'a Trial,
    /// `None` without a reliable count.
    effects: Option<u64>,
}

impl Judge<'_> {
    fn decide(&self, check: Check, control: Option<&Trial>) -> Rule<Finding> {
        self.was_carried_out()?;
        match check {
            Check::Replay => self.replay(),
            Check::Concurrent => self.concurrent(),
            Check::Disconnect => self.disconnect(control),
            Check::VolatileHeaders => self.later_retry("with new tracing headers"),
            Check::Retention => self.later_retry("after the wait"),
            Check::Restart => self.later_retry("after the restart"),
            Check::AfterError => self.after_error(),
            Check::NewKey => self.new_key(),
            Check::MissingKey => Ok(self.missing_key()),
            Check::ChangedBody => self.changed_body(control),
            Check::UserScope => self.scope("user", "--other-user", control),
            Check::RouteScope => self.scope("endpoint", "--other-url", control),
        }
    }

    fn was_carried_out(&self) -> Rule {
        if let Some(problem) = &self.trial.problem {
            return Err(unknown(problem));
        }
        if let Ending::NotSent(problem) = &self.trial.last().ending {
            return Err(unknown(format!("a request was not sent: {problem}")));
        }
        if self.trial.last().status() == Some(429) && self.effects <= Some(1) {
            return Err(unknown("the service answered 429; lift its rate limit for the probe, or raise --lock-wait"));
        }
        Ok(())
    }

    /// The response to the trial's first request, which must be a new, successful operation.
    fn original(&self) -> Rule<&Reply> {
        let first = self.trial.first();
        match first.success() {
            None => Err(self.not_accepted()),
            Some(_) if self.effects == Some(0) => Err(unknown(NO_EFFECT)),
            Some(reply) => Ok(reply),
        }
    }

    fn not_accepted(&self) -> Finding {
        let status = self.trial.first().brief();
        unknown(format!("a new operation got {status}; if payloads must differ, put {{{{unique}}}} in --data"))
    }

    /// The responses to the separate operations of the calibration checks.
    fn samples(&self) -> Vec<&Reply> {
        let replay = self.observations.of(Check::Replay).iter().filter_map(|trial| trial.first().success());
        replay.chain(self.observations.of(Check::NewKey).iter().flat_map(Trial::successes)).collect()
    }

    /// Whether separate operations get different ids. An id that the request supplied does not qualify.
    fn ids_are_unique(&self) -> bool {
        let samples = self.samples();
        samples.len() > 1 && samples.windows(2).all(|pair| pair[0].names_other_object(pair[1]))
    }

    /// Whether `reply` provably describes the same operation as `original`. Equal responses prove that only if separate
    /// operations get different ones. Three samples are needed, because a clock may tick between two.
    fn is_same_result(&self, reply: &Reply, original: &Reply) -> bool {
        let samples = self.samples();
        let bodies_differ =
            samples.len() > 2 && samples.windows(2).all(|pair| !pair[0].evidence.same_body(&pair[1].evidence));
        (self.ids_are_unique() && reply.evidence.same_object(&original.evidence) == Some(true))
            || (bodies_differ && reply.has_same_content(original))
    }
}
