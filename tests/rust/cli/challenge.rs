//! `retryscope challenge` without a terminal: saved progress, and the check of a user's files.

use std::fs;
use std::path::PathBuf;
use std::sync::LazyLock;

use super::{Output, capture, empty_folder, program, stdout_of};
use crate::support::text::{assert_contains, assert_lacks, assert_starts_with};

const ONE_SOLVED: &str = r#"{"One answer too few": true}"#;
const DAMAGED: &str = r#"{"One answer"#;
static STARTER: LazyLock<String> = LazyLock::new(|| stdout_of(["challenge", "new"]));

/// A test's own state directory, in which the command also runs.
struct Home(PathBuf);

impl Home {
    fn with_progress(test: &str, progress: &str) -> Self {
        let home = Self(empty_folder(test));
        fs::create_dir(home.0.join("retryscope")).unwrap();
        fs::write(home.progress_file(), progress).unwrap();
        home
    }

    /// Saves the challenge as `own.json`.
    fn with_own(test: &str, challenge: &str) -> Self {
        let home = Self(empty_folder(test));
        fs::write(home.0.join("own.json"), challenge).unwrap();
        home
    }

    fn progress_file(&self) -> PathBuf {
        self.0.join("retryscope/challenges.json")
    }

    fn run(&self, args: &[&str]) -> Output {
        capture(program().args(args).current_dir(&self.0).env("XDG_STATE_HOME", &self.0))
    }
}

#[test]
fn the_list_shows_saved_progress() {
    let home = Home::with_progress("progress", ONE_SOLVED);

    let output = home.run(&["challenge"]);

    output.assert_status(0);
    assert_contains(&output.stdout, "Break naive retry (done, optimal)");
}

#[test]
fn reset_deletes_saved_progress_even_if_it_is_damaged() {
    for progress in [ONE_SOLVED, DAMAGED] {
        let home = Home::with_progress("reset", progress);

        let output = home.run(&["challenge", "--reset"]);

        output.assert_status(0);
        assert_eq!(output.stdout, "Challenge progress has been reset.\n");
        assert!(!home.progress_file().exists(), "{progress}");
        assert_lacks(&home.run(&["challenge"]).stdout, "(done");
    }
}

#[test]
fn damaged_progress_is_reported_and_kept() {
    let home = Home::with_progress("damaged-progress", DAMAGED);

    let output = home.run(&["challenge"]);

    output.assert_rejected();
    assert_contains(&output.stderr, "line 1");
    assert_contains(&output.stderr, "--reset");
    assert_eq!(fs::read_to_string(home.progress_file()).unwrap(), DAMAGED);
}

#[test]
fn no_save_ignores_damaged_progress() {
    let home = Home::with_progress("no-save", DAMAGED);

    home.run(&["challenge", "--no-save"]).assert_status(0);
}

#[test]
fn two_challenges_cannot_share_a_name() {
    let home = Home::with_own("same-name", &STARTER);

    let output = home.run(&["challenge", "own.json", "own.json"]);

    output.assert_rejected();
    assert_contains(&output.stderr, "own.json: name: found \"My own\" again");
}

fn check(test: &str, challenge: &str) -> Output {
    Home::with_own(test, challenge).run(&["challenge", "check", "own.json"])
}

#[test]
fn the_starter_passes_the_check() {
    let output = check("starter-challenge", &STARTER);

    output.assert_status(0);
    assert_starts_with(&output.stdout, "pass");
    assert_contains(&output.stdout, "its par is 1 trick");
}

#[test]
fn the_check_rejects_an_unknown_kind() {
    let output = check("unknown-kind", &STARTER.replace("break", "guess"));

    output.assert_rejected();
    assert_contains(&output.stderr, "own.json: kind: found \"guess\"");
}

#[test]
fn impossible_and_already_solved_challenges_fail_the_check() {
    struct Case {
        kind: &'static str,
        scenario: &'static str,
        status: i32,
        message: &'static str,
    }

    for Case { kind, scenario, status, message } in [
        Case {
            kind: "read",
            scenario: r#""strategy": "naive-retry", "fault": "lost-ack""#,
            status: 0,
            message: "it can be diagnosed",
        },
        Case {
            kind: "read",
            scenario: r#""strategy": "naive-retry", "fault": [{ "call": 7, "request": "lose" }]"#,
            status: 1,
            message: "nothing to find",
        },
        Case {
            kind: "read",
            scenario: r#""strategy": "naive-retry", "fault": [{ "call": 1, "request": "lose" }, { "call": 2, "request": "lose" }]"#,
            status: 2,
            message: "own.json: faults: found 1, allowed: at least 2",
        },
        Case {
            kind: "break",
            scenario: r#""strategy": "naive-retry", "fault": "none", "contract": { "processing": "40s" }"#,
            status: 1,
            message: "nothing to inject",
        },
    ] {
        let text =
            format!(r#"{{"name": "Own", "kind": "{kind}", "ask": "Do it.", "faults": 1, "scenario": {{{scenario}}}}}"#);

        let output = check("solvable", &text);

        output.assert_status(status);
        assert_contains(&(output.stdout + &output.stderr), message);
    }
}

#[test]
fn the_check_compares_the_rules_with_the_best_solution() {
    struct Case {
        from: &'static str,
        to: &'static str,
        status: i32,
        message: &'static str,
    }

    for Case { from, to, status, message } in [
        Case { from: "\"moves\": 2", to: "\"par\": 2", status: 1, message: "its par is 1, but rules.par is 2" },
        Case { from: "\"duplicate\"", to: "\"false-success\"", status: 0, message: "its only solution is to press =" },
        Case {
            from: "\"duplicate\"",
            to: "\"false-success\", \"par\": 1",
            status: 1,
            message: "no game wins, so remove rules.par",
        },
    ] {
        let output = check("par", &STARTER.replace(from, to));

        output.assert_status(status);
        assert_contains(&output.stdout, message);
    }
}
