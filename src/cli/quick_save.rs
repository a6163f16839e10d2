//! Files that the TUI saves into the current directory. A save returns a sentence for the screen, whether it
//! succeeds or fails.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use retryscope_core::advise::Advice;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::report::{self, advise as advice_report};
use retryscope_core::trace::Trace;
use retryscope_io::files;

use super::input;
use crate::export::{file_stem, page};

/// If a file exists already, the new file gets a number in its name. At most this many names are tried.
pub(super) const NAMES_MAX: u32 = 100;

/// Saves a run as an HTML page.
pub(super) fn save_run(run: &Trace, ascii: bool) -> Result<String, String> {
    let not_exported = |reason| format!("This run was not exported: {reason}.");
    let page = page::run(run, ascii).map_err(not_exported)?;
    let path = write_under_free_name(&file_stem(run.scenario()), "html", &page).map_err(not_exported)?;
    Ok(format!("Exported as a web page: {}", name_and_directory(&path)))
}

pub(super) fn save_scenario(spec: &RunSpec) -> Result<String, String> {
    let path = write_under_free_name(&file_stem(spec.settings()), "json", &report::json::pretty(spec))
        .map_err(|reason| format!("This scenario was not saved: {reason}."))?;
    Ok(format!("Saved as a scenario: {}", name_and_directory(&path)))
}

/// Saves the recommended scenario and a checklist that refers to it.
pub(super) fn save_advice(advice: &Advice) -> Result<String, String> {
    let not_saved = |reason| format!("The advice was not saved: {reason}.");
    let scenario = write_under_free_name("retries", "json", &report::json::pretty(&advice.recommended_spec()))
        .map_err(not_saved)?;
    let scenario = scenario.to_string_lossy();
    let checklist =
        write_under_free_name("retries", "md", &advice_report::markdown(advice, &scenario)).map_err(not_saved)?;
    Ok(format!("Saved {scenario} and {}.", name_and_directory(&checklist)))
}

/// Returns the name that was used.
pub(super) fn write_under_free_name(stem: &str, extension: &str, content: &str) -> Result<PathBuf, String> {
    let name = format!("{stem}.{extension}");
    match files::numbered(Path::new(&name), 1..=NAMES_MAX, content) {
        Ok((path, _)) => Ok(path),
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            Err(format!("{NAMES_MAX} files named {stem} already exist"))
        }
        Err(error) => Err(format!("{name} cannot be written: {}", files::reason(&error))),
    }
}

/// For example, `retries.json in /home/ada/talk`.
pub(super) fn name_and_directory(name: &Path) -> String {
    let directory = std::env::current_dir().unwrap_or_else(|_| PathBuf::from("."));
    format!("{} in {}", name.display(), input::shown(&directory))
}
