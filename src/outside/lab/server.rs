//! Runs a lab on its own thread, which serves HTTP and drives the engine's clock until the lab is dropped.

mod router;

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::thread::{self, JoinHandle};

use tokio::runtime::Builder;
use tokio::sync::oneshot;

use super::config::options::Options;
use super::config::upstream::Upstream;
pub use super::deprecated::server::*;
use super::engine::{Engine, Setup};
use super::proxy::Proxy;
pub use crate::http::listener::{DeferredEof, HEAD_TIMEOUT, accept, defer_eof, listen};

/// A running lab. Dropping it stops the server.
#[derive(Debug)]
pub struct Lab {
    /// The current run.
    pub engine: Engine,
    /// The address that it listens on.
    pub address: SocketAddr,
    _server_thread: ServerThread,
}

impl Lab {
    /// Starts serving on a new thread: as a reverse proxy if there is an upstream, otherwise as the mock service.
    pub fn open(address: SocketAddr, setup: Setup, upstream: Option<Upstream>) -> io::Result<Self> {
        Self::open_with(address, setup, upstream, Options::default())
    }

    /// Like [`Lab::open`], with options. An unusable CA file is an error of kind `InvalidData`.
    pub fn open_with(
        address: SocketAddr,
        setup: Setup,
        upstream: Option<Upstream>,
        mut options: Options,
    ) -> io::Result<Self> {
        // `key` is the name of the field that identifies a task, such as `order_id`. The options take precedence.
        options.key = options.key.or_else(|| upstream.as_ref()?.key.clone());
        let engine = Engine::with_options(setup, options);
        let proxy = match upstream.map(|upstream| Proxy::new(upstream, engine.clone())) {
            Some(Ok(proxy)) => Some(Arc::new(proxy)),
            Some(Err(error)) => return Err(io::Error::new(io::ErrorKind::InvalidData, error)),
            None => None,
        };

        let listener = listen(address)?;
        let address = listener.local_addr()?;
        let server_thread = start_thread(engine.clone(), move |engine| {
            if let Some(proxy) = proxy.clone() {
                // The engine asks this task for the final count of each run.
                tokio::spawn(proxy.serve_count_requests());
            }
            tokio::spawn(router::serve(listener, engine.clone(), proxy));
        })?;
        Ok(Self { engine, address, _server_thread: server_thread })
    }

    /// The base URL for clients.
    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }
}

/// The server thread. Dropping it stops the thread, and any MCP server that its tasks have started.
#[derive(Debug)]
pub(super) struct ServerThread {
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

/// Starts a thread that runs the engine's clock and the tasks that `spawn_tasks` spawns.
pub(super) fn start_thread(
    engine: Engine,
    spawn_tasks: impl FnOnce(&Engine) + Send + 'static,
) -> io::Result<ServerThread> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let (stop, stopped) = oneshot::channel();
    let thread = thread::Builder::new().name("lab".to_owned()).spawn(move || {
        runtime.block_on(async move {
            spawn_tasks(&engine);
            tokio::spawn(async move { engine.run_clock().await });
            // Resolves when the sender is dropped.
            _ = stopped.await;
        });
        runtime.shutdown_background();
    })?;
    Ok(ServerThread { stop: Some(stop), thread: Some(thread) })
}

impl Drop for ServerThread {
    /// Joins the thread, so that an MCP server that it started has exited.
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take() {
            _ = thread.join();
        }
    }
}
