//! What the mock of `--any-path`, which stands in for any API, assumes about a repeated PUT.
//!
//! Without a query, a PUT replaces the resource at its URL, so an identical one adds no effect. With a query it
//! may append, as Azure's `comp=appendblock` does, so every such request counts.

use std::collections::HashSet;

use hyper::Method;
use hyper::body::Bytes;
use hyper::header::CONTENT_RANGE;
use hyper::http::request::Parts;
use retryscope_core::sim::live::overwrites::{ResourceWrite, identical_overwrite_count};

use super::state::EngineState;
use crate::evidence::Fingerprint;
use crate::http::encoding;

const OVERWRITE_ASSUMED: &str = "The mock took a PUT that repeated another's URL and body for an overwrite, and counted \
    no second effect. Check that the real API overwrites too.";

/// What a request does to its URL.
#[derive(Clone, Copy, Debug)]
pub(crate) enum UrlWrite {
    /// Changes the resource at the URL. Its `content` is set only for a PUT, which replaces the whole resource.
    Resource(ResourceWrite),
    /// A PUT that may append, identified by its URL and body.
    PutWithQuery(Fingerprint),
}

impl UrlWrite {
    pub(in crate::lab) fn of(head: &Parts, body: &Bytes) -> Self {
        let url_hash = Fingerprint::of(head.uri.path()).bits();
        // Another method, such as PATCH, may change the resource between two identical PUTs, so it is recorded too.
        if head.method != Method::PUT {
            return Self::Resource(ResourceWrite { url_hash, content_hash: None });
        }

        // Compare decompressed bodies, because a compressed one may hold the time of its compression.
        let decoded = encoding::decode(&head.headers, body);
        // Two pieces of one file may have the same bytes, so the range is part of the content.
        let content = Fingerprint::of((decoded.as_ref().unwrap_or(body), head.headers.get(CONTENT_RANGE)));
        match head.uri.query() {
            None | Some("") => Self::Resource(ResourceWrite { url_hash, content_hash: Some(content.bits()) }),
            Some(query) => Self::PutWithQuery(Fingerprint::of((url_hash, query, content))),
        }
    }
}

impl EngineState {
    /// Says what the verdict rests on, if an overwrite was not counted.
    pub(super) fn overwrite_warning(&self) -> Option<String> {
        (identical_overwrite_count(&self.simulator) > 0).then(|| OVERWRITE_ASSUMED.to_owned())
    }

    /// Whether a PUT with a query had an effect twice. The report then explains why the mock counted the repeat.
    pub(super) fn has_repeated_put_with_query(&self) -> bool {
        let mut seen = HashSet::new();
        let mut puts =
            self.simulator.charges().iter().filter_map(|entry| self.current_run.puts_with_query.get(&entry.call));
        puts.any(|put| !seen.insert(put))
    }
}
