//! A run that was seen and not simulated: what its keys do, and how one that still goes on is followed.

use std::sync::Arc;

use super::{App, Screen, StatusMessage};
use crate::model::by_name::Preset;
use crate::model::{Fault, FaultPlan, Span, Time};
use crate::tui::choice::{StepDirection, wrapping_step};
use crate::tui::keys::Action;
use crate::tui::live::{Feed, Live};

/// How finely the clock of a live run is shown, in milliseconds.
const CLOCK_MS: u64 = 100;

/// How long it is told at least which fault strikes the next call, though something else happens.
const ARMED_TOLD: Span = Span::secs(2);

impl App {
    /// Follows a run that goes on. The open one is its beginning.
    pub fn go_live(&mut self, feed: Box<dyn Feed>) {
        // A number that no run has, so that the first is taken up whole.
        self.live = Some(Live { feed, run: u32::MAX, now: Time::ZERO, follows: true, armed: None });
        self.follow();
    }

    /// Whether the open run was seen and not simulated.
    pub const fn is_observed(&self) -> bool {
        self.grid.shows_seen
    }

    /// What a live run in which nothing has happened yet waits for.
    pub fn live_awaits(&self) -> Option<&'static str> {
        let live = self.live.as_ref().filter(|live| live.follows && self.trace().event_count() == 0)?;
        Some(if live.feed.runs_client() {
            "The client runs, and has not called yet; f strikes its first call with a fault."
        } else {
            "The lab waits for the first call; f strikes it with a fault."
        })
    }

    pub fn end_of_run(&self) -> Time {
        self.trace().end().max(self.live.as_ref().map_or(Time::ZERO, |live| live.now))
    }

    pub(super) fn follow(&mut self) {
        let (Some(live), Some(seen)) = (&mut self.live, &mut self.grid.seen) else { return };
        let trace = Arc::make_mut(seen);
        let before = trace.event_count();
        let of = live.run;
        let now = live.feed.catch_up(trace, &mut live.run);
        let is_fresh = live.run != of;
        if is_fresh {
            // What was asked is about a run that is gone.
            self.screen = Screen::Run;
            live.armed = live.armed.map(|(fault, _)| (fault, Time::ZERO));
        }
        if trace.event_count() > before && live.armed.is_none_or(|(_, at)| now >= at + ARMED_TOLD) {
            self.told.take_if(|told| matches!(told, StatusMessage::News(_)));
        }
        live.now = Time::from_ms(now.as_ms() / CLOCK_MS * CLOCK_MS).max(trace.end());
        if is_fresh || live.follows {
            self.at = live.now;
        }
    }

    pub(super) fn back_to_observed(&mut self) {
        self.player.pause();
        self.grid.shows_seen = self.grid.seen.is_some();
        self.set_clock(self.at);
    }

    /// Does what a key asks for of a run that was seen. Whether there is no more to it.
    pub(super) fn act_on_observed(&mut self, action: Action) -> bool {
        if self.screen == Screen::Run && action == Action::ContractOwn && self.grid.seen.is_some() {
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
            Action::Fault(way) => self.arm(way),
            Action::Fresh => {
                live.feed.begin_anew();
                live.follows = true;
                self.follow();
            }
            // What moves the clock holds it there.
            Action::Tick(_) | Action::Event(_) | Action::Start | Action::Open => {
                live.follows = false;
                return false;
            }
            _ => return false,
        }
        true
    }

    fn arm(&mut self, way: StepDirection) {
        let Some(live) = &mut self.live else { return };
        // A plan that speaks of no call has nothing to strike the next one with.
        let strikes = |fault: &Fault| !fault.plan.calls.is_empty() || fault.plan == FaultPlan::default();
        let faults: Vec<Fault> = Fault::all().into_iter().filter(strikes).collect();
        let next = wrapping_step(live.armed.map_or(0, |(armed, _)| armed), faults.len(), way);
        live.armed = Some((next, live.now));
        let fault = &faults[next];
        live.feed.arm(fault);
        let again = if live.feed.runs_client() { " r runs the client again." } else { "" };
        self.notify(&format!("The next call is struck by {}: {}.{again}", fault.name, fault.plan.describe()));
    }
}
