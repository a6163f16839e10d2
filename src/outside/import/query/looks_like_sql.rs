//! Tells SQL from prose that uses the same words.
//!
//! A request's body may hold the query `select id from orders`, or the chat message "Select a plan from the list". The
//! text is not parsed. These heuristics look for signs of SQL, mostly in the words after "select" and "from".

use crate::evidence::words;

const SQL_KEYWORDS: &str =
    "distinct top case as from where order group limit offset fetch join inner left right cross union final format";

/// True for `DELETE FROM orders` and `UPDATE orders SET paid = 1`, but not for "Delete my order".
pub(super) fn has_insert_update_or_delete(text: &str) -> bool {
    let lowercase = text.trim_start().to_lowercase();
    ["insert into", "delete from", " set "].iter().any(|clause| lowercase.contains(clause))
}

/// True for every clear query, and also for other text with the word "select", such as "Select a plan".
pub(super) fn might_be_query(text: &str) -> bool {
    text.to_lowercase().contains("select ") || is_clearly_query(text)
}

/// True for `SELECT 1`, `SHOW TABLES` and `select id from orders`, but not for "Select a plan from the list".
pub(super) fn is_clearly_query(text: &str) -> bool {
    let text = text.trim_start();
    if text.starts_with("SELECT ") || text.starts_with("SHOW ") {
        return true;
    }

    let lowercase = text.to_lowercase();
    let Some((_, after_select)) = lowercase.split_once("select ") else { return false };
    let Some((_, after_from)) = after_select.split_once("from") else { return false };
    // "select red from stock please" is not a query. It has no star or condition, and "stock please" does not start
    // like SQL.
    selects_star(after_select)
        || is_table_with_equality(after_from)
        || (starts_like_sql(after_select) && starts_like_sql(after_from))
}

/// True for the columns `*`, `distinct *`, `orders.*, id` and `count(*)`, but not for "a *plan*" or "*this.*".
fn selects_star(columns: &str) -> bool {
    let first = columns.split_whitespace().find(|term| *term != "distinct").unwrap_or_default().trim_end_matches(',');
    first == "*" || (first.ends_with(".*") && !is_emphasised(first)) || columns.contains("(*)")
}

/// True for `orders where id = 1`, but not for "the list where seats = 2" or "Ann if total = 5". The signs `<` and `>`
/// prove nothing, because chat messages use them for mentions and links. Nor does an `=` in a URL.
fn is_table_with_equality(text: &str) -> bool {
    const DETERMINERS: &str = "a an the this that these those my your our their any some each one";

    let mut terms = text.split_whitespace();
    let Some(table) = terms.next() else { return false };
    if words::list_contains(DETERMINERS, table) || is_emphasised(table) {
        return false;
    }

    let mut condition = terms.skip_while(|term| !matches!(*term, "where" | "on"));
    condition.any(|term| term.contains('=') && !term.contains("://"))
}

/// Whether a word starts Markdown emphasis, as `*plan*` does. The star in `select *from orders` is SQL instead.
fn is_emphasised(word: &str) -> bool {
    word.starts_with('*') && word != "*from" && word.trim_start_matches('*').starts_with(char::is_alphabetic)
}

/// Whether the text after "select" or "from" starts like SQL, rather than like prose such as "a plan".
///
/// The first two words of SQL nearly always show one of three signs:
///
/// - Either word is a keyword: `id from`.
/// - The first word has a symbol: `count(*) total`.
/// - The second word is a one-letter alias: `orders o`.
fn starts_like_sql(text: &str) -> bool {
    let mut terms = text.split_whitespace();
    // A single word, as in `from orders`, counts as SQL.
    let (Some(first), Some(second)) = (terms.next(), terms.next()) else { return true };
    let has_keyword = words::list_contains(SQL_KEYWORDS, first) || words::list_contains(SQL_KEYWORDS, second);
    let has_symbol = !first.chars().all(char::is_alphabetic);
    !is_emphasised(first) && (has_keyword || has_symbol || second.len() == 1)
}
