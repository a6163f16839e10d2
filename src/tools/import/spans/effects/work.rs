//! Finds the `COMMIT` or `ROLLBACK` spans that apply to a write in an OpenTelemetry trace.
//!
//! A service handles many requests at once, so the next `ROLLBACK` in its log may belong to another request:
//!
//! ```text
//! POST /charges (server)     POST /refunds (server)
//! ├ INSERT charges           └ ROLLBACK
//! └ COMMIT
//! ```
//!
//! So spans are divided into *units of work*, here two. The top of a unit is normally a *handler*: the span in which a
//! service processes a request or a message. If a span has no handler above it, the top is its highest logged ancestor.

use std::collections::HashMap;

use super::durability::{Durability, TimedBoundary, WorkOutcome};
use crate::evidence::Fingerprint;
use crate::import::spans::database::DatabaseId;
use crate::import::spans::span::{Activity, Span};
use crate::import::spans::sql::Statement;
use crate::import::spans::tree::{NearestSpans, SpanIndex, SpanTree};

type UnitId = Fingerprint;
type DatabaseSystem = Fingerprint;

pub(super) struct UnitsOfWork<'a> {
    tree: &'a SpanTree,
    /// Finds the top of each span's unit.
    tops: NearestSpans<'a>,
    /// The statements such as `BEGIN` and `COMMIT` in time order, by unit and database product.
    boundaries: HashMap<(UnitId, DatabaseSystem), Vec<TimedBoundary>>,
}

impl<'a> UnitsOfWork<'a> {
    pub(super) fn new(tree: &'a SpanTree) -> Self {
        let tops = tree
            .nearest_by_span(|index| tree.spans[index].kind.is_server_or_consumer() || tree.parent(index).is_none());
        let mut units = Self { tree, tops, boundaries: HashMap::new() };
        for (index, span) in tree.spans.iter().enumerate() {
            if let Activity::Database { database, statement: Statement::Transaction(boundary) } = span.activity {
                let timed = TimedBoundary { at: span.end_or_start(), database, boundary };
                units.boundaries.entry((units.unit_id(index), database.system)).or_default().push(timed);
            }
        }
        for boundaries in units.boundaries.values_mut() {
            boundaries.sort_by_key(|timed| timed.at);
        }
        units
    }

    /// Decides whether a write was committed. If its unit has neither a `COMMIT` nor a `ROLLBACK`, that depends on how
    /// the handler ended. If the unit has no handler either, `presumed_handler_outcome` is used instead.
    pub(super) fn durability(
        &self,
        write: SpanIndex,
        database: Option<DatabaseId>,
        presumed_handler_outcome: WorkOutcome,
    ) -> Durability {
        let span = &self.tree.spans[write];
        let by_transaction = match database {
            Some(database) => {
                let in_unit =
                    self.boundaries.get(&(self.unit_id(write), database.system)).map_or_default(Vec::as_slice);
                let outcome = self.outcome_of_handler(write).unwrap_or(presumed_handler_outcome);
                Durability::of_write(in_unit, database, span.end_or_start(), outcome)
            }
            // An effect outside a database, such as an e-mail, cannot be rolled back.
            None => Durability::Committed,
        };

        // A write that failed without being refused may or may not have been applied.
        let is_unconfirmed = span.failure.is_some() && by_transaction == Durability::Committed;
        if is_unconfirmed { Durability::Unknown } else { by_transaction }
    }

    fn outcome_of_handler(&self, write: SpanIndex) -> Option<WorkOutcome> {
        let has_failed = self.tree.spans[self.handler(write)?].failure.is_some();
        Some(if has_failed { WorkOutcome::Failed } else { WorkOutcome::Succeeded })
    }

    pub(super) fn handler(&self, span: SpanIndex) -> Option<SpanIndex> {
        self.tops.at_or_above(span).filter(|top| self.tree.spans[*top].kind.is_server_or_consumer())
    }

    /// Whether the top of the span's unit names a parent. Unless that top is a handler, the log lacks the parent.
    pub(super) fn may_have_missing_ancestor(&self, span: SpanIndex) -> bool {
        self.top(span).parent.is_some()
    }

    /// The top of the unit that contains `span`.
    fn top(&self, span: SpanIndex) -> &'a Span {
        &self.tree.spans[self.tops.at_or_above(span).unwrap_or(span)]
    }

    fn unit_id(&self, span: SpanIndex) -> UnitId {
        let top = self.top(span);
        if top.kind.is_server_or_consumer() {
            return top.id;
        }
        // If the log lacks `POST /charges`, its `INSERT` and `COMMIT` are both tops. They still name the missing span
        // as their parent, so its id keeps them in one unit.
        top.parent.unwrap_or(top.id)
    }
}
