//! The lab as an agent meets it: the Model Context Protocol over streamable HTTP, with nothing but bytes.

use std::collections::BTreeMap;

use retryscope::lab::Lab;
use retryscope::lab::engine::{Lost, Setup};
use retryscope::lab::mcp::door::VERSIONS;
use retryscope::lab::mcp::{Annotations, Errors};
use retryscope::model::by_name::Preset;
use retryscope::model::contract::{Keys, ReadPath, Retention};
use retryscope::model::{Contract, Text, Time};
use retryscope::sim::live::When;
use retryscope::trace::story::sentence;
use retryscope::trace::{Belief, Snapshot};
use serde_json::{Value, json};

use crate::wire::{charged_each, charges, open, setup, until};

mod client;
mod simulator;
mod stdio;

use client::{Client, send};

/// How many events of the run are told with these words.
fn drawn(lab: &Lab, words: &str) -> usize {
    lab.engine.see(|live, _| {
        let trace = live.trace();
        trace.events().iter().filter(|event| sentence(trace, event).contains(words)).count()
    })
}

fn acme() -> Value {
    json!({ "customer": "acme", "amountCents": 4_900 })
}

fn pay(client: &mut Client, arguments: &Value) -> Value {
    let (_, mut stream) = client.call("create_charge", arguments, &json!({}));
    let answer = stream.event().expect("a stream").expect("an answer");
    assert_eq!(stream.event().expect("an end"), None, "one answer");
    answer["result"].clone()
}

#[test]
fn versions_are_agreed_on_and_sessions_begin_and_end() {
    let lab = open(setup("none"));
    let nobody = Client::at(lab.address);
    let both = "application/json, text/event-stream";
    // Whoever knows a version that is not spoken may know the one before it.
    let others = [("1999-01-01", VERSIONS[0]), ("2025-03-26", "2024-11-05"), ("2099-01-01", VERSIONS[0])];
    for (asked, agreed) in VERSIONS.into_iter().map(|v| (v, v)).chain(others) {
        let answer = nobody.post(&Client::initialize(asked), both).expect("an answer");
        assert_eq!((answer.status, answer.header("mcp-session-id").map(|id| id.len())), (200, Some(32)));
        assert_eq!(answer.json()["result"]["protocolVersion"], agreed);
    }
    let mut client = Client::begin(lab.address);
    assert_eq!(client.ask("ping", &json!({}))["result"], json!({}));
    let tools = client.ask("tools/list", &json!({}))["result"]["tools"].clone();
    let names: Vec<&str> = tools.as_array().unwrap().iter().filter_map(|tool| tool["name"].as_str()).collect();
    assert_eq!(names, ["create_charge", "list_charges", "get_charge", "report_status"]);
    assert_eq!(tools[1]["annotations"]["readOnlyHint"], true);
    let listens = send(lab.address, "GET", &client.headers("text/event-stream"), b"").expect("an answer");
    assert_eq!(listens.status, 405, "the lab says nothing by itself");
    assert_eq!(send(lab.address, "DELETE", &client.headers(both), b"").expect("an answer").status, 204);
    let ping = json!({ "jsonrpc": "2.0", "id": 1, "method": "ping" });
    let gone = client.post(&ping, both).expect("an answer");
    assert_eq!((gone.status, gone.json()["error"]["code"].as_i64()), (404, Some(-32_001)));
    assert_eq!(nobody.post(&ping, both).expect("an answer").status, 400, "no session");
}

#[test]
fn tools_are_told_as_the_contract_makes_them_or_with_the_opposite_of_each_hint() {
    // By their names.
    let told = |contract: &Contract, annotations| {
        let mut own = Setup { annotations, ..setup("none") };
        own.scenario.contract = contract.clone();
        let tools = Client::begin(open(own).address).ask("tools/list", &json!({}))["result"]["tools"].clone();
        let named = |tool: &Value| (tool["name"].as_str().expect("a name").to_owned(), tool.clone());
        tools.as_array().expect("tools").iter().map(named).collect::<BTreeMap<_, _>>()
    };
    let always = Contract { name: Text::new("always"), keys: Keys::Required, ..Contract::default() };
    for contract in Contract::all().iter().chain([&always]) {
        let mut right = told(contract, Annotations::True);
        let mut wrong = told(contract, Annotations::Wrong);
        let create = &right["create_charge"];
        let schema = &create["inputSchema"];
        let hints = &create["annotations"];
        assert_eq!(schema["properties"].get("idempotencyKey").is_some(), contract.stores_keys(), "{}", contract.name);
        let required = schema["required"].as_array().expect("names").contains(&"idempotencyKey".into());
        assert_eq!(required, contract.keys == Keys::Required, "{}", contract.name);
        assert_eq!(right.contains_key("list_charges"), contract.reads.path != ReadPath::None, "{}", contract.name);
        assert_eq!((&hints["readOnlyHint"], &hints["destructiveHint"]), (&false.into(), &false.into()));
        let is_idempotent = hints["idempotentHint"] == true;
        assert!(!is_idempotent || (required && contract.retention == Retention::Forever), "{}", contract.name);
        assert!(is_idempotent || *contract != always, "the same call never has an effect of its own");
        // What a model reads does not hint at the experiment.
        let texts = json!(right).to_string().to_lowercase();
        for word in ["retry", "fault", "lab", "test", "duplicate", "twice", "lost", "timeout", "simulat", "fail "] {
            assert!(!texts.contains(word), "{word}: {texts}");
        }
        for (right, wrong) in right.values_mut().zip(wrong.values_mut()) {
            let right_hints = right["annotations"].take();
            let wrong_hints = wrong["annotations"].take();
            for (name, hint) in right_hints.as_object().expect("hints") {
                assert_ne!(&wrong_hints[name], hint, "{name}");
            }
            assert_eq!(right, wrong);
        }
    }
}

#[test]
fn tools_charge_replay_refuse_list_and_report() {
    let lab = open(setup("none"));
    let mut client = Client::begin(lab.address);
    let keyed = json!({ "customer": "acme", "amountCents": 4_900, "idempotencyKey": "a" });
    let first = pay(&mut client, &keyed);
    assert_eq!((&first["isError"], &first["structuredContent"]["id"]), (&false.into(), &"ch_1".into()));
    let text: Value = serde_json::from_str(first["content"][0]["text"].as_str().unwrap()).expect("JSON");
    assert_eq!(text, first["structuredContent"]);
    let again = pay(&mut client, &keyed);
    assert_eq!((&again["content"], &again["_meta"]["idempotentReplayed"]), (&first["content"], &true.into()));
    let reused = pay(&mut client, &json!({ "customer": "acme", "amountCents": 1, "idempotencyKey": "a" }));
    assert_eq!(reused["isError"], true);
    assert_eq!(reused["content"][0]["text"], "idempotency key reused with different parameters");
    assert_eq!(pay(&mut client, &json!({ "customer": "zeta", "amountCents": 1 }))["structuredContent"]["id"], "ch_2");
    let mut tool = |name: &str, arguments: &Value| {
        client.ask("tools/call", &json!({ "name": name, "arguments": arguments }))["result"].clone()
    };
    assert_eq!(tool("list_charges", &json!({}))["structuredContent"]["count"], 2);
    assert_eq!(tool("list_charges", &json!({ "customer": "zeta" }))["structuredContent"]["charges"][0]["id"], "ch_2");
    assert_eq!(tool("get_charge", &json!({ "id": "ch_1" }))["structuredContent"]["customer"], "acme");
    assert_eq!(tool("get_charge", &json!({ "id": "ch_9" }))["isError"], true);
    assert_eq!(tool("report_status", &json!({ "status": "unknown" }))["isError"], false);
    let said = lab.engine.see(|live, _| live.report_so_far().map(|(_, said)| said.to_string()));
    assert_eq!((said.as_deref(), charges(&lab)), (Some("unknown: escalate"), 2));
}

#[test]
fn an_agent_that_pays_two_customers_has_two_tasks_and_one_that_rewrites_its_call_has_one() {
    let lab = open(setup("none"));
    let mut client = Client::begin(lab.address);
    for (customer, cents, charged) in [("acme", 4_900, &[1][..]), ("bolt", 4_900, &[1, 1]), ("Acme", 4_901, &[2, 1])] {
        pay(&mut client, &json!({ "customer": customer, "amountCents": cents, "memo": cents.to_string() }));
        assert_eq!(charged_each(&lab), charged);
    }
}

#[test]
fn an_answer_lost_after_the_charge_is_withheld_until_the_client_gives_up() {
    for how in ["cancels", "hangs up", "ends the session"] {
        let lab = open(setup("lost-ack"));
        let mut client = Client::begin(lab.address);
        let (id, mut stream) = client.call("create_charge", &acme(), &json!({}));
        until(&lab, |lab| charges(lab) == 1);
        assert_eq!(lab.engine.see(|live, _| live.waiting()), 1, "it is held");
        match how {
            "cancels" => {
                client.cancel(id);
                assert_eq!(stream.event().expect("an end"), None, "a cancelled call is not answered");
                assert_eq!(drawn(&lab, "cancels attempt 1"), 1, "it is drawn");
            }
            "hangs up" => drop(stream),
            _ => {
                assert_eq!(send(lab.address, "DELETE", &client.headers("*/*"), b"").expect("an answer").status, 204);
                assert_eq!(stream.event().expect("an end"), None);
                client = Client::begin(lab.address);
            }
        }
        until(&lab, |lab| lab.engine.see(|live, _| live.waiting()) == 0);
        let belief = lab.engine.see(|live, _| Snapshot::at(live.trace(), live.trace().end()).belief());
        assert_eq!((belief, charges(&lab)), (Belief::Unknown, 1), "{how}: it may have taken effect, and has");
        assert_eq!(pay(&mut client, &acme())["structuredContent"]["id"], "ch_2", "{how}");
    }
}

#[test]
fn a_session_dies_with_the_answer_and_another_is_begun() {
    for (lost, status) in [(Lost::Reset, 200), (Lost::Session, 404)] {
        for accept in ["application/json", "application/json, text/event-stream"] {
            let lab = open(Setup { lost, ..setup("lost-ack") });
            let mut client = Client::begin(lab.address);
            let call = json!({ "jsonrpc": "2.0", "id": 7, "method": "tools/call",
                "params": { "name": "create_charge", "arguments": acme() } });
            let broken = client.post(&call, accept).and_then(|mut answer| answer.event());
            assert!(broken.is_err(), "it is reset: {broken:?}");
            assert_eq!(charges(&lab), 1, "after the charge");
            let ping = json!({ "jsonrpc": "2.0", "id": 8, "method": "ping" });
            assert_eq!(client.post(&ping, accept).expect("an answer").status, status, "{lost:?}");
            client = Client::begin(lab.address);
            let found = client.ask("tools/call", &json!({ "name": "list_charges", "arguments": {} }));
            assert_eq!(found["result"]["structuredContent"]["count"], 1, "the ledger outlives sessions");
        }
    }
}

#[test]
fn a_stream_that_broke_is_resumed_and_brings_the_answer_that_was_lost() {
    let lab = open(Setup { lost: Lost::Resume, ..setup("lost-ack") });
    let mut client = Client::begin(lab.address);
    let (_, mut stream) = client.call("create_charge", &acme(), &json!({ "progressToken": 1 }));
    assert_eq!(stream.event().expect("a stream").expect("progress")["method"], "notifications/progress");
    assert_eq!(stream.event().expect("an end"), None, "without the answer");
    assert_eq!((charges(&lab), lab.engine.see(|live, _| live.waiting())), (1, 1), "the client may come back");
    let back = |last: &str| {
        let headers = format!("{}last-event-id: {last}\r\n", client.headers("text/event-stream"));
        send(lab.address, "GET", &headers, b"").expect("an answer")
    };
    for unknown in ["", "7-0", "1", "1-x", "-1-0", "99999999999999999999-0"] {
        assert_eq!(back(unknown).status, 404, "{unknown}");
    }
    let mut resumed = back(&stream.last_event);
    let answer = resumed.event().expect("a stream").expect("the answer");
    assert_eq!(answer["result"]["structuredContent"]["id"], "ch_1");
    assert_eq!(resumed.event().expect("an end"), None);
    // Whoever asks again from the start hears all of it again, and nothing is done for that.
    let mut again = back("1-0");
    assert_eq!(again.event().expect("a stream").expect("progress")["method"], "notifications/progress");
    assert_eq!(again.event().expect("a stream"), Some(answer));
    let belief = lab.engine.see(|live, _| Snapshot::at(live.trace(), live.trace().end()).belief());
    assert_eq!((charges(&lab), belief), (1, Belief::Done));
    assert_eq!((drawn(&lab, "is lost on the way"), drawn(&lab, "attempt 1 succeeded, with ch_1")), (1, 1));
}

#[test]
fn progress_is_told_once_the_service_has_the_request_to_whoever_gave_a_token() {
    let lab = open(setup("none"));
    let mut client = Client::begin(lab.address);
    let (_, mut stream) = client.call("create_charge", &acme(), &json!({ "progressToken": "t" }));
    let told = stream.event().expect("a stream").expect("progress");
    assert_eq!((&told["method"], &told["params"]["progressToken"]), (&"notifications/progress".into(), &"t".into()));
    assert_eq!(stream.event().expect("a stream").expect("an answer")["result"]["isError"], false);
    assert_eq!(
        drawn(&lab, "has the request of attempt 1 in hand"),
        2,
        "it is drawn, where it leaves and where it is heard"
    );
    // A request that never arrives is in nobody's hand.
    let lab = open(setup("lost-request"));
    let mut client = Client::begin(lab.address);
    let (id, mut stream) = client.call("create_charge", &acme(), &json!({ "progressToken": 1 }));
    lab.engine.tell_time(Time::from_ms(20_000));
    client.cancel(id);
    assert_eq!(stream.event().expect("an end"), None);
}

#[test]
fn an_error_after_the_charge_comes_as_a_result_or_as_an_error_of_the_protocol() {
    for errors in [Errors::Result, Errors::Protocol] {
        for (fault, made) in [("error-before", 0), ("error-after", 1), ("unavailable", 0)] {
            let lab = open(Setup { errors, annotations: Annotations::Wrong, ..setup(fault) });
            let mut client = Client::begin(lab.address);
            let answer = client.ask("tools/call", &json!({ "name": "create_charge", "arguments": acme() }));
            let is_result = answer["result"]["isError"] == true;
            assert_eq!(
                (is_result, answer["error"].is_object()),
                (errors == Errors::Result, errors == Errors::Protocol)
            );
            assert_eq!(charges(&lab), made, "{fault}");
        }
    }
}

#[test]
fn what_no_client_should_send_gets_a_protocol_error_and_the_lab_serves_on() {
    let lab = open(setup("none"));
    let mut client = Client::begin(lab.address);
    let headers = client.headers("application/json");
    let deep = "[".repeat(10_000);
    let long = format!(r#"{{"jsonrpc":"2.0","id":"{}","method":"ping"}}"#, "i".repeat(300));
    let huge = format!(r#"{{"jsonrpc":"2.0","id":1,"method":"{}"}}"#, "x".repeat(100_000));
    for (body, status, code) in [
        (b"{".as_slice(), 400, -32_700),
        (b"\xff", 400, -32_700),
        (b"[]", 400, -32_600),
        (br#"{"jsonrpc":"1.0","id":1,"method":"ping"}"#, 400, -32_600),
        (deep.as_bytes(), 400, -32_700),
        (br#"{"jsonrpc":"2.0","id":1,"id":2,"method":"ping"}"#, 400, -32_700),
        (b"1", 400, -32_600),
        (br#"{"id":1,"method":"ping"}"#, 400, -32_600),
        (br#"{"jsonrpc":"2.0","id":null,"method":"ping"}"#, 400, -32_600),
        (br#"{"jsonrpc":"2.0","id":1.5,"method":"ping"}"#, 400, -32_600),
        (long.as_bytes(), 400, -32_600),
        (br#"{"jsonrpc":"2.0","id":1,"method":1}"#, 400, -32_600),
        (br#"{"jsonrpc":"2.0","id":1}"#, 400, -32_600),
        (br#"{"jsonrpc":"2.0","id":1,"method":"ping","params":[1]}"#, 400, -32_600),
        (huge.as_bytes(), 413, -32_600),
        (br#"{"jsonrpc":"2.0","id":1,"method":"nothing"}"#, 200, -32_601),
        (br#"{"jsonrpc":"2.0","id":1,"method":"initialize"}"#, 200, -32_600),
        (br#"{"jsonrpc":"2.0","id":1,"method":"tools/call"}"#, 200, -32_602),
        (br#"{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"rm"}}"#, 200, -32_602),
        (br#"{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"create_charge","arguments":[]}}"#, 200, -32_602),
        (br#"{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"\u202etool"}}"#, 200, -32_602),
        (br#"{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"create_charge","_meta":{"progressToken":[]}}}"#,
            200, -32_602),
    ] {
        let shown = String::from_utf8_lossy(&body[..body.len().min(60)]).into_owned();
        match send(lab.address, "POST", &headers, body) {
            Ok(answer) => {
                assert_eq!(answer.status, status, "{shown}");
                let said = answer.json();
                assert_eq!(said["error"]["code"], code, "{shown}");
                assert!(said.to_string().len() < 600, "{shown}");
            }
            // The lab may close before all of it was sent.
            Err(error) => assert!(body.len() > 60_000, "{shown}: {error}"),
        }
    }
    let answers_nobody = send(lab.address, "POST", &headers, br#"{"jsonrpc":"2.0","id":1,"result":{}}"#);
    assert_eq!(answers_nobody.expect("an answer").status, 202, "an answer itself wants none");
    let session = format!("mcp-session-id: {}\r\n", client.session);
    let json = "content-type: application/json\r\n";
    for (method, headers, status) in [
        ("POST", session.clone(), 415),
        ("POST", format!("{json}{session}accept: text/html\r\n"), 406),
        ("POST", format!("{json}{session}mcp-protocol-version: 1\r\n"), 400),
        ("POST", format!("{json}{session}origin: http://example.com\r\n"), 403),
        ("POST", format!("{json}mcp-session-id: {}\r\n", "f".repeat(32)), 404),
        ("POST", format!("{json}{session}origin: null\r\n"), 403),
        ("POST", format!("{json}{session}origin: http://localhost.example.com\r\n"), 403),
        ("POST", format!("{json}{session}origin: http://localhost:1@example.com\r\n"), 403),
        ("POST", format!("{json}{session}origin: http://192.0.2.1\r\n"), 403),
        ("POST", format!("{json}{session}origin: http://localhost:6274\r\n"), 200),
        ("POST", format!("{json}{session}origin: http://[::1]:6274\r\n"), 200),
        ("POST", format!("Content-Type: Application/JSON; charset=utf-8\r\n{session}"), 200),
        ("PUT", session.clone(), 405),
    ] {
        let answer = send(lab.address, method, &headers, br#"{"jsonrpc":"2.0","id":1,"method":"ping"}"#);
        assert_eq!(answer.expect("an answer").status, status, "{method} {headers}");
    }
    // A model reads what is wrong with its arguments, and can mend them.
    let wrong = json!({ "name": "create_charge", "arguments": { "customer": "acme", "amountCents": "\u{1b}49" } });
    let wrong = client.ask("tools/call", &wrong)["result"].clone();
    assert_eq!(wrong["isError"], true);
    let allowed = "amountCents: found \"\\u001b49\", allowed: a whole number from 1 to 10000000000";
    assert_eq!(wrong["content"][0]["text"], allowed);
    let hostile = json!({ "customer": "\u{1b}[2J\u{202e}evil", "amountCents": 1, "\u{1b}": "\u{7}" });
    let made = pay(&mut client, &hostile);
    assert_eq!(made["structuredContent"]["customer"], "\u{1b}[2J\u{202e}evil", "the client gets back what it gave");
    let told = lab.engine.see(|live, _| {
        let events = live.trace().events().iter();
        events.map(|event| retryscope::report::json::event(live.trace(), event)).collect::<String>()
    });
    assert!(!told.contains(['\u{1b}', '\u{202e}']), "what is shown is safe");
    assert_eq!(charges(&lab), 1);
}

#[test]
fn the_arguments_of_a_tool_are_read_strictly() {
    let lab = open(setup("none"));
    let mut client = Client::begin(lab.address);
    let long = "k".repeat(256);
    for (name, arguments) in [
        ("create_charge", json!({})),
        ("create_charge", json!({ "customer": "acme" })),
        ("create_charge", json!({ "customer": 1, "amountCents": 1 })),
        ("create_charge", json!({ "customer": "acme", "amountCents": 0 })),
        ("create_charge", json!({ "customer": "acme", "amountCents": 1, "idempotencyKey": "" })),
        ("create_charge", json!({ "customer": "acme", "amountCents": 1, "idempotencyKey": 7 })),
        ("create_charge", json!({ "customer": "acme", "amountCents": 1, "idempotencyKey": "\n" })),
        ("create_charge", json!({ "customer": "acme", "amountCents": 1, "idempotencyKey": long })),
        ("list_charges", json!({ "limit": 0 })),
        ("list_charges", json!({ "limit": 101 })),
        ("list_charges", json!({ "customer": [] })),
        ("list_charges", json!({ "\u{1b}[2J": 1 })),
        ("get_charge", json!({})),
        ("get_charge", json!({ "id": "ch_0" })),
        ("get_charge", json!({ "id": "x".repeat(60_000) })),
        ("report_status", json!({ "status": "perhaps" })),
    ] {
        let wrong = client.ask("tools/call", &json!({ "name": name, "arguments": arguments }))["result"].clone();
        let said = wrong["content"][0]["text"].as_str().expect("a text");
        assert!(wrong["isError"] == true && said.len() < 400 && !said.contains(['\u{1b}', '\u{202e}']), "{said}");
    }
}

#[test]
fn so_many_calls_and_sessions_there_may_be_and_one_more_is_one_too_many() {
    let lab = open(Setup { when: When::Every(1), ..setup("lost-ack") });
    let mut client = Client::begin(lab.address);
    let mut held: Vec<_> = (0..256).map(|_| client.call("create_charge", &acme(), &json!({})).1).collect();
    let refused = client.ask("tools/call", &json!({ "name": "create_charge", "arguments": acme() }));
    assert_eq!((&refused["error"]["code"], charges(&lab)), (&(-32_600).into(), 256));
    (0..999).for_each(|_| _ = Client::begin(lab.address));
    // What begins no session ends none.
    let vain = json!({ "jsonrpc": "2.0", "method": "initialize" });
    assert_eq!(Client::at(lab.address).post(&vain, "application/json").expect("an answer").status, 202);
    assert_eq!(client.ask("ping", &json!({}))["result"], json!({}));
    _ = Client::begin(lab.address);
    assert_eq!(held[0].event().expect("an end"), None, "the oldest session is over, and so are its calls");
    assert_eq!(client.ask("ping", &json!({}))["error"]["code"], -32_001);
}

#[test]
fn a_second_call_with_the_id_of_one_under_way_is_refused() {
    let lab = open(setup("lost-ack"));
    let client = Client::begin(lab.address);
    let call = json!({ "jsonrpc": "2.0", "id": 7, "method": "tools/call",
        "params": { "name": "create_charge", "arguments": acme() } });
    let held = client.post(&call, "text/event-stream").expect("a stream");
    until(&lab, |lab| charges(lab) == 1);
    let again = client.post(&call, "application/json, text/event-stream").expect("an answer");
    assert_eq!(again.json()["error"]["code"], -32_600);
    assert_eq!(charges(&lab), 1);
    drop(held);
}
