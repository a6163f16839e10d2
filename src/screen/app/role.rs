//! Whether this app runs alone, hosts a workshop, or is a player's seat.

use retryscope_core::model::Text;

use super::{App, Layer, PlaceOrigin, PlaceView};
use crate::keys::Action;
use crate::screens::challenges::audience::Audience;
use crate::screens::menu::contents::MenuContents;

#[derive(Debug)]
pub(super) enum WorkshopRole {
    Alone,
    /// A workshop takes this role when its host first opens the list of levels, which lets players take seats.
    /// The `Audience` has the progress of all seats, which the list of levels shows.
    Host(Audience),
    Seat,
}

impl App {
    pub(crate) fn host_seats(&mut self, audience: Audience) {
        self.role = WorkshopRole::Host(audience);
        self.copy_join_address_to_levels();
    }

    /// In a workshop, the list of levels shows the same address as the join screen.
    pub(super) fn copy_join_address_to_levels(&mut self) {
        if let (WorkshopRole::Host(audience), Some(phones)) = (&mut self.role, &self.analysis.phones) {
            audience.address.clone_from(&phones.address);
            audience.who_can_join = phones.reach;
        }
    }

    pub(super) const fn seated_audience(&self) -> Option<&Audience> {
        if let WorkshopRole::Host(audience) = &self.role { Some(audience) } else { None }
    }

    pub(super) const fn is_hosting_seats(&self) -> bool {
        matches!(self.role, WorkshopRole::Host(_))
    }

    pub(super) fn refresh_audience(&mut self) {
        let is_on_levels = self.top_layer() == Layer::Screen(PlaceView::Levels);
        let WorkshopRole::Host(audience) = &mut self.role else { return };
        audience.refresh();
        // An error waits until the host is on the list of levels, so that it does not interrupt the talk.
        if is_on_levels && let Some(error) = audience.take_error() {
            self.show_problem(format!("A seat has ended with an error: {}", Text::new(&error)));
        }
    }

    pub(super) const fn is_seat(&self) -> bool {
        matches!(self.role, WorkshopRole::Seat)
    }

    /// Whether a seat shows a run that the player can watch, but not change.
    pub(super) const fn is_watching_replay(&self) -> bool {
        self.is_seat() && matches!(self.place.origin, PlaceOrigin::Replay)
    }

    /// The reason for refusing the action, if the app is a seat and a seat may not do it.
    pub(super) fn refusal_of_seat(&self, action: Action) -> Option<&'static str> {
        if !self.is_seat() {
            return None;
        }
        // A level and the help use PgDn and PgUp themselves. Elsewhere, those lead to the lesson, which a seat lacks.
        let uses_page_keys =
            matches!(self.top_layer(), Layer::Screen(PlaceView::Game | PlaceView::Fix) | Layer::Help { .. });
        let leads_to_lesson = matches!(action, Action::PageForward | Action::PageBack) && !uses_page_keys;
        if action.works_in_seat() && !leads_to_lesson {
            None
        } else {
            Some("That works only in the installed program.")
        }
    }

    pub(super) fn menu_contents(&self) -> MenuContents<'_> {
        if self.is_seat() {
            MenuContents::of_seat()
        } else if self.workshop.is_some() {
            MenuContents::of_workshop(self.main_lesson())
        } else {
            MenuContents::with_lesson(self.main_lesson())
        }
    }
}
