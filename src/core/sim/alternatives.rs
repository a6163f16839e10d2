//! What could have become of a message instead: each as a changed fault plan, counted from the start.
//!
//! History is never patched: a changed run has a scenario of its own, and everything after the change follows
//! from it.

use std::sync::Arc;

use rayon::prelude::*;
use strum::{Display, VariantArray};

use super::{Simulator, TooManyEvents};
use crate::model::by_name::Preset;
use crate::model::fault::{Call, CallFault, Copies, LookupFault, MessageDelivery, RequestDelivery};
use crate::model::text::Text;
use crate::model::{AgentId, Fault, FaultPlan, Scenario, Span, Time};
use crate::trace::divergence::parts_at;
use crate::trace::{Delivery, Message, MessageId, Payload, Tally, Trace};

/// In the order of the list.
#[derive(Clone, Copy, PartialEq, Eq, VariantArray)]
enum AlternativeKind {
    /// It arrives after the latency, and its answer too.
    OnTime,
    Lost,
    AnswerLost,
    /// The connection breaks under it.
    Reset,
    /// It arrives long after the timeout.
    Late,
    Twice,
}

/// Something that could become of a message, and what it leads to.
#[derive(Clone, Debug)]
pub struct Alternative {
    /// What it is, after the message's name: `is lost`.
    pub words: String,
    /// With what was changed.
    pub scenario: Arc<Scenario>,
    /// The run of that; none where this is what becomes of it in the present run.
    pub run: Option<Arc<Trace>>,
    /// What it comes to, for every agent.
    pub tally: Tally,
    /// When it parts from the present run; never, where nothing changes.
    pub diverges_at: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Display)]
pub enum Fixed {
    /// A run with a change would have too many events.
    #[strum(to_string = "Cannot show alternatives for this message: {0}.")]
    TooMany(TooManyEvents),
    /// It is a notice, or has a number so high that a fault plan cannot name it.
    #[strum(to_string = "Faults cannot be injected into this message.")]
    BeyondPlan,
}

/// Everything that could become of a message of this run, what does become of it included; or why nothing else can.
pub fn alternatives(trace: &Trace, message: MessageId) -> Result<Vec<Alternative>, Fixed> {
    let message = trace.message(message);
    let handle = Handle::of(trace, message).ok_or(Fixed::BeyondPlan)?;
    let late = late(trace, message.agent);
    let present = without_idle(trace.scenario().fault.plan.clone());
    // Each simulates the whole run anew, and a run may be long.
    let kinds = AlternativeKind::VARIANTS.par_iter().filter(|kind| handle.allows(**kind));
    let changed = kinds.map_init(Simulator::default, |simulator, kind| {
        let mut plan = present.clone();
        let words = handle.change(&mut plan, *kind, late).ok_or(Fixed::BeyondPlan)?;
        let plan = without_idle(plan);
        if plan == present {
            return Ok(Alternative::present(trace, words));
        }
        let scenario = Arc::new(Scenario { fault: named(plan), ..trace.scenario().clone() });
        let run = simulator.trace(&scenario).map_err(Fixed::TooMany)?;
        let tally = Tally::of(run.events());
        let diverges_at = parts_at(trace, &run);
        Ok(Alternative { words, scenario, run: Some(Arc::new(run)), tally, diverges_at })
    });
    let mut all = changed.collect::<Result<Vec<Alternative>, Fixed>>()?;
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

    /// Whether this is what becomes of it in the present run.
    pub const fn is_present(&self) -> bool {
        self.run.is_none()
    }
}

/// Where a fault plan takes hold of a message.
#[derive(Clone, Copy)]
enum Handle {
    Request(Call),
    /// A copy of a request, and how often that arrived before. A plan says how often it arrives, and not what becomes of each
    /// copy: where one is lost, so are those after it.
    Copy(Call, u32),
    Answer(Call),
    Lookup(Call),
    /// What the service says to a lookup.
    Finding(Call),
}

impl Handle {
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
                    // Where what it asked came to nothing, what tells so hangs on that.
                    _ if asked.delivery == Delivery::Lost => Self::of(trace, asked),
                    Payload::Request { call, .. } => number(call).map(Self::Answer),
                    Payload::Lookup { number: n, .. } => number(n).map(Self::Finding),
                    _ => None,
                }
            }
        }
    }

    /// Whether that can become of it.
    const fn allows(self, kind: AlternativeKind) -> bool {
        match kind {
            AlternativeKind::Lost => true,
            AlternativeKind::OnTime | AlternativeKind::Late => !matches!(self, Self::Copy(..)),
            AlternativeKind::AnswerLost => matches!(self, Self::Request(_) | Self::Lookup(_)),
            AlternativeKind::Reset => matches!(self, Self::Request(_) | Self::Answer(_)),
            AlternativeKind::Twice => matches!(self, Self::Request(_)),
        }
    }

    /// Puts that kind into a plan, and says what becomes of the message; nothing where no plan can name it.
    fn change(self, plan: &mut FaultPlan, kind: AlternativeKind, late: Span) -> Option<String> {
        let once = |request| if let RequestDelivery::Once(one) = request { one } else { MessageDelivery::Delivered };
        let answer = |response: &mut MessageDelivery| {
            *response = kind.of_answer(*response, late);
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
            Self::Answer(call) => answer(&mut plan.call_mut(call).response),
            Self::Finding(number) => answer(&mut plan.lookup_mut(number).response),
        };
        Some(kind.words(delivery))
    }
}

/// A plan without the entries that say that nothing happens.
fn without_idle(mut plan: FaultPlan) -> FaultPlan {
    plan.calls.retain(|fault| *fault != CallFault::none(fault.call));
    plan.lookups.retain(|fault| *fault != LookupFault::none(fault.lookup));
    plan
}

impl AlternativeKind {
    /// What becomes of the message, after its name.
    fn words(self, delivery: MessageDelivery) -> String {
        match (self, delivery) {
            (Self::OnTime, _) => "arrives on time".to_owned(),
            (Self::Lost, _) => "is lost".to_owned(),
            (Self::AnswerLost, _) => "has its response lost".to_owned(),
            (Self::Late, MessageDelivery::Delayed(by)) => format!("arrives late, after {}", by.human()),
            (Self::Late, _) => "arrives late".to_owned(),
            (Self::Twice, _) => "arrives twice".to_owned(),
            (Self::Reset, _) => "is reset".to_owned(),
        }
    }

    /// What then becomes of a request and its answers. A request that is late or copied already stays so.
    fn of_request(self, present: RequestDelivery, late: Span) -> (RequestDelivery, MessageDelivery) {
        let request = match (self, present) {
            (Self::Twice, RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. })
            | (Self::Reset, RequestDelivery::Refused) => present,
            (Self::Twice, _) => RequestDelivery::Copied { copies: Copies::new(2), apart: Span::secs(1) },
            (Self::AnswerLost, _) => RequestDelivery::default(),
            (_, RequestDelivery::Once(one)) => RequestDelivery::Once(self.of_answer(one, late)),
            _ => RequestDelivery::Once(self.of_answer(MessageDelivery::Delivered, late)),
        };
        (request, if self == Self::AnswerLost { MessageDelivery::Lost } else { MessageDelivery::Delivered })
    }

    /// What then becomes of a message. One that is late already stays so.
    fn of_answer(self, present: MessageDelivery, late: Span) -> MessageDelivery {
        match (self, present) {
            (Self::Lost | Self::AnswerLost, _) => MessageDelivery::Lost,
            (Self::Reset, _) => MessageDelivery::Reset,
            (Self::Late, MessageDelivery::Drawn { .. }) => present,
            (Self::Late, MessageDelivery::Delayed(by)) => MessageDelivery::Delayed(by.max(late)),
            (Self::Late, _) => MessageDelivery::Delayed(late),
            (Self::OnTime | Self::Twice, _) => MessageDelivery::Delivered,
        }
    }
}

/// Long past the agent's timeout, and past the latency: three times as long, as in the preset `late-commit`.
fn late(trace: &Trace, agent: AgentId) -> Span {
    let usual = trace.strategy_of(agent).timeout.max(trace.scenario().network.latency);
    Span::ms(usual.as_ms().saturating_mul(3)).min(Span::MAX)
}

/// The plan under the name of the preset that it is, if it is one.
fn named(plan: FaultPlan) -> Fault {
    let preset = Fault::all().into_iter().find(|preset| preset.plan == plan);
    preset.unwrap_or_else(|| Fault { name: Text::new("changed"), plan })
}
