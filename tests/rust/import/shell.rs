//! Shell commands and code in transcripts: which write, how they ended, and which are retries.

use proptest::prelude::*;
use serde_json::{Value, json};

use crate::import::harness::{analyze, analyze_with, verdicts};
use crate::support::effort;

const TIMEOUT: &str = "Command timed out after 2m 0.0s";
const POST: &str = "curl -s -d item=tea https://shop.test/orders";
const COMMENT: &str = "gh pr comment 8 --body 'Looks good'";

/// A tool call and its result. As in Claude Code, an exit code or a timeout is flagged as an error.
fn call(tool: &str, input: &Value, result: &str) -> [Value; 2] {
    let is_error = result == TIMEOUT || result.starts_with("Exit code") || result.starts_with("The user");
    [
        json!({"role": "assistant", "content": [{"type": "tool_use", "id": "t", "name": tool, "input": input}]}),
        json!({"role": "user", "content": [{"type": "tool_result", "tool_use_id": "t", "content": result, "is_error": is_error}]}),
    ]
}

fn bash(line: &str, result: &str) -> [Value; 2] {
    call("Bash", &json!({"command": line}), result)
}

fn findings(steps: &[[Value; 2]]) -> usize {
    analyze(&Value::from(steps.concat()).to_string()).findings.len()
}

fn repeated(line: &str, result: &str) -> usize {
    findings(&[bash(line, result), bash(line, "done")])
}

#[test]
fn two_successes_that_differ_in_a_further_id_are_a_possible_duplicate() {
    for (first, second, expected) in [
        (r#"{"authorId":7,"commentId":1}"#, r#"{"authorId":7,"commentId":2}"#, 1),
        (r#"{"authorId":7,"commentId":1}"#, r#"{"commentId":1,"authorId":7}"#, 0),
        (r#"{"orderId":7,"requestId":1}"#, r#"{"orderId":7,"requestId":2}"#, 0),
        (r#"{"orderId":7}"#, r#"{"orderId":7,"paymentId":3}"#, 0),
        (r#"{"orderId":7,"paymentId":null}"#, r#"{"orderId":7,"paymentId":3}"#, 0),
        (r#"{"orderId":7,"shopId":1,"paymentId":null}"#, r#"{"orderId":7,"shopId":1,"paymentId":3}"#, 0),
        (r#"{"authorId":7,"commentId":1,"parentId":null}"#, r#"{"authorId":7,"commentId":2,"parentId":null}"#, 1),
        (r#"{"authorId":7,"commentId":1,"parentId":null}"#, r#"{"authorId":7,"commentId":2,"parentId":1}"#, 1),
        (r#"{"authorId":7,"commentId":1,"parentId":null}"#, r#"{"authorId":7,"commentId":2}"#, 1),
        (r#"{"authorId":7,"commentId":1,"reqId":null}"#, r#"{"authorId":7,"commentId":2,"reqId":1}"#, 1),
        (r#"{"orderId":7,"paymentId":null,"reqId":1}"#, r#"{"orderId":7,"paymentId":3,"reqId":2}"#, 0),
        (r#"{"orderId":7,"paymentId":null,"refundId":null}"#, r#"{"orderId":7,"paymentId":3,"refundId":null}"#, 0),
        (r#"{"data":{"id":7},"meta":{"reqId":1}}"#, r#"{"data":{"id":7},"meta":{"reqId":2}}"#, 0),
        (r#"{"order_id":7,"x_request_id":1}"#, r#"{"order_id":7,"x_request_id":2}"#, 0),
        (r#"{"orderId":7,"request":{"id":1}}"#, r#"{"orderId":7,"request":{"id":2}}"#, 0),
        (r#"{"Id":7,"logId":1}"#, r#"{"Id":7,"logId":2}"#, 1),
        (r#"{"logId":1}"#, r#"{"logId":2}"#, 1),
        (r#"{"authorId":7,"pullRequestId":1}"#, r#"{"authorId":7,"pullRequestId":2}"#, 1),
        (r#"{"authorId":7,"commentIds":[1]}"#, r#"{"authorId":7,"commentIds":[2]}"#, 1),
        (r#"{"id":7,"workerId":1}"#, r#"{"id":7,"workerId":2}"#, 0),
    ] {
        let findings_of = |tool| findings(&[first, second].map(|result| call(tool, &json!({"text": "hi"}), result)));
        assert_eq!(findings_of("create_comment"), expected, "{first} {second}");
        assert_eq!(findings_of("get_comment"), 0, "{first} {second}");

        let keyed = [first, second].map(|result| call("create_comment", &json!({"idempotency_key": "k"}), result));
        assert_eq!(findings(&keyed), expected, "{first} {second}");
    }
}

#[test]
fn a_write_is_found_wherever_the_line_puts_it() {
    for line in [
        "curl -sX POST https://shop.test/orders",
        "curl -XPATCH shop.test/orders/1",
        "cd app && timeout -k 2 30 curl https://shop.test/orders -d '{\"a\": 1}' 2>&1 | jq .",
        "ID=$(curl -sd a=1 https://shop.test/orders | jq -r .id); echo \"$ID\"",
        "for id in 1 2; do curl -X POST \"https://shop.test/orders/$id/ship\"; done",
        "if true; then http POST shop.test/orders item=tea; fi",
        "# don't forget\ncurl \\\n  --json '{}' https://shop.test/orders",
        "curl https://db.test/query -d '{\"sql\": \"INSERT INTO t VALUES (1)\"}'",
        "gh api graphql -f query='mutation { addStar { id } }'",
        "Invoke-RestMethod -Method Post -Uri https://shop.test/orders",
        "bash -lc 'gh issue create --title x'",
        "ssh -i key -p 22 ops@host 'cd /srv && sudo -u app ./charge.sh acme'",
        "ssh host <<'EOF'\npsql -c \"INSERT INTO t VALUES (1)\"\nEOF",
        "docker run --rm -e A=1 -v a:b image sh -c 'curl -d a=1 http://shop/orders'",
        "kubectl -n prod exec api -- python manage.py send_invoices",
        "cat <<EOF | docker compose -f a.yml exec -T db psql\nINSERT INTO t VALUES ('it''s');\nEOF",
        "echo 'INSERT INTO t VALUES (1)' | mysql shop",
        "redis-cli LPUSH jobs 1",
        "uv run --with requests scripts/transfer_balance.py",
        "pnpm --filter api exec tsx src/notify-users.ts",
        "yarn send:digest",
        "TOKEN=1 python3.12 -m billing.send_invoice 17",
        "aws --profile prod lambda invoke --function-name bill out.json",
        "aws sqs send-message --queue-url q",
        "gh run rerun 17",
        "gcloud compute ssh vm --command './send.sh'",
        "tracker issue create --title a",
        "python cli.py send 17",
        "bin/cli send 17",
        "grpcurl -d '{}' shop:443 shop.Orders/PlaceOrder",
        "gcloud pubsub topics publish orders --message hi",
        "python3 - <<'PY'\nimport requests  # it's late\nrequests.post(url, json={})\nPY",
        "node -e 'fetch(url, {method: \"POST\"})'",
        "echo 'unbalanced; curl -d a=1 https://shop.test/orders\ncurl -d a=1 https://shop.test/orders",
        "gh issue create --title a && gh pr create --title b",
    ] {
        assert_eq!(repeated(line, TIMEOUT), 1, "{line}");
    }
}

#[test]
fn reads_and_local_work_are_not_writes() {
    for line in [
        "cargo test create_order",
        "npm run test -- scripts/send.ts",
        "yarn add left-pad",
        "python -m pytest tests/test_send.py",
        "node src/order.test.js",
        "npx -y prettier --write scripts/send-mail.ts",
        "docker exec app cat scripts/send.py",
        "sudo apt-get install mail",
        "git add . && git commit -m 'curl -X POST' && git push",
        "git commit -m \"$(cat <<'EOF'\nDon't retry (ever)\n\ncurl -d a=1 https://shop.test/orders\nEOF\n)\"",
        "cat > send.sh <<'EOF'\ncurl -d a=1 https://shop.test/orders\nEOF",
        "curl -fsS https://shop.test/orders",
        "curl -sG -d item=tea https://shop.test/orders",
        "curl -X PUT https://shop.test/orders/1 -d x",
        "URL=localhost:9200/a/_search; curl --max-time 5 -X POST $URL -d '{}'",
        "curl https://db.test/ -d 'SELECT count() FROM t'",
        "curl https://shop.test/graphql -d @- <<EOF\n{\"query\": \"{ orders { id } }\"}\nEOF",
        "python3 -c 'requests.post(\"https://shop.test/search\", json={})'",
        "psql -c 'SELECT 1'",
        "gh issue list",
        "rg send --type rust",
        "grpcurl shop:443 shop.Orders/GetOrder",
        "gh run watch 17",
        "gh pr checks 8",
        "gh issue create --help",
        "kubectl rollout status deploy/api",
        "kubectl logs api",
        "aws ses get-send-quota",
        "python send_invoice.py --dry-run",
    ] {
        assert_eq!(repeated(line, TIMEOUT), 0, "{line}");
    }
}

#[test]
fn a_command_is_ambiguous_unless_it_was_refused() {
    let parsed = format!("{POST} | jq .id");
    let announced = format!("{COMMENT} && echo done");
    let chained = format!("{COMMENT} && git checkout next");
    for (line, result, expected) in [
        (POST, "Exit code 28", 1),
        (POST, "Exit code 52", 1),
        (POST, "Exit code 7", 0),
        (POST, "Exit code 22\ncurl: (22) The requested URL returned error: 422", 0),
        (POST, "504", 1),
        (POST, "<html>\n<title>502 Bad Gateway</title>", 1),
        (POST, r#"{"error":"item is required"}"#, 1),
        (POST, r#"{"id":1,"title":"Request timed out"}"#, 0),
        (&parsed, "Exit code 5\njq: error: invalid numeric literal", 1),
        (&parsed, "Exit code 127\njq: command not found", 1),
        (&parsed, "curl: (28) Operation timed out", 1),
        (&parsed, "curl: (7) Failed to connect", 0),
        (COMMENT, "Exit code 137\nlabel not found", 1),
        (COMMENT, "Exit code 1\nunexpected end of input", 1),
        (COMMENT, "Exit code 1\nunknown flag: --bdy", 0),
        (COMMENT, "Exit code 127\ngh: command not found", 0),
        (COMMENT, "Command running in background with ID: b7", 1),
        (COMMENT, "The user doesn't want to proceed with this tool use.", 0),
        (&announced, "Exit code 1\npull request not found", 1),
        (&chained, "Exit code 1\nbranch not found", 1),
        (&chained, "Exit code 1\nfatal: unable to access: Could not resolve host: git.test", 1),
        ("python send.py", "Exit code 1\nTraceback (most recent call last):\nValueError: invalid id", 1),
        ("python send.py", "Exit code 1\nTraceback (most recent call last):\nModuleNotFoundError: a", 0),
    ] {
        assert_eq!(repeated(line, result), expected, "{line}: {result}");
    }
}

#[test]
fn polling_settles_a_running_command() {
    let start = || call("exec_command", &json!({"cmd": POST}), "Process running with session ID 7\nOutput:\n");
    let retry = || call("exec_command", &json!({"cmd": POST}), "Process exited with code 0\nOutput:\n");
    let poll = |session: u32, state: &str| call("write_stdin", &json!({"session_id": session}), state);
    let refused = "Process exited with code 7\nOutput:\n";
    assert_eq!(findings(&[start(), poll(7, refused), retry()]), 0);
    assert_eq!(findings(&[start(), poll(8, refused), retry()]), 1);
    assert_eq!(findings(&[start(), poll(7, "Process running with session ID 7\nOutput:\n"), retry()]), 1);
    assert_eq!(findings(&[start(), retry(), poll(7, "Process exited with code 0\nOutput:\n")]), 1);
}

#[test]
fn a_retry_is_compared_by_its_request_and_not_by_its_spelling() {
    let issue = |title: &str, body: &str| {
        format!("gh issue create -R a/b --title '{title}' --body \"$(cat <<'E'\n{body}\nE\n)\"")
    };
    let original = issue("Retry the export job", "It's flaky (often).");
    for (first, second, expected) in [
        (
            POST,
            "curl -v --max-time 60 -H 'Accept: */*' -X POST https://shop.test/orders --json '{\"item\": \"tea\"}'",
            1,
        ),
        (POST, "ITEM=tea; curl -d item=$ITEM https://shop.test/orders", 1),
        ("ITEM=tea; curl -d item=$ITEM shop.test", "ITEM=jam; curl -d item=$ITEM shop.test", 0),
        (POST, "curl -s -d item=tea https://shop.test/returns", 0),
        ("npx tsx send.ts 7", "timeout 600 tsx ./send.ts 7 2>&1 | tail", 1),
        ("ssh a ./send.sh", "ssh b ./send.sh", 0),
        ("psql -c \"INSERT INTO t VALUES ('ann')\"", "psql -c \"INSERT INTO t VALUES ('bob')\"", 0),
        (COMMENT, "gh pr comment 9 --body 'Looks good'", 0),
        ("./charge.sh 1 && ./send.sh 1", "./send.sh 1", 1),
        (&original, &issue("Retry the nightly export job", "Fails twice a week."), 1),
        (&original, &issue("Add dark mode", "People ask for it."), 0),
    ] {
        assert_eq!(findings(&[bash(first, TIMEOUT), bash(second, "done")]), expected, "{first}\n{second}");
    }
}

#[test]
fn a_write_on_another_pod_is_a_repeat() {
    let charge = |pod: &str, result| bash(&format!("kubectl exec {pod} -- ./charge.sh 7"), result);
    for first_result in [TIMEOUT, r#"{"id":1}"#] {
        assert_eq!(findings(&[charge("a", first_result), charge("b", r#"{"id":2}"#)]), 1, "{first_result}");
    }
}

#[test]
fn a_request_is_a_retry_from_any_container_or_host() {
    let first = |result| bash(&format!("docker exec a {POST}"), result);
    for wrapper in ["docker exec b", "docker compose exec -T b", "podman run --rm image", "ssh b", ""] {
        let again = format!("{wrapper} {POST}");
        assert_eq!(findings(&[first(TIMEOUT), bash(&again, "done")]), 1, "{again}");
        assert_eq!(findings(&[first("done"), bash(&again, "done")]), 0, "{again}");
        assert_eq!(findings(&[first(TIMEOUT), bash(&again.replace("orders", "returns"), "done")]), 0, "{again}");
    }
}

#[test]
fn a_retry_may_change_a_transport_header() {
    for command in [
        "curl -H 'NAME: VALUE' -d a=1 shop.test/orders",
        "irm shop.test/orders -Method Post -Body a=1 -Headers @{'NAME'='VALUE'}",
    ] {
        for (header, expected) in [("Connection", 1), ("Date", 1), ("Prefer", 1), ("X-Attempt", 1), ("X-Tenant", 0)] {
            let line = command.replace("NAME", header);
            let steps = [bash(&line.replace("VALUE", "1"), TIMEOUT), bash(&line.replace("VALUE", "2"), "done")];
            assert_eq!(findings(&steps), expected, "{line}");
        }
    }
}

#[test]
fn a_hashtable_body_is_compared_by_its_entries() {
    let post = |body: &str, result| bash(&format!("irm shop.test/orders -Method Post -Body {body}"), result);
    for (first, second, expected) in [
        ("@{a=1;b=2}", "@{a=1; b=2}", 1),
        ("@{a=1;b=2}", "@{ a = 1; b = 3 }", 0),
        ("@{idempotency_key='k1'}", "@{idempotency_key='k1'}", 0),
        ("@{idempotency_key=New-Guid}", "@{idempotency_key=New-Guid}", 1),
    ] {
        assert_eq!(findings(&[post(first, TIMEOUT), post(second, "done")]), expected, "{second}");
    }

    let upload = |path: &str, result| bash(&format!("xargs -I{{}} curl -d @{{}}.json shop.test/{path}"), result);
    assert_eq!(findings(&[upload("orders", TIMEOUT), upload("returns", "done")]), 0);
}

#[test]
fn a_tool_that_runs_code_is_judged_by_the_code() {
    let keyed = |key: &str| json!({"code": format!("requests.post(url, headers={{'Idempotency-Key': {key}}})")});
    for (tool, input, expected) in [
        ("mcp__box__run_code", json!({"language": "bash", "code": "make check"}), 0),
        ("mcp__box__run_code", json!({"language": "bash", "code": POST}), 1),
        ("mcp__ide__executeCode", json!({"code": "print(sum(range(9)))"}), 0),
        ("python", json!({"code": "stripe.Charge.create(amount=5)"}), 1),
        ("python", json!({"code": "subprocess.run(['gh', 'issue', 'create', '-t', 'a'])"}), 1),
        ("python", keyed("'k-1'"), 0),
        ("python", keyed("str(uuid4()), 'a': 'b'"), 1),
        ("exec", json!({"input": "await tools.exec_command({cmd: \"ls -l\"})"}), 0),
        ("exec", json!({"input": format!("await tools.exec_command({{cmd: `{POST}`}})")}), 1),
        ("exec", json!({"input": "await tools.mcp__shop__place_order({item: 1})"}), 1),
        ("execute_trade", json!({"code": "ACME"}), 1),
        ("create_snippet", json!({"language": "bash", "code": "ls -l"}), 1),
        ("insert_content", json!({"path": "a.txt"}), 0),
        ("upload_file", json!({"path": "a.txt"}), 1),
    ] {
        assert_eq!(findings(&[call(tool, &input, TIMEOUT), call(tool, &input, "done")]), expected, "{tool} {input}");
    }
}

#[test]
fn a_line_that_is_huge_or_invalid_still_shows_its_write() {
    for noise in [
        "$(".repeat(effort::count(50_000)),
        format!("\"$(a {})\"", "(".repeat(60)),
        format!("{}x{}", "${a:-".repeat(60), "}".repeat(59)),
        "A=$A$A$A.;".repeat(100),
        "x ".repeat(effort::count(200_000)),
        "sudo ".repeat(effort::count(10_000)),
        "<<\"\"<<".to_owned(),
        "<<E$(\"\")$(".to_owned(),
    ] {
        assert_eq!(repeated(&format!("echo {noise}\n{POST}"), TIMEOUT), 1, "{noise:.40}");
    }
}

proptest! {
    #![proptest_config(crate::support::generators::times(512))]

    #[test]
    fn no_line_stops_the_import(parts in prop::collection::vec(prop::sample::select(vec![
        "<<", "<", "<<-", "E", "\nE\n", "''", "\"", "'", "$(", "$((", ")", "(", "${", "}", " ", "\n", "\\", "`", "#", "é", ";",
        "|", "$'", "curl ", "-é", "-d", "ssh ", "sh -c ", "python -c ", "gh ", "99999999999>",
    ]), 0..16)) {
        let log = Value::from(bash(&parts.concat(), TIMEOUT).to_vec()).to_string();
        prop_assert!(!verdicts(&log).contains("possible"));
    }
}

#[test]
fn a_command_may_take_its_message_from_standard_input() {
    for (line, expected) in [
        ("mailer message send < note.eml", 1),
        ("< note.eml mailer send", 1),
        ("cat note.eml | /usr/bin/mailer -a work message send", 1),
        ("render 17 | sed s/a/b/ | timeout 60 mailer --debug send 2>&1 | tail", 1),
        ("(echo To: desk; cat note) | ssh host mailer send", 1),
        ("mailer send < <(render 17)", 1),
        ("mailer template send <<'END'\nIt has shipped.\nEND", 1),
        ("python cli.py topic publish <<< hello", 1),
        ("http shop.test/orders < order.json", 1),
        ("cat note.eml | grep send", 0),
        ("cat note.gz | zgrep send", 0),
        ("ls | xargs rg send", 0),
        ("type log | findstr post", 0),
        ("stats --method post < access.log", 0),
        ("mailer help send < /dev/null", 0),
        ("mailer send --dry-run < note.eml", 0),
    ] {
        assert_eq!(repeated(line, TIMEOUT), expected, "{line}");
    }
}

#[test]
fn standard_input_tells_two_messages_apart() {
    for (first, second, expected) in [
        ("mailer message send < a.eml", "cat ./a.eml | mailer message send", 1),
        ("mailer message send < a.eml", "mailer message send --account work < a.eml", 1),
        ("mailer message send < a.eml", "mailer message send < b.eml", 0),
        ("render 17 | mailer send", "render 18 | mailer send", 0),
    ] {
        assert_eq!(findings(&[bash(first, TIMEOUT), bash(second, "done")]), expected, "{second}");
    }
}

#[test]
fn each_http_client_has_its_own_options() {
    for (line, expected) in [
        ("wget -c --post-data=a=1 shop.test/orders", 1),
        ("wget -nc --post-data=a=1 shop.test/orders", 1),
        ("wget -qO- -H --post-data=a=1 shop.test/orders", 1),
        ("wget -d shop.test/orders", 0),
        ("wget -X /tmp -F shop.test/orders", 0),
        ("http -b shop.test/orders item=tea", 1),
        ("http -d shop.test/orders", 0),
        ("http --json GET shop.test/orders", 0),
        ("irm -method post -uri shop.test/orders", 1),
    ] {
        assert_eq!(repeated(line, TIMEOUT), expected, "{line}");
    }
}

#[test]
fn a_key_in_powershells_headers_protects_a_retry_if_it_is_the_same_literal() {
    for (headers, is_literal_key) in [
        (r#"-Headers @{"Idempotency-Key"="KEY"}"#, true),
        ("-headers @{ Accept = 'a/b; q=1'; 'Idempotency-Key' = 'KEY' }", true),
        ("-Header @{\n  Authorization = \"Bearer $token\"\n  'Idempotency-Key' = KEY\n}", true),
        ("`\n  -Headers @{'Idempotency-Key'='KEY'} `\r\n", true),
        ("-Headers @{'Idempotency-Key'=[guid]::NewGuid()}", false),
        ("-Headers @{'Idempotency-Key'='a' + (New-Guid) + 'b'}", false),
        (r#"-Headers @{'Idempotency-Key'="$key"}"#, false),
        ("-Headers @{Cookie='a=1; Idempotency-Key=KEY; b=2'}", false),
        ("-Headers $headers", false),
        ("-Headers @{\n # 'Idempotency-Key'='KEY'\n}", false),
        ("-Headers @{ <#\n'Idempotency-Key'='KEY'\n#> }", false),
        ("-Headers @{\n # Don't change\n'Idempotency-Key'='KEY' # this\n}", true),
    ] {
        for program in ["Invoke-RestMethod", "curl"] {
            let line = format!("{program} {headers} -Method Post shop.test/orders -Body @{{a=1; b=2}}");
            let [first, with_new_key] = ["1", "2"].map(|key| line.replace("KEY", key));
            assert_eq!(repeated(&first, TIMEOUT), usize::from(!is_literal_key), "{line}");
            assert_eq!(findings(&[bash(&first, TIMEOUT), bash(&with_new_key, "done")]), 1, "{line}");
            assert_eq!(repeated(&format!("{program} {headers} -Uri shop.test/orders"), TIMEOUT), 0, "{line}");
        }
    }
}

#[test]
fn only_standard_input_and_output_make_a_script() {
    for (redirections, expected) in [("> a.sh 2>/dev/null", 1), ("1>a.sh 3<other", 1), ("2>a.sh", 0)] {
        let line = format!("cat <<E {redirections}\n{POST}\nE\nsh a.sh");
        assert_eq!(repeated(&line, TIMEOUT), expected, "{line}");
    }
}

#[test]
fn posted_sql_reads_only_if_every_statement_does() {
    for (sql, expected) in [
        ("SELECT 1; COPY orders FROM stdin", 1),
        ("select id from carts pending; copy orders from stdin", 1),
        ("select create_order(id) from carts pending", 1),
        ("SELECT 1; SELECT 2;", 0),
    ] {
        let line = format!("curl https://db.test/query -d '{}'", json!({"sql": sql}));
        assert_eq!(repeated(&line, TIMEOUT), expected, "{line}");
    }
}

#[test]
fn a_word_that_ends_in_uid_is_no_id_of_a_created_object() {
    for (field, expected) in
        [("liquid", 1), ("brakeFluid", 1), ("priceInQuid", 1), ("uid", 0), ("orderuid", 0), ("orderUuid", 0)]
    {
        let result = json!({field: "a1", "message": "Request timed out"}).to_string();
        assert_eq!(repeated(POST, &result), expected, "{field}");
    }
}

#[test]
fn csharp_is_code_and_not_a_shell() {
    for (language, code) in [
        ("csharp", "client.post(url)"),
        ("F-Sharp", "client.post(url)"),
        ("jshell", "client.post(url)"),
        ("PowerShell", POST),
        ("gitbash", POST),
        ("pwsh7", POST),
    ] {
        let input = json!({"language": language, "code": code});
        assert_eq!(findings(&[call("run_code", &input, TIMEOUT), call("run_code", &input, "done")]), 1, "{language}");
    }
}

#[test]
fn key_attribute_names_the_key_of_a_command() {
    for (line, name) in [
        ("curl -H 'Idempotency-Key: @' -d a=1 shop.test/orders", "Idempotency-Key"),
        ("curl -H 'X-Op: @' -d a=1 shop.test/orders", "X-Op"),
        ("curl -H 'X-Dedup-Token: @' -d a=1 shop.test/orders", "X-Dedup-Token"),
        ("curl -d 'a=1&op=@' shop.test/orders", "op"),
        ("./charge.sh acme --op @", "op"),
    ] {
        for (name, retry_key, expected) in [(name, "1", 0), (name, "2", 1), ("none", "1", 1)] {
            let steps = [bash(&line.replace('@', "1"), TIMEOUT), bash(&line.replace('@', retry_key), "done")];
            let log = Value::from(steps.concat()).to_string();
            let analysis = analyze_with(&log, |options| options.selection.key = Some(name.to_owned()));
            assert_eq!(analysis.findings.len(), expected, "{line} {name} {retry_key}");
        }
    }
}

#[test]
fn a_final_number_rules_out_an_effect_only_if_curl_prints_the_status_there() {
    for (option, expected) in [
        ("", 1),
        ("-w ' %{http_code} %{size_download}'", 1),
        ("-w ' %{http_code}\\n'", 0),
        ("-Sw ' %{time_total} %{http_code}'", 0),
        ("--write-out ' %{response_code}'", 0),
    ] {
        assert_eq!(repeated(&format!("{POST} {option}"), "Error: timed out on order 404"), expected, "{option}");
    }
}

#[test]
fn a_posted_sentence_is_no_query() {
    for (body, expected) in [
        ("Select a plan from the list", 1),
        ("select one from the list.", 1),
        ("Get Ann to select two gifts from these", 1),
        ("Select a day from Monday to Friday", 1),
        ("Select a *plan* from the list", 1),
        ("Select *one* from *these*", 1),
        ("Select a plan from the list where seats = 2", 1),
        ("Select seats=2 from the list", 1),
        ("Select two gifts from Ann if total = 5", 1),
        ("Select a reviewer from engineering on Monday <@U123>", 1),
        ("Select a reviewer from engineering on Monday <https://x.test/?pr=1>", 1),
        ("Select *one.* Pick from the list", 1),
        ("select * from orders ord", 0),
        ("select distinct * from orders ord", 0),
        ("select ord.* from orders ord", 0),
        ("select *, id from orders ord", 0),
        ("select exists (select 1 from orders where id=1)", 0),
        ("select first || last from users where id=1", 0),
        ("select total is null from orders where id=1", 0),
        ("select * from orders -- all rows", 0),
        ("select * from events settings max_threads = 1", 0),
        ("select * from orders with (nolock)", 0),
        ("select id from orders with (nolock) where id = 1", 0),
        ("select count(*) from orders ord", 0),
        ("select id ident, total from orders ord, items where paid = 1", 0),
        ("select id from orders", 0),
        ("select id from orders offset 5", 0),
        ("select id from orders ord where id = 1", 0),
        ("Select distinct name from orders where paid", 0),
        ("select o.id, count(*) from orders o join items i using (id)", 0),
        ("with paid as (select * from orders) select id from paid", 0),
    ] {
        assert_eq!(repeated(&format!("curl https://shop.test/ -d '{body}'"), TIMEOUT), expected, "{body}");
    }
}

#[test]
fn a_status_that_goes_to_a_file_rules_out_no_effect() {
    for (line, expected) in [
        ("@ > status; cat body", 1),
        ("@ >> status; cat body", 1),
        ("@ &> status; cat body", 1),
        ("@ | tail -1 > status; cat body", 1),
        ("timeout 9 @ > status; cat body", 1),
        ("(@) > status; cat body", 1),
        ("{ @; } > status; cat body", 1),
        ("@ -w '%output{status}%{http_code}'; cat body", 1),
        ("@ > status; cat status body", 1),
        ("@ > status; cat body status", 0),
        ("@ > s; cat s; rm s", 0),
        ("@ > s; cat s; echo", 0),
        ("@ > ./s; cat s", 0),
        ("@ > s; cat s; echo order 404", 1),
        ("@ > s; cat s; cat body", 1),
        ("@; (echo hi) > log", 0),
        ("@; { echo hi; } > log", 0),
        ("@; for n in 1 2; do echo hi; done > log", 0),
        ("(@; (echo hi)) > s; cat body", 1),
        ("{ @; { echo hi; }; } > s; cat body", 1),
        ("if true; then @; fi > s; cat body", 1),
        ("(@; case a in a) true;; esac) > s; cat body", 1),
        ("@; case a in a) true;; esac > log", 0),
        ("@; case a in (a) true;; done) (true);; esac > log", 0),
        ("case a in a) @;; b) true;; esac > s; cat body", 1),
        ("@ 2>&1", 0),
        ("@ 2>> log", 0),
    ] {
        let line = line.replace('@', &format!("{POST} -o body -w '%{{http_code}}'"));
        assert_eq!(repeated(&line, "Error: timed out on order 404"), expected, "{line}");
    }
    assert_eq!(repeated(&format!("{POST} -w '%{{http_code}}' > status; curl shop.test"), "order 404"), 1);
}

#[test]
fn a_status_in_a_file_counts_if_head_prints_the_whole_file() {
    let refusal = "{\"error\":\"not found\"}\n404";
    let cut_off = "Error:\ntimed out on order 404";
    for (printer, printed, expected) in [
        ("head s", refusal, 0),
        ("head -n 3 s", refusal, 0),
        ("cat s | head -20", refusal, 0),
        ("cat s | tail -n 5", refusal, 0),
        ("head -1 s", "404", 0),
        ("head -3 s", cut_off, 1),
        ("head -n 20 -c 23 s", "timed out on order\n404", 1),
        ("head -2 s", cut_off, 1),
        ("head -n -1 s", cut_off, 1),
        ("head -c 29 s", cut_off, 1),
        ("head -5 s | tail -2", cut_off, 1),
        ("cat s | head body", cut_off, 1),
        ("cat s | tail body", cut_off, 1),
        ("head body", cut_off, 1),
    ] {
        let line = format!("{POST} -w '\\n%{{http_code}}' > s; {printer}");
        assert_eq!(repeated(&line, printed), expected, "{line}");
    }
}

#[test]
fn a_failed_connection_proves_nothing_if_curl_may_have_sent_an_earlier_request() {
    for (options, expected) in [
        ("--retry 2", 1),
        ("--retry=2", 1),
        ("-L", 1),
        ("-fsSL", 1),
        ("--location", 1),
        ("https://backup.test/orders", 1),
        ("--url backup.test/orders", 1),
        ("", 0),
        ("--retry 0", 0),
        ("-oLOG", 0),
        ("--max-time 2.5 --referer https://shop.test/cart --cert client.pem", 0),
    ] {
        for result in ["Exit code 7", "Exit code 6\ncurl: (6) Could not resolve host: shop.test"] {
            assert_eq!(repeated(&format!("{POST} {options}"), result), expected, "{options}: {result}");
        }
    }
    assert_eq!(repeated("curl -d a=1 'https://{eu,us}.shop.test/orders'", "Exit code 7"), 1);
    assert_eq!(repeated(&format!("{POST} --retry 2 --bad"), "Exit code 2"), 0);
}
