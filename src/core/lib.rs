//! The pure core of retryscope: scenarios, the simulator, traces, searches and their reports.
//!
//! To read the code, start with `RunSpec::simulate` in `sim.rs`. To use the library, start with [`sim::ScenarioFile`].
//!
//! This crate has no terminal, network or clock dependency. It is separate so that the dependency graph enforces that,
//! and so that it can be optimised on its own.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`model`] | The input: a task, a retry strategy, faults and the service's contract |
//! | [`sim`] | Simulates one run of that input |
//! | [`trace`] | The output: the run's events, and its state at any instant |
//! | [`search`] | Simulates many runs, for example to find the faults that break a strategy |
//! | [`judgement`] | The verdict on a run, which every screen and report shares |
//! | [`recipe`] | The recommended fix, "pin the key" |
//! | [`what_if`] | An audience's questions about a run, and the change that answers each |
//! | [`advise`] | Advice on a user's own client and service |
//! | [`challenge`] | Exercises that the simulator and the search grade |
//! | [`lesson`] | Lessons as data: runs, narration and questions |
//! | [`report`] | Simulated results as text, JSON, Markdown and `JUnit` |

pub mod advise;
pub mod challenge;
pub mod judgement;
pub mod lesson;
pub mod model;
pub mod recipe;
pub mod report;
pub mod search;
pub mod sim;
pub mod trace;
pub mod what_if;
