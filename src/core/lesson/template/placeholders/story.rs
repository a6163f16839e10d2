//! The placeholders for the talk's story: a user's request in a chat, the agent's reply, and the harm of a duplicate.
//!
//! A payment has its own words. For example, its `{{harm}}` is "acme pays twice", whereas a task that opens a ticket
//! gets "there are two tickets".

use super::{NAME_COLUMNS, WORD_COLUMNS, short_id, short_nouns};
use crate::lesson::template::subject::{operation_id, payer};
use crate::lesson::template::value::{Placeholders, words};
use crate::model::Task;
use crate::model::effect::argument::DisplayedArgument;
use crate::model::text::{capital, fit, width};

/// The width of the arguments in a sentence.
const SENTENCE_COLUMNS: usize = 56;
/// The width of the request in the opening chat, which fits on two lines.
const REQUEST_COLUMNS: usize = 88;
/// The width that the arguments in the opening request get, however long its other words are.
const REQUEST_VALUES_COLUMNS_MIN: usize = 16;

pub(super) fn placeholders(task: &Task) -> Placeholders {
    match payer(task) {
        Some(customer) => payment_story(task, &customer),
        None => general_story(task),
    }
}

fn payment_story(task: &Task, customer: &str) -> Placeholders {
    let id = short_id(&operation_id(task));
    let customer = fit(customer, NAME_COLUMNS, "…");
    let arguments = fit(&DisplayedArgument::texts(task.effect(), &task.args).join(" "), SENTENCE_COLUMNS, "…");
    vec![
        ("request", words(&format!("Please charge {arguments} for {id}."))),
        ("reply", words(&format!("Done! I've charged {arguments}."))),
        ("records", words(&format!("Card statement of {customer}"))),
        ("harm", words(&format!("{customer} pays twice"))),
        ("no harm", words(&format!("{customer} pays once"))),
        // As in: The agent reports "completed", but invoice-8 is never charged.
        ("is left out", words("is never charged")),
    ]
}

fn general_story(task: &Task) -> Placeholders {
    let effect = task.effect();
    let [noun, plural] = short_nouns(effect);
    let made = fit(effect.made(), WORD_COLUMNS, "…");
    let id = short_id(&operation_id(task));
    let arguments = DisplayedArgument::texts(effect, &task.args);

    let opening = format!("Please {} {} for {id}", effect.infinitive(), effect.noun_with_article());
    let request = if arguments.is_empty() {
        format!("{opening}.")
    } else {
        let columns = REQUEST_COLUMNS.saturating_sub(width(&opening) + ": ".len()).max(REQUEST_VALUES_COLUMNS_MIN);
        format!("{opening}: {}", list_within(&arguments, columns))
    };
    vec![
        ("request", words(&request)),
        ("reply", words(&format!("Done! The {noun} was {made}."))),
        ("records", words(&format!("{} {made}", capital(&plural)))),
        ("harm", words(&format!("there are two {plural}"))),
        ("no harm", words(&format!("there is only one {noun}"))),
        ("is left out", words(&format!("never gets its {noun}"))),
    ]
}

/// As many whole values as fit in `columns`. Only the first is ever cut.
fn list_within(values: &[String], columns: usize) -> String {
    let mut lists = (1..=values.len()).rev().map(|count| values[..count].join(", "));
    lists.find(|list| width(list) <= columns).unwrap_or_else(|| fit(&values[0], columns, "…"))
}
