//! A whole lesson, with a section for each of its pages and for each run of its summaries.
//!
//! It turns the pages of an `App` that has no terminal, and writes each as HTML:
//!
//! ```text
//! <section id="7" data-clip="3">
//!   text      the chapter, the headline, the sentences, what the model says on the stage, and the cues
//!   figure    a slide, code, or the table of a summary
//!   options   only on a question or its answer
//!   ending    the next steps; a second one has the reader's score
//! ```
//!
//! - `data-clip` selects the page's animation, unless it is a [slide](super). A summary uses `data-summary` instead.
//! - A *cue* is a sentence that replaces the text while the animation plays, or waits for the speaker at a *stop*.

use retryscope_core::lesson::{Choice, Lesson, ResolvedQuestion, Slide};
use retryscope_core::model::Text;
use retryscope_core::recipe;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::frame::input::Medium;
use retryscope_screen::lesson::state::{LessonState, PageKind};
use retryscope_screen::theme::Appearance;

use super::appendix::Appendix;
use super::clips::Clips;
use super::summary::Summaries;
use super::{HtmlDocument, KeyboardHelp, figure, link, progress, speech};
use crate::export::film::{Film, PictureHeight};
use crate::export::markup::{Element, element};

const KEYS: KeyboardHelp = &[
    ("→ PageDown", "Skip to the stop or the end, play on, or turn the page"),
    ("← PageUp", "Previous page"),
    ("< >", "One tick (1 s) back or forward"),
    ("[ ]", "Previous or next event"),
    ("{ }", "Previous or next chapter"),
    ("Home End", "First or last page"),
    ("1 2 3 4", "Answer a question"),
    ("Space", "Pause, play on, or turn a finished page"),
    ("r", "Play the page again"),
    ("+ -", "Faster or slower"),
    ("← →", "In a run of the summary: one tick back or forward"),
    ("Esc", "Back to the summary"),
];

/// Renders a lesson as one HTML file. The main lesson's last page links to the advanced chapters, if any.
pub fn lesson(state: &LessonState, ascii: bool) -> Result<String, String> {
    lesson_with_progress(state, ascii, |_, _| {})
}

/// Like [`lesson`]. After each page, `report` gets the number of finished pages and the total.
pub(crate) fn lesson_with_progress(
    state: &LessonState,
    ascii: bool,
    report: impl Fn(usize, usize),
) -> Result<String, String> {
    // A question has a second page for its answer.
    let page_count = state.lesson.beats.iter().map(|beat| 1 + usize::from(beat.question.is_some())).sum();
    let mut recording = Recording {
        film: Film::new(PictureHeight::SHARED_WINDOW),
        clips: Clips::default(),
        summaries: Summaries::new(ascii),
    };
    let mut sections = Vec::new();
    let mut appendix = Appendix::default();
    visit_pages(state, ascii, |app| {
        appendix.add_page(app);
        sections.push(section(app, &mut recording));
        report(sections.len(), page_count);
    })?;
    sections.extend(recording.summaries.into_sections());
    let Lesson { title, about, .. } = &state.lesson;
    let document = HtmlDocument {
        body_class: "lesson",
        title,
        description: about,
        keyboard_help: &[KEYS],
        sections,
        aside: appendix.into_navigation(state.advanced_heading()),
        transcript: None,
    };
    Ok(document.html(&recording.film))
}

/// The animations of the pages so far.
struct Recording {
    /// All pictures and animations of the file.
    film: Film,
    /// Which pages are already in the film, so that equal pages share a clip.
    clips: Clips,
    /// The runs to which the cells of the summaries link.
    summaries: Summaries,
}

/// Opens each page in turn: those of the main lesson, and then those of the advanced chapters.
pub(super) fn visit_pages(state: &LessonState, ascii: bool, mut visit: impl FnMut(&mut App)) -> Result<(), String> {
    let mut app = App::with_lesson(state.clone(), Appearance { ascii, ..Appearance::default() })
        .map_err(|error| error.to_string())?;
    // The app draws only its picture, because the text and the controls are HTML.
    app.replace_medium(Medium::Page);
    let mut visit_until_end = |app: &mut App| {
        visit(app);
        while !app.lesson_state().is_at_end() && app.turn_page() {
            visit(app);
        }
    };

    visit_until_end(&mut app);
    // Only "next chapter" leads from the last page of the main lesson to the advanced chapters.
    app.turn_chapter();
    if app.lesson_state().is_advanced() {
        visit_until_end(&mut app);
    }
    Ok(())
}

pub(super) fn is_summary(app: &App) -> bool {
    app.drawn_screen() == Screen::Summary && app.slide().is_none()
}

/// The CSS classes of the page's section.
pub(super) fn section_classes(app: &App) -> &'static str {
    let state = app.lesson_state();
    match (state.page().kind, app.slide()) {
        (PageKind::Question, _) => "question",
        (PageKind::Answer, _) => "answer",
        // A text slide looks like a title, unless it has a bar chart.
        (_, Some(Slide::Text { .. })) if state.staging().bars.is_empty() => "title",
        // A first page can show a chat in place of the explanation of its run.
        _ if state.is_title_page() && state.staging().chat.is_some() => "plain opening",
        _ => "plain",
    }
}

/// The ID of the current page's section is the page's number: `7`, or `advanced-7`.
pub(super) fn section_id(state: &LessonState) -> String {
    let (number, _) = state.page_number_and_count();
    if state.is_advanced() { format!("advanced-{number}") } else { number.to_string() }
}

/// The current page.
fn section(app: &mut App, recording: &mut Recording) -> Element {
    let Recording { film, clips, summaries } = recording;
    let is_summary = is_summary(app);
    let has_stage = app.slide().is_none() && !is_summary;
    let clip = if has_stage { Some(clips.record(app, film)) } else { None };

    let state = app.lesson_state();
    let id = section_id(state);
    let mut section = element("section")
        .attribute("id", &id)
        .class(section_classes(app))
        .attribute("data-chapter", state.beat().chapter)
        .optional_attribute("data-clip", clip);
    let narration = text(app);

    if is_summary {
        let table = summaries.record_table(film, app, &id);
        // This clip updates the cells of the table while their runs play.
        let table_clip = film.add_clip(progress::steps(app));
        let hint = element("p").class("hint").text("Select a cell to step through its run.");
        let narration = narration.children(summary_facts(app)).child(hint).children(cues(app));
        section = section.attribute("data-summary", table_clip).child(narration).child(table);
    } else {
        section = section.child(narration.children(cues(app))).children(figure::of_page(app));
    }
    section.children(question_options(state)).children(endings(state, is_summary))
}

fn question_options(state: &LessonState) -> Vec<Element> {
    let Some(question) = &state.beat().question else { return Vec::new() };
    if state.page().kind == PageKind::Question {
        // Once the answer has been seen, the script says here why the options are disabled.
        return vec![options(question), element("p").class("closed")];
    }
    let has_headline = state.staging().headline.is_some();
    vec![answers(question, has_headline)]
}

/// The sentences that a summary derives from its runs, such as `All 16 runs report "completed"`.
pub(super) fn summary_facts(app: &App) -> impl Iterator<Item = Element> {
    let facts = if is_summary(app) { app.summary_sentences() } else { Vec::new() };
    facts.into_iter().map(|sentence| element("p").text(sentence))
}

/// The cue that appears when the page's animation starts.
pub(super) fn opening_cue(app: &App) -> Option<&str> {
    match app.lesson_state().staging().headline_while_playing.as_ref() {
        Some(sentence) => Some(sentence.as_str()),
        None if is_summary(app) => Some("All runs play on one clock."),
        None => None,
    }
}

/// The page's cues, and a paragraph for the running totals of a summary. The script shows one cue at a time.
fn cues(app: &App) -> Option<Element> {
    let mut parts = Vec::new();
    if let Some(sentence) = opening_cue(app) {
        parts.push(element("p").class("cue setup").prose(sentence));
    }
    if let Some(stop) = app.lesson_state().staging().stop.as_ref() {
        parts.push(element("p").class("cue stop").prose(&stop.headline));
        // The script fills this in with the captions that follow.
        parts.push(element("p").class("cue after-stop"));
        if app.lesson_state().page().kind == PageKind::Question {
            parts.push(element("p").class("hint").text("Go on to see the question."));
        }
    }
    if is_summary(app) {
        parts.push(element("p").class("totals").attribute("aria-live", "off"));
    }
    if parts.is_empty() { None } else { Some(element("div").class("cues").children(parts)) }
}

/// The chapter, the headline, the sentences and the source.
pub(super) fn text(app: &App) -> Element {
    let state = app.lesson_state();
    // The line above the headline may also list the fixes that the lesson has tried so far.
    let fixes = app.tried_fixes().map(|fixes| element("span").class("trail").text(fixes));
    let chapter = element("p").class("place").text(chapter_label(state)).children(fixes);
    let text = element("div").class("text").child(chapter);
    let headline = headline(app).map(|words| element("h2").prose(words));
    let sentences = state.narration().iter().map(|sentence| element("p").prose(sentence));

    // A question follows the sentences that set it up.
    if state.page().kind == PageKind::Question {
        return text.children(sentences).children(headline).children(speech::paragraph(app));
    }
    // The sentences of a text slide are part of its figure.
    if matches!(app.slide(), Some(Slide::Text { .. })) {
        return text.children(headline);
    }
    let source = state.staging().source.as_deref().map(link::paragraph);
    text.children(headline).children(sentences).children(source).children(speech::paragraph(app))
}

/// A question page shows its question. Any other page shows the first of these that it has:
///
/// 1. Its own headline.
/// 2. The question that it answers.
/// 3. The lesson's title, if the page is the first of several and is not a slide.
fn headline(app: &App) -> Option<&Text> {
    let state = app.lesson_state();
    let question = state.beat().question.as_ref().map(|question| &question.ask);
    if state.page().kind == PageKind::Question {
        return question;
    }
    let is_first_of_several = state.is_title_page() && !state.is_at_end();
    let shows_title = is_first_of_several && app.slide().is_none();
    let title = if shows_title { Some(&state.lesson.title) } else { None };
    state.staging().headline.as_ref().or(question).or(title)
}

/// The chapter's title. A question has its number instead, because a title can give the answer away.
pub(super) fn chapter_label(state: &LessonState) -> String {
    let part = if state.is_advanced() { format!("{}: ", state.advanced_heading()) } else { String::new() };
    if state.page().kind == PageKind::Question {
        let earlier = state.lesson.beats[..state.page().beat].iter().filter(|beat| beat.question.is_some());
        format!("{part}Question {}", earlier.count() + 1)
    } else {
        format!("{part}{}", state.lesson.chapters[state.beat().chapter].title)
    }
}

/// The recipe and the next step, on the last summary.
pub(super) fn next_steps(state: &LessonState) -> Vec<Element> {
    if !state.is_on_selectable_summary() {
        return Vec::new();
    }
    vec![
        element("div").class("recipe").text(recipe::PINNING_SUMMARY),
        element("div").class("next-step").prose(recipe::STARTER_HINT),
    ]
}

/// The next steps and, on a last page, the score and the link to the advanced chapters. The last advanced chapter
/// sums up nothing, so it has a score only on a summary.
fn endings(state: &LessonState, is_summary: bool) -> Vec<Element> {
    let mut endings = Vec::new();
    let steps = next_steps(state);
    if !steps.is_empty() {
        endings.push(element("div").class("ending").children(steps));
    }
    if state.is_at_end() && (is_summary || !state.is_advanced()) {
        // The script fills in the score.
        let score = element("span").class("score");
        endings.push(element("p").class("ending result").child(score).children(advanced_link(state)));
    }
    endings
}

/// The link to the advanced chapters, if the next chapter is the first of them.
fn advanced_link(state: &LessonState) -> Option<Element> {
    let mut next_chapter = state.clone();
    next_chapter.chapter_forward();
    if state.is_advanced() || !next_chapter.is_advanced() {
        return None;
    }
    Some(element("a").attribute("href", "#advanced-1").text(state.advanced_heading()))
}

/// The options as buttons. Nothing in their markup reveals the right one.
pub(super) fn options(question: &ResolvedQuestion) -> Element {
    let option = |(option, number): (&Choice, usize)| {
        let button = element("button").attribute("type", "button");
        element("li").child(button.child(element("b").text(number)).child(element("span").prose(&option.text)))
    };
    element("ol").class("options").children(question.options.iter().zip(1..).map(option))
}

/// The options marked right or wrong, each with its feedback.
///
/// Normally the reader sees only the feedback of the option that they chose, and the page's headline explains the right
/// answer. Without a headline, the class `explained` makes the feedback of the right option visible too.
fn answers(question: &ResolvedQuestion, has_headline: bool) -> Element {
    let option = |option: &Choice| {
        let (class, mark, meaning) = if option.right { ("right", "✓", "Right:") } else { ("wrong", "×", "Wrong:") };
        let explained = if option.right && !has_headline { " explained" } else { "" };
        element("li")
            .class(format!("{class}{explained}"))
            .child(element("b").attribute("role", "img").attribute("aria-label", meaning).text(mark))
            .child(element("span").prose(&option.text))
            .child(element("p").class("feedback").prose(&option.why))
    };
    element("ol").class("options").children(question.options.iter().map(option))
}
