//! The animation of each page of a lesson. Pages that differ only in their words share one clip.
//!
//! A *clip* is a list of *steps*, each a frame with its caption, and the *film* holds all clips of the HTML file. A
//! page's *staging* says how it looks, such as its headline and the columns that it hides.

use retryscope_core::internal::spec::{HasSpec as _, RunSpec};
use retryscope_core::lesson::Staging;
use retryscope_screen::internal::{Span, page_schedule};

use crate::export::film::{Film, Step};
use crate::export::playback::{Frame, page_frames};
use crate::tui::app::{App, Screen};
use crate::tui::code::CodeView;
use crate::tui::lesson::PageKind;

#[derive(Default)]
pub(super) struct Clips {
    /// Each with its index in the film.
    recorded: Vec<(Subject, usize)>,
}

/// What a clip shows.
#[derive(PartialEq)]
struct Subject {
    spec: RunSpec,
    span: Span,
    kind: PageKind,
    staging: Staging,
    /// Two pages with equal settings can still look different, as when the lesson introduces keys between them.
    /// Comparing their last frames detects that.
    last_step: Step,
}

impl Clips {
    /// Records the page's animation, if it has one, and its picture. Returns the index of the clip.
    pub(super) fn record(&mut self, app: &mut App, film: &mut Film) -> usize {
        app.hide_code();
        let schedule = page_schedule(app.lesson_state(), &app.visible_runs());
        let mut staging = app.lesson_state().staging().clone();
        staging.headline = None;
        staging.source = None;
        let frames = page_frames(&schedule);
        let subject = Subject {
            last_step: step(app, film, frames[frames.len() - 1]),
            spec: app.trace().spec().clone(),
            span: schedule.span(),
            kind: app.lesson_state().page().kind,
            staging,
        };
        // A step holds the index of the executing line of code. That code is a diff against earlier pages, so the same
        // run can need other indices on another page.
        let is_shareable = subject.staging.code.is_none();
        if let Some((_, clip)) = self.recorded.iter().find(|(known, _)| is_shareable && *known == subject) {
            return *clip;
        }
        let steps = frames.into_iter().map(|frame| step(app, film, frame)).collect();
        let clip = film.add(steps);
        self.recorded.push((subject, clip));
        clip
    }
}

pub(super) fn step(app: &mut App, film: &mut Film, frame: Frame) -> Step {
    let mut step = film.step(app, frame);
    step.line = discussed_code(app).and_then(|code| code.lines.iter().position(|line| line.is_current));
    let lesson = app.lesson_state();
    // The marks on the timeline would give away the events of a hidden column.
    step.is_event &= lesson.staging().hide.is_empty();
    // A caption would describe what the page or its stop hides, and a question may ask what the agent believes.
    let has_caption = lesson.staging().hide.is_empty()
        && lesson.staging().chat.is_none()
        && lesson.page().kind != PageKind::Question
        && frame.position.event_limit.is_none()
        && app.screen == Screen::Run;
    if !has_caption {
        (step.caption, step.tone) = (String::new(), "");
    }
    step
}

/// The page's code, if the lesson file asks for any on this page.
pub(super) fn discussed_code(app: &App) -> Option<CodeView> {
    if app.lesson_state().staging().code.is_some() { app.code() } else { None }
}
