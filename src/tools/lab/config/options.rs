//! Options that stay the same for all runs of a lab.

use std::num::NonZeroU32;
use std::path::PathBuf;
use std::time::Duration;

use super::time_limits::TimeLimits;
use super::upstream::Pattern;

#[derive(Clone, Debug, Default)]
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
    /// The requests that count as writes under `--any-path`, as selected by `--match`. If the list is empty, every POST
    /// and PATCH counts.
    pub any_path_writes: Vec<Pattern>,
    /// Whether a run also fails in these cases (`--strict`):
    ///
    /// - No fault hit one of the client's tasks.
    /// - A delay was too short to make the client retry.
    pub strict: bool,
    /// A fault may still be delaying a request when the run ends. If this is true, the lab waits for the full delay.
    /// Otherwise it sends the request to the upstream early, and warns the user.
    pub real_time: bool,
    /// How MCP errors are sent (`--errors http`), and which tool counts effects (`--count-tool`).
    pub mcp: super::mcp::Settings,
    /// Whether a run can pass although a task had no effect (`--at-most-once`). The client must still report the result
    /// truthfully.
    pub at_most_once: bool,
    /// Whether the lab serves HTTPS instead of HTTP (`--https`).
    pub https: bool,
    /// The body of injected errors under `--any-path` and `--upstream` (`--error-body`). `{status}` is the status code.
    pub error_body: Option<String>,
    /// Whether the command line had `--contract keyed` or `keyed-any-body`. Under `--any-path`, the mock then accepts
    /// the `--key` field as an idempotency key, even if it is an ordinary field such as `order_id`.
    pub has_explicit_keyed_contract: bool,
    pub time_limits: TimeLimits,

    // The remaining fields record what the user typed, so that the lab's advice can fit the command line.
    /// The patterns of `--match`.
    pub typed_patterns: Vec<String>,
    /// The names in `--fault` or `--faults`.
    pub listed_faults: Vec<String>,
    /// The options on the command line that `--faults` does not allow, such as `--out`.
    pub single_run_options: Vec<&'static str>,
    /// Whether the command line had `--mcp-stdio`, under which a pattern is the name of a tool.
    pub is_mcp_stdio: bool,
    /// The command line left the choice of the mock's contract to the lab.
    pub has_default_contract: bool,
    /// The faults that copy a request, if `--faults` has `all`.
    pub copies_in_all_faults: Vec<String>,
}

impl Options {
    /// The scheme of the lab's URL.
    pub(crate) const fn scheme(&self) -> &'static str {
        if self.https { "https" } else { "http" }
    }

    /// The header or body field that identifies a task, such as `order_id` after `--key order_id`.
    pub(crate) fn task_field(&self) -> Option<&str> {
        self.key.as_deref()
    }

    /// Whether the command line had `--match`.
    pub(crate) const fn has_match_option(&self) -> bool {
        !self.typed_patterns.is_empty()
    }

    /// Whether the user has selected the writes of `--any-path` with `--match`.
    pub(crate) const fn has_any_path_with_match(&self) -> bool {
        !self.any_path_writes.is_empty()
    }

    /// Whether the user has asked for a verdict. If so, the verdict sets the lab's exit status, even if the lab did not
    /// start the client itself.
    pub const fn demands_verdict(&self) -> bool {
        self.strict || self.at_most_once || self.expect.is_some()
    }
}
