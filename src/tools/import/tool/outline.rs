//! Separates what a write sends from the way in which it is sent, so that a retry by another way can be noticed.
//!
//! | Call | Tool | [Payload](crate::evidence::values) |
//! |---|---|---|
//! | `create_order {"item": "tea"}` | `create_order` | `tea` |
//! | `http_request {"method": "POST", "url": "/orders", "body": "item=tea"}` | `http_request` | `tea` |
//! | `curl -H 'X-Debug: 1' -d item=tea shop.test/orders` | `curl POST` | `tea` |
//! | `ssh db1 gh issue create --title Crash` | `gh issue create` | `Crash` |
//! | `chat send --host eu1 --to ann` | `chat send` | `ann` |

use serde_json::{Map, Value};

use super::hosts::without_hosts;
use super::key::remove_field;
use super::{BODY_FIELDS, first_text};
use crate::evidence::route_objects::{RouteObjects, path_and_query};
use crate::evidence::values::PayloadValues;
use crate::evidence::{Fingerprint, payload, spelling};
use crate::import::options::TrackedOptions;
use crate::import::shell::{self, CommandWrite};
use crate::import::tool_kind::ToolKind;
use crate::import::unmatched::OptionValue;

/// The arguments in which a general HTTP tool takes its route.
const ROUTE_FIELDS: [&str; 3] = ["url", "path", "endpoint"];

#[derive(Debug, PartialEq, Eq)]
pub(in crate::import) struct WriteOutline {
    /// The tool, or a command's program and subcommand.
    pub tool: Fingerprint,
    pub values: PayloadValues,
    /// The path and query of the URL. It is the same for all writes without one.
    pub path: Fingerprint,
    pub objects: RouteObjects,
    /// The address of a command's request, if the line spells out that and its body.
    literal_address: Option<Box<LiteralAddress>>,
    /// The value of `--task-field`, which may also be an option or a header of a command.
    pub task_field: Option<Fingerprint>,
}

#[derive(Debug, PartialEq, Eq)]
struct LiteralAddress {
    host_and_path: Fingerprint,
    /// The parts with a digit. Another request may have such an id in its body.
    ids: PayloadValues,
}

impl LiteralAddress {
    fn of(url: &str) -> Self {
        let address = url.split('?').next().and_then(|it| it.rsplit("://").next()).unwrap_or_default();
        let ids = path_and_query(url).split(['/', '?', '&', '=']).filter(|part| part.contains(char::is_numeric));
        Self {
            host_and_path: Fingerprint::of(address.trim_end_matches('/').to_lowercase()),
            ids: PayloadValues::of(&ids.collect()),
        }
    }
}

impl WriteOutline {
    pub(super) fn of_tool(name: &str, kind: ToolKind, input: &Map<String, Value>, options: &TrackedOptions) -> Self {
        let body = BODY_FIELDS.iter().find_map(|name| input.get(*name));
        let is_request = kind == ToolKind::Http || (input.contains_key("url") && body.is_some());
        let mut fields = input.clone();
        if let Some(name) = options.key_field_name() {
            remove_field(&mut fields, name);
        }
        if is_request {
            parse_bodies(&mut fields);
        }

        let mut payload = Value::Object(fields);
        let task_field = task_field(&payload, options);
        let mut route = "";
        if is_request && let Value::Object(fields) = &mut payload {
            route = first_text(input, &ROUTE_FIELDS).unwrap_or_default();
            fields.retain(|name, _| name != "method" && !ROUTE_FIELDS.contains(&name.as_str()));
            remove_field(fields, "headers");
        }
        Self::new(Fingerprint::of(name), route, &payload, task_field)
    }

    /// The command's idempotency key must already have been taken out.
    pub(super) fn of_command(command: &CommandWrite, options: &TrackedOptions) -> Self {
        let fields = command.fields();
        let tool = Fingerprint::of((&command.program, &command.subcommand));
        let task_field = task_field(fields, options);
        if command.tool_kind == ToolKind::Http {
            let url = fields["url"].as_str().unwrap_or_default();
            // A variable, a substitution or a file may hold anything.
            let request = format!("{url} {}", fields["body"]);
            let is_literal = !["$", "`", "\"@", "\"<", "\"-\""].iter().any(|mark| request.contains(mark));
            let literal_address = is_literal.then(|| Box::new(LiteralAddress::of(url)));
            return Self { literal_address, ..Self::new(tool, url, &fields["body"], task_field) };
        }

        let mut payload = fields.as_object().cloned().unwrap_or_default();
        payload.retain(|name, _| !shell::is_transport_option(&command.program, name));
        let url = take_url(&mut payload).unwrap_or_default();
        for argument in text_arguments(&mut payload) {
            *argument = without_hosts(argument);
        }
        Self::new(tool, &url, &Value::Object(payload), task_field)
    }

    fn new(tool: Fingerprint, route: &str, payload: &Value, task_field: Option<Fingerprint>) -> Self {
        Self {
            tool,
            values: PayloadValues::of(payload),
            path: Fingerprint::of(path_and_query(route)),
            objects: RouteObjects::of(route),
            literal_address: None,
            task_field,
        }
    }

    pub(in crate::import) fn stored_bytes(&self) -> usize {
        self.values.stored_bytes() + self.literal_address.as_ref().map_or(0, |address| address.ids.stored_bytes())
    }

    /// Whether the two are literal requests that share neither their address nor a value. A request without a value
    /// may be a failover of any other.
    pub(in crate::import) fn is_unrelated_request(&self, other: &Self) -> bool {
        let (Some(address), Some(other_address)) = (&self.literal_address, &other.literal_address) else {
            return false;
        };
        let names_same_object =
            address.ids.shares_value_with(&other.values) || other_address.ids.shares_value_with(&self.values);
        let differ_in_address = address.host_and_path != other_address.host_and_path && !names_same_object;
        let have_values = !self.values.as_slice().is_empty() && !other.values.as_slice().is_empty();
        differ_in_address && have_values && !self.values.shares_value_with(&other.values)
    }
}

/// The arguments of a command that may hold its route or host. In a statement, a URL is data.
fn text_arguments(payload: &mut Map<String, Value>) -> impl Iterator<Item = &mut String> {
    payload.iter_mut().filter(|(name, _)| *name != "statement").filter_map(|(_, value)| match value {
        Value::String(text) => Some(text),
        _ => None,
    })
}

/// If a command has just one HTTP URL, as an argument or as a literal in its code, that is its route.
fn take_url(payload: &mut Map<String, Value>) -> Option<String> {
    let mut with_urls = text_arguments(payload).filter(|argument| urls_in(argument).next().is_some());
    let argument = with_urls.next()?;
    if with_urls.next().is_some() || urls_in(argument).count() > 1 {
        return None;
    }

    let url = urls_in(argument).next()?.to_owned();
    *argument = argument.replacen(&url, "", 1);
    Some(url)
}

fn urls_in(argument: &str) -> impl Iterator<Item = &str> {
    argument.split(['\'', '"']).filter(|text| text.starts_with("http") && text.contains("://") && !text.contains(' '))
}

/// A body may be JSON or a form inside a string.
fn parse_bodies(fields: &mut Map<String, Value>) {
    for name in BODY_FIELDS {
        if let Some(body) = fields.get_mut(name)
            && let Some(text) = body.as_str()
        {
            *body = shell::parse_body(text);
        }
    }
}

fn task_field(fields: &Value, options: &TrackedOptions) -> Option<Fingerprint> {
    let value = payload::find_field(fields, options.given.task_field.as_ref()?)?;
    options.matched.add(OptionValue::TaskField);
    Some(Fingerprint::of(spelling::normalized_text(&value)))
}
