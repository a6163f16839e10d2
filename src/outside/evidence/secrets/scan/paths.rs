//! Which segment of a URL's path is a secret?
//!
//! Anyone who has the link `/reset-password/TOKEN` can use it. A segment such as `reset-password` opens an *access
//! path*, in which each later segment that looks like a token is a secret.

use super::values::take_until;
use super::{TOKEN_BYTES_MIN, is_word_char};
use crate::evidence::secrets::shapes;
use crate::evidence::words;

/// The words of a path after which a token lets anyone in, as in `/reset-password/TOKEN`.
const ACCESS_WORDS: &str = "reset password invite invites invitation invitations magic verify confirm activate \
    unsubscribe token tokens key secret upload uploads resumable";

/// Whether the path segment before a slash announces a credential, as `invite` does in `/invite/TOKEN`.
pub(super) fn opens_access_path(before_slash: &str, after_slash: &str) -> bool {
    let word = before_slash.rsplit(|letter| !is_word_char(letter)).next().unwrap_or_default();
    is_slack_webhook(word, after_slash)
        || words::split(word).iter().any(|word| word.contains("hook") || words::list_contains(ACCESS_WORDS, word))
}

/// Without its host, Slack's webhook is known only by the ids of its team and its bot: `/services/T01/B02/TOKEN`.
fn is_slack_webhook(segment: &str, after_slash: &str) -> bool {
    // The ids have no lower-case letters, so `/B` must come before the first such letter.
    segment == "services" && after_slash.starts_with('T') && take_until(after_slash, char::is_lowercase).contains("/B")
}

/// Whether a part of a path looks like a token, and not like a route, a file or an object id.
pub(super) fn is_path_token(word: &str) -> bool {
    let word = word.trim_end_matches('.');
    word.len() >= TOKEN_BYTES_MIN
        && !shapes::is_made_of_words(word)
        && !shapes::is_object_id(word)
        && !shapes::is_file_name(word)
}

/// Telegram's URLs have the token in their path: `/bot123:TOKEN/sendMessage`.
pub(super) fn is_telegram_bot(word: &str) -> bool {
    word.strip_prefix("bot").is_some_and(|id| id.parse::<u64>().is_ok())
}
