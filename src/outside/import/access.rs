//! Guesses from a name whether repeating a call can do harm.
//!
//! A name is split into words, which are looked up in the lists below. Many words are both verbs and nouns, so their
//! position matters: `order_pizza` creates something, but in `get_order` the order is only the object of a read.
//!
//! Each list is a string of words with spaces between them. A word in a `*_NOUNS` list may be such an object.

mod request;

use crate::evidence::words;

/// What a call does, from the most harmless to repeat to the least.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Access {
    Read,
    /// Repeating it has no further effect, as with `PUT` or writing a file.
    Idempotent,
    MayWrite,
    /// Each call makes something new.
    Create,
}

/// Verbs that read wherever they stand. A noun after one is its object, as in `get_order`.
const READ_VERBS: &str = "get list read search find fetch query grep glob ls cat lookup look describe retrieve inspect \
    browse think calculate tests lint sleep screenshot navigate summarize analyze pytest compile explore locate";
/// Verbs that read at either end of a name. Between other words they are nouns, as in `share_view_link`.
const OUTER_READ_VERBS: &str = "view show count compute translate download";
/// Read verbs that are never the object of a write, so that `refund_lookup` reads.
const TRAILING_READ_VERBS: &str = "get read search fetch lookup describe retrieve";
/// Words that read only at the start of a name: `check_stock` does, but `cash_check` does not.
const LEADING_READ_VERBS: &str = "check validate preview wait poll watch diff stat health head estimate";
/// Verbs that read only alone or with one of the `READ_NOUNS`: `test_connection` reads, but `ping_oncall` may not.
const WEAK_READ_VERBS: &str = "verify test ping snapshot ask scan";
/// Nouns that read only on their own or after a read verb: `withdraw_balance` writes.
const READ_NOUNS: &str = "status details info history weather balance calculator diagnostics build connection";
const CREATE_VERBS: &str = "create add insert append send submit subscribe make publish enqueue pay buy reserve notify \
    register provision";
/// Words like `CREATE_VERBS` that are also nouns.
const CREATE_NOUNS: &str = "book charge order post refund transfer ship purchase email schedule comment reply deposit \
    place issue invite";
const WRITE_VERBS: &str = "delete remove cancel modify write put apply upsert save";
/// Words like `WRITE_VERBS` that are also nouns.
const WRITE_NOUNS: &str = "update set edit patch upload deploy merge exchange return";
/// Verbs that keep a name from being a read. On their own they say too little: `execute_command` may be a shell.
const CHANGE_VERBS: &str = "execute exec replace increment incr decrement decr bump increase decrease rename overwrite \
    rewrite purge destroy erase truncate prune clear mutate toggle enable disable assign unassign approve reject revoke \
    undo restart rebuild reindex renew redeem consume withdraw acknowledge ack dequeue pop invoke rotate unsubscribe \
    give forward boost launch generate activate deactivate mint settle";
/// Words like `CHANGE_VERBS` that are also nouns, as `credit` is in `get_credit_score`.
const CHANGE_NOUNS: &str = "reset sync import move copy archive lock claim mark credit debit grant push drop close fix \
    trigger rollback void share sign vote";
/// Read verbs that do not start a compound noun. `view` is not among them, because `view_count_reset` resets a count.
const UNAMBIGUOUS_READ_VERBS: &str = "get list read describe show retrieve fetch lookup check";
const UNDO_VERBS: &str = "cancel delete remove void revoke undo refund rollback";

/// The part of a tool's name after an MCP prefix such as `mcp__shop__`.
pub(super) fn base_name(tool: &str) -> &str {
    tool.rsplit("__").next().unwrap_or(tool)
}

/// What the names of one server's tools have in common: `mcp__shop` in `mcp__shop__pay`, or `browser` in
/// `browser_click`.
pub(super) fn server_name(tool: &str) -> &str {
    tool.rsplit_once("__").or_else(|| tool.split_once(['_', '-', '.'])).map_or(tool, |(server, _)| server)
}

impl Access {
    /// Classifies a tool, RPC method or script by its name. `None` if the name does not say.
    ///
    /// A name with both a read word and a write word may write, unless the write word is the object of a read verb.
    pub(super) fn of_name(name: &str) -> Option<Self> {
        let words = words::split(name);
        let parts = words.split(|word| words::list_contains("or and then", word)).map(Self::of_words);

        // The most harmful part decides, so `get_or_create` creates. A name reads only if all its parts are known to
        // read, so `find_and_ban` is unknown.
        let most_harmful = parts.clone().flatten().max()?;
        if most_harmful == Self::Read && parts.clone().any(|part| part.is_none()) {
            return None;
        }
        Some(most_harmful)
    }

    /// Whether a name says that its call writes, rather than reading or leaving that open.
    pub(super) fn name_writes(name: &str) -> bool {
        matches!(Self::of_name(name), Some(Self::MayWrite | Self::Create))
    }

    /// Classifies the words of one action, such as `get_order`. The first rule that applies decides.
    fn of_words(words: &[String]) -> Option<Self> {
        let last = words.last()?;
        // `check` usually reads, but `check_in_guest` does not.
        if words.windows(2).any(|pair| pair == ["check", "in"] || pair == ["check", "out"]) {
            return Some(Self::MayWrite);
        }
        let read_verb_index = read_verb_position(words);

        // A verb that writes decides, wherever it is.
        if words::list_contains_any(CREATE_VERBS, words) {
            // `list_add` creates, but `get_send_quota` may only read.
            let may_only_read = read_verb_index == Some(0) && !words::list_contains(CREATE_VERBS, last);
            return Some(if may_only_read { Self::MayWrite } else { Self::Create });
        }
        if words::list_contains_any(WRITE_VERBS, words) {
            return Some(Self::MayWrite);
        }

        // A word such as `refund` or `update` writes too, unless it is the object of a read.
        let noun_index = words.iter().position(|word| is_in_any_list(&[CREATE_NOUNS, WRITE_NOUNS], word));
        if let Some(noun_index) = noun_index
            && !is_object_of_read(words, noun_index, read_verb_index)
        {
            // `ship_parcel` creates. That is less certain for `refund_balance`, and for `order_update`.
            let has_read_word = read_verb_index.is_some()
                || words.iter().any(|word| is_in_any_list(&[LEADING_READ_VERBS, WEAK_READ_VERBS, READ_NOUNS], word));
            let only_creates = !has_read_word && !words::list_contains_any(WRITE_NOUNS, words);
            return Some(if only_creates { Self::Create } else { Self::MayWrite });
        }

        let has_only_read_nouns = words.iter().all(|word| words::list_contains(READ_NOUNS, word));
        let looks_like_read = read_verb_index.is_some() || leads_with_read(words) || has_only_read_nouns;
        if !looks_like_read {
            return None;
        }
        Some(if also_changes_something(words) { Self::MayWrite } else { Self::Read })
    }
}

fn is_in_any_list(lists: &[&str], word: &str) -> bool {
    lists.iter().any(|list| words::list_contains(list, word))
}

/// Whether the word at `noun_index`, such as `refund`, names the thing that is read, and not an action.
fn is_object_of_read(words: &[String], noun_index: usize, read_verb_index: Option<usize>) -> bool {
    let Some(last) = words.last() else { return false };
    // As in `get_refund`.
    if read_verb_index.is_some_and(|verb_index| verb_index < noun_index) {
        return true;
    }
    // As in `check_refund_status`.
    if leads_with_read(words) && words::list_contains(READ_NOUNS, last) {
        return true;
    }
    // As in `refund_lookup`, but not in `update_search`.
    words::list_contains(TRAILING_READ_VERBS, last) && !words::list_contains_any(WRITE_NOUNS, words)
}

/// The index of the first word that acts as a read verb, such as 1 for `slack_list_orders`.
fn read_verb_position(words: &[String]) -> Option<usize> {
    let last = words.len().checked_sub(1)?;
    let verb = words.iter().enumerate().position(|(index, word)| {
        let is_outer = index == 0 || index == last;
        words::list_contains(READ_VERBS, word) || (is_outer && words::list_contains(OUTER_READ_VERBS, word))
    })?;

    // A final `list` is a verb only after a plural: `tasks_list` lists tasks, but `share_list` shares a list.
    let ends_with_object =
        matches!(words, [.., before, noun] if words::list_contains("list view count", noun) && !before.ends_with('s'));
    if verb == last && ends_with_object { None } else { Some(verb) }
}

/// Whether a name reads only because of how it starts, as `check_stock`, `test_connection` and `run_speed_test` do.
fn leads_with_read(words: &[String]) -> bool {
    let (Some(first), Some(last)) = (words.first(), words.last()) else { return false };
    let is_weak_read =
        words::list_contains(WEAK_READ_VERBS, first) && (words.len() == 1 || words::list_contains(READ_NOUNS, last));
    let runs_test = first == "run" && last == "test";
    is_weak_read || runs_test || words::list_contains(LEADING_READ_VERBS, first)
}

/// Whether a name that looks like a read also changes something. `view_count_reset` does, and `get_credit_score` does
/// not.
fn also_changes_something(words: &[String]) -> bool {
    if words::list_contains_any(CHANGE_VERBS, words) {
        return true;
    }
    let Some(noun) = words::first_listed(CHANGE_NOUNS, words) else { return false };
    let follows_read_verb = words::list_contains_any(UNAMBIGUOUS_READ_VERBS, &words[..noun]);
    !follows_read_verb
}

/// Classifies a word in the place of a verb, such as the subcommand `create` in `gh issue create`.
pub(super) fn of_verb(word: &str) -> Option<Access> {
    let is_read_verb = is_in_any_list(&[READ_VERBS, OUTER_READ_VERBS, LEADING_READ_VERBS, WEAK_READ_VERBS], word);
    // Two of those verbs do not read as subcommands: `gcloud compute disks snapshot` creates a snapshot.
    if is_read_verb && !matches!(word, "compute" | "snapshot") {
        Some(Access::Read)
    } else if words::list_contains(CREATE_VERBS, word) {
        Some(Access::Create)
    } else {
        words::list_contains(WRITE_VERBS, word).then_some(Access::MayWrite)
    }
}

/// Whether a tool's name says that it writes, rather than leaving that open.
pub(super) fn is_named_write(tool: &str) -> bool {
    Access::name_writes(base_name(tool))
}

/// Whether a tool is named like `deployment_status`, whose result changes from call to call.
pub(super) fn reports_status(tool: &str) -> bool {
    let words = words::split(base_name(tool));
    words.last().is_some_and(|last| words::list_contains("status state progress", last)) && !starts_with_write(&words)
}

/// Whether a function's name says that it creates something at a service, as `create_issue` and `sendEmail` do.
/// `create_app` and `add_argument` do not count, because they only change the program's own memory.
pub(super) fn creates_remote_object(function: &str) -> bool {
    const RECORDS: &str = "message mail sms payment payout invoice ticket booking subscription";
    let words = words::split(function);
    let is_remote_object =
        |word: &String| words::list_contains(CREATE_NOUNS, word) || words::list_contains(RECORDS, word);
    let [verb, .., last] = words.as_slice() else { return false };
    words::list_contains("create send submit place post", verb) && is_remote_object(last)
}

/// Whether a name starts with a word that may write.
pub(super) fn starts_with_write(words: &[String]) -> bool {
    words.first().is_some_and(|first| is_in_any_list(&[CREATE_VERBS, CREATE_NOUNS, WRITE_VERBS, WRITE_NOUNS], first))
}

/// Classifies a script or a project's task. `None` unless it is named like one that creates something.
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
    let creates = words.iter().any(|word| is_in_any_list(&[CREATE_VERBS, CREATE_NOUNS], word) && word != "make");
    if is_for_development || !creates {
        return None;
    }
    Access::of_name(stem).filter(|access| matches!(access, Access::MayWrite | Access::Create))
}

/// Whether a tool may undo an earlier call, so that repeating that call is a new task.
pub(super) fn undoes(tool: &str) -> bool {
    words::split(base_name(tool)).iter().any(|word| words::list_contains(UNDO_VERBS, word))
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
            ("refund_balance", Some(Access::MayWrite)),
            ("deposit_check", Some(Access::MayWrite)),
            ("book_test_drive", Some(Access::MayWrite)),
            ("verify_transfer", Some(Access::MayWrite)),
            ("search_delete", Some(Access::MayWrite)),
            ("withdraw_balance", None),
            ("cash_check", None),
            ("share_list", None),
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
