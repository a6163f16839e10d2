//! The folder in which programs of one user meet: a talk and its notes, a lab and who watches it.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use retryscope_core::model::Text;
use retryscope_core::model::text::cause;

/// `retryscope` below `XDG_RUNTIME_DIR`, else `/tmp/retryscope-UID`. It is made where it is missing, and is this user's alone.
pub fn folder() -> io::Result<PathBuf> {
    let own = rustix::process::getuid().as_raw();
    // Clients hand on little of their environment, and the two must meet without it: the name of this folder is what is
    // usual, and temporary files are where they are for all.
    let runtime = std::env::var_os("XDG_RUNTIME_DIR").unwrap_or_else(|| format!("/run/user/{own}").into());
    let runtime = PathBuf::from(runtime);
    let is_there = runtime.is_absolute() && runtime.is_dir();
    let folder = if is_there { runtime.join("retryscope") } else { format!("/tmp/retryscope-{own}").into() };
    secure(&folder).map(|()| folder)
}

/// Makes the folder where it is missing, and sees that nobody else can reach into it. An error names it.
pub fn secure(folder: &Path) -> io::Result<()> {
    let made = DirBuilder::new().mode(0o700).create(folder);
    let own = rustix::process::getuid().as_raw();
    let is = fs::symlink_metadata(folder);
    let problem = match is {
        Ok(is) if is.is_dir() && is.uid() == own && is.mode() & 0o777 == 0o700 => return Ok(()),
        Ok(_) => "allowed: a folder of this user that nobody else can open (mode 0700)".to_owned(),
        Err(error) => cause(&made.err().unwrap_or(error)),
    };
    Err(io::Error::other(format!("{}: {problem}", Text::new(&folder.to_string_lossy()))))
}
