//! Looks at standard input without taking its bytes. The end of the input counts as readable.

use rustix::event::{PollFd, PollFlags, Timespec, poll};

/// Whether a read would return at once.
#[must_use]
pub fn is_readable() -> bool {
    poll_input(Some(&Timespec::default()))
}

/// Blocks until a read would return at once.
pub fn wait_until_readable() {
    poll_input(None);
}

fn poll_input(timeout: Option<&Timespec>) -> bool {
    let mut input = [PollFd::from_borrowed_fd(rustix::stdio::stdin(), PollFlags::IN)];
    rustix::io::retry_on_intr(|| poll(&mut input, timeout)).is_ok_and(|ready| ready > 0)
}
