//! Released items that the TUI no longer uses. Each is re-exported at its released path.
//!
//! A renamed enum stays a re-export, although rustc cannot deprecate one: `use Alias::Variant` does not compile for a
//! type alias.

pub(super) mod action;
pub(super) mod context;
pub(super) mod keys;
pub(super) mod ladder;
mod methods;

pub(super) mod theme {
    #[deprecated(note = "use `Appearance`")]
    pub type Look = crate::tui::theme::Appearance;
}

pub(super) mod choice {
    /// The former name of `StepDirection`.
    pub use crate::tui::choice::StepDirection as Way;
    use crate::tui::choice::{StepDirection, clamped_step, wrapping_step};

    #[deprecated(note = "use `clamped_step`")]
    pub fn stepped(index: usize, len: usize, way: StepDirection) -> usize {
        clamped_step(index, len, way)
    }

    #[deprecated(note = "use `wrapping_step`")]
    pub fn turned(index: usize, len: usize, way: StepDirection) -> usize {
        wrapping_step(index, len, way)
    }
}

pub(super) mod app {
    /// The former name of `SaveRequest`.
    pub use crate::tui::app::SaveRequest as Save;
    /// The former name of `StatusMessage`.
    pub use crate::tui::app::StatusMessage as Told;
}

pub(super) mod challenges {
    #[deprecated(note = "use `OpenChallenge`")]
    pub type Open = crate::tui::challenges::OpenChallenge;
}

pub(super) mod advising {
    #[deprecated(note = "use `AdviceState`")]
    pub type Advising = crate::tui::advising::AdviceState;
    #[deprecated(note = "use `Assessment`")]
    pub type Told = crate::tui::advising::Assessment;
}

pub(super) mod compare {
    /// The former name of `CompareBy`.
    pub use crate::tui::compare::CompareBy as By;
}

pub(super) mod presenter {
    #[deprecated(note = "use `PresenterNotes`")]
    pub type Prompt = crate::tui::presenter::PresenterNotes;
}

pub(super) mod picture {
    #[deprecated(note = "use `ResolvedStyle`")]
    pub type Ink = crate::tui::picture::ResolvedStyle;
}

pub(super) mod heat {
    use ratatui::layout::Rect;

    use crate::search::map::Map;
    use crate::tui::maps::heat::{HeatMap, current_cell};
    use crate::tui::maps::heat_layout::MapAreas;

    /// The areas of the headline, y axis, cells, x axis, description and legend.
    #[deprecated(note = "the layout of the map tab is not part of the API")]
    pub fn parts(tab: Rect) -> [Rect; 6] {
        let areas = MapAreas::new(tab);
        [areas.headline, areas.y_axis, areas.cells, areas.x_axis, areas.description, areas.legend]
    }

    #[deprecated(note = "use `HeatMap`")]
    pub type Heat = HeatMap;

    #[deprecated(note = "use `current_cell`")]
    pub fn own_place(map: &Map) -> Option<(usize, usize)> {
        current_cell(map)
    }
}

pub(super) mod ballot {
    #[deprecated(note = "use `POLL_INTERVAL`")]
    pub const LOOK_EVERY: std::time::Duration = crate::tui::ballot::POLL_INTERVAL;
}

pub(super) mod live {
    #[deprecated(note = "use `POLL_INTERVAL`")]
    pub const LOOK_EVERY: std::time::Duration = crate::tui::live::POLL_INTERVAL;
}
