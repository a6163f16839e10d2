//! The fix that the Why screen describes and plays.
//!
//! A simulated run gets the core's steps, in the core's order. A recorded run has its own advice. For example, a
//! recorded client without a key may get:
//!
//! ```text
//! Pin the key: save it and the first arguments, and resend those.
//! Ask a person if no response settles the outcome.
//! The service must honour the key.
//! ```

use retryscope_core::model::spec::{PinOptions, RunSpec};
use retryscope_core::model::{Contract, Scenario, Strategy, Text};
use retryscope_core::recipe;
use retryscope_core::recipe::fix::{self, RunFix, StepRole};
use retryscope_core::trace::OutcomeKind;
use retryscope_core::trace::world::Charge;

use super::causes::{RunHistory, have_same_key};

pub(crate) struct Fix {
    /// Each step, as its role and its sentence.
    pub(crate) steps: Vec<(StepRole, String)>,
    /// For example, "Without keys, no retry is safe."
    pub(crate) closing_remark: Option<&'static str>,
    /// The inputs of the run, with the leading steps applied.
    pub(crate) spec: RunSpec,
    /// See [`RunFix::is_shown_by_preset`].
    pub(crate) is_shown_by_preset: bool,
}

impl Fix {
    pub(crate) fn of_simulation(fix: &RunFix) -> Self {
        Self {
            steps: fix.steps().collect(),
            closing_remark: fix.closing_remark,
            spec: fix.spec.clone(),
            is_shown_by_preset: fix.is_shown_by_preset,
        }
    }

    /// Three lines: the steps that `spec` has taken, the later steps, and the closing remark. The last two may be
    /// empty.
    pub(crate) fn text(&self) -> String {
        let paragraph = |is_applied: bool| {
            let steps = self.steps.iter().filter(|(role, _)| role.is_applied() == is_applied);
            steps.map(|(_, sentence)| sentence.as_str()).collect::<Vec<_>>().join(" ")
        };
        format!("{}\n{}\n{}", paragraph(true), paragraph(false), self.closing_remark.unwrap_or_default())
    }
}

/// `None` if no fix could be confirmed by simulation.
pub(crate) fn find(history: RunHistory<'_>, duplicate: Option<&Charge>) -> Option<Fix> {
    if history.trace.observed().is_some() {
        return for_recording(history, duplicate);
    }
    fix::find(history.trace.spec()).as_ref().map(Fix::of_simulation)
}

/// The fix for a real client, whose code is unknown. It starts from a simulated client that follows the recipe, and
/// finds the changes that even such a client would need. The text is one piece of [`Advice`], and leaves out
/// the later steps.
fn for_recording(history: RunHistory<'_>, duplicate: Option<&Charge>) -> Option<Fix> {
    let simulated = fix::find(&with_client_following_recipe(history.trace.scenario()))?;
    let advice = Advice::choose(history, duplicate, &simulated);

    let pin_the_key = recipe::PINNING_SUMMARY;
    let [.., ask_a_person] = recipe::STEPS;
    // Resending is safe only if the real service honours keys, and a recording may not show whether it does.
    let remark_on_resending = if history.trace.knows_contract() {
        simulated.closing_remark
    } else {
        Some("The service must honour the key.")
    };

    let (main_change, further_change, closing_remark) = match &advice {
        Advice::SendOnce => ("Send once.", Some(ask_a_person), simulated.closing_remark),
        Advice::GoBeyondRecipe { changes, already_resends_key } => {
            (changes.as_str(), (!already_resends_key).then_some(pin_the_key), remark_on_resending)
        }
        Advice::RepairService => (
            "The service must save each key atomically with its effect, and keep it.",
            None,
            Some("The client had one key already."),
        ),
        Advice::ReportUnknown => (recipe::REPORT_UNKNOWN, None, Some("Retry only with a pinned key.")),
        Advice::FollowRecipe => (pin_the_key, Some(ask_a_person), remark_on_resending),
    };
    let mut steps = vec![(StepRole::Needed, main_change.to_owned())];
    steps.extend(further_change.map(|change| (StepRole::Precaution, change.to_owned())));

    // The run that plays the fix must have the repaired service that the text asks for.
    let spec = if advice == Advice::RepairService { with_standard_service(&simulated.spec) } else { simulated.spec };
    Some(Fix { steps, closing_remark, spec, is_shown_by_preset: advice == Advice::FollowRecipe })
}

/// What to tell the author of a recorded client. Only the first variant that applies is shown.
#[derive(PartialEq, Eq)]
enum Advice {
    /// No resend to this service is safe, and the fix does not change the service.
    SendOnce,
    /// Even a client that follows the recipe needs these changes.
    GoBeyondRecipe {
        changes: String,
        already_resends_key: bool,
    },
    /// The real client resent its key, and still got a duplicate. In the simulation, resending the key is enough, so
    /// the real service is at fault.
    RepairService,
    /// The client reported "failed", although its request took effect.
    ReportUnknown,
    FollowRecipe,
}

impl Advice {
    fn choose(history: RunHistory<'_>, duplicate: Option<&Charge>, simulated: &RunFix) -> Self {
        let sends_once = simulated.spec.key_source().pin_options().is_some_and(PinOptions::sends_once);
        if sends_once && !simulated.changes_service {
            return Self::SendOnce;
        }

        let both_effects_had_same_key = duplicate.is_some_and(|duplicate| {
            history.earlier_effect_to_compare(duplicate).is_some_and(|original| have_same_key(original, duplicate))
        });
        let changes = simulated.describe(&[StepRole::Needed, StepRole::Precaution]);
        if !changes.is_empty() {
            Self::GoBeyondRecipe { changes, already_resends_key: both_effects_had_same_key }
        } else if both_effects_had_same_key {
            Self::RepairService
        } else if history.trace.worst() == OutcomeKind::FalseFailure {
            Self::ReportUnknown
        } else {
            Self::FollowRecipe
        }
    }
}

/// The recorded run, with a client that pins its key. The client keeps its number of attempts and its timing.
fn with_client_following_recipe(recorded: &Scenario) -> RunSpec {
    let Strategy { max_attempts, timeout, backoff, .. } = recorded.strategy;
    let strategy = Strategy { max_attempts, timeout, backoff, ..Strategy::pinned_key_preset().clone() };
    // Pinning again chooses the material arguments of this task.
    RunSpec::from_scenario(Scenario { strategy, ..recorded.clone() }).with_pinned_key()
}

/// The same run against the default service, which honours keys. The processing time and the initial ledger are kept.
fn with_standard_service(spec: &RunSpec) -> RunSpec {
    let recorded = &spec.base_scenario().contract;
    let standard = Contract { processing: recorded.processing, ledger: recorded.ledger.clone(), ..Contract::default() };
    // A contract that differs from the preset must not carry the preset's name.
    let name = if standard == Contract::default() { standard.name.clone() } else { Text::new("fixed") };
    spec.edited(|scenario| scenario.contract = Contract { name, ..standard })
}
