//! The parts of the built-in challenges that the screen and the command line share.

pub use crate::challenge::built_in::{HEADINGS, is_fix_without_keys, offers_rewording, reworded, rewording, untested};
