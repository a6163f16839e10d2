//! What becomes of a port's saved workshops when a room starts, and what its first screen says about them.
//!
//! | The saved workshop is | Then |
//! |---|---|
//! | from this lesson | It resumes |
//! | from another lesson | It stays, for its own command |
//! | too old, or damaged | It is set aside |
//!
//! The host may have edited the lesson meanwhile. Votes are numbered by *beat*, an entry of the lesson file, so if a
//! question has moved from beat 2 to beat 3, its votes move too.

use std::net::IpAddr;
use std::time::{Duration, Instant};

use retryscope_core::model::number::counted;
use retryscope_screen::internal::{JoinNotice, QuestionBeats, resume_workshop, set_join_notice, workshop_position};

use super::file::{Folder, SavedWorkshop, StateFile, Unusable};
use super::first_format;
use super::lesson::{LessonRecord, SavedLesson};
use crate::room::Room;
use crate::room::ballot::Votes;
use crate::tui::app::App;

/// Resumes the newest workshop of this lesson, if there is one. Returns all files of this lesson.
pub(super) fn from_folder(
    folder: &Folder,
    room: &Room,
    app: &mut App,
    lesson: &LessonRecord,
    bind: Option<IpAddr>,
) -> Vec<StateFile> {
    let mut notice = JoinNotice::default();
    let mut own = Vec::new();
    for file in folder.files() {
        let saved = match file.read() {
            Ok(saved) => saved,
            Err(reason) => {
                notice.sentences.push(set_aside(&file, reason));
                continue;
            }
        };
        if let Some(beats) = saved_beats(&saved, app, lesson) {
            own.push((file, saved, beats));
        } else {
            // Sign cookies with the other workshop's key. With a new key, phones would get new IDs now, and lose their
            // votes when that workshop resumes.
            room.ballot.lock().signer = saved.state.cookie_key;
            notice.sentences.push(about_other_lesson(&saved.lesson, lesson));
        }
    }
    notice.sentences.sort_unstable();
    notice.sentences.dedup();

    if let Some((file, saved, beats)) = own.iter().max_by_key(|(_, saved, _)| (saved.saved_at, saved.version)) {
        notice.has_resumed = restore(saved, beats, lesson, room, app).is_some();
        let sentence =
            if notice.has_resumed { about_resumed(saved, app, bind) } else { set_aside(file, Unusable::Damaged) };
        notice.sentences.insert(0, sentence);
    }

    set_join_notice(app, notice);
    own.into_iter().map(|(file, ..)| file).collect()
}

/// Where the questions of this lesson were in a saved workshop. `None` if that has another lesson.
fn saved_beats(saved: &SavedWorkshop, app: &App, lesson: &LessonRecord) -> Option<QuestionBeats> {
    match &saved.lesson {
        SavedLesson::Record(record) if record.id == lesson.id => Some(record.question_beats.clone()),
        SavedLesson::Record(_) => None,
        SavedLesson::FirstFormat(hash) => first_format::question_beats(hash, &saved.state, app.lesson_state()),
    }
}

/// Returns `None`, and leaves the room fresh, if the saved state contradicts its lesson.
fn restore(
    saved: &SavedWorkshop,
    saved_beats: &QuestionBeats,
    lesson: &LessonRecord,
    room: &Room,
    app: &mut App,
) -> Option<()> {
    let state = &saved.state;
    let mut checkpoint = state.host.clone();
    let has_same_pages = matches!(&saved.lesson, SavedLesson::Record(record) if record == lesson);
    if !has_same_pages {
        checkpoint.follow_moved_pages(saved_beats, app.lesson_state());
    }
    let mut votes = Votes::new();
    for (round, choices) in &state.votes {
        votes.insert(saved_beats.moved_round(*round, &lesson.question_beats)?, choices.clone());
    }

    // The votes come first, because the quizzes count them as they reopen.
    room.ballot.lock().restore_votes(&votes, Instant::now());
    if !resume_workshop(app, &checkpoint) {
        room.ballot.lock().forget_devices();
        return None;
    }

    room.ballot.lock().signer = state.cookie_key;
    room.with_workshop(|workshop| {
        workshop.earlier_joined = state.joined();
        workshop.earlier_bind = state.bind;
        if let Some(seats) = &workshop.seats {
            seats.expect_players(state.players.clone());
        }
    });
    Some(())
}

/// Returns the sentence for the screen.
fn set_aside(file: &StateFile, reason: Unusable) -> String {
    file.set_aside();
    format!("A saved workshop was set aside, because {reason}.")
}

fn about_resumed(saved: &SavedWorkshop, app: &App, bind: Option<IpAddr>) -> String {
    let remark = match (&saved.lesson, saved.state.bind) {
        (SavedLesson::FirstFormat(_), _) => " An earlier version saved it.".to_owned(),
        (_, earlier) if earlier == bind => String::new(),
        (_, Some(earlier)) => format!(" It ran with --bind {earlier}."),
        (_, None) => " It ran without --bind.".to_owned(),
    };
    format!(
        "A workshop from {} ago has resumed. It was at {}, and {} had joined.{remark}",
        roughly(saved.age()),
        workshop_position(app),
        saved.state.joined(),
    )
}

fn about_other_lesson(other: &SavedLesson, own: &LessonRecord) -> String {
    let difference = match other {
        SavedLesson::Record(other) if other.is_short && !own.is_short => "with --short",
        SavedLesson::Record(other) if !other.is_short && own.is_short => "without --short",
        _ => "with another lesson",
    };
    format!("A workshop {difference} is still saved, and its own command resumes it.")
}

fn roughly(time: Duration) -> String {
    match time.as_secs() / 60 {
        0 => "a moment".to_owned(),
        minutes @ 1..60 => counted(minutes, "minute"),
        minutes => counted((minutes + 30) / 60, "hour"),
    }
}
