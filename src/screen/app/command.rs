//! Resolves an input to the command that it will perform.
//!
//! One action can mean another. Space turns a finished page, and Enter in the menu opens the selected screen. That is
//! settled first, so that the next step, the *gate*, can refuse or question a command however it was given.
//!
//! The open screens, or *places*, form a stack. A place's `View` is what it shows, and its `Origin` is how it was
//! opened. A *cover* (the help, the details, a list or the join screen for phones) may hide the top place.
//!
//! The gate also needs to know which places a command would close. [`App::depth_after`] predicts that:
//!
//! ```text
//! depth  view  origin
//! 2      Page  Quiz      on screen
//! 1      Run   Edit      on top after `Action::Quiz` has closed the old quiz
//! 0      Page  Ordinary  on top after `Action::Lesson`, which skips the quiz's page, and discards the edit
//! ```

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
            Layer::Blank => Command::AnyKey,
            Layer::Join => self.resolve_on_join_screen(action),
            Layer::Place(_) => match self.action_on_page(action) {
                Action::FirstPage if self.home_restarts() => Command::Restart,
                action => Command::Act(action),
            },
            cover => self.resolve_in_cover(cover, action),
        }
    }

    fn resolve_on_join_screen(&mut self, action: Action) -> Command {
        match action {
            Action::Menu if self.workshop.is_some() => {
                self.overlay = None;
                Command::Act(action)
            }
            // The key that opened this screen now switches to another address.
            Action::ShowJoinAddress if self.has_address_choice() => Command::Act(action),
            Action::Replay if self.has_workshop_just_resumed() => Command::StartAfresh,
            _ => Command::AnyKey,
        }
    }

    /// Whether Home means "restart". Usually the first press jumps to the first page and opens a prompt for
    /// `Command::Restart`, which the second press confirms.
    fn home_restarts(&self) -> bool {
        let Some(lesson) = self.lesson_if_on_page() else { return false };
        if self.is_awaiting_confirmation_of(Command::Restart) {
            return true;
        }

        // A jump happens at once, but the gate asks before a restart. So Home also counts as a restart if a jump would
        // disturb an audience's vote: by leaving a lesson's question, or by going from a quiz's results back to its
        // first question. A jump between the questions of a quiz is harmless.
        let is_quiz_in_progress = lesson.hides_quiz_answers();
        let would_close_vote = !is_quiz_in_progress && lesson.page().kind == PageKind::Question;
        let would_reopen_vote = is_quiz_in_progress && lesson.page().kind == PageKind::Results;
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
            // The only other cover that gets here is the help, which passes no action on.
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

    /// The depth of the highest place that stays open after the command. This closes nothing itself.
    pub(super) fn depth_after(&self, command: Command) -> usize {
        match command {
            Command::Act(action) | Command::Choose(Target::Screen(action)) => self.depth_after_action(action),
            Command::Choose(Target::Chapter(chapter) | Target::PreparedAnswer(chapter)) => {
                self.depth_after_opening_chapter(chapter)
            }
            Command::Choose(Target::AllPreparedAnswers) => {
                self.depth_after_opening_chapter(self.main_lesson().advanced_chapters().start)
            }
            Command::BackToPage => self.depth_of_nearest(View::Page, self.depth()),
            _ => self.depth(),
        }
    }

    fn depth_after_action(&self, action: Action) -> usize {
        let top = self.depth();
        let top_without_quiz = self.depth_below(Origin::is_quiz);
        match action {
            Action::Close if matches!(self.next_escape(), Some(Escape::Back(_))) => top.saturating_sub(1),

            // These return to the lesson.
            Action::Lesson => self.depth_of_nearest(View::Page, top_without_quiz),
            Action::PageBack | Action::PageForward if self.view() == View::Summary => {
                self.depth_of_nearest(View::Page, top_without_quiz)
            }
            Action::FirstPage | Action::Chapter(StepDirection::Back) if self.place.origin.is_prepared_answer() => {
                self.depth_of_nearest(View::Page, self.depth_below(Origin::is_prepared_answer))
            }

            // Only one quiz can be open at a time.
            Action::Quiz | Action::QuizBefore | Action::QuizAfter => top_without_quiz,
            // Going to the levels closes a workshop's quiz.
            Action::Challenges if self.lesson_or_quiz.workshop_quiz.is_some() => {
                self.depth_of_nearest(View::Levels, top_without_quiz)
            }
            Action::Challenges => self.depth_of_nearest(View::Levels, top),
            _ => top,
        }
    }

    /// Opening a chapter first closes any quiz or prepared answer. A prepared answer then opens over the remaining
    /// places, and any other chapter returns to the lesson's page.
    fn depth_after_opening_chapter(&self, chapter: usize) -> usize {
        let depth = self.depth_below(|origin| origin.is_quiz() || origin.is_prepared_answer());
        let is_prepared_answer = self.main_lesson().advanced_chapters().contains(&chapter);
        if is_prepared_answer { depth } else { self.depth_of_nearest(View::Page, depth) }
    }

    /// The depth just below the lowest place with such an origin, or the top depth if there is none. With a quiz opened
    /// over the lesson's page, `depth_below(Origin::is_quiz)` is 0.
    pub(super) fn depth_below(&self, is_wanted: fn(&Origin) -> bool) -> usize {
        match self.places().position(|place| is_wanted(&place.origin)) {
            // A quiz or a prepared answer is opened over another place, so its depth is at least 1.
            Some(depth) => depth - 1,
            None => self.depth(),
        }
    }

    /// The depth of the nearest place with this view, searching down from `start`. If there is none, it is `start`.
    fn depth_of_nearest(&self, view: View, start: usize) -> usize {
        self.places().take(start + 1).rposition(|place| place.view() == view).unwrap_or(start)
    }
}
