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

mod code;
mod line_breaks;
mod question;
mod runs;
mod staging;
mod stop;

use super::form::{Beat, ChapterOutline, Future, Outline, ScreenName};
use super::limits::{self, Limit};
use super::{Chapter, Finding, Lesson, MarkedRun, ResolvedBeat, Staging, earlier, paragraph, template};
use crate::model::by_name::Preset as _;
use crate::model::{Fault, Strategy, Task, Text, json};
use runs::{InheritedRun, RunIndex, SimulatedRun};
use stop::PlayingPage;

const CHAPTERS_MAX: usize = 100;
/// The maximum number of beats across all chapters.
const BEATS_MAX: usize = 500;

const SENTENCES_MAX: usize = 2;

pub(super) fn parse(text: &str) -> Result<Lesson, json::Errors> {
    let text = template::fill_if_template(text)?;
    let document = json::Document::parse_authored(&text)?;
    // The outline is the lesson without the content of its beats. `resolve` reads the beats one by one, so that a bad
    // beat does not hide the others.
    let outline: Outline = document.read()?;
    let Resolver { mut beats, errors, .. } = resolve(&outline, &document);
    if !errors.is_empty() {
        let errors_with_line_numbers = document.placed(errors.into());
        return Err(errors_with_line_numbers);
    }
    // Earlier releases had no pinned key, so their lessons imitated one with `per-intent`. Give those runs a real one.
    earlier::upgrade_imitated_pins(&mut beats);

    let Outline { title, about, chapters, .. } = outline;
    // A file may list the talk's closing page after the advanced chapters, so move those last. If only the middle one
    // of three chapters is advanced, `old_indices` is [0, 2, 1].
    let (advanced, main): (Vec<usize>, Vec<usize>) = (0..chapters.len()).partition(|index| chapters[*index].advanced);
    let main_chapters = main.len();
    let old_indices = [main, advanced].concat();
    for beat in &mut beats {
        beat.chapter = old_indices.iter().position(|old| *old == beat.chapter).expect("every chapter is listed");
    }
    beats.sort_by_key(|beat| beat.chapter);

    let chapters = old_indices.iter().map(|old| {
        let ChapterOutline { title, extra, beat_count, .. } = &chapters[*old];
        Chapter { title: title.clone(), extra: *extra, beats: *beat_count }
    });
    Ok(Lesson { title, about, chapters: chapters.collect(), main_chapters, beats })
}

/// Style advice for a lesson file, in file order. Empty if the file cannot be parsed; [`Lesson::from_json`] reports that.
pub fn warnings(text: &str) -> Vec<Finding> {
    findings(text, |Resolver { beats, mut warnings, errors, .. }, document| {
        let guessable = question::guessable_answers(&beats);
        warnings.extend(guessable.into_iter().map(|message| Finding::at_path("chapters", message)));
        // Only a valid lesson is known to have no other fields than ours, whose names are safe to print.
        if errors.is_empty()
            && let Ok(lesson) = document.read()
        {
            warnings.extend(line_breaks::warnings(&lesson));
        }
        warnings
    })
}

/// The `mark` entries that highlight no cell of the summary, in file order. `lesson check` rejects them, but the lesson
/// still opens, because earlier releases accepted them.
pub fn ineffective_marks(text: &str) -> Vec<Finding> {
    findings(text, |resolver, _| resolver.ineffective_marks)
}

/// Resolves a lesson file, and gives the selected findings their lines and columns.
fn findings(text: &str, select: impl FnOnce(Resolver, &json::Document<'_>) -> Vec<Finding>) -> Vec<Finding> {
    let Ok(text) = template::fill_if_template(text) else { return Vec::new() };
    let Ok(document) = json::Document::parse_authored(&text) else { return Vec::new() };
    let Ok(outline) = document.read() else { return Vec::new() };
    let selected = select(resolve(&outline, &document), &document);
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
    resolver.warn_of_runs_that_never_play();
    resolver
}

#[derive(Default)]
struct Resolver {
    /// The lesson's task, which its runs inherit.
    task: Task,
    /// Each distinct run so far, so that none is simulated twice.
    runs: Vec<SimulatedRun>,
    inherited_run: InheritedRun,
    /// Whether the current chapter has stated a run, or has had its warning for not doing so.
    has_chapter_settled_run: bool,
    /// The path of each beat that omits `at`, and its index in `beats`.
    beats_without_at: Vec<(String, usize)>,
    beats: Vec<ResolvedBeat>,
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

        self.has_chapter_settled_run = false;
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

    /// Checks a beat, and adds it if it can be resolved. After an error, the checks continue as far as they can, so
    /// that one error does not hide another.
    fn add_beat(&mut self, path: &str, chapter_index: usize, chapter: &ChapterOutline, beat: Beat) {
        let mut staging = self.resolve_staging(path, chapter, &beat);
        self.check_beat_narration(path, &beat, &staging.page);
        self.check_note_and_question(path, &beat);

        let Some(run) = self.stated_or_inherited_run(path, &beat) else { return };
        self.warn_if_run_is_borrowed(path, &beat);
        self.check_marks(path, &beat.mark, beat.screen, run);
        self.check_versus_run(path, beat.versus.as_ref(), run);
        let time_if_valid = self.resolve_time(format!("{path}.at"), beat.at.unwrap_or_default(), run);

        // Resolving a question also writes the `stop` of its answer page into `staging`.
        let question_result = match beat.question {
            Some(question) => self.resolve_question(path, question, run, time_if_valid, &mut staging).map(Some),
            None => Ok(None),
        };

        // A page that plays its run can pause on the way, at its `stop`.
        if let Some(stop) = &beat.stop
            && let Some(end) = time_if_valid
        {
            let playing = PlayingPage { screen: beat.screen, staging: &staging.page, run, end };
            staging.page.stop = self.resolve_stop(path, stop, playing);
        }

        // All errors have been reported by now.
        let (Some(at), Ok(question)) = (time_if_valid, question_result) else { return };
        if beat.at.is_none() {
            self.beats_without_at.push((path.to_owned(), self.beats.len()));
        }
        self.beats.push(ResolvedBeat {
            chapter: chapter_index,
            title: chapter.title.clone(),
            run: self.runs[run].spec.clone(),
            staging,
            screen: beat.screen.view(),
            at,
            hidden: beat.future == Future::Hidden,
            say: beat.say.unwrap_or_default(),
            note: beat.note,
            question,
            mark: beat.mark,
        });
    }

    fn check_beat_narration(&mut self, path: &str, beat: &Beat, page_staging: &Staging) {
        // On a text slide, `say` holds whole paragraphs, which `check_text_page` checks.
        if beat.screen == ScreenName::Text {
            return;
        }

        let is_optional = beat.screen.is_slide() || beat.headline.is_some() || beat.question.is_some();
        if let Some(say) = &beat.say {
            let is_question_without_picture = beat.question.is_some() && page_staging.hides_picture();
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

    /// Validates *marks*: the cells that a beat highlights in the summary.
    ///
    /// The summary shows the four standard strategies and faults, and those of the beat's run. A mark that names
    /// another preset, such as the fault `outage`, highlights nothing. It is *ineffective*, but the lesson still opens.
    /// An unknown name, such as `lost-akc`, is an error.
    fn check_marks(&mut self, path: &str, marks: &[MarkedRun], screen: ScreenName, run: RunIndex) {
        if marks.is_empty() {
            return;
        }
        if screen != ScreenName::Summary {
            let message = format!("found mark on the screen {screen}, allowed: if screen is summary");
            self.ineffective_marks.push(Finding::at_path(format!("{path}.mark"), message));
        }

        for (index, mark) in marks.iter().enumerate() {
            self.check_marked_strategy(format!("{path}.mark[{index}].strategy"), &mark.strategy, run);
            self.check_marked_fault(format!("{path}.mark[{index}].fault"), &mark.fault, run);
        }
    }

    fn check_marked_strategy(&mut self, path: String, name: &str, run: RunIndex) {
        let [naive, verifying, per_attempt, _older_pinned_key] = Strategy::presets();
        let pinned_key = Strategy::pinned_key_preset();
        let beat_strategy = &self.runs[run].spec.base_scenario().strategy;
        let shown = [&naive, &verifying, &per_attempt, pinned_key, beat_strategy];
        if shown.iter().any(|strategy| strategy.is_column_named(name)) {
            return;
        }

        let finding = not_shown(path, name, &shown.map(Strategy::name));
        let is_preset = Strategy::named(name).is_some();
        if is_preset {
            self.ineffective_marks.push(finding);
        } else {
            self.errors.push(finding);
        }
    }

    fn check_marked_fault(&mut self, path: String, name: &str, run: RunIndex) {
        let standard_faults = Fault::presets();
        let beat_fault = &self.runs[run].spec.base_scenario().fault;
        let shown: Vec<&str> = standard_faults.iter().chain([beat_fault]).map(Fault::name).collect();
        if shown.contains(&name) {
            return;
        }

        let finding = not_shown(path, name, &shown);
        // More faults have a preset name than the four standard ones.
        let is_preset = Fault::preset(name).is_some();
        if is_preset {
            self.ineffective_marks.push(finding);
        } else {
            self.errors.push(finding);
        }
    }
}

fn not_shown(path: String, name: &str, shown_names: &[&str]) -> Finding {
    let mut distinct = Vec::new();
    for shown_name in shown_names {
        if !distinct.contains(shown_name) {
            distinct.push(*shown_name);
        }
    }
    let message = format!("found \"{name}\", which the summary does not show, allowed: {}", json::one_of(&distinct));
    Finding::at_path(path, message)
}
