//! The list of an import's findings. Enter opens one on the run screen, and Esc returns.

use std::time::Duration;

use crossterm::event::KeyEvent;
use ratatui::Frame;
use ratatui::layout::{Position, Size};

use super::Program;
use super::runtime::Runtime;
use crate::app::Opener;
use crate::keys::{self, Action, Context, ControlFlow};
use crate::screens::findings::state::{FindingEntry, FindingListState};
use crate::screens::findings::{actions, view};
use crate::theme::Appearance;

/// A program that lists findings. `open_run` opens the run of the finding at an index.
pub struct FindingList<F> {
    state: FindingListState,
    open_run: F,
    /// The open run, which covers the list and receives all input.
    run: Option<Runtime>,
    size: Option<Size>,
}

impl<F: Fn(usize, Appearance) -> Option<Runtime>> FindingList<F> {
    pub const fn new(title: String, entries: Vec<FindingEntry>, appearance: Appearance, open_run: F) -> Self {
        Self {
            state: FindingListState { title, entries, selected: 0, first_visible_detail: 0, appearance },
            open_run,
            run: None,
            size: None,
        }
    }

    /// Selects a finding and opens its run.
    pub fn open(&mut self, index: usize) {
        self.state.selected = index.min(self.state.entries.len().saturating_sub(1));
        self.run = (self.open_run)(self.state.selected, self.state.appearance);
        if let Some(run) = &mut self.run {
            run.app_mut().set_opener(Opener::Findings);
            if let Some(size) = self.size {
                run.resized(size);
            }
        }
    }

    fn handle_key_in_list(&mut self, key: KeyEvent) -> ControlFlow {
        // This list has the same keys as the list of incidents.
        let Some(action) = keys::action(Context::Incidents, &key) else { return ControlFlow::Continue };
        if action == Action::Open {
            self.open(self.state.selected);
        } else {
            actions::act(&mut self.state, action);
        }
        action.control_flow()
    }
}

impl<F: Fn(usize, Appearance) -> Option<Runtime>> Program for FindingList<F> {
    fn draw(&self, frame: &mut Frame<'_>) -> Option<u16> {
        if let Some(run) = &self.run {
            return run.draw(frame);
        }
        view::draw(frame, &self.state);
        None
    }

    fn key(&mut self, key: KeyEvent, repeated_after: Option<Duration>) -> ControlFlow {
        let Some(run) = &mut self.run else { return self.handle_key_in_list(key) };
        let app = run.app_mut();
        if app.returns_to_findings() && keys::action(app.active_key_context(), &key) == Some(Action::Close) {
            // Keep a theme that the user chose on the run screen.
            self.state.appearance = app.appearance();
            self.run = None;
            return ControlFlow::Continue;
        }
        run.key(key, repeated_after)
    }

    fn click(&mut self, at: Position) -> ControlFlow {
        self.run.as_mut().map_or(ControlFlow::Continue, |run| run.click(at))
    }

    fn wants_mouse(&self) -> bool {
        self.run.as_ref().is_some_and(Runtime::wants_mouse)
    }

    fn paste(&mut self, text: &str) {
        if let Some(run) = &mut self.run {
            run.paste(text);
        }
    }

    fn appearance_mut(&mut self) -> &mut Appearance {
        self.run.as_mut().map_or(&mut self.state.appearance, Runtime::appearance_mut)
    }

    fn resized(&mut self, size: Size) {
        self.size = Some(size);
        if let Some(run) = &mut self.run {
            run.resized(size);
        }
    }

    fn advance(&mut self, elapsed: Duration) {
        if let Some(run) = &mut self.run {
            run.advance(elapsed);
        }
    }

    fn wake(&self) -> Option<Duration> {
        self.run.as_ref()?.wake()
    }
}
