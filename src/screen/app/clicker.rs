//! Lets a speaker return to the lesson with a *clicker*, a remote control for presentations.
//!
//! A clicker may have only the *page keys*, `PgDn` and `PgUp`, or only two arrows. So those keys must lead back from
//! the screens that a speaker opens over a lesson page. One of those is the page's run: Esc opens that run if there is
//! no earlier screen to go back to, which can happen by accident.
//!
//! | Open over the page | Keys that lead back |
//! |---|---|
//! | A popup, such as the help | `PgUp`, at the start of the popup |
//! | The page's run, opened by Esc | The page keys. In the middle of a talk, also `→` at the end of the run. |
//! | A *side screen*, such as "Why" | The page keys, and an arrow for which the screen has no use |

use crossterm::event::KeyCode;
use retryscope_core::model::Time;

use super::command::Command;
use super::{App, Layer, Modal, Place, PlaceOrigin, PlaceView};
use crate::keys::Action;
use crate::keys::step::StepDirection;
use crate::screens::why::state::Why;

impl App {
    /// The command that leads back to the page. `None` if the key keeps its usual `action`.
    pub(super) fn clicker_command(&self, key: KeyCode, action: Option<Action>) -> Option<Command> {
        // PgUp turns back within a popup. At the popup's start, it closes the popup instead.
        if self.has_popup() {
            let closes = key == KeyCode::PageUp && self.is_on_lesson_page() && self.is_popup_at_start();
            return closes.then_some(Command::InPopup(Action::Close));
        }

        let is_page_key = matches!(key, KeyCode::PageDown | KeyCode::PageUp);
        let is_run_opened_by_esc = self.place.origin.is_escape_from_page();
        let leads_back = if is_run_opened_by_esc {
            is_page_key || self.would_open_summary_mid_talk(action)
        } else if self.is_side_screen_of_page() {
            is_page_key || self.is_arrow_unused(key)
        } else {
            false
        };
        leads_back.then_some(Command::ReturnToLesson)
    }

    /// A step past the end of a run usually opens the summary. In the middle of a talk, the summary would give the
    /// ending away.
    fn would_open_summary_mid_talk(&self, action: Option<Action>) -> bool {
        let steps_forward = action == Some(Action::StepClock(StepDirection::Forward));
        let steps_past_end = steps_forward && self.clock_time() >= self.end_of_run();
        steps_past_end && self.is_mid_talk()
    }

    fn is_popup_at_start(&self) -> bool {
        match self.top_layer() {
            Layer::Help { page: 0 } | Layer::Details { first_paragraph: 0 } => true,
            // The menu lists the screens first, and then the chapters.
            Layer::Modal(Modal::Menu { .. }) => !self.is_menu_on_chapters(),
            _ => false,
        }
    }

    /// Forgets that Esc opened the run, once the speaker explores it, for example by picking a fault. That Esc was no
    /// accident, so the page keys stop leading back.
    pub(super) fn forget_way_back_if_run_is_used(&mut self, action: Action) {
        // An arrow steps the run's clock, but in the middle of a talk the speaker probably meant to turn the page.
        let may_mean_page_turn = matches!(action, Action::StepClock(_)) && self.is_mid_talk();
        if self.place.origin.is_escape_from_page() && action.explores_run() && !may_mean_page_turn {
            self.place.origin = PlaceOrigin::Ordinary;
        }
    }

    /// Whether only side screens are open over a lesson page. That holds for the stack `LessonPage, Why`. It does not
    /// hold for `LessonPage, Run, Why`, because a run uses `PgDn` and `PgUp` itself.
    pub(super) fn is_side_screen_of_page(&self) -> bool {
        use PlaceView::{Advice, Incidents, LessonPage, Levels, Search, WhatIf, Why};

        let is_side_screen = |view: &PlaceView| matches!(view, WhatIf | Why | Search | Advice | Incidents | Levels);
        let below_side_screens = self.places().map(Place::view).rfind(|view| !is_side_screen(view));
        // The key bar calls this too, even while a list such as the menu covers the screen and takes its keys.
        let is_covered_by_list = self.modal.is_some();
        !is_covered_by_list && self.active_view() != LessonPage && below_side_screens == Some(LessonPage)
    }

    /// Whether the key is `←` or `→`, and the side screen has no use for it now.
    fn is_arrow_unused(&self, key: KeyCode) -> bool {
        let why = self.analysis.why.as_ref();
        match (self.active_view(), key) {
            // On "What if", the arrows step the clock until it reaches either end.
            (PlaceView::WhatIf, KeyCode::Left) => self.clock_time() == Time::ZERO,
            (PlaceView::WhatIf, KeyCode::Right) => self.clock_time() >= self.end_of_visible_runs(),
            // The "Why" screen explains one duplicate at a time, and the arrows choose which. `←` stops at the first.
            (PlaceView::Why, KeyCode::Left) => why.is_none_or(Why::is_on_first_duplicate),
            // `→` wraps around, so it has a use whenever there is a second duplicate.
            (PlaceView::Why, KeyCode::Right) => why.is_none_or(|why| why.duplicates().nth(1).is_none()),
            (PlaceView::Incidents | PlaceView::Levels, KeyCode::Left | KeyCode::Right) => true,
            _ => false,
        }
    }
}
