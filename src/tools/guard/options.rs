//! The command-line options of the [guard](super). The doc comments in [`Options`] are the text of `--help`.
//!
//! [`decision`](super::decision) shows how the guard treats a retry without any option.

use std::ffi::OsString;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use retryscope_core::model::SimDuration;

use super::coordinator::Settings;
use super::decision::SafetyOptions;
use super::error::{Error, ErrorKind};
use super::record::{Client, SECOND};

/// The guard measures time in microseconds, so this is 1,000.
const MILLISECOND: i64 = SECOND / 1_000;
/// Just under the TypeScript SDK's timeout of 60 s.
const DEFAULT_CLIENT_TIMEOUT: i64 = 59 * SECOND;

/// The server to start, and how to guard its tools.
#[derive(Clone, Debug, Args)]
#[group(id = "guard-options")]
pub struct Options {
    // Setting this to 59s is not the same as omitting it. If it is omitted, a late result normally counts as seen.
    /// Time after which the client stops waiting [default: 59s]
    ///
    /// If you set it, the guard assumes that the client does not see a result that arrives later. Set it just below the
    /// client's own timeout if the client times out without cancelling, or if it waits much longer than 59 s. Without
    /// it, the Python SDK's repeat of a call that took over 4.5 s gets a warning.
    #[arg(long, value_name = "TIME", value_parser = parse_timeout)]
    client_timeout: Option<SimDuration>,
    /// Resend a retry under the first call's key
    ///
    /// Only for tools with an idempotency key argument. Retries then complete without a person, but a server that
    /// ignores keys repeats the write.
    #[arg(long)]
    trust_keys: bool,
    /// Name of the idempotency key argument
    ///
    /// Names such as `idempotencyKey`, `idempotency_key` and `clientToken` are found without it.
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    pub(super) key: Option<String>,
    /// Arguments that identify an operation of TOOL
    ///
    /// Calls with equal values run at most once in 7 days. Any error but a rejection leaves the call's outcome
    /// unknown. Calls with other values are always forwarded. May be repeated for other tools.
    ///
    /// That holds only while the server's command line stays the same. If a release changes its folder or its flags,
    /// start the server through a script at a fixed absolute path.
    #[arg(long = "identity", value_name = "TOOL=ARG,...", value_parser = parse_identity)]
    identities: Vec<Identity>,
    /// Do not guard tools that match, such as "get_*"
    ///
    /// For read tools without `readOnlyHint`. May be repeated.
    #[arg(long = "read-tool", value_name = "PATTERN", value_parser = NonEmptyStringValueParser::new())]
    pub(super) read_tools: Vec<String>,
    /// Withhold possible retries until a person has checked
    ///
    /// Also treats every error and every stopped call as an unknown outcome. A repeat on another server needs no
    /// person, and gets only one warning. After an unknown outcome, that warning lasts until a different call is made.
    #[arg(long)]
    pub(super) strict: bool,
    /// MCP server to start, with its arguments
    #[arg(value_name = "COMMAND", last = true, required = true)]
    pub(super) command: Vec<OsString>,
}

/// With `--identity create_issue=repo,title`, calls to `create_issue` with the same repository and title are one
/// operation, which may run only once.
#[derive(Clone, Debug)]
struct Identity {
    tool: String,
    arguments: Vec<String>,
}

impl Options {
    /// Fails if `--identity` names a tool twice.
    pub(super) fn check(&self) -> Result<(), Error> {
        for (index, identity) in self.identities.iter().enumerate() {
            if self.identities[..index].iter().any(|earlier| earlier.tool == identity.tool) {
                return Err(ErrorKind::RepeatedIdentity { tool: identity.tool.clone() }.into());
            }
        }
        Ok(())
    }

    /// The sorted names of the arguments that identify an operation of `tool`.
    pub(super) fn identity_arguments(&self, tool: &str) -> Option<&[String]> {
        self.identities.iter().find(|identity| identity.tool == tool).map(|identity| identity.arguments.as_slice())
    }

    pub(super) const fn states_client_timeout(&self) -> bool {
        self.client_timeout.is_some()
    }

    pub(super) fn settings(&self, client: Client) -> Settings {
        let client_timeout_micros = match self.client_timeout {
            Some(timeout) => timeout.as_ms().cast_signed() * MILLISECOND,
            None => DEFAULT_CLIENT_TIMEOUT,
        };
        Settings {
            client,
            safety: SafetyOptions { trust_keys: self.trust_keys, is_strict: self.strict },
            client_timeout_micros,
            // Does the client see a reply that comes after the timeout? If the timeout is only our guess, the client
            // may well still be waiting, so the guard assumes that it does. `--strict` takes no such risk.
            assumes_late_replies_are_read: !self.states_client_timeout() && !self.strict,
        }
    }
}

fn parse_timeout(text: &str) -> Result<SimDuration, String> {
    let timeout: SimDuration = text.parse()?;
    if timeout.is_zero() { Err("expected at least 1ms".to_owned()) } else { Ok(timeout) }
}

fn parse_identity(text: &str) -> Result<Identity, &'static str> {
    const FORM: &str = "expected a tool and its arguments, such as create_issue=repo,title";
    let (tool, arguments) = text.split_once('=').ok_or(FORM)?;
    let mut arguments: Vec<String> = arguments.split(',').map(|name| name.trim().to_owned()).collect();
    if tool.trim().is_empty() || arguments.iter().any(String::is_empty) {
        return Err(FORM);
    }
    arguments.sort();
    arguments.dedup();
    Ok(Identity { tool: tool.trim().to_owned(), arguments })
}
