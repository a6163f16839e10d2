//! Generated pairs of requests. The generator knows whether it took anything out of the retry, and the lab must agree.

use std::fmt::Write as _;
use std::io::Read as _;
use std::num::NonZeroU32;

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use serde_json::{Map, Value, json};

use crate::lab::any_path::open;
use crate::lab::sockets::{charges, exchange};

const FILE: &str = "id,amount,currency 1,4900,usd 2,1500,eur 3,250,gbp";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Format {
    Json,
    Form,
    Multipart,
    Xml,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Key {
    None,
    Header,
    Query,
}

/// What a correct client may do in a retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Change {
    Timestamp,
    SignatureInQuery,
    Boundary,
    Order,
    Compression,
    Token,
    AttemptHeader,
    NoTelemetry,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Loss {
    Body,
    Field,
    EmptyFile,
    EndOfFile,
    StartOfFile,
    Query,
    Parameter,
    ParameterValue,
    Key,
    Credentials,
    Compression,
    SecondEncoding,
}

#[derive(Debug)]
struct Pair {
    format: Format,
    key: Key,
    is_compressed: bool,
    /// Whether the client states the size of its file, and so changes another value when it loses content.
    states_size: bool,
    changes: Vec<Change>,
    loss: Option<Loss>,
}

fn pairs() -> impl Strategy<Value = Pair> {
    use Change::{AttemptHeader, Boundary, NoTelemetry, Order, SignatureInQuery, Timestamp, Token};
    use Loss::{
        Body, Credentials, EmptyFile, EndOfFile, Field, Parameter, ParameterValue, SecondEncoding, StartOfFile,
    };

    let changes =
        vec![Timestamp, SignatureInQuery, Boundary, Order, Change::Compression, Token, AttemptHeader, NoTelemetry];
    let mut losses = vec![Body, Field, EmptyFile, EndOfFile, StartOfFile, Parameter, ParameterValue, Credentials];
    losses.extend([SecondEncoding, Loss::Query, Loss::Key, Loss::Compression]);
    let formats = select(vec![Format::Json, Format::Form, Format::Multipart, Format::Xml]);
    let keys = select(vec![Key::None, Key::Header, Key::Query]);
    let loss = prop::option::weighted(0.7, select(losses));

    (formats, keys, any::<[bool; 2]>(), subsequence(changes, 0..=8), loss).prop_map(
        |(format, key, [is_compressed, states_size], changes, loss)| {
            let loss = loss.filter(|loss| *loss != Loss::Key || key != Key::None);
            Pair { format, key, is_compressed, states_size, changes, loss }
        },
    )
}

/// One of the two requests of a pair.
#[derive(Clone, Copy)]
struct Attempt<'a> {
    pair: &'a Pair,
    is_retry: bool,
}

impl Attempt<'_> {
    fn changes(self, change: Change) -> bool {
        self.is_retry && self.pair.changes.contains(&change)
    }

    fn loses(self, loss: Loss) -> bool {
        self.is_retry && self.pair.loss == Some(loss)
    }

    fn has_key_in(self, place: Key) -> bool {
        self.pair.key == place && !self.loses(Loss::Key)
    }

    fn bytes(self) -> Vec<u8> {
        let boundary = if self.changes(Change::Boundary) { "a-much-longer-boundary" } else { "edge" };
        let (content_type, body) = self.body(boundary);
        let mut body = if self.loses(Loss::SecondEncoding) { json!(body).to_string() } else { body }.into_bytes();
        let is_compressed = self.pair.is_compressed != self.changes(Change::Compression);
        if self.loses(Loss::Body) {
            body.clear();
        } else if is_compressed && !self.loses(Loss::Compression) {
            let plain = std::mem::take(&mut body);
            flate2::read::GzEncoder::new(&*plain, flate2::Compression::fast()).read_to_end(&mut body).unwrap();
        }

        let token = if self.changes(Change::Token) { "authorization: Bearer two" } else { "authorization: Bearer one" };
        let mut head = format!("POST /files{} HTTP/1.1\r\nhost: lab\r\nconnection: close\r\n", self.query());
        for (is_sent, header) in [
            (is_compressed || self.loses(Loss::Compression), "content-encoding: gzip"),
            (self.has_key_in(Key::Header), "idempotency-key: upload-7"),
            (!self.loses(Loss::Credentials), token),
            (self.changes(Change::AttemptHeader), "x-retry-count: 1"),
            (!self.changes(Change::NoTelemetry), "x-client-telemetry: 12ms"),
        ] {
            head.extend(is_sent.then(|| format!("{header}\r\n")));
        }
        _ = write!(head, "content-type: {content_type}\r\ncontent-length: {}\r\n\r\n", body.len());
        [head.into_bytes(), body].concat()
    }

    fn query(self) -> String {
        if self.loses(Loss::Query) {
            return String::new();
        }
        let signature =
            if self.changes(Change::SignatureInQuery) { "X-Sig=77fe&Expires=9" } else { "X-Sig=0a1b&Expires=8" };
        let mut parameters =
            vec![if self.loses(Loss::ParameterValue) { "folder=" } else { "folder=reports" }, signature];
        parameters.extend((!self.loses(Loss::Parameter)).then_some("notify=false"));
        parameters.extend(self.has_key_in(Key::Query).then_some("idempotency_key=upload-7"));
        if self.changes(Change::Order) {
            parameters.reverse();
        }
        format!("?{}", parameters.join("&"))
    }

    fn fields(self) -> Vec<(&'static str, String)> {
        let file = match self.pair.loss.filter(|_| self.is_retry) {
            Some(Loss::EmptyFile) => "",
            Some(Loss::EndOfFile) => &FILE[..FILE.len() - 3],
            Some(Loss::StartOfFile) => &FILE[20..],
            _ => FILE,
        };
        let timestamp = if self.changes(Change::Timestamp) { "1700000000.2" } else { "1700000000.25" };

        let mut fields = vec![("title", "Report".to_owned()), ("file", file.to_owned())];
        fields.extend((!self.loses(Loss::Field)).then(|| ("owner", "ann".to_owned())));
        fields.extend(self.pair.states_size.then(|| ("size", file.len().to_string())));
        fields.push(("timestamp", timestamp.to_owned()));
        if self.changes(Change::Order) {
            fields.reverse();
        }
        fields
    }

    /// The content type and the body.
    fn body(self, boundary: &str) -> (String, String) {
        let fields = self.fields().into_iter();
        let mut body = String::new();
        let content_type = match self.pair.format {
            Format::Json => {
                let upload: Map<String, Value> = fields.map(|(name, value)| (name.to_owned(), value.into())).collect();
                body = json!({ "uploads": [upload] }).to_string();
                "application/json".to_owned()
            }
            Format::Form => {
                body =
                    fields.map(|(name, it)| format!("{name}={}", it.replace(' ', "+"))).collect::<Vec<_>>().join("&");
                "application/x-www-form-urlencoded".to_owned()
            }
            Format::Multipart => {
                for (name, value) in fields {
                    let file_name = if name == "file" { "; filename=\"a.csv\"" } else { "" };
                    let disposition = format!("content-disposition: form-data; name=\"{name}\"{file_name}");
                    _ = write!(body, "--{boundary}\r\n{disposition}\r\n\r\n{value}\r\n");
                }
                _ = write!(body, "--{boundary}--\r\n");
                format!("multipart/form-data; boundary={boundary}")
            }
            Format::Xml => {
                fields.for_each(|(name, value)| _ = write!(body, "<{name}>{value}</{name}>"));
                body = format!("<upload>{body}</upload>");
                "text/xml".to_owned()
            }
        };
        (content_type, body)
    }
}

proptest! {
    #![proptest_config(crate::support::generators::times_or(3_000, 40))]

    #[test]
    fn a_retry_passes_exactly_if_it_has_lost_nothing(pair in pairs()) {
        let lab = open("lost-request", |options| options.expect = NonZeroU32::new(1));
        let send = |is_retry| exchange(&lab, &Attempt { pair: &pair, is_retry }.bytes());
        prop_assert!(send(false).is_err());
        prop_assert_eq!(send(true).unwrap().status, 200);

        let summary = lab.engine.settle();
        // The count alone would pass every pair.
        prop_assert_eq!(charges(&lab), 1);
        prop_assert_eq!(json!(summary)["retryBody"] == "lost", pair.loss.is_some(), "{}", summary.text(None));
        prop_assert_eq!(summary.failure(None).is_some(), pair.loss.is_some(), "{}", summary.text(None));
    }
}
