//! Computes the state that a screen needs when it opens, such as the list of causes for the Why screen.
//!
//! State in `place` ends when the screen closes. The other fields of the app, such as `analysis`, can outlast it.
//!
//! The screen's run is `trace()`, which ends at `end_of_run()`. The screens "Compare" and "What if" have several runs,
//! the longest of which ends at `end_of_visible_runs()`.

use retryscope_core::model::Time;
use retryscope_core::trace::Snapshot;

use crate::app::{App, PlaceView, WorkshopRole};
use crate::screens::advice::state::AdviceState;
use crate::screens::compare::state::{Compare, CompareBy};
use crate::screens::editor::state::Edit;
use crate::screens::what_if::state::QuestionList;
use crate::screens::why::state::Why;

impl App {
    pub(in crate::app) fn prepare_screen_state(&mut self) {
        match self.active_view() {
            PlaceView::Why => {
                // This screen explains the run up to the clock, or the whole run if there is no duplicate by then.
                let is_duplicate = Snapshot::at(self.trace(), self.clock_time()).is_duplicate();
                let at = if is_duplicate { self.clock_time() } else { self.end_of_run() };
                self.analysis.why = Some(Why::new(self.trace(), at));
            }
            PlaceView::WhatIf => self.prepare_what_if(),
            PlaceView::Compare => self.prepare_comparison(CompareBy::Strategies),
            PlaceView::Editor => self.prepare_editor(),
            PlaceView::Advice => self.prepare_advice(),
            // The levels use the user's task, but not in a room with seats, where all play the same ones.
            PlaceView::Levels if matches!(self.role, WorkshopRole::Alone) => {
                let task = self.task_for_exercises();
                self.analysis.challenges.adopt_task(&task);
            }
            _ => {}
        }
        // At its start, a run shows no difference between two strategies or settings.
        if matches!(self.active_view(), PlaceView::Compare | PlaceView::Editor) && self.clock_time() == Time::ZERO {
            self.pause_at(self.end_of_visible_runs());
        }
    }

    /// Compares the current run with the other strategies or faults. If the clock is at the end of the current run, it
    /// moves to the end of the longest run.
    pub(in crate::app) fn prepare_comparison(&mut self, by: CompareBy) {
        let was_at_end = self.clock_time() >= self.end_of_run();
        self.analysis.compare = Some(Compare::new(self.grid(), self.grid().chosen, by));
        self.fit_clock_to_visible_runs(was_at_end);
    }

    fn prepare_what_if(&mut self) {
        let task = &self.grid().base.task;
        // Reuse the lesson's reworded retry if the user has begun the lesson, and this run calls the same tool.
        // Another tool would have other arguments.
        let is_lessons_task = self.lesson_or_quiz.begun && task.tool == self.lesson_or_quiz.beat().scenario.task.tool;
        let rewording = self.lesson_or_quiz.rewording().filter(|words| is_lessons_task && words.applies_to(task));
        self.place.what_if_questions = Some(QuestionList::new(self.grid(), rewording.as_ref()));
        // Start on the questions, and not on the faults of one message.
        self.set_message_faults(None);
        self.pause_at(self.end_of_visible_runs());
    }

    /// The editor keeps its state if the run has not changed.
    pub(in crate::app) fn prepare_editor(&mut self) {
        if self.editor_state().is_none_or(|edit| edit.spec() != self.spec()) {
            // The empty JSON pointer makes the whole scenario editable.
            self.analysis.edit = Some(Edit::from_spec(self.spec(), ""));
        }
    }

    /// Advice keeps its answers if it is reopened on the same run, or on the run that those answers produced.
    fn prepare_advice(&mut self) {
        let run = self.spec().clone();
        let is_same_run = self.advice_and_map.last_advised_run.as_ref() == Some(&run);
        let keeps_answers =
            self.analysis.advising.as_ref().is_some_and(|answers| is_same_run || answers.keeps_answers_for(&run));
        if !keeps_answers {
            self.analysis.advising = Some(AdviceState::prefilled_from(&run));
        }
        self.advice_and_map.last_advised_run = Some(run);
    }
}
