//! Finds the command in a shell line that may write to another system.
//!
//! Agents rerun builds and tests all the time, so a command counts as a write only if it is recognised as one.

use serde_json::{Map, Value};

use super::access::Access;
use super::spans::sql::{self, Statement};
use crate::evidence::{fields, words};

/// Programs that run the command that follows them.
const WRAPPERS: &str = "sudo env time timeout gtimeout nohup exec command then do ! uv poetry bundle npx run";
const INTERPRETERS: &str = "python python3 node deno bun ruby php perl bash sh zsh npm pnpm yarn make just";
const SQL_CLIENTS: &str = "psql mysql sqlite3 sqlcmd duckdb";
const MAILERS: &str = "mail mailx sendmail msmtp mutt";
/// Clients whose subcommand says what they do, as in `gh issue create`.
const SERVICE_CLIENTS: &str = "gh glab aws gcloud az kubectl stripe twilio doctl heroku jira";
const CURL_DATA_OPTIONS: &str = "-d -F --json --form --data --data-raw --data-binary --data-urlencode";
/// Options that change how long a command waits. Each takes a value.
const WAIT_OPTIONS: &str = "-m --max-time --connect-timeout --timeout --retry --retry-delay --cli-read-timeout";
const VERBOSITY_OPTIONS: &str = "-s -S -sS -v -i --silent --show-error --verbose --include --fail --debug";

/// A command that may write.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Write {
    pub program: String,
    pub access: Access,
    /// The command without its idempotency key and the options that a retry may change.
    pub words: Vec<String>,
    pub key: Option<String>,
}

impl Write {
    /// Treats a whole line as one write.
    pub(super) fn whole(line: &str) -> Self {
        let words: Vec<String> = split(line).concat();
        Self::new(&words, Access::MayWrite)
    }

    fn new(command: &[String], access: Access) -> Self {
        let mut write = Self { program: program(command).to_owned(), access, words: Vec::new(), key: None };
        let mut words = command.iter();
        while let Some(word) = words.next() {
            let (name, value) =
                word.split_once([':', '=']).map_or((word.as_str(), None), |(name, value)| (name, Some(value)));
            if fields::is_key(name) || words::lists(WAIT_OPTIONS, name) {
                let value = value.or_else(|| words.next().map(String::as_str));
                if fields::is_key(name) {
                    write.key = value.map(|value| value.trim().to_owned());
                    write.words.pop_if(|option| words::lists("-H --header", option));
                }
            } else if !words::lists(VERBOSITY_OPTIONS, word) {
                write.words.push(word.clone());
            }
        }
        write
    }
}

/// The command line in a shell tool's input.
pub(super) fn command_line(input: &Map<String, Value>) -> Option<String> {
    match ["command", "cmd", "input"].iter().find_map(|name| input.get(*name))? {
        Value::String(line) => Some(line.clone()),
        Value::Array(words) => match words.iter().filter_map(Value::as_str).collect::<Vec<_>>().as_slice() {
            [_, "-c" | "-lc", line] => Some((*line).to_owned()),
            words => Some(words.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" ")),
        },
        _ => None,
    }
}

fn quoted(word: &str) -> String {
    if word.contains([' ', '"', ';', '&', '|']) { format!("'{word}'") } else { word.to_owned() }
}

/// The first command in a line that may write.
pub(super) fn find_write(line: &str) -> Option<Write> {
    split(line).iter().find_map(|command| {
        let is_prefix = |word: &&String| {
            words::lists(WRAPPERS, word) || word.contains('=') || word.starts_with(|first: char| first.is_ascii_digit())
        };
        let command = &command[command.iter().take_while(is_prefix).count()..];
        match command {
            // The nested line is shorter, so this ends.
            [_, option, inner] if words::lists("-c -lc", option) && program(command).ends_with("sh") => {
                find_write(inner)
            }
            _ => access(command, line)
                .filter(|access| *access >= Access::MayWrite)
                .map(|access| Write::new(command, access)),
        }
    })
}

fn program(command: &[String]) -> &str {
    command.first().and_then(|path| path.rsplit(['/', '\\']).next()).unwrap_or_default()
}

fn access(command: &[String], line: &str) -> Option<Access> {
    let (path, arguments) = command.split_first()?;
    let operands = || arguments.iter().filter(|word| !word.starts_with('-'));
    let creates = |name: &str| Access::of_name(name).filter(|access| *access == Access::Create);
    match program(command) {
        "curl" | "wget" => Some(http_access(arguments)),
        "gh" if arguments.first().is_some_and(|word| word == "api") => Some(http_access(arguments)),
        "http" | "https" | "xh" => {
            operands().next().filter(|word| words::lists("POST PATCH", word)).map(|_| Access::MayWrite)
        }
        name if words::lists(MAILERS, name) => Some(Access::Create),
        name if words::lists(SQL_CLIENTS, name) => {
            // The statement may be an argument, or a line of a here-document.
            let mut statements =
                arguments.iter().map(String::as_str).chain(line.lines()).flat_map(|text| text.split(';'));
            statements.any(|text| matches!(sql::classify(text), Some(Statement::Write(_)))).then_some(Access::MayWrite)
        }
        name if words::lists(SERVICE_CLIENTS, name) => {
            let subcommands = arguments.iter().take_while(|word| !word.starts_with('-')).take(3);
            let subcommand = subcommands.map(String::as_str).collect::<Vec<_>>().join(" ");
            creates(&subcommand).or_else(|| subcommand.contains("run-instances").then_some(Access::Create))
        }
        // A script on the command line or in a here-document.
        name if words::lists(INTERPRETERS, name) && line.contains(".post(") && has_inline_script(arguments) => {
            Some(Access::MayWrite)
        }
        name if words::lists(INTERPRETERS, name) => {
            let script = operands().find(|word| *word != "run").filter(|word| !word.contains(char::is_whitespace))?;
            // `yarn add` and `npm create` only change the workspace.
            if words::lists("add create", script) { None } else { creates(script.rsplit('/').next()?) }
        }
        name if path.contains('/') && name.contains(['.', '_', '-']) || path.starts_with("./") => creates(name),
        _ => None,
    }
}

fn has_inline_script(arguments: &[String]) -> bool {
    arguments.first().is_some_and(|first| words::lists("-c -e -", first) || first.starts_with("<<"))
}

/// Classifies the arguments of `curl`, `wget` or `gh api`.
fn http_access(arguments: &[String]) -> Access {
    let explicit = arguments.iter().enumerate().find_map(|(index, word)| match word.as_str() {
        "--request" | "--method" => arguments.get(index + 1).map(String::as_str),
        _ if word.starts_with('-') && word.ends_with('X') => arguments.get(index + 1).map(String::as_str),
        _ => ["-X", "--request=", "--method="].iter().find_map(|option| word.strip_prefix(option)),
    });
    let has =
        |options: &str| arguments.iter().any(|word| words::lists(options, word.split('=').next().unwrap_or_default()));
    let has_body = has(CURL_DATA_OPTIONS)
        || has("--post-data --post-file --field --raw-field")
        || (arguments.first().is_some_and(|word| word == "api") && has("-f"));
    let method = explicit.unwrap_or(if has_body && !has("-G --get") { "POST" } else { "GET" });
    let url = arguments.iter().find(|word| word.contains("://")).and_then(|url| url.split('?').next());
    Access::of_request(method, url.unwrap_or_default())
}

/// Splits a line into commands and words, honouring quotes. Redirections are dropped.
fn split(line: &str) -> Vec<Vec<String>> {
    let mut commands = Vec::new();
    let mut command = Vec::new();
    let mut word = String::new();
    let mut quote = None;
    let line = line.replace("2>&1", " ");
    let mut letters = line.chars().chain(['\n']);
    while let Some(letter) = letters.next() {
        match (quote, letter) {
            (Some(open), _) if open == letter => quote = None,
            (None | Some('"'), '\\') => word.extend(letters.next().filter(|escaped| *escaped != '\n')),
            (None, '\'' | '"') => quote = Some(letter),
            (None, ' ' | '\t' | '\r' | '\n' | ';' | '&' | '|' | '(' | ')') => {
                let finished = std::mem::take(&mut word);
                if !finished.is_empty() && !finished.starts_with("2>") {
                    command.push(finished);
                }
                if !" \t\r".contains(letter) && !command.is_empty() {
                    commands.push(std::mem::take(&mut command));
                }
            }
            _ => word.push(letter),
        }
    }
    // An unbalanced quote, as in a here-document, must not hide the command before it.
    commands.extend((!command.is_empty()).then_some(command));
    commands
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_recognised_commands_are_writes() {
        for line in [
            "curl -sX POST https://shop.test/orders",
            "cd app && timeout 30 curl https://shop.test/orders -d '{\"a\": 1}' | jq .",
            "bash -lc 'gh issue create --title x'",
            "psql -c \"INSERT INTO orders VALUES (1)\"",
            "aws sqs send-message --queue-url q",
            "TOKEN=1 python scripts/send_invoice.py 17",
            "./charge.sh acme",
            "python3 -c 'import requests; requests.post(url)'",
        ] {
            assert!(find_write(line).is_some(), "{line}");
        }
        for line in [
            "cargo test create_order",
            "npm test",
            "yarn add left-pad",
            "python -m pytest tests/test_send.py",
            "git add . && git commit -m 'curl -X POST' && git push",
            "curl -fsS https://shop.test/orders",
            "curl -X PUT https://shop.test/orders/1 -d x",
            "curl https://shop.test/search -d q=tea",
            "psql -c 'SELECT 1'",
            "gh issue list",
        ] {
            assert_eq!(find_write(line), None, "{line}");
        }
    }

    #[test]
    fn a_retry_may_change_the_timeout_and_the_key() {
        let first = find_write("curl -m 5 -d a=1 https://shop.test/orders").unwrap();
        let retry = find_write("curl -v --max-time 60 -H 'Idempotency-Key: k' -d a=1 https://shop.test/orders 2>&1");
        assert_eq!(retry, Some(Write { key: Some("k".to_owned()), ..first }));
    }
}
