//! Lists the server's tools if the client calls one without having listed it, as a client with a cached list does.

use std::time::{Duration, Instant};

use serde_json::Value;

use super::{OPEN_CALLS_MAX, Proxy};
use crate::guard::record::Timestamp;
use crate::guard::tools::is_read_tool;
use crate::mcp::client::{Session, next_cursor};
use crate::mcp::message::Message;

/// After this time, calls go ahead, and unlisted tools are guarded.
const LIST_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, Default)]
pub(super) enum Discovery {
    #[default]
    NotStarted,
    Listing {
        started: Instant,
        /// Speaks as the client, whose connection the requests share.
        session: Box<Session>,
        /// The calls that wait for the list, with their arrival times.
        held: Vec<(Message, Timestamp)>,
    },
    Done,
}

impl Discovery {
    pub(super) const fn is_holding(&self) -> bool {
        matches!(self, Self::Listing { .. })
    }

    /// Drops a held call. Returns whether there was one.
    pub(super) fn cancel(&mut self, id: &Value) -> bool {
        let Self::Listing { held, .. } = self else { return false };
        held.extract_if(.., |(call, _)| call.id() == id).count() > 0
    }
}

impl Proxy<'_> {
    /// Returns the call unless it has to wait for the list.
    pub(super) fn hold_until_listed(&mut self, call: Message, at: Timestamp) -> Option<Message> {
        let name = call.tool().unwrap_or_default();
        match &mut self.discovery {
            Discovery::Listing { held, .. } if held.len() < OPEN_CALLS_MAX => held.push((call, at)),
            Discovery::NotStarted if self.catalog.get(name).is_none() && !is_read_tool(name, self.options) => {
                let session = Box::new(Session::like(&call));
                self.request_list(&session, None);
                self.discovery = Discovery::Listing { started: Instant::now(), session, held: vec![(call, at)] };
            }
            // Too many calls are waiting, so all go ahead without the list.
            Discovery::Listing { .. } => {
                self.end_discovery();
                return Some(call);
            }
            Discovery::NotStarted | Discovery::Done => return Some(call),
        }
        None
    }

    /// Takes the response to the guard's own `tools/list`.
    pub(super) fn continue_discovery(&mut self, response: &Message) {
        let Discovery::Listing { session, .. } = &self.discovery else { return };
        if let Some(cursor) = next_cursor(response) {
            self.request_list(&session.clone(), Some(cursor));
        } else {
            self.end_discovery();
        }
    }

    pub(super) fn expire_discovery(&mut self) {
        if matches!(self.discovery, Discovery::Listing { started, .. } if started.elapsed() >= LIST_TIMEOUT) {
            self.end_discovery();
        }
    }

    /// The server has changed its tools, so one that was read-only may now write.
    pub(super) fn forget_tools(&mut self) {
        self.catalog.clear();
        if !self.discovery.is_holding() {
            self.discovery = Discovery::NotStarted;
        }
    }

    fn request_list(&mut self, session: &Session, cursor: Option<&str>) {
        let request = session.list_tools(self.new_id(), cursor);
        self.transport.send_to_server(request.text);
    }

    fn end_discovery(&mut self) {
        if let Discovery::Listing { held, .. } = std::mem::replace(&mut self.discovery, Discovery::Done) {
            for (call, at) in held {
                self.on_tool_call(call, at);
            }
            if !self.is_client_open {
                self.disconnect();
            }
        }
    }
}
