//! Guesses from a name in a shell command or in source code whether the command writes.
//!
//! For example, the subcommand in `gh issue create`, the script `send_invoices.py` and the function `sendEmail` all
//! create something.

use super::phrase::{CHANGE_VERBS, CREATE_NOUNS_OR_VERBS, CREATE_VERBS};
use super::{Access, read_words};
use crate::evidence::words;

/// Classifies a word in the place of a verb, such as the subcommand `create` in `gh issue create`.
pub(in crate::import) fn of_verb(word: &str) -> Option<Access> {
    // `gcloud compute disks snapshot` creates a snapshot, so as subcommands, `compute` and `snapshot` are not reads.
    if read_words::can_be_read_verb(word) && !matches!(word, "compute" | "snapshot") {
        Some(Access::Read)
    } else if words::list_contains(CREATE_VERBS, word) {
        Some(Access::Create)
    } else {
        words::list_contains(CHANGE_VERBS, word).then_some(Access::MayWrite)
    }
}

/// Classifies a script by its name, such as `send_invoices.py`. `None` unless the name suggests creating something.
pub(in crate::import) fn of_script(name: &str) -> Option<Access> {
    const EXTENSION_BYTES_MAX: usize = 4;
    let stem = match name.rsplit_once('.') {
        Some((stem, extension)) if extension.len() <= EXTENSION_BYTES_MAX => stem,
        _ => name,
    };
    let words = words::split(stem);

    let is_for_development =
        [words.first()?, words.last()?].iter().any(|word| words::list_contains("test tests spec dev build", word));
    // `make` does not count here, because a script such as `make_plots.py` only makes local files.
    let has_create_word = words
        .iter()
        .filter(|word| *word != "make")
        .any(|word| words::list_contains(CREATE_VERBS, word) || words::list_contains(CREATE_NOUNS_OR_VERBS, word));
    if is_for_development || !has_create_word {
        return None;
    }
    // The whole name may still be a read, as `get_order.py` is.
    Access::of_name(stem).filter(|access| access.may_duplicate())
}

/// Whether a function's name says that it creates something at a service, as `create_issue` and `sendEmail` do.
/// `create_app` and `add_argument` do not count, because they only change the program's own memory.
pub(in crate::import) fn creates_remote_object(function: &str) -> bool {
    const OTHER_REMOTE_OBJECTS: &str = "message mail sms payment payout invoice ticket booking subscription";
    let words = words::split(function);
    let [verb, .., object] = words.as_slice() else { return false };
    if !words::list_contains("create send submit place post", verb) {
        return false;
    }
    // As nouns, words such as `order` and `refund` name objects at a service.
    words::list_contains(CREATE_NOUNS_OR_VERBS, object) || words::list_contains(OTHER_REMOTE_OBJECTS, object)
}
