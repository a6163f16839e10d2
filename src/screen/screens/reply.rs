//! The effects of an action, which a screen returns as values.
//!
//! Open screens are stacked in *layers*, such as the help over a run.

use retryscope_core::model::spec::RunSpec;
use retryscope_core::what_if::RunChange;

use crate::frame::input::StatusMessage;
use crate::keys::Action;
use crate::runs::grid::{Cell, Sets};

/// What a screen asks of the app after an action.
pub(crate) enum ScreenReply {
    /// The screen has no use for the action, so the layer below it gets it.
    Ignored,
    Handled,
    /// Closes the screen, as Esc does.
    Close,
    /// Closes the screen, and gives the action to the layer below it.
    CloseAndPassOn,
    Go(NavigationTarget),
    /// Opens a run at its start. Esc returns to the screen.
    OpenRun(RunSpec),
    /// Opens a run in the same way, and plays it.
    PlayRun(RunSpec),
    /// Switches to another run of the grid, at its start.
    SelectCell(Cell),
    /// Like `SelectCell`, and plays that run.
    PlayCell(Cell),
    /// Switches to other strategies or faults.
    ShowPresetSets(Sets),
    /// Opens the current run as changed by a "What if" question, such as a restart. Esc undoes the change.
    ApplyWhatIf(RunChange),
    /// The runs side by side have changed, so the clock must fit their length.
    ComparedRunsChanged,
    /// The editor's run or the game's position has changed, so the app must show the new run.
    RunEdited,
    Message(StatusMessage),
    Save(SaveRequest),
}

impl ScreenReply {
    pub(crate) const fn handled_if(is_handled: bool) -> Self {
        if is_handled { Self::Handled } else { Self::Ignored }
    }
}

/// A place to which a screen can lead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NavigationTarget {
    /// The screen that an action of the menu opens.
    Screen(Action),
    /// The run that is selected in the summary or in Compare.
    SelectedRun,
    /// The summary, which follows the end of a run.
    Summary,
    /// The challenge that is selected in the list.
    SelectedChallenge,
    /// The next unsolved challenge, or the list if there is none.
    NextChallenge,
    Lesson,
    Chapter(usize),
    /// The list of prepared answers to questions from the audience.
    PreparedAnswerList,
    /// The chapter that answers a question from the audience.
    PreparedAnswer(usize),
    /// The first prepared answer, with the others following in order.
    AllPreparedAnswers,
}

/// A request to write a file. The runtime performs it, because the state does no I/O.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SaveRequest {
    /// The current run as an HTML page.
    Page,
    Scenario,
    Advice,
    Quiz,
    Progress,
}
