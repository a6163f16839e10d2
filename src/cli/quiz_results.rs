//! The file that `quiz --out` writes and `quiz compare` reads.

use retryscope_screen::internal::{QuestionScore, question_scores};
use serde::{Deserialize, Serialize};

use super::input;
use super::out::write_atomically;
use crate::lab::save;
use crate::model::Text;
use crate::report::json::pretty;
use crate::tui::app::App;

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

/// Saves the results if `--out` was given, and returns a status message.
pub(super) fn save(app: &App) -> Result<String, String> {
    let Some(path) = &app.analysis.quiz_out else { return Ok(String::new()) };
    let lesson = app.lesson_state();
    let items = lesson.items().map(|(beat, question, poll)| {
        let about = beat.title.clone();
        if lesson.room {
            let first_round: Vec<u32> = poll.counted().map(|votes| votes[0].into()).collect();
            QuestionResult { about, answered: first_round.iter().sum(), right: first_round[question.right] }
        } else {
            let answered = poll.picked.is_some().into();
            QuestionResult { about, answered, right: (poll.picked == Some(question.right)).into() }
        }
    });
    let results = QuizResults { title: lesson.lesson.title.clone(), items: items.collect() };
    // Starting the quiz again and paging through it must not erase what the room answered.
    if results.items.iter().all(|item| item.answered == 0) && path.exists() {
        return Ok(format!("There are no new answers, so {} is unchanged.", input::shown(path)));
    }
    write_atomically(path, &pretty(&results)).map_err(|error| save::problem(path, &error))?;
    Ok(format!("Saved to {}.", input::shown(path)))
}
