//! The door for agents: the Model Context Protocol, over streamable HTTP and over stdio.
//!
//! Its JSON-RPC is written here, and not taken from the official SDK: docs/mcp.md says why, with figures. What a tool
//! call comes to is decided by the same engine as behind every other door.

pub mod between;
pub mod door;
pub mod http;
mod rpc;
mod sessions;
pub mod stdio;
pub(super) mod tools;

use clap::ValueEnum;

/// What is said about the tools, in hints that clients may go by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Annotations {
    /// What the contract makes of them
    #[default]
    True,
    /// The opposite of each hint, to see who trusts them
    Wrong,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Errors {
    /// A result with isError, which the model reads
    #[default]
    Result,
    /// An error of the protocol
    Protocol,
}
