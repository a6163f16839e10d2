//! The releases in `tests/data/releases.txt`, which are named by their commits.

/// Each line has a commit and its version, oldest first.
const LIST: &str = include_str!("../../data/releases.txt");

fn commits_and_versions() -> impl Iterator<Item = (&'static str, &'static str)> {
    LIST.lines().map(|line| line.split_once(' ').expect("a commit and a version"))
}

/// Oldest first.
pub(crate) fn all() -> Vec<&'static str> {
    commits_and_versions().map(|(commit, _)| commit).collect()
}

pub(crate) fn latest() -> &'static str {
    all().pop().expect("a release")
}

/// This release and every later one.
pub(crate) fn since(release: &str) -> Vec<&'static str> {
    let mut releases = all();
    let index = releases.iter().position(|commit| *commit == release).expect("a release");
    releases.split_off(index)
}

#[test]
fn the_list_names_exactly_the_recorded_releases() {
    let folders = super::folders::entries(super::data("releases"));
    let recorded: Vec<_> = folders.iter().filter(|path| path.is_dir()).filter_map(|path| path.file_name()).collect();
    let mut listed = all();

    listed.sort_unstable();

    assert_eq!(recorded, listed);
}

#[test]
fn the_current_version_has_not_been_released() {
    assert_eq!(commits_and_versions().find(|(_, version)| *version == env!("CARGO_PKG_VERSION")), None);
}
