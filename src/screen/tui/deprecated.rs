//! Names from earlier releases. Each module here is re-exported by the module of the same name.

mod methods;

pub(super) mod theme {
    #[deprecated(note = "use `Appearance`")]
    pub use crate::tui::theme::Appearance as Look;
}

pub(super) mod keys {
    #[deprecated(note = "use `KeyContext`")]
    pub use crate::tui::keys::KeyContext as Place;
    #[deprecated(note = "use `unbound_key_hint`")]
    pub use crate::tui::keys::unbound_key_hint as elsewhere;
}

pub(super) mod choice {
    #[deprecated(note = "use `StepDirection`")]
    pub use crate::tui::choice::StepDirection as Way;
    #[deprecated(note = "use `clamped_step`")]
    pub use crate::tui::choice::clamped_step as stepped;
    #[deprecated(note = "use `wrapping_step`")]
    pub use crate::tui::choice::wrapping_step as turned;
}

pub(super) mod app {
    #[deprecated(note = "use `SaveRequest`")]
    pub use crate::tui::app::SaveRequest as Save;
    #[deprecated(note = "use `StatusMessage`")]
    pub use crate::tui::app::StatusMessage as Told;
}

pub(super) mod challenges {
    #[deprecated(note = "use `OpenChallenge`")]
    pub use crate::tui::challenges::OpenChallenge as Open;
}

pub(super) mod advising {
    #[deprecated(note = "use `AdviceState`")]
    pub use crate::tui::advising::AdviceState as Advising;
    #[deprecated(note = "use `Assessment`")]
    pub use crate::tui::advising::Assessment as Told;
}

pub(super) mod compare {
    #[deprecated(note = "use `CompareBy`")]
    pub use crate::tui::compare::CompareBy as By;
}

pub(super) mod presenter {
    #[deprecated(note = "use `PresenterNotes`")]
    pub use crate::tui::presenter::PresenterNotes as Prompt;
}

pub(super) mod picture {
    #[deprecated(note = "use `ResolvedStyle`")]
    pub use crate::tui::picture::ResolvedStyle as Ink;
}

pub(super) mod heat {
    #[deprecated(note = "use `HeatMap`")]
    pub use crate::tui::maps::heat::HeatMap as Heat;
    #[deprecated(note = "use `current_cell`")]
    pub use crate::tui::maps::heat::current_cell as own_place;
}

pub(super) mod ballot {
    #[deprecated(note = "use `POLL_INTERVAL`")]
    pub use crate::tui::ballot::POLL_INTERVAL as LOOK_EVERY;
}

pub(super) mod live {
    #[deprecated(note = "use `POLL_INTERVAL`")]
    pub use crate::tui::live::POLL_INTERVAL as LOOK_EVERY;
}
