//! `retryscope import`: its readers, its verdicts and its command line.

mod caller_ids;
mod codex;
mod command;
mod conventions;
mod coverage;
mod deprecated;
mod effects;
mod error_wordings;
mod event_log;
mod evidence;
mod excerpts;
mod filters;
mod findings;
mod formats;
mod frameworks;
mod fuzz;
mod guard_replies;
mod har;
mod identity;
mod limits;
mod open_calls;
mod orphan_spans;
mod orphans;
mod policy;
mod properties;
mod round_trip;
mod same_verdict;
mod secrets;
mod shell;
mod spellings;
mod sql;
mod transcript_formats;
mod transcripts;
mod unrecognised;

pub(crate) mod harness;
mod spans;
