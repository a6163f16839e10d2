//! How the program explains its use: `--help`, `man`, `completions`, `fields` and usage errors.

use super::{Rejection, capture, file, program, run, stdout_of};
use crate::support::text::{assert_contains, assert_ends_with, assert_lacks, assert_starts_with};

#[test]
fn help_has_examples_and_goes_to_standard_output() {
    for args in [
        &["--help"] as &[&str],
        &["-h"],
        &["run", "--help"],
        &["check", "-h"],
        &["key", "-h"],
        &["summary", "-h"],
        &["export", "-h"],
        &["help"],
        &["help", "lesson", "check"],
    ] {
        assert_contains(&stdout_of(args), "Examples:\n  retryscope");
    }
}

#[test]
fn the_help_command_prints_the_same_as_the_option() {
    assert_eq!(stdout_of(["help", "lab"]), stdout_of(["lab", "--help"]));
}

#[test]
fn the_version_follows_the_programs_name() {
    assert_starts_with(&stdout_of(["--version"]), "retryscope 0.");
}

#[test]
fn help_wraps_at_the_terminals_width() {
    let wrapped = capture(program().arg("--help").env("COLUMNS", "60")).stdout;

    let prose = wrapped.split("Examples:").next().unwrap();
    assert!(prose.lines().all(|line| line.len() <= 60), "{prose}");
}

#[test]
fn help_has_no_single_quotes_because_cmd_cannot_read_them() {
    for command in ["guard", "import", "lab", "probe"] {
        let help = stdout_of([command, "--help"]).replace("'-h'", "");

        assert_lacks(&help, " '");
    }
}

#[test]
fn the_expect_examples_in_help_pass() {
    let help = capture(program().args(["check", "--help"]).env("COLUMNS", "110")).stdout;
    let examples: Vec<&str> = help.lines().filter(|line| line.trim_start().starts_with("\"expect\"")).collect();
    assert_eq!(examples.len(), 3, "{help}");

    let others = r#""others": [{"startsAt": "1m", "task": {"id": "task-43", "tool": "create_charge",
                                "args": {"customer": "acme", "amountCents": 4900}}}]"#;
    for (expect, others) in examples.into_iter().zip(["", others, others]) {
        let comma = if others.is_empty() { "" } else { ", " };
        let memo = r#"{"key": "none", "memo": "by-arguments"}"#;
        let text = format!(r#"{{"strategy": {memo}, "fault": "none", {expect}{comma}{others}}}"#);

        let output = run(["check", &file("help", "expect.json", &text)]);

        output.assert_status(0);
        assert_eq!(output.stderr, "", "{text}");
    }
}

#[test]
fn completions_cover_the_commands() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let script = stdout_of(["completions", shell]);

        for word in ["retryscope", "summary", "strategy"] {
            assert!(script.contains(word), "the script for {shell} lacks {word}");
        }
    }
}

#[test]
fn one_man_page_covers_the_commands() {
    let page = stdout_of(["man"]);

    for part in [
        ".TH retryscope 1",
        "COMMAND CHECK",
        "COMMAND KEY",
        "COMMAND LESSON CHECK",
        "EXIT STATUS",
        "\\-\\-scenario",
        "FILE",
    ] {
        assert_contains(&page, part);
    }
    assert!(!page.contains("(1)\n"), "the manual is one page");
}

#[test]
fn the_man_page_says_when_the_id_of_a_record_counts_as_a_key() {
    assert_contains(&stdout_of(["man"]), r"only if you pass \-\-contract keyed explicitly");
}

#[test]
fn every_field_has_a_line() {
    let all = stdout_of(["fields"]);

    for line in [
        "strategy.key: Which idempotency key an attempt carries. Values: none | per-attempt | per-intent | per-run | \
         after-first | hashed | pinned. Required.",
        "strategy.onExhausted: The status to report when no attempts are left. Values: fail | escalate | completed. \
         Default: fail.",
        "horizon: How long messages can still arrive after the last report. Work in progress at that point still \
         finishes. Values: a duration such as 90s. Default: 1h.",
        "strategy.timeout: How long an attempt or lookup waits for a response; at least 1 ms. Values: a duration such \
         as 90s. Default: 30s.",
    ] {
        assert!(all.lines().any(|one| one == line), "{line}\n{all}");
    }
    for line in all.lines() {
        assert_contains(line, ": ");
        assert_ends_with(line, ".");
    }
}

#[test]
fn a_field_is_found_by_the_end_of_its_path() {
    let one = stdout_of(["fields", "retryAfter"]);

    assert_eq!(one.lines().count(), 1, "{one}");
    assert_starts_with(&one, "fault[].service.rate-limited.retryAfter: ");
}

#[test]
fn fields_lists_only_the_matching_fields() {
    for line in stdout_of(["fields", "strategy"]).lines() {
        assert_contains(line, "strategy");
    }
}

#[test]
fn an_unknown_field_is_rejected() {
    let output = run(["fields", "nobody\u{1b}knows"]);

    output.assert_rejected();
    assert_contains(&output.stderr, "allowed: a field such as strategy.key");
}

#[test]
fn usage_errors_are_plain_text_and_exit_with_2() {
    let long = "x".repeat(10_000);
    for Rejection { args, error } in [
        Rejection {
            args: &["--strategy", "\u{1b}[31m\u{202e}abc"],
            error: r"invalid value '\u{1b}[31m\u{202e}abc' for '--strategy",
        },
        Rejection { args: &["--fault", "lost\nack"], error: r"invalid value 'lost\u{a}ack'" },
        Rejection { args: &["--fault", "lost-ak"], error: "a similar value exists: 'lost-ack'" },
        Rejection { args: &["--theme", "neon"], error: "default, light, dark, high-contrast, mono" },
        Rejection { args: &["--at", "5\u{9b}x"], error: r#"found "5\u{9b}x", allowed: a clock such as 00:37"# },
        Rejection { args: &["--at", "9999h"], error: r#"found "9999h""# },
        Rejection { args: &["ru\u{1b}n"], error: r"unrecognized subcommand 'ru\u{1b}n'" },
        Rejection { args: &["chek", "mine.json"], error: "some similar subcommands exist: 'schema', 'check'" },
        Rejection { args: &["mine.json"], error: "mine.json: there is no such file" },
        Rejection { args: &["--f\u{1b}oo"], error: r"unexpected argument '--f\u{1b}oo'" },
        Rejection { args: &["--f\u{200b}oo=1"], error: r"unexpected argument '--f\u{200b}oo'" },
        Rejection { args: &["man", "ex\u{7}tra"], error: r"unexpected argument 'ex\u{7}tra'" },
        Rejection { args: &["summary", "--\u{1b}"], error: r"unexpected argument '--\u{1b}'" },
        Rejection { args: &["summary", "--format", "yaml"], error: "possible values: text, json, markdown" },
        Rejection { args: &["run", "--format", "markdown"], error: "possible values: text, json" },
        Rejection { args: &["run", "--scenario", "a.json", "--fault", "none"], error: "cannot be used with" },
        Rejection { args: &["run", "--scenario", ""], error: "a value is required for '--scenario <FILE>'" },
        Rejection { args: &["--fault", "none", "summary"], error: "cannot be used with" },
        Rejection { args: &["check"], error: "<FILE>..." },
        Rejection { args: &["completions", "tcsh"], error: "possible values: bash, elvish, fish, powershell, zsh" },
        Rejection { args: &["key", "--task", "a"], error: "--tool <NAME>" },
        Rejection { args: &["--strategy", &long], error: "..." },
        Rejection {
            args: &["key", "--task", &long, "--tool", "t", "--args", "{}"],
            error: "found 10000 characters, allowed: 1 to 200",
        },
    ] {
        let output = run(args);

        output.assert_rejected();
        assert_starts_with(&output.stderr, "error: ");
        assert_contains(&output.stderr, error);
        assert!(output.stderr.len() < 1_000, "{}", output.stderr);
    }
}

#[test]
fn a_usage_error_does_not_repeat_a_password() {
    let output = run(["lab", "--upstream", "http://ann:hunter2-example@127.0.0.1:9"]);

    output.assert_rejected();
    assert_contains(&output.stderr, "without a user name");
    assert_lacks(&output.stderr, "hunter2");
}

#[cfg(unix)]
#[test]
fn non_utf8_arguments_exit_with_2() {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt as _;

    let option = run([OsStr::from_bytes(b"--strategy=\xff\x1b")]);
    let path = run(["check".as_ref(), OsStr::from_bytes(b"\xff\x1b[31m")]);

    option.assert_rejected();
    assert_contains(&option.stderr, "invalid UTF-8");
    path.assert_rejected();
    assert_contains(&path.stderr, r"\u{1b}[31m: there is no such file");
}
