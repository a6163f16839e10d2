//! How a narrow screen breaks a wide line of code.

/// The most lines of a listing above a run whose wide lines are broken. A longer one would leave no room for the run.
pub const FOLDED_LINES_MAX: usize = 4;

/// Breaks a statement after its condition, or before an `and` or an `else`. Any other stays in one line.
pub fn fold_statement(statement: &str) -> Vec<String> {
    let indent = &statement[..statement.len() - statement.trim_start().len()];
    if let Some((condition, body)) = statement.split_once(": ") {
        return vec![format!("{condition}:"), format!("{indent}  {body}")];
    }
    let before = |word: &str| {
        let (first, second) = statement.split_once(&format!(" {word} "))?;
        Some(vec![format!("{first} \\"), format!("{indent}    {word} {second}")])
    };
    before("and").or_else(|| before("else")).unwrap_or_else(|| vec![statement.to_owned()])
}
