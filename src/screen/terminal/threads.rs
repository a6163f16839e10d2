//! Constructors for an [`App`] whose background tasks, such as a search, run on threads of their own.

use std::thread;

use retryscope_core::model::Scenario;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::sim::TooManyEvents;
use retryscope_core::trace::Trace;

use crate::app::App;
use crate::lesson::state::LessonState;
use crate::runs::task::Spawner;
use crate::theme::Appearance;

fn thread_spawner() -> Spawner {
    Spawner::new(|job| _ = thread::Builder::new().name("search".to_owned()).spawn(|| job.run()))
}

impl App {
    /// Simulates a scenario and opens it paused at the start, without starting the lesson.
    pub fn new(scenario: &Scenario, lesson: LessonState, appearance: Appearance) -> Result<Self, TooManyEvents> {
        let mut app = Self::showing(RunSpec::from_scenario(scenario.clone()).simulate()?, lesson, appearance);
        // The scenario may say that the agent crashes, or that the model rewords its retry. Make the same happen under
        // every other strategy that the user can pick.
        app.share_crash_and_rewording();
        Ok(app)
    }

    /// Opens a run paused at the start.
    pub fn showing(trace: Trace, lesson: LessonState, appearance: Appearance) -> Self {
        Self::with_spawner(trace, lesson, appearance, thread_spawner())
    }

    /// Opens the lesson's current page.
    pub fn with_lesson(lesson: LessonState, appearance: Appearance) -> Result<Self, TooManyEvents> {
        let mut app = Self::showing(lesson.current_beat_run().simulate()?, lesson, appearance);
        app.start_talk();
        Ok(app)
    }
}
