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
    match challenge.best_moves().map(|moves| moves.count()) {
        Some(0) => Err("it breaks without any fault, so there is nothing to inject".to_owned()),
        Some(1) => Ok(format!("{} breaks it", challenge.moves_text(1))),
        Some(n) => Ok(format!("{} break it", challenge.moves_text(n))),
        None => {
            // Either nothing breaks the strategy, or only a *discouraged* fault does (`rules.bestWithout` in the file).
            // A win with such a fault does not earn the best mark, so `best_moves` leaves those faults out.
            let has_discouraged_faults = !challenge.rules().discouraged_faults.is_empty();
            match claim_unbreakable(challenge) {
                Err(_) if has_discouraged_faults => Err(NO_BEST_MARK.to_owned()),
                result => result,
            }
        }
    }
}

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

/// Describes the par of a level, or why no player can reach it. A player acts only at *stops*, the moments at which the
/// game pauses, such as after a timeout. The grader also tries delays that end between two stops, so it may find a
/// solution that nobody can play.
///
/// | Fewest tricks in a game | Fewest with any delay | `rules.par` | Result |
/// |---|---|---|---|
/// | 2 | 2 | 2, or absent | `Ok`: "its par is 2 tricks" |
/// | 2 | 2 | 3 | `Err`: the stated par is wrong |
/// | 2 | 1 | Any | `Err`: nobody can play the best solution |
/// | No game wins | 1 | Any | `Err`: nobody can play any solution |
/// | No game wins | No solution | 3 | `Err`: the level must not state a par |
/// | No game wins | No solution | Absent | That of [`claim_unbreakable`] |
fn solve_level(level: &ChallengeSpec) -> Result<String, String> {
    let stated_par = level.rules().par;
    let par_with_any_delay = level.best_moves().map(|moves| moves.count());
    let par = match level.play_every_game() {
        GameSearchResult::Winnable { tricks } => tricks,
        GameSearchResult::Incomplete => {
            return Err("it has too many games to try them all; lower rules.moves".to_owned());
        }
        GameSearchResult::Unwinnable { .. } if par_with_any_delay.is_some() => {
            return Err("it has a solution, but none that can be played with its tricks and stops".to_owned());
        }
        GameSearchResult::Unwinnable { .. } if stated_par.is_some() => {
            return Err("no game wins, so remove rules.par".to_owned());
        }
        GameSearchResult::Unwinnable { .. } => return claim_unbreakable(level),
    };

    if par == 0 {
        return Err("it breaks without any trick, so there is nothing to play".to_owned());
    }
    if let Some(fewer) = par_with_any_delay
        && fewer < par
    {
        let needed = counted(par, "trick");
        return Err(format!("its par is {fewer}, but that needs a delay between two stops; a game needs {needed}"));
    }
    if let Some(stated) = stated_par
        && stated != par
    {
        return Err(format!("its par is {par}, but rules.par is {stated}"));
    }
    Ok(format!("its par is {}", counted(par, "trick")))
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
