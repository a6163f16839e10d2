//! Merges terminal input and signals into one channel.
//!
//! Two background threads block on input and on signals, so an idle TUI uses no CPU. Either thread ends the process if
//! the event loop does not respond to a termination request.

use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::time::{Duration, Instant};
use std::{io, process, thread};

use crossterm::event::KeyEvent;
use retryscope_platform::input::{InputEvent, read_events};
use retryscope_platform::terminal::{is_closed, may_block_output};
use retryscope_platform::{SIGHUP, Signal, signals};

use super::{output, writer};

/// The time between two checks of whether the event loop has responded to a termination request.
const CHECK_INTERVAL: Duration = Duration::from_millis(300);
/// How long the event loop and the cleanup after it may take. It covers the shutdown of `retryscope lab`, which allows 2 s
/// for its client, 5 s for requests in flight and 5 s for the final count.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(15);

/// The most messages handled before the next frame, so that a flood of them cannot hide the screen.
const BATCH_MAX: usize = 1000;

#[derive(Debug)]
pub(crate) enum InboxMessage {
    Key {
        key: KeyEvent,
        /// The time since the previous key, if that was the same one.
        repeated_after: Option<Duration>,
    },
    /// Any input other than a key.
    Input(InputEvent),
    Signal(Signal),
    ReadError(io::Error),
}

#[derive(Debug)]
pub(crate) struct Inbox {
    sender: Sender<InboxMessage>,
    receiver: Receiver<InboxMessage>,
}

impl Inbox {
    /// Starts listening for signals. Call this before entering raw mode. Otherwise a signal could end the process and
    /// leave the terminal in raw mode.
    pub(crate) fn open() -> io::Result<Self> {
        let (sender, receiver) = mpsc::channel();
        let signal_sender = sender.clone();
        signals::listen(move |signal| match signal {
            Signal::Terminate(number) => terminate(&signal_sender, number),
            // Sending only fails after the event loop has ended.
            other => _ = signal_sender.send(InboxMessage::Signal(other)),
        })?;
        Ok(Self { sender, receiver })
    }

    /// Starts reading input. Call this after entering raw mode, so that no key is read in line mode.
    pub(crate) fn start_reading_input(&self) -> io::Result<()> {
        let sender = self.sender.clone();
        thread::Builder::new().name("keys".to_owned()).spawn(move || forward_input(&sender))?;
        Ok(())
    }

    /// Waits for a message, and returns the pending messages, up to `BATCH_MAX`. The result is empty if `timeout`
    /// passes first. Without a timeout, this waits indefinitely.
    pub(crate) fn wait(&self, timeout: Option<Duration>) -> Vec<InboxMessage> {
        let first = match timeout {
            Some(timeout) => self.receiver.recv_timeout(timeout),
            None => self.receiver.recv().map_err(RecvTimeoutError::from),
        };
        // The inbox holds a sender, so the channel never closes and an error is a timeout.
        let Ok(first) = first else { return Vec::new() };
        std::iter::once(first).chain(self.receiver.try_iter().take(BATCH_MAX - 1)).collect()
    }
}

/// Asks the event loop to exit, and exits the process here if the loop is stuck.
///
/// A loop that is merely slow, as on a busy machine, must get the time to save a quiz or a workshop. If the terminal has
/// stopped reading, the loop goes on [without it](super::writer). The wait then ends early, but only after that save.
fn terminate(sender: &Sender<InboxMessage>, signal: i32) -> ! {
    _ = sender.send(InboxMessage::Signal(Signal::Terminate(signal)));
    let asked_at = Instant::now();
    let mut has_abandoned_terminal = false;
    // The loop's caller normally exits the process during one of these pauses.
    while asked_at.elapsed() < SHUTDOWN_TIMEOUT {
        thread::sleep(CHECK_INTERVAL);
        // The event loop drops its receiver when it ends, and a sender can detect that only by sending. A second request
        // to exit changes nothing.
        let is_loop_running = sender.send(InboxMessage::Signal(Signal::Terminate(signal))).is_ok();
        if !may_block_output() {
            continue;
        }
        if is_loop_running {
            writer::abandon_terminal();
            has_abandoned_terminal = true;
        } else if has_abandoned_terminal {
            // The program has saved its work, and may be stuck in printing its last message.
            break;
        }
    }

    output::force_restore();
    // Shells report a process that a signal has ended as 128 plus the signal's number.
    process::exit(128 + signal)
}

/// Forwards input. A closed terminal ends the program even if `SIGHUP` is ignored.
fn forward_input(sender: &Sender<InboxMessage>) {
    // Keys are timed here, because a slow frame would make a held key look like separate presses.
    let mut last_key: Option<(KeyEvent, Instant)> = None;
    let result = read_events(|event, read_at| {
        let message = match event {
            InputEvent::Key(key) => {
                let repeated_after = match last_key.replace((key, read_at)) {
                    Some((previous, pressed_at)) if previous == key => Some(read_at - pressed_at),
                    _ => None,
                };
                InboxMessage::Key { key, repeated_after }
            }
            other => InboxMessage::Input(other),
        };
        // Keep reading for as long as the event loop receives.
        sender.send(message).is_ok()
    });

    match result {
        Ok(()) => {}
        Err(error) if is_closed(&error) => terminate(sender, SIGHUP),
        Err(error) => _ = sender.send(InboxMessage::ReadError(error)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A flood of input must leave room for drawing frames.
    #[test]
    fn messages_arrive_in_bounded_batches() {
        let (sender, receiver) = mpsc::channel();
        let inbox = Inbox { sender, receiver };
        for _ in 0..BATCH_MAX + 30 {
            inbox.sender.send(InboxMessage::Signal(Signal::Resize)).expect("an open inbox");
        }
        assert_eq!(
            [None, None, Some(Duration::from_millis(1))].map(|timeout| inbox.wait(timeout).len()),
            [BATCH_MAX, 30, 0]
        );
    }
}
