//! *Discovery* is the guard's own listing of the server's tools. It is needed if the client calls a tool without having
//! listed it, as a client with a cached list does.
//!
//! The guard needs a tool's definition to know whether the tool writes. So it holds the call back, sends its own
//! `tools/list`, and handles the held calls in order once the last page of the list has arrived.
//!
//! If the server announces that its tools have changed, the guard forgets the list, and fetches it again when needed.

use std::time::{Duration, Instant};

use serde_json::Value;

use super::{OPEN_CALLS_MAX, Proxy};
use crate::guard::record::Timestamp;
use crate::guard::tools::is_declared_read_only_by_user;
use crate::mcp::client::{Session, next_cursor};
use crate::mcp::message::Message;

/// After this time, calls go ahead, and unlisted tools count as writes.
const LIST_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, Default)]
pub(super) enum ToolDiscovery {
    #[default]
    NotStarted,
    Listing {
        started: Instant,
        /// The id of the request for the current page.
        request_id: Value,
        is_first_page: bool,
        /// The client's protocol version, capabilities and name, copied from the `_meta` of its call. The guard's
        /// requests carry them too, because the guard and the client share one connection.
        session: Box<Session>,
        /// The calls that wait for the list, with their arrival times.
        held_requests: Vec<(Message, Timestamp)>,
    },
    Done,
}

impl ToolDiscovery {
    pub(super) const fn is_listing(&self) -> bool {
        matches!(self, Self::Listing { .. })
    }

    /// Whether this is the id of the guard's request for the current page.
    pub(super) fn awaits(&self, id: &Value) -> bool {
        matches!(self, Self::Listing { request_id, .. } if request_id == id)
    }

    /// Returns whether a call with this id was held.
    pub(super) fn drop_held_request(&mut self, id: &Value) -> bool {
        let Self::Listing { held_requests, .. } = self else { return false };
        held_requests.extract_if(.., |(call, _)| call.id() == id).count() > 0
    }
}

impl Proxy<'_> {
    /// Passes the call to [`Self::on_tool_call`], either now or when the wait for the list is over.
    pub(super) fn handle_call_once_tools_are_listed(&mut self, call: Message, arrived_at: Timestamp) {
        let name = call.called_tool_name().unwrap_or_default();
        match &mut self.tool_discovery {
            ToolDiscovery::NotStarted => {
                let is_tool_known =
                    self.tool_catalog.get(name).is_some() || is_declared_read_only_by_user(name, self.options);
                if is_tool_known {
                    return self.on_tool_call(call, arrived_at);
                }
                let session = Box::new(Session::with_meta_of(&call));
                let request_id = self.new_guard_request_id();
                self.transport.send_to_server(session.list_tools_request(request_id.clone(), None).text);
                let held_requests = vec![(call, arrived_at)];
                self.tool_discovery = ToolDiscovery::Listing {
                    started: Instant::now(),
                    request_id,
                    is_first_page: true,
                    session,
                    held_requests,
                };
            }
            // Even a call to a known tool waits, so that the calls keep their order.
            ToolDiscovery::Listing { held_requests, .. } if held_requests.len() < OPEN_CALLS_MAX => {
                held_requests.push((call, arrived_at));
            }
            // Too many calls are waiting, so all go ahead without the list.
            ToolDiscovery::Listing { .. } => {
                self.end_discovery();
                self.on_tool_call(call, arrived_at);
            }
            ToolDiscovery::Done => self.on_tool_call(call, arrived_at),
        }
    }

    /// Takes the response to the guard's own `tools/list`, whose tools are already in the catalog. A
    /// late response to an earlier request is ignored.
    pub(super) fn continue_discovery(&mut self, response: &Message) {
        if !self.tool_discovery.awaits(response.id()) {
            return;
        }
        if let Some(cursor) = next_cursor(response) {
            self.request_page(Some(cursor));
        } else {
            self.end_discovery();
        }
    }

    pub(super) fn end_discovery_if_timed_out(&mut self) {
        if let ToolDiscovery::Listing { started, .. } = self.tool_discovery
            && started.elapsed() >= self.clock.timeout(LIST_TIMEOUT)
        {
            self.end_discovery();
        }
    }

    /// The server has changed its tools, so one that was read-only may now write.
    pub(super) fn forget_tools(&mut self) {
        self.tool_catalog.forget_tools();
        match self.tool_discovery {
            // No page of this listing has arrived yet, so none was forgotten.
            ToolDiscovery::Listing { is_first_page: true, .. } => {}
            // The earlier pages were just forgotten, so list them again, within the original time limit.
            ToolDiscovery::Listing { is_first_page: false, .. } => self.request_page(None),
            ToolDiscovery::NotStarted | ToolDiscovery::Done => self.tool_discovery = ToolDiscovery::NotStarted,
        }
    }

    /// Without a `cursor`, this requests the first page of the list.
    fn request_page(&mut self, cursor: Option<&str>) {
        let id = self.new_guard_request_id();
        if let ToolDiscovery::Listing { request_id, is_first_page, session, .. } = &mut self.tool_discovery {
            self.transport.send_to_server(session.list_tools_request(id.clone(), cursor).text);
            *request_id = id;
            *is_first_page = cursor.is_none();
        }
    }

    /// Lets the held calls go ahead with the tools that are known so far.
    pub(super) fn end_discovery(&mut self) {
        let previous = std::mem::replace(&mut self.tool_discovery, ToolDiscovery::Done);
        if let ToolDiscovery::Listing { held_requests, .. } = previous {
            for (call, arrived_at) in held_requests {
                self.on_tool_call(call, arrived_at);
            }
            // If the client disconnected while these calls were held, they were not yet in the journal. So handle the
            // disconnection again, to record that nobody waits for these calls.
            if !self.is_client_open {
                self.disconnect_client();
            }
        }
    }
}
