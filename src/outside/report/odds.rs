//! The output of `retryscope odds`.

use std::fmt::Write as _;

use retryscope_core::internal::outcome;
use retryscope_core::internal::spec::{RunSpec, Setup};
use retryscope_core::model::json::plain;
use retryscope_core::model::number::{counted, exactness, percent};
use retryscope_core::model::{Strategy, Text};
use retryscope_core::search::Chances;
use retryscope_core::search::odds::Odds;
use retryscope_core::search::sample::{Interval, Sample, Z_99, wilson};
use retryscope_core::trace::OutcomeKind;
use serde_json::{Value, json};

use super::json::pretty;
use super::{service, shown, thousands, written};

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

#[deprecated = "use `OddsReport`"]
pub type Said<'a> = OddsReport<'a>;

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
    pub fn exact(strategy: &Strategy, odds: Odds) -> Self {
        Self {
            strategy: strategy.name.clone(),
            policy: policy(strategy),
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
            policy: policy(strategy),
            kinds: OutcomeKind::ALL.map(|kind| sample.of(kind)),
            reported_after_ms: sample.reported_after_ms as f64 / runs.max(1) as f64,
            calls: None,
            lookups: None,
            escalations: wilson(sample.escalations, runs, Z_99).share,
            runs,
            error: None,
        }
    }
}

/// A strategy's `key` and `verify`, as a scenario file spells them.
fn policy(strategy: &Strategy) -> String {
    key_and_lookup(&json!(strategy.key), strategy)
}

/// Like [`policy`], but also for hashed and pinned keys, which only a `RunSpec` can describe.
pub(crate) fn policy_of(spec: &RunSpec) -> String {
    key_and_lookup(&spec.to_expanded_json()["strategy"]["key"], &spec.settings().strategy)
}

fn key_and_lookup(key: &Value, strategy: &Strategy) -> String {
    format!("key {}, verify {}", plain(key), plain(&json!(strategy.verify)))
}

/// Formats a mean time in seconds, minutes or hours.
fn mean(ms: f64) -> String {
    let (unit, name) = match ms {
        ms if ms < 120e3 => (1e3, "s"),
        ms if ms < 7_200e3 => (60e3, "min"),
        _ => (3_600e3, "h"),
    };
    format!("{:.2} {name}", ms / unit)
}

/// Above this error bound, a million samples are more accurate than enumeration.
const SAMPLING_ERROR: f64 = 0.002;

pub fn text(odds: &OddsReport<'_>) -> String {
    text_with(odds, None)
}

/// `setup` is that of the file whose odds these are.
pub(crate) fn text_with(odds: &OddsReport<'_>, setup: Option<&Setup>) -> String {
    let contract = setup.map_or_else(|| service(odds.contract), |setup| format!("{} ({setup})", shown(odds.contract)));
    written(|out| {
        if let Some(file) = odds.file {
            write!(out, "{file}: ")?;
        }
        writeln!(out, "Contract {contract}, with these fault probabilities:")?;
        for line in odds.chances.describe().lines() {
            writeln!(out, "  {line}")?;
        }
        if odds.assumed {
            writeln!(out, "These are assumptions, not measurements. Supply your own with --odds FILE.")?;
        }
        for clause in setup.iter().flat_map(|setup| &setup.left_out) {
            writeln!(out, "PARTIAL: {clause}.")?;
        }
        if odds.partial {
            writeln!(out, "PARTIAL: interrupted.")?;
        }

        for row in odds.rows {
            writeln!(out)?;
            write_row(out, row)?;
        }

        legend(out, odds.rows)?;
        if odds.rows.iter().any(|row| row.error.is_some_and(|error| error > SAMPLING_ERROR)) {
            writeln!(out, "\nThere are too many combinations to enumerate. --samples 1000000 is more accurate.")?;
        }
        Ok(())
    })
}

/// One strategy: how it was computed, its outcomes and its averages.
fn write_row(out: &mut String, row: &Row) -> std::fmt::Result {
    let how = match row.error {
        Some(error) => {
            let how = exactness(error);
            let how = how.as_deref().unwrap_or("INCONCLUSIVE: almost no run could be enumerated exactly");
            format!("{how}, {}", counted(row.runs, "run"))
        }
        None => format!("SAMPLED, {} runs, 99 % confidence intervals", thousands(row.runs)),
    };
    writeln!(out, "{} ({how})\n  {}", shown(&row.strategy), row.policy)?;

    for (kind, interval) in OutcomeKind::ALL.iter().zip(&row.kinds) {
        let Interval { share, low, high } = interval;
        match row.error {
            Some(_) if *share == 0.0 => {}
            Some(_) => writeln!(out, "  {:<16}{:>14}", kind.words(), percent(*share))?,
            None => writeln!(
                out,
                "  {:<16}{:>14}   {} to {}",
                kind.words(),
                percent(*share),
                percent(*low),
                percent(*high)
            )?,
        }
    }

    let messages = match (row.calls, row.lookups) {
        (Some(calls), Some(lookups)) => format!("; calls {calls:.4}, lookups {lookups:.4}"),
        _ => String::new(),
    };
    let after = mean(row.reported_after_ms);
    let escalations = percent(row.escalations);
    writeln!(out, "  on average: report after {after}{messages}; escalates {escalations}")
}

/// Explains the outcomes that the rows list.
fn legend(out: &mut String, rows: &[Row]) -> std::fmt::Result {
    if !rows.is_empty() {
        writeln!(out, "\nOutcomes:")?;
    }
    for (index, kind) in OutcomeKind::ALL.into_iter().enumerate() {
        if rows.iter().any(|row| row.error.is_none() || row.kinds[index].share > 0.0) {
            writeln!(out, "  {:<17}{}", kind.words(), outcome::words(kind).phrase)?;
        }
    }
    Ok(())
}

/// The result as JSON. Each outcome has a probability with lower and upper bounds.
pub fn json(odds: &OddsReport<'_>) -> String {
    json_with(odds, None)
}

pub(crate) fn json_with(odds: &OddsReport<'_>, setup: Option<&Setup>) -> String {
    let likely = |of_lookup| odds.chances.likely(of_lookup).map(|(kind, p)| (kind.name(), p)).collect::<Value>();
    let mut document = json!({
        "contract": odds.contract,
        "chances": {
            "calls": likely(false), "lookups": likely(true), "lateness": odds.chances.lateness.describe(),
            "copiesApart": odds.chances.copies_apart,
        },
        "complete": !odds.partial,
        "strategies": odds.rows.iter().map(row_json).collect::<Vec<_>>(),
    });
    if let Some(file) = odds.file {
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
        "method": if row.error.is_some() { "enumeration" } else { "sampling" },
        "outcomes": outcomes.collect::<Value>(), "reportedAfterMs": row.reported_after_ms,
        "calls": row.calls, "lookups": row.lookups, "escalations": row.escalations,
    })
}
