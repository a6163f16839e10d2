//! The state's side of file handling: reloading a saved scenario, and requests to write a file.

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Scenario;

use super::{App, Origin, View};
use crate::frame::input::StatusMessage;
use crate::runs::grid::Grid;
use crate::screens::reply::SaveRequest;

impl App {
    /// Whether saving the scenario file reloads it. Lessons and challenges have their own runs.
    pub fn follows_file(&self) -> bool {
        self.lesson().is_none() && self.challenges().open.is_none()
    }

    /// Replaces the scenario, keeping the clock and the open screen. An invalid scenario leaves the run unchanged. The
    /// editor can undo the reload.
    pub fn reload(&mut self, scenario: Result<Scenario, String>) {
        self.reload_spec(scenario.map(RunSpec::of));
    }

    pub(crate) fn reload_spec(&mut self, spec: Result<RunSpec, String>) {
        let spec = match spec {
            Ok(spec) => spec,
            Err(error) => {
                self.file_is_wrong = true;
                self.told = Some(StatusMessage::Problem(format!("Not shown: {error}")));
                return;
            }
        };

        self.adopt_screen();
        let at = self.place.at;
        let by = self.analysis.compare.as_ref().map(|compare| compare.by);
        self.told = None;
        // If the editor holds the run on screen, the reload becomes one more edit, which `u` can undo.
        let edited = self.analysis.edit.as_mut().filter(|edit| edit.spec() == self.place.grid.open_spec());
        if let Some(edit) = edited {
            edit.replace_spec(spec.clone());
            self.place.grid.reopen(spec);
            self.show_edited();
            // Report the error even if the editor is closed.
            let refused = self.edit().and_then(|edit| edit.refused.clone());
            self.told = refused.map(|why| StatusMessage::Problem(format!("Not shown: {why}")));
        } else {
            self.open_grid(Grid::sharing(&spec));
        }
        self.file_is_wrong = matches!(self.told, Some(StatusMessage::Problem(_)));

        self.step(at.min(self.trace().end()));
        if self.follows_file() {
            self.keep_current_run(0, Origin::Ordinary);
        }

        match (self.view(), by) {
            (View::Editor, _) if self.file_is_wrong => {}
            (View::Editor, _) => self.notify("Reloaded the saved file. Press u to undo."),
            (View::Compare, Some(by)) => self.compare(by),
            _ => self.prepare(),
        }
        self.update_tasks();
    }

    /// Takes the pending request to write a file.
    pub fn take_save(&mut self) -> Option<SaveRequest> {
        self.save.take()
    }

    /// Shows the result of writing a file.
    pub fn show_save_result(&mut self, result: Result<String, String>) {
        match result {
            Ok(message) if message.is_empty() => {}
            Ok(message) => self.told = Some(StatusMessage::News(message)),
            Err(problem) => self.told = Some(StatusMessage::Problem(problem)),
        }
    }
}
