//! Masks the credentials in what the lab, the probe, an import and `guard list` show and save.
//!
//! A secret is whatever grants access by itself. This is best effort: it is recognised by the name before it, by its
//! place in a URL or a command, or by its prefix. The probe writes its own requests, so it also declares the
//! credentials in them.
//!
//! A [`Masker`] reads its input twice. The first [`Pass`] collects the secrets, and the second replaces them, also
//! where nothing marks them. Such a quotation is an *echo*. In `{"hint": "it is hunter22", "password": "hunter22"}`,
//! the hint has an echo, which comes before the place that shows it to be a secret.

mod declared;
mod echoes;
mod names;
mod pass;
mod scan;
mod shapes;

use std::collections::HashMap;

pub(crate) use self::declared::Declared;
use self::echoes::Echoes;
pub(crate) use self::names::is_secret;
pub(crate) use self::pass::Pass;
use super::Fingerprint;

const MASK_START: &str = "[secret-";
/// The mask of a strict masker.
const PLAIN_MASK: &str = "[redacted]";

/// Gives each secret a number of its own, so that two masked values are equal only if the originals are.
#[derive(Clone, Debug, Default)]
pub(crate) struct Masker {
    numbers: HashMap<Fingerprint, usize>,
    /// Only a strict masker has them.
    declared: Option<Declared>,
    /// The secrets of the earlier inputs of [`Masker::mask_next`].
    remembered: Echoes,
    /// How many of them were known at the first input about each subject.
    remembered_counts: HashMap<Fingerprint, usize>,
}

pub(crate) fn mask_text(text: &str) -> String {
    let mut text = text.to_owned();
    Masker::default().mask(|pass| pass.text(&mut text));
    text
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

    /// Masks an input, whose parts `visit` hands to a pass. Returns false if the input has no secret, and is unchanged.
    pub(crate) fn mask(&mut self, mut visit: impl FnMut(&mut Pass<'_>)) -> bool {
        let echoes = Pass::collect(self, &mut visit);
        self.replace(&echoes, &mut visit)
    }

    /// Like [`Self::mask`], and also masks the echoes of secrets from earlier inputs.
    ///
    /// Equal inputs about one `subject` get equal masks, whatever secrets have become known in between.
    pub(crate) fn mask_next(&mut self, subject: Option<Fingerprint>, mut visit: impl FnMut(&mut Pass<'_>)) -> bool {
        let mut echoes = Pass::collect(self, &mut visit);
        self.remembered.remember(&echoes);

        let known = self.remembered.len();
        let count = subject.map_or(known, |subject| *self.remembered_counts.entry(subject).or_insert(known));
        echoes.recall(&self.remembered, count);
        self.replace(&echoes, &mut visit)
    }

    fn replace(&mut self, echoes: &Echoes, visit: &mut dyn FnMut(&mut Pass<'_>)) -> bool {
        let may_have_secret = echoes.len() > 0 || self.declared.is_some();
        if may_have_secret {
            Pass::replace(self, echoes, visit);
        }
        may_have_secret
    }

    /// The mask for the secret with this fingerprint.
    fn mask_of(&mut self, secret: Fingerprint) -> String {
        if self.declared.is_some() {
            return PLAIN_MASK.to_owned();
        }
        let next = self.numbers.len() + 1;
        format!("{MASK_START}{}]", self.numbers.entry(secret).or_insert(next))
    }
}
