//! Parses the command line, with errors that are safe to print.

use std::ffi::OsString;
use std::path::Path;

use clap::error::{ContextValue, Error, ErrorKind};
use clap::{ArgMatches, Command};
use retryscope_outside::internal::mask_secrets;

use crate::model::text::{Text, fit, is_hidden};

/// The longest part of an argument that an error quotes, in columns.
const QUOTE_COLUMNS: usize = 60;

pub(super) fn parse(command: Command, args: impl IntoIterator<Item = OsString>) -> Result<ArgMatches, Error> {
    let mut args: Vec<OsString> = args.into_iter().collect();
    // A first argument that does not look like a file is a subcommand, possibly misspelled.
    let is_word = |arg: &&OsString| !arg.to_string_lossy().contains(['-', '.', '/']) && !Path::new(arg).exists();
    // `help lab` is `lab --help`.
    if args.get(1).filter(is_word).is_some_and(|word| word == "help") {
        args.remove(1);
        args.push("--help".into());
    }
    if let Some(word) = args.get(1).filter(is_word) {
        let subcommands = Command::new("retryscope").subcommands(command.get_subcommands());
        let unknown = subcommands.try_get_matches_from([&args[0], word]).err();
        if let Some(error) = unknown.filter(|error| error.kind() == ErrorKind::InvalidSubcommand) {
            return Err(sanitize(error));
        }
    }
    command.try_get_matches_from(args).map_err(sanitize)
}

/// Masks secrets and escapes control characters in the arguments that clap quotes, and shortens them.
fn sanitize(mut error: Error) -> Error {
    let quote = |raw: &str| fit(&Text::new(&mask_secrets(raw)), QUOTE_COLUMNS, "...");
    let quotes: Vec<_> = error.context().map(|(kind, value)| (kind, value.clone())).collect();
    for (kind, value) in quotes {
        let value = match value {
            ContextValue::String(raw) => ContextValue::String(quote(&raw)),
            ContextValue::Strings(raw) => ContextValue::Strings(raw.iter().map(|raw| quote(raw)).collect()),
            // Drop a tip that repeats an unsafe argument.
            ContextValue::StyledStrs(tips) if tips.iter().any(|tip| tip.to_string().contains(is_hidden)) => {
                ContextValue::None
            }
            other => other,
        };
        error.insert(kind, value);
    }
    error
}
