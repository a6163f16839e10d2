//! Challenges: a run to break, a policy to mend, a ledger to read. Judged by the simulator and the search; a file holds no
//! solution but, where something happened that is to be found, what happened.
//! `docs/challenges.md` has an example.
//!
//! | kind | what is given | what is to be done |
//! |---|---|---|
//! | `break` | strategy and contract | place at most `faults` faults so that it charges twice or reports a success that is none, or say that none do |
//! | `mend` | contract | make a strategy that is right in every plan of at most `faults` faults, then with few calls and few escalations |
//! | `read` | the ledger and the reports of the run in the file | place the faults under which it comes to the same |

mod judge;

use serde::{Deserialize, Serialize};

use crate::lesson::limits::Limit;
use crate::model::gallery::files;
use crate::model::json::{self, Error, Errors};
use crate::model::number::WholeNumber;
use crate::model::{Fault, FaultPlan, Scenario, Text};

pub use judge::{Judged, Score, facts};

/// Something to do.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Challenge {
    /// What it is called.
    pub name: Text,
    /// What kind it is of.
    pub kind: Kind,
    /// What is to be done, in one or two sentences.
    pub ask: Text,
    /// How many faults strike at most.
    #[serde(default = "two")]
    pub faults: WholeNumber<1, 3>,
    /// What helps, one after the other; at most 5.
    #[serde(default)]
    pub hints: Vec<Text>,
    /// What it begins with; of one to read, what happened.
    pub scenario: Scenario,
}

/// What is to be done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// To place faults that a strategy does not stand, or to show that there are none.
    Break,
    /// To make a strategy that is right whatever strikes.
    Mend,
    /// To find what happened.
    Read,
}

impl Kind {
    pub const fn word(self) -> &'static str {
        match self {
            Self::Break => "break it",
            Self::Mend => "mend it",
            Self::Read => "read it",
        }
    }
}

const fn two() -> WholeNumber<1, 3> {
    WholeNumber::new(2)
}

/// The shipped ones, in rising order.
const BUILT_IN: [(&str, &str); 14] = files! { "challenges":
    "01-one-answer-too-few" "02-it-looks-first" "03-a-key-each-time" "04-after-the-report" "05-one-key"
    "06-mend-the-naive" "07-one-success" "08-a-crash" "09-old-reads" "10-a-short-memory" "11-beneath-the-agent"
    "12-it-asks-once" "13-two-agents" "14-mend-it-for-two"
};

/// A file to begin one's own with.
pub const STARTER: &str = include_str!("assets/challenge-starter.json");

const HINTS_MAX: usize = 5;
const NAME: Limit = Limit { rows: 1, columns: 40 };
const ASK: Limit = Limit { rows: 5, columns: 58 };

impl Challenge {
    /// The JSON Schema of the file form.
    pub const SCHEMA: &str = include_str!("assets/challenge.schema.json");

    pub fn built_in() -> Vec<Self> {
        BUILT_IN.iter().map(|(_, text)| Self::from_json(text).expect("a shipped challenge")).collect()
    }

    /// Reads one in the file form.
    pub fn from_json(text: &str) -> Result<Self, Errors> {
        json::checked(text, Self::check)
    }

    fn check(&self) -> Result<(), Errors> {
        for (path, text, room) in [("name", &self.name, NAME), ("ask", &self.ask, ASK)] {
            if let Some(message) = room.refuses(text) {
                return Err(Error::at_path(path, message).into());
            }
        }
        if self.hints.len() > HINTS_MAX {
            let message = format!("found {} hints, allowed: at most {HINTS_MAX}", self.hints.len());
            return Err(Error::at_path("hints", message).into());
        }
        if self.kind == Kind::Read && self.scenario.fault.plan.is_empty() {
            return Err(Error::at_path("scenario.fault", "found no fault, allowed: what happened, to be found").into());
        }
        let placed = self.scenario.fault.plan.len();
        if self.kind == Kind::Read && placed > self.faults.get() as usize {
            let message = format!("found {}, allowed: at least {placed}, as many as happened", self.faults);
            return Err(Error::at_path("faults", message).into());
        }
        self.scenario.check().map_err(|errors| errors.under("scenario"))
    }

    /// What one begins with.
    pub fn start(&self) -> Scenario {
        let fault = match self.kind {
            Kind::Mend => self.scenario.fault.clone(),
            Kind::Break | Kind::Read => Fault { name: Text::new("yours"), plan: FaultPlan::default() },
        };
        Scenario { fault, name: self.name.clone(), about: None, expect: None, ..self.scenario.clone() }
    }

    /// Which part of the scenario may be changed, as a JSON pointer.
    pub const fn open_part(&self) -> &'static str {
        match self.kind {
            Kind::Break | Kind::Read => "/fault",
            Kind::Mend => "/strategy",
        }
    }
}
