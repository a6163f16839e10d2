//! The result of `retryscope advise`: whether the user's retry policy is safe, and what to change if it is not.
//!
//! The user describes their client and their service by answering a questionnaire. Suppose that the client retries
//! after a timeout, and the service ignores keys. `SpecAdvice::advise` simulates both under many faults, and
//! fills in an [`Advice`]:
//!
//! | Field | Holds | In the example |
//! |---|---|---|
//! | `now` | The results of the current policy | A lost response causes a duplicate. |
//! | `mend` | The *remedy*, which would make it safe | The service honours keys, and the client pins its key. |
//! | `meanwhile` | A *stopgap* to use until then | The client sends once, and asks a person after a timeout. |
//!
//! The *recommended* policy is the one that the user should run today. It depends on the [`Remedy`]:
//!
//! | Remedy | Meaning | Recommended policy | Is it called safe? |
//! |---|---|---|---|
//! | `Unneeded` | Nothing has to change. | The current policy, with any precautions | Yes |
//! | `Policy` | A new policy is enough. | The new policy | Yes |
//! | `Answers` | The service has to change too. | The stopgap | No |
//! | `None` | No remedy was found. | The stopgap | No |

use super::{Answer, without_fault};
use crate::model::Scenario;
use crate::search::fix::{Fix, SweepResult};

/// The verdict on a retry policy, and how to fix it.
#[derive(Clone, Debug)]
pub struct Advice {
    /// The user's client and service.
    pub scenario: Scenario,
    /// The outcomes of the current policy under all the faults that were tried.
    pub now: SweepResult,
    /// What has to change.
    ///
    /// `SpecAdvice::judge` gives only a verdict, so it leaves this as `Unneeded` even if the policy is
    /// unsafe.
    pub mend: Remedy,
    /// A stopgap policy that limits the harm, with its outcomes. It is offered if the remedy is `Answers` or `None`.
    ///
    /// A safe policy has one only if it needs precautions, such as sending once while the key retention is a guess.
    pub meanwhile: Option<Fix>,
}

/// What has to change for a client to be safe.
#[derive(Clone, Debug)]
pub enum Remedy {
    /// Nothing has to change.
    Unneeded,
    /// Only the retry policy has to change. The [`Fix`] holds the new policy and its outcomes.
    Policy(Fix),
    /// More than the retry policy has to change.
    Answers {
        /// The changes, as new answers to the questionnaire, such as that the service honours keys.
        answers: Vec<Answer>,
        /// The user's scenario with the new answers applied.
        scenario: Box<Scenario>,
        /// The policy that is safe in the new `scenario`.
        mend: Fix,
    },
    /// No change was found that makes the client safe.
    None,
}

impl Advice {
    /// Only the verdict on the scenario's client and service.
    pub(super) fn without_fix(scenario: &Scenario, outcomes: SweepResult) -> Self {
        Self { scenario: without_fault(scenario), now: outcomes, mend: Remedy::Unneeded, meanwhile: None }
    }

    /// Whether the task can complete, and no run ends in a duplicate or a false report of "completed" or "failed".
    pub const fn is_safe(&self) -> bool {
        self.now.passes()
    }

    /// The results of the recommended policy against today's service. Without a new policy or a stopgap, those are the
    /// results of the current policy.
    pub(super) fn recommended_results(&self) -> &SweepResult {
        let new_policy = match &self.mend {
            Remedy::Policy(safe_policy) => Some(safe_policy),
            Remedy::Unneeded | Remedy::Answers { .. } | Remedy::None => self.meanwhile.as_ref(),
        };
        match new_policy {
            Some(Fix { swept: results, .. }) => results,
            None => &self.now,
        }
    }

    /// Whether the user can be safe today, without waiting for the service to change.
    pub fn is_recommendation_safe(&self) -> bool {
        match &self.mend {
            Remedy::Policy(_) => true,
            Remedy::Answers { .. } => false,
            // No safe replacement is on offer, so the user is safe only if the current policy already is.
            Remedy::Unneeded | Remedy::None => self.is_safe(),
        }
    }

    /// False if the policy is safe, or if no fix has been sought. Even `Remedy::None` proposes a change: its stopgap.
    pub(super) const fn proposes_changes(&self) -> bool {
        !matches!(self.mend, Remedy::Unneeded)
    }

    pub(super) const fn found_no_remedy(&self) -> bool {
        matches!(self.mend, Remedy::None)
    }
}
