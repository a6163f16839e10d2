//! Guesses from a guarded tool's name how harmful a repeat is.
//!
//! A second `send_invoice` bills a customer twice, but a second `get_job` is only a poll. The guard sees the same
//! messages in both cases, so only the name can tell how hard it should resist.

use crate::evidence::access::{Access, base_name};
use crate::evidence::words;

/// The first kind that fits applies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum ToolKind {
    /// Any tool under `--strict`, and a tool with `--identity`. The user has ruled out a guess from its name.
    Protected,
    /// Each call makes something new, as with `post` or `send_invoice`.
    Creates,
    /// Each call takes another item, as with `pop` or `next_task`, so identical calls are normal.
    Takes,
    /// No hint says whether it writes, and it is named like `get_job` or `build`.
    Reads,
    /// The name does not say, as with `export`.
    #[default]
    Other,
}

impl ToolKind {
    pub(super) fn of_name(tool: &str) -> Self {
        let name = base_name(tool);
        let mut name_words = words::split(name);
        let access = Access::of_name(name);

        // `make` alone builds.
        if access == Some(Access::Create) && name_words != ["make"] {
            return Self::Creates;
        }
        if words::list_contains_any("pop lpop rpop dequeue next", &name_words) {
            return Self::Takes;
        }

        // `query` and `run_query` often accept an INSERT, so that word alone does not make a read.
        name_words.retain(|word| word != "query");
        let is_read = access == Some(Access::Read) && Access::of_name(&name_words.join("_")) == Some(Access::Read);
        if is_read { Self::Reads } else { Self::Other }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_kind_that_fits_applies() {
        for (kind, names) in [
            (ToolKind::Creates, "post send_invoice mcp__shop__createOrder get_or_create_user send_next make_payment"),
            (ToolKind::Takes, "pop lpop next_task get_next_job dequeue"),
            (ToolKind::Reads, "get_job build list_item fetch get_query_results mcp__post__search"),
            (ToolKind::Other, "export query run_query make update_stock find_and_ban"),
        ] {
            for name in names.split(' ') {
                assert_eq!(ToolKind::of_name(name), kind, "{name}");
            }
        }
    }
}
