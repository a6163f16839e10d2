//! The stack of places, which is the only record of where the user is.
//!
//! A *place* is an open screen: a [`View`], which names the kind of screen, with its runs and its clock. Opening a
//! screen pushes a place, and closing it restores the place below. The command line chooses the root, which is never
//! popped. For example, a speaker who leaves a lesson page for its run, and then opens Why, has the stack
//! `Page, Run, Why`.
//!
//! Only [`App::push`], [`App::pop`], [`App::replace_top`] and [`App::unwind_to`] change the stack.
//!
//! A program that uses the library may read and write the `pub` fields of `App`, which has two consequences:
//!
//! - Some state of the top place is in those fields, such as `analysis.why`. `push` saves it, and `pop` restores it.
//! - The field `screen` mirrors the top place as a [`Screen`], a coarser form of `View`. If the program writes another
//!   value, drawing follows that value at once, and the stack follows at the next input.

use std::mem;

use retryscope_core::challenge::Kind;
use retryscope_core::lesson::View as PageScreen;
use retryscope_core::model::Time;

use super::lesson::Progress;
use super::player::Playhead;
use super::{App, Screen};
use crate::lesson::state::LessonState;
use crate::runs::grid::Grid;
use crate::runs::message_faults::WhatIf;
use crate::screens::compare::state::Compare;
use crate::screens::editor::state::Edit;
use crate::screens::run::state::RunState;
use crate::screens::what_if::state::QuestionList;
use crate::screens::why::state::Why;

/// Each question of What if opens another run, so the stack could grow without end. Beyond this, it drops a place.
const DEPTH_MAX: usize = 30;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum View {
    /// A page of the lesson, of a quiz or of a prepared answer.
    Page,
    Run,
    Summary,
    Incidents,
    Why,
    WhatIf,
    Compare,
    /// Search and Map.
    Search,
    Editor,
    /// The list of challenges.
    Levels,
    /// A challenge in which the player breaks a strategy, or reproduces a ledger.
    Game,
    /// A challenge in which the player fixes a strategy.
    Fix,
    Advice,
}

/// How a place was opened, as far as that changes how it is left.
#[derive(Debug)]
pub(super) enum Origin {
    Ordinary,
    /// By Esc on a page. That may have been an accident, so `PgDn` and `PgUp` lead back until the user explores.
    EscapeFromPage,
    /// By a question of What if, which Esc takes back.
    WhatIfQuestion,
    /// By an edit, which is lost if the place closes.
    Edit,
    /// To be watched, such as the run with a fix.
    Replay,
    /// By a step past the end of a run.
    EndOfRun,
    /// As an advanced chapter of the lesson, which answers a question from the audience.
    PreparedAnswer {
        return_page: usize,
    },
    /// As a quiz from the menu. The quiz replaces the lesson in `App::lesson_or_quiz` until this place closes.
    Quiz {
        suspended_lesson: Box<LessonState>,
    },
}

impl Origin {
    pub(super) const fn is_escape_from_page(&self) -> bool {
        matches!(self, Self::EscapeFromPage)
    }

    pub(super) const fn is_prepared_answer(&self) -> bool {
        matches!(self, Self::PreparedAnswer { .. })
    }

    pub(super) const fn is_quiz(&self) -> bool {
        matches!(self, Self::Quiz { .. })
    }
}

#[derive(Debug)]
pub(super) struct Place {
    view: View,
    pub(super) origin: Origin,
    /// A run for each strategy and fault, one of which is the current run.
    pub(super) grid: Grid,
    /// The time on the clock. Keys set it, and a playhead moves it.
    pub(super) at: Time,
    /// The playback in progress, if any.
    pub(super) playhead: Option<Playhead>,
    /// How far a page has played.
    pub(super) progress: Progress,
    pub(super) run: RunState,
    /// The questions of What if. If `analysis.what_if` is set, that screen lists the faults of one message instead.
    pub(super) questions: Option<QuestionList>,
    pub(super) has_moved_summary_cursor: bool,
}

impl Place {
    pub(super) fn new(view: View, grid: Grid, at: Time) -> Self {
        Self {
            view,
            origin: Origin::Ordinary,
            grid,
            at,
            playhead: None,
            progress: Progress::Skipped,
            run: RunState::default(),
            questions: None,
            has_moved_summary_cursor: false,
        }
    }

    pub(super) fn opened_by(self, origin: Origin) -> Self {
        Self { origin, ..self }
    }

    pub(super) const fn view(&self) -> View {
        self.view
    }
}

/// The places below the top one, root first.
#[derive(Debug, Default)]
pub(super) struct Stack(Vec<CoveredPlace>);

/// A place below the top one, with the state that it had in `pub` fields of [`App`] when it was covered.
///
/// | Saved from | Meaning | The new top place starts with |
/// |---|---|---|
/// | `future` | Whether previews show events after the clock | The same value, unless it covers a page |
/// | `analysis.why` | The state of Why | `None` |
/// | `analysis.what_if` | The faults of one message, if What if lists them | The same value |
/// | `analysis.compare` | The state of Compare | The same value |
/// | `analysis.edit`, only by a challenge | The player's unfinished edit | `None` over a challenge, else the same |
#[derive(Debug)]
struct CoveredPlace {
    place: Place,
    shows_future: bool,
    why: Option<Why>,
    what_if: Option<WhatIf>,
    compare: Option<Compare>,
    challenge_edit: Option<Edit>,
}

impl App {
    /// Every place, from the root to the top.
    pub(super) fn places(&self) -> impl DoubleEndedIterator<Item = &Place> + ExactSizeIterator {
        let count = self.depth() + 1;
        (0..count).map(|depth| self.place_at(depth))
    }

    /// The number of places below the top one.
    pub(super) const fn depth(&self) -> usize {
        self.stack.0.len()
    }

    /// The root is at depth 0. The top place, at [`Self::depth`], is in `self.place` and not in `self.stack`.
    pub(super) fn place_at(&self, depth: usize) -> &Place {
        self.stack.0.get(depth).map_or(&self.place, |entry| &entry.place)
    }

    pub(super) fn place_below(&self) -> Option<&Place> {
        self.stack.0.last().map(|entry| &entry.place)
    }

    /// The depth of the highest place with this view.
    pub(super) fn depth_of(&self, view: View) -> Option<usize> {
        self.places().rposition(|place| place.view == view)
    }

    /// Opens a place over the top one. [`CoveredPlace`] lists the state that the new place inherits.
    pub(super) fn push(&mut self, mut place: Place) {
        let covers_challenge = matches!(self.place.view, View::Game | View::Fix);
        let covered_shows_future = self.future;
        if self.place.view == View::Page {
            // If the page hides the future events of its run, so does a screen that is opened from it.
            self.future = self.shows_future();
        }
        // `seen` is the run recorded from a real client, if there is one. Every place can show it.
        place.grid.seen.clone_from(&self.place.grid.seen);
        self.stack.0.push(CoveredPlace {
            place: mem::replace(&mut self.place, place),
            shows_future: covered_shows_future,
            why: self.analysis.why.take(),
            what_if: self.analysis.what_if.clone(),
            compare: self.analysis.compare.clone(),
            challenge_edit: if covers_challenge { self.analysis.edit.take() } else { None },
        });

        if self.depth() > DEPTH_MAX {
            // Drop the oldest place that is not the root, a page or a part of the game.
            let oldest = (1..=self.depth()).find(|depth| {
                !matches!(self.place_at(*depth).view, View::Page | View::Levels | View::Game | View::Fix)
            });
            if let Some(depth) = oldest {
                self.stack.0.remove(depth);
            }
        }
        self.on_top_place_changed();
    }

    /// Closes the top place, unless it is the root.
    pub(super) fn pop(&mut self) {
        let Some(CoveredPlace { place, shows_future, why, what_if, compare, challenge_edit }) = self.stack.0.pop()
        else {
            return;
        };
        self.replace_top(place);
        self.future = shows_future;
        self.analysis.why = why;
        self.analysis.what_if = what_if;
        self.analysis.compare = compare;
        if challenge_edit.is_some() {
            self.analysis.edit = challenge_edit;
        } else if self.place.view == View::Editor {
            // The editor's state was not saved, and may now be missing or about another run. If so, rebuild it.
            self.prepare_editor();
        }
    }

    /// Closes the top place, and opens another at the same depth.
    pub(super) fn replace_top(&mut self, place: Place) {
        let closed = mem::replace(&mut self.place, place);
        // Only the top place gets the new events of a recorded run, so hand that run on.
        self.place.grid.seen = closed.grid.seen;
        match closed.origin {
            Origin::PreparedAnswer { return_page } => self.lesson_or_quiz.open_page(return_page),
            Origin::Quiz { suspended_lesson } => {
                let quiz = mem::replace(&mut self.lesson_or_quiz, *suspended_lesson);
                self.keep_closed_quiz(quiz);
            }
            Origin::Ordinary
            | Origin::EscapeFromPage
            | Origin::WhatIfQuestion
            | Origin::Edit
            | Origin::Replay
            | Origin::EndOfRun => {}
        }
        if matches!(closed.view, View::Game | View::Fix) {
            self.close_challenge();
        }
        self.on_top_place_changed();
    }

    /// Closes every place above this depth.
    pub(super) fn unwind_to(&mut self, depth: usize) {
        while self.depth() > depth {
            self.pop();
        }
    }

    fn on_top_place_changed(&mut self) {
        self.player.pause();
        // End the short time after a page turn in which the speaker can skim on to the next page.
        self.talk.skim_time_left = None;
        self.update_public_screen_field();
    }

    /// Writes the `pub` field `screen`. Nothing else in this crate does.
    pub(super) fn update_public_screen_field(&mut self) {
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
    pub(super) fn view(&self) -> View {
        if self.place.view == View::Page { View::Page } else { self.drawn_view() }
    }

    /// The view that is drawn. A page is drawn as a run, a summary or a comparison. If a program has written another
    /// value to `screen`, this follows it.
    pub(super) fn drawn_view(&self) -> View {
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

    pub(super) fn view_of_challenge(&self) -> View {
        if self.challenges().selected_challenge().kind == Kind::Mend { View::Fix } else { View::Game }
    }

    /// If a program has written another value to `screen`, makes that screen the top place, keeping runs and clock.
    pub(super) fn follow_public_screen_field(&mut self) {
        let view = self.view();
        if view == self.place.view {
            return;
        }
        let place = Place::new(view, self.place.grid.clone(), self.place.at);
        // Changing the stack replaces `why` and pauses the player, but the program may have set both for this screen.
        let why_from_program = self.analysis.why.take();
        let player_from_program = self.player;
        match self.depth_of(view) {
            // The places of the game stay as they are. Replacing that of a challenge would close the challenge.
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
