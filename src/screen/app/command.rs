//! Resolves an action to the command that it means right now.
//!
//! The key table gives each key an `Action`, whose effect depends on the moment. Space turns a page that has finished
//! playing, and Enter in the menu opens the selected screen. Resolving that first lets the app refuse a [`Command`], or
//! ask for confirmation, whichever key or click gave it.
//!
//! A *popup* is anything that covers the screen and takes its keys, such as the help or the menu.

use retryscope_core::model::Time;

use super::{App, Layer, Modal, PlaceView};
use crate::keys::{Action, ControlFlow};
use crate::lesson::state::PageKind;
use crate::runs::grid::Cell;
use crate::screens::reply::{NavigationTarget, ScreenReply};
use crate::screens::{audience_questions as prepared_answers, details, menu};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Command {
    /// The key has no meaning of its own right now. It only does what any key does: it stops *autoplay*, in which
    /// the pages turn by themselves, and closes the blank screen or the *join screen*, which has the phones' address.
    AnyKey,
    /// Removes a prompt, a message or the presenter's notes.
    DismissNotice,
    /// An action that stays within a popup, such as moving down the menu.
    InPopup(Action),
    /// An action for the screen, or for the app as a whole.
    Perform(Action),
    /// Opens the screen or the chapter that the user has picked from a list, such as the menu.
    OpenTarget(NavigationTarget),
    /// Closes the screens that were opened over a lesson page.
    ReturnToLesson,
    /// Clears the answers of the open lesson or quiz. The app first asks "Press Home again", and runs this command only
    /// when it arrives in reply to that prompt.
    RestartOnceConfirmed,
    /// Starts a workshop afresh, instead of continuing the saved session that it has just resumed.
    DiscardWorkshop,
    /// Saves the quizzes of a workshop.
    SaveResults,
    Seek(Time),
    OpenRun(Cell),
}

impl Command {
    /// The action whose rules apply to this command, if any. For example, if `Action::Lesson` is refused, so is
    /// opening one of the lesson's chapters.
    pub(super) const fn action(self) -> Option<Action> {
        match self {
            Self::Perform(action) | Self::OpenTarget(NavigationTarget::Screen(action)) => Some(action),
            Self::OpenTarget(NavigationTarget::Chapter(_)) => Some(Action::Lesson),
            _ => None,
        }
    }
}

impl App {
    /// Returns the command that `action` means now. `action` is `None` for an unbound key.
    ///
    /// The only side effect is that a popup may close, to make way for the action.
    pub(super) fn resolve_command(&mut self, action: Option<Action>) -> Command {
        let Some(action) = action else { return Command::AnyKey };
        // Quitting, interrupting and suspending work under any popup, and during autoplay.
        let leaves_app = action.control_flow() != ControlFlow::Continue;
        if leaves_app {
            return Command::Perform(action);
        }
        if action == Action::Close && self.escape_only_dismisses_notice() {
            return Command::DismissNotice;
        }
        if self.is_autoplaying() {
            return Command::AnyKey;
        }

        match self.top_layer() {
            Layer::Blank => Command::AnyKey,
            Layer::Join => self.resolve_on_join_screen(action),
            Layer::Screen(PlaceView::LessonPage) => match self.meaning_on_lesson_page(action) {
                Action::FirstPage => self.resolve_home_key(),
                action => Command::Perform(action),
            },
            Layer::Screen(_) => Command::Perform(action),
            popup => self.resolve_in_popup(popup, action),
        }
    }

    fn resolve_on_join_screen(&mut self, action: Action) -> Command {
        match action {
            // In a workshop, the join screen closes to make way for the menu.
            Action::Menu if self.workshop.is_some() => {
                self.overlay = None;
                Command::Perform(action)
            }
            // If this computer has several addresses, the key that opened this screen switches between them.
            Action::ShowJoinAddress if self.has_address_choice() => Command::Perform(action),
            // `r` usually replays a run. On the join screen of a resumed workshop, it means "start afresh".
            Action::Replay if self.has_workshop_just_resumed() => Command::DiscardWorkshop,
            _ => Command::AnyKey,
        }
    }

    /// Pressing Home twice restarts the lesson.
    fn resolve_home_key(&self) -> Command {
        let is_second_press = self.is_awaiting_confirmation_of(Command::RestartOnceConfirmed);
        if is_second_press {
            return Command::RestartOnceConfirmed;
        }

        // A first press opens a prompt for the second one, and usually also jumps to the first page.
        if self.jump_to_first_page_disturbs_vote() {
            // Stay on this page. The restart is not confirmed yet, so the app only shows the prompt.
            Command::RestartOnceConfirmed
        } else {
            // This action jumps, and opens the same prompt itself.
            Command::Perform(Action::FirstPage)
        }
    }

    fn jump_to_first_page_disturbs_vote(&self) -> bool {
        if !self.has_voting_audience() {
            return false;
        }
        let is_quiz = self.lesson_or_quiz.is_taking_quiz();
        match self.lesson_or_quiz.page().kind {
            // Leaving a lesson's question closes its vote. In a quiz, the host may move freely among the questions.
            PageKind::Question => !is_quiz,
            // Going from a quiz's results to its first question reopens the vote.
            PageKind::Results => is_quiz,
            PageKind::Text | PageKind::Answer => false,
        }
    }

    /// The command for an action while a popup is open. In the menu, `↓` is `InPopup`, and Enter is `OpenTarget`.
    ///
    /// To find out which, this tries the action on `popup`. That is only a copy, so the real selection does not move.
    fn resolve_in_popup(&mut self, popup: Layer, action: Action) -> Command {
        let reply = match popup {
            Layer::Details { mut first_paragraph } => {
                details::actions::act(&mut first_paragraph, action, self.details_input().paragraphs.len())
            }
            Layer::Modal(Modal::Menu { mut selected }) => {
                menu::actions::act(&mut selected, action, &self.menu_contents())
            }
            // This popup lists the optional chapters that answer an audience's questions.
            Layer::Modal(Modal::PreparedAnswers { mut selected }) => {
                prepared_answers::actions::act(&mut selected, action, &self.lesson_or_quiz)
            }
            // The only other popup that gets here is the help, which passes no action on.
            _ => ScreenReply::Handled,
        };

        match reply {
            ScreenReply::Go(target) => Command::OpenTarget(target),
            // The popup stays open, and leaves the action to the app.
            ScreenReply::Ignored => Command::Perform(action),
            ScreenReply::CloseAndPassOn => {
                self.close_popup();
                Command::Perform(action)
            }
            _ => Command::InPopup(action),
        }
    }
}
