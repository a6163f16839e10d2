//! The line that adds a reworded retry to the 16 runs. Without it, a hashed key would seem as good as a pinned one.

use ratatui::text::Line;
use retryscope_core::internal::spec::Policy;
use retryscope_core::trace::{OutcomeKind, Tally};

use super::cell::count_label;
use super::heading::sole_survivor;
use crate::lesson::input::PageInput;
use crate::theme::StyleRole;
use crate::widgets::lines::LineBuilder;
use crate::widgets::outcome::outcome_style;

/// The words before the hashed key's result, and those before the pinned key's, longest first.
const FORMS: [[&str; 2]; 5] = [
    ["And if the model rewords its retry?   A hashed key: ", "    The pinned key: "],
    ["If the model rewords its retry:  hashed key ", "  pinned key "],
    ["Reworded retry: hashed key ", ", pinned key "],
    ["Reworded retry: hashed ", ", pinned "],
    ["Reworded: hash ", " pin "],
];

/// The width from which a duplicate has a fill. In a smaller window, the fill would run into the cell above it.
const FILLED_FROM: usize = 76;

/// The results of the hashed and the pinned key. `None` unless the table shows the standard runs with their usual
/// result, or shows `hashed-key` under faults alone, which it survives.
fn outcomes<'a>(input: &PageInput<'a>) -> Option<&'a [(Tally, OutcomeKind); 2]> {
    let grid = input.view.grid;
    let flatters_hash = !grid.has_circumstances() && grid.strategies.contains(&Policy::hashed().strategy);
    if sole_survivor(grid).is_none() && !flatters_hash {
        return None;
    }
    if input.view.is_lesson_page() && !input.is_final_pane() {
        return None;
    }
    grid.reworded_retry()
}

/// The line as plain text, for a page.
pub(super) fn sentence(input: &PageInput<'_>) -> Option<String> {
    let effect = input.view.grid.base.task.effect();
    let [hashed, pinned] = outcomes(input)?.each_ref().map(|(tally, _)| effect.counted(tally.by_task[0]));
    Some(format!("If the model rewords its retry, a hashed key gives {hashed}, and the pinned key gives {pinned}."))
}

/// The longest form that fits. The counts lose their noun only if no form fits with it.
pub(super) fn line(input: &PageInput<'_>, columns: usize) -> Option<Line<'static>> {
    let appearance = input.view.appearance;
    let grid = input.view.grid;
    let outcomes = outcomes(input)?;

    for has_noun in [true, false] {
        for form in FORMS {
            let mut line = LineBuilder::new(appearance);
            for (words, (tally, kind)) in form.into_iter().zip(outcomes) {
                let count = tally.by_task[0];
                let counted = if has_noun { grid.base.task.effect().counted(count) } else { count.to_string() };
                line = with_result(line.text(StyleRole::Text, words), *kind, &counted, columns);
            }
            if line.width() <= columns {
                return Some(line.line());
            }
        }
    }
    None
}

/// Appends a count in the style of its outcome.
fn with_result(line: LineBuilder, kind: OutcomeKind, counted: &str, columns: usize) -> LineBuilder {
    let appearance = line.appearance;
    let label = count_label(appearance, kind, counted);
    let role = outcome_style(kind).role;
    if role == StyleRole::Bad && columns >= FILLED_FROM {
        line.styled_text(format!(" {label} "), appearance.style(StyleRole::Alarm))
    } else {
        line.text(role, label)
    }
}
