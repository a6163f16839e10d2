//! Reads a database span: which database it used, what it did there, and whether its error rules out an effect.
//!
//! The names follow <https://opentelemetry.io/docs/specs/semconv/db/>.

use super::record::SpanRecord;
use super::sql::{self, Statement, TransactionBoundary};
use crate::evidence::{Fingerprint, words};
use crate::import::failure;
use crate::import::task::CallOutcome;
use crate::import::write_kind::WriteKind;

/// The classes and codes of SQLSTATE for a statement that was refused or rolled back, or that had no connection.
const REFUSING_SQLSTATES: &str = "08001 08004 0A 21 22 23 25 28 3D 3F 40001 40002 40P01 42 44 55 P0";
/// A connection exception, an unknown completion, and a server's shutdown or I/O error.
const UNCERTAIN_SQLSTATES: &str = "08 40003 57P 58";
/// The products whose five-digit codes are SQLSTATEs. The error numbers that `MySQL` sends have four digits.
/// Those of Oracle and SQL Server may have five, as ORA-25405, "transaction status unknown", does.
const SYSTEMS_WITH_SQLSTATES: &str = "postgresql cockroachdb aws.redshift redshift h2database h2 mysql mariadb";
/// The attribute in which Go's otelpgx logs a SQLSTATE.
const SQLSTATE_ATTRIBUTE: &str = "pgx.sql_state";
/// The errors of `MySQL` and `MariaDB` that roll a statement back, or keep it from running: a violated constraint, a
/// deadlock, a value that does not fit, a faulty statement, and a missing privilege.
const MYSQL_REFUSALS: &str = "1022 1048 1062 1169 1216 1217 1451 1452 1586 3819 1205 1213 \
    1264 1265 1292 1364 1365 1366 1406 1690 1054 1064 1136 1146 1142";
/// The server itself has stopped waiting for a lock, and has rolled the statement back.
const MYSQL_LOCK_WAIT_TIMEOUT: &str = "1205";
/// The words in the error types and named codes of a refusal, as in `UniqueViolation` and `ER_DUP_ENTRY`. A bare
/// `SyntaxError` is not among them, because JavaScript also throws that for an unreadable response.
const REFUSAL_TYPES: &str = "duplicate key,dup entry,not unique,unique violation,key violation,null violation,\
    check violation,constraint violation,integrity violation,integrity error,unique constraint,key constraint,\
    check constraint,sqlite constraint,sqlite busy,deadlock,serialization failure,errors syntax error,sqlsyntax,\
    conditional check,wrongtype";
/// The words in the name of an operation that carries several commands, as in `BatchWriteItem` and `insertMany`.
const BATCH_WORDS: &str = "batch bulk multi pipeline many executemany insertmany updatemany deletemany bulkwrite";

/// Which database a span used.
#[derive(Clone, Copy, Debug)]
pub(super) struct DatabaseId {
    /// The product, such as `postgresql`.
    pub system: Fingerprint,
    /// Hashes of the host, the port and the database's name, if the span has them. They are short to keep spans small.
    address: [Option<[u8; 4]>; 3],
}

impl DatabaseId {
    /// `None` unless this is a database span.
    pub(super) fn of(record: &SpanRecord) -> Option<Self> {
        let system = Fingerprint::of(record.database()?);
        let attribute = |names: &[&str]| {
            Fingerprint::of(record.attribute_as_text(names)?).bits().to_le_bytes().first_chunk().copied()
        };
        let host =
            attribute(&["server.address", "net.peer.name", "peer.hostname", "network.peer.address", "net.peer.ip"]);
        let port = attribute(&["server.port", "net.peer.port", "peer.port", "network.peer.port"]);
        Some(Self { system, address: [host, port, attribute(&["db.namespace", "db.name", "db.instance"])] })
    }

    /// A library may leave parts of the address out of a `COMMIT`, so only the parts that both spans have are compared.
    pub(super) fn matches(self, other: Self) -> bool {
        let mut parts = self.address.into_iter().zip(other.address).filter_map(|(own, other)| own.zip(other));
        self.system == other.system && parts.all(|(own, other)| own == other)
    }
}

/// What a database span did. `None` if that is not recognised, or must be ignored.
pub(super) fn statement(record: &SpanRecord) -> Option<Statement> {
    let statement = record.statement().and_then(sql::classify).or_else(|| classify_by_names(record))?;
    if !record.has_failed {
        return Some(statement);
    }

    match statement {
        // The writes before a refused `COMMIT` are judged as if it had not been logged.
        Statement::Transaction(TransactionBoundary::Commit) if was_refused(record) => None,
        Statement::Transaction(TransactionBoundary::Commit) => {
            Some(Statement::Transaction(TransactionBoundary::UnconfirmedCommit))
        }
        Statement::Write(_) if was_refused(record) => Some(Statement::Read),
        _ => Some(statement),
    }
}

fn classify_by_names(record: &SpanRecord) -> Option<Statement> {
    let operation = record.string_attribute(&["db.operation.name", "db.operation"]);
    if let Some(statement) = operation.and_then(classify_operation) {
        return Some(statement);
    }

    let by_summary = record.string_attribute(&["db.query.summary"]).and_then(classify_summary);
    let statement = by_summary.or_else(|| classify_operation(&record.name))?;
    // A library may name all its spans `query`. That does not make an unknown operation a read.
    if operation.is_some() && statement == Statement::Read { None } else { Some(statement) }
}

/// Classifies a name such as `INSERT orders`, `BATCH INSERT`, Redis's `MULTI RPUSH` or Cosmos DB's `bulk_create_item`.
fn classify_operation(name: &str) -> Option<Statement> {
    let name = name.to_lowercase();
    let prefixes = ["batch ", "multi ", "pipeline ", "bulk_"];
    let Some(batch) = prefixes.iter().find_map(|prefix| name.strip_prefix(prefix)) else {
        return classify_single(&name);
    };

    // A batch may list several commands, as in `PIPELINE GET RPUSH`. An unknown one may write.
    let only_reads = batch.split(' ').all(|command| classify_single(command) == Some(Statement::Read));
    if only_reads { Some(Statement::Read) } else { most_harmful_write_of_batch(batch) }
}

/// Each command is classified with the words after it, such as `ON CONFLICT`. Those words end at the next insert or
/// increment, so that one command's clause does not excuse another.
fn most_harmful_write_of_batch(batch: &str) -> Option<Statement> {
    let words: Vec<&str> = batch.split_whitespace().collect();
    let starts_command = |previous: &str, word: &str| {
        previous != "into"
            && matches!(classify_single(word), Some(Statement::Write(WriteKind::Insert | WriteKind::Increment)))
    };
    let commands: Vec<String> =
        words.chunk_by(|previous, word| !starts_command(previous, word)).map(|command| command.join(" ")).collect();

    // An overwrite may also follow a read, as in `BATCH SELECT UPDATE`.
    most_harmful_write(commands.iter().map(String::as_str)).or_else(|| most_harmful_write(words.into_iter()))
}

/// A summary lists every operation with its tables, as in `SELECT carts INSERT orders`.
fn classify_summary(summary: &str) -> Option<Statement> {
    let first = classify_operation(summary);
    let starts_with_write = matches!(first, Some(Statement::Write(_)));
    if starts_with_write || most_harmful_write(summary.split(' ')).is_none() {
        return first;
    }
    // The later word may be a table's name, such as `call`. It can raise a doubt, but must not prove a duplicate.
    Some(Statement::Write(WriteKind::Overwrite))
}

fn most_harmful_write<'a>(commands: impl Iterator<Item = &'a str>) -> Option<Statement> {
    let kinds = commands.filter_map(|command| match classify_single(command)? {
        Statement::Write(kind) => Some(kind),
        Statement::Read | Statement::Transaction(_) => None,
    });
    kinds.max().map(Statement::Write)
}

fn classify_single(operation: &str) -> Option<Statement> {
    match operation.split(' ').next()?.split_once('_') {
        Some(("create", "item")) => Some(Statement::Write(WriteKind::Insert)),
        Some(
            ("upsert" | "replace" | "patch" | "delete", "item") | ("execute", "batch" | "bulk" | "stored_procedure"),
        ) => Some(Statement::Write(WriteKind::Overwrite)),
        Some(("read" | "query", "item" | "items" | "all_items" | "many_items")) => Some(Statement::Read),
        _ => sql::classify(operation),
    }
}

/// Whether a failed span has positive evidence that it wrote nothing. After any other error, it may have written.
///
/// An error's message is no such evidence, because it may quote a statement or name a table such as `deadlock_log`.
pub(super) fn was_refused(record: &SpanRecord) -> bool {
    // The error refuses one command, and the others may have been applied.
    if is_batch(record) {
        return false;
    }
    let attributes = ["db.response.status_code", "db.cosmosdb.status_code", "error.type", "exception.type"];
    let codes: Vec<_> = attributes.iter().filter_map(|name| record.attribute_as_text(&[name])).collect();
    let is_lock_wait_timeout = matches!(record.database(), Some("mysql" | "mariadb"))
        && codes.iter().any(|code| code == MYSQL_LOCK_WAIT_TIMEOUT);
    let outcome = failure::outcome_of_error(&record.error_message(), None);
    if outcome == CallOutcome::ConnectionReset || (outcome == CallOutcome::TimedOut && !is_lock_wait_timeout) {
        return false;
    }

    let by_sqlstate = record.attribute_as_text(&[SQLSTATE_ATTRIBUTE]).and_then(|code| is_refusal_sqlstate(&code));
    let by_code = by_sqlstate.or_else(|| codes.iter().find_map(|code| is_refusal_code(record.database()?, code)));
    if let Some(is_refusal) = by_code {
        return is_refusal;
    }
    // `--effect` can also name an HTTP request.
    record.http_status().is_some_and(failure::is_rejection)
        || codes.iter().any(|name| is_refusal_type(name))
        || outcome == CallOutcome::NotSent
}

fn is_batch(record: &SpanRecord) -> bool {
    let size = record.attribute_as_text(&["db.operation.batch.size", "db.redis.pipeline_length", "db.redis.num_cmd"]);
    let statement = record.statement().unwrap_or_default().trim();
    // Redis's libraries log one command on each line.
    let has_several_commands =
        sql::continues_after_write(statement) || (record.database() == Some("redis") && statement.contains('\n'));

    let attributes = ["db.operation.name", "db.operation", "db.query.summary"];
    let names = attributes.iter().filter_map(|name| record.string_attribute(&[name]));
    size.is_some_and(|size| size != "1")
        || has_several_commands
        || names.chain([record.name.as_str(), statement]).any(names_batch)
}

/// True for `BATCH INSERT` and `orders.insertMany`, but not for `INSERT batch_jobs` or `batch_jobs.insert`.
fn names_batch(name: &str) -> bool {
    let operation = name.split([' ', '\n', '(']).next().and_then(|first| first.rsplit('.').next());
    operation.is_some_and(|operation| words::list_contains_any(BATCH_WORDS, &words::split(operation)))
}

fn is_refusal_type(name: &str) -> bool {
    // Some libraries log a whole message as the type.
    if name.contains(' ') {
        return false;
    }
    let spaced = format!(" {} ", words::split(name).join(" "));
    REFUSAL_TYPES.split(',').any(|words| spaced.contains(&format!(" {words} ")))
}

/// `None` if the code does not say. Of a product's own codes, only the most common are known.
fn is_refusal_code(system: &str, code: &str) -> Option<bool> {
    let own_refusals = match system {
        "azure.cosmosdb" | "cosmosdb" | "couchdb" | "elasticsearch" => {
            return code.parse().ok().map(failure::is_rejection);
        }
        // A violated check constraint. MySQL gives this number to another error.
        "mariadb" if code == "4025" => return Some(true),
        "mysql" | "mariadb" => MYSQL_REFUSALS,
        "microsoft.sql_server" | "mssql" => "515 547 1205 2601 2627",
        // JDBC's instrumentation logs the bare number.
        "oracle.db" | "oracle" => "ORA-00001 ORA-00060 1 60",
        "mongodb" => "11000",
        _ => "",
    };

    if words::list_contains(own_refusals, code) {
        return Some(true);
    }

    let may_be_own_number =
        code.bytes().all(|byte| byte.is_ascii_digit()) && !words::list_contains(SYSTEMS_WITH_SQLSTATES, system);
    match is_refusal_sqlstate(code) {
        Some(true) if may_be_own_number => None,
        by_sqlstate => by_sqlstate,
    }
}

/// `None` if the code does not say.
fn is_refusal_sqlstate(code: &str) -> Option<bool> {
    let is_in = |sqlstates: &str| code.len() == 5 && sqlstates.split(' ').any(|start| code.starts_with(start));
    if is_in(REFUSING_SQLSTATES) {
        return Some(true);
    }
    is_in(UNCERTAIN_SQLSTATES).then_some(false)
}
