//! An open challenge shows its instructions, unless a hint or a grade replaces them.
//!
//! `open.hints` is the number of the hint on screen, counted from 1. It is 0 while there is none. `open.judged` is the
//! grade.
//!
//! The app never has a hint on screen and a dismissed hint at once. But a caller of the library can set `open.hints`,
//! and then the later of the two hints counts.

use super::Challenges;

impl Challenges {
    /// Shows the next hint. With two hints, the cycle is hint 1, hint 2, the instructions.
    ///
    /// If a move has dismissed a hint, the instructions are already on screen. The cycle then skips them, and
    /// hint 1 follows a dismissed hint 2.
    pub fn next_hint(&mut self) {
        let hint_count = self.selected_challenge().hints.len();
        let Some(open) = &mut self.open else { return };
        open.judged = None;

        // If the last hint was dismissed, the remainder is 0, and hint 1 is next.
        let resume_after = self.dismissed_hint.take().and_then(|dismissed| dismissed.checked_rem(hint_count));
        let previous_hint = open.hints.max(resume_after.unwrap_or(0));
        let cycle_length = hint_count + 1;
        open.hints = (previous_hint + 1) % cycle_length;
    }

    /// Removes the hint and the grade, and stops any grading.
    pub(crate) fn clear_feedback(&mut self) {
        self.grading.cancel_submission();
        if let Some(open) = &mut self.open {
            open.judged = None;
            let shows_hint = open.hints > 0;
            if shows_hint {
                self.dismissed_hint = self.dismissed_hint.max(Some(open.hints));
            }
            open.hints = 0;
        }
    }
}
