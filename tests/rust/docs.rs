//! Checks the README and docs against the program. Images are checked in `tests/rust/core/export/pictures.rs`.
//!
//! `.ci/regenerate docs::` regenerates the generated sections.

mod adapted_talk;
mod internals;
mod portable;

use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use retryscope::model::by_name::Preset as _;
use retryscope::model::spec::RunSpec;
use retryscope::model::{Contract, Fault, Strategy, gallery};

use crate::support;
use crate::support::folders;

/// Tests run concurrently, and some rewrite pages.
static WRITING: Mutex<()> = Mutex::new(());

/// The path of a page, such as `docs/reference/keys.md`.
fn page(name: &str) -> PathBuf {
    support::repository(name)
}

fn read(name: &str) -> String {
    let _writing = WRITING.lock();
    fs::read_to_string(page(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// Checks the generated section between two markers in a page.
fn assert_shows(name: &str, begin: &str, end: &str, right: &str) {
    let text = read(name);
    let _writing = WRITING.lock();
    let (head, rest) = text.split_once(begin).expect("the start marker");
    let (shown, tail) = rest.split_once(end).expect("the end marker");
    if std::env::var_os("RETRYSCOPE_REGENERATE").is_some() {
        fs::write(page(name), format!("{head}{begin}{right}{end}{tail}")).expect("to write the page");
    } else {
        assert_eq!(shown, right, "regenerate it with .ci/regenerate docs::");
    }
}

#[test]
fn the_readme_shows_the_sixteen_runs() {
    let strategies = ["naive-retry", "verify-then-retry", "new-key-per-attempt", "pinned-key"];
    let explanations = [
        "nothing fails",
        "the charge is made, but its response is lost",
        "the request takes 90 s, and a lookup misses it",
        "the request arrives twice",
    ];
    let mut table = format!("\n| Fault | {} |\n|---|--:|--:|--:|--:|\n", strategies.join(" | ").replace('-', " "));
    for (fault, explanation) in Fault::presets().iter().zip(explanations) {
        write!(table, "| **{}**: {explanation} |", fault.name).expect("a string");
        for strategy in strategies {
            let file = serde_json::json!({"strategy": strategy, "fault": fault.name});
            let run = RunSpec::from_json(&file.to_string()).expect("presets").simulate().expect("a short run");
            let charges = run.ledger().len();
            let emphasis = if charges == 1 { "" } else { "**" };
            write!(table, " {emphasis}{charges}{emphasis} |").expect("a string");
        }
        table.push('\n');
    }
    assert_shows("README.md", "<!-- runs: kept current by tests/rust/docs.rs -->", "<!-- end of runs -->", &table);
}

fn output_of(arguments: &[&str]) -> String {
    let output = support::program().args(arguments).output().expect("the program");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).expect("text")
}

#[test]
fn the_reference_lists_the_commands_as_the_help_groups_them() {
    let help = output_of(&["-h"]);
    let groups = help.split("\n\n").skip_while(|part| !part.starts_with("Learn:"));
    let mut table = "\n| To | Command | Purpose |\n|---|---|---|\n".to_owned();
    for group in groups.take_while(|part| !part.starts_with("Arguments:")) {
        let (mut title, commands) = group.split_once(":\n").expect("a heading");
        for line in commands.lines() {
            let (name, purpose) = line.trim().split_once(' ').expect("a name and a purpose");
            writeln!(table, "| {title} | `{name}` | {} |", purpose.trim().replace('|', "\\|")).expect("a string");
            title = "";
        }
    }
    let begin = "<!-- commands: kept current by tests/rust/docs.rs -->";
    assert_shows("docs/reference/commands.md", begin, "<!-- end of commands -->", &table);
}

/// Each example parses, runs and has the outcome that it expects.
#[test]
fn documented_scenarios_are_valid() {
    for (name, count) in [("docs/guides/explore.md", 2), ("docs/reference/scenarios.md", 6)] {
        let text = read(name);
        let blocks: Vec<&str> = text.split("```json\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
        assert_eq!(blocks.len(), count, "{name}");
        for block in blocks {
            let spec = RunSpec::from_json(block).unwrap_or_else(|e| panic!("{e}\n{block}"));
            let run = spec.simulate().expect("a short run");
            assert!(
                spec.base_scenario().expect.is_none() || run.unmet_expectations().is_empty(),
                "{:?}",
                run.unmet_expectations()
            );
        }
    }
}

#[test]
fn documented_counts_are_current() {
    let cases = gallery::cases().count();
    assert!(read("docs/reference/scenarios.md").contains(&format!("List {cases} publicly reported incidents")));
    let contracts = read("docs/reference/contracts.md");
    for name in Contract::names() {
        assert!(contracts.contains(&format!("`{name}`")), "docs/reference/contracts.md does not list {name}");
    }
    let scenarios = read("docs/reference/scenarios.md");
    for name in Fault::names().into_iter().chain(Strategy::names()) {
        assert!(scenarios.contains(&format!("\n| `{name}` |")), "docs/reference/scenarios.md has no row for {name}");
    }
    assert_eq!(
        retryscope_core::advise::questionnaire::all_questions().len(),
        10,
        "the help and docs say that there are ten questions"
    );
}

/// The README and every page of the docs, with its text.
fn all_pages() -> Vec<(PathBuf, String)> {
    let _writing = WRITING.lock();
    let mut pages = Vec::new();
    let mut paths = vec![page("docs"), page("README.md")];
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            paths.extend(folders::entries(&path));
        } else {
            pages.push((path.canonicalize().expect("a page"), fs::read_to_string(&path).expect("a page")));
        }
    }
    pages
}

/// The files that a page links to, each with the anchor after `#`, if any.
fn relative_links<'a>(path: &Path, text: &'a str) -> Vec<(PathBuf, Option<&'a str>)> {
    let links = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    let resolve = |link: &'a str| {
        let (file, anchor) = link.split_once('#').map_or((link, None), |(file, anchor)| (file, Some(anchor)));
        let target = if file.is_empty() { path.to_owned() } else { path.with_file_name(file) };
        (target.canonicalize().unwrap_or_else(|error| panic!("{}: {link}: {error}", path.display())), anchor)
    };
    links.filter(|link| !link.starts_with("http")).map(resolve).collect()
}

/// The anchors that GitHub gives to the headings of a page.
fn anchors(text: &str) -> Vec<String> {
    let prose = text.split("```").step_by(2).flat_map(str::lines);
    let headings = prose.filter(|line| line.starts_with('#')).map(|line| line.trim_start_matches('#').trim());
    let is_dropped = |c: char| !c.is_alphanumeric() && !"-_".contains(c);
    headings.map(|heading| heading.to_lowercase().replace(' ', "-").replace(is_dropped, "")).collect()
}

#[test]
fn relative_links_and_their_anchors_resolve() {
    for (path, text) in &all_pages() {
        for (target, anchor) in relative_links(path, text) {
            let Some(anchor) = anchor else { continue };
            let linked = read(target.to_str().expect("a Unicode path"));
            assert!(anchors(&linked).contains(&anchor.to_owned()), "{}: #{anchor}", path.display());
        }
    }
}

#[test]
fn the_readme_links_to_the_index_and_the_index_to_every_page() {
    let links_of = |name: &str| -> Vec<PathBuf> {
        relative_links(&page(name), &read(name)).into_iter().map(|(target, _)| target).collect()
    };
    let [readme, index] = ["README.md", "docs/README.md"].map(|name| page(name).canonicalize().expect("a page"));
    let indexed = links_of("docs/README.md");

    assert!(links_of("README.md").contains(&index));
    for (path, _) in all_pages().iter().filter(|(path, _)| *path != readme && *path != index) {
        assert!(indexed.contains(path), "docs/README.md does not link to {}", path.display());
    }
}
