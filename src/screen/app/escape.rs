//! Where Esc leads. [`App::destination`] decides, and the key, the help and the key bar all follow that decision.
//!
//! For example, in a run that was opened from the summary, the destination is [`Destination::Summary`]. Esc then opens
//! the summary, and the help says "go back to the summary".

use super::{App, Layer, Modal, Mode, Opener, Screen, Undo};
use crate::keys::Action;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Destination {
    /// The screen that this list covers.
    Below(Modal),
    /// The lesson page from which the last key has jumped.
    PageBeforeJump,
    /// The run of the lesson page, outside the lesson.
    RunOfPage,
    /// The summary of the lesson page, outside the lesson.
    SummaryOfPage,
    /// The summary from which the answer to a prepared question was opened.
    SummaryBeforeAnswer,
    /// The run that is selected in the lesson's last summary.
    SelectedRun,
    /// The page or the run from which the quiz was opened.
    BeforeQuiz,
    /// The same screen, without its running computation.
    StoppedSearch,
    /// The same challenge, without grading its submission.
    StoppedGrading,
    PreviousAdvicePage,
    /// The page or the run on which a question of What if was asked.
    BeforeQuestion,
    /// The last entry of the history, which has this screen.
    Previous(Screen),
    /// The result of the game whose fix is playing.
    GameResult,
    /// The lesson page from which the screen was opened.
    Lesson,
    /// The summary from which the run was opened.
    Summary,
    /// The findings of an import, which opened this app.
    Findings,
    Challenges,
    OpenChallenge,
    Run,
}

impl App {
    /// Where Esc leads once any overlay is closed. `None` if there is nothing to go back to.
    pub(super) fn destination(&self) -> Option<Destination> {
        if let Some(modal) = self.navigation.modal {
            return Some(Destination::Below(modal));
        }
        if self.talk.before_jump.is_some() {
            return Some(Destination::PageBeforeJump);
        }

        match self.bottom_layer() {
            Layer::FinalPane => Some(Destination::SelectedRun),
            Layer::LessonPage if self.is_in_menu_quiz() => Some(Destination::BeforeQuiz),
            Layer::LessonPage if self.is_on_prepared_answer() => Some(Destination::SummaryBeforeAnswer),
            Layer::LessonPage if self.screen == Screen::Summary => Some(Destination::SummaryOfPage),
            Layer::LessonPage => Some(Destination::RunOfPage),
            Layer::SearchAndMap if self.evidence.task().is_running() => Some(Destination::StoppedSearch),
            Layer::OpenChallenge if self.challenges().grading.runs().is_some() => Some(Destination::StoppedGrading),
            Layer::Advice if self.shows_advice() => Some(Destination::PreviousAdvicePage),
            _ => self.exit_of_screen(),
        }
    }

    /// Where the current screen leads when it closes, outside the lesson.
    pub(super) fn exit_of_screen(&self) -> Option<Destination> {
        let last = self.navigation.history.last();
        let page_entry = last.filter(|entry| entry.over_page);
        let home = if self.home() == Screen::Edit { Destination::OpenChallenge } else { Destination::Run };
        let summary_entry = last.filter(|entry| entry.undoes == Undo::Summary);

        Some(match (self.screen, summary_entry) {
            (Screen::Run, _) => return self.exit_of_run(),
            // One Esc too many must not take the address off the projector.
            (Screen::Challenges, _) if self.audience().is_some() && last.is_none() => return None,
            (Screen::Edit, _) if self.is_challenged() => Destination::Challenges,
            (Screen::Edit, _) => Destination::Run,
            (Screen::Summary, Some(entry)) => Destination::Previous(entry.screen),
            (Screen::WhatIf, _) if self.screens.question_list.as_ref().is_some_and(|list| list.is_from_summary) => {
                Destination::Summary
            }
            // These three are about a run, which may itself have been opened from a page.
            (Screen::Why | Screen::WhatIf | Screen::Compare, _) => {
                if page_entry.is_some_and(|entry| entry.screen == self.screen) { Destination::Lesson } else { home }
            }
            (Screen::Summary | Screen::Cases | Screen::Evidence | Screen::Challenges | Screen::Advice, _) => {
                if page_entry.is_some() {
                    Destination::Lesson
                } else {
                    home
                }
            }
        })
    }

    fn exit_of_run(&self) -> Option<Destination> {
        if self.navigation.opened_from.is_some() {
            return Some(Destination::Summary);
        }
        let Some(last) = self.navigation.history.last() else {
            return (self.navigation.opener == Opener::Findings).then_some(Destination::Findings);
        };

        Some(if last.undoes == Undo::Question {
            Destination::BeforeQuestion
        } else if last.over_page {
            Destination::Lesson
        } else if last.screen == Screen::Edit && self.is_challenged() {
            Destination::GameResult
        } else {
            Destination::Previous(last.screen)
        })
    }

    /// Does what Esc does.
    pub(super) fn escape(&mut self) {
        if let Some(destination) = self.destination() {
            self.go_to(destination);
        }
    }

    /// Closes the current screen at once, as the key that opened it does.
    pub(super) fn close_screen(&mut self) {
        if let Some(destination) = self.exit_of_screen() {
            self.go_to(destination);
        }
    }

    fn go_to(&mut self, destination: Destination) {
        match destination {
            Destination::Below(_) => self.navigation.modal = None,
            Destination::PageBeforeJump => self.undo_jump(),
            Destination::RunOfPage | Destination::SummaryOfPage => self.explore_page(),
            Destination::SummaryBeforeAnswer => _ = self.act_in_lesson(Action::Summary),
            Destination::SelectedRun => {
                self.leave();
                self.open_selected_run();
                self.talk.mode = Mode::Left;
            }
            Destination::BeforeQuiz => self.close_quiz(),
            Destination::StoppedSearch => _ = self.evidence.stop(),
            Destination::StoppedGrading => self.analysis.challenges.grading.cancel_submission(),
            Destination::PreviousAdvicePage => {
                if let Some(advising) = &mut self.analysis.advising {
                    advising.go_back();
                }
            }
            Destination::BeforeQuestion | Destination::GameResult | Destination::Previous(_) => self.go_back(),
            Destination::Lesson => {
                self.close_analysis();
                self.resume();
            }
            Destination::Summary => {
                self.close_analysis();
                self.return_to_summary();
            }
            // The list of findings owns this app, and closes it.
            Destination::Findings => {}
            Destination::Challenges => self.toggle_challenges(),
            Destination::OpenChallenge | Destination::Run => {
                self.close_analysis();
                self.screen = self.home();
            }
        }
    }
}

impl Destination {
    /// The help's text for Esc.
    pub(super) const fn help(self) -> &'static str {
        match self {
            Self::Below(modal) => modal.escape_help(),
            Self::PageBeforeJump => "undo the jump",
            Self::RunOfPage => "explore this run yourself",
            Self::SummaryOfPage => "explore: open any run",
            Self::SelectedRun => "explore the selected run",
            Self::BeforeQuiz => "leave the quiz",
            Self::StoppedSearch | Self::StoppedGrading => "stop the search",
            Self::PreviousAdvicePage => "go back one page",
            Self::BeforeQuestion => "take the question back",
            Self::Lesson => "go back to the lesson",
            Self::Findings => "go back to the findings",
            Self::OpenChallenge | Self::GameResult => "go back to the challenge",
            Self::Run | Self::Previous(Screen::Run) => "go back to the run",
            Self::Summary | Self::SummaryBeforeAnswer | Self::Previous(Screen::Summary) => "go back to the summary",
            Self::Challenges | Self::Previous(Screen::Challenges) => "go back to the challenges",
            Self::Previous(Screen::Cases) => "go back to the incidents",
            Self::Previous(Screen::Why) => "go back to Why",
            Self::Previous(Screen::WhatIf) => "go back to What if",
            Self::Previous(Screen::Compare) => "go back to Compare",
            Self::Previous(Screen::Evidence) => "go back to Search or Map",
            Self::Previous(Screen::Edit) => "go back to the editor",
            Self::Previous(Screen::Advice) => "go back to Advice",
        }
    }
}
