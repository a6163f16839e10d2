//! Items that retryscope's own tests use. They are not part of the API, and can change in any release.

pub use crate::room::handout::offer_lesson;
pub use crate::room::quiz::number_questions;
pub use crate::room::seats::SeatRoom;
pub use crate::room::workshop::open_workshop;
