//! The screens that can be exported as an image.
//!
//! To reach one, the export starts an `App` without a terminal, and sends it the actions of the keys that a user would
//! press.

use std::fmt;

use retryscope_core::model::Time;
use retryscope_core::trace::Trace;
use retryscope_screen::app::{self, App, Overlay};
use retryscope_screen::keys::Action;
use retryscope_screen::keys::step::StepDirection;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::theme::Appearance;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum Screen {
    /// The run screen
    #[default]
    Run,
    /// The large view
    Big,
    /// The summary table
    Summary,
    /// The cause of each charge
    Why,
    /// Alternative faults for the messages in flight
    WhatIf,
    /// The strategies side by side
    Compare,
    /// All settings of the run
    Details,
    /// The list of real-world incidents
    Cases,
    /// The search over fault plans
    Search,
    /// Outcomes over two parameters
    Map,
}

impl Screen {
    /// The actions that open this screen from the run screen.
    const fn actions(self) -> &'static [Action] {
        match self {
            Self::Run => &[],
            Self::Big => &[Action::LargeType],
            Self::Summary => &[Action::Summary],
            Self::Why => &[Action::Why],
            Self::WhatIf => &[Action::WhatIf],
            Self::Compare => &[Action::Compare],
            Self::Details => &[Action::Details],
            Self::Cases => &[Action::Incidents],
            Self::Search => &[Action::SearchAndMap, Action::Nth(0)],
            Self::Map => &[Action::SearchAndMap, Action::Nth(1)],
        }
    }

    /// Opens this screen with the clock at `at` (default: the end of the run).
    pub fn open(self, trace: Trace, at: Option<Time>, appearance: Appearance) -> App {
        let mut app = App::showing(trace, LessonState::built_in(), appearance);
        let end = app.trace().end();
        app.set_clock(at.unwrap_or(end));
        for action in self.actions() {
            app.perform(*action);
        }
        // That screen opens on its list of questions, and the faults of one message are on its next tab.
        if app.drawn_screen() == app::Screen::WhatIf {
            app.perform(Action::Tab(StepDirection::Forward));
        }
        app.finish_tasks();
        app
    }

    /// Like [`Self::open`], but fails instead of staying on another screen.
    pub(crate) fn try_open(self, trace: Trace, at: Option<Time>, appearance: Appearance) -> Result<App, Unavailable> {
        let is_observed = trace.observed().is_some();
        let simulates_variations = matches!(self, Self::WhatIf | Self::Search | Self::Map);
        if is_observed && simulates_variations {
            return Err(Unavailable::ObservedRun);
        }

        let app = self.open(trace, at, appearance);
        if self.is_open_in(&app) {
            return Ok(app);
        }
        // The app's status message explains why the screen did not open.
        Err(Unavailable::Refused(match app.status_message() {
            Some(message) => message.text().to_owned(),
            None => "It has nothing to show.".to_owned(),
        }))
    }

    fn is_open_in(self, app: &App) -> bool {
        match self {
            Self::Run | Self::Big => app.drawn_screen() == app::Screen::Run,
            Self::Summary => app.drawn_screen() == app::Screen::Summary,
            Self::Why => app.drawn_screen() == app::Screen::Why,
            Self::WhatIf => app.drawn_screen() == app::Screen::WhatIf,
            Self::Compare => app.drawn_screen() == app::Screen::Compare,
            Self::Details => matches!(app.overlay(), Some(Overlay::Details(_))),
            Self::Cases => app.drawn_screen() == app::Screen::Incidents,
            Self::Search | Self::Map => app.drawn_screen() == app::Screen::Search,
        }
    }
}

/// Why a screen cannot be drawn for a run.
#[derive(Debug)]
pub(crate) enum Unavailable {
    /// The screen simulates variations of the run, which is impossible if the run was observed on real systems.
    ObservedRun,
    /// The sentence that the TUI would show.
    Refused(String),
}

impl fmt::Display for Unavailable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::ObservedRun => {
                "A recorded run cannot be simulated again with changes. Export a scenario file, or choose another screen."
            }
            Self::Refused(why) => why,
        })
    }
}
