//! Replays each simulated run over MCP and expects the same ledger.
//!
//! The test sets the lab's clock, so times match to the millisecond on any machine.

use std::collections::BTreeMap;
use std::thread;

use retryscope::model::by_name::Preset;
use retryscope::model::{Contract, Fault, Scenario, Strategy, Time, gallery};
use retryscope::sim::simulate;
use retryscope::trace::{EventKind, Payload, Report, Response, Trace};
use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::Setup;
use serde_json::{Value, json};

use super::client::{Client, Response as Stream};
use super::{open, until};

/// The time and key of each charge, and the reported status.
fn outcome(trace: &Trace) -> (Vec<(Time, Option<String>)>, Option<Report>) {
    let mut ledger = Vec::new();
    let mut reported = None;
    for event in trace.events() {
        match event.what {
            EventKind::Committed { key, .. } => ledger.push((event.at, key.map(|key| trace.key_text(key)))),
            EventKind::Reported(report) => reported = Some(report),
            _ => {}
        }
    }
    (ledger, reported)
}

/// Whether a tool result expresses the simulator's response.
fn matches_response(result: &Value, answer: Response) -> bool {
    match answer {
        Response::Success { charge, replayed } => {
            let is_replay = result["_meta"]["idempotentReplayed"] == true;
            let output = &result["structuredContent"];
            let own = charge.map_or_else(|| output["done"] == true, |charge| output["id"] == charge.to_string());
            own && is_replay == replayed
        }
        Response::Refused(refusal) => result["isError"] == true && result["content"][0]["text"] == refusal.to_string(),
        Response::Broken { .. } => false,
        Response::Error { .. } => result["isError"] == true && result["content"][0]["text"] == "the service failed",
    }
}

struct Agent<'a> {
    lab: &'a Lab,
    trace: &'a Trace,
    client: Client,
    calls: BTreeMap<u32, (u32, Stream)>,
    last: Option<u32>,
    lookup: Option<(u32, Stream)>,
}

impl Agent<'_> {
    fn replay(&mut self, scenario: &Scenario) {
        for event in self.trace.events() {
            self.lab.engine.set_time(event.at);
            match event.what {
                EventKind::Sent(message) => match message.payload {
                    Payload::Request { copy_of: None, key, args, call, .. } => {
                        let mut arguments = self.trace.args(args).to_value();
                        if let Some(key) = key {
                            arguments["idempotencyKey"] = self.trace.key_text(key).into();
                        }
                        let called = self.client.call("create_charge", &arguments, &json!({}));
                        until(self.lab, |lab| lab.engine.inspect(|live, _| live.calls()) == call as usize);
                        self.calls.insert(call, called);
                        self.last = Some(call);
                    }
                    Payload::Lookup { number, .. } => {
                        let customer = scenario.task.args.customer().unwrap().to_string();
                        let called = self.client.call("list_charges", &json!({ "customer": customer }), &json!({}));
                        until(self.lab, |lab| lab.engine.inspect(|live, _| live.lookups()) == number as usize);
                        self.lookup = Some(called);
                    }
                    _ => {}
                },
                EventKind::Arrived(id) => match self.trace.message(id).payload {
                    Payload::Response { call, answer, .. } => {
                        let (_, mut stream) = self.calls.remove(&call).unwrap();
                        let message = stream.event().unwrap().unwrap();
                        assert!(matches_response(&message["result"], answer), "{answer:?}: {message}");
                    }
                    Payload::LookupResult { found, .. } => {
                        let (_, mut stream) = self.lookup.take().unwrap();
                        let message = stream.event().unwrap().unwrap();
                        let listed = message["result"]["structuredContent"]["charges"].as_array().map_or(0, Vec::len);
                        assert_eq!(listed > 0, found.is_some(), "{message}");
                    }
                    Payload::LookupFailed { .. } => {
                        let (_, mut stream) = self.lookup.take().unwrap();
                        let message = stream.event().unwrap().unwrap();
                        assert_eq!(message["result"]["isError"], true, "{message}");
                    }
                    _ => {}
                },
                EventKind::TimedOut { .. } => {
                    let call = self.last.unwrap();
                    self.give_up(call);
                }
                EventKind::LookupTimedOut { .. } => {
                    if let Some((id, stream)) = self.lookup.take() {
                        self.stop(id, stream);
                    }
                }
                EventKind::Reported(report) => {
                    let word = match report {
                        Report::Completed => "completed",
                        Report::Failed | Report::FailedBecause(_) => "failed",
                        Report::UnknownEscalate => "unknown",
                    };
                    let (_, mut stream) = self.client.call("report_status", &json!({ "status": word }), &json!({}));
                    assert_eq!(stream.event().unwrap().unwrap()["result"]["isError"], false);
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

    /// Cancels a call and waits until the engine has recorded that.
    fn stop(&self, id: u32, mut stream: Stream) {
        let waiting = self.lab.engine.inspect(|live, _| live.waiting());
        self.client.cancel(id);
        assert_eq!(stream.event().unwrap(), None);
        until(self.lab, |lab| lab.engine.inspect(|live, _| live.waiting()) < waiting);
    }
}

fn assert_agreement(scenario: &Scenario) {
    let trace = simulate(scenario).unwrap();
    let lab = open(Setup::new(scenario.clone()));
    lab.engine.set_time(Time::ZERO);
    let client = Client::begin(lab.address);
    let mut agent = Agent { lab: &lab, trace: &trace, client, calls: BTreeMap::new(), last: None, lookup: None };
    agent.replay(scenario);
    lab.engine.finish(lab.engine.run_number());
    let (ledger, reported) = outcome(&trace);
    let (own, text) = lab.engine.inspect(|live, _| outcome(live.trace()));
    let name = format!("{} under {} with {}", scenario.strategy.name, scenario.fault.name, scenario.contract.name);
    assert_eq!(own, ledger, "{name}");
    let plain = |report: Option<Report>| match report {
        Some(Report::FailedBecause(_)) => Some(Report::Failed),
        other => other,
    };
    assert_eq!(plain(text), plain(reported), "{name}");
}

#[test]
fn every_strategy_fault_and_contract_matches_the_simulator() {
    let faults = Fault::all();
    let contracts = Contract::all();
    let runs = 4 * faults.len() * contracts.len();
    assert!(runs > 400, "all of them: {runs}");
    thread::scope(|scope| {
        for (strategy, offset) in Strategy::presets().into_iter().zip(0..) {
            let faults = &faults;
            let contracts = &contracts;
            scope.spawn(move || {
                let pairs = faults.iter().flat_map(|fault| contracts.iter().map(move |contract| (fault, contract)));
                let (offset, step) = if crate::support::effort::is_thorough() { (0, 1) } else { (offset, 19) };
                for (fault, contract) in pairs.skip(offset).step_by(step) {
                    let usual = Scenario::new(strategy.clone(), fault.clone());
                    assert_agreement(&Scenario { contract: contract.clone(), ..usual });
                }
            });
        }
    });
}

#[test]
fn expired_locks_and_keys_without_effects_match_the_simulator() {
    let cases = gallery::cases().filter(|(name, _)| name.starts_with("22-") || name.starts_with("23-"));
    assert_eq!(cases.map(|(_, scenario)| assert_agreement(&scenario)).count(), 2);
}
