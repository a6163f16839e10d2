//! The file that `quiz --out` or a workshop writes, and `quiz compare` reads.
//!
//! It counts the answers to each question. A quiz runs as a lesson of questions, so its state is a `LessonState`. A
//! workshop has two quizzes, which it saves as `quiz-before.json` and `quiz-after.json`.

use std::fmt::Write as _;
use std::fs::{self, DirEntry, Metadata};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use retryscope_core::model::{Text, json};
use retryscope_core::report::json::{line, pretty};
use retryscope_io::files;
use retryscope_platform::files::{create_private_dirs, state_dir};
use retryscope_screen::app::App;
use retryscope_screen::lesson::quiz_score::{QuestionScore, question_scores};
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::lesson::workshop::{EarlierQuiz, WorkshopQuiz};
use serde::{Deserialize, Serialize};

use super::input;
use super::output_file::write_atomically;
use super::quick_save::{NAMES_MAX, name_and_directory, write_under_free_name};
use crate::room::autosave::fresh_start;

const FIRST_QUIZ_STEM: &str = "quiz-before";
/// The name in the state folder for the results of `quiz --out`. The user's own name could be that of another file there.
const FALLBACK_STEM: &str = "quiz-results";
/// A saved first quiz that is older than this is taken to belong to another workshop.
const FIRST_QUIZ_AGE_MAX: Duration = Duration::from_hours(12);

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct QuizResults {
    pub(super) title: Text,
    /// Whether the quiz was saved before it reached its results.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) unfinished: bool,
    pub(super) items: Vec<QuestionResult>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct QuestionResult {
    /// The topic, which is the same in the quizzes before and after a workshop.
    pub(super) about: Text,
    pub(super) answered: u32,
    pub(super) right: u32,
}

impl QuizResults {
    fn of(quiz: &LessonState) -> Self {
        let topics = quiz.questions_with_polls().map(|(beat, _question, _poll)| beat.title.clone());
        let items = topics
            .zip(quiz.answer_counts())
            .map(|(about, QuestionScore { right, of: answered })| QuestionResult { about, answered, right });
        Self { title: quiz.lesson.title.clone(), unfinished: !quiz.is_quiz_finished(), items: items.collect() }
    }

    /// The topics in alphabetical order. They identify the set of questions.
    pub(super) fn topics(&self) -> Vec<&str> {
        let mut topics: Vec<&str> = self.items.iter().map(|item| item.about.as_str()).collect();
        topics.sort_unstable();
        topics
    }

    /// The score of each item. If one person finished the quiz alone, a skipped question scores 0 of 1, not 0 of 0.
    pub(super) fn scores(&self) -> Vec<QuestionScore> {
        let answers = self.items.iter().map(|item| QuestionScore { right: item.right, of: item.answered });
        let is_finished = !self.unfinished;
        question_scores(answers, is_finished)
    }
}

/// The files that a quiz with `--out` has written, which are the only ones that it may replace.
#[derive(Default)]
pub(super) struct ResultsFiles {
    requested: OwnFile,
    /// The file in the state folder, for results that could not be written to the requested file.
    fallback: OwnFile,
    /// Which of the two has the latest results.
    latest_path: Option<PathBuf>,
}

#[derive(Default)]
struct OwnFile {
    last_write: Option<WrittenFile>,
}

struct WrittenFile {
    path: PathBuf,
    content: String,
}

impl ResultsFiles {
    /// Returns the path that was used, and the reason if that is not `out`.
    fn write(&mut self, out: &Path, content: &str) -> Result<(PathBuf, Option<String>), String> {
        let shown_out = input::shown(out);
        let (path, reason) = match self.requested.write(out, content) {
            Ok(path) if path == out => (path, None),
            Ok(path) => (path, Some(format!("{shown_out} is taken"))),
            Err(error) => {
                let path = path_in_state_dir(FALLBACK_STEM).and_then(|path| self.fallback.write(&path, content).ok());
                let path = path.ok_or_else(|| files::problem(out, &error))?;
                (path, Some(format!("{shown_out} cannot be written: {}", files::reason(&error))))
            }
        };
        self.latest_path = Some(path.clone());
        Ok((path, reason))
    }
}

impl OwnFile {
    /// Returns the path that was used. If another program has written to `out`, that is a free name beside it.
    fn write(&mut self, out: &Path, content: &str) -> io::Result<PathBuf> {
        let path = match &self.last_write {
            Some(last) if last.is_unchanged() => {
                write_atomically(&last.path, content)?;
                last.path.clone()
            }
            _ => files::numbered(out, 1..=NAMES_MAX, content)?.0,
        };
        self.last_write = Some(WrittenFile { path: path.clone(), content: content.to_owned() });
        Ok(path)
    }
}

impl WrittenFile {
    fn is_unchanged(&self) -> bool {
        // The path may be a pipe or a huge file by now.
        let has_same_size =
            fs::metadata(&self.path).is_ok_and(|file| file.is_file() && file.len() == self.content.len() as u64);
        has_same_size && fs::read(&self.path).is_ok_and(|content| content == self.content.as_bytes())
    }
}

/// Saves the open quiz to its `--out` file, or else a workshop's quizzes, if any. Returns a status message.
pub(super) fn save(app: &App, written: &mut ResultsFiles) -> Result<String, String> {
    let Some(out) = app.quiz_results_path() else { return save_workshop(app) };
    let results = QuizResults::of(app.lesson_state());
    // Starting the quiz again and paging through it must not erase the audience's answers.
    let current = written.latest_path.as_deref().unwrap_or(out);
    if results.items.iter().all(|item| item.answered == 0) && current.exists() {
        return Ok(format!("There are no new answers, so {} is unchanged.", input::shown(current)));
    }

    let (path, reason) = written.write(out, &pretty(&results))?;
    let reason = reason.map_or_default(|reason| format!(", because {reason}"));
    let remark = if results.unfinished { " The quiz is unfinished." } else { "" };
    Ok(format!("Saved to {}{reason}.{remark}", input::shown(&path)))
}

/// The results that [`save`] could not write, for the terminal. Each is the text of its file, with a line per question.
pub(super) fn unsaved_text(app: &App) -> String {
    let quizzes = match app.quiz_results_path() {
        Some(_) => vec![app.lesson_state()],
        None => app.unsaved_quizzes().into_iter().map(|(_, quiz)| quiz).collect(),
    };

    let mut text = String::new();
    for QuizResults { title, unfinished, items } in quizzes.into_iter().map(QuizResults::of) {
        let items: Vec<String> = items.iter().map(|item| format!("  {}", line(item).trim_end())).collect();
        text += "These results are not saved. To keep them, copy this text into a file:\n";
        _ = writeln!(text, r#"{{"title":{},"unfinished":{unfinished},"items":["#, line(&title).trim_end());
        _ = writeln!(text, "{}\n]}}", items.join(",\n"));
    }
    text
}

/// Writes each quiz that has unsaved answers to a new file. The message is empty if there is none.
fn save_workshop(app: &App) -> Result<String, String> {
    let mut saved_paths = Vec::new();
    for (which, quiz) in app.unsaved_quizzes() {
        let stem = match which {
            WorkshopQuiz::Before => FIRST_QUIZ_STEM,
            WorkshopQuiz::After => "quiz-after",
        };
        let results = QuizResults::of(quiz);
        let stem = if results.unfinished { format!("{stem}-unfinished") } else { stem.to_owned() };

        let content = pretty(&results);
        let file = write_under_free_name(&stem, "json", &content)
            .or_else(|reason| write_to_state_dir(&stem, &content).ok_or(reason));
        saved_paths.push(file.map_err(|reason| format!("The results were not saved: {reason}."))?);
    }

    Ok(match &saved_paths[..] {
        [] => String::new(),
        [only] => format!("Saved {}.", describe_location(only)),
        [first, .., last] => format!("Saved {} and {}.", input::shown(first), describe_location(last)),
    })
}

/// A relative path gets the current folder, as in `quiz-after.json in /home/ada/talk`.
fn describe_location(file: &Path) -> String {
    if file.is_absolute() { input::shown(file).to_string() } else { name_and_directory(file) }
}

/// The fallback if the current folder cannot be written. Returns an absolute path.
fn write_to_state_dir(stem: &str, content: &str) -> Option<PathBuf> {
    let (path, _) = files::numbered(&path_in_state_dir(stem)?, 1..=NAMES_MAX, content).ok()?;
    Some(path)
}

/// Creates the state folder if it is missing.
fn path_in_state_dir(stem: &str) -> Option<PathBuf> {
    let folder = state_dir()?;
    create_private_dirs(&folder).ok()?;
    Some(folder.join(format!("{stem}.json")))
}

/// The newest `quiz-before*.json` in the current folder, if it is within [`FIRST_QUIZ_AGE_MAX`]. Files that cannot be
/// read are skipped. A workshop that skips its first quiz compares its second quiz with these results.
pub(super) fn recent_first_quiz() -> Option<EarlierQuiz> {
    let mut files: Vec<_> =
        fs::read_dir(".").ok()?.flatten().filter_map(|entry| time_and_name_if_candidate(&entry)).collect();
    files.sort_unstable();

    files.into_iter().rev().find_map(|(_, name)| {
        let results = read(Path::new(&name)).ok()?;
        let topics = results.items.iter().map(|item| item.about.to_string());
        Some(EarlierQuiz {
            // `Text` escapes control characters, so that the name is safe to show.
            file_name: Text::new(&name).to_string(),
            is_finished: !results.unfinished,
            scores: topics.zip(results.scores()).collect(),
        })
    })
}

/// The modification time and the name of the file, if it is a recent `quiz-before*.json` of this group.
fn time_and_name_if_candidate(entry: &DirEntry) -> Option<(SystemTime, String)> {
    let name = entry.file_name().into_string().ok()?;
    let stem = name.strip_suffix(".json")?;
    if !stem.starts_with(FIRST_QUIZ_STEM) {
        return None;
    }
    let modified = fs::metadata(&name).ok().filter(Metadata::is_file)?.modified().ok()?;
    let age = modified.elapsed().unwrap_or_default();
    let is_of_this_group = age <= FIRST_QUIZ_AGE_MAX && !fresh_start::is_before_cutoff(modified);
    is_of_this_group.then_some((modified, name))
}

/// The former and the current name of each topic in an older set of questions. Saved files may have either name, and
/// results are matched by topic, so [`read`] replaces the former names.
const RENAMED_TOPICS: [(&str, &str); 6] = [
    ("What silence tells", "Timeouts"),
    ("What a look-up tells", "Lookups"),
    ("What a key names", "A new key per attempt"),
    ("What one success tells", "A single success"),
    ("What the same key does", "A pinned key"),
    ("What to say in the end", "Reported status"),
];

pub(super) fn read(file: &Path) -> Result<QuizResults, String> {
    let check_counts = |results: &QuizResults| {
        let Some(n) = results.items.iter().position(|item| item.right > item.answered) else { return Ok(()) };
        let QuestionResult { right, answered, .. } = results.items[n];
        let message = format!("found {right}, allowed: at most {answered}, the number who answered");
        Err(json::Error::at_path(format!("items[{n}].right"), message).into())
    };
    let mut results =
        json::checked(&input::text(file)?, check_counts).map_err(|errors| input::in_file(file, errors))?;

    for item in &mut results.items {
        if let Some((_, current)) = RENAMED_TOPICS.iter().find(|(former, _)| item.about.as_str() == *former) {
            item.about = Text::new(current);
        }
    }
    Ok(results)
}
