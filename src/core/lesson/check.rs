//! Validates a lesson and resolves the run and clock position of each beat, in one pass.
//!
//! Resolving a beat means simulating its run, which it may inherit from the beat before,
//! and turning a position such as `{"event": "committed"}` into a time. Errors are collected, so that all are reported.
//! Every `path` is the place in the file that an error names, such as `chapters[0].beats[2]`.
//!
//! The result is a [`Talk`]. It wraps the released type [`Lesson`], which cannot gain fields, and adds the staging of
//! each beat. A beat appears as one *page*, followed by an answer page if it has a question. A page of text, code or a
//! diagram is a *slide*.
//!
//! The same pass collects two kinds of finding that do not stop a lesson from opening: [`warnings`], such as a long
//! text, and [`ineffective_marks`], which are highlights that match no cell of the summary.

mod code;
mod marks;
mod question;
mod staging;
mod stop;

use stop::PlayingPage;

use super::form::{Beat, ChapterOutline, Future, Outline, ScreenName};
use super::limits::{self, Limit};
use super::moment::Moment;
use super::presentation::{hides_picture, versus_run};
use super::{
    BeatStaging, Chapter, Finding, Lesson, ResolvedBeat, Staging, Talk, Versus, earlier, paragraph, style, template,
};
use crate::model::spec::RunSpec;
use crate::model::spec::file::SpecFile;
use crate::model::{Fault, Scenario, Strategy, Task, Text, Time, json};
use crate::trace::Trace;

const CHAPTERS_MAX: usize = 100;
/// The maximum number of beats across all chapters.
const BEATS_MAX: usize = 500;
const SENTENCES_MAX: usize = 2;

/// Parses and validates a lesson. Use [`Talk::from_json`] to get the staging of its beats too.
///
/// # Errors
///
/// Returns all errors in file order. If the JSON or the chapter structure is invalid, the beats are not checked.
pub fn from_str(text: &str) -> Result<Lesson, json::Errors> {
    parse_talk(text).map(|talk| talk.lesson)
}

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

/// A step has failed, and its error is in [`Resolver::errors`].
struct ErrorReported;

/// An index into [`Resolver::runs`].
type RunIndex = usize;

struct SimulatedRun {
    spec: RunSpec,
    /// `None` if the run has too many events. That error has been reported.
    trace: Option<Trace>,
}

/// The run that a beat inherits if it names none.
#[derive(Clone, Copy, Default)]
enum InheritedRun {
    #[default]
    NotYetNamed,
    /// An earlier beat was unreadable or lacked a run. That error has been reported.
    Invalid,
    Run(RunIndex),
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

    /// Checks a beat, and adds it if it can be resolved. After an error, the checks continue as far as they can, so
    /// that one error does not hide another.
    fn add_beat(&mut self, path: &str, chapter_index: usize, chapter: &ChapterOutline, beat: Beat) {
        let mut staging = self.resolve_staging(path, chapter, &beat);
        self.check_beat_narration(path, &beat, &staging.page);
        self.check_note_and_question(path, &beat);

        let Some(run) = self.stated_or_inherited_run(path, &beat) else { return };
        self.check_marks(path, &beat.mark, beat.screen, run);
        self.check_versus_run(path, beat.versus.as_ref(), run);
        let time_if_valid = self.resolve_time(format!("{path}.at"), beat.at, run);
        let question_result = beat
            .question
            .map(|question| self.resolve_question(path, question, run, time_if_valid, &mut staging))
            .transpose();

        let Some(at) = time_if_valid else { return };
        // A page that plays its run can pause on the way, at its `stop`.
        if let Some(stop) = &beat.stop {
            let playing = PlayingPage { screen: beat.screen, staging: &staging.page, run, end: at };
            staging.page.stop = self.resolve_stop(path, stop, playing);
        }

        // An invalid question drops the beat only now, so that the stop's errors are reported too.
        let Ok(question) = question_result else { return };

        staging.run = Some(self.runs[run].spec.clone());
        self.stagings.push(staging);
        self.beats.push(ResolvedBeat {
            chapter: chapter_index,
            title: chapter.title.clone(),
            scenario: self.runs[run].spec.to_scenario(),
            screen: beat.screen.view(),
            at,
            hidden: beat.future == Future::Hidden,
            say: beat.say.unwrap_or_default(),
            note: beat.note,
            question,
            mark: beat.mark,
        });
    }

    fn stated_or_inherited_run(&mut self, path: &str, beat: &Beat) -> Option<RunIndex> {
        if let Some(file) = &beat.run {
            self.inherited_run = InheritedRun::Run(self.add_stated_run(path, file));
        }
        match self.inherited_run {
            InheritedRun::Run(run) => Some(run),
            InheritedRun::Invalid => None,
            // A lesson may open with slides, before it names a run. Give those slides a healthy run, which the user
            // sees on leaving the lesson there.
            InheritedRun::NotYetNamed if beat.screen.is_slide() => {
                let [naive_retry, ..] = Strategy::presets();
                let [no_fault, ..] = Fault::presets();
                let healthy = Scenario { task: self.task.clone(), ..Scenario::new(naive_retry, no_fault) };
                Some(self.find_or_simulate(path, RunSpec::from_scenario(healthy)))
            }
            InheritedRun::NotYetNamed => {
                self.error(path, "found no run, allowed: a run in the first beat; later beats inherit it");
                // Report this once, not for every later beat.
                self.inherited_run = InheritedRun::Invalid;
                None
            }
        }
    }

    fn add_stated_run(&mut self, path: &str, file: &SpecFile) -> RunIndex {
        // This gives a spec even if the run has errors, so the rest of the beat can still be checked.
        let (spec, validation) = file.resolve(&self.task);
        if let Err(errors) = validation {
            self.report_run_errors(path, &spec, errors);
        }
        self.find_or_simulate(path, spec)
    }

    /// Checks the second run of a page with `versus`, which is its main run under another fault.
    fn check_versus_run(&mut self, path: &str, versus: Option<&Versus>, main_run: RunIndex) {
        if let Some(versus) = versus {
            let spec = versus_run(versus, &self.runs[main_run].spec);
            let path = format!("{path}.versus");
            if let Err(errors) = spec.check() {
                self.report_run_errors(&path, &spec, errors);
            }
            // The run is simulated only to report its errors.
            self.find_or_simulate(&path, spec);
        }
    }

    /// Reports the errors of a run. If several beats have the same invalid spec, only the first one gets its errors.
    ///
    /// Some errors leave the spec valid, and are reported for every beat. An example is a misplaced `keyLifetime`,
    /// which is in the file but never reaches the spec.
    fn report_run_errors(&mut self, path: &str, spec: &RunSpec, errors: json::Errors) {
        let repeats_spec = self.runs.iter().any(|run| run.spec == *spec);
        let repeats_invalid_spec = repeats_spec && spec.check().is_err();
        if !repeats_invalid_spec {
            self.errors.extend(errors.under(&format!("{path}.run")));
        }
    }

    fn find_or_simulate(&mut self, path: &str, spec: RunSpec) -> RunIndex {
        if let Some(index) = self.runs.iter().position(|run| run.spec == spec) {
            return index;
        }

        let trace = spec.simulate();
        if let Err(error) = &trace {
            self.error(format!("{path}.run"), error.to_string());
        }
        self.runs.push(SimulatedRun { spec, trace: trace.ok() });
        self.runs.len() - 1
    }

    /// The time of a moment in a run. `None` after an error, which has been reported.
    fn resolve_time(&mut self, path: String, moment: Moment, run: RunIndex) -> Option<Time> {
        let trace = self.runs[run].trace.as_ref()?;
        moment.time_in(trace).map_err(|message| self.error(path, message)).ok()
    }

    fn check_beat_narration(&mut self, path: &str, beat: &Beat, page_staging: &Staging) {
        // On a text slide, `say` holds whole paragraphs, which `check_text_page` checks.
        if beat.screen == ScreenName::Text {
            return;
        }

        let is_optional = beat.screen.is_slide() || beat.headline.is_some() || beat.question.is_some();
        if let Some(say) = &beat.say {
            let is_question_without_picture = beat.question.is_some() && hides_picture(page_staging);
            let limit = if is_question_without_picture { limits::SAY_WITHOUT_PICTURE } else { limits::SAY };
            self.check_sentences(path, say, limit);
        } else if !is_optional {
            self.error(format!("{path}.say"), "missing field; a page needs a headline or a sentence");
        }
    }

    fn check_note_and_question(&mut self, path: &str, beat: &Beat) {
        if let Some(note) = &beat.note {
            self.check_text(format!("{path}.note"), note, limits::NOTE);
        }
        if let Some(question) = &beat.question {
            self.check_question(&format!("{path}.question"), question);
            // `future` says whether the stage shows the events after the beat's time.
            if beat.future == Future::Shown {
                let message = "found \"shown\" on a question, allowed: hidden, so that the answer is not given away";
                self.error(format!("{path}.future"), message);
            }
        }
    }

    fn check_sentences(&mut self, path: &str, sentences: &[Text], limit: Limit) {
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
