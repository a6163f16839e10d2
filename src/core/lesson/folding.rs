//! Folds a line of Python-like code in two, for a narrow screen.

/// A listing above a run is folded only if it has at most this many lines. Folding a longer listing would leave no
/// space for the run.
pub const SNIPPET_LINES_MAX: usize = 4;

/// Breaks a statement after its condition, or before an `and` or an `else`. Any other stays in one line.
/// For example, `if timed_out: retry()` becomes `if timed_out:` and an indented `retry()`.
pub fn fold_statement(statement: &str) -> Vec<String> {
    let indent = &statement[..statement.len() - statement.trim_start().len()];
    if let Some((condition, body)) = statement.split_once(": ") {
        return vec![format!("{condition}:"), format!("{indent}  {body}")];
    }
    for word in ["and", "else"] {
        if let Some((first, second)) = statement.split_once(&format!(" {word} ")) {
            return vec![format!("{first} \\"), format!("{indent}    {word} {second}")];
        }
    }
    vec![statement.to_owned()]
}
