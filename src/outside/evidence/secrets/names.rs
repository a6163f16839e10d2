//! The names of fields, variables and options that hold a secret.

use super::shapes;
use crate::evidence::{fields, words};

/// These may end a longer word, as in `PGPASSWORD`.
const ENDINGS: [&str; 13] = [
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
const WORDS: &str = "pass pwd pw passcode passcodes auth credential credentials creds bearer jwt jwts signature sig pin otp \
    otps totp pat cvc cvv mnemonic hmac";
/// Two words that name a secret together.
const PAIRS: [(&str, &str); 9] = [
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
const RECORD_KINDS: &str = "idempotence idempotent dedup dedupe deduplication retry request unique operation partition \
    sort primary foreign row cache object issue project public publishable";
/// The words before `code` that make it a one-time password.
const CODE_KINDS: &str = "recovery backup verification security access device mfa reset login invite";
/// A name that ends with one of these describes a secret, as `token_type` does.
const DESCRIPTIONS: &str = "name type count file path url stdin";
/// The query parameters that grant access to a session, without their punctuation.
const SESSION_PARAMETERS: &str = "sessionid sessioncrd tempauth";
/// The programs with an option for a password that is not named like one.
const PASSWORD_OPTIONS: [(&str, &str); 5] = [
    ("mysql mariadb mysqldump mysqladmin sshpass mongo mongosh login", "-p"),
    ("sqlcmd mosquitto_pub", "-P"),
    ("redis-cli", "-a"),
    ("curl", "-b"),
    // `gh secret set NAME --body VALUE`.
    ("secret", "--body"),
];

/// What a name says about its value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Secrecy {
    None,
    /// The name has two meanings: `stripe_key` holds a credential, and `sort_key` or `max_tokens` does not.
    IfGenerated,
    Always,
}

impl Secrecy {
    pub(super) fn covers(self, value: &str) -> bool {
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

pub(super) fn secrecy(name: &str) -> Secrecy {
    let words = words::split(name);
    let Some(last) = words.last() else { return Secrecy::None };
    let pairs = || words.windows(2).map(|pair| (pair[0].as_str(), singular(&pair[1])));
    if pairs().any(|pair| PAIRS.contains(&pair)) {
        return Secrecy::Always;
    }

    let is_key = singular(last) == "key";
    let names_record = is_key && pairs().next_back().is_some_and(|(kind, _)| words::lists(RECORD_KINDS, kind));
    let is_sentence = name.contains(' ') && words.len() > 3;
    if names_record || is_sentence || words::lists(DESCRIPTIONS, last) {
        return Secrecy::None;
    }

    // An environment variable, a header or an option, but not a field such as `issue_key`.
    let is_setting = last == "session" || name.ends_with("KEY") || (last == "key" && name.contains('-'));
    let is_credential = |(kind, noun): (&str, &str)| match noun {
        "key" | "token" => words::lists(CREDENTIAL_KINDS, kind),
        "code" => words::lists(CODE_KINDS, kind),
        _ => false,
    };
    let by_words = if is_setting || words.iter().any(|word| is_secret_word(word)) || pairs().any(is_credential) {
        Secrecy::Always
    } else if (is_key && words.len() > 1) || words::lists("keys tokens assertion", last) || is_upload_session(&words) {
        Secrecy::IfGenerated
    } else {
        return Secrecy::None;
    };
    // An idempotency key is no secret, even if it is named like one, as `clientToken` is.
    if fields::is_key(singular(name)) { Secrecy::None } else { by_words }
}

/// Whoever knows the ID of a resumable upload can write to it, often without any other credential.
fn is_upload_session(words: &[String]) -> bool {
    let letters = words.concat();
    ["uploadid", "uploadsessionid", "resumableid"].iter().any(|ending| letters.ends_with(ending))
}

/// Whether a query parameter with this name holds a secret, although a field with the same name may not.
pub(super) fn is_secret_parameter(name: &str) -> bool {
    let words = words::split(name);
    matches!(name, "key" | "code") || is_upload_session(&words) || words::lists(SESSION_PARAMETERS, &words.concat())
}

fn is_secret_word(word: &str) -> bool {
    // A sign-up form may have `password1` and `password2`.
    let stem = word.trim_end_matches(|letter: char| letter.is_ascii_digit());
    // Language models count `tokens`.
    let is_listed = |ending: &&str| singular(stem).ends_with(ending) && stem != "tokens";
    words::lists(WORDS, word) || ENDINGS.iter().any(is_listed)
}

fn singular(word: &str) -> &str {
    word.strip_suffix('s').filter(|stem| !stem.ends_with('s')).unwrap_or(word)
}

/// Whether an object with this name describes a payment card, as `card` and `creditCard` do.
pub(super) fn is_card(name: &str) -> bool {
    words::split(name).last().is_some_and(|last| last == "card")
}

/// Whether an option of curl or `HTTPie` takes `user:password`. For other programs, it takes a value without a colon.
pub(super) fn takes_login(option: &str) -> bool {
    // `-u` alone, or as the last of several short options, as in `-sSu`.
    let is_cluster = option.len() <= 6 && option.starts_with('-') && !option.starts_with("--") && option.ends_with('u');
    is_cluster || matches!(option, "-U" | "-a" | "--user" | "--proxy-user")
}

/// Knows the options of the latest program in a command line.
#[derive(Debug, Default)]
pub(super) struct Options {
    password: Option<&'static str>,
}

impl Options {
    pub(super) fn note_program(&mut self, word: &str) {
        let listed = PASSWORD_OPTIONS.iter().find(|(programs, _)| words::lists(programs, word));
        self.password = listed.map(|(_, option)| *option).or(self.password);
    }

    /// Whether the next word is a secret.
    pub(super) fn takes_secret(&self, word: &str) -> bool {
        self.password == Some(word) || (word.starts_with('-') && is_secret(word) && !word.contains('='))
    }

    /// The password in a word such as `-psecret`.
    pub(super) fn attached_password<'a>(&self, word: &'a str) -> Option<&'a str> {
        word.strip_prefix(self.password?).filter(|password| !password.is_empty() && !word.starts_with("--"))
    }
}
