//! One walk through a lesson: it works out where every clock stands, and notes everything that is wrong on the way.

use super::form::{Beat, Future, Question};
use super::limits::{self, Limit};
use super::moment::When;
use super::{Chapter, Choice, Finding, Lesson, MarkedRun, ResolvedBeat, ResolvedQuestion, paragraph};
use crate::model::number::counted;
use crate::model::text::width;
use crate::model::{Fault, Scenario, Strategy, Text, Time, json};
use crate::sim::simulate;
use crate::trace::Trace;

const CHAPTERS_MAX: usize = 100;
/// The most beats that a lesson may have, in all its chapters.
const BEATS_MAX: usize = 500;
const OPTIONS: std::ops::RangeInclusive<usize> = 2..=4;
/// From so many questions on, a pattern in the right answers is no accident.
const GUESSABLE_FROM: usize = 4;
const SENTENCES_MAX: usize = 2;

/// Reads a lesson, or says everything that is wrong with it, in the order of the file. What is wrong outside of the beats, in
/// the JSON, in the fields of a chapter or in how many there are, is said alone: what comes after it cannot be told.
pub fn from_str(text: &str) -> Result<Lesson, json::Errors> {
    let document = json::Document::parse(text)?;
    let mut lesson: Lesson = document.read()?;
    let (beats, findings) = walk(&lesson, &document);
    if !findings.is_empty() {
        return Err(document.placed(findings.into()));
    }
    lesson.beats = beats;
    Ok(lesson)
}

/// The beats of a lesson, and everything that is wrong with it. The beats are all there where nothing is.
fn walk(lesson: &Lesson, document: &json::Document<'_>) -> (Vec<ResolvedBeat>, Vec<Finding>) {
    let mut walk = Walk::default();
    let beats = lesson.chapters.iter().map(|chapter| chapter.beats).sum();
    for (what, found, most) in [("chapters", lesson.chapters.len(), CHAPTERS_MAX), ("beats", beats, BEATS_MAX)] {
        if found > most {
            walk.find("chapters", format!("found {found} {what}, allowed: at most {most}"));
        }
    }
    if !walk.findings.is_empty() {
        return (walk.beats, walk.findings);
    }
    walk.fits("title", &lesson.title, limits::TITLE);
    walk.fits("about", &lesson.about, limits::ABOUT);
    if lesson.chapters.is_empty() {
        walk.find("chapters", "found no chapters, allowed: at least one");
    }
    for (chapter, Chapter { title, beats, .. }) in lesson.chapters.iter().enumerate() {
        walk.fits(format!("chapters[{chapter}].title"), title, limits::CHAPTER);
        if *beats == 0 {
            walk.find(format!("chapters[{chapter}].beats"), "found no beats, allowed: at least one");
        }
        for n in 0..*beats {
            let place = format!("chapters[{chapter}].beats[{n}]");
            match document.read_at(&place) {
                Ok(beat) => walk.beat(&place, (chapter, title), beat),
                // Nothing more can be said about it, nor about those that go on with its run.
                Err(errors) => {
                    walk.findings.extend(errors);
                    walk.current = Current::Unreadable;
                }
            }
        }
    }
    walk.is_guessable();
    (walk.beats, walk.findings)
}

#[derive(Default)]
struct Walk {
    /// Every distinct scenario so far, and its run unless that is too long.
    runs: Vec<(Scenario, Option<Trace>)>,
    current: Current,
    beats: Vec<ResolvedBeat>,
    findings: Vec<Finding>,
}

/// Which run a beat without one of its own has.
#[derive(Clone, Copy, Default)]
enum Current {
    /// None has been named yet.
    #[default]
    Unnamed,
    /// That of a beat which could not be read.
    Unreadable,
    /// The n-th.
    Run(usize),
}

impl Walk {
    fn find(&mut self, place: impl Into<String>, message: impl Into<String>) {
        self.findings.push(Finding::at_path(place, message));
    }

    fn fits(&mut self, place: impl Into<String>, text: &str, limit: Limit) {
        if let Some(message) = limit.refuses(text) {
            self.find(place, message);
        }
    }

    fn says(&mut self, place: &str, sentences: &[Text]) {
        let place = format!("{place}.say");
        match sentences.len() {
            0 => return self.find(place, "found no sentences, allowed: one or two"),
            1..=SENTENCES_MAX => {}
            n => self.find(place.clone(), format!("found {n} sentences, allowed: one or two")),
        }
        for (n, sentence) in sentences.iter().enumerate().take(SENTENCES_MAX) {
            if sentence.trim().is_empty() {
                return self.find(format!("{place}[{n}]"), "found no words, allowed: text");
            }
        }
        self.fits(place, &paragraph(sentences), limits::SAY);
    }

    fn beat(&mut self, place: &str, (chapter, title): (usize, &Text), beat: Beat) {
        self.says(place, &beat.say);
        if let Some(note) = &beat.note {
            self.fits(format!("{place}.note"), note, limits::NOTE);
        }
        if let Some(question) = &beat.question {
            self.wording(&format!("{place}.question"), question);
            if beat.future == Future::Shown {
                let message = "found \"shown\" beside a question, allowed: hidden, or the answer is seen before";
                self.find(format!("{place}.future"), message);
            }
        }
        self.marks(place, &beat.mark);
        let Some(run) = self.run(place, beat.run) else { return };
        let at = self.instant(format!("{place}.at"), beat.at, run);
        let question = beat.question.map(|question| self.reveal(place, question, run, at));
        let Some(at) = at.filter(|_| question != Some(None)) else { return };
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

    fn marks(&mut self, place: &str, marked: &[MarkedRun]) {
        for (n, run) in marked.iter().enumerate() {
            let names = [
                ("strategy", &run.strategy, Strategy::preset(&run.strategy).is_some()),
                ("fault", &run.fault, Fault::preset(&run.fault).is_some()),
            ];
            for (what, name, _) in names.into_iter().filter(|(.., is_known)| !is_known) {
                self.find(format!("{place}.mark[{n}].{what}"), format!("found \"{name}\", allowed: a {what}'s name"));
            }
        }
    }

    /// The number of a run, which is simulated the first time that it is named.
    fn number(&mut self, place: &str, scenario: &Scenario) -> usize {
        let known = self.runs.iter().position(|(known, _)| known == scenario);
        known.unwrap_or_else(|| {
            if let Err(errors) = scenario.check() {
                self.findings.extend(errors.under(&format!("{place}.run")));
            }
            let trace = simulate(scenario);
            if let Err(error) = &trace {
                self.find(format!("{place}.run"), error.to_string());
            }
            self.runs.push((scenario.clone(), trace.ok()));
            self.runs.len() - 1
        })
    }

    /// The number of the run that the beat has. None where it has none, or one that could not be read.
    fn run(&mut self, place: &str, own: Option<Scenario>) -> Option<usize> {
        if let Some(scenario) = own {
            self.current = Current::Run(self.number(place, &scenario));
        }
        match self.current {
            Current::Run(run) => Some(run),
            Current::Unreadable => None,
            Current::Unnamed => {
                self.find(place, "found no run, allowed: a run in the first beat, for those after it to share");
                // Once is enough: the beats after it lack the same one.
                self.current = Current::Unreadable;
                None
            }
        }
    }

    fn instant(&mut self, place: String, when: When, run: usize) -> Option<Time> {
        let trace = self.runs[run].1.as_ref()?;
        when.instant(trace).map_err(|message| self.find(place, message)).ok()
    }

    /// What can be said of a question without its run.
    fn wording(&mut self, place: &str, question: &Question) {
        self.fits(format!("{place}.ask"), &question.ask, limits::ASK);
        self.says(&format!("{place}.reveal"), &question.reveal.say);
        let options = &question.options;
        let at = format!("{place}.options");
        if !OPTIONS.contains(&options.len()) {
            self.find(at.clone(), format!("found {}, allowed: 2 to 4 options", counted(options.len(), "option")));
        }
        match options.iter().filter(|option| option.right).count() {
            1 => {}
            0 => self.find(at.clone(), "found no right answer, allowed: one option with \"right\": true"),
            n => self.find(at.clone(), format!("found {n} right answers, allowed: one")),
        }
        for (n, option) in options.iter().enumerate().take(*OPTIONS.end()) {
            self.fits(format!("{at}[{n}].text"), &option.text, limits::OPTION);
            self.fits(format!("{at}[{n}].why"), &option.why, limits::WHY);
            if let Some(first) = options[..n].iter().position(|other| same(other, option)) {
                let message = format!("found the words of option {} again, allowed: different ones", first + 1);
                self.find(format!("{at}[{n}].text"), message);
            }
        }
    }

    fn reveal(
        &mut self,
        place: &str,
        question: Question,
        run: usize,
        asked_at: Option<Time>,
    ) -> Option<ResolvedQuestion> {
        let place = format!("{place}.question.reveal");
        let own = question.reveal.run.as_ref().map(|scenario| self.number(&place, scenario));
        let place = format!("{place}.at");
        let reveal_at = self.instant(place.clone(), question.reveal.at, own.unwrap_or(run))?;
        // In a run of its own the clock starts anew.
        if let Some(asked_at) = asked_at.filter(|asked_at| own.is_none() && reveal_at < *asked_at) {
            self.find(place, format!("found {reveal_at}, allowed: not before the question, which is at {asked_at}"));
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

    /// Whether the right answers can be told from the wrong ones without reading them.
    fn is_guessable(&mut self) {
        let asked: Vec<&ResolvedQuestion> = self.beats.iter().filter_map(|beat| beat.question.as_ref()).collect();
        if asked.len() < GUESSABLE_FROM {
            return;
        }
        let count = |is_so: &dyn Fn(&ResolvedQuestion) -> bool| asked.iter().filter(|question| is_so(question)).count();
        // Compared with its fellows: longer, or shorter, than each of them.
        let stands_out = |question: &ResolvedQuestion, longer: bool| {
            let own = width(&question.options[question.right].text);
            let mut others = question.options.iter().enumerate().filter(|(n, _)| *n != question.right);
            others.all(|(_, other)| if longer { width(&other.text) < own } else { width(&other.text) > own })
        };
        let mut signs = vec![
            ("the longest".to_owned(), count(&|question| stands_out(question, true))),
            ("the shortest".to_owned(), count(&|question| stands_out(question, false))),
        ];
        signs
            .extend((0..*OPTIONS.end()).map(|n| (format!("number {}", n + 1), count(&|question| question.right == n))));
        let all = asked.len();
        for (sign, found) in signs.into_iter().filter(|(_, found)| found * 2 > all) {
            let message = format!(
                "found the right answer to be {sign} in {found} of {all} questions, allowed: in half of them at most"
            );
            self.find("chapters", message);
        }
    }
}

fn same(one: &Choice, other: &Choice) -> bool {
    let words = |choice: &Choice| choice.text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase();
    words(one) == words(other)
}
