//! One generated combination of service, client, fault and lab options.

use retryscope::model::draw::{self, Stream};
use retryscope::sim::live::FaultSchedule;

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
    /// Fails its first request after writing, without storing the key.
    FailsAfterWrite,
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

#[derive(Clone, Copy, Debug)]
pub(super) struct Case {
    pub seed: u64,
    pub fault: &'static str,
    pub schedule: FaultSchedule,
    pub count: Option<&'static str>,
    pub key_option: Option<&'static str>,

    pub defect: Defect,
    pub worker: Worker,
    pub receipt: Receipt,
    pub replay_header: &'static str,
    pub response_coding: &'static str,

    pub protocol: Protocol,
    pub request_coding: &'static str,
    pub key_policy: KeyPolicy,
    pub key_placement: KeyPlacement,
    pub tasks: usize,
    pub attempts: u32,
    /// If set, each task is another user's, with the same payload. The user's number completes this header.
    pub user_header: Option<&'static str>,
    /// A field that changes with each attempt.
    pub changing_field: Option<&'static str>,
    /// The first order number, which also appears in responses. It may need 64 bits.
    pub base_number: u64,
    pub is_concurrent: bool,
}

struct Random {
    seed: u64,
    draws: u64,
}

impl Random {
    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        self.draws += 1;
        let index = draw::bits(self.seed, Stream::CallFault, self.draws) % choices.len() as u64;
        choices[usize::try_from(index).expect("an index")]
    }
}

const DEFECTS: [Defect; 6] = [
    Defect::IgnoresKeys,
    Defect::NoLock,
    Defect::GlobalKeys,
    Defect::ErrorUnder200,
    Defect::FailsAfterWrite,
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
        let mut random = Random { seed, draws: 0 };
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
        Self {
            seed,
            fault,
            schedule: if is_scripted { FaultSchedule::AsPlanned } else { schedule },
            count,
            key_option: random.pick(&[None, Some("order")]),
            defect,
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
            user_header: random.pick(&[None, None, None, Some("Authorization: Bearer u"), Some("Cookie: sessionid=u")]),
            changing_field: random.pick(&[None, None, Some("timestamp"), Some("note"), Some("wording")]),
            base_number: random.pick(&[1, 1_735_126_000_123_456_789]),
            is_concurrent: !is_scripted && random.pick(&[true, false, false]),
        }
    }
}
