//! What a client can do today if its service takes no keys: save the call, send it once, and let a person decide.

use std::sync::atomic::AtomicBool;

use super::{Advice, bounds, for_search};
use crate::model::contract::Keys;
use crate::model::strategy::{Attempts, KeyPolicy, OnExhausted, Survival};
use crate::model::{Contract, Scenario, SimDuration, Strategy, Text};
use crate::recipe::{self, fix};
use crate::search::fix::{Fix, is_wrong};
use crate::search::safety;

/// The time of a crash that comes after every report. The safety check still tries it at the worst moment.
const LATE_CRASH: SimDuration = SimDuration::hours(1);

/// The scenario after all [`steps`].
pub(super) fn scenario(current: &Scenario) -> Scenario {
    let (mut changed, _) = fix::ready_to_send_once(current);
    changed.expect = None;
    for (strategy, before) in changed.strategies_mut().zip(current.clone().strategies_mut()) {
        send_once(strategy, &current.contract);
        if strategy != before {
            strategy.name = Text::new("send-once");
        }
    }
    // A restarted task finds the saved call and sends nothing. The simulated agents share no such record.
    changed.others.retain(|other| other.task.as_ref().is_some_and(|task| task.id != current.task.id));
    if let Some(crash) = &mut changed.strategy.crash {
        // Otherwise every run would crash, and use up its only attempt.
        crash.at = changed.others.iter().map(|other| other.starts_at).fold(crash.at.max(LATE_CRASH), SimDuration::max);
    }
    changed
}

/// The released settings that come closest to a record with a key lifetime of zero.
fn send_once(strategy: &mut Strategy, contract: &Contract) {
    strategy.max_attempts = Attempts::new(1);
    strategy.on_exhausted = OnExhausted::Escalate;
    // There is no later attempt whose arguments could change.
    strategy.drift = None;
    if let Some(crash) = &mut strategy.crash {
        crash.progress = Survival::Kept;
    }
    if contract.keys == Keys::Refused {
        strategy.key = KeyPolicy::None;
    }
}

/// The policy of that scenario, with its outcomes.
pub(super) fn policy(current: &Scenario, stop: &AtomicBool) -> Fix {
    let changed = for_search(&scenario(current));
    let swept = safety::sweep(&changed, &bounds(&changed), is_wrong, stop);
    Fix { strategy: changed.strategy, swept }
}

/// The instructions. No answer says whether the client saves its calls, so the first three are always given.
pub(super) fn steps(current: &Scenario) -> Vec<String> {
    let always = [
        "Save the call under its operation ID before sending.",
        "Send once. If the model or a restart repeats the call, send nothing.",
        recipe::STEPS[3],
    ];
    let (_, further) = fix::ready_to_send_once(current);
    let sends_key = current.all_agent_settings().any(|(_, strategy, _)| strategy.key != KeyPolicy::None);
    let is_refused = sends_key && current.contract.keys == Keys::Refused;
    let drop_key = is_refused.then_some("Send no key, because this service refuses it.");
    always.into_iter().chain(drop_key).map(str::to_owned).chain(further).collect()
}

/// The condition that goes before the recipe, if following it today would resend to a service without keys.
pub fn recipe_condition(advice: &Advice) -> Option<&'static str> {
    advice.sends_once().then_some("Send once for now. Pin the key only once the service takes keys.")
}
