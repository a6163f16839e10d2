//! The settings that apply only to MCP.

use clap::ValueEnum;

use crate::count::CountTool;

/// The annotations of the mock's tools, such as `readOnlyHint`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Annotations {
    /// Accurate for the contract
    #[default]
    True,
    /// Inverted, to test whether a client trusts them
    Wrong,
}

/// How a failed tool call is reported in JSON-RPC.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Errors {
    /// A tool result with isError, which the model reads
    #[default]
    Result,
    /// A JSON-RPC error
    Protocol,
}

/// The MCP settings in [`Options`](super::options::Options).
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// Whether server errors and rate limits are sent as HTTP 5xx and 429, instead of in the style of [`Errors`].
    pub http_errors: bool,
    /// The tool that counts a real server's effects.
    pub count_tool: Option<CountTool>,
}
