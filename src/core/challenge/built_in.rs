//! The built-in challenges, and the rules that apply only to them.
//!
//! - The model rewords its retry in every fix, and wherever the key is hashed.
//! - If the service takes no keys, a fix need not survive a redelivery, which no client can stop.
//! - A delayed request breaks almost any strategy, so it is the best solution only if a lost response does no harm.
//!
//! A challenge file cannot state these rules, so a user's own challenges are graded without them.

use std::sync::LazyLock;

use super::{Challenge, Kind};
use crate::internal::circumstance::{self, Circumstance, Rewording, hashed_key, is_hashed};
use crate::lesson::retelling::retell;
use crate::model::fault::{MessageDelivery, RequestDelivery};
use crate::model::gallery::files;
use crate::model::{Fault, Scenario, Task};
use crate::search::fix::is_unsafe;
use crate::sim::simulate;

const FILES: [(&str, &str); 17] = files! { "challenges":
    "01-naive-retry" "02-verify-then-retry" "03-new-key-each-time" "04-hashed-key"
    "05-fix-a-rewording" "06-fix-without-keys" "07-after-the-report" "08-one-key"
    "09-fix-naive-retry" "10-one-success" "11-crash" "12-stale-reads"
    "13-key-expiry" "14-hidden-retries" "15-no-retries" "16-two-agents"
    "17-survive-two-faults"
};

/// The headings of the list, each with the index of its first challenge.
pub const HEADINGS: [(usize, &str); 2] = [(0, "From the talk"), (6, "More challenges")];

pub(super) static ALL: LazyLock<Vec<Challenge>> =
    LazyLock::new(|| FILES.iter().map(|(_, text)| Challenge::from_json(text).expect("a shipped challenge")).collect());

/// A built-in challenge, with `task` in its scenario and its texts. The default task keeps the lesson's operation ID.
pub fn challenge_about(mut challenge: Challenge, task: &Task) -> Challenge {
    if *task != challenge.scenario.task && *task != Task::default() {
        challenge.scenario.task = task.clone();
        retell([&mut challenge.name, &mut challenge.ask].into_iter().chain(&mut challenge.hints), task.effect());
    }
    challenge
}

/// Whether this is a built-in challenge about any task. The released type has no field that could say so.
fn is_built_in(challenge: &Challenge) -> bool {
    let mut similar = ALL.iter().filter(|known| known.scenario.strategy == challenge.scenario.strategy);
    similar.any(|known| challenge_about(known.clone(), &challenge.scenario.task) == *challenge)
}

/// How the model rewords its retry in this challenge, if it does.
pub fn rewording(challenge: &Challenge) -> Option<Rewording> {
    let is_due = challenge.kind == Kind::Mend || is_hashed(&challenge.scenario.strategy);
    (is_due && is_built_in(challenge)).then(|| Rewording::of(&challenge.scenario.task))
}

/// The player's scenario under the challenge's rewording, if it has one.
pub fn reworded(challenge: &Challenge, scenario: &Scenario) -> Scenario {
    circumstance::apply(scenario, rewording(challenge).map(Circumstance::Rewording).as_slice())
}

/// Whether the solution is to send once, because the service takes no keys.
pub fn is_fix_without_keys(challenge: &Challenge) -> bool {
    challenge.kind == Kind::Mend && !challenge.scenario.contract.stores_keys() && is_built_in(challenge)
}

/// The hazards that the grading of a fix leaves out, as a list in a sentence.
pub fn untested(challenge: &Challenge, fix: &Scenario) -> String {
    let mut tested = fix.clone();
    // A pinned key has met the rewording too, although its scenario does not show it.
    if rewording(challenge).is_some() {
        tested.strategy.drift = hashed_key().drift;
    }
    let hazards = challenge.search_bounds().untested(&tested);
    if is_fix_without_keys(challenge) { format!("redelivery, {hazards}") } else { hazards }
}

/// Whether the player's run delays a request, although a lost response would break the strategy too.
pub(super) fn has_needless_delay(challenge: &Challenge, run: &Scenario) -> bool {
    let mut requests = run.fault.plan.calls.iter().map(|call| call.request);
    let has_delay = requests.any(|request| matches!(request, RequestDelivery::Once(MessageDelivery::Delayed(_))));
    if !has_delay || challenge.kind != Kind::Break || !is_built_in(challenge) {
        return false;
    }
    let fault = Fault::preset("lost-ack").expect("a preset");
    simulate(&Scenario { fault, ..run.clone() }).is_ok_and(|run| is_unsafe(run.worst()))
}
