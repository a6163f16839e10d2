//! Output files. They are opened before the work starts, so that a bad path fails early, and removed if nothing is
//! written.

use std::fs::{self, File, OpenOptions, remove_file};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use retryscope_io::files::{new_file, problem};

#[derive(Debug)]
pub(super) struct OutputFile {
    path: PathBuf,
    file: File,
    /// True from when we create or empty the file until it is written. So a failed command leaves no empty file behind,
    /// and keeps an existing file that it has not touched.
    remove_on_drop: bool,
}

impl OutputFile {
    /// Creates a file, which must not exist.
    pub(super) fn create(path: &Path) -> Result<Self, String> {
        Self::create_empty(path).map_err(|error| problem(path, &error))
    }

    /// Creates a file, or with `force` opens an existing one for replacement.
    pub(super) fn create_or_replace(path: &Path, force: bool) -> Result<Self, String> {
        let opened = match Self::create_empty(path) {
            Err(error) if force && error.kind() == ErrorKind::AlreadyExists => Self::open_existing(path),
            result => result,
        };
        opened.map_err(|error| match error.kind() {
            ErrorKind::AlreadyExists => {
                format!("{}: the file already exists; pass --force to overwrite it", super::input::shown(path))
            }
            _ => problem(path, &error),
        })
    }

    /// Fails if the file exists.
    fn create_empty(path: &Path) -> io::Result<Self> {
        Ok(Self { path: path.to_owned(), file: new_file(path, "")?, remove_on_drop: true })
    }

    /// The file keeps its old content until [`Self::write`].
    fn open_existing(path: &Path) -> io::Result<Self> {
        // `create` matters if the path is a symbolic link whose target does not exist yet.
        let file = OpenOptions::new().write(true).create(true).truncate(false).open(path)?;
        Ok(Self { path: path.to_owned(), file, remove_on_drop: false })
    }

    pub(super) fn write(mut self, text: &str) -> Result<(), String> {
        self.replace_content(text).map_err(|error| problem(&self.path, &error))?;
        self.remove_on_drop = false;
        Ok(())
    }

    fn replace_content(&mut self, text: &str) -> io::Result<()> {
        if self.file.metadata().is_ok_and(|metadata| metadata.is_file()) {
            match write_atomically(&self.path, text) {
                Err(error) if matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::ResourceBusy) => {}
                result => return result,
            }
        }

        // Write in place if renaming is impossible: a pipe, a read-only directory or a bind-mounted file.
        let was_emptied = self.file.set_len(0).is_ok();
        self.remove_on_drop |= was_emptied;
        self.file.write_all(text.as_bytes())
    }
}

impl Drop for OutputFile {
    fn drop(&mut self) {
        // Never remove a symlink, such as `/dev/stdout`.
        if self.remove_on_drop && self.path.symlink_metadata().is_ok_and(|metadata| metadata.is_file()) {
            remove_file(&self.path).ok();
        }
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
