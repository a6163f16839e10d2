//! Opens the screen that a key or a menu entry names.
//!
//! Most such keys toggle: `w` sends `Action::Why`, which opens the screen `PlaceView::Why`, and a second `w` closes it.
//! Some open a popup over the current screen instead. A `Modal` is a list to choose from, such as the menu, and an
//! `Overlay` is a page that covers everything, such as the help.

use crate::app::{App, Modal, Overlay, PlaceOrigin, PlaceView};
use crate::keys::Action;
use crate::lesson::workshop::WorkshopQuiz;

impl App {
    /// Does nothing if the action names no screen.
    pub(in crate::app) fn open_screen(&mut self, action: Action) {
        const SCROLLED_TO_TOP: usize = 0;
        match action {
            Action::Menu => self.open_modal(Modal::Menu { selected: self.initial_menu_row() }),
            // This lists the lesson's advanced chapters, which answer questions from the audience.
            Action::PreparedAnswers => self.open_modal(Modal::PreparedAnswers { selected: 0 }),
            Action::Help => self.open_overlay(Overlay::Help(SCROLLED_TO_TOP)),
            Action::Details => self.open_overlay(Overlay::Details(SCROLLED_TO_TOP)),
            Action::Blank => self.open_overlay(Overlay::Blank),
            Action::ShowJoinAddress if self.has_phone_voting() => self.show_join_screen(),
            Action::ShowJoinAddress => self.show_in_caption("No room is open: retryscope --room opens one."),

            Action::Lesson => self.return_to_lesson(),
            Action::Quiz => self.open_quiz(),
            // A workshop has one quiz before its talk, and one after it.
            Action::QuizBefore => self.open_workshop_quiz(WorkshopQuiz::Before),
            Action::QuizAfter => self.open_workshop_quiz(WorkshopQuiz::After),
            Action::SearchAndMapTab(tab) => {
                self.open_view(PlaceView::Search);
                self.search_screen_mut().turn_to(tab);
            }

            // `Ordinary` says that the summary was opened by its key, and not by stepping past the end of a run.
            Action::Summary if self.active_view() != PlaceView::Summary => self.open_summary(PlaceOrigin::Ordinary),
            // From a lesson page, the user explores whatever that page shows.
            Action::OpenExplore if self.active_view() == PlaceView::LessonPage => self.explore_page(),
            // The levels are another part of the workshop, so they replace its quiz. The quiz's votes are kept.
            Action::Challenges if self.lesson_or_quiz.workshop_quiz.is_some() => {
                self.close_quiz();
                self.open_view(PlaceView::Levels);
            }

            _ => {
                if let Some(view) = view_opened_by(action) {
                    self.toggle_view(view);
                }
            }
        }
    }

    /// Whether the screen that `action` opens is already open.
    pub(crate) fn is_on_screen_of(&self, action: Action) -> bool {
        match (self.active_view(), action) {
            // A page can be the lesson's own summary, or belong to a quiz instead of the lesson.
            (PlaceView::LessonPage, Action::Summary) => self.lesson_or_quiz.is_on_last_summary_of_main_lesson(),
            (PlaceView::LessonPage, Action::Lesson) => !self.is_quiz_open_over_lesson(),
            (view, _) => view_opened_by(action) == Some(view),
        }
    }
}

const fn view_opened_by(action: Action) -> Option<PlaceView> {
    Some(match action {
        Action::OpenExplore => PlaceView::Run,
        Action::Summary => PlaceView::Summary,
        Action::Incidents => PlaceView::Incidents,
        Action::Why => PlaceView::Why,
        Action::WhatIf => PlaceView::WhatIf,
        Action::Compare => PlaceView::Compare,
        Action::SearchAndMap => PlaceView::Search,
        Action::Edit => PlaceView::Editor,
        Action::Challenges => PlaceView::Levels,
        Action::Advise => PlaceView::Advice,
        _ => return None,
    })
}
