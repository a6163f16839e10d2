//! The interface through which a view follows a live run.

use std::fmt::Debug;

use super::Trace;
use crate::model::{Fault, Time};

/// A live run, which continues whether or not it is being viewed.
pub trait Feed: Debug {
    /// Appends new events to `trace` and returns the current time. If a new run has started, replaces `trace` and
    /// updates the run number `run`.
    fn catch_up(&mut self, trace: &mut Trace, run: &mut u32) -> Time;

    /// Injects `fault` into the client's next call, as if that were call 1. With `lost-ack`, it loses its response.
    fn arm(&mut self, fault: &Fault);

    /// Starts a new run with an empty ledger, restarting the client if the lab runs one.
    fn begin_anew(&mut self);

    /// Whether the lab runs the client itself.
    fn runs_client(&self) -> bool {
        false
    }

    /// A status line: how to connect, and the client's latest output.
    fn says(&self) -> String;

    /// The latest internal error that could not be sent to a client.
    fn trouble(&self) -> Option<String> {
        None
    }
}
