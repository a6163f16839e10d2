//! Opens an import in the TUI: the list of findings and open calls, or the run if there is no finding.

use retryscope_core::model::number::counted;
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::screens::findings::state::{FindingEntry, Severity};
use retryscope_screen::terminal::findings::FindingList;
use retryscope_screen::theme::Appearance;
use retryscope_tools::import::{Analysis, Finding, FindingKind, ImportedRun, OpenCall};

use crate::cli::output::{EXIT_OK, Failure};
use crate::cli::terminal::{self, appearance, runtime_with_saving};
use crate::cli::values::LookOptions;

/// Starts on the run of the finding with index `initial_finding`, or else on the list. Returns the exit status.
pub(super) fn show(
    analysis: &Analysis,
    initial_finding: Option<usize>,
    unreadable_files: usize,
    options: &LookOptions,
) -> Result<u8, Failure> {
    let show_run = |run: ImportedRun, look: Appearance| {
        runtime_with_saving(App::showing(run.trace, LessonState::built_in(), look))
    };
    if analysis.findings.is_empty() {
        // Without findings, run 0 shows a representative task.
        return match analysis.run(0) {
            Some(run) => terminal::run_tui(show_run(run, appearance(options)), options),
            None => Ok(EXIT_OK),
        };
    }

    // The list calls this when the user chooses an entry. The open calls follow the findings.
    let open_run = |index: usize, look: Appearance| {
        let run = match index.checked_sub(analysis.findings.len()) {
            Some(open_call) => analysis.run_of_open_call(open_call),
            None => analysis.run(index),
        };
        Some(show_run(run?, look))
    };

    let summary = &analysis.summary;
    let unreadable = format!("{} unreadable", counted(unreadable_files, "file"));
    let title = if unreadable_files > 0 { format!("{unreadable}; {summary}") } else { summary.to_string() };
    let entries =
        analysis.findings.iter().map(list_entry).chain(analysis.open_calls.iter().map(open_call_entry)).collect();
    let mut list = FindingList::new(title, entries, appearance(options), open_run);
    if let Some(index) = initial_finding {
        list.open(index);
    }
    terminal::run_tui(list, options)
}

fn open_call_entry(open: &OpenCall) -> FindingEntry {
    let mut entry =
        FindingEntry::new(Severity::Possible, "unknown outcome".to_owned(), open.headline(), open.location());
    for detail in open.details() {
        entry.add_detail(detail.label, detail.text);
    }
    entry
}

fn list_entry(finding: &Finding) -> FindingEntry {
    let severity = match finding.kind {
        FindingKind::Duplicate => Severity::Duplicate,
        FindingKind::PossibleDuplicate => Severity::Possible,
        FindingKind::Missing => Severity::Other,
    };
    let mut entry = FindingEntry::new(severity, finding.kind.to_string(), finding.headline(), finding.location());
    let line = finding.line.map_or_default(|line| format!(":{line}"));
    entry.set_short_location(format!("{}{line}", finding.file));
    for detail in finding.details() {
        entry.add_detail(detail.label, detail.text);
    }
    entry
}
