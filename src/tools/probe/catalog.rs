//! The checks with which `retryscope probe` tests a service, and the requests that each may send.
//!
//! A *copy* is a request that overlaps an identical one. To *hang up* is to abandon a request without reading its
//! response.
//!
//! A service *locks* a key while it handles a request, and tells any repeat to come back later.

use clap::ValueEnum;
use strum::{Display, VariantArray};

use super::Options;
use super::history::{OPERATION_COUNT, Percent, STEPS_PER_OPERATION_MAX};

/// Simultaneous copies in one round of the `concurrent` check.
pub(super) const COPIES_PER_ROUND: usize = 8;
pub(super) const CONCURRENT_ROUNDS: usize = 10;
/// The rounds of `second-instance`, in which the copies are split between two instances of the service.
pub(super) const SECOND_INSTANCE_ROUNDS: usize = 4;
pub(super) const REPLAY_RETRIES: usize = 3;

/// The moments at which `disconnect` hangs up and retries at once, in percent of the response time. If a response
/// takes 200 ms, 10 means a hang-up after 20 ms. The check may stop after the first two, so one is early and one late.
pub(super) const HANG_UP_PERCENTS_RETRIED_AT_ONCE: [Percent; 5] = [10, 70, 0, 40, 90];
/// `disconnect` stops trying those moments once `Retry-After` has made it wait this many times.
pub(super) const DISCONNECT_WAITS_MAX: usize = 2;
/// The moments at which `disconnect` hangs up, and retries only after the handler has ended. They are closer together
/// towards 100 %, because handlers commit near their end.
pub(super) const HANG_UP_PERCENTS_RETRIED_LATER: [Percent; 8] = [0, 20, 40, 55, 70, 80, 90, 96];
/// All hang-ups of `disconnect`: the two lists above, and one in the middle of the request body.
const DISCONNECTS: usize = HANG_UP_PERCENTS_RETRIED_AT_ONCE.len() + HANG_UP_PERCENTS_RETRIED_LATER.len() + 1;

/// After a duplicate, the probe sends bursts of copies, and then retries. They show whether the service ignores keys,
/// or each of its worker processes has its own key store.
pub(super) const DIAGNOSIS_BURSTS: usize = 2;
pub(super) const DIAGNOSIS_RETRIES: usize = 6;
/// A *staggered* trial sends a request, and then copies after 25 % and 55 % of the response time. It finds a service
/// that wrongly unlocks the key when it refuses the first copy, and so runs the second.
pub(super) const STAGGERED_START_PERCENTS: [Percent; 3] = [0, 25, 55];
pub(super) const STAGGERED_TRIALS_MAX: usize = 3;

/// How many requests the probe allows beyond those of the checks, for example to resend after a 429 or to diagnose a
/// duplicate.
pub(super) const RESERVE_REQUESTS: usize = 100;
/// The most times that a request is repeated while its key is locked.
pub(super) const LOCKED_RETRIES_MAX: usize = 6;

/// One property of a service. Displays as its id.
// `describe_requests` below says what each check sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Display, ValueEnum, VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub enum Check {
    Replay,
    Concurrent,
    Disconnect,
    ChangedBody,
    NewKey,
    VolatileHeaders,
    MissingKey,
    UserScope,
    RouteScope,
    AfterError,
    Retention,
    Restart,
    ReorderedJson,
    SecondInstance,
    History,
}

/// The steps that take time in a typical check of a correct service. The progress display estimates the time left from
/// them.
pub(super) struct TimeCost {
    pub(super) round_trips: u32,
    /// How often the probe waits for the service's count of effects, which can lag behind a response.
    pub(super) waits_for_effect_count: u32,
}

impl Check {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        Self::VARIANTS.iter().copied()
    }

    /// Whether the other checks rely on this one to learn how the service responds. Its requests are sent first, even
    /// if the user has excluded it with `--skip`.
    pub(super) const fn is_needed_by_other_checks(self) -> bool {
        matches!(self, Self::Replay | Self::NewKey)
    }

    pub(super) fn skip_reason(self, options: &Options) -> Option<&'static str> {
        if options.skip.contains(&self) {
            return Some("excluded by --skip");
        }
        match self {
            Self::ChangedBody if options.other_data.is_none() => Some("needs --other-data"),
            Self::UserScope if options.other_user.is_empty() => Some("needs --other-user"),
            Self::RouteScope if options.other_url.is_none() => Some("needs --other-url"),
            Self::AfterError if options.failing_data.is_none() => Some("needs --failing-data"),
            Self::Retention if options.retention.is_none() => Some("needs --retention"),
            Self::Restart if options.restart_command.is_none() => Some("needs --restart-command"),
            Self::ReorderedJson if !sends_json(options) => Some("needs a JSON body"),
            Self::SecondInstance if options.second_url.is_none() => Some("needs --second-url"),
            _ => None,
        }
    }

    /// The requests in words, for `--dry-run`.
    pub(super) fn describe_requests(self) -> String {
        let text = match self {
            Self::Replay => &format!("a request, then {REPLAY_RETRIES} retries"),
            Self::Concurrent => &format!(
                "{CONCURRENT_ROUNDS} rounds of {COPIES_PER_ROUND} simultaneous copies, each followed by a retry"
            ),
            Self::Disconnect => &format!("{DISCONNECTS} abandoned requests, each with a retry"),
            Self::ChangedBody => "a request, then --other-data with the same key and with a new key",
            Self::NewKey => "one payload under two keys",
            Self::VolatileHeaders => "a request, then a retry with new tracing headers",
            Self::MissingKey => "a request without a key, then any --other-data without and with a key",
            Self::UserScope => "a request, then --other-user with the same key and with a new key",
            Self::RouteScope => "a request, then --other-url with the same key and with a new key",
            Self::AfterError => "--failing-data, then a retry",
            Self::Retention => "a request, then a retry after --retention",
            Self::Restart => "a request, then a retry after --restart-command",
            Self::ReorderedJson => "a request, then a retry with its JSON members reordered",
            Self::SecondInstance => {
                &format!("a retry at --second-url, and {SECOND_INSTANCE_ROUNDS} rounds of copies to both")
            }
            Self::History => &format!("{OPERATION_COUNT} interleaved operations, then a retry of each"),
        };
        text.to_owned()
    }

    /// An upper bound for the requests that [`Self::describe_requests`] lists.
    pub(super) const fn requests_max(self) -> usize {
        const REQUEST: usize = 1;
        // One retry can take several requests, because it is resent while its key is locked.
        const RETRY: usize = LOCKED_RETRIES_MAX;
        const ROUND: usize = COPIES_PER_ROUND + RETRY;

        match self {
            Self::NewKey => 2 * REQUEST,
            // These checks send each request once, and do not wait for a locked key.
            Self::ChangedBody | Self::MissingKey => 3 * REQUEST,
            // These checks do wait, so the request that reuses the key costs as much as a retry.
            Self::UserScope | Self::RouteScope => REQUEST + RETRY + REQUEST,
            Self::VolatileHeaders | Self::AfterError | Self::Retention | Self::Restart | Self::ReorderedJson => {
                REQUEST + RETRY
            }
            Self::Replay => REQUEST + REPLAY_RETRIES * RETRY,
            Self::Disconnect => DISCONNECTS * (REQUEST + RETRY),
            Self::Concurrent => CONCURRENT_ROUNDS * ROUND,
            // The request after the retry has a new key, and shows whether the second instance works at all.
            Self::SecondInstance => REQUEST + RETRY + REQUEST + SECOND_INSTANCE_ROUNDS * ROUND,
            Self::History => OPERATION_COUNT * (STEPS_PER_OPERATION_MAX + RETRY),
        }
    }

    pub(super) const fn typical_cost(self) -> TimeCost {
        match self {
            Self::Concurrent => TimeCost { round_trips: 10, waits_for_effect_count: 12 },
            Self::Disconnect => TimeCost { round_trips: 32, waits_for_effect_count: 18 },
            Self::History => TimeCost { round_trips: 9, waits_for_effect_count: 2 },
            Self::SecondInstance => TimeCost { round_trips: 6, waits_for_effect_count: 6 },
            Self::UserScope | Self::RouteScope => TimeCost { round_trips: 3, waits_for_effect_count: 3 },
            Self::NewKey | Self::ChangedBody | Self::AfterError => {
                TimeCost { round_trips: 2, waits_for_effect_count: 2 }
            }
            _ => TimeCost { round_trips: 1, waits_for_effect_count: 1 },
        }
    }
}

/// Whether the body is a JSON object or array. An MCP tool's arguments always are.
fn sends_json(options: &Options) -> bool {
    // A bare placeholder, as in `{"n": {{unique}}}`, is not valid JSON until it is filled.
    let body = options.data.as_deref().unwrap_or_default().replace("{{unique}}", "1");
    options.tool.is_some()
        || crate::evidence::json_text::members(&body).is_some()
        || crate::evidence::json_text::items(&body).is_some()
}
