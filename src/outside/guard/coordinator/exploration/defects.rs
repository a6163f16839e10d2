//! Tests the model checker itself: it must find a broken promise in a guard that has a planted bug or the wrong
//! options.
//!
//! A correct guard makes three promises:
//!
//! 1. It repeats no write silently. Instead of forwarding a possible retry, it responds with a *warning*. If the client
//!    repeats the request after reading the warning, the guard forwards it.
//! 2. It loses no write. So it never answers with the result of a call that another write may have undone.
//! 3. If nothing has gone wrong, it delays no request, and needs no person.
//!
//! `World::new` takes the setup whose promises are checked, and then the setup that the guards really have.
//!
//! A guard's *environment* is its set of environment variables. Guards in two environments may serve two databases, so
//! neither may use the other's results.
//!
//! Events refer to the clients' requests by number, from 0. A *flight* is a message to the server that has no response
//! yet. Flights are numbered from 0 too.

use std::collections::HashSet;

use super::{
    DEFAULT, Event, Response, STATED_TIMEOUT, STRICT, Setup, TRUSTING_KEYS, World, explore, explore_from_start,
};

/// A deliberate fault in the guard, which the exploration must find.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Defect {
    /// The journal forgets that another write has followed a call.
    IgnoresLaterWrites,
    /// The journal notes that another write was sent, but forgets that it has ended.
    IgnoresEndedWrites,
    /// The guard forwards an identical retry as already warned, but the warning went to a request with other arguments.
    CountsWarningToOtherCall,
    /// The guard forwards a retry as already warned, but the warning went to a client in another environment.
    CountsForeignWarning,
    /// The guard forwards a retry as already warned, but the warning came after the client had timed out.
    CountsLateWarning,
    /// A retry stays blocked even after a warning.
    ForgetsWarnings,
}

#[test]
fn the_exploration_finds_a_guard_that_is_weaker_than_its_promises() {
    // `STATED_TIMEOUT` is `DEFAULT` with `--client-timeout`, and `STRICT` adds `--strict` to that.
    for (promised, actual, problem) in [
        // The guard resends under the first key, but the server ignores keys.
        (DEFAULT, TRUSTING_KEYS, "an operation was repeated"),
        // The guard only warns, although `--strict` promises to wait for a person.
        (STRICT, STATED_TIMEOUT, "a possible retry"),
        // The guard assumes that the client reads a reply, even after the timeout that the user has stated.
        (STATED_TIMEOUT, DEFAULT, "a possible retry"),
        // The guard is strict without being asked.
        (STATED_TIMEOUT, STRICT, "a person was needed"),
    ] {
        let violation =
            explore_from_start(Setup { requests: 2, ..promised }, Setup { requests: 2, ..actual }).unwrap_err();
        assert!(violation.starts_with(problem), "{violation}");
    }
}

#[test]
fn the_exploration_finds_a_guard_that_replays_a_result_after_another_write() {
    for defect in [Defect::IgnoresLaterWrites, Defect::IgnoresEndedWrites] {
        let mut world = World::new(DEFAULT, Setup { defect: Some(defect), ..DEFAULT });
        // Starting with two different writes, like "set on" and "set off", only shortens the search.
        for arguments in [0, 1] {
            world.apply(Event::Request { guard: 0, arguments }).unwrap();
        }
        let mut path = Vec::new();
        let mut visited = HashSet::new();
        let violation = explore(&world, &mut path, &mut visited).unwrap_err();
        assert!(violation.starts_with("a write was lost"), "{violation}");
    }
}

#[test]
fn the_exploration_finds_a_guard_that_takes_two_environments_for_one() {
    let actual = Setup { requests: 2, guards: 2, ..DEFAULT };
    let mut world = World::new(Setup { has_two_environments: true, ..actual }, actual);
    world.apply(Event::Request { guard: 0, arguments: 0 }).unwrap();

    // Guard 1 should send its request at once. Instead, it makes the request wait for guard 0's call.
    let delay = world.apply(Event::Request { guard: 1, arguments: 0 }).unwrap_err();
    assert!(delay.starts_with("a call was delayed"), "{delay}");

    // Guard 1 then answers with the success of guard 0's call, so its own client's write never runs.
    world.apply(Event::Respond { flight: 0, response: Response::Success }).unwrap();
    let loss = world.apply(Event::Poll { guard: 1 }).unwrap_err();
    assert!(loss.starts_with("a write was lost"), "{loss}");
}

const ORIGINAL: Event = Event::Request { guard: 0, arguments: 0 };
/// The server answers the first request with a text such as "Request timed out", so any next request needs a warning.
const POSSIBLE_TIMEOUT: [Event; 2] = [ORIGINAL, Event::Respond { flight: 0, response: Response::ReadsLikeTimeout }];

/// The exploration must pass without the defect, and fail with it. It begins after the events in `start`, because some
/// defects only show after a fourth request or a restart.
fn assert_found(defect: Defect, setup: Setup, start: &[Event], problem: &str) {
    let explore_with = |defect| {
        let mut world = World::new(setup, Setup { defect, ..setup });
        start.iter().try_for_each(|event| world.apply(*event))?;
        explore(&world, &mut start.to_vec(), &mut HashSet::new())
    };
    explore_with(None).unwrap();
    let violation = explore_with(Some(defect)).unwrap_err();
    // A missing warning can also be reported as "a possible retry was sent without a warning". The search stops at
    // whichever violation it meets first, so accept either message.
    assert!(violation.starts_with(problem) || violation.starts_with("a possible retry"), "{defect:?}: {violation}");
}

#[test]
fn the_exploration_finds_a_guard_that_counts_a_warning_to_other_arguments() {
    // With this option, the server's later timeouts are ordinary results too, like the one in `POSSIBLE_TIMEOUT`. The
    // defect does not depend on the option.
    let setup = Setup { returns_timeouts_as_results: true, ..DEFAULT };
    assert_found(Defect::CountsWarningToOtherCall, setup, &POSSIBLE_TIMEOUT, "an operation was repeated");
}

#[test]
fn the_exploration_finds_a_guard_that_counts_a_warning_in_another_environment() {
    let setup = Setup { guards: 2, has_two_environments: true, ..DEFAULT };
    let start = [
        ORIGINAL,
        // A person presses the client's Stop button. The write may have taken effect, so a retry needs a warning.
        Event::PersonStops { request: 0 },
        // The guard process that sent the call accepts only its own warnings, which would hide the defect. After a
        // restart, the guard has to recognise its client by the environment instead.
        Event::Crash { guard: 0 },
    ];
    assert_found(Defect::CountsForeignWarning, setup, &start, "an operation was repeated");
}

#[test]
fn the_exploration_finds_a_guard_that_counts_a_late_warning() {
    let start = [
        // Request 0 is sent, and keeps running.
        ORIGINAL,
        // Request 1 is another write, and succeeds. It may undo request 0, whose result must no longer answer a retry.
        Event::Request { guard: 0, arguments: 1 },
        Event::Respond { flight: 1, response: Response::Success },
        // Request 2 is a retry of request 0. It waits for the running call, and will get a warning when that call ends.
        ORIGINAL,
        // The client gives up on request 0.
        Event::CancelOnTimeout { request: 0 },
        // Request 2, the only one still waiting, times out. Its client will never read the warning.
        Event::SilentTimeout,
    ];
    assert_found(Defect::CountsLateWarning, Setup { requests: 4, ..DEFAULT }, &start, "an operation was repeated");
}

#[test]
fn the_exploration_finds_a_guard_that_forgets_its_warnings() {
    assert_found(Defect::ForgetsWarnings, DEFAULT, &POSSIBLE_TIMEOUT, "a client was withheld again");
}
