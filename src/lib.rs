//! Watch a retry from both ends of the wire.
//!
//! An agent calls a tool, the call times out, the agent tries again, and a card is charged twice while the agent reports
//! "completed". This crate simulates that, shows it in a terminal and checks retry policies against it.
//!
//! The one idea: a [`Scenario`](model::Scenario) is plain data, [`simulate`](sim::simulate) runs it to its end at once,
//! and everything else only reads the finished [`Trace`](trace::Trace), as a pure function of the trace and a time.
//!
//! ```
//! use retryscope::model::{Fault, Scenario, Strategy, Time};
//! use retryscope::sim::simulate;
//! use retryscope::trace::{Belief, Kind, Snapshot, Verdict};
//!
//! let strategy = Strategy::preset("verify-then-retry").unwrap();
//! let fault = Fault::preset("late-commit").unwrap();
//! let trace = simulate(&Scenario::new(strategy, fault)).unwrap();
//!
//! // After 40 s the agent is sure of one charge, and there is one.
//! let world = Snapshot::at(&trace, Time::from_ms(40_000));
//! assert_eq!((world.belief(), world.ledger.len()), (Belief::Done, 1));
//!
//! // After 90 s the request that timed out lands after all. The agent has reported, and does not know.
//! let world = Snapshot::at(&trace, Time::from_ms(90_000));
//! assert_eq!((world.belief(), world.ledger.len()), (Belief::Done, 2));
//!
//! assert_eq!((trace.tally().verdict(), trace.worst()), (Verdict::Duplicate, Kind::QuietDuplicate));
//! ```
//!
//! # The modules, as data flows through them
//!
//! ```text
//! cli ──▶ model ──▶ sim ──▶ trace ──▶ report ─┐
//!                    │           └──▶ tui ────┴──▶ export
//!                    └──▶ search ──▶ both
//! ```
//!
//! - [`cli`]: the command line as types, and what each command does.
//! - [`model`]: what is simulated, as data: task and intent key, strategy, fault, contract, the scenario and its file
//!   form, time.
//! - [`sim`]: a scenario in, a trace out. A queue, a harness that reads the strategy, a network that reads the fault, a
//!   service that reads the contract. What chance is asked for comes from the scenario's seed, and no clock of the machine is read.
//! - [`trace`]: what happened: events in time order, the world at an instant, the outcome, and all of it in plain
//!   sentences.
//! - [`lesson`]: a walkthrough as data: chapters of beats, each a run and where its clock stands; and its check.
//! - [`search`]: every fault plan within bounds, the odds, maps, and the paper's study: what many runs come to.
//! - [`lab`]: a payment service on this machine for real clients: connections, a child, a record; what it decides, `sim` does.
//! - [`import`]: a run out of what really happened: traces, a browser's log, lines of events; what is not in them stays unknown.
//! - [`advise`]: ten questions about one's own service and client, and what the search says of the answers.
//! - [`challenge`]: something to break, to mend or to read, judged by the search.
//! - [`report`]: traces and outcomes as text, JSON and Markdown, a file an output.
//! - [`room`]: a page on which people vote with their phones, beside the lesson.
//! - [`export`]: runs outside of the terminal: a page, a picture, a recording, a diagram, a trace, a table.
//! - [`tui`]: the terminal program: a loop that borrows the terminal, the state and its keys, themes, and a small file a
//!   pane.
//!
//! They are four crates, of which this one names all modules. [`model`], [`sim`], [`trace`], [`search`] and the three that rest
//! on them alone ([`lesson`], [`challenge`], [`advise`]) are linked with neither terminal nor network; [`tui`] is built beside
//! [`lab`], [`import`] and [`report`].
//! Imports run one way: `report` and `tui` read `trace`, `sim` writes it, and all rest on `model`. Only `tui` knows that
//! there is a terminal, only `lab` and `room` that there is a network. `tests/architecture.rs` keeps it so.

pub mod cli;
pub mod export;
pub mod room;

pub use retryscope_core::{advise, challenge, lesson, model, search, sim, trace};
pub use retryscope_outside::{evidence, import, lab, probe, report};
pub use retryscope_screen::tui;
