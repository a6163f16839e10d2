//! Which repeated tool calls are findings, and which are normal work.

use retryscope::model::json::unquoted_text;
use retryscope_tools::import::KeyBehavior;
use serde_json::{Value, json};

use crate::import::harness::{analyze, analyze_with, retryscope, tally, verdicts};

pub(crate) const TIMEOUT: &str = "Error: request timed out";

/// A tool call and its result. All calls share one id, as they may in real trajectories.
pub(crate) fn call(tool: &str, input: &Value, result: &str) -> Vec<Value> {
    vec![
        json!({"role": "assistant", "tool_calls": [{"id": "c", "function": {"name": tool, "arguments": input.to_string()}}]}),
        json!({"role": "tool", "tool_call_id": "c", "content": result}),
    ]
}

fn order(result: &str) -> Vec<Value> {
    call("place_order", &json!({"item": "tea"}), result)
}

pub(crate) fn chat(steps: &[Vec<Value>]) -> String {
    Value::from(steps.concat()).to_string()
}

pub(crate) fn retried(tool: &str, input: &Value) -> String {
    chat(&[call(tool, input, TIMEOUT), call(tool, input, "done")])
}

fn findings(log: &str) -> usize {
    analyze(log).findings.len()
}

#[test]
fn only_an_ambiguous_ending_makes_a_retry_suspicious() {
    for (result, expected) in [
        (TIMEOUT, 1),
        ("Error: read ECONNRESET", 1),
        ("HTTP 503 Service Unavailable", 1),
        (r#"{"error":{"code":500,"message":"oops"}}"#, 1),
        ("Error: EOF", 1),
        (r#"{"content":[{"type":"text","text":"Done"}],"structuredContent":{"status":"timeout"}}"#, 1),
        ("httpx.ReadError", 1),
        ("MCP error -32603: oops", 1),
        ("Error: could not send the receipt", 1),
        ("Error: invalid JSON in the response", 1),
        ("MCP error -32602: Output validation error: id is required", 1),
        ("MCP error -32602: Input validation error: Invalid arguments for tool place_order: item", 0),
        ("Error: payment amount does not add up", 1),
        ("Error: 429 Too Many Requests", 0),
        ("Error: connection refused", 0),
        (r#"{"error":"out of stock"}"#, 1),
    ] {
        assert_eq!(findings(&chat(&[order(result), order("done")])), expected, "{result}");
    }
    assert_eq!(findings(&chat(&[order(TIMEOUT)])), 0);
    assert_eq!(findings(&chat(&[order(TIMEOUT), order("Error: the order already exists")])), 0);
    assert_eq!(findings(&chat(&[order(TIMEOUT), order("Error: 429 Too Many Requests"), order("done")])), 1);
    // The session was cut off before the first result.
    assert_eq!(findings(&chat(&[order("")[..1].to_vec(), order("done")])), 1);
}

#[test]
fn a_success_may_quote_an_error() {
    for result in [
        "Stored the page. It explains what to do about 502 Bad Gateway.",
        "Created ticket: Login timed out",
        "Ticket \"Connection reset by peer\" is open",
        r#"{"ok":true,"message":"Internal server error runbook"}"#,
    ] {
        assert_eq!(analyze(&chat(&[order(result)])).summary.ambiguous_writes, 0, "{result}");
    }
    for result in ["Sent, but the request timed out", "Sending...\nConnection reset by peer"] {
        assert_eq!(analyze(&chat(&[order(result)])).summary.ambiguous_writes, 1, "{result}");
    }
}

#[test]
fn a_retry_under_the_same_key_is_safe() {
    let keys = |first: Value, second: Value| {
        let keyed =
            |key, result| call("place_order", &json!({"item": "tea", "options": {"idempotency_key": key}}), result);
        analyze(&chat(&[keyed(first, TIMEOUT), keyed(second, "done")])).findings.first().map(|finding| finding.key)
    };
    assert_eq!(keys("k".into(), "k".into()), None);
    assert_eq!(keys("k".into(), "l".into()), Some(KeyBehavior::Changed));
    assert_eq!(keys(Value::Null, "k".into()), Some(KeyBehavior::Changed));
    let custom = retried("place_order", &json!({"item": "tea", "dedupe": "d-1"}));
    assert_eq!(findings(&custom), 1);
    assert!(analyze_with(&custom, |options| options.selection.key = Some("dedupe".into())).findings.is_empty());
}

#[test]
fn reads_tests_and_local_edits_are_normal_work() {
    for (tool, input) in [
        ("get_order", json!({"id": 1})),
        ("WebFetch", json!({"url": "https://shop.test"})),
        ("mcp__shop__search_orders", json!({"text": "tea"})),
        ("Edit", json!({"file_path": "a.rs"})),
        ("Bash", json!({"command": "cargo test --workspace"})),
        ("Bash", json!({"command": "curl https://shop.test/orders"})),
        ("http_request", json!({"method": "GET", "url": "https://shop.test"})),
        ("run_sql", json!({"query": "SELECT 1"})),
    ] {
        let output = retryscope(&["import", "-", "--check"], retried(tool, &input));
        assert_eq!(output.status, 0, "{tool}");
        assert!(output.stdout.contains("Read 2 tool calls: 0 may write"), "{tool}");
    }
}

#[test]
fn general_tools_write_if_their_input_says_so() {
    for (tool, input) in [
        ("frobnicate", json!({})),
        ("transfer_balance", json!({})),
        ("withdraw_balance", json!({})),
        ("post_status", json!({})),
        ("query_execute", json!({})),
        ("find_replace", json!({})),
        ("view_count_increment", json!({})),
        ("mcp__wiki__edit", json!({"page": 1})),
        ("Bash", json!({"command": "gh issue create --title Bug"})),
        ("fetch", json!({"method": "POST", "url": "https://shop.test"})),
        ("query", json!({"query": "mutation { pay }"})),
        ("query", json!({"sql": "INSERT INTO orders VALUES (1)"})),
        ("query", json!({"sql": "DO $$ BEGIN INSERT INTO orders VALUES (1); END $$; SELECT 1"})),
    ] {
        assert_eq!(verdicts(&retried(tool, &input)), "1 possible", "{tool}");
    }
}

#[test]
fn a_shell_retry_is_recognised_by_its_command() {
    let retry_with = |second: &str, first: &str| {
        let run = |options: &str, result| {
            call("Bash", &json!({"command": format!("curl {options} https://shop.test/orders")}), result)
        };
        findings(&chat(&[run(first, "curl: (28) Operation timed out"), run(second, "ok")]))
    };
    assert_eq!(retry_with("-m 60 -d order=17", "-m 5 -d order=17"), 1);
    assert_eq!(retry_with("-d order=18", "-d order=17"), 0);
    for (key, expected) in [("k-1", 0), ("$(uuidgen)", 1)] {
        let options = format!("-H \"Idempotency-Key: {key}\" -d order=17");
        assert_eq!(retry_with(&options, &options), expected, "{key}");
    }
}

#[test]
fn the_user_decides_which_tools_write() {
    let declared = |log: &str, writes: &[&str], reads: &[&str]| {
        let analysis = analyze_with(log, |options| {
            options.write_tools = writes.iter().map(ToString::to_string).collect();
            options.read_tools = reads.iter().map(ToString::to_string).collect();
        });
        analysis.findings.len()
    };
    assert_eq!(declared(&retried("mcp__shop__get_voucher", &json!({})), &["get_voucher"], &[]), 1);
    assert_eq!(declared(&retried("place_order", &json!({})), &[], &["place_*"]), 0);
    assert_eq!(declared(&retried("place_order", &json!({})), &["place_order"], &["*"]), 1);
    assert_eq!(declared(&retried("Bash", &json!({"command": "make migrate"})), &["make migrate*"], &[]), 1);
}

#[test]
fn results_prove_a_duplicate_only_with_two_different_ids() {
    let created = |id: u32| order(&json!({"order_id": id}).to_string());
    assert_eq!(verdicts(&chat(&[created(1), created(2)])), "1 duplicate");
    assert_eq!(verdicts(&chat(&[order("Created order A-1."), order("Created order A-2.")])), "1 duplicate");
    assert_eq!(verdicts(&chat(&[created(1), created(1)])), "1 unknown");
    assert_eq!(verdicts(&chat(&[order("Done in 3 s"), order("Done in 4 s")])), "1 unknown");
    // The user asked again, or the first order was cancelled.
    let asked = vec![json!({"role": "user", "content": "Another one."})];
    assert_eq!(verdicts(&chat(&[created(1), asked, created(2)])), "2 unknown");
    assert_eq!(verdicts(&chat(&[created(1), call("cancel_order", &json!({"id": 1}), "ok"), created(2)])), "3 unknown");
    // Nothing says that this tool creates anything.
    let roll = |id: u32| call("roll", &json!({"sides": 6}), &json!({"id": id}).to_string());
    assert_eq!(verdicts(&chat(&[roll(1), roll(2)])), "2 unknown");
}

#[test]
fn a_reworded_retry_is_found_but_another_request_is_not() {
    let mail = |to: &str, body: &str, result| call("send_email", &json!({"to": to, "body": body}), result);
    let first = mail("ann", "Your order has shipped.", TIMEOUT);
    assert_eq!(verdicts(&chat(&[first.clone(), mail("ann", "It is on its way!", "sent")])), "1 possible");
    assert_eq!(verdicts(&chat(&[first.clone(), mail("bob", "Your order has shipped.", "sent")])), "2 unknown");
    let by_recipient =
        analyze_with(&chat(&[first, mail("ann", "Order 2", "sent")]), |options| options.task_field = Some("to".into()));
    assert_eq!(tally(&by_recipient), "1 possible");
}

#[test]
fn parallel_calls_are_paired_with_their_own_results() {
    let item = |id: &str| json!({"type": "function_call", "call_id": id, "name": "place_order", "arguments": json!({"item": id[..1]}).to_string()});
    let output = |id: &str, output: &str| json!({"type": "function_call_output", "call_id": id, "output": output});
    let log =
        json!([item("a1"), item("b1"), output("b1", "done"), output("a1", TIMEOUT), item("a2"), output("a2", "done")]);
    let analysis = analyze(&log.to_string());
    assert_eq!(
        (tally(&analysis).as_str(), &analysis.findings[0].calls[0].arguments),
        ("1 possible, 1 unknown", &json!({"item": "a"}))
    );
}

#[test]
fn a_refusal_that_follows_a_finished_step_is_ambiguous() {
    for (result, expected) in [
        ("Error: order placed, but the receipt address is invalid", 1),
        ("Error: Order 881 created. Notification failed: template not found", 1),
        ("Error: the card was charged; the invoice does not exist", 1),
        ("Order created, but the webhook returned status code 404", 1),
        ("Error: order stored, then connect ECONNREFUSED 127.0.0.1:25", 1),
        (r#"{"order_id":"o_1","error":"mailbox not found"}"#, 1),
        ("Error: order not placed, the address is invalid", 0),
        ("Error: the amount does not add up, 305 expected, but 255 was paid", 0),
        ("Error: Quota exceeded. Status 429", 0),
        ("Error: Max retries exceeded with url: /orders, connection refused", 0),
        (r#"{"request_id":"r_1","error":"item not found"}"#, 0),
    ] {
        let fix = call("update_address", &json!({"city": "Oslo"}), "done");
        assert_eq!(findings(&chat(&[order(result), fix, order("done")])), expected, "{result}");
    }
}

#[test]
fn a_worded_refusal_is_ambiguous_if_the_same_call_succeeds_with_nothing_changed() {
    for error in ["Error: receipt template not found", "Error: outcome cannot be determined"] {
        let with_between = |between| findings(&chat(&[order(error), between, order("done")]));
        assert_eq!(with_between(Vec::new()), 1, "{error}");
        assert_eq!(with_between(order(error)), 1, "{error}");
        assert_eq!(with_between(call("get_order", &json!({"id": 1}), "none")), 1, "{error}");
        assert_eq!(with_between(call("TodoWrite", &json!({"todos": []}), "ok")), 1, "{error}");
        assert_eq!(with_between(call("add_template", &json!({}), "Error: name is required")), 1, "{error}");
        assert_eq!(with_between(call("add_template", &json!({}), "done")), 0, "{error}");
        assert_eq!(with_between(call("Write", &json!({"file_path": "receipt.html"}), "ok")), 0, "{error}");
        assert_eq!(findings(&chat(&[order(error), order(error), order(error)])), 0, "{error}");
        assert_eq!(findings(&chat(&[order(error), call("place_order", &json!({"item": "jam"}), "done")])), 0);
    }
    for error in ["Error: rate limit exceeded", "Error: status code 404", "Error: Permission to use it was denied"] {
        assert_eq!(findings(&chat(&[order(error), order("done")])), 0, "{error}");
    }
}

#[test]
fn another_command_may_meet_the_condition_of_a_refused_command() {
    let run = |command: &str, result| call("Bash", &json!({"command": command}), result);
    let create = |result| run("gh issue create --title Bug", result);
    let refused = create("Error: a login is required");
    assert_eq!(findings(&chat(&[refused.clone(), create("done")])), 1);
    assert_eq!(findings(&chat(&[refused, run("gh auth login", "done"), create("done")])), 0);
}

#[test]
fn a_result_that_confirms_nothing_is_ambiguous_when_the_call_is_repeated() {
    for result in [
        r#"{"status":"pending"}"#,
        r#"{"state":"IN_PROGRESS"}"#,
        r#"{"status":"unknown"}"#,
        r#"{"job_id":"j1","status":"running"}"#,
        "Request was aborted.",
        "The order is still processing",
        "null",
        "",
    ] {
        assert_eq!(findings(&chat(&[order(result)])), 0, "{result}");
        assert_eq!(verdicts(&chat(&[order(result), order("done")])), "1 possible", "{result}");
    }
    let pending = |id: u32| order(&json!({"id": id, "status": "pending"}).to_string());
    assert_eq!(verdicts(&chat(&[pending(1), pending(2)])), "1 duplicate");
    assert_eq!(verdicts(&chat(&[pending(1), pending(1)])), "1 unknown");
    assert_eq!(analyze(&chat(&[call("cancel_order", &json!({}), "Order cancelled")])).summary.ambiguous_writes, 0);
}

#[test]
fn a_result_is_read_inside_its_content_blocks() {
    let block = |text: &str| json!({"type": "text", "text": text, "annotations": null});
    let wrappers: [&dyn Fn(&str) -> Value; 6] = [
        &block,
        &|text| json!([block(text)]),
        &|text| json!([{"type": "text", "text": text, "id": "block-1"}]),
        &|text| format!("meta=None content=[TextContent(type='text', text='{text}')] isError=False").into(),
        &|text| json!({"content": [block(text)], "isError": false}),
        &|text| block(&json!({"meta": null, "content": [block(text)]}).to_string()),
    ];
    for wrap in wrappers {
        let wrapped = |text: &str| order(&unquoted_text(&wrap(text)));
        let analysis = analyze(&chat(&[wrapped(TIMEOUT), wrapped(r#"{"id":2}"#)]));
        assert_eq!(analysis.findings[0].calls[0].result.as_deref(), Some(TIMEOUT), "{}", wrap(""));
        assert_eq!(verdicts(&chat(&[wrapped(r#"{"id":1}"#), wrapped(r#"{"id":2}"#)])), "1 duplicate", "{}", wrap(""));
    }
}

#[test]
fn an_ordinary_error_is_suspect_only_if_the_same_call_follows_with_no_successful_write_between() {
    let insert =
        |value: &str, result| call("run_sql", &json!({"sql": format!("INSERT INTO t SELECT {value} FROM u")}), result);
    for error in
        ["Error: column \"a\" is of type date", "TypeError: x is undefined", r#"{"status":"failed","code":17}"#]
    {
        let with_between = |between| findings(&chat(&[insert("a", error), between, insert("a", "INSERT 0 1")]));
        assert_eq!(with_between(Vec::new()), 1, "{error}");
        assert_eq!(with_between(call("get_schema", &json!({}), "[]")), 1, "{error}");
        assert_eq!(with_between(order(TIMEOUT)), 1, "{error}");
        assert_eq!(with_between(call("Edit", &json!({"file_path": "a"}), "Error: no match")), 1, "{error}");
        assert_eq!(with_between(order("done")), 0, "{error}");
        assert_eq!(findings(&chat(&[insert("a", error), insert("a::date", "INSERT 0 1")])), 0, "{error}");
        assert_eq!(findings(&chat(&[insert("a", error), insert("b", error), insert("c", "INSERT 0 1")])), 0, "{error}");
    }
    assert_eq!(findings(&chat(&[insert("a", "Error: wrong sum: stored=9, actual=4"), insert("b", "INSERT 0 1")])), 0);
    let refused = || order("Error: Missing field 'size'. The server needs it.");
    assert_eq!(findings(&chat(&[refused(), refused(), refused()])), 0);
    // A tool may crash after its work, every time.
    assert_eq!(findings(&chat(&[order("TypeError: x is undefined"), order("TypeError: x is undefined")])), 1);
}

#[test]
fn a_gateway_is_judged_by_the_action_that_it_is_asked_for() {
    for (tool, input, expected) in [
        ("execute_action", json!({"server_name": "wiki", "action_name": "get_page"}), 0),
        ("mcp__hub__call_tool", json!({"name": "list_orders", "arguments": {}}), 0),
        ("use_mcp_tool", json!({"tool_name": "run_sql", "arguments": r#"{"sql":"SELECT 1"}"#}), 0),
        ("invoke", json!({"tool": "pay", "arguments": r#"{"idempotency_key":"k","cents":9}"#}), 0),
        ("use_mcp_tool", json!({"tool_name": "query", "arguments": {"sql": "INSERT INTO t VALUES (1)"}}), 1),
        ("execute_action", json!({"action_name": "create_page"}), 1),
        ("execute_action", json!({"action_name": "write"}), 1),
        ("execute_action", json!({"action": "frobnicate"}), 1),
        ("execute_action", json!({"action": "create_page", "name": "list"}), 1),
        ("run_action", json!({"name": "list", "args": {}, "operation": "delete"}), 1),
        ("call_api", json!({"method": "POST", "url": "https://shop.test/orders"}), 1),
        ("grant_permission", json!({"action": "read"}), 1),
        ("log_action", json!({"action": "view_page"}), 1),
    ] {
        assert_eq!(findings(&retried(tool, &input)), expected, "{tool} {input}");
    }
}

#[test]
fn a_number_in_prose_separates_two_tasks_only_if_it_takes_the_place_of_another() {
    for (field, first, second, expected) in [
        ("to", "Order 17 has shipped.", "Good news: order 18 is on its way.", 0),
        ("to", "It broke after 9 tries.", "It broke on version 2.", 1),
        ("title", "It broke after 9 tries.", "It broke after 12 tries.", 1),
    ] {
        let send = |body, result| call("send_note", &json!({field: "Basket", "body": body}), result);
        assert_eq!(findings(&chat(&[send(first, TIMEOUT), send(second, "done")])), expected, "{field}: {second}");
    }
}

#[test]
fn a_statement_that_keeps_failing_has_no_effect_and_joins_no_other() {
    let empty = call("run_sql", &json!({}), "Error: syntax error at end of input");
    let insert = |result| call("run_sql", &json!({"sql": "INSERT INTO t VALUES (1)"}), result);
    assert_eq!(findings(&chat(&[empty.clone(), empty.clone(), insert("INSERT 0 1")])), 0);
    assert_eq!(analyze(&chat(&[empty.clone(), empty, insert(TIMEOUT), insert("INSERT 0 1")])).findings[0].attempts, 2);
}

#[test]
fn code_on_the_same_server_may_meet_the_condition_of_a_refused_call() {
    for refusal in
        ["Error: This tool can only be used when a file chooser is open.", "Error: no file chooser was found"]
    {
        for (prefix, runner, result, expected) in [
            ("mcp__web__browser_", "mcp__web__browser_run_code", "clicked", 0),
            ("browser_", "browser_evaluate", "clicked", 0),
            ("mcp__web__browser_", "mcp__web__browser_run_code", "Error: no such button", 1),
            ("mcp__web__browser_", "mcp__notebook__run_code", "slept", 1),
        ] {
            let upload = |result| call(&format!("{prefix}file_upload"), &json!({"paths": ["a.txt"]}), result);
            let code = call(runner, &json!({"code": "await page.click('#pick')"}), result);
            assert_eq!(findings(&chat(&[upload(refusal), code, upload("done")])), expected, "{runner}: {result}");
        }
    }
}
