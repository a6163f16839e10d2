//! Runs the program in a pseudo-terminal.
//!
//! A shell leads the session and prints the exit status. Without it, the kernel would reset the terminal when the
//! program exits and hide any mistake. Process state is read from `/proc`, so these tests only run on Linux.

mod display;
mod double_lines;
mod exit;
mod files;
mod input;
mod job_control;
mod lab;
pub(crate) mod process;
mod seats;
pub(crate) mod session;
mod start_page;
