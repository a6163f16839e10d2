//! `retryscope challenge`: play challenges, check challenge files, and manage saved progress.
//!
//! A *level* is a challenge that is played as a game. A *trick* is a move that a healthy system would not make, such as
//! losing a message, and a level's *par* is the fewest tricks that win.

use std::fmt::Write as _;
use std::path::PathBuf;

use clap::{Args, Subcommand};
use retryscope_core::challenge::{Challenge, Kind, facts};
use retryscope_core::internal::challenge::{ChallengeSpec, Games, HEADINGS};
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::model::number::counted;
use retryscope_core::model::{Fault, Scenario, Strategy};

#[expect(deprecated, reason = "keeps the released paths")]
pub use super::deprecated::challenge::{ChallengeCommand, ChallengeOptions, open};
use super::output::{Failure, print, warn, with_lf};
use super::room::{self, RoomOptions};
use super::terminal::{self, appearance, exporting, on_a_terminal};
use super::values::LookOptions;
use super::{challenge_progress, input};
use crate::tui::app::App;
use crate::tui::challenges::{Challenges, Progress};
use crate::tui::lesson::LessonState;
use crate::tui::theme::Appearance;

/// The level that `challenge new` prints.
const TEMPLATE: &str = include_str!("../../assets/level-starter.json");

#[derive(Debug, Default, Args)]
#[command(args_conflicts_with_subcommands = true)]
#[command(mut_arg("room", |room| room.help("Give everyone in the room a seat in their browser")))]
#[command(mut_arg("bind", |bind| bind.help("Address of the seats' page [default: 127.0.0.1]")))]
#[command(mut_arg("port", |port| port.help("Port of the seats' page; 0 picks one")))]
pub(super) struct ChallengeArgs {
    /// Without a subcommand, the list of challenges opens.
    #[command(subcommand)]
    pub(super) command: Option<ChallengeSubcommand>,
    /// Challenge files to play instead of the built-in ones
    #[arg(value_name = "FILE")]
    pub(super) files: Vec<PathBuf>,
    /// Delete saved progress
    #[arg(long)]
    pub(super) reset: bool,
    /// Do not load or save progress
    #[arg(long, conflicts_with = "reset")]
    pub(super) no_save: bool,
    #[command(flatten)]
    pub(super) room: Option<RoomOptions>,
    #[command(flatten)]
    pub(super) display: LookOptions,
}

#[derive(Debug, Subcommand)]
pub(super) enum ChallengeSubcommand {
    /// Print a template challenge
    New,
    /// Print the JSON Schema for challenge files
    Schema,
    /// Check that challenges are valid and solvable
    Check {
        /// Challenge files
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
    },
}

pub(super) fn run(options: &ChallengeArgs) -> Result<u8, Failure> {
    match &options.command {
        Some(ChallengeSubcommand::New) => return print(&with_lf(TEMPLATE)).map(|()| 0),
        Some(ChallengeSubcommand::Schema) => return print(&with_lf(Challenge::SCHEMA)).map(|()| 0),
        Some(ChallengeSubcommand::Check { files }) => return check(files),
        None => {}
    }

    let from_files = read_all(&options.files)?;
    if options.room.is_some() && !on_a_terminal() {
        return Err("--room needs a terminal to show its address in".to_owned().into());
    }
    let path = if options.no_save { None } else { challenge_progress::path() };
    if options.reset {
        challenge_progress::delete(path.as_deref())?;
        if !on_a_terminal() {
            return print("Challenge progress has been reset.\n").map(|()| 0);
        }
    }

    let progress = path.as_deref().map_or(Ok(Progress::default()), challenge_progress::load)?;
    let mut challenges = retryscope_screen::internal::challenges(from_files, progress);
    challenges.is_kept = !options.no_save;
    if !on_a_terminal() {
        return print(&list(&challenges, !options.files.is_empty())).map(|()| 0);
    }

    // The app always needs a run, even though it opens on the list of challenges.
    let first = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[0].clone());
    let mut app = around(&first, appearance(&options.display))?;
    app.show_challenges(challenges);
    if let Some(room) = &options.room {
        room::open_seats(room, &mut app)?;
    }
    terminal::run_walkthrough(&mut exporting(app), &options.display)
}

/// The numbered challenges with their instructions. The built-in ones have headings.
fn list(challenges: &Challenges, is_from_files: bool) -> String {
    let mut text = String::new();
    for (index, (challenge, done)) in challenges.each().enumerate() {
        if let Some((_, heading)) = HEADINGS.iter().find(|(first, _)| *first == index && !is_from_files) {
            _ = writeln!(text, "{}{heading}", if index > 0 { "\n" } else { "" });
        }
        let done = done.map_or("", |at_par| if at_par { " (done, optimal)" } else { " (done)" });
        _ = writeln!(text, "{}. {}: {}{done}\n  {}", index + 1, challenge.kind.word(), challenge.name, challenge.ask);
    }
    text
}

/// Creates the TUI on a run, with the built-in lesson available.
pub(super) fn around(scenario: &Scenario, look: Appearance) -> Result<App, Failure> {
    Ok(App::new(scenario, LessonState::built_in(), look).map_err(|error| error.to_string())?)
}

fn read_all(files: &[PathBuf]) -> Result<Vec<ChallengeSpec>, Failure> {
    let all = input::all(files, input::challenge_spec)?;

    // Progress is saved by name, so names must be unique.
    for (index, spec) in all.iter().enumerate() {
        let name = &spec.challenge().name;
        if all[..index].iter().any(|earlier| earlier.challenge().name == *name) {
            let file = input::shown(&files[index]);
            let problem = format!("{file}: name: found \"{name}\" again, allowed: a unique name for each challenge");
            return Err(problem.into());
        }
    }
    Ok(all)
}

fn check(files: &[PathBuf]) -> Result<u8, Failure> {
    let mut failed = false;
    for (file, challenge) in files.iter().zip(read_all(files)?) {
        let file = input::shown(file);
        for warning in challenge.challenge().warnings() {
            warn(&format!("{file}: {warning}"));
        }
        match solution(&challenge) {
            Ok(solution) => print(&format!("pass  {file}: {solution}\n"))?,
            Err(problem) => {
                failed = true;
                print(&format!("FAIL  {file}: {problem}\n"))?;
            }
        }
    }
    Ok(u8::from(failed))
}

const NO_BEST_MARK: &str = "nobody can earn the best mark, because every solution needs a fault in rules.bestWithout";
const NO_FIX: &str = "no standard policy is correct in every run; submit a fix in the challenge to see a run that breaks \
                      it, and list faults that no client survives in rules.without";

/// Describes the best solution, or why the challenge is impossible or already solved.
fn solution(challenge: &ChallengeSpec) -> Result<String, String> {
    if challenge.rules().is_level() {
        return solution_of_level(challenge);
    }
    let start = challenge.start();
    match challenge.challenge().kind {
        Kind::Break => match challenge.best_moves().map(|moves| moves.count()) {
            Some(0) => Err("it breaks without any fault, so there is nothing to inject".to_owned()),
            Some(1) => Ok(format!("{} breaks it", challenge.counted_moves(1))),
            Some(n) => Ok(format!("{} break it", challenge.counted_moves(n))),
            None => {
                // No solution earns the best mark. The player may still win with `=`, the claim that nothing breaks the
                // strategy. A grade without a score rejects that claim, and `told` says why.
                let claim = challenge.judge_all(&start).grade;
                if claim.score.is_none() {
                    let is_limited = !challenge.rules().best_without.is_empty();
                    return Err(if is_limited { NO_BEST_MARK.to_owned() } else { claim.told });
                }
                Ok(format!("its only solution is to press =, because the goal is impossible. {}", claim.told))
            }
        },
        // The player must find the fault that explains a given run.
        Kind::Read => {
            let target = challenge.spec().simulate().map_err(|error| error.to_string())?;
            if start.simulate().is_ok_and(|run| facts(&run) == facts(&target)) {
                return Err("the fault does not change the outcome, so there is nothing to find".to_owned());
            }
            if challenge.judge_run(&target).is_none_or(|grade| grade.score.is_none()) {
                return Err("the rules do not allow the moves of its own scenario".to_owned());
            }
            Ok("it can be diagnosed".to_owned())
        }
        // The player must fix the policy. A lower score is better.
        Kind::Mend => {
            let best = challenge.par().ok_or(NO_FIX)?;
            if challenge.judge_all(&start).grade.score.is_some_and(|score| score <= best) {
                return Err("the starting policy is already optimal, so there is nothing to fix".to_owned());
            }
            let escalations = counted(best.escalations, "escalation");
            Ok(format!("it can be fixed, with {escalations} and at most {}", counted(best.cost, "call")))
        }
    }
}

/// Describes the par of a level, or why no player can reach it. A player acts only at *stops*, the moments at which the
/// game pauses, such as after a timeout. The grader also tries delays that end between two stops, so it may find a
/// solution that nobody can play.
fn solution_of_level(level: &ChallengeSpec) -> Result<String, String> {
    let stated = level.rules().par;
    let par_with_any_delay = level.best_moves().map(|moves| moves.count());
    let par = match level.play_every_game() {
        Games::Won { tricks } => tricks,
        Games::Incomplete => return Err("it has too many games to try them all; lower rules.moves".to_owned()),
        Games::Lost { .. } if par_with_any_delay.is_some() => {
            return Err("it has a solution, but none that can be played with its tricks and stops".to_owned());
        }
        Games::Lost { .. } if stated.is_some() => return Err("no game wins, so remove rules.par".to_owned()),
        Games::Lost { .. } => {
            let claim = level.judge_all(&level.start()).grade;
            if claim.score.is_none() {
                return Err(claim.told);
            }
            return Ok(format!("its only solution is to press =, because the goal is impossible. {}", claim.told));
        }
    };

    if par == 0 {
        return Err("it breaks without any trick, so there is nothing to play".to_owned());
    }
    if let Some(fewer) = par_with_any_delay.filter(|fewer| *fewer < par) {
        let needed = counted(par, "trick");
        return Err(format!("its par is {fewer}, but that needs a delay between two stops; a game needs {needed}"));
    }
    match stated.filter(|stated| *stated != par) {
        Some(stated) => Err(format!("its par is {par}, but rules.par is {stated}")),
        None => Ok(format!("its par is {}", counted(par, "trick"))),
    }
}
