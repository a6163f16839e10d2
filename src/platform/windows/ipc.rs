//! Connections between processes of the same user, over loopback TCP.
//!
//! The listener writes its port and a random token to a private file. A client proves that it can read the file by
//! sending the token first. Unlike a named pipe, the connection supports non-blocking reads without a runtime.

use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;
use std::time::Duration;

use tokio::io::AsyncReadExt as _;

const TOKEN_TIMEOUT: Duration = Duration::from_secs(1);

/// The client's end of a connection.
pub type ClientStream = TcpStream;
/// The server's end of a connection.
pub type ServerStream = tokio::net::TcpStream;

/// Connects to the listener at `path`.
pub fn connect(path: &Path) -> io::Result<ClientStream> {
    // The file holds the port in 2 bytes, and then the token in 16.
    let mut contents = [0; 18];
    File::open(path)?.read_exact(&mut contents)?;
    let [port_high, port_low, token @ ..] = contents;
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, u16::from_be_bytes([port_high, port_low])))?;
    stream.write_all(&token)?;
    Ok(stream)
}

/// A listener that clients find through a path in a private directory.
#[derive(Debug)]
pub struct Listener {
    socket: TcpListener,
    token: u128,
}

impl Listener {
    /// Creates `path`, which must not exist. The caller removes it afterwards.
    pub fn bind(path: &Path) -> io::Result<Self> {
        let socket = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        socket.set_nonblocking(true)?;
        let mut token = [0; 16];
        getrandom::fill(&mut token)?;
        let port = socket.local_addr()?.port().to_be_bytes();
        super::files::create_private(path)?.write_all(&[&port[..], &token].concat())?;
        Ok(Self { socket, token: u128::from_be_bytes(token) })
    }

    /// Waits for a connection. Fails if it does not start with the token.
    pub async fn accept(&self) -> io::Result<ServerStream> {
        // tokio's listener needs a runtime, which `bind` does not require. So a copy of the socket is converted here.
        let socket = self.socket.try_clone()?;
        socket.set_nonblocking(true)?;
        let (mut stream, _) = tokio::net::TcpListener::from_std(socket)?.accept().await?;
        if tokio::time::timeout(TOKEN_TIMEOUT, stream.read_u128()).await?? != self.token {
            return Err(io::ErrorKind::PermissionDenied.into());
        }
        Ok(stream)
    }
}
