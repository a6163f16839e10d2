//! Names a request in the report, in a form that also works as a pattern of `--match` in the next run.
//!
//! | Request | Name | Pattern |
//! |---|---|---|
//! | `POST /v1/orders/ord_6/pay?notify=1` | `POST /v1/orders/*/pay` | The same |
//! | `POST /` with `X-Amz-Target: Shop.Put` | `POST / Shop.Put` | The same |
//! | The MCP tool `create_order` | `create_order` | `POST /* create_order`, or the name over stdio |
//!
//! A wildcard too many only selects more, while a missing one selects nothing. So anything that may be an id, and any
//! character that a shell or Markdown would interpret, becomes `*`.

use std::collections::HashSet;

use retryscope_core::model::text::matches_pattern;

use super::state::EngineState;
use crate::evidence::Fingerprint;
use crate::lab::config::options::Options;

/// The longest path, action or tool that is shown in full.
const PART_BYTES_MAX: usize = 60;
/// The mock payment API's only tool that writes.
const MOCK_TOOL: &str = "create_charge";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Route {
    /// `action` is empty unless a header names one, as for AWS and SOAP.
    Http {
        method_and_path: String,
        action: String,
    },
    Tool(String),
}

impl Route {
    /// `returned_ids` are the ids that the service has put in its responses.
    pub(super) fn http(method: &str, path: &str, action: &str, returned_ids: &HashSet<Fingerprint>) -> Self {
        let path = with_wildcards(&without_ids(method, path, returned_ids));
        let action = with_wildcards(action).trim_matches('*').to_owned();
        Self::Http { method_and_path: format!("{} {path}", with_wildcards(method)), action }
    }

    pub(crate) fn name(&self) -> String {
        match self {
            Self::Http { method_and_path, action } => format!("{method_and_path} {action}").trim_end().to_owned(),
            Self::Tool(tool) => tool.clone(),
        }
    }

    pub(crate) fn pattern(&self, options: &Options) -> String {
        match self {
            Self::Tool(tool) if !options.is_mcp_stdio => format!("{} {tool}", self.method_and_path()),
            Self::Tool(_) | Self::Http { .. } => self.name(),
        }
    }

    /// The pattern without its text.
    pub(crate) fn method_and_path(&self) -> &str {
        match self {
            Self::Http { method_and_path, .. } => method_and_path,
            Self::Tool(_) => "POST /*",
        }
    }

    /// Whether this route's pattern also selects the requests of `other`.
    pub(super) fn selects(&self, other: &Self) -> bool {
        matches_pattern(self.method_and_path(), other.method_and_path()) && other.text().contains(self.text())
    }

    fn text(&self) -> &str {
        let (Self::Http { action: text, .. } | Self::Tool(text)) = self;
        text
    }
}

/// Looks up the routes of one run's calls.
pub(super) struct Routes<'a> {
    state: &'a EngineState,
    returned_ids: HashSet<Fingerprint>,
}

impl<'a> Routes<'a> {
    pub(super) fn of(state: &'a EngineState) -> Self {
        Self { state, returned_ids: state.ledger().returned_ids() }
    }

    /// `call` counts from 0.
    pub(super) fn of_call(&self, call: usize) -> Route {
        if self.state.is_payment_mock() {
            let latest_change = self.state.current_run.mock_routes.range(..=call).next_back();
            return latest_change.map_or_else(|| Route::Tool(MOCK_TOOL.to_owned()), |(_, route)| route.clone());
        }

        // The trace has the route as the name of a tool, with its secrets masked.
        let args = self.state.simulator.call_args(call + 1);
        let tool = args.map().get("tool").and_then(|tool| tool.as_str()).unwrap_or_default();
        let Some((method, rest)) = tool.split_once(' ').filter(|(_, rest)| rest.starts_with('/')) else {
            return Route::Tool(with_wildcards(tool));
        };
        let (target, action) = rest.split_once(' ').unwrap_or((rest, ""));
        let (path, _query) = target.split_once('?').unwrap_or((target, ""));
        Route::http(method, path, action, &self.returned_ids)
    }

    pub(super) fn of_task(&self, task: usize) -> Route {
        self.of_call(self.state.ledger().first_call_of(task))
    }
}

impl EngineState {
    /// Remembers how a charge reached the mock payment API, because its arguments in the trace do not show that.
    pub(super) fn record_mock_route(&mut self, call: usize) {
        let run = &mut self.current_run;
        let route = match run.http_requests.request_of_latest_call(call) {
            Some(request) => Route::http(request.method().as_str(), request.path(), "", &HashSet::new()),
            None => Route::Tool(MOCK_TOOL.to_owned()),
        };
        if run.mock_routes.last_key_value().is_none_or(|(_, previous)| *previous != route) {
            run.mock_routes.insert(call, route);
        }
    }
}

fn without_ids(method: &str, path: &str, returned_ids: &HashSet<Fingerprint>) -> String {
    let is_plural = |segment: &str| segment.ends_with('s');
    let segments: Vec<&str> = path.split('/').collect();

    let mut shown: Vec<&str> = Vec::new();
    for (index, segment) in segments.iter().copied().enumerate() {
        let previous = shown.last().copied().unwrap_or_default();
        // A version further on is probably an id, as in `/v1/vans/v7`.
        let is_version = matches!(segment.as_bytes(), [b'v' | b'V', b'0'..=b'9', ..]) && matches!(previous, "" | "api");
        let has_digit = segment.bytes().any(|byte| byte.is_ascii_digit());
        // `ann` names an object in `POST /users/ann/pay` and `PUT /users/ann`. A POST usually ends with an action,
        // as in `POST /users/create`.
        let ends_post = method == "POST" && segments[index + 1..].iter().all(|later| later.is_empty());
        let names_object = is_plural(previous) && !is_plural(segment) && !ends_post && !segment.is_empty();

        let was_returned = !segment.is_empty() && returned_ids.contains(&Fingerprint::of(segment));
        let is_id = (has_digit && !is_version) || names_object || was_returned;
        shown.push(if is_id { "*" } else { segment });
    }
    shown.join("/")
}

fn with_wildcards(text: &str) -> String {
    let mut pattern = String::new();
    for letter in text.chars() {
        let is_cut = pattern.len() >= PART_BYTES_MAX;
        if !is_cut && (letter.is_ascii_alphanumeric() || "/-._~:@=+".contains(letter)) {
            pattern.push(letter);
        } else if !pattern.ends_with('*') {
            pattern.push('*');
        }
    }
    pattern
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lab::config::upstream::Pattern;

    #[test]
    fn a_name_has_a_wildcard_for_each_id_and_selects_its_own_request() {
        let returned_ids = HashSet::from([Fingerprint::of("cafe")]);
        let long = format!("/{}", "a".repeat(80));
        for (method, path, name) in [
            ("POST", "/orders/ord_6/pay", "POST /orders/*/pay"),
            ("POST", "/api/v2/vans/v7", "POST /api/v2/vans/*"),
            ("POST", "/order/cafe", "POST /order/*"),
            ("POST", "/users/ann/pay", "POST /users/*/pay"),
            ("PUT", "/users/ann", "PUT /users/*"),
            ("POST", "/users/create/", "POST /users/create/"),
            ("POST", "/services/orders/create", "POST /services/orders/create"),
            ("POST", "/odata/$batch(\"a\")", "POST /odata/*batch*a*"),
            ("POST", &long, &format!("POST {}*", &long[..PART_BYTES_MAX])),
        ] {
            let route = Route::http(method, path, "", &returned_ids);

            assert_eq!(route.name(), name);
            assert!(name.parse::<Pattern>().unwrap().matches_route(&method.parse().unwrap(), path), "{name}");
        }
    }
}
