//! The lab as clients and agents meet it: over sockets and pipes of this machine, with nothing but bytes.

mod any_path;
mod bounds;
mod command;
#[path = "../core/effort.rs"]
mod effort;
mod gateway;
mod key_place;
mod mcp;
mod proxy;
mod retry_body;
mod scripted;
mod secrets;
mod service;
mod sockets;
