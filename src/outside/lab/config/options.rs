//! Options that stay the same for all runs of a lab.

use std::num::NonZeroU32;
use std::path::PathBuf;
use std::time::Duration;

use super::upstream::Pattern;

#[derive(Clone, Debug, Default)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct Options {
    /// The header or body field that identifies a task (`--key`).
    pub key: Option<String>,
    /// The number of effects that the client intends in each run (`--expect`).
    pub expect: Option<NonZeroU32>,
    /// A shell command that prints the number of effects (`--count-command`).
    pub count_command: Option<String>,
    /// The JSON pointer to the list or number in that command's output (`--pointer`).
    pub pointer: String,
    /// How long the count must stay unchanged at the end of a run (`--settle`).
    pub settle: Option<Duration>,
    /// A PEM file of additional trusted certificates (`--ca-cert`).
    pub ca_cert: Option<PathBuf>,
    /// Whether the upstream gets the client's own `Host` header (`--keep-host`).
    pub keep_host: bool,
    /// If set, the mock accepts every path, and responds with this body (`--any-path`). If the string is empty, the
    /// mock makes a body up.
    pub any_path: Option<String>,
    /// The requests that the mock of `any_path` counts as writes (`--match`). If empty, every POST and PATCH.
    pub any_path_writes: Vec<Pattern>,
    /// Whether a run also fails if it left a task or a retry untested, or the client reported a failure although the
    /// task took effect (`--strict`).
    pub strict: bool,
    /// Whether the end of a run waits for delayed upstream requests. Otherwise they are sent early, with a warning.
    pub real_time: bool,
    /// How MCP errors are sent (`--errors http`), and which tool counts effects (`--count-tool`).
    pub mcp: super::mcp::Settings,
    /// Whether a task may stay undone, if the client's report is true (`--at-most-once`).
    pub(crate) at_most_once: bool,
    /// The body of injected errors under `--any-path` and `--upstream` (`--error-body`). `{status}` is the status code.
    pub(crate) error_body: Option<String>,
    /// Whether the user gave no `--match`, so messages must not name that option as the cause of a problem.
    pub(crate) has_default_match: bool,
    /// Whether the user gave `--match`, so messages must not suggest adding it. This and `has_default_match` are both
    /// false if the lab is used as a library, without a command line.
    pub(crate) has_explicit_match: bool,
    /// Whether the user gave no contract. Under `--any-path`, `--at-most-once` then makes the mock ignore keys.
    pub(crate) has_default_contract: bool,
    /// Whether the user gave `--contract keyed`. The mock of `--any-path` then also deduplicates by a field that only
    /// names a task, as with `--key order_id`.
    pub(crate) states_keyed_contract: bool,
}

impl Options {
    /// Whether the user has asked for a verdict, so that it sets the exit status even without a client command.
    pub const fn demands_verdict(&self) -> bool {
        self.strict || self.at_most_once || self.expect.is_some()
    }
}
