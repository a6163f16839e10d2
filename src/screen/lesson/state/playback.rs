//! How the current page plays: its start, its setup sentence, its stop and its progress bar.
//!
//! The *setup sentence* introduces the run while it plays. The *stop* is a point at which the run waits for the
//! speaker. A *still* is a page on which nothing moves. The page's entry in the lesson file is its *beat*, and its
//! *staging* says how it looks.

use std::time::Duration;

use retryscope_core::internal::lesson::{self, StopPoint};
use retryscope_core::lesson::View;
use retryscope_core::model::{Text, Time};
use retryscope_core::trace::{EventKind, Trace};

use super::{LessonState, PageKind};
use crate::runs::clock;
use crate::runs::pace::Pace;
use crate::runs::schedule::{Schedule, Span, Stop};

/// A short run starts later, so that its setup sentence stays for this long.
const SETUP_TIME_MIN: Duration = Duration::from_secs(3);

impl LessonState {
    /// The sentence that takes the headline's place while the page plays.
    pub(crate) fn setup(&self) -> Option<&Text> {
        lesson::setup(self.staging())
    }

    /// The sentence that takes the headline's place at the page's stop.
    pub(crate) fn stop_sentence(&self) -> Option<&Text> {
        lesson::stop(self.staging()).map(|stop| &stop.say)
    }

    /// The page's stop. Only that of a summary depends on `runs`.
    pub(crate) fn stop(&self, runs: &[&Trace]) -> Option<Stop> {
        match lesson::stop(self.staging())?.point {
            StopPoint::InRun { at, event_limit } => Some(Stop { at, event_limit }),
            StopPoint::AllReported => {
                let events = runs.iter().flat_map(|run| run.events());
                let reports = events.filter(|event| matches!(event.what, EventKind::Reported(_)));
                Some(Stop { at: reports.map(|report| report.at).max()?, event_limit: None })
            }
        }
    }

    /// Whether the page asks for the progress bar, which a lesson file calls `lanes`.
    pub(crate) fn has_lanes(&self) -> bool {
        lesson::has_lanes(self.staging())
    }

    /// The time from which the page plays. It continues the previous page's run, unless that would skip its stop.
    pub(crate) fn page_start(&self) -> Time {
        let staging = self.staging();
        let is_one_diagram = self.beat().screen == View::Run && staging.versus.is_none() && staging.chat.is_none();
        let (previous_run, reached) = match (self.page().kind, self.open.checked_sub(1)) {
            (PageKind::Answer, _) => (self.beat_run(), self.beat().at),
            (_, Some(previous)) => self.run_of(self.pages[previous]),
            (_, None) => return Time::ZERO,
        };

        let (run, end) = self.run_of(self.page());
        let is_stop_ahead = self.stop(&[]).is_none_or(|stop| reached < stop.at);
        if is_one_diagram && previous_run == run && reached <= end && is_stop_ahead { reached } else { Time::ZERO }
    }

    /// The playback of the page from `start`, given all runs that it shows. It takes no time if the page is a still.
    pub(crate) fn schedule(&self, runs: &[&Trace], start: Time) -> Schedule {
        let staging = self.staging();
        let screen = self.beat().screen;
        let (_, page_time) = self.run_of(self.page());
        let (pace, end) = match screen {
            View::Summary => (Pace::SUMMARY, clock::end(runs)),
            View::Run if staging.chat.is_some() => (Pace::OPENING, page_time),
            View::Run | View::CompareStrategies | View::CompareFaults => (Pace::PAGE, page_time),
        };
        let end = end.min(clock::end(runs));

        let is_still = staging.slide.is_some()
            || lesson::hides_picture(staging)
            || self.page().kind == PageKind::Results
            || matches!(screen, View::CompareStrategies | View::CompareFaults);
        let span = if is_still {
            Span::between(end, end)
        } else {
            Span { start, end, is_agent_only: !staging.hide.is_empty(), stop: self.stop(runs) }
        };
        let schedule = Schedule::new(runs, pace, span);
        let setup_time = schedule.stop_time().unwrap_or(schedule.duration());
        match SETUP_TIME_MIN.checked_sub(setup_time) {
            Some(delay) if self.setup().is_some() && pace == Pace::PAGE => {
                Schedule::new(runs, pace.delayed_by(delay), span)
            }
            _ => schedule,
        }
    }
}
