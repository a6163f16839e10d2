//! A lab in another process, as it is seen through its socket.

use std::io::{BufRead as _, BufReader, ErrorKind, Write as _};
use std::thread;
use std::time::{Duration, Instant};

use retryscope_platform::ipc::{self, ClientStream};
use serde_json::{Value, json};

use super::engine::take_up;
use super::watch;
use crate::model::text::cause;
use crate::model::{Fault, Time};
use crate::trace::Trace;
use crate::trace::feed::Feed;
use crate::trace::record::Reader;

/// How long a lab that is joined may take to say what it is.
const PATIENCE: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub struct Watched {
    lab: BufReader<ClientStream>,
    /// What has come of the present line.
    line: Vec<u8>,
    reader: Reader,
    runs: u32,
    now: Time,
    ended: Option<String>,
}

impl Watched {
    /// Joins the lab that was begun last; with its present run.
    pub fn join() -> Result<(Self, Trace), String> {
        for path in watch::sockets()? {
            match ipc::connect(&path).and_then(|lab| lab.set_nonblocking(true).map(|()| lab)) {
                Ok(lab) => return Self::over(lab),
                // Whoever opened it is gone.
                Err(error) if matches!(error.kind(), ErrorKind::ConnectionRefused | ErrorKind::NotFound) => {
                    _ = std::fs::remove_file(&path);
                }
                Err(error) => return Err(format!("{}: {}", watch::shown(&path), cause(&error))),
            }
        }
        Err("no lab of this user can be watched; start one with retryscope lab --mcp-stdio".to_owned())
    }

    /// Waits until the lab has said what it is.
    fn over(lab: ClientStream) -> Result<(Self, Trace), String> {
        let lab = BufReader::new(lab);
        let reader = Reader::default();
        let began = Instant::now();
        let mut watched = Self { lab, line: Vec::new(), reader, runs: 0, now: Time::ZERO, ended: None };
        while began.elapsed() < PATIENCE {
            watched.take_all();
            if let Some(trace) = watched.reader.so_far().cloned() {
                return Ok((watched, trace));
            }
            if let Some(problem) = watched.ended {
                return Err(problem);
            }
            thread::sleep(watch::LOOK_EVERY);
        }
        Err("the lab says nothing".to_owned())
    }

    /// Why nothing more comes; none while it goes on.
    pub fn ended(&self) -> Option<&str> {
        self.ended.as_deref()
    }

    fn take_all(&mut self) {
        while self.ended.is_none() {
            match self.lab.read_until(b'\n', &mut self.line) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Ok(_) if self.line.ends_with(b"\n") => {
                    let line = std::mem::take(&mut self.line);
                    self.take(String::from_utf8_lossy(&line).trim_end());
                }
                _ => self.ended = Some("The lab has ended.".to_owned()),
            }
        }
    }

    fn take(&mut self, line: &str) {
        if line.starts_with(r#"{"now""#) {
            let said: Value = serde_json::from_str(line).unwrap_or_default();
            self.now = said["now"].as_u64().map_or(self.now, Time::from_ms);
            return;
        }
        if line.starts_with(r#"{"run""#) {
            (self.reader, self.now) = (Reader::default(), Time::ZERO);
            self.runs += 1;
        }
        if let Err(errors) = self.reader.line(line) {
            self.ended = Some(format!("What the lab says cannot be read: {errors}"));
        }
    }

    fn say(&mut self, what: &Value) {
        // Where the lab has gone, reading says so.
        _ = writeln!(self.lab.get_mut(), "{what}");
    }
}

impl Feed for Watched {
    fn catch_up(&mut self, trace: &mut Trace, run: &mut u32) -> Time {
        self.take_all();
        if let Some(seen) = self.reader.so_far() {
            take_up(trace, run, self.runs, seen);
        }
        self.now
    }

    fn arm(&mut self, fault: &Fault) {
        self.say(&json!({ "arm": fault.name.as_str() }));
    }

    fn begin_anew(&mut self) {
        self.say(&json!({ "fresh": true }));
    }

    fn says(&self) -> String {
        self.ended().unwrap_or("A lab in another terminal").to_owned()
    }
}
