//! Former names of public items.

#[deprecated(note = "use `Grade`")]
pub use super::judge::Grade as Judged;
