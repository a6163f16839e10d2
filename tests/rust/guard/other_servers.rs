//! A release may change the server's command, which makes it another server in the journal.

use serde_json::json;

use super::harness::{Guard, REPEATED, Setup, assert_error, failure, mail, success};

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
        for options in [&[][..], &["--strict"], &["--trust-keys"], &["--identity", "pay=amount"]] {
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
fn no_other_call_of_another_server_holds_anything_back() {
    let setup = Setup::new();
    let mut old = setup.start(&[]);
    old.completes("order", &mail("unknown"), &failure(SECRET));
    old.completes("send", &mail("failed"), &failure("no such folder"));
    old.forwarded("send", &mail("running"));
    old.times_out("send", &mail("given up"));
    old.completes("log", &mail("hidden"), &failure("Error executing tool log"));
    let mut new = setup.start_server("release 2", &["--strict"]);

    for (tool, text) in
        [("order", "other"), ("send", "unknown"), ("send", "failed"), ("send", "running"), ("send", "given up")]
    {
        new.completes(tool, &mail(text), &success("done"));
    }
    assert!(new.forwards("log", &mail("hidden")));
}
