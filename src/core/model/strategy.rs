//! How the agent retries, as data: a point in one space.

use std::sync::LazyLock;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::by_name::{Preset, is_usual, present, presets, unnamed};
use super::number::WholeNumber;
use super::text::Text;
use super::time::Span;

mod backoff;
mod retry_on;
mod words;

pub use backoff::{Backoff, Factor, Jitter};
pub use retry_on::{RetryOn, Trouble};

/// How the agent tries to finish the task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Strategy {
    /// What it is called; the screen shows blanks for the hyphens.
    #[serde(default = "unnamed")]
    pub name: Text,
    /// Which idempotency key an attempt carries.
    pub key: KeyPolicy,
    /// Whether, and how, the agent looks for the charge before it goes on.
    #[serde(default)]
    pub verify: Verify,
    /// How many attempts at most.
    #[serde(default = "three")]
    pub max_attempts: Attempts,
    /// How long an attempt, or a lookup, waits for its answer; at least 1 ms.
    #[serde(default = "patience", deserialize_with = "Span::deserialize_nonzero")]
    #[cfg_attr(feature = "schema", schemars(schema_with = "Span::schema_nonzero"))]
    pub timeout: Span,
    /// How long the agent pauses after an attempt that did not succeed, before it verifies or tries again.
    #[serde(default = "a_second")]
    pub backoff: Backoff,
    /// What a refusal that is about the request itself leads to: its key, or its arguments.
    #[serde(default)]
    pub on_refused: Reaction,
    /// What the agent reports when no attempt is left.
    #[serde(default)]
    pub on_exhausted: OnExhausted,
    /// What a timeout leads to.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub on_timeout: Reaction,
    /// What a server error (HTTP 500) leads to. It is indefinite, as a timeout is.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub on_server_error: Reaction,
    /// What a connection that was reset or refused leads to. It is indefinite, as a timeout is.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub on_reset: Reaction,
    /// What a conflict (HTTP 409) leads to: the first request still runs, or the key was used already.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub on_conflict: Reaction,
    /// What a definite refusal for now (HTTP 503 or 429) leads to. A retry waits as long as the service asks for.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub on_unavailable: Reaction,
    /// What it leads to when the verify fails, times out, or there is nothing to read.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub on_unverified: Reaction,
    /// How long after an attempt was started its verify starts, at the soonest.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub verify_after: Span,
    /// Whether the verify also waits out the lag that the service says its reads have.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub verify_knows_lag: bool,
    /// Successes that the client remembers, so as not to send again. They are kept outside the agents that remember any:
    /// these share them, and a crash leaves them as they are.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub memo: Memo,
    /// A layer beneath the agent that sends again by itself.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "Transport"))]
    pub transport: Option<Transport>,
    /// Arguments that come out differently on a later attempt.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "Drift"))]
    pub drift: Option<Drift>,
    /// A crash of the agent, and how it resumes.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "Crash"))]
    pub crash: Option<Crash>,
}

pub type Attempts = WholeNumber<1, 1_000>;

/// Which idempotency key an attempt carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum KeyPolicy {
    /// No key.
    None,
    /// A new key for each attempt, shown as `{task}-retry{n}`; none comes again, also where a crash has lost the count.
    PerAttempt,
    /// The intent key, the same for every attempt and every run of the task.
    PerIntent,
    /// A key made anew by each run of the agent, and the same for every attempt of it.
    PerRun,
    /// No key on the first attempt, the intent key from the second on.
    AfterFirst,
}

/// Whether the agent looks for the charge before it goes on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Verify {
    /// It goes on without looking.
    #[default]
    None,
    /// It looks for a charge with the same customer and amount.
    LookAlike,
    /// It looks for a charge with the same customer and amount, made at or after its first attempt.
    LookAlikeSince,
    /// It looks for the charge made under the key of its last attempt.
    ByKey,
}

impl Verify {
    /// Whether what it finds may be another task's.
    pub const fn looks_alike(self) -> bool {
        matches!(self, Self::LookAlike | Self::LookAlikeSince)
    }
}

/// What something leads to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", schemars(transform = both_words_for_failing))]
pub enum Reaction {
    /// The next attempt, where one is left, after the pause and the verify.
    #[default]
    Retry,
    /// The report `failed`, with the reason where there is one; `failed` is read as the same word.
    #[serde(alias = "failed")]
    Fail,
    /// The report `unknown: escalate`.
    Escalate,
    /// The report `completed`, as if it had succeeded.
    Completed,
}

/// What the agent reports when no attempt is left.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", schemars(transform = both_words_for_failing))]
pub enum OnExhausted {
    /// `failed`; `failed` is read as the same word.
    #[default]
    #[serde(rename = "fail", alias = "failed")]
    Failed,
    /// `unknown: escalate`.
    Escalate,
    /// `completed`, as if it had succeeded.
    Completed,
}

/// Which successes a client remembers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Memo {
    /// None.
    #[default]
    None,
    /// Those of a task, by its id.
    ByTask,
    /// Those of a call, by its tool and arguments: another task with the same counts as done.
    ByArguments,
}

/// A layer beneath the agent that sends again by itself, as many SDKs do. The agent sees one attempt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Transport {
    /// How often it sends again, after what `retryOn` names.
    pub retries: WholeNumber<0, 100>,
    /// How long it waits for the answer to each request; at least 1 ms. The attempt's own timeout goes on above it.
    #[serde(deserialize_with = "Span::deserialize_nonzero")]
    #[cfg_attr(feature = "schema", schemars(schema_with = "Span::schema_nonzero"))]
    pub timeout: Span,
    /// How long it pauses before it sends again.
    pub backoff: Backoff,
    /// Whether a request sent again carries the key of the first; else it carries none.
    pub repeats_key: bool,
    /// What it sends again after: a timeout of its own, a connection that was reset or refused, a conflict (409), too
    /// many requests (429), a server error or a refusal for now (5xx). What is not named goes to the agent at once.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub retry_on: RetryOn,
}

/// Arguments that come out differently on a later attempt, such as a time stamp or a recomputed amount.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Drift {
    /// The first attempt with other arguments.
    pub from_attempt: WholeNumber<2, 1_000>,
    /// The arguments that are other, over the task's own.
    pub args: Map<String, Value>,
    /// Whether the intent key is computed again from the arguments, and so changes with them.
    pub key_follows: bool,
}

/// A crash of the agent, and how it resumes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Crash {
    /// When it crashes, counted from the start of the run. After the report it matters only where the progress is lost.
    pub at: Span,
    /// How long it is down.
    pub resume_after: Span,
    /// What becomes of a key that it made up, as `per-run` does; where it is lost, a new one is made up. A key that is
    /// derived from the task (`per-intent`, `after-first`) is derived again, and never lost.
    pub key: Survival,
    /// What becomes of its progress: what it has tried, what it was waiting for, and what it has reported. Where it is
    /// kept, the agent waits as long as it had to before the crash: its pause, the service's `Retry-After`,
    /// `verifyAfter` and the lag of reads. An attempt that was under way is over: it verifies, and goes on to the next.
    /// Where it is lost, it begins again at once, and knows of none of them.
    pub progress: Survival,
}

/// Whether something outlives a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Survival {
    /// It does.
    Kept,
    /// It does not.
    Lost,
}

/// `failed`, which is read as `fail` and never written.
#[cfg(feature = "schema")]
fn both_words_for_failing(schema: &mut schemars::Schema) {
    if let Some(Value::Array(words)) = schema.get_mut("oneOf") {
        words.push(serde_json::json!({ "type": "string", "const": "failed", "description": "The same as fail." }));
    }
}

const fn three() -> Attempts {
    Attempts::new(3)
}

const fn patience() -> Span {
    Span::secs(30)
}

const fn a_second() -> Backoff {
    Backoff::fixed(Span::secs(1))
}

impl Preset for Strategy {
    const OTHERWISE: &'static str = "an object";

    fn known() -> &'static [Self] {
        static PRESETS: LazyLock<Vec<Strategy>> =
            LazyLock::new(|| presets(include_str!("../assets/presets/strategies.json")));
        &PRESETS
    }

    fn name(&self) -> &str {
        &self.name
    }
}

impl Strategy {
    /// The four presets of the grid: naive-retry, verify-then-retry, new-key-per-attempt, pinned-intent-key.
    pub fn presets() -> [Self; 4] {
        Self::known().first_chunk().expect("more than four").clone()
    }

    pub fn preset(name: &str) -> Option<Self> {
        Self::named(name)
    }

    /// The name as the screen shows it, with blanks for hyphens: `verify then retry`.
    pub fn title(&self) -> String {
        self.name.replace('-', " ")
    }

    /// Whether nothing follows the `nth` attempt but the report: it is the last, and is not verified.
    #[inline]
    pub(crate) const fn ends_after(&self, nth: u32) -> bool {
        nth >= self.max_attempts.get() && matches!(self.verify, Verify::None)
    }
}
