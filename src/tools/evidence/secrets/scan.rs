//! Finds the secrets in a text of any kind: a command, a URL, code, JSON or a message. The text may be cut short.
//!
//! The scanner goes from word to word. A *word* is a run of letters, digits, `_`, `.` and `-`. A word may be a secret
//! itself, as `sk_live_…` is, or introduce one, as `password` and `--token` do. [`values`] then finds the end of the
//! secret, and the scan goes on from there.
//!
//! In `curl -H "Authorization: Bearer abc" /orders`, the word `Authorization` names a secret, its value is
//! `Bearer abc`, and the credential in that value is `abc`.
//!
//! A value may also be known only [by its use](by_use), as in `T=abc; curl -H "Authorization: Bearer $T"`.
//!
//! In an address such as `https://ann:abc@host` or `ann:abc@host`, the whole login `ann:abc` is secret.
//!
//! Throughout, `before` and `after` are the whole text on each side of the current word.

mod by_use;
mod inlined;
mod values;

use std::collections::HashSet;

use self::values::{leading_quotation, leading_value, leading_word, take_until, value_after_name};
use super::names::{self, Secrecy};
use super::options::{CommandOptions, takes_login};
use super::{MASK_START, is_redacted, shapes};
use crate::evidence::{fields, words};

const QUOTES: [char; 3] = ['"', '\'', '`'];
/// The words before the credential in an `Authorization` header.
const SCHEMES: &str = "bearer basic token digest negotiate apikey bot key oauth";
/// How the tokens of widely used services start. `eyJ` starts a JSON Web Token.
const TOKEN_PREFIXES: &str = "sk- sk_ rk_ whsec_ ghp_ gho_ ghs_ ghu_ ghr_ github_pat_ glpat- xox xapp- AKIA ASIA AIza ya29. \
    eyJ npm_ pypi- hf_ SG. shpat_ ntn_ secret_ sbp_";
const TOKEN_BYTES_MIN: usize = 16;
/// Through how many variables a secret is followed. `A=abc; B=$A; curl -u "ann:$B"` has two.
const VARIABLE_CHAIN_MAX: usize = 3;

/// The words of a path after which a token lets anyone in, as in `/reset-password/TOKEN`.
const ACCESS_WORDS: &str = "reset password invite invites invitation invitations magic verify confirm activate \
    unsubscribe token tokens key secret upload uploads resumable";

/// The secrets, as slices of `text` in order.
pub(super) fn find_secrets(text: &str) -> Vec<&str> {
    // Most names and values are one short word, which neither is a token nor introduces one. An option may
    // have its value attached, so it is always scanned.
    if text.len() < TOKEN_BYTES_MIN && !text.starts_with('-') && text.chars().all(is_word_char) {
        return Vec::new();
    }

    // A variable is assigned before its use, so the text is scanned again if a secret has been in a new variable.
    let mut variables = inlined::secret_variables(text);
    let mut secrets = Vec::new();
    for _ in 0..=VARIABLE_CHAIN_MAX {
        let known_count = variables.len();
        secrets = scan(text, &mut variables);
        if variables.len() == known_count {
            break;
        }
    }
    secrets
}

/// `variables` are the names of the variables that hold a secret. The scan adds those that it finds.
fn scan<'a>(text: &'a str, variables: &mut HashSet<&'a str>) -> Vec<&'a str> {
    let mut scanner = Scanner {
        text,
        options: CommandOptions::default(),
        is_in_access_path: false,
        pipes_password: text.contains("--password-stdin") || text.contains("--with-token"),
        has_sudo: text.contains("sudo"),
    };
    let mut secrets = Vec::new();
    let mut end = 0;
    while let Some(word) = first_word(&text[end..]) {
        scanner.advance_to(word, end);
        let after = &text[offset(text, word) + word.len()..];
        let attached = scanner.attached_secret(word);
        let assignments = if variables.is_empty() { Vec::new() } else { by_use::assignments(text, word) };
        let mut secret_values =
            assignments.iter().filter(|(name, _)| variables.contains(name)).map(|(_, value)| *value);
        let assigned = secret_values.next();
        let further_values: Vec<&str> = secret_values.filter_map(credential).collect();
        let sudo_password = if scanner.has_sudo { by_use::sudo_password(text, word) } else { None };
        let introduced = assigned.or(sudo_password).or_else(|| scanner.secret_at(word));

        variables.extend(attached.into_iter().chain(introduced).flat_map(by_use::variables_in));
        variables.extend(introduced.and_then(|value| by_use::variable_in_code(text, value)));
        variables.extend(by_use::password_variable(word, after));
        let attached = attached.and_then(credential);
        let introduced = introduced.and_then(credential);

        // Both are found in `login -password abc`, which may also be `-p` with the value `assword`.
        for secret in attached.into_iter().chain(introduced).chain(further_values) {
            let start = offset(text, secret);
            // The two overlap in `-password=abc`.
            let unmasked = start.max(end)..start + secret.len();
            if !unmasked.is_empty() {
                end = unmasked.end;
                secrets.push(&text[unmasked]);
            }
        }
        // In `sshpass -pMyToken redis-cli -a abc`, the second is really a program.
        if let Some((_, next_word)) = attached.zip(introduced) {
            scanner.options.remember_if_known_program(next_word.rsplit('/').next().unwrap_or_default(), false);
        }
        end = end.max(offset(text, word) + word.len());
    }
    secrets
}

/// The tokens in a text that their prefix alone gives away, as slices of it in order.
pub(super) fn well_known_tokens(text: &str) -> Vec<&str> {
    text.split(|letter| !is_word_char(letter)).filter(|word| is_well_known_token(word)).collect()
}

/// The secret in a value: what follows a scheme such as `Bearer`. `None` for a variable or a placeholder.
pub(super) fn credential(value: &str) -> Option<&str> {
    let secret = match value.split_once(' ') {
        Some((scheme, secret)) if is_scheme(scheme) => secret,
        _ => value,
    };

    // `$API_TOKEN` and `${API_TOKEN}` only refer to a secret.
    let name = secret.strip_prefix('$').map(|name| name.trim_matches(['{', '}']));
    let is_variable = name.is_some_and(|name| name.chars().all(|letter| letter.is_ascii_uppercase() || letter == '_'));
    let is_placeholder =
        is_redacted(secret) || secret.starts_with(MASK_START) || words::list_contains("true false null None", secret);
    if is_variable || is_placeholder { None } else { Some(secret) }
}

fn is_scheme(word: &str) -> bool {
    words::list_contains(SCHEMES, &word.to_ascii_lowercase())
}

/// Where `part`, which is a slice of `text`, starts.
pub(super) fn offset(text: &str, part: &str) -> usize {
    text.substr_range(part).expect("the part is a slice of the text").start
}

fn first_word(text: &str) -> Option<&str> {
    let (gap, from_word) = text.split_at(text.find(is_word_char)?);
    let letters = take_until(from_word, |letter| !is_word_char(letter));
    // In `\npassword`, the `n` belongs to an escaped line break.
    match letters.strip_prefix('n') {
        Some(word) if gap.ends_with('\\') && !word.is_empty() => Some(word),
        _ => Some(letters),
    }
}

const fn is_word_char(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '_' | '.' | '-')
}

struct Scanner<'a> {
    text: &'a str,
    /// Which options take a secret. That depends on the program that the text has named: `-p` takes a password for
    /// `mysql`.
    options: CommandOptions,
    /// Whether the current word is in a path that may hold a credential, such as `/hooks/…` or `/reset-password/…`.
    is_in_access_path: bool,
    /// Whether a program in the text reads a password from its standard input.
    pipes_password: bool,
    has_sudo: bool,
}

impl<'a> Scanner<'a> {
    /// Updates the state for a new word. The previous word or secret ended at `previous_end`.
    fn advance_to(&mut self, word: &str, previous_end: usize) {
        // At the word `abc` in `/hooks/abc/x`, `before_gap` is `/hooks`, `gap` is `/`, and `from_word` is `abc/x`.
        let (before, from_word) = self.text.split_at(offset(self.text, word));
        let (before_gap, gap) = before.split_at(previous_end);
        let continues_path = gap == "/";
        // The text that follows is needed for Slack's webhooks, which are known by the ids after `/services`.
        self.is_in_access_path = continues_path && (self.is_in_access_path || opens_access_path(before_gap, from_word));
        self.options.remember_if_known_program(word, from_word[word.len()..].starts_with('/'));
    }

    /// The secret that a word is, or that it introduces. The first form that the word fits decides.
    fn secret_at(&self, word: &'a str) -> Option<&'a str> {
        let (before, from_word) = self.text.split_at(offset(self.text, word));
        let after = &from_word[word.len()..];
        if (self.is_in_access_path && is_path_token(word)) || is_well_known_token(word) {
            // `/invite/TOKEN`, or `sk_live_…`.
            Some(word.trim_end_matches('.'))
        } else if word == "-----BEGIN" {
            private_key(after)
        } else if let Some(address) = after.strip_prefix("://") {
            // `https://USER:PASSWORD@host`.
            login_in_url(address)
        } else if word.starts_with('-') {
            // `--token TOKEN`.
            self.secret_after_option(word, after)
        } else if is_telegram_bot(word) {
            // `/bot123:TOKEN/sendMessage`.
            Some(take_until(after.strip_prefix(':')?, |letter| letter == '/' || letter.is_whitespace()))
        } else if word == "Bearer" {
            // The token may be in a quotation of its own, as in the shell's `'Bearer '"abc"`.
            Some(leading_word(after.strip_prefix(' ')?.trim_start_matches(QUOTES)))
        } else if let Some(password) = by_use::password_argument(word, after).and_then(leading_quotation) {
            // `smtp.login('USER', 'PASSWORD')`.
            Some(password)
        } else if let Some(secret) = named_secret(before, word, after) {
            // `password=PASSWORD`.
            Some(secret)
        } else if word == "echo" && self.pipes_password {
            // `echo -n PASSWORD | docker login --password-stdin`.
            leading_value(after.trim_start_matches(" -n").trim_start())
        } else if may_be_user_name(before, after) {
            // `USER:PASSWORD@host`.
            login_without_scheme(word, from_word)
        } else if word.eq_ignore_ascii_case("identified") {
            // MySQL's `IDENTIFIED BY 'PASSWORD'`.
            leading_quotation(after.get(" BY ".len()..)?)
        } else {
            None
        }
    }

    /// The secret that is attached to an option, as in `-pVALUE` and `-uNAME:VALUE`.
    fn attached_secret(&self, word: &'a str) -> Option<&'a str> {
        // The value may go on beyond the word, as in `-pab!c`, so it is taken from the text.
        let value_from = |start: &str| leading_value(&self.text[offset(self.text, start)..]);
        if let Some(password) = self.options.attached_password(word) {
            value_from(password)
        } else if let Some(login) = word.strip_prefix("-u").filter(|login| !login.is_empty()) {
            value_from(login).filter(|login| login.contains(':'))
        } else {
            None
        }
    }

    fn secret_after_option(&self, option: &str, after: &'a str) -> Option<&'a str> {
        if self.options.takes_secret(option) {
            // `--password VALUE`, unless another option follows instead.
            next_argument(after).filter(|value| !value.starts_with("--"))
        } else if takes_login(option) {
            // `--user NAME:VALUE`. Without a colon, there is only a name.
            next_argument(after).filter(|login| login.contains(':'))
        } else {
            None
        }
    }
}

/// Whether a word has a well-known prefix and a generated remainder. `secret_manager_name` has only the prefix.
fn is_well_known_token(word: &str) -> bool {
    let has_digit_or_capital =
        |rest: &str| rest.contains(|letter: char| letter.is_ascii_digit() || letter.is_ascii_uppercase());
    let is_random = |rest: &str| has_digit_or_capital(rest) && !shapes::is_made_of_words(rest);
    word.len() >= TOKEN_BYTES_MIN
        && TOKEN_PREFIXES.split(' ').any(|prefix| word.strip_prefix(prefix).is_some_and(is_random))
}

/// The body of a PEM block, given the text after `-----BEGIN`. `None` for a certificate or a public key.
fn private_key(text: &str) -> Option<&str> {
    let body = text.trim_start_matches(|letter: char| letter == ' ' || letter.is_ascii_uppercase());
    let is_private = text[..text.len() - body.len()].contains("PRIVATE");
    if is_private { body.trim_start_matches('-').split("-----END").next() } else { None }
}

/// The value after an option, beyond any spaces, `=` or line continuation.
fn next_argument(after_option: &str) -> Option<&str> {
    leading_value(after_option.trim_start_matches([' ', '=']).trim_start_matches("\\\n").trim_start())
}

/// The secret after a word, if that word is its name.
fn named_secret<'a>(before: &str, word: &str, after: &'a str) -> Option<&'a str> {
    if after.is_empty() {
        return None;
    }
    // In a route or a file, as in `/v1/token:refresh` and `src/auth.rs:12`, the colon introduces no value.
    let is_in_path = before.ends_with('/') && after.starts_with(':') && !after.starts_with(": ");
    if is_in_path {
        return None;
    }
    let secrecy = if is_secret_in_context(before, word) { Secrecy::Always } else { names::secrecy(word) };
    match secrecy {
        Secrecy::None => None,
        // A name such as `stripe_key` holds a secret only if its value looks generated.
        Secrecy::IfGenerated => {
            value_after_name(before, until_token_limit(after)).filter(|value| shapes::is_token(value))
        }
        Secrecy::Always => value_after_name(before, after),
    }
}

/// Some names mean a secret only in a query, as in `?code=abc`, and `key` also does after the word `API`.
fn is_secret_in_context(before: &str, word: &str) -> bool {
    (before.ends_with(['?', '&']) && names::is_secret_parameter(word)) || (before.ends_with("API ") && word == "key")
}

/// Cuts a text to the length of the longest token. A value that turns out to be no secret is scanned again word by
/// word, so reading all of it each time could take quadratic time.
fn until_token_limit(text: &str) -> &str {
    const TOKEN_BYTES_MAX: usize = 512;
    &text[..text.floor_char_boundary(TOKEN_BYTES_MAX)]
}

/// The `user:password` of a URL, given the text after `://`. A user alone may be a token.
///
/// | `address` | Login |
/// |---|---|
/// | `ann:abc@host/orders` | `ann:abc` |
/// | `abc@host` | `abc` |
/// | `host/users/@ann`, `host:8080/users/@ann` | `None` |
/// | `ann:pass/word@host` | `ann:pass/word` |
/// | `ann:passw...` | `ann:passw` |
fn login_in_url(address: &str) -> Option<&str> {
    const ADDRESS_BYTES_MAX: usize = 1_000;
    let length =
        address.bytes().take(ADDRESS_BYTES_MAX).position(|byte| byte.is_ascii_whitespace() || b"\"'".contains(&byte));
    let address = address.get(..length.unwrap_or(address.len().min(ADDRESS_BYTES_MAX)))?;
    let authority = take_until(address, |letter| "/?#".contains(letter));
    if let Some((login, _host)) = authority.rsplit_once('@') {
        return Some(login);
    }

    // Without an `@`, the text after a colon should be a port. If it is not, it is the start of a password.
    let (_, after_colon) = authority.split_once(':')?;
    if after_colon.parse::<u16>().is_ok() {
        return None;
    }
    match address.rsplit_once('@') {
        // The password has an unescaped `/`, `?` or `#`, as in `ann:pass/word@host`.
        Some((login, _host)) => Some(login),
        // The text may have been cut off before the `@`, as in `ann:passw...`.
        None => address.strip_suffix("..."),
    }
}

/// Whether the word between the texts `before` and `after` may begin `user:password@host`.
/// In `Idempotency-Key: refund:ann@shop.test` it does not.
fn may_be_user_name(before: &str, after: &str) -> bool {
    after.starts_with(':') && !before.ends_with([':', '/']) && !ends_with_idempotency_key_name(before)
}

/// As in `Idempotency-Key: ` and `"clientToken":"`.
fn ends_with_idempotency_key_name(before: &str) -> bool {
    before.rsplit(|letter| !is_word_char(letter)).find(|word| !word.is_empty()).is_some_and(fields::is_key)
}

/// The `user:password` of a text that starts with `user:password@host`. `None` for `mailto:ann@shop.test`.
fn login_without_scheme<'a>(user: &str, text: &'a str) -> Option<&'a str> {
    let login = take_until(text, |letter| letter.is_whitespace() || QUOTES.contains(&letter) || "@/,".contains(letter));
    (text[login.len()..].starts_with('@') && !words::list_contains("mailto to from cc bcc email", user))
        .then_some(login)
}

/// Whether the path segment before a slash announces a credential, as `invite` does in `/invite/TOKEN`.
///
/// Anyone who has the link `/reset-password/TOKEN` can use it. A segment such as `reset-password` opens an *access
/// path*, in which each later segment that looks like a token is a secret.
fn opens_access_path(before_slash: &str, after_slash: &str) -> bool {
    let word = before_slash.rsplit(|letter| !is_word_char(letter)).next().unwrap_or_default();
    is_slack_webhook(word, after_slash)
        || words::split(word).iter().any(|word| word.contains("hook") || words::list_contains(ACCESS_WORDS, word))
}

/// Without its host, Slack's webhook is known only by the ids of its team and its bot: `/services/T01/B02/TOKEN`.
fn is_slack_webhook(segment: &str, after_slash: &str) -> bool {
    // The ids have no lower-case letters, so `/B` must come before the first such letter.
    segment == "services" && after_slash.starts_with('T') && take_until(after_slash, char::is_lowercase).contains("/B")
}

/// Whether a part of a path looks like a token, and not like a route, a file or an object id.
fn is_path_token(word: &str) -> bool {
    let word = word.trim_end_matches('.');
    word.len() >= TOKEN_BYTES_MIN
        && !shapes::is_made_of_words(word)
        && !shapes::is_object_id(word)
        && !shapes::is_file_name(word)
}

/// Telegram's URLs have the token in their path: `/bot123:TOKEN/sendMessage`.
fn is_telegram_bot(word: &str) -> bool {
    word.strip_prefix("bot").is_some_and(|id| id.parse::<u64>().is_ok())
}
