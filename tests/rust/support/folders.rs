//! Lists a folder of the repository, without what file managers, editors and Python leave in it.

use std::fs;
use std::path::{Path, PathBuf};

/// The files and folders directly inside `folder`, sorted.
#[track_caller]
pub(crate) fn entries(folder: impl AsRef<Path>) -> Vec<PathBuf> {
    let all = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry"));
    let kept = all.filter(|entry| !is_stray(&entry.file_name().to_string_lossy()));
    let mut paths: Vec<_> = kept.map(|entry| entry.path()).collect();
    paths.sort();
    paths
}

/// `.gitignore` lists the same names.
fn is_stray(name: &str) -> bool {
    let extension = name.rsplit_once('.').map_or("", |(_, extension)| extension);
    let is_vim_swap = name.starts_with('.') && extension.starts_with("sw");
    let is_emacs_file = name.starts_with(".#") || (name.starts_with('#') && name.ends_with('#'));
    let is_backup = name.ends_with('~') || matches!(extension, "bak" | "orig");
    let is_metadata =
        name.starts_with("._") || matches!(name, ".DS_Store" | "Thumbs.db" | "desktop.ini" | "Desktop.ini");
    is_vim_swap || is_emacs_file || is_backup || is_metadata || name == "__pycache__"
}

#[test]
fn only_the_files_of_the_project_are_listed() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("stray-files");
    fs::create_dir_all(folder.join("__pycache__")).unwrap();
    for name in ".gitignore a.md .DS_Store ._a.md Thumbs.db a.md~ .a.md.swp .#a.md #a.md# a.md.bak".split(' ') {
        fs::write(folder.join(name), "").unwrap();
    }

    let listed = entries(&folder);

    assert_eq!(listed, [folder.join(".gitignore"), folder.join("a.md")]);
}
