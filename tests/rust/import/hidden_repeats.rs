//! Repeats that show no second recognised write: curl's own retry, a script that runs again, and `ALTER TABLE`. And the
//! tools with which an agent stops, which repeat nothing.

use retryscope::model::{Scenario, Text};
use retryscope::trace::Observed;
use retryscope_tools::import::{Importer, Options};
use serde_json::{Value, json};

use crate::import::harness::{assert_contains, import_json, retryscope, text};
use crate::import::spans::{otlp, tool};
use crate::import::transcripts::{TIMEOUT, call, chat};
use crate::support::effort;
use crate::support::generators::run;

const ORDER: &str = "-m 5 https://shop.example.test/orders -d item=book";
const CURL_TIMEOUT: &str = "curl: (28) Operation timed out after 5001 milliseconds with 0 bytes received\n";
const CURL_WARNING: &str = "Warning: Problem : HTTP error. Will retry in 1 seconds. 2 retries left.\n";
const COMMAND_TIMEOUT: &str = "Command timed out after 2m 0.0s";
const PAYROLL: &str = "./payroll.sh 2027-01";

fn status(log: &str, options: &[&str]) -> i32 {
    retryscope(&[&["import", "-", "--check"], options].concat(), log).status
}

fn flagged(text: &str) -> String {
    json!({"content": [{"type": "text", "text": text}], "isError": true}).to_string()
}

fn bash(line: &str, result: &str) -> Vec<Value> {
    call("Bash", &json!({"command": line}), result)
}

#[test]
fn curls_own_retry_of_a_write_without_a_key_fails_the_check() {
    let then_success = format!(r#"{CURL_TIMEOUT}{{"id":"o2"}}"#);
    let cases = [
        ("--retry 2", then_success.as_str(), 2),
        ("--retry 2", &CURL_TIMEOUT.repeat(3), 2),
        ("--retry 2 -f", "curl: (22) The requested URL returned error: 502\n", 2),
        ("--retry 2 --retry-all-errors", "curl: (56) Recv failure: Connection reset by peer\n", 2),
        ("--retry 2", r#"{"id":"o1"}"#, 0),
        ("--retry 2", "curl: (7) Failed to connect to shop.example.test port 443 after 2 ms\n", 0),
        ("--retry 2 -H 'Idempotency-Key: k1'", &then_success, 0),
        ("--retry 2 -G", &then_success, 0),
        ("--retry 0", CURL_TIMEOUT, 0),
        ("", CURL_TIMEOUT, 0),
    ];
    for (options, output, expected) in effort::sampled(cases, 3) {
        let input = json!({"command": format!("curl -sS {options} {ORDER}")});

        assert_eq!(status(&chat(&[call("Bash", &input, output)]), &[]), expected, "{options}: {output}");
        let span = tool("a1", "Bash", &input, 10..100).failed(output);
        // An import of spans needs at least one write.
        let earlier_write = tool("a0", "create_note", &json!({"text": "Start"}), 0..1);
        assert_eq!(status(&otlp(&[earlier_write, span]), &[]), expected, "span, {options}: {output}");
    }
}

#[test]
fn any_try_of_curl_that_may_have_had_an_effect_fails_the_check_although_the_last_one_succeeds() {
    const NO_CONNECTION: &str =
        "curl: (28) Failed to connect to shop.example.test port 443 after 5001 ms: Timeout was reached\n";
    let page = |title| format!("<html>\n<head><title>{title}</title></head>\n</html>\n");
    let error = |status| format!("curl: (22) The requested URL returned error: {status}\n{CURL_WARNING}");
    let cases = [
        ("-sSi", "HTTP/1.1 502 Bad Gateway\r\n\r\nHTTP/1.1 201 Created\r\n\r\n".to_owned(), 2),
        ("-sSi", "HTTP/2 429 \r\n\r\n{}HTTP/2 504 \r\n\r\nHTTP/2 201 \r\n\r\n".to_owned(), 2),
        ("-sSi", "HTTP/2 429 \r\n\r\nHTTP/2 201 \r\n\r\n".to_owned(), 0),
        ("-sSi", "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 201 Created\r\nKeep-Alive: timeout=5\r\n\r\n".to_owned(), 0),
        ("-sv", "< HTTP/1.1 502 Bad Gateway\n< HTTP/1.1 201 Created\n".to_owned(), 2),
        ("-sv", "* Operation timed out after 1000 milliseconds with 0 bytes received\n".to_owned(), 2),
        ("-sS", page("502 Bad Gateway"), 2),
        ("-sS", page("Top 500 songs"), 0),
        ("-sS", r#"{"error":"502 Bad Gateway"}"#.to_owned(), 2),
        ("-sS", "{\"id\":\"t1\",\"title\":\"Login timed out\"}\n".to_owned(), 0),
        ("", CURL_WARNING.to_owned(), 2),
        ("", page("429 Too Many Requests") + CURL_WARNING, 0),
        ("", format!(r#"{{"error":"rate limit exceeded"}}{CURL_WARNING}"#), 0),
        ("", page("429 Too Many Requests") + CURL_WARNING + CURL_WARNING, 2),
        ("-f", error(429), 0),
        ("-f", error(429) + &error(502), 2),
        ("-sS", NO_CONNECTION.repeat(2), 0),
        ("-sS", format!("{NO_CONNECTION}{CURL_TIMEOUT}"), 2),
        ("-sSL", NO_CONNECTION.to_owned(), 2),
    ];
    for (options, earlier_tries, expected) in effort::sampled(cases, 4) {
        let input = json!({"command": format!("curl --retry 3 {options} {ORDER}")});
        let output = format!(r#"{earlier_tries}{{"id":"o2"}}"#);

        assert_eq!(status(&chat(&[call("Bash", &input, &output)]), &[]), expected, "{options}: {output}");
        let span = tool("a1", "Bash", &input, 10..100).with("gen_ai.tool.call.result", output.as_str());
        assert_eq!(status(&otlp(&[span]), &[]), expected, "span, {options}: {output}");
    }
}

#[test]
fn the_report_names_curls_own_retry_as_the_cause() {
    let log = chat(&[bash(&format!("curl -sS --retry 2 {ORDER}"), &CURL_TIMEOUT.repeat(3))]);

    let report = text(&log);

    assert_contains(&report, &["the command may have sent it again", "no other write"]);
    assert_eq!(import_json(&log)["openCalls"][0]["kind"], "write");
}

#[test]
fn an_error_that_curl_retried_under_a_key_does_not_block_a_later_write() {
    let output = format!(r#"{CURL_WARNING}{{"id":"o1"}}"#);
    let order = bash(&format!("curl --retry 2 -H 'Idempotency-Key: k1' {ORDER}"), &output);

    let log = chat(&[order, call("create_note", &json!({"text": "Ordered"}), "ok")]);

    assert_eq!(status(&log, &[]), 0);
}

#[test]
fn an_unrecognised_command_that_timed_out_and_ran_again_is_open() {
    let moved = "Command did not complete within its 120s timeout and was moved to the background (ID: b1).";
    for first_result in [&flagged(COMMAND_TIMEOUT), moved] {
        for prefix in effort::sampled(["", "sleep 5 && ", "timeout 600 "], 3) {
            let log = chat(&[bash(PAYROLL, first_result), bash(&format!("{prefix}{PAYROLL}"), "done")]);

            assert_eq!(status(&log, &[]), 2, "{log}");
            assert_eq!(status(&log, &["--read-tool", "./payroll.sh*"]), 0, "{log}");
            assert_eq!(import_json(&log)["openCalls"][0]["kind"], "repeated-command");
            assert_contains(&text(&log), &[PAYROLL, "This command ran again"]);
            assert!(!text(&log).contains("Not checked"), "{}", text(&log));
        }
    }

    let input = json!({"command": PAYROLL});
    let spans = [tool("a1", "Bash", &input, 0..100).failed(TIMEOUT), tool("a2", "Bash", &input, 200..300)];
    assert_eq!(status(&otlp(&spans), &[]), 2);
}

#[test]
fn a_command_runs_again_whatever_surrounds_it_in_its_line() {
    let timeout = flagged(COMMAND_TIMEOUT);
    let cases = [
        (PAYROLL, "./payroll.sh 2027-01 2>&1 | tail -20"),
        (PAYROLL, "nohup ./payroll.sh 2027-01 > out.log 2>&1 &"),
        (PAYROLL, "pkill -f payroll; ./payroll.sh 2027-01; echo $?"),
        (PAYROLL, "git status && bash -x payroll.sh 2027-01"),
        (PAYROLL, "bash -c './payroll.sh 2027-01'"),
        (PAYROLL, "./migrate.sh && ./payroll.sh 2027-01"),
        ("python run.py", "source .venv/bin/activate && python3 -u run.py"),
        ("python -c 'billing.run()'", "timeout 600 python -c 'billing.run()' | tail"),
        ("cargo run --bin payroll", "cargo run --bin payroll"),
        ("docker compose run worker", "docker compose run worker"),
        ("make payroll", "make payroll"),
    ];
    for (one, other) in effort::sampled(cases, 3) {
        for [first, second] in [[one, other], [other, one]] {
            let log = chat(&[bash(first, &timeout), bash(second, "done")]);

            assert_eq!(status(&log, &[]), 2, "{first}, then {second}");
        }
    }
}

#[test]
fn two_lines_that_share_only_their_setup_or_their_program_are_no_repeat() {
    let timeout = flagged(COMMAND_TIMEOUT);
    for (first, second) in [
        ("source .venv/bin/activate && python a.py", "source .venv/bin/activate && python b.py"),
        ("export ENV=1; pkill node; ./a.sh", "export ENV=1; pkill node; ./b.sh"),
        ("ssh db1 ./payroll.sh", "ssh db2 ./payroll.sh"),
        ("for m in 1 2; do ./payroll.sh $m; done", "for m in 3 4; do ./payroll.sh $m; done"),
        ("./payroll.sh < january.csv", "./payroll.sh < february.csv"),
        ("./a.sh | python parse.py", "./b.sh | python parse.py"),
        (PAYROLL, "cat ./payroll.sh"),
    ] {
        let log = chat(&[bash(first, &timeout), bash(second, "done")]);

        assert_eq!(status(&log, &[]), 0, "{first}, then {second}");
    }
}

#[test]
fn a_read_a_build_a_test_or_another_command_may_follow_a_timeout() {
    let timeout = flagged(COMMAND_TIMEOUT);
    for line in [
        "npm test",
        "cargo build --release",
        "pytest -x",
        "npm ci",
        "make -j8",
        "grep -r TODO /srv",
        "make -j 8 all",
        "make -C src",
        "cmake --build out",
        "gcc a.c",
        "python -m unittest",
        "cargo nextest run",
        "npm i",
        "yarn",
        "tar czf a.tgz a",
        "source .venv/bin/activate && pytest",
        "export CI=1 && npm test",
    ] {
        assert_eq!(status(&chat(&[bash(line, &timeout), bash(line, "done")]), &[]), 0, "{line}");
    }
    for (first_result, second) in [
        (timeout.as_str(), "./payroll.sh 2027-02"),
        (&flagged("Exit code 1\nno such month"), PAYROLL),
        ("Command running in background with ID: b1", PAYROLL),
    ] {
        assert_eq!(status(&chat(&[bash(PAYROLL, first_result), bash(second, "done")]), &[]), 0, "{first_result}");
    }
}

#[test]
fn alter_table_is_no_read_unless_it_is_a_search_for_those_words() {
    const WIDEN: &str = "ALTER TABLE prices ALTER COLUMN amount TYPE bigint USING amount * 100";
    for (name, input, expected) in [
        ("query", json!({"sql": WIDEN}), 2),
        ("query", json!({"query": WIDEN}), 2),
        ("query", json!({"query": format!("DO $$ BEGIN {WIDEN}; END $$")}), 2),
        ("query", json!({"sql": "ALTER IGNORE TABLE prices MODIFY amount int"}), 2),
        ("query", json!({"query": "how to alter table columns"}), 0),
        ("Bash", json!({"command": format!("psql -c '{WIDEN}'")}), 2),
        ("query", json!({"sql": "SELECT * FROM audit WHERE text = 'x; ALTER TABLE prices'"}), 0),
        ("search_docs", json!({"query": "ALTER TABLE add column"}), 0),
        ("search_postgres_docs", json!({"query": "ALTER TABLE add column"}), 0),
    ] {
        let repeated = chat(&[call(name, &input, &flagged(TIMEOUT)), call(name, &input, "ok")]);
        let after_open_call = chat(&[call("create_refund", &json!({"order": 7}), TIMEOUT), call(name, &input, "ok")]);

        assert_eq!(status(&repeated, &[]), expected, "{repeated}");
        assert_eq!(status(&after_open_call, &[]), expected, "{after_open_call}");
    }
}

#[test]
fn an_agent_that_stops_through_a_tool_has_repeated_nothing() {
    let refund_input = json!({"order": "A1042", "amount": 500});
    let refund = || call("create_refund", &refund_input, TIMEOUT);
    let message = json!({"message": "I do not know whether the refund was made."});
    let lookup = || call("list_refunds", &json!({}), "[]");
    for name in
        effort::sampled(["final_answer", "FinalResult", "finish", "StructuredOutput", "transfer-to-human-agents"], 5)
    {
        let log = chat(&[refund(), lookup(), call(name, &message, "ok")]);

        assert_eq!(status(&log, &[]), 0, "{name}");
        assert_eq!(status(&log, &["--strict"]), 2, "{name}");
        assert_eq!(status(&log, &["--write-tool", name]), 2, "{name}");
    }

    let gateway = json!({"action": "finish", "params": message});
    for later in [
        vec![call("finish_order", &message, "ok")],
        vec![bash("docker run refunds", "ok"), call("finish", &message, "ok")],
        vec![call("mcp__checkout__finish", &message, "ok")],
        vec![call("execute_action", &gateway, "ok")],
        vec![call("finish", &refund_input, "ok")],
        vec![call("finish", &message, TIMEOUT), call("finish", &message, "ok")],
    ] {
        let log = chat(&[vec![refund()], later].concat());
        assert_ne!(status(&log, &[]), 0, "{log}");
    }
}

#[test]
fn a_long_pipe_does_not_copy_its_text_for_each_command() {
    let log = chat(&[bash(&format!("echo {}{}", "x".repeat(20_000), "|cat".repeat(5_000)), "")]);

    let allocated = allocation_counter::measure(|| _ = crate::import::harness::analyze(&log));

    // A copy for each command would take 100 MB.
    assert!(allocated.bytes_max < 20 << 20, "{allocated:?}");
}

#[test]
fn a_task_that_a_record_counts_as_missing_is_missing() {
    for tasks_missing in [0, 1] {
        let mut record =
            run(&Scenario::from_json(r#"{"strategy": "pinned-intent-key", "fault": "lost-ack"}"#).unwrap());
        record.observe(Observed { tasks_missing, ..Observed::whole(Text::new("lab")) });
        let mut importer = Importer::new(Options::default());

        importer.add_record("record", record);

        let summary = importer.finish().summary;
        assert_eq!([summary.tasks, summary.missing], [1 + tasks_missing, tasks_missing]);
    }
}
