//! Validates the options and builds the request templates. Nothing here connects or resolves a name.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use hyper::header::{ACCEPT, CONTENT_LENGTH, CONTENT_TYPE, HeaderMap, HeaderValue, TRANSFER_ENCODING, USER_AGENT};
use hyper::{Method, Uri};

use super::key::KeyLocation;
use super::redact::Redactor;
use super::template::{Operation, Template};
use super::{Check, Error, Options};
use crate::count::{Count, Counter};
use crate::evidence::payload;
use crate::http;
use crate::http::client::{Client, ClientError, parse_url};
use crate::model::SimDuration;

const URL_BYTES_MAX: usize = 8_000;

/// The service under test.
pub(super) struct Target {
    pub(super) options: Options,
    pub(super) template: Template,
    /// The changed request of each check that has one.
    pub(super) variants: BTreeMap<Check, Template>,
    pub(super) counter: Option<Counter>,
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
        Ok(Self {
            variants: variants(&template, &options)?,
            counter: counter(&template, &options)?,
            redactor: Redactor::new(&options),
            template,
            options,
        })
    }

    /// The method and URL, without the query, which may hold a credential.
    pub(super) fn name(&self) -> String {
        let url = self.template.client.url();
        format!("{} {}{}", self.template.method, origin(url), self.redactor.text(url.path()))
    }

    /// The checks that send requests, in execution order.
    pub(super) fn checks(&self) -> impl Iterator<Item = Check> {
        let others = Check::all().filter(|check| !check.calibrates() && check.skip_reason(&self.options).is_none());
        Check::all().filter(|check| check.calibrates()).chain(others)
    }

    pub(super) fn requests_max(&self) -> usize {
        self.checks().map(Check::requests_max).sum()
    }

    pub(super) fn timeout(&self) -> Duration {
        self.options.timeout.map_or(Duration::from_secs(10), duration)
    }
}

pub(super) const fn duration(span: SimDuration) -> Duration {
    Duration::from_millis(span.as_ms())
}

fn template(options: &Options) -> Result<Template, Error> {
    let client = client("URL", &options.url, options)?;
    let method = options.method.as_deref().unwrap_or("POST").to_ascii_uppercase().parse::<Method>().ok();
    let method = method.filter(|method| !method.is_safe() && method != Method::CONNECT);
    let method =
        method.ok_or_else(|| Error::invalid("--request", "expected a method that writes, such as POST or PUT"))?;
    let body = options.data.clone().unwrap_or_default();
    let sample = Operation::new().fill(&body);
    let mut headers = headers("--header", &options.headers)?;
    headers.entry(USER_AGENT).or_insert(HeaderValue::from_static("retryscope-probe"));
    headers.entry(ACCEPT).or_insert(HeaderValue::from_static("*/*"));
    if !body.is_empty() {
        let is_json = body.trim_start().starts_with(['{', '[']);
        let content_type = if is_json { "application/json" } else { "application/x-www-form-urlencoded" };
        headers.entry(CONTENT_TYPE).or_insert(HeaderValue::from_static(content_type));
    }
    let key = KeyLocation::find(options.key.as_deref(), &headers, client.url().query().unwrap_or_default(), &sample)?;
    Ok(Template { client, method, headers, body, key })
}

fn variants(base: &Template, options: &Options) -> Result<BTreeMap<Check, Template>, Error> {
    let mut variants = BTreeMap::new();
    let with_body = |body: &String| Template { body: body.clone(), ..base.clone() };
    if let Some(other) = options.other_data.as_ref().map(with_body) {
        let operation = Operation::new();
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
        let mut other = base.clone();
        other.headers.extend(headers("--other-user", &options.other_user)?);
        if other.headers == base.headers {
            return Err(Error::invalid("--other-user", "must differ from the --header values"));
        }
        variants.insert(Check::UserScope, other);
    }
    if let Some(url) = &options.other_url {
        let url = if url.starts_with('/') { origin(base.client.url()) + url } else { url.clone() };
        let client = client("--other-url", &url, options)?;
        if client.url() == base.client.url() {
            return Err(Error::invalid("--other-url", "must differ from the URL under test"));
        }
        variants.insert(Check::RouteScope, Template { client, ..base.clone() });
    }
    variants.extend(options.failing_data.as_ref().map(|body| (Check::AfterError, with_body(body))));
    Ok(variants)
}

fn counter(base: &Template, options: &Options) -> Result<Option<Counter>, Error> {
    let pointer = options.pointer.as_deref().unwrap_or_default();
    if !pointer.is_empty() && !pointer.starts_with('/') {
        return Err(Error::invalid("--pointer", "expected a JSON pointer, such as /total"));
    }
    let Some(request) = &options.count else {
        return Ok(options.count_command.as_ref().map(|command| Counter::command(command, pointer)));
    };
    let expected = "expected GET and a path, such as 'GET /orders', or POST, a path and a JSON body";
    let mut count = Count::new(request, pointer).map_err(|_| Error::invalid("--count", expected))?;
    let mut all = base.headers.clone();
    for name in base.key.header.iter().chain([&CONTENT_TYPE]) {
        all.remove(name);
    }
    all.extend(headers("--count-header", &options.count_headers)?);
    count.headers = all.iter().map(|(name, value)| (name.clone(), value.clone())).collect();
    Ok(Some(Counter::http(client("URL", &origin(base.client.url()), options)?, count)))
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
            for options in [options(host), as_other_url] {
                assert!(matches!(Target::new(options.clone()), Err(Error::Remote { .. })), "{host}");
                assert!(Target::new(Options { allow_remote: true, ..options }).is_ok(), "{host}");
            }
        }
        assert!(matches!(Target::new(options("localhost@api.invalid")), Err(Error::Invalid { .. })));
    }
}
