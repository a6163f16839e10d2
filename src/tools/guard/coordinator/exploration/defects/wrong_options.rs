//! Tests that the [model checker](super::super) catches a guard whose options do not fit its situation.
//!
//! Each case has two setups. `reality` says whether the server honours keys, how the clients differ, and what the user
//! expects. The guards run with `guard_options` instead. For example, a guard may trust keys that the server ignores.

use super::{LIGHT_ON, RETRY_WAS_SENT};
use crate::guard::coordinator::exploration::{
    DEFAULT, Event, KNOWS_CLIENT_TIMEOUT, ResponseKind, STRICT, Setup, TRUSTING_KEYS, World, explore_from_start,
};

const IMPATIENT: Setup = Setup { may_time_out_early: true, ..DEFAULT };

struct WrongOptions {
    reality: Setup,
    guard_options: Setup,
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
        WrongOptions { reality: DEFAULT, guard_options: TRUSTING_KEYS, problem: "an operation was repeated" },
        // The guard assumes that the client has read a late result.
        WrongOptions { reality: KNOWS_CLIENT_TIMEOUT, guard_options: DEFAULT, problem: RETRY_WAS_SENT },
        // The guard only warns, when it should wait for a person.
        WrongOptions { reality: STRICT, guard_options: KNOWS_CLIENT_TIMEOUT, problem: RETRY_WAS_SENT },
        // The guard takes a copy for a retry.
        WrongOptions {
            reality: Setup { has_simultaneous_requests: true, ..DEFAULT },
            guard_options: DEFAULT,
            problem: "a write was lost",
        },
        // The guard does not know that its client may time out after 5 s.
        WrongOptions { reality: IMPATIENT, guard_options: DEFAULT, problem: "an operation was repeated" },
        // The guard waits for a person, when it should only warn.
        WrongOptions { reality: KNOWS_CLIENT_TIMEOUT, guard_options: STRICT, problem: "a person was needed" },
    ];
    for WrongOptions { reality, guard_options, problem } in cases {
        let violation =
            explore_from_start(Setup { requests_max: 2, ..reality }, Setup { requests_max: 2, ..guard_options })
                .unwrap_err();
        assert!(violation.starts_with(problem), "{violation}");
    }
}

#[test]
fn the_exploration_finds_a_guard_that_takes_two_environments_for_one() {
    // The clients' environment variables name two different databases. But the guards miss that difference, and wrongly
    // use each other's results.
    let guard_options = Setup { requests_max: 2, guard_count: 2, ..DEFAULT };
    let reality = Setup { has_two_environments: true, ..guard_options };
    let mut world = World::new(reality, guard_options);
    // Guard 0 sends "light on", whose `arguments_index` is 0.
    world.apply(LIGHT_ON).unwrap();

    // Guard 1 should send its own "light on" at once. Instead, it makes the request wait for guard 0's call.
    let delay = world.apply(Event::Request { guard: 1, arguments_index: 0 }).unwrap_err();
    assert!(delay.starts_with("a call was delayed"), "{delay}");

    // Guard 1 then answers with the success of guard 0's call, so its own client's write never runs.
    world.apply(Event::Respond { open_send: 0, response: ResponseKind::Success }).unwrap();
    let loss = world.apply(Event::ReconsiderRequests { guard: 1 }).unwrap_err();
    assert!(loss.starts_with("a write was lost"), "{loss}");
}
