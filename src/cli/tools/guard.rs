//! The `guard` command, with `guard list` and `guard resolve`.
//!
//! [`retryscope_tools::guard`] has the proxy itself, and defines its terms.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use retryscope_core::model::Text;
use retryscope_core::model::text::fit;
use retryscope_core::report::json;
use retryscope_tools::guard::{self, Clock, Options, Resolution, UnresolvedCall, WAIT_BEFORE_CHECK, journal_option};
use serde::Serialize;

use crate::cli::input;
use crate::cli::output::{EXIT_OK, Failure, print, warn};
use crate::cli::values::Format;

const EXAMPLES: &str = r#"Examples:
  retryscope guard -- npx their-server
  retryscope guard --identity create_issue=repo,title -- npx their-server
  retryscope guard list
  retryscope guard resolve 7 8 --not-applied

In an MCP client's configuration:
  { "command": "retryscope", "args": ["guard", "--", "npx", "their-server"] }

The simulator's guard strategy is a different thing.

Exit status: 0 when the client leaves, the server's if that exits first, 2 for invalid input, 128+n after signal n."#;

/// The width at which `list` cuts arguments and responses. Its JSON has them in full.
const VALUE_COLUMNS_MAX: usize = 300;

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES, subcommand_negates_reqs = true, disable_help_subcommand = true)]
#[command(subcommand_value_name = "SUBCOMMAND", subcommand_help_heading = "Subcommands")]
pub(in crate::cli) struct GuardArgs {
    /// Journal file [default: in the state directory]
    ///
    /// The default is retryscope/guard.db below `$XDG_STATE_HOME`, or else below ~/.local/state (%LOCALAPPDATA% on
    /// Windows). The file must survive a redeploy, or the guard forgets its calls, and sends their retries.
    #[arg(long, value_name = "FILE", global = true, display_order = 100)]
    journal: Option<PathBuf>,
    #[command(flatten)]
    options: Options,
    #[command(subcommand)]
    command: Option<GuardSubcommand>,
}

#[derive(Debug, Subcommand)]
enum GuardSubcommand {
    /// List the calls whose outcome is not known
    List {
        /// Output format
        #[arg(long, value_name = "FORMAT", default_value = "text")]
        format: Format,
    },
    /// Record whether calls took effect
    Resolve {
        /// IDs from `guard list`
        #[arg(value_name = "ID", required = true)]
        ids: Vec<i64>,
        #[command(flatten)]
        flags: ResolutionFlags,
    },
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
struct ResolutionFlags {
    /// It took effect, or you will do the work by hand
    ///
    /// A repeat can still be sent, so remove that task from the agent before you restart it.
    #[arg(long)]
    applied: bool,
    /// It had no effect and will have none, and the agent should try again
    #[arg(long)]
    not_applied: bool,
}

pub(in crate::cli) fn run(args: &GuardArgs, clock: &'static dyn Clock) -> Result<u8, Failure> {
    let journal = guard::journal_path(args.journal.as_deref()).map_err(|error| error.to_string())?;
    let result = match &args.command {
        Some(GuardSubcommand::List { format }) => list(&journal, args.journal.is_none(), *format, clock),
        Some(GuardSubcommand::Resolve { ids, flags }) => resolve(&journal, ids, flags, clock),
        None => {
            // From now on, this holds the number of the latest termination signal, such as Ctrl-C.
            let signal = retryscope_platform::signals::record_termination();
            return Ok(guard::serve(&args.options, &journal, &signal, clock).map_err(|error| error.to_string())?);
        }
    };
    let text = result.map_err(|error| error.to_string())?;
    print(&text)?;
    Ok(EXIT_OK)
}

fn list(
    journal: &Path,
    is_default_journal: bool,
    format: Format,
    clock: &'static dyn Clock,
) -> Result<String, guard::Error> {
    #[derive(Serialize)]
    struct List {
        calls: Vec<UnresolvedCall>,
    }

    // A journal that does not exist reads as empty.
    let calls = guard::unresolved(journal, clock)?;
    if !journal.exists() {
        warn(&format!("{}: there is no journal yet; if the guard uses another, pass --journal", input::shown(journal)));
    }
    if format == Format::Json {
        return Ok(json::pretty(&List { calls }));
    }
    if calls.is_empty() {
        return Ok("No unresolved calls.\n".to_owned());
    }
    let mut text: String = calls.iter().map(describe).collect();
    // Every journal numbers its calls from 1, so without the option, the command could resolve another journal's call.
    let option = if is_default_journal { String::new() } else { format!(" {}", journal_option(journal)) };
    _ = writeln!(
        text,
        "Stop the agent if it is still running, and list the calls again.\n\
         Then {WAIT_BEFORE_CHECK}, and look.\n\
         For each call, record whether it took effect: retryscope guard resolve ID...{option} --applied|--not-applied"
    );
    Ok(text)
}

fn describe(call: &UnresolvedCall) -> String {
    let printable = |text: &str| fit(&Text::new(text), VALUE_COLUMNS_MAX, "...");
    let mut text = format!(
        "{}  {}  {} ({})  {}\n",
        call.id,
        call.state,
        printable(&call.tool),
        printable(&call.server),
        call.sent_at
    );
    let details = [
        ("arguments", Some(call.arguments.get())),
        ("key", call.key.as_ref().map(guard::JsonText::get)),
        ("response", call.response.as_deref()),
    ];
    for (name, value) in details {
        if let Some(value) = value {
            _ = writeln!(text, "    {name}: {}", printable(value));
        }
    }
    text + "\n"
}

fn resolve(
    journal: &Path,
    ids: &[i64],
    flags: &ResolutionFlags,
    clock: &'static dyn Clock,
) -> Result<String, guard::Error> {
    let resolution = if flags.applied { Resolution::Applied } else { Resolution::NotApplied };
    let unanswered_ids = guard::resolve_all(journal, ids, resolution, clock)?;
    if flags.not_applied {
        for id in unanswered_ids {
            warn(&format!("the server has not responded to call {id}, so it may still take effect"));
        }
    }

    let consequence = if flags.applied {
        "applied. A repeat can still be sent, so remove that task from the agent"
    } else {
        "not applied. A retry will be sent"
    };
    let mut text = String::new();
    for id in ids {
        _ = writeln!(text, "Call {id} is resolved as {consequence}.");
    }
    Ok(text)
}
