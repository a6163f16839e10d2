//! A lab that has no screen, looked at from another terminal: through a socket that only this user can open.
//!
//! What goes through it is the record of the run, line by line as it grows, and the run's time in between:
//! `{"now":1250}`. A fresh run begins with another first line. What comes back is what a screen's keys do:
//! `{"arm":"lost-ack"}` and `{"fresh":true}`.

use std::fmt::Write as _;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use retryscope_platform::files;
use retryscope_platform::ipc::{Listener, ServerStream};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader, ReadHalf, WriteHalf};
use tokio::sync::Semaphore;

use super::engine::Engine;
use super::mcp::door::unless;
use super::save::Follower;
use crate::model::text::cause;
use crate::model::{Fault, Text};

/// How often what has happened is passed on: soon enough for the eye.
pub(crate) const LOOK_EVERY: Duration = Duration::from_millis(30);
const WATCHERS_MAX: usize = 8;
/// The most that a watcher may say: far more keys than anybody presses.
const SAID_BYTES_MAX: u64 = 1024 * 1024;
const ENDING: &str = "sock";

/// A socket on which a lab can be watched. Dropped, it is gone.
#[derive(Debug)]
pub(crate) struct Socket(PathBuf);

impl Socket {
    /// Opens one, named after this process; to be [served](serve) where the lab serves.
    pub(crate) fn open() -> Result<(Self, Listener), String> {
        let folder = files::runtime_dir().map_err(|error| error.to_string())?;
        let path = folder.join(format!("lab-{}.{ENDING}", std::process::id()));
        let problem = |error: io::Error| format!("{}: no socket can be opened there ({})", shown(&path), cause(&error));
        // One of the same name is left from a process that ended hard.
        _ = fs::remove_file(&path);
        let listener = Listener::bind(&path).map_err(problem)?;
        Ok((Self(path), listener))
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        _ = fs::remove_file(&self.0);
    }
}

pub(super) fn shown(path: &Path) -> Text {
    Text::new(&path.to_string_lossy())
}

/// The sockets of all labs of this user that can be watched, the newest first.
pub(crate) fn sockets() -> Result<Vec<PathBuf>, String> {
    let folder = files::runtime_dir().map_err(|error| error.to_string())?;
    let listed = fs::read_dir(&folder).map_err(|error| format!("{}: {}", shown(&folder), cause(&error)))?;
    let mut all: Vec<_> = listed
        .filter_map(|entry| {
            let path = entry.ok()?.path();
            let made = fs::symlink_metadata(&path).ok()?.modified().ok()?;
            (path.extension()? == ENDING).then_some((made, path))
        })
        .collect();
    all.sort();
    Ok(all.into_iter().rev().map(|(_, path)| path).collect())
}

/// Serves those who look, for as long as anyone awaits this.
pub(crate) async fn serve(listener: Listener, engine: Engine) -> io::Result<()> {
    let slots = Arc::new(Semaphore::new(WATCHERS_MAX));
    loop {
        let Ok(stream) = listener.accept().await else {
            tokio::time::sleep(LOOK_EVERY).await;
            continue;
        };
        let Ok(slot) = Arc::clone(&slots).try_acquire_owned() else { continue };
        let engine = engine.clone();
        tokio::spawn(async move {
            let (from, to) = tokio::io::split(stream);
            // Who has gone says no more. Writing alone tells that late: nothing is told while the clock stands still.
            _ = unless(listen(from, engine.clone()), tell(to, &engine)).await;
            drop(slot);
        });
    }
}

async fn tell(mut to: WriteHalf<ServerStream>, engine: &Engine) -> io::Result<()> {
    let mut follower = Follower::default();
    let mut told = None;
    loop {
        let (mut lines, _, now) = follower.catch_up(engine);
        if !lines.is_empty() || told != Some(now) {
            told = Some(now);
            _ = writeln!(lines, "{}", json!({ "now": now.as_ms() }));
            to.write_all(lines.as_bytes()).await?;
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

/// Does what the keys of a watcher's screen say.
async fn listen(from: ReadHalf<ServerStream>, engine: Engine) {
    let mut lines = BufReader::new(from.take(SAID_BYTES_MAX)).lines();
    while let Ok(Some(line)) = lines.next_line().await {
        let said: Value = serde_json::from_str(&line).unwrap_or_default();
        if said["fresh"] == true {
            engine.begin_anew(None);
        }
        if let Some(fault) = said["arm"].as_str().and_then(Fault::preset) {
            engine.arm(&fault);
        }
    }
}
