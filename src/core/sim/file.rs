//! The library's way to simulate a scenario file.

use super::TooManyEvents;
use crate::model::json::Errors;
use crate::model::spec::RunSpec;
use crate::trace::Trace;

/// A scenario file that is ready to simulate.
///
/// ```
/// use retryscope_core::sim::ScenarioFile;
/// use retryscope_core::trace::Verdict;
///
/// let text = r#"{ "strategy": { "key": "pinned" }, "fault": "lost-ack", "whatIf": ["agent-restarts"] }"#;
/// let trace = ScenarioFile::from_json(text).unwrap().simulate().unwrap();
/// assert_eq!(trace.verdict(), Verdict::ExactlyOnce);
/// ```
#[derive(Clone, Debug)]
pub struct ScenarioFile(RunSpec);

impl ScenarioFile {
    /// Parses and validates the text of a scenario file.
    ///
    /// # Errors
    ///
    /// Each problem in the file, with its position.
    pub fn from_json(text: &str) -> Result<Self, Errors> {
        RunSpec::from_json(text).map(Self)
    }

    /// Runs the file to its end, as `retryscope run` does, and returns every event in time order.
    ///
    /// # Errors
    ///
    /// [`TooManyEvents`] if the run exceeds [`EVENTS_MAX`](super::EVENTS_MAX) events.
    pub fn simulate(&self) -> Result<Trace, TooManyEvents> {
        self.0.simulate()
    }
}
