//! A model checker for the guard. It runs the real coordinator through every order of events for a few calls.
//!
//! A [`World`] holds one or two guards and their shared journal. [`explore`] applies each possible [`Event`] to a copy
//! of the world, depth first. The test fails if a guard breaks one of its three promises: no silent repeat, no lost
//! write, and no trouble if nothing has gone wrong.
//!
//! For example, after `Call`, `Cancel` and the same `Call` again, the server must not run the tool a second time. The
//! retry *joins* the first call instead, which means that it waits for that call's result.
//!
//! If a possible retry cannot share a result, the guard *withholds* it, and replies with a warning. Normally the guard
//! warns once, and sends the next retry. If the outcome of an identical call is unknown, the guard *refuses* the retry
//! until a person has *resolved* that call by saying whether it took effect.
//!
//! | Run | `assert_one_guard_keeps_promises` | `assert_two_guards_keep_promises` |
//! |---|---|---|
//! | `cargo test` | Two calls | Two calls |
//! | `RETRYSCOPE_THOROUGH=1` | Three calls | Two calls |
//! | `RETRYSCOPE_EXHAUSTIVE=1` | Two calls | Three calls |

mod memory;
mod observer;
mod world;

use std::collections::HashSet;
use std::hash::BuildHasher as _;

use foldhash::quality::FixedState;

use self::observer::Response;
use self::world::World;
use crate::guard::decision::Policy;
use crate::guard::record::Resolution;

/// Events refer to things by index. A *request* is a message from a client, a *flight* is a message to the server that
/// has no response yet, and a *write* is an execution of the tool.
#[derive(Clone, Copy, Debug)]
enum Event {
    /// A client makes a request. An *operation* is a choice of arguments: 0 is the original, and 1 a rewording.
    Call {
        guard: usize,
        operation: usize,
    },
    /// The client times out and says so. Also models a cancellation that crosses the reply.
    Cancel {
        request: usize,
    },
    /// A person stops a request, or the client cancels one whose reply it has read.
    Stop {
        request: usize,
    },
    /// A call has waited as long as it may for another.
    ReachWaitLimit,
    /// Every waiting request times out, without a cancellation.
    Timeout,
    Respond {
        flight: usize,
        response: Response,
    },
    /// The guard is killed after it has recorded a success, and before it has replied.
    CrashWhileReplying {
        flight: usize,
    },
    Crash {
        guard: usize,
    },
    /// The guard reconsiders its waiting requests.
    Poll {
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

#[derive(Clone, Copy, Debug, Default, Hash)]
#[expect(clippy::struct_excessive_bools, reason = "the switches are independent")]
struct Setup {
    calls: usize,
    guards: usize,
    policy: Policy,
    /// Whether a reply after the client's timeout counts as seen, unless the client cancels it.
    trusts_late_replies: bool,
    has_two_directories: bool,
    has_two_environments: bool,
    /// Whether the server's timeouts come as ordinary results that only read like one, instead of as errors. Exploring
    /// both kinds together would take too long.
    has_guessed_timeouts: bool,
    defect: Option<Defect>,
}

/// A deliberate fault in the guard, which the exploration must find.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Defect {
    /// The journal forgets that another write has followed a call.
    IgnoresLaterWrites,
    /// The journal notes that another write was sent, but forgets that it has ended.
    IgnoresEndedWrites,
    /// A warning to a call with other arguments lets an identical retry through.
    CountsWarningToOtherCall,
    /// A warning to a client in another environment lets a retry through.
    CountsForeignWarning,
    /// A warning after the client's timeout lets a retry through.
    CountsLateWarning,
    /// No warning lets a retry through.
    ForgetsWarnings,
}

/// Returns the number of states, or the first order of events that breaks a promise.
fn explore(world: &World, path: &mut Vec<Event>, visited: &mut HashSet<u64>) -> Result<usize, String> {
    for event in world.possible_events() {
        path.push(event);
        let mut next = world.clone();
        next.apply(event).map_err(|problem| format!("{problem}: {path:?}"))?;
        next.normalise();
        if !next.possible_events().is_empty() && visited.insert(FixedState::default().hash_one(&next)) {
            explore(&next, path, visited)?;
        }
        path.pop();
    }
    Ok(visited.len())
}

/// Runs guards that are configured as `actual`, and holds them to the promises of `promised`.
fn explore_from_start(promised: Setup, actual: Setup) -> Result<usize, String> {
    explore(&World::new(promised, actual), &mut Vec::new(), &mut HashSet::new())
}

const DEFAULT: Setup = Setup {
    calls: 3,
    guards: 1,
    policy: Policy { trust_keys: false, is_strict: false },
    trusts_late_replies: true,
    has_two_directories: false,
    has_two_environments: false,
    has_guessed_timeouts: false,
    defect: None,
};
/// The user has told the guard the client's timeout, so a reply after that time counts as unread.
const STATED_TIMEOUT: Setup = Setup { trusts_late_replies: false, ..DEFAULT };
const TRUSTING_KEYS: Setup = Setup { policy: Policy { trust_keys: true, is_strict: false }, ..DEFAULT };
const STRICT: Setup = Setup { policy: Policy { trust_keys: false, is_strict: true }, ..STATED_TIMEOUT };

fn assert_two_guards_keep_promises(setup: Setup) {
    let calls = if std::env::var_os("RETRYSCOPE_EXHAUSTIVE").is_some() { 3 } else { 2 };
    assert_explored(Setup { calls, guards: 2, ..setup });
}

/// Three calls take most of a minute without optimisation, so a plain `cargo test` explores two.
fn assert_one_guard_keeps_promises(setup: Setup) {
    let is_thorough = std::env::var_os("RETRYSCOPE_THOROUGH").is_some_and(|value| !value.is_empty() && value != "0");
    assert_explored(Setup { calls: if is_thorough { 3 } else { 2 }, ..setup });
}

fn assert_explored(setup: Setup) {
    let states = explore_from_start(setup, setup).unwrap();
    eprintln!("{setup:?}: {states} states");
    // These rough lower bounds catch an exploration that passes only because it has tried almost nothing.
    let states_min = if setup.calls == 3 { 5_000 } else { 50 };
    assert!(states > states_min, "the exploration ended early");
}

#[test]
fn no_order_of_events_breaks_a_promise() {
    assert_one_guard_keeps_promises(DEFAULT);
    assert_two_guards_keep_promises(DEFAULT);
}

#[test]
fn with_a_stated_timeout_a_late_reply_excuses_nothing() {
    assert_two_guards_keep_promises(STATED_TIMEOUT);
}

#[test]
fn a_guessed_timeout_needs_no_person_and_is_not_repeated_silently() {
    assert_one_guard_keeps_promises(Setup { has_guessed_timeouts: true, ..DEFAULT });
}

#[test]
fn guards_in_two_directories_share_only_warnings() {
    assert_two_guards_keep_promises(Setup { has_two_directories: true, ..DEFAULT });
}

#[test]
fn guards_in_two_environments_share_only_refusals_and_warnings() {
    assert_two_guards_keep_promises(Setup { has_two_environments: true, ..DEFAULT });
    assert_explored(Setup { calls: 2, guards: 2, has_two_environments: true, ..TRUSTING_KEYS });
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

#[test]
fn the_exploration_finds_a_guard_that_is_weaker_than_its_promises() {
    for (promised, actual, problem) in [
        (DEFAULT, TRUSTING_KEYS, "an operation was repeated"),
        (STRICT, STATED_TIMEOUT, "a possible retry"),
        (STATED_TIMEOUT, DEFAULT, "a possible retry"),
        (STATED_TIMEOUT, STRICT, "a person was needed"),
    ] {
        let violation = explore_from_start(Setup { calls: 2, ..promised }, Setup { calls: 2, ..actual }).unwrap_err();
        assert!(violation.starts_with(problem), "{violation}");
    }
}

#[test]
fn the_exploration_finds_a_guard_that_replays_a_result_after_another_write() {
    for defect in [Defect::IgnoresLaterWrites, Defect::IgnoresEndedWrites] {
        let mut world = World::new(DEFAULT, Setup { defect: Some(defect), ..DEFAULT });
        // Starting with two different writes, like "set on" and "set off", only shortens the search.
        for operation in [0, 1] {
            world.apply(Event::Call { guard: 0, operation }).unwrap();
        }
        let violation = explore(&world, &mut Vec::new(), &mut HashSet::new()).unwrap_err();
        assert!(violation.starts_with("a write was lost"), "{violation}");
    }
}

#[test]
fn the_exploration_finds_a_guard_that_takes_two_environments_for_one() {
    let actual = Setup { calls: 2, guards: 2, ..DEFAULT };
    let mut world = World::new(Setup { has_two_environments: true, ..actual }, actual);
    world.apply(Event::Call { guard: 0, operation: 0 }).unwrap();
    // The second call is joined instead of sent, and then gets the first one's success.
    let delay = world.apply(Event::Call { guard: 1, operation: 0 }).unwrap_err();
    assert!(delay.starts_with("a call was delayed"), "{delay}");
    world.apply(Event::Respond { flight: 0, response: Response::Success }).unwrap();
    let loss = world.apply(Event::Poll { guard: 1 }).unwrap_err();
    assert!(loss.starts_with("a write was lost"), "{loss}");
}

/// Each row must pass without its defect, and fail with it. The first events are given, because some defects only show
/// after a fourth call or a restart.
#[test]
fn a_warning_is_used_up_only_by_the_retry_that_it_protects() {
    let original = Event::Call { guard: 0, operation: 0 };
    let reworded = Event::Call { guard: 0, operation: 1 };
    let guessed = [original, Event::Respond { flight: 0, response: Response::GuessedTimeout }];
    let stopped_before_restart = [original, Event::Stop { request: 0 }, Event::Crash { guard: 0 }];
    let joined_too_long = [
        original,
        // This write may undo the original, whose result must then no longer answer a retry.
        reworded,
        Event::Respond { flight: 1, response: Response::Success },
        // The retry joins the original, which is still running, and will get a warning when that ends.
        original,
        Event::Cancel { request: 0 },
        // The retry's client times out first, so it never reads the warning.
        Event::Timeout,
    ];
    let two_environments = Setup { guards: 2, has_two_environments: true, ..DEFAULT };
    for (setup, start, defect, problem) in [
        (
            Setup { has_guessed_timeouts: true, ..DEFAULT },
            &guessed[..],
            Defect::CountsWarningToOtherCall,
            "an operation was repeated",
        ),
        (two_environments, &stopped_before_restart, Defect::CountsForeignWarning, "an operation was repeated"),
        (Setup { calls: 4, ..DEFAULT }, &joined_too_long, Defect::CountsLateWarning, "an operation was repeated"),
        (DEFAULT, &guessed, Defect::ForgetsWarnings, "a client was withheld again"),
    ] {
        let explore_with = |defect| {
            let mut world = World::new(setup, Setup { defect, ..setup });
            start.iter().try_for_each(|event| world.apply(*event))?;
            explore(&world, &mut start.to_vec(), &mut HashSet::new())
        };
        explore_with(None).unwrap();
        let violation = explore_with(Some(defect)).unwrap_err();
        assert!(violation.starts_with(problem) || violation.starts_with("a possible retry"), "{defect:?}: {violation}");
    }
}
