//! The lab: a payment service on this machine, for real clients, that keeps the promise of a contract and is struck by
//! the faults of the simulator.
//!
//! What is decided is decided by [`sim::live`](crate::sim::live), which is the simulator without its harness. Here is what surrounds it:
//! the clock, the connections, the client as a child, the record.

pub mod ask;
pub mod child;
mod dial;
pub(crate) mod dialect;
pub mod engine;
mod form;
pub mod mcp;
pub mod piped;
mod plain;
pub(crate) mod proxy;
pub mod result;
pub mod save;
pub mod scale;
pub mod server;
pub mod session;
mod stripe;
pub mod tell;
pub mod upstream;
pub(crate) mod watch;
pub mod watched;

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::thread::{self, JoinHandle};

use tokio::runtime::Builder;
use tokio::sync::oneshot;

use engine::{Engine, Setup};
use proxy::Proxy;
use upstream::Upstream;

/// A lab that serves. Dropped, it serves no more.
#[derive(Debug)]
pub struct Lab {
    /// The run behind it.
    pub engine: Engine,
    /// Where it serves.
    pub address: SocketAddr,
    _serving: Serving,
}

impl Lab {
    /// Opens the port and serves, on a thread of its own: as a service, or in front of one.
    pub fn open(address: SocketAddr, setup: Setup, upstream: Option<Upstream>) -> io::Result<Self> {
        let listener = server::listen(address)?;
        let address = listener.local_addr()?;
        let engine = Engine::new(setup);
        let proxy = upstream.map(|upstream| Arc::new(Proxy::new(upstream, engine.clone())));
        let counts = proxy.clone().map(Proxy::count_in_the_end);
        let serving = start(engine.clone(), move |engine| {
            counts.map(tokio::spawn);
            tokio::spawn(server::serve(listener, engine.clone(), proxy));
        })?;
        Ok(Self { engine, address, _serving: serving })
    }

    /// Its address, as clients write it.
    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }
}

/// Dropped, the lab serves no more, and what it started has ended.
#[derive(Debug)]
struct Serving {
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

/// Starts a thread on which time passes for a run, and what `begin` spawns is served.
fn start(engine: Engine, begin: impl FnOnce(&Engine) + Send + 'static) -> io::Result<Serving> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let (stop, stopped) = oneshot::channel();
    let thread = thread::Builder::new().name("lab".to_owned()).spawn(move || {
        runtime.block_on(async move {
            begin(&engine);
            tokio::spawn(async move { engine.keep_time().await });
            // Nothing ever comes: whoever could stop it is gone.
            _ = stopped.await;
        });
        runtime.shutdown_background();
    })?;
    Ok(Serving { stop: Some(stop), thread: Some(thread) })
}

impl Drop for Serving {
    /// Waits for the thread: a server that it started is ended by it.
    fn drop(&mut self) {
        drop(self.stop.take());
        self.thread.take().map(JoinHandle::join);
    }
}
