//! Lets Esc undo a *jump* between pages: `Home`, `End`, `{` or `}`.
//!
//! A speaker who presses `End` by accident on page 7 lands on the summary, and may press another key by reflex.
//!
//! | After the jump | Esc then |
//! |---|---|
//! | Nothing | Returns to page 7, with its clock |
//! | Keys that only move the clock or the summary's cursor, or are refused | Likewise, unless the keyboard is locked |
//! | More jumps, with no other key between them | Undoes them all |
//! | Another key, and then a jump | Undoes only that jump |
//! | A page turn, `F5`, or any other key | Undoes nothing |
//!
//! A clicker's start button sends Esc, so it must change nothing on a page that was reached by turning pages. Undoing
//! restores the whole lesson, so every key that could change a vote must end the offer.

use super::dispatch::Command;
use super::gate::GateDecision;
use super::keyboard::CommandSource;
use super::place::{PageContents, Place, PlaceOrigin};
use super::{App, Screen};
use crate::keys::Action;
use crate::lesson::state::LessonState;

/// One jump, or several in a row.
#[derive(Debug)]
pub(super) struct Jump {
    start: SavedPage,
    /// If the jump started on a prepared answer, this is the page from which that answer was opened.
    page_below_answer: Option<SavedPage>,
    /// Whether a jump to the same page changes it too, because a jump resets its clock.
    was_paused_or_unfinished: bool,
    /// Whether no other key has followed, so that a further jump continues this one.
    is_latest_input: bool,
}

/// A page with its clock and its pause, as Esc restores it.
#[derive(Clone, Debug)]
struct SavedPage {
    lesson: LessonState,
    contents: PageContents,
}

impl Jump {
    /// The page that Esc restores while the lesson is in the state `now`. `None` if there is nothing to undo.
    fn page_to_restore(&self, now: &LessonState) -> Option<&SavedPage> {
        let is_other_page = |saved: &&SavedPage| saved.lesson.page_index() != now.page_index();

        // Suppose that the speaker opens a prepared answer from page 5, and then jumps to page 1. That jump has closed
        // the prepared answer, so Esc leads to page 5.
        if self.start.lesson.is_advanced() && !now.is_advanced() {
            return self.page_below_answer.as_ref().filter(is_other_page);
        }
        Some(&self.start).filter(|start| self.was_paused_or_unfinished || is_other_page(start))
    }
}

/// What an input does to the offer to undo a jump.
pub(super) enum UndoEffect {
    Jumps(Box<Jump>),
    /// A jump or its undoing was refused, or waits for a confirmation.
    Unchanged,
    /// The offer stands if the input leaves this page open.
    StaysOn {
        depth: usize,
        page_index: usize,
    },
    Ends,
}

impl App {
    /// Called before the gate's `decision` is carried out.
    pub(super) fn effect_on_undo(
        &self,
        command: Command,
        source: CommandSource,
        decision: &GateDecision,
    ) -> UndoEffect {
        let Some(lesson) = self.lesson() else { return UndoEffect::Ends };
        let is_jump = matches!(command, Command::Perform(Action::End | Action::FirstPage | Action::Chapter(_)));
        let is_jump_or_undo = is_jump || command == Command::Perform(Action::Close);

        let is_harmless = match decision {
            GateDecision::Run if is_jump => return UndoEffect::Jumps(Box::new(self.jump_from(lesson))),
            GateDecision::Refuse(_) | GateDecision::Ask(..) if is_jump_or_undo => return UndoEffect::Unchanged,
            GateDecision::SayTooSoon => return UndoEffect::Unchanged,

            GateDecision::Run => self.moves_only_clock_or_cursor(command),
            GateDecision::Refuse(_) => true,
            GateDecision::Ask(..) | GateDecision::TreatAsAnyKey => false,
        };
        if is_harmless && !source.is_f5() && !self.is_locked() {
            UndoEffect::StaysOn { depth: self.places.top_depth(), page_index: lesson.page_index() }
        } else {
            UndoEffect::Ends
        }
    }

    /// A forward key counts, although it may turn the page instead. So does a key without a meaning.
    fn moves_only_clock_or_cursor(&self, command: Command) -> bool {
        use Action::{JumpToEvent, Move, Nth, PageForward, Play, Replay, Speed, StepClock};
        match command {
            Command::AnyKey
            | Command::Seek(_)
            | Command::Perform(PageForward | StepClock(_) | JumpToEvent(_) | Play | Replay | Speed(_)) => true,
            Command::Perform(Move(_) | Nth(_)) => self.is_on_selectable_summary(),
            _ => false,
        }
    }

    fn jump_from(&self, lesson: &LessonState) -> Jump {
        Jump {
            start: SavedPage { lesson: lesson.clone(), contents: self.places.top().page_contents() },
            page_below_answer: self.page_below_prepared_answer(),
            was_paused_or_unfinished: self.page_phase().is_paused() || self.is_page_unfinished(),
            is_latest_input: true,
        }
    }

    fn page_below_prepared_answer(&self) -> Option<SavedPage> {
        let PlaceOrigin::PreparedAnswer { return_page } = *self.places.top().origin() else { return None };
        let is_page_of_talk =
            |place: &&Place| place.screen() == Screen::LessonPage && !place.origin().is_prepared_answer();
        let contents = self.places.iter().rfind(is_page_of_talk)?.page_contents();

        let mut lesson = self.lesson_or_quiz.clone();
        lesson.open_page(return_page);
        Some(SavedPage { lesson, contents })
    }

    /// Called after the input has had its effect.
    pub(super) fn update_undo(&mut self, effect: UndoEffect) {
        let earlier = self.talk.jump.take();
        let Some(now) = self.lesson() else { return };

        self.talk.jump = match effect {
            UndoEffect::Jumps(new) => match earlier {
                // A jump that changes nothing, such as `End` on the summary, does not cost the earlier one.
                Some(earlier) if earlier.is_latest_input || new.page_to_restore(now).is_none() => Some(earlier),
                _ => Some(new),
            },
            UndoEffect::Unchanged => earlier,
            UndoEffect::StaysOn { depth, page_index } => {
                let has_stayed = depth == self.places.top_depth() && page_index == now.page_index();
                let kept = if has_stayed { earlier } else { None };
                kept.map(|jump| Box::new(Jump { is_latest_input: false, ..*jump }))
            }
            UndoEffect::Ends => None,
        };
    }

    fn page_before_jump(&self) -> Option<&SavedPage> {
        self.talk.jump.as_ref()?.page_to_restore(self.lesson()?)
    }

    pub(super) fn can_undo_jump(&self) -> bool {
        self.page_before_jump().is_some()
    }

    /// A page that was moving comes back paused.
    pub(super) fn undo_jump(&mut self) {
        let Some(before) = self.page_before_jump().cloned() else { return };
        self.lesson_or_quiz = before.lesson;
        self.load_page_at_end();
        self.places.top_mut().restore_page_contents(before.contents);
    }
}
