//! The result of grading a player's solution: unsolved, solved, or solved with the *best mark*.
//!
//! Most solutions are runs. Each fault or circumstance that the player adds to a run is one *move*, and the best mark
//! goes to the fewest moves that win, the *par*. In a `mend` challenge, the solution is a retry policy, the *fix*.
//!
//! A fix is tested in two rounds. The first round tries the moves that the challenge offers. The second round tries
//! other trouble, such as a crash or a 503.

use crate::challenge::search::Moves;
use crate::model::FaultPlan;
use crate::model::number::counted;
use crate::search::safety::Failure;

/// The quality of a solution. Lower is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Score {
    /// In a `mend` challenge, the number of tested runs in which the fix asks a person. Otherwise 0.
    pub escalations: u64,
    /// In a `mend` challenge, the most calls that the fix makes in a run without an added circumstance. In other
    /// challenges, the number of faults injected.
    pub cost: u32,
}

impl Score {
    pub(in crate::challenge) fn with_cost(cost: usize) -> Self {
        Self { escalations: 0, cost: u32::try_from(cost).unwrap_or(u32::MAX) }
    }
}

/// The result of grading a solution.
#[derive(Clone, Debug, PartialEq)]
pub struct Grade {
    /// `None` if the challenge is not solved.
    pub score: Option<Score>,
    /// Whether the solution earns the best mark.
    pub at_par: bool,
    /// The feedback for the player.
    pub told: String,
    /// The faults of the run that broke the fix. Set only if the moves that the challenge offers broke it.
    pub counterexample: Option<FaultPlan>,
}

impl Grade {
    pub(super) const fn is_solved(&self) -> bool {
        self.score.is_some()
    }

    /// The grade of a run that solves the challenge in this many `moves`. If no par is known, it earns the best mark.
    pub(in crate::challenge) fn solved(score: Score, feedback: String, moves: usize, par: Option<usize>) -> Self {
        match par {
            Some(par) if par < moves => Self::short_of_best(score, format!("{feedback} It can be done with {par}.")),
            _ => Self::best(score, feedback),
        }
    }

    pub(super) fn best(score: Score, feedback: String) -> Self {
        Self { score: Some(score), at_par: true, told: feedback, counterexample: None }
    }

    pub(super) fn short_of_best(score: Score, feedback: String) -> Self {
        Self { at_par: false, ..Self::best(score, feedback) }
    }

    pub(super) fn unsolved(feedback: String) -> Self {
        Self { score: None, at_par: false, told: feedback, counterexample: None }
    }

    pub(super) fn inconclusive(skipped_runs: u64) -> Self {
        Self::unsolved(format!("Unknown: {} had too many events to simulate.", counted(skipped_runs, "run")))
    }
}

/// A grade with the failing run to show to the player. At most one round of testing supplies such a run.
#[derive(Clone, Debug, PartialEq)]
pub struct GradedSubmission {
    pub grade: Grade,
    /// The faults and circumstances that broke the fix in the first round. `grade.counterexample` repeats just the
    /// faults, because [`Grade`] is released and cannot gain a field for circumstances.
    pub failing_moves: Option<Moves>,
    /// The run that broke the fix in the second round.
    pub failure_outside_moves: Option<Failure>,
}

impl From<Grade> for GradedSubmission {
    fn from(grade: Grade) -> Self {
        Self { grade, failing_moves: None, failure_outside_moves: None }
    }
}
