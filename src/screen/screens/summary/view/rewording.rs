//! The line below the summary's table that compares a hashed key with the pinned key:
//!
//! ```text
//!  If the model rewords its retry:  hashed key 2 CHARGES  pinned key ✓ 1 charge
//! ```
//!
//! A hashed key survives every standard fault, so the table alone would make it seem as good as the pinned key. This
//! line reports two more runs, in which a response is lost and the model rewords its retry.

use ratatui::text::Line;
use retryscope_core::model::Strategy;
use retryscope_core::trace::{OutcomeKind, Tally};

use super::cell::count_label;
use super::heading::pinned_key_if_sole_survivor;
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

/// The width from which a duplicate has a red background. In a smaller window, that red would merge with the cell
/// above.
const RED_BACKGROUND_COLUMNS_MIN: usize = 76;

/// The results of the hashed and of the pinned key, in that order. `None` if this summary does not have the line.
fn outcomes<'a>(input: &PageInput<'a>) -> Option<&'a [(Tally, OutcomeKind); 2]> {
    let grid = input.view.grid;
    let recommends_pinned_key = pinned_key_if_sole_survivor(grid).is_some();
    let table_has_hashed_key = || grid.strategies.contains(Strategy::hashed_key_preset());
    // Rewording is a circumstance, so a table without circumstances cannot show that weakness of a hashed key.
    let hashed_key_looks_safe = !grid.has_circumstances() && table_has_hashed_key();
    let is_relevant = recommends_pinned_key || hashed_key_looks_safe;
    if !is_relevant {
        return None;
    }

    // A lesson shows the line only on its last summary, in which a run can be selected.
    if input.view.is_lesson_page() && !input.is_on_selectable_summary() {
        return None;
    }
    grid.hashed_and_pinned_outcomes()
}

/// The number of charges, or other effects, of the scenario's main task.
const fn effect_count(tally: &Tally) -> u16 {
    tally.by_task[0]
}

/// The line as plain text, for an exported lesson page.
pub(super) fn sentence(input: &PageInput<'_>) -> Option<String> {
    let effect = input.view.grid.base.task.effect();
    let [hashed, pinned] = outcomes(input)?.each_ref().map(|(tally, _)| effect.counted(effect_count(tally)));
    Some(format!("If the model rewords its retry, a hashed key gives {hashed}, and the pinned key gives {pinned}."))
}

/// The longest form that fits. "2 charges" is shortened to "2" only if no form fits with the noun.
pub(super) fn line(input: &PageInput<'_>, columns: usize) -> Option<Line<'static>> {
    let appearance = input.view.appearance;
    let grid = input.view.grid;
    let outcomes = outcomes(input)?;

    for has_noun in [true, false] {
        for form in FORMS {
            let mut line = LineBuilder::new(appearance);
            for (words, (tally, kind)) in form.into_iter().zip(outcomes) {
                let count = effect_count(tally);
                let counted = if has_noun { grid.base.task.effect().counted(count) } else { count.to_string() };
                line = with_result(line.text(StyleRole::Text, words), *kind, &counted, columns);
            }
            if line.width() <= columns {
                return Some(line.into_line());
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
    if role == StyleRole::Bad && columns >= RED_BACKGROUND_COLUMNS_MIN {
        line.styled_text(format!(" {label} "), appearance.style(StyleRole::Alarm))
    } else {
        line.text(role, label)
    }
}
