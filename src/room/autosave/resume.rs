//! Resumes a saved workshop when a room starts.
//!
//! Workshops are saved by port, and a port may have several. The first screen says what became of them.
//!
//! | The saved workshop is | Then |
//! |---|---|
//! | from this lesson | It resumes |
//! | from another lesson | It is kept, and resumes when the host starts that lesson again |
//! | too old, or damaged | It is *set aside*: renamed, so that later starts ignore it |
//!
//! The host may have edited the lesson meanwhile. Each *round* of voting takes its number from its question's beat, so
//! if a question has moved from beat 2 to beat 3, its rounds are renumbered.

use std::net::IpAddr;
use std::time::{Duration, Instant};

use retryscope_core::model::number::counted;
use retryscope_screen::internal::{JoinNotice, QuestionBeats, resume_workshop, set_join_notice, workshop_position};

use super::file::{Folder, SavedWorkshop, StateFile, Unusable};
use super::first_format;
use super::lesson::{LessonOutline, SavedLesson};
use crate::room::Room;
use crate::room::ballot::Votes;
use crate::tui::app::App;

/// A saved workshop that has the same questions as the open lesson.
struct Candidate {
    file: StateFile,
    saved: SavedWorkshop,
    /// The beats at which the questions were when the workshop was saved.
    old_beats: QuestionBeats,
}

/// A saved workshop's votes or position do not fit its lesson.
struct Inconsistent;

/// Resumes the newest workshop of this lesson, if any. Returns the lesson's state files, to be removed when it ends.
///
/// `bind` is the current `--bind` option. The notice mentions the saved option if it differs.
pub(super) fn resume_newest(
    folder: &Folder,
    room: &Room,
    app: &mut App,
    lesson: &LessonOutline,
    bind: Option<IpAddr>,
) -> Vec<StateFile> {
    let mut notice = JoinNotice::default();
    let candidates = find_candidates(folder, room, app, lesson, &mut notice.sentences);

    let newest = candidates.iter().max_by_key(|candidate| (candidate.saved.saved_at, candidate.saved.version));
    if let Some(newest) = newest {
        notice.has_resumed = restore(newest, lesson, room, app).is_ok();
        let sentence = if notice.has_resumed {
            resumed_notice(&newest.saved, app, bind)
        } else {
            newest.file.set_aside();
            set_aside_notice(Unusable::Damaged)
        };
        notice.sentences.insert(0, sentence);
    }

    set_join_notice(app, notice);
    candidates.into_iter().map(|candidate| candidate.file).collect()
}

/// Returns the saved workshops of this lesson, and explains in `notices` why each other file does not resume.
fn find_candidates(
    folder: &Folder,
    room: &Room,
    app: &App,
    lesson: &LessonOutline,
    notices: &mut Vec<String>,
) -> Vec<Candidate> {
    let mut candidates = Vec::new();
    for file in folder.files() {
        match file.read() {
            Ok(saved) => {
                if let Some(old_beats) = old_question_beats(&saved, app, lesson) {
                    candidates.push(Candidate { file, saved, old_beats });
                } else {
                    // The workshop is from another lesson. Keep signing cookies with its key, or phones would get new
                    // IDs, and lose their votes in that workshop. A later file or `restore` may replace the key.
                    room.state.lock().signer = saved.state.cookie_key;
                    notices.push(other_lesson_notice(&saved.lesson, lesson));
                }
            }
            Err(reason) => {
                file.set_aside();
                notices.push(set_aside_notice(reason));
            }
        }
    }
    notices.sort_unstable();
    notices.dedup();
    candidates
}

/// The beats at which the questions of `lesson` were in `saved`. `None` if `saved` is from another lesson.
fn old_question_beats(saved: &SavedWorkshop, app: &App, lesson: &LessonOutline) -> Option<QuestionBeats> {
    match &saved.lesson {
        SavedLesson::Outline(outline) if outline.id == lesson.id => Some(outline.question_beats.clone()),
        SavedLesson::Outline(_) => None,
        // Version 0.1.5 did not save the beats, so they are reconstructed.
        SavedLesson::FirstFormat(hash) => first_format::question_beats(hash, &saved.state, app.lesson_state()),
    }
}

/// Restores the votes, the host's position and the players. After an error, the room is as at a fresh start.
fn restore(candidate: &Candidate, lesson: &LessonOutline, room: &Room, app: &mut App) -> Result<(), Inconsistent> {
    let Candidate { saved, old_beats, .. } = candidate;
    let snapshot = &saved.state;

    // Move the host's page and the votes to their places in the current lesson.
    let mut checkpoint = snapshot.host.clone();
    let has_same_pages = matches!(&saved.lesson, SavedLesson::Outline(outline) if outline == lesson);
    if !has_same_pages {
        checkpoint.follow_moved_pages(old_beats, app.lesson_state());
    }
    let mut votes = Votes::new();
    for (old_round, choices) in &snapshot.votes {
        let round = old_beats.moved_round(*old_round, &lesson.question_beats).ok_or(Inconsistent)?;
        votes.insert(round, choices.clone());
    }

    // Restore the votes first, because `resume_workshop` reopens the quizzes, which count their votes.
    room.state.lock().ballot.restore_votes(&votes, Instant::now());
    if !resume_workshop(app, &checkpoint) {
        room.state.lock().restart_talk_and_forget_devices();
        return Err(Inconsistent);
    }

    room.state.lock().signer = snapshot.cookie_key;
    room.update_workshop(|workshop| {
        workshop.joined_before_resume = snapshot.joined_count();
        workshop.bind_before_resume = snapshot.bind;
        if let Some(seats) = &workshop.seats {
            seats.restore_players(snapshot.players.clone());
        }
    });
    Ok(())
}

fn set_aside_notice(reason: Unusable) -> String {
    format!("A saved workshop was set aside, because {reason}.")
}

fn resumed_notice(saved: &SavedWorkshop, app: &App, bind: Option<IpAddr>) -> String {
    let remark = match (&saved.lesson, saved.state.bind) {
        (SavedLesson::FirstFormat(_), _) => " An earlier version saved it.".to_owned(),
        (_, earlier) if earlier == bind => String::new(),
        (_, Some(earlier)) => format!(" It ran with --bind {earlier}."),
        (_, None) => " It ran without --bind.".to_owned(),
    };
    format!(
        "A workshop from {} ago has resumed. It was at {}, and {} had joined.{remark}",
        approximate_duration(saved.age()),
        workshop_position(app),
        saved.state.joined_count(),
    )
}

fn other_lesson_notice(other: &SavedLesson, current: &LessonOutline) -> String {
    let difference = match other {
        SavedLesson::Outline(other) if other.is_short && !current.is_short => "with --short",
        SavedLesson::Outline(other) if !other.is_short && current.is_short => "without --short",
        _ => "with another lesson",
    };
    format!("A workshop {difference} is still saved, and its own command resumes it.")
}

fn approximate_duration(time: Duration) -> String {
    match time.as_secs() / 60 {
        0 => "a moment".to_owned(),
        minutes @ 1..60 => counted(minutes, "minute"),
        minutes => counted((minutes + 30) / 60, "hour"),
    }
}
