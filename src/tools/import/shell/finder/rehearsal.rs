//! Finds out whether a loop, a wrapper or a second copy [resends](crate::import::shell::resend) a write.
//!
//! A *send* is one occurrence of a write in a line. A *rehearsal* searches a command once more, with the values of its
//! next try. In `for i in 1 2; do curl -m $i -d a=1 URL; done`, that gives the same write, so the loop resends it. With
//! `-d a=$i`, it gives another.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::hash::Hash;
use std::mem;

use super::{Finder, Scope};
use crate::evidence::Fingerprint;
use crate::import::shell::resend::{Identity, Resend};
use crate::import::shell::syntax::{Command, Position, Separator, StandardInput};
use crate::import::shell::wrappers::InnerSource;
use crate::import::shell::{CommandWrite, OtherOutput};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Pass {
    Search,
    Rehearsal,
    /// A rehearsal in which each inner line, as of `bash -c`, generates its values anew.
    RehearsalWithNewValues,
}

/// What a search or a rehearsal has met so far, besides the writes in its
/// [`WriteList`](crate::import::shell::write_list::WriteList).
#[derive(Default)]
pub(super) struct Progress {
    pub sends: Vec<Sending>,
    /// Where each send first occurred, by its write or script and its context.
    first_positions: HashMap<Fingerprint, Position>,
    /// What the commands in loops may print. In a later round, that follows the writes of those loops.
    pub output_in_loops: OtherOutput,
}

/// One occurrence of a write, or of a script of the user's that may hide one.
#[derive(Clone, Copy)]
pub(super) struct Sending {
    /// The index in the [`WriteList`](crate::import::shell::write_list::WriteList). `None` for a script.
    pub write: Option<usize>,
    identity: Identity,
    /// Where the line first sent the same, if this is a copy.
    first_copy: Option<Position>,
}

/// The sends of a command in its next try.
pub(super) struct Rehearsal {
    sends: Vec<Sending>,
    writes: Vec<CommandWrite>,
}

impl Finder {
    /// Also notes which of the command's sends are repeated by a loop around it, or are a copy of an earlier one.
    pub(super) fn search_command_and_resends(&mut self, command: &Command, scope: &Scope) {
        let first = self.progress.sends.len();
        self.search_command(command, scope);
        let sends = self.progress.sends[first..].to_vec();
        if sends.is_empty() {
            return;
        }

        for &index in &command.loops {
            let around = self.parser.loops.get(index);
            let end = around.end;
            let next_round = command.with_other_values(|value| around.changes(value));
            let regenerated =
                command.with_other_values(|value| around.changes(value) || value.generated_at > Some(around.start));

            let next_round = next_round.and_then(|next| self.rehearse(&next, scope, Pass::Rehearsal, sends.len()));
            let regenerated = regenerated.as_ref().unwrap_or(command);
            let regenerated = self.rehearse(regenerated, scope, Pass::RehearsalWithNewValues, sends.len());
            for (number, send) in sends.iter().enumerate() {
                let identity_in =
                    |it: &Option<Rehearsal>| it.as_ref().map_or(send.identity, |it| it.sends[number].identity);
                let resend = Resend::in_loop(end, send.identity, identity_in(&next_round), identity_in(&regenerated));
                self.note_resend(*send, resend, regenerated.as_ref(), number);
            }
        }

        // In `curl -d a=1 A || curl -d a=1 B`, the second request is a later try of the first.
        if let (Some(failed), [next, ..]) = (self.progress.sends[..first].last(), sends.as_slice())
            && let (Some(failed_write), Some(next_write)) = (failed.write, next.write)
            && command.follows_failure
            && failed.identity.has_same_body(next.identity)
        {
            let later_try = self.list.writes[next_write].clone();
            self.list.note_resend(failed_write, Resend::AfterFailure, Some(&later_try));
        }

        // A script that simply runs twice may be meant to, so only a copy after `||` counts.
        let is_copy = |send: &Sending| {
            send.first_copy.is_some() && (send.write.is_some() || command.separator_before == Separator::Or)
        };
        if let Some(first_copy) = sends.iter().filter(|send| is_copy(send)).filter_map(|send| send.first_copy).min() {
            let regenerated = command.with_other_values(|value| value.generated_at > Some(first_copy));
            let copy = self.rehearse(
                regenerated.as_ref().unwrap_or(command),
                scope,
                Pass::RehearsalWithNewValues,
                sends.len(),
            );
            for (number, send) in sends.iter().enumerate().filter(|(_, send)| is_copy(send)) {
                self.note_resend(*send, Resend::AfterFailure, copy.as_ref(), number);
            }
        }
    }

    /// Searches a command without adding its writes to the list. `None` unless it has `send_count` sends, which can
    /// then be paired with those of the real search.
    fn rehearse(&mut self, command: &Command, scope: &Scope, pass: Pass, send_count: usize) -> Option<Rehearsal> {
        let input = command.input.as_ref().and_then(StandardInput::text);
        if !command.words.iter().map(String::as_str).chain(input).all(|text| self.try_spend_on(text)) {
            return None;
        }

        let real_list = mem::take(&mut self.list);
        let real_progress = mem::take(&mut self.progress);
        self.pass = pass;
        self.search_command(command, scope);
        self.pass = Pass::Search;

        let mut list = mem::replace(&mut self.list, real_list);
        let sends = mem::replace(&mut self.progress, real_progress).sends;
        self.list.limits_reached.append(&mut list.limits_reached);
        (sends.len() == send_count).then_some(Rehearsal { sends, writes: list.writes })
    }

    /// `number` is the place of the send among those of its command.
    pub(super) fn note_resend(&mut self, send: Sending, resend: Resend, next_try: Option<&Rehearsal>, number: usize) {
        if resend == Resend::Never {
            return;
        }
        match send.write {
            Some(index) => {
                let later_try = next_try.and_then(|next| next.writes.get(next.sends[number].write?));
                self.list.note_resend(index, resend, later_try);
            }
            None => self.list.statements.resends_script = true,
        }
    }

    /// Searches the command that a wrapper such as `retry` runs again after a failure.
    pub(super) fn search_retried(&mut self, inner: InnerSource, wrapper: &Command, scope: &Scope) {
        let first = self.progress.sends.len();
        self.search_inner(inner, wrapper, &Scope { is_in_loop: true, ..scope.nested() });
        let sends = self.progress.sends[first..].to_vec();
        if self.pass != Pass::Search || sends.is_empty() {
            return;
        }

        let next_try = self.rehearse(wrapper, scope, Pass::RehearsalWithNewValues, sends.len());
        for (number, send) in sends.into_iter().enumerate() {
            self.note_resend(send, Resend::AfterFailure, next_try.as_ref(), number);
        }
    }

    /// Two sends with an equal `subject` are copies, if they run in the same directory.
    pub(super) fn add_send(&mut self, write: Option<usize>, identity: Identity, subject: impl Hash, scope: &Scope) {
        let first_copy =
            match self.progress.first_positions.entry(Fingerprint::of((subject, scope.context, self.directory))) {
                Entry::Occupied(first) => Some(*first.get()),
                Entry::Vacant(vacant) => {
                    vacant.insert(scope.position);
                    None
                }
            };
        self.progress.sends.push(Sending { write, identity, first_copy });
    }
}
