//! Decides whether a database write outlived its transaction.
//!
//! A *boundary* is a statement such as `BEGIN` or `COMMIT`. The boundaries after the write decide: in
//! `INSERT; SAVEPOINT a; ROLLBACK TO a; COMMIT` the write is committed, but if the savepoint comes before the `INSERT`,
//! it is rolled back.

use crate::import::spans::sql::Boundary;

#[derive(Clone, Copy, Debug)]
pub(super) struct TimedBoundary {
    /// In nanoseconds.
    pub at: u64,
    pub boundary: Boundary,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Durability {
    Committed,
    RolledBack,
    Unknown,
}

/// The *work* is what a write was part of, such as handling a request. This says how the work ended.
#[derive(Clone, Copy, Debug)]
pub(super) enum WorkOutcome {
    Succeeded,
    Failed,
    NotLogged,
}

impl Durability {
    /// `boundaries` are those of the same work and database, in time order.
    pub(super) fn of_write(boundaries: &[TimedBoundary], written_at: u64, work: WorkOutcome) -> Self {
        /// If more boundaries than this are needed for a decision, the result is `Unknown`. That keeps the time linear.
        const FOLLOWING_MAX: usize = 200;

        // If timestamps are equal, assume the order `BEGIN`, the write, `COMMIT`.
        let earlier_count = boundaries.partition_point(|timed| match timed.boundary {
            Boundary::Begin | Boundary::Savepoint(_) => timed.at <= written_at,
            Boundary::Commit | Boundary::Rollback | Boundary::RollbackTo(_) => timed.at < written_at,
        });
        let (before, after) = boundaries.split_at(earlier_count);
        let is_in_transaction =
            before.last().is_some_and(|last| !matches!(last.boundary, Boundary::Commit | Boundary::Rollback));

        for (index, timed) in after.iter().enumerate() {
            if index == FOLLOWING_MAX {
                return Self::Unknown;
            }
            match timed.boundary {
                // The end of the write's own transaction was not logged.
                Boundary::Begin if is_in_transaction => break,
                // A write outside a transaction has committed itself by the next `BEGIN`.
                Boundary::Begin | Boundary::Commit => return Self::Committed,
                Boundary::Rollback => return Self::RolledBack,
                Boundary::RollbackTo(name) => {
                    let was_saved_after_write =
                        after[..index].iter().any(|other| other.boundary == Boundary::Savepoint(name));
                    if !was_saved_after_write {
                        return Self::RolledBack;
                    }
                }
                Boundary::Savepoint(_) => {}
            }
        }

        // Many libraries log neither `COMMIT` nor `ROLLBACK`, so the outcome of the work has to decide.
        match work {
            WorkOutcome::Failed => Self::Unknown,
            WorkOutcome::NotLogged if is_in_transaction => Self::Unknown,
            WorkOutcome::NotLogged | WorkOutcome::Succeeded => Self::Committed,
        }
    }
}
