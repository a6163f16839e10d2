//! Judges a run, in two steps:
//!
//! 1. `Evidence::judge` asks the ledger for its [`Assessment`], the verdict by the number of effects, and starts a
//!    [`Judgement`] from it.
//! 2. `State::with_lab_facts` adds what only the lab knows, such as whether the fault hit a write.
//!
//! [`Engine::judgement`] does both at any time. When the run ends, `State::conclude` keeps the result of step 1 as
//! final. It also writes to the *trace*, the run's list of events, so that a saved trace agrees with the report.
//!
//! A *call* is one write request. `Live`, the simulator, numbers calls from 1, and the ledger from 0. The *ledger*
//! groups the calls into tasks, and counts each task's effects.
//!
//! For example, an order gets an injected error, and the client retries with an empty body: a *defective retry*. If the
//! ledger finds the right number of effects, step 1 says `ExactlyOnce`. Step 2 makes that verdict `None`, or unknown.

mod lab_facts;
mod warnings;

use std::collections::HashSet;
use std::num::NonZeroU32;
use std::time::Duration;

use retryscope_core::model::text::fit;
use retryscope_core::model::{Text, Time};
use retryscope_core::sim::live::Live;
use retryscope_core::trace::{Refusal, Report, Verdict};

pub(in crate::lab) use self::warnings::{NEVER_RETRIED, TRY_RESET};
use self::warnings::{REPEAT_EXPECTED, hidden_duplicate_warning, ledger_warnings};
use super::at_most_once::Violation;
use super::attempts::Attempts;
use super::key::{KeyPlace, KeyPlaces, Protocol};
use super::reach::{Baseline, Shortfall};
use super::repeats::{RepeatedEffect, Repeats};
use super::retry::RetryBody;
use super::state::State;
use super::{Engine, Setup};
use crate::evidence::{Assessment, Expectation, Ledger};
use crate::lab::config::options::Options;

/// How much of a call's arguments a warning shows.
const ARGUMENTS_WIDTH_MAX: usize = 60;

/// The ledger of one run, and the judgement that it led to.
#[derive(Default)]
pub(super) struct Evidence {
    pub ledger: Ledger,
    /// How many of the mock's charges the ledger has been given.
    synced_charges: usize,
    /// Set when the run ends.
    conclusion: Option<Judgement>,
}

/// An assessment with its explanations.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(crate) struct Judgement {
    // The result.
    pub assessment: Assessment,
    pub expectation: Option<Expectation>,
    pub warnings: Vec<String>,
    /// The effects that explain a duplicate, if they are known.
    pub repeated_effect: Option<RepeatedEffect>,
    /// Why `--at-most-once` fails the run. Always `None` without that option.
    pub violation: Option<Violation>,

    // What the run has tested.
    /// A description of each task that no fault touched. Empty if no fault was configured.
    pub untested_tasks: Vec<String>,
    /// A description of each task whose route, such as `POST /login`, never changed the number that `--count` reads.
    pub uncounted_tasks: Vec<String>,
    /// Why the run tested less than its fault promises, for example because the fault only hit a login.
    pub shortfall: Option<Shortfall>,
    /// If this run had no fault, what it shows about the client, such as which requests write.
    pub baseline: Baseline,
    /// Whether the client reported something other than "completed", and has not been run without a fault.
    pub lacks_fault_free_run: bool,
    /// Whether any request passed through because it did not match `--match`.
    pub has_unmatched_request: bool,
    /// Whether requests of several kinds, such as `POST /login` and `POST /orders`, were all taken for writes.
    pub has_several_request_kinds: bool,
    /// How long the lab's counting held up a request whose client then gave up.
    pub count_delay: Option<Duration>,
    /// The count, if it seems to be stuck at the size of a page, as when `--count` reads a list that shows 100 rows at
    /// most.
    pub count_stuck_at_page_size: Option<u64>,

    // What the client sent.
    pub protocol: Protocol,
    pub has_resent_task: bool,
    /// Whether any request repeated a task or followed a failure.
    pub may_have_retry: bool,
    /// `None` if no retry over HTTP was seen.
    pub retry_body: Option<RetryBody>,
    /// Whether a retry went to another path.
    pub has_path_change: bool,
    /// Whether the client left out a write that it had sent in an earlier run.
    pub has_skipped_write: bool,
    /// Whether the mock counted a PUT twice only because its URL has a query.
    pub has_repeated_put_with_query: bool,

    // The client's keys.
    pub key_places: KeyPlaces,
    /// Where a retry without an idempotency key repeated an ID. It is only a guess that one of these is a key.
    pub repeated_ids: Vec<KeyPlace>,
    /// The latest refusal of a key by the mock's contract.
    pub key_refusal: Option<Refusal>,
    /// Whether the client sent the key of a completed operation with its next one.
    pub has_stuck_key: bool,

    // How the client ended.
    /// Whether the client has received a success for every task.
    pub is_fully_acknowledged: bool,
    /// Whether a task neither succeeded for the client nor took effect.
    pub has_abandoned_task: bool,
    /// Whether the client's last request was answered with an error.
    pub has_ended_with_error: bool,
    /// Whether the client gave up on its last request before the scenario's latency allowed any response.
    pub has_ended_within_latency: bool,
    /// Whether the client gave up at the first error, which the lab had injected.
    pub has_stopped_at_injected_error: bool,
}

impl Judgement {
    /// Whether a retry lacked something that its first attempt had, such as its body.
    const fn has_defective_retry(&self) -> bool {
        matches!(self.retry_body, Some(RetryBody::Defective(_)))
    }

    /// Whether a retry was so unlike its first attempt that the ledger missed it, or took it for another operation.
    const fn has_unrecognised_retry(&self) -> bool {
        self.has_defective_retry() || self.has_path_change
    }

    fn is_untested(&self) -> bool {
        self.shortfall.is_some_and(Shortfall::is_untested)
    }

    fn write_to_trace(&self, attempts: &Attempts, live: &mut Live) {
        // This runs before `with_lab_facts`, so `self.retry_body` is not set yet.
        let has_defective_retry = matches!(attempts.retry_body(self, live), Some(RetryBody::Defective(_)));

        for warning in &self.warnings {
            live.warn(warning);
        }
        let Assessment { verdict, doubts, missing, .. } = &self.assessment;
        live.mark_missing(*missing);

        // The events show a duplicate if one task has several charges. The verdict also considers how many effects the
        // client intended, so the two can disagree in either direction. A warning then explains why.
        let is_duplicate = *verdict == Some(Verdict::Duplicate);
        let events_show_duplicate = live.charged_each().iter().any(|charges| *charges > 1);
        if is_duplicate && !events_show_duplicate {
            live.warn(&hidden_duplicate_warning(self.repeated_effect.as_ref()));
        } else if events_show_duplicate && *verdict == Some(Verdict::ExactlyOnce) {
            live.warn(REPEAT_EXPECTED);
        }

        // If the events do not show why the run failed, the trace must not read as a pass. The same holds if there
        // is a doubt: a reason why the verdict is unknown, such as effects that were not counted.
        let hides_duplicate = is_duplicate && (!events_show_duplicate || live.dropped_events() > 0);
        let hides_defect = has_defective_retry && *verdict == Some(Verdict::ExactlyOnce);
        if !doubts.is_empty() || hides_duplicate || hides_defect {
            live.mark_unknown();
        }
    }
}

impl Engine {
    /// Judges the run so far.
    pub(crate) fn judgement(&self) -> Option<Judgement> {
        let mut state = self.lock();
        let State { evidence, live, setup, current, .. } = &mut *state;
        let judgement = evidence.as_mut()?.judge(live, &current.attempts, setup, self.options());
        Some(state.with_lab_facts(judgement, self.options()))
    }

    /// Tells the current run what the client did without a fault. Its fault then skips the requests that wrote nothing.
    pub(in crate::lab) fn set_baseline(&self, baseline: Baseline) {
        let current = &mut self.lock().current;
        current.aim.prelude = baseline.prelude.clone();
        current.baseline = Some(baseline);
    }

    pub(in crate::lab) fn has_baseline(&self) -> bool {
        self.lock().current.baseline.is_some()
    }

    /// States how many effects the client intends in the current run, before its first request. `None` and a reset
    /// restore `--expect`.
    pub fn expect(&self, effects: Option<NonZeroU32>) {
        self.lock().expect_stated(effects);
    }

    /// Sets the current run's expectation, unless the user has stated one.
    pub(in crate::lab) fn expect_by_default(&self, expectation: Expectation) {
        if self.options().expect.is_none() {
            self.lock().set_expectation(Some(expectation));
        }
    }
}

impl State {
    /// Ends the run, and writes the judgement and its warnings into the trace.
    pub(super) fn conclude(&mut self, horizon: Time, options: &Options) {
        if self.live.trace().has_ended() {
            return;
        }
        if let Some(warning) = self.unmatched_warning() {
            self.live.warn(&warning);
            self.live.mark_unknown();
        }

        let Some(evidence) = &mut self.evidence else { return self.live.finish(horizon) };
        // The closure runs after the last delayed request has landed, and just before the trace ends.
        self.live.finish_with(horizon, |live| {
            let judgement = evidence.judge(live, &self.current.attempts, &self.setup, options);
            judgement.write_to_trace(&self.current.attempts, live);
            evidence.conclusion = Some(judgement);
        });

        // The trace now has the ledger's warnings. Add the lab's too; `warn` skips any that are there already.
        if let Some(judgement) = evidence.conclusion.clone() {
            for warning in self.with_lab_facts(judgement, options).warnings {
                self.live.warn(&warning);
            }
        }
    }
}

impl Evidence {
    pub(super) fn new(ledger: Ledger) -> Self {
        Self { ledger, ..Self::default() }
    }

    /// Gives the ledger the charges that the mock has made since the last time.
    pub(super) fn sync_mock_effects(&mut self, live: &Live) {
        if is_mock(live) {
            for entry in &live.charges()[self.synced_charges..] {
                self.ledger.record_effect(entry.call as usize - 1);
            }
            self.synced_charges = live.charges().len();
        }
    }

    fn judge(&mut self, live: &Live, attempts: &Attempts, setup: &Setup, options: &Options) -> Judgement {
        if let Some(conclusion) = &self.conclusion {
            return conclusion.clone();
        }
        self.sync_mock_effects(live);
        for call in live.faulted_calls() {
            self.ledger.mark_tested(call as usize - 1);
        }
        if live.report_so_far().is_some_and(|(_, report)| report != Report::Completed) {
            self.ledger.mark_client_failed();
        }

        let assessment = self.ledger.assess();
        let expectation = self.ledger.expectation();
        let has_fault = !setup.scenario.fault.plan.is_empty() || live.faulted_calls().next().is_some();
        let repeats = Repeats::find(&self.ledger, &assessment, live);
        let mut judgement = Judgement {
            assessment,
            repeated_effect: repeats.example,
            expectation,
            has_resent_task: self.ledger.has_resent_task(),
            is_fully_acknowledged: self.ledger.is_fully_acknowledged(),
            may_have_retry: self.ledger.may_have_retry(),
            has_abandoned_task: self.ledger.has_abandoned_task(),
            has_stuck_key: self.ledger.has_stuck_key(),
            count_stuck_at_page_size: self.ledger.count_stuck_at_page_size(),

            // These are filled in below.
            warnings: Vec::new(),
            untested_tasks: Vec::new(),
            uncounted_tasks: Vec::new(),

            // `State::with_lab_facts` fills in the rest.
            protocol: Protocol::Http,
            shortfall: None,
            violation: None,
            has_unmatched_request: false,
            count_delay: None,
            has_several_request_kinds: false,
            has_ended_with_error: false,
            has_ended_within_latency: false,
            repeated_ids: Vec::new(),
            has_repeated_put_with_query: false,
            has_path_change: false,
            has_stopped_at_injected_error: false,
            has_skipped_write: false,
            lacks_fault_free_run: false,
            baseline: Baseline::default(),
            key_places: KeyPlaces::default(),
            key_refusal: None,
            retry_body: None,
        };

        // List each request at most once. A retry is no task, so it is not listed as untested. A task that is both
        // untested and uncounted is listed as untested, because that fails `--strict`.
        // Each of these lists holds call indices, counted from 0.
        let defective = attempts.defective_calls(&judgement, live);
        let mut untested = if has_fault { judgement.assessment.untested.clone() } else { Vec::new() };
        untested.retain(|call| !repeats.calls.contains(call) && !defective.contains(call));
        let listed: HashSet<&usize> = untested.iter().chain(&defective).collect();
        let mut uncounted = judgement.assessment.uncounted.clone();
        uncounted.retain(|call| !listed.contains(call));

        judgement.untested_tasks = describe_calls(live, &untested);
        judgement.uncounted_tasks = describe_calls(live, &uncounted);
        judgement.warnings = ledger_warnings(&judgement, live, setup, options);
        judgement
    }
}

/// Only a mock has a contract that the lab knows.
fn is_mock(live: &Live) -> bool {
    live.trace().knows_contract()
}

/// Describes calls by their number and arguments. `indices` count from 0.
fn describe_calls(live: &Live, indices: &[usize]) -> Vec<String> {
    let describe = |call: usize| {
        let arguments = live.trace().scenario().task.effect().argument_texts(live.call_args(call)).join(" ");
        format!("request {call} ({})", fit(&Text::new(&arguments), ARGUMENTS_WIDTH_MAX, "..."))
    };
    indices.iter().map(|index| describe(index + 1)).collect()
}
