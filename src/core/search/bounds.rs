//! How far a search goes: what may strike a call, how many calls and faults, and over which delays.

use std::str::FromStr;

use strum::{Display, IntoStaticStr, VariantArray};

use crate::model::fault::{
    Call, CallFault, Copies, LookupFault, LookupOutcome, MessageDelivery, OutageAnswer, RequestDelivery, ServiceOutcome,
};
use crate::model::number::counted;
use crate::model::{Scenario, Span};
use crate::trace::{Kind, Verdict};

/// One thing that may strike a call or a lookup, in place of going well. The name is that of the command line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Display, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case", const_into_str)]
pub enum FaultKind {
    RequestLost,
    RequestLate,
    /// The request arrives twice; the copy so much later.
    Copied,
    /// The service fails before the commit, and says so.
    ErrorBefore,
    /// The service fails after the commit, and says so.
    ErrorAfter,
    /// The service refuses for now (HTTP 503).
    Unavailable,
    /// The service refuses for now and asks to come again after 20 s (HTTP 429; LIMBO's figure).
    RateLimited,
    Crash,
    ResponseLost,
    ResponseLate,
    /// The connection breaks before the request arrives.
    RequestReset,
    /// The connection breaks before the answer arrives.
    ResponseReset,
    /// A queue delivers the request again after 30 s without an answer (the usual visibility timeout of Amazon SQS),
    /// and once more.
    Leased,
    /// A lookup never arrives. For the client it is the same when what it found is lost.
    LookupLost,
    /// A lookup arrives later than the latency, and reads then.
    LookupLate,
    /// A lookup reads in time, and what it found arrives later than the latency.
    FindingLate,
    ReadError,
}

impl FaultKind {
    /// All of them, in the order of every list.
    pub const ALL: [Self; Self::VARIANTS.len()] = *Self::VARIANTS.first_chunk().unwrap();
    /// Five that, with going well, make six outcomes of a call: what networks and services do every day.
    pub const USUAL: [Self; 5] =
        [Self::RequestLost, Self::RequestLate, Self::Copied, Self::ErrorAfter, Self::ResponseLost];

    /// The name on the command line and in JSON.
    pub const fn name(self) -> &'static str {
        self.into_str()
    }

    pub const fn is_of_lookup(self) -> bool {
        matches!(self, Self::LookupLost | Self::LookupLate | Self::FindingLate | Self::ReadError)
    }

    pub const fn is_late(self) -> bool {
        matches!(self, Self::RequestLate | Self::Copied | Self::ResponseLate | Self::LookupLate | Self::FindingLate)
    }

    /// What becomes of a call; `late` is what becomes of a late message, and a copy is so far `apart`. A kind of a lookup
    /// leaves a call alone.
    pub fn of_call(self, call: Call, late: MessageDelivery, apart: Span) -> CallFault {
        let mut fault = CallFault::none(call);
        match self {
            Self::RequestLost => fault.request = RequestDelivery::Once(MessageDelivery::Lost),
            Self::RequestLate => fault.request = RequestDelivery::Once(late),
            Self::RequestReset => fault.request = RequestDelivery::Once(MessageDelivery::Reset),
            Self::Copied => fault.request = RequestDelivery::Copied { copies: Copies::new(2), apart },
            Self::Leased => {
                fault.request = RequestDelivery::Leased { lease: Span::secs(30), deliveries: Copies::new(3) };
            }
            Self::ErrorBefore => fault.service = ServiceOutcome::ErrorBefore,
            Self::ErrorAfter => fault.service = ServiceOutcome::ErrorAfter,
            Self::Unavailable => fault.service = ServiceOutcome::Unavailable,
            Self::RateLimited => fault.service = ServiceOutcome::RateLimited { retry_after: Span::secs(20) },
            Self::Crash => fault.service = ServiceOutcome::Crash,
            Self::ResponseLost => fault.response = MessageDelivery::Lost,
            Self::ResponseLate => fault.response = late,
            Self::ResponseReset => fault.response = MessageDelivery::Reset,
            Self::LookupLost | Self::LookupLate | Self::FindingLate | Self::ReadError => {}
        }
        fault
    }

    /// The same for a lookup, which a kind of a call leaves alone.
    pub fn of_lookup(self, lookup: Call, late: MessageDelivery) -> LookupFault {
        let mut fault = LookupFault::none(lookup);
        match self {
            Self::LookupLost => fault.request = MessageDelivery::Lost,
            Self::LookupLate => fault.request = late,
            Self::FindingLate => fault.response = late,
            Self::ReadError => fault.service = LookupOutcome::Error,
            _ => {}
        }
        fault
    }
}

impl FromStr for FaultKind {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        one_named(name, Self::ALL, Self::name)
    }
}

fn one_named<T: Copy>(name: &str, all: impl AsRef<[T]>, name_of: fn(T) -> &'static str) -> Result<T, String> {
    let all = all.as_ref();
    all.iter().copied().find(|one| name_of(*one) == name).ok_or_else(|| {
        let names: Vec<&str> = all.iter().map(|one| name_of(*one)).collect();
        format!("allowed: {}", names.join(", "))
    })
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Delays {
    /// Those at which the order of events changes, found for each plan: [`instants`](super::instants).
    Critical,
    Listed(Vec<Span>),
}

/// How far a search goes. It is always stated with what was found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bounds {
    /// Faults strike among the first so many calls, and the first so many lookups; 1 to [`Bounds::CALLS_MAX`].
    pub calls: u32,
    /// At most so many faults in a plan; 0 to [`Bounds::FAULTS_MAX`].
    pub faults: u32,
    pub kinds: Vec<FaultKind>,
    /// What a client may see of a service that is down once for a while; none where it never is. An outage is one fault. It
    /// begins with the arrival of a message and ends after one, the number of each within `calls`.
    pub outages: Vec<OutageAnswer>,
    pub delays: Delays,
    /// Of the first so many pauses that are left to chance, every length that makes a difference; the others are drawn from
    /// the scenario's seed. 0 to [`Bounds::PAUSES_MAX`].
    pub pauses: u32,
}

impl Default for Bounds {
    fn default() -> Self {
        let kinds = FaultKind::USUAL.to_vec();
        Self { calls: 4, faults: 3, kinds, outages: Vec::new(), delays: Delays::Critical, pauses: 4 }
    }
}

impl Bounds {
    pub const CALLS_MAX: u32 = 100;
    pub const FAULTS_MAX: u32 = 8;
    pub const PAUSES_MAX: u32 = 16;
    /// The most plans that are searched unless it is forced: less than a minute's work.
    pub const PLANS_MAX: u64 = 5_000_000;

    /// The most plans that there can be, where one late kind is counted with `instants` delays. Stays at the largest
    /// number where it would be larger.
    pub fn at_most(&self, calls: u32, lookups: u32, instants: u64) -> u64 {
        let delays = match &self.delays {
            Delays::Critical => instants,
            Delays::Listed(delays) => delays.len() as u64,
        };
        let ways = |of_lookup: bool| -> u64 {
            let kinds = self.kinds.iter().filter(|kind| kind.is_of_lookup() == of_lookup);
            kinds.map(|kind| if kind.is_late() { delays } else { 1 }).sum()
        };
        let of_call = ways(false);
        let of_lookup = ways(true);
        let with = |faults: u32| -> u64 {
            let among = (0..=faults).map(|among_calls| {
                let among_lookups = faults - among_calls;
                choose(calls, among_calls)
                    .saturating_mul(choose(lookups, among_lookups))
                    .saturating_mul(of_call.saturating_pow(among_calls))
                    .saturating_mul(of_lookup.saturating_pow(among_lookups))
            });
            among.fold(0, u64::saturating_add)
        };
        // Each message, and a copy of it, may begin an outage, and end it.
        let arrivals = 2 * u64::from(calls.saturating_add(lookups));
        let outages = (arrivals * (arrivals + 1) / 2).saturating_mul(self.outages.len() as u64);
        let plans = (0..=self.faults).map(|faults| {
            let beside = faults.checked_sub(1).map_or(0, |others| outages.saturating_mul(with(others)));
            with(faults).saturating_add(beside)
        });
        plans.fold(0, u64::saturating_add)
    }

    pub fn names(&self) -> Vec<&'static str> {
        let kinds = self.kinds.iter().map(|kind| kind.name());
        kinds.chain(self.outages.iter().map(|sees| outage_name(*sees))).collect()
    }

    /// The bounds of a search of a scenario in words, without its contract and its strategy.
    pub fn describe(&self, scenario: &Scenario) -> String {
        let names = self.names();
        let delays = match &self.delays {
            // What is later lands beyond the horizon.
            Delays::Critical => {
                format!("delays up to {} wherever the order of events changes", scenario.horizon.human())
            }
            Delays::Listed(delays) => {
                format!("delays {}", delays.iter().map(|delay| delay.human()).collect::<Vec<_>>().join(", "))
            }
        };
        format!("{}; each one of {}; {delays}", self.brief(scenario), names.join(", "))
    }

    /// The same as options of `retryscope explore`; what is usual there is left out.
    pub fn options(&self) -> String {
        let names = self.names();
        let usual = Self::default();
        let outcomes = if names == usual.names() { String::new() } else { format!(" --outcomes {}", names.join(",")) };
        format!("--calls {} --faults {}{outcomes}", self.calls, self.faults)
    }

    /// The most calls and faults: `at most 4 calls and 3 faults`; and where pauses are left to chance, how many of them were
    /// tried at every length. Other lengths of the rest may break what these do not.
    pub fn brief(&self, scenario: &Scenario) -> String {
        let pauses = match self.pauses {
            _ if !scenario.has_jitter() => String::new(),
            0 => format!(", pauses only as seed {} draws them", scenario.seed),
            pauses => format!(", {} of any length", counted(pauses, "pause")),
        };
        format!("at most {} and {}{pauses}", counted(self.calls, "call"), counted(self.faults, "fault"))
    }
}

/// An outage in one word, as on the command line and in JSON.
pub const fn outage_name(sees: OutageAnswer) -> &'static str {
    match sees {
        OutageAnswer::Unavailable => "outage",
        OutageAnswer::Nothing => "outage-silent",
    }
}

pub const OUTAGES: [OutageAnswer; 2] = [OutageAnswer::Unavailable, OutageAnswer::Nothing];

fn choose(n: u32, k: u32) -> u64 {
    if k > n {
        return 0;
    }
    (0..u64::from(k)).fold(1_u64, |chosen, i| chosen.saturating_mul(u64::from(n) - i) / (i + 1))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Forbid {
    /// More than one charge for a task, whatever the agent says.
    Duplicate,
    /// No charge for a task, whatever the agent says.
    Missing,
    /// Verdict and report together.
    Kind(Kind),
}

impl Forbid {
    /// What is forbidden unless something else is asked for: what no report makes good. A false failure and a missing
    /// charge that is owned up to are left to whoever asks.
    pub const USUAL: [Self; 2] = [Self::Duplicate, Self::Kind(Kind::FalseSuccess)];

    pub fn is(self, verdict: Verdict, kind: Kind) -> bool {
        match self {
            Self::Duplicate => verdict == Verdict::Duplicate,
            Self::Missing => verdict == Verdict::Missing,
            Self::Kind(forbidden) => kind == forbidden,
        }
    }

    /// The name on the command line and in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Duplicate => "duplicate",
            Self::Missing => "missing",
            Self::Kind(kind) => kind.name(),
        }
    }

    pub fn all() -> impl Iterator<Item = Self> {
        [Self::Duplicate, Self::Missing].into_iter().chain(Kind::ALL.into_iter().map(Self::Kind))
    }
}

impl FromStr for Forbid {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        one_named(name, Self::all().collect::<Vec<_>>(), Self::name)
    }
}
