//! Actions with which another crate can drive an [`App`](super::app::App), and the released key table.
//!
//! These types are frozen. The TUI itself dispatches on the private ones in `keymap`.

pub use super::deprecated::action::Action;
pub use super::deprecated::context::KeyContext;
#[expect(deprecated, reason = "released paths")]
pub use super::deprecated::keys::{Binding, Place, RULES, TABLE, action, at, elsewhere, unbound_key_hint};
pub use super::keymap::{Direction, label};
