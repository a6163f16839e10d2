//! Validates a lesson and resolves the run and clock position of each beat, in one pass.
//!
//! A *beat* is one step of a lesson. Resolving it means simulating its run, which it may inherit from the beat before,
//! and turning a position such as `{"event": "committed"}` into a time. Errors are collected, so that all are reported.

mod marks;
mod question;
mod staging;
mod stop;

use stop::StoppingPage;

use super::presentation::hides_picture;

use super::form::{Beat, ChapterOutline, Future, Outline, ScreenName};
use super::limits::{self, Limit};
use super::moment::Moment;
use super::presentation::versus_run;
use super::{BeatStaging, Chapter, Finding, Lesson, ResolvedBeat, Talk, Versus, earlier, paragraph, style, template};
use crate::model::spec::RunSpec;
use crate::model::spec::file::SpecFile;
use crate::model::{Fault, Scenario, Strategy, Task, Text, Time, json};
use crate::trace::Trace;

const CHAPTERS_MAX: usize = 100;
/// The maximum number of beats across all chapters.
const BEATS_MAX: usize = 500;
const SENTENCES_MAX: usize = 2;

/// Parses and validates a lesson. [`Talk::from_json`] also returns how its pages are presented, and is the
/// only one that keeps `whatIf` and the keys `pinned` and `hashed`.
///
/// # Errors
///
/// Returns all errors in file order. If the JSON or the chapter structure is invalid, the beats are not checked.
pub fn from_str(text: &str) -> Result<Lesson, json::Errors> {
    talk(text).map(|talk| talk.lesson)
}

pub(super) fn talk(text: &str) -> Result<Talk, json::Errors> {
    let text = template::expanded(text)?;
    let document = json::Document::parse(&text)?;
    let outline: Outline = document.read()?;
    let Resolver { beats, mut staging, errors, .. } = resolve(&outline, &document);
    if !errors.is_empty() {
        return Err(document.placed(errors.into()));
    }
    earlier::add_records(&mut staging);
    let Outline { title, about, chapters, .. } = outline;
    let is_advanced: Vec<bool> = chapters.iter().map(|chapter| chapter.advanced).collect();
    let chapter = |ChapterOutline { title, extra, beats, .. }| Chapter { title, extra, beats };
    let chapters = chapters.into_iter().map(chapter).collect();
    Ok(Talk::with_advanced_chapters_last(Lesson { title, about, chapters, beats }, staging, &is_advanced))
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
pub fn idle_marks(text: &str) -> Vec<Finding> {
    findings(text, |resolver| resolver.idle_marks)
}

/// Resolves a lesson file, and gives the selected findings their positions.
fn findings(text: &str, select: impl FnOnce(Resolver) -> Vec<Finding>) -> Vec<Finding> {
    let Ok(text) = template::expanded(text) else { return Vec::new() };
    let Ok(document) = json::Document::parse(&text) else { return Vec::new() };
    let Ok(lesson) = document.read() else { return Vec::new() };
    document.placed(select(resolve(&lesson, &document)).into()).into_iter().collect()
}

/// Resolves every beat. The list of beats is complete only if there are no errors.
fn resolve(lesson: &Outline, document: &json::Document<'_>) -> Resolver {
    let mut resolver = Resolver { task: lesson.task.clone(), ..Resolver::default() };
    let beats = lesson.chapters.iter().map(|chapter| chapter.beats).sum();
    for (what, found, most) in [("chapters", lesson.chapters.len(), CHAPTERS_MAX), ("beats", beats, BEATS_MAX)] {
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
    }
    resolver.check_advanced_chapters(&lesson.chapters);
    for (chapter, outline @ ChapterOutline { title, beats, .. }) in lesson.chapters.iter().enumerate() {
        let limit = if outline.advanced { limits::ADVANCED_CHAPTER } else { limits::CHAPTER };
        resolver.check_text(format!("chapters[{chapter}].title"), title, limit);
        if *beats == 0 {
            resolver.error(format!("chapters[{chapter}].beats"), "found no beats, allowed: at least one");
        }
        for n in 0..*beats {
            let path = format!("chapters[{chapter}].beats[{n}]");
            match document.read_at(&path) {
                Ok(beat) => resolver.beat(&path, chapter, outline, beat),
                // Later beats that inherit this run cannot be resolved either.
                Err(errors) => {
                    resolver.errors.extend(errors);
                    resolver.current = InheritedRun::Unreadable;
                }
            }
        }
    }
    resolver
}

#[derive(Default)]
struct Resolver {
    /// The lesson's task.
    task: Task,
    /// Each distinct run so far, with its trace unless it has too many events.
    runs: Vec<(RunSpec, Option<Trace>)>,
    current: InheritedRun,
    beats: Vec<ResolvedBeat>,
    staging: Vec<BeatStaging>,
    errors: Vec<Finding>,
    warnings: Vec<Finding>,
    idle_marks: Vec<Finding>,
}

/// The run that a beat inherits if it names none.
#[derive(Clone, Copy, Default)]
enum InheritedRun {
    /// None has been named yet.
    #[default]
    Unnamed,
    /// The beat that named it was invalid.
    Unreadable,
    /// An index into `runs`.
    Run(usize),
}

impl Resolver {
    fn error(&mut self, path: impl Into<String>, message: impl Into<String>) {
        self.errors.push(Finding::at_path(path, message));
    }

    fn check_text(&mut self, path: impl Into<String>, text: &str, limit: Limit) {
        if let Some(message) = limits::text_error(text) {
            self.error(path, message);
        } else if let Some(message) = limit.overflow(text) {
            self.warnings.push(Finding::at_path(path, message));
        }
    }

    fn check_advanced_chapters(&mut self, chapters: &[ChapterOutline]) {
        if !chapters.is_empty() && chapters.iter().all(|chapter| chapter.advanced) {
            self.error("chapters[0].advanced", "found only advanced chapters, allowed: at least one other chapter");
        }
    }

    fn check_narration(&mut self, path: &str, sentences: &[Text], limit: limits::Limit) {
        let path = format!("{path}.say");
        match sentences.len() {
            0 => return self.error(path, "found no sentences, allowed: one or two"),
            1..=SENTENCES_MAX => {}
            n => self.warnings.push(Finding::at_path(&path, format!("{n} sentences; one or two are easier to read"))),
        }
        for (n, sentence) in sentences.iter().enumerate() {
            if sentence.trim().is_empty() {
                return self.error(format!("{path}[{n}]"), "found no words, allowed: text");
            }
        }
        self.check_text(path, &paragraph(sentences), limit);
    }

    fn check_sentences(&mut self, path: &str, beat: &Beat, page: &super::Staging) {
        // The paragraphs of a text page are checked with its slide.
        if beat.screen == ScreenName::Text {
            return;
        }
        let has_other_words = beat.screen.is_slide() || beat.headline.is_some() || beat.question.is_some();
        if let Some(say) = &beat.say {
            let limit = if beat.question.is_some() && hides_picture(page) { limits::SAY_ALONE } else { limits::SAY };
            self.check_narration(path, say, limit);
        } else if !has_other_words {
            self.error(format!("{path}.say"), "missing field; a page needs a headline or a sentence");
        }
    }

    fn beat(&mut self, path: &str, chapter: usize, outline: &ChapterOutline, beat: Beat) {
        let mut staging = self.staging(path, outline, &beat);
        self.check_sentences(path, &beat, &staging.page);
        if let Some(note) = &beat.note {
            self.check_text(format!("{path}.note"), note, limits::NOTE);
        }
        if let Some(question) = &beat.question {
            self.check_question(&format!("{path}.question"), question);
            if beat.future == Future::Shown {
                let message = "found \"shown\" on a question, allowed: hidden, so that the answer is not given away";
                self.error(format!("{path}.future"), message);
            }
        }

        let Some(run) = self.current_run(path, beat.run.as_ref(), beat.screen) else { return };
        self.check_marks(path, &beat.mark, beat.screen, run);
        self.check_versus_run(path, beat.versus.as_ref(), run);
        let at = self.instant(format!("{path}.at"), beat.at, run);
        let has_question = beat.question.is_some();
        let question = beat.question.and_then(|question| self.reveal(path, question, run, at, &mut staging));
        let Some(at) = at else { return };
        let page = StoppingPage { screen: beat.screen, staging: &staging.page, run, end: at };
        staging.page.stop = self.stop(path, beat.stop.as_ref(), page);
        let has_invalid_question = has_question && question.is_none();
        if has_invalid_question {
            return;
        }

        staging.run = Some(self.runs[run].0.clone());
        self.staging.push(staging);
        self.beats.push(ResolvedBeat {
            chapter,
            title: outline.title.clone(),
            scenario: self.runs[run].0.to_scenario(),
            screen: beat.screen.view(),
            at,
            hidden: beat.future == Future::Hidden,
            say: beat.say.unwrap_or_default(),
            note: beat.note,
            question,
            mark: beat.mark,
        });
    }

    /// The index in `runs` of a run that the file states. One that names no task gets the lesson's.
    fn stated_run(&mut self, path: &str, file: &SpecFile) -> usize {
        let (spec, checked) = file.resolve(&self.task);
        self.run_index(path, spec, checked)
    }

    /// The index of a run in `runs`. On its first use, it is simulated, and the errors of its check are reported.
    fn run_index(&mut self, path: &str, spec: RunSpec, checked: Result<(), json::Errors>) -> usize {
        let known = self.runs.iter().position(|(known, _)| *known == spec);
        // A run that two beats state is reported only once. But if the run itself is valid, the errors are in how this
        // beat wrote it, so they are new.
        if let Err(errors) = checked
            && (known.is_none() || spec.check().is_ok())
        {
            self.errors.extend(errors.under(&format!("{path}.run")));
        }
        if let Some(index) = known {
            return index;
        }

        let trace = spec.simulate();
        if let Err(error) = &trace {
            self.error(format!("{path}.run"), error.to_string());
        }
        self.runs.push((spec, trace.ok()));
        self.runs.len() - 1
    }

    /// Checks the second run of a page: the one at index `own` of `runs`, under the fault of `versus`.
    fn check_versus_run(&mut self, path: &str, versus: Option<&Versus>, own: usize) {
        if let Some(versus) = versus {
            let spec = versus_run(versus, &self.runs[own].0);
            let checked = spec.check();
            self.run_index(&format!("{path}.versus"), spec, checked);
        }
    }

    /// The index of the beat's own or inherited run, if that is valid.
    fn current_run(&mut self, path: &str, own: Option<&SpecFile>, screen: ScreenName) -> Option<usize> {
        if let Some(file) = own {
            self.current = InheritedRun::Run(self.stated_run(path, file));
        }
        match self.current {
            InheritedRun::Run(run) => Some(run),
            InheritedRun::Unreadable => None,
            // A lesson may open with slides, before it names a run. A user who leaves the lesson there still needs a
            // run to see, and gets naive retry without a fault.
            InheritedRun::Unnamed if screen.is_slide() => {
                let [strategy, ..] = Strategy::presets();
                let [fault, ..] = Fault::presets();
                let healthy = Scenario { task: self.task.clone(), ..Scenario::new(strategy, fault) };
                Some(self.run_index(path, RunSpec::of(healthy), Ok(())))
            }
            InheritedRun::Unnamed => {
                self.error(path, "found no run, allowed: a run in the first beat; later beats inherit it");
                // Report this once, not for every later beat.
                self.current = InheritedRun::Unreadable;
                None
            }
        }
    }

    /// The time of a moment in a run. `None` after an error, which has been reported.
    fn instant(&mut self, path: String, when: Moment, run: usize) -> Option<Time> {
        let trace = self.runs[run].1.as_ref()?;
        when.instant(trace).map_err(|message| self.error(path, message)).ok()
    }
}
