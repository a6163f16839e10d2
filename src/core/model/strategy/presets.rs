//! Loads the built-in strategies of `strategies.json`.
//!
//! `pinned-key` and `hashed-key` are not in that file, because a [`Strategy`] cannot describe their keys.
//! `spec/presets.rs` adds them.
//!
//! An entry is a strategy as a user writes it. It may also have a `title`, which screens show in place of its name.
//! For example, `pinned-intent-key` is the older form of `pinned-key`, and has the title "pinned key".

use std::sync::LazyLock;

use serde_json::{Map, Value};

use super::Strategy;
use crate::model::by_name::{Preset, parse_presets};

struct Presets {
    strategies: Vec<Strategy>,
    /// The title of the strategy with the same index. A new field in [`Strategy`] would break the released API.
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
}

impl Strategy {
    /// The title of the preset with this strategy's name, if that has one.
    pub(crate) fn preset_title(&self) -> Option<&'static str> {
        let index = PRESETS.strategies.iter().position(|preset| preset.name == self.name)?;
        PRESETS.titles[index].as_deref()
    }
}
