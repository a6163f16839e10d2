//! Names from earlier releases. Each module here is re-exported by the module of the same name.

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
