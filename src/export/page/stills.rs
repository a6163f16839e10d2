//! The pages of a lesson for the phones of a room: a still of each page's start, stop and end.
//!
//! An exported page holds everything, and hides what is still to come. A still holds only what the projector has shown
//! by its moment. It also leaves out the options of a question, which the phone shows as a ballot.
//!
//! A *still* is a page's text and one frame of its picture. The *stop* is the point at which its run waits for the
//! speaker.

use retryscope_core::internal::lesson::{hides_picture, stop};
use retryscope_screen::internal::{Moment, Still, page_schedule, still};
use serde_json::json;

use super::{clips, lesson, outcomes, progress, summary};
use crate::export::film::{Film, Rows};
use crate::export::markup::{Element, element};
use crate::export::playback::page_frames;
use crate::tui::app::App;
use crate::tui::lesson::{LessonState, PageKind};

/// Passes each still to `keep`, as the JSON that `assets/room/still.js` reads.
pub(crate) fn stills(lesson: &LessonState, mut keep: impl FnMut(Still, String)) -> Result<(), String> {
    let ascii = false;
    lesson::visit_pages(lesson, ascii, |app| {
        let page = still(app).page;
        for moment in moments(app) {
            let still = Still { page, moment };
            let film = picture(app, moment);
            let section = if moment == Moment::End { finished(app) } else { unfinished(app, moment) };
            // `data-clip` is an index into the film, which has only one clip here.
            let json = json!({
                "id": still.to_string(),
                "section": section.optional_attribute("data-clip", film.as_ref().and(Some(0))).to_string(),
                "film": film.as_ref().map(Film::json),
                "colours": film.map(|film| film.palette.table()),
            });
            keep(still, json.to_string());
        }
    })
}

/// The end comes last, so that the app is left on a finished page.
fn moments(app: &App) -> Vec<Moment> {
    let mut moments = Vec::new();
    if app.slide().is_none() {
        moments.push(Moment::Start);
    }
    if stop(app.lesson_state().staging()).is_some() {
        moments.push(Moment::Stop);
    }
    moments.push(Moment::End);
    moments
}

/// A film with a single step, if the page has a stage.
fn picture(app: &mut App, moment: Moment) -> Option<Film> {
    if app.slide().is_some() || lesson::is_summary(app) || hides_picture(app.lesson_state().staging()) {
        return None;
    }
    app.hide_code();
    let frames = page_frames(&page_schedule(app.lesson_state(), &app.visible_runs()));
    let frame = match moment {
        Moment::Start => frames.first(),
        Moment::Stop => frames.iter().find(|frame| frame.is_stop),
        Moment::End => frames.last(),
    };

    let mut film = Film::new(Rows::SHARED);
    let step = clips::step(app, &mut film, *frame?);
    film.add(vec![step]);
    Some(film)
}

fn finished(app: &App) -> Element {
    let text = if app.lesson_state().page().kind == PageKind::Question {
        element("div").class("text").children(lesson::speech(app))
    } else {
        lesson::text(app).children(lesson::summary_facts(app))
    };
    let figure = if lesson::is_summary(app) { Some(summary::table(app, |_| None)) } else { lesson::figure(app) };
    element("section")
        .class(lesson::kind(app))
        .child(text)
        .children(figure)
        .children(lesson::next_steps(app.lesson_state()))
}

/// The one sentence that the projector shows while the page plays, and the table of a summary.
fn unfinished(app: &App, moment: Moment) -> Element {
    let state = app.lesson_state();
    let cue = match stop(state.staging()) {
        Some(stop) if moment == Moment::Stop => Some(stop.say.as_str()),
        _ => lesson::setup_sentence(app),
    };
    let usual = match (state.page().kind, &state.beat().question) {
        (PageKind::Answer, Some(question)) => Some(question.ask.as_str()),
        (PageKind::Text, _) => state.staging().headline.as_deref(),
        _ => None,
    };
    let text = element("div")
        .class("text")
        .child(element("p").class("place").text(lesson::place(state)))
        .children(cue.or(usual).map(|words| element("h2").prose(words)))
        .children(
            (moment == Moment::Start).then(|| element("p").class("hint").text("Watch it play on the big screen.")),
        );

    let steps = if lesson::is_summary(app) { progress::steps(app) } else { Vec::new() };
    // Only a summary has steps. Its start shows the first one, and its stop shows the one marked as such.
    match steps.iter().find(|step| moment == Moment::Start || step.is_stop) {
        Some(step) => element("section")
            .child(text.child(element("p").text(&step.caption)))
            .child(outcomes::table_so_far(app.grid(), &step.cells)),
        None => element("section").child(text),
    }
}
