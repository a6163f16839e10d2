//! A *defect* is something that a retry has lost, garbled or repeated, or a payment that it has changed. This module
//! has its kinds, and the words for them.

use retryscope_core::model::Text;
use retryscope_core::model::number::{counted, thousands};
use retryscope_core::model::text::truncated_name;

use super::difference::{DefectiveField, FieldDefect, FieldDifferences, NAMES_MAX, WHOLE_BODY};
use crate::evidence::secrets;
use crate::lab::engine::key::{KeyPlace, Protocol};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RetryDefect {
    /// The first attempt, as `POST /orders` or `request 1`.
    first_attempt: String,
    detail: DefectDetail,
}

/// The kinds of defect, one for each likely cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DefectKind {
    /// The body, a file or a value is empty or cut short.
    LostContent,
    /// The body was serialised or compressed twice.
    EncodedTwice,
    MissingKey,
    BodyContradictsHeader,
    MissingFields,
    /// Query parameters are missing or have lost content.
    IncompleteQuery,
    /// A header that changes what the write does, such as `If-Match`, is missing.
    MissingHeader,
    /// A value occurs more often than in the first attempt.
    RepeatedValue,
    /// A part of the path is repeated, as in `/api/api/orders`.
    RepeatedPathPart,
    /// The retry made the charge, with another amount, currency or customer.
    ChangedPayment,
}

/// A [`DefectKind`] with the names and sizes for its message.
///
/// The order matters. If a retry has several defects, the earliest variant is reported, because it explains the others:
/// an empty body also lacks the key that was in it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum DefectDetail {
    LostContent {
        body_sizes: AttemptSizes,
        /// The field that lost content. `None` if the body as a whole did.
        field: Option<DefectiveField>,
    },
    EncodedTwice,
    MissingKey(KeyPlace),
    /// Holds the header's name.
    BodyContradictsHeader(String),
    MissingFields(Vec<String>),
    IncompleteQuery(Vec<String>),
    MissingHeader(String),
    /// The retry's own path, which repeats a part of the first attempt's.
    RepeatedPathPart(String),
    /// The field that has a value more often than before, or [`WHOLE_BODY`].
    RepeatedField(String),
    RepeatedParameter(String),
    ChangedPayment {
        argument: ChangedArgument,
        /// A few of all the fields that differ, as the client named them.
        fields: Vec<String>,
    },
}

/// An argument that has another value in a retry.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::lab::engine) struct ChangedArgument {
    pub name: String,
    /// Its values in the first attempt and in the retry. `None` if the body is too large for the trace.
    pub values: Option<[String; 2]>,
}

/// A size in both attempts: in items for a list, and otherwise in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct AttemptSizes {
    pub first: usize,
    pub retry: usize,
}

impl AttemptSizes {
    pub(super) const fn of(first: &[u8], retry: &[u8]) -> Self {
        Self { first: first.len(), retry: retry.len() }
    }

    fn describe(self, unit: &str) -> String {
        format!("{} instead of {}", counted(self.retry, unit), thousands(self.first as u64))
    }
}

impl DefectDetail {
    /// The body as a whole is empty or cut short.
    pub(super) const fn lost_body(sizes: AttemptSizes) -> Self {
        Self::LostContent { body_sizes: sizes, field: None }
    }

    pub(super) const fn kind(&self) -> DefectKind {
        match self {
            Self::LostContent { .. } => DefectKind::LostContent,
            Self::EncodedTwice => DefectKind::EncodedTwice,
            Self::MissingKey(_) => DefectKind::MissingKey,
            Self::BodyContradictsHeader(_) => DefectKind::BodyContradictsHeader,
            Self::MissingFields(_) => DefectKind::MissingFields,
            Self::IncompleteQuery(_) => DefectKind::IncompleteQuery,
            Self::MissingHeader(_) => DefectKind::MissingHeader,
            Self::RepeatedPathPart(_) => DefectKind::RepeatedPathPart,
            Self::RepeatedField(_) | Self::RepeatedParameter(_) => DefectKind::RepeatedValue,
            Self::ChangedPayment { .. } => DefectKind::ChangedPayment,
        }
    }
}

impl RetryDefect {
    pub(super) fn new(route: &str, detail: DefectDetail) -> Self {
        Self { first_attempt: masked(route), detail }
    }

    /// A retry of the request with this number made the charge with another value of `argument`.
    pub(in crate::lab::engine) fn changed_payment(
        request: usize,
        argument: ChangedArgument,
        fields: Vec<String>,
    ) -> Self {
        Self { first_attempt: format!("request {request}"), detail: DefectDetail::ChangedPayment { argument, fields } }
    }

    /// The fields that differ, if the retry has changed a payment and lost nothing.
    pub(crate) fn changed_fields(&self) -> Option<&[String]> {
        if let DefectDetail::ChangedPayment { fields, .. } = &self.detail { Some(fields) } else { None }
    }

    pub(crate) const fn kind(&self) -> DefectKind {
        self.detail.kind()
    }

    /// A clause such as "a retry of POST /notes lost notify from its query".
    pub(crate) fn reason(&self) -> String {
        let list = |names: &[String]| names.iter().map(|name| masked(name)).collect::<Vec<_>>().join(", ");
        let what = match &self.detail {
            DefectDetail::LostContent { body_sizes, field } => {
                let field = field.as_ref().map_or_default(|field| format!(", and {}", field.describe()));
                format!("lost its body: it had {}{field}", body_sizes.describe("byte"))
            }
            DefectDetail::EncodedTwice => "had a body that was serialised or compressed twice".to_owned(),
            DefectDetail::MissingKey(place) => {
                format!("dropped the idempotency key that was in {}", place.describe(Protocol::Http))
            }
            DefectDetail::BodyContradictsHeader(header) => {
                format!("had a body that cannot be decoded as its {header} header says")
            }
            DefectDetail::MissingFields(names) => format!("lost {} from its body", list(names)),
            DefectDetail::IncompleteQuery(names) => format!("lost {} from its query", list(names)),
            DefectDetail::MissingHeader(name) => format!("lost its {} header", masked(name)),
            DefectDetail::RepeatedPathPart(path) => format!("went to another path, {}", masked(path)),
            DefectDetail::RepeatedField(name) if name == WHOLE_BODY => "repeated the content of its body".to_owned(),
            DefectDetail::RepeatedField(name) => format!("repeated a value of {} in its body", masked(name)),
            DefectDetail::RepeatedParameter(name) => format!("repeated a value of {} in its query", masked(name)),
            DefectDetail::ChangedPayment { argument: ChangedArgument { name, values }, .. } => match values {
                Some([first, retry]) => {
                    format!("made the charge with {} {} instead of {}", masked(name), masked(retry), masked(first))
                }
                None => format!("made the charge with another {}", masked(name)),
            },
        };
        format!("a retry of {} {what}", self.first_attempt)
    }
}

impl DefectKind {
    /// The outcome in a table.
    pub(crate) const fn label(self) -> &'static str {
        match self {
            Self::LostContent | Self::MissingFields => "lost body",
            Self::EncodedTwice | Self::BodyContradictsHeader => "garbled body",
            Self::MissingKey => "lost key",
            Self::IncompleteQuery => "lost query",
            Self::MissingHeader => "lost header",
            Self::RepeatedValue => "doubled value",
            Self::RepeatedPathPart => "wrong path",
            Self::ChangedPayment => "wrong charge",
        }
    }
}

/// A retry that went to another path. That alone fails no run, because a client may fall back to another endpoint.
/// Only a path that repeats its own segments is also a defect, [`DefectKind::RepeatedPathPart`].
#[derive(Clone, Debug)]
pub(crate) struct PathChange {
    route: String,
    retry_path: String,
}

impl PathChange {
    pub(super) fn new(route: &str, retry_path: &str) -> Self {
        Self { route: masked(route), retry_path: masked(retry_path) }
    }

    pub(crate) fn warning(&self) -> String {
        format!("A retry of {} went to another path, {}.", self.route, self.retry_path)
    }
}

impl DefectiveField {
    fn describe(&self) -> String {
        let name = masked(&self.name);
        match self.defect {
            FieldDefect::Emptied => format!("its field {name} had no content"),
            FieldDefect::CutText(sizes) => format!("its field {name} had {}", sizes.describe("byte")),
            FieldDefect::CutFile(sizes) => format!("its file had {}", sizes.describe("byte")),
            FieldDefect::CutList(sizes) => format!("its list {name} had {}", sizes.describe("item")),
            FieldDefect::Flattened | FieldDefect::EncodedTwice => format!("its field {name} had lost its structure"),
        }
    }
}

/// Up to `NAMES_MAX` fields and parameters that differ, as a report may show them.
pub(super) fn changed_names(body: &FieldDifferences, query: &FieldDifferences) -> Vec<String> {
    let parameters = query.changed_fields.iter().map(|name| format!("the query's {}", masked(name)));
    body.changed_fields.iter().map(|name| masked(name)).chain(parameters).take(NAMES_MAX).collect()
}

/// The client's own text, without its secrets and in a form that a report can show.
pub(super) fn masked(text: &str) -> String {
    truncated_name(&Text::new(&secrets::mask_text(text)))
}
