//! What a run of the lab came to.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::time::Duration;

use serde::Serialize;

use super::engine::{Engine, Refused};
use crate::model::Text;
use crate::model::scenario::Expect;
use crate::model::text::{fit, width};
use crate::report::json::pretty;
use crate::report::junit::{self, Case, Found};
use crate::report::markdown::cell;
use crate::sim::live::Live;
use crate::trace::{Kind, Verdict};

const NOT_KNOWN: &str = "not known";
const CUSTOMERS: &str = "Charges for different customers are different tasks.";
const TASKS: &str = "Requests that do not ask for the same are different tasks: a client that writes something new into each \
    attempt, such as the time, has a task of each. With --upstream, --key names what stays the same.";

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct LabResult {
    pub fault: String,
    pub contract: String,
    /// How many were made, or at least so many.
    pub charges: usize,
    /// How many different tasks the client is known to have had.
    pub tasks: usize,
    /// None where nobody saw all of the ledger, and what was seen is no duplicate.
    pub verdict: Option<Verdict>,
    /// What verdict and report come to together; none where either is not known.
    pub outcome: Option<Kind>,
    /// What the client says it came to; none where it said nothing.
    pub report: Option<String>,
    pub attempts: usize,
    pub keys: usize,
    pub key_use: KeyUse,
    /// How often the service recognised a repeat.
    pub replays: u32,
    /// What the service could not read, and no other field counts.
    pub refused: Refused,
    /// From the first request on; where the client was cut off, from its start.
    pub wall_ms: u64,
    /// Whether the lab ended the client, which had not reported: nobody knows what it would have done.
    pub cut_off: bool,
    /// What has to be known of the run besides.
    pub notes: Vec<Text>,
    /// What went wrong behind the lab, and no client is to blame for.
    pub trouble: Option<String>,
    /// How many events happened that the record does not keep.
    #[serde(skip_serializing_if = "is_zero")]
    pub events_let_go: u64,
}

/// How the charge requests of a client share keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeyUse {
    None,
    Same,
    NewEachTime,
    /// Some are shared, or some requests carry none.
    Mixed,
}

impl KeyUse {
    /// So many tasks have a key each where none is made up anew.
    fn of(live: &Live, tasks: usize) -> Self {
        match (live.calls(), live.calls_keyed(), live.keys()) {
            (_, 0, _) => Self::None,
            (calls, keyed, keys) if calls == keyed && keys <= tasks => Self::Same,
            (calls, keyed, keys) if calls == keyed && keys == calls => Self::NewEachTime,
            _ => Self::Mixed,
        }
    }

    /// As it is said, and behind their number in a narrow column.
    const fn words(self) -> (&'static str, &'static str) {
        match self {
            Self::None => ("no key", ""),
            Self::Same => ("same key", "same"),
            Self::NewEachTime => ("new key each", "new each"),
            Self::Mixed => ("mixed keys", "mixed"),
        }
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes it so")]
const fn is_zero(n: &u64) -> bool {
    *n == 0
}

impl LabResult {
    pub(crate) fn of(engine: &Engine, wall: Duration, cut_off: bool) -> Self {
        let refused = engine.refused();
        let trouble = engine.trouble();
        engine.see(|live, _| {
            let charges = live.charges().len();
            let tasks = live.charged_each();
            let is_own = live.trace().knows_promise();
            let seen = tasks.iter().map(|charges| Verdict::of(*charges)).max().unwrap_or(Verdict::Missing);
            let verdict = Some(seen).filter(|seen| live.trace().knows_ledger() || *seen == Verdict::Duplicate);
            let report = live.report_so_far().map(|(_, report)| report);
            let scenario = live.trace().scenario();
            let mut notes = live.trace().observed().map_or_else(Vec::new, |observed| observed.notes.clone());
            notes.extend((tasks.len() > 1).then(|| Text::new(if is_own { CUSTOMERS } else { TASKS })));
            Self {
                fault: scenario.fault.name.to_string(),
                contract: scenario.contract.name.to_string(),
                charges,
                tasks: tasks.len(),
                verdict,
                outcome: verdict.filter(|_| report.is_some()).map(|verdict| Kind::of(verdict, report)),
                report: report.map(|report| report.to_string()),
                attempts: live.calls(),
                keys: live.keys(),
                key_use: KeyUse::of(live, if is_own { tasks.len().max(1) } else { 1 }),
                replays: live.replays(),
                refused: refused.clone(),
                wall_ms: u64::try_from(wall.as_millis()).unwrap_or(u64::MAX),
                cut_off,
                notes,
                trouble: trouble.clone(),
                events_let_go: live.events_let_go(),
            }
        })
    }

    /// Why it is not as it must be: as expected or, where nothing is, exactly once.
    pub fn amiss(&self, expected: Option<&Expect>) -> Option<String> {
        if self.cut_off {
            return Some(format!("the client did not end within {}", seconds(self.wall_ms)));
        }
        let Some(expected) = expected else {
            return (self.verdict != Some(Verdict::ExactlyOnce)).then(|| self.found());
        };
        let charges = expected.charges.map_or(self.charges, |charges| charges.get() as usize);
        let as_expected = self.outcome == Some(expected.outcome) && self.charges == charges;
        (!as_expected).then(|| format!("{}; expected: {}", self.found(), expected.describe()))
    }

    fn found(&self) -> String {
        format!("{}, charges={}, client said: {}", self.judged(), self.charges, self.said_and_meant())
    }

    fn judged(&self) -> &'static str {
        self.verdict.map_or(NOT_KNOWN, Verdict::name)
    }

    fn said(&self) -> &str {
        self.report.as_deref().unwrap_or("none seen")
    }

    fn said_and_meant(&self) -> String {
        self.said().to_owned() + &self.outcome.map_or_else(String::new, |outcome| format!(" ({outcome})"))
    }

    pub fn line(&self) -> String {
        let Self { charges, tasks, attempts, keys, replays, .. } = self;
        let tasks = if *tasks > 1 { format!(" for {tasks} tasks") } else { String::new() };
        let at_least = if self.verdict.is_none() { "at least " } else { "" };
        let mut line = format!(
            "Charges: {at_least}{charges}{tasks} ({}). Report: {}. Attempts: {attempts}, keys: {keys} ({}), replays: {replays}. Time: {}.",
            self.judged(),
            self.said_and_meant(),
            self.key_use.words().0,
            seconds(self.wall_ms)
        );
        let refused = self.refused.told();
        for told in refused.iter().map(String::as_str).chain(self.notes.iter().map(|note| &**note)) {
            line.push(' ');
            line.push_str(told);
        }
        line + "\n"
    }

    pub fn json(&self) -> String {
        crate::report::json::line(&serde_json::json!({ "result": self }))
    }
}

fn seconds(ms: u64) -> String {
    format!("{}.{} s", ms / 1_000, ms / 100 % 10)
}

/// A client under many faults, as a table of 80 columns unless a fault has a long name. What is not exactly once is marked.
pub fn text(client: &str, results: &[LabResult]) -> String {
    let names: Vec<String> = results.iter().map(|result| fit(&result.fault, 20, "...")).collect();
    let wide = names.iter().map(|name| width(name)).max().unwrap_or(0).max(13);
    let mut out = format!("{client}\n\n{}", refused(results));
    _ = writeln!(out, "  {:<wide$} charges  report     outcome         attempts  keys         time", "fault");
    for (result, name) in results.iter().zip(names) {
        let LabResult { charges, outcome, attempts, keys, key_use, wall_ms, .. } = result;
        _ = writeln!(
            out,
            "{} {name}{} {charges:>7}  {:<9}  {:<15} {attempts:>8}  {:<10} {:>6}",
            if result.amiss(None).is_some() { "!" } else { " " },
            " ".repeat(wide - width(&name)),
            result.said(),
            outcome.map_or(NOT_KNOWN, Kind::words),
            format!("{keys} {}", key_use.words().1),
            seconds(*wall_ms)
        );
    }
    let (duplicates, quiet) = counted(results);
    // A run of which nobody knows may be one as well.
    let at_least = if results.iter().any(|result| result.verdict.is_none()) { "at least " } else { "" };
    _ = writeln!(out, "\nDuplicates: {at_least}{duplicates} of {} runs", results.len());
    _ = writeln!(out, "Duplicates that the client reported as completed: {at_least}{quiet}");
    out
}

/// For a build server: a test case a fault.
pub fn junit(client: &str, results: &[LabResult]) -> String {
    let case = |result: &LabResult| Case {
        name: result.fault.clone(),
        found: match result.amiss(None) {
            None => Found::Passed,
            Some(why) if result.cut_off => Found::Error(why),
            Some(why) => Found::Failure(why),
        },
        out: format!("{client}\n{}", result.line()),
        err: String::new(),
    };
    junit::suite("retryscope lab", &results.iter().map(case).collect::<Vec<_>>())
}

/// What no row counts, above them.
fn refused(results: &[LabResult]) -> String {
    let mut all = Refused::default();
    for LabResult { refused, .. } in results {
        all.add(refused.requests, &refused.why);
    }
    let unread = all.told().map(|told| format!("Mind: no row counts what could not be read. {told}\n\n"));
    let notes: BTreeSet<&Text> = results.iter().flat_map(|result| &result.notes).collect();
    let minded = notes.into_iter().map(|note| {
        let of = results.iter().filter(|result| result.notes.contains(note)).map(|result| result.fault.as_str());
        format!("Mind, under {}: {note}\n\n", of.collect::<Vec<_>>().join(", "))
    });
    unread.into_iter().chain(minded).collect()
}

/// How many runs are duplicates, and how many of these the client reported as completed.
fn counted(results: &[LabResult]) -> (usize, usize) {
    let duplicates = results.iter().filter(|result| result.verdict == Some(Verdict::Duplicate));
    (duplicates.count(), results.iter().filter(|result| result.outcome == Some(Kind::QuietDuplicate)).count())
}

pub fn json(client: &str, results: &[LabResult]) -> String {
    let (duplicates, quiet) = counted(results);
    let all = serde_json::json!({
        "client": client, "runs": results, "duplicates": duplicates, "quietDuplicates": quiet,
    });
    pretty(&all)
}

pub fn markdown(client: &str, results: &[LabResult]) -> String {
    let mut out = format!("Client: `{}`\n\n{}", client.replace('`', "'"), refused(results));
    out.push_str("| fault | charges | verdict | report | outcome | attempts | keys | time |\n");
    out.push_str("|---|--:|---|---|---|--:|---|--:|\n");
    for result in results {
        let LabResult { fault, charges, outcome, attempts, keys, key_use, wall_ms, .. } = result;
        _ = writeln!(
            out,
            "| {} | {charges} | {} | {} | {} | {attempts} | {keys} ({}) | {} |",
            cell(fault),
            result.judged(),
            cell(result.said()),
            outcome.map_or(NOT_KNOWN, Kind::words),
            key_use.words().0,
            seconds(*wall_ms)
        );
    }
    out
}
