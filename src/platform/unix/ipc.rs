//! Connections between processes of the same user, over Unix domain sockets.

use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;

/// The client's end of a connection.
pub type ClientStream = UnixStream;
/// The server's end of a connection.
pub type ServerStream = tokio::net::UnixStream;

/// Connects to the listener at `path`.
pub fn connect(path: &Path) -> io::Result<ClientStream> {
    UnixStream::connect(path)
}

/// A listener that clients find through a path in a private directory.
#[derive(Debug)]
pub struct Listener(UnixListener);

impl Listener {
    /// Creates `path`, which must not exist. The caller removes it afterwards.
    pub fn bind(path: &Path) -> io::Result<Self> {
        let socket = UnixListener::bind(path)?;
        fs::set_permissions(path, fs::Permissions::from_mode(0o600))?;
        socket.set_nonblocking(true)?;
        Ok(Self(socket))
    }

    /// Waits for a connection. Fails if it comes from another user.
    pub async fn accept(&self) -> io::Result<ServerStream> {
        // tokio's listener needs a runtime, which `bind` does not require. So a copy of the socket is converted here.
        let (stream, _) = tokio::net::UnixListener::from_std(self.0.try_clone()?)?.accept().await?;
        if stream.peer_cred()?.uid() != rustix::process::getuid().as_raw() {
            return Err(io::ErrorKind::PermissionDenied.into());
        }
        Ok(stream)
    }
}
