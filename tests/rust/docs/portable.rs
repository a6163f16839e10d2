//! Commands in the manual and in `--help` must paste into sh, zsh, PowerShell 5.1 and cmd.
//!
//! A block for one shell is marked `bash`, and needs a `powershell` block on the same page.

use std::fs;
use std::path::{Path, PathBuf};

use regex_lite::Regex;

use crate::support;
use crate::support::folders;

/// Patterns that some shell reads differently, each with the remedy. Text in double quotes is removed first.
const UNPORTABLE: &[(&str, &str)] = &[
    ("'", "cmd has no single quotes; use double quotes"),
    (r"\\$", "only Unix shells continue a line with a backslash; use one line"),
    (r"&&|\|\|", "PowerShell 5.1 has no && or ||; use two lines"),
    (r"^(source|export|sh|bash) |^\w+=", "this needs a Unix shell"),
    (r"\| *(head|tail|grep|sed|cat)\b|/dev/null| < ", "this needs Unix tools"),
    (r" @\w", "PowerShell reads @ as an operator; put the argument in double quotes"),
    (r"\*", "Windows shells do not expand wildcards; list the files"),
    (r" #", "cmd and zsh pass a comment on as arguments; move it into the text"),
    (r"[{}]", "PowerShell and cmd remove the quotes of inline JSON; pass a file"),
];

/// Why a command does not paste into every shell, if it does not.
fn problem(command: &str) -> Option<&'static str> {
    if command.contains("\\\"") || command.contains('$') {
        return Some("shells differ in escaped quotes and variables; pass a file or a plain value");
    }
    let unquoted: String = command.split('"').step_by(2).collect();
    let matches = |pattern: &str| Regex::new(pattern).unwrap().is_match(&unquoted);
    UNPORTABLE.iter().find(|(pattern, _)| matches(pattern)).map(|(_, remedy)| *remedy)
}

/// The commands of a page: those in `sh` and `console` blocks, and inline code that runs the program.
fn commands(page: &str) -> Vec<&str> {
    let mut commands = Vec::new();
    for (index, part) in page.split("```").enumerate() {
        match part.split_once('\n') {
            _ if index % 2 == 0 => {
                commands.extend(part.split('`').skip(1).step_by(2).filter(|code| code.starts_with("retryscope ")));
            }
            Some(("sh", block)) => commands.extend(block.lines()),
            Some(("bash", block)) if !page.contains("```powershell") => commands.extend(block.lines()),
            Some(("console", block)) => commands.extend(block.lines().filter_map(|line| line.strip_prefix("$ "))),
            _ => {}
        }
    }
    commands
}

/// The pages for users. Those in `docs/internals` are for contributors, whose scripts need Linux.
fn pages() -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut paths = ["README.md", "docs", "assets/starter"].map(|path| root.join(path)).to_vec();
    let mut pages = Vec::new();
    while let Some(path) = paths.pop() {
        if path.is_dir() && !path.ends_with("internals") && !path.ends_with("node_modules") {
            paths.extend(folders::entries(&path));
        } else if path.extension().is_some_and(|extension| extension == "md") {
            pages.push(path);
        }
    }
    pages
}

fn problems<'a>(place: &str, commands: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    commands.into_iter().filter_map(|command| Some(format!("{place}: {command}\n  {}", problem(command)?))).collect()
}

#[test]
fn documented_commands_paste_into_any_shell() {
    let mut found = Vec::new();
    for path in pages() {
        found.extend(problems(&path.to_string_lossy(), commands(&fs::read_to_string(&path).unwrap())));
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn help_examples_paste_into_any_shell() {
    let help = |arguments: &[&str]| {
        let output = support::program().args(arguments).output().unwrap();
        String::from_utf8(output.stdout).unwrap()
    };
    let mut text = help(&["--help"]);
    let names = Regex::new(r"(?m)^  ([a-z]+)  ").unwrap();
    for name in names.captures_iter(&text.clone()) {
        text += &help(&[&name[1], "--help"]);
    }
    // A description may follow an example, after two spaces.
    let examples = text.lines().filter_map(|line| line.strip_prefix("  ")?.split("  ").next());
    let examples: Vec<&str> = examples.filter(|example| example.starts_with("retryscope ")).collect();
    assert!(examples.len() > 40, "{examples:?}");
    let found = problems("--help", examples);
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn the_rules_tell_portable_commands_from_others() {
    assert_eq!(problem(r#"retryscope probe URL --data "@order.json" --match "POST /chat.*" > out.txt"#), None);
    for command in ["probe --data '{}'", "probe \\", "a && b", "source x", "check *.json", "probe -d @a", "a # b"] {
        assert!(problem(command).is_some(), "{command}");
    }
}
