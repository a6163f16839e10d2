//! Streamable HTTP: messages come by POST, answers go as JSON or as a stream of events; GET resumes a stream that broke,
//! DELETE ends a session.

use std::io;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use http_body_util::BodyExt as _;
use hyper::body::{Body as HttpBody, Bytes, Frame};
use hyper::header::{ACCEPT, CACHE_CONTROL, CONTENT_TYPE, HeaderMap, HeaderValue, ORIGIN};
use hyper::{Method, Response, StatusCode, Uri};
use serde_json::Value;
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

use super::door::{Call, Ended, Mcp, VERSIONS, unless};
use super::rpc::{self, Code, wrong};
use super::sessions::Session;
use crate::lab::ask::{self, Answered, Incoming, Reply, reset};
use crate::lab::engine::Lost;

pub const PATH: &str = "/mcp";
const SESSION: &str = "mcp-session-id";
const VERSION: &str = "mcp-protocol-version";
const LAST_EVENT: &str = "last-event-id";

pub async fn handle(mcp: &Mcp, incoming: &Incoming) -> io::Result<Reply> {
    let headers = incoming.headers();
    let answered = match *incoming.method() {
        _ if !may_come(headers) => Err(unusable(StatusCode::FORBIDDEN, "Origin: allowed: pages of this machine")),
        Method::POST => match called(mcp, incoming) {
            Ok((session, call)) if takes(headers, "text/event-stream") => Ok(streamed(mcp, session, call)),
            Ok((session, call)) => return whole(mcp, &session, call).await,
            Err(answered) => Err(answered),
        },
        Method::GET if headers.contains_key(LAST_EVENT) => resumed(mcp, headers),
        Method::DELETE => session_of(mcp, headers).and_then(|session| {
            mcp.sessions.lock().end(&session);
            Err(empty(StatusCode::NO_CONTENT))
        }),
        _ => {
            // The lab says nothing by itself: there is no stream to listen on.
            let message = "allowed: POST, DELETE, and GET with Last-Event-ID";
            let mut answered = unusable(StatusCode::METHOD_NOT_ALLOWED, message);
            ask::set(&mut answered, "allow", "POST, GET, DELETE");
            Err(answered)
        }
    };
    Ok(answered.unwrap_or_else(ask::whole))
}

/// What is wrong with a request, told in the words of the protocol.
pub fn unusable(status: StatusCode, message: &str) -> Answered {
    ask::json(status, &wrong(Code::Request, &Value::Null, message))
}

fn empty(status: StatusCode) -> Answered {
    let mut answered = Answered::default();
    *answered.status_mut() = status;
    answered
}

/// A page from elsewhere may not speak with a service on this machine, whatever name it found for it (DNS rebinding). Whoever
/// is no page has no origin.
fn may_come(headers: &HeaderMap) -> bool {
    let Some(origin) = headers.get(ORIGIN) else { return true };
    let origin = origin.to_str().ok().and_then(|origin| origin.parse::<Uri>().ok());
    let host = origin.as_ref().and_then(Uri::host).unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}

fn text<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name).and_then(|value| value.to_str().ok())
}

fn takes(headers: &HeaderMap, kind: &str) -> bool {
    let main = kind.split('/').next().unwrap_or_default();
    headers.get_all(ACCEPT).iter().filter_map(|value| value.to_str().ok()).any(|value| {
        let mut all = value.split(',').map(|one| one.split(';').next().unwrap_or_default().trim().to_ascii_lowercase());
        all.any(|one| one == kind || one == "*/*" || one.strip_suffix("/*") == Some(main))
    })
}

fn session_of(mcp: &Mcp, headers: &HeaderMap) -> Result<Arc<Session>, Answered> {
    let Some(id) = text(headers, SESSION) else {
        return Err(unusable(StatusCode::BAD_REQUEST, "Mcp-Session-Id: it is missing; initialize gives one"));
    };
    let gone = || ask::json(StatusCode::NOT_FOUND, &wrong(Code::Session, &Value::Null, "Session not found"));
    mcp.sessions.lock().get(id).ok_or_else(gone)
}

fn resumed(mcp: &Mcp, headers: &HeaderMap) -> Result<Reply, Answered> {
    let session = session_of(mcp, headers)?;
    let (say, said) = unbounded_channel();
    let found = text(headers, LAST_EVENT).and_then(|last| session.resume(last, say, &mcp.engine));
    let gone = || unusable(StatusCode::NOT_FOUND, "Last-Event-ID: there is no such stream any more");
    found.map(|()| Events(said).reply()).ok_or_else(gone)
}

/// The tool call that was posted.
fn called(mcp: &Mcp, incoming: &Incoming) -> Result<(Arc<Session>, Call), Answered> {
    let headers = incoming.headers();
    let kind = text(headers, "content-type").and_then(|kind| kind.split(';').next()).unwrap_or_default();
    if !kind.trim().eq_ignore_ascii_case("application/json") {
        return Err(unusable(StatusCode::UNSUPPORTED_MEDIA_TYPE, "Content-Type: allowed: application/json"));
    }
    if headers.contains_key(ACCEPT) && !takes(headers, "application/json") && !takes(headers, "text/event-stream") {
        let allowed = "Accept: allowed: application/json, text/event-stream";
        return Err(unusable(StatusCode::NOT_ACCEPTABLE, allowed));
    }
    if headers.get(VERSION).is_some_and(|version| !VERSIONS.iter().any(|known| version == known)) {
        let allowed = format!("MCP-Protocol-Version: allowed: {}", VERSIONS.join(", "));
        return Err(unusable(StatusCode::BAD_REQUEST, &allowed));
    }
    let message = rpc::read(incoming.body()).map_err(|wrong| ask::json(StatusCode::BAD_REQUEST, &wrong))?;
    let begins = message.method == "initialize" && !headers.contains_key(SESSION);
    let session = if begins { Session::named() } else { session_of(mcp, headers)? };
    let value = match mcp.hear(&session, message) {
        Ok(call) => return Ok((session, call)),
        Err(None) => return Err(empty(StatusCode::ACCEPTED)),
        Err(Some(value)) => value,
    };
    let mut answered = ask::json(StatusCode::OK, &value);
    // What agreed on no version has begun no session.
    if begins && session.agreed.get().is_some() {
        ask::set(&mut answered, SESSION, &session.id);
        mcp.sessions.lock().take_in(session);
    }
    Err(answered)
}

/// Answers a call as JSON. Dropped before, the client has hung up.
async fn whole(mcp: &Mcp, session: &Session, call: Call) -> io::Result<Reply> {
    match mcp.carry_out(call, |_| (), None).await {
        Ended::Answer(value) => Ok(ask::whole(ask::json(StatusCode::OK, &value))),
        Ended::Stopped => Ok(ask::whole(empty(StatusCode::ACCEPTED))),
        Ended::Dropped(by_fault) => {
            drop_session(mcp, session, by_fault);
            Err(reset())
        }
    }
}

/// Answers a call by a stream of events. To close it is to hang up, unless the client may come back to it.
fn streamed(mcp: &Mcp, session: Arc<Session>, call: Call) -> Reply {
    let (say, said) = unbounded_channel();
    let (mcp, resumes) = (mcp.clone(), mcp.engine.setup().lost == Lost::Resume);
    let client = (!resumes).then(|| say.clone());
    let events = session.begin_stream(&call.under_way, say, resumes);
    tokio::spawn(async move {
        let told = Arc::clone(&events);
        let broken = Arc::clone(&events);
        let cut = resumes.then(|| Box::new(move || broken.end()) as _);
        let work = mcp.carry_out(call, move |value| told.say(&value), cut);
        let ended = match &client {
            Some(client) => unless(client.closed(), work).await,
            None => Some(work.await),
        };
        match ended {
            Some(Ended::Answer(value)) => events.say(&value),
            Some(Ended::Dropped(by_fault)) if !resumes => {
                drop_session(&mcp, &session, by_fault);
                events.reset();
            }
            _ => {}
        }
        events.end();
    });
    Events(said).reply()
}

/// The session goes with a lost answer, where that is how answers are lost.
fn drop_session(mcp: &Mcp, session: &Session, by_fault: bool) {
    if by_fault && mcp.engine.setup().lost == Lost::Session {
        mcp.sessions.lock().end(session);
    }
}

/// Events, as they come; none where the connection is to be reset.
pub(in crate::lab) struct Events(pub(in crate::lab) UnboundedReceiver<Option<Bytes>>);

impl Events {
    pub(in crate::lab) fn reply(self) -> Reply {
        let mut reply = Response::new(self.boxed_unsync());
        reply.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("text/event-stream"));
        reply.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-cache"));
        reply
    }
}

impl HttpBody for Events {
    type Data = Bytes;
    type Error = ask::Broken;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        let said = self.0.poll_recv(context);
        said.map(|said| said.map(|bytes| bytes.map(Frame::data).ok_or_else(|| reset().into())))
    }
}
