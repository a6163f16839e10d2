//! Actions on the summary, the contracts, the cases, the details and the help.

use super::{App, Overlay, Screen, StatusMessage};
use crate::model::Contract;
use crate::sim::details::{self, Paragraph};
use crate::trace::Trace;
use crate::tui::choice::{StepDirection, clamped_step, wrapping_step};
use crate::tui::grid::{Cell, Sets};
use crate::tui::keys::Action;

impl App {
    // ── Contracts and the matrix ─────────────────────────────────────────────────────────────────

    pub(super) fn act_in_summary(&mut self, action: Action) -> bool {
        let sets = self.grid.sets.clone();
        match action {
            Action::Nth(strategy) => self.grid.choice.strategy = strategy,
            Action::Move(direction) => {
                let Cell { strategy, fault } = self.grid.choice;
                let count = (self.grid.strategies.len(), self.grid.faults.len());
                let (strategy, fault) = direction.step((strategy, fault), count);
                self.grid.choice = Cell { strategy, fault };
            }
            Action::EveryStrategy => self.show_sets(Sets { every_strategy: !sets.every_strategy, ..sets }),
            Action::EveryFault => self.show_sets(Sets { every_fault: !sets.every_fault, ..sets }),
            Action::Open => self.open_selected_run(),
            _ => return false,
        }
        true
    }

    pub(super) fn turn_contract(&mut self, way: StepDirection) {
        let contracts = self.grid.contracts();
        self.show_under(contracts[wrapping_step(self.grid.contract_index(), contracts.len(), way)].clone());
    }

    /// Opens the summary of these strategies and faults.
    pub fn show_matrix(&mut self, sets: Sets) {
        self.leave();
        self.show_sets(sets);
        self.screen = Screen::Summary;
    }

    /// Switches every run to another contract, keeping the clock.
    pub(super) fn show_under(&mut self, contract: Contract) {
        if let Err(error) = self.replace_run(self.grid.with(contract, self.grid.sets.clone())) {
            self.told = Some(StatusMessage::Problem(format!("This contract cannot be shown: {error}.")));
            return;
        }
        self.player.pause();
        let number = self.grid.contract_index() + 1;
        let count = self.grid.contracts().len();
        let contract = &self.grid.base.contract;
        // The summary describes the contract itself.
        if self.screen != Screen::Summary {
            let promise = self.trace().scenario().task.effect().reword(&contract.brief());
            self.tell(&format!("Contract {number} of {count}, {}: {promise}", contract.name));
        }
    }

    pub(super) fn show_sets(&mut self, sets: Sets) {
        // This cannot fail: every set includes the current run.
        _ = self.replace_run(self.grid.with(self.grid.base.contract.clone(), sets));
    }

    // ── Cases ────────────────────────────────────────────────────────────────────────────────────

    pub(super) fn act_in_cases(&mut self, action: Action) -> bool {
        let cases = &mut *self.analysis.cases;
        let count = cases.listed().count();
        match action {
            Action::Tab(way) => cases.turn_kind(way),
            Action::Open => {
                if let Some(scenario) = cases.chosen().map(|case| case.scenario().clone()) {
                    self.open_from_here(&scenario);
                }
            }
            _ => return action.move_selection(&mut cases.choice, count),
        }
        true
    }

    // ── Details and help ─────────────────────────────────────────────────────────────────────────

    /// Scrolls the details. Other actions close them and then apply as usual.
    pub(super) fn act_in_details(&mut self, mut first: usize, action: Action) {
        if action.move_selection(&mut first, self.details().len()) {
            self.overlay = Some(Overlay::Details(first));
            return;
        }
        if action != Action::Theme {
            self.overlay = None;
        }
        if !matches!(action, Action::Close | Action::Details) {
            self.act(action);
        }
    }

    /// The paragraphs of the details page. The outcome is omitted while the future is hidden.
    pub fn details(&self) -> Vec<Paragraph> {
        details::of(self.detailed_run(), self.details_show_outcome())
    }

    /// The run that the details describe: the selected one in a list, or else the current one.
    pub fn detailed_run(&self) -> &Trace {
        let chosen = match self.screen {
            Screen::Cases => self.analysis.cases.chosen(),
            Screen::Summary => self.grid.run(self.grid.choice).map(|run| &**run),
            _ => self.beside().and_then(|runs| runs.rows[runs.row].trace.as_deref()),
        };
        chosen.unwrap_or_else(|| self.trace())
    }

    /// Whether the details include the outcome. The cases and the summary show it anyway.
    pub fn details_show_outcome(&self) -> bool {
        self.shows_future() || (self.lesson().is_none() && matches!(self.screen, Screen::Cases | Screen::Summary))
    }

    /// Any forward or backward key turns the pages of the help.
    pub(super) fn act_in_help(&mut self, page: usize, action: Action) {
        let way = match action {
            Action::Tick(way) | Action::Event(way) | Action::Tab(way) => way,
            Action::Move(direction) => direction.way(),
            Action::PageForward => StepDirection::Forward,
            Action::PageBack => StepDirection::Back,
            Action::Close | Action::Help => {
                self.overlay = None;
                return;
            }
            _ => return,
        };
        self.overlay = Some(Overlay::Help(clamped_step(page, usize::MAX, way)));
    }
}
