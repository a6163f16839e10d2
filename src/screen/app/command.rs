//! Resolves an action to the command that it means right now.
//!
//! The key table gives each key an `Action`, whose effect depends on the moment. Space turns a page that has finished
//! playing, and Enter in the menu opens the selected screen. Resolving that first lets the app refuse a [`Command`], or
//! ask for confirmation, whichever key or click gave it.
//!
//! The meaning depends mostly on the top [`Layer`], which is either the screen or a *popup* that covers it:
//!
//! | Layer | What a key does there |
//! |---|---|
//! | The screen, such as a lesson page | It performs its action. |
//! | The blank screen, or the *join screen* with the address for phones | Nearly any key just closes this popup. |
//! | The help, a run's details, or a list such as the menu (a `Modal`) | These popups have controls of their own. |

use retryscope_core::model::Time;

use super::{App, Layer, Modal, PlaceView};
use crate::keys::{Action, ControlFlow};
use crate::lesson::state::PageKind;
use crate::runs::grid::Cell;
use crate::screens::reply::{NavigationTarget, ScreenReply};
use crate::screens::{details, menu, prepared_answers};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Command {
    /// The key has no meaning of its own right now, as in "press any key". It only closes the blank screen or the join
    /// screen, and stops *autoplay*, in which the pages turn by themselves.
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
    /// Clears the answers of the open lesson or quiz, and goes to its first page. The user must confirm this.
    RestartLesson,
    /// Starts a workshop afresh, instead of continuing the saved session that it has just resumed.
    DiscardWorkshop,
    /// Saves the quizzes of a workshop.
    SaveResults,
    Seek(Time),
    OpenRun(Cell),
}

impl Command {
    /// The equivalent action, if there is one. For example, opening a chapter gives `Action::Lesson`, which opens the
    /// lesson. If the app would refuse that action, it also refuses the command.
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
        let is_escape = action == Action::Close;
        if is_escape && self.escape_only_dismisses_notice() {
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
            popup => self.resolve_in_popup_with_controls(popup, action),
        }
    }

    fn resolve_on_join_screen(&mut self, action: Action) -> Command {
        match action {
            // In a workshop, the join screen closes to make way for the menu.
            Action::Menu if self.workshop.is_some() => {
                self.close_popup();
                Command::Perform(action)
            }
            // If this computer has several addresses, the key that opened this screen switches between them.
            Action::ShowJoinAddress if self.has_address_choice() => Command::Perform(action),
            // If a saved workshop has just been resumed, the replay key, `r`, means "start afresh".
            Action::Replay if self.has_workshop_just_resumed() => Command::DiscardWorkshop,
            _ => Command::AnyKey,
        }
    }

    /// The first press of Home goes to the first page, and a second press restarts the lesson. If the jump would close
    /// or reopen a vote, the first press stays on the page.
    fn resolve_home_key(&self) -> Command {
        let is_first_press = !self.is_awaiting_confirmation_of(Command::RestartLesson);
        if is_first_press && !self.jump_to_first_page_disturbs_vote() {
            // This goes to the first page, and offers a restart.
            return Command::Perform(Action::FirstPage);
        }
        // A restart always needs confirmation, so a first press that gets here only asks the user to press again.
        Command::RestartLesson
    }

    fn jump_to_first_page_disturbs_vote(&self) -> bool {
        if !self.has_voting_audience() {
            return false;
        }
        let is_quiz = self.lesson_or_quiz.is_quiz_hiding_answers();
        match self.lesson_or_quiz.page().kind {
            // In a lesson, leaving a question closes its vote. In a quiz, the host may move between questions.
            PageKind::Question => !is_quiz,
            // Going from a quiz's results to its first question reopens the vote.
            PageKind::Results => is_quiz,
            PageKind::Text | PageKind::Answer => false,
        }
    }

    /// The command for an action in a popup with controls. In the menu, `↓` is `InPopup`, and Enter is `OpenTarget`.
    fn resolve_in_popup_with_controls(&mut self, popup: Layer, action: Action) -> Command {
        match self.predict_reply(popup, action) {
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

    /// Finds out what the popup would do with the action, by trying it on a copy of the popup's state. The real popup
    /// changes later, when the command runs.
    fn predict_reply(&self, popup: Layer, action: Action) -> ScreenReply {
        match popup {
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
        }
    }
}
