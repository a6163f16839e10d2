//! The app's role while a room plays the levels: a host follows the players' progress, and each player has a seat.

use retryscope_core::model::Text;

use super::layer::Layer;
use super::place::PlaceOrigin;
use super::{App, Screen};
use crate::screens::challenges::audience::Audience;

/// Whether this app runs alone, hosts a workshop, or is a player's seat.
#[derive(Debug)]
pub(super) enum WorkshopRole {
    Alone,
    /// A workshop takes this role when its host first opens the list of levels, which lets players take seats.
    /// The `Audience` has the progress of all seats, which the list of levels shows.
    Host(Audience),
    Seat,
}

impl WorkshopRole {
    pub(super) const fn audience(&self) -> Option<&Audience> {
        if let Self::Host(audience) = self { Some(audience) } else { None }
    }

    pub(super) const fn is_host(&self) -> bool {
        matches!(self, Self::Host(_))
    }

    pub(super) const fn is_seat(&self) -> bool {
        matches!(self, Self::Seat)
    }
}

impl App {
    /// In a workshop, the list of levels shows the same address as the join screen.
    pub(super) fn copy_join_address_to_levels(&mut self) {
        if let (WorkshopRole::Host(audience), Some(phones)) = (&mut self.role, &self.phones) {
            audience.address.clone_from(&phones.address);
            audience.who_can_join = phones.reach;
        }
    }

    pub(super) fn refresh_audience(&mut self) {
        let is_on_levels = self.top_layer() == Layer::Screen(Screen::Levels);
        let WorkshopRole::Host(audience) = &mut self.role else { return };
        audience.refresh();
        // An error waits until the host is on the list of levels, so that it does not interrupt the talk.
        if is_on_levels && let Some(error) = audience.take_error() {
            self.show_problem(format!("A seat has ended with an error: {}", Text::new(&error)));
        }
    }

    /// Whether a seat shows a run that the player can watch, but not change.
    pub(super) const fn is_watching_replay(&self) -> bool {
        self.role.is_seat() && matches!(self.places.top().origin(), PlaceOrigin::Replay)
    }

    /// Makes the list of levels show how to join a room, and count its seats.
    pub fn start_hosting(&mut self, audience: Audience) {
        self.role = WorkshopRole::Host(audience);
        self.copy_join_address_to_levels();
    }
}
