//! Descriptions of a fault plan.

use super::{
    CallFault, FaultPlan, LookupFault, LookupOutcome, MessageDelivery, Outage, OutageResponse, Pause, RequestDelivery,
    ServiceOutcome,
};
use crate::model::time::SimDuration;

const NO_FAULT: &str = "nothing goes wrong";
const ORDINALS: [&str; 6] = ["first", "second", "third", "fourth", "fifth", "sixth"];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    /// `call 1: the response is lost`
    List,
    /// `on call 1, the response is lost`
    Prose,
    /// `the first response is lost`. A fault that has no such form is written as in `Prose`.
    Ordinal,
}

impl Style {
    /// `summary` prints the style `List`, whose text must not change.
    fn time(self, time: SimDuration) -> String {
        if self == Self::List { time.human() } else { time.readable() }
    }
}

/// A fault plan as part of a sentence, such as `on call 1, the response is lost`.
pub fn in_prose(plan: &FaultPlan) -> String {
    plan.describe_as(Style::Prose)
}

impl FaultPlan {
    /// One clause per entry: `call 1: the response is lost`.
    pub fn describe(&self) -> String {
        self.describe_as(Style::List)
    }

    /// The plan as a clause that can follow "if", such as `the first response is lost`.
    pub(crate) fn describe_with_ordinals(&self) -> String {
        self.describe_as(Style::Ordinal)
    }

    fn describe_as(&self, style: Style) -> String {
        // A pause only sets the length of a backoff, so it is not a fault.
        let has_no_faults = self.is_empty();
        if has_no_faults && self.pauses.is_empty() {
            return NO_FAULT.to_owned();
        }
        let calls = self.calls.iter().map(|call| call.describe(style));
        let lookups = self.lookups.iter().map(|lookup| lookup.describe(style));
        let outages = self.outages.iter().map(|outage| outage.describe(style));
        let pauses = self.pauses.iter().map(Pause::describe);
        calls.chain(lookups).chain(outages).chain(pauses).collect::<Vec<_>>().join("; ")
    }
}

impl CallFault {
    fn describe(&self, style: Style) -> String {
        if style == Style::Ordinal
            && let Some(clause) = self.describe_with_ordinal()
        {
            return clause;
        }
        let clauses = [
            self.request.describe("request", style),
            self.service.describe(),
            self.response.describe("response", style),
        ];
        describe_entry(&format!("call {}", self.call), clauses, style)
    }

    /// `None` unless the call is an early one, and only one of its two messages has a fault.
    fn describe_with_ordinal(&self) -> Option<String> {
        if self.service != ServiceOutcome::Works {
            return None;
        }
        let ordinal = ORDINALS.get(self.call.get() as usize - 1)?;
        let request = self.request.describe(&format!("{ordinal} request"), Style::Ordinal);
        request.xor(self.response.describe(&format!("{ordinal} response"), Style::Ordinal))
    }
}

impl LookupFault {
    fn describe(&self, style: Style) -> String {
        let clauses =
            [self.request.describe("lookup", style), self.service.describe(), self.response.describe("result", style)];
        describe_entry(&format!("lookup {}", self.lookup), clauses, style)
    }
}

/// `clauses` are about the request, the service and the response. Each is `None` if that step has no fault.
fn describe_entry(target: &str, clauses: [Option<String>; 3], style: Style) -> String {
    let clauses: Vec<String> = clauses.into_iter().flatten().collect();
    let faults = if clauses.is_empty() { NO_FAULT.to_owned() } else { clauses.join(", ") };
    match style {
        Style::List => format!("{target}: {faults}"),
        Style::Prose | Style::Ordinal => format!("on {target}, {faults}"),
    }
}

impl Pause {
    fn describe(&self) -> String {
        let Self { pause: number, lasts } = self;
        format!("backoff {number} lasts {}", lasts.human())
    }
}

impl Outage {
    fn describe(&self, style: Style) -> String {
        let behaviour = match self.sees {
            OutageResponse::Unavailable => "returns 503",
            OutageResponse::Nothing => "does not respond",
        };
        format!("the service is down from {} to {} and {behaviour}", style.time(self.from), style.time(self.until))
    }
}

impl RequestDelivery {
    fn describe(self, request: &str, style: Style) -> Option<String> {
        match self {
            Self::Once(delivery) => delivery.describe(request, style),
            Self::Copied { copies, apart } => {
                let times = match copies.get() {
                    2 => "twice".to_owned(),
                    n => format!("{n} times"),
                };
                if style != Style::List && apart.is_zero() {
                    return Some(format!("the {request} arrives {times} at once"));
                }
                Some(format!("the {request} arrives {times}, {} apart", style.time(apart)))
            }
            Self::Leased { lease, deliveries } => Some(format!(
                "a queue redelivers the {request} every {} until it is acknowledged, {deliveries} times at most",
                style.time(lease)
            )),
            Self::Refused => Some(format!("the {request} gets no connection")),
        }
    }
}

impl MessageDelivery {
    /// Describes the fault of a message such as "response", or returns `None` for normal delivery.
    fn describe(self, message: &str, style: Style) -> Option<String> {
        match self {
            Self::Delivered => None,
            Self::Lost => Some(format!("the {message} is lost")),
            Self::Delayed(by) => Some(format!("the {message} takes {} to arrive", style.time(by))),
            Self::Drawn { from, to } => {
                Some(format!("the {message} takes from {} to {} to arrive", style.time(from), style.time(to)))
            }
            Self::Reset => Some(format!("the connection is reset during the {message}")),
        }
    }
}

impl ServiceOutcome {
    fn describe(self) -> Option<String> {
        Some(match self {
            Self::Works => return None,
            Self::ErrorBefore => "the service fails before the commit".to_owned(),
            Self::ErrorAfter => "the service fails after the commit".to_owned(),
            Self::Unavailable => "the service is unavailable".to_owned(),
            Self::RateLimited { retry_after: SimDuration::ZERO } => "the request is rate-limited".to_owned(),
            Self::RateLimited { retry_after } => {
                format!("the request is rate-limited for {}", retry_after.human())
            }
            Self::Crash => "the service crashes at the commit".to_owned(),
        })
    }
}

impl LookupOutcome {
    fn describe(self) -> Option<String> {
        match self {
            Self::Works => None,
            Self::Error => Some("the read fails".to_owned()),
            Self::Lag(by) => Some(format!("the read is {} behind", by.human())),
        }
    }
}
