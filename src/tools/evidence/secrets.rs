//! Masks the credentials in what the lab, the probe, an import and `guard list` show and save.
//!
//! A secret is whatever grants access by itself. A secret is recognised by the name before it, by its place in a URL or
//! a command, or by its prefix, so some secrets may be missed. The probe also knows the credentials from its own
//! options, and passes them in as *declared* secrets.
//!
//! A [`Masker`] reads its input twice. The first [`MaskingPass`] collects the secrets, and the second replaces them,
//! even if no name such as `password` precedes them. Such an occurrence is an *echo*. In
//! `{"hint": "it is hunter22", "password": "hunter22"}`, the echo in the hint comes before the `password` field, so one
//! pass would miss it.
//!
//! A masker can also remember secrets from one input to the next, so that the password of a login is masked in a later
//! request. A *strict* masker, for short excerpts, masks more, and writes `[redacted]` instead of `[secret-1]`.

mod declared;
mod echoes;
mod names;
mod options;
mod pass;
mod scan;
mod shapes;

use std::collections::HashMap;

use retryscope_core::model::json::unquoted_text;
use serde_json::Value;

pub(crate) use self::declared::DeclaredSecrets;
use self::echoes::KnownSecrets;
pub(crate) use self::names::is_secret;
pub(crate) use self::pass::MaskingPass;
pub(crate) use self::shapes::is_token;
use super::Fingerprint;

const MASK_START: &str = "[secret-";
/// The mask of a [strict](Masker::strict) masker.
const UNNUMBERED_MASK: &str = "[redacted]";

/// Gives each secret its own mask, such as `[secret-1]`, so that masked values are equal only if the originals are.
#[derive(Clone, Debug, Default)]
pub(crate) struct Masker {
    number_by_secret: HashMap<Fingerprint, usize>,
    mode: Mode,
    /// The secrets of the earlier inputs of [`Masker::mask_and_remember`], in the order in which they were found.
    remembered: KnownSecrets,
    /// The length of `remembered` when each idempotency key was first seen, so that a retry can be masked like its
    /// first attempt.
    secret_count_at_first_attempt: HashMap<Fingerprint, usize>,
}

#[derive(Clone, Debug, Default)]
enum Mode {
    #[default]
    Ordinary,
    /// See [`Masker::strict`].
    Strict(DeclaredSecrets),
}

pub fn mask_text(text: &str) -> String {
    let mut text = text.to_owned();
    Masker::default().mask(|pass| pass.mask_text(&mut text));
    text
}

/// A command line without its secrets.
pub fn mask_command(words: Vec<String>) -> Vec<String> {
    let mut words = Value::from(words);
    Masker::default().mask(|pass| pass.mask_json(&mut words));
    words.as_array().into_iter().flatten().map(unquoted_text).collect()
}

/// Whether a value is a placeholder such as `[REDACTED]`, `<filtered>` or `****`.
pub(crate) fn is_redacted(text: &str) -> bool {
    const WORDS: [&str; 7] = ["redacted", "filtered", "masked", "hidden", "removed", "scrubbed", "sanitized"];
    let word = text.trim_matches(|letter: char| !letter.is_alphanumeric());
    let is_only_punctuation = word.is_empty();
    // `xxxx` is a placeholder, but a single `x` is a real value.
    let is_crossed_out = word.len() > 1 && word.chars().all(|letter| "xX".contains(letter));
    text.contains("***")
        || is_only_punctuation
        || is_crossed_out
        || WORDS.iter().any(|placeholder| word.eq_ignore_ascii_case(placeholder))
}

impl Masker {
    /// A masker for a short excerpt, in which masking too much costs little.
    ///
    /// Besides the usual secrets, it masks:
    ///
    /// - the declared secrets, wherever they occur;
    /// - every field with a word such as `auth` anywhere in its name;
    /// - the whole value of a secret field, even if it looks as harmless as `$TOKEN`.
    ///
    /// Each excerpt is masked by itself, so the masks have no numbers.
    pub(crate) fn strict(declared: DeclaredSecrets) -> Self {
        Self { mode: Mode::Strict(declared), ..Self::default() }
    }

    const fn is_strict(&self) -> bool {
        matches!(self.mode, Mode::Strict(_))
    }

    /// Masks an input in place. `visit` is called for each pass, and must hand it every part of the input.
    ///
    /// Returns whether the input may have changed.
    pub(crate) fn mask(&mut self, mut visit: impl FnMut(&mut MaskingPass<'_>)) -> bool {
        let secrets = MaskingPass::collect_secrets(self, &mut visit);
        self.replace(&secrets, &mut visit)
    }

    /// Like [`Self::mask`], and also masks the echoes of secrets from earlier inputs.
    pub(crate) fn mask_and_remember(
        &mut self,
        idempotency_key: Option<Fingerprint>,
        mut visit: impl FnMut(&mut MaskingPass<'_>),
    ) -> bool {
        let mut secrets = MaskingPass::collect_secrets(self, &mut visit);
        self.remembered.remember(&secrets);

        // A retry must be masked like its first attempt, or it would look like a changed request. So if three secrets
        // were known at the first attempt, the retry uses only the first three remembered secrets.
        let usable_count = match idempotency_key {
            Some(key) => *self.secret_count_at_first_attempt.entry(key).or_insert(self.remembered.len()),
            None => self.remembered.len(),
        };
        secrets.include_remembered(&self.remembered, usable_count);
        self.replace(&secrets, &mut visit)
    }

    fn replace(&mut self, secrets: &KnownSecrets, visit: &mut dyn FnMut(&mut MaskingPass<'_>)) -> bool {
        let may_have_secret = secrets.len() > 0 || self.is_strict();
        if may_have_secret {
            MaskingPass::replace_secrets(self, secrets, visit);
        }
        may_have_secret
    }

    fn mask_of(&mut self, secret: Fingerprint) -> String {
        if self.is_strict() {
            return UNNUMBERED_MASK.to_owned();
        }
        let next = self.number_by_secret.len() + 1;
        format!("{MASK_START}{}]", self.number_by_secret.entry(secret).or_insert(next))
    }
}
