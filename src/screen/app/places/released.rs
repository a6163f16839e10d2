//! Keeps the public field `App::screen` consistent with the stack of open screens, which are called *places*.
//!
//! The app names its screens with [`View`]. The released API has the coarser enum [`Screen`]: for example, the editor
//! and an open challenge are both `Screen::Edit`. The field `screen` mirrors the view of the top place, `self.place`.
//!
//! A program that uses the library may also write `screen`. If it sets `app.screen = Screen::Why` on a run, Why is
//! drawn at once. At the next input, [`App::follow_public_screen_field`] changes the stack from `Run` to `Run, Why`.

use retryscope_core::challenge::Kind;
use retryscope_core::lesson::View as PageScreen;

use super::{Place, View};
use crate::app::{App, Screen};

impl App {
    /// Writes the `pub` field `screen`. Nothing else in this crate does.
    pub(in crate::app) fn update_public_screen_field(&mut self) {
        self.screen = self.screen_of_place();
    }

    fn screen_of_place(&self) -> Screen {
        match self.place.view {
            View::Page => match self.lesson_or_quiz.beat().screen {
                PageScreen::Run => Screen::Run,
                PageScreen::Summary => Screen::Summary,
                PageScreen::CompareStrategies | PageScreen::CompareFaults => Screen::Compare,
            },
            View::Run => Screen::Run,
            View::Summary => Screen::Summary,
            View::Incidents => Screen::Cases,
            View::Why => Screen::Why,
            View::WhatIf => Screen::WhatIf,
            View::Compare => Screen::Compare,
            View::Search => Screen::Evidence,
            View::Editor | View::Game | View::Fix => Screen::Edit,
            View::Levels => Screen::Challenges,
            View::Advice => Screen::Advice,
        }
    }

    /// The view that gets the keys. It differs from `place.view` or from [`Self::drawn_view`] in two cases:
    ///
    /// | Case | `place.view` | `view()` | `drawn_view()` |
    /// |---|---|---|---|
    /// | A lesson page shows a run | `Page` | `Page` | `Run` |
    /// | On a run, a program has just set `screen` to `Why` | `Run` | `Why` | `Why` |
    pub(in crate::app) fn view(&self) -> View {
        if self.place.view == View::Page { View::Page } else { self.drawn_view() }
    }

    /// The view that is drawn. A page is drawn as a run, a summary or a comparison. If a program has written another
    /// value to `screen`, this follows it.
    pub(in crate::app) fn drawn_view(&self) -> View {
        if self.place.view != View::Page && self.screen == self.screen_of_place() {
            return self.place.view;
        }
        match self.screen {
            Screen::Run => View::Run,
            Screen::Summary => View::Summary,
            Screen::Cases => View::Incidents,
            Screen::Why => View::Why,
            Screen::WhatIf => View::WhatIf,
            Screen::Compare => View::Compare,
            Screen::Evidence => View::Search,
            Screen::Edit if self.challenges().open.is_some() => self.view_of_challenge(),
            Screen::Edit => View::Editor,
            Screen::Challenges => View::Levels,
            Screen::Advice => View::Advice,
        }
    }

    pub(in crate::app) fn view_of_challenge(&self) -> View {
        if self.challenges().selected_challenge().kind == Kind::Mend { View::Fix } else { View::Game }
    }

    /// If a program has written another value to `screen`, makes that screen the top place, keeping runs and clock.
    /// On a lesson page, that value is only drawn, and the stack stays as it is.
    pub(in crate::app) fn follow_public_screen_field(&mut self) {
        let view = self.view();
        if view == self.place.view {
            return;
        }
        let place = Place::new(view, self.place.grid.clone(), self.place.at);
        // Changing the stack replaces `why` and pauses the player, but the program may have set both for this screen.
        let why_from_program = self.analysis.why.take();
        let player_from_program = self.player;
        match self.depth_of(view) {
            // The places of the game stay as they are. Replacing a challenge's place would close the challenge.
            Some(depth) if matches!(view, View::Levels | View::Game | View::Fix) => self.unwind_to(depth),
            Some(depth) => {
                self.unwind_to(depth);
                self.replace_top(place);
            }
            None => self.push(place),
        }
        self.analysis.why = why_from_program.or(self.analysis.why.take());
        self.player = player_from_program;
    }
}
