//! The count of effects below each of several runs side by side.
//!
//! It reads `1 charge` while the run plays, and `✓ 1 charge` on a solid colour once the run can be judged. Each text
//! has several forms, of which the first that fits is drawn.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use retryscope_core::internal::caveat::Caveat;
use retryscope_core::internal::outcome;
use retryscope_core::trace::OutcomeKind;

use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::lines::{best_fit, write_centered};
use crate::widgets::outcome::{WITH_CAVEAT, is_wrong, merge_duplicate_kinds, outcome_style, result_bar_style};
use crate::widgets::pane::fill;

pub(super) fn draw(frame: &mut Frame<'_>, row: Rect, scene: &Scene<'_>) {
    let Scene { trace, snapshot, appearance, .. } = scene;
    if trace.unknown_verdict_reason().is_some() {
        return write_centered(frame, row, "unknown", appearance.style(StyleRole::Unknown));
    }

    // Without a margin, the backgrounds of two adjacent counts would merge.
    let row = row.inner(Margin::new(1, 0));
    let outcome_so_far = match scene.outcome() {
        // A duplicate is wrong even before the agent reports. Both kinds of duplicate are drawn alike.
        None if snapshot.is_duplicate() => Some(OutcomeKind::QuietDuplicate),
        outcome => outcome,
    };

    let (forms, style) = if let Some(kind) = outcome_so_far {
        // `✓ 1 charge`
        let style = result_bar_style(*appearance, outcome_style(merge_duplicate_kinds(kind)).role, is_wrong(kind));
        fill(frame, row, " ", style);
        (count_forms_with_outcome(scene, kind), style)
    } else if let Some(caveat) = scene.caveat() {
        // A count that looks right but misleads gets a *caveat* in place of an outcome:
        // `? 1 charge: not the one intended`
        (count_forms_with_caveat(scene, caveat), appearance.style(WITH_CAVEAT.role))
    } else {
        // `1 charge`
        (effect_count_forms(scene), appearance.style(StyleRole::Title))
    };
    write_centered(frame, row, &best_fit(*appearance, &forms, row.width.into()), style);
}

/// The ways to say how many effects there are so far, longest first.
fn effect_count_forms(scene: &Scene<'_>) -> Vec<String> {
    // If one operation has a duplicate and another has no effect, the total could look right.
    if let Some(forms) = scene.uneven_counts() {
        return forms;
    }

    let effect = scene.trace.scenario().task.effect();
    let total = scene.snapshot.charged();
    let mut forms = vec![scene.effect_count_text()]; // `3 charges for 2 operations`
    if let operations @ 2.. = scene.operation_count() {
        forms.push(format!("{total} for {operations} operations"));
    }
    forms.extend([
        effect.counted_each(&scene.snapshot.charged_each()), // `2 / 1 charges`
        effect.counted(total),                               // `3 charges`
        total.to_string(),
    ]);
    forms
}

/// The ways to say the count after the symbol of the run's outcome, such as `✓ 1 charge`.
fn count_forms_with_outcome(scene: &Scene<'_>, kind: OutcomeKind) -> Vec<String> {
    let mut forms = effect_count_forms(scene);
    // `1 charge` looks right even if the agent reported "failed", so such an outcome is named too.
    if kind != OutcomeKind::Right && !scene.snapshot.is_duplicate() {
        let longest = &forms[0];
        let words = outcome::outcome_words(kind);
        let labelled = [words.label, words.short_label].map(|label| format!("{longest}: {label}"));
        forms.splice(..0, labelled);
    }

    let symbol = scene.appearance.glyph(outcome_style(merge_duplicate_kinds(kind)).glyph);
    forms.iter().map(|form| format!("{symbol} {form}")).collect()
}

fn count_forms_with_caveat(scene: &Scene<'_>, caveat: Caveat) -> Vec<String> {
    let longest_count = &effect_count_forms(scene)[0];
    let [long, short] = caveat.long_and_short_label();
    let forms = [
        format!("{longest_count}: {long}"),
        format!("{longest_count}: {short}"),
        short.to_owned(),
        scene.snapshot.charged().to_string(),
    ];
    forms.map(|text| format!("{} {text}", scene.appearance.glyph(WITH_CAVEAT.glyph))).into()
}
