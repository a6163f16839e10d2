//! Restores the votes that version 0.1.5 saved, by matching them to the current lesson's questions.
//!
//! Votes are saved under the index of their question's beat. If a beat has been inserted since, the votes for beat 2
//! may now belong to beat 3. To move them, `resume` needs the old index of every question. Later versions save those
//! indices, but for version 0.1.5 they have to be reconstructed.

use retryscope_screen::lesson::state::{LessonState, QuestionBeats};

use super::Snapshot;

/// The hash and the question beats of that version's built-in lesson, in full and with `--short`.
const BUILT_IN: [(&str, &[usize]); 2] = [
    ("x2UDjHU0vnax6klFAu75M/LtFB3CdS1uBKQzorpA7AA=", &[2, 6, 12, 18, 29]),
    ("ibWItqDO8SFfoYUsaBwFWxt9N34+jgXwvI0eV+sev9c=", &[2, 5, 10, 24]),
];

/// The beats at which the questions of `lesson` were when `saved` was written. Returns `None` if `saved` seems to come
/// from another lesson.
pub(super) fn question_beats(saved_hash: &str, saved: &Snapshot, lesson: &LessonState) -> Option<QuestionBeats> {
    // Both lessons must have the same number of questions, each with the same number of options.
    let checkpoint = &saved.host;
    if !checkpoint.has_same_option_counts_as(lesson) {
        return None;
    }

    if let Some((_, beats)) = BUILT_IN.iter().find(|(hash, _)| *hash == saved_hash) {
        return Some(QuestionBeats(beats.to_vec()));
    }

    // If every vote is for a beat that still has a question, assume that no question has moved.
    let current_beats = QuestionBeats::of(lesson);
    let voted_beats = QuestionBeats::of_rounds(saved.votes.keys().copied());
    if voted_beats.0.iter().all(|beat| current_beats.0.contains(beat)) {
        return Some(current_beats);
    }

    // The lesson was edited, so only the votes show the old beats. If two questions had been asked, and there are votes
    // for beats 2 and 6, those were questions 1 and 2. That works only if no question went without votes.
    let every_asked_question_has_votes = checkpoint.matches_asked_questions(&voted_beats);
    every_asked_question_has_votes.then_some(voted_beats)
}
