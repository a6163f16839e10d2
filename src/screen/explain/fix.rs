//! The fix that the Why screen describes and plays.
//!
//! A fix is a changed run and three lines of text: the main change, further changes, and a closing remark.
//! The core finds the changes by simulation. For example, a recorded client without a key may get:
//!
//! ```text
//! Pin the key: save it and the first arguments, and resend those.
//! Ask a person if no response settles the outcome.
//! The service must honour the key.
//! ```

use retryscope_core::internal::recipe;
use retryscope_core::internal::recipe::fix::{self, RunFix};
use retryscope_core::internal::spec::{HasSpec as _, PinOptions, Policy, RunSpec};
use retryscope_core::model::{Contract, Scenario, Strategy, Text};
use retryscope_core::trace::OutcomeKind;
use retryscope_core::trace::world::Charge;

use super::causes::{RunHistory, have_same_key};

pub(crate) struct Fix {
    /// The three lines, joined by newlines. The second may be empty.
    pub(crate) text: String,
    /// The inputs of the run, with the fix applied.
    pub(crate) spec: RunSpec,
    /// See [`RunFix::is_shown_by_preset`].
    pub(crate) is_shown_by_preset: bool,
}

/// The three lines of a fix.
#[derive(Clone, Copy)]
struct FixText<'a> {
    main_change: &'a str,
    further_changes: &'a str,
    closing_remark: &'a str,
}

impl FixText<'_> {
    fn joined(self) -> String {
        [self.main_change, self.further_changes, self.closing_remark].join("\n")
    }
}

/// `None` if no fix could be confirmed by simulation.
pub(crate) fn find(history: RunHistory<'_>, duplicate: Option<&Charge>) -> Option<Fix> {
    let is_recorded = history.trace.observed().is_some();
    if is_recorded { for_recording(history, duplicate) } else { for_simulation(history.trace.spec()) }
}

/// The core finds three kinds of change. Suppose that a client retries, and its service ignores keys:
///
/// | Kind | Meaning | Example |
/// |---|---|---|
/// | Needed | It corrects this run. | Send once. |
/// | Precautionary | Only other faults need it. | Drop a cache that takes equal arguments for a repeat. |
/// | Postponed | It is not applied, because the client can correct this run alone. | Make the service honour keys. |
fn for_simulation(run: &RunSpec) -> Option<Fix> {
    let simulated = fix::find(run)?;

    let mut further = simulated.precautionary_changes;
    further.extend(fix::longer_lease_advice(run));
    if !simulated.postponed_changes.is_empty() {
        // This warning goes in the second line, because a small window leaves out the third.
        further.push("A risk remains.".to_owned());
        further.extend(simulated.postponed_changes);
    }
    let text = FixText {
        main_change: &simulated.needed_changes.join(" "),
        further_changes: &further.join(" "),
        closing_remark: simulated.closing_remark,
    };
    Some(Fix { text: text.joined(), spec: simulated.spec, is_shown_by_preset: simulated.is_shown_by_preset })
}

/// The fix for a real client, whose code is unknown. It starts from a simulated client that follows the recipe, and
/// finds the changes that even such a client would need. The text is one piece of [`Advice`], and leaves out
/// postponed changes.
fn for_recording(history: RunHistory<'_>, duplicate: Option<&Charge>) -> Option<Fix> {
    let simulated = fix::find(&with_client_following_recipe(history.trace.scenario()))?;
    let advice = Advice::choose(history, duplicate, &simulated);

    let pin_the_key = recipe::PINNING_SUMMARY;
    let [.., ask_a_person] = recipe::STEPS;
    // Resending is safe only if the real service honours keys, and a recording may not show whether it does.
    let remark_on_resending =
        if history.trace.knows_contract() { simulated.closing_remark } else { "The service must honour the key." };

    let text = match &advice {
        Advice::SendOnce => FixText {
            main_change: "Send once.",
            further_changes: ask_a_person,
            closing_remark: simulated.closing_remark,
        },
        Advice::GoBeyondRecipe { changes, already_resends_key } => FixText {
            main_change: changes,
            further_changes: if *already_resends_key { "" } else { pin_the_key },
            closing_remark: remark_on_resending,
        },
        Advice::RepairService => FixText {
            main_change: "The service must save each key atomically with its effect, and keep it.",
            further_changes: "",
            closing_remark: "The client had one key already.",
        },
        Advice::ReportUnknown => FixText {
            main_change: recipe::REPORT_UNKNOWN,
            further_changes: "",
            closing_remark: "Retry only with a pinned key.",
        },
        Advice::FollowRecipe => {
            FixText { main_change: pin_the_key, further_changes: ask_a_person, closing_remark: remark_on_resending }
        }
    };
    // The run that plays the fix must have the repaired service that the text asks for.
    let spec = if advice == Advice::RepairService { with_standard_service(&simulated.spec) } else { simulated.spec };
    Some(Fix { text: text.joined(), spec, is_shown_by_preset: advice == Advice::FollowRecipe })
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
        let changes = [simulated.needed_changes.as_slice(), &simulated.precautionary_changes].concat().join(" ");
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
    let strategy = Strategy { max_attempts, timeout, backoff, ..Policy::pinned_key_preset().strategy.clone() };
    // A `Scenario` cannot say that its key is pinned.
    RunSpec::from_scenario(Scenario { strategy, ..recorded.clone() }).with_pinned_key()
}

/// The same run against the default service, which honours keys. The processing time and the initial ledger are kept.
fn with_standard_service(spec: &RunSpec) -> RunSpec {
    let recorded = &spec.base_scenario().contract;
    let standard = Contract { processing: recorded.processing, ledger: recorded.ledger.clone(), ..Contract::default() };
    // A contract that differs from the preset must not carry the preset's name.
    let name = if standard == Contract::default() { standard.name.clone() } else { Text::new("fixed") };
    spec.edited(|parts| parts.base_scenario.contract = Contract { name, ..standard })
}
