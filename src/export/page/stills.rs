//! The pages of a lesson, for the phones of an audience that follows a talk.
//!
//! A phone plays no animation. It shows a *still*: the page's text and one frame of its picture. A page has a still for
//! up to three *moments*: its start, its *stop*, at which the run waits for the speaker, and its end.
//!
//! A still holds only what the projector has shown by that moment, so nobody can read ahead. It also leaves out the
//! question and the options of a vote, which the phone shows as a ballot.

use retryscope_core::internal::lesson::{hides_picture, stop_of};
use retryscope_screen::internal::{PageMoment, StillId, current_still_id, page_schedule};
use serde_json::json;

use super::{clips, figure, lesson, outcomes, progress, speech, summary};
use crate::export::film::{Film, PictureHeight, Step};
use crate::export::markup::{Element, element};
use crate::export::playback::page_frames;
use crate::tui::app::App;
use crate::tui::lesson::{LessonState, PageKind};

/// Passes each still to `keep`, as the JSON that `assets/room/still.js` reads.
pub(crate) fn stills(state: &LessonState, mut keep: impl FnMut(StillId, String)) -> Result<(), String> {
    let ascii = false;
    lesson::visit_pages(state, ascii, |app| {
        let page = current_still_id(app).page;
        for moment in moments(app) {
            let id = StillId { page, moment };
            let film = stage_film(app, moment);
            let section =
                if moment == PageMoment::End { finished_section(app) } else { unfinished_section(app, moment) };
            // `data-clip` is an index into the film, which has only one clip here.
            let clip = if film.is_some() { Some(0) } else { None };
            let json = json!({
                "id": id.to_string(),
                "section": section.optional_attribute("data-clip", clip).to_string(),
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
    if stop_of(app.lesson_state().staging()).is_some() {
        moments.push(PageMoment::Stop);
    }
    moments.push(PageMoment::End);
    moments
}

/// The page's stage at this moment, if it has one. A `Film` is the export's format for animations, here with one frame.
fn stage_film(app: &mut App, moment: PageMoment) -> Option<Film> {
    if app.slide().is_some() || lesson::is_summary(app) || hides_picture(app.lesson_state().staging()) {
        return None;
    }
    app.hide_code();
    let frames = page_frames(&page_schedule(app.lesson_state(), &app.visible_runs()));
    let frame = match moment {
        PageMoment::Start => frames.first(),
        PageMoment::Stop => frames.iter().find(|frame| frame.waits_for_speaker),
        PageMoment::End => frames.last(),
    };

    let mut film = Film::new(PictureHeight::SHARED_WINDOW);
    let step = clips::capture_step(app, &mut film, *frame?);
    film.add_clip(vec![step]);
    Some(film)
}

fn finished_section(app: &App) -> Element {
    let text = if app.lesson_state().page().kind == PageKind::Question {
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

    match summary_step(app, moment) {
        Some(step) => element("section")
            .child(text.child(element("p").text(&step.caption)))
            .child(outcomes::table_so_far(app.grid(), &step.cells)),
        None => element("section").child(text),
    }
}

/// The sentence that the projector shows at the start or the stop.
fn projected_sentence(app: &App, moment: PageMoment) -> Option<&str> {
    let state = app.lesson_state();
    if moment == PageMoment::Stop
        && let Some(stop) = stop_of(state.staging())
    {
        return Some(stop.headline.as_str());
    }
    if let Some(sentence) = lesson::opening_cue(app) {
        return Some(sentence);
    }
    match state.page().kind {
        // The headline would give the answer away, so the question stays until the run has played.
        PageKind::Answer => state.beat().question.as_ref().map(|question| question.ask.as_str()),
        PageKind::Text => state.staging().headline.as_deref(),
        PageKind::Question | PageKind::Results => None,
    }
}

/// The cells and totals at the start or the stop, if the page is a summary.
fn summary_step(app: &App, moment: PageMoment) -> Option<Step> {
    if !lesson::is_summary(app) {
        return None;
    }
    let mut steps = progress::steps(app).into_iter();
    if moment == PageMoment::Start { steps.next() } else { steps.find(|step| step.is_stop) }
}
