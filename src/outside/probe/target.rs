//! Validates the options and builds the request templates. Nothing here connects or resolves a name.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use hyper::header::{ACCEPT, CONTENT_LENGTH, CONTENT_TYPE, HeaderMap, HeaderValue, TRANSFER_ENCODING, USER_AGENT};
use hyper::{Method, Uri};

use super::catalog::RESERVE;
use super::key::KeyLocation;
use super::redact::Redactor;
use super::template::{Endpoint, Framing, Operation, Peer, Template, path_and_query};
use super::{Check, Error, Options};
use crate::count::{Count, CountTool, Counter};
use crate::evidence::payload;
use crate::http::client::{Client, ClientError, parse_url};
use crate::http::{self, Header};
use crate::mcp::message::Message;
use crate::model::SimDuration;

const URL_BYTES_MAX: usize = 8_000;
/// The limit in the MCP specification.
const TOOL_BYTES_MAX: usize = 128;
const DEFAULT_SEED: u64 = 1;

pub(super) enum CountSource {
    /// A request or a command.
    Counter(Counter),
    Tool(CountTool),
}

/// The service under test.
pub(super) struct Target {
    pub(super) options: Options,
    pub(super) template: Template,
    /// The changed request of each check that has one.
    pub(super) variants: BTreeMap<Check, Template>,
    pub(super) other_user: Vec<Header>,
    pub(super) count_source: Option<CountSource>,
    pub(super) redactor: Redactor,
}

impl Target {
    pub(super) fn new(options: Options) -> Result<Self, Error> {
        if options.timeout == Some(SimDuration::ZERO) {
            return Err(Error::invalid("--timeout", "must be longer than 0"));
        }
        if Check::all().all(|check| check.skip_reason(&options).is_some()) {
            return Err(Error::invalid("--skip", "no check is left to run"));
        }
        let template = template(&options)?;
        let other_user = headers("--other-user", &options.other_user)?;
        Ok(Self {
            variants: variants(&template, &options)?,
            other_user: other_user.iter().map(|(name, value)| (name.clone(), value.clone())).collect(),
            count_source: count_source(&template, &options)?,
            redactor: Redactor::new(&options),
            template,
            options,
        })
    }

    /// The method and URL, without the query, which may hold a credential.
    pub(super) fn name(&self) -> String {
        self.describe(&self.template)
    }

    pub(super) fn describe(&self, template: &Template) -> String {
        let place = template.endpoint.url().map(|url| origin(url) + &self.redactor.text(url.path()));
        match (template.framing.tool(), place) {
            (Some(tool), Some(url)) => format!("tool {tool} at {url}"),
            (Some(tool), None) => format!("tool {tool} over stdio"),
            (None, url) => format!("{} {}", template.method, url.unwrap_or_default()),
        }
    }

    /// The checks that send requests, in execution order.
    pub(super) fn checks(&self) -> impl Iterator<Item = Check> {
        let mut checks: Vec<_> =
            Check::all().filter(|check| check.calibrates() || check.skip_reason(&self.options).is_none()).collect();
        // A restarted service is cold, which would upset the timing of later checks.
        checks.sort_by_key(|check| (!check.calibrates(), *check == Check::Restart));
        checks.into_iter()
    }

    pub(super) fn requests_max(&self) -> usize {
        self.checks().map(Check::requests_max).sum::<usize>() + RESERVE
    }

    pub(super) fn seed(&self) -> u64 {
        self.options.seed.unwrap_or(DEFAULT_SEED)
    }

    pub(super) fn timeout(&self) -> Duration {
        self.options.timeout.map_or(Duration::from_secs(10), duration)
    }
}

pub(super) const fn duration(span: SimDuration) -> Duration {
    Duration::from_millis(span.as_ms())
}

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

/// Checks that the tool's name and all its arguments can be sent.
fn validate_tool(name: &str, options: &Options) -> Result<(), Error> {
    if name.is_empty() || name.len() > TOOL_BYTES_MAX || !name.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(Error::invalid("--tool", "expected the name of a tool, such as create_order"));
    }
    let bodies =
        [("--data", &options.data), ("--other-data", &options.other_data), ("--failing-data", &options.failing_data)];
    for (option, body) in bodies {
        let arguments = Operation::new().fill(body.as_deref().unwrap_or("{}"));
        if let Err(error) = serde_json::from_str::<serde_json::Map<_, _>>(&arguments) {
            let position = format!("line {}, column {}", error.line(), error.column());
            return Err(Error::invalid(option, format!("expected the tool's arguments as a JSON object ({position})")));
        }
    }
    Ok(())
}

fn template(options: &Options) -> Result<Template, Error> {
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
        validate_tool(tool, options)?;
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
    Ok(Template { endpoint, peer: Peer::Main, framing, method, headers, body, key, key_pattern })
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

fn variants(base: &Template, options: &Options) -> Result<BTreeMap<Check, Template>, Error> {
    let mut variants = BTreeMap::new();
    let with_body = |body: &String| Template { body: body.clone(), ..base.clone() };
    if let Some(other) = options.other_data.as_ref().map(with_body) {
        let operation = base.new_operation();
        let content = |template: &Template| {
            let body = template.request(&operation).http.into_body();
            payload::parse(body.as_bytes()).unwrap_or_else(|| body.into())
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
            let bare = parse_url(url).ok().filter(|url| url.path() == "/" && url.query().is_none());
            let url = bare.map_or_else(|| url.clone(), |bare| origin(&bare) + &path_and_query(own));
            add(Check::SecondInstance, Peer::SecondInstance, "--second-url", url)?;
        }
    }
    variants.extend(options.failing_data.as_ref().map(|body| (Check::AfterError, with_body(body))));
    Ok(variants)
}

fn count_source(base: &Template, options: &Options) -> Result<Option<CountSource>, Error> {
    let pointer = options.pointer.as_deref().unwrap_or_default();
    if !pointer.is_empty() && !pointer.starts_with('/') {
        return Err(Error::invalid("--pointer", "expected a JSON pointer, such as /total"));
    }
    if let Some(tool) = &options.count_tool {
        if options.tool.is_none() {
            return Err(Error::invalid("--count-tool", "needs --tool"));
        }
        return Ok(Some(CountSource::Tool(tool.parse().map_err(|expected| Error::invalid("--count-tool", expected))?)));
    }
    let Some((request, url)) = options.count.as_ref().zip(base.endpoint.url()) else {
        return Ok(options
            .count_command
            .as_ref()
            .map(|command| CountSource::Counter(Counter::command(command, pointer))));
    };
    let expected = "expected GET and a path, such as 'GET /orders', or POST, a path and a JSON body";
    let mut count = Count::new(request, pointer).map_err(|_| Error::invalid("--count", expected))?;
    let mut all = base.headers.clone();
    for name in base.key.header.iter().chain([&CONTENT_TYPE]) {
        all.remove(name);
    }
    all.extend(headers("--count-header", &options.count_headers)?);
    count.headers = all.iter().map(|(name, value)| (name.clone(), value.clone())).collect();
    Ok(Some(CountSource::Counter(Counter::http(client("URL", &origin(url), options)?, count))))
}

fn headers(option: &'static str, lines: &[String]) -> Result<HeaderMap, Error> {
    let mut headers = HeaderMap::new();
    for (line, number) in lines.iter().zip(1..) {
        let invalid = |_| Error::invalid(option, format!("header {number} is not of the form 'Name: value'"));
        let (name, value) = http::header(line).map_err(invalid)?;
        // The probe frames each body itself.
        if name != CONTENT_LENGTH && name != TRANSFER_ENCODING {
            headers.try_append(name, value).map_err(|_| Error::invalid(option, "too many headers"))?;
        }
    }
    Ok(headers)
}

/// The only place that creates clients, so every URL passes the loopback guard.
fn client(option: &'static str, url: &str, options: &Options) -> Result<Client, Error> {
    if url.len() > URL_BYTES_MAX {
        return Err(Error::invalid(option, format!("longer than {URL_BYTES_MAX} bytes")));
    }
    let url = parse_url(url).map_err(|expected| Error::invalid(option, expected))?;
    let host = url.host().unwrap_or_default();
    if !options.allow_remote && !is_loopback_host(host) {
        return Err(Error::Remote { host: host.to_owned() });
    }
    Client::new(&url, options.ca_cert.as_deref()).map_err(|error| match error {
        ClientError::CaFile(problem) => Error::invalid("--ca-cert", problem),
        other => Error::invalid(option, other.to_string()),
    })
}

fn origin(url: &Uri) -> String {
    format!("{}://{}", url.scheme_str().unwrap_or("http"), url.authority().map_or("", |authority| authority.as_str()))
}

/// Whether a URL's host is `localhost` or a loopback address. Other names are not resolved, since DNS can change.
fn is_loopback_host(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host.eq_ignore_ascii_case("localhost") || address.is_ok_and(|address| address.to_canonical().is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(host: &str) -> Options {
        Options { url: format!("http://{host}/orders"), ..Options::default() }
    }

    #[test]
    fn loopback_needs_no_permission() {
        for host in ["127.0.0.1:3000", "127.8.0.1", "LocalHost", "[::1]:3000", "[::ffff:127.0.0.1]"] {
            assert!(Target::new(options(host)).is_ok(), "{host}");
        }
    }

    /// `Target::new` only parses, and these names and addresses are reserved for documentation.
    #[test]
    fn other_hosts_need_allow_remote() {
        for host in ["api.invalid", "localhost.invalid", "127.0.0.1.invalid", "192.0.2.1", "[2001:db8::1]"] {
            let as_other_url = Options { other_url: Some(options(host).url), ..options("localhost") };
            let as_second_url = Options { second_url: Some(options(host).url), ..options("localhost") };
            for options in [options(host), as_other_url, as_second_url] {
                assert!(matches!(Target::new(options.clone()), Err(Error::Remote { .. })), "{host}");
                assert!(Target::new(Options { allow_remote: true, ..options }).is_ok(), "{host}");
            }
        }
        assert!(matches!(Target::new(options("localhost@api.invalid")), Err(Error::Invalid { .. })));
    }
}
