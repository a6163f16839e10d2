//! `retryscope quiz`: six questions before a workshop and six like them after it, and what was learned in between.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand, ValueEnum};

use super::kept::{Item, Outcome};
use super::out::Out;
use super::output::{Failure, print};
use super::terminal::{exporting, look, on_a_terminal, run};
use super::values::LookOptions;
use super::{input, room};
use crate::lesson;
use crate::model::json;
use crate::model::text::{width, wrap};
use crate::tui::app::{App, Medium};
use crate::tui::keys::Action;
use crate::tui::lesson::{LessonState, PageKind};
use crate::tui::picture::Picture;

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct QuizOptions {
    /// What to do instead of asking.
    #[command(subcommand)]
    pub command: Option<QuizCommand>,
    /// Which form: a before, b after; both ask the same about other runs
    #[arg(long, value_name = "FORM", default_value = "a")]
    pub form: Form,
    /// Write what it came to into a new file, when the last page is reached
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Print the right answers too, where there is no terminal
    #[arg(long)]
    pub answers: bool,
    #[command(flatten)]
    pub room: room::RoomOptions,
    #[command(flatten)]
    pub look: LookOptions,
}

#[derive(Debug, Subcommand)]
pub enum QuizCommand {
    /// Say what was learned between two quizzes, question by question
    Compare {
        /// What the first came to
        #[arg(value_name = "BEFORE")]
        before: PathBuf,
        /// What the second came to
        #[arg(value_name = "AFTER")]
        after: PathBuf,
    },
}

/// One of two forms that ask the same.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Form {
    /// Before.
    A,
    /// After.
    B,
}

impl Form {
    const fn text(self) -> &'static str {
        match self {
            Self::A => include_str!("../../assets/quiz-a.json"),
            Self::B => include_str!("../../assets/quiz-b.json"),
        }
    }
}

pub fn open(options: &QuizOptions) -> Result<u8, Failure> {
    if let Some(QuizCommand::Compare { before, after }) = &options.command {
        return print(&compared(&read(before)?, &read(after)?)).map(|()| 0);
    }
    let quiz = lesson::from_str(options.form.text()).map_err(|errors| errors.to_string())?;
    let title = quiz.title.clone();
    let mut app = App::teach(LessonState::quiz(quiz), look(&options.look)).map_err(|error| error.to_string())?;
    room::open(&options.room, &mut app)?;
    if !on_a_terminal() {
        if options.out.is_some() {
            return Err("--out: there is no terminal to ask on".to_owned().into());
        }
        return print(&printed(&title, app, options.answers)).map(|()| 0);
    }
    // Gone again at once: whether it can be written is known before anybody is asked.
    options.out.as_deref().map(Out::create).transpose()?;
    app.analysis.quiz_out.clone_from(&options.out);
    run(exporting(app))
}

/// The questions on paper, each with what the screen shows of its run.
fn printed(title: &str, mut app: App, with_answers: bool) -> String {
    let mut text = format!("{title}\n");
    // What is told and asked stands beside the picture.
    app.medium = Medium::Page;
    while app.lesson_state().page().kind == PageKind::Question {
        let n = app.lesson_state().progress().0;
        let beat = app.lesson_state().beat();
        let Some(question) = &beat.question else { break };
        let said = wrap(&lesson::paragraph(&beat.say), PRINTED.0.into()).join("\n   ");
        _ = writeln!(text, "\n{n}. {said}\n");
        let picture = Picture::of(&app, PRINTED).text();
        let rows = picture.lines().skip(1).take(usize::from(PRINTED.1) - 2);
        rows.filter(|row| !row.is_empty()).for_each(|row| _ = writeln!(text, "   {row}"));
        _ = writeln!(text, "\n   {}", question.ask);
        for (option, letter) in question.options.iter().zip('a'..) {
            let sign = if with_answers && option.right { " (right)" } else { "" };
            _ = writeln!(text, "   {letter}) {}{sign}", option.text);
        }
        app.update(Some(Action::PageForward));
    }
    text
}

/// The size of a picture on paper, with the bar and the keys, which are left out.
const PRINTED: (u16, u16) = (77, 18);

fn read(file: &Path) -> Result<Outcome, String> {
    let check = |outcome: &Outcome| {
        let Some(n) = outcome.items.iter().position(|item| item.right > item.answered) else { return Ok(()) };
        let Item { right, answered, .. } = outcome.items[n];
        let message = format!("found {right}, allowed: at most {answered}, as many as answered");
        Err(json::Error::at_path(format!("items[{n}].right"), message).into())
    };
    json::checked(&input::text(file)?, check).map_err(|errors| input::in_file(file, errors))
}

/// Question by question, and in all: the share that was right before and after, and how much of what was missing was
/// gained (Hake's normalized gain: doi.org/10.1119/1.18809).
fn compared(before: &Outcome, after: &Outcome) -> String {
    let share = |right: u32, of: u32| (of > 0).then(|| f64::from(right) / f64::from(of));
    let percent = |share: Option<f64>| share.map_or("-".to_owned(), |share| format!("{:.0} %", share * 100.0));
    let wide = before.items.iter().map(|item| width(&item.about)).max().unwrap_or(0).max(6);
    let mut text = format!("{:wide$}  before   after\n", "");
    for item in &before.items {
        let then = after.items.iter().find(|other| other.about == item.about);
        let was = share(item.right, before.people());
        let is = then.and_then(|then| share(then.right, after.people()));
        _ = writeln!(text, "{:wide$}  {:>6}  {:>6}", item.about.as_str(), percent(was), percent(is));
    }
    let all = |outcome: &Outcome| {
        let (right, all) = outcome.right_of();
        share(right, all)
    };
    let was = all(before);
    let is = all(after);
    _ = writeln!(text, "{:wide$}  {:>6}  {:>6}", "in all", percent(was), percent(is));
    match (was, is) {
        (Some(was), Some(is)) if was < 1.0 && is >= was => {
            let gained = (is - was) / (1.0 - was) * 100.0;
            _ = writeln!(text, "\nThe share that was not right has shrunk by {gained:.0} %.");
        }
        (Some(was), Some(is)) if is < was => text.push_str("\nLess was right after than before.\n"),
        (Some(_), Some(_)) => text.push_str("\nAll was known before.\n"),
        _ => text.push_str("\nNobody answered one of the two.\n"),
    }
    text
}
