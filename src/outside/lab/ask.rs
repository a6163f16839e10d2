//! What a request over HTTP asks for, whatever its dialect, and what is answered.

use std::io;
use std::time::Duration;

use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt as _, Full, LengthLimitError, Limited};
use hyper::body::{Bytes, Incoming as Body};
use hyper::header::{CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use hyper::{Request, Response, StatusCode};
use serde_json::Value;

use super::engine::{Engine, OnTheWay, charge_id};
use crate::model::json::plain;
use crate::model::task::Args;
use crate::sim::live::{Charge, Full as RunFull, LIST_MAX, Query};
use crate::trace::{Answer, Report};

pub const KEY: HeaderName = HeaderName::from_static("idempotency-key");
/// The longest key, as with Stripe.
pub const KEY_BYTES_MAX: usize = 255;
/// The largest body that the lab's own service reads.
pub const BODY_BYTES_MAX: usize = 64 * 1024;
pub const BODY_WITHIN: Duration = Duration::from_secs(10);

/// A request that has come whole.
pub type Incoming = Request<Bytes>;

#[derive(Debug)]
pub enum Ask {
    Charge {
        key: Option<String>,
        args: Args,
    },
    /// What is in the ledger: at most so many charges, or the one that is meant.
    Look {
        query: Query,
        limit: Option<usize>,
    },
    Report(Report),
}

/// What the service says to what it is asked.
#[derive(Debug)]
pub enum Said {
    /// The charge, and whether it was made before; none where a crash left its key without an effect.
    Made(Option<Charge>, bool),
    One(Charge),
    /// How many there are, and as many of them as are told.
    List(usize, Vec<Charge>),
    Reported(Report),
}

#[derive(Debug)]
pub struct Unusable {
    pub status: StatusCode,
    pub param: Option<&'static str>,
    /// The methods that a path takes, where another was found (RFC 9110, section 15.5.6).
    pub allow: Option<&'static str>,
    /// What was found and what is allowed.
    pub message: String,
    /// What the service answered, where it was asked.
    pub answer: Option<Answer>,
}

pub type Answered = Response<Full<Bytes>>;

impl Unusable {
    pub fn param(param: &'static str, message: impl Into<String>) -> Self {
        Self { param: Some(param), ..Self::bad(message) }
    }

    pub fn bad(message: impl Into<String>) -> Self {
        Self::other(StatusCode::BAD_REQUEST, message)
    }

    pub fn other(status: StatusCode, message: impl Into<String>) -> Self {
        Self { status, param: None, allow: None, message: message.into(), answer: None }
    }

    pub fn method(allow: &'static str) -> Self {
        Self { allow: Some(allow), ..Self::other(StatusCode::METHOD_NOT_ALLOWED, format!("allowed here: {allow}")) }
    }

    pub(super) fn answered(answer: Answer) -> Self {
        let status = answer.status().and_then(|status| StatusCode::from_u16(status).ok());
        let message = match answer {
            Answer::Refused(refusal) => refusal.to_string(),
            _ => "the service failed".to_owned(),
        };
        Self { answer: Some(answer), ..Self::other(status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR), message) }
    }
}

impl From<RunFull> for Unusable {
    fn from(full: RunFull) -> Self {
        Self::other(StatusCode::INSUFFICIENT_STORAGE, full.to_string())
    }
}

impl Ask {
    /// What comes of it; none where nothing will.
    pub async fn carry_out(self, engine: &Engine, on_the_way: OnTheWay) -> Option<Result<Said, Unusable>> {
        Some(match self {
            Self::Charge { key, args } => match engine.charge(key.as_deref(), args, on_the_way).await.transpose()? {
                Ok((Answer::Success { replayed, .. }, charge)) => Ok(Said::Made(charge, replayed)),
                Ok((answer, _)) => Err(Unusable::answered(answer)),
                Err(full) => Err(full.into()),
            },
            Self::Look { query, limit } => match (engine.look(query).await.transpose()?, limit) {
                (Ok(Some((count, mut first))), Some(limit)) => {
                    first.truncate(limit);
                    Ok(Said::List(count, first))
                }
                (Ok(Some((_, first))), None) => first.into_iter().next().map(Said::One).ok_or_else(no_such_charge),
                (Ok(None), _) => {
                    let message = "the service could not read the charges";
                    Err(Unusable::other(StatusCode::INTERNAL_SERVER_ERROR, message))
                }
                (Err(full), _) => Err(full.into()),
            },
            Self::Report(report) => {
                engine.report(report);
                Ok(Said::Reported(report))
            }
        })
    }
}

fn no_such_charge() -> Unusable {
    Unusable::other(StatusCode::NOT_FOUND, "there is no such charge")
}

/// The key of a request, if it carries one. It may be quoted, as draft-ietf-httpapi-idempotency-key-header has it, or
/// stand as it is, as with Stripe.
pub fn key(headers: &HeaderMap) -> Result<Option<String>, Unusable> {
    let mut all = headers.get_all(KEY).iter();
    let Some(value) = all.next() else { return Ok(None) };
    let found = match value.to_str() {
        _ if all.next().is_some() => "the header twice".to_owned(),
        Err(_) => "bytes that are no visible ASCII".to_owned(),
        Ok(text) => {
            let text = text.strip_prefix('"').and_then(|text| text.strip_suffix('"')).unwrap_or(text);
            match text.len() {
                0 => "nothing".to_owned(),
                n if n > KEY_BYTES_MAX => format!("{n} characters"),
                _ => return Ok(Some(text.to_owned())),
            }
        }
    };
    let allowed = format!("allowed: 1 to {KEY_BYTES_MAX} visible ASCII characters, once");
    Err(Unusable::param("Idempotency-Key", format!("Idempotency-Key: found {found}, {allowed}")))
}

/// Takes the key out of what is asked for, where it stands there, however deep.
pub fn take_key(asked: &mut Value, names_key: &impl Fn(&str) -> bool) -> Option<String> {
    match asked {
        Value::Array(all) => all.iter_mut().find_map(|one| take_key(one, names_key)),
        Value::Object(fields) => match fields.keys().find(|name| names_key(name)).cloned() {
            Some(name) => fields.remove(&name).filter(|key| !key.is_null()).map(|key| cut(&plain(&key))),
            None => fields.values_mut().find_map(|inner| take_key(inner, names_key)),
        },
        _ => None,
    }
}

/// A key as a service elsewhere may take it, no longer than it is kept.
pub fn cut(key: &str) -> String {
    key.chars().take(KEY_BYTES_MAX).collect()
}

/// A charge is asked for by the number that stands in a path.
pub fn one(number: &str) -> Result<Ask, Unusable> {
    let id = charge_id(number).ok_or_else(no_such_charge)?;
    Ok(Ask::Look { query: Query::Charge(id), limit: None })
}

/// Charges are asked for, and how many at most is said in the query or is usual.
pub fn list(query: Query, limit: Option<&str>, usual: usize) -> Result<Ask, Unusable> {
    let limit = limit.map_or(Some(usual), |limit| limit.parse().ok()).filter(|limit| (1..=LIST_MAX).contains(limit));
    match limit {
        Some(_) => Ok(Ask::Look { query, limit }),
        None => Err(Unusable::param("limit", format!("limit: allowed: 1 to {LIST_MAX}"))),
    }
}

pub async fn body_of(body: Body, bytes_max: usize) -> Result<Bytes, Unusable> {
    let whole = tokio::time::timeout(BODY_WITHIN, Limited::new(body, bytes_max).collect()).await;
    let (status, message) = match whole {
        Ok(Ok(body)) => return Ok(body.to_bytes()),
        Ok(Err(error)) if error.is::<LengthLimitError>() => {
            let message = format!("found a body of more than {bytes_max} bytes, allowed: at most that many");
            (StatusCode::PAYLOAD_TOO_LARGE, message)
        }
        Ok(Err(_)) => (StatusCode::BAD_REQUEST, "the body does not end as it should".to_owned()),
        Err(_) => (StatusCode::REQUEST_TIMEOUT, format!("the body did not end within {} s", BODY_WITHIN.as_secs())),
    };
    Err(Unusable::other(status, message))
}

pub type Broken = Box<dyn std::error::Error + Send + Sync>;
/// An answer whose body may come bit by bit.
pub type Reply = Response<UnsyncBoxBody<Bytes, Broken>>;

/// The connection is to be reset: the answer is lost.
pub fn reset() -> io::Error {
    io::ErrorKind::ConnectionReset.into()
}

/// An answer that is there as a whole.
pub fn whole(answered: Answered) -> Reply {
    answered.map(|body| body.map_err(|never| match never {}).boxed_unsync())
}

/// The rest of the body is not waited for.
pub fn closing(mut answered: Answered) -> Answered {
    set(&mut answered, "connection", "close");
    answered
}

pub fn json(status: StatusCode, body: &Value) -> Answered {
    let mut answered = Response::new(Full::new(Bytes::from(body.to_string())));
    *answered.status_mut() = status;
    answered.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    answered
}

/// Sets a header; one that cannot be written is left out.
pub fn set(answered: &mut Answered, name: &'static str, value: &str) {
    if let Ok(value) = HeaderValue::from_str(value) {
        answered.headers_mut().insert(HeaderName::from_static(name), value);
    }
}
