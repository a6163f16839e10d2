//! Recognises the write of an unfamiliar program by a verb in its arguments.
//!
//! A verb alone is not enough. The command must also have something to send:
//!
//! | Command | Sends | Recognised by |
//! |---|---|---|
//! | `chat send hello` | The argument after the verb | [`subcommand_write`] |
//! | `chat send < note.txt` | Its standard input | [`stdin_sender_write`] |
//! | `chat send` | Nothing | Neither |

use super::{ProgramWrite, has_free_text_operands};
use crate::evidence::words;
use crate::import::access::Access;
use crate::import::shell::arguments::{ComparedArguments, is_ignored_flag};
use crate::import::shell::scripts::base_name;
use crate::import::shell::syntax::Command;

/// Subcommands that reach outside the machine, whatever the program.
const OUTWARD_VERBS: &str = "send post submit notify enqueue pay charge refund transfer invite publish pub trigger";
/// Programs that search or change their standard input. In `findstr send < log.txt`, `send` is not a verb.
const FILTERS: &str = "findstr select-string sls jq yq tr fzf read sort uniq less more";

pub(super) fn is_outward_verb(word: &str) -> bool {
    words::list_contains(OUTWARD_VERBS, word)
}

/// The write of a program whose arguments start with a subcommand that writes.
pub(super) fn subcommand_write(program: &str, arguments: &[String]) -> Option<ProgramWrite> {
    let subcommand_length = match arguments {
        // `acme send hello`
        [verb, _, ..] if is_outward_verb(verb) => 1,
        // `acme message send hello`
        [noun, verb, _, ..] if is_outward_verb(verb) && !noun.starts_with('-') => 2,
        // `acme ticket create --title Bug`
        [_, verb, option, ..] if verb == "create" && option.starts_with("--") => 2,
        _ => return None,
    };
    let (subcommand, options) = arguments.split_at(subcommand_length);
    Some(ProgramWrite {
        subcommand: unified_subcommand(subcommand),
        ..ProgramWrite::new(program, Access::MayWrite, ComparedArguments::of_arguments(options))
    })
}

/// The write of a program that sends its standard input. Its verb may be the last argument, as in
/// `mailer -a work message send < note.eml`.
pub(super) fn stdin_sender_write(command: &Command) -> Option<ProgramWrite> {
    let (path, arguments) = command.words.split_first()?;
    let program = base_name(path);
    let is_filter = program.ends_with("grep") || words::list_contains(FILTERS, &program.to_lowercase());
    if command.input.is_none() || is_filter || has_free_text_operands(program) {
        return None;
    }

    // The subcommand is the verb, with the noun before it if there is one.
    let verb_index = words::first_listed(OUTWARD_VERBS, arguments)?;
    let subcommand_start = match arguments[..verb_index].last() {
        None => verb_index,
        Some(noun) if !noun.starts_with('-') => verb_index - 1,
        Some(option) if option.contains('=') || is_ignored_flag(option) => verb_index,
        // Any other option probably takes the verb as its value, as in `--method post`.
        Some(_) => return None,
    };
    // Options before the subcommand are compared as if they came last: `mailer message send -a work`.
    let options = [&arguments[verb_index + 1..], &arguments[..subcommand_start]].concat();
    Some(ProgramWrite {
        subcommand: unified_subcommand(&arguments[subcommand_start..=verb_index]),
        ..ProgramWrite::new(program, Access::MayWrite, ComparedArguments::of_arguments(&options))
    })
}

/// Joins the words of a subcommand, so that `topic publish` and `topic pub` are equal.
fn unified_subcommand(subcommand: &[String]) -> String {
    subcommand.join(" ").replace("publish", "pub")
}
