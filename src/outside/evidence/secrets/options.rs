//! Which options of a command line take a secret?
//!
//! The name of `--token` says so. But `-p` depends on the program: it takes a password after `mysql`, and none after
//! `mkdir`.

use super::names::is_secret;
use crate::evidence::words;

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

/// Follows a command line word by word, to know which options take a secret.
#[derive(Debug, Default)]
pub(super) struct CommandOptions {
    /// The option of the latest program that [`PASSWORD_OPTIONS`] lists, such as `-p` after `mysql`.
    password_option: Option<&'static str>,
}

impl CommandOptions {
    pub(super) fn remember_if_known_program(&mut self, word: &str) {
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

/// Whether an option of curl or `HTTPie` takes `user:password`. Other programs use the same letters, so the caller
/// must check that the value has a colon.
pub(super) fn takes_login(option: &str) -> bool {
    // `-u` alone, or as the last of several short options, as in `-sSu`. The limit on their number is a heuristic.
    let is_cluster = option.len() <= 6 && option.starts_with('-') && !option.starts_with("--") && option.ends_with('u');
    is_cluster || matches!(option, "-U" | "-a" | "--user" | "--proxy-user")
}
