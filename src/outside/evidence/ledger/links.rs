//! Finds tasks that may be attempts at one another, in constant time per question.
//!
//! For example, an order times out, and the client resends it under the same key with a refreshed token. The caller
//! looks different, so that starts a second task, but the two share `Link::Key`. If the second takes effect, it is the
//! first one's *successor*. A task's *name* is the value of the field that `--key` selects, such as an order number.

use std::collections::{HashMap, HashSet};

use super::Ledger;
use crate::evidence::{Fingerprint, Identity};

/// Something that two tasks have in common.
#[derive(Clone, Copy, Hash)]
pub(super) enum Link {
    /// Links every two tasks, because a retry can change anything.
    Any,
    /// The later one has no name.
    Unnamed,
    /// The same name, from any caller and on any route.
    Name,
    /// A similar payload on the same route, from any caller.
    Payload,
    /// The same request apart from its credentials, key and volatile fields.
    Request,
    /// A similar payload from the same caller.
    CallerAndPayload,
    /// The same request from the same caller, apart from its UUIDs.
    CallerAndOutline,
    /// The same key and a similar payload, as after refreshing a token.
    Key,
    /// The same caller, key and payload, as when a retry goes to another endpoint.
    KeyOnAnyRoute,
    /// The same caller, operation and key, with any payload.
    CallerAndKey,
}

impl Link {
    const ALL: [Self; 10] = [
        Self::Any,
        Self::Unnamed,
        Self::Name,
        Self::Payload,
        Self::Request,
        Self::CallerAndPayload,
        Self::CallerAndOutline,
        Self::Key,
        Self::KeyOnAnyRoute,
        Self::CallerAndKey,
    ];

    pub(super) fn of(self, identity: &Identity) -> Option<Fingerprint> {
        let shared = match self {
            Self::Any | Self::Unnamed => Fingerprint::of(()),
            Self::Name => Fingerprint::of(identity.name?),
            Self::Payload => identity.essence(),
            Self::Request => Fingerprint::of((identity.route, identity.payload.stable)),
            Self::CallerAndPayload => Fingerprint::of((identity.caller, identity.essence())),
            Self::CallerAndOutline => Fingerprint::of((identity.caller, identity.outline.without_uuids)),
            Self::Key => Fingerprint::of((identity.deduplication_key()?, identity.name, identity.essence())),
            Self::KeyOnAnyRoute => identity.keyed_payload()?,
            Self::CallerAndKey => Fingerprint::of((identity.caller, identity.operation, identity.name, identity.key?)),
        };
        Some(Fingerprint::of((self, shared)))
    }

    fn all_of(identity: &Identity) -> impl Iterator<Item = Fingerprint> {
        Self::ALL.into_iter().filter_map(|link| link.of(identity))
    }
}

/// The links of the tasks that their client never saw succeed.
pub(super) struct Links<'a> {
    ledger: &'a Ledger,
    /// The last task with an effect for each link.
    last_effective: HashMap<Fingerprint, usize>,
    /// The links of the tasks that took effect, although their client saw no success.
    effective: HashSet<Fingerprint>,
    /// The links of the tasks that a fault touched, and whose client saw no success.
    faulted: HashSet<Fingerprint>,
}

impl<'a> Links<'a> {
    pub(super) fn new(ledger: &'a Ledger) -> Self {
        let mut links =
            Self { ledger, last_effective: HashMap::new(), effective: HashSet::new(), faulted: HashSet::new() };
        for (index, (task, account)) in ledger.tasks.all.iter().zip(&ledger.accounts).enumerate() {
            let has_effect = account.effects > 0;
            if has_effect {
                links.record_successor(index, &task.identity);
            }
            if task.is_acknowledged() {
                continue;
            }

            for link in Link::all_of(&task.identity) {
                // Task 0 follows no other task, so 0 means that the link has no successor yet.
                links.last_effective.entry(link).or_insert(0);
                if task.is_tested {
                    links.faulted.insert(link);
                }
                if has_effect {
                    links.effective.insert(link);
                }
            }
        }
        links
    }

    /// Makes a task with an effect the successor of every earlier failed task that it is linked to.
    fn record_successor(&mut self, task: usize, identity: &Identity) {
        // Until a task has failed, there is no need to compute any link.
        if self.last_effective.is_empty() {
            return;
        }

        for link in Link::ALL {
            if matches!(link, Link::Unnamed) && identity.name.is_some() {
                continue;
            }
            if let Some(fingerprint) = link.of(identity)
                && let Some(last) = self.last_effective.get_mut(&fingerprint)
            {
                *last = task;
            }
        }
    }

    fn link_of(&self, task: usize, link: Link) -> Option<Fingerprint> {
        link.of(&self.ledger.tasks.all[task].identity)
    }

    /// Whether a later task that is linked to this failed one took effect.
    pub(super) fn has_successor(&self, task: usize, link: Link) -> bool {
        self.link_of(task, link).and_then(|link| self.last_effective.get(&link)).is_some_and(|last| *last > task)
    }

    /// Whether a linked task took effect without its client learning of it.
    pub(super) fn has_unseen_effect(&self, task: usize, link: Link) -> bool {
        self.link_of(task, link).is_some_and(|link| self.effective.contains(&link))
    }

    /// Whether a linked task failed under a fault.
    pub(super) fn has_faulted_attempt(&self, task: usize, link: Link) -> bool {
        self.link_of(task, link).is_some_and(|link| self.faulted.contains(&link))
    }

    /// Whether a later task with an effect may be this failed one's retry.
    ///
    /// A retry can change anything: its payload, its credentials, even its route. Only names tell it from a new task,
    /// and not if only a header or a UUID changed, because the name may then be generated for each attempt.
    pub(super) fn may_have_been_retried(&self, task: usize) -> bool {
        if self.ledger.tasks.all[task].identity.name.is_none() {
            return self.has_successor(task, Link::Any);
        }
        [Link::Unnamed, Link::Name, Link::CallerAndPayload, Link::CallerAndOutline]
            .into_iter()
            .any(|link| self.has_successor(task, link))
    }
}
