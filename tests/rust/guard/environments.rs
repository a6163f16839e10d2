//! Configuration entries that differ only in their environment variables.

use std::fs;

use serde_json::json;

use crate::guard::harness::{Guard, ONCE, REPEATED, Setup, assert_error, failure, mail, success};

fn two_databases(setup: &Setup, options: &[&str]) -> [Guard; 2] {
    ["staging", "production"].map(|database| setup.start_for(database, options))
}

#[test]
fn each_environment_gets_all_of_its_parallel_writes() {
    let setup = Setup::new();
    let mut guards = two_databases(&setup, &[]);
    let mut open = Vec::new();
    for row in 0..10 {
        for index in [row % 2, 1 - row % 2] {
            open.push((index, guards[index].forwarded("send", &mail(&row.to_string()))));
        }
    }
    for (index, (id, request)) in open {
        let result = success(&format!("inserted in {index}"));
        guards[index].respond(&request, &result);
        assert_eq!(guards[index].result_of(id), result);
    }
}

#[test]
fn an_unseen_result_is_neither_shared_nor_quoted() {
    for result in [success("private"), failure("private folder is missing")] {
        let setup = Setup::new();
        let [mut staging, mut production] = two_databases(&setup, &[]);
        let request = staging.times_out("send", &mail("hi"));
        staging.respond(&request, &result);
        staging.assert_quiet();
        for text in ["hello", "hi"] {
            let warning = production.intercepted("send", &mail(text));
            let is_repeat_of_success = text == "hi" && result["isError"] != true;
            assert_error(&warning, &["another environment", if is_repeat_of_success { REPEATED } else { ONCE }]);
            assert!(!warning.to_string().contains("private"), "{warning}");
        }
        production.reads();
        assert_eq!(staging.intercepted("send", &mail("hi"))["_meta"]["idempotentReplayed"], true);
        production.completes("send", &mail("hi"), &success("sent"));
    }
}

#[test]
fn a_call_is_not_sent_while_one_that_timed_out_elsewhere_still_runs() {
    let setup = Setup::new();
    let [mut before, mut after] = two_databases(&setup, &[]);
    let request = before.times_out("send", &mail("hi"));
    for _ in 0..2 {
        assert_error(&after.intercepted_after_wait(&setup, "send", &mail("hi")), &["not sent"]);
    }
    before.respond(&request, &success("sent"));
    before.assert_quiet();

    assert_error(&after.intercepted("send", &mail("hi")), &["succeeded", REPEATED]);
    after.reads();
    assert!(after.forwards("send", &mail("hi")));
}

#[test]
fn an_unknown_call_is_refused_in_every_environment_and_resent_only_in_its_own() {
    let setup = Setup::new();
    let [mut staging, mut production] = two_databases(&setup, &["--trust-keys"]);
    let payment = json!({ "amount": 5, "idempotency_key": "first" });
    staging.completes("pay", &payment, &failure("private: timed out"));
    for _ in 0..2 {
        let refusal = production.intercepted("pay", &payment);
        assert_error(&refusal, &["unknown: escalate", "another environment"]);
        assert!(!refusal.to_string().contains("private"), "{refusal}");
    }
    setup.resolve("--applied");
    assert_error(&production.intercepted("pay", &payment), &["took effect", REPEATED]);
    production.reads();
    production.completes("pay", &json!({ "amount": 5 }), &success("paid"));
}

#[test]
fn an_identity_runs_once_in_all_environments_and_is_shared_in_one() {
    let setup = Setup::new();
    let [mut staging, mut production] = two_databases(&setup, &["--identity", "send=to"]);
    staging.completes("send", &mail("hi"), &success("private"));
    for _ in 0..2 {
        let refusal = production.intercepted("send", &mail("hello"));
        assert_error(&refusal, &["another environment", "guard resolve 1"]);
        assert!(!refusal.to_string().contains("private"), "{refusal}");
    }
}

#[test]
fn a_person_is_not_asked_again_about_an_identity_from_another_place() {
    let options = ["--identity", "send=to"];
    let setup = Setup::new();
    setup.start_for("before", &options).completes("send", &mail("hi"), &failure("502 Bad Gateway"));
    setup.resolve("--applied");
    for mut guard in [setup.start_for("after", &options), setup.start_in("project", &options)] {
        for _ in 0..2 {
            let reply = guard.intercepted("send", &mail("hello"));
            assert_error(&reply, &["Tell the user that it is done"]);
            assert!(!format!("{reply} {}", guard.log_line()).contains("resolve"), "{reply}");
        }
    }
}

#[test]
fn a_key_moves_to_another_environment_once_but_a_late_result_does_not() {
    let setup = Setup::new();
    let [mut before, mut after] = two_databases(&setup, &[]);
    let payment = json!({ "amount": 5 });
    let first = before.times_out("pay", &payment);
    setup.resolve("--not-applied");
    let first_arguments = &first["params"]["arguments"];
    assert_eq!(&after.completes("pay", &payment, &success("paid")), first_arguments);
    assert_ne!(&after.completes("pay", &payment, &success("paid")), first_arguments);
    before.respond(&first, &success("private"));
    before.assert_quiet();
    assert!(!after.intercepted("pay", &payment).to_string().contains("private"));
}

#[test]
fn no_variable_reaches_the_journal_or_a_message() {
    let setup = Setup::new();
    let [mut first, mut second] = ["s3cret-1", "s3cret-2"].map(|database| setup.start_for(database, &[]));
    first.completes("send", &mail("hi"), &failure("timed out"));
    let refusal = second.intercepted("send", &mail("hi")).to_string();
    let mut texts = vec![refusal, second.log_line(), setup.run(&["list", "--format", "json"]).1];
    for name in ["guard.db", "guard.db-wal"] {
        texts.push(String::from_utf8_lossy(&fs::read(setup.journal().with_file_name(name)).unwrap()).into_owned());
    }
    assert!(texts.iter().all(|text| !text.contains("s3cret") && !text.contains("DATABASE")));
}

#[test]
fn a_rewording_is_not_sent_during_the_repeat_of_a_call_that_was_not_applied() {
    for database in ["staging", "production"] {
        let setup = Setup::new();
        let payment = json!({ "amount": 5 });
        let mut before = setup.start_for("staging", &[]);
        before.times_out("pay", &payment);
        setup.resolve("--not-applied");

        let mut after = setup.start_for(database, &[]);
        after.forwarded("pay", &payment);
        let rewording = json!({ "amount": 5, "note": "again" });
        assert_error(&setup.start_for(database, &[]).intercepted_after_wait(&setup, "pay", &rewording), &["not sent"]);
    }
}
