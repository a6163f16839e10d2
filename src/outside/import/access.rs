//! Guesses from a name whether repeating a call can do harm.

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

const READ_VERBS: &str = "get list read search find fetch query grep glob ls cat view lookup look check describe show \
    retrieve count inspect browse think calculate compute validate verify preview test tests lint wait sleep poll ping \
    watch screenshot snapshot navigate summarize translate analyze ask diff stat health head pytest compile download scan \
    explore locate estimate";
/// Words that make a name a read if nothing else in it is a verb, as in `order_status`.
const READ_NOUNS: &str = "status details info history weather balance calculator diagnostics build";
const CREATE_VERBS: &str = "create add insert append send submit subscribe make publish enqueue pay buy reserve notify \
    register provision";
/// Verbs that also count at the end of a name, as in `mailing_list_add`.
const TRAILING_VERBS: &str = "create add insert append send submit subscribe";
/// Verbs that are also nouns. They count only if the name has no other verb.
const CREATE_NOUNS: &str = "book charge order post refund transfer ship purchase email schedule comment reply deposit \
    place issue invite";
const WRITE_VERBS: &str = "update set delete remove cancel modify edit write put patch apply upsert save upload \
    deploy merge exchange return";
const UNDO_VERBS: &str = "cancel delete remove void revoke undo refund rollback";

/// The part of a tool's name after an MCP prefix such as `mcp__shop__`.
pub(super) fn base_name(tool: &str) -> &str {
    tool.rsplit("__").next().unwrap_or(tool)
}

impl Access {
    /// Classifies a tool, RPC method or script by the first verb in its name. `None` if it has none.
    pub(super) fn of_name(name: &str) -> Option<Self> {
        let words = words::split(name);
        // In `get_or_create` and `search_and_book`, the most harmful part counts.
        words.split(|word| word == "or" || word == "and").filter_map(Self::of_words).max()
    }

    fn of_words(words: &[String]) -> Option<Self> {
        let verbs = [(READ_VERBS, Self::Read), (CREATE_VERBS, Self::Create), (WRITE_VERBS, Self::MayWrite)];
        let verb = |word: &String| verbs.iter().find(|(list, _)| words::lists(list, word)).map(|(_, access)| *access);
        let has_any = |list| words.iter().any(|word| words::lists(list, word));
        if words.windows(2).any(|pair| pair[0] == "check" && (pair[1] == "in" || pair[1] == "out")) {
            return Some(Self::MayWrite);
        }
        let is_test = words.first().is_some_and(|first| first == "test");
        if !is_test && words.last().is_some_and(|last| words::lists(TRAILING_VERBS, last)) {
            return Some(Self::Create);
        }
        let by_noun =
            || if has_any(READ_NOUNS) { Some(Self::Read) } else { has_any(CREATE_NOUNS).then_some(Self::Create) };
        words.iter().find_map(verb).or_else(by_noun)
    }

    pub(super) fn of_method(method: &str) -> Self {
        match method.to_ascii_uppercase().as_str() {
            "GET" | "HEAD" | "OPTIONS" | "TRACE" | "CONNECT" | "QUERY" => Self::Read,
            "PUT" | "DELETE" => Self::Idempotent,
            _ => Self::MayWrite,
        }
    }

    /// Classifies an HTTP request. Searches and telemetry use `POST` too.
    pub(super) fn of_request(method: &str, path: &str) -> Self {
        const READ_ENDPOINTS: &str = "search msearch query lookup list get find count validate verify preview";
        let access = Self::of_method(method);
        let last_segment = path.trim_end_matches('/').rsplit(['/', ':', '.']).next().unwrap_or_default();
        let is_telemetry = ["/v1/traces", "/v1/metrics", "/v1/logs"].contains(&path);
        let is_read = || {
            words::split(last_segment).first().is_some_and(|verb| words::lists(READ_ENDPOINTS, verb))
                && Self::of_name(last_segment) <= Some(Self::Read)
        };
        if access == Self::MayWrite && (is_telemetry || is_read()) { Self::Read } else { access }
    }

    /// Classifies a GraphQL or JSON-RPC payload. `None` if it is neither.
    pub(super) fn of_payload(payload: &Value) -> Option<Self> {
        if let Some(query) = payload["query"].as_str().filter(|query| query.contains('{')) {
            return Some(if query.contains("mutation") { Self::MayWrite } else { Self::Read });
        }
        payload.get("jsonrpc")?;
        let name = payload["params"]["name"].as_str().or(payload["method"].as_str())?;
        Self::of_name(name)
    }
}

/// Whether a tool may undo an earlier call, so that repeating that call is a new task.
pub(super) fn undoes(tool: &str) -> bool {
    words::split(base_name(tool)).iter().any(|word| words::lists(UNDO_VERBS, word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_verb_in_a_name_decides() {
        for (name, expected) in [
            ("get_order", Some(Access::Read)),
            ("orderStatus", Some(Access::Read)),
            ("refund_lookup", Some(Access::Read)),
            ("run_tests", Some(Access::Read)),
            ("update_status", Some(Access::MayWrite)),
            ("check_in_guest", Some(Access::MayWrite)),
            ("create_list", Some(Access::Create)),
            ("get_or_create_user", Some(Access::Create)),
            ("ship_parcel", Some(Access::Create)),
            ("issue_read", Some(Access::Read)),
            ("mailing_list_add", Some(Access::Create)),
            ("frobnicate", None),
        ] {
            assert_eq!(Access::of_name(name), expected, "{name}");
        }
    }
}
