//! The actions that keys trigger.

use super::KeyContext;
use crate::tui::ControlFlow;
use crate::tui::choice::{StepDirection, clamped_step};

/// The number of list rows that a page key moves.
const PAGE: usize = 5;

/// The meaning of a key. [`TABLE`](super::TABLE) describes its effect on each screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Tick(StepDirection),
    Event(StepDirection),
    Start,
    End,
    Play,
    Speed(StepDirection),
    /// Selects a strategy, answer, row or tab by its index.
    Nth(usize),
    Fault(StepDirection),
    /// Shows or hides future events.
    Future,
    Summary,
    Theme,
    Blank,
    Help,
    Close,
    Move(Direction),
    Open,
    Contract(StepDirection),
    ContractOwn,
    EveryStrategy,
    EveryFault,
    Cases,
    Details,
    Why,
    WhatIf,
    Compare,
    Lesson,
    Lock,
    PageForward,
    PageBack,
    /// Moves between lesson chapters or editor sections.
    Chapter(StepDirection),
    FirstPage,
    Hand(StepDirection),
    Room,
    Join,
    Count,
    Notes,
    Big,
    Kiosk,
    Evidence,
    Tab(StepDirection),
    /// Changes the search's limit on calls.
    Calls(StepDirection),
    /// Changes the search's limit on faults.
    Faults(StepDirection),
    /// Changes the map's x-axis parameter.
    Across(StepDirection),
    /// Changes the map's y-axis parameter.
    Upward(StepDirection),
    Grain,
    /// Shows or hides the duplicate risk below the timeline.
    Odds,
    Export,
    Edit,
    Remove,
    Undo,
    Redo,
    Challenges,
    Advise,
    Hint,
    Judge,
    Fresh,
    Quit,
    Interrupt,
    Suspend,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    Left,
    Right,
    Up,
    Down,
}

impl Direction {
    /// Right and down are forward.
    pub const fn way(self) -> StepDirection {
        match self {
            Self::Right | Self::Down => StepDirection::Forward,
            Self::Left | Self::Up => StepDirection::Back,
        }
    }

    /// The neighbouring cell in a table, stopping at the edges.
    pub fn step(self, (column, row): (usize, usize), (columns, rows): (usize, usize)) -> (usize, usize) {
        match self {
            Self::Left | Self::Right => (clamped_step(column, columns, self.way()), row),
            Self::Up | Self::Down => (column, clamped_step(row, rows, self.way())),
        }
    }
}

impl Action {
    pub const fn control_flow(self) -> ControlFlow {
        match self {
            Self::Quit => ControlFlow::Quit(0),
            // The shell's convention: 128 + SIGINT.
            Self::Interrupt => ControlFlow::Quit(130),
            Self::Suspend => ControlFlow::Suspend,
            _ => ControlFlow::Continue,
        }
    }

    /// Whether it works while the lesson is locked against accidental key presses.
    pub const fn works_while_locked(self) -> bool {
        matches!(
            self,
            Self::PageForward
                | Self::Tick(_)
                | Self::PageBack
                | Self::Chapter(_)
                | Self::Nth(_)
                | Self::Move(_)
                | Self::Room
                | Self::Count
                | Self::Hand(_)
                | Self::Join
                | Self::Blank
                | Self::Big
                | Self::Theme
                | Self::Lock
                | Self::Interrupt
        )
    }

    /// Whether it is one of the basic controls, which the footer and the help list first.
    pub(in crate::tui) const fn is_core_at(self, context: KeyContext) -> bool {
        match context {
            KeyContext::Run => {
                matches!(self, Self::Tick(_) | Self::Play | Self::Nth(_) | Self::Fault(_) | Self::Summary)
            }
            KeyContext::Observed => matches!(self, Self::Tick(_) | Self::Play),
            KeyContext::Lesson => matches!(self, Self::PageForward | Self::PageBack | Self::Tick(_)),
            KeyContext::Ask => matches!(self, Self::PageForward | Self::PageBack | Self::Nth(_)),
            _ => false,
        }
    }

    /// Moves the selection in a list of length `all`. Returns whether the action is a movement.
    pub fn move_selection(self, index: &mut usize, len: usize) -> bool {
        let last = len.saturating_sub(1);
        *index = match self {
            Self::Move(direction @ (Direction::Up | Direction::Down)) => clamped_step(*index, len, direction.way()),
            Self::Move(Direction::Left) => index.saturating_sub(PAGE),
            Self::Move(Direction::Right) => last.min(*index + PAGE),
            Self::Nth(n) => last.min(n),
            Self::Start => 0,
            Self::End => last,
            _ => return false,
        };
        true
    }
}
