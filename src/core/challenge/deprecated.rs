//! Former names of public items.

#[deprecated(note = "use `Grade`")]
pub type Judged = super::Grade;
