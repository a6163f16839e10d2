//! Looks at standard input without taking its bytes. The end of the input counts as readable.

use std::io::{self, BufRead as _};

/// Always false, because a look at a pipe would block while another thread waits to read it.
#[must_use]
pub const fn is_readable() -> bool {
    false
}

/// Blocks until a read would return at once.
pub fn wait_until_readable() {
    _ = io::stdin().lock().fill_buf();
}
