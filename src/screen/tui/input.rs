//! Everything that can happen to a terminal program, as messages in one channel.
//!
//! Two threads sleep until something happens: one reads keys and sees the terminal vanish, one receives signals. The
//! loop in [`super::run`] waits on the channel only, so it costs nothing while nothing happens. Either thread also ends
//! the program where the loop no longer listens.

use std::io;
use std::process;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{Errno, ioctl_fionread};
use rustix::stdio::{stdin, stdout};
use signal_hook::consts::{SIGCONT, SIGHUP, SIGTSTP, SIGWINCH};
use signal_hook::iterator::Signals;

use super::decode::{Decoder, Told};
use super::terminal;
use crate::signals;

/// How long the loop has to end the program itself once it was told to.
const GRACE: Duration = Duration::from_millis(300);
/// How long what comes after the loop may take then: a client of the lab has two seconds to end, and a service behind it five
/// for what it has in hand, and as many to be counted.
const GRACE_AFTERWARDS: Duration = Duration::from_secs(15);

/// How long giving the terminal back may take when the loop did not.
const GRACE_WRITING: Duration = Duration::from_millis(200);

const READ_MAX: usize = 1024;

/// How often a terminal that cannot be polled is looked at.
const LOOK_AGAIN: Duration = Duration::from_millis(20);

/// The most messages handled before the next frame, so that a flood of them cannot hide the screen.
const BATCH_MAX: usize = 1000;

#[derive(Debug)]
pub(super) enum Message {
    Told(Told),
    Resized,
    /// Somebody asked the program to stop until it is continued.
    Stop,
    Continued,
    /// The program has to end, because of this signal or as if by it.
    End(i32),
    Unreadable(io::Error),
}

#[derive(Debug)]
pub(super) struct Inbox {
    sender: Sender<Message>,
    receiver: Receiver<Message>,
}

impl Inbox {
    /// Starts to listen for signals: before the terminal is taken, so that from then on none leaves it behind taken.
    pub(super) fn open() -> io::Result<Self> {
        let (sender, receiver) = mpsc::channel();
        let inbox = Self { sender, receiver };
        let signals = Signals::new(signals::ending().chain([SIGTSTP, SIGCONT, SIGWINCH]))?;
        inbox.start("signals", |sender| receive_signals(signals, &sender))?;
        Ok(inbox)
    }

    /// Starts to read keys: after the terminal is taken, so that no key is read in line mode.
    pub(super) fn read_keys(&self) -> io::Result<()> {
        self.start("keys", |sender| read_keys(&sender))
    }

    /// Waits until something happens, or until `limit` has passed, and takes all that happened so far.
    /// Empty means that the time has passed.
    pub(super) fn wait(&self, limit: Option<Duration>) -> Vec<Message> {
        let first = match limit {
            Some(limit) => self.receiver.recv_timeout(limit),
            None => self.receiver.recv().map_err(RecvTimeoutError::from),
        };
        // The inbox holds a sender itself, so the channel is never closed: an error is the time.
        let Ok(first) = first else { return Vec::new() };
        std::iter::once(first).chain(self.receiver.try_iter().take(BATCH_MAX - 1)).collect()
    }

    fn start(&self, name: &str, work: impl FnOnce(Sender<Message>) + Send + 'static) -> io::Result<()> {
        let sender = self.sender.clone();
        thread::Builder::new().name(name.to_owned()).spawn(move || work(sender))?;
        Ok(())
    }
}

fn receive_signals(mut signals: Signals, sender: &Sender<Message>) {
    for signal in signals.forever() {
        let message = match signal {
            SIGWINCH => Message::Resized,
            SIGTSTP => Message::Stop,
            SIGCONT => Message::Continued,
            ending => end(sender, ending),
        };
        // After the loop has ended there is nothing left to tell, but ending signals still end the program.
        let _ = sender.send(message);
    }
}

/// Tells the loop to end the program, and ends it here where the loop is stuck: in a computation, or in a
/// write to a terminal that nobody reads.
fn end(sender: &Sender<Message>, signal: i32) -> ! {
    if sender.send(Message::End(signal)).is_ok() {
        thread::sleep(GRACE);
    }
    if sender.send(Message::Resized).is_err() {
        // The loop has ended, and whoever ran it ends what else there is.
        thread::sleep(GRACE_AFTERWARDS);
    }
    terminal::restore_within(GRACE_WRITING);
    process::exit(128 + signal)
}

/// Passes keys on, and ends the program, as a hangup would, when the terminal is gone: the signal may be ignored.
fn read_keys(sender: &Sender<Message>) {
    let mut decoder = Decoder::default();
    let mut bytes = [0; READ_MAX];
    loop {
        let all: Vec<Told> = match read(decoder.timeout(), &mut bytes) {
            Ok(None) => decoder.time_out().into_iter().collect(),
            Ok(Some(count)) => bytes[..count].iter().filter_map(|byte| decoder.byte(*byte)).collect(),
            Err(error) if terminal::is_gone(&error) => end(sender, SIGHUP),
            Err(error) => {
                // After the loop has ended there is nobody left to tell.
                let _ = sender.send(Message::Unreadable(error));
                return;
            }
        };
        for told in all {
            if sender.send(Message::Told(told)).is_err() {
                return;
            }
        }
    }
}

/// Waits, for no longer than `limit`, for what the terminal sends, or for its end. Gives how many bytes came; none where
/// the time has passed.
fn read(limit: Option<Duration>, bytes: &mut [u8]) -> io::Result<Option<usize>> {
    let input = stdin();
    let output = stdout();
    let mut terminals = [PollFd::new(&input, PollFlags::IN), PollFd::new(&output, PollFlags::empty())];
    let until = limit.and_then(|limit| Timespec::try_from(limit).ok());
    match poll(&mut terminals, until.as_ref()) {
        Ok(0) => return Ok(None),
        Err(Errno::INTR) => return Ok(Some(0)),
        ready => _ = ready?,
    }
    let says = |flags| terminals.iter().any(|fd| fd.revents().intersects(flags));
    if says(PollFlags::HUP | PollFlags::ERR) {
        return Err(Errno::IO.into());
    }
    if says(PollFlags::NVAL) && !has_sent(limit)? {
        return Ok(None);
    }
    match rustix::io::read(input, bytes) {
        // Some programs leave the terminal in non-blocking mode for whoever comes next.
        Err(Errno::INTR | Errno::AGAIN) => Ok(Some(0)),
        // A program whose shell was killed is left in the background, where reading fails for ever, with this error,
        // although the terminal is still there.
        Ok(0) => Err(Errno::IO.into()),
        count => Ok(Some(count?)),
    }
}

/// Waits as [`read`] does, by looking again and again: macOS cannot poll `/dev/tty`, and says that it is not valid.
fn has_sent(limit: Option<Duration>) -> io::Result<bool> {
    let mut waited = Duration::ZERO;
    while limit.is_none_or(|limit| waited < limit) {
        // Only a terminal that is there has a size.
        terminal::size().map_err(|_| Errno::IO)?;
        if ioctl_fionread(stdin())? > 0 {
            return Ok(true);
        }
        thread::sleep(LOOK_AGAIN);
        waited += LOOK_AGAIN;
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// All that happened meanwhile is taken at once, but for what would hide the screen.
    #[test]
    fn a_flood_leaves_room_for_a_frame_and_the_time_passes_without_a_message() {
        let (sender, receiver) = mpsc::channel();
        let inbox = Inbox { sender, receiver };
        for _ in 0..BATCH_MAX + 30 {
            inbox.sender.send(Message::Resized).expect("an open inbox");
        }
        assert_eq!(
            [None, None, Some(Duration::from_millis(1))].map(|limit| inbox.wait(limit).len()),
            [BATCH_MAX, 30, 0]
        );
    }
}
