//! Removes the pages of the built-in lesson's template that do not apply to the speaker's own task.
//!
//! A conditional page or chapter starts with the field `onlyIf`, which exists only in the template:
//!
//! ```text
//! {
//!   "onlyIf": "operations can look alike",
//!   "headline": "A hashed key also mistakes a new {{job}} for a retry."
//! },
//! ```
//!
//! The field and both braces need lines of their own, because the template is edited as text to keep its layout.

use super::subject::TalkSubject;

#[derive(Clone, Copy)]
enum Condition {
    OperationsLookAlike,
    HasMaterialArgument,
    CanRollBack,
    IsDefaultTask,
}

impl Condition {
    const ALL: [Self; 4] =
        [Self::OperationsLookAlike, Self::HasMaterialArgument, Self::CanRollBack, Self::IsDefaultTask];

    const fn field(self) -> &'static str {
        match self {
            Self::OperationsLookAlike => r#""onlyIf": "operations can look alike","#,
            Self::HasMaterialArgument => r#""onlyIf": "an argument is material","#,
            Self::CanRollBack => r#""onlyIf": "the effect can be rolled back","#,
            Self::IsDefaultTask => r#""onlyIf": "the task is the default payment","#,
        }
    }

    fn holds(self, subject: &TalkSubject<'_>) -> bool {
        match self {
            Self::OperationsLookAlike => subject.operations_have_same_arguments(),
            Self::HasMaterialArgument => !subject.material_argument_names().is_empty(),
            Self::CanRollBack => subject.can_roll_back(),
            Self::IsDefaultTask => subject.is_default_task(),
        }
    }
}

/// The template with only the pages that apply to `subject`.
pub(super) fn pages_about(template: &str, subject: &TalkSubject<'_>) -> String {
    let mut kept: Vec<&str> = Vec::new();
    let mut lines = template.lines();
    while let Some(line) = lines.next() {
        let Some(condition) = Condition::ALL.into_iter().find(|condition| condition.field() == line.trim()) else {
            kept.push(line);
            continue;
        };
        // The `onlyIf` line is always dropped. If its condition holds, the rest of the object stays.
        if condition.holds(subject) {
            continue;
        }

        // Take back the opening brace, and skip to the next closing brace with the same indentation.
        let indented_closing_brace = kept.pop().expect("a brace opens the object").replace('{', "}");
        let end = lines.find(|line| line.starts_with(&indented_closing_brace)).expect("a brace closes the object");

        // JSON allows no comma after the last item of a list.
        let was_last_in_list = !end.ends_with(',');
        if was_last_in_list && let Some(previous) = kept.last_mut() {
            *previous = previous.trim_end_matches(',');
        }
    }
    kept.join("\n") + "\n"
}

/// The template with all its pages, as the default task has them. Every line keeps its number.
pub(super) fn without_conditions(template: &str) -> String {
    let mut text = template.to_owned();
    for condition in Condition::ALL {
        text = text.replace(condition.field(), "");
    }
    text
}
