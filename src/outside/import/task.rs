//! One task as it was seen from outside: its calls, what the service did for each, and what is not known.

use serde_json::{Map, Value};

use crate::model::Text;
use crate::trace::Report;

/// What kind of file a task was read from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
pub enum Form {
    #[strum(to_string = "OTLP JSON")]
    Otlp,
    #[strum(to_string = "Jaeger JSON")]
    Jaeger,
    #[strum(to_string = "HAR")]
    Har,
    #[strum(to_string = "lines of events")]
    Lines,
    /// Such as the lab saves.
    #[strum(to_string = "a record")]
    Record,
}

#[derive(Clone, Debug)]
pub struct Task {
    pub form: Form,
    /// What is called: `POST /charges`, or a name.
    pub what: Text,
    pub calls: Vec<Call>,
    /// What the client said it came to, and when; none where nobody heard it.
    pub report: Option<(u64, Report)>,
    /// When the client read something while it was at work, which may have been to see what became of a call.
    pub reads: Vec<Look>,
    pub effects: Effects,
    /// What is to be known of it besides, and what could not be known: a sentence each, safe to print.
    pub notes: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effects {
    Seen,
    /// The service says with its answers that it did what was asked.
    FromAnswers,
    /// Some were seen; of a success none was, and there may be more.
    SomeSeen,
    /// Nothing of the service is in the file.
    NotSeen,
}

impl Effects {
    /// Whether it is known how many there are.
    pub(super) const fn are_known(self) -> bool {
        matches!(self, Self::Seen | Self::FromAnswers)
    }
}

/// A read that a client made while it was at work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Look {
    pub at: u64,
    /// Whether it names the key of a call.
    pub by_key: bool,
    pub found: Found,
}

/// What came of a read, as far as the client was seen to learn it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Found {
    #[default]
    Unknown,
    Something,
    Nothing,
    /// The service could not look.
    Failed,
    /// It did not arrive, or its answer did not.
    Lost,
}

/// A call. Times are nanoseconds, all from the same start.
#[derive(Clone, Debug, Default)]
pub struct Call {
    /// When it was sent; when it arrived, where the client was not seen.
    pub sent: u64,
    pub by_client: bool,
    /// When and how it ended for the client; none where that was not seen.
    pub end: Option<(u64, End)>,
    /// When an answer came though the client had given up, and what it said.
    pub late: Option<(u64, u16)>,
    pub key: Option<String>,
    /// Whether it carries a key that the file hides.
    pub hides_key: bool,
    pub args: Map<String, Value>,
    /// Whether a layer beneath the client sent it, again, by itself.
    pub resent: bool,
    /// What the service did for it: more than one where it was delivered more than once.
    pub served: Vec<Served>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    Answered(u16),
    TimedOut,
    /// The connection broke.
    Broke,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Served {
    pub from: u64,
    pub to: Option<u64>,
    pub status: Option<u16>,
    /// When it took effect, each time.
    pub effects: Vec<u64>,
    /// How many writes they are, where nobody says which of those is the effect; else 0.
    pub writes: usize,
    /// How many effects more it may have had: something was written, and nobody knows whether that stayed.
    pub open: usize,
    /// Whether it was answered with what had been done before.
    pub replayed: bool,
    /// Whether its answer is known to have been lost.
    pub lost: bool,
    /// Whether it is an HTTP request, and the file has nothing between it and the client that may have copied it.
    pub direct: bool,
}

impl Task {
    pub(super) fn new(form: Form, what: &str, effects: Effects) -> Self {
        let what = Text::new(what);
        Self { form, what, calls: Vec::new(), report: None, reads: Vec::new(), effects, notes: Vec::new() }
    }

    pub(super) fn note(&mut self, note: impl Into<String>) {
        self.notes.push(note.into());
    }

    /// How long the client paused after a call, until it looked or sent the next.
    pub(super) fn pause(&self, after: &Call, next: Option<u64>) -> Option<u64> {
        let end = after.over()?;
        let looks = self.reads.iter().map(|look| look.at).find(|at| *at >= end);
        Some(looks.into_iter().chain(next).min()?.saturating_sub(end))
    }

    /// Whether the client went on after a read as if what it asked for was not done.
    pub(super) fn went_on_after(&self, look: &Look) -> bool {
        let reported = self.report.is_some_and(|(_, said)| said != Report::Completed);
        reported || self.calls.iter().any(|call| call.sent >= look.at)
    }

    /// The calls of each attempt: what a layer beneath the client sends again belongs to the attempt before.
    pub(super) fn attempts(&self) -> Vec<&[Call]> {
        self.calls.chunk_by(|_, next| next.resent).collect()
    }
}

/// A note of how many there are of something, where there are any, and what of it.
pub(super) fn how_many(count: usize, of: &str, what: &str) -> Option<String> {
    (count > 0).then(|| format!("{of}: {count}. {what}").trim_end().to_owned())
}

impl Served {
    /// Whether a client that heard this status may have heard it: where it said another, somebody else was heard, such as a
    /// gateway.
    pub(super) fn may_have_said(&self, status: u16) -> bool {
        self.status.is_none_or(|said| said == status || (is_success(said) && is_success(status)))
    }
}

/// What stands where a key was hidden: `[REDACTED]`, `<filtered>`, `****`.
const HIDDEN: [&str; 7] = ["redacted", "filtered", "masked", "hidden", "removed", "scrubbed", "sanitized"];

pub(super) fn is_hidden(text: &str) -> bool {
    let word = text.trim_matches(|c: char| !c.is_alphanumeric()).to_lowercase();
    text.contains("***") || word.chars().all(|c| c == 'x') || HIDDEN.contains(&&*word)
}

impl Call {
    /// Takes up the key that something in the file says it carries. Two that are hidden may be the same, or not.
    pub(super) fn learn_key(&mut self, key: &str) {
        if is_hidden(key) {
            self.hides_key |= !key.is_empty();
        } else if self.key.is_none() {
            self.key = Some(key.to_owned());
        }
    }

    /// Takes up what another span says of the same call.
    pub(super) fn learn(&mut self, other: &Self) {
        self.key = self.key.take().or_else(|| other.key.clone());
        self.hides_key |= other.hides_key;
        if self.args.is_empty() {
            self.args.clone_from(&other.args);
        }
    }

    pub(super) const fn has_unknown_key(&self) -> bool {
        self.hides_key && self.key.is_none()
    }

    /// How often it took effect.
    pub(super) fn effects(&self) -> usize {
        self.served.iter().map(|served| served.effects.len()).sum()
    }

    /// When it ended for the client.
    pub(super) fn over(&self) -> Option<u64> {
        self.end.map(|(at, _)| at)
    }

    /// When the client gave it up.
    pub(super) fn gave_up(&self) -> Option<u64> {
        self.over().filter(|_| matches!(self.end, Some((_, End::TimedOut))))
    }

    /// Whether the service had begun by then, and it took effect only after.
    pub(super) fn was_given_up_in_work(&self) -> bool {
        let in_work = |at, served: &Served| served.from < at && served.effects.first().is_some_and(|done| *done > at);
        self.gave_up().is_some_and(|at| self.served.first().is_some_and(|first| in_work(at, first)))
    }

    pub(super) const fn broke(&self) -> bool {
        matches!(self.end, Some((_, End::Broke)))
    }

    /// What the client was answered.
    pub(super) const fn status(&self) -> Option<u16> {
        if let Some((_, End::Answered(status))) = self.end { Some(status) } else { None }
    }

    pub fn succeeded(&self) -> bool {
        self.status().is_some_and(is_success)
    }
}

pub(super) const fn is_success(status: u16) -> bool {
    status >= 200 && status < 300
}
