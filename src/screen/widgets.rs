//! Text, lists, borders and geometry. Nothing here knows which screen it is on.
//!
//! Start reading at [`lines`], which fits, wraps and writes text. [`text_block`] drops optional sections if rows are
//! short. The other modules each draw one thing, such as a [`list`] or a [`pane`].

pub(crate) mod code;
pub(crate) mod geometry;
pub(crate) mod headline;
pub(crate) mod key_font;
pub(crate) mod letters;
pub(crate) mod lines;
pub(crate) mod list;
pub(crate) mod listing;
pub(crate) mod outcome;
pub(crate) mod pane;
pub mod picture;
pub(crate) mod qr_code;
pub(crate) mod text_block;
