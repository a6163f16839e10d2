//! A lab for a client that starts its server: over standard input and output, watched through a socket.

use std::io::{self, stdin, stdout};
use std::sync::mpsc::{Receiver, channel};
use std::thread::{self, JoinHandle};

use super::ask::BODY_BYTES_MAX;
use super::engine::{Engine, Setup};
use super::mcp::between::{self, Server};
use super::mcp::stdio::Pipes;
use super::result::LabResult;
use super::save::Save;
use super::session::{self, Session, Signals, Terms};
use super::watch::{self, Socket};
use super::{Serving, start};

/// A lab that serves on standard input and output. Dropped, it serves no more.
#[derive(Debug)]
pub struct Piped {
    pub engine: Engine,
    pub unwatched: Option<String>,
    /// Writes to the client, until that has gone or its session was dropped.
    writes: JoinHandle<()>,
    /// Nothing ever comes: it is closed once there is no server behind, or no more.
    server_ends: Receiver<()>,
    _socket: Option<Socket>,
    _serving: Serving,
}

impl Piped {
    /// Begins to serve, on threads of its own: as a server, or between the client and the server behind.
    pub fn open(setup: Setup, behind: Option<Server>) -> io::Result<Self> {
        let engine = Engine::new(setup);
        let behind = behind.map(|server| (server, engine.work_elsewhere(between::ENDS_WITHIN, false)));
        let opened = Socket::open();
        let unwatched = opened.as_ref().err().cloned();
        let (socket, listener) = opened.ok().unzip();
        let (open, server_ends) = channel();
        let bytes_max = if behind.is_some() { between::MESSAGE_BYTES_MAX } else { BODY_BYTES_MAX };
        let (pipes, writes) = Pipes::open(stdin(), stdout(), bytes_max)?;
        let serving = start(engine.clone(), move |engine| {
            if let Some(listener) = listener {
                tokio::spawn(watch::serve(listener, engine.clone()));
            }
            match behind {
                None => tokio::spawn(pipes.serve(engine.clone())),
                Some((server, ends)) => {
                    let engine = engine.clone();
                    tokio::spawn(async move {
                        between::serve(pipes, server, engine, ends).await;
                        drop(open);
                    })
                }
            };
        })?;
        Ok(Self { engine, unwatched, writes, server_ends, _socket: socket, _serving: serving })
    }

    /// Waits until the client has gone, the session was dropped, the time is over or a signal came, and ends the run.
    pub fn run(&self, terms: &Terms, signals: &Signals, save: Option<Save>) -> io::Result<LabResult> {
        let mut session = Session::without_client(self.engine.clone(), terms.clone());
        session.save = save;
        let result = session::follow(&mut session, signals, || Ok(()), || self.writes.is_finished())?;
        // Those who watch have the end as well.
        thread::sleep(watch::LOOK_EVERY * 2);
        _ = self.server_ends.recv_timeout(between::ENDS_WITHIN * 2);
        Ok(result)
    }
}
