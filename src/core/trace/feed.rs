//! Where a run comes from that goes on: something outside that real clients talk to.

use std::fmt::Debug;

use super::Trace;
use crate::model::{Fault, Time};

/// A run that goes on while it is looked at. It does not care whether anyone looks.
pub trait Feed: Debug {
    /// Takes up in `trace` what has happened since, anew where another run than that of this number goes on; and gives the
    /// run's time.
    fn catch_up(&mut self, trace: &mut Trace, run: &mut u32) -> Time;

    /// Strikes the next call with what a fault does to its first.
    fn arm(&mut self, fault: &Fault);

    /// Begins a fresh ledger; a client that the lab runs is run again.
    fn begin_anew(&mut self);

    /// Whether a client is run, and none need be pointed there.
    fn runs_client(&self) -> bool {
        false
    }

    /// How clients get here, and what the last of them said: for the line below the ladder.
    fn says(&self) -> String;

    /// What went wrong with it that no client can be told; told until something else does.
    fn trouble(&self) -> Option<String> {
        None
    }
}
