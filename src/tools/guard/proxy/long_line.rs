//! Handles a message from the server that is so long that the [transport](super::transport) delivers it in pieces.
//!
//! Each message is one line. A result of many megabytes, such as a file's content, should not have to fit in memory. So
//! the guard *streams* the pieces straight to the client if it can. If it needs to read the message, it *collects* the
//! pieces. If a message is meant only for the guard but is too long to collect, the guard *discards* it.
//!
//! A [send](crate::guard) has an id of the guard's own, and a relayed request keeps the client's. So the choice depends
//! on the message's `id`, which [`IdScanner`] looks for:
//!
//! | The message responds to | Up to [`MESSAGE_BYTES_MAX`] | Longer |
//! |---|---|---|
//! | A send, or the guard's own `tools/list` | Collect | Discard |
//! | A relayed `tools/list`, or a relayed request about a task | Collect | Stream |
//! | Any other relayed request | Stream | Stream |
//!
//! The guard *inspects* the responses in the second row, to learn which tools write and how a task has ended.

use std::io::{self, Write as _};
use std::sync::mpsc::{Receiver, RecvTimeoutError};

use serde_json::Value;

use super::id_scanner::IdScanner;
use super::transport::MESSAGE_BYTES_MAX;
use super::{POLL_INTERVAL, Proxy, RelayedRequest, log_problem};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Handling {
    /// Keep the pieces, and read the message at its end. Each further piece can change this choice.
    Collect,
    /// Write each piece to the client at once.
    Stream,
    /// Drop the pieces. The message is for the guard, but too long to read.
    Discard,
}

impl Proxy<'_> {
    /// No other message can go to the client in the middle of a line, so this returns only at its end.
    pub(super) fn on_long_line(&mut self, pieces: &Receiver<Vec<u8>>) {
        self.release_held_responses();
        let mut scanner = IdScanner::default();
        let mut handling = Handling::Collect;
        let mut line = Vec::new();
        let mut has_line_break = false;
        while let Some(piece) = self.next_piece(pieces) {
            scanner.scan(&piece);
            has_line_break = piece.ends_with(b"\n");
            line.extend(piece);
            if handling == Handling::Collect {
                let message_bytes = if has_line_break { line.len() - 1 } else { line.len() };
                handling = match &scanner.id {
                    Some(id) => self.choose_handling(id, message_bytes),
                    None => self.choose_handling_without_id(message_bytes),
                };
            }
            match handling {
                Handling::Collect => {}
                Handling::Stream => self.stream(&std::mem::take(&mut line)),
                Handling::Discard => line = Vec::new(),
            }
        }

        // A missing id becomes `null`, which no valid request has.
        let id = scanner.id.unwrap_or_default();
        match handling {
            Handling::Collect => self.on_server_line(String::from_utf8_lossy(line.trim_ascii_end()).into_owned()),
            Handling::Stream => {
                // The line was cut short. End it, or the guard's next message would become part of it.
                if !has_line_break {
                    self.stream(b"\n");
                }
                self.end_request_unread(&id);
            }
            Handling::Discard => self.end_request_unread(&id),
        }
    }

    /// Stops tracking a request whose response was streamed or discarded. The outcome of a send becomes unknown.
    fn end_request_unread(&mut self, id: &Value) {
        self.outdate_results_if_relayed_write_ended(id);
        self.relayed_requests.remove(id);
        self.background_task_requests.remove(id);
        if self.open_sends.contains_key(id) {
            log_problem(&format!(
                "cannot record a result of more than {MESSAGE_BYTES_MAX} bytes; if the tool only reads, pass --read-tool"
            ));
        }
        self.end_guard_request_unread(id, &format!("it has more than {MESSAGE_BYTES_MAX} bytes"));
    }

    /// `None` at the end of the line, or after a signal.
    fn next_piece(&self, pieces: &Receiver<Vec<u8>>) -> Option<Vec<u8>> {
        loop {
            match pieces.recv_timeout(POLL_INTERVAL) {
                Ok(piece) => return Some(piece),
                Err(RecvTimeoutError::Disconnected) => return None,
                Err(RecvTimeoutError::Timeout) if self.caught_signal().is_some() => return None,
                Err(RecvTimeoutError::Timeout) => {}
            }
        }
    }

    fn choose_handling(&self, id: &Value, message_bytes: usize) -> Handling {
        let fits = message_bytes <= MESSAGE_BYTES_MAX;
        // The client does not know the guard's ids, so it could not use this response as it is.
        if self.is_guard_request_id(id) {
            return if fits { Handling::Collect } else { Handling::Discard };
        }

        let needs_inspection = self.background_task_requests.contains_key(id)
            || matches!(self.relayed_requests.get(id), Some(RelayedRequest::ToolList));
        if needs_inspection && fits { Handling::Collect } else { Handling::Stream }
    }

    /// The TypeScript SDK writes the id last. Until it arrives, the message may answer any open request.
    fn choose_handling_without_id(&self, message_bytes: usize) -> Handling {
        let may_be_for_guard = !self.open_sends.is_empty() || self.tool_discovery.is_listing();
        let may_need_inspection = !self.background_task_requests.is_empty()
            || self.relayed_requests.values().any(|request| matches!(request, RelayedRequest::ToolList));
        if (may_be_for_guard || may_need_inspection) && message_bytes <= MESSAGE_BYTES_MAX {
            return Handling::Collect;
        }

        // Discard the message only if it cannot be for the client. Streaming it by mistake does no harm, because the
        // client ignores a response with one of the guard's ids.
        let may_be_for_client = !self.relayed_requests.is_empty();
        if may_be_for_guard && !may_be_for_client { Handling::Discard } else { Handling::Stream }
    }

    fn stream(&mut self, bytes: &[u8]) {
        let mut output = io::stdout().lock();
        self.is_client_open &= output.write_all(bytes).and_then(|()| output.flush()).is_ok();
    }
}
