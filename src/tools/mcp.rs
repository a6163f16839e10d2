//! Framing of the Model Context Protocol, for its clients, servers and proxies.
//!
//! The protocol is implemented here because the tools must withhold responses, repeat requests and drop sessions, which
//! the official SDK does not allow.
//!
//! MCP names its revisions by date. Up to 2025-11-25, a session starts with a *handshake*, the `initialize` request.
//! Revision 2026-07-28 is *stateless*: each request carries the version and the capabilities in its `_meta` field.
//!
//! - `message` reads another program's messages, and `outcome` judges a tool's response. Start reading at `message`.
//! - `raw_json` edits a message as text, so that its values pass unchanged.
//! - `client` builds requests, and `rpc` builds a server's responses.
//! - `pipes` and `http` are the transports, and `pending` matches responses to their requests.

pub(crate) mod client;
pub(crate) mod http;
pub(crate) mod message;
pub(crate) mod outcome;
pub(crate) mod pending;
pub(crate) mod pipes;
pub(crate) mod raw_json;
pub(crate) mod rpc;

/// The largest stdio message, and the largest response or event over HTTP.
pub const MESSAGE_BYTES_MAX: usize = 4 * 1024 * 1024;

/// The `_meta` fields that replace the handshake in revision 2026-07-28.
pub(crate) const META_VERSION: &str = "io.modelcontextprotocol/protocolVersion";
pub(crate) const META_CAPABILITIES: &str = "io.modelcontextprotocol/clientCapabilities";
pub(crate) const META_CLIENT: &str = "io.modelcontextprotocol/clientInfo";
