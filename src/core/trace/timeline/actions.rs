//! The *actions* that a view lists for an agent or for the service. Each carries running totals of the space needed:
//!
//! | Action | Prominence | Major actions so far | Detailed actions so far |
//! |---|---|---|---|
//! | Attempt 1 starts, with a key. | `Detailed` | 1 | 1 |
//! | The agent backs off. | `Minor` | 1 | 1 |
//! | The agent sends a lookup. | `Major` | 2 | 1 |

use crate::model::Time;

/// An action of an agent or the service, with running totals that let a view scroll without scanning. The names of
/// its fields are released.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Action {
    /// When it happened.
    pub at: Time,
    /// The attempt, lookup or event.
    pub done: ActionSubject,
    /// The number of *major* actions up to and including this one. All are major, except backoff and routine work.
    pub told: usize,
    /// The number of actions up to and including this one that need an extra line for a key or charge.
    pub with_more: usize,
}

impl Action {
    const fn majors_so_far(self) -> usize {
        self.told
    }

    pub(super) const fn detailed_count_so_far(self) -> usize {
        self.with_more
    }
}

/// A reference to the subject of an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActionSubject {
    /// The attempt at this index started.
    Attempt(usize),
    /// The lookup at this index was sent.
    Lookup(usize),
    /// The event at this index.
    Other(usize),
}

/// How much space an action needs in a view.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Prominence {
    Minor,
    Major,
    /// Major, with an extra line for a key or charge.
    Detailed,
}

pub(super) fn push_action(actions: &mut Vec<Action>, at: Time, subject: ActionSubject, prominence: Prominence) {
    let (majors_before, detailed_before) =
        actions.last().map_or((0, 0), |last| (last.majors_so_far(), last.detailed_count_so_far()));
    let (majors, detailed) = match prominence {
        Prominence::Minor => (majors_before, detailed_before),
        Prominence::Major => (majors_before + 1, detailed_before),
        Prominence::Detailed => (majors_before + 1, detailed_before + 1),
    };
    actions.push(Action { at, done: subject, told: majors, with_more: detailed });
}
