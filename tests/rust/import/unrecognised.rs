//! A retry that the grouping does not recognise must not pass, and unrelated writes must.

use retryscope_tools::import::Options;
use serde_json::{Value, json};

use crate::import::harness::{analyze, analyze_with, assert_contains, import_json, retryscope, tally, verdicts};
use crate::import::spans::{log, span, success};
use crate::import::transcripts::{TIMEOUT, call, chat};

const EU: &str = "curl -d item=tea https://shop.test/eu/orders";
const US: &str = "curl -d item=tea https://shop.test/us/orders";

fn bash(line: &str, result: &str) -> Vec<Value> {
    call("Bash", &json!({ "command": line }), result)
}

fn passes_with(steps: &[Vec<Value>], configure: impl FnOnce(&mut Options)) -> bool {
    let analysis = analyze_with(&chat(steps), configure);
    !analysis.has_duplicates() && !analysis.summary.is_incomplete()
}

fn passes(steps: &[Vec<Value>]) -> bool {
    passes_with(steps, |_| {})
}

/// A command that times out, and one that succeeds. Each has one of the words in place of `%`.
fn timeout_then_variant(line: &str, [first, second]: [&str; 2]) -> [Vec<Value>; 2] {
    [bash(&line.replace('%', first), TIMEOUT), bash(&line.replace('%', second), "ok")]
}

#[test]
fn the_payload_of_an_open_command_is_noticed_on_any_way() {
    for (line, words) in [
        ("docker exec % psql -c \"INSERT INTO orders VALUES ('tea')\"", ["app-1", "app-2"]),
        ("curl -d item=tea https://shop.test/shop/%/orders", ["eu-west-1", "us-east-1"]),
        ("aws sqs send-message --endpoint-url https://%.test --message-body hi", ["a", "b"]),
        ("python -c \"requests.post('https://shop.test/%/orders', json={'a': 1})\"", ["v1", "v2"]),
        ("ssh % gh issue create --title Crash", ["a", "b"]),
        ("curl -d item=tea https://shop.test/%/orders", ["v1", "v2"]),
        ("curl -d item=tea https://%/orders/7/lines", ["app1:81", "app2:82"]),
        ("curl -d 'item=tea&async=%' shop.test/orders", ["false", "true"]),
        ("curl -X POST -H 'X-Debug: %' shop.test/orders/7/refund", ["0", "1"]),
        ("irm -Method Post -Uri shop.test/orders -Body @{item='tea'; async=%}", ["$false", "$true"]),
        ("% 'item=tea&count=2' shop.test/orders", ["curl -d", "wget --post-data"]),
    ] {
        assert!(!passes(&timeout_then_variant(line, words)), "{line}");
    }
}

#[test]
fn the_host_of_a_command_is_no_part_of_its_payload() {
    for line in [
        "mosquitto_pub -h mq% -t orders -m tea",
        "chat send --host=eu% --port 808% --to ann",
        "./send_mail.py --smtp-host mx%",
        "./send_mail.py --db postgres://ann@db%/shop --to ann",
        "swaks --server 10.0.0.% --to ann",
        "chat send --via localhost:808% --to ann",
        "kcat -P -b kafka%:9092,spare%:9092 -t orders order.json",
        "grpcurl -H 'x-debug: %' -d '{\"count\":5}' api%.test:443 Shop/CreateOrder",
        "aws sqs send-message --endpoint-url https://sqs%.test --queue-url https://sqs.test/1/jobs --message-body hi",
        "kubectl --context eu% create job report --image shop",
        "chat send --api https://eu%.test --link https://shop.test/tea --to ann",
    ] {
        assert!(!passes(&timeout_then_variant(line, ["1", "2"])), "{line}");
    }
}

#[test]
fn another_payload_or_object_is_another_task() {
    for (line, words) in [
        ("curl -d amount=5 shop.test/orders/%/refund", ["7", "8"]),
        ("curl -d 'count=2&item=%' shop.test/orders", ["tea", "jam"]),
        ("gh pr comment https://git.test/shop/pull/% --body Done", ["7", "8"]),
        ("curl -X POST shop.test/orders/7/%", ["pay", "ship"]),
        ("mosquitto_pub -h mq-% -t orders -m %", ["tea", "jam"]),
        ("./send_mail.py --db postgres://db/% --to ann", ["shop", "bank"]),
        ("chat send --text hi --to user:%", ["42", "43"]),
        ("chat send --text hi --when %:30", ["10", "11"]),
        ("gh -R acme/% issue create --title Crash", ["shop", "bank"]),
    ] {
        assert!(passes(&timeout_then_variant(line, words)), "{line}");
    }
}

#[test]
fn a_tool_may_be_retried_with_another_switch_or_through_another_tool() {
    let open = call("place_order", &json!({"item": "tea", "count": 2, "async": false}), TIMEOUT);
    let passes_before = |tool, input| passes(&[open.clone(), call(tool, &input, "done")]);

    assert!(!passes_before("place_order", json!({"item": "tea", "count": 2, "async": true})));
    assert!(!passes_before("queue_order", json!({"order": {"sku": "tea", "quantity": "2"}})));
    assert!(!passes_before("execute_action", json!({"action": "buy", "params": {"item": "tea", "count": 2}})));
    assert!(!passes_before("http_request", json!({"method": "POST", "url": "/orders", "body": "item=tea&count=2"})));
    assert!(passes_before("place_order", json!({"item": "tea", "count": 3, "async": true})));
    assert!(passes_before("send_alert", json!({"item": "tea"})));
}

#[test]
fn a_doubt_needs_an_open_write_and_a_second_possible_effect() {
    let keyed = format!("{EU} -H 'Idempotency-Key: k1'");

    assert!(passes(&[bash(EU, "ok"), bash(US, "ok")]));
    assert!(passes(&[bash(EU, TIMEOUT), bash(US, "curl: (6) Could not resolve host: shop.test")]));
    assert!(passes(&[bash(&keyed, TIMEOUT), bash(&keyed, "ok"), bash(US, "ok")]));
    assert!(!passes(&[bash(&keyed, TIMEOUT), bash(US, "ok"), bash(&keyed, "ok")]));
}

#[test]
fn a_task_field_tells_two_commands_apart() {
    let steps = timeout_then_variant("curl -H 'X-Tenant: %' -d item=tea shop.test/orders", ["ann", "bob"]);

    assert!(passes_with(&steps, |options| options.task_field = Some("X-Tenant".into())));
    assert!(!passes_with(&steps, |options| options.task_field = Some("item".into())));
}

#[test]
fn a_task_field_may_name_the_host() {
    let steps = timeout_then_variant("chat send --host % --to ann", ["eu", "us"]);

    assert!(passes_with(&steps, |options| options.task_field = Some("host".into())));
}

#[test]
#[ignore = "slow: it compares 200 open writes with each other"]
fn many_open_writes_neither_hide_a_retry_nor_fail_named_tasks() {
    let by_order = |options: &mut Options| options.task_field = Some("order".into());
    let mut steps: Vec<_> = (0..200).map(|order| call("pay", &json!({"order": order, "to": "ann"}), TIMEOUT)).collect();
    assert!(passes_with(&steps, by_order));

    steps.push(call("send_money", &json!({"order": 0, "to": "ann"}), "done"));
    assert!(!passes_with(&steps, by_order));
}

#[test]
fn a_second_success_needs_a_sign_of_a_replay() {
    for results in [
        [r#"{"number":1}"#, r#"{"number":2}"#],
        [r#"{"id":7,"line":{"id":1}}"#, r#"{"id":7,"line":{"id":2}}"#],
        [r#"{"cartId":7,"request":{"id":1}}"#, r#"{"cartId":7,"request":{"id":2}}"#],
        [r#"{"ok":true,"reqId":1}"#; 2],
        ["ok"; 2],
        [""; 2],
        ["HTTP/1.1 200 OK"; 2],
    ] {
        assert!(!passes(&results.map(|result| bash(EU, result))), "{results:?}");
        assert!(!passes(&results.map(|result| call("update_stock", &json!({"by": 1}), result))), "{results:?}");
    }
}

#[test]
fn a_new_counter_or_time_limit_makes_no_new_command() {
    for line in [
        "curl -d 'item=tea&attempt=%' shop.test/orders",
        r#"curl -d '{"item":"tea","retryCount":%}' shop.test/orders"#,
        "curl -d item=tea shop.test/orders?attempt=%",
        "curl -H 'X-Attempt: %' -d item=tea shop.test/orders",
        "curl --max-time % -d item=tea shop.test/orders",
        "chat send --to ann --attempt %",
    ] {
        assert!(!passes(&["1", "2"].map(|number| bash(&line.replace('%', number), "ok"))), "{line}");
    }
}

#[test]
fn a_new_counter_makes_no_new_write_but_a_new_time_or_id_does() {
    let both_succeed = |inputs: [Value; 2]| passes(&inputs.map(|input| call("update_stock", &input, "ok")));
    let differing_in = |field: &str| [1, 2].map(|number| json!({"by": 1, "meta": {field: number}}));

    assert!(!both_succeed([json!({"by": 1}), json!({"by": 1, "attempt": 2})]));
    assert!(!both_succeed(differing_in("retry_count")));
    assert!(both_succeed(differing_in("timestamp")));
    assert!(both_succeed(differing_in("attempt_id")));
}

#[test]
fn a_statement_shows_that_a_general_tool_writes() {
    let twice = |tool, input: Value| passes(&["ok"; 2].map(|result| call(tool, &input, result)));
    let update = json!({"sql": "UPDATE stock SET n = n * 2"});

    assert!(!twice("execute_action", json!({"action": "execute_sql", "params": update})));
    assert!(!twice("execute_sql", update));
    assert!(!twice("graphql", json!({"query": "mutation { restock(by: 1) }"})));
    assert!(twice("execute_sql", json!({"sql": "SELECT n FROM stock"})));
    assert!(twice("execute_sql", json!({"sql": "CREATE TABLE IF NOT EXISTS stock (n int)"})));
}

#[test]
fn a_marked_replay_or_the_same_object_passes() {
    for results in [
        [r#"{"id":1,"item":"tea"}"#, r#"{"item": "tea", "id": 1}"#],
        ["Created order T-102"; 2],
        ["Created order T102"; 2],
        [r#"{"ok":true}"#, r#"{"ok":true,"replayed":true}"#],
        ["HTTP/1.1 200 OK", "HTTP/1.1 200 OK\r\nIdempotent-Replayed: true"],
    ] {
        assert!(passes(&results.map(|result| bash(EU, result))), "{results:?}");
    }
}

#[test]
fn the_position_of_an_error_and_an_echoed_id_name_no_object() {
    for output in ["zsh:1: command not found: load_2", "Reviewed pull request #8"] {
        let review = bash("gh pr review 8 --comment --body \"Please guard `load_2`.\"", output);
        assert!(!passes(&[review.clone(), review]), "{output}");
    }
}

#[test]
fn a_new_turn_an_edit_or_an_option_explains_a_repeat() {
    let prompt = vec![json!({"role": "user", "content": "Again."})];
    let edit = call("Edit", &json!({"file_path": "shop.py"}), "done");
    let repeat_after = |step| [bash(EU, "ok"), step, bash(EU, "ok")];

    assert!(passes(&repeat_after(prompt)));
    assert!(passes(&repeat_after(edit)));
    assert!(!passes(&repeat_after(bash("ls", "shop.py"))));
    assert!(passes_with(&repeat_after(Vec::new()), |options| options.read_tools.push("*eu/orders*".into())));
}

#[test]
fn a_repeat_may_change_its_output_but_not_its_surroundings() {
    let both_succeed = |lines: [&str; 2]| passes(&lines.map(|line| bash(line, "ok")));

    assert!(!both_succeed([&format!("{EU} -s | jq .id"), &format!("{EU} -v --max-time 9 2>&1 | tail")]));
    assert!(both_succeed(["TO=ann ./send_mail.sh", "TO=bob ./send_mail.sh"]));
    assert!(both_succeed(["psql eu -c 'INSERT INTO t VALUES (1)'", "psql us -c 'INSERT INTO t VALUES (1)'"]));
}

#[test]
fn a_tool_with_a_neutral_name_is_doubted_only_if_it_returns_objects() {
    let twice = |tool, results: [&str; 2]| passes(&results.map(|result| call(tool, &json!({"on": "a"}), result)));

    assert!(!twice("frobnicate", [r#"{"id":1}"#, r#"{"id":2}"#]));
    assert!(twice("browser_click", ["Clicked"; 2]));
}

#[test]
fn only_the_user_can_say_that_a_repeat_is_a_poll() {
    for results in
        [[r#"{"id":1,"done":3}"#, r#"{"id":1,"done":9}"#], [r#"{"status":"running"}"#, r#"{"status":"done"}"#]]
    {
        let steps = results.map(|result| call("deployment_status", &json!({"on": "a"}), result));

        assert!(!passes(&steps), "{results:?}");
        assert!(passes_with(&steps, |options| options.read_tools.push("*_status".into())), "{results:?}");
    }
}

#[test]
fn the_repeat_of_a_status_that_names_a_timeout_does_not_pass() {
    let results = [r#"{"status":"queued_timeout","execution_id":"e1"}"#, r#"{"execution_id":"e2"}"#];

    assert!(!passes(&results.map(|result| call("chat_with_worker", &json!({"worker": "sales"}), result))));
}

#[test]
fn the_report_shows_both_calls_without_their_secrets() {
    let steps = timeout_then_variant("curl -u ann:hunter22 -d item=tea shop.test/%/orders", ["eu", "us"]);
    let log = steps.concat().iter().map(Value::to_string).collect::<Vec<_>>().join("\n");

    let output = retryscope(&["import", "-", "--check"], &log);
    let json = import_json(&log);

    assert_eq!(output.status, 2);
    assert_eq!(output.stdout.lines().next(), Some("Incomplete check: 1 suspected repeat in 2 tasks (2 unknown)."));
    assert_contains(&output.stdout, &["lines 1 and 3", "/eu/orders", "/us/orders", "Look up at the service"]);
    assert_eq!(json["doubts"][0]["calls"][1]["line"], 3);
    assert!(!format!("{}{json}", output.stdout).contains("hunter22"));
}

#[test]
fn a_finding_is_not_also_a_doubt() {
    let orders = [r#"{"id":1}"#, r#"{"id":2}"#].map(|result| call("create_order", &json!({"item": "tea"}), result));

    assert_eq!(analyze(&chat(&orders)).summary.to_string(), "1 duplicate in 1 task");
}

#[test]
fn the_alphabetical_order_of_ids_decides_no_verdict() {
    for name in ["articleId", "ticketId"] {
        let keyed = |results: [Value; 2]| {
            let input = json!({"text": "hi", "idempotency_key": "k1"});
            verdicts(&chat(&results.map(|result| call("create_record", &input, &result.to_string()))))
        };
        let unpaid = json!({name: 7, "paymentId": null, "payment": null});
        let paid = json!({name: 7, "paymentId": 3, "payment": {"id": 3}});

        assert_eq!(keyed([1, 2].map(|id| json!({name: 7, "reqId": id}))), "1 unknown", "{name}");
        assert_eq!(keyed([1, 2].map(|id| json!({name: id, "reqId": 7}))), "1 duplicate", "{name}");
        assert_eq!(keyed([1, 2].map(|id| json!({name: id, "shopId": 7}))), "1 possible", "{name}");
        assert_eq!(keyed([unpaid, paid]), "1 unknown", "{name}");
    }
}

#[test]
fn the_alphabetical_order_of_nested_arguments_decides_no_verdict() {
    for name in ["about", "ticket"] {
        let issue =
            |body, result| call("create_issue", &json!({name: {"title": "Crash", "note": body}, "body": body}), result);
        let steps = [issue("It fails in line 17", TIMEOUT), issue("It fails in line 18", "done")];

        assert_eq!(verdicts(&chat(&steps)), "1 possible", "{name}");
    }
}

#[test]
fn a_task_field_holds_inside_and_outside_the_span_of_an_sdk() {
    let wrappers =
        [span("internal", "a1", "job", 0..9_000), span("client", "a2", "Client.Create", 0..8_000).under("a1")];
    let judge = |second_parent, second_order: &str| {
        let first = success("a3", 100).under("a2").with("order.id", "o7");
        let second = success("a4", 2_000).under(second_parent).with("order.id", second_order);
        tally(&analyze_with(&log(&[first, second], &wrappers), |options| options.task_field = Some("order.id".into())))
    };

    assert_eq!(judge("a2", "o7"), "1 duplicate");
    assert_eq!(judge("a1", "o7"), "1 duplicate");
    assert_eq!(judge("a2", "o8"), "2 once");
}

#[test]
fn a_result_that_only_adds_booleans_shows_the_same_object() {
    for (first, second, is_same) in [
        (r#"{"id":"i1"}"#, r#"{"id":"i1","created":false}"#, true),
        (r#"{"issue":{"id":1,"open":true}}"#, r#"{"issue":{"id":1,"open":true,"existing":true}}"#, true),
        (r#"{"id":"i1","open":true}"#, r#"{"id":"i1","open":false}"#, false),
        (r#"{"id":"i1","open":true}"#, r#"{"id":"i1"}"#, false),
        (r#"{"id":"i1","count":1}"#, r#"{"id":"i1","count":2,"created":false}"#, false),
        (r#"{"ok":true}"#, r#"{"ok":true,"created":false}"#, false),
    ] {
        let steps = [first, second].map(|result| call("create_issue", &json!({"title": "Guide"}), result));

        assert_eq!(passes(&steps), is_same, "{second}");
    }
}

#[test]
fn a_link_after_an_error_does_not_hide_that_error() {
    let create = |result: &str| bash("gh pr create --title Fix", result);
    let retried =
        |error| [create(TIMEOUT), create(&format!("Error: exit status 1\n{error}:\nhttps://git.test/pull/9\n"))];

    assert!(passes(&retried("a pull request already exists")));
    assert!(!passes(&retried("the request timed out")));
}

#[test]
fn an_id_that_the_call_supplied_excuses_no_repeat() {
    let input = json!({"issue": {"key": "ENG-142", "number": 17}, "body": "Deployed."});
    for (result, expected) in [
        (r#"{"issue_id":"ENG-142","ok":true}"#, false),
        (r#"[{"issueId":17}]"#, false),
        (r#"Done: {"issue":{"id":"eng-142","team":{"id":"t9"}}}"#, false),
        (r#"{"id":"c_907","issue_id":"ENG-142"}"#, true),
        (r#"{"id":7}"#, true),
    ] {
        let comment = call("add_comment", &input, result);

        assert_eq!(passes(&[comment.clone(), comment]), expected, "{result}");
    }
}

#[test]
fn the_line_above_a_final_link_excuses_a_call_only_as_a_conflict() {
    let tool = |result: &str| call("create_issue", &json!({"title": "Crash"}), result);
    let command = |result: &str| bash("gh issue create --title Crash", result);
    for (line, expected) in [
        ("Could not notify: rate limit exceeded", false),
        ("Could not notify: HTTP 403", false),
        ("Could not notify: connection refused", false),
        ("label not found", false),
        ("it already exists:", true),
    ] {
        let result = format!("Exit code 1\n{line}\nhttps://git.test/issues/9");

        assert_eq!(passes(&[tool(TIMEOUT), tool(&result)]), expected, "{line}");
        assert_eq!(passes(&[command(TIMEOUT), command(&result)]), expected, "in a shell: {line}");
    }
}

#[test]
fn a_reworded_retry_after_an_unusable_response_does_not_pass() {
    let mail = |message, result| call("send_email", &json!({"to": "ann", "options": "{", "message": message}), result);
    for (error, expected) in [
        ("Failed to send message: Expecting value: line 1 column 1 (char 0)", false),
        ("Error executing tool set_parameter: Expecting ',' delimiter: line 1 column 9 (char 8)", false),
        ("Unexpected end of JSON input", false),
        (r#"{"message":"An invalid response was received from the upstream server"}"#, false),
        ("Error: cannot read 'options': Expecting value: line 1 column 1 (char 0)", true),
        ("Error: options is not valid JSON", true),
        (r#"Error: HTTP 400: {"message":"Unexpected end of JSON input"}"#, true),
        (r#"{"status":400,"error":"Unexpected end of JSON input"}"#, true),
        ("Created ticket: Unexpected end of JSON input", true),
    ] {
        let steps = [mail("Here is the report.", error), mail("The report is attached.", "Sent")];

        assert_eq!(passes(&steps), expected, "{error}");
    }
}

#[test]
fn a_batch_of_queries_is_a_read_in_a_command_and_in_a_tool() {
    for (query, expected) in [("query { status }", true), ("mutation { pay }", false)] {
        let batch = json!([{ "query": query }]);
        let line = format!("curl -d '{batch}' https://shop.test/graphql");
        let input = json!({"method": "POST", "url": "https://shop.test/graphql", "body": batch});

        assert_eq!(passes(&[TIMEOUT, "[]"].map(|result| bash(&line, result))), expected, "{line}");
        assert_eq!(passes(&[TIMEOUT, "[]"].map(|result| call("http_request", &input, result))), expected, "{input}");
    }
}
