//! Creates files without overwriting any, and describes the errors for the user.

use std::fs::{File, OpenOptions, remove_file};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use retryscope_core::model::{Text, text};

/// Creates a file with this text under the first free name. For the path `run.json` and the numbers `1..=3`, it tries
/// `run.json`, `run-2.json` and `run-3.json`.
pub fn numbered(path: &Path, numbers: impl IntoIterator<Item = u32>, text: &str) -> io::Result<(PathBuf, File)> {
    let extension = path.extension().map_or_default(|extension| format!(".{}", extension.to_string_lossy()));
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    for number in numbers {
        let candidate =
            if number == 1 { path.to_owned() } else { path.with_file_name(format!("{stem}-{number}{extension}")) };
        match new_file(&candidate, text) {
            Ok(file) => return Ok((candidate, file)),
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            Err(error) => return Err(error),
        }
    }
    Err(io::ErrorKind::AlreadyExists.into())
}

/// Creates a file with this text, and removes it again if the write fails.
pub fn new_file(path: &Path, text: &str) -> io::Result<File> {
    // `-` means standard input to many commands, so it is unlikely to be meant as a file name.
    if path.as_os_str() == "-" {
        return Err(io::ErrorKind::InvalidInput.into());
    }
    let mut file = OpenOptions::new().write(true).create_new(true).open(path)?;
    file.write_all(text.as_bytes()).inspect_err(|_| _ = remove_file(path))?;
    Ok(file)
}

/// The message for a failure to create a file.
pub fn problem(path: &Path, error: &io::Error) -> String {
    let reason = match error.kind() {
        io::ErrorKind::AlreadyExists => "the file already exists; choose another name".to_owned(),
        io::ErrorKind::InvalidInput => "not a valid file name; for a file named -, write ./-".to_owned(),
        _ => format!("it cannot be written: {}", self::reason(error)),
    };
    format!("{}: {reason}", Text::new(&path.to_string_lossy()))
}

/// The cause of a write error, such as "there is no such folder" or "permission denied: cannot write there".
pub fn reason(error: &io::Error) -> String {
    text::reason(error, "folder", "write there")
}
