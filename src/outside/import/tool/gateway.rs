//! Recognises a *gateway*: a tool that passes its call on to another tool, the *action*.
//!
//! For example, `execute_action` with `{"action": "pay", "params": {"amount": 5}}` has the action `pay`.

use serde_json::{Map, Value};

use super::is_upper_case;
use crate::evidence::words;
use crate::import::access::Access;

/// A gateway's name ends with one of these verbs and any number of `GATEWAY_NOUNS`, as `execute_action` does.
const GATEWAY_VERBS: &str = "execute exec run call invoke use dispatch perform gateway";
const GATEWAY_NOUNS: &str = "action tool operation function method mcp api";

/// The tool that a gateway is asked to call. `None` if `tool` is not a gateway.
pub(super) fn gateway_action(tool: &str, input: &Map<String, Value>) -> Option<String> {
    let name = words::split(tool);
    // The verb is the last word that is not one of the nouns, such as `call` in `call_mcp_tool`.
    let verb_index = name.iter().rposition(|word| !words::list_contains(GATEWAY_NOUNS, word))?;
    // A name that itself says whether the tool reads or writes, such as `create_run`, is not a gateway's.
    if !words::list_contains(GATEWAY_VERBS, &name[verb_index]) || Access::of_name(tool).is_some() {
        return None;
    }

    let mut actions = input.iter().filter(|(field, _)| names_action(field)).filter_map(|(_, value)| value.as_str());
    let action = actions.next()?;
    // If two arguments could name the action, choosing the wrong one could make a write look like a read.
    if actions.next().is_some() {
        return None;
    }

    let is_identifier = action.chars().all(|letter| letter.is_alphanumeric() || "_-./:".contains(letter));
    // An HTTP method such as `POST` is judged with its URL instead.
    if is_identifier && !is_upper_case(action) { Some(action.to_owned()) } else { None }
}

/// Whether a gateway's argument is named like `action`, `name` or `tool_slug`.
fn names_action(field: &str) -> bool {
    match words::split(field).as_slice() {
        [word] => word == "name" || words::list_contains(GATEWAY_NOUNS, word),
        [noun, word] => words::list_contains(GATEWAY_NOUNS, noun) && words::list_contains("name slug id", word),
        _ => false,
    }
}
