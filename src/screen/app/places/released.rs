//! Keeps the public field `App::screen` consistent with the top place, `self.place`.
//!
//! The field's type, [`Screen`], is a released and coarser form of [`PlaceView`]. For example, `Screen::Edit` means
//! both the editor and a game.
//!
//! A program that uses the library may also write `screen`. Suppose that it sets `app.screen = Screen::Summary` while
//! a run is open. The summary is drawn at once, although the top place is still the run. At the next input,
//! [`App::sync_stack_with_screen_field`] pushes a place for the summary.

use retryscope_core::challenge::Kind;
use retryscope_core::lesson;

use super::{Place, PlaceView};
use crate::app::{App, Screen};

impl App {
    /// The view that gets the keys: that of the top place, or the screen that a program has just asked for.
    /// A lesson page keeps the keys, whatever a program writes to `screen`.
    pub(in crate::app) fn active_view(&self) -> PlaceView {
        if self.place.view == PlaceView::LessonPage {
            return PlaceView::LessonPage;
        }
        let was_screen_overwritten = self.screen != self.screen_of_place();
        if was_screen_overwritten { self.view_of_screen_field() } else { self.place.view }
    }

    /// The view that is drawn. This differs from [`Self::active_view`] only on a lesson page.
    pub(in crate::app) fn drawn_view(&self) -> PlaceView {
        match self.active_view() {
            // On a lesson page, `screen` holds the page's picture: a run, a summary or a comparison. A program that
            // writes the field there changes only the picture.
            PlaceView::LessonPage => self.view_of_screen_field(),
            view => view,
        }
    }

    /// If a program has overwritten `screen`, opens that screen as the top place. The new place gets the current grid
    /// of runs and the current time.
    ///
    /// On a lesson page this does nothing, because the page remains the active view.
    pub(in crate::app) fn sync_stack_with_screen_field(&mut self) {
        let view = self.active_view();
        if view == self.place.view {
            return;
        }
        let place = Place::new(view, self.grid().clone(), self.clock_time());

        // The program may also have started playback, or set the state of the "Why" screen. Changing the stack would
        // pause the playback and replace that state, so save them here and restore them below.
        let why_from_program = self.analysis.why.take();
        let playback_from_program = self.player;
        match self.depth_of(view) {
            // This screen of the game is already open, so only uncover it. Replacing a challenge's place would close
            // the challenge.
            Some(depth) if matches!(view, PlaceView::Levels | PlaceView::Game | PlaceView::Fix) => {
                self.close_screens_above(depth);
            }
            // Any other screen that is already open is replaced.
            Some(depth) => {
                self.close_screens_above(depth);
                self.replace_top(place);
            }
            None => self.push_place(place),
        }
        // If the program set no such state, keep any that the uncovered place has brought back.
        if why_from_program.is_some() {
            self.analysis.why = why_from_program;
        }
        self.player = playback_from_program;
    }

    /// Writes the `pub` field `screen`. Nothing else in this crate does.
    pub(in crate::app) fn update_public_screen_field(&mut self) {
        self.screen = self.screen_of_place();
    }

    fn screen_of_place(&self) -> Screen {
        match self.place.view {
            // `Screen` has no variant for a lesson page, so it names the picture that the lesson file asks for.
            PlaceView::LessonPage => match self.lesson_or_quiz.beat().screen {
                lesson::View::Run => Screen::Run,
                lesson::View::Summary => Screen::Summary,
                lesson::View::CompareStrategies | lesson::View::CompareFaults => Screen::Compare,
            },
            PlaceView::Run => Screen::Run,
            PlaceView::Summary => Screen::Summary,
            PlaceView::Incidents => Screen::Cases,
            PlaceView::Why => Screen::Why,
            PlaceView::WhatIf => Screen::WhatIf,
            PlaceView::Compare => Screen::Compare,
            PlaceView::Search => Screen::Evidence,
            PlaceView::Editor | PlaceView::Game | PlaceView::Fix => Screen::Edit,
            PlaceView::Levels => Screen::Challenges,
            PlaceView::Advice => Screen::Advice,
        }
    }

    fn view_of_screen_field(&self) -> PlaceView {
        match self.screen {
            Screen::Run => PlaceView::Run,
            Screen::Summary => PlaceView::Summary,
            Screen::Cases => PlaceView::Incidents,
            Screen::Why => PlaceView::Why,
            Screen::WhatIf => PlaceView::WhatIf,
            Screen::Compare => PlaceView::Compare,
            Screen::Evidence => PlaceView::Search,
            Screen::Edit if self.challenges().open.is_some() => self.view_of_challenge(),
            Screen::Edit => PlaceView::Editor,
            Screen::Challenges => PlaceView::Levels,
            Screen::Advice => PlaceView::Advice,
        }
    }

    pub(in crate::app) fn view_of_challenge(&self) -> PlaceView {
        let asks_for_fix = self.challenges().selected_challenge().kind == Kind::Mend;
        if asks_for_fix { PlaceView::Fix } else { PlaceView::Game }
    }
}
