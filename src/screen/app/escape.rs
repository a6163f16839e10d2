//! Where Esc leads. The first rule that applies decides, and the key, the help and the key bar all follow it.
//!
//! 1. The help, the details or a value that is being typed closes. Those take the key before it gets here.
//! 2. A prompt, a message or the presenter's notes disappear: [`App::has_notice`]. A *seat*, which is the app in a
//!    participant's browser, skips this rule, because its button for Esc names the destination.
//! 3. The menu closes, or the speaker's list of prepared answers. Either list is a [`Modal`].
//! 4. The screen uses the key itself, to stop a search or the grading of a fix, or to go from the result of Advice back
//!    towards its questions.
//! 5. The screen closes, and the screen from which it was opened returns as it was left. Open screens form a stack of
//!    [`Place`]s. The module `risk` asks first if closing would discard edits or answers, or end a vote.
//! 6. The first screen, which the command has opened, stays. Only a run of `import` returns to the list of findings.
//!
//! A talk has two exceptions. The first comes before rule 5, and the second replaces rule 6.
//!
//! - Directly after a jump to another page, as by `End`, Esc undoes the jump. Only then is `talk.before_jump` set.
//! - If the lesson is the first screen, Esc on a page opens that page's run for exploring. A second Esc returns
//!   by rule 5.

use super::command::Command;
use super::{App, Modal, Opener, Origin, Place, View};
use crate::keys::Action;
use crate::screens::advice::state::AdviceState;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Escape {
    CloseList(Modal),
    UndoJump,
    StopSearch,
    StopGrading,
    PreviousAdvicePage,
    /// Returns to the place below, which has this view.
    Back(View),
    ExplorePage,
    /// The list of findings owns this app, and closes it.
    BackToFindings,
}

impl App {
    /// Whether Esc has a prompt, a message or the notes to dismiss (rule 2).
    pub(super) fn has_notice(&self) -> bool {
        // After "Press Esc again", Esc confirms the prompt.
        if self.is_seat() || self.is_awaiting_confirmation_of(Command::Act(Action::Close)) {
            return false;
        }
        // Esc declines the prompts to quit and to discard a resumed workshop, even over the menu.
        if self.is_asking_to_quit() || self.is_awaiting_confirmation_of(Command::DiscardWorkshop) {
            return true;
        }
        // One press closes the menu or undoes a jump, and removes any message as well.
        if self.has_popup() || self.talk.before_jump.is_some() {
            return false;
        }

        let shows_notes = self.notes && matches!(self.view(), View::Page | View::Run | View::Summary);
        self.message().is_some() || shows_notes
    }

    /// Removes the prompt or the message or, if there is none, the notes.
    pub(super) fn dismiss_notice(&mut self) {
        self.prompt = None;
        if self.message().is_some() {
            self.clear_message();
        } else {
            self.notes = false;
        }
    }

    /// What Esc does from rule 3 on. `None` if the screen stays.
    pub(super) fn next_escape(&self) -> Option<Escape> {
        if let Some(modal) = self.modal {
            return Some(Escape::CloseList(modal));
        }
        let search_screen = &self.evidence;
        match (self.view(), self.place_below()) {
            // Rule 4, and the jump in a talk.
            (View::Page, _) if self.talk.before_jump.is_some() => Some(Escape::UndoJump),
            (View::Search, _) if search_screen.task().is_running() => Some(Escape::StopSearch),
            (View::Game | View::Fix, _) if self.is_grading_submission() => Some(Escape::StopGrading),
            (View::Advice, _) if self.shows_advice_result() => Some(Escape::PreviousAdvicePage),

            // Rule 5.
            (_, Some(below)) => Some(Escape::Back(below.view())),

            // Rule 6: nothing is below, so this is the first screen.
            (View::Page, None) => Some(Escape::ExplorePage),
            // Another crate has set the public field `App::screen`, which changes `self.view()` but not the stack.
            // Return to the screen that the stack has.
            (view, None) if view != self.place.view() => Some(Escape::Back(self.place.view())),
            (_, None) => (self.opener == Opener::Findings).then_some(Escape::BackToFindings),
        }
    }

    pub(super) fn escape(&mut self) {
        match self.next_escape() {
            Some(Escape::CloseList(_)) => self.modal = None,
            Some(Escape::UndoJump) => self.undo_jump(),
            Some(Escape::StopSearch) => {
                let search_screen = &mut self.evidence;
                _ = search_screen.stop();
            }
            Some(Escape::StopGrading) => self.analysis.challenges.grading.cancel_submission(),
            Some(Escape::PreviousAdvicePage) => self.analysis.advising.iter_mut().for_each(AdviceState::go_back),
            Some(Escape::Back(_)) if self.is_on_workshop_quiz() => {
                self.pop();
                self.show_hint("The quiz keeps its votes. The menu (m) leads back to it.");
            }
            Some(Escape::Back(_)) => self.pop(),
            Some(Escape::ExplorePage) => self.explore_page(),
            Some(Escape::BackToFindings) | None => {}
        }
    }

    /// The help's text for Esc.
    pub(super) fn escape_help(&self) -> Option<&'static str> {
        Some(match self.next_escape()? {
            Escape::CloseList(Modal::Menu { .. }) => "close the menu",
            Escape::CloseList(Modal::PreparedAnswers { .. }) => "close the list",
            Escape::UndoJump => "undo the jump",
            Escape::StopSearch | Escape::StopGrading => "stop the search",
            Escape::PreviousAdvicePage => "go back one page",
            Escape::ExplorePage if self.is_on_selectable_summary() => "explore the selected run",
            Escape::ExplorePage if self.shows_summary() => "explore: open any run",
            Escape::ExplorePage => "explore this run yourself",
            Escape::BackToFindings => "go back to the findings",
            Escape::Back(_) if matches!(self.place.origin, Origin::WhatIfQuestion) => "take the question back",
            Escape::Back(_) if self.place.origin.is_quiz() => "leave the quiz",
            Escape::Back(View::Page) if !self.is_over_summary() => "go back to the lesson",
            Escape::Back(View::Page | View::Summary) => "go back to the summary",
            Escape::Back(View::Run) => "go back to the run",
            Escape::Back(View::Incidents) => "go back to the incidents",
            Escape::Back(View::Why) => "go back to Why",
            Escape::Back(View::WhatIf) => "go back to What if",
            Escape::Back(View::Compare) => "go back to Compare",
            Escape::Back(View::Search) => "go back to Search or Map",
            Escape::Back(View::Editor) => "go back to the editor",
            Escape::Back(View::Levels) => "go back to the challenges",
            Escape::Back(View::Game | View::Fix) => "go back to the challenge",
            Escape::Back(View::Advice) => "go back to Advice",
        })
    }

    /// Whether the place below is the summary screen, or the lesson's last page with a summary.
    pub(super) fn is_over_summary(&self) -> bool {
        match self.place_below().map(Place::view) {
            Some(View::Summary) => true,
            Some(View::Page) => self.lesson_or_quiz.is_on_selectable_summary(),
            _ => false,
        }
    }
}
