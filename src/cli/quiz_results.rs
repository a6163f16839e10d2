//! The file that `quiz --out` or a workshop writes, and `quiz compare` reads.

use retryscope_screen::internal::{QuestionScore, WorkshopQuiz, question_scores, quiz_results, unsaved_quizzes};
use serde::{Deserialize, Serialize};

use super::input;
use super::out::write_atomically;
use super::quick_save::{with_directory, write_new};
use crate::lab::save;
use crate::model::Text;
use crate::report::json::pretty;
use crate::tui::app::App;
use crate::tui::lesson::LessonState;

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct QuizResults {
    pub(super) title: Text,
    pub(super) items: Vec<QuestionResult>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct QuestionResult {
    /// The topic, which is the same in both forms of the quiz.
    pub(super) about: Text,
    pub(super) answered: u32,
    pub(super) right: u32,
}

impl QuizResults {
    fn of(quiz: &LessonState) -> Self {
        let items = quiz.items().zip(quiz_results(quiz)).map(|((beat, ..), QuestionScore { right, of })| {
            QuestionResult { about: beat.title.clone(), answered: of, right }
        });
        Self { title: quiz.lesson.title.clone(), items: items.collect() }
    }

    /// The topics in alphabetical order. They identify the set of questions.
    pub(super) fn topics(&self) -> Vec<&str> {
        let mut topics: Vec<&str> = self.items.iter().map(|item| item.about.as_str()).collect();
        topics.sort_unstable();
        topics
    }

    /// The score of each item.
    pub(super) fn scores(&self) -> Vec<QuestionScore> {
        question_scores(self.items.iter().map(|item| QuestionScore { right: item.right, of: item.answered }))
    }
}

/// Saves the results of a workshop, or those of a quiz if `--out` was given. Returns a status message.
pub(super) fn save(app: &App) -> Result<String, String> {
    let Some(path) = &app.analysis.quiz_out else { return save_workshop(app) };
    let results = QuizResults::of(app.lesson_state());
    // Starting the quiz again and paging through it must not erase what the room answered.
    if results.items.iter().all(|item| item.answered == 0) && path.exists() {
        return Ok(format!("There are no new answers, so {} is unchanged.", input::shown(path)));
    }
    write_atomically(path, &pretty(&results)).map_err(|error| save::problem(path, &error))?;
    Ok(format!("Saved to {}.", input::shown(path)))
}

/// Writes each quiz that has unsaved answers to a new file. The message is empty if there is none.
fn save_workshop(app: &App) -> Result<String, String> {
    let mut files = Vec::new();
    for (which, quiz) in unsaved_quizzes(app) {
        let stem = match which {
            WorkshopQuiz::Before => "quiz-before",
            WorkshopQuiz::After => "quiz-after",
        };
        let file = write_new(stem, "json", &pretty(&QuizResults::of(quiz)));
        files.push(file.map_err(|reason| format!("The results were not saved: {reason}."))?);
    }
    Ok(match &files[..] {
        [] => String::new(),
        [only] => format!("Saved {}.", with_directory(only)),
        [first, .., last] => format!("Saved {} and {}.", first.display(), with_directory(last)),
    })
}
