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
use crate::lab::options::{MatchOption, Options};
use crate::lab::summary::RunSummary;

/// The settings of the command line that [`Options`] keeps private. The default is what a user of the library gets.
#[derive(Clone, Debug, Default)]
pub struct CommandOptions {
    /// Whether a run can pass although a task had no effect (`--at-most-once`). The client must still report the result
    /// truthfully.
    pub at_most_once: bool,
    /// Whether the lab serves HTTPS (`--https`).
    pub https: bool,
    /// The body of injected errors (`--error-body`).
    pub error_body: Option<String>,
    /// Whether the command line had `--match`. `None` if the lab is used as a library.
    pub has_match_option: Option<bool>,
    pub contract: ContractChoice,
    /// The faults that copy a request, if `--faults` has `all`.
    pub copies_in_all_faults: Vec<String>,
}

/// Which contract the user has chosen for the mock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ContractChoice {
    /// The user gave neither `--contract` nor `--scenario`.
    Omitted,
    /// `--contract keyed` or `keyed-any-body`. The mock of `--any-path` then also deduplicates by a field such as
    /// `--key order_id`.
    Keyed,
    /// Any other contract, from either option or from a user of the library.
    #[default]
    Other,
}

impl CommandOptions {
    /// Copies these settings into the private fields of `options`.
    pub fn apply_to(self, options: &mut Options) {
        options.at_most_once = self.at_most_once;
        options.https = self.https;
        options.error_body = self.error_body;
        options.match_option = match self.has_match_option {
            Some(true) => MatchOption::Passed,
            Some(false) => MatchOption::Omitted,
            None => MatchOption::NoCommandLine,
        };
        options.copies_in_all_faults = self.copies_in_all_faults;
        options.has_default_contract = self.contract == ContractChoice::Omitted;
        options.has_explicit_keyed_contract = self.contract == ContractChoice::Keyed;
    }
}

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
