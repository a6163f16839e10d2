//! The integration tests that `cargo test` runs. They need only Rust.
//!
//! They are one program, so that they are linked once, and so that tests that wait run beside tests that compute.
//! To run one area, name it: `cargo test --test rust tui::`.

mod support;

mod architecture;
mod cli;
mod compat;
mod core;
mod docs;
#[cfg(unix)]
mod guard;
mod import;
mod lab;
mod parsers;
mod probe;
mod room;
mod sixteen_runs;
mod starter;
#[cfg(target_os = "linux")]
mod terminal;
mod tui;
