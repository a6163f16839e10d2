//! Names and entry points from earlier releases, re-exported at their original paths. `renamed` has the old names of
//! methods.
#![allow(deprecated, reason = "these items refer to each other")]

mod renamed;

use std::fmt;

use serde_json::{Map, Value};
use sha2::{Digest, Sha256};

use super::by_name::Preset;
use super::draw::Stream;
use super::fault::{CallFault, MessageDelivery, RequestDelivery, ServiceOutcome};
use super::participants::AgentSpec;
use super::strategy::{Backoff, KeyPolicy};
use super::{
    AgentId, ArgsId, Contract, Fault, FaultPlan, Participants, Scenario, SimDuration, Strategy, Text, json, key,
    number, text,
};

// rustc ignores `#[deprecated]` on a `pub use`, so the attributes below only show in the documentation. The re-exports
// cannot become type aliases, which would break `use Kind::*` and the constructors of tuple structs.
#[deprecated(note = "renamed")]
pub use super::contract::{
    KeyRecording as Recorded, PriorCharge as Prior, StoredOutcomes as Stores, UnfinishedKey as Unfinished,
};
#[deprecated(note = "renamed")]
pub use super::fault::OutageResponse as OutageAnswer;
#[deprecated(note = "renamed")]
pub use super::kind::OutcomeKind as Kind;
#[deprecated(note = "renamed")]
pub use super::strategy::{RetryTrigger as Trouble, SuccessCache as Memo};
#[deprecated(note = "renamed")]
pub use super::{
    fault::{
        LookupOutcome as LookupFate, MessageDelivery as ResponseFate, RequestDelivery as RequestFate,
        ServiceOutcome as ServiceFate,
    },
    strategy::Reaction as OnRefused,
};

#[deprecated(note = "amounts are plain `u64` cents")]
pub use super::args::Cents;
/// The earlier name of [`SimDuration`].
#[deprecated(note = "renamed to `SimDuration`")]
pub type Span = SimDuration;

/// The earlier name of [`participants`](super::participants).
#[deprecated(note = "use `model::participants`")]
pub mod cast {
    use crate::model::Scenario;
    use crate::model::participants::{self, IdTable};
    pub use crate::model::participants::{AgentId, AgentSpec as Role, ArgsId, Participants as Cast, TaskId};
    use crate::model::task::Args;

    /// The two groups to which a set of arguments belongs. Each number identifies a group.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct Kind {
        /// Equal for arguments that a lookup cannot tell apart, such as those with the same customer and amount.
        pub like: u8,
        /// Equal for arguments that have the same fingerprint (hash).
        pub print: u8,
    }

    /// Each set of arguments with its task and intent key, indexed by [`ArgsId`].
    pub fn arguments(scenario: &Scenario) -> Vec<(TaskId, Args, String)> {
        let pairs = IdTable::from_scenario(scenario).args.into_iter().zip(participants::arguments(scenario));
        pairs.map(|((task, args), with_key)| (task, args, with_key.key().to_owned())).collect()
    }
}

impl<'a> Participants<'a> {
    /// The scenario of these participants.
    #[deprecated(note = "use the `scenario` field")]
    pub const fn scenario(&self) -> &'a Scenario {
        self.scenario
    }

    /// These participants.
    #[deprecated(note = "use the value itself")]
    pub const fn cast(&self) -> &Self {
        self
    }

    /// All agents.
    #[deprecated(note = "use `agents`")]
    pub fn roles(&self) -> impl Iterator<Item = &AgentSpec<'a>> {
        self.agents()
    }

    /// One agent.
    #[deprecated(note = "use `spec`")]
    pub fn role(&self, agent: AgentId) -> &AgentSpec<'a> {
        self.spec(agent)
    }

    /// The equivalence classes of `args`.
    #[deprecated(note = "use `classes`")]
    pub fn kind(&self, args: ArgsId) -> cast::Kind {
        let class = self.classes().of(args);
        // Each agent adds at most two sets of arguments: the original one, and the one after its drift.
        let narrow = |class| u8::try_from(class).expect("at most 8 agents with 2 classes each");
        cast::Kind { like: narrow(class.look_alike), print: narrow(class.fingerprint) }
    }
}

impl Strategy {
    /// The names of the summary's presets.
    #[deprecated(note = "use `Preset::names`")]
    pub const PRESETS: [&'static str; 4] =
        ["naive-retry", "verify-then-retry", "new-key-per-attempt", "pinned-intent-key"];
    /// The names of all presets.
    #[deprecated(note = "use `Preset::names`")]
    pub const NAMES: &'static [&'static str] = &[
        "naive-retry",
        "verify-then-retry",
        "new-key-per-attempt",
        "pinned-intent-key",
        "wait-then-verify",
        "verify-by-key",
        "guard",
        "escalate-at-once",
        "timeout-is-success",
        "keyless-first-attempt",
        "exponential-backoff",
        "sdk-retries",
        "sdk-retries-with-key",
        "remember-successes",
        "resume-with-key",
        "resume-without-key",
    ];

    /// All presets.
    #[deprecated(note = "use `Preset::all`")]
    pub fn named_presets() -> Vec<Self> {
        Self::all()
    }

    /// The name of the preset that equals this value.
    #[deprecated(note = "use `Preset::known_as`")]
    pub fn preset_name(&self) -> Option<&'static str> {
        self.known_as()
    }

    /// Whether a retry can carry an earlier attempt's key.
    #[deprecated(note = "use the `key` field")]
    pub const fn has_stable_key(&self) -> bool {
        matches!(self.key, KeyPolicy::PerIntent | KeyPolicy::PerRun | KeyPolicy::AfterFirst)
    }
}

impl Fault {
    /// The names of the summary's presets.
    #[deprecated(note = "use `Preset::names`")]
    pub const PRESETS: [&'static str; 4] = ["none", "lost-ack", "late-commit", "redelivery"];
    /// The names of all presets.
    #[deprecated(note = "use `Preset::names`")]
    pub const NAMED: [&'static str; 12] = [
        "none",
        "lost-ack",
        "late-commit",
        "redelivery",
        "lost-request",
        "heavy-tail",
        "error-before",
        "error-after",
        "unavailable",
        "rate-limited",
        "service-crash",
        "outage",
    ];
    /// The names of all presets.
    #[deprecated(note = "use `Preset::names`")]
    pub const NAMES: &'static [&'static str] = &Self::NAMED;

    /// All presets.
    #[deprecated(note = "use `Preset::all`")]
    pub fn named_presets() -> Vec<Self> {
        Self::all()
    }

    /// The name of the preset that equals this value.
    #[deprecated(note = "use `Preset::known_as`")]
    pub fn preset_name(&self) -> Option<&'static str> {
        self.known_as()
    }

    /// Describes the plan.
    #[deprecated(note = "use `FaultPlan::describe`")]
    pub fn describe(&self) -> String {
        self.plan.describe()
    }
}

impl Contract {
    /// The names of all presets.
    #[deprecated(note = "use `Preset::names`")]
    pub const PRESETS: [&'static str; 14] = [
        "keyed",
        "stripe-v1",
        "stripe-v2",
        "ietf-draft",
        "aws-ec2",
        "adyen",
        "paypal",
        "square",
        "google-aip-155",
        "checkout-com",
        "qonto",
        "primer",
        "github-create-issue",
        "limbo-keys-everywhere",
    ];
    /// The names of all presets.
    #[deprecated(note = "use `Preset::names`")]
    pub const NAMES: &'static [&'static str] = &Self::PRESETS;

    /// All presets.
    #[deprecated(note = "use `Preset::all`")]
    pub fn presets() -> Vec<Self> {
        Self::all()
    }

    /// The name of the preset that equals this value.
    #[deprecated(note = "use `Preset::known_as`")]
    pub fn preset_name(&self) -> Option<&'static str> {
        self.known_as()
    }
}

impl Scenario {
    /// The longest `Retry-After`.
    #[deprecated(note = "use `ServiceOutcome::RETRY_AFTER_MAX`")]
    pub const RETRY_AFTER_MAX: SimDuration = ServiceOutcome::RETRY_AFTER_MAX;
}

#[expect(non_upper_case_globals, non_snake_case, reason = "these were enum variants")]
impl RequestDelivery {
    /// Normal delivery.
    #[deprecated(note = "use `Once`")]
    pub const Delivered: Self = Self::Once(MessageDelivery::Delivered);
    /// The request is lost.
    #[deprecated(note = "use `Once`")]
    pub const Lost: Self = Self::Once(MessageDelivery::Lost);

    /// The request is delayed.
    #[deprecated(note = "use `Once`")]
    pub const fn Delayed(delay: SimDuration) -> Self {
        Self::Once(MessageDelivery::Delayed(delay))
    }
}

#[expect(non_upper_case_globals, reason = "these were enum variants")]
impl Stream {
    /// The fault injected into a call.
    #[deprecated(note = "use `CallFault`")]
    pub const CallMishap: Self = Self::CallFault;
    /// The fault injected into a lookup.
    #[deprecated(note = "use `LookupFault`")]
    pub const LookupMishap: Self = Self::LookupFault;
}

impl Cents {
    /// The number of cents.
    #[deprecated(note = "use `Args::amount_cents`")]
    pub const fn get(self) -> u64 {
        self.0
    }
}

/// SHA-256 over the canonical form of a tool call's arguments. Displays as 64 hex digits.
#[deprecated(note = "use `key::fingerprint`")]
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Fingerprint([u8; 32]);

impl Fingerprint {
    /// The fingerprint of `args`.
    pub fn of(args: &Value) -> Self {
        Self(Sha256::digest(key::canonical(args)).into())
    }

    /// The whole digest.
    pub fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// The first 12 hex digits, as used in an intent key.
    pub fn short(&self) -> String {
        key::hex(&self.0[..6])
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&key::hex(&self.0))
    }
}

/// Parses a tool call's arguments, which must be a JSON object.
#[deprecated(note = "use `json::from_str`")]
pub fn args_from_str(text: &str) -> Result<Value, json::Error> {
    let args = json::from_str::<Map<String, Value>>(text);
    args.map(Value::Object).map_err(|errors| errors.into_iter().next().expect("at least one error"))
}

// These three conversions are released. Rust cannot mark a trait implementation as deprecated.
impl From<Vec<CallFault>> for FaultPlan {
    fn from(calls: Vec<CallFault>) -> Self {
        Self { calls, ..Self::default() }
    }
}

impl From<SimDuration> for Backoff {
    fn from(delay: SimDuration) -> Self {
        Self::fixed(delay)
    }
}

impl From<&str> for Text {
    fn from(raw: &str) -> Self {
        Self::new(raw)
    }
}

/// See [`text::truncated_name`].
#[deprecated(note = "renamed to `truncated_name`")]
pub fn shown(name: &str) -> String {
    text::truncated_name(name)
}

/// See [`text::matches_pattern`].
#[deprecated(note = "renamed to `matches_pattern`")]
pub fn fits(pattern: &str, text: &str) -> bool {
    text::matches_pattern(pattern, text)
}

/// See [`json::unquoted_text`].
#[deprecated(note = "renamed to `unquoted_text`")]
pub fn plain(value: &Value) -> String {
    json::unquoted_text(value)
}

/// See [`number::find_or_push`].
#[deprecated(note = "renamed to `find_or_push`")]
pub fn place<T>(list: &mut Vec<T>, is_match: impl Fn(&T) -> bool, new_item: impl FnOnce() -> T) -> usize {
    number::find_or_push(list, is_match, new_item)
}
