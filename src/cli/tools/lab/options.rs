//! The options of `lab`, and the rules for combining them.
//!
//! The lab is either a mock of a service, or a *proxy* for a real one. A mock knows its own effects. A proxy counts
//! them, as with `--count "GET /orders"`, or infers them from the responses.
//!
//! The words after `--` are normally the *client command*, which the lab runs and tests, as in `retryscope lab -- node
//! pay.js`. With `--mcp-stdio`, they start an MCP server instead.
//!
//! The verdict sets the exit status if there is a client command, or if an option such as `--expect` asks for that.
//! Otherwise only a duplicate does.

mod fault_list;
mod setup;

use std::net::IpAddr;
use std::num::NonZeroU32;
use std::ops::RangeInclusive;
use std::path::PathBuf;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{ArgAction, ArgGroup, Args, ValueEnum};
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::{Contract, Fault, SimDuration, Text};
use retryscope_core::sim::live::CALLS_MAX;
use retryscope_tools::evidence::secrets::mask_command;
use retryscope_tools::lab::contract::{KEYED_ANY_BODY, keyed_any_body};
use retryscope_tools::lab::engine::LossMode;
use retryscope_tools::lab::faults::{self, breaks_response};
use retryscope_tools::lab::session::SessionOptions;
use retryscope_tools::lab::upstream::{Address, Header, address, header};

use super::mcp::McpOptions;
use crate::cli::values::LookOptions;

// The headings of the options in `--help`.
const MAIN: &str = "Main options";
const FAULTS: &str = "Faults";
const SERVICE: &str = "Service";
const VERDICT: &str = "Verdict";
const MCP: &str = "MCP";
const RUN: &str = "Run and output";

const ALL_FAULTS: &str = "all";

// `--help` prints one line per option. The paragraphs below each first line appear in the man page.
//
// The group "counter" holds the options that count a real service's effects, such as `--count`. Only one may be given.
// The options "client", "within" and "until_report" are fields of `SessionOptions`.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("counter"), disable_help_flag = true)]
#[command(mut_arg("within", |arg| arg.help_heading(RUN)), mut_arg("until_report", |arg| arg.help_heading(RUN)))]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct LabOptions {
    /// Run the client under each listed fault, or "all"
    ///
    /// Include "none". The lab then learns which requests write, and tests the writes in runs of their own.
    #[arg(long, value_name = "FAULT,...", value_delimiter = ',', conflicts_with = "fault", requires = "client")]
    #[arg(value_parser = PossibleValuesParser::new(faults::names().chain([ALL_FAULTS])))]
    #[arg(help_heading = MAIN)]
    faults: Vec<String>,
    /// Number of effects that the client intends
    ///
    /// This gives the most reliable verdict: with the mock or a count, the lab infers nothing about tasks. A bulk
    /// request that creates three orders counts as three effects.
    ///
    /// With this option, any failed run gives exit status 1, even without a client command or under --mcp-stdio.
    #[arg(long, value_name = "N", value_parser = parse_effects, help_heading = MAIN)]
    expect: Option<NonZeroU32>,
    /// Forward to your service instead of the mock
    #[arg(long, value_name = "URL", value_parser = address, conflicts_with = "contract", help_heading = MAIN)]
    upstream: Option<Address>,
    /// Count its effects with a request: "GET /orders"
    ///
    /// The response must hold a complete list or a total. For a POST, a JSON body follows the path. "@FILE" reads the
    /// whole request from a file. Without a count, effects are inferred from responses.
    #[arg(long, value_name = "REQUEST", group = "counter", requires = "upstream", help_heading = MAIN)]
    count: Option<String>,
    /// Requests that write: "POST /orders" [default: every POST]
    ///
    /// A method, a path and optionally text in the body: "POST /orders", "PUT /v1/*", "POST /graphql mutation". May be
    /// repeated. Other requests pass through. The default also includes PATCH with --any-path, and PUT and PATCH with a
    /// count. With --mcp-stdio, a tool name; the default is every tool that is not read-only.
    #[arg(long = "match", value_name = "REQUEST", help_heading = MAIN)]
    pub(super) patterns: Vec<String>,

    /// Inject one fault, and show the run [default: none]
    #[arg(long, value_name = "FAULT", value_parser = fault_parser(), help_heading = FAULTS)]
    fault: Option<Fault>,
    /// How to lose a response: hold (a timeout), reset, session or resume
    ///
    /// The default is hold. With --faults all, the default is both hold and reset.
    ///
    /// Two modes are for MCP. "session" resets the connection and also ends the MCP session. "resume" closes the
    /// response's stream, and sends the response when the client reconnects.
    #[arg(long, value_name = "HOW", help_heading = FAULTS)]
    lost: Option<LossMode>,
    /// Multiply the lab's delays by FACTOR
    ///
    /// Scales service, network and fault delays. The client's timeouts and the expiry of keys are not scaled.
    #[arg(long, value_name = "FACTOR", value_parser = number_in(0.000_1..=1_000.0), default_value_t = 1.0)]
    #[arg(help_heading = FAULTS)]
    time_scale: f64,
    /// Read the faults from a scenario file
    ///
    /// The mock also takes its contract and network latency from the file. The default latency is 2 s each way.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["fault", "contract"], help_heading = FAULTS)]
    scenario: Option<PathBuf>,
    /// Inject the fault into every Nth request
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..), help_heading = FAULTS)]
    every: Option<u32>,
    /// Inject the fault with probability P per request
    #[arg(long, value_name = "P", value_parser = number_in(0.0..=1.0), conflicts_with = "every", help_heading = FAULTS)]
    probability: Option<f64>,
    /// Random seed
    #[arg(long, value_name = "SEED", help_heading = FAULTS)]
    seed: Option<u32>,

    /// Port to listen on; 0 picks a free one
    #[arg(long, value_name = "PORT", default_value_t = 4242, help_heading = SERVICE)]
    pub(super) port: u16,
    /// Address to listen on [default: 127.0.0.1]
    ///
    /// The lab has no authentication, so anyone who can reach the address can use it.
    #[arg(long, value_name = "ADDRESS", help_heading = SERVICE)]
    pub(super) bind: Option<IpAddr>,
    /// Serve HTTPS, for a client that retries only https:// URLs
    ///
    /// The lab makes a certificate at each start, and prints the path of its root. The client command trusts that root
    /// through SSL_CERT_FILE, REQUESTS_CA_BUNDLE, CURL_CA_BUNDLE and NODE_EXTRA_CA_CERTS.
    #[arg(long, conflicts_with_all = ["mcp_stdio", "watch"], help_heading = SERVICE)]
    #[expect(clippy::doc_markdown, reason = "the help is plain text")]
    https: bool,
    /// How the mock treats keys [default: keyed, which stores them]
    #[arg(long, value_name = "CONTRACT", value_parser = contract_parser(), help_heading = SERVICE)]
    contract: Option<Contract>,
    /// Mock any vendor's API: accept every path, respond with BODY or "@FILE"
    ///
    /// Each POST and PATCH counts as an effect, unless --match selects the writes. The default body is JSON with "ok"
    /// and "id".
    #[arg(long, value_name = "BODY", num_args = 0..=1, default_missing_value = "", help_heading = SERVICE)]
    #[arg(conflicts_with_all = ["upstream", "mcp_stdio", "keep_host", "ca_cert", "counter"])]
    any_path: Option<String>,
    /// Give injected errors this BODY or "@FILE", for an SDK that parses them
    ///
    /// {status} in the body becomes the status code. Needs --any-path or --upstream. The service's own errors are
    /// unchanged.
    #[arg(long, value_name = "BODY", conflicts_with_all = ["mcp_stdio", "watch"], help_heading = SERVICE)]
    error_body: Option<String>,
    /// Forward the client's Host header, for signed requests
    #[arg(long, requires = "upstream", conflicts_with_all = ["contract", "mcp_stdio", "watch"], help_heading = SERVICE)]
    keep_host: bool,
    /// Also trust the certificates in this PEM file
    #[arg(long, value_name = "FILE", requires = "upstream", help_heading = SERVICE)]
    ca_cert: Option<PathBuf>,

    // With `--any-path`, this option has a second job. `--key request_id` also makes the mock treat that field as an
    // idempotency key. `--key order` does not, unless the user adds `--contract keyed`.
    /// Header or field that identifies a task
    ///
    /// Its value must be the same in every attempt at a task, and differ between tasks: webhook-id, order,
    /// metadata.order.
    ///
    /// With --any-path, the mock also deduplicates by a field like request_id. It deduplicates by a business field,
    /// such as order, only if you pass --contract keyed explicitly. Otherwise a client without keys would pass, because
    /// every retry repeats its order. With a vendor's contract, the mock reads the key where that vendor does.
    #[arg(long, value_name = "NAME", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    #[arg(help_heading = VERDICT)]
    #[expect(clippy::doc_markdown, reason = "the help is plain text")]
    key: Option<String>,
    /// Count effects with a shell command
    ///
    /// It must print a number or JSON: "python count.py".
    #[arg(long, value_name = "COMMAND", group = "counter", help_heading = VERDICT)]
    count_command: Option<String>,
    /// Header for the --count request; may be repeated
    #[arg(long, value_name = "HEADER", requires = "count", value_parser = header, help_heading = VERDICT)]
    count_header: Vec<Header>,
    /// JSON pointer to the counted list or number
    #[arg(long, value_name = "POINTER", requires = "counter", help_heading = VERDICT)]
    pointer: Option<String>,
    /// Wait until the count is unchanged for TIME
    ///
    /// For services that write after responding. By default the lab waits 2 to 10 s, and only if a response does not
    /// show whether the write happened. It always waits longer than the slowest effect so far took to appear.
    #[arg(long, value_name = "TIME", requires = "counter", help_heading = VERDICT)]
    settle: Option<SimDuration>,
    /// Also fail on an untested task or retry
    ///
    /// Exit 1 if no fault touched a task, or if a delay provoked no retry.
    ///
    /// With this option, any failed run gives exit status 1, even without a client command or under --mcp-stdio.
    #[arg(long, help_heading = VERDICT)]
    strict: bool,
    /// For APIs without keys: require at most one effect and a true report
    ///
    /// A task may stay undone. The client's report "completed" is true only if the task took effect. "failed" is true
    /// only if it did not. "unknown" is always true. A delay that provokes no retry fails the run.
    ///
    /// With this option, --faults includes "none", which injects no fault, and "all" leaves out the faults that copy a
    /// request. The mock of --any-path ignores keys, unless --contract is given. A real service needs a count.
    #[arg(long, conflicts_with = "watch", help_heading = VERDICT)]
    at_most_once: bool,

    /// Serve MCP on stdio; COMMAND is a server to proxy
    #[arg(long, conflicts_with_all = ["bind", "faults", "format", "upstream", "count", "ca_cert"], help_heading = MCP)]
    pub(super) mcp_stdio: bool,
    /// Watch the latest --mcp-stdio lab
    #[arg(long, help_heading = MCP, conflicts_with_all = [
        "mcp_stdio", "upstream", "patterns", "ca_cert", "counter", "settle", "expect", "key", "strict", "bind", "fault", "contract",
        "scenario", "faults", "every", "probability", "seed", "within", "until_report", "out", "client", "any_path",
    ])]
    pub(super) watch: bool,
    #[command(flatten, next_help_heading = MCP)]
    mcp: McpOptions,

    #[command(flatten, next_help_heading = None)]
    pub(in crate::cli) session: SessionOptions,
    /// Print text, json, markdown or junit instead of the TUI
    #[arg(long, value_name = "FORMAT", help_heading = RUN)]
    pub(super) format: Option<LabFormat>,
    /// Save a record of each run
    #[arg(long, value_name = "FILE", conflicts_with = "faults", help_heading = RUN)]
    pub(super) out: Option<PathBuf>,
    #[command(flatten, next_help_heading = RUN)]
    pub(in crate::cli) look: LookOptions,
    /// Print help
    #[arg(short, long, action = ArgAction::HelpShort, help_heading = RUN)]
    help: Option<bool>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum LabFormat {
    /// Plain text
    Text,
    /// JSON, one event per line
    Json,
    /// A Markdown table (with --faults)
    Markdown,
    /// XML test report for CI (with --faults)
    Junit,
}

impl LabOptions {
    /// Whether the lab forwards to a real service instead of mocking one.
    pub(super) const fn is_proxy(&self) -> bool {
        // With `--mcp-stdio`, the command after `--` is a server, although its field is called `client`.
        let has_stdio_server = self.mcp_stdio && !self.session.client.is_empty();
        self.upstream.is_some() || has_stdio_server
    }

    /// Checks the combinations that clap cannot express.
    pub(super) fn validate(&self) -> Result<(), String> {
        if self.faults.is_empty() && matches!(self.format, Some(LabFormat::Markdown | LabFormat::Junit)) {
            return Err("--format: markdown and junit need --faults; allowed without it: text, json".to_owned());
        }
        if !self.patterns.is_empty() && !self.is_proxy() && self.any_path.is_none() {
            return Err("--match: allowed with --upstream, --any-path, or --mcp-stdio and a server".to_owned());
        }
        if self.error_body.is_some() && self.upstream.is_none() && self.any_path.is_none() {
            return Err("--error-body: allowed with --upstream or --any-path".to_owned());
        }
        if self.count_command.is_some() && !self.is_proxy() {
            return Err("--count-command: allowed with --upstream, or with --mcp-stdio and a server".to_owned());
        }
        let has_count = self.count.is_some() || self.count_command.is_some() || self.mcp.has_count();
        if self.at_most_once && self.is_proxy() && !has_count {
            let counts = "--count, --count-command or --count-tool";
            return Err(format!("--at-most-once: needs {counts}, to compare the client's report with the effects"));
        }
        if self.mcp_stdio && self.fault.as_ref().is_some_and(breaks_response) {
            return Err(
                "--fault broken-response: needs HTTP; with --mcp-stdio, use lost-ack and --lost reset".to_owned()
            );
        }
        if self.pointer.as_ref().is_some_and(|pointer| !pointer.is_empty() && !pointer.starts_with('/')) {
            return Err("--pointer: expected a JSON pointer, such as /data".to_owned());
        }
        Ok(self.mcp.validate(self, self.lost.unwrap_or_default())?)
    }

    /// The client's command line, with its secrets masked.
    pub(super) fn client_command(&self) -> String {
        let words = self.session.client.iter().map(|word| word.to_string_lossy().into_owned()).collect();
        // `Text` allows only visible characters and spaces, so a word cannot send control codes to the terminal.
        let printable: Vec<String> = mask_command(words).iter().map(|word| Text::new(word).to_string()).collect();
        printable.join(" ")
    }
}

fn no_fault() -> Fault {
    let [none, ..] = Fault::presets();
    none
}

fn fault_parser() -> impl TypedValueParser<Value = Fault> {
    PossibleValuesParser::new(faults::names()).map(|name| faults::named(&name).expect("clap has checked the name"))
}

fn contract_parser() -> impl TypedValueParser<Value = Contract> {
    let names = Contract::names().into_iter().chain([KEYED_ANY_BODY]);
    PossibleValuesParser::new(names).map(|name| Contract::named(&name).unwrap_or_else(keyed_any_body))
}

fn parse_effects(text: &str) -> Result<NonZeroU32, String> {
    let effects = text.parse().ok().filter(|effects: &NonZeroU32| effects.get() as usize <= CALLS_MAX);
    effects.ok_or_else(|| format!("allowed: a whole number from 1 to {CALLS_MAX}"))
}

fn number_in(range: RangeInclusive<f64>) -> impl Fn(&str) -> Result<f64, String> + Clone {
    move |text| {
        let number = text.parse().ok().filter(|number| range.contains(number));
        number.ok_or_else(|| format!("allowed: a number from {} to {}", range.start(), range.end()))
    }
}
