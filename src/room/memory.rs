//! What a workshop remembers, so that the same command resumes it after a closed terminal or a crash.
//!
//! A thread takes a [`Snapshot`] four times a second, and writes it to the [`StateFile`] if it has changed. The host's keys
//! and the votes only wait while it is copied, never for the disk.

mod file;

use std::collections::BTreeMap;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant, SystemTime};

use retryscope_screen::internal::{Checkpoint, Standing, resume_workshop, set_join_notice};
use serde::{Deserialize, Serialize};

use super::Room;
use super::ballot::Votes;
use super::gate::{Device, Signer};
use crate::model::text::cause;
use crate::tui::app::App;
pub(crate) use file::StateFile;
use file::Unusable;

const SAVE_INTERVAL: Duration = Duration::from_millis(250);

const RESUMED: &str = "The workshop has resumed. To start afresh, quit with q, and run the command again.";

/// Everything that a workshop needs to resume. It holds no address of a device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Snapshot {
    host: Checkpoint,
    cookie_key: Signer,
    votes: Votes,
    players: BTreeMap<Device, Standing>,
}

impl Snapshot {
    fn of(room: &Room) -> Self {
        let ballot = room.ballot.lock();
        let host = ballot.workshop.as_ref().map(|workshop| workshop.checkpoint.clone()).unwrap_or_default();
        let mut snapshot =
            Self { host, cookie_key: ballot.signer, votes: ballot.all_votes(), players: BTreeMap::new() };
        let seats = ballot.seats();
        drop(ballot);

        if let Some(seats) = seats {
            snapshot.players = seats.players();
        }
        snapshot
    }

    fn restore(self, room: &Room, app: &mut App) -> Result<(), Unusable> {
        // The votes come first, because the quizzes count them as they reopen.
        room.ballot.lock().restore_votes(&self.votes, Instant::now());
        let fits = resume_workshop(app, &self.host);

        let mut ballot = room.ballot.lock();
        if !fits {
            ballot.restore_votes(&Votes::new(), Instant::now());
            return Err(Unusable::Damaged);
        }
        ballot.signer = self.cookie_key;
        if let Some(seats) = ballot.seats() {
            seats.expect_players(self.players);
        }
        Ok(())
    }
}

/// The thread that saves a workshop.
pub(crate) struct Memory {
    /// Dropping it makes the thread save once more, and end.
    stop: Sender<()>,
    thread: JoinHandle<StateFile>,
}

impl Memory {
    /// Resumes the workshop in `file` if there is one, and saves it from now on. The room must not be serving yet.
    ///
    /// No problem stops the talk: the join screen says what happened, and the result is `None` if nothing can be saved.
    pub(crate) fn open(room: &Room, app: &mut App, file: std::io::Result<StateFile>) -> Option<Self> {
        let started = file.and_then(|file| {
            let notice = resume(room, app, &file);
            set_join_notice(app, notice);

            let (stop, stopped) = mpsc::channel();
            let saver = Saver { room: room.clone(), saved: Snapshot::of(room), file, has_failed: false };
            let thread = thread::Builder::new().name("memory".to_owned()).spawn(move || saver.run(&stopped))?;
            Ok(Self { stop, thread })
        });
        started.inspect_err(|error| set_join_notice(app, Some(cannot_save(error)))).ok()
    }

    /// Saves the latest changes, for the next start to resume.
    pub(crate) fn keep(self) {
        self.finish();
    }

    /// Ends the workshop, so that the next start is a fresh one.
    pub(crate) fn discard(self) -> std::io::Result<()> {
        self.finish().map_or(Ok(()), |file| file.remove())
    }

    fn finish(self) -> Option<StateFile> {
        drop(self.stop);
        self.thread.join().ok()
    }
}

/// Returns the message for the join screen, if there was a file.
fn resume(room: &Room, app: &mut App, file: &StateFile) -> Option<String> {
    let snapshot = file.read(SystemTime::now())?;
    let Err(reason) = snapshot.and_then(|snapshot| snapshot.restore(room, app)) else {
        return Some(RESUMED.to_owned());
    };
    file.set_aside();
    Some(format!("A saved workshop was set aside, because {reason}."))
}

fn cannot_save(error: &std::io::Error) -> String {
    format!("This workshop cannot resume after a restart, because its state cannot be saved: {}.", cause(error))
}

struct Saver {
    room: Room,
    file: StateFile,
    /// A workshop in which nothing has happened needs no file, so this starts as its first state.
    saved: Snapshot,
    has_failed: bool,
}

impl Saver {
    fn run(mut self, stopped: &Receiver<()>) -> StateFile {
        while stopped.recv_timeout(SAVE_INTERVAL) == Err(RecvTimeoutError::Timeout) {
            self.save();
        }
        self.save();
        self.file
    }

    /// After a failure it keeps trying, but tells the host only once.
    fn save(&mut self) {
        let snapshot = Snapshot::of(&self.room);
        if snapshot == self.saved {
            return;
        }
        match self.file.write(&snapshot, SystemTime::now()) {
            Ok(()) => self.saved = snapshot,
            Err(_) if self.has_failed => {}
            Err(error) => {
                self.has_failed = true;
                self.room.with_workshop(|workshop| workshop.problem = Some(cannot_save(&error)));
            }
        }
    }
}
