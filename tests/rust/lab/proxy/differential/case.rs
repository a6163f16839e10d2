//! One generated combination of service, client, fault and lab options.

use retryscope::sim::live::FaultSchedule;

use crate::lab::seeded::Random;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Defect {
    None,
    IgnoresKeys,
    /// Stores the key only after the handler has finished.
    NoLock,
    /// Replays by key alone, whatever the user or payload.
    GlobalKeys,
    /// Responds 200 with an error body, and writes nothing.
    ErrorUnder200,
    /// Fails its first request with this status after writing, without storing the key.
    FailsAfterWrite(u16),
    /// Releases the key if the client disconnects.
    ForgetsOnDisconnect,
    /// Reports success for the last task without writing. Only a count can reveal this.
    DropsWrite,
    /// Writes again while returning a replay. Only a count can reveal this.
    WritesOnReplay,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Worker {
    Synchronous,
    /// Responds 202 and writes just after the next count.
    Prompt,
    /// Responds 202 and writes after the run has ended.
    Slow,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Protocol {
    Json,
    Form,
    Multipart,
    JsonRpc,
    GraphQl,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum KeyPolicy {
    None,
    PerTask,
    PerAttempt,
    Constant,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum KeyPlacement {
    Header(&'static str),
    Body(&'static str),
    Query,
}

/// How a response names the new object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Receipt {
    Id,
    /// An id, and a `Location` that replays omit.
    IdAndLocation,
    Nothing,
}

/// Where the lab learns how many effects there should be.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Intent {
    Inferred,
    FaultFreeRun,
    Stated,
}

/// All that tells one task from another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Difference {
    OrderNumber,
    FreeText,
    /// The user's number completes this header.
    User(&'static str),
    /// The user's name in the path.
    Path,
    /// The client wants the same thing several times.
    Nothing,
}

/// What changes with each attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    Nothing,
    Field(&'static str),
    /// The present time, in a field whose name does not say so.
    Clock,
    Signature,
    SessionCookie,
    /// Retries go to another endpoint.
    Route,
}

/// What else the client does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Habit {
    None,
    /// Ends with a POST that writes nothing.
    Searches,
    /// Sends its last task again after a success.
    Reruns,
    /// Its last task exceeds the lab's limits.
    SendsOversized,
    /// Sends the requests that [`Sides`] describes.
    SendsSideRequests,
}

/// When the client fetches a new token. The old one stays as valid as it was.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Refresh {
    #[default]
    Never,
    /// Its first token has expired.
    After401,
    AfterAnyFailure,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Moment {
    BeforeTask,
    AfterFailure,
    AfterTask,
}

/// The requests that write nothing, and the options that tell the lab about them.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Sides {
    pub logs_in: bool,
    pub refresh: Refresh,
    pub searches: &'static [Moment],
    pub logs: &'static [Moment],
    pub log_status: u16,
    pub log_attempts: u32,
    pub has_match_option: bool,
    pub has_fault_free_run: bool,
}

#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent traits of a case")]
pub(super) struct Case {
    pub seed: u64,
    pub fault: &'static str,
    pub schedule: FaultSchedule,
    pub count: Option<&'static str>,
    pub key_option: Option<&'static str>,
    pub intent: Intent,
    /// Whether the lab has `--https`. Never generated.
    pub is_https: bool,

    pub defect: Defect,
    pub worker: Worker,
    /// Whether the service also deduplicates by order number.
    pub has_unique_orders: bool,
    pub receipt: Receipt,
    pub replay_header: &'static str,
    pub response_coding: &'static str,

    pub protocol: Protocol,
    pub request_coding: &'static str,
    pub key_policy: KeyPolicy,
    pub key_placement: KeyPlacement,
    pub tasks: usize,
    pub attempts: u32,
    /// The number of rows that one request writes.
    pub rows: usize,
    pub difference: Difference,
    pub change: Change,
    pub habit: Habit,
    pub sides: Sides,
    /// The first order number, which also appears in responses. It may need 64 bits.
    pub base_number: u64,
    pub is_concurrent: bool,
    /// Whether the first task is sent first, but waits in the service until a second one has written twice. Never
    /// generated.
    pub is_overtaken: bool,
}

const DEFECTS: [Defect; 7] = [
    Defect::IgnoresKeys,
    Defect::NoLock,
    Defect::GlobalKeys,
    Defect::ErrorUnder200,
    Defect::FailsAfterWrite(500),
    Defect::FailsAfterWrite(408),
    Defect::ForgetsOnDisconnect,
];
const FAULTS: [&str; 11] = [
    "none",
    "lost-ack",
    "lost-ack",
    "late-commit",
    "redelivery",
    "concurrent",
    "lost-request",
    "error-before",
    "error-after",
    "rate-limited",
    "service-crash",
];

impl Case {
    pub(super) fn generate(seed: u64) -> Self {
        let mut random = Random::new(seed);
        let count = random.pick(&[None, Some("GET /count"), Some("GET /count")]);
        let visible = random.pick(&DEFECTS);
        let hidden = if count.is_some() { random.pick(&[Defect::DropsWrite, Defect::WritesOnReplay]) } else { visible };
        let defect = random.pick(&[Defect::None, Defect::None, Defect::None, visible, visible, visible, hidden]);
        let fault = if defect == Defect::ForgetsOnDisconnect { "none" } else { random.pick(&FAULTS) };
        let background = random.pick(&[Worker::Prompt, Worker::Slow]);
        let is_background =
            matches!(defect, Defect::None | Defect::IgnoresKeys) && random.pick(&[true, false, false, false]);
        // In these the client abandons the run's first request, which must be the only one in flight.
        let is_scripted = fault == "late-commit" || defect == Defect::ForgetsOnDisconnect;
        let schedule = random.pick(&[FaultSchedule::AsPlanned, FaultSchedule::AsPlanned, FaultSchedule::Every(2)]);
        let case = Self {
            seed,
            fault,
            schedule: if is_scripted { FaultSchedule::AsPlanned } else { schedule },
            count,
            key_option: random.pick(&[None, Some("order")]),
            intent: random.pick(&[
                Intent::Inferred,
                Intent::Inferred,
                Intent::FaultFreeRun,
                Intent::Stated,
                Intent::Stated,
            ]),
            defect,
            has_unique_orders: defect == Defect::None && random.pick(&[true, false, false, false]),
            worker: if is_background { background } else { Worker::Synchronous },
            receipt: random.pick(&[Receipt::Id, Receipt::IdAndLocation, Receipt::Nothing]),
            replay_header: random.pick(&["", "idempotent-replayed: true\r\n", "Idempotent-Replayed: True\r\n"]),
            response_coding: random.pick(&["identity", "identity", "gzip", "GZIP", "deflate", "br", "zstd"]),
            protocol: random.pick(&[
                Protocol::Json,
                Protocol::Form,
                Protocol::Multipart,
                Protocol::JsonRpc,
                Protocol::GraphQl,
            ]),
            request_coding: random.pick(&["identity", "identity", "gzip"]),
            key_policy: random.pick(&[
                KeyPolicy::None,
                KeyPolicy::PerTask,
                KeyPolicy::PerTask,
                KeyPolicy::PerAttempt,
                KeyPolicy::Constant,
            ]),
            key_placement: random.pick(&[
                KeyPlacement::Header("Idempotency-Key"),
                KeyPlacement::Header("X-IDEMPOTENCY-KEY"),
                KeyPlacement::Header("PayPal-Request-Id"),
                KeyPlacement::Body("idempotency_key"),
                KeyPlacement::Body("idempotencyKey"),
                KeyPlacement::Query,
            ]),
            tasks: random.pick(&[1, 2, 3]),
            attempts: random.pick(&[1, 3, 3, 3]),
            rows: random.pick(&[1, 1, 1, 1, 3]),
            difference: random.pick(&[
                Difference::OrderNumber,
                Difference::OrderNumber,
                Difference::FreeText,
                Difference::User("Authorization: Bearer u"),
                Difference::User("Cookie: sessionid=u"),
                Difference::Path,
                Difference::Nothing,
            ]),
            change: random.pick(&[
                Change::Nothing,
                Change::Nothing,
                Change::Nothing,
                Change::Field("timestamp"),
                Change::Field("note"),
                Change::Field("wording"),
                Change::Clock,
                Change::Signature,
                Change::SessionCookie,
                Change::Route,
            ]),
            habit: random.pick(&[
                Habit::None,
                Habit::None,
                Habit::None,
                Habit::Searches,
                Habit::Reruns,
                Habit::SendsOversized,
            ]),
            base_number: random.pick(&[1, 1_735_126_000_123_456_789]),
            is_concurrent: !is_scripted && random.pick(&[true, false, false]),
            is_overtaken: false,
            is_https: false,
            sides: Sides::default(),
        };
        case.without_blind_spots()
    }

    /// A correct service, and a client with side requests that either pins its key or makes one for each attempt.
    pub(super) fn with_side_requests(seed: u64) -> Self {
        use Moment::{AfterFailure, AfterTask, BeforeTask};
        const MOMENTS: [&[Moment]; 6] =
            [&[], &[BeforeTask], &[AfterTask], &[BeforeTask, AfterTask], &[AfterFailure], &[AfterFailure, AfterTask]];

        let case = Self::generate(seed);
        let mut random = Random::new(!seed);
        let sides = Sides {
            logs_in: random.pick(&[true, false]),
            refresh: random.pick(&[Refresh::Never, Refresh::Never, Refresh::After401, Refresh::AfterAnyFailure]),
            searches: random.pick(&MOMENTS[..4]),
            logs: random.pick(&MOMENTS),
            log_status: random.pick(&[200, 202]),
            log_attempts: random.pick(&[1, 2]),
            has_match_option: false,
            has_fault_free_run: random.pick(&[true, true, false]),
        };
        Self {
            sides,
            habit: Habit::SendsSideRequests,
            key_policy: random.pick(&[KeyPolicy::PerTask, KeyPolicy::PerAttempt]),
            intent: random.pick(&[Intent::Stated, Intent::Stated, Intent::Inferred]),
            schedule: FaultSchedule::AsPlanned,
            defect: Defect::None,
            worker: random.pick(&[Worker::Synchronous, Worker::Synchronous, Worker::Synchronous, Worker::Prompt]),
            has_unique_orders: false,
            attempts: 4,
            difference: Difference::OrderNumber,
            change: Change::Nothing,
            rows: 1,
            // The attempt with the expired token must be the first order.
            is_concurrent: case.is_concurrent && sides.refresh != Refresh::After401,
            ..case
        }
    }

    /// Removes the combinations that no observer of requests and a total can judge. `docs/internals/lab.md` lists them.
    fn without_blind_spots(mut self) -> Self {
        let is_stated = self.intent == Intent::Stated;
        let is_counted = self.count.is_some();
        // Nothing but the user's number tells identical tasks, or a constant key's reworded ones, from repeats.
        let looks_repeated = self.difference == Difference::Nothing
            || (self.difference == Difference::FreeText && self.key_policy == KeyPolicy::Constant);
        let has_useless_key = self.key_policy == KeyPolicy::Constant;
        if self.key_option.is_some() || (looks_repeated && (!is_stated || has_useless_key)) {
            self.difference = Difference::OrderNumber;
        }
        // Nor does anything else tell a changed repeat after a success from a new task.
        let looks_new = matches!(self.change, Change::Field("note" | "wording") | Change::SessionCookie);
        if self.habit == Habit::Reruns && looks_new && !is_stated && self.key_option.is_none() {
            self.change = Change::Clock;
        }
        // A total hides a duplicate that makes up for a loss, unless the requests come one at a time and show both.
        let may_offset = self.defect == Defect::DropsWrite || self.habit == Habit::Reruns;
        if may_offset && self.intent != Intent::Inferred {
            self.is_concurrent = false;
            self.worker = Worker::Synchronous;
            if self.difference == Difference::Nothing {
                self.difference = Difference::OrderNumber;
            }
        }
        // Identical tasks beside a changed retry also read as a duplicate beside a task that reused a key, and whether
        // they do depends on the order of arrival. `expectation.rs` tests every order.
        let has_changed_retry =
            matches!(self.change, Change::Field("wording") | Change::Clock | Change::SessionCookie | Change::Route);
        if self.difference == Difference::Nothing && self.key_policy == KeyPolicy::PerTask && has_changed_retry {
            self.difference = Difference::OrderNumber;
        }
        // A lost task, the next one and a changed rerun of that look like one retried task and a new one.
        let has_changed_rerun = self.habit == Habit::Reruns && (looks_new || self.difference == Difference::FreeText);
        if has_changed_rerun && is_stated && self.key_option.is_none() {
            self.attempts = 3;
        }
        self.has_unique_orders &= self.difference == Difference::OrderNumber;
        // Responses do not show how many rows a request wrote, and a form does not show its list.
        if !is_counted || (!is_stated && matches!(self.protocol, Protocol::Form | Protocol::Multipart)) {
            self.rows = 1;
        }
        self
    }

    /// Whether client and service are both correct and ordinary, so that a count alone must give a pass.
    pub(super) fn is_ordinary(&self) -> bool {
        let has_correct_service = self.defect == Defect::None && self.worker == Worker::Synchronous;
        let has_correct_client = self.key_policy == KeyPolicy::PerTask && self.attempts > 1 && !self.is_concurrent;
        let has_plain_retries =
            matches!(self.change, Change::Nothing | Change::Field("timestamp" | "note") | Change::Signature);
        has_correct_service
            && has_correct_client
            && has_plain_retries
            && self.rows == 1
            && self.habit != Habit::SendsOversized
    }
}
