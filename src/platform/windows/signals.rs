//! Console control events. Ctrl-C and Ctrl-Break both count as `SIGINT`.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;

use parking_lot::Mutex;

use crate::Signal;

const SIGINT: u8 = 2;

type Handler = Arc<dyn Fn(Signal) + Send + Sync>;

/// The crate `ctrlc` allows one handler per process, which calls all of these.
static HANDLERS: Mutex<Vec<Handler>> = Mutex::new(Vec::new());

/// Does nothing: Windows needs no set-up.
pub fn init() {}

/// Calls `handler` on a background thread for every control event from now on.
pub fn listen(handler: impl Fn(Signal) + Send + Sync + 'static) -> io::Result<()> {
    let mut handlers = HANDLERS.lock();
    if handlers.is_empty() {
        ctrlc::set_handler(|| raise(SIGINT.into())).map_err(io::Error::other)?;
    }
    handlers.push(Arc::new(handler));
    Ok(())
}

/// Catches control events. The returned value holds 0 until an event arrives, and then 2 (`SIGINT`).
pub fn record_termination() -> Arc<AtomicUsize> {
    let latest = Arc::new(AtomicUsize::new(0));
    let shared = Arc::clone(&latest);
    _ = listen(move |_| shared.store(SIGINT.into(), Ordering::SeqCst));
    latest
}

/// Returns a flag that the first Ctrl-C sets. A second Ctrl-C ends the process.
pub fn interrupt_flag() -> io::Result<Arc<AtomicBool>> {
    let interrupted = Arc::new(AtomicBool::new(false));
    let shared = Arc::clone(&interrupted);
    listen(move |_| {
        if shared.swap(true, Ordering::SeqCst) {
            std::process::exit(128 + i32::from(SIGINT));
        }
    })?;
    Ok(interrupted)
}

/// Delivers a termination signal to every handler. Each gets its own thread, because a handler may block.
pub fn raise(signal: i32) {
    for handler in HANDLERS.lock().iter().cloned() {
        _ = thread::Builder::new().spawn(move || handler(Signal::Terminate(signal)));
    }
}

/// Always false: Windows shells cannot suspend and resume a program.
pub fn has_job_control() -> bool {
    false
}

/// Always fails; see [`has_job_control`].
pub fn request_suspend() -> io::Result<()> {
    suspend()
}

/// Always fails; see [`has_job_control`].
pub fn suspend() -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}
