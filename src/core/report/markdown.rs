//! Many runs as Markdown tables: `retryscope summary --format markdown`.

use std::fmt::{self, Write};

use super::summary::{VerdictLabel, answered, footer_lines, outcome_label, setup_lines};
use super::{build_string, truncated_name};
use crate::judgement::caveat;
use crate::model::Text;
use crate::model::task::money;
use crate::model::text::capital;
use crate::sim::KeyReuse;
use crate::trace::Trace;

/// The same as [`summary::text`](super::summary::text), as one table of runs and one of the key-reuse check, which
/// sends one key with two amounts.
pub fn summary(runs: &[Trace], key_reuse: &KeyReuse) -> String {
    build_string(|out| write(out, runs, key_reuse))
}

fn write(out: &mut impl Write, runs: &[Trace], key_reuse: &KeyReuse) -> fmt::Result {
    let effects_heading = runs.first().map_or_default(|run| capital(&run.scenario().task.effect().plural));
    writeln!(out, "| Fault | Strategy | {} | Verdict | Agent said |", cell(&effects_heading))?;
    writeln!(out, "|---|---|--:|---|---|")?;
    for run in runs {
        let scenario = run.scenario();
        let fault = cell(&truncated_name(&scenario.fault.name));
        let strategy = cell(&truncated_name(&scenario.strategy.title()));
        let verdict = match VerdictLabel::of(run) {
            label @ VerdictLabel::Ok => label.word().to_owned(),
            VerdictLabel::Notable(word) => format!("**{word}**"),
        };
        let verdict = match outcome_label(run) {
            Some(outcome) => format!("{verdict} ({outcome})"),
            None => verdict,
        };
        writeln!(
            out,
            "| {fault} | {strategy} | {} | {verdict} | {} |",
            run.charge_counts_text(),
            cell(&run.report_text())
        )?;
    }

    writeln!(out)?;
    for line in setup_lines(runs).iter().chain(&footer_lines(runs)) {
        writeln!(out, "- {}", cell(line))?;
    }
    for run in runs {
        if let Some(warning) = caveat::warning(run) {
            writeln!(
                out,
                "- {}",
                cell(&format!("Warning for {}: {warning}", truncated_name(&Text::new(&run.title()))))
            )?;
        }
    }

    writeln!(out, "\n| One idempotency key, used for | Service |")?;
    writeln!(out, "|--:|---|")?;
    for (cents, answer) in key_reuse.amounts_cents.into_iter().zip([key_reuse.first, key_reuse.second]) {
        writeln!(out, "| {} | {} |", money(cents), cell(&answered(answer)))?;
    }
    Ok(())
}

/// Escapes text for a table cell.
pub fn cell(text: &str) -> String {
    let mut cell = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '\n' | '\r' => cell.push(' '),
            // A backslash escapes any ASCII punctuation (CommonMark 0.31, section 2.4).
            '\\' | '`' | '*' | '_' | '{' | '}' | '[' | ']' | '<' | '>' | '#' | '~' | '&' | '!' | '|' | '@' => {
                cell.push('\\');
                cell.push(c);
            }
            _ => cell.push(c),
        }
    }
    cell
}
