//! How the current page plays: its start, its [setup sentence and stop](crate::lesson#terms), and its progress bar.

use std::time::Duration;

use retryscope_core::internal::lesson::{self, StopPoint};
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::lesson::View;
use retryscope_core::model::{Text, Time};
use retryscope_core::trace::{EventKind, Trace};

use super::{LessonState, PageKind};
use crate::runs::clock;
use crate::runs::pace::Pace;
use crate::runs::schedule::{PlaybackRange, PlaybackSchedule, SpeakerStop};

/// The least time for which a setup sentence should be on screen.
const SETUP_TIME_MIN: Duration = Duration::from_secs(3);

impl LessonState {
    /// The sentence that takes the headline's place while the page plays.
    pub(crate) fn setup_sentence(&self) -> Option<&Text> {
        lesson::headline_while_playing(self.staging())
    }

    /// The sentence that takes the headline's place at the page's stop.
    pub(crate) fn stop_sentence(&self) -> Option<&Text> {
        lesson::stop_of(self.staging()).map(|stop| &stop.headline)
    }

    pub(crate) fn has_planned_stop(&self) -> bool {
        self.stop_sentence().is_some()
    }

    /// The page's stop. `runs` is needed only for a summary, which stops when the last of its agents has reported.
    pub(crate) fn speaker_stop(&self, runs: &[&Trace]) -> Option<SpeakerStop> {
        match lesson::stop_of(self.staging())?.point {
            StopPoint::InRun { at, event_limit } => Some(SpeakerStop { at, event_limit }),
            StopPoint::AllReported => {
                let events = runs.iter().flat_map(|run| run.events());
                let reports = events.filter(|event| matches!(event.what, EventKind::Reported(_)));
                Some(SpeakerStop { at: reports.map(|report| report.at).max()?, event_limit: None })
            }
        }
    }

    /// Whether the page asks for the progress bar.
    pub(crate) fn has_progress_bar(&self) -> bool {
        lesson::has_progress_bar(self.staging())
    }

    /// The simulated time from which the page plays. If the previous page showed the same run up to 00:30, this page
    /// continues from there, unless that would skip its stop. Otherwise it starts at zero.
    pub(crate) fn page_start(&self) -> Time {
        // A page always plays from the start if it has several runs, or shows its run as a chat between user and agent.
        let staging = self.staging();
        let shows_one_stage = self.beat().screen == View::Run && staging.versus.is_none() && staging.chat.is_none();
        if !shows_one_stage {
            return Time::ZERO;
        }

        let Some((previous_run, previous_end)) = self.previous_run_and_end_time() else { return Time::ZERO };
        let (run, end) = self.run_and_end_time_of(self.page());
        // There is nothing to continue if this is another run, or if this page ends before the previous page did.
        if run != previous_run || end < previous_end {
            return Time::ZERO;
        }

        // Only a summary needs its runs to find its stop, and this page is not a summary.
        let would_skip_stop = self.speaker_stop(&[]).is_some_and(|stop| stop.at <= previous_end);
        if would_skip_stop { Time::ZERO } else { previous_end }
    }

    /// The run that this page may continue, and the time up to which it was shown. `None` on the first page.
    fn previous_run_and_end_time(&self) -> Option<(RunSpec, Time)> {
        if self.page().kind == PageKind::Answer {
            // An answer continues from the end of its question. The question is not always on the previous page,
            // because a quiz asks all its questions first. But both pages share a beat, whose `at` ends the question.
            return Some((self.current_beat_run(), self.beat().at));
        }
        if self.is_first_page() {
            return None;
        }
        Some(self.run_and_end_time_of(self.pages[self.page_index - 1]))
    }

    /// The playback of the page from `start`, given all runs that it shows. It takes no time if the page is a still.
    pub(crate) fn playback_schedule(&self, runs: &[&Trace], start: Time) -> PlaybackSchedule {
        let staging = self.staging();
        let screen = self.beat().screen;
        let (_, page_end_time) = self.run_and_end_time_of(self.page());
        let is_chat = screen == View::Run && staging.chat.is_some();
        let (pace, end) = match screen {
            View::Summary => (Pace::SUMMARY, clock::end(runs)),
            View::Run if is_chat => (Pace::CHAT, page_end_time),
            View::Run | View::CompareStrategies | View::CompareFaults => (Pace::PAGE, page_end_time),
        };
        let end = end.min(clock::end(runs));

        let is_still = staging.slide.is_some()
            || lesson::hides_picture(staging)
            || self.page().kind == PageKind::Results
            || matches!(screen, View::CompareStrategies | View::CompareFaults);
        let range = if is_still {
            PlaybackRange::between(end, end)
        } else {
            // Playback normally holds at events such as a charge. If the page hides a column, such as the ledger, a
            // hold would give the charge away. So hold only at events that the agent sees.
            let hides_a_column = !staging.hide.is_empty();
            PlaybackRange { start, end, holds_only_at_agent_events: hides_a_column, stop: self.speaker_stop(runs) }
        };
        let schedule = PlaybackSchedule::new(runs, pace, range);

        // The setup sentence stays until the stop, or until the end if there is no stop. If that leaves too little time
        // to read the sentence, delay the start of the run. A summary and a chat keep the timing of their own `Pace`.
        let setup_time = schedule.stop_playing_time().unwrap_or(schedule.duration());
        let is_summary_or_chat = screen == View::Summary || is_chat;
        let needs_reading_time = self.setup_sentence().is_some() && !is_summary_or_chat;
        if needs_reading_time && let Some(delay) = SETUP_TIME_MIN.checked_sub(setup_time) {
            return PlaybackSchedule::new(runs, pace.delayed_by(delay), range);
        }
        schedule
    }
}
