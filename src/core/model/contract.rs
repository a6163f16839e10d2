//! What the service promises, as data.

use std::sync::LazyLock;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::by_name::{Preset, is_usual, present, presets, schema, unnamed};
use super::effect::Effect;
use super::json;
use super::task::Args;
use super::text::Text;
use super::time::Span;

mod words;

/// What the service does with idempotency keys, how long it works, and what can be read from it.
///
/// In a file every field may be left out; what is left out is as in `keyed`, but for the name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Contract {
    /// What it is called.
    #[serde(default = "unnamed")]
    pub name: Text,
    /// What it does with a key.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub keys: Keys,
    /// How long the service knows a request by its key, from when it set to work on it. A repeat that is only answered does
    /// not prolong that.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub retention: Retention,
    /// What a known key with other arguments gets.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub mismatch: Mismatch,
    /// What a known key gets while the first request with it still runs.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub in_progress: InProgress,
    /// How long a request in progress keeps others with its key out, from when it came. After that a repeat is worked on
    /// as if the key were new, whether or not the first still runs.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub lock: Retention,
    /// What a key gets that a crash left without its effect. It matters where the key is recorded before.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub unfinished: Unfinished,
    /// Which outcomes are stored under the key.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub stores: Stores,
    /// What a repeat of a stored request gets.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub repeat: Repeat,
    /// When the key is recorded; it matters where the service crashes in between.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub recorded: Recorded,
    /// How long the service works on a request before the charge is committed.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub processing: Span,
    /// What a lookup sees.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub reads: Reads,
    /// Charges that stand in the ledger before the run begins.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if, length(max = 100)))]
    pub ledger: Vec<Prior>,
    /// Where this promise was read.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "Source"))]
    pub source: Option<Source>,
}

/// What the service does with a key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Keys {
    /// It stores it. A request without one is a new request.
    #[default]
    Stored,
    /// It stores it, and refuses a request without one.
    Required,
    /// It takes no notice of it.
    Ignored,
    /// It refuses a request that has one.
    Refused,
}

/// How long a key is kept, or locked. In a file: `forever`, or a span.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Retention {
    #[default]
    Forever,
    /// For so long. A request that comes after it is a new request.
    For(Span),
}

/// What a known key with other arguments gets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Mismatch {
    /// A refusal.
    #[default]
    Refuse,
    /// What is stored, all the same.
    Answer,
}

/// What a known key gets while the first request with it still runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum InProgress {
    /// A conflict (HTTP 409).
    #[default]
    Conflict,
    /// It waits until the first is done, and is then looked at as if it came only now.
    Wait,
    /// Both run: the service checks, and then acts.
    BothRun,
}

/// What a key gets that a crash left without its effect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Unfinished {
    /// What a key gets whose first request still runs.
    #[default]
    InProgress,
    /// What a repeat of a request gets that was done (`repeat`), though there is no effect.
    Success,
}

/// Which outcomes are stored under the key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Stores {
    /// Successes. What failed is tried again.
    #[default]
    Successes,
    /// Successes and server errors. An error is answered again and again.
    Everything,
}

/// What a repeat of a stored request gets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Repeat {
    /// The first answer again.
    #[default]
    Replay,
    /// A conflict that says that the key was used.
    Conflict,
}

/// When the key is recorded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Recorded {
    /// In one transaction with the effect. After a crash there is neither.
    #[default]
    WithEffect,
    /// Before the effect. After a crash in between there is a key without an effect.
    Before,
    /// After the effect. After a crash in between there is an effect without a key.
    After,
}

/// What a lookup sees.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct Reads {
    /// Whether there is anything to read, and whether it works.
    #[serde(skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub path: ReadPath,
    /// How far behind the ledger a read is.
    #[serde(skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub lag: Span,
    /// Whether a charge can be found by the key that it was made under.
    #[serde(skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub by_key: bool,
}

/// Whether there is anything to read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum ReadPath {
    /// Lookups are answered.
    #[default]
    Works,
    /// Every lookup gets an error.
    Fails,
    /// The service has nothing that could be asked.
    None,
}

/// What stands in the ledger before the run begins, and is no task's: the arguments that it was made with.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(transparent)]
pub struct Prior(pub Args);

/// Where a promise was read, and what it leaves open.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Source {
    /// The address of the page.
    pub address: Text,
    /// The day on which it was read, as `2026-12-01`.
    pub read: Text,
    /// What the page does not say, and what is assumed here instead.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub unsaid: Vec<Text>,
}

impl Default for Contract {
    /// `keyed`: the same key and the same fingerprint replays the first charge; the same key and another
    /// fingerprint is refused; no key, or a new one, is a new charge.
    fn default() -> Self {
        Self::preset("keyed").expect("a preset")
    }
}

impl Preset for Contract {
    const OTHERWISE: &'static str = "an object";

    fn known() -> &'static [Self] {
        static PRESETS: LazyLock<Vec<Contract>> =
            LazyLock::new(|| presets(include_str!("../assets/presets/contracts.json")));
        &PRESETS
    }

    fn name(&self) -> &str {
        &self.name
    }
}

impl Contract {
    pub const LEDGER_MAX: usize = 100;

    pub fn preset(name: &str) -> Option<Self> {
        Self::named(name)
    }

    /// Whether the service recognises a repeat by its key at all.
    pub const fn stores_keys(&self) -> bool {
        matches!(self.keys, Keys::Stored | Keys::Required)
    }

    /// Whether a request in progress keeps others with its key out.
    pub const fn locks_keys(&self) -> bool {
        self.stores_keys() && !matches!(self.in_progress, InProgress::BothRun)
    }
}

impl Retention {
    /// For how long; none where it is forever.
    pub const fn limit(self) -> Option<Span> {
        match self {
            Self::Forever => None,
            Self::For(kept) => Some(kept),
        }
    }

    /// Whether what was stored is still known `after` so long.
    pub fn holds(self, after: Span) -> bool {
        self.limit().is_none_or(|kept| after < kept)
    }
}

impl Serialize for Retention {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Forever => serializer.serialize_str("forever"),
            Self::For(kept) => kept.serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for Retention {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        json::text(deserializer, &format!("forever, or {}", Span::FORM), |text| match text {
            "forever" => Ok(Self::Forever),
            span => span.parse().map(Self::For),
        })
    }
}

schema!(Retention, |generator| {
    let span = generator.subschema_for::<Span>();
    schemars::json_schema!({ "anyOf": [{ "const": "forever" }, span] })
});

impl Prior {
    /// Whether a lookup for what these arguments bring about would take it for theirs.
    pub fn looks_like(&self, args: &Args, effect: &Effect) -> bool {
        effect.alike(&self.0) == effect.alike(args)
    }
}
