//! One reading of a masker's input. The first collects the secrets and changes nothing, and the second replaces them.
//!
//! An *echo* is a known secret in a place where nothing marks it, such as a password that an error quotes. *Declared*
//! secrets are those that the user passed in options. Only a *strict* masker has them, and it masks more readily.

use retryscope_core::model::json::plain;
use serde_json::{Map, Value};

use super::echoes::{Echo, Echoes};
use super::names::{self, Secrecy};
use super::{Masker, PLAIN_MASK, declared, scan, shapes};
use crate::evidence::{Fingerprint, fields};

/// The limits on the idempotency keys that are recognised where a text quotes them.
const KEYS_MAX: usize = 8;
const KEY_BYTES_MAX: usize = 255;

pub(crate) struct Pass<'a> {
    masker: &'a mut Masker,
    stage: Stage,
    keys: Vec<String>,
}

enum Stage {
    Collecting(Echoes),
    Replacing(Vec<Echo>),
}

impl<'a> Pass<'a> {
    pub(super) fn collect(masker: &'a mut Masker, visit: &mut dyn FnMut(&mut Pass<'_>)) -> Echoes {
        let mut pass = Self { masker, stage: Stage::Collecting(Echoes::default()), keys: Vec::new() };
        visit(&mut pass);
        match pass.stage {
            Stage::Collecting(echoes) => echoes,
            Stage::Replacing(_) => unreachable!("a pass keeps its stage"),
        }
    }

    pub(super) fn replace(masker: &'a mut Masker, echoes: &Echoes, visit: &mut dyn FnMut(&mut Pass<'_>)) {
        visit(&mut Self { masker, stage: Stage::Replacing(echoes.in_masking_order()), keys: Vec::new() });
    }

    /// Any text: a command, a URL, code or a message.
    pub(crate) fn text(&mut self, text: &mut String) {
        // Declared secrets come first, because the scanner might mask only a part of one.
        self.declared(text);
        let mut secrets = scan::secrets(text);
        secrets.retain(|secret| !self.is_inside_key(text, secret));
        if let Some(masked) = self.hide_all(text, secrets) {
            *text = masked;
        }
        self.echoes(text);
    }

    /// An idempotency key. People need it to find a request, so it loses only a well-known token or an echo.
    ///
    /// Visit the keys first, so that they also stay readable where a text quotes them.
    pub(crate) fn key(&mut self, key: &mut String) {
        let tokens = scan::well_known_tokens(key);
        if tokens.is_empty() && self.keys.len() < KEYS_MAX && key.len() <= KEY_BYTES_MAX && !self.keys.contains(key) {
            self.keys.push(key.clone());
        }
        if let Some(masked) = self.hide_all(key, tokens) {
            *key = masked;
        }
        self.declared(key);
        self.echoes(key);
    }

    /// A text that is a secret as a whole.
    pub(crate) fn secret(&mut self, secret: &mut String) {
        if let Some(mask) = self.hide(secret) {
            *secret = mask;
        }
    }

    /// The value of a header that is not shown, but whose credential may have echoes.
    pub(crate) fn hidden_credential(&mut self, value: &str) {
        // A signature lists parts that are no secrets, such as the path in a Digest header.
        let secret = scan::credential(value).filter(|secret| !secret.contains([' ', ',']));
        if let (Stage::Collecting(echoes), Some(secret)) = (&mut self.stage, secret) {
            echoes.add(secret);
        }
    }

    /// A text that may be a form, in which a value ends only at the next `&`.
    pub(crate) fn form(&mut self, form: &mut String) {
        let pairs = form.split('&').filter_map(|pair| pair.split_once('='));
        let secrets = pairs.filter(|(name, value)| self.secrecy(name).covers(value)).map(|(_, value)| value).collect();
        if let Some(masked) = self.hide_all(form, secrets) {
            *form = masked;
        }
        self.text(form);
    }

    pub(crate) fn value(&mut self, value: &mut Value) {
        self.named_value(value, Secrecy::None);
    }

    /// Masks only the declared secrets.
    pub(crate) fn declared(&mut self, text: &mut String) {
        if let (Stage::Replacing(_), Some(declared)) = (&self.stage, &self.masker.declared) {
            *text = declared.replace(text, PLAIN_MASK);
        }
    }

    /// `secrecy` is what the names above the value say about it.
    fn named_value(&mut self, value: &mut Value, secrecy: Secrecy) {
        match value {
            Value::String(text) if secrecy.covers(text) => self.named_secret(text),
            Value::String(text) => self.text(text),
            Value::Number(_) if secrecy == Secrecy::Always => {
                if let Some(mask) = self.hide(&plain(value)) {
                    *value = mask.into();
                }
            }
            Value::Array(items) => self.items(items, secrecy),
            Value::Object(members) => self.members(members, secrecy),
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }

    /// Keeps a scheme such as `Bearer` and a placeholder, unless the masker is strict.
    fn named_secret(&mut self, text: &mut String) {
        let secret = if self.masker.declared.is_some() { Some(text.as_str()) } else { scan::credential(text) };
        if let Some(masked) = self.hide_all(text, Vec::from_iter(secret)) {
            *text = masked;
        }
    }

    fn members(&mut self, members: &mut Map<String, Value>, outer: Secrecy) {
        // A header or a variable may be given as `{"name": "API_TOKEN", "value": "..."}`.
        let labels = ["name", "key", "Name", "Key"].iter().filter_map(|label| members.get(*label)?.as_str());
        let by_label = labels.map(names::secrecy).max().unwrap_or(Secrecy::None);
        // In OAuth, a code can be exchanged for a token.
        let is_grant = members.contains_key("grant_type") || members.contains_key("grantType");

        let mut renamed = Vec::new();
        for (name, member) in members.iter_mut() {
            let mut secrecy = outer.max(self.secrecy(name));
            if name.eq_ignore_ascii_case("value") {
                secrecy = secrecy.max(by_label);
            } else if is_grant && name == "code" {
                secrecy = Secrecy::Always;
            }
            self.member(name, member, secrecy);

            // A name can hold a secret too, as in a map from tokens to users.
            let mut shown_name = name.clone();
            self.text(&mut shown_name);
            if shown_name != *name {
                renamed.push((name.clone(), shown_name));
            }
        }
        for (name, shown_name) in renamed {
            let member = members.remove(&name).unwrap_or_default();
            members.insert(shown_name, member);
        }
    }

    fn member(&mut self, name: &str, member: &mut Value, secrecy: Secrecy) {
        // The other details of a card, such as its expiry date, are no secret.
        if let Some(number) = member.get_mut("number")
            && names::is_card(name)
        {
            self.named_value(number, Secrecy::Always);
        }
        match member {
            Value::String(key) if secrecy == Secrecy::None && fields::is_key(name) => self.key(key),
            _ => self.named_value(member, secrecy),
        }
    }

    /// A list may be a program with its arguments, or the name and value of a header.
    fn items(&mut self, items: &mut [Value], outer: Secrecy) {
        let is_pair = items.len() == 2;
        let mut options = names::Options::default();
        let mut previous = String::new();
        for item in items {
            let word = item.as_str().unwrap_or_default().to_owned();
            options.note_program(&word);
            if let Some(password) = options.attached_password(&word) {
                if let Some(masked) = self.hide_all(&word, vec![password]) {
                    *item = masked.into();
                }
            } else {
                let is_login = names::takes_login(&previous) && word.contains(':');
                // `["./auth.sh", "start"]` is a command, although it looks like a secret header and its value.
                let is_script = previous.contains(['/', '\\']) || shapes::is_file_name(&previous);
                let is_header = is_pair && !is_script && names::is_secret(&previous);
                let is_secret = is_login || is_header || options.takes_secret(&previous);
                self.named_value(item, if is_secret { Secrecy::Always } else { outer });
            }
            previous = word;
        }
    }

    fn secrecy(&self, name: &str) -> Secrecy {
        if self.masker.declared.is_some() && declared::may_be_secret(name) {
            Secrecy::Always
        } else {
            names::secrecy(name)
        }
    }

    /// Whether a slice of `text` is only a part of a quoted idempotency key, as `welcome:ann` is of
    /// `welcome:ann@shop.test`.
    fn is_inside_key(&self, text: &str, part: &str) -> bool {
        let start = scan::offset(text, part);
        self.keys.iter().filter(|key| key.len() > part.len()).any(|key| {
            let key_start = key.find(part).and_then(|at| start.checked_sub(at));
            key_start.and_then(|at| text.get(at..)).is_some_and(|rest| rest.starts_with(key.as_str()))
        })
    }

    /// Collects a secret, or returns its mask.
    fn hide(&mut self, secret: &str) -> Option<String> {
        match &mut self.stage {
            Stage::Collecting(echoes) => {
                echoes.add(secret);
                None
            }
            Stage::Replacing(_) => Some(self.masker.mask_of(Fingerprint::of(secret))),
        }
    }

    /// `secrets` are slices of `text`, in order. Returns `None` if the text stays as it is.
    fn hide_all(&mut self, text: &str, secrets: Vec<&str>) -> Option<String> {
        let mut masked = String::new();
        let mut end = 0;
        for secret in secrets {
            let Some(mask) = self.hide(secret) else { continue };
            let start = scan::offset(text, secret);
            masked.extend([&text[end..start], &mask]);
            end = start + secret.len();
        }
        (!masked.is_empty()).then(|| masked + &text[end..])
    }

    fn echoes(&mut self, text: &mut String) {
        let Stage::Replacing(echoes) = &self.stage else { return };
        for echo in echoes {
            echo.replace(text, || self.masker.mask_of(echo.secret));
        }
    }
}
