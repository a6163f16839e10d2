//! The released names of methods that have a more exact name inside this crate.
//!
//! Each method only forwards. None is deprecated, because the exact names are not public.

use std::sync::Arc;
use std::time::Duration;

use ratatui::layout::Size;
use retryscope_core::challenge::Challenge;
use retryscope_core::lesson::{Choice, Pane, ResolvedBeat, ResolvedQuestion};
use retryscope_core::model::{Contract, Scenario, Text, Time};
use retryscope_core::sim::alternatives::Alternative;
use retryscope_core::trace::{Link, Message, MessageId, Trace};

use crate::app::App;
use crate::keys::step::StepDirection;
use crate::lesson::state::{LessonState, Poll};
use crate::runs::clock::Player;
use crate::runs::grid::{Cell, Grid, Sets};
use crate::runs::message_faults::WhatIf;
use crate::runs::task::Task;
use crate::screens::advice::state::AdviceState;
use crate::screens::challenges::state::Challenges;
use crate::screens::editor::state::{Edit, Row};
use crate::screens::incidents::state::Cases;
use crate::screens::search_map::state::Evidence;
use crate::screens::search_map::state::heat::HeatMap;
use crate::screens::why::state::Why;
use crate::theme::Appearance;

impl App {
    /// The time on the clock.
    pub const fn at(&self) -> Time {
        self.clock_time()
    }

    /// Records the terminal size, which sets the resolution of the maps.
    pub fn resized(&mut self, size: Size) {
        self.set_terminal_size(size);
    }

    /// The state of the editor, if any.
    pub fn edit(&self) -> Option<&Edit> {
        self.editor_state()
    }

    /// The state of the Advice screen, if any.
    pub fn advising(&self) -> Option<&AdviceState> {
        self.advice_state()
    }

    /// The time until [`Self::advance`] should next be called. `None` if only input can change the screen.
    pub fn wake(&self) -> Option<Duration> {
        self.time_to_next_advance()
    }

    /// Whether the user has stepped the clock away from the current page's end time.
    pub fn is_stepped(&self) -> bool {
        self.has_user_moved_clock()
    }
}

impl LessonState {
    /// Each question with its beat and its poll.
    pub fn items(&self) -> impl Iterator<Item = (&ResolvedBeat, &ResolvedQuestion, &Poll)> {
        self.questions_with_polls()
    }

    /// Turns to the next page. Returns `false` on a last page.
    pub fn forward(&mut self) -> bool {
        self.turn_to_next_page()
    }

    /// Turns to the previous page.
    pub const fn back(&mut self) {
        self.turn_to_previous_page();
    }

    /// Goes to the first page.
    pub const fn first_page(&mut self) {
        self.go_to_first_page();
    }

    /// The page number, counted from 1, and the page count. The advanced chapters are numbered separately.
    pub fn progress(&self) -> (usize, usize) {
        self.page_number_and_count()
    }

    /// The stage's column to highlight on an answer page. The page explains one of the question's options, and this
    /// column has the evidence about that option.
    pub fn pane(&self) -> Option<Pane> {
        self.evidence_pane()
    }

    /// The option to explain with the answer: the user's pick or the room's latest favourite, otherwise the right one.
    pub fn reply<'a>(&self, question: &'a ResolvedQuestion) -> Option<&'a Choice> {
        self.option_to_explain(question)
    }

    /// Moves the selection. For a single user this also picks the option.
    pub fn choose(&mut self, way: StepDirection) {
        self.move_selection(way);
    }

    /// Shows the phone votes of the current question, or hides them again.
    pub fn show_votes(&mut self) {
        self.toggle_votes();
    }

    /// Whether a single user's answer is final because it has been revealed. A room can still vote.
    pub fn is_answered(&self) -> bool {
        self.is_answer_final()
    }

    /// Whether this is a quiz whose answers are still hidden. It is `false` during the review of the answers.
    pub fn is_quiz(&self) -> bool {
        self.is_quiz_hiding_answers()
    }
}

impl Poll {
    /// Each option's hands plus phone votes, in the first round and in the second.
    pub fn counted(&self) -> impl Iterator<Item = [u16; 2]> {
        self.totals_by_option()
    }

    /// The number of hands and phone votes in the current round.
    pub fn voted(&self) -> u32 {
        self.turnout_this_round()
    }
}

impl Player {
    /// The time at which the current animation stops.
    pub fn until(&self) -> Option<Time> {
        self.animation_end()
    }
}

impl Grid {
    /// The current run.
    pub fn open(&self) -> &Arc<Trace> {
        self.current_run()
    }

    /// This grid with another contract or other sets of strategies and faults. The selection is kept if possible.
    pub fn with(&self, contract: Contract, sets: Sets) -> Self {
        self.with_contract_and_sets(contract, sets)
    }

    /// Selects a cell, and returns the time at which to show its run. That is normally `at`, rounded down to a whole
    /// second or an event.
    pub fn choose(&mut self, cell: Cell, at: Time) -> Time {
        self.select_cell(cell, at)
    }
}

impl WhatIf {
    /// The selected message.
    pub fn in_flight(&self) -> Option<&Message> {
        self.selected_message()
    }

    /// The selected alternative.
    pub fn chosen(&self) -> Option<&Alternative> {
        self.selected_alternative()
    }

    /// The number of alternatives.
    pub fn listed(&self) -> usize {
        self.alternative_count()
    }

    /// Compares the selected alternative with `present`, the original run.
    pub fn show(&mut self, present: &Arc<Trace>) {
        self.update_comparison(present);
    }

    /// Lists all messages except copies, and selects `chosen` or the last one before it.
    pub fn of_all(trace: &Trace, chosen: MessageId) -> Self {
        Self::for_fault_picker(trace, chosen)
    }
}

impl<T> Task<T> {
    /// Whether the worker has ended without being cancelled. Its result may still be partial: see [`Self::is_whole`].
    pub const fn is_over(&self) -> bool {
        self.has_worker_finished()
    }

    /// Whether the latest result is complete.
    pub const fn is_whole(&self) -> bool {
        self.is_result_complete()
    }

    /// Marks the task for a restart, even if it is stopped or done.
    pub fn renew(&mut self) {
        self.mark_for_restart();
    }
}

impl AdviceState {
    /// Requests that the checklist be saved.
    pub fn save(&mut self) {
        self.request_save();
    }
}

impl Challenges {
    /// Each challenge with its status: `None` if unsolved, otherwise whether the solution was optimal.
    pub fn each(&self) -> impl ExactSizeIterator<Item = (&Challenge, Option<bool>)> {
        self.iter_with_status()
    }

    /// The selected challenge.
    pub fn chosen(&self) -> &Challenge {
        self.selected_challenge()
    }
}

impl Edit {
    /// The selected row.
    pub fn row(&self) -> &Row {
        self.selected_row()
    }

    /// The number of changed values.
    pub fn changes(&self) -> usize {
        self.change_count()
    }

    /// Changes the field to its next or previous valid value.
    pub fn step(&mut self, way: StepDirection) {
        self.step_value(way);
    }

    /// Applies the typed text and returns whether it is valid. Invalid text stays for correction.
    pub fn enter(&mut self) -> bool {
        self.apply_typed_text()
    }
}

impl Cases {
    /// The kind of fault by which the list is filtered, if any.
    pub fn kind(&self) -> Option<&Text> {
        self.fault_filter()
    }

    /// The run of the selected incident.
    pub fn chosen(&self) -> Option<&Trace> {
        self.selected_run()
    }

    /// Cycles the filter. The selected case stays selected if it is still listed.
    pub fn turn_kind(&mut self, way: StepDirection) {
        self.cycle_fault_filter(way);
    }
}

impl Evidence {
    /// Suspends the current tab's task until the tab is opened again.
    pub fn leave(&mut self) {
        self.suspend_task();
    }
}

impl HeatMap {
    /// Moves the cursor to the current run.
    pub fn home(&mut self) {
        self.move_to_current_run();
    }

    /// The scenario under the cursor.
    pub fn chosen(&self) -> Option<Scenario> {
        self.scenario_at_cursor()
    }

    /// Cycles the parameter of the x (0) or y (1) axis, skipping the other axis's and any that do not apply.
    pub fn turn(&mut self, axis: usize, direction: StepDirection) {
        self.cycle_axis_parameter(axis, direction);
    }
}

impl Why {
    /// The selected cause.
    pub fn chosen(&self) -> Option<&Link> {
        self.selected_cause()
    }

    /// Switches to the next or previous duplicate.
    pub fn turn(&mut self, trace: &Trace, way: StepDirection) {
        self.switch_duplicate(trace, way);
    }
}

impl Appearance {
    /// Whether colours or Unicode are unavailable.
    pub fn is_plain(self) -> bool {
        self.lacks_colours_or_unicode()
    }
}
