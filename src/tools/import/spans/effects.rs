//! Counts what a service did for each request, if the user imports OpenTelemetry traces with the service's spans.
//!
//! ```text
//! POST /charges          the client's span: the *call*
//! └ POST /charges        the server's span: one *delivery* of that call
//!   ├ INSERT charges     a write
//!   └ COMMIT
//! ```
//!
//! This delivery has one effect. [`attribution`] finds the delivery that made the `INSERT`, [`work`] finds that it was
//! committed, and [`count`] turns the delivery's writes into a number of effects.
//!
//! Two options change the defaults. `--effect "INSERT charges"` names the only spans that count as writes, and
//! `--match "POST /charges"` names the only requests to import.

mod attribution;
mod count;
mod durability;
mod work;

use retryscope_core::model::number::counted;

use self::attribution::Attributor;
use self::durability::Durability;
use self::work::UnitsOfWork;
use super::calls::{Calls, DeliveryRef};
use super::roles::SpanRole;
use super::span::Activity;
use super::sql::Statement;
use super::tree::{SpanIndex, SpanTree};
use crate::evidence::Source;
use crate::evidence::access::Access;
use crate::import::options::TrackedOptions;
use crate::import::write_kind::WriteKind;

struct AttributedWrite {
    delivery: DeliveryRef,
    span: WriteSpan,
    at: u64,
    /// Whether the write was committed or rolled back.
    durability: Durability,
    /// The nearest server or consumer span around the write.
    handler: Option<SpanIndex>,
}

#[derive(Clone, Copy)]
enum WriteSpan {
    /// A span that is one effect in itself, such as one that `--effect` names.
    Effect,
    /// A database statement. Several of these may make up one effect.
    Statement(WriteKind),
}

/// Adds the effects to each delivery in `calls`. Returns warnings.
pub(super) fn attach(tree: &SpanTree, roles: &[SpanRole], calls: &mut Calls, options: &TrackedOptions) -> Vec<String> {
    let mut attributor = Attributor::new(tree, roles, calls);
    let work = UnitsOfWork::new(tree);

    let mut writes = Vec::new();
    let mut unattributed = 0_usize;
    for (index, span) in tree.spans.iter().enumerate() {
        let (database, write_span) = match span.activity {
            Activity::Effect { database } => (database, WriteSpan::Effect),
            Activity::Database { database, statement: Statement::Write(kind) } => {
                (Some(database), WriteSpan::Statement(kind))
            }
            Activity::Database { statement: Statement::Read, .. } => {
                // A delivery that reads but does not write may have recognised a repeat.
                attributor.note_read(index);
                continue;
            }
            _ => continue,
        };

        // A service that is killed may have logged its `INSERT`, but not the server's span around it.
        let may_lack_server_span = work.may_have_missing_ancestor(index);
        if let Some(attribution) = attributor.attribute(index, may_lack_server_span) {
            writes.push(AttributedWrite {
                delivery: attribution.delivery,
                span: write_span,
                at: span.end_or_start(),
                durability: work.durability(index, database, attribution.presumed_handler_outcome),
                handler: work.handler(index),
            });
        } else if !attributor.is_in_ignored_request(index) {
            unattributed += 1;
        }
    }

    writes.sort_by_key(|write| write.delivery);
    for writes in writes.chunk_by(|first, second| first.delivery == second.delivery) {
        count::add_effects(tree, writes, calls.delivery_mut(writes[0].delivery));
    }

    let mut warnings = Vec::new();
    // With `--match`, the user has left requests out, so writes without a request are expected.
    if unattributed > 0 && !options.has_match_option() {
        warnings.push(format!("Not counted: {} outside any imported request.", counted(unattributed, "write")));
    }
    if options.has_effect_option() {
        if tree.spans.iter().any(|span| matches!(span.activity, Activity::Effect { .. })) {
            count_only_named_effects(calls, options);
        } else {
            warnings.push("No span matches --effect, so effects are inferred from responses.".to_owned());
        }
    }
    warnings
}

/// The user has said what an effect looks like, as in `--effect "INSERT charges"`, and the log has such spans.
fn count_only_named_effects(calls: &mut Calls, options: &TrackedOptions) {
    for node in calls.nodes.iter_mut().filter(|node| !node.call.deliveries.is_empty()) {
        // Without logged writes, the importer would infer an effect from a status such as 201. Here the named spans are
        // the only effects, so every delivery's count is observed, even if that count is zero.
        for delivery in &mut node.call.deliveries {
            delivery.effect_source = Some(Source::Observed);
        }

        // Treat the request as a read, which the importer drops unless the log shows an effect. Otherwise `POST /cart`
        // would be reported for succeeding without a charge. With `--match`, the user has chosen the requests that
        // ought to charge, so they stay as they are.
        if !options.has_match_option() {
            node.access = Access::Read;
        }
    }
}
