//! Finds the secrets in a text of any kind: a command, a URL, code, JSON or a message. The text may be cut short.
//!
//! The scanner goes from word to word. A *word* is a run of letters, digits, `_`, `.` and `-`. A word may be a secret
//! itself, as `sk_live_…` is, or introduce one, as `password` and `--token` do. [`values`] then finds the end of the
//! secret, and the scan goes on from there.
//!
//! In `curl -H "Authorization: Bearer abc" /orders`, the word `Authorization` names a secret, its value is
//! `Bearer abc`, and the credential in that value is `abc`.

mod values;

use self::values::{bare_word, named_value, quoted, until, value};
use super::names::{self, Options, Secrecy};
use super::shapes;
use super::{MASK_START, is_redacted};
use crate::evidence::{fields, words};

const QUOTES: [char; 3] = ['"', '\'', '`'];
/// The words before the credential in an `Authorization` header.
const SCHEMES: &str = "bearer basic token digest negotiate apikey bot key oauth";
/// How the tokens of widely used services start. `eyJ` starts a JSON Web Token.
const TOKEN_PREFIXES: &str = "sk- sk_ rk_ whsec_ ghp_ gho_ ghs_ ghu_ ghr_ github_pat_ glpat- xox xapp- AKIA ASIA AIza ya29. \
    eyJ npm_ pypi- hf_ SG. shpat_ ntn_ secret_ sbp_";
const TOKEN_BYTES_MIN: usize = 16;
/// The words of a path after which a token lets anyone in, as in `/reset-password/TOKEN`.
const ACCESS_WORDS: &str = "reset password invite invites invitation invitations magic verify confirm activate \
    unsubscribe token tokens key secret upload uploads resumable";

/// The secrets, as slices of `text` in order.
pub(super) fn secrets(text: &str) -> Vec<&str> {
    // Most names and values are one short word, which neither is a token nor introduces one.
    if text.len() < TOKEN_BYTES_MIN && !text.starts_with('-') && text.chars().all(is_word_letter) {
        return Vec::new();
    }

    let pipes_password = text.contains("--password-stdin") || text.contains("--with-token");
    let mut scanner = Scanner { text, options: Options::default(), follows_access_word: false, pipes_password };
    let mut found = Vec::new();
    let mut end = 0;
    while let Some(word) = scanner.next_word(end) {
        let secret = scanner.secret_at(word).and_then(credential);
        let consumed = secret.unwrap_or(word);
        end = offset(text, consumed) + consumed.len();
        found.extend(secret);
    }
    found
}

/// The tokens in a text that their prefix alone gives away, as slices of it in order.
pub(super) fn well_known_tokens(text: &str) -> Vec<&str> {
    text.split(|letter| !is_word_letter(letter)).filter(|word| has_token_prefix(word)).collect()
}

/// The secret in a value: what follows a scheme such as `Bearer`. `None` for a variable or a placeholder.
pub(super) fn credential(value: &str) -> Option<&str> {
    let secret = value.split_once(' ').filter(|(scheme, _)| is_scheme(scheme)).map_or(value, |(_, secret)| secret);
    let name = secret.strip_prefix('$').map(|name| name.trim_matches(['{', '}']));
    let is_variable = name.is_some_and(|name| name.chars().all(|letter| letter.is_ascii_uppercase() || letter == '_'));
    let is_placeholder =
        is_redacted(secret) || secret.starts_with(MASK_START) || words::lists("true false null None", secret);
    (!is_variable && !is_placeholder).then_some(secret)
}

/// Where `part`, which is a slice of `text`, starts.
pub(super) fn offset(text: &str, part: &str) -> usize {
    part.as_ptr().addr() - text.as_ptr().addr()
}

const fn is_word_letter(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '_' | '.' | '-')
}

struct Scanner<'a> {
    text: &'a str,
    options: Options,
    /// Whether an earlier part of the current URL says that its path holds a credential, as a webhook's does.
    follows_access_word: bool,
    /// Whether a program in the text reads a password from its standard input.
    pipes_password: bool,
}

impl<'a> Scanner<'a> {
    fn next_word(&mut self, from: usize) -> Option<&'a str> {
        let rest = &self.text[from..];
        let (gap, rest) = rest.split_at(rest.find(is_word_letter)?);
        let word = until(rest, |letter| !is_word_letter(letter));
        // An escaped line break is not a part of the word after it.
        let word = word.strip_prefix('n').filter(|word| gap.ends_with('\\') && !word.is_empty()).unwrap_or(word);
        self.follows_access_word =
            gap == "/" && (self.follows_access_word || opens_access_path(&self.text[..from], rest));
        self.options.note_program(word);
        Some(word)
    }

    /// The secret that a word is, or that it introduces. The first form that the word fits decides.
    fn secret_at(&self, word: &'a str) -> Option<&'a str> {
        let (before, from_word) = self.text.split_at(offset(self.text, word));
        let after = &from_word[word.len()..];
        if (self.follows_access_word && is_path_token(word)) || has_token_prefix(word) {
            Some(word.trim_end_matches('.'))
        } else if word == "-----BEGIN" {
            private_key(after)
        } else if let Some(address) = after.strip_prefix("://") {
            user_information(address)
        } else if word.starts_with('-') {
            self.option_value(word, from_word)
        } else if is_telegram_bot(word) {
            Some(until(after.strip_prefix(':')?, |letter| letter == '/' || letter.is_whitespace()))
        } else if word == "Bearer" {
            // A shell may join the token from another quotation.
            Some(bare_word(after.strip_prefix(' ')?.trim_start_matches(QUOTES)))
        } else if let Some(secret) = named_secret(before, word, after) {
            Some(secret)
        } else if word == "echo" && self.pipes_password {
            value(after.trim_start_matches(" -n").trim_start())
        } else if may_be_user_name(before, after) {
            login_without_scheme(word, from_word)
        } else if word.eq_ignore_ascii_case("identified") {
            // MySQL's `IDENTIFIED BY 'password'`.
            quoted(after.get(" BY ".len()..)?)
        } else {
            None
        }
    }

    /// The secret in `--password VALUE`, `-pVALUE`, `--user NAME:VALUE` or `-uNAME:VALUE`.
    fn option_value(&self, option: &'a str, from_option: &'a str) -> Option<&'a str> {
        let next = || {
            value(from_option[option.len()..].trim_start_matches([' ', '=']).trim_start_matches("\\\n").trim_start())
        };
        if self.options.takes_secret(option) {
            next().filter(|value| !value.starts_with("--"))
        } else if self.options.attached_password(option).is_some() {
            value(&from_option["-p".len()..])
        } else if names::takes_login(option) {
            next().filter(|login| login.contains(':'))
        } else {
            value(from_option.strip_prefix("-u")?).filter(|login| login.contains(':'))
        }
    }
}

/// Whether the last word of `before` makes a token in the rest of its path a credential.
fn opens_access_path(before: &str, rest: &str) -> bool {
    let word = before.rsplit(|letter| !is_word_letter(letter)).next().unwrap_or_default();
    // Without its host, Slack's webhook is known only by the ids of its team and its bot.
    let is_slack = word == "services" && rest.starts_with('T') && until(rest, char::is_lowercase).contains("/B");
    let words = words::split(word);
    is_slack || words.iter().any(|word| word.contains("hook") || words::lists(ACCESS_WORDS, word))
}

/// Whether a part of a path is no name of a route, a file or an object.
fn is_path_token(word: &str) -> bool {
    let word = word.trim_end_matches('.');
    word.len() >= TOKEN_BYTES_MIN
        && !shapes::is_made_of_words(word)
        && !shapes::is_object_id(word)
        && !shapes::is_file_name(word)
}

/// The secret after a word, if that word is its name.
fn named_secret<'a>(before: &str, word: &str, after: &'a str) -> Option<&'a str> {
    // A route or a file, as in `/v1/token:refresh` and `src/auth.rs:12`.
    let is_in_path = before.ends_with('/') && after.starts_with(':') && !after.starts_with(": ");
    if after.is_empty() || is_in_path {
        return None;
    }
    let secrecy = if is_secret_in_context(before, word) { Secrecy::Always } else { names::secrecy(word) };
    match secrecy {
        Secrecy::None => None,
        Secrecy::IfGenerated => named_value(before, until_token_limit(after)).filter(|value| secrecy.covers(value)),
        Secrecy::Always => named_value(before, after),
    }
}

/// A value that turns out to be no secret is scanned again, so only a bounded part of it may be read.
fn until_token_limit(text: &str) -> &str {
    const TOKEN_BYTES_MAX: usize = 512;
    let end = (0..=TOKEN_BYTES_MAX.min(text.len())).rev().find(|at| text.is_char_boundary(*at));
    &text[..end.unwrap_or_default()]
}

/// Whether the word between two texts may begin `user:password@host`. A key such as `refund:ann@shop.test` does not.
fn may_be_user_name(before: &str, after: &str) -> bool {
    after.starts_with(':') && !before.ends_with([':', '/']) && !follows_key_name(before)
}

/// Whether a text ends with the name of an idempotency key, as in `Idempotency-Key: ` and `"clientToken":"`.
fn follows_key_name(before: &str) -> bool {
    before.rsplit(|letter| !is_word_letter(letter)).find(|word| !word.is_empty()).is_some_and(fields::is_key)
}

/// Some names mean a secret only in a query, and `key` also does after the word `API`.
fn is_secret_in_context(before: &str, word: &str) -> bool {
    (before.ends_with(['?', '&']) && names::is_secret_parameter(word)) || (before.ends_with("API ") && word == "key")
}

/// The start of `user:password@host`, but not of `mailto:ann@shop.test`.
fn login_without_scheme<'a>(user: &str, text: &'a str) -> Option<&'a str> {
    let login = until(text, |letter| letter.is_whitespace() || QUOTES.contains(&letter) || "@/,".contains(letter));
    (text[login.len()..].starts_with('@') && !words::lists("mailto to from cc bcc email", user)).then_some(login)
}

fn is_scheme(word: &str) -> bool {
    words::lists(SCHEMES, &word.to_ascii_lowercase())
}

fn has_token_prefix(word: &str) -> bool {
    let is_mixed = |rest: &str| rest.contains(|letter: char| letter.is_ascii_digit() || letter.is_ascii_uppercase());
    let is_random = |rest: &str| is_mixed(rest) && !shapes::is_made_of_words(rest);
    word.len() >= TOKEN_BYTES_MIN
        && TOKEN_PREFIXES.split(' ').any(|prefix| word.strip_prefix(prefix).is_some_and(is_random))
}

/// Telegram's URLs have the token in their path: `/bot123:TOKEN/sendMessage`.
fn is_telegram_bot(word: &str) -> bool {
    word.strip_prefix("bot").is_some_and(|id| id.parse::<u64>().is_ok())
}

/// The body of a PEM block, given the text after `-----BEGIN`.
fn private_key(text: &str) -> Option<&str> {
    let body = text.trim_start_matches(|letter: char| letter == ' ' || letter.is_ascii_uppercase());
    let is_private = text[..text.len() - body.len()].contains("PRIVATE");
    if is_private { body.trim_start_matches('-').split("-----END").next() } else { None }
}

/// The `user:password` of a URL, given the text after `://`. A user alone may be a token.
fn user_information(address: &str) -> Option<&str> {
    const ADDRESS_BYTES_MAX: usize = 1_000;
    let length =
        address.bytes().take(ADDRESS_BYTES_MAX).position(|byte| byte.is_ascii_whitespace() || b"\"'".contains(&byte));
    let address = address.get(..length.unwrap_or(address.len().min(ADDRESS_BYTES_MAX)))?;
    let authority = until(address, |letter| "/?#".contains(letter));
    // After a colon comes either a port or a password. A text that ends in `...` may have lost its `@`.
    let has_password = authority.split_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_err());
    match authority.rsplit_once('@') {
        Some((user, _)) => Some(user),
        // People do not always escape a `/` or a `#` in a password.
        None if has_password => address.rsplit_once('@').map(|(user, _)| user).or_else(|| address.strip_suffix("...")),
        None => None,
    }
}
