//! Resolves an input to the command that it will perform.
//!
//! One action can mean another. Space turns a finished page, and Enter in the menu opens the selected screen. That is
//! settled first, so that the next step, the *gate*, can refuse or question a command however it was given.
//!
//! The open screens, or *places*, form a stack that starts at depth 0. A *cover* may hide the top place: the help, the
//! menu, or the join screen with the address for the audience's phones.

use retryscope_core::model::Time;

use super::{App, Escape, Layer, Modal, Origin, View};
use crate::keys::step::StepDirection;
use crate::keys::{Action, ControlFlow};
use crate::lesson::state::PageKind;
use crate::runs::grid::Cell;
use crate::screens::reply::{Reply, Target};
use crate::screens::{audience_questions, details, menu};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Command {
    /// Does only what every key does: stops autoplay, and closes the blank screen or the join screen.
    AnyKey,
    /// Removes a prompt, a message or the presenter's notes.
    DismissNotice,
    /// An action that stays within the help, the details or a list.
    InCover(Action),
    /// An action for the top place, or for the app as a whole.
    Act(Action),
    /// An entry of the menu or of the list of *prepared answers*: advanced chapters, for the audience's questions.
    Choose(Target),
    /// Closes the screens that cover a page.
    BackToPage,
    /// Clears the answers of the open lesson or quiz.
    Restart,
    /// Discards a workshop that has just resumed.
    StartAfresh,
    /// Saves the quizzes of a workshop.
    SaveResults,
    Seek(Time),
    OpenRun(Cell),
}

impl Command {
    /// The action that decides whether the command is available.
    pub(super) const fn action(self) -> Option<Action> {
        match self {
            Self::Act(action) | Self::Choose(Target::Screen(action)) => Some(action),
            Self::Choose(Target::Chapter(_)) => Some(Action::Lesson),
            _ => None,
        }
    }
}

impl App {
    /// `action` is `None` for an unbound key. A cover that passes the action on is closed here.
    pub(super) fn resolve(&mut self, action: Option<Action>) -> Command {
        let Some(action) = action else { return Command::AnyKey };
        // Quitting, interrupting and suspending work under any cover, and during autoplay (`is_kiosk`).
        if action.control_flow() != ControlFlow::Continue {
            return Command::Act(action);
        }
        if action == Action::Close && self.has_notice() {
            return Command::DismissNotice;
        }
        if self.is_kiosk() {
            return Command::AnyKey;
        }

        match self.layer() {
            // The join screen has keys for the menu, for another address, and for starting a resumed workshop afresh.
            Layer::Join if action == Action::Menu && self.workshop.is_some() => {
                self.overlay = None;
                Command::Act(action)
            }
            Layer::Join if action == Action::ShowJoinAddress && self.has_address_choice() => Command::Act(action),
            Layer::Join if action == Action::Replay && self.has_workshop_just_resumed() => Command::StartAfresh,
            Layer::Blank | Layer::Join => Command::AnyKey,
            Layer::Place(_) => match self.action_on_page(action) {
                Action::FirstPage if self.home_restarts() => Command::Restart,
                action => Command::Act(action),
            },
            cover => self.resolve_in_cover(cover, action),
        }
    }

    /// Whether Home means "restart". Usually the first press jumps to the first page, and only the second restarts.
    fn home_restarts(&self) -> bool {
        let Some(lesson) = self.lesson_if_on_page() else { return false };
        if self.is_awaiting_confirmation_of(Command::Restart) {
            return true;
        }

        // A jump must not close or reopen an audience's vote by accident. As a restart, it has to be confirmed first.
        let would_close_vote = !lesson.hides_quiz_answers() && lesson.page().kind == PageKind::Question;
        let would_reopen_vote = lesson.hides_quiz_answers() && lesson.page().kind == PageKind::Results;
        self.has_voting_audience() && (would_close_vote || would_reopen_vote)
    }

    /// Asks the cover what it would do with the action. `cover` is a copy, so the real selection does not move yet.
    fn resolve_in_cover(&mut self, cover: Layer, action: Action) -> Command {
        let reply = match cover {
            Layer::Details { mut first_paragraph } => {
                details::actions::act(&mut first_paragraph, action, self.details_input().paragraphs.len())
            }
            Layer::Modal(Modal::Menu { mut selected }) => {
                menu::actions::act(&mut selected, action, &self.menu_contents())
            }
            Layer::Modal(Modal::PreparedAnswers { mut selected }) => {
                audience_questions::actions::act(&mut selected, action, &self.lesson_or_quiz)
            }
            _ => Reply::Handled,
        };

        match reply {
            Reply::Go(target) => Command::Choose(target),
            Reply::Ignored => Command::Act(action),
            Reply::CloseAndPassOn => {
                self.close_cover();
                Command::Act(action)
            }
            _ => Command::InCover(action),
        }
    }

    /// The depth of the highest place that stays open after the command. With the stack `Page, Run, Why`, it is 1 for
    /// Esc, and 0 for "back to the lesson". The gate asks first if a place above it holds edits or answers.
    pub(super) fn depth_after(&self, command: Command) -> usize {
        match command {
            Command::Act(action) | Command::Choose(Target::Screen(action)) => self.depth_after_action(action),
            Command::Choose(Target::Chapter(chapter) | Target::PreparedAnswer(chapter)) => {
                self.depth_after_opening(chapter)
            }
            Command::Choose(Target::AllPreparedAnswers) => {
                self.depth_after_opening(self.main_lesson().advanced_chapters().start)
            }
            Command::BackToPage => self.depth_down_to(View::Page, self.depth()),
            _ => self.depth(),
        }
    }

    fn depth_after_action(&self, action: Action) -> usize {
        let top = self.depth();
        let below_quiz = self.depth_below(Origin::is_quiz);
        match action {
            Action::Close if matches!(self.next_escape(), Some(Escape::Back(_))) => top.saturating_sub(1),

            // These return to the lesson.
            Action::Lesson => self.depth_down_to(View::Page, below_quiz),
            Action::PageBack | Action::PageForward if self.view() == View::Summary => {
                self.depth_down_to(View::Page, below_quiz)
            }
            Action::FirstPage | Action::Chapter(StepDirection::Back) if self.place.origin.is_prepared_answer() => {
                self.depth_down_to(View::Page, self.depth_below(Origin::is_prepared_answer))
            }

            // Only one quiz can be open at a time.
            Action::Quiz | Action::QuizBefore | Action::QuizAfter => below_quiz,
            // Going to the levels closes a workshop's quiz.
            Action::Challenges if self.lesson_or_quiz.workshop_quiz.is_some() => {
                self.depth_down_to(View::Levels, below_quiz)
            }
            Action::Challenges => self.depth_down_to(View::Levels, top),
            _ => top,
        }
    }

    /// Opening a chapter first closes any quiz or prepared answer. A prepared answer then opens over the remaining
    /// places, and any other chapter returns to the lesson's page.
    fn depth_after_opening(&self, chapter: usize) -> usize {
        let depth = self.depth_below(|origin| origin.is_quiz() || origin.is_prepared_answer());
        let is_prepared_answer = self.main_lesson().advanced_chapters().contains(&chapter);
        if is_prepared_answer { depth } else { self.depth_down_to(View::Page, depth) }
    }

    /// The depth just below the lowest place with such an origin, or the top depth if there is none. With a quiz opened
    /// over the lesson's page, `depth_below(Origin::is_quiz)` is 0.
    pub(super) fn depth_below(&self, is_wanted: fn(&Origin) -> bool) -> usize {
        match self.places().position(|place| is_wanted(&place.origin)) {
            Some(depth) => depth - 1,
            None => self.depth(),
        }
    }

    /// The depth of the nearest place with this view, searching down from `start`. If there is none, it is `start`.
    fn depth_down_to(&self, view: View, start: usize) -> usize {
        self.places().take(start + 1).rposition(|place| place.view() == view).unwrap_or(start)
    }
}
