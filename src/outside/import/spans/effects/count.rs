//! Counts the effects in the writes of one delivery, which is one arrival of a call at the service.
//!
//! A span that `--effect` names is one effect by itself. Database statements are grouped by their *handler*, the span
//! that processes a request or a message. Handlers that process the same input in the same way are *runs* of one *job*.
//!
//! | Writes | Effects |
//! |---|--:|
//! | One handler inserts an order and its three items | 1 |
//! | One handler inserts an order, and a message consumer inserts its invoice | 1 |
//! | That message is delivered twice, and both runs insert an invoice | 2 |

use std::collections::BTreeMap;

use super::durability::Durability;
use super::{Write, WriteSpan};
use crate::evidence::{Fingerprint, Source};
use crate::import::spans::tree::{SpanIndex, SpanTree};
use crate::import::task::Delivery;

pub(super) fn add_effects(tree: &SpanTree, writes: &[Write], delivery: &mut Delivery) {
    delivery.source = Some(Source::Observed);
    let surviving = writes.iter().filter(|write| write.durability != Durability::RolledBack);
    // Only the kind of statement that is least safe to repeat counts, so an overwrite next to an `INSERT` is ignored.
    let kinds = surviving.clone().filter_map(|write| match write.span {
        WriteSpan::Statement(kind) => Some(kind),
        WriteSpan::Effect => None,
    });
    let counted_kind = kinds.max();

    // Writes without a handler are one run of one job, under the key `None`.
    let mut jobs: BTreeMap<Option<Fingerprint>, Job> = BTreeMap::new();
    for write in surviving {
        let is_committed = write.durability == Durability::Committed;
        match write.span {
            WriteSpan::Effect => {
                delivery.has_explicit_effects = true;
                if is_committed {
                    delivery.effect_times.push(write.at);
                } else {
                    delivery.uncertain_effects += 1;
                }
            }
            WriteSpan::Statement(kind) if Some(kind) == counted_kind => {
                delivery.write_count += 1;
                let job_id = write.handler.map(|handler| tree.spans[handler].handler_and_input_id());
                let job = jobs.entry(job_id).or_default();
                // A run that never commits gets an entry too, and counts as an uncertain effect below.
                let last_commit = job.runs.entry(write.handler).or_default();
                if is_committed && last_commit.is_none_or(|at| at < write.at) {
                    *last_commit = Some(write.at);
                }
            }
            WriteSpan::Statement(_) => {}
        }
    }

    // Different jobs are steps of one effect, so only the job that committed most often counts. A tie goes to the job
    // with more runs, and then to the one that committed last.
    let most_repeated = jobs.values().max_by_key(|job| (job.commits().count(), job.runs.len(), job.commits().max()));
    if let Some(job) = most_repeated {
        delivery.write_kind = counted_kind;
        delivery.effect_times.extend(job.commits());
        delivery.uncertain_effects += job.runs.len() - job.commits().count();
    }
    delivery.effect_times.sort_unstable();
}

#[derive(Default)]
struct Job {
    /// For each handler, the time of its last committed write, or `None` if all its writes are uncertain.
    runs: BTreeMap<Option<SpanIndex>, Option<u64>>,
}

impl Job {
    /// One time for each run that committed.
    fn commits(&self) -> impl Iterator<Item = u64> {
        self.runs.values().flatten().copied()
    }
}
