//! The unknown call that a question to a person is about, and the person's answer.

use super::{Answer, Coordinator, Ticket};
use crate::guard::record::{Change, Resolution, State, Timestamp};
use crate::guard::store::{self, Durability, Store, Table, Target, Update};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::guard) enum SubjectStatus {
    Open,
    /// It has been resolved or sent again, or its result has arrived.
    Settled,
    /// It has left the journal.
    Expired,
}

impl<M: Clone> Coordinator<M> {
    /// Whether a person's answer about `subject` is still needed.
    pub(in crate::guard) fn check_subject(
        &mut self,
        store: &mut impl Store,
        subject: Ticket,
        now: Timestamp,
    ) -> SubjectStatus {
        let status = self.transaction(store, Durability::PowerLoss, |table| subject_status(table, subject, now));
        status.unwrap_or(SubjectStatus::Open)
    }

    /// Records a person's answer, unless the call has moved on since the question. The error is the answer for a
    /// request that waited for it.
    pub(in crate::guard) fn resolve(
        &mut self,
        store: &mut impl Store,
        subject: Ticket,
        resolution: Resolution,
        now: Timestamp,
    ) -> Result<(), Answer> {
        let status = self.transaction(store, Durability::PowerLoss, |table| {
            let status = subject_status(table, subject, now)?;
            if status == SubjectStatus::Open {
                table.update(&Update::of_call(subject.call, Change::Resolve(resolution)))?;
            }
            Ok(status)
        });
        match status {
            Ok(SubjectStatus::Open | SubjectStatus::Settled) => Ok(()),
            Ok(SubjectStatus::Expired) => Err(Answer::Expired),
            Err(error) => Err(Answer::Unavailable(error.to_string())),
        }
    }
}

fn subject_status(table: &dyn Table, subject: Ticket, now: Timestamp) -> store::Result<SubjectStatus> {
    let Some(record) = table.find(&Target::Call(subject.call))? else { return Ok(SubjectStatus::Expired) };
    let is_same_send = record.send == subject.send;
    let is_open = is_same_send && matches!(table.observe(record, now).state, State::Unknown | State::Running);
    Ok(if is_open { SubjectStatus::Open } else { SubjectStatus::Settled })
}
