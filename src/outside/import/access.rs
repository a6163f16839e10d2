//! Guesses from a name whether repeating a call can do harm.
//!
//! A name is split into words, which are looked up in the lists below. Many words are both verbs and nouns, so their
//! position matters: `order_pizza` creates something, but in `get_order` the order is only the object of a read.

use serde_json::Value;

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
/// Verbs that may act on their object, as in `ping_oncall`, unless that is a read noun.
const WEAK_READ_VERBS: &str = "verify test ping snapshot ask scan";
/// Nouns that read only on their own or after a read verb: `withdraw_balance` writes.
const READ_NOUNS: &str = "status details info history weather balance calculator diagnostics build connection";
const CREATE_VERBS: &str = "create add insert append send submit subscribe make publish enqueue pay buy reserve notify \
    register provision";
/// Verbs that are also nouns.
const CREATE_NOUNS: &str = "book charge order post refund transfer ship purchase email schedule comment reply deposit \
    place issue invite";
const WRITE_VERBS: &str = "delete remove cancel modify write put apply upsert save";
const WRITE_NOUNS: &str = "update set edit patch upload deploy merge exchange return";
/// Verbs that keep a name from being a read. On their own they say too little: `execute_command` may be a shell.
const CHANGE_VERBS: &str = "execute exec replace increment incr decrement decr bump increase decrease rename overwrite \
    rewrite purge destroy erase truncate prune clear mutate toggle enable disable assign unassign approve reject revoke \
    undo restart rebuild reindex renew redeem consume withdraw acknowledge ack dequeue pop invoke rotate unsubscribe \
    give forward boost launch generate activate deactivate mint settle";
/// Words like `CHANGE_VERBS` that are also nouns, as `credit` is in `get_credit_score`.
const CHANGE_NOUNS: &str = "reset sync import move copy archive lock claim mark credit debit grant push drop close fix \
    trigger rollback void share sign vote";
/// Read verbs that are not the start of a compound noun, as `view` is in `view_count_reset`.
const PLAIN_READ_VERBS: &str = "get list read describe show retrieve fetch lookup check";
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
        let parts = words.split(|word| words::lists("or and then", word)).map(Self::of_words);

        // In `get_or_create` the most harmful part counts, and in `find_and_ban` the unknown one.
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

    fn of_words(words: &[String]) -> Option<Self> {
        let last = words.last()?;
        if words.windows(2).any(|pair| pair[0] == "check" && (pair[1] == "in" || pair[1] == "out")) {
            return Some(Self::MayWrite);
        }
        let read_verb = read_verb_position(words);

        // A verb that writes decides, wherever it is.
        if words::lists_any(CREATE_VERBS, words) {
            let may_only_read = read_verb == Some(0) && !words::lists(CREATE_VERBS, last);
            return Some(if may_only_read { Self::MayWrite } else { Self::Create });
        }
        if words::lists_any(WRITE_VERBS, words) {
            return Some(Self::MayWrite);
        }

        // A word such as `refund` writes too, unless it is the object of a read: `get_refund`, `check_refund_status` or
        // `refund_lookup`.
        let leads_with_read = leads_with_read(words);
        if let Some(noun) =
            words.iter().position(|word| words::lists(CREATE_NOUNS, word) || words::lists(WRITE_NOUNS, word))
        {
            let has_write_noun = words::lists_any(WRITE_NOUNS, words);
            let is_object = read_verb.is_some_and(|verb| verb < noun)
                || (leads_with_read && words::lists(READ_NOUNS, last))
                || (words::lists(TRAILING_READ_VERBS, last) && !has_write_noun);
            if !is_object {
                let has_read_word = read_verb.is_some()
                    || [LEADING_READ_VERBS, WEAK_READ_VERBS, READ_NOUNS]
                        .iter()
                        .any(|list| words::lists_any(list, words));
                return Some(if has_read_word || has_write_noun { Self::MayWrite } else { Self::Create });
            }
        }

        let has_only_read_nouns = words.iter().all(|word| words::lists(READ_NOUNS, word));
        let looks_like_read = read_verb.is_some() || leads_with_read || has_only_read_nouns;
        if !looks_like_read {
            return None;
        }
        Some(if names_change(words) { Self::MayWrite } else { Self::Read })
    }

    pub(super) fn of_method(method: &str) -> Self {
        match method.to_ascii_uppercase().as_str() {
            "GET" | "HEAD" | "OPTIONS" | "TRACE" | "CONNECT" | "QUERY" => Self::Read,
            "PUT" | "DELETE" => Self::Idempotent,
            _ => Self::MayWrite,
        }
    }

    /// Classifies an HTTP request. Searches, logins and telemetry use `POST` too.
    pub(super) fn of_request(method: &str, path: &str) -> Self {
        const READ_ENDPOINTS: &str = "search msearch query lookup list get find count validate preview";
        let access = Self::of_method(method);
        if access != Self::MayWrite {
            return access;
        }
        let is_telemetry = ["/v1/traces", "/v1/metrics", "/v1/logs"].contains(&path);
        if is_telemetry {
            return Self::Read;
        }

        let last_segment = path.trim_end_matches('/').rsplit(['/', ':', '.']).next().unwrap_or_default();
        let words = words::split(last_segment);
        let is_read =
            words.first().is_some_and(|verb| words::lists(READ_ENDPOINTS, verb)) && !Self::name_writes(last_segment);
        let is_login = (words == ["token"] && path.contains("auth"))
            || words.last().is_some_and(|last| words::lists("login signin logout", last))
            || words == ["sign", "in"];
        if is_read || is_login { Self::Read } else { Self::MayWrite }
    }

    /// Classifies a GraphQL or JSON-RPC payload. `None` if it is neither.
    pub(super) fn of_payload(payload: &Value) -> Option<Self> {
        if let Some(query) = payload["query"].as_str().filter(|query| query.contains('{')) {
            let mut names = query.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
            let is_query = ["{", "query", "fragment", "#"].iter().any(|start| query.trim_start().starts_with(start));
            return Some(if is_query && !names.any(|name| name == "mutation") { Self::Read } else { Self::MayWrite });
        }
        payload.get("jsonrpc")?;
        let name = payload["params"]["name"].as_str().or(payload["method"].as_str())?;
        Self::of_name(name)
    }
}

/// The index of the first word that reads in its position.
fn read_verb_position(words: &[String]) -> Option<usize> {
    let last = words.len().checked_sub(1)?;
    let verb = words.iter().enumerate().position(|(index, word)| {
        let is_outer = index == 0 || index == last;
        words::lists(READ_VERBS, word) || (is_outer && words::lists(OUTER_READ_VERBS, word))
    })?;

    // `tasks_list` reads, but in `share_list` the list is the object.
    let ends_with_object =
        matches!(words, [.., before, noun] if words::lists("list view count", noun) && !before.ends_with('s'));
    if verb == last && ends_with_object { None } else { Some(verb) }
}

/// Whether a name reads only because of how it starts, as `check_stock`, `test_connection` and `run_speed_test` do.
fn leads_with_read(words: &[String]) -> bool {
    let (Some(first), Some(last)) = (words.first(), words.last()) else { return false };
    let is_weak_read = words::lists(WEAK_READ_VERBS, first) && (words.len() == 1 || words::lists(READ_NOUNS, last));
    let runs_test = first == "run" && last == "test";
    is_weak_read || runs_test || words::lists(LEADING_READ_VERBS, first)
}

/// Whether a name that looks like a read also changes something. `view_count_reset` does, and `get_credit_score` does
/// not.
fn names_change(words: &[String]) -> bool {
    if words::lists_any(CHANGE_VERBS, words) {
        return true;
    }
    let Some(noun) = words::first_listed(CHANGE_NOUNS, words) else { return false };
    let is_object_of_read = words::lists_any(PLAIN_READ_VERBS, &words[..noun]);
    !is_object_of_read
}

/// Classifies a word that is certainly the verb, as in a subcommand.
pub(super) fn of_verb(word: &str) -> Option<Access> {
    // These are not always the verb: `gcloud compute`, `disks snapshot`.
    let is_read =
        [READ_VERBS, OUTER_READ_VERBS, LEADING_READ_VERBS, WEAK_READ_VERBS].iter().any(|list| words::lists(list, word));
    if is_read && !words::lists("compute snapshot", word) {
        Some(Access::Read)
    } else if words::lists(CREATE_VERBS, word) {
        Some(Access::Create)
    } else {
        words::lists(WRITE_VERBS, word).then_some(Access::MayWrite)
    }
}

/// Whether a tool's name says that it writes, rather than leaving that open.
pub(super) fn is_named_write(tool: &str) -> bool {
    Access::name_writes(base_name(tool))
}

/// Whether a tool is named like `deployment_status`, whose result changes from call to call.
pub(super) fn reports_status(tool: &str) -> bool {
    let words = words::split(base_name(tool));
    words.last().is_some_and(|last| words::lists("status state progress", last)) && !starts_with_write(&words)
}

/// Whether a function is named like `create_issue` or `sendEmail`. `create_app` and `add_argument` stay in their
/// process.
pub(super) fn creates_record(function: &str) -> bool {
    const RECORDS: &str = "message mail sms payment payout invoice ticket booking subscription";
    let words = words::split(function);
    let is_record = |word: &String| words::lists(CREATE_NOUNS, word) || words::lists(RECORDS, word);
    matches!(words.as_slice(), [verb, .., last] if words::lists("create send submit place post", verb) && is_record(last))
}

/// Whether a name starts with a word that may write.
pub(super) fn starts_with_write(words: &[String]) -> bool {
    let lists = [CREATE_VERBS, CREATE_NOUNS, WRITE_VERBS, WRITE_NOUNS];
    words.first().is_some_and(|first| lists.iter().any(|list| words::lists(list, first)))
}

/// Classifies a script or a project's task. `None` unless it is named like one that creates something.
pub(super) fn of_script(name: &str) -> Option<Access> {
    let stem = name.rsplit_once('.').filter(|(_, extension)| extension.len() <= 4).map_or(name, |(stem, _)| stem);
    let words = words::split(stem);
    let is_test = [words.first()?, words.last()?].iter().any(|word| words::lists("test tests spec dev build", word));
    // A script such as `make_plots.py` makes local files.
    let is_creation = |word: &String| words::lists(CREATE_VERBS, word) || words::lists(CREATE_NOUNS, word);
    let creates = words.iter().any(|word| is_creation(word) && word != "make");
    if is_test || !creates {
        return None;
    }
    Access::of_name(stem).filter(|access| *access >= Access::MayWrite)
}

/// Whether a tool may undo an earlier call, so that repeating that call is a new task.
pub(super) fn undoes(tool: &str) -> bool {
    words::split(base_name(tool)).iter().any(|word| words::lists(UNDO_VERBS, word))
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
