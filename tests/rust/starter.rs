//! `retryscope starter` writes its files and never overwrites one. `.ci/starter` runs the files themselves.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Output;

use regex_lite::Regex;
use retryscope_core::recipe;

use crate::support;
use crate::support::folders;

const MANUAL: &str = "solution/README.md";

fn repository(path: &str) -> PathBuf {
    support::repository(path)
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
    support::program().args(["starter", language]).arg(directory).output().unwrap()
}

/// The relative path and text of each file below a directory, sorted.
fn contents(directory: &Path) -> Vec<(PathBuf, String)> {
    let mut files = Vec::new();
    for entry in folders::entries(directory) {
        let name = PathBuf::from(entry.file_name().unwrap());
        if entry.is_dir() {
            files.extend(contents(&entry).into_iter().map(|(path, text)| (name.join(path), text)));
        } else {
            files.push((name, read(&entry)));
        }
    }
    files.sort();
    files
}

#[test]
fn every_asset_is_written_into_a_new_directory() {
    for (language, once) in [("python", "once.py"), ("typescript", "once.ts")] {
        let directory = empty_directory(language).join("my talk/exercise");
        assert!(starter(language, &directory).status.success());
        let assets = repository("assets/starter").join(language);
        let mut expected = contents(&assets);
        for (_, text) in &mut expected {
            *text = text.replace("../../once/manual.md", MANUAL);
        }
        let library = read(&repository("assets/once").join(language).join(once));
        expected.extend(["recipes", "solution"].map(|folder| (Path::new(folder).join(once), library.clone())));
        expected.push((MANUAL.into(), read(&directory.join(MANUAL))));
        expected.sort();
        assert_eq!(contents(&directory), expected);
    }
}

#[test]
fn each_language_gets_a_whole_manual_with_its_own_names_and_code() {
    let headings = |text: &str| text.lines().filter(|line| line.starts_with("##")).map(str::to_owned).collect();
    let all_headings: Vec<String> = headings(&read(&repository("assets/once/manual.md")));
    let python_names = r"```python|`[a-z]+(_[a-z]+)+[`(]|\.py`|`None`|psycopg|python3";
    let typescript_names = r"```ts|`[a-z]+([A-Z][a-z]+)+`|\.ts`|`undefined`|`pg`|(?m)^node ";

    for (language, other_names, left_out) in
        [("python", typescript_names, None), ("typescript", python_names, Some("## Cancellation"))]
    {
        let directory = empty_directory(&format!("manual-{language}"));
        assert!(starter(language, &directory).status.success());
        let manual = read(&directory.join(MANUAL));

        let mut expected = all_headings.clone();
        expected.retain(|heading| Some(heading.as_str()) != left_out);
        assert_eq!(headings(&manual), expected);
        assert_eq!(Regex::new(other_names).unwrap().find(&manual).map(|found| found.as_str()), None);
        assert!(!manual.contains("<!--"), "{manual}");
    }
}

#[test]
fn a_copy_of_once_names_its_project_version_and_licence() {
    let version = env!("CARGO_PKG_VERSION");
    for (file, declaration) in [
        ("python/once.py", format!("\n__version__ = \"{version}\"\n")),
        ("typescript/once.ts", format!("\nexport const VERSION = \"{version}\";\n")),
    ] {
        let text = read(&repository("assets/once").join(file));
        for expected in [&declaration, "part of retryscope", "SPDX-License-Identifier: MIT"] {
            assert!(text.contains(expected), "{file} lacks {expected}");
        }
    }
    assert!(read(&repository("docs/guides/use-once.md")).contains(&format!("retryscope-once-{version}.tgz")));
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
    let output = starter("python", &directory);
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains("agent.py: the file already exists"), "{output:?}");
    assert!(!directory.join("elsewhere").exists());
}

#[test]
fn the_guide_shows_the_real_output() {
    let directory = empty_directory("guide");
    let mut command = support::program();
    let output = command.args(["starter", "python", "practice"]).current_dir(directory).output().unwrap();
    // The guide says `python3`, which Windows lacks.
    let text = String::from_utf8(output.stdout).unwrap().replace("python check.py", "python3 check.py");
    assert!(output.status.success() && text.contains("README.md"));
    assert!(read(&repository("docs/guides/fix-an-agent.md")).contains(&text), "{text}");
}

#[test]
fn without_arguments_it_gives_the_recipe_and_commands_that_work() {
    let directory = empty_directory("introduction");
    let run = |arguments: &str| {
        let mut command = support::program();
        command.args(arguments.split(' ')).current_dir(&directory).output().unwrap()
    };
    let refused = run("starter python");
    assert_eq!(refused.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("were not provided:\n  <DIR>"), "{refused:?}");
    let output = run("starter");
    assert!(output.status.success() && contents(&directory).is_empty());
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(recipe::STEPS.iter().all(|step| text.contains(step)), "{text}");
    assert!(text.lines().all(|line| line.len() <= 80), "{text}");
    let commands: Vec<&str> = text.lines().filter_map(|line| line.strip_prefix("  retryscope ")).collect();
    assert_eq!(commands.len(), 2);
    for command in commands {
        assert!(run(command).status.success(), "{command}");
        fs::remove_dir_all(directory.join("exercise")).unwrap();
    }
}

/// The text of the tutorial, the guides, the starter's READMEs and the manual of `once`.
fn pages() -> Vec<String> {
    let assets = contents(&repository("assets/starter")).into_iter();
    let readmes = assets.filter(|(path, _)| path.ends_with("README.md")).map(|(_, text)| text);
    let guides = ["tutorial", "guides/fix-an-agent", "guides/use-once", "guides/operate-once"];
    let manual = read(&repository("assets/once/manual.md"));
    readmes.chain([manual]).chain(guides.map(|page| read(&repository(&format!("docs/{page}.md"))))).collect()
}

#[test]
fn only_the_exercises_and_the_guide_to_once_state_the_recipe() {
    let steps: Vec<String> = (1..).zip(recipe::STEPS).map(|(number, step)| format!("{number}. {step}")).collect();
    let pages = pages();
    let stating = pages.iter().filter(|page| page.contains(&steps.join("\n")));
    let titles: Vec<&str> = stating.filter_map(|page| page.lines().next()).collect();
    assert_eq!(titles, ["# Fix a duplicate charge", "# Fix a duplicate charge", "# Use `once` in your agent"]);
}

#[test]
fn every_command_can_be_pasted_into_powershell_and_cmd() {
    let block = Regex::new(r"(?s)```(sh|console)\n(.*?)```").unwrap();
    let portable = Regex::new(r#"^(retryscope|python3|node|npm|cd)( [\w./:-]+| "[\w ./:,@-]+")*$"#).unwrap();
    let mut commands = 0;
    for page in pages() {
        for found in block.captures_iter(&page) {
            let prompt = if &found[1] == "console" { "$ " } else { "" };
            for command in found[2].lines().filter_map(|line| line.strip_prefix(prompt)) {
                assert!(portable.is_match(command), "{command}");
                commands += 1;
            }
        }
    }
    assert!(commands > 10);
}

fn assert_links_of_readmes_resolve(directory: &Path) {
    let link = Regex::new(r"\]\(([^)#]+)#?([^)]*)\)").unwrap();
    for (path, text) in contents(directory).iter().filter(|(path, _)| path.ends_with("README.md")) {
        for found in link.captures_iter(text) {
            let target = directory.join(path).with_file_name(&found[1]);
            assert!(target.is_file(), "{}: {}", path.display(), &found[0]);
            let heading = format!("## {}", found[2].replace('-', " "));
            assert!(
                found[2].is_empty() || read(&target).to_lowercase().contains(&heading),
                "{}: {}",
                path.display(),
                &found[0]
            );
        }
    }
}

#[test]
fn every_link_in_a_readme_works_in_the_repository_and_in_a_written_starter() {
    for language in ["python", "typescript"] {
        let directory = empty_directory(&format!("links-{language}"));
        assert!(starter(language, &directory).status.success());

        assert_links_of_readmes_resolve(&repository("assets/starter").join(language));
        assert_links_of_readmes_resolve(&directory);
        for (path, text) in contents(&directory) {
            assert!(!text.contains("docs/"), "{} names the repository's docs", path.display());
        }
    }
}

/// `.ci/starter` takes the manual's steps with the real `once`.
#[test]
fn the_guide_and_the_manual_print_the_same_review_and_no_other_page_has_one() {
    let review = Regex::new(r"(?s)One person takes these steps\..*?repeat the previous step\.\n").unwrap();
    let pages = pages();

    let reviews: Vec<&str> = pages.iter().filter_map(|page| Some(review.find(page)?.as_str())).collect();

    assert_eq!(reviews, [reviews[0]; 2]);
    assert_eq!(pages.iter().filter(|page| page.contains("as long as a request can take")).count(), 2);
}
