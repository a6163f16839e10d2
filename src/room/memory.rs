//! What a workshop remembers, so that the same command resumes it, however the program has ended.
//!
//! A thread takes a [`Snapshot`] four times a second, and writes it to a `file` if it has changed. The host's keys and
//! the votes only wait while it is copied, never for the disk. At the next start, `resume` decides what becomes of it.

mod file;
mod first_format;
mod lesson;
mod resume;

use std::collections::{BTreeMap, HashSet};
use std::io;
use std::net::IpAddr;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use file::{Folder, SavedWorkshop, StateFile};
use lesson::LessonRecord;
use retryscope_core::model::text::cause;
use retryscope_screen::internal::{Checkpoint, JoinNotice, Standing, set_join_notice};
use serde::{Deserialize, Serialize};

use super::Room;
use super::ballot::Votes;
use super::gate::{Device, Signer};
use crate::tui::app::App;

const SAVE_INTERVAL: Duration = Duration::from_millis(250);

/// The options of the command that a workshop remembers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StartOptions {
    pub(crate) is_short: bool,
    pub(crate) bind: Option<IpAddr>,
}

/// Everything that a workshop needs to resume. It holds no address of a device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Snapshot {
    /// The host's position in the workshop, such as the open page.
    host: Checkpoint,
    cookie_key: Signer,
    votes: Votes,
    /// Each player's open challenge and solved challenges.
    players: BTreeMap<Device, Standing>,
    /// The most devices that have had the page open.
    #[serde(default)]
    visitors: usize,
    /// The latest `--bind` that the host has given.
    bind: Option<IpAddr>,
}

impl Snapshot {
    /// The number of devices that have opened the page, voted or played.
    fn joined(&self) -> usize {
        let voters = self.votes.values().flatten().map(|(device, _)| device);
        let devices: HashSet<&Device> = voters.chain(self.players.keys()).collect();
        devices.len().max(self.visitors)
    }
}

/// The thread that saves a workshop.
pub(crate) struct Memory {
    /// Dropping it ends the thread.
    stop: Sender<()>,
    thread: JoinHandle<Saver>,
}

impl Memory {
    /// Resumes the saved workshop if there is one, and saves it from now on. The room must not be serving yet.
    ///
    /// No problem stops the talk: the join screen says what happened, and the result is `None` if nothing can be saved.
    pub(crate) fn open(room: &Room, app: &mut App, options: StartOptions) -> Option<Self> {
        match Self::start(room, app, options) {
            Ok(memory) => Some(memory),
            Err(error) => {
                set_join_notice(app, JoinNotice { has_resumed: false, sentences: vec![cannot_save(&error)] });
                None
            }
        }
    }

    fn start(room: &Room, app: &mut App, options: StartOptions) -> io::Result<Self> {
        let folder = Folder::open(room.address().port())?;
        let lesson = LessonRecord::of(app.lesson_state(), options.is_short);
        let beginning = room.ballot.lock().workshop.get_or_insert_default().checkpoint.clone();
        let own_files = resume::from_folder(&folder, room, app, &lesson, options.bind);

        let mut saver = Saver {
            room: room.clone(),
            file: folder.file_of(&lesson),
            own_files,
            lesson,
            bind: options.bind,
            beginning,
            saved: None,
        };
        saver.saved = saver.snapshot();

        let (stop, stopped) = mpsc::channel();
        let thread = thread::Builder::new().name("memory".to_owned()).spawn(move || saver.run(&stopped))?;
        Ok(Self { stop, thread })
    }

    /// Saves the latest changes, for the next start to resume.
    pub(crate) fn keep(self) -> io::Result<()> {
        self.finish()?.save()
    }

    /// Ends the workshop, so that the next start is a fresh one.
    pub(crate) fn discard(self) -> io::Result<()> {
        self.finish()?.remove_files()
    }

    fn finish(self) -> io::Result<Saver> {
        drop(self.stop);
        self.thread.join().map_err(|_| io::Error::other("the thread that saves it has failed"))
    }
}

fn cannot_save(error: &io::Error) -> String {
    format!("This workshop cannot resume after a restart, because its state cannot be saved: {}.", cause(error))
}

struct Saver {
    room: Room,
    file: StateFile,
    /// The files that held this lesson's workshop at the start. Besides `file`, that may be a `PORT.json` from version
    /// 0.1.5, which must be removed with it.
    own_files: Vec<StateFile>,
    lesson: LessonRecord,
    bind: Option<IpAddr>,
    /// The host's position in a workshop that has just begun.
    beginning: Checkpoint,
    saved: Option<Snapshot>,
}

impl Saver {
    /// After a failure it keeps trying. It tells the host again if the cause changes, or a save has worked in between.
    fn run(mut self, stopped: &Receiver<()>) -> Self {
        let mut reported = None;
        while stopped.recv_timeout(SAVE_INTERVAL) == Err(RecvTimeoutError::Timeout) {
            let problem = self.save().err().map(|error| cannot_save(&error));
            if problem != reported {
                self.room.with_workshop(|workshop| workshop.problem.clone_from(&problem));
                reported = problem;
            }
        }
        self
    }

    fn save(&mut self) -> io::Result<()> {
        let snapshot = self.snapshot();
        if snapshot == self.saved {
            return Ok(());
        }
        match &snapshot {
            Some(state) => self.file.write(&SavedWorkshop::new(self.lesson.clone(), state.clone()))?,
            None => self.remove_files()?,
        }
        self.saved = snapshot;
        Ok(())
    }

    /// `None` if there is nothing to resume, because nothing has happened yet or the host has started afresh.
    fn snapshot(&self) -> Option<Snapshot> {
        let ballot = self.room.ballot.lock();
        let workshop = ballot.workshop.as_ref()?;
        let votes = ballot.all_votes();
        if workshop.checkpoint == self.beginning && votes.is_empty() && ballot.open_question.is_none() {
            return None;
        }

        let mut snapshot = Snapshot {
            host: workshop.checkpoint.clone(),
            cookie_key: ballot.signer,
            votes,
            players: BTreeMap::new(),
            visitors: ballot.visitors.len().max(workshop.earlier_joined),
            bind: self.bind.or(workshop.earlier_bind),
        };
        let seats = ballot.seats();
        drop(ballot);

        if let Some(seats) = seats {
            snapshot.players = seats.players();
        }
        Some(snapshot)
    }

    fn remove_files(&self) -> io::Result<()> {
        for file in &self.own_files {
            file.remove()?;
        }
        self.file.remove()
    }
}
