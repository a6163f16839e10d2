//! A client's socket, with or without TLS. Both kinds end in the same ways, so that a fault looks alike to the client:
//!
//! | Ending | Plain | TLS |
//! |---|---|---|
//! | The client closes | End of file | End of file, with or without the alert `close_notify` |
//! | The server closes | TCP's FIN | `close_notify`, and then FIN |
//! | The server resets | TCP's RST | RST alone |

use std::io::{self, ErrorKind, IoSlice, Write};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncBufRead as _, AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::{self, AlertDescription, ServerConfig};
use tokio_rustls::server::TlsStream;

use crate::http::client::Stream;

/// The first byte of a TLS connection (RFC 8446, section 5.1).
const HANDSHAKE_RECORD: u8 = 22;

#[derive(Debug)]
pub(crate) struct ClientStream {
    transport: Transport,
    resets_on_close: bool,
}

#[derive(Debug)]
enum Transport {
    Plain(TcpStream),
    Tls(Box<TlsStream<TcpStream>>),
}

/// Why a connection ended before its first byte of HTTP.
#[derive(Debug)]
pub(crate) enum HandshakeError {
    /// The client sent nothing, as in a check that the port is open.
    Silent,
    /// The client refused the certificate with an alert.
    CertificateRejected,
    /// The client left without a sign of its reason. Node.js rejects a certificate in that way, but a Go client that
    /// exits while it opens a spare connection looks the same.
    Abandoned,
    /// The client's TLS is invalid, or has no version or cipher in common with the server's.
    Incompatible(rustls::Error),
}

impl ClientStream {
    pub(crate) const fn plain(tcp: TcpStream) -> Self {
        Self { transport: Transport::Plain(tcp), resets_on_close: false }
    }

    /// Completes the TLS handshake, and waits for the first data. A client that does not start with a handshake gets a
    /// plain stream, so that the server can send it a readable error. `on_error` runs before the socket closes.
    pub(crate) async fn accept_tls(
        tcp: TcpStream,
        config: Arc<ServerConfig>,
        on_error: impl FnOnce(HandshakeError),
    ) -> Option<Self> {
        let fail = |error| {
            on_error(error);
            None
        };
        let mut first_byte = [0];
        let Ok(1) = tcp.peek(&mut first_byte).await else { return fail(HandshakeError::Silent) };
        if first_byte != [HANDSHAKE_RECORD] {
            return Some(Self::plain(tcp));
        }

        let tls = match TlsAcceptor::from(config).accept(tcp).into_fallible().await {
            Ok(tls) => tls,
            Err((error, _open_socket)) => return fail(HandshakeError::of(&error)),
        };
        let mut stream = Self { transport: Transport::Tls(Box::new(tls)), resets_on_close: false };
        let has_data = std::future::poll_fn(|context| stream.poll_has_data(context)).await;
        if has_data { Some(stream) } else { fail(HandshakeError::Abandoned) }
    }

    pub(crate) const fn is_tls(&self) -> bool {
        matches!(self.transport, Transport::Tls(_))
    }

    /// Waits for data without consuming it. Returns false at the end of file, or after an error.
    pub(super) fn poll_has_data(&mut self, context: &mut Context<'_>) -> Poll<bool> {
        let unread_bytes = match &mut self.transport {
            Transport::Plain(tcp) => ready!(tcp.poll_peek(context, &mut ReadBuf::new(&mut [0]))),
            Transport::Tls(tls) => ready!(Pin::new(tls.as_mut()).poll_fill_buf(context)).map(<[u8]>::len),
        };
        Poll::Ready(unread_bytes.is_ok_and(|bytes| bytes > 0))
    }

    /// Writes without waiting, and returns how many bytes the stream has taken.
    pub(super) fn try_write(&mut self, bytes: &[u8]) -> usize {
        let taken = match &mut self.transport {
            Transport::Plain(tcp) => tcp.try_write(bytes),
            Transport::Tls(tls) => {
                let taken = tls.get_mut().1.writer().write(bytes);
                try_send_records(tls);
                taken
            }
        };
        taken.unwrap_or(0)
    }

    pub(super) fn was_reset(&self) -> bool {
        !matches!(self.tcp().take_error(), Ok(None))
    }

    /// Makes dropping the stream send a TCP reset.
    pub(super) fn reset_on_close(&mut self) {
        self.resets_on_close = true;
        _ = self.tcp().set_zero_linger();
    }

    fn tcp(&self) -> &TcpStream {
        match &self.transport {
            Transport::Plain(tcp) => tcp,
            Transport::Tls(tls) => tls.get_ref().0,
        }
    }

    fn io(&mut self) -> Pin<&mut dyn Stream> {
        match &mut self.transport {
            Transport::Plain(tcp) => Pin::new(tcp),
            Transport::Tls(tls) => Pin::new(tls.as_mut()),
        }
    }
}

impl HandshakeError {
    fn of(error: &io::Error) -> Self {
        match error.get_ref().and_then(|cause| cause.downcast_ref::<rustls::Error>()) {
            Some(rustls::Error::AlertReceived(alert)) if is_about_certificate(*alert) => Self::CertificateRejected,
            Some(rustls::Error::AlertReceived(AlertDescription::CloseNotify | AlertDescription::UserCanceled)) => {
                Self::Abandoned
            }
            Some(error) => Self::Incompatible(error.clone()),
            None => Self::Abandoned,
        }
    }
}

/// The alerts for a certificate that cannot be verified (RFC 8446, section 6.2). `DecryptError` is a bad signature,
/// which a client finds if it still trusts the root of an earlier lab.
const fn is_about_certificate(alert: AlertDescription) -> bool {
    matches!(
        alert,
        AlertDescription::BadCertificate
            | AlertDescription::UnsupportedCertificate
            | AlertDescription::CertificateRevoked
            | AlertDescription::CertificateExpired
            | AlertDescription::CertificateUnknown
            | AlertDescription::UnknownCA
            | AlertDescription::DecryptError
    )
}

/// Sends as much of the encrypted data as the socket takes at once. The rest goes out with the next write or flush.
fn try_send_records(tls: &mut TlsStream<TcpStream>) {
    struct NonBlocking<'a>(&'a TcpStream);

    impl Write for NonBlocking<'_> {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.try_write(bytes)
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    let (tcp, session) = tls.get_mut();
    while session.wants_write() && matches!(session.write_tls(&mut NonBlocking(tcp)), Ok(1..)) {}
}

impl Drop for ClientStream {
    fn drop(&mut self) {
        if let Transport::Tls(tls) = &mut self.transport
            && !self.resets_on_close
        {
            tls.get_mut().1.send_close_notify();
            try_send_records(tls);
        }
    }
}

impl AsyncRead for ClientStream {
    fn poll_read(mut self: Pin<&mut Self>, context: &mut Context<'_>, to: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        match ready!(self.io().poll_read(context, to)) {
            // Many clients close without `close_notify`. HTTP's own framing shows whether a request was cut short.
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => Poll::Ready(Ok(())),
            result => Poll::Ready(result),
        }
    }
}

impl AsyncWrite for ClientStream {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.io().poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.io().poll_write_vectored(context, slices)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.io().poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.io().poll_shutdown(context)
    }
}
