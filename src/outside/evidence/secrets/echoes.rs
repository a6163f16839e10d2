//! The secrets that are also masked where nothing marks them.
//!
//! For example, once `password=hunter22` has shown a secret, the message "hunter22 is wrong" has an *echo* of it.

use std::cmp::Reverse;

use super::{MASK_START, shapes};
use crate::evidence::Fingerprint;

/// How many secrets are collected from one input, and remembered from earlier ones. This keeps the time linear.
const SECRETS_MAX: usize = 64;
const PARTS_MAX: usize = 8;
/// A shorter secret is masked only in its place, because the same letters may be in any text.
const PART_BYTES_MIN: usize = 6;
/// A longer secret is not remembered, so that it does not slow down every later input.
const REMEMBERED_BYTES_MAX: usize = 4 * 1024;
/// The shortest start of a secret that is masked where a text was cut off, as in `hun...`.
const CUT_BYTES_MIN: usize = 3;

/// Secrets in the order in which they were found.
#[derive(Clone, Debug, Default)]
pub(super) struct Echoes(Vec<String>);

/// What a text may quote of a secret.
pub(super) struct Echo {
    part: String,
    pub(super) secret: Fingerprint,
}

impl Echoes {
    pub(super) const fn len(&self) -> usize {
        self.0.len()
    }

    pub(super) fn add(&mut self, secret: &str) {
        if self.0.len() < SECRETS_MAX && !self.0.iter().any(|known| known == secret) {
            self.0.push(secret.to_owned());
        }
    }

    /// Adds the secrets of an input to those of earlier ones.
    pub(super) fn remember(&mut self, input: &Self) {
        input.0.iter().filter(|secret| secret.len() <= REMEMBERED_BYTES_MAX).for_each(|secret| self.add(secret));
    }

    /// Adds the first `count` of the remembered secrets.
    pub(super) fn recall(&mut self, remembered: &Self, count: usize) {
        self.0.extend_from_slice(&remembered.0[..count]);
    }

    /// The longest comes first, because masking a part first would leave the rest of a longer secret.
    pub(super) fn in_masking_order(&self) -> Vec<Echo> {
        let mut echoes = Vec::new();
        for secret in &self.0 {
            let fingerprint = Fingerprint::of(secret);
            echoes.extend(parts(secret).map(|part| Echo { part: part.to_owned(), secret: fingerprint }));
        }
        echoes.sort_by_key(|echo| Reverse(echo.part.len()));
        echoes
    }
}

/// What a result or a message may quote of a secret: all of it, the password of a login, or the value of a cookie.
fn parts(secret: &str) -> impl Iterator<Item = &str> {
    let password = secret.split_once(':').map(|(_, password)| password);
    let pieces = secret.split([':', ';', '=', ',', ' ', '"', '\'']).filter(|piece| shapes::looks_random(piece));
    // An error such as `Invalid token: expired` looks like a name and its secret.
    let is_short_word = |part: &str| part.len() < 8 && part.bytes().all(|byte| byte.is_ascii_lowercase());
    let all = [secret].into_iter().chain(password).chain(pieces).take(PARTS_MAX);
    // Masking the password `secret` everywhere would garble the masks themselves, such as `[secret-1]`.
    all.filter(move |part| part.len() >= PART_BYTES_MIN && !is_short_word(part) && !MASK_START.contains(part))
}

impl Echo {
    /// Replaces the echo everywhere, and its start at the end of a text that was cut short.
    pub(super) fn replace(&self, text: &mut String, mut mask: impl FnMut() -> String) {
        if text.contains(&self.part) {
            *text = text.replace(&self.part, &mask());
        }

        let Some(kept) = text.strip_suffix("...") else { return };
        let lengths = (CUT_BYTES_MIN..=self.part.len().min(kept.len())).rev();
        if let Some(before) = lengths.filter_map(|length| self.part.get(..length)).find_map(|it| kept.strip_suffix(it))
        {
            *text = format!("{before}{}...", mask());
        }
    }
}
