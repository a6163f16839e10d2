//! Keeps credentials out of reports and records.
//!
//! Request headers, queries and commands are never shown. Bodies are, and a service may echo a credential in one.

use std::cmp::Reverse;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde::de::IgnoredAny;
use serde_json::Value;

use super::Options;
use super::json_text::{self, DEPTH_MAX, Member};
use crate::evidence::fields;
use crate::model::Text;

const MASK: &str = "[redacted]";
const EXCERPT_CHARS: usize = 400;
/// Masking shorter values would garble ordinary text.
const SECRET_BYTES_MIN: usize = 4;
/// Any other header may be a credential under a name that we do not know.
const PUBLIC_HEADERS: [&str; 5] = ["accept", "accept-encoding", "content-type", "host", "user-agent"];

#[derive(Default)]
pub(super) struct Redactor {
    /// Longest first, so that masking a part cannot leave the rest of a longer secret.
    secrets: Vec<String>,
}

impl Redactor {
    pub(super) fn new(options: &Options) -> Self {
        let mut redactor = Self::default();
        let headers = options.headers.iter().chain(&options.other_user).chain(&options.count_headers);
        for (name, value) in headers.filter_map(|header| header.split_once(':')) {
            if !PUBLIC_HEADERS.contains(&name.to_ascii_lowercase().as_str()) {
                redactor.add_header(value.trim());
            }
        }
        for url in options.other_url.iter().chain(&options.second_url).chain(&options.count).chain([&options.url]) {
            let query = url.split_once('?').unwrap_or_default().1;
            form_fields(query).for_each(|(_, value)| redactor.add(value));
        }
        for body in options.data.iter().chain(&options.other_data).chain(&options.failing_data) {
            mask_fields(&body.replace("{{unique}}", "1"), &mut |secret| redactor.add(secret));
        }
        options.count_command.iter().for_each(|command| redactor.add(command));
        redactor.secrets.sort_by_key(|secret| Reverse(secret.len()));
        redactor
    }

    fn add_header(&mut self, value: &str) {
        self.add(value);
        value.split([' ', ';', ',', '=', '"']).for_each(|part| self.add(part));
        if let Some(login) = value.strip_prefix("Basic ").and_then(|encoded| BASE64_STANDARD.decode(encoded).ok()) {
            String::from_utf8_lossy(&login).splitn(2, ':').for_each(|part| self.add(part));
        }
    }

    fn add(&mut self, secret: &str) {
        if secret.len() >= SECRET_BYTES_MIN && !["true", "false"].contains(&secret) {
            let json_escaped = secret.replace('\\', "\\\\").replace('"', "\\\"");
            let url_encoded = secret.replace('+', "%2B").replace('/', "%2F").replace('=', "%3D");
            let url_decoded = secret.replace("%2B", "+").replace("%2F", "/").replace("%3D", "=");
            self.secrets.extend([secret.to_owned(), json_escaped, url_encoded, url_decoded]);
            self.secrets.dedup();
        }
    }

    /// A short, printable line without the known secrets.
    pub(super) fn text(&self, text: &str) -> String {
        let masked = self.secrets.iter().fold(text.to_owned(), |text, secret| text.replace(secret, MASK));
        let mut line = masked.split_whitespace().collect::<Vec<_>>().join(" ");
        if let Some((end, _)) = line.char_indices().nth(EXCERPT_CHARS) {
            line.replace_range(end.., "...");
        }
        Text::new(&line).to_string()
    }

    /// Like [`text`](Self::text), and also masks fields such as `client_secret`.
    pub(super) fn body(&self, body: &str) -> String {
        self.text(&mask_fields(body, &mut |_| {}))
    }
}

fn form_fields(form: &str) -> impl Iterator<Item = (&str, &str)> {
    form.split('&').filter_map(|pair| pair.split_once('='))
}

/// Masks the credential fields of a JSON or form body, and passes their values to `found`.
fn mask_fields(body: &str, found: &mut dyn FnMut(&str)) -> String {
    if serde_json::from_str::<IgnoredAny>(body).is_ok() {
        return mask_json(body.trim(), false, DEPTH_MAX, found);
    }
    let mask_pair = |pair: &str| match pair.split_once('=') {
        Some((name, value)) if fields::is_credential(name) => {
            found(value);
            format!("{name}={MASK}")
        }
        _ => pair.to_owned(),
    };
    body.split('&').map(mask_pair).collect::<Vec<_>>().join("&")
}

/// Writes JSON compactly, with its members sorted. Numbers keep their spelling, and deeper levels are left out.
fn mask_json(json: &str, is_secret: bool, depth: usize, found: &mut dyn FnMut(&str)) -> String {
    let Some(depth) = depth.checked_sub(1) else { return "...".to_owned() };
    if let Some(mut members) = json_text::members(json) {
        members.sort_by_cached_key(Member::name);
        let text = |member: &Member<'_>| {
            let name = member.name();
            let value = mask_json(member.value, is_secret || fields::is_credential(&name), depth, found);
            format!("{}:{value}", Value::from(name))
        };
        return format!("{{{}}}", members.iter().map(text).collect::<Vec<_>>().join(","));
    }
    if let Some(items) = json_text::items(json) {
        let items: Vec<String> = items.iter().map(|item| mask_json(item, is_secret, depth, found)).collect();
        return format!("[{}]", items.join(","));
    }
    // A string loses its escapes, which could hide a known secret.
    let string = serde_json::from_str::<String>(json).ok();
    if is_secret && !["true", "false", "null"].contains(&json) {
        found(string.as_deref().unwrap_or(json));
        return Value::from(MASK).to_string();
    }
    string.map_or_else(|| json.to_owned(), |string| Value::from(string).to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn echoed_credentials_are_masked() {
        let redactor = Redactor::new(&Options {
            url: "http://localhost/?sig=in-query".to_owned(),
            headers: ["Authorization: Basic YW5uOmh1bnRlcjI=", "Cookie: a=in/cookie; b=2", "X-Odd: in-header"]
                .map(Into::into)
                .into(),
            data: Some(r#"{"n":{{unique}},"password":"in-body"}"#.to_owned()),
            ..Options::default()
        });
        for secret in ["in-query", "hunter2", r"in\/cookie", "in%2Fcookie", "in-header", "in-body"] {
            assert_eq!(redactor.body(&format!(r#"{{"echo":"got {secret}"}}"#)), r#"{"echo":"got [redacted]"}"#);
        }
        assert_eq!(redactor.body("id=1&access_token=issued"), "id=1&access_token=[redacted]");
        assert!(!redactor.body(&format!("{}hunter2", "x".repeat(EXCERPT_CHARS - 4))).contains("hunt"));
        assert_eq!(redactor.body(r#"{"price": 49.50, "a": [1e3]}"#), r#"{"a":[1e3],"price":49.50}"#);
        assert!(!redactor.body("\x1b[2J").contains('\x1b'));
    }
}
