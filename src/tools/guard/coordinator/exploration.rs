//! A model checker for the guard. It runs the real coordinator through every order of events for a few requests.
//!
//! A [`World`] holds one or two guards and their shared journal. [`explore`] applies each possible [`Event`] to a copy
//! of the world, depth first. The test fails if a guard breaks a promise:
//!
//! 1. No write is repeated silently.
//! 2. No write is lost.
//! 3. If nothing has gone wrong, the guard does not interfere.
//!
//! For example, a client makes a request, times out and retries. The server must not simply run the tool again:
//!
//! | If | The guard |
//! |---|---|
//! | the retry is identical | *shares* the first call's result with it |
//! | the retry is reworded | replies with a warning, and sends it only if the client tries again |
//! | the retry is identical, but the error hid its cause | repeats its warning until a different call is sent |
//! | the retry is identical, but the outcome is unknown | *refuses* it until a person says what happened |
//!
//! [`safety_options`] checks a further property: `--strict` and `--identity` send nothing that the default withholds.
//!
//! Start reading at [`world`], which applies the events, and then at [`observer`], which checks the promises. Besides
//! the [guard's terms](crate::guard), the checker uses these:
//!
//! - A *write* is one execution of the tool. A call normally has one. It gets a second if a person finds that the first
//!   had no effect, and the client asks again.
//! - An *open send* is a send that has no response yet.
//! - Each client has its own guard, and both have the same index, 0 or 1. The guards may differ in their working
//!   *directory*, as for two projects, or in their *environment* variables, as for two databases.
//!
//! Two environment variables raise the number of requests, each for one kind of test:
//!
//! | Run | `assert_one_guard_keeps_promises` | `assert_two_guards_keep_promises` |
//! |---|---|---|
//! | `cargo test` | Two requests | Two requests |
//! | `RETRYSCOPE_THOROUGH=1` | Three requests | Two requests |
//! | `RETRYSCOPE_EXHAUSTIVE=1` | Two requests | Three requests |

mod defects;
mod memory;
mod observer;
mod safety_options;
mod world;

use std::collections::HashSet;
use std::hash::BuildHasher as _;

use foldhash::quality::FixedState;

use self::defects::Defect;
use self::observer::ResponseKind;
use self::world::World;
use crate::effort::{is_thorough, sampled};
use crate::guard::decision::SafetyOptions;
use crate::guard::record::Resolution;
use crate::guard::tool_kind::ToolKind;

/// Events refer to requests, open sends and writes by their index, from 0.
#[derive(Clone, Copy, Debug)]
enum Event {
    /// `arguments_index` is 0 or 1. A guard cannot tell whether other arguments are a reworded retry or a different
    /// write.
    Request {
        guard: usize,
        arguments_index: usize,
    },
    /// The client times out, tells the guard, and may retry. If the guard has just replied, the client drops that
    /// reply.
    CancelOnTimeout {
        request: usize,
    },
    /// A person cancels the request, and the client may retry. But if the guard has just replied, the client has read
    /// that reply, and has no need to retry.
    PersonStops {
        request: usize,
    },
    /// The client calls a tool that only reads. This happens at most once.
    Read {
        guard: usize,
    },
    /// The server takes 5 s, after which a client on the Python SDK may have timed out.
    PassEarlyTimeout,
    /// A request has waited as long as it may for the end of another call.
    ReachWaitLimit,
    /// Every waiting request times out, without a cancellation.
    SilentTimeout,
    Respond {
        open_send: usize,
        response: ResponseKind,
    },
    /// The guard is killed after it has recorded a success, and before it has replied.
    CrashWhileReplying {
        open_send: usize,
    },
    Crash {
        guard: usize,
    },
    /// The guard looks in the journal, and decides again on its waiting requests.
    ReconsiderRequests {
        guard: usize,
    },
    /// A person runs `guard resolve`.
    Resolve {
        write: usize,
        resolution: Resolution,
    },
    /// A refused request has opened a form, in which a person now says whether the earlier call took effect.
    ResolveInForm {
        request: usize,
        resolution: Resolution,
    },
}

#[derive(Clone, Copy, Debug, Hash)]
#[expect(clippy::struct_excessive_bools, reason = "the switches are independent")]
struct Setup {
    requests_max: usize,
    guard_count: usize,
    safety: SafetyOptions,
    tool_kind: ToolKind,
    /// Whether a reply after the client's timeout counts as read, unless the client cancels its request.
    assumes_late_replies_are_read: bool,
    /// Whether the two guards run in different working directories, as for two projects. They must then share no
    /// result, but still warn about each other's calls.
    has_two_directories: bool,
    /// Whether the two guards have different environment variables, as for two databases. They must then share no
    /// result, but still warn and refuse.
    has_two_environments: bool,
    /// Whether the two guards start their servers with different commands, as before and after a release.
    has_two_servers: bool,
    /// How the server reports a timeout. Exploring all kinds together would take too long.
    timeout_response: ResponseKind,
    /// Whether a Stop has a reason that an SDK sends only if its caller got no result.
    stops_through_sdk: bool,
    /// Whether the requests come at one moment, instead of more than a second apart.
    has_simultaneous_requests: bool,
    /// Whether the clients use the Python SDK, which may time out after 5 s without saying so.
    may_time_out_early: bool,
    /// Whether [`Event::Read`] can happen. In any case, a read is tried after each repeated warning.
    has_read: bool,
    /// A bug that is planted on purpose, to test the checker.
    planted_defect: Option<Defect>,
}

/// Returns the number of states, or the first order of events that breaks a promise.
fn explore(world: &World, path: &mut Vec<Event>, visited: &mut HashSet<u64>) -> Result<usize, String> {
    for event in world.possible_events() {
        path.push(event);
        let mut next = world.clone();
        next.apply(event).map_err(|problem| format!("{problem}: {path:?}"))?;
        // Make equivalent states hash alike, so that only one of them is explored.
        next.normalise();
        if !next.possible_events().is_empty() && visited.insert(FixedState::default().hash_one(&next)) {
            explore(&next, path, visited)?;
        }
        path.pop();
    }
    Ok(visited.len())
}

/// Runs guards with the options of `actual`, and judges them by the options of `promised`. The two differ only in
/// [`defects`], where a faulty guard must be caught.
fn explore_from_start(promised: Setup, actual: Setup) -> Result<usize, String> {
    explore(&World::new(promised, actual), &mut Vec::new(), &mut HashSet::new())
}

/// One guard without options, for a tool that creates. Only the tests in [`defects`] use this `requests_max`, and the
/// others set their own.
const DEFAULT: Setup = Setup {
    requests_max: 3,
    guard_count: 1,
    safety: SafetyOptions { trust_keys: false, is_strict: false },
    tool_kind: ToolKind::Creates,
    assumes_late_replies_are_read: true,
    has_two_directories: false,
    has_two_environments: false,
    has_two_servers: false,
    timeout_response: ResponseKind::AmbiguousError,
    stops_through_sdk: false,
    has_simultaneous_requests: false,
    may_time_out_early: false,
    has_read: false,
    planted_defect: None,
};
/// The user has told the guard the client's timeout, so a reply after that time counts as unread.
const KNOWS_CLIENT_TIMEOUT: Setup = Setup { assumes_late_replies_are_read: false, ..DEFAULT };
/// `--trust-keys`: a call without a result may be resent under its first idempotency key.
const TRUSTING_KEYS: Setup = Setup { safety: SafetyOptions { trust_keys: true, is_strict: false }, ..DEFAULT };
/// `--strict`: a possible retry needs a person's decision, and not just a warning.
const STRICT: Setup = Setup {
    safety: SafetyOptions { trust_keys: false, is_strict: true },
    tool_kind: ToolKind::Protected,
    ..KNOWS_CLIENT_TIMEOUT
};

fn assert_two_guards_keep_promises(setup: Setup) {
    let requests_max = if std::env::var_os("RETRYSCOPE_EXHAUSTIVE").is_some() { 3 } else { 2 };
    assert_explored(Setup { requests_max, guard_count: 2, ..setup });
}

/// Three requests take most of a minute without optimisation, so a plain `cargo test` explores two.
fn assert_one_guard_keeps_promises(setup: Setup) {
    assert_explored(Setup { requests_max: if is_thorough() { 3 } else { 2 }, ..setup });
}

fn assert_explored(setup: Setup) {
    let states = explore_from_start(setup, setup).unwrap();
    eprintln!("{setup:?}: {states} states");
    // These rough lower bounds catch an exploration that passes only because it has tried almost nothing.
    let states_min = if setup.requests_max == 3 { 5_000 } else { 50 };
    assert!(states > states_min, "the exploration ended early");
}

#[test]
fn no_order_of_events_breaks_a_promise() {
    assert_one_guard_keeps_promises(DEFAULT);
    assert_two_guards_keep_promises(DEFAULT);
}

#[test]
fn with_a_stated_timeout_a_late_reply_counts_as_unread() {
    assert_two_guards_keep_promises(KNOWS_CLIENT_TIMEOUT);
}

#[test]
fn a_timeout_returned_as_a_result_needs_no_person_and_is_not_repeated_silently() {
    assert_one_guard_keeps_promises(Setup { timeout_response: ResponseKind::ReadsLikeTimeout, ..DEFAULT });
}

#[test]
fn a_vague_error_holds_back_a_creation_unless_a_later_write_succeeds() {
    assert_one_guard_keeps_promises(Setup { timeout_response: ResponseKind::VagueError, ..DEFAULT });
}

#[test]
fn a_blind_retry_is_not_sent_after_a_hidden_cause_or_an_sdks_cancellation() {
    let setup = Setup { timeout_response: ResponseKind::HiddenCause, stops_through_sdk: true, ..DEFAULT };
    assert_one_guard_keeps_promises(setup);
    assert_explored(Setup { requests_max: 2, guard_count: 2, has_read: true, ..setup });
}

#[test]
fn simultaneous_requests_never_get_more_successes_than_effects() {
    let setup = Setup { has_simultaneous_requests: true, ..DEFAULT };
    assert_one_guard_keeps_promises(setup);
    assert_two_guards_keep_promises(setup);
    for variant in [TRUSTING_KEYS, STRICT, Setup { timeout_response: ResponseKind::ReadsLikeTimeout, ..DEFAULT }] {
        assert_explored(Setup { requests_max: 2, guard_count: 2, has_simultaneous_requests: true, ..variant });
    }
}

#[test]
fn a_slow_reply_to_the_python_sdk_holds_back_its_repeat() {
    assert_one_guard_keeps_promises(Setup { may_time_out_early: true, ..DEFAULT });
    for safety in sampled([DEFAULT, STRICT], 2) {
        assert_explored(Setup { requests_max: 2, guard_count: 2, may_time_out_early: true, ..safety });
    }
}

#[test]
fn guards_for_two_servers_share_only_warnings() {
    assert_two_guards_keep_promises(Setup { has_two_servers: true, ..DEFAULT });
    for safety in [DEFAULT, TRUSTING_KEYS, STRICT] {
        assert_explored(Setup { requests_max: 2, guard_count: 2, has_two_servers: true, has_read: true, ..safety });
    }
}

#[test]
fn a_broadcast_is_sent_after_any_reply_and_an_immediate_failover_is_warned() {
    let setup = Setup { has_two_servers: true, has_simultaneous_requests: true, ..DEFAULT };
    assert_two_guards_keep_promises(setup);
    for variant in [STRICT, Setup { timeout_response: ResponseKind::HiddenCause, ..DEFAULT }] {
        let variant = Setup { has_two_servers: true, has_simultaneous_requests: true, ..variant };
        assert_explored(Setup { requests_max: 2, guard_count: 2, ..variant });
    }
}

#[test]
fn an_unclear_error_costs_another_server_a_warning_only_if_it_was_missed_or_its_guard_has_exited() {
    let setup = Setup { has_two_servers: true, ..DEFAULT };
    assert_two_guards_keep_promises(Setup { timeout_response: ResponseKind::HiddenCause, ..setup });
    for variant in [
        Setup { timeout_response: ResponseKind::VagueError, ..setup },
        Setup { timeout_response: ResponseKind::ReadsLikeTimeout, has_two_directories: true, ..setup },
    ] {
        assert_explored(Setup { requests_max: 2, guard_count: 2, ..variant });
    }
}

#[test]
fn guards_in_two_directories_share_only_warnings() {
    assert_two_guards_keep_promises(Setup { has_two_directories: true, ..DEFAULT });
}

#[test]
fn guards_in_two_environments_share_only_refusals_and_warnings() {
    assert_two_guards_keep_promises(Setup { has_two_environments: true, ..DEFAULT });
    assert_explored(Setup { requests_max: 2, guard_count: 2, has_two_environments: true, ..TRUSTING_KEYS });
}

#[test]
fn with_trusted_keys_every_repeat_has_the_first_key() {
    assert_one_guard_keeps_promises(TRUSTING_KEYS);
    assert_two_guards_keep_promises(TRUSTING_KEYS);
}

#[test]
fn a_strict_guard_sends_no_possible_retry_until_a_person_decides() {
    assert_two_guards_keep_promises(STRICT);
}

/// The other tests are for a tool that creates. These are the situations in which a tool's kind matters.
fn assert_promises_are_kept_for(tool_kind: ToolKind) {
    let setup = Setup { tool_kind, ..DEFAULT };
    for situation in [
        Setup { timeout_response: ResponseKind::HiddenCause, stops_through_sdk: true, ..setup },
        Setup { timeout_response: ResponseKind::VagueError, may_time_out_early: true, ..setup },
        Setup { has_simultaneous_requests: true, ..setup },
    ] {
        assert_one_guard_keeps_promises(situation);
        if is_thorough() {
            assert_explored(Setup { requests_max: 2, guard_count: 2, has_read: true, ..situation });
        }
    }
    assert_explored(Setup { requests_max: 2, guard_count: 2, has_two_servers: true, has_read: is_thorough(), ..setup });
}

#[test]
fn a_tool_that_takes_keeps_the_promises() {
    assert_promises_are_kept_for(ToolKind::Takes);
}

#[test]
fn a_tool_that_reads_by_name_keeps_the_promises() {
    assert_promises_are_kept_for(ToolKind::Reads);
}

#[test]
fn a_tool_of_any_other_name_keeps_the_promises() {
    assert_promises_are_kept_for(ToolKind::Other);
}
