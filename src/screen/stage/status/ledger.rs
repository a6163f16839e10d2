//! The status bar below the Ledger pane, which counts the effects: `2 charges, $98.00`.
//!
//! The [`CountState`] decides its colour and its words. It has one list of [alternative texts](super), and a second for
//! the banner.

use retryscope_core::judgement::caveat::Caveat;
use retryscope_core::lesson::Pane;
use retryscope_core::model::currency::Currency;
use retryscope_core::trace::OutcomeKind;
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
        let counts_per_operation = snapshot.charged_each();
        // A duplicate fails at once. A missing effect can fail only once the run has ended.
        let worst_verdict = counts_per_operation.into_iter().filter_map(|count| scene.failing_verdict(count)).max();
        if let Some(verdict) = worst_verdict {
            return Self::Wrong(verdict);
        }
        if let Some(caveat) = scene.caveat_about_count() {
            return Self::WithCaveat(caveat);
        }

        // If a page hides the In flight column, the bar must not reveal whether a message is still on its way.
        let hides_in_flight_column = scene.staging.hide.contains(&Pane::InFlight);
        if hides_in_flight_column {
            return Self::SilentlyProvisional;
        }
        let may_still_change = Pending::in_scene(scene).is_some();
        if !may_still_change {
            return Self::Settled;
        }

        // On a question, or on a page that tells the run as a chat, "so far" would give away that more may come.
        let would_spoil = scene.is_question || scene.staging.chat.is_some();
        // Before the first charge or report, nobody would take `0 charges` for the result.
        let could_look_final = snapshot.charged() > 0 || snapshot.report.is_some();
        if could_look_final && !would_spoil { Self::Provisional } else { Self::SilentlyProvisional }
    }

    fn colour(self, scene: &Scene<'_>) -> StyleRole {
        const NEUTRAL: StyleRole = StyleRole::Title;

        let has_charges = scene.snapshot.charged() > 0;
        let has_report = scene.snapshot.report.is_some();
        match self {
            Self::Wrong(_) => StyleRole::Bad,
            Self::WithCaveat(_) if scene.outcome() == Some(OutcomeKind::FalseSuccess) => StyleRole::Bad,
            Self::WithCaveat(_) => WITH_CAVEAT.role,

            // `1 charge, $49.00` is a success.
            Self::Settled if has_charges => StyleRole::Good,
            // `0 charges` is neither a success nor an error if, say, the agent has honestly reported "failed".
            Self::Settled => NEUTRAL,

            // `1 charge so far` after a report of "completed" warns that the report may yet prove wrong.
            Self::Provisional if has_report => StyleRole::WARNING,
            // It is too early to judge `1 charge`, as when the agent is still retrying.
            Self::Provisional | Self::SilentlyProvisional if has_charges => NEUTRAL,
            // `0 charges` needs no attention yet, as when the first request is still on its way.
            Self::Provisional | Self::SilentlyProvisional => StyleRole::Dim,
        }
    }

    /// Whether the bar shows a result. It then gets a solid colour, and otherwise it is only shaded.
    fn is_final(self, scene: &Scene<'_>) -> bool {
        match self {
            Self::Wrong(_) => true,
            Self::Provisional | Self::SilentlyProvisional => false,
            Self::WithCaveat(_) | Self::Settled => scene.snapshot.report.is_some() || scene.snapshot.ended,
        }
    }
}

/// The bar normally shows the count. It says something else if the page hides the ledger, if the evidence gives no
/// verdict, or if the errors of two operations offset each other.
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
    let role = state.colour(scene);
    let is_final = state.is_final(scene);
    let texts = match state {
        CountState::Wrong(verdict) => problem_texts(scene, verdict, placement),
        CountState::WithCaveat(caveat) => caveat_texts(scene, caveat),
        CountState::Provisional => count_texts(scene).iter().map(|text| format!("{text} so far")).collect(),
        CountState::SilentlyProvisional => count_texts(scene).into(),
        CountState::Settled => settled_texts(scene),
    };

    // A count of 0 is worth block letters only once it is the result.
    let has_charges = scene.snapshot.charged() > 0;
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

/// Usually `1 charge, $49.00`. If the ledger had entries before the run, the first text is `1 charge, 2 pre-existing`.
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
    let counts_per_operation = scene.snapshot.charged_each();
    let has_several_operations = counts_per_operation.len() > 1;
    if placement == Placement::BesideComparison && !has_several_operations {
        return count_and_amount_texts(scene);
    }

    let problem = verdict.word();
    let mut texts = Vec::new();
    if has_several_operations {
        // A count alone would not say which operation went wrong.
        let tasks = scene.trace.scenario().tasks();
        let affected =
            tasks.iter().zip(counts_per_operation).filter(|(_, count)| scene.failing_verdict(*count) == Some(verdict));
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

    let counts_per_operation = scene.snapshot.charged_each();
    let operations = counts_per_operation.len();
    let has_extra_charge = scene.snapshot.is_duplicate() || scene.snapshot.charged() > operations;
    if operations <= 1 || has_extra_charge {
        return vec![short_count, number];
    }

    // Several operations with at most one charge each read `2 of 3`, because `2 charges` would look like a duplicate.
    // An operation counts as missing only once the run has ended.
    let missing =
        counts_per_operation.into_iter().filter(|&count| count == 0 && scene.failing_verdict(count).is_some()).count();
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
