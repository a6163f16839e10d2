//! Grades a player's solution.
//!
//! | Kind of challenge | The player submits | It is graded by |
//! |---|---|---|
//! | `break` | A run with a duplicate or a false success | [`Challenge::judge_run`] |
//! | `read` | A run with the same ledger and reports as a target run | [`Challenge::judge_run`] |
//! | `break` | The *claim* that no run breaks the strategy | A search, in [`claim`] |
//! | `mend` | A retry policy, the *fix* | A search, in [`fix`] |
//!
//! If the [par](crate::challenge#terms) is 1, a duplicate after two moves solves the challenge, but does not earn the
//! best mark.

mod claim;
mod fix;

use super::game::Game;
use super::game::search::GameSearchResult;
use super::rules::Exclusion;
use super::search::Moves;
use super::{Challenge, Kind};
use crate::model::kind::words;
use crate::model::number::counted;
use crate::model::spec::RunSpec;
use crate::model::{FaultPlan, Text};
use crate::search::fix::is_unsafe;
use crate::search::safety::Failure;
use crate::trace::{OutcomeKind, Snapshot, Trace};

impl Challenge {
    /// Grades a submission in any kind of challenge, as when the player presses `=` to claim that nothing breaks a
    /// strategy. For a claim or a fix, this searches all moves.
    pub fn judge_fix_or_claim(&self, spec: &RunSpec) -> GradedSubmission {
        // `spec` includes the player's moves so far. If those already win, the submission is that run.
        if let Ok(trace) = spec.simulate()
            && let Some(grade) = self.judge_run(&trace)
            && grade.is_solved()
        {
            return grade.into();
        }

        match self.kind {
            Kind::Break => self.judge_claim(spec).into(),
            Kind::Fix => self.judge_fix(spec),
            Kind::Read => {
                Grade::unsolved("Keep trying until your ledger and reports match the target.".to_owned()).into()
            }
        }
    }

    /// Grades the current run of a `break` or `read` challenge. `None` if there is no feedback yet, because the run
    /// does no harm (`break`) or differs from the target (`read`). A `read` run also needs at least one move.
    ///
    /// | First case that applies | Grade |
    /// |---|---|
    /// | The run does harm, but not the kind that the goal names | Unsolved |
    /// | It exceeds a limit, or uses a forbidden fault | Unsolved |
    /// | It uses a discouraged fault, or more moves than the par | Solved |
    /// | Anything else | Solved, with the best mark |
    ///
    /// If the run wins, this may have to search for the par, which can be slow.
    pub fn judge_run(&self, trace: &Trace) -> Option<Grade> {
        self.judge_run_against(trace, || self.best_moves().map(|best| best.count()))
    }

    /// Like [`Self::judge_run`], but the caller supplies the par, which can save the search.
    pub fn judge_run_against(&self, trace: &Trace, par: impl FnOnce() -> Option<usize>) -> Option<Grade> {
        let moves = self.rules.move_count_in(trace.spec());
        let Some(feedback) = self.describe_success(trace, moves) else { return self.judge_missed_goal(trace) };

        let plan = &trace.scenario().fault.plan;
        if let Some(excess) = self.describe_exceeded_limit(plan.len(), moves) {
            return Some(Grade::unsolved(format!("{feedback} {excess}")));
        }
        if self.rules.forbidden_faults.iter().any(|exclusion| exclusion.occurs_in(plan)) {
            let excluded = Exclusion::describe(&self.rules.forbidden_faults);
            return Some(Grade::unsolved(format!("That works too. Now do it without {excluded}.")));
        }

        // A `Score` counts only faults. A lost response and a restart are 2 moves, but have a cost of 1.
        let score = Score::with_cost(plan.len());
        if self.rules.discouraged_faults.iter().any(|exclusion| exclusion.occurs_in(plan)) {
            let excluded = Exclusion::describe(&self.rules.discouraged_faults);
            return Some(Grade::short_of_best(score, format!("For the best mark, do it without {excluded}.")));
        }
        Some(Grade::solved(score, feedback, moves, par()))
    }

    /// Tells the player what their run has achieved. `None` if it does not meet the goal.
    fn describe_success(&self, trace: &Trace, moves: usize) -> Option<String> {
        match self.kind {
            Kind::Break => {
                let caused = worst_matching_outcome(trace, self.rules.goal_predicate())?;
                Some(format!("You caused {}.", harm(caused)))
            }
            // A player who has made no move must not win, even if the run already looks like the target.
            Kind::Read if moves > 0 && facts(trace) == facts(&self.target_run()?) => {
                Some("You reproduced the incident.".to_owned())
            }
            Kind::Read | Kind::Fix => None,
        }
    }

    /// Grades a run that has missed the goal. `None` unless it does another kind of harm, such as a false success when
    /// the goal is a duplicate.
    fn judge_missed_goal(&self, trace: &Trace) -> Option<Grade> {
        // Only a `break` challenge can state a goal.
        let goal = self.rules.goal?.describe();
        let caused = worst_matching_outcome(trace, is_unsafe)?;
        Some(Grade::unsolved(format!("You caused {}. But the goal is {goal}.", harm(caused))))
    }

    /// Says that a run has more faults or more moves than the challenge allows, if it does.
    fn describe_exceeded_limit(&self, faults: usize, moves: usize) -> Option<String> {
        let (used, limit, noun) = if faults > self.fault_limit() as usize {
            (faults, self.fault_limit(), "fault")
        } else if moves > self.rules.move_limit as usize {
            (moves, self.rules.move_limit, "move")
        } else {
            return None;
        };
        Some(format!("But you used {}, and the limit is {limit}.", counted(used, noun)))
    }

    /// A number of moves in words: "2 tricks" if the challenge lists its tricks, "2 faults" if it offers only faults,
    /// and otherwise "2 moves".
    pub fn moves_text(&self, moves: usize) -> String {
        if self.rules.lists_tricks() {
            return counted(moves, "trick");
        }
        counted(moves, if self.rules.offered_circumstances.is_empty() { "fault" } else { "move" })
    }

    /// The target run of a `read` challenge. `None` if it has too many events.
    pub fn target_run(&self) -> Option<Trace> {
        self.spec.simulate().ok()
    }

    /// The solution that earns the best mark. `None` for a fix, and if nothing breaks the strategy.
    pub fn best_moves(&self) -> Option<Moves> {
        match self.kind {
            Kind::Break => self.shortest_solution(),
            // The spec of a `read` challenge is the target run, so the moves in that run are the solution.
            Kind::Read => Some(Moves {
                plan: self.spec.base_scenario().fault.plan.clone(),
                circumstances: self.rules.chosen_circumstances_in(&self.spec).cloned().collect(),
            }),
            Kind::Fix => None,
        }
    }

    /// The par. `None` if the task is to fix a strategy, or if no search finds a solution.
    ///
    /// A challenge that lists its tricks gets the better result of two searches. Simulating fault plans, which are
    /// fixed before the run, tries more delays. Playing every game tries more moments for a crash or a second worker.
    pub fn fewest_tricks(&self) -> Option<usize> {
        let by_plans = self.best_moves().map(|moves| moves.count());
        if !self.rules.lists_tricks() {
            return by_plans;
        }
        let by_games =
            if let GameSearchResult::Winnable { tricks } = self.play_every_game() { Some(tricks) } else { None };
        [by_plans, by_games].into_iter().flatten().min()
    }

    /// Grades a finished game against `par`:
    ///
    /// - If it reaches the goal, it gets a grade.
    /// - If it does another harm, such as a false success instead of a duplicate, it is graded as unsolved.
    /// - Otherwise the result is `None`.
    ///
    /// If a challenge lists the tricks that it offers, the grade counts the tricks played. In any other challenge, the
    /// grade counts the faults and circumstances of the finished run.
    pub fn judge_game(&self, game: &Game, par: Option<usize>) -> Option<Grade> {
        let trace = game.trace();
        if !self.rules.lists_tricks() {
            return self.judge_run_against(trace, || par);
        }

        let tricks = game.trick_count();
        match self.describe_success(trace, tricks) {
            Some(feedback) => Some(Grade::solved(Score::with_cost(tricks), feedback, tricks, par)),
            None => self.judge_missed_goal(trace),
        }
    }
}

/// A run has one outcome for each agent. Returns the worst of those that match.
fn worst_matching_outcome(trace: &Trace, matches: fn(OutcomeKind) -> bool) -> Option<OutcomeKind> {
    trace.kinds().into_iter().filter(|outcome| matches(*outcome)).max()
}

/// A wrong outcome as a noun phrase, which can follow "You caused".
const fn harm(kind: OutcomeKind) -> &'static str {
    words::outcome_words(kind).noun_phrase
}

/// The ledger entries and reports of a run, which the player of a `read` challenge has to reproduce.
pub fn facts(trace: &Trace) -> Vec<Text> {
    let charges = trace.ledger().iter().map(|charge| format!("{} at {}", trace.effect_id(charge.id), charge.at));
    let end = Snapshot::at(trace, trace.end());
    let has_several_agents = trace.agents().len() > 1;
    let reports = trace.agents().map(|agent| {
        let who = if has_several_agents { format!("{agent} ") } else { String::new() };
        match end.report_of(agent) {
            Some((at, report)) => format!("{who}{report} at {at}"),
            None => format!("{who}no report"),
        }
    });
    charges.chain(reports).map(|fact| Text::new(&fact)).collect()
}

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
    fn with_cost(cost: usize) -> Self {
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
    pub feedback: String,
    /// The faults of the run that broke the fix. Set only if the moves that the challenge offers broke it.
    pub counterexample: Option<FaultPlan>,
}

impl Grade {
    const fn is_solved(&self) -> bool {
        self.score.is_some()
    }

    /// The grade of a run that solves the challenge in this many `moves`. If no par is known, it earns the best mark.
    fn solved(score: Score, feedback: String, moves: usize, par: Option<usize>) -> Self {
        match par {
            Some(par) if par < moves => Self::short_of_best(score, format!("{feedback} It can be done with {par}.")),
            _ => Self::best(score, feedback),
        }
    }

    fn best(score: Score, feedback: String) -> Self {
        Self { score: Some(score), at_par: true, feedback, counterexample: None }
    }

    fn short_of_best(score: Score, feedback: String) -> Self {
        Self { at_par: false, ..Self::best(score, feedback) }
    }

    fn unsolved(feedback: String) -> Self {
        Self { score: None, at_par: false, feedback, counterexample: None }
    }

    fn inconclusive(skipped_runs: u64) -> Self {
        Self::unsolved(format!("Unknown: {} had too many events to simulate.", counted(skipped_runs, "run")))
    }
}

/// A grade with the failing run to show to the player. At most one of the two failures is set.
#[derive(Clone, Debug, PartialEq)]
pub struct GradedSubmission {
    pub grade: Grade,
    /// The offered faults and circumstances that broke the fix. `grade.counterexample` has only the faults.
    pub failing_moves: Option<Moves>,
    /// A run that broke the fix with trouble beyond the offered moves, such as a crash or a 503.
    pub failure_outside_moves: Option<Failure>,
}

impl From<Grade> for GradedSubmission {
    fn from(grade: Grade) -> Self {
        Self { grade, failing_moves: None, failure_outside_moves: None }
    }
}
