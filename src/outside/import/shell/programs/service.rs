//! Decides from its subcommand whether a service's client, such as `gh` or `aws`, makes a write that is unsafe to
//! repeat.
//!
//! For example, `gh issue create` does. `gh issue list` only reads, and repeating `gh issue close` changes nothing.

use super::ProgramWrite;
use crate::evidence::words;
use crate::import::access::{self, Access};
use crate::import::shell::arguments::ComparedArguments;
use crate::import::shell::wrappers::skip_options;

/// The options with which such clients choose their server. Each has a value, and may come before the subcommand.
pub(super) const SERVER_OPTIONS: &str = "--context --kubeconfig --region --endpoint-url";
/// The other options that they take before a subcommand. Each has a value.
const GLOBAL_OPTIONS: &str = "-n -R --namespace --profile --project --repo --cli-read-timeout --cli-connect-timeout \
    --request-timeout --output --api-key";
/// Subcommands that only read, only change the local machine, or set a state that a repeat leaves as it is.
/// `exec` only runs another command. In `kubectl exec POD -- COMMAND`, that command is judged separately.
const REPEATABLE: &str = "status checks logs tail top events explain ps resources version help whoami info listen forward proxy exec \
    attach auth login logout config configure completion extension alias components checkout clone cp sync delete remove \
    rm set unset update edit close reopen ready lock unlock merge apply patch label annotate scale rollout cancel stop \
    enable disable";
/// Groups of subcommands that concern the client itself.
const CLIENT_MANAGEMENT: &str = "auth config configure extension alias components help";

/// The command's write, or `None` if the command is safe to repeat.
///
/// In `gh -R shop issue create --title a`, `-R shop` is a global option, and the subcommand is `issue create`. For
/// `gh`, `subcommand_words_max` is 2.
pub(super) fn service_write(program: &str, arguments: &[String], subcommand_words_max: usize) -> Option<ProgramWrite> {
    let after_global_options = skip_options(arguments, |option| {
        words::list_contains(SERVER_OPTIONS, option) || words::list_contains(GLOBAL_OPTIONS, option)
    });
    let global_options = &arguments[..arguments.len() - after_global_options.len()];
    let word_count =
        after_global_options.iter().take(subcommand_words_max).take_while(|word| may_be_subcommand(word)).count();
    let (subcommand, options) = after_global_options.split_at(word_count);

    let access = subcommand_access(subcommand)?;
    // With the global options last, the example compares equal to `gh issue create --title a -R shop`.
    let compared = ComparedArguments::of_arguments(&[options, global_options].concat());
    Some(ProgramWrite { subcommand: subcommand.join(" "), ..ProgramWrite::new(program, access, compared) })
}

fn may_be_subcommand(word: &str) -> bool {
    word.starts_with(char::is_alphabetic)
        && word.chars().all(|letter| letter.is_alphanumeric() || "-_:".contains(letter))
}

/// An unknown subcommand is assumed to write. `None` if it is known to be safe to repeat.
fn subcommand_access(subcommand: &[String]) -> Option<Access> {
    // If the first known verb reads or creates, it decides: `get-send-quota` reads, and `issue create` creates.
    let by_verb = subcommand.iter().flat_map(|word| words::split(word)).find_map(|word| access::of_verb(&word));
    match by_verb {
        Some(Access::Read) => return None,
        Some(Access::Create) => return Some(Access::Create),
        // Any other subcommand, such as `issue close`, is judged by the lists below.
        _ => {}
    }

    let last = subcommand.last()?;
    let is_repeatable = last.split(['-', '_', ':']).any(|word| words::list_contains(REPEATABLE, word));
    let manages_client = words::list_contains(CLIENT_MANAGEMENT, &subcommand[0]);
    if is_repeatable || manages_client {
        return None;
    }
    // `of_name` also knows nouns that act as verbs, such as `comment` in `gh issue comment`.
    Some(if Access::of_name(last) == Some(Access::Create) { Access::Create } else { Access::MayWrite })
}
