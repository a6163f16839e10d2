//! The result of an import: the [findings](Finding), a count of all tasks, and the runs that can be opened.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use retryscope_core::model::Text;
use retryscope_core::model::number::thousands;
use retryscope_core::trace::Trace;
use serde::Serialize;

use super::doubt::{Doubt, DoubtList};
use super::finding::{Finding, FindingKind};
use super::limit::{self, Limit, LimitHit};
use super::open_call::{OpenCall, OpenCallList};
use super::options::Options;
use super::propose::{self, Proposal};
use super::source_file::SourceFile;
use super::task::{Call, CallOutcome, Task};
use super::{memory, prepare, run, secrets};
use crate::evidence::Source;

/// How much was read, and how many tasks have each verdict.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Summary {
    pub files: usize,
    /// The files that are agent transcripts.
    pub transcripts: usize,
    /// Spans and HAR entries.
    pub spans: usize,
    /// The tool calls in transcripts, including reads.
    pub tool_calls: usize,
    /// The sum of the five counts below.
    pub tasks: usize,
    pub duplicates: usize,
    pub possible_duplicates: usize,
    /// Tasks without an effect, whether or not their client noticed.
    pub missing: usize,
    pub exactly_once: usize,
    /// Tasks whose effects the log does not show, and that give no reason to suspect a duplicate.
    pub unknown: usize,
    /// The calls that may write.
    pub writes: usize,
    /// The writes that failed or got no result, and may have taken effect.
    pub ambiguous_writes: usize,
    /// The ambiguous writes that were followed by another attempt.
    pub repeated_writes: usize,
    /// Commands that are not recognised as writes, and were run again after a timeout.
    pub(super) rerun_commands: usize,
    /// Those of them that are no open call, such as builds.
    #[serde(skip)]
    pub(super) unchecked_reruns: usize,
    /// Tool calls in an unsupported format, and calls of which the logs have only the result or the server's span.
    pub unread_tool_calls: usize,
    /// Lines that are not JSON.
    pub damaged_lines: usize,
    /// How often a call reached a limit, and was not examined in full.
    pub(super) limits_reached: usize,
    /// Pairs of writes that may be one operation, although they give no finding.
    pub doubts: usize,
    /// Calls that are in no finding, and whose outcome the logs do not settle.
    pub open_calls: usize,
    /// The open calls that a later call may have repeated.
    #[serde(skip)]
    pub possibly_repeated_open_calls: usize,
    /// Whether only an idempotency key rules out a second effect of some task.
    pub(super) trusts_keys: bool,
    /// The JSON report lists these in `errors`.
    #[serde(skip)]
    pub unreadable_files: usize,
    /// Files in a directory that are empty or not logs.
    pub skipped_files: usize,
}

impl Summary {
    /// Whether a part of a log that may hold a call was skipped, or a write may be a retry that was not recognised.
    pub const fn is_incomplete(&self) -> bool {
        self.unread_tool_calls + self.damaged_lines + self.limits_reached + self.doubts > 0
    }

    fn add_calls(&mut self, calls: &[Call]) {
        // A call counts once, even if another file has a copy of it, or its command line has several writes.
        // `is_counted_elsewhere` marks the extra entries.
        for (index, call) in calls.iter().enumerate().filter(|(_, call)| !call.is_counted_elsewhere) {
            self.writes += 1;
            if call.is_ambiguous() {
                self.ambiguous_writes += 1;
                let has_later_call = index + 1 < calls.len();
                if has_later_call {
                    self.repeated_writes += 1;
                }
            }
        }
    }
}

/// The writes that count as having no effect only because of how their errors are worded.
#[derive(Debug, Default)]
pub(super) struct TrustedErrors {
    pub count: usize,
    /// The first few, each as the index of a file and a line.
    places: BTreeSet<(usize, usize)>,
}

impl TrustedErrors {
    pub(super) const PLACES_MAX: usize = 3;

    fn add(&mut self, task: &Task) {
        if task.effect_source == Some(Source::Observed) {
            return;
        }
        for call in task.calls.iter().filter(|call| !call.is_counted_elsewhere && call.effect_count() == 0) {
            if matches!(call.outcome(), Some(CallOutcome::UnexplainedError | CallOutcome::ApparentRejection)) {
                self.count += 1;
                self.places.insert((task.file_index, call.line));
                if self.places.len() > Self::PLACES_MAX {
                    self.places.pop_last();
                }
            }
        }
    }
}

/// The verdicts on all tasks in a set of logs.
#[derive(Debug)]
pub struct Analysis {
    /// The worst first. If they do not all fit in memory, a warning says so, and only the summary counts the rest.
    pub findings: Vec<Finding>,
    pub summary: Summary,
    /// Parts of the logs that were ignored. Safe to print.
    pub warnings: Vec<Text>,
    pub(super) doubts: Vec<Doubt>,
    pub open_calls: Vec<OpenCall>,
    pub(super) trusted_errors: TrustedErrors,
    /// The task of each finding, in the same order.
    finding_tasks: Vec<Task>,
    /// The task with the highest [`notability`]. It is kept only if there are no findings.
    fallback_task: Option<Box<Task>>,
    /// Whether secrets have been hidden.
    pub(super) is_masked: bool,
    files: Vec<SourceFile>,
}

/// One task as a run.
#[derive(Clone, Debug)]
pub struct ImportedRun {
    /// The run to show. If the lab or the simulator saved the file, this is the whole saved run.
    pub trace: Trace,
    /// The task alone.
    pub task_trace: Trace,
    /// The scenario that best explains the task.
    pub proposal: Proposal,
    /// If false, the log gives only the order of events, and all are at time 0.
    pub is_timed: bool,
}

impl Analysis {
    /// The run of the finding at `index`.
    ///
    /// If there are no findings, index 0 gives the task with the most calls, preferring tasks that call a tool.
    pub fn run(&self, index: usize) -> Option<ImportedRun> {
        self.shown_task(index).map(|task| self.run_of(task))
    }

    /// The run of the open call at `index`.
    pub fn run_of_open_call(&self, index: usize) -> Option<ImportedRun> {
        let mut task = self.open_calls.get(index)?.task.clone();
        prepare::for_display(&mut task);
        Some(self.run_of(&task))
    }

    fn run_of(&self, task: &Task) -> ImportedRun {
        let file = &self.files[task.file_index];
        let proposal = propose::propose(task, file.saved_run.as_ref().map(Trace::scenario));

        let timing_note = if task.has_timestamps { "" } else { ", no timestamps" };
        let source = Text::new(&format!("{} ({}{timing_note})", file.name, task.format));
        let task_trace = run::build_trace(task, proposal.scenario.clone(), source);

        let mut trace = file.saved_run.as_ref().unwrap_or(&task_trace).clone();
        // A saved run of a real client does not say how that client retries, so it gets the inferred strategy.
        let is_saved_run_of_real_client = file.saved_run.is_some() && trace.observed().is_some();
        if is_saved_run_of_real_client {
            trace.set_strategy(proposal.scenario.strategy.clone());
        }
        ImportedRun { trace, task_trace, proposal, is_timed: task.has_timestamps }
    }

    /// The task of the finding at `index`. If there are no findings, index 0 gives the fallback task.
    pub(super) fn shown_task(&self, index: usize) -> Option<&Task> {
        match &self.fallback_task {
            Some(task) if index == 0 => Some(task),
            _ => self.finding_tasks.get(index),
        }
    }

    /// Such as `agent.jsonl:12`.
    pub(super) fn places_of_trusted_errors(&self) -> impl Iterator<Item = String> {
        self.trusted_errors.places.iter().map(|&(file, line)| match line {
            0 => self.files[file].name.to_string(),
            _ => format!("{}:{line}", self.files[file].name),
        })
    }

    pub fn doubts_as_json(&self) -> serde_json::Value {
        serde_json::json!(self.doubts)
    }

    /// Whether any task is a duplicate or a possible duplicate.
    pub const fn has_duplicates(&self) -> bool {
        self.summary.duplicates + self.summary.possible_duplicates > 0
    }
}

/// Counts tasks as they are found, and keeps only those that may be shown.
#[derive(Default)]
pub(super) struct AnalysisBuilder {
    pub summary: Summary,
    pub warnings: Vec<String>,
    pub limit_hits: Vec<LimitHit>,
    pub doubts: DoubtList,
    pub open_calls: OpenCallList,
    trusted_errors: TrustedErrors,
    /// The tasks that become findings.
    flagged_tasks: Vec<(FindingKind, Task)>,
    /// The task to show if there is no finding.
    most_notable: Option<Task>,
}

impl AnalysisBuilder {
    pub(super) fn add(&mut self, mut task: Task) {
        // Only the list of open calls needs a call's context.
        for call in &mut task.calls {
            call.context = None;
        }

        let kind = FindingKind::of(&task);
        // The task looks harmless, but its last call may have taken effect, and the search for a retry hit a limit.
        if kind.is_none()
            && let Some(last) = task.calls.last().filter(|call| call.may_have_unfound_retry && call.is_ambiguous())
        {
            self.limit_hits.push(LimitHit { limit: Limit::Comparisons, file_index: task.file_index, line: last.line });
        }

        self.trusted_errors.add(&task);
        let summary = &mut self.summary;
        summary.tasks += 1;
        summary.add_calls(&task.calls);
        match kind {
            Some(FindingKind::Duplicate) => summary.duplicates += 1,
            Some(FindingKind::PossibleDuplicate) => summary.possible_duplicates += 1,
            Some(FindingKind::Missing) => summary.missing += 1,
            None if !task.effect_visibility.is_conclusive() => summary.unknown += 1,
            // The client claimed no success, so the lack of an effect is counted, but is not a finding.
            None if task.effect_count() == 0 => summary.missing += 1,
            None => summary.exactly_once += 1,
        }

        if let Some(kind) = kind {
            self.flagged_tasks.push((kind, task));
        } else if self.most_notable.as_ref().is_none_or(|other| notability(&task) > notability(other)) {
            self.most_notable = Some(task);
        }
    }

    fn drop_unlisted_findings(&mut self, budget_bytes: usize) {
        let listed = memory::findings_that_fit(self.flagged_tasks.iter().map(|(_, task)| task), budget_bytes);
        if listed < self.flagged_tasks.len() {
            self.warnings.push(format!(
                "Only the worst {} of {} findings are listed, to limit memory. The summary counts them all. To see the \
                 others, split the log.",
                thousands(listed as u64),
                thousands(self.flagged_tasks.len() as u64),
            ));
            self.flagged_tasks.truncate(listed);
            self.flagged_tasks.shrink_to_fit();
        }
    }

    pub(super) fn finish(mut self, mut files: Vec<SourceFile>, options: &Options) -> Analysis {
        self.flagged_tasks.sort_by_key(|(kind, task)| (Reverse(*kind), Reverse(task.effect_count()), task.file_index));
        self.drop_unlisted_findings(memory::FINDINGS_BYTES_MAX);
        let (kinds, mut finding_tasks): (Vec<FindingKind>, Vec<Task>) = self.flagged_tasks.into_iter().unzip();
        let mut fallback_task = if finding_tasks.is_empty() { self.most_notable } else { None };
        finding_tasks.iter_mut().chain(&mut fallback_task).for_each(prepare::for_display);

        let mut open = self.open_calls.finish();
        self.summary.open_calls = open.count;
        self.summary.possibly_repeated_open_calls = open.possibly_repeated_count;
        self.summary.trusts_keys = open.trusts_keys;
        if open.listed.len() < open.count {
            self.warnings.push(format!(
                "Only {} of the calls with an unknown outcome are listed, to limit memory. To see all, split the log.",
                thousands(open.listed.len() as u64),
            ));
        }

        self.summary.limits_reached = self.limit_hits.len();
        self.warnings.extend(limit::warnings(&self.limit_hits, &files));
        if !options.show_secrets {
            finding_tasks.iter_mut().chain(&mut fallback_task).for_each(secrets::mask_task);
            for pair in &mut self.doubts.listed {
                secrets::mask_together(&mut pair.writes);
            }
            open.listed.iter_mut().for_each(secrets::mask_open_call);
            for warning in &mut self.warnings {
                *warning = secrets::mask_text(warning);
            }
            for file in &mut files {
                file.saved_run = file.saved_run.as_ref().and_then(secrets::mask_saved_run);
            }
        }

        let findings = kinds
            .into_iter()
            .zip(&finding_tasks)
            .map(|(kind, task)| Finding::new(kind, task, &files[task.file_index].name));
        let findings = findings.collect();
        let warnings = self.warnings.iter().map(|warning| Text::new(warning)).collect();
        let doubts = self.doubts.listed.iter().map(|pair| Doubt::new(pair, &files[pair.writes[0].file_index].name));
        Analysis {
            findings,
            doubts: doubts.collect(),
            open_calls: open.listed.into_iter().map(|call| OpenCall::new(call, &files)).collect(),
            summary: Summary { files: files.len(), doubts: self.doubts.count, ..self.summary },
            trusted_errors: self.trusted_errors,
            warnings,
            finding_tasks,
            fallback_task: fallback_task.map(Box::new),
            is_masked: !options.show_secrets,
            files,
        }
    }
}

/// Ranks the tasks without a finding: tool calls win, then the most calls, and then the most effects.
fn notability(task: &Task) -> (bool, usize, usize) {
    (task.is_tool, task.calls.len(), task.effect_count())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use serde_json::{Map, Value, json};

    use super::*;
    use crate::evidence::arguments::Arguments;
    use crate::import::format::LogFormat;
    use crate::import::task::Delivery;

    fn duplicate(argument: &Value) -> Task {
        let arguments = Arguments::from_payload(Map::from_iter([("rows".to_owned(), argument.clone())]));
        let deliveries = vec![Delivery { effect_times: vec![0], ..Delivery::default() }];
        let call = Call { arguments: Some(Arc::new(arguments)), deliveries, ..Call::default() };
        Task::new(LogFormat::EventLog, "create".into(), vec![call; 2])
    }

    #[test]
    fn findings_that_do_not_fit_in_memory_are_counted_but_not_listed() {
        let rows = json!(vec![json!({"n": 1}); 1_000]);
        // The same bytes are far smaller as one string than as parsed objects.
        for (argument, listed) in [(rows.to_string().into(), 5), (rows, 1)] {
            let mut builder = AnalysisBuilder::default();
            (0..5).for_each(|_| builder.add(duplicate(&argument)));
            builder.drop_unlisted_findings(1 << 20);
            assert_eq!((builder.flagged_tasks.len(), builder.summary.duplicates), (listed, 5));
            assert_eq!(builder.warnings.concat().starts_with("Only the worst 1 of 5 findings"), listed == 1);
        }
    }
}
