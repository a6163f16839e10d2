//! Runs the clock to the next instant at which the player has a choice.
//!
//! Such a *stop* comes halfway along a message, at a timer, or just before the model repeats its call.

use super::{Game, Stop};
use crate::challenge::Kind;
use crate::challenge::rules::Goal;
use crate::model::Time;
use crate::model::spec::HasSpec as _;
use crate::sim::TooManyEvents;
use crate::trace::event::any_event;
use crate::trace::steps::{self, StepKind};
use crate::trace::{Event, EventKind, Message};

impl Game {
    /// Moves on to the next stop that offers more than one move, or to the end of the game.
    pub(super) fn advance(&mut self) -> Result<(), TooManyEvents> {
        loop {
            let next = self.next_stop();
            if let Some(won_at) = self.won_at()
                && next.is_none_or(|(next_at, _)| won_at <= next_at)
            {
                self.now = self.now.max(won_at);
                return self.finish();
            }
            let Some((at, stop)) = next else { return self.run_out() };

            self.now = self.now.max(at);
            self.stop = stop;
            if let Stop::Message(id) = stop
                && !self.is_awaited(self.trace.message(id))
            {
                // The agent no longer waits for this response, so deliver it without asking. Stop here only to let the
                // player release a held message, unless the next message stops at this instant anyway.
                self.proceed();
                let is_next_due = self.next_message().is_some_and(|(at, _)| at <= self.now);
                if is_next_due || self.held().next().is_none() {
                    continue;
                }
                self.stop = Stop::Timer;
            }
            if self.moves().len() > 1 {
                return Ok(());
            }
            self.proceed();
        }
    }

    /// After the last event, only a held request or lookup can still change anything.
    fn run_out(&mut self) -> Result<(), TooManyEvents> {
        let last = self.trace.events().iter().rfind(|event| !matches!(event.what, EventKind::Ended { .. }));
        self.now = self.now.max(last.map_or(Time::ZERO, |event| event.at));
        if self.held().any(Message::is_outbound) {
            self.stop = Stop::Idle;
            return Ok(());
        }
        self.finish()
    }

    /// Delivers everything that is left, so that the verdict is that of a complete run.
    fn finish(&mut self) -> Result<(), TooManyEvents> {
        self.release_all();
        self.simulate()?;
        self.now = self.trace.end();
        self.stop = Stop::End;
        Ok(())
    }

    /// The time of the first duplicate, if that is a goal.
    fn won_at(&self) -> Option<Time> {
        let is_break = self.challenge.challenge().kind == Kind::Break;
        if !is_break || self.challenge.rules().goal == Some(Goal::FalseSuccess) {
            return None;
        }
        self.trace.ledger().iter().find(|charge| charge.nth > 1).map(|duplicate| duplicate.at)
    }

    /// At one instant, a message comes before a timer, and that before a call.
    fn next_stop(&self) -> Option<(Time, Stop)> {
        let timer = self.timers().chain(self.target_releases()).filter(|at| *at > self.now).min();
        let stops = [self.next_message(), timer.map(|at| (at, Stop::Timer)), self.second_call()];
        stops.into_iter().flatten().min_by_key(|(at, _)| *at)
    }

    fn next_message(&self) -> Option<(Time, Stop)> {
        // Skip a message that a circumstance has already lost, because the player has no choice about it.
        let message = self.trace.messages().find(|one| !self.is_decided(one) && one.arrives_at().is_some())?;
        Some((message.sent_at + self.first_half(), Stop::Message(message.id)))
    }

    /// The stop just before an operation is called for the second time, if the player can still reword that call.
    fn second_call(&self) -> Option<(Time, Stop)> {
        if !self.may_reword() {
            return None;
        }
        let mut called = Vec::new();
        for step in steps::all(&self.trace).iter().filter(|step| matches!(step.what, StepKind::Called(_))) {
            let task = self.trace.task_id_of(step.agent);
            if called.contains(&task) {
                let at = step.at.back(self.second_half()).max(self.now);
                return if self.now < step.at { Some((at, Stop::Call(step.agent))) } else { None };
            }
            called.push(task);
        }
        None
    }

    /// The instants of all timeouts, reports and expiries, and those at which slow work starts or ends.
    pub(super) fn timers(&self) -> impl Iterator<Item = Time> {
        let is_slow = !self.trace.scenario().contract.processing.is_zero();
        let is_timer = move |event: &&Event| match event.what {
            any_event!(TimedOut | LookupTimedOut | Resending | Reported | Began) => true,
            EventKind::Committed { .. } => is_slow,
            _ => false,
        };
        // Ignore expiries in the last moments of the run: a message released then would not arrive before the end.
        let expiries = self.trace.expiries(self.trace.end().back(self.latency()));
        self.trace.events().iter().filter(is_timer).map(|event| event.at).chain(expiries.iter().map(|(at, _)| *at))
    }

    /// Extra stops for a `read` challenge, in which the player reproduces a target run. If the target delays request 1
    /// by 90 s and the player holds it, the game stops when a release gives it exactly that delay.
    fn target_releases(&self) -> impl Iterator<Item = Time> {
        let is_read = self.challenge.challenge().kind == Kind::Read;
        let target = &self.challenge.spec().plain().fault.plan;
        let hands = if is_read { self.hands.as_slice() } else { &[] };
        hands.iter().flatten().filter_map(move |slot| {
            let arrival = slot.message_in(&self.trace)?.sent_at + slot.delay_in(target, self.latency())?;
            Some(arrival.back(self.second_half()))
        })
    }

    /// Whether the receiver of a message still waits for it. The service always does.
    fn is_awaited(&self, message: &Message) -> bool {
        let Some(request) = message.answers() else { return true };
        let past = self.trace.during(Time::ZERO, self.now).iter();
        let mut since_request =
            past.skip_while(|event| !matches!(event.what, EventKind::Sent(sent) if sent.id == request));
        let has_given_up = since_request.any(|event| {
            event.agent == message.agent
                && matches!(event.what, any_event!(TimedOut | LookupTimedOut | Resending | HarnessCrashed | Reported))
        });
        !has_given_up
    }
}
