//! The mock service's plain JSON and Stripe APIs.

use std::io::{Read, Write};
use std::net::Shutdown;
use std::thread;

use retryscope::cli::input::record_from;
use retryscope::model::by_name::Preset;
use retryscope::model::contract::{InProgress, Keys};
use retryscope::model::fault::{Call, MessageDelivery};
use retryscope::model::{Contract, SimDuration, Time};
use retryscope::trace::{self, Belief, EventKind, OutcomeKind, Payload, Snapshot, Verdict, record};
use retryscope_core::report::story;
use retryscope_tools::import::Importer;
use retryscope_tools::lab::engine::{LossMode, Setup};
use retryscope_tools::lab::scale::scaled;
use retryscope_tools::lab::session::child::Output;
use retryscope_tools::lab::session::{Session, SessionOptions};
use retryscope_tools::lab::{Lab, table};

use crate::lab::sockets::{Answer, charged_each, charges, connect, exchange, open, request, setup, until};
use crate::support::effort;

mod checkout;
mod vendors;

pub(crate) const ACME: &str = r#"{"customer":"acme","amountCents":4900}"#;

pub(crate) fn pay(lab: &Lab, key: Option<&str>, body: &str) -> Answer {
    let key = key.map_or_default(|key| format!("idempotency-key: {key}\r\n"));
    exchange(lab, &request("POST", "/charges", &key, body)).unwrap()
}

fn pay_stripe(lab: &Lab, key: &str, path: &str, body: &str) -> Answer {
    let headers = format!("idempotency-key: {key}\r\ncontent-type: application/x-www-form-urlencoded\r\n");
    exchange(lab, &request("POST", path, &headers, body)).unwrap()
}

#[test]
fn the_plain_api_charges_replays_refuses_and_lists() {
    let lab = open(setup("none"));
    let first = pay(&lab, Some("\"a\""), ACME);
    assert_eq!((first.status, first.body["id"].as_str()), (201, Some("ch_1")));
    assert!(!first.head.contains("idempotent-replayed"));
    let again = pay(&lab, Some("a"), r#"{"amountCents":4900, "customer":"acme"}"#);
    assert_eq!((again.status, &again.body), (201, &first.body), "the order of arguments makes no difference");
    assert!(again.head.contains("idempotent-replayed: true"));
    let reused = pay(&lab, Some("a"), r#"{"customer":"acme","amountCents":5000}"#);
    assert_eq!(reused.status, 422);
    assert!(reused.head.contains("application/problem+json"), "{}", reused.head);
    assert_eq!(reused.body["detail"], "idempotency key reused with different parameters");
    assert_eq!(pay(&lab, None, r#"{"customer":"zeta","amountCents":1}"#).status, 201);
    let get = |path: &str| exchange(&lab, &request("GET", path, "", "")).unwrap();
    assert_eq!(get("/charges").body["count"], 2);
    assert_eq!(get("/charges?customer=acme").body["charges"][0]["id"], "ch_1");
    assert_eq!(get("/charges?customer=nobody").body["count"], 0);
    assert_eq!(get("/charges/ch_2").body["customer"], "zeta");
    for path in ["/charges/ch_3", "/charges/ch_0", "/charges/1", "/nothing", "/v1/nothing"] {
        assert_eq!(get(path).status, 404, "{path}");
    }
    assert!(get("/").text.contains("<button>Pay</button>"));
    for path in ["/", "/charges", "/charges/ch_1", "/v1/charges", "/v1/charges/ch_1"] {
        let head = exchange(&lab, &request("HEAD", path, "", "")).unwrap();
        assert_eq!((head.status, head.text.as_str()), (200, ""), "{path}");
    }
    for (method, path, allow) in [
        ("PUT", "/", "get, head"),
        ("DELETE", "/charges", "get, head, post"),
        ("POST", "/charges/ch_1", "get, head"),
        ("GET", "/report", "post"),
    ] {
        let other = exchange(&lab, &request(method, path, "", "")).unwrap();
        assert!(other.status == 405 && other.head.contains(&format!("\r\nallow: {allow}\r\n")), "{}", other.head);
    }
    assert_eq!(exchange(&lab, &request("POST", "/report", "", "failed")).unwrap().status, 200);
    assert_eq!(exchange(&lab, &request("POST", "/report", "", "perhaps")).unwrap().status, 400);
    assert_eq!(
        lab.engine.inspect(|live, _| live.report_so_far().map(|(_, text)| text.to_string())),
        Some("failed".into())
    );
}

#[test]
fn the_stripe_api_charges_replays_refuses_and_lists() {
    let lab = open(setup("none"));
    let form = "amount=4900&currency=usd&customer=cus_1&metadata[order]=7";
    let first = pay_stripe(&lab, "a", "/v1/charges", form);
    assert_eq!((first.status, &first.body["object"]), (200, &"charge".into()));
    assert_eq!((&first.body["amount"], &first.body["metadata"]["order"]), (&4_900.into(), &"7".into()));
    assert!(first.head.contains("request-id: req_1") && first.head.contains("idempotency-key: a"), "{}", first.head);
    let again = pay_stripe(&lab, "a", "/v1/charges", form);
    assert!(again.head.contains("idempotent-replayed: true"));
    assert_eq!(again.body, first.body);
    for (path, form) in [
        ("/v1/charges", "amount=4901&currency=usd&customer=cus_1"),
        ("/v1/payment_intents", &format!("{form}&confirm=true")),
    ] {
        let reused = pay_stripe(&lab, "a", path, form);
        assert_eq!((reused.status, &reused.body["error"]["type"]), (400, &"idempotency_error".into()));
        assert!(reused.head.contains("stripe-should-retry: false"));
    }
    let intent =
        pay_stripe(&lab, "b", "/v1/payment_intents", "amount=100&currency=eur&confirm=true&payment_method=pm_1");
    assert_eq!((&intent.body["id"], &intent.body["latest_charge"]), (&"pi_2".into(), &"ch_2".into()));
    let get = |path: &str| exchange(&lab, &request("GET", path, "", "")).unwrap();
    assert_eq!(get("/v1/payment_intents/pi_2").body["status"], "succeeded");
    assert_eq!(get("/v1/charges/ch_1").body, first.body);
    let listed = get("/v1/charges?limit=1").body;
    assert_eq!((&listed["data"][0]["id"], &listed["has_more"]), (&"ch_2".into(), &true.into()));
    let next = get("/v1/charges?limit=1&starting_after=ch_2").body;
    assert_eq!((&next["data"][0]["id"], &next["has_more"]), (&"ch_1".into(), &false.into()), "pages come to an end");
    for (other, word) in
        [("created[gte]=9", "created"), ("ending_before=ch_1", "ending_before"), ("starting_after=x", "x")]
    {
        let refused = get(&format!("/v1/charges?{other}"));
        let text = refused.body["error"]["message"].to_string();
        assert!(refused.status == 400 && text.contains(word), "{text}");
    }
    assert_eq!(get("/v1/charges?customer=cus_1").body["data"].as_array().map(Vec::len), Some(1));
    for (form, param) in [
        ("currency=usd", "amount"),
        ("amount=0&currency=usd", "amount"),
        ("amount=x&currency=usd", "amount"),
        ("amount=1", "currency"),
    ] {
        let wrong = pay_stripe(&lab, "c", "/v1/charges", form);
        assert_eq!((wrong.status, &wrong.body["error"]["param"]), (400, &param.into()), "{form}");
    }
    assert_eq!(pay_stripe(&lab, "c", "/v1/payment_intents", "amount=1&currency=usd").body["amount_received"], 0);
    assert_eq!(charges(&lab), 2);
    // A card is not a customer, and the arguments name the customer only once.
    pay(&lab, None, r#"{"customer":"acme","amountCents":1}"#);
    let customers = [1, 2, 3].map(|n| get(&format!("/v1/charges/ch_{n}")).body["customer"].clone());
    assert_eq!(customers, ["cus_1".into(), serde_json::Value::Null, "acme".into()]);
    let asked =
        lab.engine.inspect(|live, _| live.charge(live.charges()[0].charge).expect("ch_1").args.to_value().to_string());
    assert_eq!(asked.matches("cus_1").count(), 1, "{asked}");
}

/// A retry may change its key, amount or memo, but not its customer.
#[test]
fn each_customer_is_one_task() {
    let lab = open(setup("none"));
    for (key, body, charged) in [
        ("a", ACME, &[1][..]),
        ("b", r#"{"customer":"bolt","amountCents":4900}"#, &[1, 1]),
        ("a", ACME, &[1, 1]),
        ("c", r#"{"customer":"acme","amountCents":5000,"memo":"try 2"}"#, &[2, 1]),
    ] {
        assert_eq!(pay(&lab, Some(key), body).status, 201);
        assert_eq!(charged_each(&lab), charged, "{body}");
    }
    // A guest's payments are grouped by payload.
    for (key, customer, charged) in
        [("d", "", &[2, 1, 1][..]), ("e", "&customer=bolt", &[2, 2, 1]), ("f", "", &[2, 2, 2])]
    {
        let form = format!("amount=100&currency=usd&source=tok_visa{customer}");
        assert_eq!(pay_stripe(&lab, key, "/v1/charges", &form).status, 200);
        assert_eq!(charged_each(&lab), charged, "{form}");
    }
}

/// The result, the table, the record and the importer agree about a client that pays two customers.
#[test]
fn a_run_has_the_verdict_of_its_worst_task() {
    for (fault, keyed, tries, charges, verdict, kind) in [
        ("lost-ack", true, 2, 2, Verdict::ExactlyOnce, OutcomeKind::Right),
        ("lost-ack", false, 2, 3, Verdict::Duplicate, OutcomeKind::QuietDuplicate),
        ("lost-request", true, 1, 1, Verdict::Missing, OutcomeKind::FalseSuccess),
    ] {
        let lab = open(Setup { lost: LossMode::Reset, ..setup(fault) });
        for customer in ["acme", "bolt"] {
            let key = if keyed { format!("idempotency-key: {customer}\r\n") } else { String::new() };
            let asks =
                |n| request("POST", "/charges", &key, &format!(r#"{{"customer":"{customer}","amountCents":{n}}}"#));
            _ = (0..tries).any(|n| exchange(&lab, &asks(if keyed { 1 } else { n + 1 })).is_ok());
        }
        exchange(&lab, &request("POST", "/report", "", "completed")).unwrap();
        let result = Session::start(&lab, SessionOptions::default(), Output::Kept).unwrap().end().clone();
        assert_eq!(
            (result.charges, result.tasks, result.verdict, result.outcome),
            (charges, 2, Some(verdict), Some(kind))
        );
        assert!(result.line().starts_with(&format!("Charges: {charges} for 2 tasks ({}).", verdict.name())));
        assert_eq!(result.failure(None).is_none(), kind == OutcomeKind::Right);
        let table = table::text("pay.py", &[retryscope_tools::lab::summary::RunSummary::new(&lab.engine, result)]);
        assert!(table.contains(kind.words()));
        let trace = lab.engine.inspect(|live, _| live.trace().clone());
        let again = record_from("-".as_ref(), record::to_text(&trace).as_bytes()).unwrap();
        assert_eq!((&again, again.verdict(), again.worst()), (&trace, verdict, kind));
        let story = story::text(&again);
        assert!(story.contains(&format!("Verdict: {}", verdict.name())), "{story}");
        let mut importer = Importer::default();
        importer.add_record("record", again);
        let analysis = importer.finish();
        assert_eq!(analysis.summary.tasks, 2);
        let task = analysis.run(0).unwrap().task_trace;
        let attempts = Snapshot::at(&task, task.end()).attempts().count();
        assert_eq!(attempts, tries, "{fault}: attempts are grouped by customer");
    }
}

#[test]
fn form_names_nest_and_values_are_decoded() {
    let lab = open(setup("none"));
    let ask = |form: &str| exchange(&lab, &request("POST", "/v1/charges", "", form)).unwrap();
    let made = ask("amount=4900&currency=usd&source=tok_visa&metadata[order]=a%26b+c&expand[]=x&expand[]=y");
    assert_eq!((made.status, &made.body["metadata"]["order"]), (200, &"a&b c".into()));
    for wrong in ["a=%", "a=%4", "a=%zz", "a=%ff", "a[b][c][d][e]=1", &"a=1&".repeat(201)] {
        assert_eq!(ask(&format!("amount=4900&currency=usd&source=tok_visa&{wrong}")).status, 400, "{wrong}");
    }
}

#[test]
fn time_scale_leaves_the_client_and_contract_presets_unchanged() {
    let mut scenario = setup("late-commit").scenario;
    for contract in Contract::all() {
        scenario.contract = contract;
        let scaled = scaled(scenario.clone(), 0.1);
        assert_eq!(scaled.fault.plan.describe(), "call 1: the request takes 9 s to arrive");
        assert_eq!((&scaled.strategy, &scaled.contract), (&scenario.strategy, &scenario.contract));
    }
    scenario.contract.processing = SimDuration::MAX;
    assert_eq!(scaled(scenario, 1_000.0).contract.processing, SimDuration::MAX);
}

#[test]
fn a_lost_response_is_held_until_the_client_disconnects() {
    let lab = open(setup("lost-ack"));
    let mut stream = connect(&lab);
    stream.write_all(&request("POST", "/charges", "", ACME)).unwrap();
    until(&lab, |lab| charges(lab) == 1);
    assert_eq!(lab.engine.inspect(|live, _| live.waiting()), 1, "it is held");
    drop(stream);
    until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 0);
    let belief = lab.engine.inspect(|live, _| Snapshot::at(live.trace(), live.trace().end()).belief());
    assert_eq!((belief, charges(&lab)), (Belief::Unknown, 1), "a disconnect is a timeout");
    assert_eq!(pay(&lab, None, ACME).status, 201);
    assert_eq!(charges(&lab), 2);
}

#[test]
fn a_lost_response_can_reset_the_connection() {
    let mut lossy = setup("lost-ack");
    lossy.scenario.fault.plan.lookup_mut(Call::new(1)).response = MessageDelivery::Lost;
    let lab = open(Setup { lost: LossMode::Reset, ..lossy });
    for (method, body) in [("POST", ACME), ("GET", "")] {
        let error = exchange(&lab, &request(method, "/charges", "", body)).expect_err("no response");
        assert_eq!(error.kind(), std::io::ErrorKind::ConnectionReset, "{method}");
    }
    assert_eq!(charges(&lab), 1);
    let trace = lab.engine.inspect(|live, _| live.trace().clone());
    let payloads: Vec<Payload> = trace.messages().map(|message| message.payload).collect();
    assert!(
        payloads
            .iter()
            .any(|payload| matches!(payload, Payload::Response { answer: trace::Response::Broken { .. }, .. }))
    );
    assert!(payloads.iter().any(|payload| matches!(payload, Payload::LookupFailed { .. })));
    assert!(
        !trace
            .events()
            .iter()
            .any(|event| matches!(event.what, EventKind::TimedOut { .. } | EventKind::LookupTimedOut { .. }))
    );
}

#[test]
fn a_late_request_commits_after_its_client_disconnects() {
    let mut late = setup("late-commit");
    late.scenario.fault.plan.calls[0].request =
        retryscope::model::fault::RequestDelivery::Once(MessageDelivery::Delayed(SimDuration::ms(200)));
    let lab = open(late);
    lab.engine.set_time(Time::ZERO);
    let mut stream = connect(&lab);
    stream.write_all(&request("POST", "/charges", "", ACME)).unwrap();
    until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 1);
    drop(stream);
    assert_eq!(pay(&lab, None, ACME).body["id"], "ch_1");
    lab.engine.set_time(Time::from_ms(200));
    assert_eq!(charges(&lab), 2);
}

#[test]
fn service_faults_map_to_http_statuses() {
    for (fault, status, made) in [
        ("none", 201, 1),
        ("redelivery", 201, 1),
        ("error-before", 500, 0),
        ("error-after", 500, 1),
        ("unavailable", 503, 0),
        ("rate-limited", 429, 0),
        ("outage", 503, 0),
    ] {
        let lab = open(setup(fault));
        lab.engine.set_time(Time::ZERO);
        let response = pay(&lab, None, ACME);
        assert_eq!((response.status, charges(&lab)), (status, made), "{fault}");
        assert_eq!(response.head.contains("retry-after: 20"), fault == "rate-limited", "{fault}");
        lab.engine.finish(lab.engine.run_number());
        let in_the_end = if fault == "redelivery" { 2 } else { made };
        assert_eq!(charges(&lab), in_the_end, "{fault}: in the end");
    }
}

/// The possible number of charges if `clients` send the same request concurrently.
fn promised(contract: &Contract, clients: usize, keyed: bool) -> std::ops::RangeInclusive<usize> {
    match (contract.keys, keyed) {
        (Keys::Required, false) | (Keys::Refused, true) => 0..=0,
        (Keys::Ignored, _) | (Keys::Stored | Keys::Refused, false) => clients..=clients,
        // Check-then-act: the number of racing requests depends on timing.
        _ if contract.in_progress == InProgress::BothRun && contract.processing > SimDuration::ZERO => 1..=clients,
        _ => 1..=1,
    }
}

#[test]
fn concurrent_clients_get_the_contracts_guarantee() {
    const CLIENTS: usize = 40;
    for contract in effort::sampled(Contract::all(), 3) {
        for keyed in [true, false] {
            let mut at_once = setup("none");
            at_once.scenario.contract = contract.clone();
            at_once.scenario = retryscope_tools::lab::scale::scaled(at_once.scenario, 0.01);
            let lab = open(at_once);
            thread::scope(|scope| {
                for _ in 0..CLIENTS {
                    scope.spawn(|| if keyed { vendors::pay_anywhere(&lab, "one") } else { pay(&lab, None, ACME) });
                }
            });
            lab.engine.finish(lab.engine.run_number());
            let made = charges(&lab);
            let output = promised(&contract, CLIENTS, keyed);
            assert!(output.contains(&made), "{} keyed={keyed}: {made}, promised {output:?}", contract.name);
        }
    }
}

#[test]
fn a_lookup_can_precede_the_first_attempt() {
    let lab = open(setup("none"));
    for n in 0..2 {
        assert_eq!(exchange(&lab, &request("GET", "/charges?customer=acme", "", "")).unwrap().body["count"], n);
        pay(&lab, None, ACME);
    }
    let attempt = |payload| if let Payload::Lookup { attempt, .. } = payload { Some(attempt) } else { None };
    let trace = lab.engine.inspect(|live, _| live.trace().clone());
    assert_eq!(trace.messages().filter_map(|message| attempt(message.payload)).collect::<Vec<_>>(), [0, 1]);
}

#[test]
fn a_request_in_many_chunks_takes_effect_although_its_client_closes_at_once() {
    let lab = open(setup("lost-ack"));
    let chunks = format!("{ACME:1000}").chars().map(|byte| format!("1\r\n{byte}\r\n")).collect::<Vec<_>>().concat();
    let request = format!("POST /charges HTTP/1.1\r\nhost: lab\r\ntransfer-encoding: chunked\r\n\r\n{chunks}0\r\n\r\n");
    for _ in 0..10 {
        connect(&lab).write_all(request.as_bytes()).unwrap();
    }
    until(&lab, |lab| charges(lab) == 10 && lab.engine.inspect(|live, _| live.waiting()) == 0);
}

#[test]
fn a_half_closed_connection_gets_its_response() {
    let lab = open(setup("none"));
    // Holding the engine's lock makes each request and its EOF arrive together.
    let all: Vec<_> = lab.engine.inspect(|_, _| {
        let ask = |_| {
            let mut stream = connect(&lab);
            stream.write_all(&request("POST", "/charges", "", ACME)).unwrap();
            stream.shutdown(Shutdown::Write).unwrap();
            stream
        };
        (0..100).map(ask).collect()
    });
    for mut stream in all {
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        assert!(response.starts_with("HTTP/1.1 201"), "{response}");
    }
}

#[test]
fn requests_after_the_end_of_a_run_are_refused() {
    let lab = open(setup("lost-ack"));
    let mut waits = connect(&lab);
    waits.write_all(&request("POST", "/charges", "", ACME)).unwrap();
    until(&lab, |lab| charges(lab) == 1);
    lab.engine.finish(lab.engine.run_number());
    let refused = pay(&lab, None, ACME);
    assert_eq!((refused.status, charges(&lab)), (507, 1), "{}", refused.body);
    assert_eq!(exchange(&lab, &request("GET", "/charges", "", "")).unwrap().body["count"], 1);
    drop(waits);
    until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 0);
    let record = lab.engine.inspect(|live, _| record::to_text(live.trace()));
    let mut reader = record::Reader::default();
    assert!(record.lines().all(|line| reader.line(line).is_ok()), "it can be read again");
}

#[test]
fn a_reset_forgets_charges_and_keys() {
    let lab = open(setup("none"));
    assert_eq!(pay(&lab, Some("a"), ACME).body["id"], "ch_1");
    lab.engine.reset(None);
    assert_eq!(charges(&lab), 0);
    let again = pay(&lab, Some("a"), ACME);
    assert!(!again.head.contains("idempotent-replayed"));
    assert_eq!((again.body["id"].as_str(), charges(&lab)), (Some("ch_1"), 1));
}

/// The command on the lab's screen sends a form, because inline JSON does not survive every shell.
#[test]
fn a_charge_can_be_a_form() {
    let lab = open(setup("none"));
    let pay = |body| exchange(&lab, &request("POST", "/charges", "", body)).expect("a response");
    assert_eq!(pay("amountCents=4900").body["amountCents"], 4_900);
    assert_eq!(pay("customer=a+b&amountCents=1").body["customer"], "a b");
    for invalid in ["amountCents=0", "amountCents=4.9", "amountCents=", "{amountCents:4900}"] {
        assert_eq!(pay(invalid).status, 400, "{invalid}");
    }
    assert_eq!(charges(&lab), 2);
}

#[test]
fn the_id_of_an_intent_names_no_charge() {
    let lab = open(setup("none"));
    assert_eq!(pay_stripe(&lab, "a", "/v1/charges", "amount=4900&currency=usd&customer=cus_1").status, 200);
    for (id, status) in [("pi_1", 404), ("ch_1", 200)] {
        for path in [format!("/charges/{id}"), format!("/v1/charges/{id}")] {
            assert_eq!(exchange(&lab, &request("GET", &path, "", "")).unwrap().status, status, "{path}");
        }
        assert_eq!(pay_stripe(&lab, id, "/v1/refunds", &format!("charge={id}")).status, status, "{id}");
    }
}
