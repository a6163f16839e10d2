//! `retryscope challenge`: the list on the screen, files to check, and what is kept of what was done.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::output::{Failure, print};
use super::terminal::{exporting, look, on_a_terminal, run};
use super::values::LookOptions;
use super::{input, kept};
use crate::challenge::{Challenge, STARTER, facts};
use crate::model::{Fault, Scenario, Strategy};
use crate::sim::simulate;
use crate::tui::app::App;
use crate::tui::challenges::{Challenges, Progress};
use crate::tui::lesson::LessonState;
use crate::tui::theme::Look;

#[derive(Debug, Default, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct ChallengeOptions {
    /// What to do instead of opening the list.
    #[command(subcommand)]
    pub command: Option<ChallengeCommand>,
    /// Challenges of one's own, in place of the shipped ones
    #[arg(value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Forget what was done
    #[arg(long)]
    pub reset: bool,
    /// Keep nothing of what is done
    #[arg(long, conflicts_with = "reset")]
    pub no_save: bool,
    #[command(flatten)]
    pub look: LookOptions,
}

#[derive(Debug, Subcommand)]
pub enum ChallengeCommand {
    /// Print a file to start from
    New,
    /// Print the JSON Schema of the file form
    Schema,
    /// Say whether each can be done, by how many faults, or how well
    Check {
        /// Files of challenges
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
    },
}

pub fn open(options: &ChallengeOptions) -> Result<u8, Failure> {
    match &options.command {
        Some(ChallengeCommand::New) => return print(STARTER).map(|()| 0),
        Some(ChallengeCommand::Schema) => return print(Challenge::SCHEMA).map(|()| 0),
        Some(ChallengeCommand::Check { files }) => return check(files),
        None => {}
    }
    let own = read_all(&options.files)?;
    let place = kept::place().filter(|_| !options.no_save);
    if options.reset {
        kept::forget(place.as_deref())?;
        if !on_a_terminal() {
            return print("What was done is forgotten.\n").map(|()| 0);
        }
    }
    let progress = place.as_deref().map_or(Ok(Progress::default()), kept::load)?;
    let mut challenges = Challenges::new(own, progress);
    challenges.is_kept = !options.no_save;
    if !on_a_terminal() {
        let line = |(challenge, done): (&Challenge, Option<bool>)| {
            let done = done.map_or("", |at_par| if at_par { " (done, as well as can be)" } else { " (done)" });
            format!("{}: {}{done}\n  {}\n", challenge.kind.word(), challenge.name, challenge.ask)
        };
        return print(&challenges.each().map(line).collect::<String>()).map(|()| 0);
    }
    let first = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[0].clone());
    let mut app = around(&first, look(&options.look))?;
    app.show_challenges(challenges);
    run(exporting(app))
}

/// The program on a run, with the built-in lesson behind its key.
pub(super) fn around(scenario: &Scenario, look: Look) -> Result<App, Failure> {
    Ok(App::new(scenario, LessonState::built_in(), look).map_err(|error| error.to_string())?)
}

fn read_all(files: &[PathBuf]) -> Result<Vec<Challenge>, Failure> {
    let all = input::all(files, input::challenge)?;
    let is_again = |n: &usize| all[..*n].iter().any(|other| other.name == all[*n].name);
    // By its name it is kept that one was done.
    (0..all.len()).find(is_again).map_or(Ok(()), |n| {
        let file = input::shown(&files[n]);
        let name = &all[n].name;
        Err(format!("{file}: name: found \"{name}\" again, allowed: another name for each challenge"))
    })?;
    Ok(all)
}

fn check(files: &[PathBuf]) -> Result<u8, Failure> {
    use crate::challenge::Kind;
    let all = read_all(files)?;
    let mut passed = true;
    let mut lines = Vec::new();
    for (file, challenge) in files.iter().zip(&all) {
        let begins = challenge.judge_all(&challenge.start());
        let (well, told) = match challenge.kind {
            Kind::Break => match challenge.par_of_faults() {
                Some(0) => (false, "it breaks without any fault: there is nothing to place".to_owned()),
                Some(1) => (true, "1 fault breaks it".to_owned()),
                Some(n) => (true, format!("{n} faults break it")),
                None => (true, begins.told),
            },
            Kind::Read => {
                match [&challenge.scenario, &challenge.start()].map(|run| simulate(run).map(|run| facts(&run))) {
                    [Err(error), _] => (false, error.to_string()),
                    [truth, without] if truth == without => {
                        (false, "it comes to the same as without a fault: there is nothing to find".to_owned())
                    }
                    _ => (true, "it can be read".to_owned()),
                }
            }
            Kind::Mend => match challenge.par() {
                None => (false, "no policy of the usual parts is right in every plan".to_owned()),
                Some(par) if begins.score.is_some_and(|score| score <= par) => {
                    (false, "it begins as good as it can be: there is nothing to mend".to_owned())
                }
                Some(par) => {
                    let looks = par.escalations;
                    (true, format!("it can be mended; a person looks in {looks} plans, calls at most: {}", par.cost))
                }
            },
        };
        passed &= well;
        lines.push(format!("{}  {}: {told}\n", if well { "pass" } else { "FAIL" }, input::shown(file)));
    }
    print(&lines.concat()).map(|()| u8::from(!passed))
}
