//! The names of fields, variables and options that hold a secret.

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
const WORDS: &str = "pass pwd pw passcode auth credential credentials creds secrets cookies bearer jwt signature sig pin \
    otp pat cvc cvv";
/// The words before `key` that make it a credential. Other keys name a record.
const KEY_KINDS: &str = "api access private secret signing encryption master license subscription account app application \
    client service role functions admin";
/// A name that ends with one of these describes a secret, as `token_type` does.
const DESCRIPTIONS: &str = "name type count file path url stdin";
/// The programs with an option for a password that is not named like one.
const PASSWORD_OPTIONS: [(&str, &str); 5] = [
    ("mysql mariadb mysqldump mysqladmin sshpass mongo mongosh login", "-p"),
    ("sqlcmd mosquitto_pub", "-P"),
    ("redis-cli", "-a"),
    ("curl", "-b"),
    // `gh secret set NAME --body VALUE`.
    ("secret", "--body"),
];

/// Whether a field, header, variable or option with this name holds a secret.
pub(crate) fn is_secret(name: &str) -> bool {
    let words = words::split(name);
    let Some(last) = words.last() else { return false };
    let is_pair = |first: &str, second: &str| words.windows(2).any(|pair| pair[0] == first && pair[1] == second);
    if is_pair("webhook", "url") || is_pair("card", "number") {
        return true;
    }
    let is_sentence = name.contains(' ') && words.len() > 3;
    if fields::is_key(name) || words::lists(DESCRIPTIONS, last) || is_sentence {
        return false;
    }
    // An environment variable, a header or an option, but not a field such as `issue_key`.
    let is_setting = last == "session" || name.ends_with("KEY") || (last == "key" && name.contains('-'));
    let is_key = |pair: &[String]| pair[1] == "key" && words::lists(KEY_KINDS, &pair[0]);
    let is_listed = |word: &String| {
        // A sign-up form may have `password1` and `password2`.
        let stem = word.trim_end_matches(|letter: char| letter.is_ascii_digit());
        words::lists(WORDS, word) || ENDINGS.iter().any(|ending| stem.ends_with(ending))
    };
    is_setting || words.iter().any(is_listed) || words.windows(2).any(is_key)
}

/// Whether an object with this name describes a payment card, as `card` and `creditCard` do.
pub(super) fn is_card(name: &str) -> bool {
    words::split(name).last().is_some_and(|last| last == "card")
}

/// Whether an option of curl or `HTTPie` takes `user:password`. For other programs, it takes a value without a colon.
pub(super) fn takes_login(option: &str) -> bool {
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
