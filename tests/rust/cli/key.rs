//! `retryscope key`, which derives the intent key of a call.

use super::{Output, run};
use crate::support::text::{assert_contains, assert_starts_with};

fn key(args: &str) -> Output {
    run(["key", "--task", "task-42", "--tool", "create_charge", "--args", args])
}

#[test]
fn key_derives_the_intent_key() {
    for args in [r#"{"customer":"acme","amountCents":4900}"#, r#"{ "amountCents": 4.9e3, "customer": "\u0061cme" }"#] {
        let output = key(args);

        output.assert_status(0);
        assert_eq!(output.stdout, "task-42:create_charge:d92921d3b53e\n", "{args}");
        assert_eq!(output.stderr, "");
    }
}

#[test]
fn the_key_depends_on_the_values_and_not_on_their_spelling() {
    let one = key(r#"{"b": {"z": 1.0, "a": [{"y": -0, "x": "\/"}]}, "\ufb33": 1, "\ud83d\ude00": 2}"#);

    assert_eq!(one, key(r#"{"😀":2,"\ufb33":1e0,"b":{"a":[{"x":"/","y":0}],"z":1}}"#));
    assert_ne!(one, key(r#"{"😀":2,"\ufb33":1,"b":{"a":[{"x":"/","y":0}],"z":2}}"#));
}

#[test]
fn invalid_arguments_are_rejected() {
    struct Case {
        args: &'static str,
        error: &'static str,
    }

    for Case { args, error } in [
        Case {
            args: r#"{"a": 1, "a": 2}"#,
            error: "error: --args: a: duplicate field, allowed: each field once (line 1, column 10)\n",
        },
        Case { args: r#"{"a": NaN}"#, error: "error: --args: found NaN, allowed: a number (JSON has no NaN)" },
        Case { args: r#"{"a": 1} {}"#, error: "error: --args: " },
        Case { args: r#"{"a": "\ud800"}"#, error: "error: --args: a: found half of a surrogate pair" },
        Case { args: "[1]", error: "error: --args: found an array, allowed: an object" },
        Case { args: "", error: "error: --args: found nothing, allowed: a JSON value" },
        Case { args: "{\"\u{1b}[31m\": \u{202e}}", error: "error: --args: " },
    ] {
        let output = key(args);

        output.assert_rejected();
        assert_starts_with(&output.stderr, error);
    }
}

#[test]
fn an_empty_task_is_rejected() {
    let output = run(["key", "--task", "", "--tool", "t", "--args", "{}"]);

    output.assert_rejected();
    assert_contains(&output.stderr, "found an empty name, allowed: 1 to 200 characters");
}
