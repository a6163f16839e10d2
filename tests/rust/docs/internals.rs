//! The internals name only code that exists.

use std::fs;

use retryscope::model::contract::Keys;
use retryscope::model::spec::RunSpec;
use retryscope::sim::TooManyEvents;

use super::{all_pages, read};
use crate::support;
use crate::support::folders;

struct SourceFile {
    path: String,
    text: String,
}

fn source_files() -> Vec<SourceFile> {
    let mut files = Vec::new();
    let mut paths = ["src", "tests", "benches", "examples"].map(support::repository).to_vec();
    while let Some(path) = paths.pop() {
        if path.is_dir() && !path.ends_with("target") {
            paths.extend(folders::entries(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = fs::read_to_string(&path).expect("source code");
            files.push(SourceFile { path: path.to_string_lossy().replace('\\', "/"), text });
        }
    }
    files
}

/// The inline code of the internals that matches a pattern.
fn code_spans(pattern: &str) -> Vec<String> {
    let pattern = regex_lite::Regex::new(&format!("`({pattern})`")).expect("a pattern");
    let mut spans = Vec::new();
    for (path, text) in all_pages() {
        if path.parent().is_some_and(|folder| folder.ends_with("internals")) {
            spans.extend(pattern.captures_iter(&text).map(|span| span[1].to_owned()));
        }
    }
    assert!(!spans.is_empty(), "nothing matches {pattern}");
    spans
}

/// Whether the type's definition, or one of its `impl` blocks, has this function, constant, field or variant.
fn declares(source: &str, type_name: &str, item: &str) -> bool {
    let mut is_in_type = false;
    for line in source.lines().filter(|line| !line.is_empty() && !line.trim_start().starts_with("//")) {
        let mut words = line.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|word| !word.is_empty());
        if !line.starts_with(' ') {
            is_in_type = !line.contains("fn ") && words.any(|word| word == type_name);
            continue;
        }

        let is_member = is_in_type && !line.starts_with("     ");
        let name = words.find(|word| !["pub", "crate", "super", "const", "async", "fn"].contains(word));
        if is_member && name == Some(item) {
            return true;
        }
    }
    false
}

#[test]
fn every_named_source_file_exists() {
    let files = source_files();

    // A name in capitals, as in `src/cli/NAME.rs`, is a placeholder.
    let mut missing = code_spans(r"[a-z0-9_/]+\.rs");
    missing.retain(|name| !files.iter().any(|file| file.path.ends_with(&format!("/{name}"))));

    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn every_named_item_exists() {
    let files = source_files();

    let mut missing = code_spans(r"[A-Z]\w*::\w+(\(\))?");
    missing.retain(|name| {
        let (type_name, item) = name.trim_end_matches("()").split_once("::").expect("a path");
        !files.iter().any(|file| {
            file.text.contains(type_name) && file.text.contains(item) && declares(&file.text, type_name, item)
        })
    });

    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn an_item_belongs_only_to_its_own_type() {
    let source = "impl Grid {\n    pub fn cursor() {}\n}\n\nimpl App {\n    fn key() {\n        cursor();\n    }\n}";

    assert!(declares(source, "Grid", "cursor"));
    assert!(!declares(source, "App", "cursor"));
}

#[test]
fn the_example_of_the_architecture_varies_a_run() -> Result<(), TooManyEvents> {
    let trace =
        RunSpec::from_json(r#"{ "strategy": "pinned-key", "fault": "lost-ack" }"#).expect("presets").simulate()?;
    let page = read("docs/internals/architecture.md");
    let (_, example) = page.split_once("```rust\n").expect("an example");

    let changed = trace.spec().edited(|scenario| scenario.contract.keys = Keys::Ignored);
    let other_trace = changed.simulate()?;

    assert_eq!(trace.ledger().len(), 1);
    assert_eq!(other_trace.ledger().len(), 2);
    for line in example.lines().take_while(|line| *line != "```") {
        assert!(include_str!("internals.rs").contains(line), "this test does not run: {line}");
    }
    Ok(())
}
