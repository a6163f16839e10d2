//! Reloads the scenario file, and hands out requests to save. The app does no I/O: its caller watches, reads and writes
//! the files.

use retryscope_core::advise::Advice;
use retryscope_core::model::spec::RunSpec;

use super::App;
use super::place::{PlaceOrigin, ScreenState};
use super::switching::run_not_shown_message;
use crate::runs::grid::Grid;
use crate::screens::reply::SaveRequest;

impl App {
    /// Whether to reload the scenario file when it changes. Lessons and challenges have their own runs.
    pub fn follows_file(&self) -> bool {
        !self.is_on_lesson_page() && self.challenges().open.is_none()
    }

    /// Whether the last saved version of the scenario file is invalid.
    pub const fn is_file_invalid(&self) -> bool {
        self.is_file_invalid
    }

    pub fn reload_spec(&mut self, spec: Result<RunSpec, String>) {
        let spec = match spec {
            Ok(spec) => spec,
            Err(error) => {
                self.is_file_invalid = true;
                self.show_problem(format!("Not shown: {error}"));
                return;
            }
        };

        let clock_time = self.clock_time();

        let result = self.show_reloaded_run(spec);
        self.is_file_invalid = result.is_err();
        match result {
            Ok(()) => self.clear_message(),
            Err(problem) => self.show_problem(problem),
        }

        self.pause_at(clock_time.min(self.trace().end()));
        // Esc returns to earlier screens, which still show the old scenario. A lesson or a challenge keeps its own.
        if self.follows_file() {
            self.make_escape_lead_to_reloaded_run();
        }

        match &self.places.top().state {
            // Leave the error message on screen.
            ScreenState::Editor(_) if self.is_file_invalid => {}
            ScreenState::Editor(_) => self.show_in_caption("Reloaded the saved file. Press u to undo."),
            ScreenState::Compare(comparison) => self.prepare_comparison(comparison.by),
            ScreenState::Why(_) | ScreenState::WhatIf(_) => {
                let grid = self.grid().clone();
                self.places.top_mut().state = self.new_screen_state(self.active_screen(), &grid, self.clock_time());
                self.prepare_screen();
            }
            _ => self.prepare_screen(),
        }
        self.update_background_tasks();
    }

    /// Simulates the reloaded scenario, and shows its run in a new grid. Returns an error message if the run has too
    /// many events.
    fn show_reloaded_run(&mut self, spec: RunSpec) -> Result<(), String> {
        // The editor keeps its undo history even after its screen has closed. If that history is about the run on
        // screen, add the reload as one more edit, so that the user can undo the reload.
        let run_on_screen = self.spec().clone();
        if let Some(editor) = self.editor_state_mut().filter(|editor| *editor.spec() == run_on_screen) {
            editor.replace_spec(spec.clone());
            self.places.top_mut().remember_scenario_file(spec);
            return self.try_show_run_from_editor().map_err(|error| format!("Not shown: {error}."));
        }

        // For a fair comparison, the grid's preset strategies take some settings from the file, such as its timeout.
        let grid = Grid::with_presets_adapted_to(&spec);
        self.try_replace_grid_and_rewind(grid).map_err(run_not_shown_message)
    }

    /// After a reload, every covered screen is about the old scenario. So the stack is rebuilt from its root.
    fn make_escape_lead_to_reloaded_run(&mut self) {
        let root_depth = 0;
        self.rebuild_stack_for_changed_run(root_depth, PlaceOrigin::Ordinary);
    }

    /// Takes the pending request to write a file.
    pub fn take_save(&mut self) -> Option<SaveRequest> {
        self.save_request.take()
    }

    /// Shows the result of writing a file. An empty confirmation is not shown.
    pub fn show_save_result(&mut self, result: Result<String, String>) {
        match result {
            Ok(message) if message.is_empty() => {}
            Ok(message) => self.show_in_caption(message),
            Err(problem) => self.show_problem(problem),
        }
    }

    /// The run to save as a scenario file: the one that breaks a player's fix, the moves of a game, or the editor's run.
    pub fn scenario_to_save(&self) -> Option<RunSpec> {
        let shows_failure_of_fix = self.is_in_level() && self.challenges().failure_outside_level_rules.is_some();
        if shows_failure_of_fix {
            return Some(self.spec().clone());
        }
        if let Some(game) = self.visible_game() {
            return Some(game.to_spec());
        }
        Some(self.editor_state()?.spec().clone())
    }

    /// The advice that Ctrl-S saves on the Advice screen, once its search has ended.
    pub fn advice_to_save(&self) -> Option<Advice> {
        self.advice_state()?.advice_for_real_client()
    }
}
