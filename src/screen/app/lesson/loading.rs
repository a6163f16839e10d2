//! Loads a lesson page: gives the screen the runs that the page's text describes, with the clock at its end time.
//!
//! A page's *end time* may be before the end of its run. For example, a question that ends at a timeout of 30 s loads
//! with its clock at 30 s. A caller that wants the page to play rewinds it afterwards.

use retryscope_core::internal::lesson::versus_run;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::lesson::{Code, View as PageScreen};
use retryscope_core::model::Time;

use super::progress::Progress;
use crate::app::App;
use crate::runs::grid::Grid;
use crate::screens::compare::state::CompareBy;
use crate::screens::run::state::CodeSubject;
use crate::screens::run::tried_fixes::TriedFixes;

impl App {
    /// Loads the current page at its end time, without playing it.
    pub(in crate::app) fn load_page_at_end(&mut self) {
        // The field `App::screen` decides whether a run, a summary or a comparison is drawn. Set it for the new page.
        self.update_public_screen_field();
        self.place.page_progress = Progress::OpenedAtEnd;
        self.open_runs_of_page();

        // A page can show source code, such as the service's. A page about the recipe does so only on request.
        let code = self.lesson_or_quiz.staging().code.as_ref();
        self.place.run.shows_code = code.is_some() && !self.is_on_recipe();
        if code == Some(&Code::Service) {
            // If the user opens this run in Explore, keep showing the service's code.
            self.place.run.code_subject = CodeSubject::Service;
        }

        match self.lesson_or_quiz.beat().screen {
            PageScreen::Run => {}
            PageScreen::Summary => {
                self.place.has_moved_summary_cursor = false;
                // The cursor starts on the strategy that the page highlights, because the audience will ask about that.
                let column = self.highlighted_column().unwrap_or(0);
                self.place.grid.move_cursor_to_column(column);
            }
            PageScreen::CompareStrategies => self.prepare_comparison(CompareBy::Strategies),
            PageScreen::CompareFaults => self.prepare_comparison(CompareBy::Faults),
        }
    }

    /// Replaces any runs that the user has chosen with those that the page's text describes, paused at its end time.
    fn open_runs_of_page(&mut self) {
        let run = self.page_run();
        let grid = if self.lesson_or_quiz.beat().screen == PageScreen::Run {
            // The page shows one run, but the user can explore it with another strategy. For a fair comparison, every
            // strategy gets this run's timeout, crash and rewording.
            Grid::with_presets_adapted_to(&run)
        } else {
            // A summary or a comparison shows the presets themselves.
            Grid::with_unchanged_presets(&run)
        };
        self.replace_grid_and_rewind(grid);
        self.pause_at(self.page_end_time());

        // A page can show a second run for comparison.
        let versus = self.lesson_or_quiz.staging().versus.as_ref();
        self.place.run.versus_trace = versus.and_then(|versus| versus_run(versus, &run).simulate().ok());
        // A page that tries a fix also lists the fixes that earlier pages have tried.
        self.place.run.earlier_fixes = TriedFixes::before_current_page(&self.lesson_or_quiz);
    }

    /// A lesson file can `mark` runs of a summary, to highlight them. This is the column of the first marked run.
    fn highlighted_column(&self) -> Option<usize> {
        let marked_run = self.lesson_or_quiz.beat().mark.first()?;
        self.place.grid.column_named(&marked_run.strategy)
    }

    pub(in crate::app) fn page_run(&self) -> RunSpec {
        let (run, _) = self.lesson_or_quiz.run_and_end_time_of(self.lesson_or_quiz.page());
        run
    }

    pub(crate) fn page_end_time(&self) -> Time {
        self.lesson_or_quiz.page_end_time(self.trace())
    }

    /// The time up to which the stage is laid out. If an answer continues the run of its question, both pages use the
    /// answer's end time, so that the rows stay in place when the page turns.
    pub(crate) fn end_of_page_or_its_answer(&self) -> Time {
        match &self.lesson_or_quiz.beat().question {
            // `reveal_run` is the answer's own run, if it has one, and `reveal_at` is the answer's end time.
            Some(question) if question.reveal_run.is_none() => question.reveal_at,
            _ => self.page_end_time(),
        }
    }
}
