//! The room: a small web server on which an audience follows a talk, votes and plays the challenges.
//!
//! - `server` accepts requests, `gate` identifies devices and limits their rate, and `routes` answers them. Start
//!   reading at `routes`.
//! - `ballot` keeps the votes.
//! - `workshop` adds *stills*, which are pictures of the lesson's pages, and `seats` gives each player their own
//!   instance of the game.
//! - `handout` offers the whole lesson as a download, once the talk has reached its summary.
//! - `autosave` saves a workshop to disk, and resumes it after a restart. `ending` tracks whether it has gone on
//!   after its second quiz.
//!
//! A *device* is one browser, identified by a random session cookie. The audience may vote twice on a question, and
//! each time is a *round* with its own number. A device has one vote per round, which it can change until the round
//! closes. Its votes can arrive out of order, so each has a *sequence number*, which is higher for a later tap.
//!
//! A phone resends its vote until it arrives, which can take longer than a restart. So a vote counts only in the *epoch*
//! in which it was cast. An epoch begins with each workshop, and whenever the host clears votes. A resumed workshop keeps
//! its epoch.
//!
//! Storage is bounded, new voters are rate-limited per IP address, and forwarding headers are ignored.

pub(crate) mod address;
pub(crate) mod autosave;
mod ballot;
mod ending;
mod gate;
pub mod handout;
mod page;
pub mod quiz;
mod routes;
pub mod seats;
mod server;
pub mod workshop;

use std::io;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;

use ballot::Ballot;
use gate::Signer;
use handout::Handout;
use parking_lot::Mutex;
use quiz::QuizNumbering;
use retryscope_io::http::listen;
use retryscope_screen::lesson::voting::{Ballot as PhoneControl, Question, Reveal, Slide};
use seats::SeatSite;
use workshop::WorkshopState;

/// A running voting server. It stops when the program exits.
#[derive(Clone, Debug)]
pub struct Room {
    state: Arc<Mutex<RoomState>>,
    address: SocketAddr,
}

impl Room {
    /// Starts the server on its own thread. Port 0 picks a free port.
    pub fn open(address: SocketAddr) -> io::Result<Self> {
        let (room, listener) = Self::bind(address)?;
        room.serve(listener)?;
        Ok(room)
    }

    /// Takes the port, but answers nobody before [`Self::serve`]. In between, a resumed workshop restores the key that
    /// signs its cookies. Without that key, a returning phone would be refused, reload, and become a new device.
    pub(crate) fn bind(address: SocketAddr) -> io::Result<(Self, TcpListener)> {
        let listener = listen(address)?;
        Ok((Self { state: Arc::default(), address: listener.local_addr()? }, listener))
    }

    pub(crate) fn serve(&self, listener: TcpListener) -> io::Result<()> {
        let signer = self.state.lock().signer;
        server::start(listener, Arc::clone(&self.state), signer)
    }

    /// The listening address.
    pub const fn address(&self) -> SocketAddr {
        self.address
    }
}

/// The state that the host's screen shares with the server's threads.
#[derive(Debug, Default)]
struct RoomState {
    /// The open question, the devices and their votes.
    ballot: Ballot,
    /// The sentences that introduce the open question.
    premise: Vec<String>,
    /// The question whose answer is on the projector.
    revealed: Option<Reveal>,
    /// The page of text or code that is on the projector.
    slide: Option<Slide>,
    handout: Handout,
    quiz_numbering: QuizNumbering,
    /// `None` if the room only collects votes, as for a quiz on its own.
    workshop: Option<WorkshopState>,
    signer: Signer,
}

impl RoomState {
    /// `None` until the host of a workshop has opened the levels.
    fn seats(&self) -> Option<Arc<SeatSite>> {
        self.workshop.as_ref()?.seats.clone()
    }

    fn note_participation(&mut self) {
        if let Some(workshop) = &mut self.workshop {
            workshop.ending.note_participation();
        }
    }

    /// Clears all votes and stops offering the handout. The devices stay joined.
    fn restart_talk(&mut self) {
        self.ballot.forget_votes();
        self.handout.withdraw();
    }

    fn restart_talk_and_forget_devices(&mut self) {
        self.restart_talk();
        self.ballot.forget_devices();
    }
}

/// The lesson's screen controls the phones through this trait.
impl PhoneControl for Room {
    /// Opens a question for voting. `None` closes the vote.
    fn ask(&mut self, question: Option<Question>) {
        self.ask_with_premise(question, Vec::new());
    }

    fn ask_with_premise(&mut self, question: Option<Question>, premise: Vec<String>) {
        let mut state = self.state.lock();
        state.ballot.open_question = question;
        state.premise = premise;
    }

    fn reveal(&mut self, answer: Option<Reveal>) {
        self.state.lock().revealed = answer;
    }

    fn show(&mut self, slide: Option<Slide>) {
        self.state.lock().slide = slide;
    }

    fn votes(&self, round: u32, options: usize) -> Vec<u16> {
        self.state.lock().ballot.vote_counts(round, options)
    }

    fn most_of_one_address(&self, round: u32) -> usize {
        self.state.lock().ballot.most_votes_from_one_address(round)
    }

    fn forget(&mut self) {
        self.state.lock().restart_talk();
    }

    fn joined(&self) -> usize {
        self.state.lock().ballot.visitor_count()
    }
}
