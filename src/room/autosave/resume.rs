//! Resumes a saved workshop when a room starts.
//!
//! Workshops are saved by port, and a port may have one for each lesson. The first screen says what became of them.
//!
//! | The saved workshop is | Then |
//! |---|---|
//! | from this lesson | It resumes, unless the lesson has a newer saved workshop |
//! | from this lesson, and has ended | Its file is gone, and the room starts afresh |
//! | from another lesson | It is kept, and resumes when the host starts that lesson again |
//! | too old, damaged, or at odds with its own lesson | It is *set aside*: renamed, so that later starts ignore it |
//!
//! The host may have edited the lesson meanwhile, and moved a question to another beat. Votes are saved by
//! [round](crate::room), whose number is derived from the question's beat. So the rounds of a moved question are
//! renumbered.

use std::net::IpAddr;
use std::time::{Duration, Instant};

use retryscope_core::model::number::counted;
use retryscope_screen::internal::{JoinNotice, QuestionBeats, resume_workshop, set_join_notice, workshop_position};

use super::file::{Folder, ResumeError, SavedWorkshop, StateFile};
use super::first_format;
use super::lesson::{LessonOutline, SavedLesson};
use crate::room::Room;
use crate::room::ballot::Votes;
use crate::room::gate::Signer;
use crate::tui::app::App;

const ENDED_NOTICE: &str = "The room has started afresh, because the last workshop ended with its second quiz.";

/// A saved workshop that has the same questions as the open lesson.
struct Candidate {
    file: StateFile,
    saved: SavedWorkshop,
    /// Each question's beat at the time of saving.
    old_beats: QuestionBeats,
}

struct FolderContents {
    candidates: Vec<Candidate>,
    /// The key with which a saved workshop of another lesson signed its phones' cookies, if there is such a workshop.
    cookie_key_of_other_lesson: Option<Signer>,
}

/// A saved workshop's votes or position do not fit its lesson.
struct LessonMismatch;

/// Resumes the newest workshop of this lesson, if any. Returns all state files of this lesson, which the caller removes
/// when the workshop ends.
///
/// `bind` is the `--bind` option: the address on which the room listens. If the saved workshop had another address, the
/// first screen says so. For a file in the first format, it says only that an earlier version saved it.
pub(super) fn resume_newest(
    folder: &Folder,
    room: &Room,
    app: &mut App,
    lesson: &LessonOutline,
    bind: Option<IpAddr>,
) -> Vec<StateFile> {
    let mut notice = JoinNotice::default();
    let FolderContents { candidates, cookie_key_of_other_lesson } =
        read_folder(folder, app, lesson, &mut notice.sentences);

    // A phone's votes are saved under its ID, which the phone keeps in a signed cookie. With a new signing key, every
    // phone would get a new ID, and lose its votes in the other lesson's workshop. So start with that workshop's key.
    // A workshop that resumes below takes priority, and brings its own key.
    if let Some(key) = cookie_key_of_other_lesson {
        room.state.lock().signer = key;
    }

    // In a tie, the newer file format wins.
    let newest = candidates.iter().max_by_key(|candidate| (candidate.saved.saved_at, candidate.saved.version));
    if let Some(newest) = newest {
        notice.has_resumed = restore(newest, lesson, room, app).is_ok();
        let sentence = if notice.has_resumed {
            resumed_notice(&newest.saved, app, bind)
        } else {
            newest.file.set_aside();
            set_aside_notice(ResumeError::Damaged)
        };
        notice.sentences.insert(0, sentence);
    } else if folder.file_of(lesson).has_recently_ended() {
        notice.sentences.insert(0, ENDED_NOTICE.to_owned());
    }

    set_join_notice(app, notice);
    candidates.into_iter().map(|candidate| candidate.file).collect()
}

/// Reads every file, and sets the unusable ones aside. Adds a sentence to `notices` for each file that cannot resume.
fn read_folder(folder: &Folder, app: &App, lesson: &LessonOutline, notices: &mut Vec<String>) -> FolderContents {
    let mut cookie_key_of_other_lesson = None;
    let mut candidates = Vec::new();
    for file in folder.files() {
        match file.read() {
            Ok(saved) => {
                if let Some(old_beats) = old_question_beats(&saved, app, lesson) {
                    candidates.push(Candidate { file, saved, old_beats });
                } else {
                    cookie_key_of_other_lesson = Some(saved.state.cookie_key);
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
    FolderContents { candidates, cookie_key_of_other_lesson }
}

/// Each question's beat at the time of saving. `None` if `saved` is from another lesson.
fn old_question_beats(saved: &SavedWorkshop, app: &App, lesson: &LessonOutline) -> Option<QuestionBeats> {
    match &saved.lesson {
        SavedLesson::Outline(outline) if outline.questions_hash == lesson.questions_hash => {
            Some(outline.question_beats.clone())
        }
        SavedLesson::Outline(_) => None,
        // Version 0.1.5 did not save the beats, so they are reconstructed.
        SavedLesson::FirstFormat(hash) => first_format::question_beats(hash, &saved.state, app.lesson_state()),
    }
}

/// Restores the votes, the host's position and the players. After an error, the room is as at a fresh start.
fn restore(candidate: &Candidate, lesson: &LessonOutline, room: &Room, app: &mut App) -> Result<(), LessonMismatch> {
    let Candidate { saved, old_beats, .. } = candidate;
    let snapshot = &saved.state;

    // Move the host's position and the votes to their places in the current lesson.
    let mut host_position = snapshot.host.clone();
    let has_same_pages = matches!(&saved.lesson, SavedLesson::Outline(outline) if outline == lesson);
    if !has_same_pages {
        host_position.follow_moved_pages(old_beats, app.lesson_state());
    }
    let mut votes = Votes::new();
    for (old_round, choices) in &snapshot.votes {
        let round = old_beats.moved_round(*old_round, &lesson.question_beats).ok_or(LessonMismatch)?;
        votes.insert(round, choices.clone());
    }

    // Restore the votes first, because `resume_workshop` reopens the quizzes, which count their votes.
    room.state.lock().ballot.restore_votes(&votes, Instant::now());
    if !resume_workshop(app, &host_position) {
        room.state.lock().restart_talk_and_forget_devices();
        return Err(LessonMismatch);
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

fn set_aside_notice(reason: ResumeError) -> String {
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
