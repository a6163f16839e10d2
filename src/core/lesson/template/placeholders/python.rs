//! The parts of the talk's Python listings that depend on the task: the name of a function, and a comment.

use crate::model::Task;
use crate::model::text::width;

/// The widest name or comment that fits in a listing.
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

/// The material arguments as a comment, such as `customer and amount`. A list that is too wide is not cut,
/// but replaced by a general phrase.
pub(super) fn material_comment(material: &[&str]) -> String {
    const UNNAMED: &str = "all but the wording";
    let list = match material {
        [] => UNNAMED.to_owned(),
        ["amountCents", "customer"] | ["customer", "amountCents"] => "customer and amount".to_owned(),
        names => format!("compares \"{}\"", names.join("\", \"")),
    };
    if width(&list) <= CODE_COLUMNS { list } else { UNNAMED.to_owned() }
}
