//! The record that a pinning harness keeps of one operation.
//!
//! A retry belongs to the same [invocation](crate::sim#terms). A restarted agent or a second worker begins another
//! invocation, which finds the same record.
//!
//! For example, a first invocation saves a key (the state is `Ready`), sends it (`Sending`) and times out (`Unknown`).
//! A second invocation sends the same key again or, if the service may have forgotten it, is blocked. A person can then
//! resolve the record as `Completed` or `Failed`.
//!
//! The real implementation of these rules is the library `once`, and `tests/external/starter/test_simulator.py`
//! compares every decision with it. Tags such as S4 serve only to find the same rule in the table in `once.py`: S is
//! for the start of an invocation, F for the finish of an attempt, and R for a person's resolution.

use crate::model::{AgentId, ArgsId, SimDuration, Time};
use crate::trace::Key;
use crate::trace::steps::RecordState;

#[derive(Clone, Debug)]
pub(super) struct OperationRecord {
    pub(super) key: Key,
    pub(super) args: ArgsId,
    pub(super) state: RecordState,
    /// The send time of the first attempt that may have had an effect. The key's lifetime counts from then.
    key_first_sent_at: Time,
    /// The attempts whose result is not stored. One that a crash cut short stays here.
    pending: Vec<PendingAttempt>,
    /// Whether an attempt has had a success or an unclear result.
    has_possible_effect: bool,
    /// How often an attempt has begun or ended.
    revision: u32,
}

/// Shows whether a record has changed since a person saw it: an attempt has begun, ended or stopped being in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RecordVersion {
    key: Key,
    revision: u32,
    in_flight: usize,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct PendingAttempt {
    pub(super) agent: AgentId,
    pub(super) number: u32,
    pub(super) started_at: Time,
    pub(super) in_flight_until: Time,
}

/// What one invocation remembers across its retries.
#[derive(Clone, Copy, Debug)]
pub(super) struct Invocation {
    pub(super) started_at: Time,
    /// The key that this invocation has sent or waited for.
    pub(super) known_key: Option<Key>,
}

impl Invocation {
    pub(super) const fn starting_at(started_at: Time) -> Self {
        Self { started_at, known_key: None }
    }
}

/// The record's answer to an invocation that wants to make an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RecordDecision {
    Send,
    /// The invocation asks again at this time, or when the record changes.
    WaitUntil(Time),
    /// The record is completed or failed, so the invocation reports that and sends nothing.
    ReturnStoredResult,
    /// The service may have forgotten the key, so a resend could charge again. The invocation reports unknown.
    KeyExpired,
}

/// What an attempt has proved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AttemptResult {
    Success,
    /// It may have had an effect, as after a timeout.
    Unclear,
    /// It had no effect, and the service will not accept this request.
    Rejected,
    /// It had no effect, and the same request may work later.
    TryLater,
}

/// A person's decision about an operation with an unknown outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Resolution {
    Completed,
    Failed,
}

/// How long an invocation waits for an earlier attempt's result before it sends its own: 10 s if attempts time out
/// after 30 s.
pub const fn wait_before_resend(timeout: SimDuration) -> SimDuration {
    SimDuration::ms(timeout.as_ms() / 3)
}

/// An invocation stops waiting at least this long before its key expires, so that it can still send the key.
pub(crate) const SENDING_MARGIN: SimDuration = SimDuration::secs(1);

impl OperationRecord {
    /// A record with a new key, which has not been sent (S2).
    pub(super) const fn new(key: Key, args: ArgsId) -> Self {
        Self {
            key,
            args,
            state: RecordState::Ready,
            key_first_sent_at: Time::ZERO,
            pending: Vec::new(),
            has_possible_effect: false,
            revision: 0,
        }
    }

    /// Whether an invocation must pin a new key (S2).
    pub(super) fn needs_new_key(&self, invocation: Invocation, has_same_material_args: bool) -> bool {
        match self.state {
            // An invocation that has sent or waited for this key must report the failure, so it keeps the record. Any
            // other invocation runs the operation anew, and under this key the service might only replay its rejection.
            RecordState::Failed => invocation.known_key != Some(self.key),
            // Nothing has taken effect, so an invocation may correct the amount. But the service may refuse new
            // arguments under the old key.
            RecordState::Ready => !has_same_material_args,
            RecordState::Sending | RecordState::Unknown | RecordState::Completed => false,
        }
    }

    /// Whether an invocation may send its next attempt.
    ///
    /// | State | The key | An attempt is in flight | Decision |
    /// |---|---|---|---|
    /// | `Completed`, `Failed` | | | `ReturnStoredResult` |
    /// | `Ready` | | | `Send` |
    /// | `Sending`, `Unknown` | has expired | yes | `WaitUntil` the last such attempt times out |
    /// | `Sending`, `Unknown` | has expired | no | `KeyExpired` |
    /// | `Sending`, `Unknown` | is valid | yes | Wait for at most `wait_before_resend`, and then `Send` |
    /// | `Sending`, `Unknown` | expires too soon for that wait | yes | `Send` |
    /// | `Sending`, `Unknown` | is valid | no | `Send` |
    pub(super) fn decide(
        &self,
        invocation: Invocation,
        key_lifetime: SimDuration,
        wait_before_resend: SimDuration,
        now: Time,
    ) -> RecordDecision {
        match self.state {
            RecordState::Completed | RecordState::Failed => return RecordDecision::ReturnStoredResult, // S4
            RecordState::Ready => return RecordDecision::Send,                                         // S5
            RecordState::Sending | RecordState::Unknown => {}
        }

        let expires_at = self.key_first_sent_at + key_lifetime;
        if now >= expires_at {
            // S6: a resend could take effect again, so only an attempt in flight can still settle the outcome.
            return match self.in_flight(now).map(|attempt| attempt.in_flight_until).max() {
                Some(until) => RecordDecision::WaitUntil(until),
                None => RecordDecision::KeyExpired,
            };
        }

        // S7: give an attempt in flight some time to finish, unless the key would expire meanwhile.
        if let Some(newest_start) = self.in_flight(now).map(|attempt| attempt.started_at).max() {
            let attempt_deadline = newest_start + wait_before_resend;
            // Each new attempt postpones that deadline, so the invocation also limits its own total wait.
            let invocation_deadline = invocation.started_at + wait_before_resend;
            let until = attempt_deadline.min(invocation_deadline);
            let leaves_time_to_send = until + SENDING_MARGIN < expires_at;
            if now < until && leaves_time_to_send {
                return RecordDecision::WaitUntil(until);
            }
        }
        RecordDecision::Send // S8
    }

    /// The attempts that have no stored result, and have not timed out yet.
    fn in_flight(&self, now: Time) -> impl Iterator<Item = &PendingAttempt> {
        self.pending.iter().filter(move |attempt| now < attempt.in_flight_until)
    }

    pub(super) fn begin_attempt(&mut self, attempt: PendingAttempt) {
        if self.state == RecordState::Ready {
            self.key_first_sent_at = attempt.started_at;
        }
        self.pending.push(attempt);
        self.revision += 1;
        self.state = RecordState::Sending;
    }

    /// Stores what an attempt has proved. F4, for a result that comes after the record has failed, is not simulated.
    pub(super) fn finish_attempt(&mut self, agent: AgentId, number: u32, result: AttemptResult) {
        self.pending.retain(|attempt| (attempt.agent, attempt.number) != (agent, number));
        self.revision += 1;
        self.has_possible_effect |= matches!(result, AttemptResult::Success | AttemptResult::Unclear);
        if self.state == RecordState::Completed {
            return; // F1: no later result undoes a success.
        }

        // If attempt 1 timed out and attempt 2 is rejected, the outcome stays open: attempt 1 may have charged.
        let is_open = self.has_possible_effect || !self.pending.is_empty();
        self.state = match result {
            AttemptResult::Success => RecordState::Completed, // F2
            AttemptResult::Unclear => RecordState::Unknown,   // F3
            AttemptResult::TryLater | AttemptResult::Rejected if is_open => RecordState::Unknown, // F5
            AttemptResult::TryLater => RecordState::Ready,    // F6
            AttemptResult::Rejected => RecordState::Failed,   // F6
        };
    }

    pub(super) fn version(&self, now: Time) -> RecordVersion {
        RecordVersion { key: self.key, revision: self.revision, in_flight: self.in_flight(now).count() }
    }

    /// Applies a person's decision about the version that they saw. Returns whether it is accepted.
    ///
    /// Either decision must be about the current key. "Failed" also needs a record that is unchanged, is not completed,
    /// and awaits no result.
    pub(super) fn resolve(&mut self, resolution: Resolution, version_seen: RecordVersion, now: Time) -> bool {
        if version_seen.key != self.key {
            return false; // R1: the decision is about a key that has been replaced.
        }
        if resolution == Resolution::Completed {
            self.state = RecordState::Completed; // R2
            return true;
        }

        // R3, R4: "failed" allows a new key, so accepting it wrongly would charge twice.
        if self.state == RecordState::Completed {
            return false;
        }
        // An attempt may still succeed. Unlike `in_flight`, this includes one that times out at this very instant,
        // because its result has yet to be stored.
        if self.pending.iter().any(|attempt| now <= attempt.in_flight_until) {
            return false;
        }
        // An attempt has begun or ended since the person saw the record, and may take effect unseen by them.
        if version_seen != self.version(now) {
            return false;
        }

        // A ready record already says that nothing has taken effect, so it stays as it is.
        if self.state != RecordState::Ready {
            *self = Self { state: RecordState::Failed, ..Self::new(self.key, self.args) }; // R5
        }
        true
    }
}
