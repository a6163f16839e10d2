//! The program with a stopped clock. This test program starts itself as that program, so nothing else has to be built.
//!
//! The guards of a test need one clock, so it is a file: eight bytes with the Unix time in microseconds.

use std::env;
use std::fs::File;
use std::io::Read;
use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;
use std::process::{self, Command};
use std::time::{Duration, UNIX_EPOCH};

use retryscope_tools::guard::Clock;

/// These run [`program`] alone. On one thread, the test runner prints nothing after [`RUNNER_OUTPUT`].
const RUNNER_ARGUMENTS: [&str; 6] =
    ["--exact", "--nocapture", "--quiet", "--test-threads=1", "--", "guard::stopped_clock::program"];
const RUNNER_OUTPUT: &[u8] = b"\nrunning 1 test\n";
/// No test lasts this long. `SQLite` accepts no wait of more than 24 days.
const ENDLESS_WAIT: Duration = Duration::from_hours(1);

#[derive(Debug)]
pub(crate) struct StoppedClock {
    path: PathBuf,
}

impl StoppedClock {
    /// Creates the file, with the present time.
    pub(crate) fn create(path: PathBuf) -> Self {
        let now: i64 = UNIX_EPOCH.elapsed().unwrap().as_micros().try_into().unwrap();
        std::fs::write(&path, now.to_le_bytes()).unwrap();
        Self { path }
    }

    /// Returns the new time.
    pub(crate) fn update(&self, change: impl FnOnce(i64) -> i64) -> i64 {
        let file = File::options().read(true).write(true).open(&self.path).unwrap();
        file.lock().unwrap();
        let mut bytes = [0; 8];
        file.read_exact_at(&mut bytes, 0).unwrap();

        let time = change(i64::from_le_bytes(bytes));
        file.write_all_at(&time.to_le_bytes(), 0).unwrap();
        time
    }

    /// The program on this clock, without arguments. Its output needs [`skip_runner_output`].
    ///
    /// The clock is named by an argument, because the guard tells clients apart by their environment variables.
    pub(crate) fn program(&self) -> Command {
        let mut program = Command::new(env::current_exe().unwrap());
        program.args(RUNNER_ARGUMENTS).arg(&self.path).arg("retryscope");
        program
    }
}

impl Clock for StoppedClock {
    /// Each reading adds a microsecond, because the guard tells the order of events from their times.
    fn now(&self) -> i64 {
        self.update(|time| time + 1)
    }

    fn timeout(&self, limit: Duration) -> Duration {
        limit.max(ENDLESS_WAIT)
    }
}

/// The program's own output, without the lines that the test runner may have printed before it.
pub(crate) fn skip_runner_output(mut output: impl Read) -> impl Read {
    // Whatever the guard prints first is longer than this.
    let mut start = Vec::new();
    output.by_ref().take(RUNNER_OUTPUT.len() as u64).read_to_end(&mut start).unwrap();
    if start == RUNNER_OUTPUT {
        start.clear();
    }
    std::io::Cursor::new(start).chain(output)
}

/// Does nothing, unless [`StoppedClock::program`] has started this process.
#[test]
fn program() {
    let mut arguments = env::args_os().skip(1);
    let is_started_as_program = arguments.by_ref().take(RUNNER_ARGUMENTS.len()).eq(RUNNER_ARGUMENTS);
    if is_started_as_program && let Some(path) = arguments.next() {
        let clock = Box::leak(Box::new(StoppedClock { path: path.into() }));
        process::exit(retryscope::cli::run_program(arguments.collect(), clock).into());
    }
}
