//! Solves a challenge for `challenge check`, to tell its author whether it is worth playing.
//!
//! | Kind | The player must |
//! |---|---|
//! | `Break` | Inject faults until a strategy fails, or press `=` to claim that nothing breaks it |
//! | `Read` | Find the fault that explains a given ledger and report |
//! | `Mend` | Fix a retry policy |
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
    let is_level = challenge.rules().lists_tricks();
    if is_level {
        return solve_level(challenge);
    }
    match challenge.challenge().kind {
        Kind::Break => solve_break(challenge),
        Kind::Read => solve_read(challenge),
        Kind::Mend => solve_mend(challenge),
    }
}

fn solve_break(challenge: &ChallengeSpec) -> Result<String, String> {
    // A win with a *discouraged* fault (`rules.bestWithout` in the file) does not earn the best mark, so this search
    // leaves those faults out.
    if let Some(solution) = challenge.best_moves() {
        return match solution.count() {
            0 => Err("it breaks without any fault, so there is nothing to inject".to_owned()),
            1 => Ok(format!("{} breaks it", challenge.moves_text(1))),
            n => Ok(format!("{} break it", challenge.moves_text(n))),
        };
    }

    // The grader of a claim tries the discouraged faults too, so one of them may still break the strategy.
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
    Ok(format!("it can be fixed, with {escalations} and at most {}", counted(best.cost, "call")))
}

/// Describes the par of a level, or why no player can reach it.
///
/// A player acts only at *stops*, the moments at which the game pauses, such as after a timeout. The grader also tries
/// delays that end between two stops, so it may find a solution that nobody can play.
fn solve_level(level: &ChallengeSpec) -> Result<String, String> {
    let stated_par = level.rules().par;
    let tricks_with_any_delay = level.best_moves().map(|moves| moves.count());
    match level.play_every_game() {
        GameSearchResult::Winnable { tricks: 0 } => {
            Err("it breaks without any trick, so there is nothing to play".to_owned())
        }
        GameSearchResult::Winnable { tricks: tricks_in_game } => {
            let needed = counted(tricks_in_game, "trick");
            if let Some(par) = tricks_with_any_delay
                && par < tricks_in_game
            {
                return Err(format!(
                    "its par is {par}, but that needs a delay between two stops; a game needs {needed}"
                ));
            }
            if let Some(stated) = stated_par
                && stated != tricks_in_game
            {
                return Err(format!("its par is {tricks_in_game}, but rules.par is {stated}"));
            }
            Ok(format!("its par is {needed}"))
        }
        GameSearchResult::Unwinnable { .. } => {
            if tricks_with_any_delay.is_some() {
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

/// Submits the challenge unchanged, which claims that nothing breaks it, as `=` does.
/// The grader gives a score only if it agrees with the claim.
fn claim_unbreakable(challenge: &ChallengeSpec) -> Result<String, String> {
    let Grade { score, told: feedback, .. } = challenge.judge_fix_or_claim(&challenge.initial_run()).grade;
    match score {
        Some(_) => Ok(format!("its only solution is to press =, because the goal is impossible. {feedback}")),
        None => Err(feedback),
    }
}
