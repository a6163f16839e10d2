//! Programs that run another command: `sudo`, `ssh`, `docker exec`, `npx`, `bash -c`.

use super::programs;
use super::syntax::{Command, assignment};
use crate::evidence::words;
use crate::import::limit::{CLIENTS_MAX, Limit};

const SHELLS: &str = "sh bash zsh dash ksh ash fish su pwsh powershell cmd";
const CONTAINER_CLIENTS: &str = "docker podman nerdctl docker-compose podman-compose";
/// The options of `docker exec` and `docker run` that take no value.
const CONTAINER_FLAGS: &str = "-i -t -T -d -it -ti -itd -dit -P -q --rm --init --tty --interactive --detach --privileged \
    --no-deps --no-TTY --build --read-only --service-ports --quiet";

/// A program whose own options and operands are followed by a command.
struct Wrapper {
    programs: &'static str,
    /// One of these must follow the program, if there are any.
    subcommands: &'static str,
    /// The options that take the next word as their value.
    value_options: &'static str,
    /// How many operands come before the command.
    operands: usize,
}

const fn prefix(programs: &'static str, value_options: &'static str) -> Wrapper {
    Wrapper { programs, subcommands: "", value_options, operands: 0 }
}

const WRAPPERS: [Wrapper; 8] = [
    prefix("time nohup exec command setsid stdbuf caffeinate cross-env wsl", ""),
    prefix("sudo doas env", "-u -g -h -C -D --user"),
    prefix("nice xargs watch", "-n -I -P -L -d -a"),
    prefix("npx bunx pnpx uvx dotenv", "-p -e --package --from --with"),
    prefix("sshpass", "-p -f"),
    Wrapper { operands: 1, ..prefix("timeout gtimeout flock", "-s -k -w --signal --kill-after") },
    Wrapper {
        subcommands: "run exec",
        ..prefix(
            "uv poetry pipenv pipx pdm hatch rye conda bundle heroku railway",
            "-n -p -a --name --python --with --project --directory --env-file --extra --group --app",
        )
    },
    Wrapper { subcommands: "exec dlx x", ..prefix("npm pnpm yarn bun", "-p -w --package") },
];
const SSH_VALUE_OPTIONS: &str = "-b -c -D -E -e -F -i -J -L -l -m -O -o -p -R -S -W";

/// What a wrapper runs.
pub(super) enum Inner {
    Command(Vec<String>),
    Line(String),
    /// The script on its standard input.
    Input,
}

/// The host or container that a wrapper names, if any, and what it runs. `None` if the command is not a wrapper.
pub(super) fn unwrap(command: &Command) -> Option<(String, Inner)> {
    let (program, arguments) = command.words.split_first()?;
    let program = programs::name(program);
    if program == "eval" {
        return Some((String::new(), Inner::Line(arguments.join(" "))));
    }
    if words::lists(SHELLS, program) {
        return Some((String::new(), shell_script(arguments)?));
    }

    if program == "ssh" {
        return ssh_command(arguments);
    }
    // `gcloud compute ssh HOST --command LINE` and `fly ssh console -C LINE`.
    if arguments.iter().take(3).any(|word| word == "ssh")
        && let Some(option) = arguments.iter().position(|word| word == "--command" || word == "-C")
    {
        return Some((arguments[..option].join(" "), Inner::Line(arguments.get(option + 1)?.clone())));
    }
    if words::lists(CONTAINER_CLIENTS, program) {
        return container_command(arguments);
    }

    if let Some(rest) = WRAPPERS.iter().find_map(|wrapper| wrapper.command(program, arguments)) {
        return Some((String::new(), Inner::Command(rest.to_vec())));
    }

    // `kubectl exec POD -- COMMAND`, `doppler run -- COMMAND` and many more. A task runner passes arguments that way.
    let rest = after_exec_or_run(arguments)?;
    if programs::is_runner(program) {
        return None;
    }
    let separator = rest.iter().position(|word| word == "--")?;
    Some((String::new(), Inner::Command(rest[separator + 1..].to_vec())))
}

/// The host and the command in `ssh HOST COMMAND`.
fn ssh_command(arguments: &[String]) -> Option<(String, Inner)> {
    let takes_value = |option: &str| words::lists(SSH_VALUE_OPTIONS, option);
    let (host, rest) = skip_options(arguments, takes_value).split_first()?;
    // The remote shell parses the joined words again.
    let line = skip_options(rest, takes_value).join(" ");
    Some((host.clone(), if line.is_empty() { Inner::Input } else { Inner::Line(line) }))
}

/// The container and the command in `docker exec CONTAINER COMMAND` or `docker run IMAGE COMMAND`.
fn container_command(arguments: &[String]) -> Option<(String, Inner)> {
    let takes_value = |option: &str| !option.contains('=') && !words::lists(CONTAINER_FLAGS, option);
    let (container, rest) = skip_options(after_exec_or_run(arguments)?, takes_value).split_first()?;

    let mut words = Vec::new();
    // Options right after an image go to its entry point, as in `curlimages/curl -d a=1 URL`.
    if rest.first().is_some_and(|word| word.starts_with('-')) {
        let image_without_tag = container.split(':').next()?;
        words.push(image_without_tag.to_owned());
    }
    words.extend_from_slice(rest);
    Some((container.clone(), Inner::Command(words)))
}

fn after_exec_or_run(arguments: &[String]) -> Option<&[String]> {
    let position = words::first_listed("exec run", arguments)?;
    Some(&arguments[position + 1..])
}

/// A client's write among the arguments of an unknown program, which is then taken for a wrapper: `retry curl ...`.
pub(super) fn embedded_client(command: &Command) -> Result<Option<Inner>, Limit> {
    let Some((program, arguments)) = command.words.split_first() else { return Ok(None) };
    // `find . -exec curl ...` runs the client, but `grep curl ...` only searches for its name.
    let start = match arguments.iter().position(|word| word == "-exec") {
        Some(option) => option + 1,
        None if programs::takes_text(programs::name(program)) => return Ok(None),
        None => 0,
    };

    let mut clients_tried = 0;
    for (index, word) in arguments.iter().enumerate().skip(start) {
        let names_client = programs::is_client(word) || word.split_whitespace().next().is_some_and(programs::is_client);
        if !names_client {
            continue;
        }
        // Each client is read with all the words after it, so only a limit keeps the time linear.
        if clients_tried == CLIENTS_MAX {
            return Err(Limit::Clients);
        }
        clients_tried += 1;

        // The command is either quoted in this one argument, or starts with it.
        let quoted: Vec<String> = word.split_whitespace().map(str::to_owned).collect();
        if programs::is_certain_write(&quoted) {
            return Ok(Some(Inner::Line(word.clone())));
        }
        if programs::is_certain_write(&arguments[index..]) {
            return Ok(Some(Inner::Command(arguments[index..].to_vec())));
        }
    }
    Ok(None)
}

impl Wrapper {
    fn command<'a>(&self, program: &str, mut arguments: &'a [String]) -> Option<&'a [String]> {
        if !words::lists(self.programs, program) {
            return None;
        }
        if !self.subcommands.is_empty() {
            let position = arguments.iter().take(3).position(|word| words::lists(self.subcommands, word))?;
            arguments = &arguments[position + 1..];
        }
        // `command -v curl` only finds the program.
        if program == "command" && arguments.first().is_some_and(|word| word == "-v") {
            return None;
        }
        let rest = skip_options(arguments, |option| words::lists(self.value_options, option)).get(self.operands..)?;
        // The command follows any variables, as in `env A=1 curl ...`.
        Some(&rest[rest.iter().take_while(|word| assignment(word).is_some()).count()..])
    }
}

/// `None` if the shell runs a file.
fn shell_script(arguments: &[String]) -> Option<Inner> {
    // `bash -c`, `bash -lc`, `pwsh -Command` or `cmd /c`.
    let runs_next = |option: &String| {
        let is_cluster = option.starts_with('-') && !option.starts_with("--") && option.ends_with('c');
        is_cluster || option.eq_ignore_ascii_case("-command") || option.eq_ignore_ascii_case("/c")
    };
    match arguments.iter().position(runs_next) {
        Some(position) => Some(Inner::Line(arguments[position + 1..].join(" "))),
        None => arguments.iter().all(|word| word.starts_with('-')).then_some(Inner::Input),
    }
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
