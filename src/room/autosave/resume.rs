//! Resumes a saved workshop when a room starts.
//!
//! Workshops are saved by port, and a port may have one for each lesson. The first screen says what became of them.
//!
//! | The saved workshop is | Then |
//! |---|---|
//! | from [this lesson](super::lesson) | The best match resumes, or the newest of equals. The others are set aside |
//! | from this lesson, and has ended | It was set aside then, and the room starts afresh |
//! | from another lesson | It is kept, and resumes when the host starts that lesson again |
//! | too old, damaged, or at odds with its own lesson | It is *set aside*: renamed, so that later starts ignore it |
//!
//! A file that cannot be set aside never stops a talk. It stays until a save replaces it.
//!
//! The host may have edited the lesson meanwhile, and moved a question to another beat. Votes are saved by
//! [round](crate::room), whose number is derived from the question's beat. So the rounds of a moved question are
//! renumbered. The votes on a changed or removed question are dropped, but stay in a copy of the file.

use std::cmp::Reverse;
use std::net::IpAddr;
use std::time::{Duration, Instant};

use retryscope_core::model::number::counted;
use retryscope_core::model::text::cause;
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::{LessonEdit, LessonState, SavedQuestion};
use retryscope_screen::lesson::workshop::JoinNotice;

use super::file::{Folder, ResumeError, SavedWorkshop, StateFile};
use super::first_format;
use super::lesson::{LessonMatch, LessonOutline, SavedLesson, matches_by_order};
use crate::room::Room;
use crate::room::ballot::{FirstWordings, Votes};

const ENDED_NOTICE: &str =
    "The room has started afresh, because the last workshop ended with its second quiz, and was set aside.";
const SUPERSEDED_NOTICE: &str = "Another workshop of this lesson was set aside.";

/// The files of the open lesson's workshop at the start.
#[derive(Default)]
pub(super) struct FilesAtStart {
    /// They are all set aside when the workshop ends.
    pub(super) all: Vec<StateFile>,
    /// The one that has resumed, if it describes the lesson as it was before an edit, a move or an upgrade.
    pub(super) outdated: Option<StateFile>,
    /// The one that has resumed without some of its questions, if no copy of it could be set aside yet.
    pub(super) awaiting_copy: Option<StateFile>,
}

/// A saved workshop of the open lesson.
struct Candidate<'a> {
    file: StateFile,
    saved: SavedWorkshop,
    lesson_match: LessonMatch,
    edit: LessonEdit<'a>,
}

struct FolderContents<'a> {
    candidates: Vec<Candidate<'a>>,
    other_lessons: Vec<SavedWorkshop>,
}

/// A saved workshop's votes or position do not fit its lesson.
struct LessonMismatch;

/// Resumes the workshop that matches this lesson best, if any.
///
/// `bind` is the `--bind` option: the address on which the room listens. If the saved workshop had another address, the
/// first screen says so. For a file in the first format, it says only that an earlier version saved it.
pub(super) fn resume_best(
    folder: &Folder,
    room: &Room,
    app: &mut App,
    lesson: &LessonOutline,
    bind: Option<IpAddr>,
) -> FilesAtStart {
    let mut notice = JoinNotice::default();
    let open_lesson = app.lesson_state().clone();
    let FolderContents { mut candidates, other_lessons } =
        read_folder(folder, &open_lesson, lesson, &mut notice.sentences);
    // A workshop that resumes below brings its own epoch and key.
    prepare_fresh_room(room, folder, other_lessons);

    // The best match comes first. In a tie, the newer file format wins.
    candidates.sort_by_key(|one| Reverse((one.lesson_match, one.saved.saved_at, one.saved.version)));
    let mut files = FilesAtStart::default();
    let mut outcome = Vec::new();
    if candidates.is_empty() && folder.file_of(lesson).has_recently_ended() {
        outcome.push(ENDED_NOTICE.to_owned());
    }

    for candidate in &candidates {
        let Candidate { file, saved, .. } = candidate;
        if notice.has_resumed {
            match saved.lesson {
                // If it stayed, a later edit could make it the best match, and take the room back to its state.
                SavedLesson::Outline(_) => {
                    _ = file.set_aside();
                    notice.sentences.push(SUPERSEDED_NOTICE.to_owned());
                }
                // It may belong to another lesson of the same shape, and it never outranks a newer workshop.
                SavedLesson::FirstFormat(_) => files.all.push(file.clone()),
            }
        } else if restore(candidate, room, app).is_ok() {
            notice.has_resumed = true;
            outcome.push(resumed_notice(saved, app, bind));
            outcome.extend(keep_dropped_votes(candidate, &mut files));
            outcome.extend(reworded_notice(candidate));
            files.all.push(file.clone());
            if matches!(&saved.lesson, SavedLesson::Outline(outline) if outline != lesson) {
                files.outdated = Some(file.clone());
            }
        } else {
            _ = file.set_aside();
            notice.sentences.push(set_aside_notice(ResumeError::Damaged));
        }
    }

    notice.sentences.sort_unstable();
    notice.sentences.dedup();
    notice.sentences.splice(..0, outcome);
    app.set_join_notice(notice);
    files
}

/// Gives the room a new epoch, but the cookie key of the port's latest workshop, which may have ended.
///
/// A phone's votes are saved under its ID, which the phone keeps in a signed cookie. With a new key, every phone would
/// get a new ID, and would be a stranger if the host resumed that workshop later.
fn prepare_fresh_room(room: &Room, folder: &Folder, other_lessons: Vec<SavedWorkshop>) {
    let set_aside = folder.files_set_aside().into_iter().filter_map(|file| file.read().ok());
    let latest = set_aside.chain(other_lessons).max_by_key(|saved| saved.saved_at);

    let mut state = room.state.lock();
    state.ballot.start_epoch();
    if let Some(latest) = latest {
        state.signer = latest.state.cookie_key;
    }
}

/// If the edit has dropped a question, sets a copy of the file aside, and returns the words that say so.
fn keep_dropped_votes(resumed: &Candidate<'_>, files: &mut FilesAtStart) -> Option<String> {
    let Candidate { file, saved, edit, .. } = resumed;
    let questions = edit.dropped_questions(&saved.state.host);
    if questions.is_empty() {
        return None;
    }

    let counts = vote_counts(saved, questions);
    let votes = counted(counts.iter().sum::<usize>(), "vote");
    let questions = counted(counts.len(), "question");

    Some(match file.set_copy_aside() {
        Ok(()) if counts.is_empty() => "The lesson was edited, and every vote is kept.".to_owned(),
        Ok(()) => format!("The lesson was edited, so {votes} on {questions} had to be set aside."),
        Err(error) => {
            files.awaiting_copy = Some(file.clone());
            format!(
                "The lesson was edited, but the earlier state cannot be set aside: {}. It stays as it is, and nothing \
                 new is saved.",
                cause(&error)
            )
        }
    })
}

/// `None` unless a reworded question has votes.
fn reworded_notice(resumed: &Candidate<'_>) -> Option<String> {
    let Candidate { saved, edit, .. } = resumed;
    let reworded = saved.lesson.reworded_questions(edit).into_iter();
    let counts = vote_counts(saved, reworded.filter_map(|(index, _)| edit.saved_question(index, &saved.state.host)));
    let votes = counted(counts.iter().sum::<usize>(), "vote");
    match counts.len() {
        0 => None,
        1 => Some(format!("A reworded question keeps its {votes}.")),
        questions => Some(format!("{questions} reworded questions keep their {votes}.")),
    }
}

/// The number of votes on each of the `questions` that has any.
fn vote_counts(saved: &SavedWorkshop, questions: impl IntoIterator<Item = SavedQuestion>) -> Vec<usize> {
    questions.into_iter().map(|question| saved.state.vote_count(&question)).filter(|count| *count > 0).collect()
}

/// Reads every file, and sets the unusable ones aside. Adds a sentence to `notices` for each file that cannot resume.
fn read_folder<'a>(
    folder: &Folder,
    lesson: &'a LessonState,
    outline: &LessonOutline,
    notices: &mut Vec<String>,
) -> FolderContents<'a> {
    let mut other_lessons = Vec::new();
    let mut candidates = Vec::new();
    for file in folder.files() {
        match file.read() {
            Ok(saved) => {
                if let Some((lesson_match, edit)) = compare(&saved, lesson, outline) {
                    candidates.push(Candidate { file, saved, lesson_match, edit });
                } else {
                    notices.push(other_lesson_notice(&saved.lesson, outline));
                    other_lessons.push(saved);
                }
            }
            Err(reason) => {
                _ = file.set_aside();
                notices.push(set_aside_notice(reason));
            }
        }
    }
    FolderContents { candidates, other_lessons }
}

/// `None` if `saved` is from another lesson.
fn compare<'a>(
    saved: &SavedWorkshop,
    lesson: &'a LessonState,
    outline: &LessonOutline,
) -> Option<(LessonMatch, LessonEdit<'a>)> {
    match &saved.lesson {
        SavedLesson::Outline(old) => Some((old.match_with(outline)?, old.edit_into(lesson))),
        // Version 0.1.5 did not save the beats, so they are reconstructed.
        SavedLesson::FirstFormat(hash) => {
            let old_beats = first_format::question_beats(hash, &saved.state, lesson)?;
            let edit = LessonEdit { lesson, old_beat_count: None, old_beats, matches: matches_by_order(lesson) };
            Some((LessonMatch::Partial, edit))
        }
    }
}

/// Restores the votes, the host's position and the players. After an error, the room is as at a fresh start.
fn restore(candidate: &Candidate<'_>, room: &Room, app: &mut App) -> Result<(), LessonMismatch> {
    let Candidate { saved, edit, .. } = candidate;
    let snapshot = &saved.state;

    // Move the host's position and the votes to their places in the current lesson.
    let host_position = edit.moved_checkpoint(&snapshot.host).ok_or(LessonMismatch)?;
    let dropped_questions = edit.dropped_questions(&snapshot.host);
    let mut votes = Votes::new();
    for (old_round, choices) in &snapshot.votes {
        if !dropped_questions.iter().any(|question| question.rounds.contains(old_round)) {
            votes.insert(edit.moved_round(*old_round).ok_or(LessonMismatch)?, choices.clone());
        }
    }

    // Restore the votes first, because `resume_workshop` reopens the quizzes, which count their votes.
    room.state.lock().ballot.restore_votes(&votes, &snapshot.sequences, Instant::now());
    if !app.resume_workshop(&host_position) {
        room.state.lock().restart_talk_and_forget_devices();
        return Err(LessonMismatch);
    }

    room.state.lock().signer = snapshot.cookie_key;
    room.state.lock().ballot.epoch.clone_from(&snapshot.epoch);
    room.state.lock().ballot.first_wordings = first_wordings(candidate);
    room.update_workshop(|workshop| {
        // The file of an earlier version has no ending, although its second quiz may be at its end.
        workshop.ending = snapshot.ending;
        workshop.ending.follow(workshop.broadcast.second_quiz);
        workshop.joined_before_resume = snapshot.joined_count();
        workshop.bind_before_resume = snapshot.bind;
        if let Some(seats) = &workshop.seats {
            seats.restore_players(snapshot.players.clone());
        }
    });
    Ok(())
}

/// The saved wordings and those that this edit has replaced, under their rounds in the current lesson.
fn first_wordings(candidate: &Candidate<'_>) -> FirstWordings {
    let Candidate { saved, edit, .. } = candidate;
    let mut wordings = saved.state.first_wordings.clone();
    for (index, wording) in saved.lesson.reworded_questions(edit) {
        for round in edit.saved_question(index, &saved.state.host).into_iter().flat_map(|question| question.rounds) {
            wordings.entry(round).or_insert_with(|| wording.to_owned());
        }
    }
    wordings.into_iter().filter_map(|(round, wording)| Some((edit.moved_round(round)?, wording))).collect()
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
        app.workshop_position(),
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
