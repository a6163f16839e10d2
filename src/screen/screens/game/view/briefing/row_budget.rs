//! How many rows a game's notes, code and deadlines may take, if a small screen stacks them above the stage.
//!
//! The stage and the prompt for the next move come first, and then the deadlines. The notes and the code share the
//! remaining rows. For example, if a level has two rows of notes:
//!
//! | Height | Notes | Code | Deadlines | Stage and prompt | |
//! |--:|--:|--:|--:|--:|---|
//! | 20 | 2 | 2 | 2 | 14 | Every part has room. |
//! | 15 | 2 | 0 | 1 | 12 | The notes borrow from the stage, and displace the code. |
//! | 14 | 0 | 1 | 1 | 12 | The notes no longer fit, so one line of code returns. |

const STAGE_AND_PROMPT_ROWS: usize = 14;
/// The most rows that the notes may borrow from the stage.
const BORROWED_ROWS_MAX: usize = 2;

/// The most rows for each part.
pub(super) struct RowBudget {
    pub(super) notes: usize,
    pub(super) code: usize,
    pub(super) deadlines: usize,
}

impl RowBudget {
    pub(super) fn new(height: usize, rows_of_all_notes: usize) -> Self {
        // This depends only on the height, so that the code does not change its size as deadlines come and go.
        let deadlines = match height.saturating_sub(STAGE_AND_PROMPT_ROWS) {
            0..=2 => 1,
            3..=7 => 2,
            _ => 3,
        };
        let reserved = STAGE_AND_PROMPT_ROWS + deadlines;

        let all_notes_fit = reserved + rows_of_all_notes <= height + BORROWED_ROWS_MAX;
        let notes = if all_notes_fit { rows_of_all_notes } else { 0 };

        // Even the shortest screen keeps one row, which shows the current line of code unless the notes take it.
        let notes_and_code = height.saturating_sub(reserved).max(1);
        Self { notes, code: notes_and_code.saturating_sub(notes), deadlines }
    }
}
