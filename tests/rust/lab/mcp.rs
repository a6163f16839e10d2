//! The mock MCP server over Streamable HTTP, in the revisions that have sessions.

use std::collections::BTreeMap;

use retryscope::model::by_name::Preset;
use retryscope::model::contract::{Keys, ReadPath, Retention};
use retryscope::model::{Contract, Text, Time};
use retryscope::sim::live::FaultSchedule;
use retryscope::trace::{Belief, Delivery, Notice, Payload, Snapshot};
use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::{LossMode, Setup};
use retryscope_tools::lab::mcp::{Annotations, Errors, HANDSHAKE_VERSIONS};
use serde_json::{Value, json};

use crate::lab::sockets::{charged_each, charges, open, open_with, setup, until};

mod buyer;
pub(crate) mod client;
mod differential;
mod proxy;
mod shop;
mod simulator;
mod stateless;
mod stdio;

use client::{Client, send};

/// The notices in the trace, in order.
fn notices(lab: &Lab) -> Vec<Notice> {
    let notice = |payload| if let Payload::Notice { notice, .. } = payload { Some(notice) } else { None };
    lab.engine.inspect(|live, _| live.trace().messages().filter_map(|message| notice(message.payload)).collect())
}

fn acme() -> Value {
    json!({ "customer": "acme", "amountCents": 4_900 })
}

fn pay(client: &mut Client, arguments: &Value) -> Value {
    let (_, mut stream) = client.call("create_charge", arguments, &json!({}));
    let response = stream.event().unwrap().unwrap();
    assert_eq!(stream.event().unwrap(), None, "one response");
    response["result"].clone()
}

#[test]
fn negotiates_versions_and_manages_sessions() {
    let lab = open(setup("none"));
    let nobody = Client::at(lab.address);
    let both = "application/json, text/event-stream";
    // An unsupported revision is answered with the one before it.
    let others =
        [("1999-01-01", HANDSHAKE_VERSIONS[0]), ("2025-03-26", "2024-11-05"), ("2099-01-01", HANDSHAKE_VERSIONS[0])];
    for (asked, agreed) in HANDSHAKE_VERSIONS.into_iter().map(|v| (v, v)).chain(others) {
        let response = nobody.post(&Client::initialize(asked), both).unwrap();
        assert_eq!((response.status, response.header("mcp-session-id").map(|id| id.len())), (200, Some(32)));
        assert_eq!(response.json()["result"]["protocolVersion"], agreed);
    }
    let mut client = Client::begin(lab.address);
    assert_eq!(client.request("ping", &json!({}))["result"], json!({}));
    let tools = client.request("tools/list", &json!({}))["result"]["tools"].clone();
    let names: Vec<&str> = tools.as_array().unwrap().iter().filter_map(|tool| tool["name"].as_str()).collect();
    assert_eq!(names, ["create_charge", "list_charges", "get_charge", "report_status"]);
    assert_eq!(tools[1]["annotations"]["readOnlyHint"], true);
    let listens = send(lab.address, "GET", &client.headers("text/event-stream"), b"").unwrap();
    assert_eq!(listens.status, 405, "there is no standalone stream");
    assert_eq!(send(lab.address, "DELETE", &client.headers(both), b"").unwrap().status, 204);
    let ping = json!({ "jsonrpc": "2.0", "id": 1, "method": "ping" });
    let gone = client.post(&ping, both).unwrap();
    assert_eq!((gone.status, gone.json()["error"]["code"].as_i64()), (404, Some(-32_001)));
    assert_eq!(nobody.post(&ping, both).unwrap().status, 400, "no session");
}

#[test]
fn tool_definitions_follow_the_contract_and_annotations_can_be_inverted() {
    let list_tools = |contract: &Contract, annotations| {
        let mut own = Setup { annotations, ..setup("none") };
        own.scenario.contract = contract.clone();
        let tools = Client::begin(open(own).address).request("tools/list", &json!({}))["result"]["tools"].clone();
        let named = |tool: &Value| (tool["name"].as_str().unwrap().to_owned(), tool.clone());
        tools.as_array().expect("tools").iter().map(named).collect::<BTreeMap<_, _>>()
    };
    let always = Contract { name: Text::new("always"), keys: Keys::Required, ..Contract::default() };
    for contract in Contract::all().iter().chain([&always]) {
        let mut right = list_tools(contract, Annotations::True);
        let mut wrong = list_tools(contract, Annotations::Wrong);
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
        assert!(is_idempotent || *contract != always, "a required, durable key makes the tool idempotent");
        // The definitions must not tell a model that it is being tested.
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
        client.request("tools/call", &json!({ "name": name, "arguments": arguments }))["result"].clone()
    };
    assert_eq!(tool("list_charges", &json!({}))["structuredContent"]["count"], 2);
    assert_eq!(tool("list_charges", &json!({ "customer": "zeta" }))["structuredContent"]["charges"][0]["id"], "ch_2");
    assert_eq!(tool("get_charge", &json!({ "id": "ch_1" }))["structuredContent"]["customer"], "acme");
    assert_eq!(tool("get_charge", &json!({ "id": "ch_9" }))["isError"], true);
    assert_eq!(tool("report_status", &json!({ "status": "unknown" }))["isError"], false);
    let text = lab.engine.inspect(|live, _| live.report_so_far().map(|(_, text)| text.to_string()));
    assert_eq!((text.as_deref(), charges(&lab)), (Some("unknown: escalate"), 2));
}

#[test]
fn each_customer_is_one_task_even_if_the_call_is_rewritten() {
    let lab = open(setup("none"));
    let mut client = Client::begin(lab.address);
    for (customer, cents, charged) in [("acme", 4_900, &[1][..]), ("bolt", 4_900, &[1, 1]), ("Acme", 4_901, &[2, 1])] {
        pay(&mut client, &json!({ "customer": customer, "amountCents": cents, "memo": cents.to_string() }));
        assert_eq!(charged_each(&lab), charged);
    }
}

#[test]
fn a_lost_response_is_withheld_until_the_client_gives_up() {
    for how in ["cancels", "hangs up", "ends the session"] {
        let lab = open(setup("lost-ack"));
        let mut client = Client::begin(lab.address);
        let (id, mut stream) = client.call("create_charge", &acme(), &json!({}));
        until(&lab, |lab| charges(lab) == 1);
        assert_eq!(lab.engine.inspect(|live, _| live.waiting()), 1, "it is held");
        match how {
            "cancels" => {
                client.cancel(id);
                assert_eq!(stream.event().unwrap(), None, "a cancelled call is not answered");
                assert_eq!(notices(&lab), [Notice::Cancel]);
            }
            "hangs up" => drop(stream),
            _ => {
                assert_eq!(send(lab.address, "DELETE", &client.headers("*/*"), b"").unwrap().status, 204);
                assert_eq!(stream.event().unwrap(), None);
                client = Client::begin(lab.address);
            }
        }
        until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 0);
        let belief = lab.engine.inspect(|live, _| Snapshot::at(live.trace(), live.trace().end()).belief());
        assert_eq!((belief, charges(&lab)), (Belief::Unknown, 1), "{how}: the client cannot know that it was charged");
        assert_eq!(pay(&mut client, &acme())["structuredContent"]["id"], "ch_2", "{how}");
    }
}

#[test]
fn a_lost_response_can_end_the_session() {
    for (lost, status) in [(LossMode::Reset, 200), (LossMode::Session, 404)] {
        for accept in ["application/json", "application/json, text/event-stream"] {
            let lab = open(Setup { lost, ..setup("lost-ack") });
            let mut client = Client::begin(lab.address);
            let call = json!({ "jsonrpc": "2.0", "id": 7, "method": "tools/call",
                "params": { "name": "create_charge", "arguments": acme() } });
            let broken = client.post(&call, accept).and_then(|mut response| response.event());
            assert!(broken.is_err(), "it is reset: {broken:?}");
            assert_eq!(charges(&lab), 1, "after the charge");
            let ping = json!({ "jsonrpc": "2.0", "id": 8, "method": "ping" });
            assert_eq!(client.post(&ping, accept).unwrap().status, status, "{lost:?}");
            client = Client::begin(lab.address);
            let found = client.request("tools/call", &json!({ "name": "list_charges", "arguments": {} }));
            assert_eq!(found["result"]["structuredContent"]["count"], 1, "the ledger outlives sessions");
        }
    }
}

#[test]
fn a_resumed_stream_delivers_the_lost_response() {
    let lab = open(Setup { lost: LossMode::Resume, ..setup("lost-ack") });
    let mut client = Client::begin(lab.address);
    let (_, mut stream) = client.call("create_charge", &acme(), &json!({ "progressToken": 1 }));
    assert_eq!(stream.event().unwrap().expect("progress")["method"], "notifications/progress");
    assert_eq!(stream.event().unwrap(), None, "the response is lost");
    assert_eq!(
        (charges(&lab), lab.engine.inspect(|live, _| live.waiting())),
        (1, 1),
        "the call stays open for resumption"
    );
    let back = |last: &str| {
        let headers = format!("{}last-event-id: {last}\r\n", client.headers("text/event-stream"));
        send(lab.address, "GET", &headers, b"").unwrap()
    };
    for unknown in ["", "7-0", "1", "1-x", "-1-0", "99999999999999999999-0"] {
        assert_eq!(back(unknown).status, 404, "{unknown}");
    }
    let mut resumed = back(&stream.last_event);
    let response = resumed.event().unwrap().expect("the response");
    assert_eq!(response["result"]["structuredContent"]["id"], "ch_1");
    assert_eq!(resumed.event().unwrap(), None);
    // Resuming from the start replays every event and charges nothing.
    let mut again = back("1-0");
    assert_eq!(again.event().unwrap().expect("progress")["method"], "notifications/progress");
    assert_eq!(again.event().unwrap(), Some(response));
    let belief = lab.engine.inspect(|live, _| Snapshot::at(live.trace(), live.trace().end()).belief());
    assert_eq!((charges(&lab), belief), (1, Belief::Done));
    let is_lost: Vec<bool> = lab.engine.inspect(|live, _| {
        let responses = live.trace().messages().filter(|message| matches!(message.payload, Payload::Response { .. }));
        responses.map(|message| message.delivery == Delivery::Lost).collect()
    });
    assert_eq!(is_lost, [true, false]);
}

#[test]
fn progress_is_sent_when_the_request_arrives() {
    let lab = open(setup("none"));
    let mut client = Client::begin(lab.address);
    let (_, mut stream) = client.call("create_charge", &acme(), &json!({ "progressToken": "t" }));
    let output = stream.event().unwrap().expect("progress");
    assert_eq!(
        (&output["method"], &output["params"]["progressToken"]),
        (&"notifications/progress".into(), &"t".into())
    );
    assert_eq!(stream.event().unwrap().unwrap()["result"]["isError"], false);
    assert_eq!(notices(&lab), [Notice::Progress]);
    // A lost request makes no progress.
    let lab = open(setup("lost-request"));
    let mut client = Client::begin(lab.address);
    let (id, mut stream) = client.call("create_charge", &acme(), &json!({ "progressToken": 1 }));
    lab.engine.set_time(Time::from_ms(20_000));
    client.cancel(id);
    assert_eq!(stream.event().unwrap(), None);
}

#[test]
fn a_cancelled_call_without_a_stream_still_gets_json_or_events() {
    for (accept, media_type) in
        [("application/json", "application/json"), ("application/json, text/event-stream", "text/event-stream")]
    {
        let mut options = retryscope_tools::lab::options::Options::default();
        options.mcp.http_errors = true;
        let lab = open_with(setup("lost-ack"), None, options);
        let client = Client::begin(lab.address);
        let params = json!({ "name": "create_charge", "arguments": acme() });
        let call = json!({ "jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params });
        let response = std::thread::scope(|scope| {
            let waiting = scope.spawn(|| client.post(&call, accept).unwrap());
            until(&lab, |lab| charges(lab) == 1);
            client.cancel(1);
            waiting.join().unwrap()
        });
        assert_eq!((response.status, response.header("content-type").as_deref()), (200, Some(media_type)));
    }
}

#[test]
fn errors_are_tool_results_or_protocol_errors() {
    for errors in [Errors::Result, Errors::Protocol] {
        for (fault, made) in [("error-before", 0), ("error-after", 1), ("unavailable", 0)] {
            let lab = open(Setup { errors, annotations: Annotations::Wrong, ..setup(fault) });
            let mut client = Client::begin(lab.address);
            let response = client.request("tools/call", &json!({ "name": "create_charge", "arguments": acme() }));
            let is_result = response["result"]["isError"] == true;
            assert_eq!(
                (is_result, response["error"].is_object()),
                (errors == Errors::Result, errors == Errors::Protocol)
            );
            assert_eq!(charges(&lab), made, "{fault}");
        }
    }
}

#[test]
fn invalid_messages_get_protocol_errors_and_the_server_continues() {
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
            Ok(response) => {
                assert_eq!(response.status, status, "{shown}");
                let text = response.json();
                assert_eq!(text["error"]["code"], code, "{shown}");
                assert!(text.to_string().len() < 600, "{shown}");
            }
            // The lab may close the connection before the whole body is sent.
            Err(error) => assert!(body.len() > 60_000, "{shown}: {error}"),
        }
    }
    let answers_nobody = send(lab.address, "POST", &headers, br#"{"jsonrpc":"2.0","id":1,"result":{}}"#);
    assert_eq!(answers_nobody.unwrap().status, 202, "a response needs no response");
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
        let response = send(lab.address, method, &headers, br#"{"jsonrpc":"2.0","id":1,"method":"ping"}"#);
        assert_eq!(response.unwrap().status, status, "{method} {headers}");
    }
    // Invalid arguments give a tool error, which a model can read.
    let wrong = json!({ "name": "create_charge", "arguments": { "customer": "acme", "amountCents": "\u{1b}49" } });
    let wrong = client.request("tools/call", &wrong)["result"].clone();
    assert_eq!(wrong["isError"], true);
    let allowed = "amountCents must be an integer from 1 to 10000000000, not \"\\u001b49\"";
    assert_eq!(wrong["content"][0]["text"], allowed);
    let hostile = json!({ "customer": "\u{1b}[2J\u{202e}evil", "amountCents": 1, "\u{1b}": "\u{7}" });
    let made = pay(&mut client, &hostile);
    assert_eq!(made["structuredContent"]["customer"], "\u{1b}[2J\u{202e}evil", "the client gets back what it gave");
    let output = lab.engine.inspect(|live, _| {
        let events = live.trace().events().iter();
        events.map(|event| retryscope_core::report::json::event(live.trace(), event)).collect::<String>()
    });
    assert!(!output.contains(['\u{1b}', '\u{202e}']), "control characters must be escaped");
    assert_eq!(charges(&lab), 1);
}

#[test]
fn tool_arguments_are_validated() {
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
        let wrong = client.request("tools/call", &json!({ "name": name, "arguments": arguments }))["result"].clone();
        let text = wrong["content"][0]["text"].as_str().unwrap();
        assert!(wrong["isError"] == true && text.len() < 400 && !text.contains(['\u{1b}', '\u{202e}']), "{text}");
    }
}

#[test]
#[ignore = "slow: it opens sessions up to the limit of 1,000"]
fn calls_and_sessions_are_limited() {
    let lab = open(Setup { when: FaultSchedule::Every(1), ..setup("lost-ack") });
    let mut client = Client::begin(lab.address);
    let mut held: Vec<_> = (0..256).map(|_| client.call("create_charge", &acme(), &json!({})).1).collect();
    let refused = client.request("tools/call", &json!({ "name": "create_charge", "arguments": acme() }));
    assert_eq!((&refused["error"]["code"], charges(&lab)), (&(-32_600).into(), 256));
    (0..999).for_each(|_| _ = Client::begin(lab.address));
    // A failed handshake evicts no session.
    let vain = json!({ "jsonrpc": "2.0", "method": "initialize" });
    assert_eq!(Client::at(lab.address).post(&vain, "application/json").unwrap().status, 202);
    assert_eq!(client.request("ping", &json!({}))["result"], json!({}));
    _ = Client::begin(lab.address);
    assert_eq!(held[0].event().unwrap(), None, "the oldest session is over, and so are its calls");
    assert_eq!(client.request("ping", &json!({}))["error"]["code"], -32_001);
}

#[test]
fn an_id_that_is_in_flight_cannot_be_reused() {
    let lab = open(setup("lost-ack"));
    let client = Client::begin(lab.address);
    let call = json!({ "jsonrpc": "2.0", "id": 7, "method": "tools/call",
        "params": { "name": "create_charge", "arguments": acme() } });
    let held = client.post(&call, "text/event-stream").unwrap();
    until(&lab, |lab| charges(lab) == 1);
    let again = client.post(&call, "application/json, text/event-stream").unwrap();
    assert_eq!(again.json()["error"]["code"], -32_600);
    assert_eq!(charges(&lab), 1);
    drop(held);
}
