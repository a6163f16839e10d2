//! The same 1,296 plans for every named strategy under every named contract: `retryscope explore --table`.

use std::fmt::Write as _;

use serde_json::json;

use super::json::{by_name, pretty};
use super::written;
use crate::search::table::{PLANS, Row};
use crate::trace::OutcomeKind;

const PREFACE: &str = "\
# 1,296 fault plans for every named strategy under every named contract

Made by `retryscope explore --table`, and checked by a test.

Each of the first four calls has one of six outcomes: it goes well; its request is lost; its request takes 90 s; its
request arrives twice, 1 s apart; the service fails after the commit; its answer is lost. That is 6⁴ = 1,296 plans, and
every one is run. A strategy that makes fewer calls cannot tell many of them apart, so *distinct* says how many are
plans each fault of which changes the run. The counts are of all 1,296, and so weigh a plan that ends early as often as it
can be continued. The two delays are fixed: this is a comparison of policies, not a proof. For every delay that matters
there is `retryscope explore` without `--table`.

A dash stands where the two make no sense together: a verify by key where the service keeps none.
";

pub fn markdown(rows: &[Row]) -> String {
    written(|out| {
        write!(out, "{PREFACE}")?;
        let mut strategy = None;
        for row in rows {
            if strategy != Some(&row.strategy) {
                strategy = Some(&row.strategy);
                writeln!(out, "\n## {}\n", row.strategy)?;
                writeln!(out, "| contract | distinct |{}", OutcomeKind::ALL.map(|kind| format!(" {kind} |")).concat())?;
                writeln!(out, "|---|--:|{}", "--:|".repeat(OutcomeKind::ALL.len()))?;
            }
            write!(out, "| {} |", row.contract)?;
            match row.counts {
                None => write!(out, " – |{}", " – |".repeat(OutcomeKind::ALL.len()))?,
                Some(counts) => {
                    write!(out, " {} |", row.distinct)?;
                    OutcomeKind::ALL.iter().try_for_each(|kind| write!(out, " {} |", counts.of(*kind)))?;
                }
            }
            writeln!(out)?;
        }
        Ok(())
    })
}

pub fn json(rows: &[Row]) -> String {
    let form = |row: &Row| {
        let Row { strategy, contract, distinct, .. } = row;
        let outcomes = row.counts.map(|counts| by_name(|kind| counts.of(kind)));
        json!({
            "strategy": strategy, "contract": contract, "plans": PLANS, "distinct": distinct, "outcomes": outcomes,
        })
    };
    pretty(&rows.iter().map(form).collect::<Vec<_>>())
}
