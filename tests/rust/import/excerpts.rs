//! A report shows the part of a long script that writes.

use serde_json::{Value, json};

use crate::import::harness::{analyze, assert_contains};
use crate::import::transcripts::{TIMEOUT, call, chat, retried};

fn report(log: &str) -> String {
    format!("{:999}", analyze(log))
}

fn after_reads(write: &str) -> String {
    "gh pr view 7 --json state --jq .state\n".repeat(6) + write
}

#[test]
fn a_finding_and_an_open_call_show_the_write_of_a_long_script() {
    let python = "print(len(orders), 'orders so far')\n".repeat(6) + "requests.post(url, json=order)";
    let sql =
        format!("psql shop <<EOF\n{}INSERT INTO orders VALUES (1);\nEOF", "SELECT count(*) FROM orders;\n".repeat(8));
    for (tool, input, shown) in [
        (
            "Bash",
            json!({"command": after_reads("gh pr comment 7 --body 'All done'")}),
            "... gh pr comment 7 --body 'All done'",
        ),
        (
            "shell",
            json!({"command": ["bash", "-lc", after_reads("sudo gh pr review 7 --approve")]}),
            "... gh pr review 7",
        ),
        ("Bash", json!({"command": format!("python3 - <<EOF\n{python}\nEOF")}), "... requests.post(url"),
        ("run_python", json!({"code": python}), "... requests.post(url"),
        ("Bash", json!({"command": sql}), "... psql shop ... INSERT INTO orders"),
    ] {
        assert_contains(&report(&retried(tool, &input)), &["possible duplicate", shown]);
        assert_contains(&report(&chat(&[call(tool, &input, TIMEOUT)])), &["unknown outcome", shown]);
    }
}

#[test]
fn of_several_writes_the_repeated_one_is_shown() {
    let bash = |line: &str, result| call("Bash", &json!({"command": line}), result);
    let repeated = "gh issue create --title Crash";
    let script = after_reads(&format!("gh pr review 7 --approve\n{repeated}"));

    let analysis = analyze(&chat(&[bash(&script, TIMEOUT), bash(repeated, "Done")]));

    let details = analysis.findings[0].details();
    assert_eq!(details.iter().find(|detail| detail.label == "Arguments").unwrap().text, format!("... {repeated}"));
}

#[test]
fn the_shown_write_has_no_secret() {
    let input: Value = json!({"command": after_reads("mysql -p'a DUMMY' -e 'INSERT INTO orders VALUES (1)'")});

    let text = report(&retried("Bash", &input));

    assert!(text.contains("... mysql -p[secret-1] -e") && !text.contains("DUMMY"), "{text}");
}
