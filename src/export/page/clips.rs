//! The animation of each page of a lesson. Pages that differ only in their words share one [clip](crate::export::film).

use retryscope_core::lesson::Staging;
use retryscope_core::model::spec::RunSpec;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::explain::code::CodeView;
use retryscope_screen::lesson::state::PageKind;
use retryscope_screen::runs::schedule::PlaybackRange;

use crate::export::film::{Film, Step};
use crate::export::playback::{Frame, frames_before_page, page_frames};

#[derive(Default)]
pub(super) struct Clips {
    /// The content of each clip so far, and the clip's index in the film.
    recorded: Vec<(ClipContent, usize)>,
}

/// What a clip shows. Pages with equal content share a clip, unless they have code.
#[derive(PartialEq)]
struct ClipContent {
    spec: RunSpec,
    /// The part of the run that the page plays.
    played_range: PlaybackRange,
    kind: PageKind,
    /// The page's staging without its headline and source link, which are not part of the picture.
    staging: Staging,
    /// Two pages with equal settings can still look different, as when the lesson introduces keys between them.
    /// Comparing their last frames detects that.
    last_step: Step,
}

impl Clips {
    /// Returns the index of the page's clip, which is added to the film unless an earlier page has the same one.
    pub(super) fn record(&mut self, app: &mut App, film: &mut Film) -> usize {
        // The code is exported as HTML, so the picture must not contain it.
        app.hide_code();
        let runs = app.visible_runs();
        let schedule = app.lesson_state().page_schedule(&runs);
        let has_picture = !app.lesson_state().staging().hides_picture();
        let mut frames = if has_picture { frames_before_page(&runs, schedule.range()) } else { Vec::new() };
        frames.extend(page_frames(&runs, &schedule));

        let mut staging = app.lesson_state().staging().clone();
        staging.headline = None;
        staging.source = None;
        let content = ClipContent {
            last_step: capture_step(app, film, frames[frames.len() - 1]),
            spec: app.trace().spec().clone(),
            played_range: schedule.range(),
            kind: app.lesson_state().page().kind,
            staging,
        };

        // A step highlights the executing line of code by its index. Each page shows its code as a diff against earlier
        // pages, so the same line can have another index on another page. A page with code therefore gets its own clip.
        let is_shareable = content.staging.code.is_none();
        if is_shareable && let Some((_, clip)) = self.recorded.iter().find(|(known, _)| *known == content) {
            return *clip;
        }

        let steps = frames.into_iter().map(|frame| capture_step(app, film, frame)).collect();
        let clip = film.add_clip(steps);
        self.recorded.push((content, clip));
        clip
    }
}

/// Moves the app's clock to `frame`, and draws the picture, whose shapes are stored in `film`. The result leaves out
/// anything that would reveal what the page hides.
pub(super) fn capture_step(app: &mut App, film: &mut Film, frame: Frame) -> Step {
    let mut step = film.capture(app, frame);
    step.caption_after_stop = app.caption_after_stop();
    step.line = discussed_code(app).and_then(|code| code.lines.iter().position(|line| line.is_current));

    let lesson = app.lesson_state();
    let hides_column = !lesson.staging().hide.is_empty();
    if hides_column {
        // A mark on the timeline could give away an event in the hidden column.
        step.is_event = false;
    }

    // A caption describes everything that happens at an instant, and what the agent believes. That is too much if the
    // page hides a column, shows only a chat, or asks a question. It is also too much if the page has stopped between
    // two events of one instant, such as a timeout and its retry.
    let shows_chat = lesson.staging().chat.is_some();
    let is_question = lesson.page().kind == PageKind::Question;
    let is_stopped_within_instant = frame.position.event_limit.is_some();
    let caption_reveals_too_much = hides_column || shows_chat || is_question || is_stopped_within_instant;
    let shows_single_run = app.drawn_screen() == Screen::Run;
    if caption_reveals_too_much || !shows_single_run {
        step.caption = String::new();
        step.tone = "";
    }
    step
}

/// The page's code, if the lesson file asks for any on this page.
pub(super) fn discussed_code(app: &App) -> Option<CodeView> {
    if app.lesson_state().staging().code.is_some() { app.code() } else { None }
}
