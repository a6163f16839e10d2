//! Remembers when a room last started afresh, so that no restart brings an earlier group's quiz back.
//!
//! A workshop without a first quiz compares its second with a recent `quiz-before*.json`. Say that a rehearsal saves
//! that file at 8:00, and the host starts afresh at 9:00. The *cutoff* is then 9:00, and no room uses a file that was
//! saved until then. The end of a workshop moves the cutoff too. All ports and lessons share it, because the host may
//! restart with other options.
//!
//! The cutoff is the modification time of a file, so it comes from the same clock as the times of the quiz files.

use std::io;
use std::path::PathBuf;
use std::time::SystemTime;

use super::file::{modified_at, state_folder, touch};

/// Whether a file that was saved at this time belongs to an earlier group.
pub(crate) fn is_before_cutoff(saved_at: SystemTime) -> bool {
    let cutoff = path().ok().and_then(|path| modified_at(&path));
    cutoff.is_some_and(|cutoff| saved_at <= cutoff)
}

pub(super) fn move_cutoff_to_now() -> io::Result<()> {
    touch(&path()?)
}

fn path() -> io::Result<PathBuf> {
    Ok(state_folder()?.join("fresh-start"))
}
