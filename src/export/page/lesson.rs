//! A whole lesson, with a section for each of its pages and for each run of its summaries.
//!
//! It turns the pages of an `App` that has no terminal, and writes each as HTML. A page's *beat* is its entry in the
//! lesson file, and its *staging* says how it looks. Its animation is a *clip*, which may wait at a *stop*. The *film*
//! holds all clips.

use retryscope_core::internal::lesson::{Bar, bars, decisions, setup, steps, stop};
use retryscope_core::internal::recipe;
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::internal::steps::{self as harness, StepKind};
use retryscope_core::lesson::{Chat, Lesson, Pane, Roles, Slide};
use retryscope_core::model::Text;
use retryscope_core::model::text::fit;
use retryscope_core::trace::{Message, Payload, Snapshot};
use retryscope_screen::internal::{advanced_heading, offers_next_steps, summary_sentences, tried_fixes, turn_page};

use super::clips::{Clips, discussed_code};
use super::summary::Summaries;
use super::{Keys, Page, code, link, progress, question};
use crate::export::film::{Film, Rows};
use crate::export::markup::{Element, element};
use crate::tui::app::{App, Medium, Screen};
use crate::tui::choice::StepDirection;
use crate::tui::keys::Action;
use crate::tui::lesson::{LessonState, PageKind};
use crate::tui::theme::Appearance;

const KEYS: Keys = &[
    ("→ PageDown", "Skip to the stop or the end, play on, or turn the page"),
    ("← PageUp", "Back to the stop, or the previous page"),
    ("[ ]", "Previous or next chapter"),
    ("Home End", "First or last page"),
    ("1 2 3 4", "Answer a question"),
    ("Space", "Pause, play on, or turn a finished page"),
    ("r", "Play the page again"),
    ("+ -", "Faster or slower"),
    ("< >", "Step the clock"),
    ("← →", "In a run of the summary: one tick back or forward"),
    ("Esc", "Back to the summary"),
];

/// Renders a lesson as one HTML page. The advanced chapters, if any, are linked from its last page.
pub fn lesson(lesson: &LessonState, ascii: bool) -> Result<String, String> {
    let mut recording =
        Recording { film: Film::new(Rows::SHARED), clips: Clips::default(), summaries: Summaries::new(ascii) };
    let mut sections = Vec::new();
    visit_pages(lesson, ascii, |app| sections.push(section(app, &mut recording)))?;
    sections.extend(recording.summaries.into_sections());
    let Lesson { title, about, .. } = &lesson.lesson;
    Ok(Page { kind: "lesson", title, description: about, keys: &[KEYS], sections, aside: None, transcript: None }
        .html(&recording.film))
}

/// The pictures of the pages so far.
struct Recording {
    film: Film,
    clips: Clips,
    summaries: Summaries,
}

/// Opens each page in turn: those of the main lesson, and then those of the advanced chapters.
pub(super) fn visit_pages(lesson: &LessonState, ascii: bool, mut visit: impl FnMut(&mut App)) -> Result<(), String> {
    let mut app = App::with_lesson(lesson.clone(), Appearance { ascii, ..Appearance::default() })
        .map_err(|error| error.to_string())?;
    app.medium = Medium::Page;
    let mut visit_part = |app: &mut App| {
        visit(app);
        while !app.lesson_state().is_at_end() && turn_page(app) {
            visit(app);
        }
    };

    visit_part(&mut app);
    app.update(Some(Action::Chapter(StepDirection::Forward)));
    if app.lesson_state().is_advanced() {
        visit_part(&mut app);
    }
    Ok(())
}

pub(super) fn is_summary(app: &App) -> bool {
    app.screen == Screen::Summary && app.slide().is_none()
}

/// The classes of the page's section.
pub(super) fn kind(app: &App) -> &'static str {
    let lesson = app.lesson_state();
    match (lesson.page().kind, app.slide()) {
        (PageKind::Question, _) => "question",
        (PageKind::Answer, _) => "answer",
        (_, Some(Slide::Text { .. })) if bars(lesson.staging()).is_empty() => "title",
        _ if lesson.is_title_page() && lesson.staging().chat.is_some() => "plain opening",
        _ => "plain",
    }
}

/// The current page. Its ID is its number: `7`, or `advanced-7`.
fn section(app: &mut App, recording: &mut Recording) -> Element {
    let Recording { film, clips, summaries } = recording;
    let is_summary = is_summary(app);
    let has_stage = app.slide().is_none() && !is_summary;
    let clip = if has_stage { Some(clips.record(app, film)) } else { None };

    let lesson = app.lesson_state();
    let (number, _) = lesson.progress();
    let id = if lesson.is_advanced() { format!("advanced-{number}") } else { number.to_string() };
    let mut section = element("section")
        .attribute("id", &id)
        .class(kind(app))
        .attribute("data-chapter", lesson.beat().chapter)
        .optional_attribute("data-clip", clip);
    let mut text = text(app);

    let figure = if is_summary { Some(summaries.table(film, app, &id)) } else { figure(app) };
    if is_summary {
        section = section.attribute("data-summary", film.add(progress::steps(app)));
        let hint = element("p").class("hint").text("Select a cell to step through its run.");
        text = text.children(summary_facts(app)).child(hint);
    }

    let options = lesson.beat().question.as_ref().map(|asked| match lesson.page().kind {
        PageKind::Question => question::options(asked),
        _ => question::answers(asked, lesson.staging().headline.is_some()),
    });
    section.child(text.children(cues(app))).children(figure).children(options).children(ending(lesson))
}

/// The sentences that a summary adds from its runs.
pub(super) fn summary_facts(app: &App) -> impl Iterator<Item = Element> {
    let facts = if is_summary(app) { summary_sentences(app) } else { Vec::new() };
    facts.into_iter().map(|sentence| element("p").text(sentence))
}

pub(super) fn setup_sentence(app: &App) -> Option<&str> {
    match setup(app.lesson_state().staging()) {
        Some(sentence) => Some(sentence.as_str()),
        None if is_summary(app) => Some("All runs play on one clock."),
        None => None,
    }
}

/// The sentences that take the text's place while the page plays. The script shows one of them at a time.
fn cues(app: &App) -> Option<Element> {
    let mut parts = Vec::new();
    if let Some(sentence) = setup_sentence(app) {
        parts.push(element("p").class("cue setup").prose(sentence));
    }
    if let Some(stop) = stop(app.lesson_state().staging()) {
        parts.push(element("p").class("cue stop").prose(&stop.say));
    }
    if is_summary(app) {
        parts.push(element("p").class("totals").attribute("aria-live", "off"));
    }
    if parts.is_empty() { None } else { Some(element("div").class("cues").children(parts)) }
}

/// The chapter, the headline, the sentences and the source.
pub(super) fn text(app: &App) -> Element {
    let lesson = app.lesson_state();
    let fixes = tried_fixes(app).map(|fixes| element("span").class("trail").text(fixes));
    let text = element("div").class("text").child(element("p").class("place").text(place(lesson)).children(fixes));
    let headline = headline(app).map(|words| element("h2").prose(words));
    let sentences = lesson.narration().iter().map(|sentence| element("p").prose(sentence));

    // A question follows the sentences that set it up.
    if lesson.page().kind == PageKind::Question {
        return text.children(sentences).children(headline).children(speech(app));
    }
    // A text slide has its sentences below its title.
    if matches!(app.slide(), Some(Slide::Text { .. })) {
        return text.children(headline);
    }
    let source = lesson.staging().source.as_deref().map(link::paragraph);
    text.children(headline).children(sentences).children(source).children(speech(app))
}

/// The page's own headline, or else its question, or else the lesson's title on its title page.
fn headline(app: &App) -> Option<&Text> {
    let lesson = app.lesson_state();
    let question = lesson.beat().question.as_ref().map(|question| &question.ask);
    if lesson.page().kind == PageKind::Question {
        return question;
    }
    let shows_title = lesson.is_title_page() && !lesson.is_at_end() && app.slide().is_none();
    let title = if shows_title { Some(&lesson.lesson.title) } else { None };
    lesson.staging().headline.as_ref().or(question).or(title)
}

/// What the user and the model say on the stage, repeated as text: a narrow stage shortens it, and a screen reader
/// cannot read the picture. If the stage shows a copy of a request, this explains its label instead.
pub(super) fn speech(app: &App) -> Option<Element> {
    if app.slide().is_some() {
        return None;
    }

    let staging = app.lesson_state().staging();
    if let Some(Chat { user, agent, .. }) = &staging.chat {
        return Some(element("p").class("unseen").text(format!("User: {user} Agent: {agent}")));
    }
    let is_copy = |message: &Message| matches!(message.payload, Payload::Request { copy_of: Some(_), .. });
    if staging.hide.is_empty() && app.trace().messages().any(|message| is_copy(message) && message.sent_at <= app.at())
    {
        return Some(element("p").class("model").text("The letter c marks a copy, as in 1c."));
    }
    // A lesson can script the model's words for each attempt. Otherwise they come from the run.
    let attempts = Snapshot::at(app.trace(), app.at()).attempts().len();
    let scripted = staging.model.iter().take(attempts).map(ToString::to_string);
    let calls: Vec<String> = if staging.model.is_empty() { written_words(app) } else { scripted.collect() };
    let is_shown = !calls.is_empty() && !staging.hide.contains(&Pane::Agent);
    let name = match app.trace().spec().key().pin() {
        Some(_) => format!("Model, for {}: ", app.trace().scenario().task.id),
        None => "Model: ".to_owned(),
    };
    is_shown.then(|| element("p").class("model").child(element("b").text(name)).text(calls.join(", then ")))
}

/// The reworded argument in each of the model's calls so far, such as `description: "March invoice"`.
fn written_words(app: &App) -> Vec<String> {
    const COLUMNS_MAX: usize = 60;
    let run = app.trace();
    let Some(name) = run.spec().rewording().and_then(|rewording| rewording.retry().keys().next()) else {
        return Vec::new();
    };
    let so_far = harness::all(run).iter().take_while(|step| step.at <= app.at());
    let mut values: Vec<_> = so_far
        .filter_map(|step| if let StepKind::Called(args) = step.what { run.args(args).map().get(name) } else { None })
        .collect();
    values.dedup();
    values.iter().map(|value| fit(&Text::new(&format!("{name}: {value}")), COLUMNS_MAX, "…")).collect()
}

/// The chapter's title. A question has its number instead, because a title can give the answer away.
pub(super) fn place(lesson: &LessonState) -> String {
    let part = if lesson.is_advanced() { format!("{}: ", advanced_heading(lesson)) } else { String::new() };
    if lesson.page().kind == PageKind::Question {
        let earlier = lesson.lesson.beats[..lesson.page().beat].iter().filter(|beat| beat.question.is_some());
        format!("{part}Question {}", earlier.count() + 1)
    } else {
        format!("{part}{}", lesson.lesson.chapters[lesson.beat().chapter].title)
    }
}

/// What a page other than a summary shows besides its text and its stage.
pub(super) fn figure(app: &App) -> Option<Element> {
    let lesson = app.lesson_state();
    match app.slide() {
        Some(Slide::Text { title, link }) if !bars(lesson.staging()).is_empty() => {
            Some(chart(title.as_deref(), bars(lesson.staging()), lesson.narration(), link.as_deref()))
        }
        Some(Slide::Text { title, link }) => Some(text_slide(title.as_deref(), lesson.narration(), link.as_deref())),
        Some(Slide::Diagram(roles)) => Some(checklist(roles)),
        _ => {
            let source =
                if lesson.page().kind == PageKind::Question { None } else { lesson.staging().source.as_deref() };
            let steps = lesson.staging().code.as_ref().map_or(&[][..], steps);
            let listing = discussed_code(app).map(|code| code::listing(&code, steps));
            match decisions(lesson.staging()) {
                [] => listing.or_else(|| link::qr_code(source?)),
                decisions => Some(code::recipe(steps, decisions, listing)),
            }
        }
    }
}

fn text_slide(title: Option<&str>, sentences: &[Text], link: Option<&str>) -> Element {
    let words = element("div")
        .children(title.map(|title| element("h2").prose(title)))
        .children(sentences.iter().map(|sentence| element("p").prose(sentence)))
        .children(link.map(link::paragraph));
    element("div").class("slide").child(words).children(link.and_then(link::qr_code))
}

fn chart(title: Option<&str>, bars: &[Bar], sentences: &[Text], link: Option<&str>) -> Element {
    let longest = bars.iter().map(|bar| bar.thousandths).max().unwrap_or(0).max(1);
    // The page's security policy allows no inline styles, so the lengths are attributes of a drawing.
    let entry = |bar: &Bar| {
        let length = element("rect").attribute("width", bar.thousandths).attribute("height", 1);
        let drawing = element("svg")
            .attribute("viewBox", format!("0 0 {longest} 1"))
            .attribute("preserveAspectRatio", "none")
            .attribute("aria-hidden", "true");
        let value = element("dd").child(element("b").text(bar.value())).child(drawing.child(length));
        element("div").child(element("dt").prose(&bar.label)).child(value)
    };
    element("div")
        .class("chart")
        .children(title.map(|title| element("h3").prose(title)))
        .child(element("dl").children(bars.iter().map(entry)))
        .children(sentences.iter().map(|sentence| element("p").prose(sentence)))
        .children(link.map(link::paragraph))
}

fn checklist(roles: &Roles) -> Element {
    let entries = roles
        .each()
        .map(|(name, provides)| element("div").child(element("dt").text(name)).child(element("dd").prose(provides)));
    element("dl").class("checklist").children(entries)
}

/// The recipe and the next step, on the last summary.
pub(super) fn next_steps(lesson: &LessonState) -> Vec<Element> {
    if !offers_next_steps(lesson) {
        return Vec::new();
    }
    vec![
        element("div").class("recipe").text(recipe::SUMMARY),
        element("div").class("next-step").prose(recipe::NEXT_STEP),
    ]
}

/// The next steps and, on a last page, the score and the link to the advanced chapters.
fn ending(lesson: &LessonState) -> Option<Element> {
    let mut parts = next_steps(lesson);
    if lesson.is_at_end() {
        let mut next = lesson.clone();
        next.chapter_forward();
        let advanced = (next.is_advanced() && !lesson.is_advanced())
            .then(|| element("a").attribute("href", "#advanced-1").text(advanced_heading(lesson)));
        parts.push(element("p").child(element("span").class("score")).children(advanced));
    }
    (!parts.is_empty()).then(|| element("div").class("ending").children(parts))
}
