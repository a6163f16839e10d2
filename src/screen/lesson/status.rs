//! The status of the open page: what the lesson itself does not know, because it has no clock.

use crate::keys::Direction;
use crate::runs::grid::Cell;

#[derive(Clone, Copy)]
pub(crate) struct PageStatus {
    pub(crate) phase: PagePhase,
    pub(crate) progress: Progress,
    pub(crate) cursor: SummaryCursor,
    /// Whether the page's text or question is still hidden, because its run has not ended.
    pub(crate) is_text_withheld: bool,
    pub(crate) is_title_with_run: bool,
}

/// What the page's clock is doing now. [`Progress`] says what the audience has seen before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PagePhase {
    /// A slide, a comparison, or a page with only text.
    NoClock,
    Playing,
    WaitingAtStop,
    /// The user or another screen has stopped the clock before the page's end.
    Paused,
    PausedAtEnd,
    Finished,
}

impl PagePhase {
    pub(crate) const fn has_clock(self) -> bool {
        !matches!(self, Self::NoClock)
    }

    /// Whether the page says "paused".
    pub(crate) const fn is_paused(self) -> bool {
        matches!(self, Self::Paused | Self::PausedAtEnd)
    }

    pub(crate) const fn has_more_to_play(self) -> bool {
        matches!(self, Self::Playing | Self::WaitingAtStop | Self::Paused)
    }
}

/// A page is *unfinished* until it has played its run up to its end time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    /// Unfinished, and nobody has seen the end yet.
    FirstPlay,
    Finished,
    /// Unfinished, but the audience has seen the end before.
    Replay,
}

impl Progress {
    pub(crate) const fn is_unfinished(self) -> bool {
        matches!(self, Self::FirstPlay | Self::Replay)
    }
}

/// The selected run in the table of the summary.
#[derive(Clone, Copy)]
pub(crate) struct SummaryCursor {
    pub(crate) cell: Cell,
    pub(crate) columns: usize,
    pub(crate) rows: usize,
    /// Whether the user has moved it since the table appeared.
    pub(crate) has_moved: bool,
}

impl SummaryCursor {
    /// Whether the table has no further cell in the arrow's direction.
    pub(crate) fn is_at_edge(self, arrow: Direction) -> bool {
        let position = (self.cell.strategy, self.cell.fault);
        arrow.step(position, (self.columns, self.rows)) == position
    }

    /// Whether an arrow may leave the table, instead of moving the cursor. A speaker whose remote control sends only
    /// arrows must be able to pass a summary like any other page.
    pub(crate) const fn lets_arrow_leave(self, arrow: Direction) -> bool {
        let Cell { strategy: column, fault: row } = self.cell;
        let is_in_last_column = column + 1 == self.columns;
        match arrow {
            Direction::Left => !self.has_moved || column == 0,
            Direction::Right => !self.has_moved || is_in_last_column,
            Direction::Up => row == 0 && (column == 0 || is_in_last_column),
            Direction::Down => row + 1 == self.rows,
        }
    }
}
