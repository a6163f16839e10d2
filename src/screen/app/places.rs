//! The stack of places, which is the only record of where the user is.
//!
//! A *place* is an open screen: a [`View`], which names the kind of screen, with its runs and its clock. Opening a
//! screen pushes a place, and closing it restores the place below. The command line chooses the root, which is never
//! popped. For example, a speaker who leaves a lesson page for its run, and then opens Why, has the stack
//! `Page, Run, Why`.
//!
//! Only [`App::push`], [`App::pop`], [`App::replace_top`] and [`App::unwind_to`] change the stack.
//!
//! Some state of the top place is in public fields of `App`, such as `analysis.why`. `push` saves that state, and `pop`
//! restores it. The module [`released`] keeps the public field `screen` in step with the top place.

mod released;

use std::mem;

use retryscope_core::model::Time;

use super::App;
use super::lesson::Progress;
use super::player::Playhead;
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
    /// A page of the lesson or of a quiz.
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
            // A page opens at its end, until it is told to play.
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

    /// Shares the run that was recorded from a real client, if `other` has one. Every place can show that run.
    fn inherit_recorded_run(&mut self, other: &Grid) {
        self.grid.seen.clone_from(&other.seen);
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
/// | `analysis.edit` | The state of the editor | The same value, or `None` if it covers a challenge |
#[derive(Debug)]
struct CoveredPlace {
    place: Place,
    future_setting: bool,
    why: Option<Why>,
    what_if: Option<WhatIf>,
    compare: Option<Compare>,
    /// The player's unfinished edit, if this place is a challenge. No other place saves `analysis.edit`. In the stack
    /// `Levels, Fix, Why`, the entry for `Fix` holds the edit until Why closes.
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
        // `self.future` is the user's setting. A lesson page ignores it, and decides for itself in `shows_future()`.
        // A screen that is opened from a page inherits that decision, so it cannot give away the answer to a question.
        let future_setting = self.future;
        if self.place.view == View::Page {
            self.future = self.shows_future();
        }

        place.inherit_recorded_run(&self.place.grid);
        self.stack.0.push(CoveredPlace {
            place: mem::replace(&mut self.place, place),
            future_setting,
            why: self.analysis.why.take(),
            what_if: self.analysis.what_if.clone(),
            compare: self.analysis.compare.clone(),
            challenge_edit: if covers_challenge { self.analysis.edit.take() } else { None },
        });

        if self.depth() > DEPTH_MAX {
            self.drop_oldest_side_screen();
        }
        self.on_top_place_changed();
    }

    /// Drops the oldest place that is not the root, a page, the list of challenges or a challenge.
    fn drop_oldest_side_screen(&mut self) {
        let is_kept = |depth| matches!(self.place_at(depth).view, View::Page | View::Levels | View::Game | View::Fix);
        if let Some(depth) = (1..=self.depth()).find(|depth| !is_kept(*depth)) {
            self.stack.0.remove(depth);
        }
    }

    /// Closes the top place, unless it is the root.
    pub(super) fn pop(&mut self) {
        let Some(CoveredPlace { place, future_setting, why, what_if, compare, challenge_edit }) = self.stack.0.pop()
        else {
            return;
        };
        // The place below has left `self.stack`, and now takes over `self.place`.
        self.replace_top(place);
        self.future = future_setting;
        self.analysis.why = why;
        self.analysis.what_if = what_if;
        self.analysis.compare = compare;
        if challenge_edit.is_some() {
            self.analysis.edit = challenge_edit;
        } else if self.place.view == View::Editor {
            // An editor shares `analysis.edit` with the places above it. In the stack `Editor, Levels, Fix`, the
            // challenge has overwritten it. Rebuild the state if it is missing or about another run.
            self.prepare_editor();
        }
    }

    /// Closes the top place, and makes `place` the top one. The places below do not change.
    pub(super) fn replace_top(&mut self, place: Place) {
        let closed = mem::replace(&mut self.place, place);
        // Only the top place gets the new events of a recorded run, so hand that run on.
        self.place.inherit_recorded_run(&closed.grid);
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
        // End the short time after a page turn in which another forward press skips the page's run.
        self.talk.skim_time_left = None;
        self.update_public_screen_field();
    }
}
