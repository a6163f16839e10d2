//! `retryscope quiz`: a pre-test and a post-test for a workshop, and their comparison.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand, ValueEnum};

#[expect(deprecated, reason = "keeps the released paths")]
pub use super::deprecated::quiz::{QuizCommand, QuizOptions, open};
use super::out::Out;
use super::output::{Failure, print};
use super::quiz_results::{QuestionResult, QuizResults};
use super::terminal::{self, appearance, exporting, on_a_terminal};
use super::values::LookOptions;
use super::{input, room};
use crate::lesson::{self, Lesson};
use crate::model::text::{width, wrap};
use crate::model::{Text, json};
use crate::tui::app::App;
use crate::tui::lesson::LessonState;

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(super) struct QuizArgs {
    /// Without a subcommand, the quiz starts.
    #[command(subcommand)]
    pub(super) command: Option<QuizSubcommand>,
    /// Question set: a before the workshop, b after it
    #[arg(long, value_name = "FORM", default_value = "a")]
    pub(super) form: Form,
    /// Save the results to a new file
    #[arg(long, value_name = "FILE")]
    pub(super) out: Option<PathBuf>,
    /// Mark the right answers in a printed quiz
    #[arg(long)]
    pub(super) answers: bool,
    #[command(flatten)]
    pub(super) room: room::RoomOptions,
    #[command(flatten)]
    pub(super) display: LookOptions,
}

#[derive(Debug, Subcommand)]
pub(super) enum QuizSubcommand {
    /// Compare two saved results, question by question
    Compare {
        /// Results of the first quiz
        #[arg(value_name = "BEFORE")]
        before: PathBuf,
        /// Results of the second quiz
        #[arg(value_name = "AFTER")]
        after: PathBuf,
    },
}

/// Two forms that test the same six points, in different systems.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Form {
    /// The pre-test
    A,
    /// The post-test
    B,
}

impl Form {
    const fn text(self) -> &'static str {
        let [pre_test, post_test] = lesson::quizzes();
        match self {
            Self::A => pre_test,
            Self::B => post_test,
        }
    }
}

pub(super) fn run(options: &QuizArgs) -> Result<u8, Failure> {
    if let Some(QuizSubcommand::Compare { before, after }) = &options.command {
        let (before, after) = (read(before)?, read(after)?);
        let is_same_quiz = before.topics() == after.topics();
        let text = if is_same_quiz { comparison(&before, &after) } else { separately(&before, &after) };
        return print(&text).map(|()| 0);
    }
    let quiz = lesson::from_str(options.form.text()).map_err(|errors| errors.to_string())?;
    let printed = handout(&quiz, options.answers);
    let appearance = appearance(&options.display);
    let mut app = App::with_lesson(LessonState::quiz(quiz), appearance).map_err(|error| error.to_string())?;
    room::open(&options.room, &mut app)?;
    if !on_a_terminal() {
        if options.out.is_some() {
            return Err("--out needs a terminal to run the quiz in".to_owned().into());
        }
        return print(&printed).map(|()| 0);
    }
    // Create and discard the file now, so that an unwritable path fails before anyone answers.
    options.out.as_deref().map(Out::create).transpose()?;
    app.analysis.quiz_out.clone_from(&options.out);
    terminal::run_walkthrough(exporting(app), &options.display)
}

/// The quiz as printable text. All questions share their premise, which is the first sentence of each.
fn handout(quiz: &Lesson, with_answers: bool) -> String {
    let wrapped = |text: &str| wrap(text, HANDOUT_COLUMNS).join("\n   ");
    let mut text = format!("{}\n", quiz.title);
    if let Some(premise) = quiz.beats.first().and_then(|beat| beat.say.first()) {
        _ = writeln!(text, "\n{}", wrap(premise, HANDOUT_COLUMNS).join("\n"));
    }
    for (beat, number) in quiz.beats.iter().zip(1..) {
        let Some(question) = &beat.question else { continue };
        let situation = beat.say.last().map_or("", Text::as_str);
        _ = writeln!(text, "\n{number}. {}\n   {}", wrapped(situation), wrapped(&question.ask));
        for (option, letter) in question.options.iter().zip('a'..) {
            let sign = if with_answers && option.right { " (right)" } else { "" };
            _ = writeln!(text, "   {letter}) {}{sign}", option.text);
        }
    }
    text
}

const HANDOUT_COLUMNS: usize = 77;

/// The topics of the previous set of questions, which were renamed once. Results are matched by title, and saved files
/// may have either.
const RENAMED_TOPICS: [(&str, &str); 6] = [
    ("What silence tells", "Timeouts"),
    ("What a look-up tells", "Lookups"),
    ("What a key names", "A new key per attempt"),
    ("What one success tells", "A single success"),
    ("What the same key does", "A pinned key"),
    ("What to say in the end", "Reported status"),
];

fn read(file: &Path) -> Result<QuizResults, String> {
    let check = |results: &QuizResults| {
        let Some(n) = results.items.iter().position(|item| item.right > item.answered) else { return Ok(()) };
        let QuestionResult { right, answered, .. } = results.items[n];
        let message = format!("found {right}, allowed: at most {answered}, the number who answered");
        Err(json::Error::at_path(format!("items[{n}].right"), message).into())
    };
    let mut results = json::checked(&input::text(file)?, check).map_err(|errors| input::in_file(file, errors))?;
    for item in &mut results.items {
        if let Some((_, current)) = RENAMED_TOPICS.iter().find(|(former, _)| item.about.as_str() == *former) {
            item.about = Text::new(current);
        }
    }
    Ok(results)
}

fn share(right: u32, of: u32) -> Option<f64> {
    (of > 0).then(|| f64::from(right) / f64::from(of))
}

fn total_share(results: &QuizResults) -> Option<f64> {
    share(results.right_answers(), results.possible_answers())
}

fn percent(share: Option<f64>) -> String {
    share.map_or("-".to_owned(), |share| format!("{:.0} %", share * 100.0))
}

fn topic_columns(results: &QuizResults) -> usize {
    results.items.iter().map(|item| width(&item.about)).max().unwrap_or(0).max(6)
}

/// The results of two different sets of questions, each in its own table.
fn separately(before: &QuizResults, after: &QuizResults) -> String {
    let columns = topic_columns(before).max(topic_columns(after));
    let mut text = "These results come from different sets of questions, so they cannot be compared.\n".to_owned();
    for (heading, results) in [("before", before), ("after", after)] {
        _ = writeln!(text, "\n{:columns$}  {heading:>6}", "");
        for item in &results.items {
            let right = percent(share(item.right, results.participants()));
            _ = writeln!(text, "{:columns$}  {right:>6}", item.about.as_str());
        }
        _ = writeln!(text, "{:columns$}  {:>6}", "Total", percent(total_share(results)));
    }
    text
}

/// The share of right answers before and after, and Hake's normalized gain (doi.org/10.1119/1.18809).
fn comparison(before: &QuizResults, after: &QuizResults) -> String {
    let columns = topic_columns(before);
    let mut text = format!("{:columns$}  before   after\n", "");
    for item in &before.items {
        let then = after.items.iter().find(|other| other.about == item.about);
        let was = share(item.right, before.participants());
        let is = then.and_then(|then| share(then.right, after.participants()));
        _ = writeln!(text, "{:columns$}  {:>6}  {:>6}", item.about.as_str(), percent(was), percent(is));
    }
    let was = total_share(before);
    let is = total_share(after);
    _ = writeln!(text, "{:columns$}  {:>6}  {:>6}", "Total", percent(was), percent(is));
    match (was, is) {
        (Some(was), Some(is)) if was < 1.0 && is >= was => {
            let gained = (is - was) / (1.0 - was) * 100.0;
            _ = writeln!(text, "\nWrong or missing answers fell by {gained:.0} % (normalized gain).");
        }
        (Some(was), Some(is)) if is < was => text.push_str("\nThe score went down.\n"),
        (Some(_), Some(_)) => text.push_str("\nEvery answer was already correct the first time.\n"),
        _ => text.push_str("\nOne of the two quizzes has no answers.\n"),
    }
    text
}
