//! The request that `curl`, `wget`, `gh api`, `HTTPie` or PowerShell sends.
//!
//! All clients share one table of options. `is_api` means `gh api` or `glab api`, where a few options differ from
//! curl's. A *cluster* is several short options in one word, as in `-sSd`.

use std::collections::VecDeque;

use serde_json::{Map, Value};

use super::arguments::{Identity, structured};
use super::programs::Action;
use super::syntax::Input;
use crate::evidence::{fields, payload, words};
use crate::import::access::Access;
use crate::import::query;
use crate::import::tool_kind::ToolKind;

/// The short options of curl that take a value.
const CURL_VALUE_LETTERS: &str = "XHdFouwmAbcerTxKEYyzUCD";
const METHODS: &str = "GET HEAD POST PUT PATCH DELETE OPTIONS";

/// What an option sets.
#[derive(Clone, Copy)]
enum Part {
    Method,
    Url,
    Header,
    /// JSON, a form or text.
    Body,
    /// One `name=value`.
    Field,
    /// A value that does not change the request's meaning.
    Other,
}

impl Part {
    /// `None` for an option that is not known to take a value.
    fn of(option: &str, is_api: bool) -> Option<Self> {
        Some(match option {
            "-X" | "--request" | "--method" | "-Method" => Self::Method,
            "--url" | "-Uri" => Self::Url,
            "-H" | "--header" => Self::Header,
            "-d" | "--json" | "--post-data" | "--post-file" | "--body-data" | "--input" | "--raw" | "-Body" => {
                Self::Body
            }
            "-F" | "--form" | "--form-string" | "--data-urlencode" | "--field" | "--raw-field" => Self::Field,
            "-f" if is_api => Self::Field,
            "-q" | "-t" | "--jq" if is_api => Self::Other,
            "--output" | "--write-out" | "--user" | "--cookie" | "--cacert" | "--proxy" | "--auth" | "--timeout" => {
                Self::Other
            }
            _ if option.starts_with("--data") => Self::Body,
            _ if option.len() == 2 && option.ends_with(|letter| CURL_VALUE_LETTERS.contains(letter)) => Self::Other,
            _ => return None,
        })
    }
}

#[derive(Debug, Default)]
pub(super) struct Request {
    method: Option<String>,
    operands: VecDeque<String>,
    headers: Vec<String>,
    body: Map<String, Value>,
    has_body: bool,
}

impl Request {
    /// `None` if the program is not an HTTP client.
    pub(super) fn parse(program: &str, arguments: &[String], input: Option<&Input>) -> Option<Self> {
        let is_api = words::lists("gh glab", program) && arguments.first().is_some_and(|word| word == "api");
        let is_httpie = words::lists("http https xh", program);
        let is_client = words::lists("curl wget invoke-restmethod invoke-webrequest irm iwr", &program.to_lowercase());
        if !is_api && !is_httpie && !is_client {
            return None;
        }

        // HTTPie posts whatever it gets on its standard input.
        let mut request = Self { has_body: is_httpie && input.is_some(), ..Self::default() };
        let input = input.and_then(Input::text);
        let mut arguments = arguments[usize::from(is_api)..].iter().map(String::as_str);
        while let Some(word) = arguments.next() {
            if !word.starts_with('-') {
                if is_httpie {
                    request.add_httpie_item(word);
                } else {
                    request.operands.push_back(word.to_owned());
                }
                continue;
            }

            let (option, attached) = split_option(word, is_api);
            let is_cluster = program == "curl" && !word.starts_with("--");
            let without_value = &word[..word.len() - attached.map_or(0, str::len)];
            // `curl -G -d a=1` sends its data as the query of a `GET`.
            if word == "--get" || (is_cluster && without_value.contains('G')) {
                request.method.get_or_insert_with(|| "GET".to_owned());
            }
            if let Some(part) = Part::of(&option, is_api) {
                let value = attached.or_else(|| arguments.next()).unwrap_or_default();
                // `-d @-` and `--input -` read the standard input.
                request.set(part, if matches!(value, "@-" | "-") { input.unwrap_or(value) } else { value });
            }
        }

        if is_httpie && let Some(input) = input {
            request.set(Part::Body, input);
        }
        Some(request)
    }

    /// `METHOD URL Header:value field=value query==value`.
    fn add_httpie_item(&mut self, word: &str) {
        let separator = word.find([':', '=']).map(|at| &word[at..]).unwrap_or_default();
        if self.operands.is_empty() {
            self.set(if words::lists(METHODS, &word.to_uppercase()) { Part::Method } else { Part::Url }, word);
        } else if separator.starts_with(":=") {
            self.set(Part::Field, &word.replacen(":=", "=", 1));
        } else if separator.starts_with(':') {
            self.set(Part::Header, word);
        } else if !separator.starts_with("==") {
            self.set(Part::Field, word);
        }
    }

    fn set(&mut self, part: Part, value: &str) {
        self.has_body |= matches!(part, Part::Body | Part::Field);
        // `a=1&b=2` is a form. Prose, JSON and XML may contain `=` too.
        let is_form = || value.split_once('=').is_some_and(|(name, _)| !name.contains([' ', '{', '<']));
        match part {
            Part::Method => self.method = Some(value.to_uppercase()),
            Part::Url => self.operands.push_front(value.to_owned()),
            Part::Header => self.headers.push(value.to_owned()),
            Part::Body => match structured(value) {
                Value::Object(members) => self.body.extend(members),
                Value::String(_) if is_form() => {
                    let pairs = form_urlencoded::parse(value.as_bytes());
                    self.body.extend(pairs.map(|(name, value)| (name.into_owned(), value.into())));
                }
                other => _ = self.body.insert(query::RAW_BODY.to_owned(), other),
            },
            Part::Field => {
                let (name, value) = value.split_once('=').unwrap_or((query::RAW_BODY, value));
                self.body.insert(name.to_owned(), value.into());
            }
            Part::Other => {}
        }
    }

    /// An unknown option's value is among the operands too, so a number such as that of `--retry 3` is skipped.
    fn url(&self) -> &str {
        let operands = || self.operands.iter().filter(|word| word.parse::<f64>().is_err());
        operands().find(|word| word.contains("://")).or_else(|| operands().next()).map_or("", String::as_str)
    }

    /// `None` if the request is safe to repeat.
    pub(super) fn into_action(self, program: &str) -> Option<Action> {
        let method = self.method.as_deref().unwrap_or(if self.has_body { "POST" } else { "GET" });
        let url = self.url().to_owned();
        let body = Value::Object(self.body);
        if query::of_request(method, &url, &body) < Access::MayWrite {
            return None;
        }

        let mut identity = Identity { key: payload::find_key(&body), ..Identity::default() };
        for (name, value) in self.headers.iter().filter_map(|header| header.split_once(':')) {
            let name = name.to_lowercase();
            if !fields::is_credential(&name) && !words::lists("content-type accept user-agent", &name) {
                identity.add(&name, value.trim().into());
            }
        }
        identity.add("url", url.trim_matches('/').into());
        identity.add("body", body);
        Some(Action {
            subcommand: method.to_owned(),
            tool_kind: ToolKind::Http,
            ..Action::new(program, Access::MayWrite, identity)
        })
    }
}

/// The option that a word ends with, and a value that is attached to it: `--data=x`, `-XPOST`, `-sSd`.
fn split_option(word: &str, is_api: bool) -> (String, Option<&str>) {
    if word.starts_with("--") || Part::of(word, is_api).is_some() {
        let (option, value) = word.split_once('=').map_or((word, None), |(option, value)| (option, Some(value)));
        return (option.to_owned(), value);
    }
    match word.char_indices().find(|(_, letter)| CURL_VALUE_LETTERS.contains(*letter)) {
        Some((at, letter)) => (format!("-{letter}"), Some(&word[at + 1..]).filter(|value| !value.is_empty())),
        None => (word.to_owned(), None),
    }
}
