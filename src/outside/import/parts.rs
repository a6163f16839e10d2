//! Which calls are for one task, where nobody says so.

use std::collections::{BTreeMap, BTreeSet};

use super::task::{Call, Served, Task, is_success};
use crate::model::key;
use crate::model::task::payee;

/// Of more that had failed at once than that, the oldest was given up.
const AT_ONCE_MAX: usize = 10;

/// Which of so many belong together, by their places: each names another of its part, or itself.
pub(super) struct Parts(Vec<usize>);

impl Parts {
    pub(super) fn new(count: usize) -> Self {
        Self((0..count).collect())
    }

    pub(super) fn join(&mut self, [one, other]: [usize; 2]) {
        let a = self.head(one);
        let b = self.head(other);
        self.0[a.max(b)] = a.min(b);
    }

    pub(super) fn head(&self, mut n: usize) -> usize {
        while self.0[n] != n {
            n = self.0[n];
        }
        n
    }

    pub(super) fn all(&self) -> Vec<Vec<usize>> {
        let mut all: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
        for n in 0..self.0.len() {
            all.entry(self.head(n)).or_default().push(n);
        }
        all.into_values().collect()
    }
}

/// Which call follows which that had failed, by places. A client may be at several things at once: who failed first is first to
/// try again. Each has what may name its task: where a name comes again, another is that of another task.
pub(super) fn retries(mut calls: Vec<(usize, &Call, Option<&str>)>) -> Vec<[usize; 2]> {
    calls.sort_by_key(|(_, call, _)| call.sent);
    let repeats = comes_again(calls.iter().filter_map(|(.., name)| *name));
    let mut failed = Vec::<(usize, &Call, Option<&str>)>::new();
    let mut pairs = Vec::new();
    for (n, next, name) in calls {
        failed.retain(|(_, call, _)| !was_done(call, next.sent));
        let over = |call: &Call| call.over().unwrap_or(call.sent);
        let may_be = |call, own: Option<&str>| {
            over(call) <= next.sent && (!repeats || own == name || own.is_none() || name.is_none())
        };
        let before = failed.iter().enumerate().filter(|(_, (_, call, own))| may_be(call, *own));
        let before = before.min_by_key(|(_, (_, call, own))| (*own != name, over(call))).map(|(place, _)| place);
        pairs.extend(before.map(|place| [failed.remove(place).0, n]));
        failed.drain(..failed.len().saturating_sub(AT_ONCE_MAX));
        failed.push((n, next, name));
    }
    pairs
}

fn comes_again<'a>(mut names: impl Iterator<Item = &'a str>) -> bool {
    let mut known = BTreeSet::new();
    names.any(|name| !known.insert(name))
}

/// Whether the client heard of a success; where it was not seen, whether the service spoke of one before the next call came.
fn was_done(call: &Call, next: u64) -> bool {
    let said = |served: &Served| served.status.is_some_and(is_success) && served.to.is_some_and(|to| to <= next);
    call.succeeded() || (!call.by_client && call.served.iter().any(said))
}

impl Task {
    /// Of calls that nobody has put under tasks, keeps those for one, by their arguments and keys.
    pub(super) fn part_by_content(&mut self) {
        let args = |call: &Call| (!call.args.is_empty()).then(|| key::canonical(&call.args.clone().into()));
        let names: Vec<Option<String>> =
            self.calls.iter().map(|call| args(call).or_else(|| call.key.clone())).collect();
        let each = self.calls.iter().zip(&names).enumerate().map(|(n, (call, name))| (n, call, name.as_deref()));
        let mut parts = Parts::new(names.len());
        let mut marks = BTreeMap::new();
        for (n, call, name) in each.clone() {
            // A client that has a new key for the same, though it heard of a success, means it once more.
            if let Some(mark) = call.key.as_deref().or(name) {
                parts.join([n, *marks.entry(mark).or_insert(n)]);
            }
        }
        for pair in retries(each.collect()) {
            parts.join(pair);
        }
        self.keep_one(&parts, "arguments, keys and order");
    }

    /// The same of calls to a service for which each customer is one task.
    pub(super) fn part_by_customer(&mut self) {
        let mut parts = Parts::new(self.calls.len());
        let mut marks = BTreeMap::new();
        for (n, call) in self.calls.iter().enumerate() {
            parts.join([n, *marks.entry(payee(&call.args)).or_insert(n)]);
        }
        self.keep_one(&parts, "customers");
    }

    fn keep_one(&mut self, parts: &Parts, told_by: &str) {
        let all = parts.all();
        let calls = std::mem::take(&mut self.calls);
        // Among equals the first.
        let most =
            all.iter().rev().max_by_key(|part| (part.iter().map(|n| calls[*n].effects()).sum::<usize>(), part.len()));
        self.calls = most.into_iter().flatten().map(|n| calls[*n].clone()).collect();
        if all.len() > 1 {
            let count = all.len();
            let which = "this is the one with the most effects.";
            self.note(format!("By their {told_by} the calls are for {count} tasks; {which}"));
        }
    }
}
