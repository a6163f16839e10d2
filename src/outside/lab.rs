//! The lab: a mock payment API or a reverse proxy that injects the simulator's faults into real clients' requests.
//!
//! [`sim::live`](crate::sim::live) schedules the faults and [`evidence`](crate::evidence) decides the verdict. This
//! module adds the clock, the connections, the client process and the record.

pub mod api;
mod call;
pub mod child;
#[doc(hidden)]
pub mod client;
mod control;
#[doc(hidden)]
pub mod counter;
mod deprecated;
pub(crate) mod dialect;
#[doc(hidden)]
pub mod encoding;
pub mod engine;
pub mod event_log;
pub mod faults;
mod form;
pub mod mcp;
mod meter;
mod mock;
pub mod options;
mod plain;
pub(crate) mod proxy;
pub mod result;
pub mod save;
pub mod scale;
pub mod server;
pub mod session;
pub mod stdio;
mod stripe;
pub mod summary;
pub mod table;
mod tls;
pub mod upstream;
pub(crate) mod watch;
pub mod watched;

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::thread::{self, JoinHandle};

use tokio::runtime::Builder;
use tokio::sync::oneshot;

#[expect(deprecated, reason = "keeps the released paths")]
pub use deprecated::{ask, piped, tell};
use engine::{Engine, Setup};
use options::Options;
use proxy::Proxy;
use upstream::Upstream;

/// A running lab. Dropping it stops the server.
#[derive(Debug)]
pub struct Lab {
    /// The current run.
    pub engine: Engine,
    /// The address that it listens on.
    pub address: SocketAddr,
    _serving: Serving,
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
        options.key = options.key.or_else(|| upstream.as_ref()?.key.clone());
        let engine = Engine::with_options(setup, options);
        let proxy = upstream.map(|upstream| Proxy::new(upstream, engine.clone())).transpose();
        let proxy = proxy.map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?.map(Arc::new);
        let listener = server::listen(address)?;
        let address = listener.local_addr()?;
        let serving = start(engine.clone(), move |engine| {
            if let Some(proxy) = proxy.clone() {
                tokio::spawn(async move { while proxy.meter.count_at_end().await {} });
            }
            tokio::spawn(server::serve(listener, engine.clone(), proxy));
        })?;
        Ok(Self { engine, address, _serving: serving })
    }

    /// The base URL for clients.
    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }
}

/// The server thread. Dropping it stops the thread and its child processes.
#[derive(Debug)]
struct Serving {
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

/// Starts a thread that runs the engine's clock and the tasks that `begin` spawns.
fn start(engine: Engine, begin: impl FnOnce(&Engine) + Send + 'static) -> io::Result<Serving> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let (stop, stopped) = oneshot::channel();
    let thread = thread::Builder::new().name("lab".to_owned()).spawn(move || {
        runtime.block_on(async move {
            begin(&engine);
            tokio::spawn(async move { engine.run_clock().await });
            // Resolves when the sender is dropped.
            _ = stopped.await;
        });
        runtime.shutdown_background();
    })?;
    Ok(Serving { stop: Some(stop), thread: Some(thread) })
}

impl Drop for Serving {
    /// Joins the thread, so that an MCP server that it started has exited.
    fn drop(&mut self) {
        drop(self.stop.take());
        self.thread.take().map(JoinHandle::join);
    }
}
