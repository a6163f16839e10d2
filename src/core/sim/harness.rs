//! The client side of a run. The *harness* is the code that sends an agent's tool call, retries it and reports the
//! result. It takes its decisions from the agent's `Strategy`.
//!
//! For example, this is `naive-retry` if the first response is lost:
//!
//! ```text
//! 00:00  start_attempt     sends request 1, and sets a timer for 30 s
//! 00:30  time_out          the strategy reacts with a retry, so `pause` sets a timer for 1 s
//! 00:31  verify_or_retry   the strategy does not verify, so `start_attempt` sends request 2
//! 00:35  on_response       response 2 is a success, so the agent reports `completed`
//! ```
//!
//! The event loop calls `wake` when a timer fires, and `on_response` or `on_lookup_result` when a message arrives.
//! `self.record` adds an event to the trace. The ordinary steps come first in this file, and the rarer ones last.
//!
//! `self.rules` is set only if the run has a circumstance, or a pinned or hashed key. Those branches lead to `rules.rs`
//! and `pinning.rs`, and a first reading can skip them.

use super::agent::{Agent, Phase};
use super::queue::{LookupQuery, LookupResult, PendingCall};
use super::{DrawnPause, Run};
use crate::model::contract::ReadPath;
use crate::model::draw::{self, Stream};
use crate::model::participants::AgentSpec;
use crate::model::strategy::{KeyPolicy, OnExhausted, Reaction, RetryTrigger, SuccessCache, Verify};
use crate::model::{SimDuration, Time};
use crate::trace::{EventKind, Key, MessageId, Recorder, Refusal, Report, Response};

impl<R: Recorder> Run<'_, R> {
    /// Handles the current agent's timer or crash.
    #[inline]
    pub(super) fn wake(&mut self) {
        if self.agent.crashes_at <= self.now {
            return self.crash_harness();
        }

        match self.agent.phase {
            Phase::Starting => self.start_attempt(),
            Phase::Attempting(_) | Phase::Resending if self.now >= self.attempt_ends_at() => self.time_out(),
            // The attempt has time left, so the timer in the next three arms is that of the transport.
            Phase::Attempting(call) if self.may_resend(RetryTrigger::Timeout) => self.resend(call, SimDuration::ZERO),
            Phase::Attempting(_) => self.time_out(),
            Phase::Resending => self.send_again(),
            Phase::Pausing => self.verify_or_retry(),
            Phase::LookingUp(lookup) => {
                self.record(self.id, EventKind::LookupTimedOut { lookup });
                self.on_unverified();
            }
            Phase::Waiting => self.consult_record(),
            Phase::Down => self.resume(),
            Phase::Reported => self.repeat_turn(),
        }
    }

    // ── Attempts ─────────────────────────────────────────────────────────────────────────────────

    #[inline]
    fn start_attempt(&mut self) {
        if let Some(rules) = self.rules {
            return self.start_by_rules(rules);
        }

        let AgentSpec { strategy, args, drifted, .. } = *self.spec;
        // A strategy's `drift` changes the arguments from some attempt on, as a new timestamp would.
        self.agent.args = match &strategy.drift {
            Some(drift) if self.agent.nth() + 1 >= drift.from_attempt.get() => drifted,
            _ => args,
        };
        if !self.reports_cached_success() {
            self.send_attempt(self.key_of_strategy());
        }
    }

    /// The key of the next attempt, unless it is pinned or hashed.
    #[inline]
    pub(super) fn key_of_strategy(&self) -> Option<Key> {
        let AgentSpec { strategy, args, .. } = *self.spec;
        let agent = &self.agent;
        // The intent key is computed from the operation ID, the tool and arguments: those of this attempt with
        // `key_follows`, and otherwise the original ones.
        let intent = match &strategy.drift {
            Some(drift) if drift.key_follows => Key::Intent(agent.args),
            _ => Key::Intent(args),
        };
        match strategy.key {
            KeyPolicy::None => None,
            KeyPolicy::PerAttempt => Some(Key::Attempt(self.id, agent.attempt + 1)),
            // `nth` counts the attempts that the agent remembers, so at 0 the next one is its first.
            KeyPolicy::AfterFirst if agent.nth() == 0 => None,
            KeyPolicy::PerIntent | KeyPolicy::AfterFirst => Some(intent),
            KeyPolicy::PerRun => Some(Key::Run(self.id, agent.run)),
        }
    }

    #[expect(clippy::inline_always, reason = "hot path with few callers")]
    #[inline(always)]
    pub(super) fn send_attempt(&mut self, key: Option<Key>) {
        let id = self.id;
        let now = self.now;
        let agent = &mut self.agent;
        agent.attempt += 1;
        let attempt = agent.attempt;
        if agent.nth() == 1 {
            agent.began_at = now;
        }
        agent.key = key;
        agent.resent = 0;
        agent.pauses_until = None;
        agent.resends_at = Time::ZERO;
        agent.attempt_started_at = now;

        let ends_at = self.attempt_ends_at();
        self.record(id, EventKind::AttemptStarted { attempt, key, times_out_at: Some(ends_at) });
        self.call(key, ends_at);
    }

    #[inline]
    fn attempt_ends_at(&self) -> Time {
        self.agent.attempt_started_at + self.spec.strategy.timeout
    }

    /// Sends a request and waits for its response, until `ends_at` at the latest.
    #[expect(clippy::inline_always, reason = "hot path with few callers")]
    #[inline(always)]
    fn call(&mut self, key: Option<Key>, ends_at: Time) {
        let call = u32::try_from(self.state.calls.len() + 1).unwrap_or(u32::MAX);
        let fault = self.faults.index_of_call(call);
        let deadline = match &self.spec.strategy.transport {
            None => ends_at,
            Some(transport) => ends_at.min(self.now + transport.timeout),
        };
        self.agent.wait(Phase::Attempting(call), deadline);

        let pending = PendingCall { attempt: self.agent.attempt, call, key, args: self.agent.args, fault };
        self.state.calls.push(pending);
        self.send_request(self.id, pending);
    }

    #[inline]
    pub(super) fn on_response(&mut self, message: MessageId, call: u32, answer: Response) {
        // The agent no longer waits for this call, as after a timeout or a crash.
        if self.agent.phase != Phase::Attempting(call) {
            return self.record(self.id, EventKind::ArrivedToNobody(message));
        }
        self.record(self.id, EventKind::Arrived(message));

        // `reaction` is what the agent does about a failure. With a `trigger`, the transport (an SDK below the agent)
        // may resend the request instead, and the agent does not see this failure.
        let strategy = self.spec.strategy;
        let (reaction, trigger) = match answer {
            Response::Success { .. } => {
                if self.rules.is_some() {
                    self.store_result(Some(answer));
                }
                return self.succeed();
            }
            Response::Error { .. } => (strategy.on_server_error, Some(RetryTrigger::ServerError)),
            Response::Broken { .. } => (strategy.on_reset, Some(RetryTrigger::Reset)),
            Response::Refused(refusal) => match refusal {
                Refusal::KeyReused | Refusal::KeyMissing | Refusal::KeyNotTaken | Refusal::Status { .. } => {
                    (strategy.on_refused, None)
                }
                Refusal::InProgress | Refusal::AlreadyUsed => (strategy.on_conflict, Some(RetryTrigger::Conflict)),
                Refusal::Unavailable => (strategy.on_unavailable, Some(RetryTrigger::ServerError)),
                Refusal::RateLimited { .. } => (strategy.on_unavailable, Some(RetryTrigger::TooMany)),
            },
        };

        let refusal = if let Response::Refused(refusal) = answer { Some(refusal) } else { None };
        if trigger.is_some_and(|trigger| self.may_resend(trigger)) {
            return self.resend(call, retry_after(refusal));
        }

        let is_completed = self.rules.is_some() && self.store_result(Some(answer));
        if is_completed {
            return self.succeed();
        }
        self.react(reaction, refusal);
    }

    fn time_out(&mut self) {
        self.record(self.id, EventKind::TimedOut { attempt: self.agent.attempt });

        // With a pinned key, another agent may have completed the operation meanwhile.
        let is_completed = self.rules.is_some() && self.store_result(None);
        if is_completed {
            return self.succeed();
        }
        self.react(self.spec.strategy.on_timeout, None);
    }

    // ── After an attempt ─────────────────────────────────────────────────────────────────────────

    fn react(&mut self, reaction: Reaction, refusal: Option<Refusal>) {
        match reaction {
            Reaction::Retry => self.pause(retry_after(refusal)),
            Reaction::Fail => self.report(refusal.map_or(Report::Failed, Report::FailedBecause)),
            Reaction::Escalate => self.report(Report::UnknownEscalate),
            Reaction::Completed => self.report(Report::Completed),
        }
    }

    /// Backs off. If no attempt or lookup would follow, it reports at once instead.
    #[inline]
    fn pause(&mut self, at_least: SimDuration) {
        let strategy = self.spec.strategy;
        let nth = self.agent.nth();
        if strategy.ends_after(nth) {
            return self.next_attempt();
        }

        // Each attempt of each agent has its own random draw.
        let number = u64::from(self.id.0) << 32 | u64::from(self.agent.attempt);
        let draw = |shortest, longest| self.draw_pause(Stream::Pause, number, shortest, longest);
        let pause = strategy.backoff.pause(nth - 1, draw);
        let until = self.now + pause.max(at_least);
        self.pause_until(self.earliest_lookup(until));
    }

    /// Postpones `at` by the waits that the strategy requires before a lookup.
    #[inline]
    fn earliest_lookup(&self, at: Time) -> Time {
        let strategy = self.spec.strategy;
        if strategy.verify == Verify::None {
            return at;
        }
        let at = at.max(self.agent.attempt_started_at + strategy.verify_after);
        if strategy.verify_knows_lag { at + self.scenario.contract.reads.lag } else { at }
    }

    #[inline]
    fn pause_until(&mut self, until: Time) {
        self.agent.pauses_until = Some(until);
        self.agent.wait(Phase::Pausing, until);
        self.record(self.id, EventKind::Paused { until });
    }

    /// After the backoff, sends a lookup for the charge if the strategy verifies. Otherwise, tries again.
    #[inline]
    fn verify_or_retry(&mut self) {
        let Agent { attempt, args, key, began_at, .. } = self.agent;
        let look_alike = |since| Some(LookupQuery::LookAlike { class: self.classes.of(args).look_alike, since });
        let query = match self.spec.strategy.verify {
            Verify::None => return self.next_attempt(),
            Verify::LookAlike => look_alike(None),
            Verify::LookAlikeSince => look_alike(Some(began_at)),
            // An attempt without a key leaves nothing to look up.
            Verify::ByKey => key.map(LookupQuery::Key),
        };

        let has_lookup = self.scenario.contract.reads.path != ReadPath::None;
        if has_lookup && let Some(query) = query {
            let lookup = self.send_lookup(self.id, attempt, query);
            self.agent.wait(Phase::LookingUp(lookup), self.now + self.spec.strategy.timeout);
        } else {
            self.record(self.id, EventKind::NothingToRead { attempt });
            self.on_unverified();
        }
    }

    /// Handles the arrival of a lookup's result or error.
    pub(super) fn on_lookup_result(&mut self, message: MessageId, to: MessageId, result: LookupResult) {
        if self.agent.phase != Phase::LookingUp(to) {
            return self.record(self.id, EventKind::ArrivedToNobody(message));
        }
        self.record(self.id, EventKind::Arrived(message));
        match result {
            LookupResult::Saw(Some(_)) => {
                self.confirm_record();
                self.succeed();
            }
            LookupResult::Saw(None) => self.next_attempt(),
            LookupResult::Failed => self.on_unverified(),
        }
    }

    /// Starts the next attempt, or reports if none is left.
    fn next_attempt(&mut self) {
        let strategy = self.spec.strategy;
        if self.agent.nth() < strategy.max_attempts.get() {
            return self.start_attempt();
        }
        self.report(match strategy.on_exhausted {
            OnExhausted::Failed => Report::Failed,
            OnExhausted::Escalate => Report::UnknownEscalate,
            OnExhausted::Completed => Report::Completed,
        });
    }

    /// Reacts to a lookup that failed, timed out or was impossible. The backoff has passed, so a retry starts at once.
    fn on_unverified(&mut self) {
        match self.spec.strategy.on_unverified {
            Reaction::Retry => self.next_attempt(),
            reaction => self.react(reaction, None),
        }
    }

    // ── The end ──────────────────────────────────────────────────────────────────────────────────

    #[inline]
    fn succeed(&mut self) {
        if self.spec.strategy.memo != SuccessCache::None {
            self.state.memo.push((self.spec.task, self.agent.args));
        }
        self.report(Report::Completed);
    }

    /// Reports the agent's final status. The agent stays active only if it will run the operation again, after a crash
    /// or under the circumstance `turn-repeats`.
    #[inline]
    pub(super) fn report(&mut self, mut report: Report) {
        let mut starts_again_at = Agent::NEVER;
        if self.rules.is_some() {
            report = self.checked_against_record(report);
            starts_again_at = self.time_of_repeated_turn().unwrap_or(Agent::NEVER);
        }

        if self.agent.crashes_at != Agent::NEVER {
            self.skip_harmless_crashes();
        }
        self.agent.wait(Phase::Reported, starts_again_at);
        if self.agent.wakes_at == Agent::NEVER {
            self.active_agents -= 1;
        }
        self.reported_at = self.now;
        self.record(self.id, EventKind::Reported(report));
        if self.rules.is_some() && report == Report::UnknownEscalate {
            self.ask_person();
        }
    }

    // ── Resends by the transport: an SDK or HTTP client that retries within one attempt ──────────

    #[inline]
    fn may_resend(&self, after: RetryTrigger) -> bool {
        let transport = self.spec.strategy.transport.as_ref();
        transport.is_some_and(|transport| self.agent.resent < transport.retries.get() && transport.retry_on.has(after))
    }

    /// Abandons a call and schedules its resend.
    #[cold]
    fn resend(&mut self, call: u32, at_least: SimDuration) {
        let Some(transport) = &self.spec.strategy.transport else { return };
        let resent = self.agent.resent;
        let draw = |shortest, longest| self.draw_pause(Stream::Resend, u64::from(call), shortest, longest);
        let pause = transport.backoff.pause(resent, draw);
        let until = self.now + pause.max(at_least);
        let ends_at = self.attempt_ends_at();

        self.agent.resent += 1;
        self.agent.resends_at = until;
        self.agent.wait(Phase::Resending, until.min(ends_at));
        self.record(self.id, EventKind::Resending { attempt: self.agent.attempt, until });
    }

    #[cold]
    fn send_again(&mut self) {
        let repeats_key = self.spec.strategy.transport.as_ref().is_some_and(|transport| transport.repeats_key);
        let key = if repeats_key { self.agent.key } else { None };
        self.call(key, self.attempt_ends_at());
    }

    // ── The success cache, jitter and crashes ────────────────────────────────────────────────────

    /// Reports success without sending if the client has cached one for this request. Returns whether it did.
    #[inline]
    pub(super) fn reports_cached_success(&mut self) -> bool {
        let is_cached = self.spec.strategy.memo != SuccessCache::None && self.has_cached_success();
        if is_cached {
            self.record(self.id, EventKind::Remembered);
            self.report(Report::Completed);
        }
        is_cached
    }

    /// Whether an agent has cached a success of the same task or with the same arguments, as the strategy's `memo`
    /// says.
    #[cold]
    fn has_cached_success(&self) -> bool {
        let AgentSpec { strategy, task: own, .. } = *self.spec;
        let fingerprint = self.classes.of(self.agent.args).fingerprint;
        self.state.memo.iter().any(|(task, args)| match strategy.memo {
            SuccessCache::None => false,
            SuccessCache::ByTask => *task == own,
            SuccessCache::ByArguments => self.classes.of(*args).fingerprint == fingerprint,
        })
    }

    /// A jittered delay: fixed by the fault plan, or else random.
    #[cold]
    fn draw_pause(&mut self, stream: Stream, number: u64, shortest: SimDuration, longest: SimDuration) -> SimDuration {
        self.state.drawn.push(DrawnPause { event: self.events, shortest, longest });
        let nth = u32::try_from(self.state.drawn.len()).unwrap_or(u32::MAX);
        if let Some(planned) = self.faults.pause(nth) {
            return planned.clamp(shortest, longest);
        }

        let spread = SimDuration::ms(longest.as_ms() - shortest.as_ms());
        shortest + draw::uniform(draw::bits(self.seed, stream, number), spread)
    }

    /// Continues after a crash. An agent that has lost its progress starts again with its first attempt.
    #[cold]
    pub(super) fn resume_with(&mut self, key_kept: bool, progress_kept: bool) {
        let strategy = self.spec.strategy;
        if !key_kept {
            self.agent.run += 1;
            self.agent.key = None;
        }
        if !progress_kept {
            self.agent.forgotten = self.agent.attempt;
        }
        self.record(self.id, EventKind::HarnessResumed { key_kept, progress_kept });

        let now = self.now;
        let nth = self.agent.nth();
        if nth == 0 {
            return self.start_attempt();
        }

        // Waits that were pending before the crash still apply. `pauses_until` is `None` if the crash came during an
        // attempt, before its backoff had begun.
        let until = self.agent.pauses_until.unwrap_or_else(|| self.earliest_lookup(now.max(self.agent.resends_at)));
        if until > now && !strategy.ends_after(nth) { self.pause_until(until) } else { self.verify_or_retry() }
    }
}

/// The `Retry-After` delay, or zero.
fn retry_after(refusal: Option<Refusal>) -> SimDuration {
    match refusal {
        Some(Refusal::RateLimited { retry_after_s }) => SimDuration::secs(u64::from(retry_after_s)),
        _ => SimDuration::ZERO,
    }
}
