//! Imports: what each form says becomes a run, and what it does not say stays unknown.

use std::fs;
use std::io::Write as _;
use std::process::{Command, Output, Stdio};

use proptest::prelude::*;
use proptest::sample::select;
use retryscope::export::{mermaid, otlp};
use retryscope::import;
use retryscope::model::Text;
use retryscope::trace::cause::{chain, why_again};
use retryscope::trace::record::to_text;
use retryscope::trace::{Snapshot, Trace};
use serde_json::Value;

use crate::properties::{run, sensible, times};
use crate::records::from_text;

/// One of each form, and what real clients wrote.
const ALL: [&str; 7] =
    ["otlp.json", "jaeger.json", "lines.jsonl", "browser.har", "python-sdk.json", "node-sdk.jsonl", "chromium.har"];

fn retryscope(args: &[&str], input: impl AsRef<[u8]>) -> Output {
    let mut child = Command::new(env!("CARGO_BIN_EXE_retryscope"))
        .args(args)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program");
    // Whoever is refused early reads no more.
    _ = child.stdin.take().expect("its input").write_all(input.as_ref());
    child.wait_with_output().expect("its output")
}

fn file(name: &str) -> String {
    format!("{}/tests/imports/{name}", env!("CARGO_MANIFEST_DIR"))
}

fn told(name: &str, more: &[&str]) -> String {
    let file = file(name);
    let args: Vec<&str> = ["import", &file].into_iter().chain(more.iter().copied()).collect();
    let output = retryscope(&args, "");
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

#[test]
fn spans_of_both_sides_become_a_run_with_its_ledger() {
    for (name, said) in [
        ("otlp.json", ["Attempt 1 times out", "ch_2", "Verdict: duplicate", "strategy.key = per-attempt (seen"]),
        (
            "jaeger.json",
            ["Attempt 1 times out", "ch_2 at 01:30.020", "Verdict: duplicate", "strategy.timeout = 30 s (seen"],
        ),
        ("lines.jsonl", ["Attempt 1 times out", "ch_2 at 00:31.025", "Verdict: duplicate", "strategy.backoff = 1 s"]),
    ] {
        let text = told(name, &[]);
        for part in said {
            assert!(text.contains(part), "{name}: {part} is not in\n{text}");
        }
        assert!(!text.contains("never strikes"), "nobody saw whether it did:\n{text}");
        let json: Value = serde_json::from_str(&told(name, &["--format", "json"])).expect("JSON");
        assert_eq!((&json["charges"], &json["verdict"]), (&2.into(), &"duplicate".into()), "{name}");
    }
}

/// What this program exports, it reads back: all attempts as one task, with the same charges, report and outcome.
#[test]
fn each_of_the_16_runs_comes_back_from_its_own_spans() {
    for strategy in ["naive-retry", "verify-then-retry", "new-key-per-attempt", "pinned-intent-key"] {
        for fault in ["none", "lost-ack", "late-commit", "redelivery"] {
            let of = ["--strategy", strategy, "--fault", fault];
            let said = |args: &[&str], input: &str| -> Value {
                let out = retryscope(args, input);
                assert_eq!(out.status.code(), Some(0), "{}", String::from_utf8_lossy(&out.stderr));
                serde_json::from_slice(&out.stdout).expect("JSON")
            };
            let run = said(&[&["run", "--format", "json"][..], &of].concat(), "");
            let spans = said(&[&["export", "--format", "otlp"][..], &of].concat(), "").to_string();
            let back = said(&["import", "-", "--format", "json"], &spans);
            for fact in ["charges", "verdict", "outcome", "report", "replays"] {
                assert_eq!(back[fact], run[fact], "{strategy} under {fault}: {fact}");
            }
        }
    }
}

/// The policy that explains a record comes to what stands in it, when the simulator plays it.
#[test]
fn what_explains_a_record_comes_to_the_same() {
    use retryscope::model::by_name::Preset as _;
    use retryscope::model::strategy::Attempts;
    use retryscope::model::{Fault, FaultPlan, Scenario, Span, Strategy};
    use retryscope::sim::simulate;
    let more = [
        r#""request":"reset""#,
        r#""request":"refuse""#,
        r#""request":{"delay":"20s"}"#,
        r#""response":"reset""#,
        r#""response":{"delay":"20s"}"#,
        // It comes to nobody.
        r#""response":{"delay":"40s"}"#,
    ];
    let more = more.map(|fate| {
        let calls = vec![serde_json::from_str(&format!(r#"{{"call":1,{fate}}}"#)).expect("a call")];
        Fault { name: Text::new(fate), plan: FaultPlan { calls, ..FaultPlan::default() } }
    });
    let faults = [Fault::all(), more.into()].concat();
    // Of one call that came too late, nothing but the record says how long messages take.
    let once = Strategy { max_attempts: Attempts::nearest(1), ..Strategy::presets()[0].clone() };
    for strategy in Strategy::presets()[..4].iter().chain([&once]) {
        for fault in &faults {
            let mut scenario = Scenario::new(strategy.clone(), fault.clone());
            scenario.network.latency = Span::ms(70);
            let seen = simulate(&scenario).expect("a run");
            let task = import::recorded(&seen, &import::Asked::default()).expect("a task");
            let proposal = import::propose(&task, Some(seen.scenario()));
            assert_eq!(proposal.scenario.network, seen.scenario().network, "a fault is not how long messages take");
            let again = simulate(&proposal.scenario).expect("a run");
            let said = |trace: &retryscope::trace::Trace| (trace.ledger().len(), trace.kinds(), trace.events().len());
            assert_eq!(said(&seen), said(&again), "{} under {}", strategy.name, fault.name);
        }
    }
}

/// Of random scenarios nine in ten at least, out of their records and their spans: what is left are clients that crash, and
/// services that no file tells of.
#[test]
fn what_explains_a_random_run_comes_to_the_same_as_a_rule() {
    use proptest::strategy::ValueTree as _;
    use proptest::test_runner::{RngAlgorithm, TestRng, TestRunner};
    use retryscope::trace::What;
    let said = |trace: &Trace| {
        let attempts = trace.events().iter().filter(|event| matches!(event.what, What::AttemptStarted { .. }));
        (trace.tally().charges, attempts.count(), trace.kinds())
    };
    let rng = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let mut runner = TestRunner::new_with_rng(ProptestConfig::default(), rng);
    let mut all = 0;
    let mut same = 0;
    let mut spans = [0, 0];
    while all < 1_000 {
        let scenario = sensible().new_tree(&mut runner).expect("a scenario").current();
        let trace = run(&scenario);
        let Some(task) =
            import::recorded(&trace, &import::Asked::default()).ok().filter(|_| scenario.others.is_empty())
        else {
            continue;
        };
        let again = run(&import::propose(&task, Some(&scenario)).scenario);
        all += 1;
        same += usize::from(said(&again) == said(&trace));
        if let Some(back) = seen(&otlp::trace(&trace), [false; 3]).filter(Trace::knows_ledger) {
            spans[usize::from(said(&run(back.scenario())) == said(&back))] += 1;
        }
    }
    assert!(same >= 900, "{same} of {all}");
    assert!(spans[1] >= 9 * spans[0] && spans[1] > 500, "not the same, and the same: {spans:?}");
}

/// What the lab saves is taken as any other file, with what explains it.
#[test]
fn a_record_is_imported_as_it_is() {
    use retryscope::model::{Fault, Scenario, Strategy};
    let scenario = Scenario::new(Strategy::presets()[1].clone(), Fault::presets()[1].clone());
    let record = to_text(&retryscope::sim::simulate(&scenario).expect("a run"));
    let output = retryscope(&["import", "-", "--format", "text"], &record);
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).expect("text");
    for part in
        ["The agent learns that ch_1 is in the ledger", "strategy.verify = look-alike", "contract = keyed (seen"]
    {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
    // The lab was killed while the client still waited.
    let cut: Vec<&str> = record.lines().take_while(|line| !line.contains("timedOut")).collect();
    let output = retryscope(&["import", "-", "--format", "text"], cut.join("\n"));
    let text = String::from_utf8(output.stdout).expect("text");
    assert!(text.contains("fault = call 1: the answer is lost"), "{text}");
    let torn = retryscope(&["import", "-"], record.replace("\"version\":1", "\"version\":7"));
    assert_eq!(torn.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&torn.stderr).contains("run.version: found 7, allowed: 1"));
    let none = retryscope(&["import", "-", "--trace", "2"], &record);
    assert_eq!(none.status.code(), Some(2));
}

/// The lab stood in front of another service: of what that promises its record has the name.
#[test]
fn a_service_of_which_a_record_has_only_the_name_is_told_by_what_it_did() {
    use retryscope::model::{Contract, Fault, Scenario, Strategy, contract::Keys};
    let strategy = Strategy::preset("pinned-intent-key").expect("a strategy");
    let mut scenario = Scenario::new(strategy, Fault::preset("lost-ack").expect("a fault"));
    scenario.contract = Contract { name: Text::new("elsewhere"), keys: Keys::Ignored, ..Contract::default() };
    let record = to_text(&retryscope::sim::simulate(&scenario).expect("a run"));
    holds(&said(&record, &[]), &["contract = elsewhere (seen: the record names it)"]);
    let named = record.replacen(",\"keys\":\"ignored\"", "", 1);
    assert_ne!(named, record);
    let told = "contract.keys = ignored (seen: one key took effect more than once)";
    holds(&said(&named, &[]), &[told, "Simulated, it comes to the same: 2 charges in 2 attempts, quiet duplicate."]);
}

#[test]
fn who_looks_before_the_first_call_does_not_verify() {
    let event = |what: &str| format!("{{\"event\":{{\"at\":0,\"agent\":0,\"what\":{{{what}}}}}}}\n");
    let sent = |id: u32, payload: &str| {
        event(&format!("\"sent\":{{\"id\":{id},\"agent\":0,\"sentAt\":0,\"fate\":\"lost\",\"payload\":{{{payload}}}}}"))
    };
    let run =
        "{\"run\":{\"version\":1,\"scenario\":{\"strategy\":\"naive-retry\",\"fault\":\"none\"},\"observed\":null}}\n";
    let look = sent(1, "\"lookup\":{\"attempt\":0,\"number\":1}");
    let call = sent(2, "\"request\":{\"attempt\":1,\"call\":1,\"copyOf\":null,\"key\":null,\"args\":0}");
    holds(&said(&format!("{run}{look}{call}"), &[]), &["strategy.verify = none"]);
}

#[test]
fn what_only_the_client_saw_says_nothing_of_the_ledger() {
    let text = told("browser.har", &[]);
    assert!(text.contains("Ledger: not known."), "{text}");
    assert!(text.contains("Verdict: not known."), "{text}");
    assert!(!text.contains("Verdict: missing"), "{text}");
    assert!(text.contains("strategy.key = per-intent (guessed"), "{text}");
    let har = fs::read_to_string(file("browser.har")).expect("a file");
    let in_body = har.replace("\"Idempotency-Key\"", "\"x\"").replace("4900}", r#"4900,\"idempotency_key\":\"k1\"}"#);
    holds(&said(&in_body, &[]), &["Task: charge acme $49.00", "strategy.key = per-intent (guessed"]);
    // Nobody knows how long the answer took.
    let kept = import::read(har.as_bytes(), &import::Asked::default(), &|_| {}).expect("a form that is known");
    let task = import::gather(&kept).expect("a task");
    let trace = import::trace(&task, import::propose(&task, None).scenario, Text::new("a file"));
    let diagram = mermaid::diagram(&trace);
    assert!(diagram.contains("answer to #35;2 arrives") && !diagram.contains("takes"), "{diagram}");
    let text = said(&lines(&[(0, "sent", "a", ""), (20, "answered", "a", ",\"status\":500")]), &[]);
    holds(&text, &["fault = call 1: the service fails before the commit (guessed"]);
    assert!(!text.contains("never strikes"), "nobody saw whether it did: {text}");
}

/// Files that OpenTelemetry's own SDKs and Chromium wrote, of real clients against the lab: `tests/imports/made`.
#[test]
fn what_real_clients_left_behind_is_read() {
    for (name, said) in [
        // The service commits late: the first request is done behind the second, under another key.
        (
            "python-sdk.json",
            [
                "Attempt 1 starts with the key task-42-retry1",
                "00:00.417 agent: Attempt 1 times out",
                "ch_2 at 00:00.903: key task-42-retry1",
                "Simulated, it comes to the same: 2 effects in 2 attempts, quiet duplicate.",
            ],
        ),
        (
            "node-sdk.jsonl",
            [
                "Attempt 2 starts with the key task-42-pinned",
                "Request #2 of attempt 2 leaves. What became of it on the other side was not seen.",
                "strategy.key = per-intent (guessed",
                "The agent reported at 00:00.656: completed",
            ],
        ),
        (
            "chromium.har",
            [
                "Attempt 2 starts with the key task-42-pinned",
                "An answer to request #2 comes: #3. When it left was not seen.",
                "strategy.timeout = 400 ms (seen",
                "What the agent reported is not known.",
            ],
        ),
    ] {
        let text = told(name, &[]);
        for part in said {
            assert!(text.contains(part), "{name}: {part} is not in\n{text}");
        }
        let both_sides = name == "python-sdk.json";
        assert_eq!(text.contains("Ledger: not known."), !both_sides, "{text}");
        assert!(!text.contains("lost on the way"), "nobody saw where: {text}");
        assert!(!text.contains("and will take"), "some milliseconds more are no fault: {text}");
    }
}

/// What instruments agent frameworks wrote of an agent that paid by a tool, which timed out, and called it again. `here`: what
/// other versions and settings write instead.
#[test]
fn the_calls_of_an_agents_tool_are_found_and_each_counts_once() {
    let by_http = "(seen, tool POST /charges)";
    let by_tool = "(seen, tool create_charge)";
    let none = "strategy.key = none";
    let per_attempt = "strategy.key = per-attempt (seen";
    let no_http = [("\"http.", "\"x.")];
    for (name, here, said) in [
        ("openinference.json", &[][..], [by_http, none, "Calls that do not name the tool that made them: 2."]),
        ("openinference.json", &no_http, [by_tool, none, "What the agent reported is not known."]),
        ("openllmetry.json", &[], [by_tool, none, "What the agent reported is not known."]),
        (
            "openllmetry.json",
            &[("gen_ai.operation.name", "x"), ("gen_ai.tool.call.arguments", "traceloop.entity.input")],
            [by_tool, none, "What the agent reported is not known."],
        ),
        // An MCP client and the framework each have a span for the same call, and the model makes up a key each time.
        ("pydantic-ai.json", &[], [by_tool, per_attempt, "Attempt 2 starts with the key order-7-2"]),
        // Before version 3 of its spans.
        ("pydantic-ai.json", &[("gen_ai.tool.call.arguments", "tool_arguments")], [by_tool, per_attempt, "order-7-2"]),
        ("ai-sdk.json", &[], [by_http, none, "The agent reported at 00:01.2"]),
        // The model is asked by HTTP as well, and more often where it is busy; here nothing says that it is one.
        (
            "ai-sdk.json",
            &[("\"intValue\":200", "\"intValue\":429"), ("doGenerate", "x"), ("/chat/completions", "/ask")],
            [by_http, none, "the most calls by a tool"],
        ),
        ("ai-sdk.json", &[("\"http.", "\"x.")], [by_tool, none, "The agent reported at 00:01.2"]),
    ] {
        let file = fs::read_to_string(file(name)).expect("a file");
        let other = here.iter().fold(file.clone(), |text, (from, to)| text.replace(from, to));
        assert_eq!(other == file, here.is_empty(), "{name}");
        let text = self::said(&other, &[]);
        holds(&text, &said);
        holds(&text, &["Task: charge acme $49.00", "Attempt 1 times out", "attempt 2 succeeded"]);
        assert!(!text.contains("Attempt 3") && !text.contains("Nothing tells"), "{text}");
        assert_eq!(text.contains("The file holds"), said[2].contains("the most calls"), "{text}");
    }
    let file = fs::read_to_string(file("openinference.json")).expect("a file").replace("\"http.", "\"x.");
    let args = r#""{\"customer\": \"acme\", \"amountCents\": 4900}""#;
    // As LlamaIndex and smolagents have them.
    for other in [r#""{\"kwargs\": "#, r#""{\"args\": [], \"sanitize_inputs_outputs\": true, \"kwargs\": "#] {
        let other = file.replace(args, &format!("{other}{}}}\"", args.trim_matches('"')));
        assert_ne!(other, file);
        holds(&self::said(&other, &[]), &["Task: charge acme $49.00", "Attempt 1 times out", "attempt 2 succeeded"]);
    }
    // Where arguments are hidden, they do not make one task of two.
    let hidden = file.replace(args, "\"__REDACTED__\"");
    assert_ne!(hidden, file);
    holds(&self::said(&hidden, &[]), &["Task: an effect, exactly once", "Attempt 1 times out", "attempt 2 succeeded"]);
    // A key that the tool was given is that of its requests, also where it is hidden.
    let hidden = file.replace("\"x.", "\"http.").replace("4900}", r#"4900, \"idempotencyKey\": \"[REDACTED]\"}"#);
    holds(&self::said(&hidden, &[]), &["(seen, tool POST /charges)", "of which the file hides the key: 2."]);
}

/// What frameworks and tracers wrote of an agent whose tool failed and was called again: a line each, cut to what matters.
fn agent(name: &str) -> String {
    let all = fs::read_to_string(file("agents.jsonl")).expect("a file");
    all.lines().find(|line| line.contains(&format!("\"{name}\""))).expect("a line").to_owned()
}

#[test]
fn a_call_failed_where_any_span_that_stands_for_it_says_so() {
    const HIDDEN: &str = "Attempt 1 starts with the key [not known].";
    const KEY: &str = "Attempt 1 starts with the key try-1.";
    const ERROR: &str = "attempt 1 met a server error.";
    const TIMEOUT: &str = "Attempt 1 times out.";
    for (name, said) in [
        // What was done within the tool's run has a status, and that has none.
        ("claude-agent-sdk", [HIDDEN, TIMEOUT, "create_charge)"]),
        // The tool's run has one, and the request beneath it has none.
        ("strands", [KEY, ERROR, "create_charge)"]),
        ("adk", [KEY, ERROR, "create_charge)"]),
        // Its calls to the model are more, and are HTTP requests as well.
        ("anthropic-sdk", ["Attempt 1 starts with no key.", TIMEOUT, "POST /charges)"]),
        ("strands-http", [HIDDEN, ERROR, "create_charge)"]),
        ("langfuse", [KEY, TIMEOUT, "create_charge)"]),
        ("mlflow", [KEY, TIMEOUT, "create_charge)"]),
    ] {
        let text = self::said(&agent(name), &[]);
        holds(&text, &said);
        assert!(!text.contains("Attempt 3") && !text.contains("The file holds"), "{name}: {text}");
    }
    // An agent that is run as a tool may fail though its own tool did not.
    let other = agent("strands").replace(r#"{"stringValue":"create_charge"}"#, r#"{"stringValue":"clerk"}"#);
    holds(&said(&other, &[]), &["attempt 1 succeeded."]);
    // MLflow's own export.
    let export = fs::read_to_string(file("mlflow.json")).expect("a file");
    holds(&said(&export, &[]), &[KEY, "the connection of attempt 3 broke."]);
}

#[test]
fn why_a_tool_failed_stands_in_the_words_of_its_error() {
    const MESSAGE: &str = "Server error '500 Internal Server Error' for url 'http://127.0.0.1/charges'";
    let [error, broke, late] =
        ["attempt 1 met a server error.", "the connection of attempt 1 broke.", "Attempt 1 times out."];
    for (message, ms, right) in [
        ("Server error '504 Gateway Timeout' for url 'http://127.0.0.1/charges'", 60, error),
        ("Request failed with status code 500", 60, error),
        ("Request failed with status code 422", 60, "attempt 1 was refused"),
        ("the service failed", 60, error),
        ("the service failed", 1_200, error),
        ("All connection attempts failed", 60, broke),
        // It hides why.
        ("Error running tool (non-fatal)", 60, broke),
        ("Error running tool (non-fatal)", 1_200, late),
    ] {
        let ended = |ms: u32| format!(r#""endTimeUnixNano":"170000000{ms:04}000000""#);
        let other = agent("strands-http").replace(MESSAGE, message).replace(&ended(60), &ended(ms));
        assert!(other.contains(message) && other.contains(&ended(ms)), "{other}");
        holds(&said(&other, &[]), &[right]);
    }
}

#[test]
fn what_asks_a_model_is_no_call_however_it_is_written_down() {
    let file = agent("anthropic-sdk");
    let pays = ["POST /charges)", "Attempt 1 times out.", "attempt 2 succeeded."];
    // By HTTP's conventions alone.
    let by_http = file.replace("gen_ai.operation.name", "x").replace("http.route", "url.path");
    holds(&said(&by_http.replace("/v1/messages", "/v1/chat/completions"), &[]), &pays);
    // Who asks to be shown them is.
    holds(&said(&file, &["--match", "POST /v1/*"]), &["POST /v1/messages)"]);
    // An agent may be asked as a model is; what it then calls is its own.
    let behind = [
        ("a1", "", "server POST /v1/chat/completions", [0, 3_000], "200"),
        ("a2", "a1", "client POST /pay", [5, 1_500], ""),
        ("a3", "a1", "client POST /pay", [2_000, 2_020], "201"),
    ];
    holds(&said(&spans(&behind), &[]), &["POST /pay)", "Attempt 1 times out.", "attempt 2 succeeded."]);
}

/// Of a tracer that nobody knows, --match names the tool.
#[test]
fn a_tool_that_is_named_has_its_arguments_where_its_span_has_an_input() {
    let other = agent("langfuse").replace("langfuse.observation.type", "x.step").replace("langfuse.observation", "x");
    assert_eq!(retryscope(&["import", "-"], &other).status.code(), Some(2));
    let text = said(&other, &["--match", "create_charge"]);
    holds(&text, &["Task: charge acme $49.00", "the key try-1.", "Attempt 1 times out.", "the key try-2."]);
}

/// A tool's HTTP client writes no spans, and the service, which is late, begins traces of its own.
#[test]
fn beside_the_calls_of_a_tool_what_the_service_did_still_counts() {
    let span = |trace: &str, [id, parent]: [u32; 2], [from, to]: [u32; 2], [name, value]: [&str; 2]| {
        format!(
            r#"{{"traceId":"{trace}","spanId":"{id}","parentSpanId":"{parent}","kind":{},"name":"INSERT charges",
            "startTimeUnixNano":"{from}000000000","endTimeUnixNano":"{to}000000000",
            "attributes":[{{"key":"{name}","value":{{"stringValue":"{value}"}}}}]}}"#,
            if value == "POST" { 2 } else { 1 }
        )
    };
    let ran = |id, from| span("a", [id, 0], [from, from + 5], ["gen_ai.operation.name", "execute_tool"]);
    let served = |trace, id, [from, to]: [u32; 2]| {
        let request = span(trace, [id, 0], [from, to], ["http.request.method", "POST"]);
        [request, span(trace, [id + 1, id], [to, to], ["db.system.name", "sqlite"])].join(",")
    };
    let spans = [ran(1, 10), ran(2, 20), served("b", 3, [11, 25]), served("c", 5, [21, 22])].join(",");
    let text = said(&format!(r#"{{"resourceSpans":[{{"scopeSpans":[{{"spans":[{spans}]}}]}}]}}"#), &[]);
    holds(&text, &["Ledger: 2 effects.", "this is the one with more than one effect."]);
}

#[test]
fn the_proposal_can_be_checked_and_the_record_opened() {
    let folder = std::env::temp_dir().join(format!("retryscope-import-{}", std::process::id()));
    fs::create_dir_all(&folder).expect("a folder");
    for name in ALL {
        let [scenario, record] =
            ["scenario", "record"].map(|kind| folder.join(format!("{name}.{kind}")).to_string_lossy().into_owned());
        let text = told(name, &["--scenario-out", &scenario, "--out", &record]);
        assert!(text.contains("retryscope explore "), "{text}");
        let checked = retryscope(&["check", &scenario], "");
        assert!(matches!(checked.status.code(), Some(0 | 1)), "{}", String::from_utf8_lossy(&checked.stderr));
        let opened = retryscope(&["run", "--open", &record], "");
        assert_eq!(opened.status.code(), Some(0), "{}", String::from_utf8_lossy(&opened.stderr));
        let opened = String::from_utf8(opened.stdout).expect("text");
        assert!(text.starts_with(opened.trim_end()), "{name}:\n{opened}\n{text}");
        // Nothing is written over.
        let file = file(name);
        let fresh = folder.join("fresh").to_string_lossy().into_owned();
        let again = retryscope(&["import", &file, "--out", &fresh, "--scenario-out", &scenario], "");
        assert_eq!(again.status.code(), Some(2));
        let said = String::from_utf8_lossy(&again.stderr).into_owned();
        assert!(said.contains("it is there already; allowed: a file that is not"), "{said}");
        assert!(!std::path::Path::new(&fresh).exists(), "nothing is half done");
    }
    fs::remove_dir_all(&folder).expect("to tidy up");
}

/// Each form cut short at every place, and with a value of each other kind in every place of a value.
#[test]
fn malformed_files_are_refused_with_their_place() {
    let mut refused = 0;
    for name in ALL {
        let text = fs::read_to_string(file(name)).expect("a file");
        let mut wrong: Vec<String> = (1..10).map(|n| text[..text.len() * n / 10].to_owned()).collect();
        wrong.push(text.replacen('{', "{\"x\u{1b}[31m\": tru", 1));
        wrong.push(text.replacen(':', ": nope", 1));
        wrong.push(String::new());
        wrong.push(format!("[{text}"));
        wrong.push(text.replace('"', "'"));
        for input in wrong {
            let output = retryscope(&["import", "-"], &input);
            let said = String::from_utf8_lossy(&output.stderr).into_owned();
            assert!(!said.contains('\u{1b}'), "{said:?}");
            // What is whole up to the cut is no fault in a file of lines.
            if output.status.code() == Some(0) {
                assert!(["lines.jsonl", "node-sdk.jsonl"].contains(&name), "{name}: {said}");
                continue;
            }
            refused += 1;
            assert_eq!(output.status.code(), Some(2), "{said}");
            assert!(output.stdout.is_empty(), "nothing is half opened");
            assert!(said.starts_with("error: standard input: "), "{said}");
            assert!(said.contains("found") || said.contains("missing"), "{said}");
        }
    }
    assert!(refused >= 40, "{refused}");
}

/// Whoever writes lines may be stopped in the middle of one; a line that is damaged elsewhere is another matter.
#[test]
fn a_torn_last_line_is_left_out_and_told_of() {
    let batch = fs::read_to_string(file("otlp.json")).expect("a file").replace('\n', "");
    let events = fs::read_to_string(file("lines.jsonl")).expect("a file");
    let (before, last) = events.trim_end().rsplit_once('\n').expect("lines");
    let other = batch.replace("traceId\": \"", "traceId\": \"f");
    for (before, last) in [(before, last), (&batch, &other)] {
        let whole = retryscope(&["import", "-"], before).stdout;
        let half = &last[..last.len() / 2];
        let torn = retryscope(&["import", "-"], format!("{before}\n{half}"));
        let said = String::from_utf8(torn.stdout).expect("text");
        let (note, rest): (Vec<&str>, Vec<&str>) =
            said.lines().partition(|line| line.contains("breaks off in the middle"));
        assert_eq!((note.len(), rest.join("\n")), (1, String::from_utf8_lossy(&whole).trim_end().to_owned()));
        assert_eq!(retryscope(&["import", "-"], format!("{half}\n{before}")).status.code(), Some(2));
    }
}

#[test]
fn times_far_from_each_other_or_from_any_date_are_no_trouble() {
    let span = |id: u8, from: u64, to: u64| {
        format!(
            r#"{{"traceId":"a","spanId":"{id}","kind":3,"name":"x","startTimeUnixNano":"{from}","endTimeUnixNano":"{to}","status":{{"code":2,"message":"timeout"}},"attributes":[{{"key":"http.request.method","value":{{"stringValue":"POST"}}}}]}}"#
        )
    };
    let read = |spans: &[String]| {
        let file = format!(r#"{{"resourceSpans":[{{"scopeSpans":[{{"spans":[{}]}}]}}]}}"#, spans.join(","));
        let output = retryscope(&["import", "-"], file);
        (output.status.code(), String::from_utf8_lossy(&output.stderr).into_owned())
    };
    let last = i64::MAX.unsigned_abs();
    assert_eq!(read(&[span(1, 1, 2), span(2, 3, last), span(3, 4, last)]), (Some(0), String::new()));
    let (code, said) = read(&[span(1, u64::MAX, u64::MAX)]);
    assert!(code == Some(2) && said.contains("spans[0]: found a time beyond the year 2261"), "{said}");
}

/// What exporters and collectors do to a file changes nothing of the run in it.
#[test]
fn the_same_spans_are_the_same_run_however_they_are_written() {
    let text = fs::read_to_string(file("otlp.json")).expect("a file");
    let said = |input: &str| {
        let output = retryscope(&["import", "-"], input);
        assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).expect("text")
    };
    let right = said(&text);
    assert_eq!(said(&text.repeat(2)), right, "a batch that was exported twice");
    assert_eq!(said(&format!("\u{feff}{text}")), right, "a byte order mark");
    assert_eq!(said(&format!("[{text}]")), right, "an array, as jq makes of a file");
    assert_eq!(said(&text.replace("\"kind\": 3", "\"kind\": 3.0")), right, "whole numbers with a point");
    assert_eq!(said(&text.replace("\"POST\"", "\"post\"")), right, "a method as its caller wrote it");
    let names =
        ["resourceSpans", "scopeSpans", "traceId", "spanId", "parentSpanId", "startTimeUnixNano", "endTimeUnixNano"];
    let snake = |name: &str| {
        name.chars().fold(String::new(), |all, c| match c {
            'A'..='Z' => format!("{all}_{}", c.to_ascii_lowercase()),
            c => all + &c.to_string(),
        })
    };
    let other = names
        .iter()
        .fold(text.clone(), |text, name| text.replace(&format!("\"{name}\""), &format!("\"{}\"", snake(name))));
    assert_ne!(other, text);
    assert_eq!(said(&other), right, "the names of the .proto file");
    let gzip = retryscope(&["import", "-"], [0x1f, 0x8b, 8, 0]);
    assert_eq!(gzip.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&gzip.stderr).contains("found gzip"));
}

/// What is said of a file.
fn said(input: &str, more: &[&str]) -> String {
    let output = retryscope(&[&["import", "-"], more].concat(), input);
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

fn holds(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
}

/// Lines of events: each a time, what happened, to which call, and what is to be said besides.
fn lines(events: &[(u32, &str, &str, &str)]) -> String {
    let line = |(at, event, call, more): &(u32, &str, &str, &str)| {
        format!("{{\"event\":\"{event}\",\"at\":{at},\"call\":\"{call}\"{more}}}\n")
    };
    events.iter().map(line).collect()
}

/// Spans as OTLP JSON: each its id, whose first letter is its trace; its parent's id; its kind and name; when it began and
/// ended, in milliseconds; and its status, its key, and what it asks for as `name=value`.
fn spans(all: &[(&str, &str, &str, [u64; 2], &str)]) -> String {
    let span = |(id, parent, what, [from, to], more): &(&str, &str, &str, [u64; 2], &str)| {
        let (kind, name) = what.split_once(' ').expect("a kind and a name");
        let attribute = |(name, value)| serde_json::json!({"key": name, "value": {"stringValue": value}});
        let crossing = name.split_once(' ').filter(|(method, _)| ["POST", "GET", "DELETE"].contains(method));
        let mut attributes: Vec<_> = crossing
            .into_iter()
            .flat_map(|(method, path)| [("http.request.method", method), ("url.path", path)])
            .collect();
        attributes.extend((kind == "client" && crossing.is_none()).then_some(("db.system", "sqlite")));
        attributes.extend(more.split(' ').filter(|more| !more.is_empty()).map(|more| {
            let name = if more.parse::<u16>().is_ok() { "http.response.status_code" } else { "idempotency.key" };
            more.split_once('=').unwrap_or((name, more))
        }));
        let span = serde_json::json!({
            "traceId": id[..1], "spanId": id, "parentSpanId": parent, "kind": kind, "name": name,
            "startTimeUnixNano": (from * 1_000_000 + 1).to_string(), "endTimeUnixNano": (to * 1_000_000 + 1).to_string(),
            "attributes": attributes.into_iter().map(attribute).collect::<Vec<_>>(),
        });
        let service =
            attribute(("service.name", if kind == "client" && crossing.is_some() { "agent" } else { "shop" }));
        serde_json::json!({"resource": {"attributes": [service]}, "scopeSpans": [{"spans": [span]}]})
    };
    serde_json::json!({"resourceSpans": all.iter().map(span).collect::<Vec<_>>()}).to_string()
}

/// The run in a file. `resent`: which calls after the first a layer beneath the client sent again.
fn seen(file: &str, resent: [bool; 3]) -> Option<Trace> {
    let kept = import::read(file.as_bytes(), &import::Asked::default(), &|_| ()).expect("a form that is known");
    let mut task = import::gather(&kept).ok()?;
    task.calls.iter_mut().skip(1).zip(resent).for_each(|(call, resent)| call.resent |= resent);
    Some(import::trace(&task, import::propose(&task, None).scenario, Text::new("a file")))
}

/// What stands in the line of an answer that says that it is done.
const OK: &str = ",\"status\":200";

/// Attempts whose answers are lost, one behind the other, and what each did.
fn lost_answers(count: u32) -> String {
    let attempt = |n: u32| {
        let call = n.to_string();
        let at = n * 1_000;
        let seen = [(0, "sent"), (20, "received"), (25, "effect"), (1_000, "timed-out")];
        lines(&seen.map(|(after, event)| (at + after, event, &*call, ",\"task\":\"a\"")))
    };
    (0..count).map(attempt).collect()
}

#[test]
fn what_has_no_room_in_a_scenario_is_said_to_be_cut() {
    holds(&said(&lost_answers(100), &[]), &["call 100: the answer is lost (seen"]);
    let cut = "call 100: the answer is lost (guessed: cut: 150 calls went wrong, and a plan speaks of 100 at most)";
    holds(&said(&lost_answers(150), &[]), &[cut, "strategy.maxAttempts = 150 (seen"]);
    let cut = "strategy.maxAttempts = 1000 (guessed: cut: 1,001 attempts were seen, and a policy has no more)";
    holds(&said(&lost_answers(1_001), &[]), &[cut]);
}

#[test]
fn pauses_of_nothing_do_not_double() {
    holds(&said(&lost_answers(3), &[]), &["strategy.backoff = 0 s (seen: 2 pauses are about the same)"]);
    let sent = [(0, 10), (110, 120), (320, 330), (730, 740)];
    let attempts = sent.iter().zip(["a", "b", "c", "d"]);
    let events: Vec<_> =
        attempts.flat_map(|((from, to), call)| [(*from, "sent", call, ""), (*to, "timed-out", call, "")]).collect();
    holds(
        &said(&lines(&events), &[]),
        &["strategy.backoff = 100 ms, then ×2 (seen: 3 pauses, each about twice the one before)"],
    );
}

#[test]
fn an_answer_that_the_client_heard_says_what_the_service_did() {
    let heard = [(0, "sent", "a", ""), (20, "received", "a", ""), (40, "answered", "a", ",\"status\":200")];
    holds(&said(&lines(&heard), &[]), &["Ledger: 1 effect.", "Verdict: exactly-once"]);
    // Nobody heard one: it may have taken effect or not.
    let lost = [(0, "sent", "a", ""), (20, "received", "a", ""), (900, "timed-out", "a", "")];
    holds(&said(&lines(&lost), &[]), &["Ledger: not known.", "Verdict: not known."]);
    let again = [(1_000, "sent", "b", ""), (1_020, "received", "b", ""), (1_040, "answered", "b", OK)];
    holds(&said(&lines(&[lost, again].concat()), &[]), &["Ledger: at least 1 effect.", "Verdict: not known."]);
    // The same of a trace in which --effect names nothing.
    for (fault, ledger) in [("none", "Ledger: 1 effect."), ("lost-ack", "Ledger: 2 effects.")] {
        let of = ["export", "--format", "otlp", "--strategy", "naive-retry", "--fault", fault];
        let spans = String::from_utf8(retryscope(&of, "").stdout).expect("JSON");
        let text = said(&spans, &["--effect", "INSRT"]);
        holds(&text, &["No span in the file is what --effect names.", ledger]);
    }
}

#[test]
fn a_client_that_heard_a_gateway_did_not_hear_the_service() {
    let gave_up_on = |status: u16, after: u32| {
        let heard = format!(",\"status\":{status}");
        let events = [(0, "sent", ""), (10, "received", ""), (20 + after, "effect", ""), (30 + after, "replied", OK)];
        let events = events.into_iter().chain([(2_000, "answered", heard.as_str())]);
        said(&lines(&events.map(|(at, event, more)| (at, event, "a", more)).collect::<Vec<_>>()), &[])
    };
    for (status, after) in [(504, 2_400), (502, 0)] {
        let text = gave_up_on(status, after);
        holds(&text, &["attempt 1 met a server error", "The agent was not seen to get it.", "Ledger: 1 effect."]);
        holds(&text, &["fault = call 1: the service fails after the commit"]);
        assert!(!text.contains("clock"), "they agree: {text}");
    }
    holds(&gave_up_on(201, 0), &["attempt 1 succeeded, with ch_1."]);
    // Where only the service says what it was.
    let failed = [(0, "sent", "a", ""), (30, "answered", "a", ""), (20, "replied", "a", ",\"status\":500")];
    holds(&said(&lines(&failed), &[]), &["The answer #2 reaches the agent: attempt 1 met a server error."]);
    // A service may answer before it acts.
    let accepted =
        [(0, "sent", "a", ""), (10, "received", "a", ""), (20, "replied", "a", OK), (30, "answered", "a", "")];
    let text = said(&lines(&[&accepted[..], &[(900, "effect", "a", "")]].concat()), &[]);
    holds(&text, &["attempt 1 is done, and names no effect", "ch_1 at 00:00.900"]);
}

#[test]
fn a_redirect_that_is_followed_is_no_retry() {
    let moved = |again: u32| {
        let first = [(0, "sent", "a", ""), (200, "answered", "a", ",\"status\":307")];
        said(&lines(&[first, [(again, "sent", "b", ""), (again + 100, "answered", "b", OK)]].concat()), &[])
    };
    holds(
        &moved(210),
        &["Redirects that were followed: 1.", "attempt 1 succeeded.", "strategy.maxAttempts = 3 (not seen"],
    );
    holds(&moved(1_200), &["attempt 1 was refused, the service answered 307.", "strategy.maxAttempts = 2 (guessed"]);
}

#[test]
fn a_connection_that_broke_is_no_timeout() {
    let broke = [(0, "sent", "a", ""), (5_000, "broke", "a", ""), (6_000, "sent", "b", ""), (6_020, "effect", "b", "")];
    let text = said(&lines(&broke), &[]);
    holds(&text, &["The agent learns that the connection of attempt 1 broke.", "no attempt gave up"]);
    assert!(!text.contains("times out"), "{text}");
    holds(&text, &["fault = call 1: the connection breaks under the request (seen"]);
    let reset = r#"{"strategy":"naive-retry","fault":[{"call":1,"response":"reset"}]}"#;
    let spans = retryscope(&["export", "--format", "otlp", "--scenario", "-"], reset).stdout;
    let text = said(&String::from_utf8(spans).expect("JSON"), &[]);
    holds(&text, &["the connection of attempt 1 broke.", "call 1: the connection breaks under the answer (seen"]);
}

#[test]
fn a_client_that_was_turned_away_is_told_with_what_it_does_then() {
    for (status, again, field, fault) in [
        (429, 5_020, "onUnavailable", "call 1: the service asks to come again after 5 s (seen"),
        (429, 320, "onUnavailable", "call 1: the service has too many requests (seen"),
        (503, 5_020, "onUnavailable", "call 1: the service is unavailable (seen"),
        (409, 5_020, "onConflict", "nothing goes wrong"),
        (422, 5_020, "onRefused", "nothing goes wrong"),
    ] {
        let status = format!(",\"status\":{status}");
        let refused = [(0, "sent", "a", ""), (10, "replied", "a", &*status), (20, "answered", "a", &status)];
        let done = [(again, "sent", "b", ""), (again + 10, "effect", "b", ""), (again + 20, "answered", "b", OK)];
        let text = said(&lines(&[refused, done].concat()), &[]);
        holds(&text, &[&format!("strategy.{field} = retry (seen"), &format!("fault = {fault}")]);
        assert_eq!(text.contains("comes to the same"), fault.starts_with("call"), "{text}");
    }
}

#[test]
fn keys_that_the_file_hides_are_not_the_same_key() {
    for hidden in ["[REDACTED]", "<redacted>", "[Filtered]", "****", "xxxxxxxx", "order-***"] {
        let text = said(&lost_answers(2).replace('}', &format!(",\"key\":\"{hidden}\"}}")), &[]);
        holds(&text, &["Attempt 2 starts with the key [not known].", "of which the file hides the key: 2."]);
        holds(&text, &["strategy.key = per-intent (not seen", "contract = keyed (not seen"]);
    }
    holds(&said(&lost_answers(2).replace('}', ",\"key\":\"order-xx\"}"), &[]), &["contract.keys = ignored (seen"]);
    let trace = seen(&lost_answers(2).replace('}', ",\"key\":\"***\"}"), [false; 3]).expect("a run");
    let why = why_again(&trace, &Snapshot::at(&trace, trace.end()));
    assert_eq!(why.as_deref(), Some("Why ch_2: whether it came with the same key is not known."));
    let chain = chain(&trace, trace.ledger()[1].id, trace.end());
    assert!(chain[0].sentence.ends_with("Whether it carries the key of ch_1 of 00:00.025 is not known."), "{chain:?}");
}

/// Not each of them belongs to a service that ignores keys.
#[test]
fn a_key_that_took_effect_twice_says_why_as_far_as_it_can() {
    const KEY: &str = ",\"key\":\"k\"";
    const AGAIN: &str = ",\"status\":200,\"replayed\":true";
    let call = |at, call| [(at, "sent", call, KEY), (at + 10, "received", call, ""), (at + 20, "effect", call, "")];
    let replay = |at| [(at, "sent", "r", KEY), (at + 10, "received", "r", ""), (at + 20, "replied", "r", AGAIN)];
    let after = |events: &[_], what: &str| holds(&said(&lines(events), &[]), &[what]);
    after(&[call(0, "a"), call(60_000, "b")].concat(), "contract.keys = ignored (seen");
    after(&[call(0, "a"), call(900_000, "b")].concat(), "contract.keys = ignored (guessed");
    after(
        &[call(0, "a"), call(90_000_000, "b")].concat(),
        "contract.retention = 24 h (guessed: a key took effect again",
    );
    after(&[call(0, "a"), replay(60_000), call(180_000, "b")].concat(), "contract.retention = 2 min (guessed");
    after(&[call(0, "a"), call(5, "b")].concat(), "contract.inProgress = both-run (guessed");
    after(&[call(0, "a"), call(5, "b"), call(60_000, "c")].concat(), "contract.keys = ignored (seen");
    // Who does it twice for one request may know keys.
    after(&[&call(0, "a")[..], &[(30, "effect", "a", "")]].concat(), "contract = keyed (not seen");
    // When the first arrived was not written down.
    let slow = [(0, "sent", "a", KEY), (900, "timed-out", "a", ""), (1_800, "effect", "a", "")];
    let overtakes = [(1_000, "sent", "b", KEY), (1_300, "effect", "b", ""), (1_400, "answered", "b", OK)];
    let text = said(&lines(&[slow, overtakes].concat()), &[]);
    holds(&text, &["contract.inProgress = both-run (guessed", "it comes to the same: 2 effects in 2 attempts."]);
}

#[test]
fn a_report_without_a_name_is_that_of_the_one_task_at_work() {
    let task = |of: &str| format!(",\"task\":\"{of}\"");
    let [seven, eight] = ["order-7", "order-8"].map(task);
    let (report, begins) = (",\"report\":\"failed\"", |at, call, task| (at, "sent", call, task));
    let reports = |at| (at, "reported", "", report);
    let after = [begins(0, "a", &*seven), reports(50), begins(60, "b", &*eight), reports(90)];
    let text = said(&lines(&after), &["--trace", "order-7"]);
    holds(&text, &["The file holds 2 tasks", "The agent reported at 00:00.050: failed."]);
    let beside = [begins(0, "a", &*seven), begins(10, "b", &*eight), reports(50)];
    let text = said(&lines(&beside), &["--trace", "order-7"]);
    holds(&text, &["The file holds 2 tasks", "whose they are: 1.", "What the agent reported is not known."]);
}

#[test]
fn lines_may_stand_in_an_array_or_in_any_order_and_their_times_have_parts_of_a_millisecond() {
    let file = lost_answers(1);
    let right = said(&file, &[]);
    assert_eq!(said(&file.lines().rev().collect::<Vec<_>>().join("\n"), &[]), right);
    assert_eq!(said(&format!("[{}]", file.trim_end().replace('\n', ",")), &[]), right);
    assert_eq!(said(&file.replace(",\"call\"", ".0,\"call\""), &[]), right);
    assert_eq!(said(&file.replace(",\"call\"", ".3,\"call\""), &[]), right);
}

#[test]
fn a_line_that_was_shipped_twice_counts_once() {
    let file = lost_answers(1);
    assert_eq!(said(&file.repeat(2), &[]), said(&file, &[]));
    // Another charge has another name, even under one that we do not read.
    let effect = |id: u32| format!("{{\"event\":\"effect\",\"at\":25,\"call\":\"0\",\"id\":{id}}}\n");
    holds(&said(&(effect(1) + &effect(2) + &effect(2)), &[]), &["Ledger: 2 effects."]);
}

#[test]
fn a_success_of_which_no_effect_was_seen_is_a_repeat_only_under_a_known_key() {
    let second = |keys: [&str; 2]| {
        let [first, second] = keys.map(|key| format!(",\"key\":\"{key}\""));
        let lost = [(0, "sent", "a", &*first), (10, "effect", "a", ""), (900, "timed-out", "a", "")];
        let heard = [(1_000, "sent", "b", &*second), (1_010, "replied", "b", OK), (1_020, "answered", "b", OK)];
        said(&lines(&[lost, heard].concat()), &[])
    };
    let known = ["The service knows the key of request #2", "Ledger: 1 effect.", "contract = keyed (guessed"];
    holds(&second(["k1", "k1"]), &known);
    for keys in [["k1", "k2"], ["", ""]] {
        let text = second(keys);
        holds(&text, &["There may be more effects.", "Ledger: at least 1 effect.", "Verdict: not known."]);
        assert!(!text.contains("knows the key"), "{text}");
    }
}

/// What answers a repeat and what ignores its key may say the same.
#[test]
fn two_successes_under_one_key_are_one_effect_only_where_that_is_seen() {
    let both = |more: &str| {
        let key = format!("{OK},\"key\":\"k\"");
        let [first, again] = [(0, "a", ""), (1_000, "b", more)].map(|(at, call, more)| {
            [(at, "sent", call, key.clone()), (at + 10, "replied", call, format!("{OK}{more}"))]
        });
        let all = [first, again].concat();
        said(&lines(&all.iter().map(|(at, what, call, more)| (*at, *what, *call, &**more)).collect::<Vec<_>>()), &[])
    };
    holds(&both(""), &["There may be more effects.", "Ledger: at least 1 effect.", "Verdict: not known."]);
    holds(&both(",\"replayed\":true"), &["Ledger: 1 effect.", "Verdict: exactly-once"]);
}

#[test]
fn a_repeat_alone_says_that_there_was_an_effect_before() {
    let again =
        [(0, "sent", "a", ""), (10, "replied", "a", ",\"status\":200,\"replayed\":true"), (20, "answered", "a", OK)];
    holds(&said(&lines(&again), &[]), &["Ledger: not known.", "Verdict: not known."]);
}

#[test]
fn a_header_is_known_by_its_name_with_hyphens_or_without() {
    let all = [
        ("a1", "", "client POST /pay", [0, 1_500], ""),
        ("a2", "a1", "server POST /pay", [5, 15], "201"),
        ("a3", "a2", "client insert", [6, 7], ""),
        ("a4", "", "client POST /pay", [2_000, 2_020], "201"),
        ("a5", "a4", "server POST /pay", [2_005, 2_015], "201 true"),
    ];
    let says = |header: &str| {
        let value = r#"","value":{"stringValue":"true"}"#;
        let text =
            spans(&all).replace(&format!("idempotency.key{value}"), &format!("http.response.header.{header}{value}"));
        said(&text, &[])
    };
    for header in ["idempotent-replayed", "idempotent_replayed"] {
        holds(&says(header), &["Ledger: 1 effect.", "Verdict: exactly-once"]);
    }
    holds(&says("age"), &["Ledger: at least 1 effect."]);
}

/// A table of keys, or of requests, is written to for a repeat as well.
#[test]
fn what_a_service_writes_down_of_a_repeat_is_no_effect() {
    let told = |log: &str, more: &[&str]| {
        let calls =
            [(["a1", "a2", "a3", "a4"], 0, ""), (["b1", "b2", "b3", "b4"], 2_000, "201")].map(|(ids, at, heard)| {
                let [call, serve, first, second] = ids;
                let write = |id, at| (id, serve, "client insert", [at, at + 1], "");
                let mut all = vec![
                    (call, "", "client POST /pay", [at, at + if heard.is_empty() { 1_500 } else { 20 }], heard),
                    (serve, call, "server POST /pay", [at + 5, at + 15], "201 k"),
                    write(first, at + 6),
                ];
                all.extend(heard.is_empty().then(|| write(second, at + 8)));
                all
            });
        let mut spans: Value = serde_json::from_str(&spans(&calls.concat())).expect("JSON");
        for span in spans["resourceSpans"].as_array_mut().expect("spans") {
            let span = &mut span["scopeSpans"][0]["spans"][0];
            let statement = match span["spanId"].as_str().expect("an id") {
                "a3" | "b3" => log,
                "a4" => "INSERT INTO \"orders\" (id) VALUES (?)",
                _ => continue,
            };
            let attribute = serde_json::json!({"key": "db.statement", "value": {"stringValue": statement}});
            span["attributes"].as_array_mut().expect("attributes").push(attribute);
        }
        said(&spans.to_string(), more)
    };
    let once = ["Ledger: 1 effect.", "Verdict: exactly-once"];
    for known in ["DO NOTHING", "(k) DO UPDATE SET n = n + 1"] {
        holds(&told(&format!("INSERT INTO keys (k) VALUES (?) ON CONFLICT {known}"), &[]), &once);
    }
    let log = "INSERT INTO log VALUES (?)";
    holds(&told(log, &[]), &["--effect says which writes are the effect.", "Ledger: at least 1 effect."]);
    holds(&told(log, &["--effect", "INSERT orders"]), &once);
}

/// As requests, axios, fetch and Jaeger's Zipkin collector wrote it down: seldom in the kind of the error alone.
#[test]
fn why_no_answer_came_stands_in_the_words_of_an_error() {
    let given_up = "Attempt 1 times out.";
    let broke = "The agent learns that the connection of attempt 1 broke.";
    for (status, facts, exception, right) in [
        ("", [("error.type", "AxiosError")], ["ECONNABORTED", "timeout of 600ms exceeded"], given_up),
        ("", [("error.type", "")], ["requests.exceptions.ConnectionError", "Read timed out."], given_up),
        ("", [("error.type", "")], ["ConnectionError", "Remote end closed connection without response"], broke),
        ("", [("error.message", "ReadTimeout: Read timed out.")], ["", ""], given_up),
        // The head of an answer came, and no more.
        ("201", [("error.type", "23")], ["23", "The operation was aborted due to timeout"], given_up),
        ("201", [("error.type", "UND_ERR_SOCKET")], ["UND_ERR_SOCKET", "other side closed"], broke),
    ] {
        let fact = |(name, value): (&str, &str)| serde_json::json!({"key": name, "value": value});
        let of = |facts: &[(&str, &str)]| facts.iter().copied().map(fact).collect::<Value>();
        let call = [("http.request.method", "POST"), ("span.kind", "client"), ("otel.status_code", "ERROR")];
        let call = [&call[..], &[("http.response.status_code", status)], &facts].concat();
        let exception =
            of(&[("event", "exception"), ("exception.type", exception[0]), ("exception.message", exception[1])]);
        let span = serde_json::json!({"traceID": "a", "spanID": "b", "startTime": 1, "duration": 2_000_000,
            "tags": of(&call), "logs": [{"timestamp": 2, "fields": exception}]});
        holds(&said(&serde_json::json!({"data": [{"spans": [span]}]}).to_string(), &[]), &[right]);
    }
}

#[test]
fn a_key_that_is_written_down_with_the_answer_may_have_been_sent_without_one() {
    let calls = |first| {
        [("a1", "", "client POST /pay", [0, 1_500], first), ("a2", "", "client POST /pay", [2_000, 2_020], "201 k")]
    };
    let text = said(&spans(&calls("")), &[]);
    holds(&text, &["Attempt 1 starts with the key [not known].", "strategy.key = per-intent (not seen"]);
    // The service has keys written down, and of this call none.
    let served =
        [("a3", "a1", "server POST /pay", [5, 15], "201"), ("a4", "a2", "server POST /pay", [2_005, 2_015], "201 k")];
    holds(
        &said(&spans(&[calls(""), served].concat()), &[]),
        &["Attempt 1 starts with no key.", "strategy.key = after-first"],
    );
    holds(&said(&spans(&calls("503")), &[]), &["Attempt 1 starts with no key."]);
}

/// mitmproxy, of a client that hung up after 0.6 s.
#[test]
fn a_log_of_what_was_sent_does_not_say_when_it_was_given_up() {
    let entry = r#"{"startedDateTime":"2026-01-01T10:00:00+00:00","time":1.8,"request":{"method":"POST","url":"http://a/pay"},
        "response":{"status":0,"_error":"Client disconnected."},"timings":{"connect":0.5,"send":1.3,"receive":0,"wait":0}}"#;
    let text = said(&format!(r#"{{"log":{{"entries":[{entry}]}}}}"#), &[]);
    holds(&text, &["How 1 of the calls ended is not in the file."]);
    assert!(!text.contains("broke"), "{text}");
}

proptest! {
    #![proptest_config(times(100))]

    #[test]
    fn any_run_comes_back_from_its_own_spans_with_its_ledger_or_as_not_known(
        scenario in sensible().prop_filter("has several tasks", |scenario| scenario.tasks().len() == 1),
    ) {
        let trace = run(&scenario);
        // Whoever crashed before may have sent nothing.
        let Some(back) = seen(&otlp::trace(&trace), [false; 3]).filter(Trace::knows_ledger) else { return Ok(()) };
        let made = |trace: &Trace| {
            let made: Vec<u64> = trace.ledger().iter().filter(|charge| charge.request.is_some()).map(|charge| charge.at.as_ms()).collect();
            made.iter().map(|at| at - made[0]).collect::<Vec<_>>()
        };
        prop_assert_eq!(made(&back), made(&trace));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1_000))]

    /// Whatever the lines say, in whatever order, and by whatever clocks.
    #[test]
    fn an_import_can_be_kept_and_exported(
        events in prop::collection::vec(
            (
                0..3_000_u32,
                select(vec!["sent", "sent", "received", "effect", "replied", "answered", "timed-out", "broke", "reported"]),
                select(vec!["a", "b", "c"]),
                select(vec![200_u16, 201, 307, 409, 429, 500, 503, 504]),
                select(vec!["", "k1", "k2", "[REDACTED]"]),
            ),
            1..16,
        ),
        resent in any::<[bool; 3]>(),
    ) {
        let more = |(status, key)| format!(",\"report\":\"completed\",\"status\":{status},\"key\":\"{key}\"");
        let more: Vec<String> = events.iter().map(|(.., status, key)| more((status, key))).collect();
        let events: Vec<_> = events.iter().zip(&more).map(|((at, event, call, ..), more)| (*at, *event, *call, &**more)).collect();
        // There may be no call in them.
        let Some(trace) = seen(&lines(&events), resent) else { return Ok(()) };
        let record = to_text(&trace);
        prop_assert!(from_text(&record).is_ok(), "{}\n{record}", from_text(&record).expect_err("it is wrong"));
        prop_assert!(retryscope::export::spans::spans(&trace).iter().all(|span| span.from <= span.to), "{record}");
    }
}

#[test]
fn one_side_at_most_is_said_to_be_the_only_one() {
    let [client, service] = ["client", "service"].map(|side| format!("Only the {side}'s side is in the file."));
    let only = |events: &[(u32, &str, &str, &str)]| {
        let text = said(&lines(events), &[]);
        [&client, &service].map(|note| text.contains(note))
    };
    assert_eq!(only(&[(0, "timed-out", "a", "")]), [true, false]);
    assert_eq!(only(&[(0, "received", "a", "")]), [false, true]);
    assert_eq!(only(&[(0, "received", "a", ""), (20, "answered", "a", "")]), [false, false]);
}

#[test]
fn two_tasks_in_one_trace_stay_two() {
    let scenario = r#"{"strategy":"naive-retry","fault":[{"call":1,"response":"lose"},{"call":2,"response":"lose"}],
        "others":[{"startsAt":"1s","task":{"id":"task-43","tool":"create_charge","args":{"customer":"b","amountCents":1}}}]}"#;
    let file = std::env::temp_dir().join(format!("retryscope-two-tasks-{}.json", std::process::id()));
    fs::write(&file, scenario).expect("a file");
    let export = |of: &[&str]| {
        String::from_utf8(retryscope(&[&["export", "--format", "otlp"], of].concat(), "").stdout).expect("JSON")
    };
    let spans = export(&["--scenario", &file.to_string_lossy()]);
    fs::remove_file(&file).expect("to tidy up");
    let right = ["Ledger: 2 effects.", "The agent reported at 00:35: completed."];
    holds(&said(&spans, &[]), &[&["The file holds 2 tasks"], &right[..]].concat());
    holds(&said(&spans, &["--match", "retryscope.task=task-43"]), &right);
    // The second payment was never sent.
    let swallowed = "Tasks for which the file holds no call: 1; reported as completed all the same: 1.";
    holds(&said(&export(&["--case", "19"]), &[]), &[swallowed]);
}

/// An agent pays two invoices in one trace, each of them twice, since the first answer was lost.
#[test]
fn each_of_several_tasks_in_a_trace_has_its_own_calls() {
    const IDS: [[&str; 3]; 4] = [["a1", "a2", "a3"], ["a4", "a5", "a6"], ["a7", "a8", "a9"], ["ab", "ac", "ad"]];
    for second in [300, 5_000] {
        for (keys, effects, attempts) in [
            (["", "", "", ""], "Ledger: 2 effects.", "2 effects in 2 attempts"),
            (["j1", "j2", "k1", "k2"], "Ledger: 2 effects.", "2 effects in 2 attempts"),
            (["j", "j", "k", "k"], "Ledger: 1 effect.", "1 effect in 2 attempts"),
        ] {
            let mut all = Vec::new();
            let [heard, lost] = [keys.map(|key| format!("201 {key}")), keys.map(str::to_owned)];
            for (n, [call, serve, write]) in IDS.into_iter().enumerate() {
                let at = [0, 2_000, second, second + 2_000][n];
                let (took, said) = if n % 2 == 0 { (1_100, &*lost[n]) } else { (20, &*heard[n]) };
                all.push((call, "", "client POST /pay", [at, at + took], said));
                all.push((serve, call, "server POST /pay", [at + 5, at + 15], &*heard[n]));
                all.extend((n % 2 == 0 || keys[0] != keys[1] || keys[0].is_empty()).then_some((
                    write,
                    serve,
                    "client insert",
                    [at + 8, at + 9],
                    "",
                )));
            }
            let text = said(&spans(&all), &[]);
            let which =
                if keys[0] == "j" { "the one with the most calls" } else { "one of 2 with more than one effect" };
            holds(
                &text,
                &[
                    &format!("The file holds 2 tasks; this is {which}."),
                    effects,
                    &format!("it comes to the same: {attempts}"),
                ],
            );
            // What was done for the other is no effect of this. Headers are lists.
            if keys[2] == "k" {
                let key = r#"{"stringValue":"k"}"#;
                let listed = spans(&all).replace(key, &format!(r#"{{"arrayValue":{{"values":[{key}]}}}}"#));
                let text = said(&listed, &["--match", "idempotency.key=k"]);
                holds(&text, &["Attempt 2 starts with the key k.", effects]);
            }
        }
    }
}

/// A job that is handed out again does all of it again, though it had succeeded.
#[test]
fn what_a_job_did_twice_is_one_task() {
    let run = |[job, call, serve, write]: [&'static str; 4], at: u64| {
        [
            (job, "a1", "consumer charges", [at, at + 50], ""),
            (call, job, "client POST /pay", [at + 10, at + 40], "201"),
            (serve, call, "server POST /pay", [at + 15, at + 30], "201"),
            (write, serve, "client insert", [at + 20, at + 21], ""),
        ]
    };
    let all = [run(["a2", "a3", "a4", "a5"], 100), run(["a6", "a7", "a8", "a9"], 6_100)].concat();
    let all = [&[("a1", "", "producer charges", [0, 1], "")], &all[..]].concat();
    holds(&said(&spans(&all), &[]), &["Ledger: 2 effects."]);
    // Without its producer, in traces of their own, the message's name tells.
    let apart = spans(&all[1..]).replace(r#""parentSpanId":"a1""#, r#""parentSpanId":"""#);
    let named = |names: [&str; 2]| {
        let name = |name: &str| format!(r#"{{"key":"messaging.message.id","value":{{"stringValue":"{name}"}}}}"#);
        let none = r#""attributes":[]"#;
        let text =
            names.iter().fold(apart.clone(), |text, id| text.replacen(none, &none.replace(']', &(name(id) + "]")), 1));
        said(&text, &[])
    };
    holds(&named(["m1", "m1"]), &["Ledger: 2 effects."]);
    holds(&named(["m1", "m2"]), &["Ledger: 1 effect."]);
}

/// What went wrong is what one looks for.
#[test]
fn a_task_that_took_effect_twice_comes_before_one_with_more_calls() {
    let two = r#"{"strategy":"pinned-intent-key","fault":[{"call":1,"request":"lose"},{"call":2,"request":"lose"},
        {"call":4,"request":{"copies":2,"apart":"1s"}}],"others":[{"startsAt":"5m","strategy":"naive-retry",
        "task":{"id":"order-8","tool":"pay","args":{"customer":"b","amountCents":1}}}]}"#;
    let run = run(&retryscope::model::Scenario::from_json(two).expect("a scenario"));
    let text = said(&to_text(&run), &[]);
    holds(&text, &["this is agent 2, with 1 of the calls.", "comes to the same: 2 charges in 1 attempt"]);
    let [seven, eight] = ["order-7", "order-8"].map(|of| format!(",\"task\":\"{of}\""));
    let sent = [(0, "sent", "a", &*seven), (50, "sent", "b", &seven), (90, "sent", "c", &eight)];
    let effects = [(60, "effect", "b", ""), (95, "effect", "c", ""), (99, "effect", "c", "")];
    let text = said(&lines(&[sent, effects].concat()), &[]);
    holds(&text, &["The file holds 2 tasks; this is order-8.", "Ledger: 2 effects."]);
}

/// Two orders, each of which went well, are two tasks in lines as they are in spans.
#[test]
fn lines_that_name_no_task_begin_another_after_a_success() {
    const ARGS: &str = ",\"args\":{\"customer\":\"acme\"}";
    let orders = |first: (u32, &str), both: &str, keys: [&str; 2]| {
        let [first_key, key] = keys.map(|key| format!("{both},\"key\":\"{key}\""));
        let ends = (first.0, first.1, "a", "");
        let first = [(0, "sent", "a", &*first_key), (25, "effect", "a", ""), ends];
        let second = [(60_000, "sent", "b", &*key), (60_025, "effect", "b", ""), (60_050, "answered", "b", OK)];
        said(&lines(&[first, second].concat()), &[])
    };
    for (both, keys) in [("", ["k1", "k2"]), (ARGS, ["k1", "k2"]), ("", ["", ""])] {
        let two = ["the calls are for 2 tasks", "Ledger: 1 ", "Verdict: exactly-once"];
        holds(&orders((50, "answered"), both, keys), &two);
        holds(&orders((5_000, "timed-out"), both, keys), &["Ledger: 2 ", "Verdict: duplicate"]);
    }
}

/// The lab puts all calls of a client under one task, and lines may name none.
#[test]
fn calls_that_ask_for_something_else_are_of_another_task() {
    let pay = |at: u32, call, customer: &str, took: u32| {
        let args = format!(",\"args\":{{\"customer\":\"{customer}\"}}");
        let end = if took > 100 { "timed-out" } else { "answered" };
        lines(&[(at, "sent", call, &args), (at + 10, "effect", call, ""), (at + took, end, call, "")])
    };
    let text = said(&(pay(0, "a", "acme", 1_000) + &pay(1_500, "b", "acme", 20) + &pay(1_600, "c", "bolt", 20)), &[]);
    let same = ["Ledger: 2 effects.", "comes to the same: 2 effects in 2 attempts."];
    holds(&text, &[&["the calls are for 2 tasks"], &same[..]].concat());
    // The first is given up, and what comes then asks for something else.
    let given_up = pay(0, "a", "acme", 1_000) + &pay(1_500, "b", "acme", 1_000) + &pay(3_000, "c", "bolt", 20);
    holds(&said(&given_up, &[]), &[&["the calls are for 2 tasks"], &same[..]].concat());
    // Who asks for more or less each time has one task.
    let drifts = pay(0, "a", "acme", 1_000) + &pay(1_500, "b", "acme inc", 20);
    holds(&said(&drifts, &[]), &same);
    let two = r#"{"strategy":"naive-retry","fault":[{"call":1,"response":"lose"}],
        "others":[{"startsAt":"1s","task":{"id":"task-43","tool":"pay","args":{"customer":"b","amountCents":1}}}]}"#;
    let record = to_text(&run(&retryscope::model::Scenario::from_json(two).expect("a scenario")));
    let text = said(&record, &[]);
    holds(
        &text,
        &["this is agent 1, with 2 of the calls.", "comes to the same: 2 charges in 2 attempts, quiet duplicate."],
    );
}

#[test]
fn a_report_that_is_not_in_the_file_is_not_known() {
    let file = lost_answers(2);
    holds(
        &said(&file, &[]),
        &["What the agent reported is not known.", "Outcome: duplicate; the report is not known."],
    );
    let json: Value = serde_json::from_str(&said(&file, &["--format", "json"])).expect("JSON");
    assert_eq!((&json["charges"], &json["verdict"]), (&2.into(), &"duplicate".into()));
    for unknown in [&json["outcome"], &json["quiet"], &json["agents"][0]["honest"], &json["agents"][0]["outcome"]] {
        assert_eq!(unknown, &Value::Null, "{json}");
    }
    let browser: Value = serde_json::from_str(&told("browser.har", &["--format", "json"])).expect("JSON");
    for unknown in ["charges", "verdict", "outcome", "ledger"] {
        assert_eq!(browser[unknown], Value::Null, "{unknown}");
    }
}

/// Firefox says no more of a request that was given up than that it has no status.
#[test]
fn a_call_that_broke_off_late_was_given_up() {
    let entry = |at: &str, time: u32, status: u16| {
        format!(
            r#"{{"startedDateTime":"2026-01-01T10:00:{at}+01:00","time":{time},"request":{{"method":"POST","url":"https://shop.example/orders"}},"response":{{"status":{status}}}}}"#
        )
    };
    let log = format!(r#"{{"log":{{"entries":[{},{}]}}}}"#, entry("01", 10_003, 0), entry("12", 310, 201));
    let said = String::from_utf8(retryscope(&["import", "-"], log).stdout).expect("text");
    assert!(said.contains("strategy.timeout = 10 s (seen"), "{said}");
    assert!(said.contains("attempt 2 succeeded.") && !said.contains("ch_1"), "nobody saw an effect: {said}");
}

#[test]
fn a_long_file_takes_little_memory() {
    // Some 6 MB of spans, of which two matter.
    let noise = r#"{"traceId":"00","spanId":"@","name":"GET /health","kind":2,"startTimeUnixNano":"1","endTimeUnixNano":"2","attributes":[]}"#;
    let real = fs::read_to_string(file("otlp.json")).expect("a file");
    let many = (0..50_000).map(|n| noise.replace('@', &format!("{n:016x}"))).collect::<Vec<_>>().join(",");
    let long = format!(r#"{{"resourceSpans":[{{"scopeSpans":[{{"spans":[{many}]}}]}}]}}{real}"#);
    assert!(long.len() > 6_000_000);
    let output = retryscope(&["import", "-", "--match", "POST /charges"], &long);
    let said = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(said.contains("Verdict: duplicate"), "{said}{}", String::from_utf8_lossy(&output.stderr));
}

/// A run of a real client has no strategy but the one that explains it.
#[test]
fn a_record_of_what_was_seen_is_told_with_the_strategy_that_explains_it() {
    use retryscope::model::{Fault, Scenario, Strategy};
    let preset = |name| Strategy::preset(name).expect("a strategy");
    let scenario = Scenario::new(preset("new-key-per-attempt"), Fault::preset("lost-ack").expect("a fault"));
    let mut trace = retryscope::sim::simulate(&scenario).expect("a run");
    trace.set_strategy(preset("naive-retry"));
    trace.observe(retryscope::trace::Observed::whole(Text::new("a client")));
    let out = retryscope(&["import", "-", "--format", "json"], to_text(&trace));
    let told: Value = serde_json::from_slice(&out.stdout).expect("JSON");
    assert_eq!(told["scenario"]["strategy"]["key"], "per-attempt");
}

#[test]
fn what_is_done_twice_beneath_one_request_is_two_effects() {
    let made = |twice: [&str; 2], times: [u64; 2]| {
        let [first, second] = times.map(|at| [at, at + 5]);
        let call = [("a1", "", "client POST /pay", [0, 20], "202"), ("a2", "a1", "server POST /pay", [5, 15], "202")];
        let work = [("a3", "a2", twice[0], [10, 300], ""), ("a4", "a2", twice[1], [10, 900], "")];
        let writes = [("a5", "a3", "client insert", first, ""), ("a6", "a4", "client insert", second, "")];
        spans(&[&call[..], &work, &writes].concat())
    };
    let failed = r#""spanId":"a3","status":{"code":2}"#;
    let once_at_least = made(["consumer process charges"; 2], [200, 800]).replace(r#""spanId":"a3""#, failed);
    holds(&said(&once_at_least, &["--match", "POST /pay"]), &["Ledger: at least 1 effect.", "Verdict: not known."]);
    let made = |twice, times| said(&made(twice, times), &["--match", "POST /pay"]);
    // A message that was delivered twice, and a gateway that sent again.
    for again in ["consumer process charges", "server POST /charges"] {
        holds(&made([again; 2], [200, 800]), &["Ledger: 2 effects.", "Verdict: duplicate"]);
    }
    let several = ["Writes beside another in the same request: 1.", "Ledger: 1 effect."];
    holds(&made(["consumer process charges", "consumer process parcels"], [200, 800]), &several);
    holds(&made(["internal charge"; 2], [12, 13]), &several);
}

/// Who is killed at work never writes the span of the request down, though what it had the database do was sent before.
#[test]
fn what_a_service_wrote_before_it_was_killed_belongs_to_the_call_that_waited() {
    let told = |end: &str| {
        let calls = [
            ("a1", "", "client POST /pay", [0, 3_000], "k"),
            ("a4", "", "client POST /pay", [4_000, 4_100], "201 k"),
            ("a5", "a4", "server POST /pay", [4_005, 4_090], "201 k"),
            ("a6", "a5", "client insert", [4_010, 4_011], ""),
        ];
        let end = format!("client {end}");
        let killed = [("a7", "a2", "client begin", [10, 11], ""), ("a8", "a2", "client insert", [12, 13], "")];
        said(&spans(&[&calls[..], &killed, &[("a9", "a2", &end, [14, 15], "")]].concat()), &[])
    };
    let whose = "Requests of which the file has only what was written for them: 1.";
    holds(&told("commit"), &[whose, "Ledger: 2 effects.", "Verdict: duplicate"]);
    holds(&told("select"), &[whose, "Ledger: at least 1 effect.", "Verdict: not known."]);
}

/// The order is rolled back and placed again; the payment that it led to is not, and is made twice.
#[test]
fn what_two_attempts_at_one_task_led_to_is_one_task() {
    let order = |ids: [&'static str; 5], at: u64, status: &'static str| {
        let [call, serve, pay, charge, write] = ids;
        [
            (call, "", "client POST /orders", [at, at + 100], status),
            (serve, call, "server POST /orders", [at + 5, at + 95], status),
            (pay, serve, "client POST /charges", [at + 20, at + 60], "201"),
            (charge, pay, "server POST /charges", [at + 25, at + 55], "201"),
            (write, charge, "client insert", [at + 30, at + 31], ""),
        ]
    };
    let [failed, again] =
        [order(["a1", "a2", "a3", "a4", "a5"], 0, "500"), order(["b1", "b2", "b3", "b4", "b5"], 2_000, "201")];
    let text = said(&spans(&[failed, again].concat()).replace("\"traceId\":\"b\"", "\"traceId\":\"a\""), &[]);
    holds(&text, &["Calls led to further calls.", "Ledger: 2 effects.", "Verdict: duplicate"]);
    assert!(!text.contains("Nothing tells the calls apart"), "{text}");
    // The first attempt paid two, of which one may be left for the second.
    let other =
        [("a6", "a2", "client POST /charges", [70, 80], "500"), ("a7", "a6", "server POST /charges", [72, 78], "500")];
    let text =
        said(&spans(&[&failed[..], &other, &again].concat()).replace("\"traceId\":\"b\"", "\"traceId\":\"a\""), &[]);
    holds(&text, &["Ledger: at least 1 effect.", "Verdict: not known."]);
}

/// A gateway writes nothing itself.
#[test]
fn what_a_request_led_to_is_its_effect_where_it_has_none_of_its_own() {
    let all = [
        ("a1", "", "client POST /orders", [0, 100], "201"),
        ("a2", "a1", "server POST /orders", [5, 95], "201"),
        ("a3", "a2", "client POST /shop/orders", [10, 90], "201"),
        ("a4", "a3", "server POST /shop/orders", [15, 85], "201"),
        ("a5", "a4", "client insert", [20, 21], ""),
    ];
    // Beside it, the shop has an email sent.
    let mail = [
        ("a6", "a2", "client POST /mails", [91, 94], "201"),
        ("a7", "a6", "server POST /mails", [92, 93], "201"),
        ("a8", "a7", "client insert", [92, 93], ""),
    ];
    for spans in [spans(&all), spans(&[&all[..], &mail].concat())] {
        // Services that differ.
        let text = said(&spans.replacen("\"stringValue\":\"shop\"", "\"stringValue\":\"gateway\"", 1), &[]);
        holds(&text, &["tool POST /orders)", "Ledger: 1 effect.", "Verdict: exactly-once"]);
    }
}

/// A customer's second order, in spans that name the customer.
#[test]
fn a_new_key_after_a_success_is_another_task_though_it_asks_for_the_same() {
    let told = |keys: [&str; 2], took: u64, heard: &str| {
        let [first, second] = keys.map(|key| format!("201 {key}"));
        let lost = format!("{heard} {}", keys[0]);
        let all = [
            ("a1", "", "client POST /pay", [0, took], &*lost),
            ("a2", "a1", "server POST /pay", [5, 15], &first),
            ("a3", "a2", "client insert", [8, 9], ""),
            ("b1", "", "client POST /pay", [60_000, 60_020], &second),
            ("b2", "b1", "server POST /pay", [60_005, 60_015], &second),
            ("b3", "b2", "client insert", [60_008, 60_009], ""),
        ];
        let customer = r#"{"key":"customer","value":{"stringValue":"acme"}}"#;
        said(&spans(&all).replace("\"attributes\":[{", &format!("\"attributes\":[{customer},{{")), &[])
    };
    holds(&told(["k1", "k2"], 20, "201"), &["The file holds 2 tasks", "Ledger: 1 ", "Verdict: exactly-once"]);
    holds(&told(["k1", "k2"], 1_500, ""), &["Ledger: 2 ", "Verdict: duplicate"]);
}

/// What a transaction did is gone with it, and of a write under a request that failed nobody knows.
#[test]
fn a_write_that_was_rolled_back_is_no_effect() {
    // What is done to a transaction, and written in it, for a first request that fails; the second writes once.
    let told = |status, steps: &[&str], more: &[&str]| {
        let whats: Vec<String> = steps.iter().map(|step| format!("client {step}")).collect();
        let ids: Vec<String> = (0..steps.len()).map(|n| format!("a{n}x")).collect();
        let step = |n: usize| (&*ids[n], "a2", &*whats[n], [10 + 2 * n as u64, 11 + 2 * n as u64], "");
        let mut all: Vec<_> = (0..steps.len()).map(step).collect();
        all.extend([
            ("a1", "", "client POST /pay", [0, 100], status),
            ("a2", "a1", "server POST /pay", [5, 90], status),
            ("a3", "", "client POST /pay", [2_000, 2_100], "201 k"),
            ("a4", "a3", "server POST /pay", [2_005, 2_090], "201 k"),
            ("a5", "a4", "client insert", [2_010, 2_011], ""),
        ]);
        said(&spans(&all), more)
    };
    let once = ["Ledger: 1 effect.", "Verdict: exactly-once"];
    let open = ["Ledger: at least 1 effect.", "not known."];
    // Who fails may store no key.
    let twice = ["Ledger: 2 effects.", "contract.keys = ignored (guessed: one key took effect more than once"];
    for (steps, right) in [
        (&["begin", "insert", "rollback"][..], &once),
        (&["BEGIN", "insert", "sql.tx.rollback"], &once),
        (&["savepoint s", "insert", "rollback to savepoint s", "commit"], &once),
        (&["begin", "insert", "savepoint s", "rollback to savepoint s", "rollback"], &once),
        (&["begin", "insert", "savepoint s", "rollback to savepoint s", "commit"], &twice),
        (&["begin", "insert", "commit", "begin", "rollback"], &twice),
        (&["insert", "begin", "rollback"], &twice),
        (&["insert"], &open),
        (&["begin", "insert"], &open),
    ] {
        for more in [&[][..], &["--effect", "insert"]] {
            holds(&told("500 k", steps, more), right);
        }
    }
    // Who tries the transaction again does it once.
    let again = ["begin", "insert", "rollback", "begin", "insert", "commit"];
    holds(&told("500 k", &again, &["--effect", "insert"]), &twice);
    holds(&told("409 k", &["insert"], &[]), &open);
}

#[test]
fn a_client_that_was_killed_while_it_waited_made_a_call_of_its_own() {
    for key in ["201 order-7", "201"] {
        let killed =
            [("a2", "a1", "server POST /pay", [0, 3_000], key), ("a3", "a2", "client insert", [2_990, 2_995], "")];
        let next = [
            ("b1", "", "client POST /pay", [2_100, 2_120], key),
            ("b2", "b1", "server POST /pay", [2_105, 2_115], key),
        ];
        let text =
            said(&spans(&[&killed[..], &next, &[("b3", "b2", "client insert", [2_110, 2_112], "")]].concat()), &[]);
        holds(
            &text,
            &["No call in the file belongs to 1 request at the service.", "Attempt 2 starts", "Ledger: 2 effects."],
        );
        assert!(!text.contains("clock") && !text.contains("copy"), "{text}");
        holds(&text, &["fault = call 1: the answer is lost (guessed"]);
    }
    // What stood between the two was not exported.
    let behind = [("a3", "a2", "server POST /pay", [5, 15], "201 k"), ("a1", "", "client POST /pay", [0, 20], "201 k")];
    let text = said(&spans(&behind), &[]);
    assert!(text.contains("attempt 1 succeeded") && !text.contains("Attempt 2"), "{text}");
}

#[test]
fn calls_that_nothing_tells_apart_are_one_task_until_one_succeeds() {
    let order = |[call, serve, write]: [&'static str; 3], at: u64, took: u64, status: &'static str| {
        [
            (call, "", "client POST /pay", [at, at + took], status),
            (serve, call, "server POST /pay", [at + 5, at + 15], "201"),
            (write, serve, "client insert", [at + 8, at + 9], ""),
        ]
    };
    let [second, third] =
        [(["b1", "b2", "b3"], 2_000), (["c1", "c2", "c3"], 4_000)].map(|(ids, at)| order(ids, at, 20, "201"));
    let orders = |took, status| [order(["a1", "a2", "a3"], 0, took, status), second, third].concat();
    let mut healthy = orders(20, "201");
    let three = ["The file holds 3 tasks", "Ledger: 1 effect.", "Verdict: exactly-once"];
    holds(&said(&spans(&healthy), &[]), &three);
    healthy.retain(|(_, _, what, ..)| *what != "client POST /pay");
    holds(&said(&spans(&healthy), &[]), &three);
    let retried = ["The file holds 2 tasks", "Ledger: 2 effects.", "Attempt 1 times out."];
    holds(&said(&spans(&orders(1_500, "")), &[]), &retried);
    // A new key may be that of another order, or of another attempt.
    let mut keyed = order(["a1", "a2", "a3"], 0, 1_500, "k1").to_vec();
    keyed.extend(order(["b1", "b2", "b3"], 2_000, 20, "201 k2"));
    let other = ["The file holds 2 tasks", "Mind: Only their keys tell the calls apart.", "Ledger: 1 effect."];
    holds(&said(&spans(&keyed), &[]), &other);
    holds(&said(&spans(&keyed), &["--key-attribute", "none"]), &["Ledger: 2 effects.", "Verdict: duplicate"]);
}

#[test]
fn a_request_that_came_after_it_was_given_up_does_not_say_how_long_messages_take() {
    let late =
        [(0, "sent", "a", ""), (500, "timed-out", "a", ""), (1_800, "received", "a", ""), (1_805, "effect", "a", "")];
    holds(&said(&lines(&late), &[]), &["fault = call 1: the request takes 1.8 s to arrive (seen"]);
}

#[test]
fn a_race_is_proposed_so_that_it_charges_twice_or_else_fails_the_check() {
    let call =
        |at, call, key, done| [(at, "sent", call, key), (at + 10, "received", call, ""), (done, "effect", call, "")];
    let slow = [&call(0, "a", ",\"key\":\"k\"", 2_000)[..], &[(1_000, "timed-out", "a", "")]].concat();
    let beside = [&call(1_500, "b", ",\"key\":\"k\"", 1_518)[..], &[(1_530, "answered", "b", OK)]].concat();
    // Whoever stores a key with its effect takes both as well: that is no proof that keys are ignored.
    let both_run =
        "contract.inProgress = both-run (guessed: a key came again while the first request with it was in work";
    let late =
        "fault = call 1: the request takes 1.514 s to arrive (guessed: the service was at work when the client gave up";
    let same = "Simulated, it comes to the same: 2 effects in 2 attempts.";
    let text = said(&lines(&[slow, beside].concat()), &[]);
    holds(&text, &[both_run, late, same]);
    assert!(!text.contains("contract.keys"), "{text}");
    // The service does it twice for one request: no policy of a client does that.
    let twice = [(0, "received", "a", ""), (20, "effect", "a", ""), (25, "effect", "a", ""), (30, "answered", "a", OK)];
    let file = std::env::temp_dir().join(format!("retryscope-race-{}.json", std::process::id()));
    let text = said(&lines(&twice), &["--scenario-out", &file.to_string_lossy()]);
    holds(&text, &["The scenario expects 2 effects, as seen: retryscope check fails until it comes to that."]);
    let checked = retryscope(&["check", &file.to_string_lossy()], "");
    fs::remove_file(&file).expect("to tidy up");
    assert_eq!(checked.status.code(), Some(1));
    holds(&String::from_utf8_lossy(&checked.stdout), &["charges=1, expected charges=2"]);
}

/// As Celery does with `task_acks_late`, `BullMQ` and SQS: the first run succeeded, or is still at work.
#[test]
fn a_job_that_a_queue_hands_out_again_is_proposed_as_a_request_that_comes_again() {
    const AGAIN: &str = ",\"status\":200,\"replayed\":true";
    let told = |apart: u32, lasts: u32, keys: [&str; 2], again: &str| {
        let [first, second] = keys.map(|key| format!(",\"task\":\"a\",\"key\":\"{key}\""));
        let run = |at, name, key, done| {
            let effect = if done == OK { "effect" } else { "received" };
            [
                (at, "sent", name, key),
                (at + 10, effect, name, ""),
                (at + lasts, "replied", name, done),
                (at + lasts + 9, "answered", name, OK),
            ]
        };
        said(&lines(&[run(0, "a", &*first, OK), run(apart, "b", &*second, again)].concat()), &[])
    };
    let why = "(guessed: a call followed one that had not failed, as where a queue hands a job out again)";
    // Celery waits an hour, SQS for up to twelve.
    for apart in [1, 6_100, 3_600_000, 43_200_000] {
        for lasts in [20, 21_000] {
            for (keys, again, effects) in [
                (["", ""], OK, "2 effects"),
                (["k", "k"], OK, "2 effects"),
                (["k", "l"], OK, "2 effects"),
                (["k", "k"], AGAIN, "1 effect"),
            ] {
                let same = format!("Simulated, it comes to the same: {effects} in 1 attempt.");
                holds(&told(apart, lasts, keys, again), &["fault = call 1: ", why, &same]);
            }
        }
    }
}

/// The example of `docs/import.md`, and a browser's log: what they do not tell of is no difference.
#[test]
fn a_file_goes_as_the_simulation_that_explains_it_as_far_as_it_tells() {
    use retryscope::trace::divergence;
    for name in ["lines.jsonl", "otlp.json", "chromium.har", "node-sdk.jsonl"] {
        let kept = import::read(&*fs::read(file(name)).expect("a file"), &import::Asked::default(), &|_| ());
        let task = import::gather(&kept.expect("a form that is known")).expect("a task");
        let scenario = import::propose(&task, None).scenario;
        let again = run(&scenario);
        let real = import::trace(&task, scenario, Text::new("a file"));
        assert_eq!(divergence(&real, &again), None, "{name}");
    }
}

#[test]
fn an_answer_that_comes_after_the_client_gave_up_is_late_and_not_lost() {
    let late = [
        (0, "sent", "a", ""),
        (20, "effect", "a", ""),
        (25, "replied", "a", OK),
        (1_000, "timed-out", "a", ""),
        (5_000, "answered", "a", ""),
    ];
    let again = [(2_000, "sent", "b", ""), (2_020, "effect", "b", ""), (2_040, "answered", "b", OK)];
    let text = said(&lines(&[&late[..], &again].concat()), &[]);
    holds(
        &text,
        &[
            "Attempt 1 times out.",
            "nobody is waiting for it any more",
            "Simulated, it comes to the same: 2 effects in 2 attempts.",
        ],
    );
    holds(&text, &["fault = call 1: the answer takes 5 s"]);
}

/// OpenTelemetry has one span for a request of Python, with all that the library does for it.
#[test]
fn what_the_http_library_sends_again_is_no_copy_and_no_redirect_a_fault() {
    let told = |first: [&str; 2], times: [u64; 2], more: &[_]| {
        let call = [("a1", "", "client POST /pay", [0, 1_100], "201"), ("a2", "a1", first[0], times, first[1])];
        let next = [
            ("a3", "a1", "server POST /pay", [1_010, 1_050], "201"),
            ("a4", "a3", "client insert", [1_020, 1_021], ""),
        ];
        let text = said(&spans(&[&call[..], &next, more].concat()), &[]);
        assert!(!text.contains("copy") && !text.contains("arrives twice"), "{text}");
        text
    };
    let again = "Requests that came to the service again for the same call: 1.";
    let text = told(["server POST /pay", "201"], [5, 2_040], &[("a5", "a2", "client insert", [2_010, 2_011], "")]);
    holds(
        &text,
        &[again, "strategy.transport = retries: 1, timeout: 1 s", "comes to the same: 2 effects in 1 attempt."],
    );
    let text = told(["server POST /pay", "503"], [5, 15], &[]);
    holds(&text, &[again, "call 1: the service is unavailable", "comes to the same: 1 effect in 1 attempt."]);
    let text = told(["server POST /old", "307"], [5, 15], &[]);
    holds(&text, &["Redirects that were followed: 1.", "Ledger: 1 effect.", "attempt 1 succeeded"]);
}

/// Who takes a message out of a queue begins a trace of its own, as a rule, and is linked to who put it there.
#[test]
fn what_is_joined_by_a_link_alone_belongs_to_the_request() {
    let all = [
        ("a1", "", "client POST /pay", [0, 30], "202"),
        ("a2", "a1", "server POST /pay", [5, 25], "202"),
        ("a3", "a2", "producer jobs", [10, 12], ""),
        ("b1", "", "consumer jobs", [500, 900], ""),
        ("b2", "b1", "client insert", [600, 601], ""),
        ("c1", "", "consumer jobs", [1_500, 1_900], ""),
        ("c2", "c1", "client insert", [1_600, 1_601], ""),
    ];
    let link = r#""links":[{"traceId":"a","spanId":"a3"}],"#;
    let linked = ["b1", "c1"].iter().fold(spans(&all), |text, id| {
        let own = format!("\"spanId\":\"{id}\"");
        text.replacen(&own, &format!("{link}{own}"), 1)
    });
    let text = said(&linked, &[]);
    holds(&text, &["ch_1 at 00:00.601", "ch_2 at 00:01.601", "Ledger: 2 effects."]);
    assert!(!text.contains("belong to no request"), "{text}");
}

#[test]
fn a_call_that_led_to_others_is_one_task_with_them() {
    let outer =
        [("a1", "", "client POST /pay", [0, 1_600], "201"), ("a2", "a1", "server POST /pay", [5, 1_590], "201")];
    let first = [
        ("a3", "a2", "client POST /charges", [10, 1_020], ""),
        ("a4", "a3", "server POST /charges", [15, 1_400], "201"),
    ];
    let again = [
        ("a6", "a2", "client POST /charges", [1_500, 1_580], "201"),
        ("a7", "a6", "server POST /charges", [1_505, 1_550], "201"),
    ];
    let made = [("a5", "a4", "client insert", [1_390, 1_391], ""), ("a8", "a7", "client insert", [1_510, 1_511], "")];
    let text = said(&spans(&[outer, first, again, made].concat()), &[]);
    holds(&text, &["Calls led to further calls. Shown are those of agent to shop;", "Ledger: 2 effects."]);
    assert!(!text.contains("tasks"), "{text}");
}

/// What it found is not in spans, but what it did then is.
#[test]
fn who_calls_again_after_a_read_did_not_find_its_effect() {
    for (status, fault) in
        [("200", "the read is 2.1 s behind (guessed"), ("404", "the read is"), ("500", "the read fails")]
    {
        let pay = |[call, serve, write]: [&'static str; 3], at: u64, took: u64, heard: &'static str| {
            [
                (call, "", "client POST /pay", [at, at + took], heard),
                (serve, call, "server POST /pay", [at + 5, at + 15], "201"),
                (write, serve, "client insert", [at + 8, at + 9], ""),
            ]
        };
        let [lost, again] = [pay(["a1", "a2", "a3"], 0, 1_000, ""), pay(["a4", "a5", "a6"], 1_500, 20, "201")];
        let look = [("a9", "", "client GET /pay", [1_100, 1_110], status)];
        let text = said(&spans(&[&lost[..], &look, &again].concat()), &[]);
        holds(&text, &["lookup 1: ", fault, "Simulated, it comes to the same: 2 effects in 2 attempts."]);
        assert!(!text.contains("never strikes"), "it was a read: {text}");
    }
}

#[test]
fn a_service_that_turns_a_key_away_is_proposed_so() {
    const KEY: &str = ",\"key\":\"k\"";
    let told = |key: &str, status: u16, before: bool| {
        let lost = [(0, "sent", "a", key), (20, "effect", "a", ""), (1_000, "timed-out", "a", "")];
        let status = format!(",\"status\":{status}");
        let refused = [(2_000, "sent", "b", key), (2_020, "replied", "b", &*status), (2_040, "answered", "b", &status)];
        said(&lines(&[&lost[..if before { 3 } else { 0 }], &refused].concat()), &[])
    };
    holds(&told(KEY, 400, false), &["contract.keys = refused (guessed", "comes to the same: no effect in 1 attempt."]);
    holds(&told("", 400, false), &["contract.keys = required (guessed", "comes to the same: no effect in 1 attempt."]);
    holds(&told(KEY, 409, true), &["contract.repeat = conflict (seen", "comes to the same: 1 effect in 2 attempts."]);
}

#[test]
fn a_service_that_is_asked_by_key_keeps_keys() {
    let call = |[call, serve, write]: [&'static str; 3], at: u64, done: u64, status: &'static str| {
        let heard = if status == "k" { at + 1_001 } else { done + 20 };
        [
            (call, "", "client POST /pay", [at, heard], status),
            (serve, call, "server POST /pay", [at + 5, done + 10], "201 k"),
            (write, serve, "client insert", [done, done + 1], ""),
        ]
    };
    let look = [("a9", "", "client GET /pay/k", [1_100, 1_110], "404")];
    let file = std::env::temp_dir().join(format!("retryscope-by-key-{}.json", std::process::id()));
    for done in [10, 2_000] {
        let calls = [call(["a1", "a2", "a3"], 0, done, "k"), call(["a4", "a5", "a6"], 1_500, 1_510, "201 k")].concat();
        let text = said(&spans(&[&calls[..], &look].concat()), &["--scenario-out", &file.to_string_lossy()]);
        holds(&text, &["strategy.verify = by-key", "Ledger: 2 effects."]);
        let checked = retryscope(&["check", &file.to_string_lossy()], "");
        fs::remove_file(&file).expect("to tidy up");
        assert_eq!(checked.status.code(), Some(1), "{}", String::from_utf8_lossy(&checked.stderr));
    }
}

#[test]
fn an_order_that_is_cancelled_and_placed_again_is_no_duplicate() {
    let told = |[first, second]: [&'static str; 2], between| {
        let order = |[call, serve, write]: [&'static str; 3], at: u64, heard| {
            [
                (call, "", "client POST /orders", [at, at + 100], heard),
                (serve, call, "server POST /orders", [at + 5, at + 15], "201"),
                (write, serve, "client insert", [at + 8, at + 9], ""),
            ]
        };
        let orders = [order(["a1", "a2", "a3"], 100, first), order(["a4", "a5", "a6"], 500, second)].concat();
        said(&spans(&[&orders[..], &[between]].concat()), &[])
    };
    let heard = "201 item=tea";
    let delete = "client DELETE /orders/17";
    let cancelled = ("a9", "", delete, [300, 320], "204");
    holds(&told([heard; 2], cancelled), &["Ledger: 1 effect.", "after a success and a DELETE there: 1."]);
    // Who has not heard of its order may have deleted any; and one key is one task.
    for orders in [["item=tea", heard], ["201 item=tea k"; 2]] {
        holds(&told(orders, cancelled), &["Ledger: 2 effects.", "Between its calls the client deleted something"]);
    }
    for other in [
        ("a9", "", delete, [300, 320], "500"),
        ("a9", "", delete, [10, 30], "204"),
        ("a9", "", delete, [490, 520], "204"),
        ("b9", "", delete, [300, 320], "204"),
        ("a9", "", "client DELETE /carts/17", [300, 320], "204"),
        ("a9", "", "client DELETE /orders/17/notes/1", [300, 320], "204"),
    ] {
        let text = told([heard; 2], other);
        assert!(text.contains("Ledger: 2 effects.") && !text.contains("deleted"), "{other:?}: {text}");
    }
}

#[test]
fn a_success_at_a_service_that_was_not_seen_is_not_said_to_have_had_no_effect() {
    let all = [
        ("a1", "", "client POST /pay", [0, 20], "201"),
        ("a2", "a1", "server POST /pay", [5, 15], "201"),
        ("a3", "a2", "client insert", [8, 9], ""),
        ("a4", "", "client POST /mail", [30, 50], "201"),
        ("a5", "a4", "server POST /mail", [35, 45], "201"),
    ];
    holds(&said(&spans(&all), &[]), &["as seen: POST /mail", "a success that had no effect"]);
    holds(&said(&spans(&all[..4]), &[]), &["as seen: POST /pay", "Ledger: 1 effect."]);
}
