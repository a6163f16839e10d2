//! Loads the built-in strategies of `strategies.json`.
//!
//! An entry is a strategy as a user writes it. It may also have a `title`, which screens show in place of its name.
//! For example, `pinned-intent-key` is the article's form of `pinned-key`, and has the title "pinned key".

use std::sync::LazyLock;

use serde_json::{Map, Value};

use super::Strategy;
use crate::model::by_name::{Preset, parse_presets};

pub(super) const PINNED_INTENT_KEY: &str = "pinned-intent-key";

struct Presets {
    strategies: Vec<Strategy>,
    /// The title of the strategy with the same index.
    titles: Vec<Option<String>>,
}

static PRESETS: LazyLock<Presets> = LazyLock::new(|| {
    let mut entries: Vec<Map<String, Value>> = parse_presets(include_str!("../../assets/presets/strategies.json"));
    // A `Strategy` rejects unknown fields, so the titles are removed before the entries are parsed as strategies.
    let titles = entries.iter_mut().map(take_title).collect();
    // `parse_presets` takes only text, so the entries are written as JSON again.
    Presets { strategies: parse_presets(&Value::from(entries).to_string()), titles }
});

fn take_title(entry: &mut Map<String, Value>) -> Option<String> {
    entry.remove("title").map(|title| title.as_str().expect("a preset's title is text").to_owned())
}

impl Preset for Strategy {
    /// A file can also write a strategy in full, so an unknown name gets "allowed: naive-retry, … or an object".
    const OTHERWISE: &'static str = "an object";

    fn known() -> &'static [Self] {
        &PRESETS.strategies
    }

    fn name(&self) -> &str {
        &self.name
    }

    /// A saved file spells out a pinned or hashed key. The name `pinned-key` would choose other material arguments.
    fn known_as(&self) -> Option<&'static str> {
        Self::plain_presets().find(|preset| *preset == self).map(Self::name)
    }

    fn is_changed_preset(&self) -> bool {
        Self::plain_presets().any(|preset| preset.name == self.name && !preset.is_variant_of(self))
    }
}

pub(super) fn built_in(name: &str) -> &'static Strategy {
    Strategy::known().iter().find(|preset| preset.name() == name).expect("a preset")
}

impl Strategy {
    /// The presets that the screens list: every one but `pinned-key` and `hashed-key`.
    pub fn plain_presets<'a>() -> impl Iterator<Item = &'a Self> {
        Self::known().iter().filter(|preset| preset.key.is_plain())
    }

    /// The preset `pinned-key`. Every argument is material in it, until a run chooses them for its task.
    pub fn pinned_key_preset() -> &'static Self {
        built_in("pinned-key")
    }

    /// The preset `hashed-key`. It retries like `pinned-key`, but hashes the arguments of each call and saves nothing.
    pub fn hashed_key_preset() -> &'static Self {
        built_in("hashed-key")
    }

    pub(crate) fn pinned_intent_key_preset() -> &'static Self {
        built_in(PINNED_INTENT_KEY)
    }

    /// Whether this is one of the [plain presets](Self::plain_presets), even if a run has pinned its key.
    pub fn is_plain_preset(&self) -> bool {
        Self::plain_presets().any(|preset| preset.is_variant_of(self))
    }

    /// Whether this is one of the presets `pinned-key` and `pinned-intent-key`.
    pub fn is_pinned_key_preset(&self) -> bool {
        self.is_variant_of(Self::pinned_key_preset()) || self.is_variant_of(Self::pinned_intent_key_preset())
    }

    /// Whether a summary has one column for both strategies.
    pub fn shares_column_with(&self, other: &Self) -> bool {
        self.is_variant_of(other) || (self.is_pinned_key_preset() && other.is_pinned_key_preset())
    }

    /// Whether `name` selects this strategy's column in a summary. `pinned-key` also selects `pinned-intent-key`.
    pub fn is_column_named(&self, name: &str) -> bool {
        *name == *self.name || Self::named(name).is_some_and(|preset| preset.shares_column_with(self))
    }

    /// The title of the preset with this strategy's name, if that has one.
    pub(crate) fn preset_title(&self) -> Option<&'static str> {
        let index = PRESETS.strategies.iter().position(|preset| preset.name == self.name)?;
        PRESETS.titles[index].as_deref()
    }
}
