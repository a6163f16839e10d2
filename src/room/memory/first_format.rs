//! The workshops that version 0.1.5 saved.
//!
//! A *beat* is one entry of a lesson file. These workshops number each vote by the index of its question's beat, but do
//! not list the beats that had questions. If a beat has been inserted since, votes for beat 2 may belong to beat 3. So
//! the old indices are reconstructed here.

use retryscope_screen::internal::QuestionBeats;

use super::Snapshot;
use crate::tui::lesson::LessonState;

/// The hash and the question beats of that version's built-in lesson, in full and with `--short`.
const BUILT_IN: [(&str, &[usize]); 2] = [
    ("x2UDjHU0vnax6klFAu75M/LtFB3CdS1uBKQzorpA7AA=", &[2, 6, 12, 18, 29]),
    ("ibWItqDO8SFfoYUsaBwFWxt9N34+jgXwvI0eV+sev9c=", &[2, 5, 10, 24]),
];

/// Where the questions of `lesson` were when `state` was saved. `None` if its polls or its votes do not fit that
/// lesson.
pub(super) fn question_beats(hash: &str, state: &Snapshot, lesson: &LessonState) -> Option<QuestionBeats> {
    if !state.host.has_polls_of(lesson) {
        return None;
    }
    if let Some((_, beats)) = BUILT_IN.iter().find(|(known, _)| *known == hash) {
        return Some(QuestionBeats(beats.to_vec()));
    }

    let current = QuestionBeats::of(lesson);
    let voted = QuestionBeats::of_rounds(state.votes.keys().copied());
    if voted.0.iter().all(|beat| current.0.contains(beat)) {
        return Some(current);
    }
    // Some votes are for a beat that has no question now, so the lesson was edited. If every question so far has votes,
    // the first beat with votes was question 1, the next question 2, and so on.
    state.host.has_reached_exactly(&voted).then_some(voted)
}
