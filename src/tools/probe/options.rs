//! The probe's settings. Field comments are the command's help.
//!
//! The probe runs a series of named *checks*, such as `changed-body`, `restart` and `history`. In the help, "for
//! restart" means that the option is used by the `restart` check.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::Args;
use retryscope_core::model::SimDuration;

use super::{Check, MemoryNetwork};

const REQUEST: &str = "Request";
const COUNTING: &str = "Counting effects";
const CHECKS: &str = "Checks";
const MCP: &str = "MCP tools";

// URLs and headers stay strings here, because clap would print an invalid value in its error, credentials included.
#[derive(Args, Clone, Debug, Default)]
#[group(id = "probe-options")]
#[command(group = clap::ArgGroup::new("counter").args(["count", "count_command", "count_tool"]))]
pub struct Options {
    /// Endpoint to test
    #[arg(required_unless_present = "server", default_value = "", hide_default_value = true)]
    pub url: String,
    /// HTTP method [default: POST]
    #[arg(short = 'X', long = "request", value_name = "METHOD", help_heading = REQUEST)]
    pub method: Option<String>,
    /// Header as "Name: value", or "@FILE"; repeatable
    #[arg(short = 'H', long = "header", value_name = "HEADER", help_heading = REQUEST)]
    pub headers: Vec<String>,
    /// Body or "@FILE"; {{unique}} is new for each test
    ///
    /// {{unique}} becomes a nine-digit number and {{uuid}} a UUID. By default, a body that starts with a brace or a
    /// square bracket is sent as JSON, and any other as a form.
    #[arg(short, long, value_name = "BODY", allow_hyphen_values = true, help_heading = REQUEST)]
    pub data: Option<String>,
    /// Key header or field [default: Idempotency-Key]
    #[arg(long, value_name = "NAME", help_heading = REQUEST)]
    pub key: Option<String>,
    /// Response timeout [default: 10s]
    #[arg(long, value_name = "TIME", help_heading = REQUEST)]
    pub timeout: Option<SimDuration>,
    /// Also trust the certificates in this PEM file
    #[arg(long, value_name = "FILE", help_heading = REQUEST)]
    pub ca_cert: Option<PathBuf>,
    /// Allow real writes to a non-loopback host
    #[arg(long, help_heading = REQUEST)]
    pub allow_remote: bool,

    /// MCP tool to test; --data holds its arguments
    #[arg(long, value_name = "NAME", conflicts_with = "method", help_heading = MCP)]
    pub tool: Option<String>,
    /// Count with a tool that returns a number or a list
    ///
    /// JSON arguments may follow the name. "@FILE" reads both from a file.
    #[arg(long, value_name = "TOOL", requires = "tool", help_heading = MCP)]
    pub count_tool: Option<String>,
    /// Command that starts a stdio server, instead of URL
    #[arg(last = true, value_name = "COMMAND", requires = "tool", help_heading = MCP)]
    pub server: Vec<OsString>,

    /// Count with a request, such as "GET /orders"
    ///
    /// It must return a JSON list or number, and is sent with the --header values. Without a count, only responses are
    /// compared, so disconnect and after-error are unknown unless replays are marked. "@FILE" reads the request from a file.
    #[arg(long, value_name = "REQUEST", help_heading = COUNTING)]
    pub count: Option<String>,
    /// Count with a shell command that prints a number
    #[arg(long, value_name = "COMMAND", help_heading = COUNTING)]
    pub count_command: Option<String>,
    /// JSON pointer to the count, such as /total
    #[arg(long, value_name = "POINTER", requires = "counter", help_heading = COUNTING)]
    pub pointer: Option<String>,
    /// Header for --count only, or "@FILE"; repeatable
    #[arg(long = "count-header", value_name = "HEADER", requires = "count", help_heading = COUNTING)]
    pub count_headers: Vec<String>,
    /// Wait this long for asynchronous effects
    ///
    /// By default, twice as long as the slowest effect so far took.
    #[arg(long, value_name = "TIME", requires = "counter", help_heading = COUNTING)]
    pub settle: Option<SimDuration>,

    /// Another valid body, for changed-body
    #[arg(long, value_name = "BODY", allow_hyphen_values = true, help_heading = CHECKS)]
    pub other_data: Option<String>,
    /// Another user's header, for user-scope
    #[arg(long, value_name = "HEADER", help_heading = CHECKS)]
    pub other_user: Vec<String>,
    /// Another URL or path, for route-scope
    ///
    /// It must accept the same body.
    #[arg(long, value_name = "URL", help_heading = CHECKS)]
    pub other_url: Option<String>,
    /// Another instance of the service, for second-instance
    ///
    /// Without a path, it gets the path and query of URL.
    #[arg(long, value_name = "URL", help_heading = CHECKS)]
    pub second_url: Option<String>,
    /// Body that fails the handler, for after-error
    #[arg(long, value_name = "BODY", allow_hyphen_values = true, help_heading = CHECKS)]
    pub failing_data: Option<String>,
    /// Repeat a request after this wait, for retention
    #[arg(long, value_name = "TIME", help_heading = CHECKS)]
    pub retention: Option<SimDuration>,
    /// Command that restarts the service, for restart
    ///
    /// It must stop the old process before it exits. The probe then waits for the service to accept connections.
    #[arg(long, value_name = "COMMAND", help_heading = CHECKS)]
    pub restart_command: Option<String>,
    /// How long a key may stay locked [default: 2s]
    ///
    /// The probe adds three times the service's response time, so 2s becomes 2.3 s if a response takes 100 ms. It
    /// honours a Retry-After up to that sum or --timeout, whichever is longer.
    #[arg(long, value_name = "TIME", help_heading = CHECKS)]
    pub lock_wait: Option<SimDuration>,
    /// Random seed, for history [default: 1]
    #[arg(long, value_name = "N", help_heading = CHECKS)]
    pub seed: Option<u64>,
    /// Check ids to skip, comma-separated
    #[arg(long, value_name = "IDS", value_delimiter = ',', hide_possible_values = true, help_heading = CHECKS)]
    pub skip: Vec<Check>,

    /// No argument sets this.
    #[arg(skip)]
    pub network: Option<MemoryNetwork>,
}
