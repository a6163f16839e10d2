//! Turns the probe's options into a validated [`Target`]. Nothing here connects or resolves a name.
//!
//! A *template* is a request that still needs a key and values for its placeholders.

mod bodies;
mod templates;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use hyper::Uri;
use hyper::header::{CONTENT_LENGTH, CONTENT_TYPE, HeaderMap, TRANSFER_ENCODING};
use retryscope_core::model::SimDuration;

use self::templates::{base_template, variants};
use super::catalog::RESERVE_REQUESTS;
use super::redact::Redactor;
use super::template::Template;
use super::{Check, Error, Options};
use crate::count::{Count, CountTool, Counter};
use crate::http::client::{Client, ClientError, parse_url};
use crate::http::{self, Header};

const URL_BYTES_MAX: usize = 8_000;
const DEFAULT_SEED: u64 = 1;
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) enum CountSource {
    /// The request of `--count`, or the command of `--count-command`.
    HttpOrCommand(Counter),
    /// The MCP tool of `--count-tool`.
    Tool(CountTool),
}

/// The service under test.
pub(super) struct Target {
    pub(super) options: Options,
    /// The request under test.
    pub(super) template: Template,
    /// The changed request of each check that has one. For example, `changed-body` has the body of `--other-data`.
    pub(super) variants: BTreeMap<Check, Template>,
    pub(super) other_user_headers: Vec<Header>,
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
        let template = base_template(&options)?;
        let other_user = parse_headers("--other-user", &options.other_user)?;
        Ok(Self {
            variants: variants(&template, &options)?,
            other_user_headers: other_user.iter().map(|(name, value)| (name.clone(), value.clone())).collect(),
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
        let url = template.endpoint.url().map(|url| origin(url) + &self.redactor.redact_text(url.path()));
        let mcp_tool = template.framing.tool();
        match (mcp_tool, url) {
            (Some(tool), Some(url)) => format!("tool {tool} at {url}"),
            (Some(tool), None) => format!("tool {tool} over stdio"),
            (None, url) => format!("{} {}", template.method, url.unwrap_or_default()),
        }
    }

    /// The checks that send requests, in execution order.
    ///
    /// The calibrating checks learn how the service normally responds, so they run first, even if the user skips them.
    pub(super) fn checks(&self) -> impl Iterator<Item = Check> {
        let mut checks: Vec<_> = Check::all()
            .filter(|check| check.is_needed_by_other_checks() || check.skip_reason(&self.options).is_none())
            .collect();
        checks.sort_by_key(|check| match check {
            check if check.is_needed_by_other_checks() => Phase::Calibration,
            Check::Restart => Phase::Restart,
            _ => Phase::Main,
        });
        checks.into_iter()
    }

    /// The most write requests that the probe will send. `RESERVE_REQUESTS` covers those that no check plans, such as
    /// resends.
    pub(super) fn requests_max(&self) -> usize {
        self.checks().map(Check::requests_max).sum::<usize>() + RESERVE_REQUESTS
    }

    pub(super) fn seed(&self) -> u64 {
        self.options.seed.unwrap_or(DEFAULT_SEED)
    }

    pub(super) fn timeout(&self) -> Duration {
        self.options.timeout.map_or(DEFAULT_TIMEOUT, std_duration)
    }
}

/// The order in which the checks run.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    Calibration,
    Main,
    /// This comes last, because a restarted service is slow at first, which would upset the timing of later checks.
    Restart,
}

pub(super) const fn std_duration(span: SimDuration) -> Duration {
    Duration::from_millis(span.as_ms())
}

fn count_source(base: &Template, options: &Options) -> Result<Option<CountSource>, Error> {
    let pointer = options.pointer.as_deref().unwrap_or_default();
    let timeout = options.timeout.map_or_default(std_duration);
    if !pointer.is_empty() && !pointer.starts_with('/') {
        return Err(Error::invalid("--pointer", "expected a JSON pointer, such as /total"));
    }

    if let Some(tool) = &options.count_tool {
        if options.tool.is_none() {
            return Err(Error::invalid("--count-tool", "needs --tool"));
        }
        return Ok(Some(CountSource::Tool(tool.parse().map_err(|expected| Error::invalid("--count-tool", expected))?)));
    }
    // Only an MCP server on standard input has no URL, and `base_template` has already refused `--count` for it.
    if let Some(request) = &options.count
        && let Some(url) = base.endpoint.url()
    {
        let expected = "expected GET and a path, such as \"GET /orders\", or POST, a path and a JSON body";
        let mut count = Count::new(request, pointer).map_err(|_| Error::invalid("--count", expected))?;
        count.headers = count_headers(base, options)?;
        let client = checked_client("URL", &origin(url), options)?;
        return Ok(Some(CountSource::HttpOrCommand(Counter::http(client, count).allowing(timeout))));
    }
    if let Some(command) = &options.count_command {
        return Ok(Some(CountSource::HttpOrCommand(Counter::command(command, pointer).allowing(timeout))));
    }
    Ok(None)
}

/// The headers of the request under test without its key, and those of `--count-header`.
fn count_headers(base: &Template, options: &Options) -> Result<Vec<Header>, Error> {
    let mut headers = base.headers.clone();
    if let Some(name) = &base.key_location.header {
        headers.remove(name);
    }

    // If the count request is a POST, its body is JSON. So keep a content type such as `application/vnd.api+json`, but
    // drop the content type of a form.
    let content_type = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    if !content_type.to_lowercase().contains("json") {
        headers.remove(CONTENT_TYPE);
    }

    headers.extend(parse_headers("--count-header", &options.count_headers)?);
    Ok(headers.iter().map(|(name, value)| (name.clone(), value.clone())).collect())
}

fn parse_headers(option: &'static str, lines: &[String]) -> Result<HeaderMap, Error> {
    let mut headers = HeaderMap::new();
    for (line, number) in lines.iter().zip(1..) {
        let invalid = |_| Error::invalid(option, format!("header {number} is not of the form \"Name: value\""));
        let (name, value) = http::header(line).map_err(invalid)?;
        // The probe sets the length of each body itself.
        if name != CONTENT_LENGTH && name != TRANSFER_ENCODING {
            headers.try_append(name, value).map_err(|_| Error::invalid(option, "too many headers"))?;
        }
    }
    Ok(headers)
}

/// Creates a client for the URL given in `option`. The probe makes real writes, so a host other than this computer
/// needs `--allow-remote`. All of the probe's clients are created here, so that no URL escapes this rule.
fn checked_client(option: &'static str, url: &str, options: &Options) -> Result<Client, Error> {
    if url.len() > URL_BYTES_MAX {
        return Err(Error::invalid(option, format!("longer than {URL_BYTES_MAX} bytes")));
    }
    let url = parse_url(url).map_err(|expected| Error::invalid(option, expected))?;
    let host = url.host().unwrap_or_default();
    if !options.allow_remote && !is_loopback_host(host) {
        return Err(Error::Remote { host: host.to_owned() });
    }
    let client = Client::new(&url, options.ca_cert.as_deref()).map_err(|error| match error {
        ClientError::CaFile(problem) => Error::invalid("--ca-cert", problem),
        other => Error::invalid(option, other.to_string()),
    })?;
    Ok(client.with_network(options.network.clone()))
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
            // `other_url` is another endpoint, and `second_url` is another instance of the service.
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
