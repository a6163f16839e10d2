//! The released constructors and methods that need threads for background tasks, such as a search.
//!
//! Screens do not start threads themselves. Their methods take a `Spawner`, and [`thread_spawner`] returns the spawner
//! that starts real threads. The methods here were released without that parameter, so they supply it.

use ratatui::layout::Size;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Scenario;
use retryscope_core::sim::TooManyEvents;
use retryscope_core::trace::Trace;

use crate::app::App;
use crate::keys::Tab;
use crate::lesson::state::LessonState;
use crate::runs::task::{Publisher, Task};
use crate::screens::advice::state::AdviceState;
use crate::screens::search_map::state::heat::HeatMap;
use crate::screens::search_map::state::search::Search;
use crate::screens::search_map::state::{Evidence, USUAL_SIZE, normalised_for_search};
use crate::terminal::thread_spawner;
use crate::theme::Appearance;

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

impl<T: Send + 'static> Task<T> {
    /// Replaces any running job. If no thread can be spawned, the task ends at once.
    pub fn start(&mut self, initial: Option<T>, job: impl FnOnce(&Publisher<T>) + Send + 'static) {
        self.start_with(&thread_spawner(), initial, job);
    }
}

impl Evidence {
    /// Shows `scenario` in the current tab of the Search and Map screen, starting background work if needed.
    ///
    /// Only the map uses the scenario's fault. The other tabs try faults of their own.
    #[expect(deprecated, reason = "the removed tabs still compute their results")]
    pub fn open(&mut self, scenario: &Scenario, appearance: Appearance) {
        let faultless = normalised_for_search(&RunSpec::from_scenario(scenario.clone()));
        match self.tab {
            Tab::Search => self.search.start_unless_cached(&faultless, &thread_spawner()),
            Tab::Map => self.heat.open(scenario, self.size.unwrap_or(USUAL_SIZE), appearance),
            Tab::Policies => self.policy.open(&faultless.to_scenario()),
            Tab::Odds => self.chance.open(&faultless.to_scenario()),
        }
    }
}

impl Search {
    /// Starts a search, unless its result is cached.
    pub fn open(&mut self, scenario: &Scenario) {
        self.start_unless_cached(&RunSpec::from_scenario(scenario.clone()), &thread_spawner());
    }
}

impl HeatMap {
    /// Computes a map that fills the screen.
    pub fn open(&mut self, scenario: &Scenario, screen: Size, appearance: Appearance) {
        self.start_unless_cached(&RunSpec::from_scenario(scenario.clone()), screen, appearance, &thread_spawner());
    }
}

impl AdviceState {
    /// Starts the search if one is due.
    pub fn start_search(&mut self) {
        self.start_search_with(&thread_spawner());
    }
}
