//! The argument behind "safe": what a policy assumes, and the runs that test each assumption.
//!
//! No list of runs covers everything. So each setting of a strategy and a contract is examined: its value is either
//! harmless, or safe only under an [`Assumption`]. For example, a service that locks a key for 60 s needs the
//! assumption "the service's work never outlasts its lock of 1 minute".
//!
//! In the witness for that assumption, the work outlasts the lock, and a copy of the request arrives meanwhile. If that
//! causes a duplicate, the verdict depends on how plausible the run is:
//!
//! - If the contract says that work takes longer than the lock, such a run is to be expected, and the check fails.
//! - If it says that work takes 5 s, the check passes, and its verdict names the assumption: "Safe, if …".
//!
//! | Module | Job |
//! |---|---|
//! | [`profile`] | Sums up one agent's settings, with a [`client_profile`], a [`service_profile`] and a [`key_scope`]. |
//! | [`table`] | Says which values need which assumption. |
//! | [`witnesses`] | Lists the witnesses of each assumption. |
//! | [`witness`] | Builds and runs one witness. |
//! | [`cause`] | Finds the assumptions to blame for a duplicate or a false report. |
//! | [`setting`] | Finds the settings without which a run does no harm. |

pub(super) mod cause;
mod client_profile;
mod key_scope;
mod profile;
mod service_profile;
pub(crate) mod setting;
mod table;
pub(super) mod witness;
mod witnesses;

use std::sync::Arc;

use strum::{IntoStaticStr, VariantArray};

use crate::model::SimDuration;
use crate::model::contract::KeyRecording;
use crate::model::effect::Effect;
use crate::model::spec::RunSpec;
use crate::model::strategy::KeySource;
use crate::model::text::capital;
use crate::search::fix::is_duplicate_or_false_report;
use crate::trace::split::Interruption;
use crate::trace::{OutcomeKind, Trace};
use profile::AgentProfile;
use witness::Witness;

/// The sentence that reports add for a policy that can report "unknown".
pub const PERSON_MUST_WAIT_SENTENCE: &str =
    "If no response settles the outcome, a person must wait as long as a request can take, and then decide.";

/// The subject of an assumption. Each has one row in the table of `docs/reference/explore.md`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub enum AssumptionKind {
    /// The service accepts this client's requests.
    RequestsAccepted,
    /// A request without a clear response had no effect, so resending is safe.
    NoHiddenEffect,
    /// No second worker, repeated turn or restart starts the operation again.
    StartedOnce,
    /// The network never delivers a request twice.
    NoCopies,
    /// Every retry has the first call's exact arguments.
    SameArguments,
    /// A retry that changes an argument such as the amount is meant to do so.
    ChangeIntended,
    /// No other operation has the same arguments.
    UniqueArguments,
    /// If the agent reports "completed" without having seen a success, the operation has taken effect.
    CompletedIsTrue,
    /// If the agent reports "failed", for example after a timeout, nothing has taken effect.
    FailedIsTrue,
    /// If an SDK resends a request on its own, the resend can always connect.
    ///
    /// Suppose that the first request charges, and the resend cannot connect. The SDK reports only that last error, so
    /// the harness believes that nothing was charged.
    ResendsConnect,
    /// No other worker runs the operation after a report of "failed".
    FailedIsFinal,
    /// Workers that make their keys differently never run the same operation.
    OneKeySource,
    /// Every request ends before a person decides an unknown outcome.
    PersonWaits,
    /// No request is so slow that its key expires on the way.
    ///
    /// This is for a client that stops resending its pinned key before the service forgets it. If it resends for 23 h
    /// and the service keeps keys for 24 h, a request may take 1 h.
    RequestTime,
    /// Every retry arrives while the service still has its key.
    ///
    /// This is for any other client whose keys expire, such as a client with no time limit on its retries.
    KeyRetention,
    /// Two requests with one key never overlap.
    NoOverlap,
    /// The service's work never outlasts its lock on the key.
    LockHolds,
    /// The service never crashes or fails between storing the key and the effect.
    NoServiceCrash,
}

impl AssumptionKind {
    /// Its name in JSON.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Whether the failure of this assumption can cause the outcome. For example, a copied request can cause a
    /// duplicate, but is never to blame for a false report.
    pub(super) const fn can_cause(self, outcome: OutcomeKind) -> bool {
        match self {
            Self::NoHiddenEffect | Self::StartedOnce | Self::NoCopies | Self::NoOverlap | Self::LockHolds => {
                is_duplicate(outcome)
            }
            Self::ChangeIntended | Self::UniqueArguments | Self::CompletedIsTrue => {
                matches!(outcome, OutcomeKind::FalseSuccess)
            }
            Self::FailedIsTrue | Self::FailedIsFinal => matches!(outcome, OutcomeKind::FalseFailure),
            // If this assumption fails, the service rejects the requests, so they have no effect.
            Self::RequestsAccepted => false,
            Self::SameArguments
            | Self::ResendsConnect
            | Self::OneKeySource
            | Self::PersonWaits
            | Self::RequestTime
            | Self::KeyRetention
            | Self::NoServiceCrash => is_duplicate_or_false_report(outcome),
        }
    }
}

pub(crate) const fn is_duplicate(harm: OutcomeKind) -> bool {
    matches!(harm, OutcomeKind::QuietDuplicate | OutcomeKind::LoudDuplicate)
}

/// A condition on which a policy's safety depends.
#[derive(Clone, Debug)]
pub struct Assumption {
    /// Its subject.
    pub kind: AssumptionKind,
    /// The condition in the user's numbers, as a clause that can follow "if".
    pub clause: String,
    /// The time that the clause states, if it has one.
    pub time_limit: Option<SimDuration>,
    /// What has broken [`AssumptionKind::NoServiceCrash`], if this is the cause of one run's harm.
    interruption: Option<Interruption>,
    /// The agents that depend on it.
    profiles: Vec<Arc<AgentProfile>>,
}

/// The assumptions of all agents of a run, each once.
pub fn of(spec: &RunSpec) -> Vec<Assumption> {
    of_rows(spec, table::rows)
}

fn of_rows(spec: &RunSpec, rows: fn(&AgentProfile) -> Vec<table::AssumptionRow>) -> Vec<Assumption> {
    let mut all: Vec<Assumption> = Vec::new();
    for profile in AgentProfile::all_in(spec).into_iter().map(Arc::new) {
        for table::AssumptionRow { kind, clause, time_limit } in rows(&profile) {
            if let Some(known) = all.iter_mut().find(|known| known.kind == kind && known.clause == clause) {
                known.profiles.push(Arc::clone(&profile));
            } else {
                let profiles = vec![Arc::clone(&profile)];
                all.push(Assumption { kind, clause, time_limit, interruption: None, profiles });
            }
        }
    }
    all
}

/// The assumptions that a simulated run contradicts, beginning with the cause of its first duplicate or false
/// report.
pub fn contradicted_by(run: &Trace) -> Vec<Assumption> {
    let worst_outcome = run.worst();
    // Even a client whose requests are all rejected can do harm, for example by guessing "completed".
    let assumptions = of_rows(run.spec(), table::rows_of_settings);
    let causes = cause::causes_of_harm(run, worst_outcome, &assumptions);
    causes.into_iter().map(|cause| cause.assumption).collect()
}

impl Assumption {
    /// The condition as a sentence.
    pub fn sentence(&self) -> String {
        capital(&self.clause) + "."
    }

    /// The harm if the condition does not hold, as a sentence.
    pub fn harm(&self, effect: &Effect) -> String {
        capital(&self.harm_clause(effect)) + "."
    }

    pub(crate) fn harm_clause(&self, effect: &Effect) -> String {
        use AssumptionKind as Kind;
        let limit = self.time_limit.unwrap_or_default().in_words();
        let has_hashed_key = self.profiles.iter().any(|agent| agent.strategy().hashes_arguments());
        let harm = match self.kind {
            Kind::RequestsAccepted => "the service rejects all of this client's requests",
            Kind::NoHiddenEffect => "a retry after a timeout or an error can charge again",
            Kind::StartedOnce => "a restart or a second worker can charge again",
            // The limit is the lease of a queue.
            Kind::NoCopies if self.time_limit.is_some() => {
                &format!("a request charges twice if its response misses the queue's lease of {limit}")
            }
            Kind::NoCopies => "a request delivered twice charges twice",
            Kind::SameArguments if has_hashed_key => "a reworded retry gets a new key, and can charge again",
            Kind::SameArguments => "the service does not treat a retry with changed arguments as a repeat",
            Kind::ChangeIntended => "a retry can make a charge with other arguments than intended",
            Kind::UniqueArguments => "it can mistake another order's charge for its own, if the arguments are the same",
            Kind::CompletedIsTrue => "it can report \"completed\" without a charge",
            Kind::FailedIsTrue => "it can report \"failed\" for a charge that went through",
            Kind::ResendsConnect => "the SDK's last error, such as \"connection refused\", can hide an earlier charge",
            Kind::FailedIsFinal => "another worker can make the charge after a report of \"failed\"",
            Kind::OneKeySource => "workers that make their keys differently can charge twice",
            Kind::PersonWaits => {
                &format!("a person decides too early if a request takes over {limit}, which can charge twice")
            }
            Kind::RequestTime => &format!("a request that takes over {limit} can outlive its key and charge again"),
            Kind::KeyRetention => &format!("a repeat can charge again once its key expires, after {limit}"),
            Kind::NoOverlap => "two requests with one key can overlap, and both would charge",
            Kind::LockHolds => &format!("a repeat can charge again if the work outlasts the service's lock of {limit}"),
            Kind::NoServiceCrash => &self.harm_of_split(),
        };
        effect.substitute_words(harm)
    }

    fn harm_of_split(&self) -> String {
        let is_hurt_by_error = self.profiles.iter().any(|agent| agent.service.is_hurt_by_error);
        let verb = match self.interruption {
            Some(Interruption::Error) => "fails",
            None if is_hurt_by_error => "crashes or fails",
            Some(Interruption::Crash) | None => "crashes",
        };
        let saves_key_last =
            |agent: &Arc<AgentProfile>| agent.spec_of_agent_alone.settings().contract.recorded == KeyRecording::After;
        if self.profiles.iter().any(saves_key_last) {
            format!("if the service {verb} after a charge, but before it stores the key, a repeat can charge again")
        } else {
            format!("if the service {verb} after it stores the key, a repeat can get a success without a charge")
        }
    }

    /// The first run in which this assumption is false and the policy does harm. It may be a run that the safety check
    /// would not count, because it is far-fetched, or is beyond a search limit such as `--faults`.
    pub fn breaking_run(&self) -> Option<RunSpec> {
        let mut runs = self.witnesses().filter_map(Witness::run_ignoring_search_limits);
        let run = match self.kind {
            // This assumption is listed only if it is already false: the service rejects all of the client's requests.
            // Any witness shows that, although a rejected request does no harm.
            AssumptionKind::RequestsAccepted => runs.next(),
            _ => runs.find(|run| run.kinds().into_iter().any(|outcome| self.is_cause_of(run, outcome))),
        };
        Some(run?.spec().clone())
    }

    /// Whether this assumption is among the causes of a witness's outcome. A witness can also go wrong for another
    /// reason, as when a copy of its request makes the duplicate, and not its retry.
    pub(super) fn is_cause_of(&self, witness: &Trace, outcome: OutcomeKind) -> bool {
        if !self.kind.can_cause(outcome) {
            return false;
        }
        let mut assumptions = of(witness.spec());
        assumptions.push(self.clone());
        cause::causes_of_harm(witness, outcome, &assumptions).iter().any(|cause| cause.assumption.kind == self.kind)
    }

    /// Whether to suggest `pinned-key`: the client has one key per operation, but does not save the first arguments.
    pub(super) fn suggests_pinned_key(&self) -> bool {
        self.kind == AssumptionKind::SameArguments
            && self.profiles.iter().any(|agent| agent.strategy().repeats_intent_key())
    }

    pub(super) fn witnesses(&self) -> impl Iterator<Item = Witness> {
        self.profiles.iter().flat_map(|profile| witnesses::for_assumption(self.kind, profile))
    }
}

/// Whether an agent relies on a service that keeps its keys forever. That is a contract's default, but few real
/// services do so. No run of such a contract can break this condition, so it is not an [`Assumption`] with witnesses.
pub fn relies_on_permanent_keys(spec: &RunSpec) -> bool {
    AgentProfile::all_in(spec).iter().any(|agent| agent.uses_keys() && agent.service.retention.is_none())
}

/// Whether an agent can send the same key again, in a retry or after a restart.
pub(crate) fn resends_key(run: &RunSpec) -> bool {
    run.agent_ids().any(|agent| match run.key_source_of(agent) {
        KeySource::None | KeySource::PerAttempt | KeySource::AfterFirst => false,
        KeySource::PerRun | KeySource::PerIntent | KeySource::Hashed => true,
        KeySource::Pinned(pin) => !pin.sends_once(),
    })
}

/// The harm of each failed assumption: one line for the first, and one for all others.
pub fn describe_harms<'a>(failed: impl IntoIterator<Item = &'a Assumption>, effect: &Effect) -> Vec<String> {
    let mut harms: Vec<String> = Vec::new();
    for harm in failed.into_iter().map(|assumption| assumption.harm(effect)) {
        // Two agents can do the same harm under different assumptions.
        if !harms.contains(&harm) {
            harms.push(harm);
        }
    }
    match harms.as_slice() {
        [] | [_] => harms,
        [first, others @ ..] => vec![first.clone(), others.join(" ")],
    }
}

/// The end of a claim that has these conditions: `, if A, and if B`. It is empty if there are none.
pub fn if_clause_suffix(conditions: &[String]) -> String {
    if conditions.is_empty() { String::new() } else { format!(", if {}", conditions.join(", and if ")) }
}
