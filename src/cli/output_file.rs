//! Output files. A path is checked before the work starts, so that a bad one fails early. A new file appears only with
//! its content, so a command leaves no empty file behind, however it ends.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use retryscope_io::files::{new_file, problem};
use retryscope_platform::files::inherited_output;

#[derive(Debug)]
pub(super) struct OutputFile {
    path: PathBuf,
    target: Target,
}

#[derive(Debug)]
enum Target {
    /// A file that must not exist.
    New,
    /// A regular file that may exist. It is not kept open, because Windows could not replace it then.
    Replaced,
    /// A pipe, a device, or a file to which the caller has redirected an output. The text follows what is there.
    Stream(File),
}

impl OutputFile {
    /// Checks that the file can be created, so it must not exist.
    pub(super) fn create(path: &Path) -> Result<Self, String> {
        check_creation(path).map_err(|error| problem(path, &error))?;
        Ok(Self { path: path.to_owned(), target: Target::New })
    }

    /// Like [`Self::create`], but `force` allows an existing file. That keeps its content until [`Self::write`].
    pub(super) fn create_or_replace(path: &Path, force: bool) -> Result<Self, String> {
        let target = match check_creation(path) {
            Ok(()) => Ok(if force { Target::Replaced } else { Target::New }),
            Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(error),
            Err(_) if force => existing_target(path),
            Err(_) => {
                let path = super::input::shown(path);
                return Err(format!("{path}: the file already exists; pass --force to overwrite it"));
            }
        };
        Ok(Self { path: path.to_owned(), target: target.map_err(|error| problem(path, &error))? })
    }

    pub(super) fn write(self, text: &str) -> Result<(), String> {
        let written = match self.target {
            Target::New => new_file(&self.path, text).map(drop),
            Target::Replaced => replace(&self.path, text),
            Target::Stream(mut stream) => stream.write_all(text.as_bytes()),
        };
        written.map_err(|error| problem(&self.path, &error))
    }
}

fn check_creation(path: &Path) -> io::Result<()> {
    drop(new_file(path, "")?);
    fs::remove_file(path)
}

fn existing_target(path: &Path) -> io::Result<Target> {
    if let Some(output) = inherited_output(path)? {
        return Ok(Target::Stream(output));
    }
    // `create` matters if the path is a symbolic link whose target does not exist yet.
    let file = OpenOptions::new().write(true).create(true).truncate(false).open(path)?;
    Ok(if file.metadata()?.is_file() { Target::Replaced } else { Target::Stream(file) })
}

fn replace(path: &Path, text: &str) -> io::Result<()> {
    match write_atomically(path, text) {
        // Renaming is impossible in a read-only directory, and onto a bind-mounted file.
        Err(error) if matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::ResourceBusy) => {
            fs::write(path, text)
        }
        result => result,
    }
}

/// Replaces a file atomically through a temporary file beside it. Symlinks and permissions are preserved.
pub(super) fn write_atomically(path: &Path, text: &str) -> io::Result<()> {
    let path = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    let folder = path.parent().unwrap_or(&path);
    // A plain `NamedTempFile` would be private, but a new output gets the mode that the umask allows.
    let mut temporary = tempfile::Builder::new().make_in(folder, |name| File::create_new(name))?;
    if let Ok(metadata) = fs::metadata(&path) {
        temporary.as_file().set_permissions(metadata.permissions())?;
    }
    temporary.as_file_mut().write_all(text.as_bytes())?;
    Ok(temporary.into_temp_path().persist(&path)?)
}
