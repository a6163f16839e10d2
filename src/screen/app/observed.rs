//! The actions on an observed run, and following a live one.
//!
//! An *observed* run was recorded from a real client, and not simulated. It is *live* while the lab still adds events.
//! To *arm* a fault is to have the lab inject it into the next call.

use std::sync::Arc;

use retryscope_core::model::by_name::Preset;
use retryscope_core::model::{Fault, FaultPlan, SimDuration, Time};

use super::{App, Escape, View};
use crate::frame::input::StatusMessage;
use crate::keys::Action;
use crate::keys::step::{StepDirection, wrapping_step};
use crate::runs::live_feed::{Feed, Live};

/// The resolution of a live run's clock, in milliseconds.
const CLOCK_MS: u64 = 100;

/// How long the message about the next fault stays, even if new events arrive.
const FAULT_MESSAGE_DURATION: SimDuration = SimDuration::secs(2);

impl App {
    /// Follows a live run, which continues the open one.
    pub fn go_live(&mut self, feed: Box<dyn Feed>) {
        // No run has this number, so the first one is copied in full.
        self.live = Some(Live { feed, run: u32::MAX, now: Time::ZERO, follows: true, armed: None });
        self.follow();
    }

    /// Whether Esc leaves the run for the findings of an import.
    pub(crate) fn returns_to_findings(&self) -> bool {
        self.overlay.is_none() && !self.has_notice() && self.next_escape() == Some(Escape::BackToFindings)
    }

    /// Whether the open run was observed rather than simulated.
    pub const fn is_observed(&self) -> bool {
        self.place.grid.shows_seen
    }

    /// The caption of a live run that has no events yet.
    pub fn live_awaits(&self) -> Option<&'static str> {
        self.live.as_ref()?.awaits(self.trace())
    }

    pub fn end_of_run(&self) -> Time {
        self.trace().end().max(self.live.as_ref().map_or(Time::ZERO, |live| live.now))
    }

    /// Copies the lab's new events into the observed run, `grid.seen`. The clock moves to the present, unless the user
    /// has frozen the view of this run.
    pub(super) fn follow(&mut self) {
        let (Some(live), Some(observed)) = (&mut self.live, &mut self.place.grid.seen) else { return };

        let trace = Arc::make_mut(observed);
        let events_before = trace.event_count();
        let previous_run = live.run;
        let now = live.feed.catch_up(trace, &mut live.run);
        let is_new_run = live.run != previous_run;
        if is_new_run {
            live.armed = live.armed.map(|(fault, _)| (fault, Time::ZERO));
        }
        if trace.event_count() > events_before && live.armed.is_none_or(|(_, at)| now >= at + FAULT_MESSAGE_DURATION) {
            self.told.take_if(|message| matches!(message, StatusMessage::News(_)));
        }

        live.now = Time::from_ms(now.as_ms() / CLOCK_MS * CLOCK_MS).max(trace.end());
        let present = (is_new_run || live.follows).then_some(live.now);
        if is_new_run {
            // Any open analysis is about the previous run.
            self.unwind_to(0);
        }
        if let Some(present) = present {
            self.place.at = present;
        }
    }

    pub(super) fn back_to_observed(&mut self) {
        self.player.pause();
        self.place.grid.shows_seen = self.place.grid.seen.is_some();
        self.set_clock(self.place.at);
    }

    /// Applies an action to an observed run. Returns whether it was handled.
    pub(super) fn act_on_observed(&mut self, action: Action) -> bool {
        // The key that resets the contract also leads from a simulated run back to the observed one.
        if self.picture() == View::Run && action == Action::ResetContract && self.place.grid.seen.is_some() {
            self.back_to_observed();
            return true;
        }
        self.lesson().is_none() && self.is_observed() && self.act_live(action)
    }

    fn act_live(&mut self, action: Action) -> bool {
        let Some(live) = &mut self.live else { return false };
        match action {
            Action::Play => {
                live.follows = !live.follows;
                if live.follows {
                    self.follow();
                }
            }
            Action::End => live.follows = true,
            Action::Fault(direction) => self.arm(direction),
            Action::ResetLedger => {
                live.feed.begin_anew();
                live.follows = true;
                self.follow();
            }
            // Moving the clock stops following the run.
            Action::Tick(_) | Action::Event(_) | Action::Start | Action::Open => {
                live.follows = false;
                return false;
            }
            _ => return false,
        }
        true
    }

    fn arm(&mut self, direction: StepDirection) {
        let Some(live) = &mut self.live else { return };
        // A plan without call faults cannot be injected into the next call.
        let is_injectable = |fault: &Fault| !fault.plan.calls.is_empty() || fault.plan == FaultPlan::default();
        let faults: Vec<Fault> = Fault::all().into_iter().filter(is_injectable).collect();
        let next = wrapping_step(live.armed.map_or(0, |(armed, _)| armed), faults.len(), direction);
        live.armed = Some((next, live.now));
        let fault = &faults[next];
        live.feed.arm(fault);
        let hint = if live.feed.runs_client() { " r runs the client again." } else { "" };
        self.notify(&format!("The next call gets the fault {}: {}.{hint}", fault.name, fault.plan.describe()));
    }
}
