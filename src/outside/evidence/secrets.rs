//! Masks the credentials in what the lab, the probe and an import show and save.
//!
//! This is best effort: a secret is recognised by the name before it, by its place in a URL or a command, or by its prefix.
//! The probe writes its own requests, so it also declares the credentials in them: see [`Masker::strict`].

mod declared;
mod names;
mod scan;

use std::borrow::Cow;
use std::collections::HashMap;

use serde_json::Value;

pub(crate) use self::declared::Declared;
pub(crate) use self::names::is_secret;
use super::Fingerprint;
use crate::model::json::plain;

const MASK_START: &str = "[secret-";
/// The mask of a strict masker.
const PLAIN_MASK: &str = "[redacted]";
/// How many of the secrets are also masked where nothing marks them. This keeps the time linear.
const ECHOED_MAX: usize = 64;
/// A shorter secret is masked only in its place, because the same letters may be in any text.
const ECHO_BYTES_MIN: usize = 6;
const CUT_ECHO_BYTES_MIN: usize = 3;

/// Gives each secret a number of its own, so that two masked values are equal only if the originals are.
#[derive(Clone, Debug, Default)]
pub(crate) struct Masker {
    numbers: HashMap<Fingerprint, usize>,
    /// The secrets that are also masked where nothing marks them, with their masks.
    echoed: Vec<(String, String)>,
    /// Only a strict masker has them.
    declared: Option<Declared>,
}

pub(crate) fn mask_text(text: &str) -> String {
    Masker::default().text(text)
}

/// Whether a value is a placeholder such as `[REDACTED]`, `<filtered>` or `****`.
pub(crate) fn is_redacted(text: &str) -> bool {
    const WORDS: [&str; 7] = ["redacted", "filtered", "masked", "hidden", "removed", "scrubbed", "sanitized"];
    let word = text.trim_matches(|letter: char| !letter.is_alphanumeric());
    let is_masked = text.contains("***") || (word.len() != 1 && word.chars().all(|letter| "xX".contains(letter)));
    is_masked || WORDS.iter().any(|placeholder| word.eq_ignore_ascii_case(placeholder))
}

impl Masker {
    /// A masker for a short excerpt, in which masking too much costs little.
    ///
    /// It also masks the declared secrets wherever they are, every field with a word such as `auth` anywhere in its
    /// name, and values that look like placeholders. Each excerpt is masked by itself, so the masks have no numbers.
    pub(crate) fn strict(declared: Declared) -> Self {
        Self { declared: Some(declared), ..Self::default() }
    }

    /// Whether a field with this name holds a secret.
    fn is_secret_field(&self, name: &str) -> bool {
        if self.declared.is_some() { declared::may_be_secret(name) } else { names::is_secret(name) }
    }

    /// Keeps the numbers, but no longer looks for quotations of the secrets so far.
    pub(crate) fn forget_echoes(&mut self) {
        self.echoed.clear();
    }

    /// `is_secret` says that a name marks the whole value as a secret.
    pub(crate) fn value(&mut self, value: &mut Value, is_secret: bool) {
        match value {
            Value::String(text) if is_secret && self.declared.is_some() => *text = self.mask(text),
            Value::String(text) if is_secret => *text = self.replace(text, scan::credential(text)),
            Value::String(text) => *text = self.text(text),
            Value::Number(_) if is_secret => *value = self.mask(&plain(value)).into(),
            Value::Array(items) => self.items(items, is_secret),
            Value::Object(members) => {
                // A header or a variable may be given as `{"name": "API_TOKEN", "value": "..."}`.
                let mut labels =
                    ["name", "key", "Name", "Key"].iter().filter_map(|label| members.get(*label)?.as_str());
                let labels_secret = labels.any(names::is_secret);
                for (name, mut member) in std::mem::take(members) {
                    let is_labelled = labels_secret && name.eq_ignore_ascii_case("value");
                    // The other details of a card, such as its expiry date, are no secret.
                    if let Some(number) = member.get_mut("number").filter(|_| names::is_card(&name)) {
                        self.value(number, true);
                    }
                    self.value(&mut member, is_secret || is_labelled || self.is_secret_field(&name));
                    members.insert(self.text(&name), member);
                }
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }

    /// A list may be a program with its arguments, or the name and value of a header.
    fn items(&mut self, items: &mut [Value], is_secret: bool) {
        let is_pair = items.len() == 2;
        let mut options = names::Options::default();
        let mut previous = String::new();
        for item in items {
            let word = item.as_str().unwrap_or_default().to_owned();
            options.note_program(&word);
            if let Some(password) = options.attached_password(&word) {
                *item = self.replace(&word, [password]).into();
            } else {
                let is_login = names::takes_login(&previous) && word.contains(':');
                let is_named = options.takes_secret(&previous) || (is_pair && names::is_secret(&previous));
                self.value(item, is_secret || is_login || is_named);
            }
            previous = word;
        }
    }

    /// Masks a text that may be a form, in which a value ends only at the next `&`.
    pub(crate) fn form(&mut self, form: &str) -> String {
        let mask_pair = |pair: &str| match pair.split_once('=') {
            Some((name, value)) if self.is_secret_field(name) => format!("{name}={}", self.mask(value)),
            _ => pair.to_owned(),
        };
        let pairs: Vec<String> = form.split('&').map(mask_pair).collect();
        self.text(&pairs.join("&"))
    }

    pub(crate) fn text(&mut self, text: &str) -> String {
        // Declared secrets come first, because the scanner might mask only a part of one.
        let text = &self.mask_declared(text);
        let mut masked = self.replace(text, scan::secrets(text));
        let mut echoed: Vec<_> = self.echoed.iter().collect();
        // Masking a part first would leave the rest of a longer secret.
        echoed.sort_by_key(|(secret, _)| std::cmp::Reverse(secret.len()));
        for (secret, mask) in echoed {
            for part in echoes(secret) {
                masked = replace_echo(&masked, part, mask);
            }
        }
        masked
    }

    /// Masks only the declared secrets.
    pub(crate) fn mask_declared<'a>(&self, text: &'a str) -> Cow<'a, str> {
        self.declared.as_ref().map_or(Cow::Borrowed(text), |declared| declared.replace(text, PLAIN_MASK).into())
    }

    /// `secrets` are slices of `text`, in order.
    fn replace<'a>(&mut self, text: &'a str, secrets: impl IntoIterator<Item = &'a str>) -> String {
        let mut masked = String::new();
        let mut end = 0;
        for secret in secrets {
            let start = scan::offset(text, secret);
            masked.extend([&text[end..start], &self.mask(secret)]);
            end = start + secret.len();
        }
        masked + &text[end..]
    }

    /// The mask for a text that is a secret as a whole.
    pub(crate) fn mask(&mut self, secret: &str) -> String {
        let next = self.numbers.len() + 1;
        let number = *self.numbers.entry(Fingerprint::of(secret)).or_insert(next);
        let mask = if self.declared.is_some() { PLAIN_MASK.to_owned() } else { format!("{MASK_START}{number}]") };
        if self.echoed.len() < ECHOED_MAX && !self.echoed.iter().any(|(known, _)| known == secret) {
            self.echoed.push((secret.to_owned(), mask.clone()));
        }
        mask
    }
}

/// What a result or a message may quote of a secret: all of it, the password of a login, or the value of a cookie.
fn echoes(secret: &str) -> impl Iterator<Item = &str> {
    let password = secret.split_once(':').map(|(_, password)| password);
    let parts = secret.split([':', ';', '=', ',', ' ', '"', '\'']).filter(|part| scan::looks_random(part));
    // An error such as `Invalid token: expired` looks like a name and its secret.
    let is_short_word = |part: &str| part.len() < 8 && part.bytes().all(|byte| byte.is_ascii_lowercase());
    let all = [secret].into_iter().chain(password).chain(parts).take(8);
    all.filter(move |part| part.len() >= ECHO_BYTES_MIN && !is_short_word(part) && !MASK_START.contains(part))
}

/// Replaces a secret everywhere, and its start at the end of a text that was cut short.
fn replace_echo(text: &str, secret: &str, mask: &str) -> String {
    let text = text.replace(secret, mask);
    let Some(kept) = text.strip_suffix("...") else { return text };
    let mut starts =
        (CUT_ECHO_BYTES_MIN..=secret.len().min(kept.len())).rev().filter_map(|length| secret.get(..length));
    match starts.find_map(|start| kept.strip_suffix(start)) {
        Some(before) => format!("{before}{mask}..."),
        None => text,
    }
}
