//! The guard's model checker runs real guards through every order of a few events. This file tests the checker itself:
//! it must find a broken promise in a guard that has a planted bug or the wrong options.
//!
//! A correct guard makes three promises:
//!
//! 1. It repeats no write silently. It sends a possible retry only after the client has had a warning.
//! 2. It loses no write. So it never answers with the result of a call that another write may have undone.
//! 3. If nothing has gone wrong, it delays no request, and needs no person.
//!
//! A client can ask for two things, here called "light on" and "light off". A guard does not understand arguments.
//! If "light on" times out, it takes even "light off" for a possible rewording, and answers with a warning.
//!
//! A [`Setup`] describes the guards' options and the server's behaviour. Each test has two setups: the guards really
//! run with `actual`, but the checker expects them to behave like `promised`. A test applies a few events to its
//! [`World`], and [`explore`] then searches everything that can follow.
//!
//! Requests are numbered from 0. So are *open sends*, the messages to the server that have no response yet.

use std::collections::HashSet;

use super::{
    DEFAULT, Event, KNOWS_CLIENT_TIMEOUT, ResponseKind, STRICT, Setup, TRUSTING_KEYS, World, explore,
    explore_from_start,
};

/// A deliberate fault in the guard, which the exploration must find.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Defect {
    /// The guard reuses a result although another write was *sent* later. After "light on" and "light off", it answers
    /// a second "light on" with the first one's success.
    ReplaysAfterOtherWriteSent,
    /// The guard reuses a result although another write *ended* later. A slow "light on" ends after "light off", and
    /// the guard still answers a retry of "light off" with the stored success.
    ReplaysAfterOtherWriteEnded,
    /// The guard sends an identical retry, although only a request with other arguments has got a warning.
    AcceptsWarningToOtherArguments,
    /// The guard sends a retry, although it has only warned a client with other environment variables.
    AcceptsWarningInOtherEnvironment,
    /// The guard sends a retry, although its warning came after the client had timed out.
    AcceptsLateWarning,
    /// A retry stays blocked even after a warning.
    ForgetsWarnings,
}

const LIGHT_ON: Event = Event::Request { guard: 0, arguments_index: 0 };
const LIGHT_OFF: Event = Event::Request { guard: 0, arguments_index: 1 };

/// The start of the checker's message "a possible retry was sent without a warning".
const RETRY_WAS_SENT: &str = "a possible retry";

/// A guard that runs with the options of `actual`, but is held to the promises of `promised`.
struct WrongOptions {
    promised: Setup,
    actual: Setup,
    /// The start of the message that the checker must report.
    problem: &'static str,
}

#[test]
fn the_exploration_finds_a_guard_that_is_weaker_than_its_promises() {
    // - `DEFAULT` warns about a possible retry. It assumes that a result is read even after the client's timeout.
    // - `TRUSTING_KEYS` is like `DEFAULT`, but may resend a call under its first idempotency key.
    // - `KNOWS_CLIENT_TIMEOUT` is like `DEFAULT`, but assumes that the client misses a late result.
    // - `STRICT` is like `KNOWS_CLIENT_TIMEOUT`, but blocks a possible retry until a person has checked.
    let cases = [
        // The guard resends a call under its key, but in the setup `DEFAULT`, the server ignores keys.
        WrongOptions { promised: DEFAULT, actual: TRUSTING_KEYS, problem: "an operation was repeated" },
        // The guard assumes that the client has read a late result.
        WrongOptions { promised: KNOWS_CLIENT_TIMEOUT, actual: DEFAULT, problem: RETRY_WAS_SENT },
        // The guard only warns, when it should wait for a person.
        WrongOptions { promised: STRICT, actual: KNOWS_CLIENT_TIMEOUT, problem: RETRY_WAS_SENT },
        // The guard waits for a person, when it should only warn.
        WrongOptions { promised: KNOWS_CLIENT_TIMEOUT, actual: STRICT, problem: "a person was needed" },
    ];
    for WrongOptions { promised, actual, problem } in cases {
        let violation =
            explore_from_start(Setup { requests_max: 2, ..promised }, Setup { requests_max: 2, ..actual }).unwrap_err();
        assert!(violation.starts_with(problem), "{violation}");
    }
}

#[test]
fn the_exploration_finds_a_guard_that_replays_a_result_after_another_write() {
    for defect in [Defect::ReplaysAfterOtherWriteSent, Defect::ReplaysAfterOtherWriteEnded] {
        let promised = DEFAULT;
        let actual = Setup { planted_defect: Some(defect), ..promised };
        let mut world = World::new(promised, actual);
        // To shorten the search, start with both writes already sent.
        world.apply(LIGHT_ON).unwrap();
        world.apply(LIGHT_OFF).unwrap();
        let mut path = Vec::new();
        let mut visited = HashSet::new();
        let violation = explore(&world, &mut path, &mut visited).unwrap_err();
        assert!(violation.starts_with("a write was lost"), "{violation}");
    }
}

#[test]
fn the_exploration_finds_a_guard_that_takes_two_environments_for_one() {
    // Each client has its own guard, and the guards share one journal. Here, the clients' environment variables name
    // two different databases. But the guards miss that difference, and wrongly use each other's results.
    let actual = Setup { requests_max: 2, guard_count: 2, ..DEFAULT };
    let promised = Setup { has_two_environments: true, ..actual };
    let mut world = World::new(promised, actual);
    world.apply(LIGHT_ON).unwrap();

    // Guard 1 should send its own "light on" at once. Instead, it makes the request wait for guard 0's call.
    let delay = world.apply(Event::Request { guard: 1, arguments_index: 0 }).unwrap_err();
    assert!(delay.starts_with("a call was delayed"), "{delay}");

    // Guard 1 then answers with the success of guard 0's call, so its own client's write never runs.
    world.apply(Event::Respond { open_send: 0, response: ResponseKind::Success }).unwrap();
    // At a `Poll`, a guard looks in the journal for the results that its requests wait for.
    let loss = world.apply(Event::Poll { guard: 1 }).unwrap_err();
    assert!(loss.starts_with("a write was lost"), "{loss}");
}

/// The server answers the first request with a text such as "Request timed out". The light may be on or not, so the
/// next request needs a warning.
const POSSIBLE_TIMEOUT: [Event; 2] =
    [LIGHT_ON, Event::Respond { open_send: 0, response: ResponseKind::ReadsLikeTimeout }];

/// Applies the events in `start`, and searches everything that can follow. The search must pass without the defect.
/// With the defect, it must fail with a message that starts with `problem` or with [`RETRY_WAS_SENT`]. One defect can
/// cause both violations, and the search reports whichever it reaches first.
fn assert_found(defect: Defect, setup: Setup, start: &[Event], problem: &str) {
    let explore_with = |planted_defect| {
        let mut world = World::new(setup, Setup { planted_defect, ..setup });
        start.iter().try_for_each(|event| world.apply(*event))?;
        explore(&world, &mut start.to_vec(), &mut HashSet::new())
    };
    explore_with(None).unwrap();
    let violation = explore_with(Some(defect)).unwrap_err();
    assert!(violation.starts_with(problem) || violation.starts_with(RETRY_WAS_SENT), "{defect:?}: {violation}");
}

#[test]
fn the_exploration_finds_a_guard_that_accepts_a_warning_to_other_arguments() {
    // This server reports every timeout as it does in `POSSIBLE_TIMEOUT`: in the text of an ordinary result.
    let setup = Setup { returns_timeouts_as_results: true, ..DEFAULT };
    // The search must find the rest. "Light off" gets a warning. The guard then sends a second "light on", although an
    // identical retry needs a warning of its own.
    assert_found(Defect::AcceptsWarningToOtherArguments, setup, &POSSIBLE_TIMEOUT, "an operation was repeated");
}

/// Two guards record their warnings in one journal. Each must recognise which of them went to its own client.
#[test]
fn the_exploration_finds_a_guard_that_accepts_a_warning_in_another_environment() {
    let setup = Setup { guard_count: 2, has_two_environments: true, ..DEFAULT };
    let start = [
        LIGHT_ON,
        // A person presses the client's Stop button. The write may have taken effect, so a retry needs a warning.
        Event::PersonStops { request: 0 },
        // Guard 0 recognises its own warnings by its process ID. A restart changes that ID, so the guard must compare
        // environment variables instead. The defect is in that comparison.
        Event::Crash { guard: 0 },
    ];
    // The search must find the rest. Client 1 asks for "light on", which looks like a retry, and gets a warning. Client
    // 0 then retries, and guard 0 sends that retry, although client 0 has never been warned.
    assert_found(Defect::AcceptsWarningInOtherEnvironment, setup, &start, "an operation was repeated");
}

/// A warning is *late* if it comes after the client's timeout. It may never be read, so the guard must warn again.
#[test]
fn the_exploration_finds_a_guard_that_accepts_a_late_warning() {
    let start = [
        // "Light on" keeps running, while "light off" succeeds. So the result of "light on" must not be reused.
        LIGHT_ON,
        LIGHT_OFF,
        Event::Respond { open_send: 1, response: ResponseKind::Success },
        // The client asks for "light on" again. The guard will warn it, but only once the first "light on" ends.
        LIGHT_ON,
        // Both "light on" requests time out. The client cancels the first, and silently abandons the second.
        Event::CancelOnTimeout { request: 0 },
        Event::SilentTimeout,
    ];
    // The search must find the rest. The first "light on" ends, and the second gets a warning that nobody reads. The
    // client asks a third time, and the guard sends that request as if the client had been warned.
    assert_found(Defect::AcceptsLateWarning, Setup { requests_max: 4, ..DEFAULT }, &start, "an operation was repeated");
}

#[test]
fn the_exploration_finds_a_guard_that_forgets_its_warnings() {
    // The client repeats its request after a warning, and gets the same warning instead of being let through.
    assert_found(Defect::ForgetsWarnings, DEFAULT, &POSSIBLE_TIMEOUT, "a client was withheld again");
}
