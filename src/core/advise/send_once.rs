//! What a client can do today if its service takes no keys: save the call, send it once, and let a person decide.

use std::sync::atomic::AtomicBool;

use super::{Advice, bounds, for_search};
use crate::model::{Scenario, SimDuration};
use crate::recipe::{self, fix};
use crate::search::fix::{Fix, is_wrong};
use crate::search::safety;

/// The time of a crash that comes after every report. The safety check still tries it at the worst moment.
const LATE_CRASH: SimDuration = SimDuration::hours(1);

/// The scenario after all [`steps`].
pub(super) fn scenario(current: &Scenario) -> Scenario {
    let (mut changed, _) = fix::sending_once(current);
    // A restarted task finds the saved call and sends nothing. The simulated agents share no such record.
    changed.others.retain(|other| other.task.as_ref().is_some_and(|task| task.id != current.task.id));
    if let Some(crash) = &mut changed.strategy.crash {
        // Otherwise every run would crash, and use up its only attempt.
        crash.at = changed.others.iter().map(|other| other.starts_at).fold(crash.at.max(LATE_CRASH), SimDuration::max);
    }
    changed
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
    let (_, further) = fix::sending_once(current);
    always.map(str::to_owned).into_iter().chain(further).collect()
}

/// The condition that goes before the recipe, if following it today would resend to a service without keys.
pub fn recipe_condition(advice: &Advice) -> Option<&'static str> {
    advice.sends_once().then_some("Send once for now. Pin the key only once the service takes keys.")
}
