//! Which run do the *details* describe, and how much do they reveal?
//!
//! The details are a popup with a run's settings, its fault and its outcome. They give away no more than the screen
//! below them does. For example, while a lesson asks what happens next, they show only the settings.

use retryscope_core::sim::details::Paragraph;
use retryscope_core::trace::Trace;

use crate::app::{App, PlaceView};
use crate::explain::details::{self, Disclosure};
use crate::lesson::state::PageKind;
use crate::screens::details::view::DetailsInput;

impl App {
    pub(in crate::app) fn details_input(&self) -> DetailsInput<'_> {
        let run = self.detailed_run();
        let shows_outcome = self.details_show_outcome();
        let is_guessing = self.lesson_on_screen().is_some_and(|lesson| lesson.page().kind == PageKind::Question);
        let disclosure = if shows_outcome {
            Disclosure::UpToOutcome
        } else if is_guessing || self.current_game().is_some() {
            Disclosure::SettingsOnly
        } else {
            Disclosure::UpToFault
        };

        let mut paragraphs = details::paragraphs(run, disclosure);
        let is_users_own_run =
            self.drawn_view() != PlaceView::Incidents && !self.is_on_lesson_page() && self.current_game().is_none();
        if is_users_own_run {
            details::prepend_circumstances(&mut paragraphs, &self.place.grid);
        }
        DetailsInput { run, paragraphs, shows_outcome }
    }

    /// The paragraphs of the details page. They never give away the answer to a question.
    pub fn details(&self) -> Vec<Paragraph> {
        self.details_input().paragraphs.into_iter().map(|(topic, text)| (topic.heading(), text)).collect()
    }

    /// The run that the details describe. In a comparison, this is the selected row. Elsewhere, it is the run that has
    /// the focus, such as the cell under the summary's cursor, or the only run on screen.
    pub fn detailed_run(&self) -> &Trace {
        let selected = self.compared_runs().and_then(|runs| runs.rows[runs.row].trace.as_deref());
        selected.unwrap_or_else(|| self.focused_run())
    }

    /// Whether the details include the outcome. They must not give it away before the screen does.
    pub fn details_show_outcome(&self) -> bool {
        if let Some(game) = self.current_game() {
            return game.is_over();
        }
        // The screen already draws the run to its end.
        if self.shows_future() {
            return true;
        }
        // A lesson page that gets here hides the future, for example because it asks for a prediction.
        if self.is_on_lesson_page() {
            return false;
        }
        let screen_lists_outcomes = matches!(self.drawn_view(), PlaceView::Incidents | PlaceView::Summary);
        screen_lists_outcomes || self.clock_time() >= self.end_of_run()
    }
}
