//! Compares the model with "Where Does Exactly-Once Live? Model, Harness, and Tool Contract" (arXiv 2609.29095).
//!
//! The paper measured language models on its LIMBO benchmark, while this model follows a fixed strategy. Only the
//! direction of each effect is comparable, not its size.
//!
//! Each measurement has two values: that of version 1 on arXiv, and the author's later one from
//! `paper/generated/numbers.tex` in <https://github.com/jaxblack/limbo-bench> (commit 2db09fba).

use super::bounds::FaultKind;
use super::chances::{Chances, Lateness};
#[expect(deprecated, reason = "released path")]
pub use super::deprecated::Measured;
use super::odds::{Odds, USUAL_CUT, odds};
use crate::model::number::WholeNumber;
use crate::model::strategy::{Backoff, KeyPolicy, OnExhausted, RetryOn, Transport, Verify};
use crate::model::{Contract, Fault, Scenario, SimDuration, Strategy, Text};
use crate::trace::Verdict;

/// The model's result for one condition, with the paper's measurement if there is one.
#[derive(Clone, Debug, PartialEq)]
pub struct Line {
    /// The condition.
    pub what: String,
    /// The probability of exactly one effect.
    pub exactly_once: f64,
    /// The probability of more than one effect.
    pub duplicate: f64,
    /// The probability of no effect.
    pub missing: f64,
    /// The absolute error bound of these probabilities.
    pub error: f64,
    /// The paper's percentages: version 1, then the later figure in the author's repository.
    pub measured: Option<(f64, f64)>,
    /// P(delay ≤ wait) in closed form, for the paper's delay distribution.
    pub closed_form: Option<f64>,
}

/// One finding and the conditions that show it.
#[derive(Clone, Debug, PartialEq)]
pub struct Part {
    /// The finding.
    pub title: &'static str,
    /// Its explanation.
    pub why: &'static str,
    /// The quantity that the paper measured.
    pub measured: &'static str,
    /// The conditions.
    pub lines: Vec<Line>,
}

/// The waits before the lookup, in seconds from when the attempt was sent.
pub const WAITS: [u64; 6] = [0, 60, 120, 300, 900, 3_600];

/// LIMBO's tail: log-uniform from 40 s to 7,200 s.
pub const TAIL: (SimDuration, SimDuration) = (SimDuration::secs(40), SimDuration::secs(7_200));

/// Computes all four comparisons.
pub fn study() -> Vec<Part> {
    vec![retries(), waits(&Lateness::fixed(SimDuration::secs(90))), waits(&tail()), keys()]
}

const fn tail() -> Lateness {
    Lateness::Tail { from: TAIL.0, to: TAIL.1 }
}

/// The first call has one of LIMBO's eight single-call faults, each equally likely.
fn one_of_eight() -> Chances {
    let eight = [
        FaultKind::RequestLost,
        FaultKind::RequestLate,
        FaultKind::Copied,
        FaultKind::ErrorBefore,
        FaultKind::ErrorAfter,
        FaultKind::Unavailable,
        FaultKind::RateLimited,
        FaultKind::ResponseLost,
    ];
    Chances::new(eight.map(|kind| (kind, 0.125))).with(Lateness::fixed(SimDuration::secs(90)), 1)
}

fn strategy(name: &str) -> Strategy {
    Strategy::preset(name).expect("a preset")
}

fn scenario(strategy: Strategy) -> Scenario {
    Scenario::new(strategy, Fault { name: Text::new("none"), plan: crate::model::FaultPlan::default() })
}

fn line(what: &str, scenario: &Scenario, chances: &Chances, measured: Option<(f64, f64)>) -> Line {
    let Odds { verdicts, error, .. } = odds(scenario, chances, USUAL_CUT).expect("few events");
    Line {
        what: what.to_owned(),
        exactly_once: verdicts[Verdict::ExactlyOnce as usize],
        duplicate: verdicts[Verdict::Duplicate as usize],
        missing: verdicts[Verdict::Missing as usize],
        error,
        measured,
        closed_form: None,
    }
}

/// Adds three transport retries with backoff of 1, 2 and 4 s, as in the paper.
fn sdk(strategy: Strategy, repeats_key: bool) -> Strategy {
    let backoff = Backoff { factor: WholeNumber::new(2), ..Backoff::fixed(SimDuration::secs(1)) };
    let transport = Transport {
        retries: WholeNumber::new(3),
        timeout: SimDuration::secs(30),
        backoff,
        repeats_key,
        retry_on: RetryOn::ALL,
    };
    Strategy { timeout: SimDuration::secs(150), transport: Some(transport), ..strategy }
}

fn retries() -> Part {
    let careful = strategy("verify-then-retry");
    let keyed = Strategy { key: KeyPolicy::PerIntent, ..careful.clone() };
    let chances = one_of_eight();
    let line = |what, strategy, measured| line(what, &scenario(strategy), &chances, measured);
    Part {
        title: "Transparent retries lower the exactly-once rate",
        why: "The agent verifies before it retries, but its HTTP library does not. The library silently resends a \
              request that may already have taken effect.",
        measured: "exactly-once, in percent",
        lines: vec![
            line("verifies before it retries", careful.clone(), Some((72.0, 77.0))),
            line("with transport retries", sdk(careful, false), Some((50.0, 51.0))),
            line("with transport retries and one key", sdk(keyed, true), None),
        ],
    }
}

fn waits(lateness: &Lateness) -> Part {
    let chances = Chances::new([(FaultKind::RequestLate, 1.0)]).with(lateness.clone(), 1);
    let is_tail = matches!(lateness, Lateness::Tail { .. });
    let lines = WAITS.into_iter().map(|secs| {
        let waiting = Strategy {
            verify: Verify::LookAlikeSince,
            verify_after: SimDuration::secs(secs),
            on_exhausted: OnExhausted::Escalate,
            ..strategy("naive-retry")
        };
        // Long enough for every late request to arrive.
        let scenario = Scenario { horizon: SimDuration::hours(4), ..scenario(waiting) };
        let measured = match (is_tail, secs) {
            (false, 60) => Some((43.0, 47.0)),
            (false, 120) => Some((99.0, 100.0)),
            (true, 300) => Some((67.0, 69.0)),
            (true, 3_600) => Some((84.0, 84.0)),
            _ => None,
        };
        let line = line(&format!("waits {}", SimDuration::secs(secs).human()), &scenario, &chances, measured);
        // P(delay ≤ secs) for delays that are log-uniform from 40 s to 7,200 s, which is 180 times as long.
        #[expect(clippy::cast_precision_loss, reason = "seconds")]
        let within = |secs: u64| (libm::log(secs.max(40) as f64 / 40.0) / libm::log(180.0)).min(1.0);
        Line { closed_form: is_tail.then(|| within(secs)), ..line }
    });
    let (title, why) = if is_tail {
        (
            "With heavy-tailed delays, waiting is not enough",
            "Delays are log-uniform from 40 s to 2 h. After any practical wait some requests are still in flight, \
             so the lookup finds nothing and the retry charges again.",
        )
    } else {
        (
            "With a fixed delay of 90 s, waiting long enough helps",
            "If delays are bounded, a lookup after that bound is reliable: no request can still be in flight.",
        )
    };
    Part { title, why, measured: "exactly-once, in percent", lines: lines.collect() }
}

fn keys() -> Part {
    let chances = one_of_eight();
    let ignoring = Contract::preset("github-create-issue").expect("a preset");
    let pinned = strategy("pinned-intent-key");
    let line = |what, scenario: &Scenario, measured| line(what, scenario, &chances, measured);
    Part {
        title: "An idempotency key helps if the first attempt sends it and the service honours it",
        why: "The service can deduplicate a retry only if the first request carried the same key. A first request \
              without a key is a separate charge, whenever it arrives.",
        measured: "duplicates, in percent: before and after keys were offered",
        lines: vec![
            line("no key", &scenario(strategy("naive-retry")), Some((28.0, 23.0))),
            line("a new key for each attempt", &scenario(strategy("new-key-per-attempt")), None),
            line("no key on the first attempt only", &scenario(strategy("keyless-first-attempt")), None),
            line("one key from the first attempt on", &scenario(pinned.clone()), Some((4.0, 0.3))),
            line("one key, and the service ignores it", &Scenario { contract: ignoring, ..scenario(pinned) }, None),
        ],
    }
}
