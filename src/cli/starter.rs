//! `starter`: writes an exercise with a defective agent and service, its check, and the solutions.
//!
//! *The recipe* is the four steps that pin a key. The folder `recipes/` has examples of it for SDKs and frameworks.

mod manual;

use std::fs;
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use retryscope_core::model::text::cause;
use retryscope_core::recipe;

use super::input::shown;
use super::output::{EXIT_OK, Failure, print, with_lf_line_endings};
use super::output_file::OutputFile;

pub(super) const EXAMPLES: &str = "\
Examples:
  retryscope starter python exercise
  retryscope starter typescript exercise

The directory also gets `once`, a tested library that pins the key, to copy into your project.

The exercise needs at least Python 3.9 or Node.js 26, and no packages. If any of its files exists already, nothing \
is written.";

const MANUAL_PATH: &str = "solution/README.md";

#[derive(Debug, Args)]
pub(super) struct StarterArgs {
    /// Language of the exercise
    #[arg(value_name = "LANGUAGE", requires = "directory")]
    language: Option<Language>,
    /// Directory to write to; it is created if needed
    #[arg(value_name = "DIR")]
    directory: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Language {
    Python,
    Typescript,
}

#[derive(Clone, Copy)]
struct StarterFile<'a> {
    /// Relative to the exercise's directory.
    path: &'static str,
    text: &'a str,
}

/// Embeds files from `assets/starter/LANGUAGE/`.
/// The entry `"a/b.py" from "c.py"` takes its text from `assets/once/LANGUAGE/c.py` instead.
macro_rules! embed {
    ($language:literal: $($path:literal $(from $source:literal)?,)*) => {
        &[$(StarterFile { path: $path, text: asset_text!($language, $path $(from $source)?) }),*]
    };
}

macro_rules! asset_text {
    ($language:literal, $path:literal) => {
        include_str!(concat!("../../assets/starter/", $language, "/", $path))
    };
    ($language:literal, $path:literal from $source:literal) => {
        include_str!(concat!("../../assets/once/", $language, "/", $source))
    };
}

impl Language {
    const fn extension(self) -> &'static str {
        match self {
            Self::Python => "py",
            Self::Typescript => "ts",
        }
    }

    /// The command that runs a file of this language.
    const fn interpreter(self) -> &'static str {
        match self {
            Self::Python if cfg!(windows) => "python",
            Self::Python => "python3",
            Self::Typescript => "node",
        }
    }

    const fn files(self) -> &'static [StarterFile<'static>] {
        match self {
            Self::Python => embed!("python":
                "README.md", "agent.py", "service.py", "check.py", "order.json", "answer/agent.py",
                "checks/agent.py", "checks/main.py", "checks/pause.py", "checks/sandbox.py", "checks/service.py",
                "checks/stub.py", "checks/timeouts.py",
                "solution/agent.py", "solution/once.py" from "once.py", "solution/service.py",
                "solution/test_once.py", "solution/test_rules.py",
                "recipes/README.md", "recipes/billing.py", "recipes/once.py" from "once.py",
                "recipes/requirements.txt", "recipes/review_payments.py", "recipes/slack_message.py",
                "recipes/stripe_payment.py", "recipes/support_agent.py",
                "recipes/with_langgraph.py", "recipes/with_openai_agents.py",
            ),
            // There is no top-level package.json. If one declared `"type": "module"`, an old Node.js would fail before
            // check.ts could tell the user to upgrade.
            Self::Typescript => embed!("typescript":
                "README.md", "agent.ts", "service.ts", "check.ts", "order.json", "answer/agent.ts",
                "checks/agent.ts", "checks/main.ts", "checks/package.json", "checks/pause.ts",
                "checks/sandbox.ts", "checks/service.ts", "checks/stub.ts", "checks/timeouts.ts",
                "solution/agent.ts", "solution/once.ts" from "once.ts", "solution/package.json",
                "solution/once.test.ts", "solution/rules.test.ts", "solution/service.ts",
                "recipes/README.md", "recipes/billing.ts", "recipes/langgraph.ts",
                "recipes/once.ts" from "once.ts", "recipes/openai-agents.ts", "recipes/package.json",
                "recipes/review-payments.ts", "recipes/slack-message.ts", "recipes/stripe-payment.ts",
                "recipes/support-agent.ts", "recipes/vercel-ai.ts",
            ),
        }
    }
}

pub(super) fn run(args: &StarterArgs) -> Result<u8, Failure> {
    match (args.language, &args.directory) {
        (Some(language), Some(directory)) => write_exercise(language, directory)?,
        _ => print(&introduction())?,
    }
    Ok(EXIT_OK)
}

/// The talk suggests `retryscope starter` without arguments, which prints this text.
fn introduction() -> String {
    let steps: Vec<String> = (1..).zip(recipe::STEPS).map(|(number, step)| format!("{number}. {step}")).collect();
    format!(
        "\
To make an agent's retries safe, pin the key:

{steps}

The starter has this recipe as one tested function, `once`, to copy into your
project. It also has an exercise: an agent and a service for you to fix.

Next, write it to a new directory with one of these commands:

  {command} python exercise
  {command} typescript exercise

Then read README.md in that directory. You need Python 3.9 or Node.js 26.
",
        steps = steps.join("\n"),
        command = recipe::COMMAND,
    )
}

fn write_exercise(language: Language, directory: &Path) -> Result<(), Failure> {
    let manual = manual::text(language);
    let mut files = language.files().to_vec();
    files.push(StarterFile { path: MANUAL_PATH, text: &manual });

    let paths: Vec<PathBuf> = files.iter().map(|file| directory.join(file.path)).collect();
    // A dangling symlink counts as a file.
    if let Some(existing) = paths.iter().find(|path| path.symlink_metadata().is_ok()) {
        let existing = shown(existing);
        return Err(
            format!("{existing}: the file already exists, so nothing was written; choose a new directory").into()
        );
    }

    // Create every file before writing any. If one cannot be created, dropping the unwritten files removes them.
    let outputs = paths.iter().map(|path| create(path)).collect::<Result<Vec<OutputFile>, Failure>>()?;
    for (output, file) in outputs.into_iter().zip(files) {
        // In the repository, the READMEs link to the manual's source.
        output.write(&with_lf_line_endings(file.text).replace("../../once/manual.md", MANUAL_PATH))?;
    }

    let extension = language.extension();
    print(&format!(
        "\
Wrote the exercise to {directory}:
  README.md             start here
  agent.{extension}, service.{extension}  the two files to fix
  check.{extension}, checks/     checks your fix
  answer/               a short fix of the agent, to compare with yours
  solution/             both files fixed, and once.{extension}, which pins the key
  recipes/              once.{extension} with vendor SDKs and in agent frameworks
Next, go to that directory, read README.md and run: {interpreter} check.{extension} --only agent
",
        directory = shown(directory),
        interpreter = language.interpreter(),
    ))
}

fn create(path: &Path) -> Result<OutputFile, Failure> {
    if let Some(directory) = path.parent() {
        fs::create_dir_all(directory)
            .map_err(|error| format!("{}: cannot create the directory: {}", shown(directory), cause(&error)))?;
    }
    Ok(OutputFile::create(path)?)
}
