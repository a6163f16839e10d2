//! Many runs in a table of plain text: `retryscope summary`.

use std::fmt::{self, Write};

use retryscope_core::model::task::money;
use retryscope_core::model::text::width;
use retryscope_core::sim::KeyReuse;
use retryscope_core::trace::{Response, Trace};

use super::{named, shown, stable_wording, terms, totals, written};

/// The minimum width of the strategy column.
const TITLE_MIN: usize = 20;

/// The runs grouped by fault, the totals, and the result of reusing an idempotency key for two amounts.
pub fn text(runs: &[Trace], key_reuse: &KeyReuse) -> String {
    written(|out| write(out, runs, key_reuse))
}

fn write(out: &mut impl Write, runs: &[Trace], key_reuse: &KeyReuse) -> fmt::Result {
    let title = |run: &Trace| shown(&run.scenario().strategy.title());
    let columns = runs.iter().map(|run| width(&title(run))).max().unwrap_or(0).max(TITLE_MIN);
    let terms = terms(runs);
    if !terms.is_empty() {
        writeln!(out, "{}\n", terms.join("\n"))?;
    }

    for group in runs.chunk_by(|a, b| a.scenario().fault == b.scenario().fault) {
        let fault = &group[0].scenario().fault;
        writeln!(out, "{}: {}", shown(&fault.name), stable_wording::fault(&fault.plan))?;
        for run in group {
            let title = title(run);
            let verdict = run.verdict().word();
            let charges = run.charged();
            let report = run.said();
            let name = named(run).map_or_else(String::new, |kind| format!("  ({kind})"));
            writeln!(out, "  {title:<columns$} charges={charges}  {verdict:<9}  agent said: {report}{name}")?;
        }
        writeln!(out)?;
    }
    writeln!(out, "{}", totals(runs).join("\n"))?;

    writeln!(out, "\nOne idempotency key, used for two amounts:")?;
    for (cents, answer) in key_reuse.amounts_cents.into_iter().zip([key_reuse.first, key_reuse.second]) {
        writeln!(out, "  {:<20} {}", money(cents), answered(answer))?;
    }
    writeln!(out, "  {:<20} {}", "charges in the end", key_reuse.charges)
}

/// A short description of a response.
pub fn answered(answer: Response) -> String {
    match answer {
        Response::Success { charge: Some(charge), replayed: false } => format!("charged: {charge}"),
        Response::Success { charge: Some(charge), replayed: true } => {
            format!("answered with {charge} again, not charged")
        }
        Response::Success { charge: None, .. } => "answered as done, not charged".to_owned(),
        Response::Refused(refusal) => format!("refused: {refusal}"),
        Response::Error { .. } => "a server error".to_owned(),
        Response::Broken { .. } => "a broken connection".to_owned(),
    }
}
