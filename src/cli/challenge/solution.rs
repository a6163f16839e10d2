//! Solves a challenge for `challenge check`, to tell its author whether it is worth playing.
//!
//! | Challenge | The player must |
//! |---|---|
//! | `Break` | Inject faults until a strategy fails, or press `=` to claim that nothing breaks it |
//! | `Read` | Find the fault that explains a given ledger and report |
//! | `Mend` | Fix a retry policy |
//! | A `Break` or `Read` that lists tricks | Reach the same goal by playing those tricks during the run |
//!
//! The *grader* is the code that scores a player's submission. It also searches for the best solution, which
//! `best_moves` returns. A player who does as well as that solution earns the *best mark*.
//!
//! Each function returns text for the author. `Ok` describes the best solution, as in "its par is 1 trick". `Err` says
//! what is wrong with the challenge, as in "it breaks without any trick, so there is nothing to play".

use retryscope_core::challenge::{Grade, Kind, facts as ledger_and_reports};
use retryscope_core::internal::challenge::{ChallengeSpec, GameSearchResult};
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::model::number::counted;

const NO_BEST_MARK: &str = "nobody can earn the best mark, because every solution needs a fault in rules.bestWithout";
const NO_FIX: &str = "no standard policy is correct in every run; submit a fix in the challenge to see a run that breaks \
                      it, and list faults that no client survives in rules.without";

pub(super) fn solve(challenge: &ChallengeSpec) -> Result<String, String> {
    if challenge.rules().lists_tricks() {
        return solve_with_tricks(challenge);
    }
    match challenge.challenge().kind {
        Kind::Break => solve_break(challenge),
        Kind::Read => solve_read(challenge),
        Kind::Mend => solve_mend(challenge),
    }
}

fn solve_break(challenge: &ChallengeSpec) -> Result<String, String> {
    if let Some(solution) = challenge.best_moves() {
        return match solution.count() {
            0 => Err("it breaks without any fault, so there is nothing to inject".to_owned()),
            1 => Ok(format!("{} breaks it", challenge.moves_text(1))),
            n => Ok(format!("{} break it", challenge.moves_text(n))),
        };
    }

    // Either nothing breaks the strategy, or only a *discouraged* fault does. The file lists those faults in
    // `rules.bestWithout`, and `best_moves` never uses them. The grader does try them when it tests a claim.
    let claim = claim_unbreakable(challenge);
    let has_discouraged_faults = !challenge.rules().discouraged_faults.is_empty();
    if claim.is_err() && has_discouraged_faults {
        return Err(NO_BEST_MARK.to_owned());
    }
    claim
}

/// The player must reproduce the ledger and the reports of the challenge's own scenario, the *target*.
fn solve_read(challenge: &ChallengeSpec) -> Result<String, String> {
    let target = challenge.spec().simulate().map_err(|error| error.to_string())?;
    let starting_run = challenge.initial_run().simulate();
    if starting_run.is_ok_and(|run| ledger_and_reports(&run) == ledger_and_reports(&target)) {
        return Err("the fault does not change the outcome, so there is nothing to find".to_owned());
    }

    let is_target_accepted = challenge.judge_run(&target).is_some_and(|grade| grade.score.is_some());
    if !is_target_accepted {
        return Err("the rules do not allow the moves of its own scenario".to_owned());
    }
    Ok("it can be diagnosed".to_owned())
}

fn solve_mend(challenge: &ChallengeSpec) -> Result<String, String> {
    // Only a correct policy has a score, and a lower score is better.
    let best = challenge.best_fix_score().ok_or(NO_FIX)?;
    let starting_score = challenge.judge_fix_or_claim(&challenge.initial_run()).grade.score;
    if starting_score.is_some_and(|score| score <= best) {
        return Err("the starting policy is already optimal, so there is nothing to fix".to_owned());
    }

    // In an *escalation*, the agent asks a person.
    let escalations = counted(best.escalations, "escalation");
    let calls = counted(best.cost, "call");
    Ok(format!("it can be fixed, with {escalations} and at most {calls}"))
}

/// Describes the par of a level, or why no player can reach it. The par has three sources, which should agree:
///
/// - `playable_par` comes from playing every possible game. A player acts only at *stops*, the moments at which the
///   game pauses, such as after a timeout.
/// - `graders_par` comes from the grader's search. It can be lower, because the grader may also delay a message until
///   a time between two stops.
/// - `stated_par` is the number that the author wrote in the file, if any.
fn solve_with_tricks(level: &ChallengeSpec) -> Result<String, String> {
    let stated_par = level.rules().par;
    let graders_par = level.best_moves().map(|moves| moves.count());
    match level.play_every_game() {
        GameSearchResult::Winnable { tricks: 0 } => {
            Err("it breaks without any trick, so there is nothing to play".to_owned())
        }
        GameSearchResult::Winnable { tricks: playable_par } => {
            let needed = counted(playable_par, "trick");
            if let Some(graders_par) = graders_par
                && graders_par < playable_par
            {
                return Err(format!(
                    "its par is {graders_par}, but that needs a delay between two stops; a game needs {needed}"
                ));
            }
            if let Some(stated_par) = stated_par
                && stated_par != playable_par
            {
                return Err(format!("its par is {playable_par}, but rules.par is {stated_par}"));
            }
            Ok(format!("its par is {needed}"))
        }
        GameSearchResult::Unwinnable { .. } => {
            if graders_par.is_some() {
                return Err("it has a solution, but none that can be played with its tricks and stops".to_owned());
            }
            if stated_par.is_some() {
                return Err("no game wins, so remove rules.par".to_owned());
            }
            claim_unbreakable(level)
        }
        GameSearchResult::Incomplete => Err("it has too many games to try them all; lower rules.moves".to_owned()),
    }
}

/// Claims that nothing breaks the strategy, as a player does by pressing `=`. That submits the starting run unchanged.
/// The grader gives a score only if it agrees with the claim.
fn claim_unbreakable(challenge: &ChallengeSpec) -> Result<String, String> {
    let Grade { score, told: feedback, .. } = challenge.judge_fix_or_claim(&challenge.initial_run()).grade;
    match score {
        Some(_) => Ok(format!("its only solution is to press =, because the goal is impossible. {feedback}")),
        None => Err(feedback),
    }
}
