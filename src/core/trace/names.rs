//! The names of messages, strategies and runs. All screens take them from here, so that they agree.
//!
//! A message is named in three ways:
//!
//! - [`of_message_kind`] gives only its kind: `response`.
//! - Its *label* is that kind with a number, and a suffix if it is a repeat: `response 2`, `request 1 (copy)`.
//! - [`of_message_content`] gives its content: `conflict`.
//!
//! Each name has several lengths, and a screen picks the longest that fits.
//!
//! Strategies and runs have a single *title* instead, such as `naive retry under lost-ack`.

use crate::model::text::width;
use crate::model::wording::last_word;
use crate::model::{Effect, Strategy, Text};
use crate::trace::{Message, MessageId, Notice, Payload, Refusal, Report, Response, Trace};

/// The words for one kind of message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageNames {
    /// Longer forms that add an explanation, longest first, such as `conflict: still in progress`.
    pub explained: &'static [&'static str],
    /// The ordinary name, such as `rate limited`.
    pub long: &'static str,
    /// A name of at most 8 columns, such as `429`, for places with little space.
    pub short: &'static str,
}

impl MessageNames {
    /// Every form, from the one that says most to the shortest.
    pub fn forms(self) -> Vec<&'static str> {
        let mut forms = [self.explained, &[self.long, self.short]].concat();
        forms.dedup();
        forms
    }
}

const fn names(long: &'static str, short: &'static str) -> MessageNames {
    MessageNames { explained: &[], long, short }
}

pub const REQUEST: MessageNames = names("request", "req");
pub const COPY: MessageNames = names("copy", "copy");
pub const RESEND: MessageNames = names("resend", "resend");
pub const SUCCESS: MessageNames = names("success", "success");
pub const REFUSED: MessageNames = names("refused", "refused");
pub const CONFLICT: MessageNames = names("conflict", "conflict");
pub const UNAVAILABLE: MessageNames = names("unavailable", "503");
pub const RATE_LIMITED: MessageNames = names("rate limited", "429");
pub const SERVER_ERROR: MessageNames = MessageNames {
    long: "server error",
    short: "error",
    explained: &["server error: outcome unknown", "error: unknown"],
};
pub const RESET: MessageNames = MessageNames {
    long: "reset",
    short: "reset",
    explained: &["connection reset: outcome unknown", "reset: outcome unknown", "connection reset"],
};
pub const NO_CONNECTION: MessageNames = names("no connection", "no conn");
const LOOKUP: MessageNames = names("lookup", "read");
const LOOKUP_ERROR: MessageNames = names("lookup error", "error");
const PROGRESS: MessageNames =
    MessageNames { long: "progress", short: "progress", explained: &["progress: keeps waiting"] };
const CANCELLATION: MessageNames = names("cancellation", "cancel");

pub const fn of_message_kind(payload: Payload) -> MessageNames {
    match payload {
        Payload::Request { copy_of: None, .. } => names("request", "request"),
        // In little space, `request 1 (copy) is lost` becomes `copy lost`.
        Payload::Request { copy_of: Some(_), .. } => names("request", "copy"),
        Payload::Response { answer: Response::Broken { .. }, .. } => names("connection error", "error"),
        Payload::Response { .. } => names("response", "response"),
        Payload::Lookup { .. } => names("lookup", "lookup"),
        Payload::LookupResult { .. } => names("lookup result", "result"),
        Payload::LookupFailed { .. } => LOOKUP_ERROR,
        Payload::Notice { notice: Notice::Progress, .. } => names("progress notification", PROGRESS.short),
        Payload::Notice { notice: Notice::Cancel, .. } => CANCELLATION,
    }
}

/// The content of a message, such as `success` or `not found`.
pub const fn of_message_content(payload: Payload) -> MessageNames {
    match payload {
        Payload::Request { copy_of: None, .. } => REQUEST,
        Payload::Request { copy_of: Some(_), .. } => COPY,
        Payload::Response { answer, .. } => of_response(answer),
        Payload::Lookup { .. } => LOOKUP,
        Payload::LookupResult { found: Some(_), .. } => names("found", "found"),
        Payload::LookupResult { found: None, .. } => names("not found", "none"),
        Payload::LookupFailed { .. } => LOOKUP_ERROR,
        Payload::Notice { notice: Notice::Progress, .. } => PROGRESS,
        Payload::Notice { notice: Notice::Cancel, .. } => CANCELLATION,
    }
}

pub const fn of_response(response: Response) -> MessageNames {
    match response {
        Response::Success { .. } => SUCCESS,
        Response::Refused(refusal) => of_refusal(refusal),
        Response::Error { .. } => SERVER_ERROR,
        // The client could not connect, so the service never saw the request.
        Response::Broken { refused: true } => NO_CONNECTION,
        Response::Broken { refused: false } => RESET,
    }
}

/// A group of refusals that share a name on screen. A [`Refusal`] is any response to a request that was not processed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RefusalKind {
    /// The service rejected the key or the arguments, which no retry can change.
    InvalidRequest,
    /// A 409, which a retry may overcome.
    Conflict,
    Unavailable,
    RateLimited,
    ClientError,
}

impl RefusalKind {
    pub(super) const fn of(refusal: Refusal) -> Self {
        match refusal {
            Refusal::KeyReused
            | Refusal::KeyMissing
            | Refusal::KeysUnsupported
            | Refusal::Status { status: 400 | 422 } => Self::InvalidRequest,
            Refusal::InProgress | Refusal::AlreadyUsed | Refusal::Status { status: 409 } => Self::Conflict,
            Refusal::Unavailable | Refusal::Status { status: 503 } => Self::Unavailable,
            Refusal::RateLimited { .. } | Refusal::Status { status: 429 } => Self::RateLimited,
            Refusal::Status { .. } => Self::ClientError,
        }
    }
}

pub const fn of_refusal(refusal: Refusal) -> MessageNames {
    let of_kind = match RefusalKind::of(refusal) {
        RefusalKind::InvalidRequest => REFUSED,
        RefusalKind::Conflict => CONFLICT,
        RefusalKind::Unavailable => UNAVAILABLE,
        RefusalKind::RateLimited => RATE_LIMITED,
        RefusalKind::ClientError => names("client error", "error"),
    };
    let explained: &[&str] = match refusal {
        Refusal::KeyReused => &["refused: same key, other arguments", "refused: other args"],
        Refusal::KeyMissing => &["refused: a key is required", "refused: no key"],
        Refusal::KeysUnsupported => &["refused: keys not accepted", "refused: has a key"],
        Refusal::InProgress => &["conflict: still in progress", "conflict: running"],
        Refusal::AlreadyUsed => &["conflict: key already used", "conflict: key used"],
        Refusal::Unavailable | Refusal::RateLimited { .. } | Refusal::Status { .. } => &[],
    };
    MessageNames { explained, ..of_kind }
}

/// A reported status in one word, without its reason.
pub const fn status_word(report: Report) -> &'static str {
    match report {
        Report::Completed => "completed",
        Report::Failed | Report::FailedBecause(_) => "failed",
        Report::UnknownEscalate => "unknown",
    }
}

/// Whether a request is an SDK's resend or the network's copy, which its label says in a suffix.
pub fn is_resend_or_copy(trace: &Trace, request: MessageId) -> bool {
    trace.is_resend(request) || matches!(trace.message(request).payload, Payload::Request { copy_of: Some(_), .. })
}

/// The label of a request or a lookup, followed by its abbreviations: `request 2`, `req 2`.
pub fn label_forms(trace: &Trace, message: &Message) -> Vec<String> {
    let abbreviations = match message.payload {
        Payload::Request { .. } => trace.request_abbreviations(message.id),
        payload => vec![format!("{} {}", of_message_content(payload).short, trace.message_number(message.id))],
    };
    [vec![trace.message_label(message.id)], abbreviations].concat()
}

/// The ways to say that a message is lost, longest first.
pub fn loss_captions(trace: &Trace, message: &Message) -> [String; 4] {
    let label = trace.message_label(message.id);
    [
        format!("{label} is lost"),
        format!("{label} lost"),
        format!("{} lost", of_message_kind(message.payload).short),
        "lost".to_owned(),
    ]
}

/// What the service did with `request` instead of processing it, as a clause.
pub fn refusal_clause(refusal: Refusal, request: &str) -> String {
    let name = of_refusal(refusal).long;
    match refusal {
        Refusal::KeyReused => format!("the service refused {request} for reusing a key with other arguments"),
        Refusal::KeyMissing => format!("the service refused {request} for having no key"),
        Refusal::KeysUnsupported => format!("the service refused {request} for having a key"),
        Refusal::InProgress => format!("{request} got a {name}, because its key was still in use"),
        Refusal::AlreadyUsed => format!("{request} got a {name}, because its key was already used"),
        Refusal::Unavailable => format!("the service was {name} for {request}"),
        Refusal::RateLimited { .. } => format!("{request} was {name}"),
        Refusal::Status { status } => format!("{request} got the status {status} ({name})"),
    }
}

/// A strategy's title on a screen. That is normally its name with spaces, such as `naive retry`. A preset can state
/// another title: `pinned-intent-key` is shown as `pinned key`.
pub fn strategy_title(strategy: &Strategy) -> String {
    strategy.preset_title().map_or_else(|| strategy.title(), str::to_owned)
}

/// The title of the first agent's strategy. A run that was observed on real systems is named after its source instead,
/// such as the name of a log file.
pub fn client_title(trace: &Trace) -> String {
    if trace.observed().is_some() { trace.client_name() } else { strategy_title(&trace.scenario().strategy) }
}

/// A title such as `naive retry under lost-ack`.
pub fn run_title(trace: &Trace) -> String {
    format!("{} under {}", client_title(trace), trace.scenario().fault.name)
}

/// The effect with one-word nouns, if its own are wider than `columns`. The word that changes in the plural is kept, or
/// else the last: `courier pickup` becomes `pickup`, and `letter of credit` becomes `letter`. It may still be too wide.
pub fn with_nouns_shortened_to(effect: &Effect, columns: usize) -> Effect {
    if width(&effect.noun).max(width(&effect.plural)) <= columns {
        return effect.clone();
    }

    let mut pairs = effect.noun.split_whitespace().rev().zip(effect.plural.split_whitespace().rev());
    let last_words = (last_word(&effect.noun), last_word(&effect.plural));
    let (noun, plural) = pairs.find(|(noun, plural)| noun != plural).unwrap_or(last_words);
    Effect { noun: Text::new(noun), plural: Text::new(plural), ..effect.clone() }
}

/// The verb that takes an effect as its object: a retry `makes` a charge, and `sends` an e-mail.
pub fn verb_for_effect(effect: &Effect) -> &str {
    // This avoids "charges a charge".
    if effect.is_charge() { "makes" } else { effect.verb_before_noun() }
}
