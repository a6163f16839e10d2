//! The paper's findings beside what this model gives: `retryscope study`.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::json::pretty;
use super::written;
use crate::model::text::wrap;
use crate::search::study::{Line, Part};

/// What is compared, and what must not be read into it.
const PREFACE: &str = "\
The paper: \"Where Does Exactly-Once Live? Model, Harness, and Tool Contract\" (arXiv 2609.29095).
Its figures were measured on language models; version 1 and its later recount differ, and both stand here.
The other figures are this model's: a strategy that always does as it says, under the faults that are named.
Levels are not comparable. What helps, what harms and what does neither is.

In the first and the last part, one of eight faults strikes the first call, each as likely as any other: its request
lost, late by 90 s, or copied; an error before or after the commit; refused for now (503, 429); its answer lost.
";

pub fn text(parts: &[Part]) -> String {
    written(|out| {
        write!(out, "{PREFACE}")?;
        for part in parts {
            writeln!(out, "\n{}", part.title)?;
            for line in wrap(part.why, 100) {
                writeln!(out, "  {line}")?;
            }
            writeln!(out, "  {:<44}{:>32}   the paper", "", "this model, in percent")?;
            let what = part.measured;
            writeln!(out, "  {:<44}{:>12}{:>11}{:>9}   {what}", "", "exactly once", "duplicate", "missing")?;
            for line in &part.lines {
                write_line(out, line)?;
            }
        }
        Ok(())
    })
}

fn write_line(out: &mut String, line: &Line) -> std::fmt::Result {
    let shares = [line.exactly_once, line.duplicate, line.missing].map(|share| share * 100.0);
    write!(out, "  {:<44}{:>12.1}{:>11.1}{:>9.1}", line.what, shares[0], shares[1], shares[2])?;
    if let Some((first, recount)) = line.measured {
        write!(out, "   version 1: {first}, recount: {recount}")?;
    }
    if let Some(share) = line.closed_form {
        write!(out, "   P(landed by then): {:.1}", share * 100.0)?;
    }
    writeln!(out)
}

pub fn json(parts: &[Part]) -> String {
    let line = |line: &Line| {
        let Line { what, exactly_once, duplicate, missing, error, closed_form, .. } = line;
        let measured = |(first, recount)| json!({ "version1Percent": first, "recountPercent": recount });
        let paper = line.measured.map(measured);
        let model = json!({ "exactlyOnce": exactly_once, "duplicate": duplicate, "missing": missing, "error": error });
        json!({ "condition": what, "model": model, "paper": paper, "landedByThen": closed_form })
    };
    let part = |part: &Part| {
        let lines: Vec<Value> = part.lines.iter().map(line).collect();
        json!({ "title": part.title, "why": part.why, "paperMeasures": part.measured, "lines": lines })
    };
    pretty(&json!({
        "paper": "arXiv 2609.29095",
        "note": "The paper's figures were measured on language models, the others are this model's. Levels are not comparable.",
        "parts": parts.iter().map(part).collect::<Vec<_>>(),
    }))
}
