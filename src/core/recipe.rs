//! The one fix that retryscope recommends, "pin the key", in the words that every screen and report uses.
//!
//! Start reading at `fix.rs`, which finds the parts of the recipe that one run needs. `lifetime.rs` computes how long a
//! key may be resent, and `vendor.rs` knows whether the retention is only a guess.
//!
//! # Terms
//!
//! | Term | Meaning |
//! |---|---|
//! | Retention | How long the service keeps a key |
//! | Lifetime | How long the harness may resend a pinned key |
//! | Margin | The retention minus the lifetime, which is the longest safe delay of a request |
//! | Send once | To pin a key with a lifetime of zero, so that it is not resent after a timeout |
//! | Escalate | To report unknown and ask a person |

pub mod fix;
pub(crate) mod lifetime;
pub mod vendor;

/// The recipe in full. Each step starts with its verb: name, pin, resend, ask.
pub const STEPS: [&str; 4] = [
    "Name the operation with an ID from your own data.",
    "Pin a key and the first arguments to that ID, before sending.",
    "Resend the saved key and arguments, even if the model rewords its call.",
    "Ask a person if no response settles the outcome.",
];

/// The second and third step in one sentence, which fits a row of 80 columns after a short label.
pub const PINNING_SUMMARY: &str = "Pin the key: save it and the first arguments, and resend those.";

/// The fourth step, for a client that has to be told which status to report.
pub const REPORT_UNKNOWN: &str = "If no response settles the outcome, report unknown and ask a person.";

/// The command that writes an implementation of the recipe.
pub const COMMAND: &str = "retryscope starter";

/// The sentence that ends a piece of advice.
pub const STARTER_HINT: &str = "For tested code, see `retryscope starter --help`.";

/// The alternative to [`STARTER_HINT`] for a reader who does not own the client's code.
pub const GUARD_HINT: &str =
    "If you cannot change an MCP client, a proxy can stop its repeats: see `retryscope guard --help`.";
