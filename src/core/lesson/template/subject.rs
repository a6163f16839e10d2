//! The facts about a task that decide which pages and sentences its talk has.
//!
//! The talk varies the task in three ways. For the default task, a charge of $49 for `invoice-7`, they are:
//!
//! - a *rewording* of free text, such as a description, from "March invoice" to "Bill for March";
//! - a *second operation*, `invoice-8`;
//! - a *material change*, to $99.

use serde_json::{Value, json};

use crate::model::task::{Args, Name, next_numbered_name};
use crate::model::wording::{Wordings, is_free_text};
use crate::model::{Strategy, Task};

/// The amount by which a material change differs from the first call.
const AMOUNT_CHANGE_CENTS: u64 = 5_000;

/// What a talk is about.
pub(super) struct TalkSubject<'a> {
    /// The task as its author wrote it.
    pub(super) task: &'a Task,
    pub(super) rewording: Wordings,
    /// The task with its [`operation_id`] and the first wording. If `task` has no free text, an argument is added to
    /// hold the wording.
    pub(super) task_with_free_text: Task,
    /// The second operation, whose arguments differ only where they contain the ID.
    pub(super) second_task: Task,
}

impl<'a> TalkSubject<'a> {
    /// If the author gives no rewording, one is generated.
    pub(super) fn new(task: &'a Task, authors_rewording: Option<Wordings>) -> Self {
        let rewording = authors_rewording.unwrap_or_else(|| {
            let is_payment = payer(task).is_some();
            Wordings::for_task(task, is_payment)
        });
        let free_text = rewording.first_arguments();
        let args = task.args.patched(&free_text).expect("free text is neither customer nor amount");

        let task_with_free_text = Task { id: operation_id(task), args, ..task.clone() };
        let second_task = task_with_free_text.next_operation_updating_id_mentions();
        Self { task, rewording, task_with_free_text, second_task }
    }

    /// Whether the talk is about the default payment. No other task is known to involve invoices, orders or refunds.
    pub(super) fn is_default_task(&self) -> bool {
        *self.task == Task::default()
    }

    /// Whether two operations can have the same arguments. They cannot if an argument contains the ID.
    pub(super) fn operations_have_same_arguments(&self) -> bool {
        self.task_with_free_text.args == self.second_task.args
    }

    /// Whether a transaction can undo the effect. The talk's charge is a row in the service's database, so it can. Any
    /// other effect may be like an SMS, which cannot be unsent.
    pub(super) fn can_roll_back(&self) -> bool {
        self.task.effect().is_charge()
    }

    /// The names of all arguments except for the one that the model rewords.
    pub(super) fn material_argument_names(&self) -> Vec<&str> {
        self.task.args.names().filter(|name| *name != self.rewording.name).collect()
    }

    /// A strategy, as a scenario file writes it, that pins its key and accepts the talk's reworded call as a retry.
    pub(super) fn pinned_key_strategy(&self) -> Value {
        // The preset lets a retry reword only the task's longest free text, such as an e-mail's body.
        let preset = Strategy::pinned_key_preset();
        if self.rewording.name == Wordings::free_text_argument(self.task) {
            return json!(preset.name);
        }

        // The author rewords another argument, such as the e-mail's title, so `material` must leave that one out.
        json!({
            "name": preset.name, "key": "pinned", "material": self.material_argument_names(),
            "onRefused": preset.on_refused, "onExhausted": preset.on_exhausted,
        })
    }

    /// A material argument with a plausible new value: the amount, or else a number, or else the first argument.
    /// Free text and an argument that contains the ID come last, because a change to them would look like a rewording
    /// or like another operation.
    pub(super) fn material_change(&self) -> Option<(&str, Value)> {
        if let Some(cents) = self.task.args.amount_cents() {
            let raised = cents + AMOUNT_CHANGE_CENTS;
            let changed = if raised <= Args::AMOUNT_MAX { raised } else { cents - AMOUNT_CHANGE_CENTS };
            return Some(("amountCents", changed.into()));
        }

        let args = self.task.args.map();
        let name = self.material_argument_names().into_iter().min_by_key(|name| {
            // An argument differs in the second operation only if it contains the ID.
            let contains_id = self.second_task.args.map().get(*name) != args.get(*name);
            let is_prose = args[*name].as_str().is_some_and(|text| is_free_text(name, text));
            // `false` sorts first.
            (contains_id, is_prose, !args[*name].is_number())
        })?;
        Some((name, other_value(&args[name])))
    }
}

/// The customer, if the task is a charge.
pub(super) fn payer(task: &Task) -> Option<String> {
    if !task.effect().is_charge() {
        return None;
    }
    task.args.customer().map(|name| name.to_string()).filter(|name| !name.trim().is_empty())
}

/// The task as the lesson states it.
pub(super) fn lesson_task(task: &Task) -> Task {
    Task { id: operation_id(task), ..task.clone() }
}

/// The task's own ID. The default task has a number that means nothing to an audience, so it becomes an invoice.
pub(super) fn operation_id(task: &Task) -> Name {
    if *task == Task::default() { Name::new("invoice-7").expect("a short name") } else { task.id.clone() }
}

/// A plausible value that differs from `value`: 4 for 2, or `ann-2@example.com` for `ann@example.com`.
fn other_value(value: &Value) -> Value {
    match value {
        Value::Number(number) => match number.as_u64().and_then(|n| n.checked_mul(2)) {
            Some(0) | None => 1.into(),
            Some(doubled) => doubled.into(),
        },
        Value::Bool(value) => (!value).into(),
        Value::String(text) => match text.split_once('@') {
            Some((user, domain)) => format!("{}@{domain}", other_text(user)).into(),
            None => other_text(text).into(),
        },
        Value::Array(items) => match &items[..] {
            [] => ["other"].into(),
            [only] => [other_value(only)].into(),
            [_, rest @ ..] => rest.into(),
        },
        Value::Null | Value::Object(_) => "other".into(),
    }
}

/// Changes the last digit, so that a phone number or an address keeps its form. A text without digits gets a number.
fn other_text(text: &str) -> String {
    let Some(index) = text.rfind(|c: char| c.is_ascii_digit()) else { return next_numbered_name(text) };
    let digit = text.as_bytes()[index];
    let other = if digit == b'9' { b'8' } else { digit + 1 };
    format!("{}{}{}", &text[..index], char::from(other), &text[index + 1..])
}
