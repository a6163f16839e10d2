//! A page of a whole lesson, with its questions.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::code::{self, Listing, StepCode};
use super::{Content, PageText, Slide, Step, Strip, page};
use crate::export::film::{Film, LESSON_SIZES};
use crate::export::stops::stops;
use crate::lesson::{self, Choice, ResolvedQuestion, paragraph};
use crate::model::{Contract, Text};
use crate::tui::app::{App, Medium};
use crate::tui::choice::StepDirection;
use crate::tui::keys::Action;
use crate::tui::lesson::{LessonState, PageKind};
use crate::tui::theme::Appearance;

const KEYS: &str = "<kbd>&larr;</kbd> <kbd>&rarr;</kbd> or <kbd>PageUp</kbd> <kbd>PageDown</kbd> turn the page, \
    <kbd>1</kbd> to <kbd>4</kbd> answer, <kbd>&lt;</kbd> <kbd>&gt;</kbd> tick, \
    <kbd>space</kbd> plays, <kbd>Home</kbd> <kbd>End</kbd>, <kbd>t</kbd> theme";
const TOUCH: &str = "Swipe left for the next page, right for the previous one.";

/// Renders a lesson as one HTML page. The advanced chapters, if any, are linked from its last page.
pub fn lesson(lesson: &LessonState, ascii: bool) -> Result<String, String> {
    let mut app = App::with_lesson(lesson.clone(), Appearance { ascii, ..Appearance::default() })
        .map_err(|error| error.to_string())?;
    app.medium = Medium::Page;
    let title = &lesson.lesson.title;
    let mut recorder =
        Recorder { film: Film::new(LESSON_SIZES), questions: Vec::new(), listings: Vec::new(), transcript: Vec::new() };
    let mut strips = vec![Strip { name: title.to_string(), steps: recorder.part(&mut app) }];
    app.update(Some(Action::Chapter(StepDirection::Forward)));
    if app.lesson_state().is_advanced() {
        strips.push(Strip { name: "Advanced chapters".to_owned(), steps: recorder.part(&mut app) });
    }
    let words = PageText { is_lesson: true, title, keys: KEYS, touch: TOUCH, story: recorder.transcript };
    let content = Content { strips, questions: recorder.questions, listings: recorder.listings, table: None };
    Ok(page(&recorder.film, content, &words))
}

struct Recorder {
    film: Film,
    questions: Vec<Value>,
    listings: Vec<Listing>,
    /// The title and text of each chapter.
    transcript: Vec<(String, String)>,
}

impl Recorder {
    /// Records the pages from the current one to the end of its part.
    fn part(&mut self, app: &mut App) -> Vec<Step> {
        let mut steps = vec![self.page(app)];
        while !app.lesson_state().is_at_end() {
            app.update(Some(Action::PageForward));
            steps.push(self.page(app));
        }
        steps
    }

    fn page(&mut self, app: &mut App) -> Step {
        // The page shows the code as HTML, so the frame keeps its timeline.
        app.hide_code();
        let play = self.animation(app);
        let frame = self.film.take(app);
        let lesson = app.lesson_state();
        let (number, count) = lesson.progress();
        let at = format!("Page {number} of {count}: {}{}", lesson.beat().title, contract_note(lesson));
        let caption = lesson.narration().iter().map(Text::as_str).collect::<Vec<_>>().join("\n");
        let code = StepCode::of(app, &mut self.listings);
        let slide = match &lesson.staging().slide {
            Some(lesson::Slide::Text { title, link }) => Some(Slide::Text { title: title.clone(), link: link.clone() }),
            Some(lesson::Slide::Code) => Some(Slide::Code),
            _ => None,
        };
        let mut step = Step { frame, at, caption, event: true, play, code, slide, ..Step::default() };
        match (&lesson.beat().question, lesson.page().kind) {
            (Some(question), PageKind::Question) => {
                step.asks = Some(self.questions.len());
                self.questions.push(question_json(question));
            }
            (_, PageKind::Answer) => step.answers = self.questions.len().checked_sub(1),
            _ => {}
        }
        let discussed = step.code.as_ref().filter(|code| code.subject);
        transcribe(&mut self.transcript, lesson, discussed.map(|discussed| code::text(discussed, &self.listings)));
        step
    }

    /// Records the current page's animation and leaves the clock at its end.
    fn animation(&mut self, app: &mut App) -> Vec<Step> {
        let Some(end) = app.player.until() else { return Vec::new() };
        let range = app.at()..end;
        let mut steps = Vec::new();
        // A run with too many events is shown without animation.
        for at in stops(app.trace()).unwrap_or_default().into_iter().filter(|at| range.contains(at)) {
            app.set_clock(at);
            steps.push(Step { code: StepCode::of(app, &mut self.listings), ..Step::of(&mut self.film, app) });
        }
        app.player.pause();
        app.set_clock(end);
        steps
    }
}

/// Names the contract unless it is the default. The terminal does so in its title bar, which frames leave out.
fn contract_note(lesson: &LessonState) -> String {
    let contract = &lesson.beat().scenario.contract;
    let is_relevant = lesson.staging().slide.is_none() && *contract != Contract::default();
    if is_relevant { format!(" (contract: {})", contract.name) } else { String::new() }
}

fn question_json(question: &ResolvedQuestion) -> Value {
    let option = |Choice { text, right, why, .. }: &Choice| json!({ "text": text, "right": right, "why": why });
    json!({ "ask": question.ask, "options": question.options.iter().map(option).collect::<Vec<_>>() })
}

/// Appends the current page and the code that it talks about to the transcript of its chapter.
fn transcribe(chapters: &mut Vec<(String, String)>, lesson: &LessonState, code: Option<String>) {
    let beat = lesson.beat();
    if chapters.len() <= beat.chapter {
        chapters.push((lesson.lesson.chapters[beat.chapter].title.to_string(), String::new()));
    }
    let Some((_, text)) = chapters.last_mut() else { return };
    writeln!(text, "{}", paragraph(&lesson.page_text())).expect("a string");
    if let Some(code) = code {
        writeln!(text, "\n{code}").expect("a string");
    }
    let Some(question) = &beat.question else { return };
    match lesson.page().kind {
        PageKind::Text | PageKind::Results => {}
        PageKind::Question => {
            writeln!(text, "\nQuestion: {}", question.ask).expect("a string");
            for (n, option) in question.options.iter().enumerate() {
                writeln!(text, "{}. {}", n + 1, option.text).expect("a string");
            }
        }
        PageKind::Answer => {
            let right = &question.options[question.right];
            writeln!(text, "Answer: {}. {}\n", right.text, right.why).expect("a string");
        }
    }
}
