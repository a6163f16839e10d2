//! A page of a whole lesson, with its questions.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::{Step, Strip, Words, page};
use crate::export::film::Film;
use crate::lesson::{Choice, ResolvedQuestion, paragraph};
use crate::tui::app::{App, Medium};
use crate::tui::keys::Action;
use crate::tui::lesson::{LessonState, PageKind};
use crate::tui::theme::Look;

const KEYS: &str = "<kbd>&larr;</kbd> <kbd>&rarr;</kbd> or <kbd>PageUp</kbd> <kbd>PageDown</kbd> turn the page, \
    <kbd>1</kbd> to <kbd>4</kbd> answer, <kbd>space</kbd> plays, <kbd>Home</kbd> <kbd>End</kbd>, <kbd>t</kbd> theme";
const TOUCH: &str = "Swipe to the left for the next page, to the right for the one before.";

pub fn lesson(lesson: &LessonState, ascii: bool) -> Result<String, String> {
    let mut app = App::teach(lesson.clone(), Look { ascii, ..Look::default() }).map_err(|error| error.to_string())?;
    app.medium = Medium::Page;
    let mut film = Film::default();
    let mut steps = Vec::new();
    let mut questions = Vec::new();
    let count = lesson.progress().1;
    let mut chapters: Vec<(String, String)> = Vec::new();
    for n in 1..=count {
        let mut play = Vec::new();
        while app.plays_out() {
            play.push(Step::of(&mut film, &mut app));
            app.advance(app.player.wait().unwrap_or_default());
        }
        let frame = film.take(&mut app);
        let lesson = app.lesson_state();
        let asked = &app.lesson_state().beat().question;
        let asks = asked.as_ref().filter(|_| lesson.page().kind == PageKind::Question);
        questions.extend(asks.map(form));
        let question = asked.as_ref().and(questions.len().checked_sub(1));
        let chapter = &lesson.lesson.chapters[lesson.beat().chapter].title;
        steps.push(Step {
            frame,
            at: format!("Page {n} of {count}: {chapter}"),
            said: paragraph(lesson.words()),
            event: true,
            asks: question.filter(|_| asks.is_some()),
            answers: question.filter(|_| asks.is_none()),
            play,
            ..Step::default()
        });
        tell(&mut chapters, lesson);
        app.update(Some(Action::PageForward));
    }
    let words = Words { title: &lesson.lesson.title, keys: KEYS, touch: TOUCH, story: chapters };
    let strip = Strip { name: lesson.lesson.title.to_string(), steps };
    Ok(page(&film, vec![strip], questions, None, &words))
}

fn form(question: &ResolvedQuestion) -> Value {
    let option = |Choice { text, right, why, .. }: &Choice| json!({ "text": text, "right": right, "why": why });
    json!({ "ask": question.ask, "options": question.options.iter().map(option).collect::<Vec<_>>() })
}

/// The open page as text, under the heading of its chapter.
fn tell(chapters: &mut Vec<(String, String)>, lesson: &LessonState) {
    let beat = lesson.beat();
    if chapters.len() <= beat.chapter {
        chapters.push((lesson.lesson.chapters[beat.chapter].title.to_string(), String::new()));
    }
    let Some((_, text)) = chapters.last_mut() else { return };
    writeln!(text, "{}", paragraph(lesson.words())).expect("a string");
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
