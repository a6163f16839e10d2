//! The frame around every screen, such as its title bar and key bar, and the data that every view is given.

pub(crate) mod annotations;
pub(crate) mod chrome;
pub(crate) mod input;
pub(crate) mod key_bar;
pub(crate) mod titles;
pub(crate) mod window;
