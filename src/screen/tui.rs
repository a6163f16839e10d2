//! The terminal user interface, at the paths that earlier releases published and other crates may import.
//!
//! This module exists only for those crates. No other module of this crate imports it.
//!
//! The old name of a renamed struct is a deprecated type alias. The old name of a renamed enum is a re-export instead,
//! because `use OldName::Variant` does not compile for an alias. rustc cannot mark a re-export as deprecated.

// Released code that the program no longer uses.
mod deprecated;
// The released names of methods that have since been renamed.
mod released_names;
// Released methods that start threads, which the screens' own modules may not do.
mod threads;

pub use crate::keys::ControlFlow;
pub use crate::terminal::{Error, Program, run};

/// The state of the Advice screen.
pub mod advising {
    pub use crate::screens::advice::state::{AdviceState, Assessment};

    #[deprecated(note = "use `AdviceState`")]
    pub type Advising = AdviceState;
    #[deprecated(note = "use `Assessment`")]
    pub type Told = Assessment;
}

/// The program's state. `Save` and `Told` are the former names of `SaveRequest` and `StatusMessage`.
pub mod app {
    pub use crate::app::{Analysis, App, Overlay, Screen};
    pub use crate::frame::input::{Medium, StatusMessage, StatusMessage as Told};
    pub use crate::screens::reply::{SaveRequest, SaveRequest as Save};
}

/// The interface between a lesson and the phone voting server.
pub mod ballot {
    pub use crate::lesson::voting::{Ballot, POLL_INTERVAL, Phones, Question, Reveal, Slide};

    #[deprecated(note = "use `POLL_INTERVAL`")]
    pub const LOOK_EVERY: std::time::Duration = POLL_INTERVAL;
}

/// The state of the list of incidents.
pub mod cases {
    pub use crate::screens::incidents::state::Cases;
}

/// The list of challenges, the player's progress, and the open challenge.
pub mod challenges {
    pub use crate::screens::challenges::state::{Challenges, OpenChallenge, Progress};

    #[deprecated(note = "use `OpenChallenge`")]
    pub type Open = OpenChallenge;
}

/// Moving a selection through a list. `Way` is the former name of `StepDirection`.
pub mod choice {
    pub use crate::keys::step::{StepDirection, StepDirection as Way, clamped_step, wrapping_step};

    #[deprecated(note = "use `clamped_step`")]
    pub fn stepped(index: usize, len: usize, way: StepDirection) -> usize {
        clamped_step(index, len, way)
    }

    #[deprecated(note = "use `wrapping_step`")]
    pub fn turned(index: usize, len: usize, way: StepDirection) -> usize {
        wrapping_step(index, len, way)
    }
}

/// The times at which the clock can stop, and its playback.
pub mod clock {
    pub use crate::runs::clock::{Player, ROUND, end, event_before, next_event, next_stop, stop_before};
}

/// The code on screen.
pub mod code {
    pub use crate::explain::code::{Change, CodeLine, CodeView};
}

/// The state of the Compare screen. `By` is the former name of `CompareBy`.
pub mod compare {
    pub use crate::runs::side_by_side::{Row, Runs};
    pub use crate::screens::compare::state::{Compare, CompareBy, CompareBy as By};
}

/// The state of the scenario editor.
pub mod edit {
    pub use crate::screens::editor::state::{Edit, Row, RowKind, ValueKind, rows, shown};
}

/// The list of an import's findings.
pub mod findings {
    pub use crate::screens::findings::state::{FindingEntry, Severity};
    pub use crate::terminal::findings::FindingList;
}

/// Every strategy under every fault.
pub mod grid {
    pub use crate::runs::grid::{Cell, Grid, Sets, named_contracts, own_first};
}

/// Actions with which another crate can drive an [`App`](app::App), and the released key table. These types are frozen.
pub mod keys {
    pub use super::deprecated::action::Action;
    pub use super::deprecated::context::KeyContext;
    #[expect(deprecated, reason = "released paths")]
    pub use super::deprecated::keys::{Binding, Place, RULES, TABLE, action, at, elsewhere, unbound_key_hint};
    pub use crate::keys::{Direction, label};
}

/// The state of a lesson in progress.
pub mod lesson {
    pub use crate::lesson::state::{LessonState, Link, Page, PageKind, Poll, Score};
}

/// The connection to a running lab.
pub mod live {
    pub use crate::runs::live_feed::{Feed, Live, POLL_INTERVAL};

    #[deprecated(note = "use `POLL_INTERVAL`")]
    pub const LOOK_EVERY: std::time::Duration = POLL_INTERVAL;
}

/// The state of the Search and Map tabs.
pub mod maps {
    pub use crate::keys::Tab;
    pub use crate::screens::search_map::state::Evidence;
    #[expect(deprecated, reason = "released paths")]
    pub use crate::screens::search_map::state::deprecated::{chance, policy, risk};

    /// The state of Map.
    pub mod heat {
        use ratatui::layout::Rect;
        use retryscope_core::search::map::Map;

        pub use crate::screens::search_map::state::heat::{HeatMap, current_cell, values};
        use crate::screens::search_map::state::heat_layout::MapAreas;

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

    /// The state of Search.
    pub mod search {
        pub use crate::screens::search_map::state::search::{FORBIDDEN, Search};
    }

    /// Cancellable background tasks.
    pub mod work {
        pub use crate::runs::task::{AnyTask, POLL_EVERY, Publisher, Task};
    }
}

/// The presenter's view, for a second terminal.
pub mod notes_view {
    pub use crate::terminal::notes_window::{NotesView, lines};
}

/// Off-screen rendering.
pub mod picture {
    pub use crate::widgets::picture::{Canvas, Picture, ResolvedStyle};

    #[deprecated(note = "use `ResolvedStyle`")]
    pub type Ink = ResolvedStyle;
}

/// Publishes the presenter's notes for `retryscope notes`.
pub mod presenter {
    pub use crate::lesson::notes::PresenterNotes;
    pub use crate::terminal::notes_files::{NotesFolder, Presenter};

    #[deprecated(note = "use `PresenterNotes`")]
    pub type Prompt = PresenterNotes;
}

/// Connects an [`App`](app::App) to files.
pub mod runtime {
    pub use crate::terminal::runtime::Runtime;
}

/// Themes and style roles.
pub mod theme {
    pub use crate::theme::{Appearance, Glyph, StyleRole, Theme, rgb};

    #[deprecated(note = "use `Appearance`")]
    pub type Look = Appearance;
}

/// Rendering, as a pure function of the state.
pub mod view {
    pub use crate::app::draw::{caption_text, draw};
    pub use crate::frame::window::SIZE_MIN;

    /// The geometry of a horizontal timeline, which no screen uses.
    pub mod ladder {
        pub use crate::tui::deprecated::ladder::{axis, band, lanes};
    }
}

/// The faults that could affect one message.
pub mod what_if {
    pub use crate::runs::message_faults::WhatIf;
}

/// The state of the Why screen.
pub mod why {
    pub use crate::screens::why::state::Why;
}
