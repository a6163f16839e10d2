//! How likely each outcome is, strategies side by side: `retryscope odds`.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::json::pretty;
use super::{shown, thousands, written};
use crate::model::json::plain;
use crate::model::number::{counted, exactness, percent};
use crate::model::{Strategy, Text};
use crate::search::Chances;
use crate::search::odds::Odds;
use crate::search::sample::{Interval, Sample, Z_99, wilson};
use crate::trace::Kind;

pub struct Said<'a> {
    /// The file that it was read from, safe to print.
    pub file: Option<&'a str>,
    pub contract: &'a Text,
    pub chances: &'a Chances,
    /// Whether nobody has given the chances.
    pub assumed: bool,
    pub rows: &'a [Row],
    /// Whether it was ended before it was done.
    pub partial: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    pub strategy: Text,
    /// What it does about keys and verifies, in a few words.
    pub policy: String,
    /// For each outcome name its probability, in the order of [`Kind::ALL`]; where it was sampled, with 99 % confidence.
    pub kinds: [Interval; Kind::ALL.len()],
    /// The mean time to the report, in milliseconds.
    pub reported_after_ms: f64,
    /// The mean number of calls; none where it was not counted.
    pub calls: Option<f64>,
    /// The mean number of lookups; none where it was not counted.
    pub lookups: Option<f64>,
    pub escalations: f64,
    pub runs: u64,
    /// How far a probability can be off; none where it was sampled.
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

    #[expect(clippy::cast_precision_loss, reason = "sums of times are below 2^53 for as many runs as can be asked for")]
    pub fn sampled(strategy: &Strategy, sample: Sample) -> Self {
        let runs = sample.counts.all();
        Self {
            strategy: strategy.name.clone(),
            policy: policy(strategy),
            kinds: Kind::ALL.map(|kind| sample.of(kind)),
            reported_after_ms: sample.reported_after_ms as f64 / runs.max(1) as f64,
            calls: None,
            lookups: None,
            escalations: wilson(sample.escalations, runs, Z_99).share,
            runs,
            error: None,
        }
    }
}

/// A strategy's key and verify, by the names that a file gives them.
fn policy(strategy: &Strategy) -> String {
    format!("key {}, verify {}", plain(&json!(strategy.key)), plain(&json!(strategy.verify)))
}

/// A mean time in a unit that people count in.
fn mean(ms: f64) -> String {
    let (unit, name) = match ms {
        ms if ms < 120e3 => (1e3, "s"),
        ms if ms < 7_200e3 => (60e3, "min"),
        _ => (3_600e3, "h"),
    };
    format!("{:.2} {name}", ms / unit)
}

/// How far exact odds can be off before a million samples tell more.
const ROUGH: f64 = 0.002;

pub fn text(said: &Said<'_>) -> String {
    written(|out| {
        said.file.map_or(Ok(()), |file| write!(out, "{file}: "))?;
        writeln!(out, "Under {}, where these strike", shown(said.contract))?;
        for line in said.chances.describe().lines() {
            writeln!(out, "  {line}")?;
        }
        if said.assumed {
            writeln!(out, "These chances are assumed, and nobody's measurement. Give yours with --odds FILE.")?;
        }
        if said.partial {
            writeln!(out, "PARTIAL: interrupted.")?;
        }
        for row in said.rows {
            writeln!(out)?;
            let how = match row.error {
                Some(error) => {
                    let how = exactness(error);
                    let how = how.as_deref().unwrap_or("NOTHING IS KNOWN: hardly any run could be followed to its end");
                    format!("{how}, {}", counted(row.runs, "run"))
                }
                None => format!("SAMPLED, {} runs, intervals of 99 % confidence", thousands(row.runs)),
            };
            writeln!(out, "{} ({how})\n  {}", shown(&row.strategy), row.policy)?;
            for (kind, interval) in Kind::ALL.iter().zip(&row.kinds) {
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
            writeln!(out, "  on average: report after {after}{messages}; escalates {escalations}")?;
        }
        if said.rows.iter().any(|row| row.error.is_some_and(|error| error > ROUGH)) {
            writeln!(
                out,
                "\nToo much can go wrong at once, or is left to chance, to follow all of it. --samples 1000000 comes closer."
            )?;
        }
        Ok(())
    })
}

/// The same for programs. Each outcome has its probability and the least and the most that it can be.
pub fn json(said: &Said<'_>) -> String {
    let likely = |of_lookup| said.chances.likely(of_lookup).map(|(kind, p)| (kind.name(), p)).collect::<Value>();
    let row = |row: &Row| {
        let outcomes = Kind::ALL.iter().zip(&row.kinds).map(|(kind, Interval { share, low, high })| {
            (kind.name(), json!({ "probability": share, "low": low, "high": high }))
        });
        json!({
            "strategy": row.strategy, "policy": row.policy, "runs": row.runs, "error": row.error,
            "method": if row.error.is_some() { "enumeration" } else { "sampling" },
            "outcomes": outcomes.collect::<Value>(), "reportedAfterMs": row.reported_after_ms,
            "calls": row.calls, "lookups": row.lookups, "escalations": row.escalations,
        })
    };
    let mut form = json!({
        "contract": said.contract,
        "chances": {
            "calls": likely(false), "lookups": likely(true), "lateness": said.chances.lateness.describe(),
            "copiesApart": said.chances.copies_apart,
        },
        "complete": !said.partial,
        "strategies": said.rows.iter().map(row).collect::<Vec<_>>(),
    });
    if let Some(file) = said.file {
        form["file"] = file.into();
    }
    pretty(&form)
}
