//! Opens an import in the TUI: the list of findings, or the run if there is no finding.

use retryscope_core::model::number::counted;

use crate::cli::output::Failure;
use crate::cli::terminal::{appearance, exporting, run};
use crate::cli::values::LookOptions;
use crate::import::{Analysis, Finding, FindingKind};
use crate::tui::app::App;
use crate::tui::findings::{FindingEntry, FindingList, Severity};
use crate::tui::lesson::LessonState;
use crate::tui::theme::Appearance;

/// `opened` is the finding whose run is open at the start. Returns the exit status.
pub(super) fn show(
    analysis: &Analysis,
    opened: Option<usize>,
    unreadable_files: usize,
    options: &LookOptions,
) -> Result<u8, Failure> {
    let open = |index: usize, look: Appearance| {
        Some(exporting(App::showing(analysis.run(index)?.trace, LessonState::built_in(), look)))
    };
    let summary = &analysis.summary;
    if analysis.findings.is_empty() {
        return open(0, appearance(options)).map_or(Ok(0), |program| run(program, options));
    }
    let unreadable = format!("{} unreadable", counted(unreadable_files, "file"));
    let title = if unreadable_files > 0 { format!("{unreadable}; {summary}") } else { summary.to_string() };
    let mut list = FindingList::new(title, analysis.findings.iter().map(entry).collect(), appearance(options), open);
    if let Some(index) = opened {
        list.open(index);
    }
    run(list, options)
}

fn entry(finding: &Finding) -> FindingEntry {
    let severity = match finding.kind {
        FindingKind::Duplicate => Severity::Duplicate,
        FindingKind::PossibleDuplicate => Severity::Possible,
        _ => Severity::Other,
    };
    let mut entry = FindingEntry::new(severity, finding.kind.to_string(), finding.headline(), finding.location());
    let line = finding.line.map(|line| format!(":{line}")).unwrap_or_default();
    retryscope_screen::internal::set_short_location(&mut entry, format!("{}{line}", finding.file));
    for detail in finding.details() {
        entry.add_detail(detail.label, detail.text);
    }
    entry
}
