//! Builds the request under test, and its variants, from the options.

use std::collections::{BTreeMap, BTreeSet};

use hyper::header::{ACCEPT, CONTENT_TYPE, HeaderValue, USER_AGENT};
use hyper::{Method, Uri};

use super::{bodies, client, headers, origin};
use crate::evidence::payload;
use crate::http::client::parse_url;
use crate::mcp::message::Message;
use crate::probe::key::KeyLocation;
use crate::probe::template::{Endpoint, Framing, Operation, Peer, Template, path_and_query};
use crate::probe::{Check, Error, Options};

/// The limit in the MCP specification.
const TOOL_BYTES_MAX: usize = 128;

fn endpoint(options: &Options) -> Result<Endpoint, Error> {
    if options.server.is_empty() {
        return client("URL", &options.url, options).map(Endpoint::Http);
    }
    if options.tool.is_none() {
        return Err(Error::invalid("--tool", "is required with a server command"));
    }
    let http_only = [
        ("URL", !options.url.is_empty()),
        ("--header", !options.headers.is_empty()),
        ("--count", options.count.is_some()),
        ("--other-user", !options.other_user.is_empty()),
        ("--other-url", options.other_url.is_some()),
        ("--second-url", options.second_url.is_some()),
    ];
    match http_only.into_iter().find(|(_, is_given)| *is_given) {
        Some((option, _)) => Err(Error::invalid(option, "cannot be used with a server command, which has no HTTP")),
        None => Ok(Endpoint::Stdio),
    }
}

fn validate_tool_name(name: &str) -> Result<(), Error> {
    if name.is_empty() || name.len() > TOOL_BYTES_MAX || !name.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(Error::invalid("--tool", "expected the name of a tool, such as create_order"));
    }
    Ok(())
}

pub(super) fn template(options: &Options) -> Result<Template, Error> {
    let endpoint = endpoint(options)?;
    let method = options.method.as_deref().unwrap_or("POST").to_ascii_uppercase().parse::<Method>().ok();
    let method = method.filter(|method| !method.is_safe() && method != Method::CONNECT);
    let method =
        method.ok_or_else(|| Error::invalid("--request", "expected a method that writes, such as POST or PUT"))?;
    let body = options.data.clone().unwrap_or_else(|| if options.tool.is_some() { "{}" } else { "" }.to_owned());
    let sample = Operation::new();
    let sample_body = sample.fill(&body);
    let query = endpoint.url().and_then(Uri::query).unwrap_or_default();
    let mut headers = headers("--header", &options.headers)?;
    let (key, framing) = if let Some(tool) = &options.tool {
        validate_tool_name(tool)?;
        (KeyLocation::find_for_tool(options.key.as_deref(), &headers, &sample_body)?, Framing::Tool(tool.clone()))
    } else {
        let key = KeyLocation::find(options.key.as_deref(), &headers, query, &sample_body)?;
        let is_tool_call = Message::parse(sample_body.clone()).tool().is_some();
        // A middleware that reads the key from a header may fingerprint the whole message, id included.
        let framing = if is_tool_call { Framing::JsonRpc { renumber: key.header.is_none() } } else { Framing::Plain };
        (key, framing)
    };
    let accept = if framing == Framing::Plain { "*/*" } else { "application/json, text/event-stream" };
    headers.entry(USER_AGENT).or_insert(HeaderValue::from_static("retryscope-probe"));
    headers.entry(ACCEPT).or_insert(HeaderValue::from_static(accept));
    if !body.is_empty() {
        let is_json = body.trim_start().starts_with(['{', '[']);
        let content_type = if is_json { "application/json" } else { "application/x-www-form-urlencoded" };
        headers.entry(CONTENT_TYPE).or_insert(HeaderValue::from_static(content_type));
    }
    let key_pattern = key_pattern(&key.values(&headers, query, &sample_body), &sample)?;
    let template = Template { endpoint, peer: Peer::Main, framing, method, headers, body, key, key_pattern };
    bodies::validate(&template, options)?;
    Ok(template)
}

/// The form of generated keys: the first sample value with a placeholder, or else a UUID.
fn key_pattern(values: &[String], sample: &Operation) -> Result<String, Error> {
    let mut patterns = values.iter().map(|value| sample.unfill(value));
    let pattern = patterns.find(|pattern| sample.fill(pattern) != *pattern).unwrap_or_else(|| "{{uuid}}".to_owned());
    // The key may go into a header, a form and a query, and is escaped for none of them.
    if !sample.fill(&pattern).bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._~:/@".contains(&byte)) {
        return Err(Error::invalid("--key", "a key with a placeholder may only contain letters, digits and -._~:/@"));
    }
    Ok(pattern)
}

/// The runs of digits that a parser may round, so that two different numbers would look equal.
fn long_numbers(body: &str) -> BTreeSet<String> {
    let runs = body.split(|letter: char| !letter.is_ascii_digit());
    runs.filter(|digits| digits.len() > f64::DIGITS as usize).map(str::to_owned).collect()
}

pub(super) fn variants(base: &Template, options: &Options) -> Result<BTreeMap<Check, Template>, Error> {
    let mut variants = BTreeMap::new();
    let with_body = |body: &String| Template { body: body.clone(), ..base.clone() };
    if let Some(other) = options.other_data.as_ref().map(with_body) {
        let operation = base.new_operation();
        let content = |template: &Template| {
            let body = template.request(&operation).http.into_body();
            (long_numbers(&body), payload::parse(body.as_bytes()).unwrap_or_else(|| body.into()))
        };
        if content(&other) == content(base) {
            return Err(Error::invalid("--other-data", "must differ from --data"));
        }
        variants.insert(Check::ChangedBody, other);
    }
    if !options.other_user.is_empty() {
        let mut other = Template { peer: Peer::OtherUser, ..base.clone() };
        other.headers.extend(headers("--other-user", &options.other_user)?);
        if other.headers == base.headers {
            return Err(Error::invalid("--other-user", "must differ from the --header values"));
        }
        variants.insert(Check::UserScope, other);
    }
    if let Some(own) = base.endpoint.url() {
        let mut add = |check, peer, option, url: String| {
            let client = client(option, &url, options)?;
            if client.url() == own {
                return Err(Error::invalid(option, "must differ from the URL under test"));
            }
            variants.insert(check, Template { endpoint: Endpoint::Http(client), peer, ..base.clone() });
            Ok(())
        };
        if let Some(url) = &options.other_url {
            let url = if url.starts_with('/') { origin(own) + url } else { url.clone() };
            add(Check::RouteScope, Peer::OtherUrl, "--other-url", url)?;
        }
        if let Some(url) = &options.second_url {
            let pathless = parse_url(url).ok().filter(|url| url.path() == "/" && url.query().is_none());
            let url = pathless.map_or_else(|| url.clone(), |pathless| origin(&pathless) + &path_and_query(own));
            add(Check::SecondInstance, Peer::SecondInstance, "--second-url", url)?;
        }
    }
    variants.extend(options.failing_data.as_ref().map(|body| (Check::AfterError, with_body(body))));
    Ok(variants)
}
