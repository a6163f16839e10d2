//! Lets Esc undo a *jump* between pages: `Home`, `End`, `{` or `}`.
//!
//! A speaker who presses `End` by accident on page 7 lands on the summary, and may press another key by reflex.
//!
//! | After the jump | Esc on that page then |
//! |---|---|
//! | Nothing | Returns to page 7, with its clock |
//! | Keys that leave the lesson as it is, such as `b`, the help, or a visit to a run | Likewise, unless the keyboard is locked |
//! | More jumps, with no other key between them | Undoes them all |
//! | Another key, and then a jump | Undoes only that jump |
//! | A page turn, `F5`, or another change of the [`LessonInputs`], such as an answer | Undoes nothing |
//! | A visit to a quiz, the levels, a prepared answer or a chapter of the menu | Undoes nothing |
//!
//! A clicker's start button sends Esc, so it must change nothing on a page that was reached by turning pages. Undoing
//! restores the whole lesson, so anything that it would overwrite must end the offer.

use super::dispatch::Command;
use super::gate::GateDecision;
use super::keyboard::CommandSource;
use super::place::{PageContents, Place, PlaceOrigin};
use super::{App, Screen};
use crate::keys::Action;
use crate::lesson::state::{LessonInputs, LessonState};
use crate::screens::reply::NavigationTarget;

/// One jump, or several in a row.
#[derive(Debug)]
pub(super) struct Jump {
    start: JumpStart,
    /// The offer to undo the jump lasts for as long as this stays the same.
    landing: Landing,
    /// Whether no other key has followed, so that a further jump continues this one.
    is_latest_input: bool,
}

#[derive(Debug)]
pub(super) struct JumpStart {
    page: SavedPage,
    /// If the jump started on a prepared answer, this is the page from which that answer was opened.
    page_below_answer: Option<SavedPage>,
    /// Whether a jump to the same page changes it too, because a jump resets its clock.
    was_paused_or_unfinished: bool,
}

/// The lesson after a jump, and its depth among the places. Other screens may cover it.
#[derive(Debug, PartialEq, Eq)]
struct Landing {
    depth: Option<usize>,
    lesson: LessonInputs,
}

/// A page with its clock and its pause, as Esc restores it.
#[derive(Clone, Debug)]
struct SavedPage {
    lesson: LessonState,
    contents: PageContents,
}

impl JumpStart {
    /// The page that Esc restores while the lesson is in the state `now`. `None` if there is nothing to undo.
    fn page_to_restore(&self, now: &LessonState) -> Option<&SavedPage> {
        let is_other_page = |saved: &&SavedPage| saved.lesson.page_index() != now.page_index();

        // Suppose that the speaker opens a prepared answer from page 5, and then jumps to page 1. That jump has closed
        // the prepared answer, so Esc leads to page 5.
        if self.page.lesson.is_advanced() && !now.is_advanced() {
            return self.page_below_answer.as_ref().filter(is_other_page);
        }
        Some(&self.page).filter(|start| self.was_paused_or_unfinished || is_other_page(start))
    }
}

/// What an input does to the offer to undo a jump.
pub(super) enum UndoEffect {
    Jumps(Box<JumpStart>),
    /// A jump or its undoing was refused, or waits for a confirmation.
    Unchanged,
    /// The offer stands if the input leaves the lesson as it is.
    MayStand,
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
        let is_jump = matches!(command, Command::Perform(Action::End | Action::FirstPage | Action::Chapter(_)));
        let is_jump_or_undo = is_jump || command == Command::Perform(Action::Close);

        match (decision, self.lesson()) {
            (GateDecision::Run, Some(lesson)) if is_jump => UndoEffect::Jumps(Box::new(self.start_of_jump(lesson))),
            (GateDecision::Refuse(_) | GateDecision::Ask(..), Some(_)) if is_jump_or_undo => UndoEffect::Unchanged,
            (GateDecision::SayTooSoon, _) => UndoEffect::Unchanged,

            (GateDecision::Run, _) if moves_talk_on(command) => UndoEffect::Ends,
            _ if source.is_f5() || self.lesson_or_quiz.locked => UndoEffect::Ends,
            _ => UndoEffect::MayStand,
        }
    }

    fn start_of_jump(&self, lesson: &LessonState) -> JumpStart {
        JumpStart {
            page: SavedPage { lesson: lesson.clone(), contents: self.places.top().page_contents() },
            page_below_answer: self.page_below_prepared_answer(),
            was_paused_or_unfinished: self.page_phase().is_paused() || self.is_page_unfinished(),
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
        self.talk.jump = match effect {
            // On the summary, `}` only lists the prepared answers.
            UndoEffect::Jumps(_) if self.modal.is_some() => self.jump_after_other_key(earlier),
            UndoEffect::Jumps(start) => self.jump_after_jump(earlier, *start),
            UndoEffect::Unchanged => earlier,
            UndoEffect::MayStand => self.jump_after_other_key(earlier),
            UndoEffect::Ends => None,
        };
    }

    fn jump_after_jump(&self, earlier: Option<Box<Jump>>, start: JumpStart) -> Option<Box<Jump>> {
        let has_changed_nothing = start.page_to_restore(self.lesson()?).is_none();
        let landing = self.landing();
        Some(Box::new(match earlier {
            // A jump that changes nothing, such as `End` on the summary, does not cost the earlier one.
            Some(earlier) if earlier.is_latest_input || has_changed_nothing => Jump { landing, ..*earlier },
            _ => Jump { start, landing, is_latest_input: true },
        }))
    }

    fn jump_after_other_key(&self, earlier: Option<Box<Jump>>) -> Option<Box<Jump>> {
        let mut jump = earlier?;
        jump.is_latest_input = false;
        (jump.landing == self.landing()).then_some(jump)
    }

    fn landing(&self) -> Landing {
        Landing { depth: self.places.depth_of(Screen::LessonPage), lesson: self.lesson_or_quiz.inputs() }
    }

    fn page_before_jump(&self) -> Option<&SavedPage> {
        self.talk.jump.as_ref()?.start.page_to_restore(self.lesson()?)
    }

    pub(super) fn can_undo_jump(&self) -> bool {
        self.page_before_jump().is_some()
    }

    /// A page that was moving comes back paused.
    pub(super) fn undo_jump(&mut self) {
        let Some(before) = self.page_before_jump().cloned() else { return };
        self.talk.jump = None;
        self.lesson_or_quiz = before.lesson;
        self.load_page_at_end();
        self.places.top_mut().restore_page_contents(before.contents);
    }
}

/// Whether the command starts another part of the talk, even if that leaves the lesson on its page.
const fn moves_talk_on(command: Command) -> bool {
    match command {
        Command::Perform(action) | Command::OpenTarget(NavigationTarget::Screen(action)) => matches!(
            action,
            Action::Quiz | Action::QuizBefore | Action::QuizAfter | Action::Challenges | Action::Autoplay
        ),
        Command::OpenTarget(
            NavigationTarget::Chapter(_) | NavigationTarget::PreparedAnswer(_) | NavigationTarget::AllPreparedAnswers,
        )
        | Command::RestartLesson
        | Command::DiscardWorkshop => true,
        _ => false,
    }
}
