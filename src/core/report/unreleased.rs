//! The reports that only retryscope's own crates use.
//!
//! The modules beside this one are released, so a public item in them would become part of the API. These functions make
//! their private items available through `internal`.

use std::io;

use super::check::{self, CheckResult};
use super::odds::{self, OddsReport};
use super::outline::ReportLength;
use super::{explore, json, junit, story};
use crate::model::spec::{RunSpec, SetupDescription};
use crate::search::Exploration;
use crate::sim::KeyReuse;
use crate::trace::Trace;

/// Writes the output of `retryscope run --format json` piece by piece, and flushes `out`.
pub fn write_run_json(run: &Trace, out: impl io::Write) -> io::Result<()> {
    json::write_run(run, out)
}

/// The output of `retryscope summary --format json`, unless it is longer than `bytes_max`.
pub fn summary_json(runs: &[Trace], key_reuse: &KeyReuse, bytes_max: usize) -> Option<String> {
    json::summary_within(runs, key_reuse, bytes_max)
}

/// Writes one line of `retryscope check --format json` piece by piece, and flushes `out`.
pub fn write_check_json(checked: &CheckResult, file: &str, out: impl io::Write) -> io::Result<()> {
    checked.write_json(file, out)
}

/// The fix that `check` recommends, if a file needs one.
pub fn check_advice(checked: &[CheckResult], length: ReportLength) -> Option<String> {
    check::advice(checked, length)
}

/// The text of `retryscope explore`.
pub fn explore_text(file: Option<&str>, search: &Exploration, length: ReportLength) -> String {
    explore::text_of_length(file, search, length)
}

/// The output of `retryscope odds`. If the user gave a scenario file, `setup` describes its key, service and
/// circumstances.
pub fn odds_text(odds: &OddsReport<'_>, setup: Option<&SetupDescription>) -> String {
    odds::text_with_setup(odds, setup)
}

/// Like [`odds_text`], as JSON.
pub fn odds_json(odds: &OddsReport<'_>, setup: Option<&SetupDescription>) -> String {
    odds::json_with_setup(odds, setup)
}

/// Describes a run's kind of key and its lookup, for a row of `retryscope odds`.
pub fn describe_policy_for_odds(spec: &RunSpec) -> String {
    odds::policy_of(spec)
}

/// A run's events in words, numbered because the run has no timestamps.
pub fn numbered_story(run: &Trace) -> String {
    story::text_in_order(run, story::Order::Numbers)
}

/// A test case that did not run.
#[derive(Clone, Debug)]
pub struct Skipped {
    pub name: String,
    pub reason: String,
}

/// One `JUnit` test suite, in which some cases did not run.
pub fn suite_with_skipped(name: &str, cases: &[junit::Case], skipped: &[Skipped]) -> String {
    junit::suite_with_skipped(name, cases, skipped)
}
