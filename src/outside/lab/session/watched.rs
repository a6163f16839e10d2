//! The client side of `lab --watch`: follows a lab in another process through a local socket.
//!
//! The lab sends JSON lines. `{"run":…}` starts a run's record, and `{"now":1250}` is its time in milliseconds.

use std::io::{BufRead as _, BufReader, ErrorKind, Write as _};
use std::thread;
use std::time::{Duration, Instant};

use retryscope_core::model::{Fault, Time};
use retryscope_core::trace::Trace;
use retryscope_core::trace::feed::Feed;
use retryscope_core::trace::record::Reader;
use retryscope_platform::ipc::{self, ClientStream};
use serde_json::{Value, json};

use super::watch::{self, WatchError};
use crate::lab::engine::sync_trace;

/// How long to wait for a lab's first line.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub struct RemoteLab {
    lab: BufReader<ClientStream>,
    /// The part of the current line that has arrived.
    line: Vec<u8>,
    reader: Reader,
    runs: u32,
    now: Time,
    ended: Option<String>,
}

impl RemoteLab {
    /// Connects to the most recently started lab and returns its current run.
    pub fn join() -> Result<(Self, Trace), String> {
        Self::connect().map_err(|error| error.to_string())
    }

    fn connect() -> Result<(Self, Trace), WatchError> {
        for path in watch::sockets()? {
            match ipc::connect(&path).and_then(|lab| lab.set_nonblocking(true).map(|()| lab)) {
                Ok(lab) => return Self::handshake(lab),
                // The socket is stale.
                Err(error) if matches!(error.kind(), ErrorKind::ConnectionRefused | ErrorKind::NotFound) => {
                    _ = std::fs::remove_file(&path);
                }
                Err(error) => return Err(WatchError::Open(path, error)),
            }
        }
        Err(WatchError::NoLab)
    }

    /// Waits for the record's header.
    fn handshake(lab: ClientStream) -> Result<(Self, Trace), WatchError> {
        let lab = BufReader::new(lab);
        let reader = Reader::default();
        let began = Instant::now();
        let mut watched = Self { lab, line: Vec::new(), reader, runs: 0, now: Time::ZERO, ended: None };
        while began.elapsed() < CONNECT_TIMEOUT {
            watched.read_available();
            if let Some(trace) = watched.reader.so_far().cloned() {
                return Ok((watched, trace));
            }
            if let Some(problem) = watched.ended {
                return Err(WatchError::Ended(problem));
            }
            thread::sleep(watch::SEND_INTERVAL);
        }
        Err(WatchError::NoResponse)
    }

    /// The reason why the stream ended, if it has.
    pub fn ended(&self) -> Option<&str> {
        self.ended.as_deref()
    }

    fn read_available(&mut self) {
        while self.ended.is_none() {
            match self.lab.read_until(b'\n', &mut self.line) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Ok(_) if self.line.ends_with(b"\n") => {
                    let line = std::mem::take(&mut self.line);
                    self.handle_line(String::from_utf8_lossy(&line).trim_end());
                }
                _ => self.ended = Some("The lab has ended.".to_owned()),
            }
        }
    }

    fn handle_line(&mut self, line: &str) {
        if line.starts_with(r#"{"now""#) {
            let message: Value = serde_json::from_str(line).unwrap_or_default();
            self.now = message["now"].as_u64().map_or(self.now, Time::from_ms);
            return;
        }
        if line.starts_with(r#"{"run""#) {
            self.reader = Reader::default();
            self.now = Time::ZERO;
            self.runs += 1;
        }
        if let Err(errors) = self.reader.line(line) {
            self.ended = Some(format!("Cannot read the lab's events: {errors}"));
        }
    }

    fn send(&mut self, command: &Value) {
        // The next read reports a closed connection.
        _ = writeln!(self.lab.get_mut(), "{command}");
    }
}

impl Feed for RemoteLab {
    fn catch_up(&mut self, trace: &mut Trace, run: &mut u32) -> Time {
        self.read_available();
        if let Some(seen) = self.reader.so_far() {
            sync_trace(trace, run, self.runs, seen);
        }
        self.now
    }

    fn arm(&mut self, fault: &Fault) {
        self.send(&json!({ "arm": fault.name.as_str() }));
    }

    fn begin_anew(&mut self) {
        self.send(&json!({ "fresh": true }));
    }

    fn says(&self) -> String {
        self.ended().unwrap_or("A lab in another terminal").to_owned()
    }
}
