//! Classifies database statements, and decides whether a write outlived its transaction.

use crate::evidence::{Fingerprint, words};
use crate::import::access::Access;
use crate::import::write_kind::WriteKind;

// SQL keywords, and the operation names of MongoDB, Redis and DynamoDB.
const INSERTS: &str = "insert insertone insertmany putitem create xadd rpush lpush";
const INCREMENTS: &str = "incr incrby incrbyfloat decr decrby hincrby zincrby append";
const OVERWRITES: &str = "update updateone updatemany updateitem findandmodify findoneandupdate bulkwrite delete \
    deleteone deletemany deleteitem merge upsert replace replaceone call exec execute transactwriteitems batchwriteitem";
const READS: &str = "select show explain find findone aggregate count get mget hget hgetall exists getitem query scan";
/// Clauses that make an insert do nothing new if the row exists.
const CONDITIONS: [[&str; 2]; 6] = [
    ["on", "conflict"],
    ["or", "ignore"],
    ["or", "replace"],
    ["insert", "ignore"],
    ["on", "duplicate"],
    ["not", "exists"],
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::import) enum Statement {
    Read,
    Write(WriteKind),
    Transaction(Boundary),
}

/// A statement that controls a transaction. Savepoints are identified by their names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::import) enum Boundary {
    Begin,
    Commit,
    Rollback,
    Savepoint(Fingerprint),
    RollbackTo(Fingerprint),
}

/// Removes the quotes around identifiers, so that `"stock"."n"` is one word.
fn unquoted(statement: &str) -> String {
    statement.replace(['"', '`', '[', ']'], "")
}

/// The words and arithmetic operators of a statement, without comments and string literals.
fn tokens(statement: &str) -> Vec<&str> {
    let is_word = |letter: char| letter.is_alphanumeric() || "_.".contains(letter);
    let mut tokens = Vec::new();
    let mut rest = statement;
    while let Some(first) = rest.chars().next() {
        let skipped = [("/*", "*/"), ("--", "\n"), ("'", "'")].into_iter().find(|(open, _)| rest.starts_with(open));
        if let Some((open, close)) = skipped {
            rest = rest[open.len()..].split_once(close).map_or("", |(_, after)| after);
            continue;
        }
        let length = if is_word(first) { rest.find(|letter| !is_word(letter)) } else { Some(first.len_utf8()) };
        let (token, after) = rest.split_at(length.unwrap_or(rest.len()));
        if is_word(first) || "=+-(;".contains(first) {
            tokens.push(token);
        }
        rest = after;
    }
    tokens
}

/// `None` for a statement that neither reads nor writes rows, or is not understood.
pub(in crate::import) fn classify(statement: &str) -> Option<Statement> {
    let statement = unquoted(statement).to_lowercase();
    let tokens = tokens(&statement);
    let statements = || tokens.split(|token| *token == ";").filter_map(classify_one);
    let strongest_write =
        statements().filter_map(|one| if let Statement::Write(kind) = one { Some(kind) } else { None });
    strongest_write.max().map(Statement::Write).or_else(|| statements().next())
}

/// Whether every statement of a script is understood. Otherwise one of them may write, as `DO` and `COPY` do.
pub(in crate::import) fn is_understood(script: &str) -> bool {
    let script = unquoted(script).to_lowercase();
    let tokens = tokens(&script);
    // A change to a setting or to the schema is safe to repeat.
    let is_known = |statement: &[&str]| {
        statement.first().is_none_or(|verb| words::lists("set create alter drop", verb))
            || classify_one(statement).is_some()
    };
    tokens.split(|token| *token == ";").all(is_known)
}

fn classify_one(tokens: &[&str]) -> Option<Statement> {
    let start = match *tokens.first()? {
        // A common table expression may hold the write, or precede it. `FOR UPDATE` only locks rows.
        "with" => (1..tokens.len())
            .find(|index| words::lists("insert update delete", tokens[*index]) && tokens[index - 1] != "for")
            .or_else(|| tokens.iter().position(|token| *token == "select"))?,
        _ => 0,
    };
    let tokens = &tokens[start..];
    // Go's libraries write `sql.tx.rollback`, and MongoDB's `orders.insert`.
    let verb = tokens[0].rsplit('.').next()?;
    if let Some(boundary) = boundary(verb, tokens) {
        return Some(Statement::Transaction(boundary));
    }

    match (verb, &tokens[1..]) {
        // `CREATE TABLE` changes the schema, whereas an operation that is only named `create` inserts.
        ("create", [object, ..]) if words::lists("table index unique temp temporary view or schema", object) => {
            return None;
        }
        // `SELECT create_order($1)`.
        ("select", [function, "(", ..]) if Access::name_writes(function) => {
            return Some(Statement::Write(WriteKind::Overwrite));
        }
        _ => {}
    }

    if words::lists(INSERTS, verb) {
        let is_conditional = tokens.windows(2).any(|pair| CONDITIONS.iter().any(|clause| clause == pair));
        Some(Statement::Write(if is_conditional { WriteKind::Overwrite } else { WriteKind::Insert }))
    } else if words::lists(INCREMENTS, verb) || (verb == "update" && increments(tokens)) {
        Some(Statement::Write(WriteKind::Increment))
    } else if words::lists(OVERWRITES, verb) {
        Some(Statement::Write(WriteKind::Overwrite))
    } else if words::lists(READS, verb) {
        Some(Statement::Read)
    } else {
        None
    }
}

/// `None` unless the statement controls a transaction. A savepoint's name is its last token.
fn boundary(verb: &str, tokens: &[&str]) -> Option<Boundary> {
    match verb {
        "begin" | "begin_tx" | "start" | "starttransaction" => Some(Boundary::Begin),
        "commit" | "committransaction" => Some(Boundary::Commit),
        "rollback" if tokens.contains(&"to") => Some(Boundary::RollbackTo(Fingerprint::of(tokens.last()))),
        "rollback" | "aborttransaction" => Some(Boundary::Rollback),
        "savepoint" => Some(Boundary::Savepoint(Fingerprint::of(tokens.last()))),
        _ => None,
    }
}

/// Whether an update has an assignment such as `n = n + 1`.
fn increments(tokens: &[&str]) -> bool {
    let columns: Vec<&str> =
        tokens.iter().filter_map(|token| token.rsplit('.').next()).filter(|token| *token != "(").collect();
    columns.windows(4).any(|window| matches!(window, [target, "=", source, "+" | "-"] if target == source))
}

/// The operation and table, such as `INSERT orders`. OpenTelemetry's conventions name a span that way.
pub(in crate::import) fn summary(statement: &str) -> Option<String> {
    let statement = unquoted(statement);
    let tokens = tokens(&statement);
    let is_any = |token: &str, list: &str| words::lists(list, &token.to_lowercase());
    let start = tokens.iter().position(|token| is_any(token, "insert update delete")).unwrap_or(0);
    let table = tokens[start..].iter().skip_while(|token| !is_any(token, "into from update")).nth(1)?;
    Some(format!("{} {table}", tokens[start].to_uppercase()))
}

#[derive(Clone, Copy, Debug)]
pub(super) struct TimedBoundary {
    pub at: u64,
    pub boundary: Boundary,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Durability {
    Committed,
    RolledBack,
    Unknown,
}

/// What became of a write at `written_at`, given the boundaries on its connection in time order.
///
/// Many libraries log neither `COMMIT` nor `ROLLBACK`. Then the write is uncertain if the work around it failed.
/// `work_failed` is `None` if the log does not say.
pub(super) fn durability(boundaries: &[TimedBoundary], written_at: u64, work_failed: Option<bool>) -> Durability {
    /// Keeps the time linear in a request with very many savepoints. A write before more of them is uncertain.
    const FOLLOWING_MAX: usize = 200;

    // At one instant, a transaction opens before the write and closes after it.
    let earlier_count = boundaries.partition_point(|timed| match timed.boundary {
        Boundary::Begin | Boundary::Savepoint(_) => timed.at <= written_at,
        Boundary::Commit | Boundary::Rollback | Boundary::RollbackTo(_) => timed.at < written_at,
    });
    let (before, after) = boundaries.split_at(earlier_count);
    let is_in_transaction =
        before.last().is_some_and(|last| !matches!(last.boundary, Boundary::Commit | Boundary::Rollback));

    for (index, timed) in after.iter().enumerate() {
        if index == FOLLOWING_MAX {
            return Durability::Unknown;
        }
        match timed.boundary {
            // The end of the write's own transaction was not logged.
            Boundary::Begin if is_in_transaction => break,
            Boundary::Begin | Boundary::Commit => return Durability::Committed,
            Boundary::Rollback => return Durability::RolledBack,
            Boundary::RollbackTo(name) => {
                let was_saved_after_write =
                    after[..index].iter().any(|other| other.boundary == Boundary::Savepoint(name));
                if !was_saved_after_write {
                    return Durability::RolledBack;
                }
            }
            Boundary::Savepoint(_) => {}
        }
    }

    if work_failed.unwrap_or(is_in_transaction) { Durability::Unknown } else { Durability::Committed }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_is_found_behind_comments_and_table_expressions() {
        let [insert, increment, overwrite] =
            [WriteKind::Insert, WriteKind::Increment, WriteKind::Overwrite].map(|kind| Some(Statement::Write(kind)));
        for (statement, expected) in [
            ("/* app='x' */ INSERT INTO a VALUES (1)", insert),
            ("-- name: AddOrder\ninsert into a values ('on conflict')", insert),
            ("WITH x AS (SELECT 1) INSERT INTO a SELECT * FROM x", insert),
            ("SET NOCOUNT ON; INSERT INTO [a] VALUES (1)", insert),
            ("UPDATE \"stock\" SET \"n\" = (\"stock\".\"n\" - 1)", increment),
            ("UPDATE a SET status = $1", overwrite),
            ("INSERT INTO a VALUES (1) ON CONFLICT DO NOTHING", overwrite),
            ("SELECT create_order($1)", overwrite),
            ("WITH x AS (SELECT 1 FOR UPDATE) SELECT 'insert'", Some(Statement::Read)),
            ("CREATE TABLE a (n int)", None),
        ] {
            assert_eq!(classify(statement), expected, "{statement}");
        }
    }
}
