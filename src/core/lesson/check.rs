//! Validates a lesson and resolves the run and clock position of each beat, in one pass.

use super::form::{Beat, Future, Question};
use super::limits::{self, Limit};
use super::moment::Moment;
use super::{Chapter, Choice, Finding, Lesson, MarkedRun, ResolvedBeat, ResolvedQuestion, paragraph, style};
use crate::model::number::counted;
use crate::model::{Fault, Scenario, Strategy, Text, Time, json};
use crate::sim::simulate;
use crate::trace::Trace;

const CHAPTERS_MAX: usize = 100;
/// The maximum number of beats across all chapters.
const BEATS_MAX: usize = 500;
const OPTIONS: std::ops::RangeInclusive<usize> = 2..=4;
const SENTENCES_MAX: usize = 2;

/// Parses and validates a lesson.
///
/// # Errors
///
/// Returns all errors in file order. If the JSON or the chapter structure is invalid, the beats are not checked.
pub fn from_str(text: &str) -> Result<Lesson, json::Errors> {
    let document = json::Document::parse(text)?;
    let lesson: Lesson = document.read()?;
    let Resolver { beats, errors, .. } = resolve(&lesson, &document);
    if !errors.is_empty() {
        return Err(document.placed(errors.into()));
    }
    Ok(Lesson { beats, ..lesson })
}

/// Style advice for a lesson file, in file order. Empty if the file cannot be parsed; [`from_str`] reports that.
pub fn warnings(text: &str) -> Vec<Finding> {
    let Ok(document) = json::Document::parse(text) else { return Vec::new() };
    let Ok(lesson) = document.read() else { return Vec::new() };
    let Resolver { beats, mut warnings, .. } = resolve(&lesson, &document);
    warnings.extend(style::guessable_answers(&beats).into_iter().map(|message| Finding::at_path("chapters", message)));
    document.placed(warnings.into()).into_iter().collect()
}

/// Resolves every beat. The list of beats is complete only if there are no errors.
fn resolve(lesson: &Lesson, document: &json::Document<'_>) -> Resolver {
    let mut resolver = Resolver::default();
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
    for (chapter, Chapter { title, beats, .. }) in lesson.chapters.iter().enumerate() {
        resolver.check_text(format!("chapters[{chapter}].title"), title, limits::CHAPTER);
        if *beats == 0 {
            resolver.error(format!("chapters[{chapter}].beats"), "found no beats, allowed: at least one");
        }
        for n in 0..*beats {
            let path = format!("chapters[{chapter}].beats[{n}]");
            match document.read_at(&path) {
                Ok(beat) => resolver.beat(&path, chapter, title, beat),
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
    /// Each distinct scenario so far, with its trace unless it has too many events.
    runs: Vec<(Scenario, Option<Trace>)>,
    current: InheritedRun,
    beats: Vec<ResolvedBeat>,
    errors: Vec<Finding>,
    warnings: Vec<Finding>,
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

    fn check_narration(&mut self, path: &str, sentences: &[Text]) {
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
        self.check_text(path, &paragraph(sentences), limits::SAY);
    }

    fn beat(&mut self, path: &str, chapter: usize, title: &Text, beat: Beat) {
        self.check_narration(path, &beat.say);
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
        self.check_marks(path, &beat.mark);
        let Some(run) = self.current_run(path, beat.run) else { return };
        let at = self.instant(format!("{path}.at"), beat.at, run);
        let question = beat.question.map(|question| self.reveal(path, question, run, at));
        let Some(at) = at else { return };
        if question == Some(None) {
            return;
        }
        self.beats.push(ResolvedBeat {
            chapter,
            title: title.clone(),
            scenario: self.runs[run].0.clone(),
            screen: beat.screen,
            at,
            hidden: beat.future == Future::Hidden,
            say: beat.say,
            note: beat.note,
            question: question.flatten(),
            mark: beat.mark,
        });
    }

    fn check_marks(&mut self, path: &str, marked: &[MarkedRun]) {
        for (n, run) in marked.iter().enumerate() {
            let names = [
                ("strategy", &run.strategy, Strategy::preset(&run.strategy).is_some()),
                ("fault", &run.fault, Fault::preset(&run.fault).is_some()),
            ];
            for (what, name, _) in names.into_iter().filter(|(.., is_known)| !is_known) {
                self.error(format!("{path}.mark[{n}].{what}"), format!("found \"{name}\", allowed: a {what}'s name"));
            }
        }
    }

    /// The index of a scenario in `runs`. Simulates it on first use.
    fn run_index(&mut self, path: &str, scenario: &Scenario) -> usize {
        let known = self.runs.iter().position(|(known, _)| known == scenario);
        known.unwrap_or_else(|| {
            if let Err(errors) = scenario.check() {
                self.errors.extend(errors.under(&format!("{path}.run")));
            }
            let trace = simulate(scenario);
            if let Err(error) = &trace {
                self.error(format!("{path}.run"), error.to_string());
            }
            self.runs.push((scenario.clone(), trace.ok()));
            self.runs.len() - 1
        })
    }

    /// The index of the beat's own or inherited run, if that is valid.
    fn current_run(&mut self, path: &str, own: Option<Scenario>) -> Option<usize> {
        if let Some(scenario) = own {
            self.current = InheritedRun::Run(self.run_index(path, &scenario));
        }
        match self.current {
            InheritedRun::Run(run) => Some(run),
            InheritedRun::Unreadable => None,
            InheritedRun::Unnamed => {
                self.error(path, "found no run, allowed: a run in the first beat; later beats inherit it");
                // Report this once, not for every later beat.
                self.current = InheritedRun::Unreadable;
                None
            }
        }
    }

    fn instant(&mut self, path: String, when: Moment, run: usize) -> Option<Time> {
        let trace = self.runs[run].1.as_ref()?;
        when.instant(trace).map_err(|message| self.error(path, message)).ok()
    }

    /// The checks that do not need the question's run.
    fn check_question(&mut self, path: &str, question: &Question) {
        self.check_text(format!("{path}.ask"), &question.ask, limits::ASK);
        self.check_narration(&format!("{path}.reveal"), &question.reveal.say);
        let options = &question.options;
        let at = format!("{path}.options");
        if !OPTIONS.contains(&options.len()) {
            self.error(at.clone(), format!("found {}, allowed: 2 to 4 options", counted(options.len(), "option")));
        }
        match options.iter().filter(|option| option.right).count() {
            1 => {}
            0 => self.error(at.clone(), "found no right answer, allowed: one option with \"right\": true"),
            n => self.error(at.clone(), format!("found {n} right answers, allowed: one")),
        }
        for (n, option) in options.iter().enumerate().take(*OPTIONS.end()) {
            self.check_text(format!("{at}[{n}].text"), &option.text, limits::OPTION);
            self.check_text(format!("{at}[{n}].why"), &option.why, limits::WHY);
            if let Some(first) = options[..n].iter().position(|other| same_text(other, option)) {
                let message = format!("found a duplicate of option {}, allowed: distinct options", first + 1);
                self.error(format!("{at}[{n}].text"), message);
            }
        }
    }

    fn reveal(
        &mut self,
        path: &str,
        question: Question,
        run: usize,
        asked_at: Option<Time>,
    ) -> Option<ResolvedQuestion> {
        let path = format!("{path}.question.reveal");
        let own = question.reveal.run.as_ref().map(|scenario| self.run_index(&path, scenario));
        let path = format!("{path}.at");
        let reveal_at = self.instant(path.clone(), question.reveal.at, own.unwrap_or(run))?;
        // A reveal with its own run restarts the clock.
        if let Some(asked_at) = asked_at.filter(|asked_at| own.is_none() && reveal_at < *asked_at) {
            self.error(path, format!("found {reveal_at}, allowed: not before the question, which is at {asked_at}"));
        }
        Some(ResolvedQuestion {
            right: question.options.iter().position(|option| option.right)?,
            ask: question.ask,
            options: question.options,
            reveal_run: question.reveal.run,
            reveal_at,
            reveal_say: question.reveal.say,
        })
    }
}

fn same_text(one: &Choice, other: &Choice) -> bool {
    let words = |choice: &Choice| choice.text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase();
    words(one) == words(other)
}
