//! The client side of a run. The [harness](crate::model#terms) sends an agent's tool call, retries it and reports the
//! result. It takes its decisions from the agent's `Strategy`.
//!
//! For example, this is `naive-retry` if the first response is lost:
//!
//! ```text
//! 00:00  start_attempt     sends request 1, and sets a timer for 30 s
//! 00:30  time_out          the strategy reacts with a retry, so `back_off` sets a timer for 1 s
//! 00:31  verify_or_retry   the strategy does not verify, so `start_attempt` sends request 2
//! 00:35  on_response       response 2 is a success, so the agent reports `completed`
//! ```
//!
//! The event loop calls `on_timer` when a timer fires, and `on_response` or `on_lookup_result` when a message arrives.
//!
//! The transport may resend a request within one attempt. The strategy reacts only when the attempt ends.
//!
//! With a pinned key, the harness also consults the operation's record before each attempt (see `pinning.rs`), and
//! stores the result there. For any other key, the methods that update or check the record do nothing.

mod backoff;

use super::Run;
use super::agent::{Agent, Phase};
use super::queue::{LookupQuery, LookupResult, SentCall};
use crate::model::contract::ReadPath;
use crate::model::draw::Stream;
use crate::model::participants::AgentSpec;
use crate::model::strategy::{KeySource, OnExhausted, Reaction, RetryTrigger, SuccessCache, Verify};
use crate::model::{SimDuration, Time};
use crate::trace::steps::RecordState;
use crate::trace::{EventKind, Key, MessageId, Recorder, Refusal, Report, Response};

impl<R: Recorder> Run<'_, R> {
    /// Handles the current agent's timer or crash. An agent has one timer, which `enter_phase` sets, so its phase says
    /// what it was waiting for.
    #[inline]
    pub(super) fn on_timer(&mut self) {
        if self.agent.crashes_at <= self.now {
            return self.crash_harness();
        }

        match self.agent.phase {
            Phase::Starting => self.start_attempt(),
            Phase::Attempting(_) | Phase::WaitingToResend if self.now >= self.attempt_ends_at() => self.time_out(),
            // The attempt has time left, so it is the transport's shorter timeout that has expired.
            Phase::Attempting(call) if self.may_resend(RetryTrigger::Timeout) => {
                self.schedule_resend(call, SimDuration::ZERO);
            }
            // The transport may not resend, so its timeout ends the attempt.
            Phase::Attempting(_) => self.time_out(),
            Phase::WaitingToResend => self.send_again(),
            Phase::BackingOff => self.verify_or_retry(),
            Phase::LookingUp(lookup) => {
                self.log_event(self.agent_id, EventKind::LookupTimedOut { lookup });
                self.on_unverified();
            }
            Phase::WaitingForRecord => self.consult_record(),
            Phase::Down => self.resume(),
            // After a report, only the circumstance `turn-repeats` sets a timer.
            Phase::Reported => self.repeat_turn(),
        }
    }

    // ── Attempts ─────────────────────────────────────────────────────────────────────────────────

    #[inline]
    pub(super) fn start_attempt(&mut self) {
        if let Some(rules) = self.rules {
            return self.start_attempt_with_rules(rules);
        }

        let AgentSpec { strategy, args, drifted, .. } = *self.agent_spec;
        // A restart can make the agent forget its attempts. The strategy goes only by those that it remembers.
        self.agent.args = match &strategy.drift {
            Some(drift) if self.agent.remembered_attempts() + 1 >= drift.from_attempt.get() => drifted,
            _ => args,
        };
        if !self.try_report_cached_success() {
            self.send_attempt(self.key_of_strategy());
        }
    }

    /// The key of the next attempt, if the strategy has a plain key. `start_attempt_with_rules` handles
    /// pinned and hashed keys.
    #[inline]
    pub(super) fn key_of_strategy(&self) -> Option<Key> {
        let AgentSpec { strategy, args, .. } = *self.agent_spec;
        let agent = &self.agent;
        let intent = match &strategy.drift {
            Some(drift) if drift.key_follows => Key::Intent(agent.args),
            _ => Key::Intent(args),
        };
        match strategy.key {
            KeySource::None => None,
            KeySource::PerAttempt => Some(Key::Attempt(self.agent_id, agent.attempt + 1)),
            KeySource::AfterFirst if agent.remembered_attempts() == 0 => None,
            KeySource::PerIntent | KeySource::AfterFirst | KeySource::Hashed | KeySource::Pinned(_) => Some(intent),
            KeySource::PerRun => Some(Key::Run(self.agent_id, agent.key_generation)),
        }
    }

    #[expect(clippy::inline_always, reason = "hot path with few callers")]
    #[inline(always)]
    pub(super) fn send_attempt(&mut self, key: Option<Key>) {
        let id = self.agent_id;
        let now = self.now;
        let agent = &mut self.agent;
        agent.attempt += 1;
        let attempt = agent.attempt;
        if agent.remembered_attempts() == 1 {
            agent.first_attempt_at = now;
        }
        agent.key = key;
        agent.resend_count = 0;
        agent.attempt_started_at = now;
        // Forget the previous attempt's waits, so that they are not resumed after a crash.
        agent.backoff_ends_at = None;
        agent.resends_at = None;

        let ends_at = self.attempt_ends_at();
        self.log_event(id, EventKind::AttemptStarted { attempt, key, times_out_at: Some(ends_at) });
        self.start_call(key, ends_at);
    }

    #[inline]
    fn attempt_ends_at(&self) -> Time {
        self.agent.attempt_started_at + self.agent_spec.strategy.timeout
    }

    /// Sends a request and waits for its response, until `ends_at` at the latest.
    #[expect(clippy::inline_always, reason = "hot path with few callers")]
    #[inline(always)]
    fn start_call(&mut self, key: Option<Key>, ends_at: Time) {
        let call = u32::try_from(self.state.calls.len() + 1).unwrap_or(u32::MAX);
        let fault_index = self.faults.index_of_call(call);
        let deadline = match &self.agent_spec.strategy.transport {
            None => ends_at,
            Some(transport) => ends_at.min(self.now + transport.timeout),
        };
        self.agent.enter_phase(Phase::Attempting(call), deadline);

        let sent = SentCall { attempt: self.agent.attempt, call, key, args: self.agent.args, fault_index };
        self.state.calls.push(sent);
        self.send_request(self.agent_id, sent);
    }

    #[inline]
    pub(super) fn on_response(&mut self, message: MessageId, call: u32, response: Response) {
        // The agent no longer waits for this call, as after a timeout or a crash.
        if self.agent.phase != Phase::Attempting(call) {
            return self.log_event(self.agent_id, EventKind::ArrivedToNobody(message));
        }
        self.log_event(self.agent_id, EventKind::Arrived(message));

        // `reaction` is what the agent does about a failure. `trigger` is the kind of failure for the transport, and
        // is `None` for those that no transport retries.
        let strategy = self.agent_spec.strategy;
        let (reaction, trigger) = match response {
            Response::Success { .. } => {
                self.store_response_in_record(response);
                return self.succeed();
            }
            Response::Error { .. } => (strategy.on_server_error, Some(RetryTrigger::ServerError)),
            Response::Broken { .. } => (strategy.on_reset, Some(RetryTrigger::Reset)),
            Response::Refused(refusal) => match refusal {
                // `KeyReused` is a known key with other arguments.
                Refusal::KeyReused | Refusal::KeyMissing | Refusal::KeysUnsupported | Refusal::Status { .. } => {
                    (strategy.on_refused, None)
                }
                // A 409: the key's first request is still running, or is done but will not be replayed.
                Refusal::InProgress | Refusal::AlreadyUsed => (strategy.on_conflict, Some(RetryTrigger::Conflict)),
                Refusal::Unavailable => (strategy.on_unavailable, Some(RetryTrigger::ServerError)),
                Refusal::RateLimited { .. } => (strategy.on_unavailable, Some(RetryTrigger::TooMany)),
            },
        };

        let refusal = if let Response::Refused(refusal) = response { Some(refusal) } else { None };
        // If the transport resends the request, the agent never sees this failure.
        if trigger.is_some_and(|trigger| self.may_resend(trigger)) {
            return self.schedule_resend(call, retry_after(refusal));
        }

        // Agents that pin their keys share the operation's record, and another may have completed it meanwhile.
        if self.store_response_in_record(response) == Some(RecordState::Completed) {
            return self.succeed();
        }
        self.react(reaction, refusal);
    }

    fn time_out(&mut self) {
        self.log_event(self.agent_id, EventKind::TimedOut { attempt: self.agent.attempt });

        // With a pinned key, another agent may have completed the operation meanwhile.
        if self.store_timeout_in_record() == Some(RecordState::Completed) {
            return self.succeed();
        }
        self.react(self.agent_spec.strategy.on_timeout, None);
    }

    // ── After an attempt ─────────────────────────────────────────────────────────────────────────

    fn react(&mut self, reaction: Reaction, refusal: Option<Refusal>) {
        match reaction {
            Reaction::Retry => self.back_off(retry_after(refusal)),
            Reaction::Fail => self.report(refusal.map_or(Report::Failed, Report::FailedBecause)),
            Reaction::Escalate => self.report(Report::UnknownEscalate),
            Reaction::Completed => self.report(Report::Completed),
        }
    }

    /// After the backoff, sends a lookup for the charge if the strategy verifies. Otherwise, tries again.
    #[inline]
    fn verify_or_retry(&mut self) {
        let Agent { attempt, args, key, first_attempt_at, .. } = self.agent;
        let look_alike_query =
            |since| Some(LookupQuery::LookAlike { look_alike_id: self.args_classes.of(args).look_alike, since });
        let query = match self.agent_spec.strategy.verify {
            Verify::None => return self.retry_or_give_up(),
            Verify::LookAlike => look_alike_query(None),
            Verify::LookAlikeSince => look_alike_query(Some(first_attempt_at)),
            // An attempt without a key leaves nothing to look up.
            Verify::ByKey => key.map(LookupQuery::Key),
        };

        let has_lookup = self.scenario.contract.reads.path != ReadPath::None;
        if has_lookup && let Some(query) = query {
            let lookup = self.send_lookup(self.agent_id, attempt, query);
            self.agent.enter_phase(Phase::LookingUp(lookup), self.now + self.agent_spec.strategy.timeout);
        } else {
            self.log_event(self.agent_id, EventKind::LookupImpossible { attempt });
            self.on_unverified();
        }
    }

    /// Handles the arrival of a lookup's result or error.
    pub(super) fn on_lookup_result(&mut self, message: MessageId, lookup: MessageId, result: LookupResult) {
        if self.agent.phase != Phase::LookingUp(lookup) {
            return self.log_event(self.agent_id, EventKind::ArrivedToNobody(message));
        }
        self.log_event(self.agent_id, EventKind::Arrived(message));
        match result {
            LookupResult::Saw(Some(_)) => {
                self.mark_record_completed();
                self.succeed();
            }
            LookupResult::Saw(None) => self.retry_or_give_up(),
            LookupResult::Failed => self.on_unverified(),
        }
    }

    fn retry_or_give_up(&mut self) {
        if self.agent.remembered_attempts() < self.agent_spec.strategy.max_attempts.get() {
            return self.start_attempt();
        }
        self.give_up();
    }

    fn give_up(&mut self) {
        self.report(match self.agent_spec.strategy.on_exhausted {
            OnExhausted::Failed => Report::Failed,
            OnExhausted::Escalate => Report::UnknownEscalate,
            OnExhausted::Completed => Report::Completed,
        });
    }

    /// Reacts to a lookup that failed, timed out or was impossible. The backoff has passed, so a retry starts at once.
    fn on_unverified(&mut self) {
        match self.agent_spec.strategy.on_unverified {
            Reaction::Retry => self.retry_or_give_up(),
            reaction => self.react(reaction, None),
        }
    }

    // ── The end ──────────────────────────────────────────────────────────────────────────────────

    #[inline]
    fn succeed(&mut self) {
        self.cache_success_if_enabled();
        self.report(Report::Completed);
    }

    /// Reports the agent's final status. The agent stays active only if it will run the operation again, after a crash
    /// or under the circumstance `turn-repeats`.
    #[inline]
    pub(super) fn report(&mut self, report: Report) {
        // A pinned key's record can overrule "failed".
        let report = self.checked_against_record(report);
        let starts_again_at = self.time_of_repeated_turn().unwrap_or(Agent::NEVER);

        if self.agent.has_crash_ahead() {
            // A later crash is harmless if the agent will still remember that it has finished.
            self.skip_harmless_crashes();
        }
        self.agent.enter_phase(Phase::Reported, starts_again_at);
        if self.agent.is_inactive() {
            self.active_agents -= 1;
        }
        self.reported_at = self.now;
        self.log_event(self.agent_id, EventKind::Reported(report));
        if report == Report::UnknownEscalate {
            self.ask_person_if_any();
        }
    }

    // ── Resends by the transport ─────────────────────────────────────────────────────────────────

    #[inline]
    fn may_resend(&self, after: RetryTrigger) -> bool {
        let Some(transport) = &self.agent_spec.strategy.transport else { return false };
        self.agent.resend_count < transport.retries.get() && transport.retry_on.has(after)
    }

    /// Abandons a call and schedules its resend.
    ///
    /// For example, a request gets a 500. The SDK backs off, sends the request again, and gets a success. That makes
    /// two calls, but the agent sees one successful attempt.
    #[cold]
    fn schedule_resend(&mut self, call: u32, at_least: SimDuration) {
        let Some(transport) = &self.agent_spec.strategy.transport else { return };
        let resend_count = self.agent.resend_count;
        let draw = |shortest, longest| self.draw_pause(Stream::Resend, u64::from(call), shortest, longest);
        let pause = transport.backoff.pause(resend_count, draw);
        let until = self.now + pause.max(at_least);
        let ends_at = self.attempt_ends_at();

        self.agent.resend_count += 1;
        self.agent.resends_at = Some(until);
        self.agent.enter_phase(Phase::WaitingToResend, until.min(ends_at));
        self.log_event(self.agent_id, EventKind::Resending { attempt: self.agent.attempt, until });
    }

    #[cold]
    fn send_again(&mut self) {
        let repeats_key = self.agent_spec.strategy.transport.as_ref().is_some_and(|transport| transport.repeats_key);
        let key = if repeats_key { self.agent.key } else { None };
        self.start_call(key, self.attempt_ends_at());
    }

    // ── The cache of successes, which a strategy's `memo` turns on ───────────────────────────────

    #[inline]
    fn cache_success_if_enabled(&mut self) {
        if self.caches_successes() {
            self.state.cached_successes.push((self.agent_spec.task, self.agent.args));
        }
    }

    /// Reports success without sending if the client has cached one for this request. Returns whether it did.
    #[inline]
    pub(super) fn try_report_cached_success(&mut self) -> bool {
        let is_cached = self.caches_successes() && self.has_cached_success();
        if is_cached {
            self.log_event(self.agent_id, EventKind::FoundInCache);
            self.report(Report::Completed);
        }
        is_cached
    }

    /// Whether an agent has cached a success of the same task or with the same arguments, as the strategy's `memo`
    /// says.
    ///
    /// For example, a harness caches by arguments, and has charged `acme` $49.00 for `invoice-7`. If `invoice-8` has
    /// the same arguments, the harness reports "completed" for it, and sends nothing.
    #[cold]
    fn has_cached_success(&self) -> bool {
        let AgentSpec { strategy, task: own_task, .. } = *self.agent_spec;
        let fingerprint = self.args_classes.of(self.agent.args).fingerprint;
        self.state.cached_successes.iter().any(|(task, args)| match strategy.memo {
            SuccessCache::None => false,
            SuccessCache::ByTask => *task == own_task,
            SuccessCache::ByArguments => self.args_classes.of(*args).fingerprint == fingerprint,
        })
    }

    #[inline]
    fn caches_successes(&self) -> bool {
        self.agent_spec.strategy.memo != SuccessCache::None
    }
}

/// The `Retry-After` delay, or zero.
fn retry_after(refusal: Option<Refusal>) -> SimDuration {
    match refusal {
        Some(Refusal::RateLimited { retry_after_s }) => SimDuration::secs(u64::from(retry_after_s)),
        _ => SimDuration::ZERO,
    }
}
