//! What clients deleted: an order that is cancelled and placed again is no retry.

use std::collections::BTreeSet;

use super::conventions::{Role, Seen};

/// Each `DELETE` that succeeded: by which service, in which trace, out of which collection; when it was sent, and when over.
pub(super) struct Deletions<'a>(BTreeSet<([&'a str; 3], u64, u64)>);

impl<'a> Deletions<'a> {
    pub(super) fn among(spans: &[&'a Seen]) -> Self {
        let deletion = |span: &&'a Seen| {
            let (collection, _) = span.what.strip_prefix("DELETE ")?.trim_end_matches('/').rsplit_once('/')?;
            Some(([&*span.service, &*span.trace, collection], span.call.sent, span.call.over()?))
        };
        Self(
            spans.iter().filter(|span| span.role == Role::Call && span.call.succeeded()).filter_map(deletion).collect(),
        )
    }

    /// Whether the client deleted something out of what it had posted to, after one call and before the next. Only in the trace
    /// of either: in others a busy service deletes all the time.
    pub(super) fn between(&self, one: &Seen, next: &Seen) -> bool {
        let (Some(collection), Some(from)) = (one.what.strip_prefix("POST "), one.call.over()) else { return false };
        [&*one.trace, &*next.trace].into_iter().any(|trace| {
            let place = [&*one.service, trace, collection.trim_end_matches('/')];
            self.0.range((place, from, 0)..).next().is_some_and(|(at, _, over)| *at == place && *over <= next.call.sent)
        })
    }
}
