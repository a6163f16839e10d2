//! An HTTP/1.1 client with TLS, shared by the proxies, `--count` and the probe.
//!
//! Every request gets its own connection. A pooled one could be closed by the server just as a request is sent, leaving
//! it unknown whether the request arrived.

use std::fmt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use hyper::body::{Body, Bytes, Incoming};
use hyper::client::conn::http1;
use hyper::header::{HOST, HeaderMap, HeaderValue};
use hyper::{Request, Response, Uri};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite, DuplexStream};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::ClientConfig;
use tokio_rustls::rustls::pki_types::ServerName;

use super::BoxError;
use super::{encoding, tls};
use crate::evidence;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// The limit on a response's status line and headers.
const HEAD_BYTES_MAX: usize = 64 * 1024;

/// A TCP or TLS connection.
pub(crate) trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ClientError {
    /// The `--ca-cert` file is unusable.
    CaFile(String),
    /// No connection was made, so the service has not seen the request.
    Unreachable,
    /// The TLS handshake failed, so the service has not seen the request.
    Tls(String),
    /// The connection ended before a complete response. The request may have taken effect.
    NoResponse,
    /// The response body exceeds this many bytes.
    TooLarge(usize),
}

impl ClientError {
    /// Whether the service may have received the request.
    pub(crate) const fn may_have_arrived(&self) -> bool {
        matches!(self, Self::NoResponse | Self::TooLarge(_))
    }
}

impl fmt::Display for ClientError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::CaFile(problem) => write!(f, "--ca-cert: {problem}"),
            Self::Unreachable => f.write_str("the service cannot be reached"),
            Self::Tls(problem) => write!(f, "the TLS handshake failed ({problem}); for a private CA, pass --ca-cert"),
            Self::NoResponse => f.write_str("the service sent no complete response"),
            Self::TooLarge(limit) => write!(f, "the response body exceeds {limit} bytes"),
        }
    }
}

impl std::error::Error for ClientError {}

/// Parses an `http` or `https` URL with an optional path and query.
pub(crate) fn parse_url(text: &str) -> Result<Uri, &'static str> {
    const EXPECTED: &str = "expected a URL such as http://127.0.0.1:3000 or https://localhost/api, without a user name";
    let url: Uri = text.parse().map_err(|_| EXPECTED)?;
    let authority = url.authority().ok_or(EXPECTED)?;
    let has_no_port = authority.as_str() == authority.host();
    let has_valid_port = has_no_port || authority.port_u16().is_some();
    let has_host_without_user = !authority.host().is_empty() && !authority.as_str().contains('@');
    if matches!(url.scheme_str(), Some("http" | "https")) && has_host_without_user && has_valid_port {
        Ok(url)
    } else {
        Err(EXPECTED)
    }
}

/// Replaces TCP with pipes in memory. A test runs its service behind one, so that both can share a simulated clock.
#[derive(Clone)]
pub struct MemoryNetwork(pub Arc<dyn Fn() -> DuplexStream + Send + Sync>);

impl fmt::Debug for MemoryNetwork {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("MemoryNetwork")
    }
}

/// Connects to one origin.
#[derive(Clone, Debug)]
pub(crate) struct Client {
    url: Uri,
    tls: Option<Arc<ClientConfig>>,
    network: Option<MemoryNetwork>,
}

impl Client {
    /// A client for the scheme, host and port of `url`. HTTPS trusts the system's roots and the PEM file `ca_cert`.
    pub(crate) fn new(url: &Uri, ca_cert: Option<&Path>) -> Result<Self, ClientError> {
        let trusted = match ca_cert {
            Some(path) => tls::read_certificates(path).map_err(|error| ClientError::CaFile(error.to_string()))?,
            None => Vec::new(),
        };
        let tls = if url.scheme_str() == Some("https") {
            Some(tls::config(trusted).map_err(|error| ClientError::Tls(error.to_string()))?)
        } else {
            None
        };
        Ok(Self { url: url.clone(), tls, network: None })
    }

    pub(crate) fn with_network(self, network: Option<MemoryNetwork>) -> Self {
        Self { network, ..self }
    }

    pub(crate) const fn url(&self) -> &Uri {
        &self.url
    }

    /// The value of the `Host` header.
    pub(crate) fn host(&self) -> HeaderValue {
        let authority = self.url.authority().map_or("", |authority| authority.as_str());
        HeaderValue::from_str(authority).expect("an authority is visible ASCII")
    }

    /// Opens a connection with `TCP_NODELAY`, and completes the TLS handshake if there is one.
    pub(crate) async fn connect(&self) -> Result<Box<dyn Stream>, ClientError> {
        if let Some(MemoryNetwork(connect)) = &self.network {
            return Ok(Box::new(connect()));
        }

        // A URL has an IPv6 address in brackets, as in `[::1]`.
        let host = self.url.host().unwrap_or_default().trim_matches(['[', ']']);
        let port = self.url.port_u16().unwrap_or(if self.tls.is_some() { 443 } else { 80 });
        let connecting = async {
            let tcp = TcpStream::connect((host, port)).await.map_err(|_| ClientError::Unreachable)?;
            _ = tcp.set_nodelay(true);
            let Some(config) = &self.tls else { return Ok(Box::new(tcp) as Box<dyn Stream>) };
            let name = ServerName::try_from(host.to_owned()).map_err(|error| ClientError::Tls(error.to_string()))?;
            let stream = TlsConnector::from(Arc::clone(config)).connect(name, tcp).await;
            Ok(Box::new(stream.map_err(|error| ClientError::Tls(error.to_string()))?))
        };
        timeout(CONNECT_TIMEOUT, connecting).await.unwrap_or(Err(ClientError::Unreachable))
    }

    /// Sends a request whose URI is a path and query, adding `Host` if it is absent. The caller sets the timeout;
    /// dropping the future closes the connection.
    pub(crate) async fn send_on(
        &self,
        stream: impl Stream + 'static,
        mut request: Request<impl Body<Data: Send, Error: Into<BoxError>> + Send + 'static>,
    ) -> Result<Response<Incoming>, ClientError> {
        request.headers_mut().entry(HOST).or_insert_with(|| self.host());
        let mut builder = http1::Builder::new();
        builder.max_buf_size(HEAD_BYTES_MAX).preserve_header_case(true);
        let handshake = builder.handshake(TokioIo::new(stream)).await;
        let (mut sender, connection) = handshake.map_err(|_| ClientError::NoResponse)?;
        tokio::spawn(connection.with_upgrades());
        sender.send_request(request).await.map_err(|_| ClientError::NoResponse)
    }
}

/// Reads a response body as it was sent; [`encoding::decode`] decompresses it.
pub(crate) async fn buffer(response: Response<Incoming>, bytes_max: usize) -> Result<Response<Bytes>, ClientError> {
    let (head, body) = response.into_parts();
    match Limited::new(body, bytes_max).collect().await {
        Ok(body) => Ok(Response::from_parts(head, body.to_bytes())),
        Err(error) if error.is::<LengthLimitError>() => Err(ClientError::TooLarge(bytes_max)),
        Err(_) => Err(ClientError::NoResponse),
    }
}

/// The headers whose values are text, in the form that [`evidence`] takes.
pub(crate) fn header_pairs(headers: &HeaderMap) -> impl Iterator<Item = (&str, &str)> {
    headers.iter().filter_map(|(name, value)| Some((name.as_str(), std::str::from_utf8(value.as_bytes()).ok()?)))
}

/// Decompresses a response, and classifies it as a success, a replay, a rejection and so on.
pub(crate) fn classify(response: &Response<Bytes>) -> evidence::Response {
    let body = encoding::decode(response.headers(), response.body());
    evidence::Response::http(response.status().as_u16(), header_pairs(response.headers()), body.as_deref())
}
