//! The parts of the lab that only the `lab` command uses.

use serde_json::Value;

use crate::evidence::secrets::Masker;
use crate::lab::engine::Engine;
use crate::lab::options::Options;
use crate::lab::summary::RunSummary;
use crate::model::Fault;
use crate::model::json::plain;

/// Sets `--at-most-once`.
pub const fn set_at_most_once(options: &mut Options, is_set: bool) {
    options.at_most_once = is_set;
}

/// Why the client's command could not start, if its exit status shows that.
pub fn client_start_error(engine: &Engine) -> Option<String> {
    engine.client_start_error()
}

/// States whether the user left out `--match`.
pub const fn set_default_match(options: &mut Options, is_default: bool) {
    options.has_default_match = is_default;
    options.states_match = !is_default;
}

/// States whether the user left out both `--contract` and `--scenario`.
pub const fn set_default_contract(options: &mut Options, is_default: bool) {
    options.has_default_contract = is_default;
}

/// States whether the user gave `--contract keyed`.
pub const fn set_keyed_contract(options: &mut Options, is_stated: bool) {
    options.states_keyed_contract = is_stated;
}

/// Whether the mock has answered an MCP tool call with an event stream, whose headers come before any reset.
pub fn has_streamed_call(engine: &Engine) -> bool {
    engine.has_streamed_call()
}

/// Makes the mock answer MCP tool calls with JSON in all further runs.
pub fn stop_streaming(engine: &Engine) {
    engine.stop_streaming();
}

/// The same fault under the name that it has in such a run. `None` if it resets no connection.
pub fn for_early_reset(fault: &Fault) -> Option<Fault> {
    crate::lab::faults::for_early_reset(fault)
}

/// Whether the run passes only if its client completes without a fault, which no run has shown.
pub const fn needs_fault_free_run(run: &RunSummary) -> bool {
    run.needs_fault_free_run()
}

/// Starts a run without a fault, even if the user has armed one.
pub fn start_fault_free_run(engine: &Engine) {
    engine.reset_without_fault();
}

/// Settles a run that [`needs_fault_free_run`] with the result of that run.
pub fn apply_fault_free_run(run: &mut RunSummary, fault_free: &RunSummary) {
    run.apply_fault_free_run(fault_free);
}

/// A command line without its secrets.
pub fn mask_command(words: Vec<String>) -> Vec<String> {
    let mut words = Value::from(words);
    Masker::default().mask(|pass| pass.value(&mut words));
    words.as_array().into_iter().flatten().map(plain).collect()
}
