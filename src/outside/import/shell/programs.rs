//! What a program does, judged by its name, its subcommand or its statement.
//!
//! For example, `gh issue create --title a` gives an [`Action`], and `gh issue list` gives none. A *runner* is an
//! interpreter or a task runner, which is judged by the name of its script.

use super::arguments::{Identity, is_verbosity_option};
use super::syntax::{Command, Input};
use super::wrappers::skip_options;
use super::{ProgramKind, http};
use crate::evidence::words;
use crate::import::access::{self, Access};
use crate::import::spans::sql::{self, Statement};
use crate::import::tool_kind::ToolKind;

const INTERPRETERS: &str = "python py node deno bun tsx ts-node ruby php perl bash sh zsh pwsh go mongosh mongo";
/// Programs that run a named script or task of a project.
const TASK_RUNNERS: &str = "npm pnpm yarn make just task rake rails java dotnet mix";
/// The options of task runners and interpreters that take a value.
const RUNNER_OPTIONS: &str = "-d -r -C -F -W -X --filter --prefix --cwd --dir --workspace --require --import --loader";
const SCRIPT_EXTENSIONS: &str = "sh bash py js mjs cjs ts mts rb php pl ps1";
const DATABASE_CLIENTS: &str = "psql mysql mariadb sqlite sqlcmd duckdb clickhouse-client cqlsh bq";
/// Programs whose only job is to send a message or queue a job.
const SENDERS: &str =
    "mail mailx sendmail msmtp mutt swaks sbatch qsub mosquitto_pub kafka-console-producer kafka-console-producer.sh";
/// Subcommands that reach outside the machine, whatever the program.
const OUTWARD_VERBS: &str = "send post submit notify enqueue pay charge refund transfer invite publish pub trigger";
/// Programs whose operands may be any word, so that `grep send log.txt` is not taken for a write.
const TEXT_TOOLS: &str = "grep egrep rg ag ack git find fd ls mkdir touch man pytest jest vitest cargo cd rm cp mv \
    which type sed awk wc diff poetry uv conda docker podman kind";
/// Further programs that search or change their standard input, and take any word for that.
const FILTERS: &str = "findstr select-string sls jq yq tr fzf read sort uniq less more";
/// Clients of a service, and how many words their subcommands have at most.
const SERVICE_CLIENTS: [(&str, usize); 3] =
    [("kubectl oc heroku", 1), ("gh glab aws stripe jira temporal", 2), ("gcloud az doctl twilio", 4)];
/// The options that such clients take before a subcommand. Each has a value.
const CONTEXT_OPTIONS: &str = "-n -R --namespace --context --kubeconfig --profile --region --project --repo \
    --endpoint-url --cli-read-timeout --cli-connect-timeout --request-timeout --output --api-key";
/// Subcommands that only read, only change the local machine, or set a state that a repeat leaves as it is.
const REPEATABLE: &str = "status checks logs tail top events explain ps resources version help whoami info listen forward proxy exec \
    attach auth login logout config configure completion extension alias components checkout clone cp sync delete remove \
    rm set unset update edit close reopen ready lock unlock merge apply patch label annotate scale rollout cancel stop \
    enable disable";
const REHEARSAL_OPTIONS: [&str; 3] = ["--help", "--dry-run", "--dryrun"];

/// A write that a command makes.
#[derive(Debug)]
pub(super) struct Action {
    pub program: String,
    pub kind: ProgramKind,
    pub tool_kind: ToolKind,
    /// The operation within the program, if it has several.
    pub subcommand: String,
    pub access: Access,
    pub identity: Identity,
}

impl Action {
    pub(super) fn new(program: &str, access: Access, identity: Identity) -> Self {
        let kind = if program == "curl" { ProgramKind::Curl } else { ProgramKind::Client };
        Self {
            program: program.to_owned(),
            kind,
            tool_kind: ToolKind::Command,
            subcommand: String::new(),
            access,
            identity,
        }
    }
}

/// A program's name without its directory and `.exe`.
pub(super) fn name(path: &str) -> &str {
    let name = path.rsplit(['/', '\\']).next().unwrap_or(path);
    name.strip_suffix(".exe").unwrap_or(name)
}

/// `python` for `python3.12`, and `tsx` for `tsx@latest`.
pub(super) fn unversioned(program: &str) -> &str {
    let program = program.split('@').next().unwrap_or(program);
    program.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == '.')
}

pub(super) fn is_runner(program: &str) -> bool {
    words::lists(INTERPRETERS, unversioned(program)) || words::lists(TASK_RUNNERS, program) || program == "cargo"
}

/// The code that an interpreter gets as an argument or on its standard input.
pub(super) fn inline_code(command: &Command) -> Option<&str> {
    let (program, arguments) = command.words.split_first()?;
    if !words::lists(INTERPRETERS, unversioned(name(program))) {
        return None;
    }
    match arguments.iter().position(|word| words::lists("-c -e -p --eval eval", word)) {
        // In `python app.py -c config`, the option belongs to the script.
        Some(position) if !arguments[..position].iter().any(|word| is_script(word)) => {
            arguments.get(position + 1).map(String::as_str)
        }
        // `python` and `python -` run their input, but for `python -m json.tool` it is data.
        _ if arguments.first().is_none_or(|first| first.starts_with('-') && first != "-m") => {
            command.input.as_ref()?.text()
        }
        _ => None,
    }
}

/// `None` unless the command is recognised as one that may write.
pub(super) fn action(command: &Command) -> Option<Action> {
    let (path, arguments) = command.words.split_first()?;
    let is_rehearsal =
        |word: &String| REHEARSAL_OPTIONS.contains(&word.trim_end_matches("=client").trim_end_matches("=true"));
    if arguments.iter().any(is_rehearsal) {
        return None;
    }
    let program = name(path);
    let input = command.input.as_ref();

    // These clients take their standard input as the body or the statement.
    if let Some(request) = http::Request::parse(program, arguments, input) {
        return request.into_action(program);
    }
    if words::lists(DATABASE_CLIENTS, unversioned(program)) || program == "redis-cli" {
        return statement(program, arguments, input.and_then(Input::text));
    }

    let service = SERVICE_CLIENTS.iter().find(|(clients, _)| words::lists(clients, program));
    // `kcat -P` produces messages. The same program can also consume them.
    let is_sender = words::lists(SENDERS, program) || (program == "kcat" && arguments.iter().any(|word| word == "-P"));
    let mut action = if is_sender {
        Action::new(program, Access::Create, Identity::of_arguments(arguments))
    } else if let Some((_, depth)) = service {
        subcommand(program, arguments, *depth)?
    } else if is_runner(program) {
        runner(arguments).or_else(|| sender_of_input(command))?
    } else if program == "grpcurl" {
        let method = arguments.last()?.rsplit(['/', '.']).next()?;
        let access = Access::of_name(method).filter(|access| *access >= Access::MayWrite)?;
        Action::new(program, access, Identity::of_arguments(arguments))
    } else if is_script(path) || (path.contains('/') && !program.contains('.')) {
        script(path, arguments).or_else(|| sender_of_input(command))?
    } else {
        other_program(program, arguments).or_else(|| sender_of_input(command))?
    };

    match input {
        Some(Input::Text(text)) => action.identity.add("input", (**text).into()),
        Some(Input::File(path)) => action.identity.add("input file", name(path).into()),
        // Other commands may print the same message, so they only tell calls apart if no argument does.
        Some(Input::Output(commands)) if action.identity.fields.is_empty() => {
            action.identity.add("input commands", commands.bits().into());
        }
        Some(Input::Output(_)) | None => {}
    }
    Some(action)
}

/// The name of the file that a command runs, itself or through an interpreter.
pub(super) fn script_file(command: &Command) -> Option<&str> {
    let (program, arguments) = command.words.split_first()?;
    let path = if is_runner(name(program)) { arguments.iter().find(|word| is_script(word))? } else { program };
    Some(name(path))
}

/// Whether a program's operands are text, even if they name another program.
pub(super) fn takes_text(program: &str) -> bool {
    words::lists(TEXT_TOOLS, program) || words::lists(TASK_RUNNERS, program) || is_service_client(program)
}

fn is_service_client(program: &str) -> bool {
    SERVICE_CLIENTS.iter().any(|(clients, _)| words::lists(clients, program))
}

/// Whether a path names a client of HTTP, a database or a service.
pub(super) fn is_client(path: &str) -> bool {
    is_explicit_client(name(path)) || is_service_client(name(path))
}

/// Whether a program's arguments spell out its request or statement.
fn is_explicit_client(program: &str) -> bool {
    words::lists("curl wget", program) || words::lists(DATABASE_CLIENTS, unversioned(program))
}

/// Whether the words are certainly a client's write, and not a list of packages such as `gh aws`.
pub(super) fn is_certain_write(words: &[String]) -> bool {
    let Some(path) = words.first().filter(|path| is_client(path)) else { return false };
    let action = action(&Command { words: words.to_vec(), ..Command::default() });
    action.is_some_and(|action| is_explicit_client(name(path)) || action.access == Access::Create)
}

fn is_script(path: &str) -> bool {
    path.rsplit_once('.').is_some_and(|(_, extension)| words::lists(SCRIPT_EXTENSIONS, extension))
}

fn script(path: &str, arguments: &[String]) -> Option<Action> {
    let has_outward_verb =
        arguments.first().is_some_and(|word| words::lists(OUTWARD_VERBS, word.trim_start_matches("--")));
    let access = match access::of_script(name(path)) {
        Some(access) => access,
        None if path.contains('.') && has_outward_verb => Access::MayWrite,
        None => return None,
    };
    Some(Action { kind: ProgramKind::Script, ..Action::new(name(path), access, Identity::of_arguments(arguments)) })
}

/// An unknown program writes if it is called like a service's client: `chat send --to ann`,
/// `tracker issue create --title a`.
fn other_program(program: &str, arguments: &[String]) -> Option<Action> {
    if words::lists(TEXT_TOOLS, program) {
        return None;
    }
    let is_statement = |word: &String| word.to_lowercase().starts_with("insert into ");
    if arguments.iter().any(is_statement) {
        return statement(program, arguments, None);
    }
    let length = match arguments {
        [verb, _, ..] if words::lists(OUTWARD_VERBS, verb) => 1,
        [noun, verb, _, ..] if words::lists(OUTWARD_VERBS, verb) && !noun.starts_with('-') => 2,
        [_, verb, option, ..] if verb == "create" && option.starts_with("--") => 2,
        _ => return None,
    };
    let (path, options) = arguments.split_at(length);
    Some(Action {
        subcommand: path.join(" ").replace("publish", "pub"),
        ..Action::new(program, Access::MayWrite, Identity::of_arguments(options))
    })
}

/// A program with standard input needs nothing after its verb: `mailer -a work message send < note.eml`.
fn sender_of_input(command: &Command) -> Option<Action> {
    let (path, arguments) = command.words.split_first()?;
    let program = name(path);
    let is_filter = program.ends_with("grep") || words::lists(FILTERS, &program.to_lowercase());
    if command.input.is_none() || is_filter || takes_text(program) {
        return None;
    }

    let verb = arguments.iter().position(|word| words::lists(OUTWARD_VERBS, word))?;
    let start = match arguments[..verb].last() {
        // The word is probably that option's value, as in `--method post`.
        Some(option) if option.starts_with('-') && !option.contains('=') && !is_verbosity_option(option) => {
            return None;
        }
        Some(noun) if !noun.starts_with('-') => verb - 1,
        _ => verb,
    };
    let options = [&arguments[verb + 1..], &arguments[..start]].concat();
    Some(Action {
        subcommand: arguments[start..=verb].join(" ").replace("publish", "pub"),
        ..Action::new(program, Access::MayWrite, Identity::of_arguments(&options))
    })
}

fn runner(arguments: &[String]) -> Option<Action> {
    let takes_value = |option: &str| words::lists(RUNNER_OPTIONS, option);
    let (first, rest) = skip_options(arguments, takes_value).split_first()?;
    // These lead to the script: `npm run NAME`, `yarn tsx FILE`, `python manage.py NAME`.
    if words::lists("run run-script task runner tsx ts-node node manage.py artisan", name(first)) {
        let (next, rest) = skip_options(rest, takes_value).split_first()?;
        return script(next, rest);
    }
    // `yarn add` and `npm create` only change the workspace, and a registry refuses a version that it has.
    if words::lists("add create make publish", first) { None } else { script(first, rest) }
}

/// The write of a service's client, whose subcommand has at most `depth` words.
fn subcommand(program: &str, arguments: &[String], depth: usize) -> Option<Action> {
    let rest = skip_options(arguments, |option| words::lists(CONTEXT_OPTIONS, option));
    let context = &arguments[..arguments.len() - rest.len()];
    let length = rest.iter().take(depth).take_while(|word| may_be_subcommand(word)).count();
    let (path, own_arguments) = rest.split_at(length);

    let access = subcommand_access(path)?;
    let identity = Identity::of_arguments(&[own_arguments, context].concat());
    Some(Action { subcommand: path.join(" "), ..Action::new(program, access, identity) })
}

fn may_be_subcommand(word: &str) -> bool {
    word.starts_with(char::is_alphabetic)
        && word.chars().all(|letter| letter.is_alphanumeric() || "-_:".contains(letter))
}

/// Any subcommand may write. `None` if it is known to be safe to repeat.
fn subcommand_access(path: &[String]) -> Option<Access> {
    // The first verb decides, as in `get-send-quota` and `label create`.
    let by_verb = path.iter().flat_map(|word| words::split(word)).find_map(|word| access::of_verb(&word));
    match by_verb {
        Some(Access::Read) => return None,
        Some(Access::Create) => return Some(Access::Create),
        _ => {}
    }

    let last = path.last()?;
    let is_repeatable = last.split(['-', '_', ':']).any(|word| words::lists(REPEATABLE, word));
    let manages_client = words::lists("auth config configure extension alias components help", &path[0]);
    if is_repeatable || manages_client {
        return None;
    }
    Some(if Access::of_name(last) == Some(Access::Create) { Access::Create } else { Access::MayWrite })
}

/// The statement may be any argument, or the standard input.
fn statement(program: &str, arguments: &[String], input: Option<&str>) -> Option<Action> {
    let writes = |text: &&str| matches!(sql::classify(text), Some(Statement::Write(_)));
    let position = arguments.iter().position(|word| writes(&option_value(word)));
    let text = match position {
        // A Redis command is several arguments, as in `redis-cli RPUSH jobs 1`.
        Some(position) if program == "redis-cli" => arguments[position..].join(" "),
        Some(position) => option_value(&arguments[position]).to_owned(),
        None => input.filter(writes)?.to_owned(),
    };
    // `RETURNING id` changes only the output, so a retry that adds it is the same write.
    let text = text.split(" RETURNING ").next().unwrap_or(&text);
    let mut identity = Identity::default();
    // Without its spaces, a changed statement does not pass for reworded prose.
    identity.add("statement", text.split_whitespace().collect::<String>().trim_end_matches(';').into());
    let tool_kind = if program == "redis-cli" { ToolKind::Command } else { ToolKind::Sql };
    Some(Action { tool_kind, ..Action::new(program, Access::MayWrite, identity) })
}

/// The value in `--command=VALUE` or `-eVALUE`, or else the whole word.
fn option_value(word: &str) -> &str {
    let long = word.strip_prefix("--").and_then(|option| option.split_once('=')).map(|(_, value)| value);
    long.or_else(|| word.strip_prefix("-e")).or_else(|| word.strip_prefix("-c")).unwrap_or(word)
}
