//! The lab as clients and agents meet it: over sockets and pipes of this machine, with nothing but bytes.

mod any_path;
mod bounds;
mod broken_response;
mod command;
mod gateway;
mod https;
mod key_place;
mod load;
mod mcp;
mod overwrites;
mod progress;
mod proxy;
mod retry_body;
mod scripted;
mod secrets;
mod seeded;
mod service;
mod several_writes;
mod sockets;
mod without_client;
