//! What-if analysis: the other ways in which a message could have been delivered.
//!
//! Each alternative changes the fault plan and simulates again from the start. A trace is never patched.

pub(crate) mod delay;

use std::sync::Arc;

use rayon::prelude::*;
use strum::{Display, VariantArray};

pub use super::deprecated::Fixed;
use super::{Simulator, TooManyEvents};
use crate::model::by_name::Preset;
use crate::model::fault::{Call, CallFault, Copies, LookupFault, MessageDelivery, RequestDelivery};
use crate::model::spec::HasSpec as _;
use crate::model::text::Text;
use crate::model::{AgentId, Fault, FaultPlan, Scenario, SimDuration, Time};
use crate::trace::divergence::parts_at;
use crate::trace::{Delivery, Message, MessageId, Payload, Tally, Trace};

/// In display order.
#[derive(Clone, Copy, PartialEq, Eq, VariantArray)]
enum AlternativeKind {
    /// The message and its response both arrive normally.
    OnTime,
    Lost,
    ResponseLost,
    /// The connection is reset.
    Reset,
    /// It arrives long after the timeout.
    Late,
    Twice,
}

/// One way to deliver a message, and the resulting run.
#[derive(Clone, Debug)]
pub struct Alternative {
    /// A description that follows the message's label, such as `is lost`.
    pub words: String,
    /// The scenario with the changed fault plan.
    pub scenario: Arc<Scenario>,
    /// The resulting run, or `None` if this is the current run.
    pub run: Option<Arc<Trace>>,
    /// The counts of the resulting run.
    pub tally: Tally,
    /// When it diverges from the current run, if it does.
    pub diverges_at: Option<Time>,
}

/// Why a message has no alternatives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Display)]
pub enum AlternativesError {
    /// A run with a change would have too many events.
    #[strum(to_string = "Cannot show alternatives for this message: {0}.")]
    TooMany(TooManyEvents),
    /// A fault plan cannot address the message: it is a notification, or its call number is too high.
    #[strum(to_string = "Faults cannot be injected into this message.")]
    BeyondPlan,
}

/// All the ways to deliver `message`, including the current one.
pub fn alternatives(trace: &Trace, message: MessageId) -> Result<Vec<Alternative>, AlternativesError> {
    let message = trace.message(message);
    let target = FaultTarget::of(trace, message).ok_or(AlternativesError::BeyondPlan)?;
    let late = late(trace, message.agent);
    let present = without_no_ops(trace.scenario().fault.plan.clone());
    // In parallel, because each alternative repeats a possibly long run.
    let kinds = AlternativeKind::VARIANTS.par_iter().filter(|kind| target.allows(**kind));
    let changed = kinds.map_init(Simulator::default, |simulator, kind| {
        let mut plan = present.clone();
        let words = target.change(&mut plan, *kind, late).ok_or(AlternativesError::BeyondPlan)?;
        let plan = without_no_ops(plan);
        if plan == present {
            return Ok(Alternative::present(trace, words));
        }
        let run = trace.spec().under(named(plan)).trace_with(simulator).map_err(AlternativesError::TooMany)?;
        let scenario = Arc::new(run.scenario().clone());
        let tally = Tally::of(run.events());
        let diverges_at = parts_at(trace, &run);
        Ok(Alternative { words, scenario, run: Some(Arc::new(run)), tally, diverges_at })
    });
    let mut all = changed.collect::<Result<Vec<Alternative>, AlternativesError>>()?;
    if !all.iter().any(Alternative::is_present) {
        all.push(Alternative::present(trace, "is unchanged".to_owned()));
    }
    Ok(all)
}

impl Alternative {
    fn present(trace: &Trace, words: String) -> Self {
        let scenario = Arc::new(trace.scenario().clone());
        Self { words, scenario, run: None, tally: trace.tally(), diverges_at: None }
    }

    /// Whether this is the current run.
    pub const fn is_present(&self) -> bool {
        self.run.is_none()
    }
}

/// The part of a fault plan that controls a message.
#[derive(Clone, Copy)]
enum FaultTarget {
    Request(Call),
    /// A copy of a request, with the number of earlier deliveries. A plan only has a delivery count, so losing one copy
    /// also loses the later ones.
    Copy(Call, u32),
    Response(Call),
    Lookup(Call),
    /// The result of a lookup.
    Finding(Call),
}

impl FaultTarget {
    fn of(trace: &Trace, message: &Message) -> Option<Self> {
        let number = |n: u32| Call::try_from(u64::from(n)).ok();
        match message.payload {
            Payload::Request { call, copy_of: None, .. } => number(call).map(Self::Request),
            Payload::Request { call, copy_of: Some(original), .. } => {
                let is_of_call =
                    |one: &&Message| matches!(one.payload, Payload::Request { call: other, .. } if other == call);
                let since = trace.sent_since(trace.message(original).sent_at);
                let before = since.take_while(|one| one.id < message.id).filter(is_of_call).count();
                number(call).zip(u32::try_from(before).ok()).map(|(call, before)| Self::Copy(call, before))
            }
            Payload::Lookup { number: n, .. } => number(n).map(Self::Lookup),
            Payload::Notice { .. } => None,
            Payload::Response { to, .. } | Payload::Finding { to, .. } | Payload::LookupFailed { to } => {
                let asked = trace.message(to);
                match asked.payload {
                    // A connection error for a lost request is controlled by the request's fault.
                    _ if asked.delivery == Delivery::Lost => Self::of(trace, asked),
                    Payload::Request { call, .. } => number(call).map(Self::Response),
                    Payload::Lookup { number: n, .. } => number(n).map(Self::Finding),
                    _ => None,
                }
            }
        }
    }

    /// Whether the alternative applies to this kind of message.
    const fn allows(self, kind: AlternativeKind) -> bool {
        match kind {
            AlternativeKind::Lost => true,
            AlternativeKind::OnTime | AlternativeKind::Late => !matches!(self, Self::Copy(..)),
            AlternativeKind::ResponseLost => matches!(self, Self::Request(_) | Self::Lookup(_)),
            AlternativeKind::Reset => matches!(self, Self::Request(_) | Self::Response(_)),
            AlternativeKind::Twice => matches!(self, Self::Request(_)),
        }
    }

    /// Applies the alternative to `plan` and describes it. `None` if the plan cannot express it.
    fn change(self, plan: &mut FaultPlan, kind: AlternativeKind, late: SimDuration) -> Option<String> {
        let once = |request| if let RequestDelivery::Once(one) = request { one } else { MessageDelivery::Delivered };
        let answer = |response: &mut MessageDelivery| {
            *response = kind.of_message(*response, late);
            *response
        };
        let delivery = match self {
            Self::Request(call) => {
                let fault = plan.call_mut(call);
                (fault.request, fault.response) = kind.of_request(fault.request, late);
                once(fault.request)
            }
            Self::Copy(call, before) => {
                let request = &mut plan.call_mut(call).request;
                let (RequestDelivery::Copied { copies: times, .. } | RequestDelivery::Leased { deliveries: times, .. }) =
                    request
                else {
                    return None;
                };
                let is_last = before + 1 >= times.get();
                if before > 1 {
                    *times = Copies::new(before);
                } else {
                    *request = RequestDelivery::default();
                }
                return Some(if is_last { "is lost" } else { "is lost, with later copies" }.to_owned());
            }
            Self::Lookup(number) => {
                let fault = plan.lookup_mut(number);
                let (request, response) = kind.of_request(RequestDelivery::Once(fault.request), late);
                (fault.request, fault.response) = (once(request), response);
                fault.request
            }
            Self::Response(call) => answer(&mut plan.call_mut(call).response),
            Self::Finding(number) => answer(&mut plan.lookup_mut(number).response),
        };
        Some(kind.words(delivery))
    }
}

/// Removes entries that inject no fault.
fn without_no_ops(mut plan: FaultPlan) -> FaultPlan {
    plan.calls.retain(|fault| *fault != CallFault::none(fault.call));
    plan.lookups.retain(|fault| *fault != LookupFault::none(fault.lookup));
    plan
}

impl AlternativeKind {
    /// A description that follows the message's label.
    fn words(self, delivery: MessageDelivery) -> String {
        match (self, delivery) {
            (Self::OnTime, _) => "arrives on time".to_owned(),
            (Self::Lost, _) => "is lost".to_owned(),
            (Self::ResponseLost, _) => "loses its response".to_owned(),
            (Self::Late, MessageDelivery::Delayed(by)) => format!("arrives late, after {}", by.human()),
            (Self::Late, _) => "arrives late".to_owned(),
            (Self::Twice, _) => "arrives twice".to_owned(),
            (Self::Reset, _) => "loses its connection".to_owned(),
        }
    }

    /// The new delivery of a request and its responses. An existing fault of the same kind keeps its parameters.
    fn of_request(self, present: RequestDelivery, late: SimDuration) -> (RequestDelivery, MessageDelivery) {
        let request = match (self, present) {
            (Self::Twice, RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. })
            | (Self::Reset, RequestDelivery::Refused) => present,
            (Self::Twice, _) => RequestDelivery::Copied { copies: Copies::new(2), apart: SimDuration::secs(1) },
            (Self::ResponseLost, _) => RequestDelivery::default(),
            (_, RequestDelivery::Once(one)) => RequestDelivery::Once(self.of_message(one, late)),
            _ => RequestDelivery::Once(self.of_message(MessageDelivery::Delivered, late)),
        };
        (request, if self == Self::ResponseLost { MessageDelivery::Lost } else { MessageDelivery::Delivered })
    }

    /// The new delivery of a single message. An existing delay is never shortened.
    fn of_message(self, present: MessageDelivery, late: SimDuration) -> MessageDelivery {
        match (self, present) {
            (Self::Lost | Self::ResponseLost, _) => MessageDelivery::Lost,
            (Self::Reset, _) => MessageDelivery::Reset,
            (Self::Late, MessageDelivery::Drawn { .. }) => present,
            (Self::Late, MessageDelivery::Delayed(by)) => MessageDelivery::Delayed(by.max(late)),
            (Self::Late, _) => MessageDelivery::Delayed(late),
            (Self::OnTime | Self::Twice, _) => MessageDelivery::Delivered,
        }
    }
}

/// Three times the timeout (as in `late-commit`) or the latency, whichever is longer.
fn late(trace: &Trace, agent: AgentId) -> SimDuration {
    let usual = trace.strategy_of(agent).timeout.max(trace.scenario().network.latency);
    SimDuration::ms(usual.as_ms().saturating_mul(3)).min(SimDuration::MAX)
}

/// Names the plan after the preset it equals, or "changed".
fn named(plan: FaultPlan) -> Fault {
    let preset = Fault::all().into_iter().find(|preset| preset.plan == plan);
    preset.unwrap_or_else(|| Fault { name: Text::new("changed"), plan })
}
