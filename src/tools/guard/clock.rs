//! The guard's clock, which a test can stop so that its result does not depend on the machine's speed.
//!
//! All guards of a journal compare their times, so they need one clock. A test therefore keeps the stopped clock in a
//! file beside the journal, such as `guard.db-test-clock`, as eight bytes of a little-endian [`Timestamp`]. To let time
//! pass, it locks the file, and adds to that number. No command creates this file.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::record::Timestamp;

/// What [`timeout`] returns while the clock is stopped. `SQLite` accepts no wait of more than 24 days.
const TIMEOUT_IF_STOPPED: Duration = Duration::from_hours(1);

static STOPPED_CLOCK: OnceLock<PathBuf> = OnceLock::new();

/// From now on, this process reads the stopped clock of the journal, if it has one.
pub(super) fn follow_journal(journal: &Path) {
    let mut path = journal.as_os_str().to_owned();
    path.push("-test-clock");
    if Path::new(&path).is_file() {
        _ = STOPPED_CLOCK.set(path.into());
    }
}

pub(super) fn now() -> Timestamp {
    if let Some(Ok(time)) = STOPPED_CLOCK.get().map(|path| read_stopped_clock(path)) {
        return time;
    }
    let elapsed = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    elapsed.as_micros().try_into().unwrap_or_default()
}

/// The limit for a wait that is measured in real time, such as the wait for the server's exit. While the clock is
/// stopped, no such wait runs out within a test.
pub(super) fn timeout(limit: Duration) -> Duration {
    if STOPPED_CLOCK.get().is_some() { limit.max(TIMEOUT_IF_STOPPED) } else { limit }
}

/// Each reading adds a microsecond, because the guard tells the order of events from their times.
fn read_stopped_clock(path: &Path) -> io::Result<Timestamp> {
    let mut file = File::options().read(true).write(true).open(path)?;
    file.lock()?;
    let mut bytes = [0; 8];
    file.read_exact(&mut bytes)?;

    let time = Timestamp::from_le_bytes(bytes).saturating_add(1);
    file.rewind()?;
    file.write_all(&time.to_le_bytes())?;
    Ok(time)
}
