//! A challenge together with the spec of its run, which the released [`Challenge`] cannot hold.

use serde::Deserialize;

use super::{Challenge, Kind, built_in, two};
use crate::model::json::{self, Errors};
use crate::model::number::WholeNumber;
use crate::model::spec::file::SpecFile;
use crate::model::spec::{HasSpec, RunSpec};
use crate::model::{Fault, FaultPlan, Task, Text};

#[derive(Clone, Debug, PartialEq)]
pub struct ChallengeSpec {
    /// Its scenario is the nearest one to `spec`.
    pub(super) challenge: Challenge,
    pub(super) spec: RunSpec,
}

/// Mirrors [`Challenge`].
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct ChallengeFile {
    name: Text,
    kind: Kind,
    ask: Text,
    #[serde(default = "two")]
    faults: WholeNumber<1, 3>,
    #[serde(default)]
    hints: Vec<Text>,
    scenario: SpecFile,
}

impl ChallengeSpec {
    /// A released challenge, and nothing else.
    pub fn of(challenge: Challenge) -> Self {
        Self { spec: RunSpec::of(challenge.scenario.clone()), challenge }
    }

    /// Parses and validates a challenge file.
    pub fn from_json(text: &str) -> Result<Self, Errors> {
        json::converted(text, |ChallengeFile { name, kind, ask, faults, hints, scenario }| {
            let (spec, checked) = scenario.resolve(&Task::default());
            let challenge = Challenge { name, kind, ask, faults, hints, scenario: spec.nearest().clone() };
            challenge.check()?;
            checked.map_err(|errors| errors.under("scenario"))?;
            Ok(Self { challenge, spec })
        })
    }

    /// Its texts and limits. Grade it through this type, because the released one lacks the spec.
    pub const fn challenge(&self) -> &Challenge {
        &self.challenge
    }

    /// The run that the player starts with.
    pub fn start(&self) -> RunSpec {
        let start = self.spec.with(|parts| {
            let plain = &mut parts.plain;
            if self.challenge.kind != Kind::Mend {
                plain.fault = Fault { name: Text::new("yours"), plan: FaultPlan::default() };
            }
            plain.name = self.challenge.name.clone();
            plain.about = None;
            plain.expect = None;
        });
        if built_in::offers_rewording(&self.challenge) {
            return start;
        }
        let start = built_in::reworded(&self.challenge, &start);
        let is_undecided = start.rewording().is_some() && !start.key().decides_rewording(&start.plain().strategy);
        if is_undecided { start.with_record() } else { start }
    }

    /// Whether the model rewords its retries when a fix is graded.
    pub fn has_rewording(&self) -> bool {
        self.spec.rewording().is_some() || built_in::rewording(&self.challenge).is_some()
    }
}

impl HasSpec for ChallengeSpec {
    fn spec(&self) -> &RunSpec {
        &self.spec
    }
}
