//! A client may fail over to another server. A release may also change the server's command, which makes it another
//! server in the journal.

use serde_json::json;

use super::harness::{Guard, ONCE, REPEATED, Setup, assert_error, assert_replay, failure, mail, success};
use crate::support::effort;

const SECRET: &str = "502 Bad Gateway for account 77";

fn payment() -> serde_json::Value {
    json!({ "amount": 5, "idempotency_key": "a" })
}

const UNKNOWN_OUTCOMES: [fn(Guard); 2] = [
    |mut old| {
        old.completes("pay", &payment(), &failure(SECRET));
        old.close();
    },
    |mut old| {
        old.forwarded("pay", &payment());
        old.kill();
    },
];

#[test]
fn the_repeat_of_an_unknown_call_gets_the_repeated_warning_under_any_option() {
    for leave_unknown in UNKNOWN_OUTCOMES {
        for options in effort::sampled([&[][..], &["--strict"], &["--trust-keys"], &["--identity", "pay=amount"]], 3) {
            let setup = Setup::new();
            leave_unknown(setup.start(options));
            let mut new = setup.start_server("release 2", options);

            let warnings = [(); 3].map(|()| new.intercepted("pay", &payment()));
            new.reads();

            for warning in warnings {
                assert_error(&warning, &["a server with another command", REPEATED, "guard list --journal"]);
                assert!(!warning.to_string().contains("guard resolve"), "{warning}");
                assert!(!warning.to_string().contains("quoted"), "{warning}");
            }
            assert!(new.forwards("pay", &payment()), "{options:?}");
        }
    }
}

#[test]
fn a_release_in_a_new_directory_is_held_until_it_makes_a_different_call() {
    for leave_unknown in UNKNOWN_OUTCOMES {
        let setup = Setup::new();
        leave_unknown(setup.start_in("release 1", &[]));
        let mut new = setup.start_server("release 2", &[]);

        assert!(!new.forwards("pay", &payment()));
        setup.start_in("release 1", &[]).reads();
        assert!(!new.forwards("pay", &payment()));
        new.reads();

        assert!(new.forwards("pay", &payment()));
    }
}

#[test]
fn a_different_call_since_the_unknown_one_leaves_one_warning() {
    for leave_unknown in UNKNOWN_OUTCOMES {
        let setup = Setup::new();
        leave_unknown(setup.start(&[]));
        let mut new = setup.start_server("release 2", &[]);

        new.completes("pay", &json!({ "amount": 6 }), &success("paid"));

        assert_eq!([(); 2].map(|()| new.forwards("pay", &payment())), [false, true]);
    }
}

#[test]
fn only_a_finding_of_no_effect_releases_a_warned_repeat() {
    for (finding, is_sent) in [("--not-applied", true), ("--applied", false)] {
        let setup = Setup::new();
        UNKNOWN_OUTCOMES[0](setup.start(&[]));
        let mut new = setup.start_server("release 2", &[]);
        new.intercepted("pay", &payment());

        setup.resolve(finding);

        assert_eq!(new.forwards("pay", &payment()), is_sent, "{finding}");
    }
}

#[test]
fn the_old_server_still_refuses_the_repeat() {
    let setup = Setup::new();
    UNKNOWN_OUTCOMES[0](setup.start(&[]));
    let mut new = setup.start_server("release 2", &[]);
    new.intercepted("pay", &payment());
    new.reads();

    assert_error(&setup.start(&[]).intercepted("pay", &payment()), &["unknown: escalate"]);
}

#[test]
fn under_strict_no_other_call_of_another_server_holds_anything_back() {
    let setup = Setup::new();
    let mut old = setup.start(&[]);
    old.completes("order", &mail("unknown"), &failure(SECRET));
    old.completes("send", &mail("failed"), &failure("no such folder"));
    old.completes("log", &mail("hidden"), &failure("Error executing tool log"));
    old.forwarded("send", &mail("running"));
    old.times_out("send", &mail("given up"));
    let mut new = setup.start_server("release 2", &["--strict"]);

    for (tool, text) in [("order", "other"), ("send", "unknown"), ("send", "failed"), ("log", "hidden")] {
        new.completes(tool, &mail(text), &success("done"));
    }
}

pub(super) const HIDDEN_CAUSE: &str = "Error executing tool send";
const VAGUE: &str = "Error: Function failed.";

/// How the call `send` with the text "hi" ends on the first server.
#[derive(Clone, Copy, Debug)]
enum Ending {
    StillRunningAfterTimeout,
    Stopped,
    SucceededAfterTimeout,
    FailedAfterTimeout(&'static str),
    Succeeded,
    Failed(&'static str),
}

impl Ending {
    fn bring_about(self, guard: &mut Guard) {
        let arguments = mail("hi");
        match self {
            Self::StillRunningAfterTimeout => _ = guard.times_out("send", &arguments),
            Self::Stopped => {
                let (id, _) = guard.forwarded("send", &arguments);
                guard.cancel_because(id, "AbortError");
                guard.server_receives();
            }
            Self::SucceededAfterTimeout => {
                let request = guard.times_out("send", &arguments);
                guard.respond(&request, &success("sent for account 77"));
            }
            Self::FailedAfterTimeout(error) => {
                let request = guard.times_out("send", &arguments);
                guard.respond(&request, &failure(error));
            }
            Self::Succeeded => _ = guard.completes("send", &arguments, &success("sent")),
            Self::Failed(error) => _ = guard.completes("send", &arguments, &failure(error)),
        }
        guard.assert_quiet();
    }
}

/// How often the call is withheld before it is sent, up to 3.
fn warnings_until_sent(guard: &mut Guard, tool: &str) -> usize {
    (0..3).take_while(|_| !guard.forwards(tool, &mail("hi"))).count()
}

#[test]
fn a_missed_result_or_an_exited_guards_unclear_error_costs_another_server_one_warning() {
    struct Case {
        ending: Ending,
        has_exited: bool,
        warnings: usize,
    }
    let cases = [
        Case { ending: Ending::StillRunningAfterTimeout, has_exited: false, warnings: 1 },
        Case { ending: Ending::Stopped, has_exited: false, warnings: 1 },
        Case { ending: Ending::SucceededAfterTimeout, has_exited: false, warnings: 1 },
        Case { ending: Ending::SucceededAfterTimeout, has_exited: true, warnings: 1 },
        Case { ending: Ending::FailedAfterTimeout("disk full"), has_exited: false, warnings: 1 },
        Case { ending: Ending::FailedAfterTimeout(HIDDEN_CAUSE), has_exited: false, warnings: 1 },
        Case { ending: Ending::Failed(HIDDEN_CAUSE), has_exited: true, warnings: 1 },
        Case { ending: Ending::Failed(VAGUE), has_exited: true, warnings: 1 },
        Case { ending: Ending::Failed(HIDDEN_CAUSE), has_exited: false, warnings: 0 },
        Case { ending: Ending::Failed(VAGUE), has_exited: false, warnings: 0 },
        Case { ending: Ending::Failed("disk full"), has_exited: true, warnings: 0 },
        Case { ending: Ending::FailedAfterTimeout("Input validation error: no"), has_exited: false, warnings: 0 },
        Case { ending: Ending::Succeeded, has_exited: true, warnings: 0 },
    ];
    for Case { ending, has_exited, warnings } in effort::sampled(cases, 3) {
        let setup = Setup::new();
        let mut first = setup.start(&[]);
        ending.bring_about(&mut first);
        if has_exited {
            first.kill();
        }

        let mut second = setup.start_server("second", &[]);

        assert_eq!(warnings_until_sent(&mut second, "send"), warnings, "{ending:?}, exited: {has_exited}");
    }
}

#[test]
fn the_warning_after_a_failover_quotes_nothing_and_leaves_the_result_to_the_first_server() {
    let setup = Setup::new();
    let mut first = setup.start_in("release 1", &[]);
    Ending::SucceededAfterTimeout.bring_about(&mut first);
    let mut second = setup.start_server("second", &[]);

    second.completes("send", &mail("another text"), &success("sent"));
    let warning = second.intercepted("send", &mail("hi"));

    assert_error(&warning, &["a server with another command", ONCE]);
    assert!(!warning.to_string().contains("account 77"), "{warning}");
    assert_replay(&first.intercepted("send", &mail("hi")), "sent for account 77");
}

#[test]
fn the_end_of_the_first_call_brings_no_second_warning_on_another_server() {
    let setup = Setup::new();
    let mut first = setup.start(&[]);
    let request = first.times_out("send", &mail("hi"));
    let mut second = setup.start_server("second", &[]);
    assert_error(&second.intercepted("send", &mail("hi")), &[ONCE]);

    first.respond(&request, &success("sent"));
    first.assert_quiet();

    assert!(second.forwards("send", &mail("hi")));
}

#[test]
fn a_failover_is_suspected_for_ten_minutes_after_the_reply_or_the_clients_timeout() {
    for (ending, suspected_seconds) in [(Ending::Failed(HIDDEN_CAUSE), 600), (Ending::SucceededAfterTimeout, 659)] {
        for (seconds, warnings) in [(suspected_seconds - 1, 1), (suspected_seconds, 0)] {
            let setup = Setup::new();
            let mut first = setup.start(&[]);
            ending.bring_about(&mut first);
            first.kill();

            setup.pass_seconds(seconds);

            let mut second = setup.start_server("second", &[]);
            assert_eq!(warnings_until_sent(&mut second, "send"), warnings, "{ending:?}, {seconds} s");
        }
    }
}

#[test]
fn a_client_that_has_the_repeated_warning_from_one_server_may_use_another() {
    let setup = Setup::new();
    let mut first = setup.start(&[]);
    Ending::Failed(HIDDEN_CAUSE).bring_about(&mut first);
    assert_error(&first.intercepted("send", &mail("hi")), &[REPEATED]);

    first.kill();

    assert_eq!(warnings_until_sent(&mut setup.start_server("second", &[]), "send"), 0);
}

#[test]
fn a_read_or_a_resolved_call_costs_another_server_no_warning() {
    let setup = Setup::new();
    let mut first = setup.start(&[]);
    first.times_out("send", &mail("hi"));
    setup.resolve("--applied");
    first.times_out("get_job", &mail("hi"));

    let mut second = setup.start_server("second", &[]);

    for tool in ["get_job", "send"] {
        assert_eq!(warnings_until_sent(&mut second, tool), 0, "{tool}");
    }
}

const SAFETY_OPTIONS: [&[&str]; 2] = [&["--strict"], &["--identity", "send=to"]];

#[test]
fn a_safety_option_gives_the_same_one_warning_after_a_failover() {
    let endings = [Ending::StillRunningAfterTimeout, Ending::SucceededAfterTimeout];
    for options in SAFETY_OPTIONS {
        for ending in effort::sampled(endings, 2) {
            let setup = Setup::new();
            let mut first = setup.start(options);
            ending.bring_about(&mut first);

            let mut second = setup.start_server("second", options);

            assert_error(&second.intercepted("send", &mail("hi")), &["a server with another command", ONCE]);
            assert!(second.forwards("send", &mail("hi")), "{options:?} {ending:?}");
        }
    }
}

#[test]
fn a_safety_option_lets_a_seen_success_be_repeated_on_another_server() {
    for options in SAFETY_OPTIONS {
        let setup = Setup::new();
        let mut first = setup.start(options);
        Ending::Succeeded.bring_about(&mut first);

        assert!(setup.start_server("second", options).forwards("send", &mail("hi")), "{options:?}");
    }
}
