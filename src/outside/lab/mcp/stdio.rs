//! MCP over stdio: a message a line, and nothing else on the way out.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::sync::Arc;
use std::thread::{Builder, JoinHandle};

use serde::Deserialize;
use serde_json::Value;
use tokio::sync::mpsc::{Receiver, Sender, channel};

use super::door::{Ended, Mcp, unless};
use super::rpc::{self, Code, wrong};
use super::sessions::Session;
use crate::lab::engine::Engine;

/// How many messages wait at most, in either direction, before whoever sends them waits as well.
const WAITING_MAX: usize = 64;

/// How many times the length that a message may have is looked at for its id.
const LOOKED_AT: u64 = 4;

/// A line that came in; or the answer to one that is longer than any message, or no text, with the id of that message.
pub(super) type Line = Result<String, Value>;

/// Two pipes with somebody on their other end, read and written on threads of their own, since pipes make one wait.
#[derive(Debug)]
pub struct Pipes {
    pub(super) from: Receiver<Line>,
    pub(super) to: Sender<String>,
}

impl Pipes {
    /// Passes messages of at most so many bytes. The thread ends once nobody has anything more to say, and all is written.
    pub fn open(
        from: impl Read + Send + 'static,
        mut to: impl Write + Send + 'static,
        bytes_max: usize,
    ) -> io::Result<(Self, JoinHandle<()>)> {
        let (came, lines) = channel(WAITING_MAX);
        let (say, mut said) = channel::<String>(WAITING_MAX);
        let read = move || read_lines(BufReader::new(from), bytes_max, |line| came.blocking_send(line).is_ok());
        Builder::new().spawn(read)?;
        let writes = Builder::new().spawn(move || {
            while let Some(line) = said.blocking_recv() {
                if writeln!(to, "{line}").and_then(|()| to.flush()).is_err() {
                    // Whoever read it has gone.
                    break;
                }
            }
        })?;
        Ok((Self { from: lines, to: say }, writes))
    }

    /// Serves the client until it goes, or its session is dropped.
    pub async fn serve(mut self, engine: Engine) {
        let mcp = Mcp::new(engine);
        let session = Arc::new(Session::default());
        while let Some(Some(line)) = unless(session.over.notified(), self.from.recv()).await {
            let message = line.and_then(|line| rpc::read(line.as_bytes())).map_err(Some);
            let call = match message.and_then(|message| mcp.hear(&session, message)) {
                Ok(call) => call,
                Err(None) => continue,
                Err(Some(answer)) if self.to.send(answer.to_string()).await.is_ok() => continue,
                Err(Some(_)) => break,
            };
            let mcp = mcp.clone();
            let session = Arc::clone(&session);
            let to = self.to.clone();
            tokio::spawn(async move {
                let tell = to.clone();
                // What is told on the way may be left out where the client does not read.
                let tell = move |value: Value| _ = tell.try_send(value.to_string());
                match mcp.carry_out(call, tell, None).await {
                    Ended::Answer(value) => _ = to.send(value.to_string()).await,
                    Ended::Dropped(true) => session.end(),
                    Ended::Stopped | Ended::Dropped(false) => {}
                }
            });
        }
        session.end();
    }
}

/// Reads lines of at most so many bytes, until there are no more or nobody takes them.
fn read_lines(mut from: impl BufRead, bytes_max: usize, mut take: impl FnMut(Line) -> bool) {
    let looked_at = LOOKED_AT * bytes_max as u64;
    let mut line = Vec::new();
    while from.by_ref().take(looked_at).read_until(b'\n', &mut line).is_ok_and(|n| n > 0) {
        let has_ended = line.ends_with(b"\n");
        let taken = if line.len() > bytes_max + usize::from(has_ended) {
            if !has_ended {
                _ = from.skip_until(b'\n');
            }
            // Whoever waits for what it answers, or for an answer to it, knows it by its id alone.
            let id = serde_json::from_slice(&line).map_or(Value::Null, |Identified { id }| id);
            let message = format!("found a line of more than {bytes_max} bytes, allowed: at most that many");
            take(Err(wrong(Code::Request, &id, &message)))
        } else if let Ok(text) = std::str::from_utf8(&line) {
            text.trim().is_empty() || take(Ok(text.trim_end_matches(['\r', '\n']).to_owned()))
        } else {
            take(Err(wrong(Code::Parse, &Value::Null, "found bytes that are no UTF-8")))
        };
        if !taken {
            return;
        }
        line = Vec::new();
    }
}

/// What is looked at of a message that is too long.
#[derive(Deserialize)]
struct Identified {
    #[serde(default)]
    id: Value,
}
