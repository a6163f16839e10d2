//! Guesses from a name whether repeating a call can do harm.
//!
//! For example, `get_order` reads, and `order_pizza` creates something. [`Access::of_name`] is the entry point. The
//! other functions answer narrower questions about the names of tools, subcommands, functions and scripts.

mod phrase;
mod read_words;
mod request;

use self::phrase::{CHANGE_NOUNS_OR_VERBS, CHANGE_VERBS, CREATE_NOUNS_OR_VERBS, CREATE_VERBS};
use crate::evidence::words;

/// What a call does, from the most harmless to repeat to the least.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Access {
    Read,
    /// Repeating it has no further effect, as with `PUT` or writing a file.
    Idempotent,
    /// A repeat may have a second effect, as with `update_stock` or a `POST`.
    MayWrite,
    /// Each call makes something new.
    Create,
}

impl Access {
    /// Classifies a tool, RPC method or script by its name. `None` if the name does not say.
    pub(super) fn of_name(name: &str) -> Option<Self> {
        let name_words = words::split(name);
        let access_of_parts = name_words.split(|word| words::list_contains("or and then", word)).map(phrase::classify);

        // The most harmful part decides, so `get_or_create` creates. To count as a read, a name must consist entirely
        // of known reads, so `find_and_ban` is unknown.
        let most_harmful = access_of_parts.clone().flatten().max()?;
        if most_harmful == Self::Read && access_of_parts.clone().any(|access| access.is_none()) {
            return None;
        }
        Some(most_harmful)
    }

    /// False for a read, and for a name that does not say, such as `frobnicate`.
    pub(super) fn name_suggests_write(name: &str) -> bool {
        Self::of_name(name).is_some_and(Self::may_duplicate)
    }

    /// Whether repeating the call may have a second effect. False for an idempotent write.
    pub(super) const fn may_duplicate(self) -> bool {
        matches!(self, Self::MayWrite | Self::Create)
    }
}

/// The part of a tool's name after an MCP prefix such as `mcp__shop__`.
pub(super) fn base_name(tool: &str) -> &str {
    tool.rsplit("__").next().unwrap_or(tool)
}

/// What the names of one server's tools have in common: `mcp__shop` in `mcp__shop__pay`, or `browser` in
/// `browser_click`.
pub(super) fn server_name(tool: &str) -> &str {
    tool.rsplit_once("__").or_else(|| tool.split_once(['_', '-', '.'])).map_or(tool, |(server, _)| server)
}

fn is_in_any_list(lists: &[&str], word: &str) -> bool {
    lists.iter().any(|list| words::list_contains(list, word))
}

/// Classifies a word in the place of a verb, such as the subcommand `create` in `gh issue create`.
pub(super) fn of_verb(word: &str) -> Option<Access> {
    // `gcloud compute disks snapshot` creates a snapshot, so as subcommands, `compute` and `snapshot` are not reads.
    if read_words::can_be_read_verb(word) && !matches!(word, "compute" | "snapshot") {
        Some(Access::Read)
    } else if words::list_contains(CREATE_VERBS, word) {
        Some(Access::Create)
    } else {
        words::list_contains(CHANGE_VERBS, word).then_some(Access::MayWrite)
    }
}

/// [`Access::name_suggests_write`] for a tool's full name, whose MCP prefix is ignored.
pub(super) fn tool_name_writes(tool: &str) -> bool {
    Access::name_suggests_write(base_name(tool))
}

/// Whether a tool is named like `deployment_status`, whose result changes from call to call.
pub(super) fn reports_status(tool: &str) -> bool {
    let words = words::split(base_name(tool));
    words.last().is_some_and(|last| words::list_contains("status state progress", last)) && !starts_with_write(&words)
}

/// Whether a function's name says that it creates something at a service, as `create_issue` and `sendEmail` do.
/// `create_app` and `add_argument` do not count, because they only change the program's own memory.
pub(super) fn creates_remote_object(function: &str) -> bool {
    const OTHER_REMOTE_OBJECTS: &str = "message mail sms payment payout invoice ticket booking subscription";
    let words = words::split(function);
    let is_remote_object = |word: &String| {
        words::list_contains(CREATE_NOUNS_OR_VERBS, word) || words::list_contains(OTHER_REMOTE_OBJECTS, word)
    };
    let [verb, .., last] = words.as_slice() else { return false };
    words::list_contains("create send submit place post", verb) && is_remote_object(last)
}

/// Whether a name starts with a word that may write.
pub(super) fn starts_with_write(words: &[String]) -> bool {
    words.first().is_some_and(|first| {
        is_in_any_list(&[CREATE_VERBS, CREATE_NOUNS_OR_VERBS, CHANGE_VERBS, CHANGE_NOUNS_OR_VERBS], first)
    })
}

/// Classifies a script by its name, such as `send_invoices.py`. `None` unless the name suggests creating something.
pub(super) fn of_script(name: &str) -> Option<Access> {
    const EXTENSION_BYTES_MAX: usize = 4;
    let stem = match name.rsplit_once('.') {
        Some((stem, extension)) if extension.len() <= EXTENSION_BYTES_MAX => stem,
        _ => name,
    };
    let words = words::split(stem);

    let is_for_development =
        [words.first()?, words.last()?].iter().any(|word| words::list_contains("test tests spec dev build", word));
    // `make` does not count here, because a script such as `make_plots.py` only makes local files.
    let has_create_word =
        words.iter().any(|word| is_in_any_list(&[CREATE_VERBS, CREATE_NOUNS_OR_VERBS], word) && word != "make");
    if is_for_development || !has_create_word {
        return None;
    }
    // The whole name may still be a read, as `get_order.py` is.
    Access::of_name(stem).filter(|access| access.may_duplicate())
}

/// Whether a tool may undo an earlier call, so that repeating that call is a new task.
pub(super) fn may_undo(tool: &str) -> bool {
    words::list_contains_any("cancel delete remove void revoke undo refund rollback", &words::split(base_name(tool)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_reads_only_if_its_verb_does() {
        for (name, expected) in [
            ("get_order", Some(Access::Read)),
            ("slack_list_orders", Some(Access::Read)),
            ("get_merge_request", Some(Access::Read)),
            ("check_refund_status", Some(Access::Read)),
            // A word that can write, such as `deposit`, beside a word that can read.
            ("refund_balance", Some(Access::MayWrite)),
            ("deposit_check", Some(Access::MayWrite)),
            ("book_test_drive", Some(Access::MayWrite)),
            ("verify_transfer", Some(Access::MayWrite)),
            ("search_delete", Some(Access::MayWrite)),
            // The first word is not a known write, and the last word may be only a noun.
            ("withdraw_balance", None),
            ("cash_check", None),
            ("share_list", None),
            // Other combinations and positions of words.
            ("tasks_list", Some(Access::Read)),
            ("find_and_ban", None),
            ("refund_lookup", Some(Access::Read)),
            ("run_tests", Some(Access::Read)),
            ("update_status", Some(Access::MayWrite)),
            ("check_in_guest", Some(Access::MayWrite)),
            ("create_list", Some(Access::Create)),
            ("get_or_create_user", Some(Access::Create)),
            ("ship_parcel", Some(Access::Create)),
            ("issue_read", Some(Access::Read)),
            ("mailing_list_add", Some(Access::Create)),
            ("query_execute", Some(Access::MayWrite)),
            ("view_count_reset", Some(Access::MayWrite)),
            ("get_credit_score", Some(Access::Read)),
            ("launch_compute_instance", None),
            ("share_view_link", None),
            ("give_read_access", Some(Access::MayWrite)),
            ("snapshot_volume", None),
            ("ping_oncall", None),
            ("run_speed_test", Some(Access::Read)),
            ("ping", Some(Access::Read)),
            ("test_connection", Some(Access::Read)),
            ("view_order", Some(Access::Read)),
            ("execute_command", None),
            ("frobnicate", None),
        ] {
            assert_eq!(Access::of_name(name), expected, "{name}");
        }
    }
}
