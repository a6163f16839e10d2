//! Finds the secrets in JSON, where a value's surroundings say whether it is one.
//!
//! Those surroundings, usually the member's name, give each value a [`Secrecy`]:
//!
//! | Name | Secrecy | What is masked |
//! |---|---|---|
//! | `city` | `None` | Only what would be masked in any text |
//! | `stripe_key` | `IfGenerated` | Also a value like `x9Qf27LmZ0pW4b`, but not `payment-processor` |
//! | `password` | `Always` | Also an ordinary word or a number |
//!
//! If several rules apply, `max` picks the one that masks the most.
//!
//! Each input passes through these methods twice. The first pass only collects the secrets, and changes nothing. The
//! second replaces each secret with a *mask*, such as `[secret-1]`.

use retryscope_core::model::json::unquoted_text;
use serde_json::{Map, Value};

use super::MaskingPass;
use crate::evidence::fields;
use crate::evidence::secrets::names::{self, Secrecy};
use crate::evidence::secrets::options::{CommandOptions, takes_login};
use crate::evidence::secrets::{scan, shapes};

impl MaskingPass<'_> {
    pub(crate) fn mask_json(&mut self, value: &mut Value) {
        self.mask_nested_value(value, Secrecy::None);
    }

    /// `secrecy` comes from the names of the enclosing members. For example, everything inside `credentials` is secret.
    fn mask_nested_value(&mut self, value: &mut Value, secrecy: Secrecy) {
        match value {
            Value::String(text) if secrecy.makes_secret(text) => self.mask_credential(text),
            Value::String(text) => self.mask_text(text),
            Value::Number(_) if secrecy == Secrecy::Always => {
                if let Some(mask) = self.collect_or_mask(&unquoted_text(value)) {
                    *value = mask.into();
                }
            }
            Value::Array(items) => self.mask_items(items, secrecy),
            Value::Object(members) => self.mask_members(members, secrecy),
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }

    /// Masks the value of a secret field. A [strict](crate::evidence::secrets) masker masks all of it. Any
    /// other masker leaves a scheme such as `Bearer`, or a placeholder such as `$TOKEN`, readable.
    fn mask_credential(&mut self, text: &mut String) {
        let secret = if self.masker.is_strict() { Some(text.as_str()) } else { scan::credential(text) };
        if let Some(masked) = self.mask_slices(text, Vec::from_iter(secret)) {
            *text = masked;
        }
    }

    fn mask_members(&mut self, members: &mut Map<String, Value>, inherited: Secrecy) {
        // A header or a variable may be given as `{"name": "API_TOKEN", "value": "..."}`.
        let labels = ["name", "key", "Name", "Key"].iter().filter_map(|field| members.get(*field)?.as_str());
        let by_label = labels.map(names::secrecy).max().unwrap_or(Secrecy::None);
        // `grant_type` marks an OAuth request. Its member `code` is a secret, because it can be exchanged for a token.
        let is_grant = members.contains_key("grant_type") || members.contains_key("grantType");

        let mut renamed = Vec::new();
        for (name, member) in members.iter_mut() {
            let by_siblings = if name.eq_ignore_ascii_case("value") {
                by_label
            } else if is_grant && name == "code" {
                Secrecy::Always
            } else {
                Secrecy::None
            };
            let secrecy = inherited.max(self.secrecy_of_name(name)).max(by_siblings);
            self.mask_member(name, member, secrecy);

            // A name can hold a secret too, as in a map from tokens to users.
            let mut shown_name = name.clone();
            self.mask_text(&mut shown_name);
            if shown_name != *name {
                renamed.push((name.clone(), shown_name));
            }
        }
        for (name, shown_name) in renamed {
            let member = members.remove(&name).unwrap_or_default();
            members.insert(shown_name, member);
        }
    }

    fn mask_member(&mut self, name: &str, member: &mut Value, secrecy: Secrecy) {
        // In `"card": {"number": …, "exp_year": …}`, only the number is a secret.
        // The `match` below visits the number again, but masking a value twice changes nothing.
        if let Some(number) = member.get_mut("number")
            && names::is_card(name)
        {
            self.mask_nested_value(number, Secrecy::Always);
        }
        match member {
            // People need an idempotency key to find a request, so only known secrets and tokens in it are masked.
            Value::String(key) if secrecy == Secrecy::None && fields::is_key(name) => self.mask_idempotency_key(key),
            _ => self.mask_nested_value(member, secrecy),
        }
    }

    /// An item may mark the next as a secret, in a command (`["tool", "--token", "abc"]`) or in a header
    /// (`["Authorization", "abc"]`).
    fn mask_items(&mut self, items: &mut [Value], inherited: Secrecy) {
        let is_pair = items.len() == 2;
        let mut options = CommandOptions::default();
        let mut previous = String::new();
        for item in items {
            let word = item.as_str().unwrap_or_default().to_owned();
            // `-pabc` has an attached password after `mysql`, but not after most other programs.
            for part in word.split_inclusive('/') {
                options.remember_if_known_program(part.trim_end_matches('/'), part.ends_with('/'));
            }
            if let Some(password) = options.attached_password(&word) {
                if let Some(masked) = self.mask_slices(&word, vec![password]) {
                    *item = masked.into();
                }
            } else if introduces_secret(&previous, &word, &options) || (is_pair && is_secret_header(&previous)) {
                self.mask_nested_value(item, Secrecy::Always);
            } else {
                self.mask_nested_value(item, inherited);
            }
            previous = word;
        }
    }
}

/// True for `--token abc` and `-u ann:abc`, but not for `-u ann`.
fn introduces_secret(option: &str, value: &str, options: &CommandOptions) -> bool {
    (takes_login(option) && value.contains(':')) || options.takes_secret(option)
}

fn is_secret_header(name: &str) -> bool {
    // `["./auth.sh", "start"]` is a command, although it looks like a secret header and its value.
    let is_script = name.contains(['/', '\\']) || shapes::is_file_name(name);
    !is_script && names::is_secret(name)
}
