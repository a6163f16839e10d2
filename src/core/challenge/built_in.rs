//! The built-in challenges, and the rules that apply only to them.
//!
//! - The model rewords its retry in every fix. To break the hashed key, the player has to make it do so.
//! - If the service takes no keys, a fix need not survive a redelivery, which no client can stop.
//! - A late or copied request breaks almost any strategy, so some challenges have a [`Restriction`].
//!
//! A challenge file cannot state these rules, so a user's own challenges are graded without them.

use std::sync::LazyLock;

use super::spec::ChallengeSpec;
use super::{Challenge, Kind};
use crate::lesson::retelling::retell;
use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::fault::{MessageDelivery, RequestDelivery};
use crate::model::gallery::files;
use crate::model::spec::RunSpec;
use crate::model::spec::released::is_hashed;
use crate::model::{FaultPlan, Task};

const FILES: [(&str, &str); 17] = files! { "challenges":
    "01-naive-retry" "02-verify-then-retry" "03-new-key-each-time" "04-hashed-key"
    "05-fix-a-rewording" "06-fix-without-keys" "07-after-the-report" "08-one-key"
    "09-fix-naive-retry" "10-one-success" "11-crash" "12-stale-reads"
    "13-key-expiry" "14-hidden-retries" "15-no-retries" "16-two-agents"
    "17-survive-two-faults"
};

/// The faults that a challenge leaves out, because they would bypass the cause that it teaches.
#[derive(Clone, Copy, Debug)]
pub(super) struct Restriction {
    allows_late_request: bool,
    /// If not, a solution that ignores the restriction only misses the best mark.
    pub(super) is_binding: bool,
}

/// The restrictions, each with the name of its file. The first challenge takes any fault, to get the player started.
const RESTRICTIONS: [(&str, Restriction); 4] = [
    ("01-naive-retry", Restriction { allows_late_request: false, is_binding: false }),
    ("02-verify-then-retry", Restriction { allows_late_request: true, is_binding: true }),
    ("03-new-key-each-time", Restriction { allows_late_request: false, is_binding: true }),
    ("16-two-agents", Restriction { allows_late_request: false, is_binding: true }),
];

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

/// The file of a built-in challenge about any task. The released type has no field that could name it.
fn file_of(challenge: &Challenge) -> Option<&'static str> {
    let is_same = |known: &Challenge| {
        known.scenario.strategy == challenge.scenario.strategy
            && challenge_about(known.clone(), &challenge.scenario.task) == *challenge
    };
    ALL.iter().position(is_same).map(|index| FILES[index].0)
}

fn is_built_in(challenge: &Challenge) -> bool {
    file_of(challenge).is_some()
}

/// How the model rewords its retry in this challenge, if it does.
pub fn rewording(challenge: &Challenge) -> Option<Rewording> {
    let is_due = challenge.kind == Kind::Mend || is_hashed(&challenge.scenario.strategy);
    (is_due && is_built_in(challenge)).then(|| Rewording::of(&challenge.scenario.task))
}

/// Whether the rewording is a move of the player, and not a given.
pub fn offers_rewording(challenge: &Challenge) -> bool {
    challenge.kind == Kind::Break && rewording(challenge).is_some()
}

/// The player's run under the challenge's rewording, if it has one.
pub fn reworded(challenge: &Challenge, spec: &RunSpec) -> RunSpec {
    let Some(rewording) = rewording(challenge) else { return spec.clone() };
    spec.with(|parts| parts.add(Circumstance::Rewording(rewording)))
}

/// Whether the solution is to send once, because the service takes no keys.
pub fn is_fix_without_keys(challenge: &Challenge) -> bool {
    challenge.kind == Kind::Mend && !challenge.scenario.contract.stores_keys() && is_built_in(challenge)
}

/// The hazards that the grading of a fix leaves out, as a list in a sentence.
pub fn untested(challenge: &ChallengeSpec, fix: &RunSpec) -> String {
    let bounds = challenge.search_bounds();
    let challenge = challenge.challenge();
    let hazards = reworded(challenge, fix).untested(&bounds);
    if is_fix_without_keys(challenge) { format!("redelivery, {hazards}") } else { hazards }
}

/// The challenge's restriction, if the plan ignores it.
pub(super) fn ignored_restriction(challenge: &Challenge, plan: &FaultPlan) -> Option<Restriction> {
    let file = file_of(challenge)?;
    let (_, restriction) = RESTRICTIONS.into_iter().find(|(restricted, _)| *restricted == file)?;
    plan.calls.iter().any(|call| !restriction.allows(call.request)).then_some(restriction)
}

impl Restriction {
    const fn allows(self, request: RequestDelivery) -> bool {
        match request {
            RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. } => false,
            RequestDelivery::Once(MessageDelivery::Delayed(_) | MessageDelivery::Drawn { .. }) => {
                self.allows_late_request
            }
            _ => true,
        }
    }

    /// What the solution has to do without.
    pub(super) const fn excluded(self) -> &'static str {
        if self.allows_late_request { "a copy of a request" } else { "a late request or a copy" }
    }
}
