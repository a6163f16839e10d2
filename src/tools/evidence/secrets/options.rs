//! Which options of a command line take a secret?
//!
//! The name of `--token` says so. But `-p` depends on the program: it takes a password after `mysql`, and none after
//! `mkdir`.

use std::borrow::Cow;

use super::names::is_secret;
use crate::evidence::words;

/// Programs, and the option through which they take a secret although its name does not say so.
const PASSWORD_OPTIONS: [(&str, &str); 5] = [
    // `login` is a subcommand, as in `docker login -p VALUE`.
    ("sshpass mongo mongosh login", "-p"),
    ("sqlcmd mosquitto_pub", "-P"),
    ("redis-cli", "-a"),
    ("curl", "-b"),
    // `gh secret set NAME --body VALUE`.
    ("secret", "--body"),
];

/// How the names of the programs of `MySQL` and `MariaDB` start, such as `mysqldump` and `mariadb-admin`.
const MYSQL_FAMILY: [&str; 2] = ["mysql", "mariadb"];

/// Folders that hold no programs. `/var/lib/mysql` is the folder of a database, but `/opt/tools/mysql` may be its client.
const DATA_FOLDERS: &str = "lib etc log run share include";

/// What the words so far say about the next one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum NextWord {
    #[default]
    MayBeProgram,
    StartsFolderOperand,
    ContinuesFolderOperand,
    IsInDataFolder,
}

/// Follows a command line word by word, to know which options take a secret.
#[derive(Debug, Default)]
pub(super) struct CommandOptions {
    /// The option of the latest program that [`PASSWORD_OPTIONS`] lists, such as `-a` after `redis-cli`.
    password_option: Option<&'static str>,
    /// Kept apart from `password_option`, because a host may have such a name too: `redis-cli -h mysql1 -a VALUE`.
    has_named_mysql: bool,
    has_named_mysqlbinlog: bool,
    next_word: NextWord,
}

impl CommandOptions {
    /// Takes the next word, or the next part of a path. A Windows path such as `C:\bin\mysql.exe` may come whole.
    pub(super) fn remember_if_known_program(&mut self, word: &str, is_before_slash: bool) {
        let is_folder =
            is_before_slash || matches!(self.next_word, NextWord::ContinuesFolderOperand | NextWord::IsInDataFolder);
        self.next_word = match (self.next_word, is_before_slash) {
            (_, false) if words::list_contains("find mkdir du", word) => NextWord::StartsFolderOperand,
            (_, false) => NextWord::MayBeProgram,
            (NextWord::StartsFolderOperand | NextWord::ContinuesFolderOperand, true) if word != "bin" => {
                NextWord::ContinuesFolderOperand
            }
            _ if words::list_contains(DATA_FOLDERS, word) => NextWord::IsInDataFolder,
            _ => NextWord::MayBeProgram,
        };

        let name = word.rsplit('\\').next().unwrap_or(word);
        // Windows ignores the case of a program's name.
        let program = match name.rsplit_once('.') {
            Some((stem, extension)) if extension.eq_ignore_ascii_case("exe") => Cow::Owned(stem.to_ascii_lowercase()),
            _ => Cow::Borrowed(name),
        };

        self.has_named_mysql |= !is_folder && MYSQL_FAMILY.iter().any(|family| program.starts_with(family));
        self.has_named_mysqlbinlog |= self.has_named_mysql && program.ends_with("binlog");
        if let Some((_, option)) = PASSWORD_OPTIONS.iter().find(|(names, _)| words::list_contains(names, &program))
            && !is_before_slash
        {
            self.password_option = Some(option);
        }
    }

    /// Whether `word` is an option that a secret follows, such as `--token`.
    pub(super) fn takes_secret(&self, word: &str) -> bool {
        self.after_password_option(word) == Some("")
            || (word.starts_with('-') && is_secret(word) && !word.contains('='))
    }

    /// The password in a word such as `-psecret`.
    pub(super) fn attached_password<'a>(&self, word: &'a str) -> Option<&'a str> {
        self.after_password_option(word).filter(|password| !password.is_empty() && !word.starts_with("--"))
    }

    /// The rest of a word that starts with a known program's password option.
    fn after_password_option<'a>(&self, word: &'a str) -> Option<&'a str> {
        if let Some(rest) = self.password_option.and_then(|option| word.strip_prefix(option)) {
            return Some(rest);
        }
        if !self.has_named_mysql {
            return None;
        }
        let (flags, rest) = word.strip_prefix('-')?.split_once('p')?;
        flags.chars().all(|letter| self.may_be_mysql_flag(letter)).then_some(rest)
    }

    /// Options without a value may precede `p` in one word, as in `-NBp`. They differ from program to program, so only
    /// those that are known to take a value are ruled out: the `p` in `-uapp` belongs to the user's name.
    fn may_be_mysql_flag(&self, letter: char) -> bool {
        match letter {
            'u' | 'h' => false,
            // Elsewhere, `-D` takes a database.
            'D' => self.has_named_mysqlbinlog,
            _ => letter.is_ascii_alphanumeric(),
        }
    }
}

/// Whether an option of curl or `HTTPie` takes `user:password`. Other programs use the same letters, so the caller
/// must check that the value has a colon.
pub(super) fn takes_login(option: &str) -> bool {
    // `-u` alone, or as the last of several short options, as in `-sSu`. The limit on their number is a heuristic.
    let is_cluster = option.len() <= 6 && option.starts_with('-') && !option.starts_with("--") && option.ends_with('u');
    is_cluster || matches!(option, "-U" | "-a" | "--user" | "--proxy-user")
}
