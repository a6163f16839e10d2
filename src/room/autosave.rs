//! Saves a running workshop to disk, so that the same command resumes it, even after a crash.
//!
//! A background thread takes a [`Snapshot`] of the room every [`SAVE_INTERVAL`], and writes it if it has changed. The
//! room is locked only while the snapshot is copied, so neither the host's key presses nor the votes wait for the disk.
//!
//! The module `file` reads and writes the files, and `resume` restores one of them at the next start.
//! `lesson` identifies the lesson of a file, and `first_format` handles the files of version 0.1.5.
//! [`fresh_start`] keeps the quizzes of a discarded or ended workshop out of the next one.

mod file;
mod first_format;
pub(crate) mod fresh_start;
mod lesson;
mod resume;

use std::collections::{BTreeMap, HashMap, HashSet};
use std::io;
use std::net::IpAddr;
use std::path::Path;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use file::{Folder, SavedWorkshop, StateFile};
use lesson::LessonOutline;
use resume::FilesAtStart;
use retryscope_core::model::text::cause;
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::SavedQuestion;
use retryscope_screen::lesson::workshop::{Checkpoint, JoinNotice};
use retryscope_screen::screens::challenges::audience::Standing;
use serde::{Deserialize, Serialize};

use super::Room;
use super::ballot::{FirstWordings, Sequences, Votes};
use super::ending::Ending;
use super::gate::{DeviceId, Signer};

const SAVE_INTERVAL: Duration = Duration::from_millis(250);
const _: () = assert!(SAVE_INTERVAL.as_millis() <= 500, "the docs promise that a change is saved within a second");

/// The options of the command that a workshop remembers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StartOptions<'a> {
    /// `None` for the built-in lesson.
    pub(crate) lesson_file: Option<&'a Path>,
    /// `--short`, which selects the short version of the lesson.
    pub(crate) is_short: bool,
    /// `--bind`, the address on which the room listens.
    pub(crate) bind: Option<IpAddr>,
}

/// Everything that a workshop needs to resume. It holds no device's IP address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Snapshot {
    /// The host's position in the workshop, such as the open page.
    host: Checkpoint,
    #[serde(default)]
    ending: Ending,
    /// The [epoch](super::ballot::Ballot::epoch) that a vote must name.
    #[serde(default, rename = "id")]
    epoch: String,
    cookie_key: Signer,
    votes: Votes,
    /// A vote can be delayed for longer than a restart takes.
    #[serde(default)]
    sequences: Sequences,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    first_wordings: FirstWordings,
    /// Each player's open challenge and solved challenges.
    players: BTreeMap<DeviceId, Standing>,
    /// The most devices that have had the page open.
    #[serde(default)]
    visitors: usize,
    /// The latest `--bind` that the host has given.
    bind: Option<IpAddr>,
}

impl Snapshot {
    /// The number of devices that have opened the page, voted or played.
    fn joined_count(&self) -> usize {
        let voters = self.votes.values().flatten().map(|(device, _)| device);
        let devices: HashSet<&DeviceId> = voters.chain(self.players.keys()).collect();
        devices.len().max(self.visitors)
    }

    /// The phones' votes and the raised hands.
    fn vote_count(&self, question: &SavedQuestion) -> usize {
        let phone_votes = question.rounds.iter().filter_map(|round| self.votes.get(round)).map(HashMap::len);
        question.hands + phone_votes.sum::<usize>()
    }
}

/// The thread that saves a workshop.
pub(crate) struct Autosave {
    /// Dropping it ends the thread.
    stop: Sender<()>,
    thread: JoinHandle<Saver>,
}

impl Autosave {
    /// Resumes the saved workshop if there is one, and saves it from now on. The room must not be serving yet.
    ///
    /// Returns `None` if saving cannot start. The talk then goes ahead, and its first screen shows the reason.
    pub(crate) fn open(room: &Room, app: &mut App, options: StartOptions<'_>) -> Option<Self> {
        match Self::start(room, app, options) {
            Ok(autosave) => Some(autosave),
            Err(error) => {
                let message = cannot_save_message(&error);
                room.update_workshop(|workshop| workshop.save_error = Some(message.clone()));
                app.set_join_notice(JoinNotice { has_resumed: false, sentences: vec![message] });
                None
            }
        }
    }

    fn start(room: &Room, app: &mut App, options: StartOptions<'_>) -> io::Result<Self> {
        let folder = Folder::open(room.address().port())?;
        let lesson = LessonOutline::of(app.lesson_state(), options.lesson_file, options.is_short);
        // Read this first, because resuming moves the host's position.
        let initial_checkpoint = room.state.lock().workshop.get_or_insert_default().checkpoint.clone();
        // Resuming also finds this lesson's saved files.
        let files_at_start = resume::resume_best(&folder, room, app, &lesson, options.bind);
        let saved_at = files_at_start.all.iter().filter_map(StateFile::modified_at).max();

        let mut saver = Saver {
            room: room.clone(),
            file: folder.file_of(&lesson),
            files_at_start,
            lesson,
            bind: options.bind,
            initial_checkpoint,
            last_saved: None,
            saved_fresh_starts: 0,
            is_earlier_group: saved_at.is_some_and(fresh_start::is_before_cutoff),
        };
        saver.last_saved = saver.snapshot();
        if saver.files_at_start.outdated.is_some() {
            // The file must describe this version of the lesson before the next edit. After a failure, the thread tries
            // again, and reports it.
            _ = saver.save();
        }

        let (stop, stopped) = mpsc::channel();
        let thread = thread::Builder::new().name("memory".to_owned()).spawn(move || saver.run(&stopped))?;
        Ok(Self { stop, thread })
    }

    /// Saves the latest changes, for the next start to resume.
    pub(crate) fn save_and_stop(self) -> io::Result<()> {
        self.stop_thread()?.save()
    }

    /// Ends the workshop, so that the next start is a fresh one. Its last state is set aside, in case that was a slip.
    pub(crate) fn end_workshop(self) -> io::Result<()> {
        let mut saver = self.stop_thread()?;
        saver.save()?;
        saver.leave_workshop(StateFile::set_aside)?;
        // Without the marker, the next start only lacks its explanation.
        _ = saver.file.mark_ended();
        Ok(())
    }

    fn stop_thread(self) -> io::Result<Saver> {
        drop(self.stop);
        self.thread.join().map_err(|_| io::Error::other("the thread that saves it has failed"))
    }
}

fn cannot_save_message(error: &io::Error) -> String {
    format!("This workshop cannot resume after a restart, because its state cannot be saved: {}.", cause(error))
}

/// The state of the background thread.
struct Saver {
    room: Room,
    file: StateFile,
    /// Besides `file`, these may be a `PORT.json` from version 0.1.5, or the file from before an edit.
    files_at_start: FilesAtStart,
    lesson: LessonOutline,
    bind: Option<IpAddr>,
    /// The host's position in a workshop that has just begun.
    initial_checkpoint: Checkpoint,
    /// The result of [`Self::snapshot`] at the start, or at the latest successful save.
    last_saved: Option<Snapshot>,
    /// How many of the host's fresh starts have reached the disk.
    saved_fresh_starts: usize,
    /// Whether another workshop has started afresh or ended since this one last ran.
    is_earlier_group: bool,
}

impl Saver {
    /// Saves at intervals until it is stopped, even after a failure.
    fn run(mut self, stopped: &Receiver<()>) -> Self {
        while stopped.recv_timeout(SAVE_INTERVAL) == Err(RecvTimeoutError::Timeout) {
            let save_error = self.save().err().map(|error| cannot_save_message(&error));
            self.room.update_workshop(|workshop| workshop.save_error = save_error);
        }
        self
    }

    fn save(&mut self) -> io::Result<()> {
        // The count is read last, so that a snapshot from after a fresh start is never saved without its cutoff.
        let mut snapshot = self.snapshot();
        let fresh_starts = self.room.state.lock().workshop.as_ref().map_or(0, |workshop| workshop.fresh_starts);
        if fresh_starts != self.saved_fresh_starts {
            self.leave_workshop(StateFile::remove)?;
            self.saved_fresh_starts = fresh_starts;
            snapshot = self.snapshot();
        }

        if snapshot == self.last_saved && self.files_at_start.outdated.is_none() {
            return Ok(());
        }
        self.set_earlier_state_aside()?;
        match &snapshot {
            Some(state) => self.file.write(&SavedWorkshop::new(self.lesson.clone(), state.clone()))?,
            None => self.files().try_for_each(StateFile::remove)?,
        }
        if let Some(outdated) = &self.files_at_start.outdated
            && *outdated != self.file
        {
            outdated.remove()?;
        }
        self.files_at_start.outdated = None;

        if self.is_earlier_group {
            // The change may be that this group's quiz was saved just now, for example by Ctrl-C.
            fresh_start::move_cutoff_to_now()?;
        }
        self.last_saved = snapshot;
        Ok(())
    }

    /// The votes that an edit has dropped are only in the file that has resumed. Nothing is saved until it has a copy.
    fn set_earlier_state_aside(&mut self) -> io::Result<()> {
        if let Some(file) = &self.files_at_start.awaiting_copy {
            file.set_copy_aside()?;
        }
        self.files_at_start.awaiting_copy = None;
        Ok(())
    }

    /// Keeps this workshop out of the next start. `take_away` removes one of its files, or sets that file aside.
    ///
    /// The cutoff moves first. In the other order, a crash could leave a clean room that uses this workshop's quiz.
    fn leave_workshop(&mut self, take_away: fn(&StateFile) -> io::Result<()>) -> io::Result<()> {
        fresh_start::move_cutoff_to_now()?;
        self.files().try_for_each(take_away)?;
        self.files_at_start = FilesAtStart::default();
        self.last_saved = None;
        self.is_earlier_group = false;
        Ok(())
    }

    /// `None` if there is nothing to resume, because nothing has happened yet or the host has started afresh.
    fn snapshot(&self) -> Option<Snapshot> {
        let state = self.room.state.lock();
        let workshop = state.workshop.as_ref()?;
        let votes = state.ballot.all_votes();
        let has_host_moved = workshop.checkpoint != self.initial_checkpoint;
        let has_voting_begun = !votes.is_empty() || state.ballot.open_question.is_some();
        if !has_host_moved && !has_voting_begun {
            return None;
        }

        let mut snapshot = Snapshot {
            host: workshop.checkpoint.clone(),
            ending: workshop.ending,
            epoch: state.ballot.epoch.clone(),
            cookie_key: state.signer,
            votes,
            sequences: state.ballot.all_sequences(),
            first_wordings: state.ballot.first_wordings.clone(),
            players: BTreeMap::new(),
            visitors: state.ballot.visitor_count().max(workshop.joined_before_resume),
            bind: self.bind.or(workshop.bind_before_resume),
        };

        // The seats have their own lock. Release the room's lock before taking it.
        let seats = state.seats();
        drop(state);
        if let Some(seats) = seats {
            snapshot.players = seats.players();
        }
        Some(snapshot)
    }

    /// Every file from which this workshop could resume. Some of them may not exist.
    fn files(&self) -> impl Iterator<Item = &StateFile> {
        self.files_at_start.all.iter().chain([&self.file])
    }
}
