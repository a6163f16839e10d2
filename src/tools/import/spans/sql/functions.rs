//! Judges the function calls in a statement. A log shows only their names and positions.
//!
//! | Statement | Result | Reason |
//! |---|---|---|
//! | `SELECT id, pay(id) FROM orders` | Writes | The name suggests a write. |
//! | `SELECT process(7)` | May write | The statement does nothing but call an unknown function. |
//! | `SELECT median(total) FROM orders` | Reads | Queries of tables use too many functions to list. |
//!
//! A statement is given as its lowercase [tokens](super::tokens).

use std::collections::HashSet;

use super::without_opening_parentheses;
use crate::evidence::access::{self, Access};
use crate::evidence::words;

/// Built-in functions that only read. They are named like writes, or are often called without a table.
const READING_FUNCTIONS: &str = "replace insert generate_series generate_subscripts regexp_replace date_add add_months \
    make_date make_time make_timestamp make_timestamptz make_interval make_set array_append array_remove set_config \
    set_bit set_byte set_masklen edit_distance create_digest \
    version sqlite_version database schema user db_name object_id to_regclass current_database current_schema \
    current_user current_role current_setting current_version pg_backend_pid pg_is_in_recovery pragma_table_info \
    pg_size_pretty pg_database_size pg_relation_size pg_total_relation_size pg_table_size pg_indexes_size \
    now getdate curdate current_date current_timestamp date time datetime strftime julianday date_trunc date_sub \
    dateadd datediff to_char to_date to_timestamp sleep pg_sleep \
    cast convert coalesce nullif abs round floor ceil sqrt power min max sum avg random rand uuid gen_random_uuid \
    length lower upper trim concat substr substring format md5 unnest row_number \
    json_each jsonb_each json_array_elements jsonb_array_elements json_extract json_build_object jsonb_build_object";
/// Keywords and types that take parentheses.
const KEYWORDS: &str = "select values from where table as in and or not any all union except intersect distinct top \
    exists like between filter limit join on using by case when then else over array row \
    numeric decimal char varchar nvarchar";

/// True for `SELECT order_create($1)` and `SELECT * FROM order_create($1)`. That is how a function is usually run for
/// its effect, so any word of its name may suggest a write.
pub(super) fn selects_writing_function(tokens: &[&str]) -> bool {
    calls(tokens).any(|call| matches!(call.previous, "select" | "from") && call.suggests_write())
}

/// Elsewhere, the name must start with the write, because many built-in functions end with one, as `json_set` does.
pub(super) fn calls_writing_function(tokens: &[&str]) -> bool {
    let starts_with_write = |name: &str| access::starts_with_write(&words::split(without_schema(name)));
    selects_writing_function(tokens) || calls(tokens).any(|call| starts_with_write(call.name) && call.suggests_write())
}

/// True for `SELECT process(7)`, `SET @id = process(7)` and `SELECT * FROM process(7)`, which read no table.
pub(super) fn only_calls_unknown_function(tokens: &[&str]) -> bool {
    let Some(verb) = tokens.first() else { return false };
    // In other statements, such as `CREATE INDEX i ON orders (id)`, a name before a parenthesis is not a call.
    let query_start = if words::list_contains("with from values declare set", verb) {
        Some(0)
    } else {
        tokens.iter().position(|token| *token == "select")
    };
    let Some(query_start) = query_start else { return false };
    if reads_table(tokens) {
        return false;
    }

    let query = &tokens[query_start..];
    let has_source = query.contains(&"from");
    calls(query).any(|call| {
        // In `FROM unnest(ids) t(id)`, the name after the parenthesis is an alias.
        let is_alias = has_source && call.previous == ")";
        !is_alias && !call.suggests_read()
    })
}

/// Whether `FROM` or `JOIN` names a stored table. `dual` is Oracle's placeholder for none.
fn reads_table(tokens: &[&str]) -> bool {
    // `WITH recent AS (...)` names a subquery.
    let subqueries: HashSet<&str> =
        tokens.windows(3).filter(|window| window[1..] == ["as", "("]).map(|window| window[0]).collect();

    (0..tokens.len()).filter(|index| matches!(tokens[*index], "from" | "join")).any(|index| {
        match without_opening_parentheses(&tokens[index + 1..]) {
            // DuckDB's `FROM 'orders.csv'` has lost its string, so the next clause follows directly.
            [] | ["where", ..] | [_, "(", "nolock", ..] => true,
            ["select" | "with" | "lateral" | "dual", ..] | [_, "(", ..] => false,
            [name, ..] => !subqueries.contains(name),
        }
    })
}

struct Call<'a> {
    /// The token before the name.
    previous: &'a str,
    name: &'a str,
}

impl Call<'_> {
    fn suggests_write(&self) -> bool {
        Access::name_suggests_write(self.name) && !self.is_built_in_read()
    }

    fn suggests_read(&self) -> bool {
        self.is_built_in_read() || Access::of_name(without_schema(self.name)) == Some(Access::Read)
    }

    fn is_built_in_read(&self) -> bool {
        words::list_contains(READING_FUNCTIONS, self.name.trim_start_matches("pg_catalog."))
    }
}

fn calls<'a>(tokens: &'a [&'a str]) -> impl Iterator<Item = Call<'a>> {
    (0..tokens.len()).filter_map(|index| call_at(&tokens[index..]))
}

/// `None` unless the second token is the name in a call.
fn call_at<'a>(tokens: &[&'a str]) -> Option<Call<'a>> {
    let [previous, name, "(", ref rest @ ..] = *tokens else { return None };
    let is_keyword = words::list_contains(KEYWORDS, name) || matches!([previous, name], ["cross" | "outer", "apply"]);
    if is_keyword || !name.contains(char::is_alphabetic) {
        return None;
    }

    // `AS order_ids(id)` and `WITH order_ids(id) AS (...)` name the columns of a table. In SQL Server,
    // `order_items (NOLOCK)` is a table with a hint.
    let mut after_columns = rest;
    while let [_, ",", more @ ..] = after_columns {
        after_columns = more;
    }
    let is_table = matches!(previous, "as" | "table" | "references")
        || (matches!(previous, "with" | "recursive" | ",") && matches!(after_columns, [_, ")", "as", "(", ..]))
        || rest.first() == Some(&"nolock");
    (!is_table).then_some(Call { previous, name })
}

fn without_schema(name: &str) -> &str {
    name.rsplit('.').next().unwrap_or(name)
}
