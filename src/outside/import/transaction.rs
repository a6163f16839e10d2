//! What becomes of a write with the transaction that it stands in.

use super::raw::{Raw, hashed};

/// What a statement does to its transaction. A savepoint has the hash of its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Turn {
    Begin,
    Commit,
    Rollback,
    Savepoint(u64),
    RollbackTo(u64),
}

impl Turn {
    pub(super) fn of(raw: &Raw) -> Option<Self> {
        let said = raw.operation().to_lowercase();
        let whole = raw.statement().map_or_else(|| said.clone(), |whole| whole.to_lowercase());
        // Go's libraries say `sql.tx.rollback`.
        let word = said.split([' ', ';']).next().unwrap_or_default().rsplit('.').next().unwrap_or_default();
        let name = || hashed("", whole.trim_end_matches(';').rsplit(' ').next().unwrap_or_default());
        Some(match word {
            "begin" | "begin_tx" | "start" | "starttransaction" => Self::Begin,
            // One that failed may have come to its end or not.
            "commit" | "committransaction" if raw.failed != Some(true) => Self::Commit,
            "rollback" if whole.contains(" to ") => Self::RollbackTo(name()),
            "rollback" | "aborttransaction" => Self::Rollback,
            "savepoint" => Self::Savepoint(name()),
            _ => return None,
        })
    }
}

/// Whether what was written at a time stayed, or was taken back. Where no end of its transaction was seen, that is open if the
/// work failed that it was part of: many libraries write down neither `COMMIT` nor `ROLLBACK`. `turns`: in order of time.
/// `failed`: none where nobody says how the work ended.
pub(super) fn stayed(turns: &[(u64, Turn)], written: u64, failed: Option<bool>) -> Option<bool> {
    let begins = |turn| matches!(turn, Turn::Begin | Turn::Savepoint(_));
    let is_before = |(at, turn): &(u64, Turn)| *at < written || (*at == written && begins(*turn));
    let (before, after) = turns.split_at(turns.partition_point(is_before));
    let is_within = before.last().is_some_and(|(_, turn)| !matches!(turn, Turn::Commit | Turn::Rollback));
    for (n, (_, turn)) in after.iter().enumerate() {
        match turn {
            Turn::Begin if is_within => break,
            Turn::Begin | Turn::Commit => return Some(true),
            Turn::Rollback => return Some(false),
            // It takes back what came after the savepoint.
            Turn::RollbackTo(name) if !after[..n].iter().any(|(_, turn)| *turn == Turn::Savepoint(*name)) => {
                return Some(false);
            }
            Turn::RollbackTo(_) | Turn::Savepoint(_) => {}
        }
    }
    (!failed.unwrap_or(is_within)).then_some(true)
}
