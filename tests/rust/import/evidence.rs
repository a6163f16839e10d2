//! A transcript passes only on positive evidence: nothing is taken for a read, a success or a rejection by default.

use serde_json::{Value, json};

use crate::import::harness::{Scratch, analyze, assert_contains, retryscope};

const TIMEOUT: &str = "Error: request timed out";
const POST: &str = "curl -s -d item=tea https://shop.test/orders";

/// A call and its result. Only an exit code or a timeout is flagged as an error.
fn call(tool: &str, input: &Value, result: &str) -> [Value; 2] {
    let is_error = result == TIMEOUT || result.starts_with("Exit code");
    [
        json!({"role": "assistant", "content": [{"type": "tool_use", "id": "t", "name": tool, "input": input}]}),
        json!({"role": "user", "content": [{"type": "tool_result", "tool_use_id": "t", "content": result, "is_error": is_error}]}),
    ]
}

fn bash(line: &str, result: &str) -> [Value; 2] {
    call("Bash", &json!({"command": line}), result)
}

fn log(steps: &[[Value; 2]]) -> String {
    Value::from(steps.concat()).to_string()
}

fn findings(steps: &[[Value; 2]]) -> usize {
    analyze(&log(steps)).findings.len()
}

#[test]
fn a_message_that_confirms_nothing_is_ambiguous_if_the_repeat_ends_differently() {
    for (tool, first, second, expected) in [
        ("create_payout", "The bank is having a bad day.", "Paid out", 1),
        ("create_payout", "Zeitüberschreitung", r#"{"ok":true}"#, 1),
        ("withdraw_funds", "context canceled", "done", 1),
        ("withdraw_funds", r#"{"errorMessage":"Task timed out"}"#, "Withdrawn", 1),
        ("withdraw_funds", r#"{"data":{"error":"timeout"}}"#, "Withdrawn", 1),
        ("create_payout", "OK, calling the bank\nError: worker died", "done", 1),
        ("update_stock", "Stock is now 4", "Stock is now 5", 0),
        ("walk", "You are in a hall", "You are in a kitchen", 0),
        ("deployment_status", r#"{"status":"running"}"#, r#"{"status":"done"}"#, 0),
    ] {
        let input = json!({"cents": 900});
        assert_eq!(findings(&[call(tool, &input, first), call(tool, &input, second)]), expected, "{tool} {first}");
    }
    let edit = call("Edit", &json!({"file_path": "app.py"}), "ok");
    assert_eq!(findings(&[bash(POST, "no such item"), edit, bash(POST, "done")]), 0);
}

#[test]
fn error_words_from_the_calls_own_arguments_are_only_quoted() {
    let file =
        |title: &str| call("create_issue", &json!({"team": "web", "text": title}), &format!("Filed 12: {title}"));
    assert_eq!(findings(&[file("Login timed out for users"), file("Login is slow for users")]), 0);
}

#[test]
fn a_rejection_of_another_step_does_not_clear_the_call() {
    for (error, expected) in [
        ("Error: could not send the confirmation: connect ECONNREFUSED", 1),
        ("Error: status 404 after the payout", 1),
        ("Error: read tcp 10.0.0.1:443: network is unreachable", 1),
        ("Error: failed to create the payout: status 429", 0),
        ("Error: could not connect to the bank: connection refused", 0),
    ] {
        let pay = |result| call("create_payout", &json!({"cents": 900}), result);
        assert_eq!(findings(&[pay(error), pay("done")]), expected, "{error}");
    }
}

#[test]
fn a_command_that_hides_its_ending_or_did_some_work_is_ambiguous() {
    let refused = "Exit code 22\ncurl: (22) The requested URL returned error: 429";
    for (line, result, expected) in [
        (format!("{POST} &"), "", 1),
        (format!("{POST} -m 5 || true"), "", 1),
        (format!("timeout 5 {POST}; echo rc=$?"), "rc=124", 1),
        (format!("{POST} && curl -f https://shop.test/orders/1"), refused, 1),
        (
            format!("for i in 1 2; do {POST}; done"),
            "Exit code 22\n{}curl: (22) The requested URL returned error: 429",
            1,
        ),
        ("./send_mail.sh".into(), "Exit code 127\nmailed ann\nline 9: jq: command not found", 1),
        ("./send_mail.sh".into(), "Exit code 127\nline 1: jq: command not found", 0),
        (format!("{POST} | jq ."), refused, 0),
        (format!("{POST} & wait"), "done", 0),
        (format!("{POST} &> out.txt"), "done", 0),
    ] {
        assert_eq!(findings(&[bash(&line, result), bash(&line, "done")]), expected, "{line} {result}");
    }
}

#[test]
fn a_write_is_found_inside_an_unknown_wrapper_and_a_script_that_the_line_wrote() {
    for (line, expected) in [
        (format!("retry -t 3 {POST}"), 1),
        (format!("vagrant ssh -c '{POST}'"), 1),
        (format!("find . -name a -exec {POST} \\;"), 1),
        (format!("cat > /tmp/x.sh <<EOF\n{POST}\nEOF\nbash /tmp/x.sh"), 1),
        ("cat > x.py <<EOF\nrequests.post(url)\nEOF\npython3 x.py".into(), 1),
        ("docker run --rm curlimages/curl:8 -d a=1 https://shop.test/orders".into(), 1),
        ("gcloud compute instances create web".into(), 1),
        ("node -e 'ws.send(order)'".into(), 1),
        ("argo submit flow.yaml".into(), 1),
        ("python -c 'repo.create_issue(1)'".into(), 1),
        (format!("grep -r '{POST}' ."), 0),
        ("brew install gh aws curl jq".into(), 0),
        ("gcloud compute instances list".into(), 0),
        ("python -c 'create_app()'".into(), 0),
    ] {
        assert_eq!(findings(&[bash(&line, TIMEOUT), bash(&line, "done")]), expected, "{line}");
    }
}

#[test]
fn a_tool_is_no_shell_or_read_because_of_one_word() {
    for (tool, input, expected) in [
        ("process_transaction", json!({"command": "debit"}), 1),
        ("execute_trade", json!({"code": "BRK B"}), 1),
        ("mcp__redis__execute_command", json!({"command": "INCR credits"}), 1),
        ("run_script", json!({"script": POST}), 1),
        ("run_query", json!({"q": "INSERT INTO t VALUES (1)"}), 1),
        ("fetch", json!({"url": "https://shop.test/orders", "options": {"method": "POST"}}), 1),
        ("start_process", json!({"command": "npm test"}), 0),
        ("mcp__git__git_status", json!({}), 0),
    ] {
        assert_eq!(findings(&[call(tool, &input, TIMEOUT), call(tool, &input, "done")]), expected, "{tool}");
    }
}

#[test]
fn a_retry_may_rename_an_option_or_reorder_a_list() {
    let [short, long] = ["gh issue create -t Crash -b Boom", "gh issue create --title Crash --body Boom"];
    assert_eq!(findings(&[bash(short, TIMEOUT), bash(long, "done")]), 1);
    for (recipients, expected) in [(json!(["b", "a"]), 1), (json!(["a", "b", "c"]), 1), (json!(["c", "d"]), 0)] {
        let send = |to, result| call("send_message", &json!({"to": to, "text": "Hello"}), result);
        assert_eq!(findings(&[send(json!(["a", "b"]), TIMEOUT), send(recipients, "done")]), expected);
    }
}

#[test]
fn a_clean_result_counts_the_unrecognised_commands_that_ran_again() {
    let rerun = log(&[bash("python build.py", TIMEOUT), bash("python build.py", "done")]);
    let output = retryscope(&["import", "-", "--check"], &rerun);
    assert_eq!(output.status, 0);
    assert_contains(&output.stdout, &["Not checked: 1 other command timed out and ran again", "--write-tool"]);
    assert!(!retryscope(&["import", "-", "--read-tool", "*build.py"], &rerun).stdout.contains("Not checked"));
    assert_eq!(retryscope(&["import", "-", "--check", "--write-tool", "*build.py"], &rerun).status, 1);
}

#[test]
fn a_result_without_a_call_shows_that_a_call_was_not_read() {
    let messages = json!([
        {"role": "assistant", "toolExecutionRequests": [{"id": "t", "name": "pay"}]},
        {"role": "tool", "tool_call_id": "t", "content": "ok"},
    ]);
    let output = retryscope(&["import", "-"], messages.to_string());
    assert_eq!(output.status, 2);
    assert_contains(&output.stderr, &["found 1 tool call"]);
}

#[test]
fn a_span_is_a_tool_call_if_a_model_asked_for_it() {
    let observation = |kind: &str, name: &str, second: u32, output: Value| {
        let time = |fraction| format!("2026-03-02T10:00:0{second}.{fraction}Z");
        json!({"id": second.to_string(), "traceId": "t", "type": kind, "name": name, "startTime": time(0), "endTime": time(5),
            "input": {"cents": 9}, "output": output})
    };
    let request =
        observation("GENERATION", "chat", 0, json!({"tool_calls": [{"id": "a", "function": {"name": "withdraw"}}]}));
    let spans = [observation("SPAN", "withdraw", 1, TIMEOUT.into()), observation("SPAN", "withdraw", 2, "done".into())];
    let lookup = observation("TOOL", "get_balance", 3, "9".into());
    let analysis = analyze(&json!([request, spans[0], spans[1], lookup]).to_string());
    assert_eq!((analysis.findings.len(), analysis.summary.tool_calls, analysis.summary.unread_tool_calls), (1, 3, 0));
    assert_eq!(analyze(&json!([request, lookup]).to_string()).summary.unread_tool_calls, 1);
}

/// A payout as Claude Code logs it.
fn session_lines(session: &str, agent: Option<&str>, minute: u32, result: &str) -> String {
    let line = |(second, message): (usize, Value)| {
        let time = format!("2026-03-02T10:{minute:02}:0{second}Z");
        let line = json!({"type": message["role"], "sessionId": session, "agentId": agent, "isSidechain": agent.is_some(),
            "uuid": time, "timestamp": time, "message": message});
        format!("{line}\n")
    };
    call("create_payout", &json!({"cents": 900}), result).into_iter().enumerate().map(line).collect()
}

#[test]
fn a_retry_may_come_from_another_conversation_of_the_session() {
    for (session, first, status) in [("s", TIMEOUT, 1), ("other", TIMEOUT, 0), ("s", "done", 0)] {
        let scratch = Scratch::new("subagent");
        scratch.write("s/subagents/agent-x.jsonl", session_lines("s", Some("x"), 0, first));
        scratch.write("s.jsonl", session_lines(session, None, 1, "done"));
        assert_eq!(retryscope(&["import", &scratch.path(""), "--check"], "").status, status, "{session} {first}");
    }
}

#[test]
fn a_log_with_a_damaged_start_is_not_skipped_as_some_other_file() {
    let clean = session_lines("s", None, 0, "done");
    let messages = log(&[bash(POST, "done")]);
    for damaged in [
        format!("Starting...\n{clean}"),
        format!("one\ntwo\n{clean}"),
        format!("\0\0\0{clean}"),
        format!("{}{clean}", &clean[40..]),
        format!(r#"{{"reward": NaN, "messages": {messages}}}"#),
    ] {
        let scratch = Scratch::new("damaged-start");
        scratch.write("good.jsonl", session_lines("good", None, 9, "done"));
        scratch.write("damaged.jsonl", &damaged);
        let output = retryscope(&["import", &scratch.path(""), "--check"], "");
        assert_eq!(output.status, 2, "{damaged}");
        assert_contains(&(output.stdout + &output.stderr), &["damaged.jsonl"]);
    }
}

#[test]
fn a_write_is_cleared_only_if_the_output_shows_that_it_never_ran() {
    let no_directory = "Exit code 1\nbash: line 1: cd: app: No such file or directory";
    for (before, result, expected) in [
        ("make && echo built &&", "Exit code 2\nno rule", 0),
        ("pkill -f server\necho checking\n", "Exit code 144", 0),
        ("cd app &&", no_directory, 0),
        ("export A=1 && cd app &&", no_directory, 0),
        ("cd app;", no_directory, 1),
        ("make && echo built &&", "Exit code 5\nbuilt", 1),
        ("make && echo built &&", TIMEOUT, 1),
        ("make && echo built;", "Exit code 5", 1),
        ("make &&\necho built\n", "Exit code 5", 1),
        ("make && echo built; A=1 &&", "Exit code 5", 1),
        ("make || echo failed &&", "Exit code 5", 1),
        ("echo built > log &&", "Exit code 5", 1),
        ("echo built | wc &&", "Exit code 5", 1),
        ("A=$(echo built);", "Exit code 5", 1),
        ("if make; then\n:\necho built\nfi\n", "Exit code 5", 1),
    ] {
        let line = format!("{before} {POST} | jq .");
        assert_eq!(findings(&[bash(&line, result), bash(POST, "done")]), expected, "{before}");
    }
}

#[test]
fn logins_and_model_requests_are_safe_to_repeat() {
    for (request, expected) in [
        ("shop.test/api/auth/login -d user=ann", 0),
        ("shop.test/oauth/token -d grant_type=client_credentials", 0),
        (r#"relay.test/ask -d '{"model":"m","messages":[]}'"#, 0),
        ("shop.test/api/auth/signup -d user=ann", 1),
        ("shop.test/tokens -d name=ci", 1),
    ] {
        let line = format!("curl {request}");
        assert_eq!(findings(&[bash(&line, TIMEOUT), bash(&line, "done")]), expected, "{request}");
    }
}

#[test]
fn a_call_that_a_session_logs_twice_is_one_call() {
    let lines =
        |minute| session_lines("s", None, minute, TIMEOUT).replace(r#":"t""#, r#":"toolu_0123456789abcdefghij""#);
    let analysis = analyze(&(lines(0) + &lines(1)));
    assert_eq!((analysis.summary.tool_calls, analysis.findings.len()), (1, 0));
}
