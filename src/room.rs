//! The room: a small web server on which an audience follows a talk, votes and plays the challenges.
//!
//! `routes` answers the phones, `ballot` keeps their votes, and `workshop` adds the lesson's pages and the `seats`.
//! Once the talk has reached its summary, `handout` offers the whole lesson as a file. `memory` saves a workshop, and
//! resumes it.
//!
//! A device is identified by a random session cookie and has one vote per round, which it can change until the round
//! closes. Storage is bounded, new voters are rate-limited per IP address, and forwarding headers are ignored.

pub(crate) mod address;
mod ballot;
mod gate;
pub(crate) mod handout;
pub(crate) mod memory;
mod page;
pub(crate) mod quiz;
mod routes;
pub(crate) mod seats;
mod server;
pub(crate) mod workshop;

use std::io;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;

use parking_lot::Mutex;
use retryscope_outside::internal::http::listen;

use crate::tui::ballot::{self as tui, Question, Reveal, Slide};

pub use address::address_here;
use ballot::Ballot;
pub use ballot::NEW_OF_ADDRESS;

/// A running voting server. It stops when the program exits.
#[derive(Clone, Debug)]
pub struct Room {
    ballot: Arc<Mutex<Ballot>>,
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
        Ok((Self { ballot: Arc::default(), address: listener.local_addr()? }, listener))
    }

    pub(crate) fn serve(&self, listener: TcpListener) -> io::Result<()> {
        let signer = self.ballot.lock().signer;
        server::start(listener, Arc::clone(&self.ballot), signer)
    }

    /// The listening address.
    pub const fn address(&self) -> SocketAddr {
        self.address
    }
}

impl tui::Ballot for Room {
    fn ask(&mut self, question: Option<Question>) {
        self.ask_with_premise(question, Vec::new());
    }

    fn ask_with_premise(&mut self, question: Option<Question>, premise: Vec<String>) {
        let mut ballot = self.ballot.lock();
        ballot.open_question = question;
        ballot.premise = premise;
    }

    fn reveal(&mut self, answer: Option<Reveal>) {
        self.ballot.lock().revealed = answer;
    }

    fn show(&mut self, slide: Option<Slide>) {
        self.ballot.lock().slide = slide;
    }

    fn votes(&self, number: u32, options: usize) -> Vec<u16> {
        self.ballot.lock().votes(number, options)
    }

    fn most_of_one_address(&self, number: u32) -> usize {
        self.ballot.lock().most_of_one_address(number)
    }

    fn forget(&mut self) {
        self.ballot.lock().forget();
    }

    fn joined(&self) -> usize {
        self.ballot.lock().visitors.len()
    }
}
