//! `import`: a run out of what really happened, and what could not be known of it.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::BufRead as _;
use std::path::PathBuf;

use clap::Args;

use super::out::Out;
use super::output::{Failure, print};
use super::terminal::{exporting, look, on_a_terminal, run};
use super::values::{Format, LookOptions};
use super::{input, progress};
use crate::import::{self, Asked, Proposal};
use crate::model::scenario::{Charges, Expect};
use crate::model::{Text, number::counted, text::reason};
use crate::report;
use crate::sim::simulate;
use crate::trace::{Kind, Payload, Trace, Verdict, What, record};
use crate::tui::app::App;
use crate::tui::lesson::LessonState;

pub(super) const EXAMPLES: &str = "\
Examples:
  retryscope import trace.json
  cat agent.jsonl shop.jsonl | retryscope import -
  retryscope import trace.json --match 'POST /orders' --effect 'INSERT orders'
  retryscope import session.har --scenario-out mine.json

docs/import.md says which forms are read, and how calls, keys and effects are recognised.";

#[derive(Debug, Default, Args)]
pub struct Import {
    /// Spans as OTLP or Jaeger JSON, a HAR file, lines of events, or a record of the lab; - is standard input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    #[command(flatten)]
    pub wanted: Asked,
    /// How to print the run, instead of the screen
    #[arg(long, value_name = "FORMAT")]
    pub format: Option<Format>,
    /// Save the run as a record, for retryscope FILE
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Save the scenario that explains it: the same policy, to be played against other faults
    #[arg(long, value_name = "FILE")]
    pub scenario_out: Option<PathBuf>,
    #[command(flatten)]
    pub look: LookOptions,
}

pub fn import(asked: &Import) -> Result<u8, Failure> {
    let (trace, part, mut proposal) = read(asked)?;
    let seen = part.as_ref().unwrap_or(&trace);
    // Of what nobody saw, nothing can be said.
    let again = simulate(&proposal.scenario).ok().filter(|_| seen.knows_ledger());
    proposal.scenario.expect = again.as_ref().and_then(|again| missed(seen, again));
    let notes = part.iter().filter_map(Trace::observed).flat_map(|observed| &observed.notes);
    let notes = notes.fold(String::new(), |all, note| all + note.as_str() + "\n");
    let told = notes + &told(asked, &proposal, seen, again.as_ref());
    // Both are opened before either is written.
    let [record, scenario] = [&asked.out, &asked.scenario_out].map(|file| file.as_deref().map(Out::create).transpose());
    let record = record?;
    let scenario = scenario?;
    record.map_or(Ok(()), |out| out.write(&record::to_text(&trace)))?;
    scenario.map_or(Ok(()), |out| out.write(&report::json::pretty(&proposal.scenario)))?;
    if asked.format.is_none() && on_a_terminal() {
        let app = App::showing(trace, LessonState::built_in(), look(&asked.look));
        let status = run(exporting(app))?;
        return print(&told).map(|()| status);
    }
    print(&match asked.format {
        Some(Format::Json) => report::json::run(&trace),
        _ => format!("{}\n{told}", report::story::text(&trace)),
    })
    .map(|()| 0)
}

/// The run; of a record, what is explained of it; and what explains it.
fn read(asked: &Import) -> Result<(Trace, Option<Trace>, Proposal), String> {
    let file = &asked.file;
    let named = |problem: &dyn std::fmt::Display| format!("{}: {problem}", input::shown(file));
    let (mut from, bytes) = input::opened(file).map_err(|error| named(&reason(&error, "file", "read it")))?;
    // Thousands of bytes: what is counted fits on any machine.
    let thousands = |bytes: u64| usize::try_from(bytes / 1_000).unwrap_or(usize::MAX);
    let begin = from.fill_buf().map_err(|error| named(&reason(&error, "file", "read it")))?;
    if begin.starts_with(&[0x1f, 0x8b]) {
        return Err(named(&"found gzip, allowed: JSON; gunzip -c FILE | retryscope import - reads it"));
    }
    if input::kinds_of(begin).first() == Some(&input::Kind::Record) {
        let mut trace = input::record_from(file, from)?;
        let task = import::recorded(&trace, &asked.wanted).map_err(|problem| named(&problem))?;
        let proposal = import::propose(&task, Some(trace.scenario()));
        if trace.observed().is_some() {
            trace.set_strategy(proposal.scenario.strategy.clone());
        }
        let part = import::trace(&task, proposal.scenario.clone(), Text::default());
        return Ok((trace, Some(part), proposal));
    }
    let kept = progress::shown("import", |progress| {
        import::read(from, &asked.wanted, &|done| {
            progress.say((thousands(done).min(thousands(bytes)), thousands(bytes)));
        })
    });
    let kept = kept.map_err(|problem| named(&problem))?;
    let task = import::gather(&kept).map_err(|problem| named(&problem))?;
    let proposal = import::propose(&task, None);
    let source = Text::new(&format!("{} ({})", input::shown(file), task.form));
    Ok((import::trace(&task, proposal.scenario.clone(), source), None, proposal))
}

/// How many were made, and did not stand there before.
fn effects(trace: &Trace) -> usize {
    trace.ledger().iter().filter(|charge| charge.request.is_some()).count()
}

/// What was seen, where a simulation comes to another number of effects: `check` would pass a policy that charges twice.
fn missed(seen: &Trace, again: &Trace) -> Option<Expect> {
    let effects = effects(seen);
    if effects == self::effects(again) {
        return None;
    }
    let report = |trace: &Trace| trace.tally().reports[0];
    let charges = Charges::nearest(effects);
    // Where nobody saw what the client said, it says what it does in the simulation.
    let outcome = Kind::of(Verdict::of(charges.get()), report(seen).or_else(|| report(again)));
    Some(Expect { outcome, charges: Some(charges), agents: Vec::new(), tasks: BTreeMap::new() })
}

/// The scenario that explains it, part by part, and how to go on from there.
fn told(asked: &Import, proposal: &Proposal, seen: &Trace, again: Option<&Trace>) -> String {
    let mut out = String::from("The policy that explains it:\n");
    for part in &proposal.parts {
        _ = writeln!(out, "  {part}");
    }
    if let Some(again) = again {
        let reported = seen.tally().reports.iter().any(Option::is_some);
        let effects = |trace: &Trace| trace.scenario().task.effect().counted(effects(trace));
        let comes_to = |trace: &Trace| {
            let attempts = trace.events().iter().filter(|event| matches!(event.what, What::AttemptStarted { .. }));
            let all = format!("{} in {}", effects(trace), counted(attempts.count(), "attempt"));
            if reported { format!("{all}, {}", trace.worst()) } else { all }
        };
        // What a queue hands out again is one attempt to the simulator, and as many requests.
        let on_the_wire = |trace: &Trace| {
            let requests = trace.messages().filter(|message| matches!(message.payload, Payload::Request { .. }));
            (effects(trace), requests.count(), reported.then(|| trace.worst()))
        };
        let same = comes_to(seen);
        let other = comes_to(again);
        _ = if same == other || on_the_wire(seen) == on_the_wire(again) {
            writeln!(out, "Simulated, it comes to the same: {other}.")
        } else {
            writeln!(out, "Simulated, it comes to {other}: what was seen has causes that it lacks.")
        };
        if proposal.scenario.expect.is_some() {
            let seen = effects(seen);
            _ = writeln!(out, "The scenario expects {seen}, as seen: retryscope check fails until it comes to that.");
        }
    }
    match &asked.scenario_out {
        Some(file) => {
            let file = input::shown(file);
            _ = writeln!(out, "Written to {file}. Against all faults: retryscope explore {file}");
        }
        None => {
            out += "--scenario-out mine.json saves it; retryscope explore mine.json plays it against all faults.\n";
        }
    }
    out
}
