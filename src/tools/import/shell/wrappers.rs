//! Finds the command inside a *wrapper*, which is a program that runs another command.
//!
//! For example, `sudo -u app psql`, `ssh db1 psql`, `docker exec db1 psql` and `bash -c psql` all run `psql`. Wrappers
//! with a regular syntax are rows of [`WRAPPERS`], and the others are special cases in [`wrapped_command`].

use std::time::Duration;

use super::syntax::{Command, assignment};
use super::{programs, scripts};
use crate::evidence::words;
use crate::import::limit::{CLIENTS_MAX, Limit};

const SHELLS: &str = "sh bash zsh dash ksh ash fish su pwsh powershell cmd";
const CONTAINER_PROGRAMS: &str = "docker podman nerdctl docker-compose podman-compose";
/// The options of `docker exec` and `docker run` that take no value.
const CONTAINER_FLAGS: &str = "-i -t -T -d -it -ti -itd -dit -P -q --rm --init --tty --interactive --detach --privileged \
    --no-deps --no-TTY --build --read-only --service-ports --quiet";

/// A program whose own options and operands are followed by a command. Each list is space-separated.
struct Wrapper {
    programs: &'static str,
    /// One of these must follow the program, if there are any.
    subcommands: &'static str,
    /// The options that take the next word as their value.
    value_options: &'static str,
    /// How many operands come before the command, such as the one in `timeout 30 curl`.
    operands: usize,
}

const fn wrapper(programs: &'static str, value_options: &'static str) -> Wrapper {
    Wrapper { programs, subcommands: "", value_options, operands: 0 }
}

const WRAPPERS: [Wrapper; 8] = [
    wrapper("time nohup exec command setsid stdbuf caffeinate cross-env wsl", ""),
    wrapper("sudo doas env", "-u -g -h -C -D --user"),
    wrapper("nice xargs watch", "-n -I -P -L -d -a"),
    wrapper("npx bunx pnpx uvx dotenv", "-p -e --package --from --with"),
    wrapper("sshpass", "-p -f"),
    Wrapper { operands: 1, ..wrapper("timeout gtimeout flock", "-s -k -w --signal --kill-after") },
    Wrapper {
        subcommands: "run exec",
        ..wrapper(
            "uv poetry pipenv pipx pdm hatch rye conda bundle heroku railway",
            "-n -p -a --name --python --with --project --directory --env-file --extra --group --app",
        )
    },
    Wrapper { subcommands: "exec dlx x", ..wrapper("npm pnpm yarn bun", "-p -w --package") },
];
const SSH_VALUE_OPTIONS: &str = "-b -c -D -E -e -F -i -J -L -l -m -O -o -p -R -S -W";
/// How many arguments are searched for a wrapper's subcommand, such as `ssh` in `gcloud compute ssh`.
const SUBCOMMAND_WORDS_MAX: usize = 3;

pub(super) struct WrappedCommand {
    /// The host or container on which the inner command runs. Empty except for SSH and `CONTAINER_PROGRAMS`.
    pub target: String,
    pub inner: InnerSource,
}

impl WrappedCommand {
    const fn without_target(inner: InnerSource) -> Self {
        Self { target: String::new(), inner }
    }
}

/// What a wrapper runs.
pub(super) enum InnerSource {
    /// A program and its arguments.
    Command(Vec<String>),
    /// A shell line that has yet to be parsed.
    Line(String),
    /// The script on the wrapper's standard input.
    StandardInput,
}

/// `None` if the program is not a known wrapper, or is not used as one, as in `docker ps` or `bash run.sh`.
///
/// | Command | Target | Inner source |
/// |---|---|---|
/// | `sudo -u app psql`, `kubectl exec db1 -- psql` | | The command `psql` |
/// | `docker exec db1 psql` | `db1` | The command `psql` |
/// | `bash -c psql`, `eval psql` | | The line `psql` |
/// | `ssh db1 psql` | `db1` | The line `psql` |
/// | `ssh db1` | `db1` | Standard input |
pub(super) fn wrapped_command(command: &Command) -> Option<WrappedCommand> {
    let (program, arguments) = command.words.split_first()?;
    let program = scripts::base_name(program);
    if program == "eval" {
        return Some(WrappedCommand::without_target(InnerSource::Line(arguments.join(" "))));
    }
    if words::list_contains(SHELLS, program) {
        return Some(WrappedCommand::without_target(shell_script(arguments)?));
    }

    if program == "ssh" {
        return ssh_command(arguments);
    }
    // `gcloud compute ssh HOST --command LINE` and `fly ssh console -C LINE`.
    if arguments.iter().take(SUBCOMMAND_WORDS_MAX).any(|word| word == "ssh")
        && let Some(option) = arguments.iter().position(|word| word == "--command" || word == "-C")
    {
        let line = arguments.get(option + 1)?.clone();
        return Some(WrappedCommand { target: arguments[..option].join(" "), inner: InnerSource::Line(line) });
    }
    if words::list_contains(CONTAINER_PROGRAMS, program) {
        return container_command(arguments);
    }

    if let Some(inner) = WRAPPERS.iter().find_map(|wrapper| wrapper.inner_words(program, arguments)) {
        return Some(WrappedCommand::without_target(InnerSource::Command(inner.to_vec())));
    }

    // `kubectl exec POD -- COMMAND`, `doppler run -- COMMAND` and many more. In `npm run test -- ARGUMENTS`, however,
    // the words after `--` are not a command.
    if scripts::is_script_runner(program) {
        return None;
    }
    let after_verb = after_exec_or_run(arguments)?;
    let separator = after_verb.iter().position(|word| word == "--")?;
    Some(WrappedCommand::without_target(InnerSource::Command(after_verb[separator + 1..].to_vec())))
}

/// The limit in `timeout 30 curl`. One that cannot be read, such as `$LIMIT`, may be as short as 0.
pub(super) fn time_limit(wrapper: &Command, inner: &InnerSource) -> Option<Duration> {
    let InnerSource::Command(inner) = inner else { return None };
    let [program, .., limit] = &wrapper.words[..wrapper.words.len() - inner.len()] else { return None };
    let seconds_per_unit = match limit.chars().next_back() {
        Some('m') => 60.0,
        Some('h') => 3_600.0,
        Some('d') => 86_400.0,
        _ => 1.0,
    };
    let count: f64 = limit.trim_end_matches(['s', 'm', 'h', 'd']).parse().unwrap_or_default();
    let is_timeout = matches!(scripts::base_name(program), "timeout" | "gtimeout");
    is_timeout.then(|| Duration::try_from_secs_f64(count * seconds_per_unit).unwrap_or_default())
}

/// The host and the command in `ssh HOST COMMAND`.
fn ssh_command(arguments: &[String]) -> Option<WrappedCommand> {
    let takes_value = |option: &str| words::list_contains(SSH_VALUE_OPTIONS, option);
    let (host, rest) = skip_options(arguments, takes_value).split_first()?;
    // ssh also accepts options after the host. It joins the remaining words, and the remote shell parses them again.
    let line = skip_options(rest, takes_value).join(" ");
    let inner = if line.is_empty() { InnerSource::StandardInput } else { InnerSource::Line(line) };
    Some(WrappedCommand { target: host.clone(), inner })
}

/// The container and the command in `docker exec CONTAINER COMMAND` or `docker run IMAGE COMMAND`.
fn container_command(arguments: &[String]) -> Option<WrappedCommand> {
    let takes_value = |option: &str| !option.contains('=') && !words::list_contains(CONTAINER_FLAGS, option);
    let (container, rest) = skip_options(after_exec_or_run(arguments)?, takes_value).split_first()?;
    // Without a command, the container runs its own, which the log does not show.
    let first_word = rest.first()?;

    let mut command = Vec::new();
    // If options follow the image, as in `curlimages/curl -d a=1 URL`, the image's name is taken for the program.
    if first_word.starts_with('-') {
        let image_without_tag = container.split(':').next()?;
        command.push(image_without_tag.to_owned());
    }
    command.extend_from_slice(rest);
    Some(WrappedCommand { target: container.clone(), inner: InnerSource::Command(command) })
}

fn after_exec_or_run(arguments: &[String]) -> Option<&[String]> {
    let position = words::first_listed("exec run", arguments)?;
    Some(&arguments[position + 1..])
}

/// The command that a wrapper such as `retry -t 3 ./pay.sh` runs. Its options are unknown, so each number is taken for
/// a value. `None` if the operands do not start like a command, as in `./retry_payments.sh march`.
pub(super) fn retried_command(command: &Command) -> Option<InnerSource> {
    let arguments = command.words.get(1..)?;
    let is_setting = |word: &String| word.starts_with(|letter: char| letter == '-' || letter.is_ascii_digit());
    let start = match arguments.iter().position(|word| word == "--") {
        Some(separator) => separator + 1,
        None => arguments.iter().position(|word| !is_setting(word))?,
    };
    let inner = &arguments[start..];

    let program = inner.first()?.split_whitespace().next()?;
    let is_program = programs::is_client(program)
        || scripts::is_script_runner(scripts::base_name(program))
        || scripts::has_script_extension(program)
        || (program.starts_with("./") && !scripts::base_name(program).contains('.'));
    if !is_program && scripts::has_script_extension(&command.words[0]) {
        return None;
    }
    Some(match inner {
        [line] => InnerSource::Line(line.clone()),
        _ if is_program || !inner.iter().any(|word| programs::is_client(word)) => InnerSource::Command(inner.to_vec()),
        // The client follows an operand of the wrapper's own, where `known_program_in_arguments` finds it.
        _ => return None,
    })
}

/// Treats an unknown program as a wrapper if its arguments hold a client that writes, as in `chronic curl ...`.
/// A *client* is a program that is known to call a server, such as `curl`, `psql` or `gh`.
pub(super) fn known_program_in_arguments(command: &Command) -> Result<Option<InnerSource>, Limit> {
    let Some((program, arguments)) = command.words.split_first() else { return Ok(None) };
    // `find . -exec curl ...` runs the client, but `grep curl ...` only searches for its name.
    let exec_option = arguments.iter().position(|word| word == "-exec");
    if exec_option.is_none() && programs::has_free_text_operands(scripts::base_name(program)) {
        return Ok(None);
    }
    let start = exec_option.map_or(0, |option| option + 1);

    let mut clients_tried = 0;
    for (index, word) in arguments.iter().enumerate().skip(start) {
        // The word may be a path with spaces, or a whole quoted command such as "curl -d a=1 URL".
        let names_client = programs::is_client(word) || word.split_whitespace().next().is_some_and(programs::is_client);
        if !names_client {
            continue;
        }
        // Each try scans all the remaining words, so without a limit the time would be quadratic.
        if clients_tried == CLIENTS_MAX {
            return Err(Limit::Clients);
        }
        clients_tried += 1;

        // The command is either quoted in this one argument, or starts with it.
        let words_in_argument: Vec<String> = word.split_whitespace().map(str::to_owned).collect();
        if programs::is_certain_write(&words_in_argument) {
            return Ok(Some(InnerSource::Line(word.clone())));
        }
        if programs::is_certain_write(&arguments[index..]) {
            return Ok(Some(InnerSource::Command(arguments[index..].to_vec())));
        }
    }
    Ok(None)
}

impl Wrapper {
    /// The words of the inner command. `None` if this row does not describe the program.
    fn inner_words<'a>(&self, program: &str, mut arguments: &'a [String]) -> Option<&'a [String]> {
        if !words::list_contains(self.programs, program) {
            return None;
        }
        if !self.subcommands.is_empty() {
            let position = arguments
                .iter()
                .take(SUBCOMMAND_WORDS_MAX)
                .position(|word| words::list_contains(self.subcommands, word))?;
            arguments = &arguments[position + 1..];
        }
        // `command -v curl` only finds the program.
        if program == "command" && arguments.first().is_some_and(|word| word == "-v") {
            return None;
        }

        let after_options = skip_options(arguments, |option| words::list_contains(self.value_options, option));
        let after_operands = after_options.get(self.operands..)?;
        // The command follows any variables, as in `env A=1 curl ...`.
        let assignments = after_operands.iter().take_while(|word| assignment(word).is_some()).count();
        Some(&after_operands[assignments..])
    }
}

/// The script that a shell gets as an argument or on its standard input. `None` if the shell runs a file.
fn shell_script(arguments: &[String]) -> Option<InnerSource> {
    if let Some(option) = arguments.iter().position(|word| is_command_option(word)) {
        return Some(InnerSource::Line(arguments[option + 1..].join(" ")));
    }
    let names_file = arguments.iter().any(|word| !word.starts_with('-'));
    if names_file { None } else { Some(InnerSource::StandardInput) }
}

/// Whether a word is the option in `bash -c`, `bash -lc`, `pwsh -Command` or `cmd /c`.
fn is_command_option(word: &str) -> bool {
    let ends_with_short_c = word.starts_with('-') && !word.starts_with("--") && word.ends_with('c');
    ends_with_short_c || word.eq_ignore_ascii_case("-command") || word.eq_ignore_ascii_case("/c")
}

/// The words from the first operand on.
pub(super) fn skip_options(mut words: &[String], takes_value: impl Fn(&str) -> bool) -> &[String] {
    while let Some((option, rest)) = words.split_first().filter(|(word, _)| word.starts_with('-')) {
        if option == "--" {
            return rest;
        }
        words = if takes_value(option) { rest.get(1..).unwrap_or_default() } else { rest };
    }
    words
}
