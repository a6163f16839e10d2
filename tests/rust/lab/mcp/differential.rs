//! Compares the lab's verdict with an MCP server's own count, for seeded combinations of server, client and fault.
//!
//! `RETRYSCOPE_CASES=2000 cargo test --test rust lab::mcp::differential -- --nocapture` runs a larger sample.

use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::time::Duration;

use retryscope::sim::live::FaultSchedule;
use retryscope::trace::Verdict;
use retryscope_tools::lab::engine::{LossMode, Setup};
use retryscope_tools::lab::options::Options;
use retryscope_tools::lab::{faults, scale};
use serde_json::{Value, json};

use super::buyer::Buyer;
use super::shop::{Behaviour, Deduplication, ResultStyle, Shop, TRANSPORTS};
use crate::lab::seeded::Random;
use crate::lab::sockets::setup;

const DEFAULT_CASES: u64 = 500;
/// Rare combinations beyond the quick sample, for which a simpler rule gives a false pass.
const HARD_SEEDS: [u64; 2] = [162, 3_163];
const FAULTS: [&str; 9] = [
    "none",
    "lost-ack",
    "lost-ack",
    "lost-request",
    "redelivery",
    "concurrent",
    "error-before",
    "error-after",
    "rate-limited",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum KeyUse {
    None,
    PerTask,
    PerAttempt,
    /// A defect: one key for all tasks.
    Constant,
}

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent choices")]
struct Case {
    server: Behaviour,
    fault: &'static str,
    schedule: FaultSchedule,
    /// The user and item of each task.
    tasks: &'static [(&'static str, &'static str)],
    attempts: u32,
    key_use: KeyUse,
    key_path: &'static [&'static str],
    /// An argument that changes with each attempt.
    changing: Option<&'static str>,
    has_count: bool,
    states_effects: bool,
    names_task: bool,
    http_errors: bool,
}

impl Case {
    fn generate(seed: u64) -> Self {
        use Deduplication::{AcrossUsers, FailsFirst, Marked, Silent};
        use ResultStyle::{AfterConfirmation, Constant, Numbered, Structured, TaskHandle};
        let mut random = Random::new(seed);
        Self {
            server: Behaviour {
                transport: random.pick(&TRANSPORTS),
                deduplication: random.pick(&[Deduplication::None, Marked, Silent, AcrossUsers, FailsFirst]),
                style: random.pick(&[Structured, Numbered, Constant, AfterConfirmation, TaskHandle]),
            },
            fault: random.pick(&FAULTS),
            schedule: random.pick(&[FaultSchedule::AsPlanned, FaultSchedule::AsPlanned, FaultSchedule::Every(2)]),
            tasks: random.pick(&[
                &[("a", "book")][..],
                &[("a", "book"), ("a", "pen")],
                &[("a", "book"), ("b", "book")],
            ]),
            attempts: random.pick(&[1, 3, 3]),
            key_use: random.pick(&[
                KeyUse::None,
                KeyUse::PerTask,
                KeyUse::PerTask,
                KeyUse::PerAttempt,
                KeyUse::Constant,
            ]),
            key_path: random.pick(&[
                &["arguments", "idempotencyKey"][..],
                &["arguments", "options", "idempotency_key"],
                &["_meta", "idempotencyKey"],
            ]),
            changing: random.pick(&[None, None, Some("note"), Some("ts"), Some("hint")]),
            has_count: random.pick(&[false, true]),
            names_task: random.pick(&[false, true]),
            http_errors: random.pick(&[false, true]),
            states_effects: random.pick(&[false, true]),
        }
    }

    fn options(&self) -> Options {
        let mut options = Options { key: self.names_task.then(|| "reference".to_owned()), ..Options::default() };
        if self.states_effects {
            options.expect = NonZeroU32::new(self.tasks.len().try_into().unwrap());
        }
        options.mcp.count_tool = self.has_count.then(|| "count".parse().unwrap());
        options.mcp.http_errors = self.http_errors;
        options.settle = self.has_count.then_some(Duration::ZERO);
        options
    }

    fn params(&self, task: usize, attempt: u32) -> Value {
        let (_, item) = self.tasks[task];
        let mut params = json!({ "arguments": { "item": item }, "_meta": { "progressToken": attempt } });
        if self.names_task {
            params["arguments"]["reference"] = task.into();
        }
        if let Some(name) = self.changing {
            params["arguments"][name] = (u64::MAX - u64::from(attempt)).into();
        }
        let key = match self.key_use {
            KeyUse::None => return params,
            KeyUse::PerTask => item.to_owned(),
            KeyUse::PerAttempt => format!("{task}-{attempt}"),
            KeyUse::Constant => "key".to_owned(),
        };
        *self.key_path.iter().fold(&mut params, |value, name| &mut value[name]) = key.into();
        params
    }

    /// Returns the lab's verdict, or a description of the disagreement.
    fn check(&self) -> Result<Option<Verdict>, String> {
        let shop = Shop::open(self.server);
        let mut setup = Setup { lost: LossMode::Reset, when: self.schedule, ..setup("none") };
        setup.scenario.fault = scale::fault(faults::named(self.fault).unwrap(), 0.001);
        let lab = shop.behind_lab(setup, self.options());
        // The buyers stay connected to the end, because a legacy session ends with its stream.
        let mut buyers: Vec<_> =
            self.tasks.iter().map(|(user, _)| Buyer::new(&lab, self.server.transport, user)).collect();
        for (task, buyer) in buyers.iter_mut().enumerate() {
            _ = (0..self.attempts).any(|attempt| buyer.order(self.params(task, attempt)));
        }
        let result = lab.engine.settle().result;

        let orders = shop.state().orders.clone();
        let effects =
            |(user, item): &(&str, &str)| orders.iter().filter(|order| **order == format!("{user} {item}")).count();
        let truth = self.tasks.iter().map(|task| Verdict::of(effects(task).try_into().unwrap())).max();
        let is_correct = matches!(self.server.deduplication, Deduplication::Marked | Deduplication::Silent)
            && self.server.style != ResultStyle::TaskHandle
            && self.key_use == KeyUse::PerTask;
        // A late copy may overlap the next task, and the count does not show which of the two wrote.
        let may_overlap = self.tasks.len() > 1 && matches!(self.fault, "redelivery" | "concurrent");
        let is_stated = self.states_effects && self.server.style != ResultStyle::TaskHandle;
        let problem = match result.verdict {
            Some(_) if result.verdict != truth => "wrong verdict",
            None if self.has_count && (is_stated || (is_correct && self.names_task && !may_overlap)) => {
                "needless unknown"
            }
            _ if self.has_count && result.charges != orders.len() => "wrong count",
            verdict => return Ok(verdict),
        };
        Err(format!("{problem}: {:?} for {orders:?}, {:?}", result.verdict, result.notes))
    }
}

#[test]
fn verdicts_agree_with_the_servers_own_count() {
    let cases = std::env::var("RETRYSCOPE_CASES")
        .map_or(crate::support::effort::either(DEFAULT_CASES, 25), |cases| cases.parse().unwrap());
    let mut verdicts = BTreeMap::new();
    let mut failures = Vec::new();
    for seed in (0..cases).chain(HARD_SEEDS.into_iter().filter(|seed| *seed >= cases)) {
        let case = Case::generate(seed);
        match case.check() {
            Ok(verdict) => *verdicts.entry(verdict).or_insert(0) += 1,
            Err(problem) => failures.push(format!("seed {seed}: {problem}\n  {case:?}")),
        }
    }
    println!("{cases} cases: {verdicts:?}");
    assert!(failures.is_empty(), "{} disagreements:\n{}", failures.len(), failures.join("\n"));
    assert_eq!(verdicts.len(), 4, "the sample must reach every verdict, and unknown");
}
