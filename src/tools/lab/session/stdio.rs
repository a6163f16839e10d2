//! A lab that an MCP client starts as its server. Standard input and output carry the MCP messages, so the user
//! follows the run from another terminal, where `lab --watch` connects to a socket.

use std::io::{self, stdin, stdout};
use std::pin::Pin;
use std::sync::mpsc::{Receiver, channel};
use std::thread::{self, JoinHandle};

use super::watch::{self, SocketFile};
use super::{Session, SessionOptions, Signals};
use crate::http::BODY_BYTES_MAX;
use crate::lab::config::options::Options;
use crate::lab::engine::{Engine, Setup};
use crate::lab::proxy::mcp::stdio::{ServerProcess, StdioProxy};
use crate::lab::report::result::LabResult;
use crate::lab::report::save::RecordFile;
use crate::lab::server::{ServerThread, start_thread};
use crate::lab::session;
use crate::mcp::MESSAGE_BYTES_MAX;
use crate::mcp::pipes::Pipes;

/// A running stdio lab. Dropping it stops the thread that serves the client.
#[derive(Debug)]
pub struct StdioLab {
    pub engine: Engine,
    /// The error from opening the socket for `lab --watch`. `None` if the socket is open.
    pub unwatched: Option<String>,
    /// The thread that writes to the client. It ends when the client disconnects, or the lab closes the connection.
    writer: JoinHandle<()>,
    /// Disconnects when the proxied server has exited, or at once if there is none.
    proxied_server_exit: Receiver<()>,
    _socket: Option<SocketFile>,
    _lab_thread: ServerThread,
}

impl StdioLab {
    /// Starts the lab: a mock, or a proxy for `server`.
    pub fn open(setup: Setup, server: Option<ServerProcess>, options: Options) -> io::Result<Self> {
        let engine = Engine::with_options(setup, options);

        // The lab also works without the socket for `lab --watch`.
        let watch_socket = SocketFile::open();
        let watch_error = watch_socket.as_ref().err().map(ToString::to_string);
        let (socket, listener) = watch_socket.ok().unzip();

        // Nothing is sent on this channel. Dropping the sender is the signal.
        let (proxied_server_running, proxied_server_exit) = channel();
        // A real server may take large messages. The mock has the same, smaller limit as it has over HTTP.
        let bytes_max = if server.is_some() { MESSAGE_BYTES_MAX } else { BODY_BYTES_MAX };
        let (client, writer) = Pipes::open(stdin(), stdout(), bytes_max)?;
        let serve_client: Pin<Box<dyn Future<Output = ()> + Send>> = if let Some(server) = server {
            let proxy = StdioProxy::start(client, server, engine.clone());
            Box::pin(async move {
                proxy.await;
                drop(proxied_server_running);
            })
        } else {
            Box::pin(client.serve(engine.clone()))
        };

        let lab_thread = start_thread(engine.clone(), move |engine| {
            if let Some(listener) = listener {
                tokio::spawn(watch::serve(listener, engine.clone()));
            }
            tokio::spawn(serve_client);
        })?;
        Ok(Self {
            engine,
            unwatched: watch_error,
            writer,
            proxied_server_exit,
            _socket: socket,
            _lab_thread: lab_thread,
        })
    }

    /// Serves the client until the session ends, and calls `on_poll` regularly.
    pub fn run(
        &self,
        options: &SessionOptions,
        signals: &Signals,
        record_file: Option<RecordFile>,
        on_poll: impl FnMut() -> io::Result<()>,
    ) -> io::Result<LabResult> {
        // A `Session` supervises the lab's run, and is unrelated to MCP's sessions. Here it starts no client process,
        // because the client has started the lab.
        let mut session = Session::without_client(self.engine.clone(), options.clone());
        session.save = record_file;
        let result = session::follow(&mut session, signals, on_poll, || self.writer.is_finished())?;

        // Lets watchers receive the last events.
        thread::sleep(watch::SEND_INTERVAL * 2);
        // The proxied server gets one timeout to finish its calls, and another to exit.
        _ = self.proxied_server_exit.recv_timeout(self.engine.options().time_limits.exit * 2);
        Ok(result)
    }
}
