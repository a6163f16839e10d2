//! An agent over MCP and the simulator come to the same: every named run again, its client a scripted one on a socket.
//!
//! The client does what the simulated one does, when it does it: the lab's clock is told the time. So the ledger is the
//! same to the millisecond, and no machine is too slow.

use std::collections::BTreeMap;
use std::thread;

use retryscope::lab::Lab;
use retryscope::lab::engine::Setup;
use retryscope::model::by_name::Preset;
use retryscope::model::{Contract, Fault, Scenario, Strategy, Time, gallery};
use retryscope::sim::simulate;
use retryscope::trace::{Answer, Payload, Report, Trace, What};
use serde_json::{Value, json};

use super::client::{Answer as Stream, Client};
use super::{open, until};

/// What both ends came to: charges with their times and keys, and what was reported.
fn came_to(trace: &Trace) -> (Vec<(Time, Option<String>)>, Option<Report>) {
    let mut ledger = Vec::new();
    let mut reported = None;
    for event in trace.events() {
        match event.what {
            What::Committed { key, .. } => ledger.push((event.at, key.map(|key| trace.key_text(key)))),
            What::Reported(report) => reported = Some(report),
            _ => {}
        }
    }
    (ledger, reported)
}

/// What a result must say where this answer arrived.
fn says(result: &Value, answer: Answer) -> bool {
    match answer {
        Answer::Success { charge, replayed } => {
            let is_replay = result["_meta"]["idempotentReplayed"] == true;
            let told = &result["structuredContent"];
            let own = charge.map_or_else(|| told["done"] == true, |charge| told["id"] == charge.to_string());
            own && is_replay == replayed
        }
        Answer::Refused(refusal) => result["isError"] == true && result["content"][0]["text"] == refusal.to_string(),
        Answer::Broken { .. } => false,
        Answer::Error { .. } => result["isError"] == true && result["content"][0]["text"] == "the service failed",
    }
}

struct Agent<'a> {
    lab: &'a Lab,
    trace: &'a Trace,
    client: Client,
    calls: BTreeMap<u32, (u32, Stream)>,
    last: Option<u32>,
    looks: Option<(u32, Stream)>,
}

impl Agent<'_> {
    fn lives_through(&mut self, scenario: &Scenario) {
        for event in self.trace.events() {
            self.lab.engine.tell_time(event.at);
            match event.what {
                What::Sent(message) => match message.payload {
                    Payload::Request { copy_of: None, key, args, call, .. } => {
                        let mut arguments = self.trace.args(args).to_value();
                        if let Some(key) = key {
                            arguments["idempotencyKey"] = self.trace.key_text(key).into();
                        }
                        let called = self.client.call("create_charge", &arguments, &json!({}));
                        until(self.lab, |lab| lab.engine.see(|live, _| live.calls()) == call as usize);
                        self.calls.insert(call, called);
                        self.last = Some(call);
                    }
                    Payload::Lookup { number, .. } => {
                        let customer = scenario.task.args.customer().expect("a customer").to_string();
                        let called = self.client.call("list_charges", &json!({ "customer": customer }), &json!({}));
                        until(self.lab, |lab| lab.engine.see(|live, _| live.lookups()) == number as usize);
                        self.looks = Some(called);
                    }
                    _ => {}
                },
                What::Arrived(id) => match self.trace.message(id).payload {
                    Payload::Response { call, answer, .. } => {
                        let (_, mut stream) = self.calls.remove(&call).expect("a call that waits");
                        let came = stream.event().expect("a stream").expect("an answer");
                        assert!(says(&came["result"], answer), "{answer:?}: {came}");
                    }
                    Payload::Finding { found, .. } => {
                        let (_, mut stream) = self.looks.take().expect("a lookup that waits");
                        let came = stream.event().expect("a stream").expect("an answer");
                        let listed = came["result"]["structuredContent"]["charges"].as_array().map_or(0, Vec::len);
                        assert_eq!(listed > 0, found.is_some(), "{came}");
                    }
                    Payload::LookupFailed { .. } => {
                        let (_, mut stream) = self.looks.take().expect("a lookup that waits");
                        let came = stream.event().expect("a stream").expect("an answer");
                        assert_eq!(came["result"]["isError"], true, "{came}");
                    }
                    _ => {}
                },
                What::TimedOut { .. } => {
                    let call = self.last.expect("a call");
                    self.give_up(call);
                }
                What::LookupTimedOut { .. } => {
                    if let Some((id, stream)) = self.looks.take() {
                        self.stop(id, stream);
                    }
                }
                What::Reported(report) => {
                    let word = match report {
                        Report::Completed => "completed",
                        Report::Failed | Report::FailedBecause(_) => "failed",
                        Report::UnknownEscalate => "unknown",
                    };
                    let (_, mut stream) = self.client.call("report_status", &json!({ "status": word }), &json!({}));
                    assert_eq!(stream.event().expect("a stream").expect("an answer")["result"]["isError"], false);
                }
                _ => {}
            }
        }
    }

    fn give_up(&mut self, call: u32) {
        if let Some((id, stream)) = self.calls.remove(&call) {
            self.stop(id, stream);
        }
    }

    /// Gives a call up, and waits until the lab knows.
    fn stop(&self, id: u32, mut stream: Stream) {
        let waiting = self.lab.engine.see(|live, _| live.waiting());
        self.client.cancel(id);
        assert_eq!(stream.event().expect("an end"), None);
        until(self.lab, |lab| lab.engine.see(|live, _| live.waiting()) < waiting);
    }
}

fn agrees(scenario: &Scenario) {
    let trace = simulate(scenario).expect("a short run");
    let lab = open(Setup::new(scenario.clone()));
    lab.engine.tell_time(Time::ZERO);
    let client = Client::begin(lab.address);
    let mut agent = Agent { lab: &lab, trace: &trace, client, calls: BTreeMap::new(), last: None, looks: None };
    agent.lives_through(scenario);
    lab.engine.finish(lab.engine.run());
    let (ledger, reported) = came_to(&trace);
    let (own, said) = lab.engine.see(|live, _| came_to(live.trace()));
    let name = format!("{} under {} with {}", scenario.strategy.name, scenario.fault.name, scenario.contract.name);
    assert_eq!(own, ledger, "{name}");
    let plain = |report: Option<Report>| match report {
        Some(Report::FailedBecause(_)) => Some(Report::Failed),
        other => other,
    };
    assert_eq!(plain(said), plain(reported), "{name}");
}

#[test]
fn an_agent_of_each_strategy_comes_to_the_same_under_every_fault_and_contract() {
    let faults = Fault::all();
    let contracts = Contract::all();
    let runs = 4 * faults.len() * contracts.len();
    assert!(runs > 400, "all of them: {runs}");
    thread::scope(|scope| {
        for strategy in Strategy::presets() {
            let faults = &faults;
            let contracts = &contracts;
            scope.spawn(move || {
                for fault in faults {
                    for contract in contracts {
                        let usual = Scenario::new(strategy.clone(), fault.clone());
                        agrees(&Scenario { contract: contract.clone(), ..usual });
                    }
                }
            });
        }
    });
}

#[test]
fn a_lock_that_ends_and_a_key_without_effect_come_to_the_same() {
    let cases = gallery::cases().filter(|(name, _)| name.starts_with("22-") || name.starts_with("23-"));
    assert_eq!(cases.map(|(_, scenario)| agrees(&scenario)).count(), 2);
}
