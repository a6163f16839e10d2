//! `retryscope starter` writes its files and never overwrites one. `.ci/starter` runs the files themselves.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use regex_lite::Regex;

fn repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap().replace("\r\n", "\n")
}

fn empty_directory(name: &str) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("starter").join(name);
    _ = fs::remove_dir_all(&directory);
    fs::create_dir_all(&directory).unwrap();
    directory
}

fn starter(language: &str, directory: &Path) -> Output {
    Command::new(env!("CARGO_BIN_EXE_retryscope")).args(["starter", language]).arg(directory).output().unwrap()
}

/// The relative path and text of each file below a directory, sorted.
fn contents(directory: &Path) -> Vec<(PathBuf, String)> {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory).unwrap().map(Result::unwrap) {
        let name = PathBuf::from(entry.file_name());
        if entry.path().is_dir() {
            files.extend(contents(&entry.path()).into_iter().map(|(path, text)| (name.join(path), text)));
        } else {
            files.push((name, read(&entry.path())));
        }
    }
    files.sort();
    files
}

#[test]
fn every_asset_is_written_into_a_new_directory() {
    for language in ["python", "typescript"] {
        let directory = empty_directory(language).join("my talk/exercise");
        assert!(starter(language, &directory).status.success());
        assert_eq!(contents(&directory), contents(&repository("assets/starter").join(language)));
    }
}

#[test]
fn one_existing_file_prevents_every_write() {
    for (name, existing) in [("first", "README.md"), ("last", "solution/service.py"), ("not-a-directory", "solution")] {
        let directory = empty_directory(name);
        fs::create_dir_all(directory.join(existing).parent().unwrap()).unwrap();
        fs::write(directory.join(existing), "mine").unwrap();
        let output = starter("python", &directory);
        assert_eq!(output.status.code(), Some(2));
        assert!(String::from_utf8_lossy(&output.stderr).replace('\\', "/").contains(existing), "{output:?}");
        assert_eq!(contents(&directory), [(existing.into(), "mine".to_owned())]);
    }
}

#[cfg(unix)]
#[test]
fn a_dangling_symlink_is_not_followed() {
    let directory = empty_directory("symlink");
    std::os::unix::fs::symlink("elsewhere", directory.join("agent.py")).unwrap();
    assert_eq!(starter("python", &directory).status.code(), Some(2));
    assert!(!directory.join("elsewhere").exists());
}

#[test]
fn the_code_in_the_docs_is_from_the_solutions() {
    let page = read(&repository("docs/fix.md"));
    let solutions = contents(&repository("assets/starter/python/solution"));
    let blocks = Regex::new(r"(?s)```python\n(.*?)```").unwrap();
    let blocks: Vec<&str> = blocks.captures_iter(&page).map(|found| found.get(1).unwrap().as_str()).collect();
    assert_eq!(blocks.len(), 2);
    for block in blocks {
        assert!(solutions.iter().any(|(_, text)| text.contains(block)), "not in a solution:\n{block}");
    }
}
