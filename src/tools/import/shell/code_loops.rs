//! Guesses whether Python, JavaScript or similar code has a loop that [resends](super::resend) its write. The code is
//! not parsed, but split into *statements* at line breaks and semicolons.
//!
//! | Loop | Resends |
//! |---|---|
//! | `for attempt in range(3): post(url)`, or the decorator `@retry` | Yes, by its name |
//! | `for i in range(3): ... break`, `while True: ... break` | Yes, because it counts or waits, and can stop early |
//! | `for i in range(3): post(url, json={"n": i})` | No, because its counter reaches the write |
//! | `for item in items: post(url, json=item)` | No |

use std::collections::HashSet;

use super::resend::is_named_like_retry;
use crate::evidence::words;

/// The words of statements that may use a counter without passing it to the write.
const BOOKKEEPING: &str = "for while if elif print println puts echo console log logger logging sleep setTimeout \
    raise throw";
/// With these, a `while` takes a new item in each round.
const STEPPING: &str = "pop popleft shift readline next cursor page offset fetchone get_nowait";
const GENERATORS: [&str; 5] = ["uuid", "random", "token_hex", "time(", "now("];

pub(super) struct RetryLoop {
    /// Whether it may catch a failure without printing it.
    pub hides_errors: bool,
    /// Whether it makes up a value in each round, which may be the idempotency key.
    pub generates_values: bool,
}

/// `None` if the code has no such loop.
pub(super) fn find(code: &str) -> Option<RetryLoop> {
    let is_comment = |line: &&str| line.trim_start().starts_with('#') || line.trim_start().starts_with("//");
    let statements: Vec<&str> = code.lines().filter(|line| !is_comment(line)).flat_map(|it| it.split(';')).collect();
    let has_any = |statement: &str, list: &str| names(statement).any(|name| words::list_contains(list, name));

    let can_stop_early = statements.iter().any(|statement| has_any(statement, "break return exit"));
    let steps = statements.iter().any(|statement| has_any(statement, STEPPING));
    let passed_on: HashSet<&str> = statements.iter().flat_map(|statement| passed_names(statement)).collect();

    let start = statements.iter().position(|statement| {
        if let Some(decorator) = statement.trim_start().strip_prefix('@') {
            return is_named_like_retry(decorator);
        }
        let mut header = names(statement).skip_while(|name| !matches!(*name, "for" | "while"));
        // In a message such as "waiting for a retry", `for` starts no loop.
        let Some(keyword) = header.next().filter(|keyword| !is_in_string(statement, keyword)) else { return false };
        let variable = header.find(|name| !words::list_contains("let var const not", name)).unwrap_or_default();
        if is_named_like_retry(variable) || words::list_contains("attempt attempts tries", variable) {
            return true;
        }
        if keyword == "while" {
            return !steps && (can_stop_early || statement.contains("not ") || statement.contains('!'));
        }
        let counts = statement.contains("range(") || statement.contains('=') || variable.is_empty();
        counts && can_stop_early && !passed_on.contains(variable)
    })?;

    let prints_failure = |statement: &&str| {
        has_any(statement, "print console puts logging logger traceback")
            && has_any(statement, "e ex exc err error exception status status_code print_exc")
    };
    // A function that is defined before the loop may be called in it.
    let first_function = statements.iter().position(|statement| has_any(statement, "def function"));
    let repeated = &statements[first_function.map_or(start, |function| function.min(start))..];
    let generates = |statement: &&str| {
        let text = statement.to_lowercase();
        text.contains("key") && GENERATORS.iter().any(|generator| text.contains(generator))
            || text.contains("uuid") && !text.contains("import")
    };
    Some(RetryLoop {
        hides_errors: !repeated.iter().any(prints_failure),
        generates_values: repeated.iter().any(generates),
    })
}

fn names(statement: &str) -> impl Iterator<Item = &str> {
    statement.split(|letter: char| !letter.is_alphanumeric() && letter != '_').filter(|name| !name.is_empty())
}

/// The names that a statement may pass to a write, in a call or an assignment. Those in its headers do not count.
fn passed_names(statement: &str) -> impl Iterator<Item = &str> {
    // In `for n in range(3): post(n)`, a statement follows the loop's header.
    let statement = statement.split_once("): ").map_or(statement, |(_, body)| body);
    let (start, values) = statement.split_once(['(', '=', ':']).unwrap_or_default();
    let values = if names(start).any(|name| words::list_contains(BOOKKEEPING, name)) { "" } else { values };

    let (before_headers, from_headers) = values.split_once("headers").unwrap_or((values, ""));
    let is_literal = from_headers.trim_start_matches([' ', '=', ':']).starts_with('{');
    let after_headers = if is_literal { from_headers.split_once('}').unwrap_or_default().1 } else { from_headers };
    names(before_headers).chain(names(after_headers))
}

/// `word` is a slice of `statement`.
fn is_in_string(statement: &str, word: &str) -> bool {
    let before = &statement[..word.as_ptr().addr() - statement.as_ptr().addr()];
    ['"', '\'', '`'].iter().any(|quote| before.matches(*quote).count() % 2 == 1)
}
