//! Per-user directories, private files and inherited outputs.

use std::env;
use std::fs::{self, DirBuilder, File, Metadata};
use std::io;
use std::os::fd::AsFd as _;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use retryscope_core::model::Text;
use retryscope_core::model::text::cause;
use rustix::process::getuid;

/// The directory for saved progress and the guard's journal, following the XDG Base Directory Specification. `None`
/// without a home directory.
pub fn state_dir() -> Option<PathBuf> {
    let base = absolute_path_from_env("XDG_STATE_HOME")
        .or_else(|| Some(absolute_path_from_env("HOME")?.join(".local/state")))?;
    Some(base.join("retryscope"))
}

/// Creates and returns the private directory through which this user's retryscope processes find each other.
pub fn runtime_dir() -> io::Result<PathBuf> {
    let uid = getuid().as_raw();
    // MCP clients pass on little of their environment, so `XDG_RUNTIME_DIR` may be unset.
    // For the same reason, the fallbacks are fixed paths, and ignore `TMPDIR`.
    let base = PathBuf::from(env::var_os("XDG_RUNTIME_DIR").unwrap_or_else(|| format!("/run/user/{uid}").into()));
    let exists = base.is_absolute() && base.is_dir();
    let dir = if exists { base.join("retryscope") } else { format!("/tmp/retryscope-{uid}").into() };
    ensure_private_dir(&dir)?;
    Ok(dir)
}

/// Creates `dir` if needed, and fails if another user could access it.
pub fn ensure_private_dir(dir: &Path) -> io::Result<()> {
    // Creation also fails if `dir` already exists, so its error is reported only if `dir` cannot be inspected either.
    let created = DirBuilder::new().mode(0o700).create(dir);
    let problem = match fs::symlink_metadata(dir) {
        Ok(metadata) if is_private_dir(&metadata) => return Ok(()),
        Ok(_) => "must be a directory that only this user can open (mode 0700)".to_owned(),
        Err(error) => cause(&created.err().unwrap_or(error)),
    };
    Err(io::Error::other(format!("{}: {problem}", Text::new(&dir.to_string_lossy()))))
}

fn is_private_dir(metadata: &Metadata) -> bool {
    metadata.is_dir() && metadata.uid() == getuid().as_raw() && metadata.mode() & 0o777 == 0o700
}

/// Creates a new file that only this user can read.
pub fn create_private(path: &Path) -> io::Result<File> {
    File::options().create_new(true).write(true).mode(0o600).open(path)
}

/// Creates `dir` and any missing parents, so that only this user can open them. Existing ones are left as they are.
pub fn create_private_dirs(dir: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(dir)
}

/// Takes away any access that other users have to a file.
pub fn restrict_to_owner(path: &Path) -> io::Result<()> {
    let mode = fs::metadata(path)?.mode();
    let restricted = mode & !0o077;
    if mode == restricted { Ok(()) } else { fs::set_permissions(path, fs::Permissions::from_mode(restricted)) }
}

/// Takes an exclusive advisory lock on `dir` until the returned file is dropped.
pub fn lock_dir(dir: &Path) -> io::Result<File> {
    let file = File::open(dir)?;
    file.lock()?;
    Ok(file)
}

/// Opens `path` to continue it, if the parent has passed it to this process as an output: as standard output, as
/// standard error, or as another descriptor such as `/dev/fd/3`. Replacing that file would cut the parent off from it.
pub fn inherited_output(path: &Path) -> io::Result<Option<File>> {
    let Ok(target) = fs::metadata(path) else { return Ok(None) };
    // A copy of the descriptor shares its position, so the program's own output does not overwrite the text.
    for stream in [io::stdout().as_fd(), io::stderr().as_fd()] {
        let stream = File::from(stream.try_clone_to_owned()?);
        let open = stream.metadata()?;
        if (open.dev(), open.ino()) == (target.dev(), target.ino()) {
            return Ok(Some(stream));
        }
    }

    let names_descriptor = ["/dev/fd", "/proc/self/fd"].iter().any(|folder| path.starts_with(folder));
    names_descriptor.then(|| File::options().append(true).open(path)).transpose()
}

fn absolute_path_from_env(variable: &str) -> Option<PathBuf> {
    env::var_os(variable).map(PathBuf::from).filter(|path| path.is_absolute())
}
