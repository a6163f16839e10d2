//! Names from earlier releases. Each module here is re-exported by the module of the same name.

pub(super) mod theme {
    #[deprecated(note = "use `Appearance`")]
    pub use crate::tui::theme::Appearance as Look;
}
