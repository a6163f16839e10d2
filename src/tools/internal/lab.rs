//! The parts of the lab that only the `lab` command uses. They are functions, because a method of a public type
//! would become part of the API.

use std::path::PathBuf;

use retryscope_core::model::scenario::Expect;

use retryscope_core::model::Fault;
use retryscope_core::model::json::unquoted_text;
use serde_json::Value;

use crate::evidence::secrets::Masker;
pub use crate::http::BODY_BYTES_MAX;
pub use crate::http::certificate::certificate_pem;
use crate::lab::Lab;
pub use crate::lab::config::contract::{KEYED_ANY_BODY, keyed_any_body};
use crate::lab::engine::Engine;
pub use crate::lab::mock::mcp::server::HANDSHAKE_VERSIONS;
use crate::lab::summary::RunSummary;

/// Why the client's command could not start, if its exit status shows that.
pub fn client_start_error(engine: &Engine) -> Option<String> {
    engine.client_start_error()
}

/// The lines that say what a pass leaves out.
pub fn coverage_text(summary: &RunSummary, expected: Option<&Expect>) -> String {
    summary.coverage_text(expected)
}

/// The PEM file of the root certificate that a client must trust. `None` without `--https`.
pub fn root_certificate(lab: &Lab) -> Option<PathBuf> {
    lab.trust.as_ref().map(|trust| trust.root_file())
}

/// A sentence to show during the run, if a client has rejected the lab's certificate.
pub fn certificate_notice(engine: &Engine) -> Option<&'static str> {
    engine.certificate_notice()
}

/// Whether a fault breaks off the body of an HTTP response.
pub fn breaks_response(fault: &Fault) -> bool {
    crate::lab::faults::breaks_response(fault)
}

/// A command line without its secrets.
pub fn mask_command(words: Vec<String>) -> Vec<String> {
    let mut words = Value::from(words);
    Masker::default().mask(|pass| pass.mask_json(&mut words));
    words.as_array().into_iter().flatten().map(unquoted_text).collect()
}

/// The extra runs of `--faults all` for an MCP client.
///
/// If the mock answers a tool call with an event stream, it sends the headers before a fault resets the connection.
/// A client may react differently to an *early reset*, which comes before the headers. To test that, the command
/// repeats those faults while the mock answers with JSON.
pub mod early_reset {
    use retryscope_core::model::Fault;

    use crate::lab::engine::Engine;

    /// Whether the mock has answered a tool call with an event stream.
    pub fn has_streamed_call(engine: &Engine) -> bool {
        engine.has_streamed_call()
    }

    /// Makes the mock answer tool calls with JSON in all further runs.
    pub fn stop_streaming(engine: &Engine) {
        engine.stop_streaming();
    }

    /// The same fault, renamed for the extra run, as in `lost-ack (early reset)`. `None` if it resets no connection.
    pub fn for_early_reset(fault: &Fault) -> Option<Fault> {
        crate::lab::faults::for_early_reset(fault)
    }
}

/// The extra run that checks whether a client, which gave up under a fault, completes its task without one.
pub mod fault_free {
    use crate::lab::engine::Engine;
    use crate::lab::summary::RunSummary;

    /// Whether this run's verdict depends on the extra run, because no run so far shows that the client can complete.
    pub const fn needs_fault_free_run(run: &RunSummary) -> bool {
        run.needs_fault_free_run()
    }

    /// Starts a run without a fault, even if the user has chosen one for the next request.
    pub fn start_fault_free_run(engine: &Engine) {
        engine.reset_without_fault();
    }

    /// Updates the verdict of a run that [`needs_fault_free_run`], using the result of the run without a fault.
    pub fn apply_fault_free_run(run: &mut RunSummary, fault_free: &RunSummary) {
        run.apply_fault_free_run(fault_free);
    }
}
