//! The screens that can be exported as an image.

use crate::model::Time;
use crate::trace::Trace;
use crate::tui::app::App;
use crate::tui::keys::Action;
use crate::tui::lesson::LessonState;
use crate::tui::theme::Appearance;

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
            Self::Big => &[Action::Big],
            Self::Summary => &[Action::Summary],
            Self::Why => &[Action::Why],
            Self::WhatIf => &[Action::WhatIf],
            Self::Compare => &[Action::Compare],
            Self::Details => &[Action::Details],
            Self::Cases => &[Action::Cases],
            Self::Search => &[Action::Evidence, Action::Nth(0)],
            Self::Map => &[Action::Evidence, Action::Nth(1)],
        }
    }

    /// Opens this screen with the clock at `at` (default: the end of the run).
    pub fn open(self, trace: Trace, at: Option<Time>, appearance: Appearance) -> App {
        let mut app = App::showing(trace, LessonState::built_in(), appearance);
        let end = app.trace().end();
        app.set_clock(at.unwrap_or(end));
        for action in self.actions() {
            app.update(Some(*action));
        }
        app.finish_tasks();
        app
    }
}
