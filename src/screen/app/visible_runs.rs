//! Which runs are on screen, and how far does their shared clock have to go?
//!
//! Most screens show one run. If "Compare" shows a run of 34 s beside a run of 90 s, the clock goes up to 90 s.
//! `self.place` is the open screen, which holds that clock.

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::Trace;

use super::{App, PlaceView};
use crate::keys::Context;
use crate::runs::clock;
use crate::runs::side_by_side::Runs;

/// If the next event is further away than this, the key bar suggests the key that jumps to it.
const LONG_WAIT_ABOVE: SimDuration = SimDuration::secs(3);

impl App {
    /// The runs on screen, which share one clock.
    pub fn visible_runs(&self) -> Vec<&Trace> {
        self.compared_runs().map_or_else(|| vec![self.trace()], |runs| runs.traces().collect())
    }

    /// The runs that the screen "What if" or "Compare" shows side by side.
    pub(super) fn compared_runs(&self) -> Option<&Runs> {
        match self.drawn_view() {
            // This screen lists either the faults that one message could have, or the twelve what-if questions.
            PlaceView::WhatIf => match self.message_faults() {
                Some(message_faults) => message_faults.runs.as_ref(),
                None => Some(&self.question_list()?.runs),
            },
            PlaceView::Compare => Some(&self.analysis.compare.as_ref()?.runs),
            _ => None,
        }
    }

    /// The time at which the last of the runs on screen ends.
    pub(crate) fn end_of_visible_runs(&self) -> Time {
        let end = clock::end(&self.visible_runs());
        // The run screen may show a run that the lab is still recording. `end_of_run` is then the present.
        if self.shows_run_screen() { end.max(self.end_of_run()) } else { end }
    }

    /// The time until the next event, if the clock is paused and stepping there would take several presses.
    pub(crate) fn long_wait_to_next_event(&self) -> Option<SimDuration> {
        let arrows_step_clock =
            matches!(self.active_key_context(), Context::Run | Context::Recorded | Context::WhatIf | Context::Compare);
        if !arrows_step_clock || self.player.playing {
            return None;
        }
        let wait = clock::next_event(&self.visible_runs(), self.place.clock_time)?.since(self.place.clock_time);
        (wait > LONG_WAIT_ABOVE).then_some(wait)
    }
}
