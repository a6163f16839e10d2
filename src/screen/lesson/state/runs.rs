//! The run that each page of a lesson shows, and how the page plays it: its start, its
//! [setup sentence and stop](crate::lesson#terms), and its progress bar.
//!
//! A [beat](retryscope_core::lesson) names a run, and the simulated time at which its page ends. An answer page has its
//! own end time, and may show another run.

use std::time::Duration;

use retryscope_core::lesson::staging::StopPoint;
use retryscope_core::lesson::{Pane, View};
use retryscope_core::model::circumstance::Rewording;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Task, Text, Time};
use retryscope_core::trace::{EventKind, Trace};

use super::{LessonState, Page, PageKind};
use crate::runs::clock;
use crate::runs::pace::Pace;
use crate::runs::schedule::{PlaybackRange, PlaybackSchedule, SpeakerStop};

/// The least time for which a setup sentence should be on screen.
const SETUP_TIME_MIN: Duration = Duration::from_secs(3);

impl LessonState {
    /// A page's run, and the simulated time up to which the page plays it.
    pub(crate) fn run_and_end_time_of(&self, page: Page) -> (RunSpec, Time) {
        (self.run_of_page(page), self.end_time_of(page))
    }

    fn run_of_page(&self, page: Page) -> RunSpec {
        let (PageKind::Answer, Some(question)) = (page.kind, &self.lesson.beats[page.beat].question) else {
            return self.run_of_beat(page.beat);
        };

        // An answer without a run of its own continues the run of the question page.
        question.reveal_run.clone().unwrap_or_else(|| self.run_of_beat(page.beat))
    }

    fn end_time_of(&self, page: Page) -> Time {
        let beat = &self.lesson.beats[page.beat];
        match (page.kind, &beat.question) {
            (PageKind::Answer, Some(question)) => question.reveal_at,
            _ => beat.at,
        }
    }

    /// The current page's end time, limited to the end of its run's `trace`.
    pub(crate) fn page_end_time(&self, trace: &Trace) -> Time {
        self.end_time_of(self.page()).min(trace.end())
    }

    /// The run of the current beat.
    pub(crate) fn current_beat_run(&self) -> RunSpec {
        self.run_of_beat(self.page().beat)
    }

    pub(super) fn run_of_beat(&self, beat: usize) -> RunSpec {
        self.lesson.beats[beat].run.clone()
    }

    /// The name, run and end time of each fix that an earlier page has tried. A header lists these fixes:
    /// `× naive retry  ✓ pinned key`.
    ///
    /// A page that hides its ledger is left out, because it has not shown whether its fix works.
    pub(crate) fn earlier_fixes(&self) -> impl Iterator<Item = (&Text, RunSpec, Time)> {
        self.pages[..self.page_index].iter().filter_map(|page| {
            let staging = self.staging_of(*page);
            let name = staging.fix_name.as_ref()?;
            if staging.hide.contains(&Pane::Ledger) {
                return None;
            }
            let (run, end_time) = self.run_and_end_time_of(*page);
            Some((name, run, end_time))
        })
    }

    /// The task of the first page. An opening slide with the default task is skipped, because a lesson may state its
    /// task only in its runs.
    pub(crate) fn task(&self) -> &Task {
        let beats = &self.lesson.beats;
        let first = beats.iter().find(|beat| beat.staging.page.slide.is_none() || *beat.task() != Task::default());
        first.unwrap_or(&beats[0]).task()
    }

    /// How the model rewords a retry in this lesson, such as "Invoice for March" for "March invoice". It comes from the
    /// first run that calls the tool of `task` and has a rewording.
    pub(crate) fn rewording_for(&self, task: &Task) -> Option<Rewording> {
        let mut runs_of_tool = (0..self.lesson.beats.len())
            .map(|beat| self.run_of_beat(beat))
            .filter(|run| run.base_scenario().task.tool == task.tool);
        // A rewording is either a circumstance of the run or a setting of its strategy.
        runs_of_tool.find_map(|run| run.rewording().cloned().or_else(|| run.base_scenario().rewording_of_strategy()))
    }

    /// The sentence that takes the headline's place while the page plays.
    pub(crate) fn setup_sentence(&self) -> Option<&Text> {
        self.staging().headline_while_playing.as_ref()
    }

    /// The sentence that takes the headline's place at the page's stop.
    pub(crate) fn stop_sentence(&self) -> Option<&Text> {
        self.staging().stop.as_ref().map(|stop| &stop.headline)
    }

    /// The sentence that a paused page keeps. An answer's page opens with its question.
    pub(crate) fn opening_sentence(&self) -> Option<&Text> {
        self.setup_sentence().or_else(|| self.beat().question.as_ref().map(|question| &question.ask))
    }

    /// The stop's sentence, if a page that is paused at this time shows it. A step shows all events of an instant, and
    /// so has passed a stop that lies between them.
    pub(crate) fn stop_sentence_at(&self, at: Time) -> Option<&Text> {
        let stop = self.speaker_stop(&[])?;
        if stop.at == at && stop.event_limit.is_none() { self.stop_sentence() } else { None }
    }

    pub(crate) fn has_planned_stop(&self) -> bool {
        self.stop_sentence().is_some()
    }

    /// The page's stop. `runs` is needed only for a summary, which stops when the last of its agents has reported.
    pub(crate) fn speaker_stop(&self, runs: &[&Trace]) -> Option<SpeakerStop> {
        match self.staging().stop.as_ref()?.point {
            StopPoint::InRun { at, event_limit } => Some(SpeakerStop { at, event_limit }),
            StopPoint::AllReported => {
                let events = runs.iter().flat_map(|run| run.events());
                let reports = events.filter(|event| matches!(event.what, EventKind::Reported(_)));
                Some(SpeakerStop { at: reports.map(|report| report.at).max()?, event_limit: None })
            }
        }
    }

    /// The time of the first effect after the stop. From then on, a sentence such as "One request, one charge" may be
    /// false, so the caption replaces it.
    pub(crate) fn stop_sentence_expiry(&self, run: &Trace) -> Option<Time> {
        let StopPoint::InRun { at, event_limit } = self.staging().stop.as_ref()?.point else { return None };
        let events_at_stop = event_limit.unwrap_or_else(|| run.events().partition_point(|event| event.at <= at));
        let mut later_events = run.events().iter().skip(events_at_stop);
        later_events.find(|event| matches!(event.what, EventKind::Committed { .. })).map(|effect| effect.at)
    }

    /// Whether the page asks for the progress bar.
    pub(crate) fn has_progress_bar(&self) -> bool {
        self.staging().has_progress_bar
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
            || staging.hides_picture()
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

    /// The playback of the open page, which shows these runs.
    pub fn page_schedule(&self, runs: &[&Trace]) -> PlaybackSchedule {
        self.playback_schedule(runs, self.page_start())
    }
}
