//! The status bar below the Ledger pane, which counts the effects: `2 charges, $98.00`.
//!
//! The [`CountState`] decides its colour and its words. Each list of texts holds alternatives, of which the bar shows
//! the first that fits. A tall bar, the *banner*, repeats its point in block letters, from a second list.

use retryscope_core::internal::Currency;
use retryscope_core::internal::caveat::Caveat;
use retryscope_core::lesson::Pane;
use retryscope_core::trace::Verdict;

use super::StatusBar;
use crate::stage::pending::Pending;
use crate::stage::scene::Scene;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::outcome::WITH_CAVEAT;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Placement {
    /// The text `meant 1, got 2` is beside the bar. For a single operation, that text already says what is wrong.
    BesideComparison,
    Alone,
}

/// What can be said about the ledger's count at the current time.
#[derive(Clone, Copy, PartialEq, Eq)]
enum CountState {
    /// An effect is duplicated or missing. Holds the worst verdict of all operations.
    Wrong(Verdict),
    /// The count looks right, but misleads: `1 charge, not the one intended`.
    WithCaveat(Caveat),
    /// The count may still change, and the bar says so: `1 charge so far`.
    Provisional,
    /// The count may still change, but the bar does not say so: `1 charge`.
    SilentlyProvisional,
    /// Nothing is wrong or pending: `1 charge, $49.00`.
    Settled,
}

impl CountState {
    fn of(scene: &Scene<'_>) -> Self {
        let snapshot = &scene.snapshot;
        // A duplicate fails at once. A missing effect can fail only once the run has ended.
        let worst_verdict = snapshot.charged_each().into_iter().filter_map(|count| scene.failing_verdict(count)).max();
        if let Some(verdict) = worst_verdict {
            return Self::Wrong(verdict);
        }
        if let Some(caveat) = scene.caveat() {
            return Self::WithCaveat(caveat);
        }

        // If a page hides the In flight column, the bar must not reveal whether a message is still on its way.
        if scene.staging.hide.contains(&Pane::Wire) {
            return Self::SilentlyProvisional;
        }
        if Pending::in_scene(scene).is_none() {
            return Self::Settled;
        }

        // On a question, or on a page that tells the run as a chat, "so far" would give away that more may come.
        let would_spoil = scene.is_question || scene.staging.chat.is_some();
        let has_charge_or_report = snapshot.charged() > 0 || snapshot.report.is_some();
        if has_charge_or_report && !would_spoil { Self::Provisional } else { Self::SilentlyProvisional }
    }
}

/// Three cases have no count to judge, and so no [`CountState`]: the page hides the ledger, the evidence gives no
/// verdict, or the errors of two operations offset each other.
pub(super) fn status_bar(scene: &Scene<'_>, placement: Placement) -> StatusBar {
    if scene.staging.hide.contains(&Pane::Ledger) {
        return StatusBar::undecided(StyleRole::Unknown, vec!["?".to_owned()], Vec::new());
    }
    if let Some(reason) = scene.trace.unknown_verdict_reason() {
        let texts = vec![format!("unknown: {reason}"), "unknown".to_owned()];
        let banner_texts = vec!["unknown".to_owned(), "?".to_owned()];
        return StatusBar::undecided(StyleRole::Unknown, texts, banner_texts);
    }
    // One operation has a duplicate and another has no effect, so the total could look right.
    if let Some(texts) = scene.uneven_counts() {
        return StatusBar {
            banner_texts: texts.clone(),
            texts,
            role: StyleRole::Bad,
            is_final: true,
            shows_problem: true,
        };
    }

    let state = CountState::of(scene);
    let has_charges = scene.snapshot.charged() > 0;
    let has_report = scene.snapshot.report.is_some();
    // `Title` is the neutral colour, for a count that is neither good nor bad.
    let role = match state {
        CountState::Wrong(_) => StyleRole::Bad,
        CountState::WithCaveat(_) => WITH_CAVEAT.role,
        // The agent has reported, but the count may still change.
        CountState::Provisional if has_report => StyleRole::WARNING,
        CountState::Provisional | CountState::SilentlyProvisional if has_charges => StyleRole::Title,
        CountState::Provisional | CountState::SilentlyProvisional => StyleRole::Dim,
        CountState::Settled if has_charges => StyleRole::Good,
        CountState::Settled => StyleRole::Title,
    };
    // A final bar gets a solid colour, and any other is only shaded.
    let is_final = match state {
        CountState::Wrong(_) => true,
        CountState::Provisional | CountState::SilentlyProvisional => false,
        CountState::WithCaveat(_) | CountState::Settled => has_report || scene.snapshot.ended,
    };

    let texts = match state {
        CountState::Wrong(verdict) => problem_texts(scene, verdict, placement),
        CountState::WithCaveat(caveat) => caveat_texts(scene, caveat),
        CountState::Provisional => count_texts(scene).iter().map(|text| format!("{text} so far")).collect(),
        CountState::SilentlyProvisional => count_texts(scene).into(),
        CountState::Settled => settled_texts(scene),
    };
    let banner_texts = if is_final || has_charges { banner_texts(scene, state) } else { Vec::new() };
    StatusBar { texts, banner_texts, role, is_final, shows_problem: role == StyleRole::Bad }
}

/// The count in three lengths: `3 charges for 2 operations`, `3 charges` and `3`.
fn count_texts(scene: &Scene<'_>) -> [String; 3] {
    let charges = scene.snapshot.charged();
    let effect = scene.trace.scenario().task.effect();
    [scene.effect_count_text(), effect.counted(charges), charges.to_string()]
}

/// The count with its amount, if it has one, and then without: `2 charges, $98.00`, `2 charges, $98`, `2 charges`.
fn count_and_amount_texts(scene: &Scene<'_>) -> Vec<String> {
    let mut texts = Vec::new();
    if let Some(amount) = total_amount(scene) {
        let with_cents = format!("{}, {amount}", scene.effect_count_text());
        let without_zero_cents = with_cents.trim_end_matches(".00").to_owned();
        texts.extend([with_cents, without_zero_cents]);
    }
    texts.extend(count_texts(scene));
    texts
}

/// Entries from before the run take precedence over the amount: `1 charge, 2 pre-existing`.
fn settled_texts(scene: &Scene<'_>) -> Vec<String> {
    let mut texts = Vec::new();
    let pre_existing = scene.snapshot.ledger.len() - scene.snapshot.charged();
    if pre_existing > 0 {
        texts.push(format!("{}, {pre_existing} pre-existing", scene.effect_count_text()));
    }
    texts.extend(count_and_amount_texts(scene));
    texts
}

/// The count with what it hides, from `1 charge, not the one intended` down to `differs`.
fn caveat_texts(scene: &Scene<'_>, caveat: Caveat) -> Vec<String> {
    let [long_count, _, number] = count_texts(scene);
    let [long_label, short_label] = caveat.long_and_short_label();
    vec![
        format!("{long_count}, {long_label}"),
        format!("{long_count}, {short_label}"),
        format!("{number}, {short_label}"),
        short_label.to_owned(),
    ]
}

/// The count with what is wrong: `2 charges, DUPLICATE`, or `3 charges, order-2 DUPLICATE` for several operations.
fn problem_texts(scene: &Scene<'_>, verdict: Verdict, placement: Placement) -> Vec<String> {
    let counts = scene.snapshot.charged_each();
    let has_several_operations = counts.len() > 1;
    if placement == Placement::BesideComparison && !has_several_operations {
        return count_and_amount_texts(scene);
    }

    let problem = verdict.word();
    let mut texts = Vec::new();
    if has_several_operations {
        // A count alone would not say which operation went wrong.
        let tasks = scene.trace.scenario().tasks();
        let affected = tasks.iter().zip(counts).filter(|(_, count)| scene.failing_verdict(*count) == Some(verdict));
        let names = affected.map(|(task, _)| task.id.to_string()).collect::<Vec<_>>().join(", ");
        let [long_count, short_count, _] = count_texts(scene);
        texts.push(format!("{long_count}, {names} {problem}"));
        texts.push(format!("{short_count}, {names} {problem}"));
        texts.push(format!("{names} {problem}"));
    }
    texts.extend(count_and_amount_texts(scene).iter().map(|text| format!("{text}, {problem}")));
    // Only the last text has the cross: after an amount, it would read as a multiplication sign.
    texts.push(format!("{} {problem}", scene.appearance.glyph(Glyph::Failed)));
    texts
}

/// The texts for block letters.
fn banner_texts(scene: &Scene<'_>, state: CountState) -> Vec<String> {
    let [_, short_count, number] = count_texts(scene);
    if state == CountState::Provisional {
        return vec![format!("{number} so far"), number];
    }

    let counts = scene.snapshot.charged_each();
    let operations = counts.len();
    let has_extra_charge = scene.snapshot.is_duplicate() || scene.snapshot.charged() > operations;
    if operations <= 1 || has_extra_charge {
        return vec![short_count, number];
    }

    // Several operations with at most one charge each read `2 of 3`, because `2 charges` would look like a duplicate.
    // An operation counts as missing only once the run has ended.
    let missing = counts.into_iter().filter(|&count| count == 0 && scene.failing_verdict(count).is_some()).count();
    if missing > 0 {
        vec![format!("{missing} missing"), format!("{number} of {operations}"), number]
    } else {
        vec![format!("{number} of {operations}"), number]
    }
}

/// The sum of the amounts charged so far, if every charge has one in the same currency.
fn total_amount(scene: &Scene<'_>) -> Option<String> {
    // Skip the entries from before the run, which come first.
    let charges = &scene.snapshot.ledger[scene.snapshot.ledger.len() - scene.snapshot.charged()..];
    let currency = Currency::of_call(scene.trace.args_of(charges.first()?));

    let mut total_cents = 0_u64;
    // A long run has many equal charges, whose arguments are read only once.
    for equal_charges in charges.chunk_by(|one, next| one.args == next.args) {
        let args = scene.trace.args_of(&equal_charges[0]);
        let cents = args.amount_cents()?;
        if Currency::of_call(args) != currency {
            return None;
        }
        total_cents = total_cents.checked_add(cents.checked_mul(equal_charges.len() as u64)?)?;
    }
    Some(currency.format(total_cents))
}
