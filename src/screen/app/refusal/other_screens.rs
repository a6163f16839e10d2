//! Refuses the actions that have nothing to act on in a screen outside the lesson, such as Enter in an empty list.
//!
//! A `PlaceView` names the open screen. A `Context` names the key bindings that apply, which is more specific: the tabs
//! "Search" and "Map" share a view, but each has its own context, and so does a menu that covers them.

use super::NOTHING_TO_SELECT;
use crate::app::{App, PlaceView};
use crate::keys::Action::{
    self, Autoplay, Chapter, Check, FirstPage, Hint, LargeType, LockKeyboard, MapResolution, Move, Notes, Open,
    PageBack, PageForward, PreparedAnswers,
};
use crate::keys::step::StepDirection;
use crate::keys::{Context, Direction};
use crate::screens::why::actions as why;

impl App {
    /// The message to show, or `None` if the action may run.
    pub(super) fn refusal_outside_lesson(&self, action: Action) -> Option<&'static str> {
        let view = self.active_view();
        match action {
            // On the summary, PgUp and PgDn return to the lesson.
            PageBack | PageForward if view == PlaceView::Summary => {
                if self.lesson_or_quiz.begun {
                    None
                } else {
                    Some("The lesson has not started. Press l to open it.")
                }
            }
            // On the summary, `]` lists the prepared answers to the audience's questions.
            Chapter(StepDirection::Forward) if view == PlaceView::Summary => self.refusal_reason(PreparedAnswers),
            Chapter(_) | FirstPage | Autoplay | LockKeyboard => {
                Some("That key works in the lesson. Press l to open it.")
            }
            // The plain editor shares its key bindings with the challenges, but has no hints and no solution to check.
            Hint | Check if view == PlaceView::Editor => Some("No challenge is open. Press j to pick one."),
            // The heat map plots the outcome against two settings. If all its cells are alike, a sentence replaces it.
            Move(_) | MapResolution(_) if self.is_on_uniform_map() => {
                Some("This map has only one outcome. X and Y vary other settings.")
            }
            MapResolution(_) if self.appearance().lacks_colours_or_unicode() => {
                Some("The finer map needs colours and Unicode.")
            }
            Notes | LargeType if !matches!(view, PlaceView::Run | PlaceView::Summary) => {
                Some("Notes and the large view work in the lesson, a run and the summary.")
            }
            Open if self.active_key_context() == Context::Why => self.reason_not_to_play_fix(),
            Move(_) | Open => self.empty_list_reason(action),
            _ if self.is_observed() => self.refusal_on_observed_run(action),
            _ => None,
        }
    }

    fn is_on_uniform_map(&self) -> bool {
        self.active_key_context() == Context::Map && self.search_screen().heat.uniform_outcomes().is_some()
    }

    /// The reason if the Why screen cannot play the run with its fix.
    fn reason_not_to_play_fix(&self) -> Option<&'static str> {
        let is_showing_lab = self.live.is_some();
        if is_showing_lab {
            return Some("The lab cannot play another run.");
        }
        why::reason_for_no_fix(self.analysis.why.as_ref()?)
    }

    /// Refuses Enter or an arrow in a list, such as the causes on "Why", if there is no item to open or to move to.
    fn empty_list_reason(&self, action: Action) -> Option<&'static str> {
        let context = self.active_key_context();
        if matches!(context, Context::Search | Context::Map) && action == Open {
            let selected_run = self.search_screen().selected_run(self.spec());
            return selected_run.is_none().then_some(NOTHING_TO_SELECT);
        }

        let item_count = match context {
            // "Why" has two lists: `↑` and `↓` move between causes, and `←` and `→` between duplicates.
            Context::Why => Some(why::selectable_count(self.analysis.why.as_ref()?, action)),
            Context::WhatIf => Some(self.message_faults()?.alternative_count()),
            _ => None,
        };
        match (item_count, action) {
            (Some(0), _) => Some(NOTHING_TO_SELECT),
            (Some(1), Move(Direction::Left | Direction::Right)) => Some("This is the only one."),
            _ => None,
        }
    }
}
