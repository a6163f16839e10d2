//! Resolves an input to the command that it will perform.
//!
//! An action can stand for another one. Space turns a finished page, and Enter in the menu opens the selected screen.
//! All of that is settled here, before the gate decides, so that the gate's rules apply to every way of doing a thing.
//!
//! A *cover* is an overlay or a list that hides the top place, such as the help or the menu.
//!
//! A *place* is an open screen. Places form a stack, in which the first screen has *depth* 0. The *gate* is the next
//! step, which refuses a command or asks for confirmation. A *prepared answer* is an advanced chapter that the speaker
//! opens if the audience asks its question.

use retryscope_core::model::Time;

use super::{App, Layer, Modal, Origin, View};
use crate::keys::step::StepDirection;
use crate::keys::{Action, ControlFlow};
use crate::lesson::state::PageKind;
use crate::runs::grid::Cell;
use crate::screens::reply::{Reply, Target};
use crate::screens::{audience_questions, details, menu};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Command {
    /// Any key stops autoplay, and closes the blank screen and the join screen. This does nothing else.
    Nothing,
    DismissNotice,
    /// An action that stays within the help, the details or a list.
    InCover(Action),
    /// An action for the top place, or for the app as a whole.
    Act(Action),
    /// An entry of the menu or of the list of prepared answers.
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
        let Some(action) = action else { return Command::Nothing };
        // Quitting, interrupting and suspending work under any cover, and during autoplay (`is_kiosk`).
        if action.control_flow() != ControlFlow::Continue {
            return Command::Act(action);
        }
        if action == Action::Close && self.has_notice() {
            return Command::DismissNotice;
        }
        if self.is_kiosk() {
            return Command::Nothing;
        }

        match self.layer() {
            // The join screen, which shows the room's address, has up to three keys of its own. Any other closes it.
            Layer::Join if action == Action::Menu && self.workshop.is_some() => {
                self.overlay = None;
                Command::Act(action)
            }
            Layer::Join if action == Action::Join && self.has_address_choice() => Command::Act(action),
            Layer::Join if action == Action::Replay && self.has_just_resumed() => Command::StartAfresh,
            Layer::Blank | Layer::Join => Command::Nothing,
            Layer::Place(_) => self.resolve_in_place(self.action_on_page(action)),
            cover => self.resolve_in_cover(cover, action),
        }
    }

    fn resolve_in_place(&self, action: Action) -> Command {
        if action == Action::FirstPage && self.home_restarts() { Command::Restart } else { Command::Act(action) }
    }

    /// Whether Home means "restart". Usually the first press jumps to the first page, and only the second means that.
    /// If an audience votes, that jump would close the vote on a question, or reopen it from a quiz's results. There
    /// the first press means "restart" too, and the gate asks.
    fn home_restarts(&self) -> bool {
        let Some(lesson) = self.lesson() else { return false };
        let guarded_page = if lesson.is_quiz() { PageKind::Results } else { PageKind::Question };
        self.is_asking_about(Command::Restart) || (lesson.room && lesson.page().kind == guarded_page)
    }

    /// Asks the cover what it would do. It acts on a copy of its selection.
    fn resolve_in_cover(&mut self, cover: Layer, action: Action) -> Command {
        let reply = match cover {
            Layer::Details { mut first_paragraph } => {
                details::actions::act(&mut first_paragraph, action, self.details_input().paragraphs.len())
            }
            Layer::Modal(Modal::Menu { mut selected }) => {
                menu::actions::act(&mut selected, action, &self.menu_contents())
            }
            Layer::Modal(Modal::Questions { mut selected }) => {
                audience_questions::actions::act(&mut selected, action, &self.talk.lesson)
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
        let top = self.depth();
        let below_quiz = self.depth_below(|origin| matches!(origin, Origin::Quiz { .. }));
        let below_answer = self.depth_below(|origin| matches!(origin, Origin::Answer { .. }));

        let chapter = match command {
            Command::BackToPage => return self.depth_down_to(View::Page, top),
            Command::Choose(Target::Chapter(chapter) | Target::Answer(chapter)) => Some(chapter),
            Command::Choose(Target::AllAnswers) => Some(self.main_lesson().advanced_chapters().start),
            _ => None,
        };
        if let Some(chapter) = chapter {
            // A prepared answer opens over the current place. Any other chapter returns to the lesson's page.
            let depth = below_quiz.min(below_answer);
            let is_prepared_answer = self.main_lesson().advanced_chapters().contains(&chapter);
            return if is_prepared_answer { depth } else { self.depth_down_to(View::Page, depth) };
        }

        let Some(action) = command.action() else { return top };
        let is_on_answer = matches!(self.place.origin, Origin::Answer { .. });
        match action {
            Action::Close if matches!(self.next_escape(), Some(super::Escape::Back(_))) => top.saturating_sub(1),
            Action::Lesson => self.depth_down_to(View::Page, below_quiz),
            Action::PageBack | Action::PageForward if self.view() == View::Summary => {
                self.depth_down_to(View::Page, below_quiz)
            }
            Action::FirstPage | Action::Chapter(StepDirection::Back) if is_on_answer => {
                self.depth_down_to(View::Page, below_answer)
            }
            Action::Quiz | Action::QuizBefore | Action::QuizAfter => below_quiz,
            Action::Challenges if self.talk.lesson.workshop_quiz.is_some() => {
                self.depth_down_to(View::Levels, below_quiz)
            }
            Action::Challenges => self.depth_down_to(View::Levels, top),
            _ => top,
        }
    }

    /// The depth just below the lowest place with such an origin. If there is none, it is the depth of the top place.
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
