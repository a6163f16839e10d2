//! One exchange over HTTP with a service behind the lab, and the headers that belong to one connection alone.

use std::time::Duration;

use hyper::Uri;
use hyper::body::{Body, Incoming};
use hyper::client::conn::http1;
use hyper::header::{CONNECTION, HOST, HeaderMap, HeaderValue, LOCATION, VIA};
use hyper::{Request, Response, http};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::ask::Broken;

const CONNECT_WITHIN: Duration = Duration::from_secs(10);
const HEAD_BYTES_MAX: usize = 64 * 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
pub(super) enum Unanswered {
    /// The service has not seen the request.
    #[strum(to_string = "the service behind the lab cannot be reached")]
    NotReached,
    /// Nobody can say what it did.
    #[strum(to_string = "the service behind the lab gave no answer")]
    Broken,
}

/// Sends a request on a connection of its own: one that was kept might be closed by the other side at that moment, and
/// nobody could say whether the request was seen.
pub(super) async fn send(
    address: &Uri,
    head: &http::request::Parts,
    body: impl Body<Data: Send, Error: Into<Broken>> + Send + 'static,
) -> Result<Response<Incoming>, Unanswered> {
    let request = Request::from_parts(outgoing(address, head).map_err(|_| Unanswered::NotReached)?, body);
    let host = address.host().unwrap_or_default().trim_matches(['[', ']']);
    let connecting = timeout(CONNECT_WITHIN, TcpStream::connect((host, address.port_u16().unwrap_or(80))));
    let stream = connecting.await.map_err(|_| Unanswered::NotReached)?.map_err(|_| Unanswered::NotReached)?;
    _ = stream.set_nodelay(true);
    let mut settings = http1::Builder::new();
    let shaking_hands = settings.max_buf_size(HEAD_BYTES_MAX).handshake(TokioIo::new(stream));
    let (mut sender, connection) = shaking_hands.await.map_err(|_| Unanswered::Broken)?;
    // It ends when the answer has been read, or when nobody reads it any more.
    tokio::spawn(connection);
    let mut answered = sender.send_request(request).await.map_err(|_| Unanswered::Broken)?;
    end_to_end(answered.headers_mut());
    if let Some(path) = own_path(address, &head.uri, answered.headers()) {
        answered.headers_mut().insert(LOCATION, path);
    }
    Ok(answered)
}

/// Where the answer to a request sends the client, as a path of the lab's own: it is not to go past the lab, but where no such
/// path leads. None where that is at another service.
fn own_path(address: &Uri, asked: &Uri, headers: &HeaderMap) -> Option<HeaderValue> {
    let to = headers.get(LOCATION)?.to_str().ok()?;
    let origin = format!("http://{}", address.authority()?);
    if to.starts_with(|first: char| first.is_ascii_alphanumeric()) && !to.contains(':') {
        // Beside what was asked for (RFC 3986, section 5.2).
        let folder = asked.path().rsplit_once('/')?.0;
        return HeaderValue::from_str(&format!("{folder}/{to}")).ok();
    }
    let path = to.strip_prefix(&origin).unwrap_or(to);
    let within = path.strip_prefix(address.path().trim_end_matches('/')).filter(|path| path.starts_with('/'));
    let beside = || (path.starts_with('/') && !path.starts_with("//")).then(|| origin + path);
    HeaderValue::from_str(&within.map(str::to_owned).or_else(beside)?).ok()
}

/// A request as it came in, made one to the service.
fn outgoing(address: &Uri, head: &http::request::Parts) -> Result<http::request::Parts, http::Error> {
    let path = head.uri.path_and_query().map_or("/", |path| path.as_str());
    let (mut out, ()) = Request::new(()).into_parts();
    out.method = head.method.clone();
    out.uri = format!("{}{path}", address.path().trim_end_matches('/')).parse::<Uri>()?;
    out.headers = head.headers.clone();
    end_to_end(&mut out.headers);
    out.headers.insert(HOST, HeaderValue::from_str(address.authority().map_or("", |it| it.as_str()))?);
    out.headers.append(VIA, HeaderValue::from_static("1.1 retryscope"));
    Ok(out)
}

/// What belongs to one connection alone (RFC 9110, section 7.6.1), and what the lab answers by itself.
const OWN: &str = "connection te trailer transfer-encoding upgrade keep-alive proxy-connection proxy-authenticate \
    proxy-authorization expect";

/// Leaves out such headers, and those that the connection names.
fn end_to_end(headers: &mut HeaderMap) {
    let named = headers.get_all(CONNECTION).iter().filter_map(|value| value.to_str().ok());
    let named: Vec<String> = named.flat_map(|all| all.split(',')).map(|one| one.trim().to_owned()).collect();
    named.iter().map(String::as_str).chain(OWN.split(' ')).for_each(|name| _ = headers.remove(name));
}
