//! Reloads a saved scenario, and hands out requests to write a file. The caller does the reading and writing.

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Scenario;

use super::{App, Origin, View};
use crate::frame::input::StatusMessage;
use crate::runs::grid::Grid;
use crate::screens::reply::SaveRequest;

impl App {
    /// Whether saving the scenario file reloads it. Lessons and challenges have their own runs.
    pub fn follows_file(&self) -> bool {
        !self.is_on_lesson_page() && self.challenges().open.is_none()
    }

    /// Replaces the scenario, keeping the clock and the open screen. An invalid scenario leaves the run unchanged. The
    /// editor can undo the reload.
    pub fn reload(&mut self, scenario: Result<Scenario, String>) {
        self.reload_spec(scenario.map(RunSpec::from_scenario));
    }

    pub(crate) fn reload_spec(&mut self, spec: Result<RunSpec, String>) {
        let spec = match spec {
            Ok(spec) => spec,
            Err(error) => {
                self.file_is_wrong = true;
                self.show_problem(format!("Not shown: {error}"));
                return;
            }
        };

        // A user of the library may have switched screens by setting `App::screen`.
        self.follow_public_screen_field();
        let at = self.place.at;
        let compared_by = self.analysis.compare.as_ref().map(|compare| compare.by);

        // `show_reloaded_run` reports a failure by showing a problem. Clear the message first, so that an older
        // problem is not mistaken for such a failure.
        self.clear_message();
        self.show_reloaded_run(spec);
        self.file_is_wrong = matches!(self.message(), Some(StatusMessage::Problem(_)));

        self.pause_at(at.min(self.trace().end()));
        // A caller of the library may reload even during a lesson or a challenge, whose screens must stay open.
        if self.follows_file() {
            // The screens under this one show the old scenario, so Esc must lead to the new run instead.
            let root_depth = 0;
            self.rebuild_stack_for_changed_run(root_depth, Origin::Ordinary);
        }

        match (self.view(), compared_by) {
            (View::Editor, _) if self.file_is_wrong => {}
            (View::Editor, _) => self.show_news("Reloaded the saved file. Press u to undo."),
            (View::Compare, Some(by)) => self.prepare_comparison(by),
            _ => self.prepare_screen_state(),
        }
        // Background work, such as a search, must follow the new run.
        self.update_tasks();
    }

    /// Simulates the reloaded scenario, and shows its run. If the run has too many events, shows a problem instead.
    fn show_reloaded_run(&mut self, spec: RunSpec) {
        // If the editor holds the run on screen, the reload becomes one more edit, which `u` can undo.
        let edit_of_run = self.analysis.edit.as_mut().filter(|edit| edit.spec() == self.place.grid.current_spec());
        if let Some(edit) = edit_of_run {
            edit.replace_spec(spec.clone());
            self.place.grid.replace_opened_scenario(spec);
            self.show_edited();
            // Report the error even if the editor is closed.
            match self.editor_state().and_then(|edit| edit.refused.as_ref()) {
                Some(reason) => self.show_problem(format!("Not shown: {reason}")),
                None => self.clear_message(),
            }
        } else {
            self.replace_grid_and_rewind(Grid::around_spec_sharing_settings(&spec));
        }
    }

    /// Takes the pending request to write a file.
    pub fn take_save(&mut self) -> Option<SaveRequest> {
        self.save_request.take()
    }

    /// Shows the result of writing a file. An empty confirmation is not shown.
    pub fn show_save_result(&mut self, result: Result<String, String>) {
        match result {
            Ok(message) if message.is_empty() => {}
            Ok(message) => self.show_news(message),
            Err(problem) => self.show_problem(problem),
        }
    }
}
