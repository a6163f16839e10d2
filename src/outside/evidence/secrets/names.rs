//! The names of fields, variables and options that hold a secret.
//!
//! [`secrecy`] splits a name into lower-case words, and looks them up in the lists below.
//!
//! Some names hold a secret only in one place. `code` does in the query of a URL, and `-p` does after `mysql`.
//! [`is_secret_parameter`] and [`CommandOptions`] cover those.

use super::shapes;
use crate::evidence::fields::is_key as is_idempotency_key;
use crate::evidence::words;

/// These may end a longer word, as in `PGPASSWORD`.
const SECRET_WORD_ENDINGS: [&str; 13] = [
    "password",
    "passwd",
    "passphrase",
    "secret",
    "token",
    "apikey",
    "accesskey",
    "secretkey",
    "privatekey",
    "authorization",
    "cookie",
    "sessionid",
    "sshpass",
];
/// These count only as whole words, so `pin` does not match `spin`.
const SECRET_WHOLE_WORDS: &str = "pass pwd pw passcode passcodes auth credential credentials creds bearer jwt jwts signature sig pin otp \
    otps totp pat cvc cvv mnemonic hmac";
/// Two words that name a secret together.
const SECRET_PAIRS: [(&str, &str); 9] = [
    ("webhook", "url"),
    ("card", "number"),
    ("magic", "link"),
    ("code", "verifier"),
    ("client", "assertion"),
    ("saml", "response"),
    ("seed", "phrase"),
    ("recovery", "phrase"),
    ("security", "answer"),
];
/// The words before `key` or `tokens` that make it a credential.
const CREDENTIAL_KINDS: &str = "api access private secret signing encryption master license subscription account app \
    application client service role functions admin consumer refresh session ssh deploy";
/// The words before `key` that make it the name of a record or a request.
const NON_SECRET_KEY_KINDS: &str = "idempotence idempotent dedup dedupe deduplication retry request unique operation partition \
    sort primary foreign row cache object issue project public publishable";
/// The words before `code` that make it a one-time password.
const CODE_KINDS: &str = "recovery backup verification security access device mfa reset login invite";
/// A name that ends with one of these describes a secret, as `token_type` does.
const DESCRIPTIONS: &str = "name type count file path url stdin";
/// The query parameters that grant access to a session, without their punctuation.
const SESSION_PARAMETERS: &str = "sessionid sessioncrd tempauth";
/// Programs, and the option through which they take a secret although its name does not say so.
const PASSWORD_OPTIONS: [(&str, &str); 5] = [
    // `login` is a subcommand, as in `docker login -p VALUE`.
    ("mysql mariadb mysqldump mysqladmin sshpass mongo mongosh login", "-p"),
    ("sqlcmd mosquitto_pub", "-P"),
    ("redis-cli", "-a"),
    ("curl", "-b"),
    // `gh secret set NAME --body VALUE`.
    ("secret", "--body"),
];

/// Whether a name marks its value as a secret. The variants are ordered, so `max` picks the stricter one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Secrecy {
    None,
    /// The value is a secret if it looks generated. `stripe_key` holds a credential, but `max_tokens` does not.
    IfGenerated,
    Always,
}

impl Secrecy {
    pub(super) fn makes_secret(self, value: &str) -> bool {
        match self {
            Self::None => false,
            Self::IfGenerated => shapes::is_token(value),
            Self::Always => true,
        }
    }
}

/// Whether a field, header, variable or option with this name holds a secret, whatever its value.
pub(crate) fn is_secret(name: &str) -> bool {
    secrecy(name) == Secrecy::Always
}

/// The first row that fits decides:
///
/// | The name | Examples | Secrecy |
/// |---|---|---|
/// | Has one of the [`SECRET_PAIRS`] | `webhook_url` | `Always` |
/// | Is a record's key, a description or a sentence | `SORT_KEY`, `token_type` | `None` |
/// | Is that of an idempotency key | `clientToken` | `None` |
/// | Names a credential | `password`, `apiKey`, `STRIPE_KEY`, `--stripe-key` | `Always` |
/// | May name one | `stripe_key`, `max_tokens`, `upload_id` | `IfGenerated` |
/// | Is anything else | `city`, `key` | `None` |
pub(super) fn secrecy(name: &str) -> Secrecy {
    let words = words::split(name);
    let Some(last) = words.last() else { return Secrecy::None };
    if adjacent_pairs(&words).any(|pair| SECRET_PAIRS.contains(&pair)) {
        return Secrecy::Always;
    }

    // These hold no secret, whatever their other words are: `sort_key`, "Please enter your password" and `token_type`.
    let ends_with_key = singular(last) == "key";
    let is_non_secret_key = ends_with_key
        && adjacent_pairs(&words).next_back().is_some_and(|(kind, _)| words::list_contains(NON_SECRET_KEY_KINDS, kind));
    let is_sentence = name.contains(' ') && words.len() > 3;
    if is_non_secret_key || is_sentence || words::list_contains(DESCRIPTIONS, last) {
        return Secrecy::None;
    }

    // `STRIPE_KEY` and `--stripe-key` always hold a secret. In a field such as `stripe_key`, the value decides.
    let is_key_variable = name.ends_with("KEY");
    let is_key_header_or_option = last == "key" && name.contains('-');
    let has_secret_name = is_key_variable
        || is_key_header_or_option
        || last == "session"
        || words.iter().any(|word| is_secret_word(word))
        || adjacent_pairs(&words).any(|(kind, noun)| is_credential_pair(kind, noun));
    let is_key_with_prefix = ends_with_key && words.len() > 1;
    let may_hold_secret = has_secret_name
        || is_key_with_prefix
        || words::list_contains("keys tokens assertion", last)
        || is_upload_session(&words);
    // `clientToken` is an idempotency key, although it sounds like a credential.
    if !may_hold_secret || is_idempotency_key(singular(name)) {
        return Secrecy::None;
    }
    if has_secret_name { Secrecy::Always } else { Secrecy::IfGenerated }
}

/// Each word with the singular of the next: `my_api_keys` has `("my", "api")` and `("api", "key")`.
fn adjacent_pairs(words: &[String]) -> impl DoubleEndedIterator<Item = (&str, &str)> {
    words.iter().zip(words.iter().skip(1)).map(|(word, next)| (word.as_str(), singular(next)))
}

/// True for "api key" and "recovery code".
fn is_credential_pair(kind: &str, noun: &str) -> bool {
    match noun {
        "key" | "token" => words::list_contains(CREDENTIAL_KINDS, kind),
        "code" => words::list_contains(CODE_KINDS, kind),
        _ => false,
    }
}

/// Whoever knows the ID of a resumable upload can write to it, often without any other credential.
fn is_upload_session(words: &[String]) -> bool {
    let letters = words.concat();
    ["uploadid", "uploadsessionid", "resumableid"].iter().any(|ending| letters.ends_with(ending))
}

/// Whether a query parameter with this name holds a secret, although a field with the same name may not.
pub(super) fn is_secret_parameter(name: &str) -> bool {
    let words = words::split(name);
    matches!(name, "key" | "code")
        || is_upload_session(&words)
        || words::list_contains(SESSION_PARAMETERS, &words.concat())
}

fn is_secret_word(word: &str) -> bool {
    // A sign-up form may have `password1` and `password2`.
    let stem = word.trim_end_matches(|letter: char| letter.is_ascii_digit());
    // The plural `tokens` is usually a language model's count, as in `max_tokens`.
    words::list_contains(SECRET_WHOLE_WORDS, word)
        || (stem != "tokens" && SECRET_WORD_ENDINGS.iter().any(|ending| singular(stem).ends_with(ending)))
}

/// Removes the `s` of `keys`, but not that of `pass`.
fn singular(word: &str) -> &str {
    word.strip_suffix('s').filter(|stem| !stem.ends_with('s')).unwrap_or(word)
}

/// Whether an object with this name describes a payment card, as `card` and `creditCard` do.
pub(super) fn is_card(name: &str) -> bool {
    words::split(name).last().is_some_and(|last| last == "card")
}

/// Whether an option of curl or `HTTPie` takes `user:password`. Other programs use the same letters, so the caller
/// must check that the value has a colon.
pub(super) fn takes_login(option: &str) -> bool {
    // `-u` alone, or as the last of several short options, as in `-sSu`. The limit on their number is a heuristic.
    let is_cluster = option.len() <= 6 && option.starts_with('-') && !option.starts_with("--") && option.ends_with('u');
    is_cluster || matches!(option, "-U" | "-a" | "--user" | "--proxy-user")
}

/// Follows a command line word by word, to know which options take a secret.
#[derive(Debug, Default)]
pub(super) struct CommandOptions {
    /// The option of the latest program that [`PASSWORD_OPTIONS`] lists, such as `-p` after `mysql`.
    password_option: Option<&'static str>,
}

impl CommandOptions {
    pub(super) fn note_program(&mut self, word: &str) {
        if let Some((_, option)) = PASSWORD_OPTIONS.iter().find(|(programs, _)| words::list_contains(programs, word)) {
            self.password_option = Some(option);
        }
    }

    /// Whether `word` is an option that a secret follows, such as `--token`.
    pub(super) fn takes_secret(&self, word: &str) -> bool {
        self.password_option == Some(word) || (word.starts_with('-') && is_secret(word) && !word.contains('='))
    }

    /// The password in a word such as `-psecret`.
    pub(super) fn attached_password<'a>(&self, word: &'a str) -> Option<&'a str> {
        word.strip_prefix(self.password_option?).filter(|password| !password.is_empty() && !word.starts_with("--"))
    }
}
