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
    /// If a move has hidden a hint, the instructions are already on screen. So hint 2 follows a hidden hint 1, and
    /// hint 1 follows a hidden hint 2.
    pub fn next_hint(&mut self) {
        let hint_count = self.selected_challenge().hints.len();
        let Some(open) = &mut self.open else { return };
        open.judged = None;

        let previous_hint = match self.dismissed_hint.take() {
            Some(dismissed) if hint_count > 0 => {
                // After the last hint, this wraps around to 0, so that hint 1 is next.
                let resume_after = dismissed % hint_count;
                open.hints.max(resume_after)
            }
            _ => open.hints,
        };
        let cycle_length = hint_count + 1;
        open.hints = (previous_hint + 1) % cycle_length;
    }

    /// Removes the hint and the grade, and stops any grading.
    pub(crate) fn clear_feedback(&mut self) {
        self.grading.cancel_submission();
        if let Some(open) = &mut self.open {
            open.judged = None;
            let shows_hint = open.hints > 0;
            if shows_hint && self.dismissed_hint.is_none_or(|dismissed| dismissed < open.hints) {
                self.dismissed_hint = Some(open.hints);
            }
            open.hints = 0;
        }
    }
}
