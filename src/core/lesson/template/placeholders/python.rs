//! The parts of the talk's Python listings that depend on the task: the name of a function, and the intent key.

use crate::lesson::limits::CODE_PAGE;
use crate::lesson::template::subject::operation_id;
use crate::model::Task;
use crate::model::key::intent_key;
use crate::model::text::{fit, width};

/// The widest name that fits in a listing.
const CODE_COLUMNS: usize = 28;

/// A Python name for the function that calls the tool: `send_email_once` for the tool `send-email`.
pub(super) fn function_name(task: &Task) -> String {
    if task.effect().is_charge() {
        return "charge".to_owned();
    }

    // The suffix keeps a tool such as `send` or `import` apart from the listing's other names and from keywords.
    let name = task.tool.replace(|c: char| !c.is_ascii_alphanumeric(), "_") + "_once";
    let is_usable = name.starts_with(char::is_alphabetic) && name.len() <= CODE_COLUMNS;
    if is_usable { name } else { "call_once".to_owned() }
}

/// The expression that joins the parts of an [`intent_key`]. It escapes the names only if that changes this task's key.
pub(super) fn joined_key(task: &Task) -> &'static str {
    if task.id.contains([':', '%']) || task.tool.contains([':', '%']) {
        r#"f"{escape(operation_id)}:{escape(tool)}:{digest}""#
    } else {
        r#"f"{operation_id}:{tool}:{digest}""#
    }
}

/// The task's [`intent_key`], for a comment on a line of its own. If the key is too wide, its names are cut.
pub(super) fn example_key(task: &Task) -> String {
    let key = intent_key(&operation_id(task), &task.tool, &task.args.to_value());
    let (names, digest) = key.rsplit_once(':').expect("an intent key ends with its digest");
    let name_columns = CODE_PAGE.columns - width("# :") - width(digest);
    format!("{}:{digest}", fit(names, name_columns, "…"))
}
