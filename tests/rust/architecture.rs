//! Layering inside the crates. Cargo enforces the boundaries between crates, and each `clippy.toml` lists banned APIs.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex_lite::Regex;

use crate::support;
use crate::support::folders;

/// The modules below one parent, from the bottom up.
struct Layers {
    crate_root: &'static str,
    /// Empty for the crate itself. Any other parent sits above its layers, so they must not use its items.
    parent: &'static str,
    /// A module may only use modules of earlier layers, and none of its own layer.
    order: &'static [&'static [&'static str]],
}

const CORE: Layers = Layers {
    crate_root: "src/core",
    parent: "",
    order: &[
        &["model"],
        &["trace"],
        &["sim"],
        &["judgement"],
        &["search"],
        &["recipe", "what_if"],
        &["lesson"],
        &["challenge"],
        &["advise"],
        &["report"],
    ],
};

const SEARCH: Layers = Layers {
    crate_root: "src/core",
    parent: "search",
    order: &[
        &["bounds", "duplicate", "instants"],
        &["chances", "counterexample", "culprit", "hazard", "walk"],
        &["fix", "odds"],
        &["extra", "study"],
        &["assumption"],
        &["probe_notes"],
        &["safety"],
        &["coverage"],
        &["explore"],
        &["map", "sample", "table"],
        &["spec"],
    ],
};

const TOOLS: Layers = Layers {
    crate_root: "src/tools",
    parent: "",
    order: &[
        &["effort"],
        &["evidence", "process"],
        &["http"],
        &["mcp"],
        &["count"],
        &["lab", "probe", "import", "guard"],
        &["parsers"],
    ],
};

const LAB: Layers = Layers {
    crate_root: "src/tools",
    parent: "lab",
    order: &[
        &["config"],
        &["engine"],
        &["report", "error_format"],
        &["mock", "proxy", "control"],
        &["server"],
        &["session"],
    ],
};

const SCREEN: Layers = Layers {
    crate_root: "src/screen",
    parent: "",
    order: &[
        &["theme"],
        &["keys"],
        &["runs"],
        &["explain"],
        &["widgets"],
        &["frame"],
        &["stage"],
        &["lesson"],
        &["screens"],
        &["app"],
        &["terminal"],
    ],
};

const ALL: [Layers; 8] = [
    CORE,
    SEARCH,
    SCREEN,
    Layers { crate_root: "src", parent: "", order: &[&["export"], &["room"], &["cli"]] },
    TOOLS,
    LAB,
    Layers {
        crate_root: "src/tools",
        parent: "lab/mock",
        order: &[&["key", "identity"], &["api"], &["json_api", "stripe", "mcp"]],
    },
    Layers {
        crate_root: "src/tools",
        parent: "lab/proxy",
        order: &[&["cookies", "disconnect", "headers", "meter", "tunnel"], &["forward"], &["body"], &["http", "mcp"]],
    },
];

impl Layers {
    fn directory(&self) -> PathBuf {
        support::repository(self.crate_root).join(self.parent)
    }

    fn level(&self, module: &str) -> Option<usize> {
        self.order.iter().position(|layer| layer.contains(&module))
    }

    /// Whether `module` may use `path`, which starts at the crate root.
    fn allows(&self, module: &str, path: &Path) -> bool {
        let Some(name) = path.strip_prefix(self.parent).ok().and_then(|rest| rest.iter().next()?.to_str()) else {
            return true;
        };
        match self.level(name) {
            Some(level) => name == module || Some(level) < self.level(module),
            None => self.parent.is_empty() || self.directory().join(name).with_extension("rs").exists(),
        }
    }

    fn violations(&self) -> Vec<String> {
        let root = support::repository(self.crate_root);
        let mut violations = Vec::new();
        for module in self.order.iter().copied().flatten() {
            for file in rust_files(&self.directory().join(module)) {
                let own_path = file.strip_prefix(&root).unwrap().with_extension("");
                for path in used_paths(&fs::read_to_string(&file).unwrap(), &own_path) {
                    if !self.allows(module, &path) {
                        violations.push(format!("{} must not use {}", file.display(), path.display()));
                    }
                }
            }
        }
        violations
    }
}

/// A module's file and all files in its directory.
fn rust_files(module: &Path) -> Vec<PathBuf> {
    let mut files = Vec::from_iter(Some(module.with_extension("rs")).filter(|file| file.is_file()));
    let mut directories = vec![module.to_owned()];
    while let Some(directory) = directories.pop() {
        if !directory.is_dir() {
            continue;
        }
        for path in folders::entries(directory) {
            if path.extension().is_some_and(|extension| extension == "rs") {
                files.push(path);
            } else {
                directories.push(path);
            }
        }
    }
    files
}

/// The paths that start with `crate`, `super` or `retryscope_tools`, resolved from `module`. Comments and unit tests
/// do not count.
fn used_paths(source: &str, module: &Path) -> Vec<PathBuf> {
    static TREE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(\(in )?\b(?:crate|super|retryscope_tools)::(?:\w+::)*(?:\w+|\{[^;]*)").unwrap());

    let source = source.split("#[cfg(test)]\nmod tests {").next().unwrap();
    let code: String = source.split_inclusive('\n').filter(|line| !line.trim_start().starts_with("//")).collect();
    // A regular expression is slow without optimisation, so it reads only the statements that can match.
    let roots = ["crate::", "super::", "retryscope_tools::"];
    let statements = code.split(';').filter(|statement| roots.iter().any(|root| statement.contains(root)));
    // `pub(in crate::lab)` uses nothing.
    let trees = statements.flat_map(|statement| TREE.captures_iter(statement)).filter(|found| found.get(1).is_none());
    trees.flat_map(|found| expand(&found[0], module)).collect()
}

/// The leaves of a tree such as `crate::{a, b::{c, d}}`.
fn expand(tree: &str, module: &Path) -> Vec<PathBuf> {
    static TOKENS: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"as \w+|\w+|[{},]").unwrap());

    let mut leaves = Vec::new();
    let mut prefixes = Vec::new();
    let mut path = module.to_owned();
    let mut is_leaf = false;
    for token in TOKENS.find_iter(tree).map(|token| token.as_str()) {
        match token {
            "crate" => path.clear(),
            "retryscope_tools" => path = token.into(),
            "super" => _ = path.pop(),
            "{" => prefixes.push(path.clone()),
            "," | "}" => {
                leaves.extend(is_leaf.then(|| path.clone()));
                path = if token == "," { prefixes.last().cloned() } else { prefixes.pop() }.unwrap();
            }
            name if name == "self" || name.starts_with("as ") => {}
            name => path.push(name),
        }
        is_leaf = !matches!(token, "{" | "," | "}");
    }
    leaves.extend(is_leaf.then_some(path));
    leaves
}

#[test]
fn modules_only_use_lower_layers() {
    let violations: Vec<String> = ALL.iter().flat_map(Layers::violations).collect();
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

#[test]
fn every_module_has_a_layer() {
    for layers in [CORE, SEARCH, SCREEN, TOOLS, LAB] {
        for file in rust_files(&layers.directory()).iter().filter(|file| file.parent() == Some(&layers.directory())) {
            let name = file.file_stem().unwrap().to_str().unwrap();
            assert!(layers.level(name).is_some() || name == "lib", "{}", file.display());
        }
    }
}

#[test]
fn a_screen_uses_no_other_screen_except_that_a_challenge_uses_the_editor_and_the_game() {
    let root = support::repository("src/screen");
    for file in rust_files(&root.join("screens")) {
        let own_path = file.strip_prefix(&root).unwrap().with_extension("");
        let Some(screen) = own_path.iter().nth(1) else { continue };
        for path in used_paths(&fs::read_to_string(&file).unwrap(), &own_path) {
            let Some(used) = path.strip_prefix("screens").ok().and_then(|rest| rest.iter().next()) else { continue };
            let is_allowed =
                used == screen || used == "reply" || (screen == "challenges" && (used == "editor" || used == "game"));
            assert!(is_allowed, "{} must not use {}", file.display(), path.display());
        }
    }
}

/// The modules that may use `cli/tools`. `parse` masks secrets in errors, and `screen` passes a log on to `import`.
const CALLERS_OF_TOOLS: [&str; 3] = ["cli/subcommand", "cli/parse", "cli/screen"];

/// Whether a path, as `used_paths` gives it, leads into the tools' crate, directly or through a re-export.
fn is_in_tools(path: &Path) -> bool {
    ["retryscope_tools", "evidence", "import", "lab", "probe", "cli/import", "cli/lab"]
        .iter()
        .any(|root| path.starts_with(root))
}

/// The core, the screens and `io` do not depend on the tools' crate at all.
#[test]
fn the_root_crate_reaches_the_tools_only_through_their_commands() {
    for source in
        ["use crate::lab::save;", "use retryscope_tools::evidence::secrets::mask_text;", "super::import::run()"]
    {
        assert!(used_paths(source, Path::new("cli/quiz")).iter().any(|path| is_in_tools(path)), "{source}");
    }

    let root = support::repository("src");
    for file in ["room", "export", "cli"].into_iter().flat_map(|module| rust_files(&root.join(module))) {
        let own_path = file.strip_prefix(&root).unwrap().with_extension("");
        if own_path.starts_with("cli/tools") {
            continue;
        }
        let may_run_commands = CALLERS_OF_TOOLS.iter().any(|module| own_path.starts_with(module));
        for path in used_paths(&fs::read_to_string(&file).unwrap(), &own_path) {
            let is_allowed = !is_in_tools(&path) && (may_run_commands || !path.starts_with("cli/tools"));
            assert!(is_allowed, "{} must not use {}", file.display(), path.display());
        }
    }
}

/// Clippy cannot ban a whole crate.
#[test]
fn only_the_terminal_layer_calls_the_platform() {
    for module in SCREEN.order.iter().copied().flatten().filter(|module| **module != "terminal") {
        for file in rust_files(&SCREEN.directory().join(module)) {
            assert!(!fs::read_to_string(&file).unwrap().contains("retryscope_platform"), "{}", file.display());
        }
    }
}

#[test]
fn every_way_to_reach_a_forbidden_module_is_found() {
    for (layers, module, source, is_allowed) in [
        (TOOLS, "probe", "use crate::{count::Counter, http::{self, client as lab}};", true),
        (TOOLS, "probe", "use crate::{http::{client, sse}, lab::{engine}};", false),
        (TOOLS, "guard", "let engine = crate::lab::engine::Engine::new(setup);", false),
        (TOOLS, "http", "use super::mcp::rpc;", false),
        (LAB, "lab/engine", "pub(in crate::lab::mock) fn f() {}\n// crate::lab::mock", true),
        (LAB, "lab/engine", "use super::{config::scale, mock};", false),
        (SEARCH, "search/safety", "use super::Exploration;", false),
        (LAB, "lab/proxy", "use super::mock::Mock;", false),
        (SCREEN, "screens", "use crate::{app::App, frame::chrome};", false),
        (SCREEN, "frame", "use crate::stage::scene::Scene;", false),
        (LAB, "lab/report", "use crate::lab::Lab;", false),
    ] {
        let name = module.rsplit('/').next().unwrap();
        let paths = used_paths(source, Path::new(module));
        assert_eq!(paths.iter().all(|path| layers.allows(name, path)), is_allowed, "{module}: {source}");
    }
}

/// The manifests of these crates set `test = false`, so a unit test there would never run.
#[test]
fn tests_of_the_core_and_io_crates_live_in_the_tests_directory() {
    for folder in ["src/core", "src/io"] {
        for file in rust_files(&support::repository(folder)) {
            let source = fs::read_to_string(&file).unwrap();
            assert!(!source.contains("#[test]") && !source.contains("#[tokio::test"), "{}", file.display());
        }
    }
}
