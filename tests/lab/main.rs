//! The lab as clients and agents meet it: over sockets and pipes of this machine, with nothing but bytes.

mod bounds;
mod command;
mod mcp;
mod proxy;
mod service;
mod sockets;
