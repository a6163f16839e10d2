//! What goes wrong, as data: on the wire and in the service, call by call.

use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

use super::by_name::{Preset, is_usual, presets};
use super::number::{WholeNumber, place};
use super::text::Text;
use super::time::{Span, Time};

mod delivery;
mod delivery_form;
mod file;

pub use delivery::{Copies, LookupOutcome, MessageDelivery, RequestDelivery, ServiceOutcome};
pub use delivery_form::DelayFields;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Fault {
    pub name: Text,
    pub plan: FaultPlan,
}

/// What becomes of certain calls and lookups, and when the service is down. What it does not name goes well.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FaultPlan {
    /// Charge requests; at most one entry a call.
    pub calls: Vec<CallFault>,
    /// Lookups; at most one entry a lookup.
    pub lookups: Vec<LookupFault>,
    pub outages: Vec<Outage>,
    /// How long pauses last that are left to chance; at most one entry a pause. The others are drawn from the seed.
    pub pauses: Vec<Pause>,
}

/// What becomes of one call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CallFault {
    /// Which charge request, counted from 1 in sending order, whatever attempt or agent it belongs to.
    pub call: Call,
    /// What becomes of the request.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub request: RequestDelivery,
    /// What the service does with it: it fails or crashes whenever it works on it, and refuses it for now whenever it arrives.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub service: ServiceOutcome,
    /// What becomes of each answer to it.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub response: MessageDelivery,
}

/// What becomes of one lookup.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct LookupFault {
    /// Which lookup, counted from 1 in sending order, whatever agent it belongs to.
    pub lookup: Call,
    /// What becomes of the lookup on the wire.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub request: MessageDelivery,
    /// What the service does with it.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub service: LookupOutcome,
    /// What becomes of its answer.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub response: MessageDelivery,
}

/// A time in which the service is down to whatever arrives. What it is at work on, it finishes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Outage {
    /// From this instant on, counted from the start of the run.
    pub from: Span,
    /// Up to this instant, at which it is up again.
    pub until: Span,
    /// What a client sees of it.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub sees: OutageAnswer,
}

/// How long one of the pauses lasts that a strategy leaves to chance (`jitter`). It is no fault: the strategy allows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Pause {
    /// Which of them, counted from 1 in the order in which they begin, whatever agent pauses.
    pub pause: Call,
    /// How long it lasts, as near to it as the strategy allows.
    pub lasts: Span,
}

/// What a client sees of a service that is down.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum OutageAnswer {
    /// That it is unavailable (HTTP 503): a definite refusal.
    #[default]
    Unavailable,
    /// Nothing at all.
    Nothing,
}

/// The number of a charge request, of a lookup, or of a pause.
pub type Call = WholeNumber<1, 10_000>;

impl CallFault {
    /// A call that nothing happens to.
    pub fn none(call: Call) -> Self {
        let (request, service, response) = Default::default();
        Self { call, request, service, response }
    }
}

impl LookupFault {
    /// A lookup that nothing happens to.
    pub fn none(lookup: Call) -> Self {
        let (request, service, response) = Default::default();
        Self { lookup, request, service, response }
    }
}

impl FaultPlan {
    /// What becomes of the `call`-th charge request; none where nothing does.
    #[inline]
    pub fn call(&self, call: u32) -> Option<&CallFault> {
        self.calls.iter().find(|fault| fault.call.get() == call)
    }

    /// Where the entry for the `call`-th charge request stands; beyond the end of the plan where there is none.
    #[inline]
    pub(crate) fn place_of_call(&self, call: u32) -> u32 {
        let place = self.calls.iter().position(|fault| fault.call.get() == call);
        u32::try_from(place.unwrap_or(usize::MAX)).unwrap_or(u32::MAX)
    }

    #[inline]
    pub(crate) fn at_place(&self, place: u32) -> Option<&CallFault> {
        self.calls.get(place as usize)
    }

    /// What becomes of the `lookup`-th lookup; none where nothing does.
    #[inline]
    pub fn lookup(&self, lookup: u32) -> Option<&LookupFault> {
        self.lookups.iter().find(|fault| fault.lookup.get() == lookup)
    }

    /// The entry of a call, made where there is none.
    pub fn call_mut(&mut self, call: Call) -> &mut CallFault {
        let place = place(&mut self.calls, |fault| fault.call == call, || CallFault::none(call));
        &mut self.calls[place]
    }

    /// The entry of a lookup, made where there is none.
    pub fn lookup_mut(&mut self, lookup: Call) -> &mut LookupFault {
        let place = place(&mut self.lookups, |fault| fault.lookup == lookup, || LookupFault::none(lookup));
        &mut self.lookups[place]
    }

    /// How long the `pause`-th pause lasts of those that are left to chance; none where it is drawn.
    pub fn pause(&self, pause: u32) -> Option<Span> {
        self.pauses.iter().find(|plan| plan.pause.get() == pause).map(|plan| plan.lasts)
    }

    /// Whether the service is down then, and what a client sees of it.
    #[inline]
    pub fn outage(&self, at: Time) -> Option<OutageAnswer> {
        let ms = at.as_ms();
        let down = |outage: &&Outage| (outage.from.as_ms()..outage.until.as_ms()).contains(&ms);
        self.outages.iter().find(down).map(|outage| outage.sees)
    }

    /// How many faults there are.
    pub fn len(&self) -> usize {
        self.calls.len() + self.lookups.len() + self.outages.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// In plain words, one clause an entry: `call 1: the answer is lost`.
    pub fn describe(&self) -> String {
        if self.is_empty() && self.pauses.is_empty() {
            return "nothing goes wrong".to_owned();
        }
        let calls = self.calls.iter().map(CallFault::describe);
        let lookups = self.lookups.iter().map(LookupFault::describe);
        let outages = self.outages.iter().map(Outage::describe);
        let pauses = self.pauses.iter().map(Pause::describe);
        calls.chain(lookups).chain(outages).chain(pauses).collect::<Vec<_>>().join("; ")
    }
}

impl Preset for Fault {
    const OTHERWISE: &'static str = r#"an array of faults such as {"call": 1, "response": "lose"}"#;

    fn known() -> &'static [Self] {
        /// Those of the grid first. The delays are those of LIMBO (arXiv 2609.29095).
        static PRESETS: LazyLock<Vec<Fault>> = LazyLock::new(|| presets(include_str!("../assets/presets/faults.json")));
        &PRESETS
    }

    fn name(&self) -> &str {
        &self.name
    }
}

impl Fault {
    pub const LONGEST_PLAN: usize = 100;

    /// The four presets of the grid: none, lost-ack, late-commit, redelivery. Each strikes call 1.
    pub fn presets() -> [Self; 4] {
        Self::known().first_chunk().expect("more than four").clone()
    }

    pub fn preset(name: &str) -> Option<Self> {
        Self::named(name)
    }

    /// What becomes of the `call`-th charge request and its answers, on the wire.
    pub fn of_call(&self, call: u32) -> (RequestDelivery, MessageDelivery) {
        self.plan.call(call).map_or_else(Default::default, |fault| (fault.request, fault.response))
    }
}

impl CallFault {
    fn describe(&self) -> String {
        let clauses = [self.request.words("request"), self.service.words(), self.response.words("response")];
        in_words(format!("call {}", self.call), clauses)
    }
}

impl LookupFault {
    fn describe(&self) -> String {
        let clauses = [self.request.words("lookup"), self.service.words(), self.response.words("result")];
        in_words(format!("lookup {}", self.lookup), clauses)
    }
}

impl Pause {
    fn describe(&self) -> String {
        format!("backoff {} lasts {}", self.pause, self.lasts.human())
    }
}

impl Outage {
    fn describe(&self) -> String {
        let sees = match self.sees {
            OutageAnswer::Unavailable => "returns 503",
            OutageAnswer::Nothing => "does not respond",
        };
        format!("the service is down from {} to {} and {sees}", self.from.human(), self.until.human())
    }
}

fn in_words(what: String, clauses: [Option<String>; 3]) -> String {
    let clauses: Vec<String> = clauses.into_iter().flatten().collect();
    if clauses.is_empty() { what + ": nothing goes wrong" } else { what + ": " + &clauses.join(", ") }
}
