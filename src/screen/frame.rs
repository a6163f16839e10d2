//! The frame around every screen, such as its title bar and key bar, and the data that every view is given.
//!
//! Start reading at [`input`], which is that data. [`chrome`] draws the frame, and has a sketch that names its parts.
//! While they draw, views add [`annotations`] for the mouse and for screen readers.

pub mod annotations;
pub(crate) mod chrome;
pub mod input;
pub(crate) mod key_bar;
pub(crate) mod titles;
pub mod window;
