//! The pages of a lesson, for the phones of an audience that follows a talk.
//!
//! A phone plays no animation. It shows a *still*: the page's text and one picture of its run. A page has a still for
//! up to three *moments*: its start, its *stop*, at which the run waits for the speaker, and its end.
//!
//! A still holds only what the projector has shown by that moment, so nobody can read ahead. It also leaves out the
//! question and the options of a vote, which the phone shows as a ballot.

use retryscope_screen::app::App;
use retryscope_screen::lesson::state::{LessonState, PageKind};
use retryscope_screen::lesson::workshop::{PageMoment, StillId};
use serde_json::json;

use super::{clips, figure, lesson, outcomes, progress, speech, summary};
use crate::export::film::{Film, PictureHeight, Step};
use crate::export::markup::{Element, element};
use crate::export::playback::page_frames;

/// Passes each still to `keep`, as the JSON that `assets/room/still.js` reads.
pub(crate) fn stills(state: &LessonState, mut keep: impl FnMut(StillId, String)) -> Result<(), String> {
    let ascii = false;
    lesson::visit_pages(state, ascii, |app| {
        let page = app.current_still_id().page;
        for moment in moments(app) {
            let id = StillId { page, moment };
            // This call moves the app's clock. The HTML section below only reads the app.
            let film = seek_and_capture_stage(app, moment);
            let section =
                if moment == PageMoment::End { finished_section(app) } else { unfinished_section(app, moment) };
            // `data-clip` tells the phone's script which animation of `film` to draw. There is only one.
            let animation_index = if film.is_some() { Some(0) } else { None };
            let json = json!({
                "id": id.to_string(),
                "section": section.optional_attribute("data-clip", animation_index).to_string(),
                "film": film.as_ref().map(Film::json),
                "colours": film.map(|film| film.palette.colour_table()),
            });
            keep(id, json.to_string());
        }
    })
}

/// The end comes last, so that the app is left on a finished page.
fn moments(app: &App) -> Vec<PageMoment> {
    let mut moments = Vec::new();
    // A slide, such as a title or a chart, does not play, so it has only its end.
    if app.slide().is_none() {
        moments.push(PageMoment::Start);
    }
    if app.lesson_state().staging().stop.is_some() {
        moments.push(PageMoment::Stop);
    }
    moments.push(PageMoment::End);
    moments
}

/// Hides the page's code, moves the app's clock to `moment`, and draws the stage. If the page has no stage, this
/// returns `None` and leaves the app unchanged.
///
/// The phone reuses the HTML export's [format](crate::export::film), so the result is a film with one clip of one
/// picture.
fn seek_and_capture_stage(app: &mut App, moment: PageMoment) -> Option<Film> {
    if app.slide().is_some() || lesson::is_summary(app) || app.lesson_state().staging().hides_picture() {
        return None;
    }
    app.hide_code();
    let runs = app.visible_runs();
    let frames = page_frames(&runs, &app.lesson_state().page_schedule(&runs));
    let frame = match moment {
        PageMoment::Start => frames.first(),
        PageMoment::Stop => frames.iter().find(|frame| frame.waits_for_speaker),
        PageMoment::End => frames.last(),
    };

    let mut film = Film::new(PictureHeight::SHARED_WINDOW);
    let picture = clips::capture_step(app, &mut film, *frame?);
    film.add_clip(vec![picture]);
    Some(film)
}

/// A page at its end. The stage is not in this HTML, but a [`figure`] is:
///
/// ```html
/// <section>
///   <div class="text"><p class="place">Chapter</p><h2>Headline</h2><p>Narration</p></div>
///   <!-- The figure and the suggestions for what to do next, if the page has them -->
/// </section>
/// ```
fn finished_section(app: &App) -> Element {
    let text = if app.lesson_state().page().kind == PageKind::Question {
        // The ballot shows the question, so keep only the paragraph that repeats the model's words on the stage.
        element("div").class("text").children(speech::paragraph(app))
    } else {
        lesson::text(app).children(lesson::summary_facts(app))
    };
    let no_links = |_| None;
    let figure = if lesson::is_summary(app) { Some(summary::table(app, no_links)) } else { figure::of_page(app) };
    element("section")
        .class(lesson::section_classes(app))
        .child(text)
        .children(figure)
        .children(lesson::next_steps(app.lesson_state()))
}

/// A page at its start or its stop. It has one sentence, and a summary also has its table so far.
fn unfinished_section(app: &App, moment: PageMoment) -> Element {
    let mut text = element("div")
        .class("text")
        .child(element("p").class("place").text(lesson::chapter_label(app.lesson_state())))
        .children(projected_sentence(app, moment).map(|words| element("h2").prose(words)));
    if moment == PageMoment::Start {
        text = text.child(element("p").class("hint").text("Watch it play on the big screen."));
    }

    match summary_progress(app, moment) {
        Some(summary) => element("section")
            .child(text.child(element("p").text(&summary.caption)))
            .child(outcomes::table_so_far(app.grid(), &summary.cells)),
        None => element("section").child(text),
    }
}

/// The sentence that the projector shows at the start or the stop.
fn projected_sentence(app: &App, moment: PageMoment) -> Option<&str> {
    let state = app.lesson_state();
    if moment == PageMoment::Stop
        && let Some(stop) = state.staging().stop.as_ref()
    {
        return Some(stop.headline.as_str());
    }
    // A page can have a sentence that replaces its headline while it plays, such as "All runs play on one clock."
    if let Some(sentence) = lesson::opening_cue(app) {
        return Some(sentence);
    }
    match state.page().kind {
        // The headline would give the answer away, so the question stays until the run has played.
        PageKind::Answer => state.beat().question.as_ref().map(|question| question.ask.as_str()),
        // `Text` is an ordinary page, which may also play a run.
        PageKind::Text => state.staging().headline.as_deref(),
        PageKind::Question | PageKind::Results => None,
    }
}

/// The cells and totals at the start or the stop, if the page is a summary.
fn summary_progress(app: &App, moment: PageMoment) -> Option<Step> {
    if !lesson::is_summary(app) {
        return None;
    }
    let mut updates = progress::steps(app).into_iter();
    if moment == PageMoment::Start { updates.next() } else { updates.find(|update| update.is_stop) }
}
