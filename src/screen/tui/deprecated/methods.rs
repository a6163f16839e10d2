//! Deprecated methods, kept for crates that use an earlier release. Most only call the same method by its new name.

use std::io;
use std::path::Path;
use std::time::Duration;

use ratatui::style::Style;
use retryscope_core::advise::Advice;
use retryscope_core::challenge::{Grade, Kind};
use retryscope_core::model::{FaultPlan, Scenario, Text};
use retryscope_core::sim::TooManyEvents;
use retryscope_core::trace::{MessageId, Trace};
use serde_json::Value;

use crate::app::App;
use crate::keys::Tab;
use crate::keys::step::{StepDirection, wrapping_step};
use crate::lesson::notes::PresenterNotes;
use crate::lesson::state::LessonState;
use crate::lesson::voting::Phones;
use crate::runs::grid::{Cell, Grid};
use crate::runs::message_faults::WhatIf;
use crate::screens::advice::state::AdviceState;
use crate::screens::challenges::state::Challenges;
use crate::screens::compare::state::Compare;
use crate::screens::editor::state::{Edit, Row};
use crate::terminal::notes_files::{NotesFolder, Presenter};
use crate::terminal::runtime::Runtime;
use crate::theme::Appearance;
use crate::tui::keys::{Action, KeyContext};

impl App {
    #[deprecated(note = "use `key_context`")]
    pub fn place(&self) -> KeyContext {
        self.key_context()
    }

    #[deprecated(note = "use `detailed_run`")]
    pub fn told_of(&self) -> &Trace {
        self.detailed_run()
    }

    #[deprecated(note = "use `details_show_outcome`")]
    pub fn tells_end(&self) -> bool {
        self.details_show_outcome()
    }

    #[deprecated(note = "use `with_lesson`")]
    pub fn teach(lesson: LessonState, appearance: Appearance) -> Result<Self, TooManyEvents> {
        Self::with_lesson(lesson, appearance)
    }

    #[deprecated(note = "use `is_playing_answer`")]
    pub fn plays_out(&self) -> bool {
        self.is_playing_answer()
    }

    #[deprecated(note = "use `page_keys_resume`")]
    pub fn turns_back(&self) -> bool {
        self.page_keys_resume()
    }

    #[deprecated(note = "use `is_talk_timer_running`")]
    pub fn talks(&self) -> bool {
        self.is_talk_timer_running()
    }

    #[deprecated(note = "use `time_to_next_page`")]
    pub fn turns_in(&self) -> Option<Duration> {
        self.time_to_next_page()
    }

    #[deprecated(note = "use `selectable_count`")]
    pub fn listed(&self) -> usize {
        self.selectable_count()
    }

    #[deprecated(note = "use `presenter_notes`")]
    pub fn prompt(&self) -> PresenterNotes {
        self.presenter_notes()
    }

    #[deprecated(note = "use `finish_tasks`")]
    pub fn settle(&mut self) {
        self.finish_tasks();
    }

    #[deprecated(note = "use `evidence_scenario`")]
    pub fn evidence_opens(&self) -> Option<Scenario> {
        self.evidence_scenario()
    }

    #[deprecated(note = "use `show_save_result`")]
    pub fn saved(&mut self, result: Result<String, String>) {
        self.show_save_result(result);
    }

    #[deprecated(note = "use `visible_runs`")]
    pub fn on_screen(&self) -> Vec<&Trace> {
        self.visible_runs()
    }
}

impl AdviceState {
    #[deprecated(note = "use `start_search`")]
    pub fn go_on(&mut self) {
        self.start_search();
    }

    #[deprecated(note = "use `request_fix`")]
    pub fn mend(&mut self) {
        self.request_fix();
    }

    #[deprecated(note = "use `completed_advice`")]
    pub fn mend_known(&self) -> Option<&Advice> {
        self.completed_advice()
    }

    #[deprecated(note = "use `apply_fix`")]
    pub fn adopt(&mut self) {
        self.apply_fix();
    }

    #[deprecated(note = "use `cycle_answer`")]
    pub fn turn(&mut self, direction: StepDirection) {
        self.cycle_answer(direction);
    }

    #[deprecated(note = "use `cycle_contract`")]
    pub fn turn_contract(&mut self, direction: StepDirection) {
        self.cycle_contract(direction);
    }
}

impl Action {
    #[deprecated(note = "use `works_while_locked`")]
    pub const fn holds_in_a_talk(self) -> bool {
        self.works_while_locked()
    }

    #[deprecated(note = "use `move_selection`")]
    pub fn moves(self, index: &mut usize, len: usize) -> bool {
        self.move_selection(index, len)
    }
}

impl Presenter {
    #[deprecated(note = "use `register`")]
    pub fn take(folder: NotesFolder) -> io::Result<Self> {
        Self::register(folder)
    }

    #[deprecated(note = "use `publish`")]
    pub fn tell(&mut self, prompt: PresenterNotes) -> io::Result<()> {
        self.publish(prompt)
    }
}

impl NotesFolder {
    #[deprecated(note = "use `latest_notes`")]
    pub fn listen(&self) -> Option<PresenterNotes> {
        self.latest_notes()
    }
}

impl Runtime {
    #[deprecated(note = "use `with_presenter`")]
    pub fn telling(self, presenter: Option<Presenter>) -> Self {
        self.with_presenter(presenter)
    }

    #[deprecated(note = "use `with_watched_file`")]
    pub fn watching(self, file: &Path, reload: fn(&Path) -> Result<Scenario, String>) -> Self {
        self.with_watched_file(file, reload)
    }
}

impl Challenges {
    #[deprecated(note = "a challenge is played as a game, and has no fault picker")]
    pub fn fault_picker(&self) -> Option<&WhatIf> {
        let picker = &self.open.as_ref()?.placing;
        picker.as_ref()
    }

    /// Opens or closes the picker. It stays closed in a `Mend` challenge, in which the player fixes the agent instead.
    #[deprecated(note = "a challenge is played as a game, and has no fault picker")]
    pub fn toggle_fault_picker(&mut self, trace: &Trace) {
        let injects_faults = self.selected_challenge().kind != Kind::Mend;
        let Some(challenge) = &mut self.open else { return };
        let picker = &mut challenge.placing;
        if picker.is_none() && injects_faults {
            *picker = Some(WhatIf::for_fault_picker(trace, MessageId::from_index(0)));
        } else {
            *picker = None;
        }
    }

    #[deprecated(note = "use `record_grade`")]
    pub fn take(&mut self, grade: Option<Grade>) -> bool {
        self.record_grade(grade)
    }

    #[deprecated(note = "a challenge is played as a game, and has no fault picker")]
    #[expect(deprecated, reason = "the method that replaced it is deprecated too")]
    pub fn placing(&self) -> Option<&WhatIf> {
        self.fault_picker()
    }

    #[deprecated(note = "a challenge is played as a game, and has no fault picker")]
    #[expect(deprecated, reason = "the method that replaced it is deprecated too")]
    pub fn turn_placing(&mut self, trace: &Trace) {
        self.toggle_fault_picker(trace);
    }

    #[deprecated(note = "use `next_hint`")]
    pub fn turn_hint(&mut self) {
        self.next_hint();
    }

    #[deprecated(note = "use `grade_run`")]
    pub fn judge_run(&mut self, trace: &Trace) -> bool {
        self.grade_run(trace)
    }
}

impl Compare {
    #[deprecated(note = "use `neighbour`")]
    pub fn turned(&self, grid: &Grid, direction: StepDirection) -> Cell {
        self.neighbour(grid, direction)
    }
}

impl Grid {
    #[deprecated(note = "use `contract_index`")]
    pub fn contract_place(&self) -> usize {
        self.contract_index()
    }

    #[deprecated(note = "use `has_own_contract`")]
    pub fn is_under_own(&self) -> bool {
        self.has_own_contract()
    }
}

impl Appearance {
    #[deprecated(note = "use `background`")]
    pub fn ground(self) -> Style {
        self.background()
    }

    #[deprecated(note = "use `selection`")]
    pub fn chosen(self) -> Style {
        self.selection()
    }

    #[deprecated(note = "use `qr_code`")]
    pub const fn paper(has_colours: bool) -> Style {
        Self::qr_code(has_colours)
    }
}

impl LessonState {
    #[deprecated(note = "use `narration`")]
    pub fn words(&self) -> &[Text] {
        self.narration()
    }

    #[deprecated(note = "use `next_narration`")]
    pub fn next_words(&self) -> &[Text] {
        self.next_narration()
    }

    #[deprecated(note = "use `back_before_reveal`")]
    pub fn back_in_time(&mut self) {
        self.back_before_reveal();
    }

    #[deprecated(note = "use `switch_round`")]
    pub fn turn_count(&mut self) {
        self.switch_round();
    }

    #[deprecated(note = "use `participants`")]
    pub fn people(&self) -> u32 {
        self.participants()
    }
}

impl Edit {
    #[deprecated(note = "use `start_typing`")]
    pub fn begin_to_type(&mut self) {
        self.start_typing();
    }

    #[deprecated(note = "use `original_value`")]
    pub fn former(&self, row: &Row) -> Option<Value> {
        self.original_value(row)
    }

    #[deprecated(note = "use `set_plan`")]
    pub fn place(&mut self, plan: FaultPlan) {
        self.set_plan(plan);
    }
}

impl Phones {
    #[deprecated(note = "use `sync`")]
    pub fn attend(&mut self, lesson: &mut LessonState, is_shown: bool) {
        self.sync(lesson, is_shown);
    }
}

impl Tab {
    #[deprecated(note = "it includes tabs that the screen no longer has")]
    pub const ALL: [Self; 4] = [Self::Search, Self::Map, Self::Policies, Self::Odds];

    #[deprecated(note = "it includes tabs that the screen no longer has")]
    pub fn turn(self, direction: StepDirection) -> Self {
        #[expect(deprecated, reason = "this is deprecated too")]
        let all = Self::ALL;
        all[wrapping_step(self as usize, all.len(), direction)]
    }
}
