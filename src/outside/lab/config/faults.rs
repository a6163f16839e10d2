//! The named faults of the lab: the simulator's presets, and one that only matters to a real service.

use std::sync::LazyLock;

use crate::model::by_name::Preset as _;
use crate::model::{Fault, json};

/// Simultaneous copies expose a service that checks for a key without locking it.
const CONCURRENT: &str = r#"{"name": "concurrent", "plan": [{"call": 1, "request": {"copies": 4, "apart": "0ms"}}]}"#;

/// The faults of `--faults all`, in order.
pub fn all() -> &'static [Fault] {
    static ALL: LazyLock<Vec<Fault>> = LazyLock::new(|| {
        let mut faults = Fault::all();
        faults.push(json::from_str(CONCURRENT).expect("a valid fault"));
        faults
    });
    &ALL
}

pub fn names() -> impl Iterator<Item = &'static str> {
    all().iter().map(|fault| fault.name.as_str())
}

pub fn named(name: &str) -> Option<Fault> {
    all().iter().find(|fault| fault.name.as_str() == name).cloned()
}
