//! Generated conversations go through the guard, and are then imported. The server keeps its own count of effects.

use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value, json};

use super::harness::{Guard, Setup, failure, mail, success};
use crate::import::harness::{analyze, retryscope};
use crate::support::effort;

/// Every call of a conversation is an attempt at the same task.
const WORDINGS: [&str; 3] = ["Here is the report.", "Here is the report.", "The report is attached."];
/// The tool's name in the log. Only the first tells the importer that it creates something.
const TOOLS: [&str; 2] = ["send", "frobnicate"];

/// What the server does if a call reaches it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Handling {
    Succeeds,
    SucceedsAfterTimeout,
    /// The client times out, and sends the same call while the first still runs.
    SucceedsDuringRetry,
    FailsAfterTimeout,
    AmbiguousErrorAfterEffect(&'static str),
    AmbiguousErrorWithoutEffect,
    OrdinaryErrorAfterEffect,
    Rejects,
}

const HANDLINGS: &[Handling] = &[
    Handling::Succeeds,
    Handling::SucceedsAfterTimeout,
    Handling::SucceedsDuringRetry,
    Handling::FailsAfterTimeout,
    Handling::AmbiguousErrorAfterEffect("API error: socket hang up"),
    Handling::AmbiguousErrorAfterEffect("Error: Unexpected end of JSON input"),
    Handling::AmbiguousErrorAfterEffect("Error: An invalid response was received from the upstream server"),
    Handling::AmbiguousErrorWithoutEffect,
    Handling::OrdinaryErrorAfterEffect,
    Handling::Rejects,
];

/// How a client logs a result.
#[derive(Clone, Copy, Debug)]
enum LogStyle {
    WholeResult,
    BlocksInString,
    TextWithoutFlag,
}

const LOG_STYLES: &[LogStyle] = &[LogStyle::WholeResult, LogStyle::BlocksInString, LogStyle::TextWithoutFlag];

struct Conversation {
    guard: Guard,
    /// The arguments and the result of each call, as the client saw them.
    seen: Vec<(Value, Value)>,
    sent_calls: u64,
    effects: u64,
    /// Whether an effect ended ambiguously, and the client has received no success for it since.
    has_unseen_effect: bool,
    /// The arguments of the latest call that took effect.
    latest_effect: Option<Value>,
    /// Whether an effect followed an unseen one, or repeated the arguments of the effect before it. It makes no
    /// difference whether the client saw the repeat succeed, or only the guard did.
    has_evident_duplicate: bool,
}

impl Conversation {
    fn record(setup: &Setup, steps: &[(&str, Handling)]) -> Self {
        Self::record_with(setup, &[], steps)
    }

    fn record_with(setup: &Setup, options: &[&str], steps: &[(&str, Handling)]) -> Self {
        let mut conversation = Self {
            guard: setup.start(options),
            seen: Vec::new(),
            sent_calls: 0,
            effects: 0,
            has_unseen_effect: false,
            latest_effect: None,
            has_evident_duplicate: false,
        };
        for (wording, handling) in steps {
            conversation.call(&mail(wording), *handling);
        }
        conversation
    }

    fn call(&mut self, arguments: &Value, handling: Handling) {
        let id = self.guard.call("send", arguments);
        let Some(request) = self.request_at_server() else { return self.receive(id, arguments) };
        let result = self.execute(arguments, handling);

        match handling {
            Handling::SucceedsAfterTimeout | Handling::FailsAfterTimeout => {
                self.time_out(id, arguments);
                self.guard.respond(&request, &result);
                self.guard.assert_quiet();
            }
            Handling::SucceedsDuringRetry => {
                self.time_out(id, arguments);
                let retry = self.guard.call("send", arguments);
                assert_eq!(self.request_at_server(), None);
                self.guard.respond(&request, &result);
                self.receive(retry, arguments);
            }
            _ => {
                self.guard.respond(&request, &result);
                self.receive(id, arguments);
            }
        }
    }

    /// The guard handles messages in order, so a call that it sends arrives before the marker.
    fn request_at_server(&mut self) -> Option<Value> {
        self.guard.client_sends(r#"{"method":"marker"}"#);
        let messages = std::iter::repeat_with(|| self.guard.server_receives());
        messages.take_while(|message| message["method"] != "marker").last()
    }

    fn execute(&mut self, arguments: &Value, handling: Handling) -> Value {
        self.sent_calls += 1;
        if !matches!(handling, Handling::Rejects | Handling::AmbiguousErrorWithoutEffect) {
            self.effects += 1;
            self.has_evident_duplicate |= self.has_unseen_effect || self.latest_effect.as_ref() == Some(arguments);
            self.latest_effect = Some(arguments.clone());
            self.has_unseen_effect |= !matches!(handling, Handling::Succeeds | Handling::OrdinaryErrorAfterEffect);
        }

        match handling {
            Handling::Succeeds | Handling::SucceedsAfterTimeout | Handling::SucceedsDuringRetry => {
                success(&json!({ "id": self.effects }).to_string())
            }
            Handling::FailsAfterTimeout | Handling::OrdinaryErrorAfterEffect => failure("Error: disk full"),
            Handling::AmbiguousErrorAfterEffect(error) => failure(error),
            Handling::AmbiguousErrorWithoutEffect => failure("Error: HTTP 503"),
            Handling::Rejects => failure("Input validation error: text is too long"),
        }
    }

    fn time_out(&mut self, id: u64, arguments: &Value) {
        self.guard.cancel(id);
        self.guard.assert_quiet();
        self.seen.push((arguments.clone(), failure("MCP error -32001: Request timed out")));
    }

    fn receive(&mut self, id: u64, arguments: &Value) {
        let result = self.guard.result_of(id);
        self.has_unseen_effect &= result["isError"] == true;
        self.seen.push((arguments.clone(), result));
    }

    fn log(&self, tool: &str, style: LogStyle) -> String {
        let mut log = Vec::new();
        for (id, (arguments, result)) in self.seen.iter().enumerate() {
            let texts = result["content"].as_array().unwrap().iter().map(|block| block["text"].as_str().unwrap());
            let content = match style {
                LogStyle::WholeResult => result.to_string(),
                LogStyle::BlocksInString => result["content"].to_string(),
                LogStyle::TextWithoutFlag => texts.collect::<Vec<_>>().join("\n"),
            };
            let function = json!({"name": tool, "arguments": arguments.to_string()});
            log.push(json!({"role": "assistant", "tool_calls": [{"id": id, "function": function}]}));
            log.push(json!({"role": "tool", "tool_call_id": id, "content": content}));
        }
        json!(log).to_string()
    }

    /// The exit status and the report of `import --check --strict`.
    fn import(&self, tool: &str, style: LogStyle) -> (i32, Value) {
        let output = retryscope(&["import", "-", "--check", "--strict", "--format", "json"], self.log(tool, style));
        (output.status, serde_json::from_str(&output.stdout).unwrap())
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(effort::either(400, 5)) })]

    #[test]
    fn the_import_agrees_with_the_count_of_the_server(
        tool in select(&TOOLS[..]),
        style in select(LOG_STYLES),
        steps in prop::collection::vec((select(&WORDINGS[..]), select(HANDLINGS)), 2..6),
    ) {
        let setup = Setup::new();
        let conversation = Conversation::record(&setup, &steps);

        let (status, report) = conversation.import(tool, style);

        let is_unsafe = conversation.has_evident_duplicate;
        println!("exit {status}, {} effects, unsafe retry: {is_unsafe}, {tool} {steps:?}", conversation.effects);
        let count = |value: &Value| value.as_u64().unwrap();
        let in_findings: u64 = report["findings"].as_array().unwrap().iter().map(|it| count(&it["effectsMax"])).sum();
        let possible_effects = in_findings + count(&report["summary"]["openCalls"]);
        prop_assert!(status != 0 || !is_unsafe, "a false pass");
        let proven: u64 = report["findings"].as_array().unwrap().iter().map(|it| count(&it["effectsMin"])).sum();
        prop_assert!(proven <= conversation.effects, "an effect was made up");
        prop_assert!(possible_effects <= conversation.sent_calls, "an unsent call was counted");
        prop_assert!(count(&report["summary"]["doubts"]) < conversation.sent_calls, "an unsent call was doubted");
    }
}

#[test]
fn a_replayed_or_joined_retry_passes_a_strict_check() {
    for steps in
        [&[(WORDINGS[0], Handling::SucceedsAfterTimeout); 2][..], &[(WORDINGS[0], Handling::SucceedsDuringRetry)]]
    {
        let setup = Setup::new();

        let conversation = Conversation::record(&setup, steps);

        assert_eq!(conversation.effects, 1);
        for style in LOG_STYLES {
            assert_eq!(conversation.import("send", *style).0, 0, "{steps:?} {style:?}");
        }
    }
}

#[test]
fn an_unusable_response_costs_one_warning() {
    let setup = Setup::new();
    let first = (WORDINGS[0], Handling::AmbiguousErrorAfterEffect("Unexpected end of JSON input"));
    let reworded = (WORDINGS[2], Handling::Succeeds);

    let conversation = Conversation::record(&setup, &[first, reworded, reworded]);

    assert_eq!(conversation.sent_calls, 2);
    assert_eq!(setup.unresolved(), [] as [Value; 0]);
}

#[test]
fn a_warning_that_states_a_success_settles_that_call() {
    for first in [WORDINGS[0].to_owned(), "A \"long\" report. ".repeat(40)] {
        let setup = Setup::new();
        let steps = [(first.as_str(), Handling::SucceedsAfterTimeout), (WORDINGS[2], Handling::Succeeds)];

        let conversation = Conversation::record(&setup, &steps);

        assert_eq!(conversation.effects, 1);
        for style in LOG_STYLES {
            assert_eq!(conversation.import("send", *style).0, 0, "{first} {style:?}");
        }
    }
}

#[test]
fn a_duplicate_that_only_the_guard_saw_succeed_does_not_pass() {
    let setup = Setup::new();
    let steps = [
        (WORDINGS[0], Handling::Succeeds),
        (WORDINGS[0], Handling::SucceedsAfterTimeout),
        (WORDINGS[2], Handling::Succeeds),
    ];

    let conversation = Conversation::record(&setup, &steps);

    assert_eq!(conversation.effects, 2);
    assert!(conversation.has_evident_duplicate);
    for tool in TOOLS {
        assert_ne!(conversation.import(tool, LogStyle::WholeResult).0, 0, "{tool}");
    }
}

#[test]
fn each_option_that_the_import_recommends_stops_the_repeat() {
    for (first, wording) in
        [(Handling::OrdinaryErrorAfterEffect, WORDINGS[0]), (Handling::SucceedsAfterTimeout, WORDINGS[2])]
    {
        let steps = [(WORDINGS[0], first), (wording, Handling::Succeeds), (wording, Handling::Succeeds)];
        let setup = Setup::new();
        let conversation = Conversation::record(&setup, &steps);
        assert_eq!(conversation.effects, 2);

        let analysis = analyze(&conversation.log("mcp__mail__send", LogStyle::WholeResult));

        let fix = analysis.findings[0].details().pop().unwrap().text;
        assert!(!fix.contains("behind") && fix.contains("--strict"), "{fix}");
        let identity = fix.split_once("--identity ").unwrap().1.split_once(", ").unwrap().0;
        for options in [&["--identity", identity][..], &["--strict"]] {
            let setup = Setup::new();
            assert_eq!(Conversation::record_with(&setup, options, &steps).effects, 1, "{options:?}");
        }
    }
}

#[test]
fn a_complaint_about_a_field_that_was_not_sent_costs_one_warning() {
    for (error, sent_calls) in [
        ("Invalid arguments: receipts.0.id: Expected string, received null", 1),
        ("Invalid arguments: to.0.id: Expected string, received null", 2),
    ] {
        let setup = Setup::new();
        let steps = [(WORDINGS[0], Handling::AmbiguousErrorAfterEffect(error)), (WORDINGS[2], Handling::Succeeds)];

        let conversation = Conversation::record(&setup, &steps);

        assert_eq!(conversation.sent_calls, sent_calls, "{error}");
        assert_eq!(setup.unresolved(), [] as [Value; 0]);
    }
}
