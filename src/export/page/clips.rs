//! The animation of each page of a lesson. Pages that differ only in their words share one clip.

use std::ops::RangeInclusive;

use retryscope_core::internal::spec::{HasSpec as _, RunSpec};

use crate::export::film::{Film, Step};
use crate::export::playback::{Frame, Pace, even_frames, frames};
use crate::lesson::Staging;
use crate::model::Time;
use crate::tui::app::{App, Screen};
use crate::tui::code::CodeView;
use crate::tui::lesson::PageKind;

/// About the speed of a lesson in the terminal.
const PACE: Pace = Pace { event_ms: 200, tick_ms: 260, wait_ms: 1_200, wait_frames: 12 };

#[derive(Default)]
pub(super) struct Clips {
    /// Each with its index in the film.
    recorded: Vec<(Subject, usize)>,
}

/// What a clip shows.
#[derive(PartialEq)]
struct Subject {
    spec: RunSpec,
    period: RangeInclusive<Time>,
    kind: PageKind,
    staging: Staging,
    /// It shows what earlier pages contribute, such as whether the lesson has introduced keys.
    last_step: Step,
}

impl Clips {
    /// Records the page's animation, if it has one, and its picture. Returns the index of the clip.
    pub(super) fn record(&mut self, app: &mut App, film: &mut Film) -> usize {
        app.hide_code();
        let period = app.at()..=app.player.until().unwrap_or(app.at());
        let mut staging = app.lesson_state().staging().clone();
        staging.headline = None;
        staging.source = None;
        // The pauses and the marks on the timeline would give away the events of a hidden column.
        let by_events = if staging.hide.is_empty() { frames(app.trace(), period.clone(), PACE).ok() } else { None };
        let frames = by_events.unwrap_or_else(|| even_frames(period.clone(), PACE));
        let subject = Subject {
            last_step: step(app, film, frames[frames.len() - 1]),
            spec: app.trace().spec().clone(),
            period,
            kind: app.lesson_state().page().kind,
            staging,
        };
        // Code is a diff against earlier pages, so the index of its current line can differ.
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

fn step(app: &mut App, film: &mut Film, frame: Frame) -> Step {
    let mut step = film.step(app, frame);
    step.line = discussed_code(app).and_then(|code| code.lines.iter().position(|line| line.is_current));
    let lesson = app.lesson_state();
    // A caption would describe what the page hides, and a question may ask what the agent believes.
    let has_caption = lesson.staging().hide.is_empty()
        && lesson.staging().chat.is_none()
        && lesson.page().kind != PageKind::Question
        && app.screen == Screen::Run;
    if !has_caption {
        (step.caption, step.tone) = (String::new(), "");
    }
    step
}

pub(super) fn discussed_code(app: &App) -> Option<CodeView> {
    app.lesson_state().staging().code.as_ref().and_then(|_| app.code())
}
