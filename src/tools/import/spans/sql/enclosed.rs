//! Finds a write that the verb of a statement does not show.
//!
//! | The write is in | Example |
//! |---|---|
//! | A [function](super::functions) | `SELECT id, pay(id) FROM orders` |
//! | A block or an analysis | `EXPLAIN ANALYZE DELETE FROM orders` |
//! | A batch of SQL Server, which needs no `;` | `DROP TABLE #old INSERT orders VALUES (1)` |
//!
//! A statement is given as its lowercase [tokens](super::tokens).

use super::REPEATABLE_VERBS;
use super::functions::calls_writing_function;
use crate::evidence::words;

/// With [`REPEATABLE_VERBS`], the first words of the statements that are searched. Other text may be prose.
const ENCLOSING_VERBS: &str = "select with begin end commit rollback save if else while do print go truncate waitfor";
/// The definition of one of these stores a write, or names a kind of write, but does not run it.
const STORED_CODE: &str = "function procedure proc trigger rule policy view privileges";

/// Quoted names must have been [replaced](super::dialects::Reading::without_names), because they may hold any word.
pub(super) fn encloses_write(tokens: &[&str]) -> bool {
    // SQL Server's `GO` ends a definition, so the statements after it run.
    let after_definition = tokens.iter().position(|token| *token == "go");
    runs_write(tokens) || (defines_code(tokens) && after_definition.is_some_and(|start| runs_write(&tokens[start..])))
}

fn runs_write(tokens: &[&str]) -> bool {
    let Some(&verb) = tokens.first() else { return false };
    let is_executed = match verb {
        // `EXPLAIN` only plans its statement, but `EXPLAIN ANALYZE` runs it.
        "explain" | "describe" | "desc" => tokens.iter().any(|token| matches!(*token, "analyze" | "analyse")),
        "create" | "alter" => !defines_code(tokens),
        _ => starts_statement(verb),
    };
    if !is_executed {
        return false;
    }

    // In `CREATE TABLE order_items (...)`, a name before a parenthesis is not a call.
    let is_schema_change = matches!(verb, "create" | "alter" | "drop");
    let calls_from = if is_schema_change { tokens.iter().position(|token| *token == "select") } else { Some(0) };
    has_writing_statement(tokens) || calls_from.is_some_and(|start| calls_writing_function(&tokens[start..]))
}

/// MariaDB allows `ALTER ONLINE IGNORE TABLE`.
pub(super) fn runs_alter_table(tokens: &[&str]) -> bool {
    let is_executed = tokens.first().is_some_and(|verb| starts_statement(verb)) && !defines_code(tokens);
    is_executed && tokens.windows(2).any(|pair| matches!(pair, ["alter", "table" | "online" | "ignore"]))
}

fn starts_statement(word: &str) -> bool {
    words::list_contains(ENCLOSING_VERBS, word) || words::list_contains(REPEATABLE_VERBS, word)
}

pub(super) fn defines_code(tokens: &[&str]) -> bool {
    let object =
        tokens.iter().find(|word| !words::list_contains("create or replace alter temp temporary default", word));
    object.is_some_and(|object| words::list_contains(STORED_CODE, object))
}

/// A keyword such as `update` may also be a column or part of a clause. It starts a statement if a word that the
/// statement requires, such as `set`, follows at any distance.
pub(super) fn has_writing_statement(tokens: &[&str]) -> bool {
    let last = |list| tokens.iter().rposition(|token| words::list_contains(list, token));
    let last_source = last("into values value select set");
    let last_set = last("set");
    let last_using = last("using");

    (0..tokens.len()).any(|index| match tokens[index..] {
        // These are a column, a function such as MySQL's `INSERT(...)`, the action of a foreign key, and
        // `ON COMMIT DELETE ROWS`.
        [_, "," | ")" | "=" | "as", ..]
        | ["exec" | "execute" | "update" | "merge", "from", ..]
        | ["insert" | "replace", "(", ..]
        | ["update" | "delete", "cascade" | "restrict" | "set" | "no" | "current_timestamp", ..]
        | ["delete", "rows"] => false,
        ["insert" | "merge" | "replace" | "upsert", "into", ..]
        | ["insert", _, "(", ..]
        | ["bulk", "insert", ..]
        | ["delete", "from" | "top", ..]
        | ["delete", _]
        | ["exec" | "execute", _, ..]
        | ["call" | "perform", _, "(", ..] => true,
        ["delete", _, next, ..] => matches!(next, "where" | "output" | "option" | ",") || starts_statement(next),
        ["insert", ..] => last_source > Some(index),
        ["update", ..] => last_set > Some(index),
        ["merge", ..] => last_using > Some(index),
        _ => false,
    })
}
