//! The mock payment service as an MCP server, over Streamable HTTP and stdio.

pub(in crate::lab) mod http;
pub(crate) mod server;
mod sessions;
mod stateless;
mod stdio;
mod tools;
