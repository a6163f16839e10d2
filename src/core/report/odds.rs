//! The output of `retryscope odds`: the probability of each outcome, given the probability of each fault.
//!
//! Each strategy has a [`Row`], which is computed in one of two ways. *Enumeration* adds up the likely combinations of
//! faults, and has an error bound. *Sampling* simulates random runs, and has confidence intervals instead.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::json::pretty;
use super::{build_string, contract_label, thousands, truncated_name};
use crate::model::json::unquoted_text;
use crate::model::kind::words::outcome_words;
use crate::model::number::{counted, exactness, percent};
use crate::model::spec::SetupDescription;
use crate::model::{Strategy, Text};
use crate::search::Chances;
use crate::search::odds::Odds;
use crate::search::sample::{Interval, Sample, Z_99, wilson};
use crate::trace::OutcomeKind;

/// Outcome probabilities of several strategies under one contract.
pub struct OddsReport<'a> {
    /// The scenario's file name, safe to print.
    pub file: Option<&'a str>,
    pub contract: &'a Text,
    pub chances: &'a Chances,
    /// Whether the fault probabilities are the built-in assumptions.
    pub assumed: bool,
    pub rows: &'a [Row],
    /// Whether the computation was interrupted.
    pub partial: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    pub strategy: Text,
    /// A short description of the key and lookup settings.
    pub policy: String,
    /// The probability of each outcome, indexed like [`OutcomeKind::ALL`]. If sampled, with a 99 % confidence interval.
    pub kinds: [Interval; OutcomeKind::ALL.len()],
    /// The mean time to the report, in milliseconds.
    pub reported_after_ms: f64,
    /// The mean number of calls; `None` if sampled.
    pub calls: Option<f64>,
    /// The mean number of lookups; `None` if sampled.
    pub lookups: Option<f64>,
    /// The probability that the agent asks a person.
    pub escalations: f64,
    pub runs: u64,
    /// The absolute error bound of each probability; `None` if sampled.
    pub error: Option<f64>,
}

impl Row {
    /// A row whose probabilities come from enumeration, and not from sampling. They are exact up to `odds.error`.
    pub fn exact(strategy: &Strategy, odds: Odds) -> Self {
        Self {
            strategy: strategy.name.clone(),
            policy: describe_strategy(strategy),
            kinds: odds.kinds.map(|share| Interval {
                share,
                low: (share - odds.error).max(0.0),
                high: (share + odds.error).min(1.0),
            }),
            reported_after_ms: odds.reported_after_ms,
            calls: Some(odds.calls),
            lookups: Some(odds.lookups),
            escalations: odds.escalations,
            runs: odds.runs,
            error: Some(odds.error),
        }
    }

    #[expect(clippy::cast_precision_loss, reason = "a mean does not need more than 53 bits")]
    pub fn sampled(strategy: &Strategy, sample: Sample) -> Self {
        let runs = sample.counts.all();
        Self {
            strategy: strategy.name.clone(),
            policy: describe_strategy(strategy),
            kinds: OutcomeKind::ALL.map(|kind| sample.of(kind)),
            reported_after_ms: sample.reported_after_ms as f64 / runs.max(1) as f64,
            calls: None,
            lookups: None,
            escalations: wilson(sample.escalations, runs, Z_99).share,
            runs,
            error: None,
        }
    }

    const fn is_sampled(&self) -> bool {
        self.error.is_none()
    }
}

/// A strategy's `key` and `verify`, as a scenario file spells them.
fn describe_strategy(strategy: &Strategy) -> String {
    format!("key {}, verify {}", unquoted_text(&json!(strategy)["key"]), unquoted_text(&json!(strategy.verify)))
}

/// Above this error bound, a million samples are more accurate than enumeration.
const SAMPLING_ERROR: f64 = 0.002;

/// The odds as text. If they are for a scenario file, `setup` describes its key, service and circumstances.
pub fn text(report: &OddsReport<'_>, setup: Option<&SetupDescription>) -> String {
    let contract = match setup {
        Some(setup) => format!("{} ({setup})", truncated_name(report.contract)),
        None => contract_label(report.contract),
    };
    build_string(|out| {
        if let Some(file) = report.file {
            write!(out, "{file}: ")?;
        }
        writeln!(out, "Contract {contract}, with these fault probabilities:")?;
        for line in report.chances.describe().lines() {
            writeln!(out, "  {line}")?;
        }
        if report.assumed {
            writeln!(out, "These are assumptions, not measurements. Supply your own with --odds FILE.")?;
        }
        // The circumstances that could not be simulated.
        for clause in setup.iter().flat_map(|setup| &setup.left_out) {
            writeln!(out, "PARTIAL: {clause}.")?;
        }
        if report.partial {
            writeln!(out, "PARTIAL: interrupted.")?;
        }

        for row in report.rows {
            writeln!(out)?;
            write_row(out, row)?;
        }

        write_legend(out, report.rows)?;
        if report.rows.iter().any(|row| row.error.is_some_and(|error| error > SAMPLING_ERROR)) {
            writeln!(out, "\nThere are too many combinations to enumerate. --samples 1000000 is more accurate.")?;
        }
        Ok(())
    })
}

/// One strategy: how it was computed, its outcomes and its averages.
fn write_row(out: &mut String, row: &Row) -> std::fmt::Result {
    let method = match row.error {
        Some(error) => {
            // `exactness` puts the error bound into words, and returns `None` if the bound is too large to be useful.
            let accuracy = exactness(error);
            let accuracy = accuracy.as_deref().unwrap_or("INCONCLUSIVE: almost no run could be enumerated exactly");
            format!("{accuracy}, {}", counted(row.runs, "run"))
        }
        None => format!("SAMPLED, {} runs, 99 % confidence intervals", thousands(row.runs)),
    };
    writeln!(out, "{} ({method})\n  {}", truncated_name(&row.strategy), row.policy)?;

    for (kind, interval) in OutcomeKind::ALL.iter().zip(&row.kinds) {
        let Interval { share, low, high } = interval;
        // A sample can miss a rare outcome, so even a share of zero is printed, for its upper bound.
        if row.is_sampled() {
            writeln!(out, "  {:<16}{:>14}   {} to {}", kind.words(), percent(*share), percent(*low), percent(*high))?;
        } else if *share != 0.0 {
            writeln!(out, "  {:<16}{:>14}", kind.words(), percent(*share))?;
        }
    }

    let messages = match (row.calls, row.lookups) {
        (Some(calls), Some(lookups)) => format!("; calls {calls:.4}, lookups {lookups:.4}"),
        _ => String::new(),
    };
    let after = format_duration(row.reported_after_ms);
    let escalations = percent(row.escalations);
    writeln!(out, "  on average: report after {after}{messages}; escalates {escalations}")
}

/// Formats a time in hours from two hours on, in minutes from two minutes on, and otherwise in seconds.
fn format_duration(ms: f64) -> String {
    const SECOND: f64 = 1_000.0;
    const MINUTE: f64 = 60.0 * SECOND;
    const HOUR: f64 = 60.0 * MINUTE;
    if ms < 2.0 * MINUTE {
        format!("{:.2} s", ms / SECOND)
    } else if ms < 2.0 * HOUR {
        format!("{:.2} min", ms / MINUTE)
    } else {
        format!("{:.2} h", ms / HOUR)
    }
}

/// Explains the outcomes that the rows list.
fn write_legend(out: &mut String, rows: &[Row]) -> std::fmt::Result {
    if !rows.is_empty() {
        writeln!(out, "\nOutcomes:")?;
    }
    for (index, kind) in OutcomeKind::ALL.into_iter().enumerate() {
        if rows.iter().any(|row| row.is_sampled() || row.kinds[index].share > 0.0) {
            writeln!(out, "  {:<17}{}", kind.words(), outcome_words(kind).short_meaning)?;
        }
    }
    Ok(())
}

pub fn json(report: &OddsReport<'_>, setup: Option<&SetupDescription>) -> String {
    // `likely` lists the faults with a probability above zero, either of lookups or of calls.
    let possible_faults = |of_lookup| {
        report.chances.likely(of_lookup).map(|(kind, probability)| (kind.name(), probability)).collect::<Value>()
    };
    let call_faults = possible_faults(false);
    let lookup_faults = possible_faults(true);
    let mut document = json!({
        "contract": report.contract,
        "chances": {
            "calls": call_faults, "lookups": lookup_faults, "lateness": report.chances.lateness.describe(),
            "copiesApart": report.chances.copies_apart,
        },
        "complete": !report.partial,
        "strategies": report.rows.iter().map(row_json).collect::<Vec<_>>(),
    });
    if let Some(file) = report.file {
        document["file"] = file.into();
    }
    if let Some(setup) = setup {
        document["setup"] = json!(setup);
    }
    pretty(&document)
}

fn row_json(row: &Row) -> Value {
    let outcomes = OutcomeKind::ALL.iter().zip(&row.kinds).map(|(kind, Interval { share, low, high })| {
        (kind.name(), json!({ "probability": share, "low": low, "high": high }))
    });
    json!({
        "strategy": row.strategy, "policy": row.policy, "runs": row.runs, "error": row.error,
        "method": if row.is_sampled() { "sampling" } else { "enumeration" },
        "outcomes": outcomes.collect::<Value>(), "reportedAfterMs": row.reported_after_ms,
        "calls": row.calls, "lookups": row.lookups, "escalations": row.escalations,
    })
}
