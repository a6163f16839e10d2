//! The words and tasks that the placeholders of the built-in lesson stand for.
//!
//! For example, the entry `("noun", words("charge"))` turns every `{{noun}}` in the [template](super) into `charge`. A
//! speaker's words can have any length, so `fit` cuts them to size.
//!
//! The values come from the lesson's [`TalkSubject`]: the speaker's task or the default payment, and variations on it.
//! Most values are words. Others are a whole task or its arguments, for the runs that the lesson simulates.

use serde_json::{Map, Number, Value, json};

use super::subject::{TalkSubject, lesson_task, operation_id, payer};
use super::{PlaceholderValue, Placeholders, run_task, words};
use crate::lesson::limits::CODE_PAGE;
use crate::model::effect::argument::DisplayedArgument;
use crate::model::joiner::is_joiner;
use crate::model::key::intent_key;
use crate::model::task::{Args, Name};
use crate::model::text::{capital, fit, width};
use crate::model::wording::{Wordings, excerpt};
use crate::model::{Effect, Task};
use crate::recipe;
use crate::trace::names::with_nouns_shortened_to;

/// The width of the model's words in the widest Agent column.
const WORDING_COLUMNS: usize = 44;
/// The width of an ID in a sentence.
const ID_COLUMNS: usize = 24;
/// The width of the name of a customer or an argument.
const NAME_COLUMNS: usize = 16;
/// The width of a noun or a verb in a sentence.
const WORD_COLUMNS: usize = 14;
/// The width of the free text in the model's first call, which can take several rows.
const CALL_TEXT_COLUMNS: usize = 88;

/// The width of the arguments in a sentence.
const SENTENCE_COLUMNS: usize = 56;
/// The width of the request in the opening chat, which fits on two lines.
const REQUEST_COLUMNS: usize = 88;
/// The width that the arguments in the opening request get, however long its other words are.
const REQUEST_VALUES_COLUMNS_MIN: usize = 16;

/// The widest name that fits in a listing.
const CODE_COLUMNS: usize = 28;

pub(super) fn placeholders(subject: &TalkSubject<'_>) -> Placeholders {
    let groups = [
        vocabulary(subject.task),
        story(subject.task),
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
    let [noun, nouns] = short_nouns(effect);
    // Most effects use their own verb, as in "sends an e-mail". But "charges a charge" reads badly, so a charge gets
    // whichever verb suits the sentence.
    let create = if effect.is_charge() { "create".to_owned() } else { effect.infinitive_before_noun() };
    let creates = if effect.is_charge() { "creates" } else { effect.verb_before_noun() };
    let makes = if effect.is_charge() { "makes" } else { effect.verb_before_noun() };
    vec![
        // The task of the whole lesson. `operation_id` keeps a speaker's ID, but calls the default task `invoice-7`.
        ("task", PlaceholderValue::Task(lesson_task(task))),
        // An effect with the same arguments, which one page puts in the ledger before its run.
        ("earlier entry", PlaceholderValue::Args(task.args.clone())),
        ("noun", words(&noun)),
        ("nouns", words(&nouns)),
        ("a noun", words(&effect.noun_with_article())),
        // As in: The service creates a second charge.
        ("creates", words(&fit(creates, WORD_COLUMNS, "…"))),
        // As in: The service has never seen the second key, so it makes a second charge.
        ("makes", words(&fit(makes, WORD_COLUMNS, "…"))),
        // As in: Create a second charge
        ("Create", words(&capital(&fit(&create, WORD_COLUMNS, "…")))),
        // As in: No e-mail was sent.
        ("made", words(&fit(effect.made(), WORD_COLUMNS, "…"))),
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
    let what_it_rewords = if is_argument_added && !subject.is_default_task() {
        format!("The talk adds a \"{name}\" to your tool to show this.")
    } else {
        format!("It may reword any free text, such as the \"{name}\".")
    };
    vec![
        // `{{task}}` with the first wording in its arguments, such as `"description": "March invoice"`.
        ("task with free text", run_task(task_with_free_text, &lesson_task(task))),
        ("call", words(&tool_call(task, rewording))),
        ("reworded args", PlaceholderValue::Args(reworded_args)),
        ("what it rewords", words(&what_it_rewords)),
        ("first argument", words(&format!("{name}: {first}"))),
        ("reworded argument", words(&format!("{name}: {retry}"))),
        ("reworded words", words(&retry)),
    ]
}

/// The model's first call: `create_charge(acme, $49.00, description: "March invoice")`. The argument that the retry
/// rewords comes last. An ellipsis stands for the arguments that the stage does not show.
fn tool_call(task: &Task, rewording: &Wordings) -> String {
    let displayed = DisplayedArgument::names_and_texts(task.effect(), &task.args);
    let (names, mut texts): (Vec<_>, Vec<_>) = displayed.filter(|(name, _)| *name != rewording.name).unzip();

    // An amount is written with its currency.
    let is_in_amount = |name: &str| name == "currency" && names.contains(&"amountCents");
    if !task.args.names().all(|name| names.contains(&name) || name == rewording.name || is_in_amount(name)) {
        texts.push("…".to_owned());
    }

    let name = fit(&rewording.name, NAME_COLUMNS, "…");
    texts.push(format!("{name}: \"{}\"", fit(rewording.first.trim(), CALL_TEXT_COLUMNS, "…")));
    format!("{}({})", task.tool, texts.join(", "))
}

/// The recipe's policy, and the names in its code.
fn pinned_key(subject: &TalkSubject<'_>) -> Placeholders {
    let material = subject.material_argument_names();
    vec![
        ("pinned key", PlaceholderValue::Json(subject.pinned_key_strategy())),
        ("material", PlaceholderValue::Json(json!(material))),
        ("function", words(&function_name(subject.task))),
        ("joined key", words(joined_key(subject.task))),
        ("intent key", words(&example_key(subject.task))),
    ]
}

/// The words for two separate operations, such as charging `invoice-7` and then `invoice-8`.
fn operations(subject: &TalkSubject<'_>) -> Placeholders {
    let TalkSubject { task_with_free_text: first_task, second_task, .. } = subject;
    // The talk's word for one operation.
    let job = if subject.is_default_task() { "invoice" } else { "operation" };

    // An earlier page has introduced the two operations, but only if they have the same arguments.
    let two_operations = if subject.operations_have_same_arguments() {
        format!("The two equal {job}s again, now with pinned keys.")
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
        ("operation", run_task(first_task, &lesson_task(subject.task))),
        ("second operation", run_task(second_task, &lesson_task(subject.task))),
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
/// Only the amount and the customer serve as nouns. Any other name could be a plural or no noun at all, as `parcels`
/// and `to` are.
///
/// | Placeholder | Its sentence for the default payment | For a task without an amount |
/// |---|---|---|
/// | `anything material` | If *the customer or the amount* changes, ask a person. | more than the wording |
/// | `what changes` | The model changes *the amount*. | more than the wording |
/// | `material field` | A different *amount* is not a retry. | value |
/// | `changed argument` | The *amount* has changed. | argument "parcels" |
/// | `a material change` | It would refuse *a changed amount* in the same way. | a changed value |
fn material_change(subject: &TalkSubject<'_>) -> Placeholders {
    const UNNAMED: &str = "more than the wording";
    let anything_material = match subject.material_argument_names()[..] {
        ["amountCents", "customer"] | ["customer", "amountCents"] => "the customer or the amount",
        _ => UNNAMED,
    };
    let Some((name, value)) = subject.material_change() else {
        // The task has no argument besides its free text, so a retry can differ further only by adding one. The lesson
        // then leaves out the page that needs the other placeholders.
        return vec![
            ("anything material", words(anything_material)),
            ("a material change", words("an added argument")),
        ];
    };

    let quoted_argument = format!("argument \"{}\"", fit(name, NAME_COLUMNS, "…"));
    let [what_changes, field, argument] =
        if name == "amountCents" { ["the amount", "amount", "amount"] } else { [UNNAMED, "value", &quoted_argument] };

    let change = Map::from_iter([(name.to_owned(), value)]);
    let change = Args::new(change).expect("a customer stays a string, and an amount in range");
    vec![
        ("anything material", words(anything_material)),
        ("what changes", words(what_changes)),
        ("material field", words(field)),
        ("changed argument", words(argument)),
        ("a material change", words(&format!("a changed {field}"))),
        ("changed args", PlaceholderValue::Args(change)),
    ]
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
        ("material fields", words("amount or customer")),
        ("terms", words("customer and amount")),
        ("reworded field", words("\"description\"")),
        // The moment of the second call, which is for invoice-8. Its event is `call-skipped`, because the harness has
        // already sent the same arguments for invoice-7.
        ("second call", PlaceholderValue::Json(json!({ "event": "call-skipped" }))),
        ("why not skip", words("Because a second invoice can have exactly the same arguments.")),
        ("result of skipping", words("Here invoice-8 is reported as completed, and never sent.")),
    ]
}

/// The effect's noun and its plural, short enough for every sentence: `shipping label request` becomes `request`.
fn short_nouns(effect: &Effect) -> [String; 2] {
    let Effect { noun, plural, .. } = with_nouns_shortened_to(effect, WORD_COLUMNS);
    [(&effect.noun, noun), (&effect.plural, plural)]
        .map(|(whole, short)| fit(if width(whole) <= WORD_COLUMNS { whole } else { &short }, WORD_COLUMNS, "…"))
}

/// A long ID loses its middle, because two operations usually differ at the end.
fn short_id(id: &Name) -> String {
    const ENDING_CHARACTERS: usize = 8;

    if width(id) <= ID_COLUMNS {
        return id.to_string();
    }
    let ending_start = id.char_indices().nth_back(ENDING_CHARACTERS - 1).map_or(0, |(index, _)| index);
    let (start, ending) = id.split_at(ending_start);
    fit(start, ID_COLUMNS.saturating_sub(width(ending)), "…") + ending.trim_start_matches(is_joiner)
}

/// The user's request in a chat, the agent's reply, and the harm of a duplicate. A payment has its own words: its
/// `{{harm}}` is "acme pays twice", whereas a task that opens a ticket gets "there are two tickets".
fn story(task: &Task) -> Placeholders {
    match payer(task) {
        Some(customer) => payment_story(task, &customer),
        None => general_story(task),
    }
}

fn payment_story(task: &Task, customer: &str) -> Placeholders {
    let id = short_id(&operation_id(task));
    let customer = fit(customer, NAME_COLUMNS, "…");
    let arguments = fit(&DisplayedArgument::texts(task.effect(), &task.args).join(" "), SENTENCE_COLUMNS, "…");
    let names_id = DisplayedArgument::names_and_texts(task.effect(), &task.args).any(|(name, _)| is_id(task, name));
    let purpose = if names_id { String::new() } else { format!(" for {id}") };
    vec![
        ("request", words(&format!("Please charge {arguments}{purpose}."))),
        ("reply", words(&format!("Done! I've charged {arguments}."))),
        ("records", words(&format!("Card statement of {customer}"))),
        ("harm", words(&format!("{customer} pays twice"))),
        ("no harm", words(&format!("{customer} pays once"))),
        // As in: The agent reports "failed", although acme has paid.
        ("it has happened", words(&format!("{customer} has paid"))),
        // As in: The agent reports "completed", but invoice-8 is never charged.
        ("is left out", words("is never charged")),
    ]
}

fn general_story(task: &Task) -> Placeholders {
    let effect = task.effect();
    let [noun, plural] = short_nouns(effect);
    let made = fit(effect.made(), WORD_COLUMNS, "…");
    let id = short_id(&operation_id(task));
    let displayed = DisplayedArgument::names_and_texts(effect, &task.args);
    let arguments: Vec<String> = displayed.filter(|(name, _)| !is_id(task, name)).map(|(_, text)| text).collect();

    let opening = format!("Please {} {} for {id}", effect.infinitive_before_noun(), effect.noun_with_article());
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
        ("it has happened", words(&format!("the {noun} was {made}"))),
        ("is left out", words(&format!("never gets its {noun}"))),
    ]
}

/// Whether an argument equals the operation ID, as in `"order": "order-7"`. A request names that ID only once.
fn is_id(task: &Task, argument_name: &str) -> bool {
    match &task.args.map()[argument_name] {
        Value::String(text) => *text == *task.id,
        Value::Number(number) => task.id.parse().is_ok_and(|id: Number| id == *number),
        _ => false,
    }
}

/// As many whole values as fit in `columns`. Only the first is ever cut.
fn list_within(values: &[String], columns: usize) -> String {
    let mut lists = (1..=values.len()).rev().map(|count| values[..count].join(", "));
    lists.find(|list| width(list) <= columns).unwrap_or_else(|| fit(&values[0], columns, "…"))
}

/// A Python name for the function that calls the tool: `send_email_once` for the tool `send-email`.
fn function_name(task: &Task) -> String {
    if task.effect().is_charge() {
        return "charge".to_owned();
    }

    // The suffix keeps a tool such as `send` or `import` apart from the listing's other names and from keywords.
    let name = task.tool.replace(|c: char| !c.is_ascii_alphanumeric(), "_") + "_once";
    let is_usable = name.starts_with(char::is_alphabetic) && name.len() <= CODE_COLUMNS;
    if is_usable { name } else { "call_once".to_owned() }
}

/// The expression that joins the parts of an [`intent_key`]. It escapes the names only if that changes this task's key.
fn joined_key(task: &Task) -> &'static str {
    if task.id.contains([':', '%']) || task.tool.contains([':', '%']) {
        r#"f"{escape(operation_id)}:{escape(tool)}:{digest}""#
    } else {
        r#"f"{operation_id}:{tool}:{digest}""#
    }
}

/// The task's [`intent_key`], for a comment on a line of its own. If the key is too wide, its names are cut.
fn example_key(task: &Task) -> String {
    let key = intent_key(&operation_id(task), &task.tool, &task.args.to_value());
    let (names, digest) = key.rsplit_once(':').expect("an intent key ends with its digest");
    let name_columns = CODE_PAGE.columns - width("# :") - width(digest);
    format!("{}:{digest}", fit(names, name_columns, "…"))
}
