//! Code may retry without reading a warning, so some repeats get it until another call or 10 minutes have passed.

use serde_json::{Value, json};

use super::harness::{Guard, ONCE, REPEATED, Setup, assert_error, assert_replay, failure, mail, success};
use crate::support::effort;

const HIDDEN_CAUSE: &str = "Error executing tool send: ";
const RESOLVE: &str = "guard resolve 1 --journal";

struct Doubt {
    /// Leaves call 1, which is `send` with the text "hi", in doubt.
    cause: fn(&Setup, &mut Guard),
    words: &'static str,
    can_be_resolved: bool,
}

fn stop(guard: &mut Guard, reason: Option<&str>) {
    let (id, _) = guard.forwarded("send", &mail("hi"));
    match reason {
        Some(reason) => guard.cancel_because(id, reason),
        None => guard.cancel_without_reason(id),
    }
    assert_eq!(guard.server_receives()["method"], "notifications/cancelled");
}

/// The client gives up, another write comes in between, and then the server responds.
fn end_unseen_after_other_write(guard: &mut Guard, result: &Value) {
    let request = guard.times_out("send", &mail("hi"));
    guard.completes("set", &mail("off"), &success("is off"));
    guard.respond(&request, result);
    guard.assert_quiet();
}

const DOUBTS: [Doubt; 5] = [
    Doubt {
        cause: |_, guard| _ = guard.completes("send", &mail("hi"), &failure(HIDDEN_CAUSE)),
        words: "hides its cause",
        can_be_resolved: true,
    },
    Doubt { cause: |_, guard| stop(guard, Some("caller cancelled")), words: "was stopped", can_be_resolved: true },
    Doubt { cause: |_, guard| stop(guard, Some("context canceled")), words: "was stopped", can_be_resolved: true },
    Doubt {
        cause: |_, guard| end_unseen_after_other_write(guard, &success("sent as m-7")),
        words: "sent as m-7",
        can_be_resolved: false,
    },
    Doubt {
        cause: |setup, guard| {
            end_unseen_after_other_write(guard, &failure("502 Bad Gateway"));
            setup.resolve("--applied");
        },
        words: "as a person confirmed",
        can_be_resolved: true,
    },
];

fn in_doubt(doubt: &Doubt) -> (Setup, Guard) {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    (doubt.cause)(&setup, &mut guard);
    (setup, guard)
}

#[test]
fn a_loop_that_reads_no_warning_never_gets_through() {
    for doubt in &DOUBTS {
        let (setup, mut guard) = in_doubt(doubt);

        let warnings = [(); 4].map(|()| guard.intercepted("send", &mail("hi")));

        for warning in warnings {
            assert_error(&warning, &[doubt.words, REPEATED]);
            assert_eq!(warning.to_string().contains(RESOLVE), doubt.can_be_resolved, "{warning}");
        }
        assert_eq!(guard.log_line(), "retryscope guard: withheld send: call 1 may have taken effect");
        assert_eq!(setup.unresolved().len(), 0);
    }
}

#[test]
fn any_different_call_after_the_warning_releases_the_repeat() {
    for doubt in effort::sampled(&DOUBTS, DOUBTS.len()) {
        for (tool, text) in [("read", "hi"), ("set", "hi"), ("order", "hi"), ("send", "bye")] {
            let (_setup, mut guard) = in_doubt(doubt);
            guard.intercepted("send", &mail("hi"));

            guard.completes(tool, &mail(text), &failure("no such folder"));

            assert!(guard.forwards("send", &mail("hi")), "{tool} after {}", doubt.words);
        }
    }
}

#[test]
fn a_different_call_before_the_repeat_leaves_one_warning() {
    for doubt in &DOUBTS {
        let (_setup, mut guard) = in_doubt(doubt);

        guard.reads();

        assert_error(&guard.intercepted("send", &mail("hi")), &[doubt.words, ONCE]);
        assert!(guard.forwards("send", &mail("hi")));
    }
}

#[test]
fn a_loop_of_editing_and_building_pays_one_warning_for_each_build() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    guard.completes("send", &mail("build"), &failure(HIDDEN_CAUSE));

    for edit in ["a", "b", "c", "d"] {
        guard.completes("order", &mail(edit), &success("edited"));
        assert_error(&guard.intercepted("send", &mail("build")), &[ONCE]);
        guard.completes("send", &mail("build"), &failure(HIDDEN_CAUSE));
    }
}

#[test]
fn the_repeat_is_released_ten_minutes_after_the_first_warning() {
    for doubt in &DOUBTS {
        let (setup, mut guard) = in_doubt(doubt);
        guard.assert_quiet();

        for minutes in [0, 5, 4] {
            setup.pass_minutes(minutes);
            assert_error(&guard.intercepted("send", &mail("hi")), &[REPEATED]);
            guard.assert_quiet();
        }
        setup.pass_minutes(1);

        assert!(guard.forwards("send", &mail("hi")), "{}", doubt.words);
    }
}

#[test]
fn a_client_that_starts_a_guard_for_each_call_is_held_and_released_alike() {
    let (setup, guard) = in_doubt(&DOUBTS[0]);
    guard.close();

    let guard_count = effort::either(20, 4);
    for _ in 0..guard_count {
        let mut guard = setup.start(&[]);
        assert_error(&guard.intercepted("send", &mail("hi")), &[REPEATED]);
        guard.close();
        setup.pass_seconds(600 / guard_count);
    }

    assert!(setup.start(&[]).forwards("send", &mail("hi")));
}

#[test]
fn the_printed_command_releases_the_repeat_at_once() {
    for doubt in DOUBTS.iter().filter(|doubt| doubt.can_be_resolved) {
        let (setup, mut guard) = in_doubt(doubt);
        guard.intercepted("send", &mail("hi"));

        assert_eq!(setup.run(&["resolve", "1", "--not-applied"]).0, 0);

        assert!(guard.forwards("send", &mail("hi")), "{}", doubt.words);
    }
}

#[test]
fn only_a_forwarded_tool_call_from_the_same_directory_counts() {
    let (setup, mut guard) = in_doubt(&DOUBTS[0]);
    assert!(!guard.forwards("send", &mail("withheld")));
    guard.intercepted("send", &mail("hi"));

    guard.exchange("resources/read", &json!({}), &json!({}));
    setup.start_in("elsewhere", &[]).reads();
    assert!(!guard.forwards("send", &mail("hi")));

    setup.start_server("files", &[]).reads();
    assert!(guard.forwards("send", &mail("hi")));
}

#[test]
fn a_read_while_the_call_still_runs_does_not_count() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let (id, request) = guard.forwarded("send", &mail("hi"));
    guard.reads();
    setup.start(&[]).reads();
    guard.respond(&request, &failure(HIDDEN_CAUSE));
    guard.result_of(id);

    assert!((0..2).all(|_| !guard.forwards("send", &mail("hi"))));
}

#[test]
fn an_sdk_that_cancels_after_an_ordinary_error_gets_the_repeated_warning() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let (id, request) = guard.forwarded("send", &mail("hi"));
    guard.completes("set", &mail("off"), &success("is off"));
    guard.respond(&request, &failure("disk full"));
    guard.result_of(id);

    guard.cancel_because(id, "caller cancelled");

    assert!((0..2).all(|_| !guard.forwards("send", &mail("hi"))));
}

/// The tool `report` has an output schema, for which the guard cannot make up a success.
#[test]
fn a_confirmation_in_the_form_of_an_error_does_not_release_a_loop() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    guard.completes("report", &mail("hi"), &failure("502 Bad Gateway"));
    setup.resolve("--applied");

    assert_error(&guard.intercepted("report", &mail("hi")), &["Tell the user that it is done"]);
    assert_error(&guard.intercepted("report", &mail("hi")), &["as a person confirmed", REPEATED]);

    guard.reads();
    assert!(guard.forwards("report", &mail("hi")));
}

#[test]
fn every_other_doubt_still_costs_one_warning() {
    let causes: [fn(&mut Guard); 6] = [
        |guard| _ = guard.completes("send", &mail("hi"), &failure("no such folder")),
        |guard| _ = guard.completes("send", &mail("hi"), &success("Still running")),
        |guard| _ = guard.completes("send", &mail("hi"), &success("Closed issue #12: Login timed out")),
        |guard| stop(guard, Some("AbortError: The operation was aborted.")),
        |guard| stop(guard, None),
        |guard| end_unseen_after_other_write(guard, &failure("no such folder")),
    ];
    for cause in causes {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);

        cause(&mut guard);

        assert_error(&guard.intercepted("send", &mail("hi")), &[ONCE]);
        assert!(guard.forwards("send", &mail("hi")));
    }
}

#[test]
fn other_arguments_and_other_directories_still_get_one_warning() {
    for doubt in &DOUBTS {
        let (setup, mut guard) = in_doubt(doubt);
        let mut elsewhere = setup.start_in("elsewhere", &[]);

        for (guard, text) in [(&mut guard, "bye"), (&mut elsewhere, "hi")] {
            assert_error(&guard.intercepted("send", &mail(text)), &[ONCE]);
            guard.completes("send", &mail(text), &success("sent"));
        }
    }
}

#[test]
fn a_success_that_follows_an_sdks_cancellation_is_still_shared() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let (id, request) = guard.forwarded("send", &mail("hi"));
    guard.cancel_because(id, "caller cancelled");
    guard.server_receives();
    guard.intercepted("send", &mail("hi"));

    guard.respond(&request, &success("sent"));
    guard.assert_quiet();

    assert_replay(&guard.intercepted("send", &mail("hi")), "sent");
    assert!(guard.forwards("send", &mail("hi")));
}

#[test]
fn a_read_after_a_success_does_not_write_to_the_journal() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    guard.completes("send", &mail("hi"), &success("sent"));
    guard.assert_quiet();
    let other = setup.open_journal();
    let changes = || other.query_row("PRAGMA data_version", [], |row| row.get::<_, i64>(0)).unwrap();
    let before = changes();

    guard.reads();

    assert_eq!(changes(), before);
}
