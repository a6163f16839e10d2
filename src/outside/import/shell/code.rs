//! Finds writes in Python, JavaScript and similar code, by its calls and string literals. The code is not parsed.

use serde_json::{Value, json};

use super::arguments::Identity;
use super::programs::Action;
use super::{ProgramKind, syntax};
use crate::evidence::words;
use crate::import::access::{self, Access};
use crate::import::query;
use crate::import::spans::sql::{self, Statement};

/// Parts of the names of functions that start a process.
const PROCESS_MARKERS: [&str; 6] = ["exec", "spawn", "subprocess", "system(", "popen", "shell"];
/// The methods with which SDKs make something new.
const CREATING_METHODS: &str = "create send sendmail sendMail send_message sendMessage send_email publish insertOne \
    insertMany insert_one insert_many postMessage chat_postMessage";

/// Calls that are only named like writes: a plain object, a server's response, and Codex's web search.
const OTHER_CALLS: &str = "Object.create res.send tools.web__run";

/// The code without the patches that it passes to Codex's `apply_patch`. Their text is stored, and does not run.
pub(super) fn without_patches(code: &str) -> String {
    let mut kept = String::new();
    let mut rest = code;
    while let Some((before, patch)) = rest.split_once("*** Begin Patch")
        && let Some((_, after)) = patch.split_once("*** End Patch")
    {
        kept += before;
        rest = after;
    }
    kept + rest
}

/// The contents of the string literals.
pub(in crate::import) fn string_literals(code: &str) -> Vec<String> {
    let mut literals = Vec::new();
    let mut rest = code;
    while let Some(start) = rest.find(['\'', '"', '`']) {
        rest = &rest[start..];
        let is_triple = rest.starts_with("'''") || rest.starts_with(r#"""""#);
        let (quote, after) = rest.split_at(if is_triple { 3 } else { 1 });
        let (literal, after) = read_literal(after, quote);
        literals.push(literal);
        rest = after;
    }
    literals
}

/// A literal and the code after it. A line break ends an apostrophe in a comment.
fn read_literal<'a>(code: &'a str, quote: &str) -> (String, &'a str) {
    let mut literal = String::new();
    let mut letters = code.chars();
    loop {
        if let Some(after) = letters.as_str().strip_prefix(quote) {
            return (literal, after);
        }
        match letters.next() {
            Some('\n') if matches!(quote, "'" | "\"") => return (String::new(), letters.as_str()),
            Some('\\') => literal.extend(letters.next().map(|escaped| if escaped == 'n' { '\n' } else { escaped })),
            Some(letter) => literal.push(letter),
            None => return (literal, ""),
        }
    }
}

/// The shell lines that the code may run: a Jupyter `!` line, any literal, or all literals as one list of arguments.
pub(super) fn shell_lines(code: &str, literals: &[String]) -> Vec<String> {
    let mut lines: Vec<String> = code.lines().filter_map(|line| line.strip_prefix('!')).map(str::to_owned).collect();
    if PROCESS_MARKERS.iter().any(|marker| code.contains(marker)) {
        lines.extend(literals.iter().filter(|literal| literal.contains(' ')).cloned());
        let is_client = |literal: &String| words::lists("curl gh aws psql kubectl", literal);
        lines.extend(literals.iter().position(is_client).map(|start| syntax::join(&literals[start..])));
    }
    lines
}

/// The write that the code makes itself.
pub(super) fn action(code: &str, literals: &[String], interpreter: &str) -> Option<Action> {
    let calls: Vec<&str> = called_names(code).filter(|name| !words::lists(OTHER_CALLS, name)).collect();
    let calls_any = |methods: &str| {
        calls.iter().any(|call| call.rsplit_once('.').is_some_and(|(_, method)| words::lists(methods, method)))
    };
    let names_post = || literals.iter().any(|literal| words::lists("POST PATCH post patch", literal));
    let sends_post = calls_any("post")
        || (calls.contains(&"post") && code.contains("://"))
        || (names_post() && (code.contains("method") || calls_any("request")));
    let sends_post = sends_post || (calls_any("urlopen") && (code.contains("data=") || code.contains("b'")));
    let is_defined =
        |name: &str| ["def ", "function "].iter().any(|keyword| code.contains(&format!("{keyword}{name}(")));
    let creates_record = || {
        let mut functions = calls.iter().filter_map(|call| call.rsplit('.').next());
        functions.find(|function| access::creates_record(function)).is_some_and(|function| !is_defined(function))
    };
    let writes_rows = || {
        !code.contains(":memory:")
            && calls_any("execute executemany executescript exec query run prepare")
            && literals
                .iter()
                .any(|text| text.contains(' ') && matches!(sql::classify(text), Some(Statement::Write(_))))
    };
    // In a harness's code mode, each tool is a method of `tools`.
    let calls_tool = || {
        let mut tools = calls.iter().filter_map(|call| call.strip_prefix("tools.")).filter(|tool| tool.contains("__"));
        tools.any(|tool| Access::of_name(access::base_name(tool)).is_none_or(|access| access >= Access::MayWrite))
    };
    let is_write = (sends_post && !only_queries(literals))
        || calls_any(CREATING_METHODS)
        || writes_rows()
        || calls_tool()
        || creates_record();
    if !is_write {
        return None;
    }
    let mut identity = Identity::default();
    let key_position = literals.iter().position(|literal| crate::evidence::fields::is_key(literal));
    // Only a literal that directly follows the name is known to be its value.
    identity.key = key_position.map(|position| {
        let value = literals.get(position + 1).filter(|value| is_value_of(code, &literals[position], value));
        value.map_or_else(|| "$unknown".to_owned(), Clone::clone)
    });
    identity.add("code", without_timeouts(code).into());
    Some(Action { kind: ProgramKind::Script, ..Action::new(interpreter, Access::MayWrite, identity) })
}

fn is_value_of(code: &str, name: &str, value: &str) -> bool {
    let is_punctuation = |letter: char| "\"': ".contains(letter);
    let rest = code.split_once(name).and_then(|(_, rest)| rest.trim_start_matches(is_punctuation).strip_prefix(value));
    rest.is_some_and(|rest| rest.trim_start_matches(is_punctuation).starts_with([',', '}', '\n']))
}

/// The dotted names that are followed by `(`.
fn called_names(code: &str) -> impl Iterator<Item = &str> {
    let is_name = |letter: char| letter.is_alphanumeric() || "_.".contains(letter);
    let callees = code.split_inclusive('(').filter_map(|part| part.strip_suffix('('));
    callees.filter_map(move |part| part.rsplit(|letter| !is_name(letter)).next())
}

/// Whether every URL in the code is a search, or is sent a query.
fn only_queries(literals: &[String]) -> bool {
    let is_graphql = |text: &&String| ["query", "mutation"].iter().any(|kind| text.trim_start().starts_with(kind));
    let documents: Vec<&str> =
        literals.iter().filter(is_graphql).filter(|text| text.contains('{')).map(String::as_str).collect();
    let by_body = query::of_body(&json!({ "query": documents.join("\n") }));
    let access = |url: &str| by_body.unwrap_or_else(|| query::of_request("POST", url, &Value::Null));
    let mut urls = literals.iter().filter(|literal| literal.contains("://")).peekable();
    urls.peek().is_some() && urls.all(|url| access(url) == Access::Read)
}

/// The words of the code, except those such as `timeout=5`, which a retry often changes.
fn without_timeouts(code: &str) -> String {
    let parts = code.split([',', '(', ')', '\n']).filter(|part| !part.to_lowercase().contains("timeout"));
    parts.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ")
}
