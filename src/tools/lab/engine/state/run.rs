//! What the lab remembers about one run, besides its trace and its ledger. Each run starts with the default values.
//!
//! Calls are identified by their numbers, which count from 1.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::time::Instant;

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::{MessageId, Refusal};
use tokio::sync::oneshot;

use super::waiter::Waiter;
use crate::evidence::Fingerprint;
use crate::lab::engine::aim::FaultAim;
use crate::lab::engine::attempts::RecentAttempts;
use crate::lab::engine::diagnostics::Diagnostics;
use crate::lab::engine::key::KeyPlaces;
use crate::lab::engine::masking::Secrets;
use crate::lab::engine::route::Route;
use crate::lab::engine::unmatched::UnmatchedRequests;
use crate::lab::engine::upstream::StartedDelivery;
use crate::lab::engine::{Baseline, CertificateDistrust, Dispatch, InvalidRequests, LookupResponse};

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(in crate::lab::engine) struct RunState {
    // The start and the end.
    pub(super) started: Option<Instant>,
    pub started_unix_s: u64,
    /// Whether the run is ending, and refuses new calls.
    pub is_closed: bool,
    /// The arrival time of the delayed request that the end of the run is waiting for.
    pub awaited_arrival: Option<Time>,

    // For passing requests and responses along.
    /// The clients that wait for a response, by call.
    pub(super) waiters: BTreeMap<u32, Waiter>,
    /// The clients that wait for the result of a lookup, which searches the mock's charges.
    pub lookup_responders: BTreeMap<MessageId, oneshot::Sender<LookupResponse>>,
    /// For each call, the function that sends it to the real service. The function runs whenever the simulator
    /// delivers a copy of the call, which the `Dispatch` identifies.
    pub forwarders: BTreeMap<u32, Box<dyn Fn(Dispatch) + Send>>,
    /// The requests that were sent to the real service, in the order in which the ledger numbers them.
    pub deliveries: Vec<StartedDelivery>,
    /// Steers the fault past requests that write nothing, such as a login.
    pub fault_aim: FaultAim,
    /// Masks passwords and other secrets before a call enters the simulator and its trace.
    pub(super) secrets: Secrets,

    // For judging whether the fault tested anything.
    /// What the same client did without a fault, if that is known.
    pub earlier_baseline: Option<Baseline>,
    /// Whether the lab has started the client's command, and so could also run it without a fault.
    pub has_started_client: bool,
    /// Whether this run should have a write, because the client's command sent one in an earlier run.
    pub expects_earlier_writes_again: bool,
    /// The kinds of request, such as `POST /login`, that were taken for writes although `--match` did not name them.
    pub request_kinds_taken_for_writes: HashSet<Fingerprint>,
    /// How long the client waited for each delayed call whose response it received.
    pub waits_for_delayed_responses: BTreeMap<u32, SimDuration>,
    /// Whether every delayed request had reached the service when the client reported its final status.
    pub had_all_requests_arrived_at_report: bool,
    /// The requests that the lab itself rejected, for example as malformed.
    pub invalid_requests: InvalidRequests,
    /// The requests that passed through without a fault, because they were not selected as writes.
    pub unmatched_requests: UnmatchedRequests,
    /// The strongest sign that a client did not trust the lab's certificate.
    pub certificate_distrust: Option<CertificateDistrust>,

    // For explaining the result in the report.
    /// The recent HTTP requests, with which each retry is compared.
    pub http_requests: RecentAttempts,
    /// The route by which charges reached the mock payment API, under the index of each call that changed it.
    pub mock_routes: BTreeMap<usize, Route>,
    /// Whether the report "failed" comes only from the client's exit status.
    pub has_failed_by_exit_status: bool,
    /// Whether the client has called an MCP tool.
    pub has_tool_call: bool,
    /// The headers and fields in which the client sent its idempotency keys.
    pub key_places: KeyPlaces,
    /// The latest refusal of a key by the mock's contract.
    pub key_refusal: Option<Refusal>,
    /// A hash of each PUT with a query, such as `PUT /files/a?append=1`, by call. Unlike other PUTs, such a call has a
    /// second effect if it is repeated, and the report has to explain that.
    pub puts_with_query: BTreeMap<u32, Fingerprint>,
    /// The calls whose client stopped waiting before a response.
    pub abandoned_calls: BTreeSet<u32>,
    /// The latest call whose client gave up before the scenario's latency allowed any response.
    pub call_abandoned_before_response_was_due: Option<u32>,
    /// The latest call that was answered with an error.
    pub last_error_call: Option<u32>,
    /// The latest call that a real service refused for its content.
    pub last_invalid_call: Option<u32>,
    pub diagnostics: Diagnostics,
}
