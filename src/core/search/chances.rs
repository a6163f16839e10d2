//! Fault probabilities and the delay distribution: the input of [`odds`](super::odds), which computes how likely each
//! outcome is.

mod file;

use self::file::OddsFile;
use super::bounds::{Bounds, FaultKind};
use crate::model::SimDuration;
use crate::model::json;

/// The probability of each fault kind. Each call and lookup fails independently of the others.
#[derive(Clone, Debug, PartialEq)]
pub struct Chances {
    /// Indexed like [`FaultKind::ALL`]. Call faults sum to at most 1, and so do lookup faults.
    pub(super) by_kind: [f64; FaultKind::ALL.len()],
    /// The delay distribution of late messages.
    pub lateness: Lateness,
    /// The delay between a request and its copy.
    pub copies_apart: SimDuration,
    /// Faults are injected only into the first `calls` calls and lookups.
    pub calls: u32,
}

/// The distribution of a late message's delay, measured from when it was sent.
#[derive(Clone, Debug, PartialEq)]
pub enum Lateness {
    /// Delays with their probabilities, which sum to 1.
    Listed(Vec<(SimDuration, f64)>),
    /// Log-uniform between two durations, rounded down to a millisecond: P(delay ≤ d) = ln(d / from) / ln(to / from).
    Tail {
        /// The shortest delay; at least 1 ms.
        from: SimDuration,
        /// The longest delay; at least `from`.
        to: SimDuration,
    },
}

/// How far a sum of probabilities may be from 1.
pub(super) const ROUNDING_TOLERANCE: f64 = 1e-9;

// Calls and lookups have separate probabilities. `Chances::sum` and `Chances::likely` take a Boolean that selects
// between them, and these constants name its values.
const OF_CALLS: bool = false;
const OF_LOOKUPS: bool = true;

impl Default for Chances {
    /// Plausible assumptions, not measurements. Delays follow the heavy tail of the LIMBO benchmark (arXiv 2609.29095):
    /// log-uniform from 40 s to 2 h.
    fn default() -> Self {
        Self::new([
            (FaultKind::RequestLost, 0.002),
            (FaultKind::RequestLate, 0.002),
            (FaultKind::Copied, 0.001),
            (FaultKind::ErrorBefore, 0.002),
            (FaultKind::ErrorAfter, 0.001),
            (FaultKind::Unavailable, 0.005),
            (FaultKind::ResponseLost, 0.002),
            (FaultKind::LookupLost, 0.002),
            (FaultKind::ReadError, 0.002),
        ])
    }
}

impl Chances {
    pub(super) const NO_FAULTS: Self = Self {
        by_kind: [0.0; FaultKind::ALL.len()],
        lateness: Lateness::Tail { from: SimDuration::secs(40), to: SimDuration::secs(7_200) },
        copies_apart: SimDuration::secs(1),
        calls: Bounds::CALLS_MAX,
    };

    /// Uses the given probabilities, 0 for other kinds, and the default delays.
    pub fn new(probabilities: impl IntoIterator<Item = (FaultKind, f64)>) -> Self {
        let mut chances = Self::NO_FAULTS;
        for (kind, probability) in probabilities {
            chances.by_kind[kind as usize] = probability;
        }
        chances
    }

    /// The probability of `kind`, 0 to 1.
    pub const fn of(&self, kind: FaultKind) -> f64 {
        self.by_kind[kind as usize]
    }

    /// The horizon that a run needs for every late message and every copy to arrive.
    pub(super) fn longest_delay(&self) -> SimDuration {
        self.lateness.longest().max(self.copies_apart)
    }

    /// The faults with a non-zero probability, in the order of [`FaultKind::ALL`]. They are those of a lookup if
    /// `of_lookup` is set, and otherwise those of a call.
    pub fn likely(&self, of_lookup: bool) -> impl Iterator<Item = (FaultKind, f64)> {
        let all = FaultKind::ALL.into_iter().filter(move |kind| kind.is_of_lookup() == of_lookup);
        all.map(|kind| (kind, self.of(kind))).filter(|(_, probability)| *probability > 0.0)
    }

    /// Parses the `--odds` file format:
    ///
    /// ```json
    /// {"calls": {"request-lost": 0.01}, "lookups": {"read-error": 0.01}, "lateness": "90s", "copiesApart": "1s"}
    /// ```
    ///
    /// Omitted kinds have probability 0. `lateness` is a duration, `{"from": "40s", "to": "2h"}`, or a list of
    /// `{"delay": "60s", "probability": 0.5}`.
    ///
    /// The file's `calls` holds probabilities, and is unrelated to the limit [`Self::calls`].
    ///
    /// `calls` and `lookups` may also state `delivered`, the probability of no fault. The probabilities in that object
    /// must then sum to 1.
    ///
    /// # Errors
    ///
    /// Invalid JSON, an unknown field, or probabilities that are out of range.
    pub fn from_json(text: &str) -> Result<Self, json::Errors> {
        json::from_str::<OddsFile>(text).map(Self::from)
    }

    /// Three lines of text: call faults, lookup faults and delays.
    pub fn describe(&self) -> String {
        format!(
            "per call: {}\nper lookup: {}\ndelay: {}; a copy arrives {} later",
            describe_faults(self.likely(OF_CALLS)),
            describe_faults(self.likely(OF_LOOKUPS)),
            self.lateness.describe(),
            self.copies_apart.human()
        )
    }
}

fn describe_faults(faults: impl Iterator<Item = (FaultKind, f64)>) -> String {
    let entries: Vec<String> = faults.map(|(kind, probability)| format!("{kind} {probability}")).collect();
    if entries.is_empty() { "none".to_owned() } else { entries.join(", ") }
}

impl Lateness {
    /// A constant delay.
    pub fn fixed(delay: SimDuration) -> Self {
        Self::Listed(vec![(delay, 1.0)])
    }

    /// The distribution as text: "always 40 s", "10 s with 0.9, 40 s with 0.1" or "log-uniform from 40 s to 2 h".
    pub fn describe(&self) -> String {
        match self {
            Self::Listed(delays) => {
                if let [(only_delay, _probability)] = delays[..] {
                    return format!("always {}", only_delay.human());
                }
                let each = delays.iter().map(|(delay, probability)| format!("{} with {probability}", delay.human()));
                each.collect::<Vec<_>>().join(", ")
            }
            Self::Tail { from, to } => format!("log-uniform from {} to {}", from.human(), to.human()),
        }
    }

    /// The longest possible delay.
    pub(super) fn longest(&self) -> SimDuration {
        match self {
            Self::Listed(delays) => delays.iter().map(|(delay, _)| *delay).max().unwrap_or_default(),
            Self::Tail { to, .. } => *to,
        }
    }
}
