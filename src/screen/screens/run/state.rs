//! The state of the run screen, apart from its run and its clock.

use retryscope_core::lesson::Code;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::trace::{Snapshot, Trace};

use super::tried_fixes::TriedFixes;
use crate::explain::code::CodeView;
use crate::lesson::state::LessonState;
use crate::runs::grid::Grid;

#[derive(Clone, Debug, Default)]
pub(crate) struct RunState {
    /// Whether the user or the lesson's page has asked for a listing of the code that the run simulates.
    pub(crate) shows_code: bool,
    pub(crate) code_subject: CodeSubject,
    /// The run that a lesson page shows below its own, for comparison.
    pub(crate) versus_trace: Option<Trace>,
    /// The fixes that the lesson's earlier pages have tried, which the title row lists.
    pub(crate) earlier_fixes: TriedFixes,
}

/// Whose code is shown outside the lesson. It follows the user's latest choice, of a strategy or of a service.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) enum CodeSubject {
    #[default]
    Harness,
    Service,
}

impl RunState {
    /// The state in which the lesson's current page opens. `run` is that page's run.
    pub(crate) fn of_page(lesson: &LessonState, run: &RunSpec) -> Self {
        let staging = lesson.staging();
        Self {
            // A page about the recipe shows its code only on request.
            shows_code: staging.code.is_some() && !lesson.is_on_recipe(),
            // If the user opens this run in Explore, keep showing the service's code.
            code_subject: if staging.code == Some(Code::Service) { CodeSubject::Service } else { CodeSubject::Harness },
            versus_trace: staging
                .versus
                .as_ref()
                .and_then(|versus| run.with_fault(versus.fault.clone()).simulate().ok()),
            earlier_fixes: TriedFixes::before_current_page(lesson),
        }
    }

    /// The code for the lesson's page, if one is open, or else for the current run. A run that was recorded from a real
    /// client (`shows_seen`) has none.
    pub(crate) fn code(&self, lesson: Option<&LessonState>, grid: &Grid, snapshot: &Snapshot<'_>) -> Option<CodeView> {
        let trace = grid.current_run();
        match (lesson, &self.code_subject) {
            (Some(lesson), _) => lesson.page_code(trace, snapshot),
            (None, _) if grid.shows_seen => None,
            (None, CodeSubject::Harness) => Some(CodeView::for_harness(trace, snapshot, None)),
            (None, CodeSubject::Service) => Some(CodeView::for_service(trace, snapshot, None)),
        }
    }
}
