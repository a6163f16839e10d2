//! A strategy as pseudocode, generated from its data. For example, a strategy with a new key per attempt can give:
//!
//! ```text
//! for attempt in 1 to 3:              Loop
//!   key = new_key()                   KeyInLoop
//!   send(key, args)  # waits 30 s     Call
//!   if success: return "completed"    Complete
//!   if refused: return "failed"       Fail
//!   sleep(1s)                         Backoff
//! return "failed"                     Exhausted
//! ```
//!
//! Each line has a [`HarnessLineId`], shown on the right, which decides its position and its indentation.

mod exits;
mod position;
mod record;

pub(super) use position::{current_line, has_skipped_an_operation};
use retryscope_core::model::spec::{PinOptions, RunSpec};
use retryscope_core::model::strategy::{KeySource, OnExhausted, Reaction, SuccessCache, Verify};
use retryscope_core::model::text::fit;
use retryscope_core::model::{SimDuration, Strategy, Task};
use retryscope_core::trace::names::{
    CONFLICT, MessageNames, RATE_LIMITED, REFUSED, RESET, SERVER_ERROR, SUCCESS, UNAVAILABLE,
};

use super::Statement;

/// The role of a line. A listing has at most one line per ID, in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum HarnessLineId {
    /// The SDK's own retries: `sdk.max_retries = 2`.
    SdkRetries,
    /// A key that is made once. For a pinned key, the line is `op = pin("task-42", args)`, and `op` is the record.
    KeyBeforeLoop,
    Loop,
    /// The model changes the arguments of a retry: `if attempt >= 2: args = new_args()`.
    NewArgs,
    /// An earlier success is reused: `if args in succeeded: return "completed"`.
    Cache,
    /// `key = new_key()`, or another key that is made for each attempt.
    KeyInLoop,
    /// `if amount changed: break`
    ArgsChanged,
    /// The call waits for another worker's attempt: `if op in flight: wait(…)`.
    InFlight,
    /// `if op has succeeded: return "completed"`
    RecordCompleted,
    /// `if op was always refused: return "failed"`
    RecordFailed,
    /// The service may have forgotten the key: `if key too old: break`. The combined line
    /// `if amount changed or key too old: break` has this ID too.
    CannotResend,
    Call,
    /// `if success: return "completed"`
    Complete,
    /// `if refused: return "failed"`
    Fail,
    /// `if timeout: return "unknown: escalate"`
    Escalate,
    Backoff,
    /// `if lookup(args): return "completed"`
    Verify,
    /// Only with a record: `if lookup failed, and nothing can have run: return "failed"`. "Nothing can have run" means
    /// that no attempt can have had an effect.
    LookupFailedWithoutEffect,
    /// `if lookup failed: return ...`
    LookupFailed,
    /// Only with a record, and the first line after the loop: `if nothing can have run: return "failed"`.
    ExhaustedWithoutEffect,
    /// The `return` after the loop.
    Exhausted,
}

impl HarnessLineId {
    /// Whether the line comes between `for attempt in …` and the first line after the loop.
    fn is_in_loop(self) -> bool {
        Self::Loop < self && self < Self::ExhaustedWithoutEffect
    }
}

/// A condition that would be wider than this uses short names, such as `429` for `rate limited`.
const CONDITION_COLUMNS: usize = 32;
const TIMEOUT: MessageNames = single_name("timeout");
/// The most columns of an operation ID in the code.
const ID_COLUMNS: usize = 24;

/// The [`MessageNames`] of a result that has neither an abbreviation nor a form with an explanation.
const fn single_name(name: &'static str) -> MessageNames {
    MessageNames { explained: &[], long: name, short: name }
}

/// The code of a run's first agent. `task` supplies the operation ID, so that two listings can show the same ID when
/// the screen compares them.
pub(super) fn listing(run: &RunSpec, task: &Task) -> Vec<Statement<HarnessLineId>> {
    let strategy = &run.settings().strategy;
    let mut lines = Vec::new();
    if let Some(transport) = &strategy.transport {
        lines.push((HarnessLineId::SdkRetries, format!("sdk.max_retries = {}", transport.retries)));
    }
    if let Some(text) = key_line(run, task) {
        lines.push((key_line_id(run), text));
    }

    lines.push((HarnessLineId::Loop, format!("for attempt in 1 to {}:", strategy.max_attempts)));
    if let Some(attempt) = first_changed_attempt(run) {
        // An agent that crashes and restarts can make more than `max_attempts` attempts in all.
        let is_reachable = attempt <= strategy.max_attempts.get() || strategy.crash.is_some();
        if is_reachable {
            lines.push((HarnessLineId::NewArgs, format!("if attempt >= {attempt}: args = new_args()")));
        }
    }
    match strategy.memo {
        SuccessCache::None => {}
        SuccessCache::ByTask => {
            lines.push((HarnessLineId::Cache, "if id in succeeded: return \"completed\"".to_owned()));
        }
        SuccessCache::ByArguments => {
            lines.push((HarnessLineId::Cache, "if args in succeeded: return \"completed\"".to_owned()));
        }
    }

    lines.push((HarnessLineId::Call, send_line(run)));
    let successes = results_leading_to(strategy, &[Reaction::Completed]);
    lines.push((HarnessLineId::Complete, exit_line(&successes, Reaction::Completed)));
    lines.push((HarnessLineId::Backoff, sleep_line(strategy)));
    if let Some(query) = lookup_query(strategy.verify) {
        lines.push((HarnessLineId::Verify, format!("if lookup({query}): return \"completed\"")));
    }
    if let Some(pin) = run.key_source().pin_options() {
        lines.extend(record::checks_before_attempt(run, pin));
        lines.extend(exits::with_record(strategy, pin));
    } else {
        lines.extend(exits::without_record(strategy));
    }

    lines.sort_by_key(|(id, _)| *id);
    lines.into_iter().map(|(id, text)| indented_statement(run, id, text)).collect()
}

fn indented_statement(run: &RunSpec, id: HarnessLineId, text: String) -> Statement<HarnessLineId> {
    let text = if id.is_in_loop() { format!("  {text}") } else { text };
    Statement { id, text, flaw: None, is_hidden_first: is_hidden_first_if_crowded(run, id) }
}

/// A pinned key makes the listing long, so its less important lines give way if the listing does not fit its area.
fn is_hidden_first_if_crowded(run: &RunSpec, id: HarnessLineId) -> bool {
    let Some(pin) = run.key_source().pin_options() else { return false };
    match id {
        // If the strategy sets a lifetime other than the default, the reader needs to see where it is checked.
        HarnessLineId::CannotResend => pin.key_lifetime == PinOptions::DEFAULT_KEY_LIFETIME,
        HarnessLineId::ArgsChanged
        | HarnessLineId::RecordCompleted
        | HarnessLineId::RecordFailed
        | HarnessLineId::Escalate
        | HarnessLineId::Backoff => true,
        _ => false,
    }
}

const fn after_last_attempt(strategy: &Strategy) -> Reaction {
    match strategy.on_exhausted {
        OnExhausted::Failed => Reaction::Fail,
        OnExhausted::Escalate => Reaction::Escalate,
        OnExhausted::Completed => Reaction::Completed,
    }
}

/// The first attempt for which the model writes other arguments. A rewording does not count if the key is pinned,
/// because the harness then sends the saved words.
fn first_changed_attempt(run: &RunSpec) -> Option<u32> {
    const FIRST_RETRY: u32 = 2;
    if run.rewording().is_some() && run.key_source().pin_options().is_none() {
        return Some(FIRST_RETRY);
    }

    let drift = run.settings().strategy.drift.as_ref()?;
    if drift.args.is_empty() { None } else { Some(drift.from_attempt.get()) }
}

/// The line that makes the key. `None` if the strategy sends no key.
fn key_line(run: &RunSpec, task: &Task) -> Option<String> {
    let id = fit(&task.id, ID_COLUMNS, "…");
    Some(match run.key_source() {
        // The default lifetime of a key is left out.
        KeySource::Pinned(pin) if pin.key_lifetime == PinOptions::DEFAULT_KEY_LIFETIME => {
            format!("op = pin(\"{id}\", args)")
        }
        KeySource::Pinned(pin) => format!("op = pin(\"{id}\", args, {})", pin.key_lifetime),
        KeySource::Hashed => "key = hash(args)".to_owned(),
        KeySource::None => return None,
        KeySource::PerAttempt | KeySource::PerRun => "key = new_key()".to_owned(),
        KeySource::PerIntent if run.settings().strategy.hashes_arguments() => format!("key = hash(\"{id}\", args)"),
        KeySource::PerIntent => format!("key = intent_key(\"{id}\")"),
        KeySource::AfterFirst => "if attempt > 1: key = ...".to_owned(),
    })
}

/// Whether the key is made before the loop or in it.
pub(super) fn key_line_id(run: &RunSpec) -> HarnessLineId {
    let strategy = &run.settings().strategy;
    let is_made_per_attempt = matches!(strategy.key, KeySource::PerAttempt | KeySource::AfterFirst);
    // A hash of unchanging arguments is the same on every attempt, so its line can stay above the loop.
    let hashes_changing_args = run.settings().strategy.hashes_arguments() && first_changed_attempt(run).is_some();
    if is_made_per_attempt || hashes_changing_args { HarnessLineId::KeyInLoop } else { HarnessLineId::KeyBeforeLoop }
}

fn send_line(run: &RunSpec) -> String {
    let strategy = &run.settings().strategy;
    let contract = &run.settings().contract;
    let arguments = match run.key_source().pin_options() {
        // The service takes no keys, and the harness knows that.
        Some(pin) if pin.sends_once() && !contract.stores_keys() => "op.args",
        Some(_) => "op.key, op.args",
        None if strategy.key == KeySource::None => "args",
        None => "key, args",
    };
    format!("send({arguments})  # waits {}", strategy.timeout.human())
}

fn sleep_line(strategy: &Strategy) -> String {
    let mut arguments = vec![strategy.backoff.human()];
    if strategy.verify != Verify::None && strategy.verify_after > SimDuration::ZERO {
        arguments.push(format!("until {} after the call", strategy.verify_after.human()));
    }
    if strategy.verify != Verify::None && strategy.verify_knows_lag {
        arguments.push("plus read lag".to_owned());
    }
    format!("sleep({})", with_joined_units(&arguments.join(", ")))
}

/// Writes durations as code does: `up to 30 s` becomes `up to 30s`.
fn with_joined_units(text: &str) -> String {
    let mut joined = String::new();
    for word in text.split(' ') {
        let is_unit = ["ms", "s", "min", "h"].contains(&word.trim_end_matches(','));
        if !joined.is_empty() && !is_unit {
            joined.push(' ');
        }
        joined.push_str(word);
    }
    joined
}

const fn lookup_query(verify: Verify) -> Option<&'static str> {
    match verify {
        Verify::None => None,
        Verify::LookAlike => Some("args"),
        Verify::LookAlikeSince => Some("args, since"),
        Verify::ByKey => Some("key"),
    }
}

/// The names of the results of a call, such as `timeout`, to which the strategy has one of these reactions.
fn results_leading_to(strategy: &Strategy, reactions: &[Reaction]) -> Vec<MessageNames> {
    let rules = [
        (SUCCESS, Reaction::Completed),
        (REFUSED, strategy.on_refused),
        (TIMEOUT, strategy.on_timeout),
        (SERVER_ERROR, strategy.on_server_error),
        (RESET, strategy.on_reset),
        (CONFLICT, strategy.on_conflict),
        (UNAVAILABLE, strategy.on_unavailable),
        // A strategy has one setting for both "unavailable" and "rate limited".
        (RATE_LIMITED, strategy.on_unavailable),
    ];
    rules.into_iter().filter(|(_, reaction)| reactions.contains(reaction)).map(|(names, _)| names).collect()
}

/// `timeout or server error`
fn any_of(results: &[MessageNames]) -> String {
    let with_long_names = results.iter().map(|names| names.long).collect::<Vec<_>>().join(" or ");
    if with_long_names.len() <= CONDITION_COLUMNS {
        return with_long_names;
    }
    results.iter().map(|names| names.short).collect::<Vec<_>>().join(" or ")
}

/// `if timeout or server error: return "failed"`
fn exit_line(results: &[MessageNames], reaction: Reaction) -> String {
    format!("if {}: {}", any_of(results), code_for(reaction))
}

const fn code_for(reaction: Reaction) -> &'static str {
    match reaction {
        Reaction::Retry => "continue",
        Reaction::Fail => "return \"failed\"",
        Reaction::Escalate => "return \"unknown: escalate\"",
        Reaction::Completed => "return \"completed\"",
    }
}
