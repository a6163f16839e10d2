//! Tests the [model checker](super) itself: it must catch a guard that has a planted bug.
//!
//! A client can ask for two things, here called "light on" and "light off". A guard sees whether two requests have
//! equal arguments, but not what they mean. If a person stops "light on", or its result only reads like a timeout, a
//! correct guard follows these rules:
//!
//! - It answers the next request with a warning. Even "light off" gets one, because it may be a reworded retry.
//! - It sends the request if the warned client asks again.
//! - It sends a second "light on" only after a warning in reply to "light on". One in reply to "light off" is not
//!   enough.
//!
//! Each test applies a few events to a [`World`]. [`explore`] then searches everything that can follow, and returns the
//! first violation as an error.

mod wrong_options;

use std::collections::HashSet;

use super::{DEFAULT, Event, ResponseKind, Setup, World, explore};
use crate::effort::is_thorough;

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
    /// The guard keeps blocking a retry, although it must let a warned client through.
    ForgetsWarnings,
    /// The guard gives the repeated warning only once.
    SeesOtherCallEverywhere,
    /// The guard keeps giving the repeated warning after a different call.
    MissesOtherCalls,
    /// The guard looks only at the running and unknown calls of other servers.
    OverlooksEndedCallsOfOtherServers,
    /// The guard takes every error on another server for one that never reached its client.
    OverlooksRepliesOfOtherServers,
    /// The guard takes a call that was given up on another server for one whose client got the reply.
    OverlooksCancellationsOnOtherServers,
}

const LIGHT_ON: Event = Event::Request { guard: 0, arguments_index: 0 };
const LIGHT_OFF: Event = Event::Request { guard: 0, arguments_index: 1 };

/// The start of the checker's message "a possible retry was sent without a warning".
const RETRY_WAS_SENT: &str = "a possible retry";

/// The guards have the defect, but are judged as if they had none.
fn world_with_defect(setup: Setup, planted_defect: Option<Defect>) -> World {
    let promised = setup;
    let actual = Setup { planted_defect, ..setup };
    World::new(promised, actual)
}

#[test]
fn the_exploration_finds_a_guard_that_replays_a_result_after_another_write() {
    for defect in [Defect::ReplaysAfterOtherWriteSent, Defect::ReplaysAfterOtherWriteEnded] {
        let mut world = world_with_defect(DEFAULT, Some(defect));
        // To shorten the search, start with both writes already sent.
        world.apply(LIGHT_ON).unwrap();
        world.apply(LIGHT_OFF).unwrap();
        if !is_thorough() {
            // Shorten it further: "light off" succeeds after its timeout.
            world.apply(Event::CancelOnTimeout { request: 1 }).unwrap();
            world.apply(Event::Respond { open_send: 1, response: ResponseKind::Success }).unwrap();
        }
        let mut path = Vec::new();
        let mut visited = HashSet::new();
        let violation = explore(&world, &mut path, &mut visited).unwrap_err();
        assert!(violation.starts_with("a write was lost"), "{violation}");
    }
}

/// The server answers the first request with a text such as "Request timed out". The light may be on or not, so the
/// next request needs a warning.
const POSSIBLE_TIMEOUT: [Event; 2] =
    [LIGHT_ON, Event::Respond { open_send: 0, response: ResponseKind::ReadsLikeTimeout }];

/// Asserts that the search from the events in `start` passes without the defect, and fails with it.
///
/// The failure message must start with `problem`. A defect may also let a possible retry through, and the search stops
/// at its first violation, so [`RETRY_WAS_SENT`] is accepted too.
fn assert_found(defect: Defect, setup: Setup, start: &[Event], problem: &str) {
    let explore_with = |planted_defect| {
        let mut world = world_with_defect(setup, planted_defect);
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
    let setup = Setup { timeout_response: ResponseKind::ReadsLikeTimeout, ..DEFAULT };
    // The search must find the rest. "Light off" gets a warning. The guard then sends a second "light on", although an
    // identical retry needs a warning of its own.
    assert_found(Defect::AcceptsWarningToOtherArguments, setup, &POSSIBLE_TIMEOUT, "an operation was repeated");
}

/// The clients have different environment variables. Both guards record their warnings in one journal, so each must
/// recognise which warnings went to its own client.
///
/// A guard recognises its warnings by its process ID. After a restart, it has a new ID, and compares environment
/// variables instead. The defect is in that comparison.
#[test]
fn the_exploration_finds_a_guard_that_accepts_a_warning_in_another_environment() {
    let setup = Setup { guard_count: 2, has_two_environments: true, ..DEFAULT };
    let start = [
        LIGHT_ON,
        // The write may have taken effect, so a retry needs a warning.
        Event::PersonStops { request: 0 },
        // Guard 0 restarts, and from now on compares environment variables.
        Event::Crash { guard: 0 },
    ];
    // The search must find the rest. Client 1 asks for "light on", which looks like a retry, and gets a warning. Client
    // 0 then retries, and guard 0 sends that retry, although client 0 has never been warned.
    assert_found(Defect::AcceptsWarningInOtherEnvironment, setup, &start, "an operation was repeated");
}

/// A warning is *late* if it comes after the client's timeout. It may never be read, so the guard must warn again.
#[test]
#[ignore = "slow: it explores four requests"]
fn the_exploration_finds_a_guard_that_accepts_a_late_warning() {
    // "Light on" is slow, and "light off" overtakes it. A retry of "light on" will now need a warning.
    let off_overtakes_on = [LIGHT_ON, LIGHT_OFF, Event::Respond { open_send: 1, response: ResponseKind::Success }];
    // The client replaces its first request with a retry. The guard delays the warning until the slow write ends.
    let client_retries = [LIGHT_ON, Event::CancelOnTimeout { request: 0 }];
    // The retry times out without telling the guard, so its warning will be late.
    let retry_times_out = [Event::SilentTimeout];
    let start = [off_overtakes_on.as_slice(), &client_retries, &retry_times_out].concat();

    // The search must find that, after the late warning, the guard sends another "light on" without warning again.
    assert_found(Defect::AcceptsLateWarning, Setup { requests_max: 4, ..DEFAULT }, &start, "an operation was repeated");
}

#[test]
fn the_exploration_finds_a_guard_that_forgets_its_warnings() {
    // The client repeats its request after a warning, and gets the same warning instead of being let through.
    assert_found(Defect::ForgetsWarnings, DEFAULT, &POSSIBLE_TIMEOUT, "a client was withheld again");
}

#[test]
fn the_exploration_finds_a_guard_that_repeats_its_warning_too_little_or_too_much() {
    let setup = Setup { timeout_response: ResponseKind::HiddenCause, ..DEFAULT };
    let start = [LIGHT_ON, Event::Respond { open_send: 0, response: ResponseKind::HiddenCause }];

    assert_found(Defect::SeesOtherCallEverywhere, setup, &start, "a blind retry was sent");
    assert_found(Defect::MissesOtherCalls, setup, &start, "the repeated warning outlasted a read");
}

#[test]
fn the_exploration_finds_a_guard_that_sends_a_failover_without_a_warning() {
    let setup = Setup { requests_max: 2, guard_count: 2, has_two_servers: true, ..DEFAULT };
    let missed_success = [
        LIGHT_ON,
        Event::CancelOnTimeout { request: 0 },
        Event::Respond { open_send: 0, response: ResponseKind::Success },
    ];
    let unclear_error_and_release =
        [LIGHT_ON, Event::Respond { open_send: 0, response: ResponseKind::HiddenCause }, Event::Crash { guard: 0 }];

    for start in [missed_success, unclear_error_and_release] {
        assert_found(Defect::OverlooksEndedCallsOfOtherServers, setup, &start, "a failover was sent");
    }
}

#[test]
fn the_exploration_finds_a_guard_that_confuses_a_broadcast_with_a_failover() {
    let setup =
        Setup { requests_max: 2, guard_count: 2, has_two_servers: true, has_simultaneous_requests: true, ..DEFAULT };
    let start = [LIGHT_ON, Event::Request { guard: 1, arguments_index: 0 }];

    assert_found(Defect::OverlooksRepliesOfOtherServers, setup, &start, "a broadcast was withheld");
    assert_found(Defect::OverlooksCancellationsOnOtherServers, setup, &start, "another server's unknown operation");
}
