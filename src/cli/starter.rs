//! `starter`: writes an exercise with a defective agent and service, and their solutions.

use std::fs;
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};

use super::input::shown;
use super::out::Out;
use super::output::{Failure, print, with_lf};
use crate::model::text::cause;

pub(super) const EXAMPLES: &str = "\
Examples:
  retryscope starter python exercise
  retryscope starter typescript exercise

The files need Python 3.10 or Node.js 22.18, and no packages. If any of them exists already, nothing is written.";

#[derive(Debug, Args)]
pub(super) struct StarterArgs {
    /// Language of the exercise
    #[arg(value_name = "LANGUAGE")]
    language: Language,
    /// Directory to write to; it is created if needed
    #[arg(value_name = "DIR")]
    directory: PathBuf,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Language {
    Python,
    Typescript,
}

struct StarterFile {
    /// Relative to the exercise's directory.
    path: &'static str,
    text: &'static str,
}

macro_rules! embed {
    ($language:literal: $($path:literal),*) => {
        &[$(StarterFile { path: $path, text: include_str!(concat!("../../assets/starter/", $language, "/", $path)) }),*]
    };
}

impl Language {
    const fn files(self) -> &'static [StarterFile] {
        match self {
            Self::Python => {
                embed!("python": "README.md", "agent.py", "service.py", "solution/agent.py", "solution/service.py")
            }
            Self::Typescript => embed!("typescript":
                "README.md", "package.json", "agent.ts", "service.ts", "solution/agent.ts", "solution/service.ts"
            ),
        }
    }
}

pub(super) fn run(args: &StarterArgs) -> Result<u8, Failure> {
    let files = args.language.files();
    let paths: Vec<PathBuf> = files.iter().map(|file| args.directory.join(file.path)).collect();
    // A dangling symlink counts as a file.
    if let Some(existing) = paths.iter().find(|path| path.symlink_metadata().is_ok()) {
        let existing = shown(existing);
        return Err(
            format!("{existing}: the file already exists, so nothing was written; choose a new directory").into()
        );
    }
    // Create every file before writing any: those that stay empty are removed again.
    let outputs = paths.iter().map(|path| create(path)).collect::<Result<Vec<Out>, Failure>>()?;
    for (output, file) in outputs.into_iter().zip(files) {
        output.write(&with_lf(file.text))?;
    }
    let list: Vec<String> = paths.iter().map(|path| format!("  {}", shown(path))).collect();
    print(&format!("Wrote:\n{}\nStart with the three steps in README.md.\n", list.join("\n"))).map(|()| 0)
}

fn create(path: &Path) -> Result<Out, Failure> {
    if let Some(directory) = path.parent() {
        fs::create_dir_all(directory)
            .map_err(|error| format!("{}: cannot create the directory: {}", shown(directory), cause(&error)))?;
    }
    Ok(Out::create(path)?)
}
