//! Parses the command line, with errors that are safe to print.

use std::ffi::OsString;
use std::path::Path;

use clap::error::{ContextValue, Error, ErrorKind};
use clap::{ArgMatches, Command};
use retryscope_core::model::text::{Text, fit, is_hidden};

use super::tools::mask_text;

/// The longest part of an argument that an error quotes, in columns.
const QUOTE_COLUMNS: usize = 60;

pub(super) fn parse(command: Command, args: impl IntoIterator<Item = OsString>) -> Result<ArgMatches, Error> {
    let mut args: Vec<OsString> = args.into_iter().collect();

    // `help lab` is `lab --help`.
    if subcommand_word(&args).is_some_and(|word| word == "help") {
        args.remove(1);
        args.push("--help".into());
    }

    // The full parser would read `retryscope sumary` as a file to open. A parser that has only the subcommands rejects
    // that word, and suggests `summary`.
    if let Some(word) = subcommand_word(&args) {
        let program_name = &args[0];
        let subcommands_only = Command::new("retryscope").subcommands(command.get_subcommands());
        if let Err(error) = subcommands_only.try_get_matches_from([program_name, word])
            && error.kind() == ErrorKind::InvalidSubcommand
        {
            return Err(sanitize(error));
        }
    }
    command.try_get_matches_from(args).map_err(sanitize)
}

/// The first argument, unless it looks like an option or a file.
fn subcommand_word(args: &[OsString]) -> Option<&OsString> {
    let first = args.get(1)?;
    let is_option_or_file = first.to_string_lossy().contains(['-', '.', '/']) || Path::new(first).exists();
    if is_option_or_file { None } else { Some(first) }
}

/// Masks secrets and escapes control characters in the arguments that clap quotes, and shortens them.
fn sanitize(mut error: Error) -> Error {
    let quote = |raw: &str| fit(&Text::new(&mask_text(raw)), QUOTE_COLUMNS, "...");
    let quotes: Vec<_> = error.context().map(|(kind, value)| (kind, value.clone())).collect();
    for (kind, value) in quotes {
        let value = match value {
            ContextValue::String(raw) => ContextValue::String(quote(&raw)),
            ContextValue::Strings(raw) => ContextValue::Strings(raw.iter().map(|raw| quote(raw)).collect()),
            // Drop a tip that repeats an argument with control or invisible characters.
            ContextValue::StyledStrs(tips) if tips.iter().any(|tip| tip.to_string().contains(is_hidden)) => {
                ContextValue::None
            }
            other => other,
        };
        error.insert(kind, value);
    }
    error
}
