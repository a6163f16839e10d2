//! Recognises the commands that only wait or read. Any other command may act.

use super::arguments::is_ignored_flag;
use super::http::HttpRequest;
use super::programs::{is_database_client, is_service_client, option_value};
use super::scripts::{base_name, without_version};
use super::syntax::{Command, StandardInput};
use crate::evidence::access::{self, Access};
use crate::evidence::words;
use crate::import::purpose::Purpose;
use crate::import::spans::sql::{self, Statement};

const IDLE_PROGRAMS: &str = "sleep start-sleep wait cd pushd popd set echo printf true : date done fi esac";
const READERS: &str = "cat head tail tee grep egrep rg ag ls pwd wc diff which type jq yq sort uniq cut tr column less \
    more stat file tree du df ps test [ [[ base64 whoami printenv findstr select-string get-content get-childitem";
/// The subcommands that read, besides those with a [reading verb](access::of_verb).
const READ_SUBCOMMANDS: &str = "status checks log logs tail top events explain ps version help whoami info blame";
const REDIS_READS: &str = "get mget exists keys scan type ttl llen lrange hget hgetall smembers scard zrange zcard \
    xlen xrange ping";

/// `command` is no wrapper, and runs no inline code.
pub(super) fn of(command: &Command) -> Purpose {
    let Some((path, arguments)) = command.words.split_first() else { return Purpose::Idle };
    let program = base_name(path);
    let name = program.to_lowercase();
    if words::list_contains(IDLE_PROGRAMS, &name) {
        return Purpose::Idle;
    }

    let has_argument = |is_wanted: fn(&str) -> bool| arguments.iter().any(|word| is_wanted(word));
    let only_reads = if let Some(request) = HttpRequest::parse(program, arguments, command.input.as_ref()) {
        request.access() == Access::Read
    } else if is_database_client(program) {
        sends_only_queries(arguments, command.input.as_ref())
    } else if is_service_client(program) || matches!(program, "git" | "docker" | "podman") {
        has_reading_subcommand(arguments)
    } else {
        match without_version(program) {
            "redis-cli" => has_argument(|word| words::list_contains(REDIS_READS, &word.to_lowercase())),
            "find" => !has_argument(|word| word.starts_with("-exec") || word == "-delete"),
            "sed" => !has_argument(|word| word.starts_with("-i") || word.starts_with("--in-place")),
            "awk" => !has_argument(|word| word.contains("system")),
            "python" => arguments.starts_with(&["-m".to_owned(), "json.tool".to_owned()]),
            _ => words::list_contains(READERS, &name),
        }
    };
    if only_reads { Purpose::Read } else { Purpose::MayAct }
}

/// False if the log does not show the statements, as for `psql -f refund.sql`.
fn sends_only_queries(arguments: &[String], input: Option<&StandardInput>) -> bool {
    let runs_file = arguments.iter().any(|word| word.rsplit('.').next() == Some("sql"));
    if runs_file || input.is_some_and(|input| input.text().is_none()) {
        return false;
    }

    // A statement has a space, unlike a host.
    let in_arguments = arguments.iter().map(|word| option_value(word)).filter(|it| it.contains(char::is_whitespace));
    let mut scripts = in_arguments.chain(input.and_then(StandardInput::text)).peekable();
    let is_query = |script| matches!(sql::classify(script), Some(Statement::Read)) && sql::is_understood(script);
    scripts.peek().is_some() && scripts.all(is_query)
}

/// The first known verb decides, so `issue list` reads, and `issue close 7 --comment list` does not.
fn has_reading_subcommand(mut arguments: &[String]) -> bool {
    // An option before the subcommand takes a value, as in `gh -R shop issue list`.
    while let Some(option) = arguments.first().filter(|word| word.starts_with('-')) {
        let is_alone = option.contains('=') || option.starts_with("--no-") || is_ignored_flag(option);
        arguments = arguments.get(if is_alone { 1 } else { 2 }..).unwrap_or_default();
    }

    let subcommand = arguments.iter().take_while(|word| !word.starts_with('-')).flat_map(|word| words::split(word));
    let mut accesses = subcommand.filter_map(|word| {
        if words::list_contains(READ_SUBCOMMANDS, &word) { Some(Access::Read) } else { access::of_verb(&word) }
    });
    accesses.next() == Some(Access::Read)
}
