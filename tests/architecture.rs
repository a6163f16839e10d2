//! Imports run one way: `main → tui, report → trace ← sim`, all on `model`.
//!
//! Read from the source, so that a new file is held to it as well. Comments and unit tests are exempt.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use regex_lite::Regex;

/// What each module may import, besides itself. Every module stands here.
const MAY_IMPORT: &[(&str, &[&str])] = &[
    ("model", &[]),
    ("trace", &["model"]),
    ("sim", &["model", "trace"]),
    ("search", &["model", "trace", "sim"]),
    ("advise", &["model", "trace", "sim", "search"]),
    ("challenge", &["model", "trace", "sim", "search", "lesson"]),
    ("report", &["model", "trace", "sim", "search", "lesson", "advise"]),
    ("lesson", &["model", "trace", "sim"]),
    ("tui", &["model", "trace", "sim", "search", "lesson", "challenge", "advise", "meeting", "signals"]),
    ("meeting", &["model"]),
    ("signals", &[]),
    ("lab", &["model", "trace", "sim", "report", "meeting", "signals"]),
    ("import", &["model", "trace"]),
    // Another door, with the same hinges, to where the lesson has its votes counted.
    ("room", &["lab", "tui"]),
    // What is shown elsewhere is painted by the terminal program's own views.
    ("export", &["model", "trace", "sim", "report", "lesson", "tui"]),
    // The command line stands beside `main`: it brings all the others together.
    (
        "cli",
        &[
            "model",
            "trace",
            "sim",
            "search",
            "report",
            "lesson",
            "challenge",
            "advise",
            "tui",
            "lab",
            "export",
            "import",
            "room",
        ],
    ),
];

struct Source {
    /// Its place in `src`, such as `tui/view/run.rs`.
    path: String,
    /// Its lines, with their numbers, without comments and tests.
    lines: Vec<(usize, String)>,
    has_tests: bool,
}

impl Source {
    fn read(root: &Path, file: &Path) -> Self {
        let text = fs::read_to_string(file).expect("a source file");
        let code = text.lines().take_while(|line| *line != "#[cfg(test)]");
        let lines = code.enumerate().map(|(n, line)| (n + 1, uncommented(line).to_owned())).collect();
        let path = file.strip_prefix(root).expect("a file in src").to_string_lossy().into_owned();
        Self { path, lines, has_tests: text.contains("#[test]") }
    }

    /// The top module that it belongs to.
    fn module(&self) -> &str {
        let first = self.path.split('/').next().unwrap_or_default();
        first.strip_suffix(".rs").unwrap_or(first)
    }

    /// How many modules deep it lies: 1 for `model.rs`, 2 for `model/time.rs`.
    fn depth(&self) -> usize {
        self.path.split('/').count()
    }

    /// All of it.
    fn code(&self) -> String {
        self.lines.iter().flat_map(|(_, line)| [line.as_str(), "\n"]).collect()
    }

    fn mentions(&self, words: &[&str]) -> Vec<String> {
        let told = |(n, line): &(usize, String)| format!("src/{}:{n}: {}", self.path, line.trim());
        self.lines.iter().filter(|(_, line)| words.iter().any(|word| has_word(line, word))).map(told).collect()
    }
}

fn uncommented(line: &str) -> &str {
    if line.trim_start().starts_with("//") { "" } else { line.split(" // ").next().unwrap_or(line) }
}

/// Whether `word` stands in the line and is not the tail of a longer name.
fn has_word(line: &str, word: &str) -> bool {
    let is_name = |c: char| c.is_alphanumeric() || c == '_';
    line.match_indices(word).any(|(at, _)| {
        let tail = &line[at + word.len()..];
        !line[..at].ends_with(is_name) && (word.ends_with(':') || !tail.starts_with(is_name))
    })
}

fn sources() -> Vec<Source> {
    fn collect(dir: &Path, files: &mut Vec<PathBuf>) {
        for entry in fs::read_dir(dir).expect("a directory") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                collect(&path, files);
            } else if path.extension().is_some_and(|ext| ext == "rs") {
                files.push(path);
            }
        }
    }
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut files = Vec::new();
    collect(&root, &mut files);
    files.sort();
    assert!(files.len() > 20, "the sources are where they are looked for");
    files.iter().map(|file| Source::read(&root, file)).collect()
}

/// The top modules that a line names after `crate::`.
fn imported(line: &str) -> BTreeSet<&str> {
    let modules = MAY_IMPORT.iter().map(|(module, _)| *module);
    modules.filter(|module| has_word(line, &format!("crate::{module}"))).collect()
}

/// Lines that break a rule, over all sources that it is for.
fn broken(is_for: impl Fn(&Source) -> bool, words: &[&str]) -> Vec<String> {
    sources().iter().filter(|source| is_for(source)).flat_map(|source| source.mentions(words)).collect()
}

#[test]
fn imports_run_one_way() {
    // What only names modules: the program, and the roots of the crates.
    let roots = ["main", "lib", "core", "outside", "screen"];
    for source in sources().iter().filter(|source| !roots.contains(&source.module())) {
        let rule = MAY_IMPORT.iter().find(|(module, _)| *module == source.module());
        let (module, allowed) = rule.unwrap_or_else(|| panic!("say what {} may import", source.module()));
        for (n, line) in &source.lines {
            let place = format!("src/{}:{n}: {}", source.path, line.trim());
            for found in imported(line) {
                assert!(found == *module || allowed.contains(&found), "{module} may not import {found}\n{place}");
            }
            // The two ways round the check above.
            assert!(!line.contains("crate::{"), "name the module right after crate::\n{place}");
            let up = "super::".repeat(source.depth());
            assert!(!line.contains(&up), "write crate:: where a path leaves the module\n{place}");
        }
    }
}

/// Which file names what of which other file, with what a parent only passes on traced to where it is defined.
struct Names {
    /// By module path: what the file defines, and what it brings into scope (name, path).
    files: BTreeMap<String, (BTreeSet<String>, Vec<Used>)>,
}

/// What a file brings into scope: under which name, and from where.
type Used = (String, String);

/// `use a::{b, c::{self, D as E}}` as the paths `a::b`, `a::c` and `a::c::D`, each with the name that it gets.
fn used(tree: &str, before: &str) -> Vec<Used> {
    let tree = tree.trim();
    if let Some((head, inner)) = tree.strip_suffix('}').and_then(|tree| tree.split_once('{')) {
        let mut depth = 0;
        let parts = inner.split(|c| {
            depth += i32::from(c == '{') - i32::from(c == '}');
            c == ',' && depth == 0
        });
        return parts.flat_map(|part| used(part, &format!("{before}{head}"))).collect();
    }
    let (path, name) = tree.split_once(" as ").unwrap_or((tree, tree.rsplit("::").next().unwrap_or(tree)));
    let path = format!("{before}{path}");
    let path = path.strip_suffix("::self").unwrap_or(&path);
    let name = if name == "self" { path.rsplit("::").next().unwrap_or(path) } else { name };
    if path.is_empty() || name.is_empty() { Vec::new() } else { vec![(name.to_owned(), path.to_owned())] }
}

impl Names {
    fn of(code: &BTreeMap<String, String>) -> Self {
        let item =
            Regex::new(r"(?m)^(?:pub(?:\([^)]*\))? )?(?:const )?(?:fn|struct|enum|trait|type|const|static) (\w+)");
        let item = item.expect("a pattern");
        let using = Regex::new(r"(?m)^ *(?:pub(?:\([^)]*\))? )?use ([^;]+);");
        let using = using.expect("a pattern");
        let files = code.iter().map(|(module, code)| {
            let items = item.captures_iter(code).map(|found| found[1].to_owned()).collect();
            let uses = using.captures_iter(code).flat_map(|found| used(&found[1].replace('\n', " "), ""));
            (module.clone(), (items, uses.collect()))
        });
        Self { files: files.collect() }
    }

    /// A path as it stands in a module, from the crate's root.
    fn rooted(&self, module: &str, path: &str) -> Option<String> {
        let (first, rest) = path.split_once("::").unwrap_or((path, ""));
        let up = |module: &str| module.rsplit_once("::").map_or(String::new(), |(parent, _)| parent.to_owned());
        let below = |module: &str, rest: &str| [module, rest].map(str::to_owned).join("::");
        let full = match first {
            "crate" => rest.to_owned(),
            "self" => below(module, rest),
            "super" => {
                let mut module = up(module);
                let mut rest = rest;
                while let Some(further) = rest.strip_prefix("super::") {
                    (module, rest) = (up(&module), further);
                }
                below(&module, rest)
            }
            _ if self.files.contains_key(&below(module, first)) => below(module, path),
            _ => return None,
        };
        Some(full.trim_matches(':').to_owned())
    }

    /// The file that defines what stands at a path.
    fn home(&self, path: &str, passed_on: usize) -> Option<&str> {
        let ends = path.match_indices("::").map(|(at, _)| at).chain([path.len()]);
        let end = ends.filter(|end| self.files.contains_key(&path[..*end])).last()?;
        let (module, (items, uses)) = self.files.get_key_value(&path[..end])?;
        let rest = path[end..].trim_start_matches(':');
        let name = rest.split("::").next().unwrap_or(rest);
        if rest.is_empty() || items.contains(name) || passed_on == 0 {
            return Some(module);
        }
        let from = uses.iter().find(|(known, _)| known == name).and_then(|(_, from)| self.rooted(module, from));
        from.and_then(|from| self.home(&from, passed_on - 1)).or(Some(module))
    }

    /// The other files that a file needs.
    fn needed(&self, module: &str, code: &str) -> BTreeSet<&str> {
        let passed_on = Regex::new(r"(?m)^ *pub(?:\([^)]*\))? use [^;]+;|pub\(in [^)]*\)").expect("a pattern");
        let using = Regex::new(r"(?m)^ *use [^;]+;").expect("a pattern");
        let path = Regex::new(r"\b\w+(?:::\w+)+").expect("a pattern");
        let own = passed_on.replace_all(code, "");
        let uses = Self::of(&BTreeMap::from([(module.to_owned(), own.to_string())]));
        let uses = uses.files[module].1.clone();
        let said = using.replace_all(&own, "");
        let direct = path.find_iter(&said).map(|found| found.as_str().to_owned());
        let by_module = |found: &str| {
            let (first, rest) = found.split_once("::")?;
            let (_, from) = uses.iter().find(|(known, _)| known == first)?;
            Some(format!("{from}::{rest}"))
        };
        let paths: Vec<String> = direct.flat_map(|found| [by_module(&found), Some(found)]).flatten().collect();
        let all = paths.iter().chain(uses.iter().map(|(_, from)| from));
        let homes = all.filter_map(|found| self.home(&self.rooted(module, found)?, 9));
        homes.filter(|home| *home != module && !home.is_empty()).collect()
    }
}

/// Files that need each other, each with those on its way back to itself.
fn circles(code: &BTreeMap<String, String>) -> Vec<String> {
    let names = Names::of(code);
    let needs: BTreeMap<&str, BTreeSet<&str>> =
        code.iter().map(|(module, code)| (module.as_str(), names.needed(module, code))).collect();
    let reached = |from: &str| {
        let mut found: BTreeSet<&str> = needs[from].clone();
        let mut open: Vec<&str> = found.iter().copied().collect();
        while let Some(next) = open.pop() {
            open.extend(needs[next].iter().filter(|one| found.insert(one)));
        }
        found
    };
    let all: BTreeMap<&str, BTreeSet<&str>> = needs.keys().map(|module| (*module, reached(module))).collect();
    let with = |module: &str| all[module].iter().filter(|one| all[*one].contains(module)).copied().collect::<Vec<_>>();
    all.keys().map(|module| with(module)).filter(|circle| !circle.is_empty()).map(|circle| circle.join(", ")).collect()
}

#[test]
fn no_two_files_need_each_other() {
    let module = |source: &Source| source.path.trim_end_matches(".rs").replace('/', "::");
    let all = sources();
    let code = all.iter().filter(|source| source.module() != "main" && source.module() != "lib");
    let code: BTreeMap<String, String> = code.map(|source| (module(source), source.code())).collect();
    assert_eq!(circles(&code), [""; 0]);
}

#[test]
fn a_circle_of_files_is_seen() {
    let files = |one: &str, other: &str| {
        let parent = "mod one;\nmod other;\npub use one::One;";
        let files = [("top", parent), ("top::one", one), ("top::other", other)];
        circles(&files.map(|(module, code)| (module.to_owned(), code.to_owned())).into())
    };
    let one = "use super::other;\npub struct One(other::Other);";
    assert_eq!(files(one, "pub struct Other;"), [""; 0]);
    assert_eq!(files(one, "use super::One;\npub struct Other(One);"), ["top::one, top::other"; 2]);
    assert_eq!(files(one, "pub struct Other(crate::top::one::One);"), ["top::one, top::other"; 2]);
}

#[test]
fn only_the_terminal_program_knows_ratatui() {
    let words = ["ratatui", "crossterm", "rustix"];
    // The lab ends the client that it started, and all that this one started, and asks to have as many connections open as it
    // takes; and where programs meet is their own user's.
    let others = ["lab/child.rs", "lab/server.rs", "lab/watch.rs", "meeting.rs"];
    let elsewhere = |source: &Source| source.module() != "tui" && !others.contains(&source.path.as_str());
    assert_eq!(broken(elsewhere, &words), [""; 0]);
    // Ctrl-C ends a long command with what it has.
    let elsewhere =
        |source: &Source| !["tui", "lab", "signals"].contains(&source.module()) && source.path != "cli/interrupt.rs";
    assert_eq!(broken(elsewhere, &["signal_hook"]), [""; 0]);
}

#[test]
fn only_the_loop_knows_the_wall_clock() {
    // When a file was changed is a `SystemTime` as well, but no look at the clock.
    let words = ["Instant", "SystemTime::now", "elapsed()", "UNIX_EPOCH"];
    // The lab serves clients whose time is that of the wall; a bar of progress says how long something has taken.
    let elsewhere = |source: &Source| {
        !["tui.rs", "cli/progress.rs"].contains(&source.path.as_str()) && !["lab", "room"].contains(&source.module())
    };
    assert_eq!(broken(elsewhere, &words), [""; 0]);
    assert_ne!(broken(|source| source.path == "tui.rs", &words), [""; 0], "the check sees it where it is");
}

/// `thread::spawn` panics where the system gives no thread; a `thread::Builder` says so.
#[test]
fn no_thread_is_taken_for_granted() {
    assert_eq!(broken(|_| true, &["thread::spawn", "scope.spawn"]), [""; 0]);
}

#[test]
fn only_the_lab_knows_the_network() {
    let words = ["tokio", "hyper", "TcpStream", "TcpListener"];
    assert_eq!(broken(|source| !["lab", "room"].contains(&source.module()), &words), [""; 0]);
}

#[test]
fn no_order_of_a_run_is_left_to_a_hash() {
    let is_for = |source: &Source| ["model", "sim", "trace"].contains(&source.module());
    assert_eq!(broken(is_for, &["HashMap", "HashSet", "RandomState"]), [""; 0]);
}

/// Its manifest leaves them out: they stand in `tests/facts`.
#[test]
fn no_test_of_the_core_is_left_beside_it() {
    let core = ["model", "sim", "trace", "search", "lesson", "challenge", "advise"];
    for source in sources().iter().filter(|source| core.contains(&source.module())) {
        assert!(!source.has_tests, "src/{}: a test here never runs, but in tests/facts", source.path);
    }
}

#[test]
fn painting_changes_nothing() {
    let is_for = |source: &Source| source.path.starts_with("tui/view");
    assert_eq!(broken(is_for, &["&mut App", "RefCell", "Mutex", "static mut"]), [""; 0]);
}

#[test]
fn colours_and_glyphs_stand_in_the_theme() {
    let is_for = |source: &Source| source.module() == "tui" && !source.path.starts_with("tui/theme");
    assert_eq!(broken(is_for, &["Color::"]), [""; 0]);
    let sources = sources();
    // The table of keys names keys of other keyboards, and arrows as keyboards show them.
    let glyphs = sources.iter().filter(|source| is_for(source) && !source.path.starts_with("tui/keys"));
    for source in glyphs {
        for (n, line) in &source.lines {
            assert!(line.is_ascii(), "src/{}:{n}: {}", source.path, line.trim());
        }
    }
}

#[test]
fn the_checks_can_fail() {
    assert!(has_word("use crate::tui::theme;", "crate::tui"));
    assert!(!has_word("use crate::tuition;", "crate::tui"));
    assert!(has_word("let c = Color::Red;", "Color::"));
    assert!(!has_word("let c = MyColor::Red;", "Color::"));
    assert_eq!(uncommented("let a = 1; // Instant"), "let a = 1;");
    assert_eq!(imported("use crate::sim::simulate; use crate::model::Time;"), ["model", "sim"].into());
}
