//! Layering inside the crates. Cargo enforces the boundaries between crates, and each `clippy.toml` lists banned APIs.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use regex_lite::Regex;

/// Each crate's modules from the bottom up. A module may only use those before it.
const LAYERS: [(&str, &[&str]); 3] = [
    ("src/core", &["model", "trace", "sim", "search", "lesson", "challenge", "advise"]),
    ("src/outside", &["evidence", "import", "report", "lab", "probe"]),
    ("src", &["export", "room", "cli"]),
];

/// The code of a file, or of all files below a directory, without comment lines.
fn code(path: &Path) -> String {
    match fs::read_dir(path) {
        Ok(entries) => entries.map(|entry| code(&entry.unwrap().path())).collect(),
        Err(_) if path.extension().is_some_and(|extension| extension == "rs") => {
            let text = fs::read_to_string(path).unwrap();
            text.split_inclusive('\n').filter(|line| !line.trim_start().starts_with("//")).collect()
        }
        Err(_) => String::new(),
    }
}

/// The names that follow `crate::`, including those in a `crate::{…}` group.
fn used_modules(code: &str) -> BTreeSet<&str> {
    let paths = Regex::new(r"crate::(\w+|\{[^;]*)").unwrap();
    let names = paths.captures_iter(code).map(|found| found.get(1).unwrap().as_str());
    names.flat_map(|names| names.split(|c: char| !c.is_alphanumeric() && c != '_')).collect()
}

#[test]
fn modules_only_use_lower_layers() {
    assert!(
        used_modules("use crate::{sim, trace::Trace}; crate::model::f()")
            .is_superset(&["sim", "trace", "model"].into())
    );
    for (directory, modules) in LAYERS {
        for (level, module) in modules.iter().enumerate() {
            let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(directory).join(module);
            let code = code(&path) + &code(&path.with_extension("rs"));
            let used = used_modules(&code);
            for higher in &modules[level + 1..] {
                assert!(!used.contains(higher), "{directory}/{module} must not use {higher}");
            }
        }
    }
}

/// The core's manifest sets `test = false`, so a unit test there would never run.
#[test]
fn core_tests_live_in_the_tests_directory() {
    assert!(!code(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src/core")).contains("#[test]"));
}
