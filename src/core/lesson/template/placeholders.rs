//! The words and tasks that the placeholders of the built-in lesson stand for.
//!
//! The lesson is about a payment, but a speaker can replace that with their own task, such as sending an e-mail. So the
//! lesson file has placeholders. For example, the entry `("noun", words("charge"))` turns every `{{noun}}` into
//! `charge`. A speaker's words can have any length, so `fit` cuts them to size.
//!
//! The values come from the lesson's [`TalkSubject`]: the speaker's task or the default payment, and variations on it.
//! Most values are words. Others are a whole task or its arguments, for the runs that the lesson simulates.

mod python;
mod story;

use serde_json::{Map, json};

use super::subject::{TalkSubject, operation_id, payer};
use super::value::{PlaceholderValue, Placeholders, words};
use crate::model::Task;
use crate::model::effect::argument::DisplayedArgument;
use crate::model::task::{Args, Name};
use crate::model::text::{capital, fit, width};
use crate::model::wording::{excerpt, last_word};
use crate::recipe;

/// The width of the model's words in the widest Agent column.
const WORDING_COLUMNS: usize = 44;
/// The width of an ID in a sentence.
const ID_COLUMNS: usize = 24;
/// The width of the name of a customer or an argument.
const NAME_COLUMNS: usize = 16;
/// The width of a noun or a verb in a sentence.
const WORD_COLUMNS: usize = 14;
/// The width of an argument's name in the title of a chapter.
const TITLE_NAME_COLUMNS: usize = 11;

pub(super) fn placeholders(subject: &TalkSubject<'_>) -> Placeholders {
    let groups = [
        vocabulary(subject.task),
        story::placeholders(subject.task),
        examples(subject.task),
        service(subject),
        rewording(subject),
        operations(subject),
        material_change(subject),
        pinned_key(subject),
    ];
    groups.into_iter().flatten().collect()
}

fn vocabulary(task: &Task) -> Placeholders {
    let effect = task.effect();
    // Most effects use their own verb, as in "sends an e-mail". But "charges a charge" reads badly, so a charge gets
    // whichever verb suits the sentence.
    let create = if effect.is_charge() { "create".to_owned() } else { effect.infinitive() };
    let creates = if effect.is_charge() { "creates" } else { &*effect.verb };
    let makes = if effect.is_charge() { "makes" } else { &*effect.verb };
    vec![
        // The task of the opening run. `operation_id` keeps a speaker's ID, but calls the default task `invoice-7`.
        ("task", PlaceholderValue::Task(Task { id: operation_id(task), ..task.clone() })),
        // An effect with the same arguments, which one page puts in the ledger before its run.
        ("earlier entry", PlaceholderValue::Args(task.args.clone())),
        ("noun", words(&short_word(&effect.noun))),
        ("nouns", words(&short_word(&effect.plural))),
        ("a noun", words(&effect.noun_with_article())),
        // As in: The service creates a second charge.
        ("creates", words(&fit(creates, WORD_COLUMNS, "…"))),
        // As in: The service sees two keys, so it makes two charges.
        ("makes", words(&fit(makes, WORD_COLUMNS, "…"))),
        // As in: Create a second charge
        ("Create", words(&capital(&fit(&create, WORD_COLUMNS, "…")))),
        // As in: No e-mail was sent.
        ("made", words(&short_word(effect.made()))),
        // As in the title: Charged twice
        ("Done", words(&capital(&effect.done))),
        // The ID of the first effect in the ledger.
        ("id 1", words(&effect.id(1))),
    ]
}

/// The examples that complete these two sentences of the lesson:
///
/// - "Some services store a rejection under its key, such as {{a rejection}}."
/// - "Equal arguments are common: {{equal operations}}." For instance, buying two seats makes two equal charges.
fn examples(task: &Task) -> Placeholders {
    let [rejection, equal_operations] = if task.effect().is_charge() {
        ["a declined card", "two seats, or a monthly bill"]
    } else {
        ["an exceeded quota", "a job that runs daily, or a user who wants two"]
    };
    vec![("a rejection", words(rejection)), ("equal operations", words(equal_operations))]
}

/// The words for how the service stores a key, as in "The service claims the key {{and acts}}."
///
/// A charge is a row in a database, so one transaction can save both the charge and its key. The sentence becomes "The
/// service claims the key and acts in one atomic step."
///
/// An e-mail cannot be rolled back, so it cannot be part of a transaction. The sentence then becomes "The service
/// claims the key before it acts."
fn service(subject: &TalkSubject<'_>) -> Placeholders {
    if subject.can_roll_back() {
        vec![
            // As in: The service saves key and charge together. A repeat gets the same response.
            ("keeps the key", words("saves key and charge together")),
            ("and acts", words("and acts in one atomic step")),
            ("what a transaction covers", words("One transaction saves the charge and its key.")),
        ]
    } else {
        vec![
            ("keeps the key", words("remembers each key")),
            ("and acts", words("before it acts")),
            ("what a transaction covers", words("A rollback cannot undo an effect in another system.")),
        ]
    }
}

/// The task in two wordings, for the pages on which the model retries.
fn rewording(subject: &TalkSubject<'_>) -> Placeholders {
    let TalkSubject { task, rewording, task_with_free_text, .. } = subject;
    // `Args::new` checks the customer and the amount, and the model rewords neither.
    let reworded_args = Args::new(rewording.retry_arguments()).expect("free text is neither customer nor amount");
    let name = fit(&rewording.name, NAME_COLUMNS, "…");
    // If the wordings are long, each excerpt starts at the first word that differs from the other.
    let first = format!("\"{}\"", excerpt(&rewording.first, &rewording.retry, WORDING_COLUMNS));
    let retry = format!("\"{}\"", excerpt(&rewording.retry, &rewording.first, WORDING_COLUMNS));

    // If the task has no text to reword, the talk adds an argument. It mentions that only for a speaker's own task,
    // because the default payment is not "your tool".
    let is_argument_added = !task.args.map().contains_key(&rewording.name);
    let is_speakers_task = **task != Task::default();
    let what_it_rewords = if is_argument_added && is_speakers_task {
        format!("The talk adds a \"{name}\" to your tool to show this.")
    } else {
        format!("It may reword any free text, such as the \"{name}\".")
    };
    vec![
        // `{{task}}` with the first wording in its arguments, such as `"description": "March invoice"`.
        ("task with free text", PlaceholderValue::Task(task_with_free_text.clone())),
        ("call", words(&tool_call(task, &rewording.name, format!("{name}: {first}")))),
        ("reworded args", PlaceholderValue::Args(reworded_args)),
        ("what it rewords", words(&what_it_rewords)),
        ("first argument", words(&format!("{name}: {first}"))),
        ("reworded argument", words(&format!("{name}: {retry}"))),
        ("reworded words", words(&retry)),
    ]
}

/// The model's first call: `create_charge(acme, $49.00, description: "March invoice")`. The argument that the retry
/// rewords comes last, and is written as `last_argument`.
fn tool_call(task: &Task, reworded_name: &str, last_argument: String) -> String {
    let effect = task.effect();
    let shown = DisplayedArgument::names_and_texts(effect, &task.args);
    let others = shown.filter(|(name, _)| *name != reworded_name).map(|(_, text)| text);
    format!("{}({})", task.tool, others.chain([last_argument]).collect::<Vec<_>>().join(", "))
}

/// The recipe's policy, and the names in its code.
fn pinned_key(subject: &TalkSubject<'_>) -> Placeholders {
    let material = subject.material_argument_names();
    vec![
        ("pinned key", PlaceholderValue::Json(subject.pinned_key_strategy())),
        ("material", PlaceholderValue::Json(json!(material))),
        ("function", words(&python::function_name(subject.task))),
        // Completes this line of the talk's Python code, which compares a call's material arguments with the record:
        // `if terms(args) != terms(op.args):  # {{terms}}`
        ("terms", words(&python::material_comment(&material))),
    ]
}

/// The words for two separate operations, such as charging `invoice-7` and then `invoice-8`.
fn operations(subject: &TalkSubject<'_>) -> Placeholders {
    let TalkSubject { task_with_free_text: first_task, second_task, .. } = subject;
    // The talk's word for one operation.
    let job = if *subject.task == Task::default() { "invoice" } else { "operation" };

    // An earlier page has introduced the two operations, but only if they have the same arguments.
    let two_operations = if subject.operations_have_same_arguments() {
        format!("The same two {job}s, now with pinned keys.")
    } else {
        format!("Now there are two {job}s, each with a pinned key.")
    };
    vec![
        ("job", words(job)),
        ("two operations", words(&two_operations)),
        ("why not hash less", words(why_not_hash_less(subject))),
        ("operation ID", words(&short_id(&first_task.id))),
        ("second ID", words(&short_id(&second_task.id))),
        // Another name for `{{task with free text}}`. Users' copies of the lesson file can contain both names.
        ("operation", PlaceholderValue::Task(first_task.clone())),
        ("second operation", PlaceholderValue::Task(second_task.clone())),
    ]
}

/// The speaker's answer to an objection, on the page where a reworded retry changes a hashed key.
fn why_not_hash_less(subject: &TalkSubject<'_>) -> &'static str {
    if subject.operations_have_same_arguments() {
        // The objection is: "Why not leave the reworded argument out of the hash?"
        "Hashing fewer arguments does not help, because two real operations can then get the same key."
    } else {
        // An argument holds the operation ID, as in `"order": "order-7"`. The objection is: "Why not hash only that?"
        "Hashing only the ID would keep the key, but many services refuse a known key with new words."
    }
}

/// The words and arguments for a retry that changes a material argument, such as the amount.
///
/// | Placeholder | Its sentence for the default payment |
/// |---|---|
/// | `material field` | The model changes the *amount*. |
/// | `material fields` | If the *amount or customer* changes, the harness asks a person instead. |
/// | `a material change` | It would refuse *a changed amount* in the same way. |
fn material_change(subject: &TalkSubject<'_>) -> Placeholders {
    let Some((name, value)) = subject.material_change() else {
        // The task has no argument besides its free text, so a retry can differ further only by adding one. The lesson
        // then leaves out the page that needs "changed args".
        return vec![
            ("material field", words("rest of the call")),
            ("material fields", words("rest of the call")),
            ("a material change", words("an added argument")),
        ];
    };

    let field = if name == "amountCents" { "amount".to_owned() } else { field_in_words(name) };
    // The customer who pays a charge is material too, and serves as a second example.
    let also_names_customer = payer(subject.task).is_some() && name != "customer";
    let fields = if also_names_customer { format!("{field} or customer") } else { field.clone() };

    let change = Map::from_iter([(name.to_owned(), value)]);
    let change = Args::new(change).expect("a customer stays a string, and an amount in range");
    vec![
        ("material field", words(&field)),
        ("material fields", words(&fields)),
        ("a material change", words(&format!("a changed {field}"))),
        ("changed args", PlaceholderValue::Args(change)),
    ]
}

/// An argument's name as a noun for a sentence. For example, `unitPrice` becomes `"unit price"`, with the quotes.
/// Without them, an argument called `service` would give the misleading "If the service changes".
fn field_in_words(name: &str) -> String {
    let spaced = |c: char| if c.is_uppercase() { format!(" {}", c.to_lowercase()) } else { c.to_string() };
    let phrase: String = name.replace(['_', '-'], " ").chars().map(spaced).collect();
    match phrase.trim() {
        "to" | "cc" => "recipient".to_owned(),
        noun @ ("amount" | "customer") => noun.to_owned(),
        noun if (3..=TITLE_NAME_COLUMNS).contains(&width(noun)) && !noun.contains("  ") => format!("\"{noun}\""),
        // The name would read badly: `id` is too short, `a__b` leaves a double space, and others are too long.
        _ => "content".to_owned(),
    }
}

/// The placeholders in a lesson file that a user copied from an earlier release. Such a copy is always about the
/// default task.
pub(super) fn of_earlier_releases() -> Placeholders {
    vec![
        // This step is written out, because it names the ID of the default task.
        ("step 1", words("Name the operation with an ID from your own data, such as invoice-7.")),
        ("step 2", words(recipe::STEPS[1])),
        ("step 3", words(recipe::STEPS[2])),
        ("step 4", words(recipe::STEPS[3])),
        ("reworded field", words("\"description\"")),
        // The moment of the second call, which is for invoice-8. Its event is `call-skipped`, because the harness has
        // already sent the same arguments for invoice-7.
        ("second call", PlaceholderValue::Json(json!({ "event": "call-skipped" }))),
        ("why not skip", words("Because a second invoice can have exactly the same arguments.")),
        ("result of skipping", words("Here invoice-8 is reported as completed, and never sent.")),
    ]
}

/// A word of the task's vocabulary, short enough for every sentence: `shipping label request` becomes `request`.
fn short_word(words: &str) -> String {
    fit(if width(words) <= WORD_COLUMNS { words } else { last_word(words) }, WORD_COLUMNS, "…")
}

fn short_id(id: &Name) -> String {
    fit(id, ID_COLUMNS, "…")
}
