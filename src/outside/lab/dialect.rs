//! How requests are written and answers read, in one dialect or the other.

use hyper::StatusCode;

use super::ask::{Answered, Ask, Incoming, Said, Unusable, json, set};
use super::engine::Engine;
use super::{plain, stripe};
use crate::trace::{Answer, Refusal};

/// Says of a repeat that it is one.
const REPLAYED: &str = "idempotent-replayed";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Dialect {
    /// JSON, with errors as RFC 9457 has them.
    Plain,
    /// The part of Stripe's that its SDKs need to pay.
    Stripe,
}

impl Dialect {
    /// By the path: Stripe's all begin with its version.
    pub(crate) fn of(path: &str) -> Self {
        if path.starts_with("/v1/") { Self::Stripe } else { Self::Plain }
    }

    pub(crate) fn read(self, incoming: &Incoming) -> Result<Ask, Unusable> {
        match self {
            Self::Plain => plain::read(incoming),
            Self::Stripe => stripe::read(incoming),
        }
    }

    pub(crate) fn answer(self, said: &Result<Said, Unusable>, path: &str, engine: &Engine) -> Answered {
        let mut answered = match (self, said) {
            (_, Err(wrong)) => return self.error(wrong),
            (Self::Plain, Ok(made @ Said::Made(Some(_), _))) => json(StatusCode::CREATED, &plain::body(made)),
            (Self::Plain, Ok(said)) => json(StatusCode::OK, &plain::body(said)),
            (Self::Stripe, Ok(said)) => json(StatusCode::OK, &stripe::body(said, path, engine.began_unix_s())),
        };
        if let Ok(Said::Made(_, true)) = said {
            set(&mut answered, REPLAYED, "true");
        }
        answered
    }

    pub(crate) fn error(self, wrong: &Unusable) -> Answered {
        let mut answered = match self {
            Self::Plain => plain::error(wrong),
            Self::Stripe => stripe::error(wrong),
        };
        wrong.allow.iter().for_each(|methods| set(&mut answered, "allow", methods));
        match wrong.answer {
            Some(Answer::Error { replayed: true }) => set(&mut answered, REPLAYED, "true"),
            Some(Answer::Refused(Refusal::RateLimited { retry_after_s })) => {
                set(&mut answered, "retry-after", &retry_after_s.to_string());
            }
            _ => {}
        }
        answered
    }
}
