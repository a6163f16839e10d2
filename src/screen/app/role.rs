//! The app's part in a room of seats.
//!
//! A *seat* is one browser's own instance of the app. It runs on the computer of the *host*, who presents.

use retryscope_core::model::Text;

use super::{App, Layer, Origin, View};
use crate::frame::input::StatusMessage;
use crate::keys::Action;
use crate::screens::challenges::audience::Audience;
use crate::screens::menu::contents::Contents;

#[derive(Debug)]
pub(super) enum Role {
    Alone,
    /// Its list of challenges counts the seats.
    Host(Audience),
    Seat,
}

impl App {
    pub(crate) fn host(&mut self, audience: Audience) {
        self.role = Role::Host(audience);
        self.share_address_with_seats();
    }

    /// In a workshop, the list of levels shows the same address as the join screen.
    pub(super) fn share_address_with_seats(&mut self) {
        if let (Role::Host(audience), Some(phones)) = (&mut self.role, &self.analysis.phones) {
            audience.address.clone_from(&phones.address);
            audience.reach = phones.reach;
        }
    }

    pub(super) const fn audience(&self) -> Option<&Audience> {
        if let Role::Host(audience) = &self.role { Some(audience) } else { None }
    }

    pub(super) fn refresh_audience(&mut self) {
        let is_on_levels = self.layer() == Layer::Place(View::Levels);
        let Role::Host(audience) = &mut self.role else { return };
        audience.refresh();
        // The message waits until it interrupts no talk.
        if is_on_levels && let Some(error) = audience.take_error() {
            self.told = Some(StatusMessage::Problem(format!("A seat has ended with an error: {}", Text::new(&error))));
        }
    }

    pub(super) const fn is_seat(&self) -> bool {
        matches!(self.role, Role::Seat)
    }

    /// Whether a seat shows a run that it can only play.
    pub(super) const fn is_watching_replay(&self) -> bool {
        self.is_seat() && matches!(self.place.origin, Origin::Replay)
    }

    /// The reason if the app is a seat, which may not do this.
    pub(super) fn refusal_of_seat(&self, action: Action) -> Option<&'static str> {
        // Elsewhere, the page keys lead to the lesson.
        let has_pages = matches!(self.layer(), Layer::Place(View::Game | View::Fix) | Layer::Help { .. });
        let is_page_turn = matches!(action, Action::PageForward | Action::PageBack) && !has_pages;
        (self.is_seat() && (!action.works_in_seat() || is_page_turn))
            .then_some("That works only in the installed program.")
    }

    pub(super) fn menu_contents(&self) -> Contents<'_> {
        if self.is_seat() {
            Contents::of_seat()
        } else if self.workshop.is_some() {
            Contents::of_workshop(self.main_lesson())
        } else {
            Contents::with_lesson(self.main_lesson())
        }
    }
}
