//! A line that can send its write again by itself, and a script that runs again.

use retryscope_tools::import::Analysis;
use serde_json::{Value, json};

use crate::import::harness::{analyze, analyze_with, assert_contains, import_json, retryscope, text};
use crate::import::spans::{otlp, tool};

const POST: &str = "curl -fsS -m 5 -d item=tea https://shop.test/orders";
const KEYED: &str = "curl -fsS -m 5 -d item=tea https://shop.test/orders -H 'Idempotency-Key: k1'";
const TIMEOUT: &str = "curl: (28) Operation timed out after 5001 milliseconds with 0 bytes received\n";
const ORDER: &str = r#"{"id":2}"#;
const SHELL_TIMEOUT: &str = "Command timed out after 2m 0s";

struct Run<'a> {
    line: &'a str,
    output: &'a str,
    /// `None` for a log without times.
    ms: Option<u32>,
}

const fn run<'a>(line: &'a str, output: &'a str) -> Run<'a> {
    Run { line, output, ms: Some(6_000) }
}

/// A session of Claude Code. `POST` and `KEYED` in a line stand for those commands.
fn session(runs: &[Run<'_>]) -> String {
    let mut records = Vec::new();
    for (minute, Run { line, output, ms }) in runs.iter().enumerate() {
        let record = |role: &str, block: Value, after_ms: Option<u32>| {
            let time = after_ms.map(|ms| format!("2027-01-01T12:{minute:02}:{:02}.{:03}Z", ms / 1_000, ms % 1_000));
            json!({"sessionId": "s", "timestamp": time, "message": {"role": role, "content": [block]}}).to_string()
        };
        let id = format!("t{minute}");
        let input = json!({"command": line.replace("POST", POST).replace("KEYED", KEYED)});
        let is_error = output.starts_with("Exit code") || *output == SHELL_TIMEOUT;
        let call = json!({"type": "tool_use", "id": id, "name": "Bash", "input": input});
        let result = json!({"type": "tool_result", "tool_use_id": id, "content": output, "is_error": is_error});
        records.extend([record("assistant", call, ms.map(|_| 0)), record("user", result, *ms)]);
    }
    records.join("\n")
}

fn is_clean(analysis: &Analysis) -> bool {
    analysis.findings.is_empty()
        && !analysis.summary.is_incomplete()
        && analysis.summary.possibly_repeated_open_calls == 0
}

fn passes(runs: &[Run<'_>]) -> bool {
    is_clean(&analyze(&session(runs)))
}

/// The lines that get the other verdict after a timeout and a success.
fn misjudged<'a>(lines: &[&'a str], should_pass: bool) -> Vec<&'a str> {
    let output = format!("{TIMEOUT}{ORDER}");
    lines.iter().copied().filter(|line| passes(&[run(line, &output)]) != should_pass).collect()
}

const NONE: [&str; 0] = [];

#[test]
fn a_line_that_resends_after_a_timeout_fails() {
    let lines = [
        "POST --retry 0 --retry 2",
        "POST -K options --retry-delay 2",
        "POST || POST",
        "POST || { sleep 1; POST; }",
        "retry POST",
        "retry -t 3 -- POST",
        "./with_retries.sh 3 'POST'",
        "retry 3 gh workflow run deploy",
        "for i in 1 2 3; do POST && break; done",
        "for i in $(seq 3); do echo try $i; POST -o out$i --max-time $i && exit; done",
        "for ((i = 0; i < 3; i++)); do POST && break; done",
        "until POST; do sleep 1; done",
        "time for i in 1 2 3; do ATTEMPT=$i POST && break; done",
        "for i in 1 2 3; do curl --max-time $((i * 5)) -d item=tea $URL && break; done",
        "send() ( POST ); until send; do sleep 1; done",
        "while ! POST; do read -p 'Again?' answer; done",
        "n=0; while [ $n -lt 3 ]; do POST && break; n=$((n + 1)); sleep $n; done",
        "ok=0; for i in 1 2 3; do [ $ok = 1 ] || { POST && ok=1; }; done",
        "for i in 1 2 3; do POST -H \"X-Attempt: $i\" && break; done",
        "for i in 1 2 3; do [ -n \"$ok\" ] && continue; POST -H \"X-Attempt: $i\" && ok=1; done",
        "for i in 1 2 3; do POST -d attempt=$i && break; done",
        "until POST -d \"$(cat extra.txt)\" -H \"Authorization: Bearer $(token)\"; do :; done",
        "for item in tea jam; do for i in 1 2 3; do POST -d for=$item && break; done; done",
        "for i in 1 2 3; do for item in tea jam; do POST -d for=$item; done && break; done",
        "for i in 1 2; do x=$i; done; for i in 1 2 3; do POST -d x=$x && break; done",
        "for i in 1 2 3; do ssh web1 \"POST -m $i\" && break; done",
        "bash -c 'until POST; do sleep 1; done'",
        "send() { POST; }; for i in 1 2 3; do send && break; done",
        "function send {\n  local what=$1; shift\n  POST -d for=$1\n}\nuntil send tea ann; do sleep 1; done",
        "send() { POST; }; send || send",
        "send() { POST || send; }; send",
        "send() { POST; }; retry 3 send",
        "again() { for i in 1 2 3; do \"$@\" && return; done; }; again POST",
        "curl -d to=ann https://mail.test/send; until POST; do :; done",
        "send() { until POST; do :; done; }; trap send EXIT",
        "OPTIONS='-m 5 --retry 3'; POST $OPTIONS",
        "CURL='curl --retry 3'; $CURL -d item=tea https://shop.test/orders",
        "options=(-m 5); options+=(\n--retry 3\n); POST \"${options[@]}\"",
        "POST || curl -d item=tea https://backup.test/v2/orders",
        "r=$(POST) || r=$(curl -d item=tea https://backup.test/orders)",
        "POST || { sleep 1; curl -d item=tea https://backup.test/orders; }",
        "if ! POST; then curl -d item=tea https://backup.test/orders; fi",
        "if POST; then echo ok; else curl -d item=tea https://backup.test/orders; fi",
        "for host in a b; do curl -d item=tea https://$host/orders && break; done",
        "for url in https://a/orders https://b/orders; do if curl -d item=tea $url; then exit 0; fi; done",
        "for host in a b; do curl -d item=tea https://$host/orders || continue; break; done",
    ];

    assert_eq!(misjudged(&lines, false), NONE);
}

#[test]
fn a_line_that_sends_each_write_once_passes() {
    let lines = [
        "POST --retry 2 --retry 0",
        "POST --retry-delay 2",
        "POST -K options",
        "wget -t1 --post-data item=tea https://shop.test/orders",
        "until curl https://shop.test/health; do sleep 1; done; POST",
        "for id in $(POST); do echo $id; done",
        "for id in 7 8; do POST -d order=$id || exit; done",
        "for id in 7 8; do curl -X PATCH -d paid=1 https://shop.test/orders/$id || break; done",
        "for f in *.json; do body=$(jq . \"${f%.x}\"); POST -d \"$body\" || break; done",
        "for id in 7 8; do jq -n --arg id $id '{$id}' | POST -d @- || break; done",
        "for id in 7 8; do render $id > body.json; POST -d @body.json || break; done",
        "for id in 7 8; do POST -d @- <<EOF || break\n{\"order\": $id}\nEOF\ndone",
        "for id in 7 8; do ORDER=$id ./send_invoice.sh || break; done",
        "for id in 7 8; do bash -c \"POST -d order=$id\" || break; done",
        "for host in a b; do ssh $host ./send_invoice.sh || break; done",
        "for repo in a b; do (cd $repo && gh pr create --fill) || break; done",
        "for name in a b; do psql -d $name -c 'INSERT INTO t VALUES (1)' || break; done",
        "for id in 7 8; do POST --url-query order=$id || break; done",
        "for tenant in a b; do POST -H \"X-Tenant: $tenant\"; done",
        "for i in 1 2 3; do POST -d ref=$(uuidgen); done",
        "while read -r id; do POST -d order=$id; done < ids.txt",
        "for f in a b; do while read id; do POST -d order=$id; done < $f; done",
        "while [ $# -gt 0 ]; do curl -s -d item=$1 https://shop.test/orders; shift; done",
        "n=0; while [ $n -lt 3 ]; do POST -d line=$n; n=$((n + 1)); done",
        "n=0; while ((n < 3)); do POST -d line=$n; ((n++)); done",
        "for ((n = 0; n < 3; n++)); do POST -d \"line=${lines[n]}\" || break; done",
        "while [ -n \"$c\" ]; do page=$(POST -d after=$c); c=$(echo \"$page\" | jq .next); done",
        "send() { POST -d order=$1; }; for id in 7 8; do send $id || break; done",
        "send() { POST -d order=$1; }; send 7; send 8",
        "send() { POST; }; send",
        "render 7 | POST -d @-; render 8 | POST -d @-",
        "cd a; gh pr create --fill; cd ../b; gh pr create --fill",
        "./retry_payments.sh march",
        "NOTE='-a --retry 3'; POST -d \"$NOTE\"",
        "POST || curl -d text=failed https://chat.test/alerts",
        "POST; curl -d item=tea https://audit.test/orders",
        "POST || true; curl -d item=tea https://audit.test/orders",
        "if POST; then curl -d item=tea https://audit.test/orders; fi",
        "curl -X PATCH https://shop.test/restart || curl -X PATCH https://shop.test/alert",
        "for host in a b; do curl -d item=tea https://$host/orders; done",
        "for host in a b; do curl -d item=tea https://$host/orders || { echo failed; break; }; done",
        "for host in a b; do if ! curl -d item=tea https://$host/orders; then break; fi; done",
    ];

    assert_eq!(misjudged(&lines, true), NONE);
}

#[test]
fn a_key_protects_only_if_all_tries_share_it() {
    let shared = [
        "until KEYED; do sleep 1; done",
        "k=$(uuidgen); until POST -H \"Idempotency-Key: $k\"; do sleep 1; done",
        "k=$(uuidgen); POST -H \"Idempotency-Key: $k\" || POST -H \"Idempotency-Key: $k\"",
        "until POST -H \"Idempotency-Key: $(cat key.txt)\"; do sleep 1; done",
        "for id in 7 8; do k=$(uuidgen); until POST -d order=$id -H \"Idempotency-Key: $k\"; do :; done; done",
        "POST --retry 3 -H \"Idempotency-Key: $(uuidgen)\"",
        "retry POST -H \"Idempotency-Key: $(uuidgen)\"",
        "key=(-H \"Idempotency-Key: $(uuidgen)\"); until POST \"${key[@]}\"; do :; done",
        "KEYED || curl -d item=tea https://backup.test/orders -H 'Idempotency-Key: k1'",
    ];
    let renewed = [
        "until POST -H \"Idempotency-Key: $(uuidgen)\"; do sleep 1; done",
        "until POST -H \"Idempotency-Key: $RANDOM\"; do sleep 1; done",
        "until POST -d idempotency_key=$(uuidgen); do sleep 1; done",
        "for i in 1 2 3; do POST -H \"Idempotency-Key: try-$i\" && break; done",
        "while true; do a=$(uuidgen); k=order-$a; POST -H \"Idempotency-Key: $k\" && break; done",
        "k=1; until POST -H \"Idempotency-Key: $k\"; do k=$(uuidgen); done",
        "KEYED || POST -H 'Idempotency-Key: k2'",
        "KEYED || curl -d item=tea https://backup.test/orders",
        "while :; do key=(-H \"Idempotency-Key: $(uuidgen)\"); POST \"${key[@]}\" && break; done",
        "POST -H \"Idempotency-Key: $(uuidgen)\" || POST -H \"Idempotency-Key: $(uuidgen)\"",
        "send() { k=$(uuidgen); POST -H \"Idempotency-Key: $k\"; }; send || send",
        "retry bash -c 'POST -H \"Idempotency-Key: $(uuidgen)\"'",
        "until curl -d @- https://shop.test/orders <<EOF\n{\"idempotency_key\": \"$(uuidgen)\"}\nEOF\ndo :; done",
    ];

    assert_eq!(misjudged(&shared, true), NONE);
    assert_eq!(misjudged(&renewed, false), NONE);
}

#[test]
fn a_key_that_the_user_names_must_be_shared_too() {
    let output = format!("{TIMEOUT}{ORDER}");
    for (key, should_pass) in [("r7", true), ("$(uuidgen)", false)] {
        let log = session(&[run(&format!("until POST -H \"X-Ref: {key}\"; do :; done"), &output)]);

        let analysis = analyze_with(&log, |options| options.selection.key = Some("X-Ref".to_owned()));

        assert_eq!(is_clean(&analysis), should_pass, "{key}");
    }
}

#[test]
fn a_loop_in_code_is_open_only_after_a_visible_failure() {
    let python = |body: &str| format!("python3 - <<'E'\nimport requests, uuid\n{body}\nE");
    let post = |more: &str| format!("r = requests.post('https://shop.test/orders', json={{'item': 'tea'}}{more})");
    let keyed = post(", headers={'Idempotency-Key': key}");
    let resending = [
        python(&format!("for attempt in range(3):\n  {}", post(""))),
        python(&format!("for _ in range(3):\n  {}\n  if r.ok: break", post(""))),
        python(&format!("for i in range(3):\n  {}\n  if r.ok: break", post(", headers={'X-Try': str(i)}"))),
        python(&format!("def send():\n  {}\nwhile True:\n  if send(): break", post(""))),
        python(&format!("@retry(stop=stop_after_attempt(3))\ndef send():\n  {}", post(""))),
        python(&format!("for i in range(3):\n  key = str(uuid.uuid4())\n  {keyed}\n  if r.ok: break")),
        "node -e 'for (let i = 0; i < 3; i++) { try { await axios.post(url); break } catch (e) { log(e) } }'"
            .to_owned(),
    ];
    let harmless = [
        python(&format!("for item in items:\n  {}", post(", params=item"))),
        python(&format!("for item in items:\n  {}", post(", params='return while'"))),
        python(&format!("# for attempt in range(3)\nprint('waiting for retry')\n{}", post(""))),
        python(&format!("key = str(uuid.uuid4())\nfor i in range(3):\n  {keyed}\n  if r.ok: break")),
    ];

    assert_eq!(misjudged(&resending.each_ref().map(String::as_str), false), NONE);
    assert_eq!(misjudged(&harmless.each_ref().map(String::as_str), true), NONE);
    for line in &resending {
        assert!(passes(&[run(line, ORDER)]), "{line}");
    }
}

#[test]
fn only_real_code_starts_the_loop_in_which_a_key_is_renewed() {
    let pay = |above: &str, key: &str| {
        let post = format!("requests.post('https://shop.test/orders', headers={{'Idempotency-Key': {key}}})");
        format!("python3 - <<'E'\n{above}\nkey = str(uuid.uuid4())\nfor i in range(3):\n  {post}\n  break\nE")
    };
    let openings = [
        "# Pay the invoice for March",
        "import uuid  # one key for all tries, while it lasts",
        "print(f'Paying for {month}')",
        "\"\"\"A function\nfor payments.\"\"\"",
        "/* for March */",
    ];
    for above in openings {
        assert_eq!(misjudged(&[&pay(above, "key")], true), NONE);
        assert_eq!(misjudged(&[&pay(above, "str(time.time())")], false), NONE);
    }
}

#[test]
fn code_that_retries_may_hide_a_try_once_it_has_outlasted_its_time_limit() {
    for (code, should_pass) in [
        ("for attempt in range(3): requests.post(url, timeout=5)", false),
        ("for attempt in range(3): requests.post(url, timeout = (2.5, 30))", false),
        ("TIMEOUT = 5\nfor attempt in range(3): requests.post(url, timeout=TIMEOUT)", false),
        ("retry(() => axios.post(url, body, {timeout: 5_000}))", false),
        ("retry(() => axios.post(url, body, {signal: AbortSignal.timeout(5000)}))", false),
        ("for attempt in range(3): requests.post(url, timeout=10)", true),
        ("retry(() => axios.post(url, body, {timeout: 10 * 1000}))", true),
        ("for attempt in range(3): requests.post(url, connect_timeout=5)", true),
        ("retry(() => axios.post(url)); setTimeout(2000)", true),
        ("job = requests.post(url, timeout=5)\nfor attempt in range(9): requests.get(job, timeout=5)", true),
        ("requests.post(url, timeout=5)\nfor attempt in range(2): requests.post(url, timeout=5)", false),
        ("while items: requests.post(url, timeout=5)", true),
        ("for attempt in range(3): requests.post(url, timeout=5, headers={'Idempotency-Key': 'k1'})", true),
    ] {
        let line = format!("python3 - 2>/dev/null <<'E'\n{code}\nE");

        assert_eq!(passes(&[run(&line, ORDER)]), should_pass, "{code}");
        assert!(passes(&[Run { ms: Some(2_000), ..run(&line, ORDER) }]), "{code}");
    }
}

#[test]
fn a_quote_in_a_regular_expression_starts_no_string() {
    for before in
        [r"s.replace(/'/g, '');", r#"const q = /["/]/;"#, r"if (!/\/`/.test(s)) f();", "n = a / 2, b = 'c' / 3;"]
    {
        let [first, retry] = ["", ", {timeout: 9}"]
            .map(|options| format!("node <<'E'\n{before} axios.post('https://shop.test/orders', body{options})\nE"));

        let runs = [run(&first, "Exit code 1\nError: timeout of 5000ms exceeded"), run(&retry, ORDER)];

        assert_eq!(analyze(&session(&runs)).findings.len(), 1, "{before}");
    }
}

#[test]
fn a_call_in_a_string_counts_only_if_the_string_interpolates() {
    for (code, is_write) in [
        ("text.replace('queue.send(a)', '''queue.send(b)''')", false),
        ("# queue.send(a)\nprint(1)", false),
        ("print('subprocess', 'curl -d a=1 https://shop.test/orders')", false),
        ("print(f'made {queue.send(a)}')", true),
        ("print(Fr'made {queue.send(a)}')", true),
        ("console.log(`made ${queue.send(a)}`)", true),
        ("# the `a\nqueue.send('a')\n# and b`", true),
        ("a = 1  # don't wait\nqueue.send('a')", true),
    ] {
        let line = format!("python3 - <<'E'\n{code}\nE");

        assert_eq!(!passes(&[run(&line, SHELL_TIMEOUT), run("python3 fix.py", "ok")]), is_write, "{code}");
    }
}

#[test]
fn wget_has_resent_only_if_it_says_so() {
    const ONE_TRY: &str = "Exit code 8\nHTTP request sent, awaiting response... 502 Bad Gateway";
    const TWO_TRIES: &str = "HTTP request sent, awaiting response... No data received.\nRetrying.\n{\"id\":2}";
    for (line, output, should_pass) in [
        ("WGET", ONE_TRY, true),
        ("WGET", TWO_TRIES, false),
        ("WGET -t 1 --tries=3", TWO_TRIES, false),
        ("WGET 2>&1 | tail -2", ONE_TRY, false),
        ("WGET || WGET", ONE_TRY, false),
        ("for i in 1 2; do WGET; done", ONE_TRY, false),
    ] {
        let line = line.replace("WGET", "wget -O- --post-data item=tea https://shop.test/orders");

        assert_eq!(passes(&[run(&line, output)]), should_pass, "{line}: {output}");
    }
}

#[test]
fn a_timeout_of_connect_and_a_handshake_of_mcp_may_be_repeated() {
    let rpc = |params: &str| {
        format!(r#"curl -d '{{"jsonrpc":"2.0","method":"initialize","params":{params}}}' shop.test/mcp"#)
    };
    let comment = "gh api repos/a/b/issues/7/comments -f body=Thanks";
    for (line, output, should_pass) in [
        (comment, "Exit code 1\ndial tcp 192.0.2.1:443: connect: operation timed out", true),
        (comment, "Exit code 1\ndial tcp 192.0.2.1:443: connect: connection timed out", true),
        (comment, "Exit code 1\nread tcp 192.0.2.1:443: read: connection timed out", false),
        (&rpc(r#"{"protocolVersion":"2025-06-18"}"#), SHELL_TIMEOUT, true),
        (&rpc(r#"{"account":7}"#), SHELL_TIMEOUT, false),
    ] {
        assert_eq!(passes(&[run(line, output), run(line, ORDER)]), should_pass, "{line}: {output}");
    }
}

#[test]
fn each_piece_of_the_output_is_read_like_a_result() {
    let many_lines = "Waiting\n".repeat(50);
    for (before, should_pass) in [
        ("Bad Gateway", false),
        ("error code: 524", false),
        ("HTTP 502: Bad Gateway (https://api.github.com/graphql)\n", false),
        ("{\n  \"message\": \"Endpoint request timed out\"\n}", false),
        ("{\"id\":1{\"error\":\"timed out\"}", false),
        ("HTTP request sent, awaiting response... No data received.\nGiving up.\n", false),
        ("Retrying.\n", false),
        ("* Empty reply from server\n", false),
        ("HTTP request sent, awaiting response... 429 Too Many Requests\nRetrying.\n", true),
        (&format!("{many_lines}{TIMEOUT}{many_lines}"), false),
        ("Post \"https://api.github.com/graphql\": EOF\n", false),
        ("", true),
        (r#"[{"id":1,"title":"Login timed out"}]"#, true),
        ("curl: (7) Failed to connect to shop.test port 443\n", true),
        ("curl: (22) The requested URL returned error: 429\n", true),
        ("{\n  \"id\": 1,\n  \"title\": \"Login timed out\"\n}", true),
        ("HTTP/1.1 201 Created\r\nX-Timeout: timed out\r\nContent-Length: 502\r\n\r\n", true),
        ("Try 1 of 3, with a timeout of 5 s\n", true),
    ] {
        assert_eq!(passes(&[run("until POST; do :; done", &format!("{before}{ORDER}"))]), should_pass, "{before}");
    }
}

#[test]
fn a_script_may_report_a_try_by_its_status_alone() {
    for (output, should_pass) in [("502\n201", false), ("attempt 1: 504\n201", false), ("Paid 500", true)] {
        assert_eq!(passes(&[run("until ./payroll.sh; do :; done", output)]), should_pass, "{output}");
    }
}

#[test]
fn a_loop_that_prints_each_status_hides_nothing() {
    let line = "until POST -s -o /dev/null -w '%{http_code}'; do sleep 1; done";
    for (output, should_pass) in [
        ("201", true),
        ("429201", true),
        ("curl: (7) Failed to connect\n000201", true),
        ("502201", false),
        ("000201", false),
    ] {
        assert_eq!(passes(&[run(line, output)]), should_pass, "{output}");
    }
}

#[test]
fn hidden_errors_count_from_one_second_or_in_an_unknown_time() {
    let long_body = format!("until POST; do {} done 2>/dev/null", "sleep 1; ".repeat(100));
    for line in [
        "curl -s --retry 3 -d item=tea https://shop.test/orders",
        "wget -qO- --post-data item=tea https://shop.test/orders",
        "curl -sS --retry 3 -d item=tea https://shop.test/orders -o out.json",
        "curl -sS --retry 3 -d item=tea https://shop.test/orders | jq .",
        "until code=$(curl -fs -w '%{http_code}' -d item=tea https://shop.test/orders); do :; done",
        "POST --retry 3 |& tail -1",
        "POST --retry 3 >log 2>&1",
        "POST --retry 3 --stderr log",
        "{ POST --retry 3 2>&1; } | tail -1",
        "bash -c 'POST --retry 3 | jq .' 2>&1 | tail -1",
        "until timeout 1 POST; do :; done",
        "until timeout -k 9 $LIMIT POST; do :; done",
        "POST --retry 3 &> log",
        "exec 2>log; POST --retry 3",
        "for i in 1 2 3; do out=$(POST 2>&1) && break; done",
        "until POST; do sleep 1; done 2>&1 | tail -1",
        "send() { POST; }; until send 2>/dev/null; do sleep 1; done",
        "again() { until \"$@\" >/dev/null 2>&1; do :; done; }; again POST",
        &long_body,
    ] {
        for (ms, should_pass) in [(Some(999), true), (Some(1_000), false), (None, false)] {
            assert_eq!(passes(&[Run { line, output: ORDER, ms }]), should_pass, "{line} in {ms:?} ms");
        }
    }
}

#[test]
fn a_hidden_failure_is_not_reported_as_a_fact() {
    let report = text(session(&[run("POST --retry 3 2>/dev/null", ORDER)]));

    assert_contains(&report, &["may have hidden a failed try: {", "hidden from the log"]);
}

#[test]
fn a_slow_line_passes_if_it_can_hide_no_retry() {
    for (line, output) in [
        ("POST --retry 3 2>&1", ORDER),
        ("POST --retry 3 -o out.json", ""),
        ("POST --retry 3 | jq .id 2>/dev/null", "2"),
        ("ls 2>/dev/null; r=$(POST --retry 3); echo $r", ORDER),
        ("{ POST --retry 3 | jq .id; } 2>&1", "2"),
        ("until timeout 0.5m POST; do :; done", ORDER),
        ("POST --retry 3", r#"{"status":"queued"}"#),
        ("KEYED --retry 3 2>/dev/null", ORDER),
        ("ls 2>/dev/null | wc -l; until POST; do sleep 1; done", ORDER),
        ("for i in $(seq 20); do POST >/dev/null; done", ""),
        ("cd app && POST --retry 3 | jq .", "Exit code 1\nbash: cd: app: No such file or directory"),
    ] {
        assert!(passes(&[run(line, output)]), "{line}");
    }
}

#[test]
fn only_its_own_confirmation_settles_a_write_with_a_key() {
    let confirmed = format!("{TIMEOUT}{ORDER}");
    for (line, output, is_settled) in [
        ("KEYED --retry 2", confirmed.clone(), true),
        ("for i in 1 2 3; do echo \"Try $i\"; KEYED && break; sleep 1; done", confirmed.clone(), true),
        ("KEYED --retry 2 -w '\\n%{http_code}'", format!("{confirmed}\n201"), true),
        ("KEYED --retry 1; echo Done", format!("{TIMEOUT}{TIMEOUT}Done"), false),
        ("KEYED --retry 1; cat last.json", confirmed.clone(), false),
        ("KEYED --retry 1; echo '{\"id\":2}'", confirmed.clone(), false),
        ("for i in 1 2; do cat last.json; KEYED && break; done", confirmed.clone(), false),
        ("KEYED --retry 2", format!("Exit code 18\n{confirmed}"), false),
    ] {
        let later_write = run("curl -sS -d to=ann https://mail.test/send", r#"{"id":"m1"}"#);

        assert_eq!(passes(&[run(line, &output), later_write]), is_settled, "{line}: {output}");
    }
}

#[test]
fn a_script_of_the_user_in_a_retry_loop_is_open() {
    let resending = ["until ./payroll.sh; do :; done", "retry 3 python run.py", "bin/payroll || bin/payroll"];
    let harmless = [
        "for month in 1 2; do ./payroll.sh $month || break; done",
        "until ./run_tests.sh; do :; done",
        "until terraform plan; do :; done",
    ];

    assert_eq!(misjudged(&resending, false), NONE);
    assert_eq!(misjudged(&harmless, true), NONE);
    assert!(passes(&[run("until ./payroll.sh 2>/dev/null; do :; done", "paid")]));
}

#[test]
fn a_resent_script_is_reported_as_a_repeated_command() {
    let log = session(&[run("until ./payroll.sh; do :; done", &format!("{TIMEOUT}paid"))]);

    assert_eq!(retryscope(&["import", "-", "--check"], &log).status, 2);
    assert_eq!(import_json(&log)["openCalls"][0]["kind"], "repeated-command");
    assert_contains(&text(&log), &["may have run its script again"]);
}

#[test]
fn a_command_that_ran_again_is_open_after_a_failure_with_a_cause() {
    for (line, output, should_pass) in [
        ("./payroll.sh", "Exit code 22\ncurl: (22) The requested URL returned error: 502", false),
        ("python run.py", "Exit code 1\nConnectionResetError: Connection reset by peer", false),
        ("./payroll.sh && KEYED", SHELL_TIMEOUT, false),
        ("./payroll.sh", "Error: request timed out\npaid 3", false),
        ("./payroll.sh", "curl: (28) Operation timed out\npaid 3", false),
        ("./payroll.sh", "paid 3\nthe bank timed out", false),
        ("./payroll.sh 2>&1 | tail", "paid 3\nError: read ECONNRESET\n    at TCP.onRead (net:1:2)\nNode.js v26", false),
        ("./payroll.sh; echo Done", "paid 3\nrequests.exceptions.ReadTimeout: Read timed out.\nDone", false),
        ("./payroll.sh && echo Done", "paid 3\nError: request timed out\nDone", true),
        ("./payroll.sh", "worker 3 is still running", true),
        ("./payroll.sh; grep -n EOF a.go", "paid 3\n147-if errors.Is(err, io.ErrUnexpectedEOF) {\n148-}", true),
        ("./payroll.sh | tail", "job 3 done\njob 4 stopped: TimeoutError in step 2\njob 5 done", true),
        ("./payroll.sh | tail", "payroll: error: request timed out\nexiting", false),
        ("./payroll.sh", "panic: Post \"https://bank.test\": context deadline exceeded\n\nmain.main()", false),
        ("./payroll.sh", "Exit code 137\nKilled", true),
        ("./payroll.sh", "Exit code 1\nHTTP 404 Not Found", true),
        ("npm test && KEYED | jq .", SHELL_TIMEOUT, true),
        ("curl -X PUT -d a=1 https://shop.test/orders/7", SHELL_TIMEOUT, true),
        ("for ((i = 0; i < 3; i++)); do KEYED && break; read x; done", SHELL_TIMEOUT, true),
        ("f() { local x; KEYED; }; case $1 in start) f;; *) exit 1;; esac", SHELL_TIMEOUT, true),
        ("timeout 60 ./payroll.sh", "Exit code 127\n(eval):1: command not found: timeout", true),
        ("timeout 60 ./payroll.sh | tail", "zsh: command not found: timeout", true),
        ("timeout 60 POST | tail", "Exit code 127\nzsh:1: command not found: timeout", true),
        ("timeout 60 POST", "Exit code 127\nzsh:1: command not found: timeout", true),
        ("timeout 60 POST", "command not found: timeout", true),
    ] {
        assert_eq!(passes(&[run(line, output), run(line, ORDER)]), should_pass, "{line}: {output}");
    }
}

#[test]
fn only_a_build_or_a_test_may_run_again_after_a_timeout() {
    let builds = [
        "./scripts/run_tests.sh unit",
        "./check.sh",
        "./gradlew check",
        "./mvnw clean package",
        "npm run dev:web",
        "npm run check-types",
        "pnpm type-check",
        "pnpm --filter @a/api dev",
        "make -C src/app check",
        ".venv/bin/ruff check",
        "python manage.py test shop",
        "go mod download",
    ];
    let others = [
        "./payroll.sh dev",
        "bin/payroll check",
        "/opt/shop/payroll dev",
        "python payroll.py package",
        "./dispatch_package.sh",
        "./check_out.sh",
        "./create_user_dev.sh",
        "make deploy-dev",
        "make check-out",
        "./run_test_payments.sh",
    ];
    let may_run_again = |line: &&str| passes(&[run(line, SHELL_TIMEOUT), run(line, "ok")]);

    assert_eq!(builds.into_iter().filter(|line| !may_run_again(line)).collect::<Vec<_>>(), NONE);
    assert_eq!(others.into_iter().filter(may_run_again).collect::<Vec<_>>(), NONE);
}

#[test]
fn spans_follow_the_same_rules() {
    let status = |line: &str, output: &str, end: u64, is_rerun: bool| {
        let input = json!({"command": line});
        let first = tool("a1", "Bash", &input, 10..end);
        let first = if is_rerun { first.failed(output) } else { first.with("gen_ai.tool.call.result", output) };
        let last = if is_rerun { tool("a2", "Bash", &input, 9_000..9_100) } else { tool("a2", "ls", &json!({}), 5..6) };
        let spans = [tool("a0", "create_note", &json!({"text": "Start"}), 0..1), first, last];
        retryscope(&["import", "-", "--check"], otlp(&spans)).status
    };
    let hidden = format!("until {POST} 2>/dev/null; do :; done");

    assert_eq!(status(&hidden, ORDER, 500, false), 0);
    assert_eq!(status(&hidden, ORDER, 5_000, false), 2);
    assert_eq!(status("until ./payroll.sh; do :; done", &format!("{TIMEOUT}paid"), 500, false), 2);
    assert_eq!(status(&format!("./payroll.sh && {KEYED}"), SHELL_TIMEOUT, 500, true), 2);
    assert_eq!(status(&format!("npm test && {KEYED}"), SHELL_TIMEOUT, 500, true), 0);
}

#[test]
fn a_long_loop_and_a_long_output_take_memory_in_proportion() {
    let allocated = |count: usize| {
        let body = "x=$i; a=$(date); POST | cat 2>/dev/null; ".repeat(count);
        let output = format!("{}{}", r#"{"id":1}ok"#.repeat(count), r#"{"a":"#.repeat(count));
        let log = session(&[run(&format!("for i in 1 2; do until false; do {body} done; done"), &output)]);
        allocation_counter::measure(|| assert_eq!(analyze(&log).warnings.len(), 0)).bytes_total
    };
    // The first import also builds the reader's tables.
    allocated(1);

    assert!(allocated(400) < 5 * allocated(100));
}
