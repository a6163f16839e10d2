//! What a panic does to the terminal.
//!
//! A message on the alternate screen would vanish with that screen, so a panic normally restores the terminal first.
//! Inside [`contain_panic`], it becomes an error instead, and the program goes on.

use std::cell::Cell;
use std::{panic, process, thread};

use super::output;

/// The standard library's exit status for a panic.
const EXIT_PANIC: i32 = 101;

thread_local! {
    /// Whether this thread is inside [`contain_panic`].
    static IS_CATCHING_PANICS: Cell<bool> = const { Cell::new(false) };
}

/// Installs a panic hook that restores the terminal before the message is printed.
///
/// The calling thread unwinds as usual. A panic in another thread exits the process, which could otherwise wait for
/// that thread forever.
pub(crate) fn restore_on_panic() {
    let default_hook = panic::take_hook();
    let calling_thread = thread::current().id();
    panic::set_hook(Box::new(move |info| {
        if IS_CATCHING_PANICS.get() {
            return;
        }
        output::restore();
        default_hook(info);
        if thread::current().id() != calling_thread {
            process::exit(EXIT_PANIC);
        }
    }));
}

/// Runs `work`, and returns the message if it panics. Such a panic leaves the terminal and the process alone.
///
/// The caller must discard whatever `work` was changing.
pub fn contain_panic<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    let was_catching = IS_CATCHING_PANICS.replace(true);
    let result = panic::catch_unwind(panic::AssertUnwindSafe(work));
    IS_CATCHING_PANICS.set(was_catching);
    result.map_err(|payload| {
        let formatted = payload.downcast_ref::<String>().map(String::as_str);
        formatted.or(payload.downcast_ref::<&str>().copied()).unwrap_or("a panic without a message").to_owned()
    })
}
