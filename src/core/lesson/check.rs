//! Reads a lesson file, and checks its chapters and beats in one pass.
//!
//! The pass also *resolves* each beat: it simulates the beat's run, and turns a position such as
//! `{"event": "committed"}` into a time. It collects three kinds of finding, each with its `path` in the file, such as
//! `chapters[0].beats[2]`:
//!
//! | Finding | Example | Does the lesson open? |
//! |---|---|---|
//! | Errors | A chapter without beats | No |
//! | [`warnings`] | A long text | Yes |
//! | [`ineffective_marks`] | A highlight that matches no cell of the summary | Yes |

mod beat;
mod code;
mod marks;
mod question;
mod runs;
mod staging;
mod stop;

use runs::{InheritedRun, RunIndex, SimulatedRun};

use super::form::{ChapterOutline, Outline};
use super::limits::{self, Limit};
use super::{BeatStaging, Chapter, Finding, Lesson, ResolvedBeat, Talk, earlier, style, template};
use crate::model::{Task, json};

const CHAPTERS_MAX: usize = 100;
/// The maximum number of beats across all chapters.
const BEATS_MAX: usize = 500;

/// Parses and validates a lesson. Use [`Talk::from_json`] to get the staging of its beats too.
///
/// # Errors
///
/// Returns all errors in file order. If the JSON or the chapter structure is invalid, the beats are not checked.
pub fn from_str(text: &str) -> Result<Lesson, json::Errors> {
    parse_talk(text).map(|talk| talk.lesson)
}

/// A [`Talk`] is a [`Lesson`] with the staging of each beat. `Lesson` is released, so it cannot gain that field.
pub(super) fn parse_talk(text: &str) -> Result<Talk, json::Errors> {
    let text = template::fill_if_template(text)?;
    let document = json::Document::parse(&text)?;
    // The outline is the lesson without the content of its beats. `resolve` reads the beats one by one, so that a bad
    // beat does not hide the others.
    let outline: Outline = document.read()?;
    let Resolver { beats, mut stagings, errors, .. } = resolve(&outline, &document);
    if !errors.is_empty() {
        let errors_with_line_numbers = document.placed(errors.into());
        return Err(errors_with_line_numbers);
    }
    // Earlier releases had no pinned key, so their lessons imitated one with `per-intent`. Give those runs a real one.
    earlier::upgrade_imitated_pins(&mut stagings);

    let Outline { title, about, chapters, .. } = outline;
    // An `advanced` chapter is optional, and goes last. An `extra` one keeps its place, but `--short` skips it.
    let is_advanced: Vec<bool> = chapters.iter().map(|chapter| chapter.advanced).collect();
    let chapters = chapters
        .into_iter()
        .map(|ChapterOutline { title, extra, beat_count, .. }| Chapter { title, extra, beats: beat_count })
        .collect();
    Ok(Talk::with_advanced_chapters_last(Lesson { title, about, chapters, beats }, stagings, &is_advanced))
}

/// Style advice for a lesson file, in file order. Empty if the file cannot be parsed; [`from_str`] reports that.
pub fn warnings(text: &str) -> Vec<Finding> {
    findings(text, |Resolver { beats, mut warnings, .. }| {
        let guessable = style::guessable_answers(&beats);
        warnings.extend(guessable.into_iter().map(|message| Finding::at_path("chapters", message)));
        warnings
    })
}

/// The `mark` entries that highlight no cell of the summary, in file order. `lesson check` rejects them, but the lesson
/// still opens, because earlier releases accepted them.
pub fn ineffective_marks(text: &str) -> Vec<Finding> {
    findings(text, |resolver| resolver.ineffective_marks)
}

/// Resolves a lesson file, and gives the selected findings their lines and columns.
fn findings(text: &str, select: impl FnOnce(Resolver) -> Vec<Finding>) -> Vec<Finding> {
    let Ok(text) = template::fill_if_template(text) else { return Vec::new() };
    let Ok(document) = json::Document::parse(&text) else { return Vec::new() };
    let Ok(outline) = document.read() else { return Vec::new() };
    let selected = select(resolve(&outline, &document));
    let findings_with_line_numbers = document.placed(selected.into());
    findings_with_line_numbers.into_iter().collect()
}

/// Resolves every beat. The list of beats is complete only if there are no errors.
fn resolve(lesson: &Outline, document: &json::Document<'_>) -> Resolver {
    let mut resolver = Resolver { task: lesson.task.clone(), ..Resolver::default() };
    let beat_count = lesson.chapters.iter().map(|chapter| chapter.beat_count).sum();
    for (what, found, most) in [("chapters", lesson.chapters.len(), CHAPTERS_MAX), ("beats", beat_count, BEATS_MAX)] {
        if found > most {
            resolver.error("chapters", format!("found {found} {what}, allowed: at most {most}"));
        }
    }
    if !resolver.errors.is_empty() {
        return resolver;
    }

    resolver.check_text("title", &lesson.title, limits::TITLE);
    resolver.check_text("about", &lesson.about, limits::ABOUT);
    if lesson.chapters.is_empty() {
        resolver.error("chapters", "found no chapters, allowed: at least one");
    } else if lesson.chapters.iter().all(|chapter| chapter.advanced) {
        resolver.error("chapters[0].advanced", "found only advanced chapters, allowed: at least one other chapter");
    }

    for (index, chapter) in lesson.chapters.iter().enumerate() {
        resolver.add_chapter(index, chapter, document);
    }
    resolver
}

#[derive(Default)]
struct Resolver {
    /// The task of every run that names none.
    task: Task,
    /// Each distinct run so far, so that none is simulated twice.
    runs: Vec<SimulatedRun>,
    inherited_run: InheritedRun,
    beats: Vec<ResolvedBeat>,
    /// How each of `beats` is presented: its headline, code, hidden columns and the like.
    stagings: Vec<BeatStaging>,
    errors: Vec<Finding>,
    warnings: Vec<Finding>,
    ineffective_marks: Vec<Finding>,
}

impl Resolver {
    fn add_chapter(&mut self, index: usize, chapter: &ChapterOutline, document: &json::Document<'_>) {
        let title_limit = if chapter.advanced { limits::ADVANCED_CHAPTER } else { limits::CHAPTER };
        self.check_text(format!("chapters[{index}].title"), &chapter.title, title_limit);
        if chapter.beat_count == 0 {
            self.error(format!("chapters[{index}].beats"), "found no beats, allowed: at least one");
        }

        for n in 0..chapter.beat_count {
            let path = format!("chapters[{index}].beats[{n}]");
            match document.read_at(&path) {
                Ok(beat) => self.add_beat(&path, index, chapter, beat),
                Err(errors) => {
                    self.errors.extend(errors);
                    // This beat may have named a run, so it is unknown what the next one inherits.
                    self.inherited_run = InheritedRun::Invalid;
                }
            }
        }
    }

    fn error(&mut self, path: impl Into<String>, message: impl Into<String>) {
        self.errors.push(Finding::at_path(path, message));
    }

    /// Rejects a blank or huge text, and warns about one that does not fit in `limit`.
    fn check_text(&mut self, path: impl Into<String>, text: &str, limit: Limit) {
        if let Some(message) = limits::text_error(text) {
            self.error(path, message);
        } else if let Some(message) = limit.overflow_warning(text) {
            self.warnings.push(Finding::at_path(path, message));
        }
    }
}
