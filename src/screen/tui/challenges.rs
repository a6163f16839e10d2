//! The challenges: which are there, which are done, and the one that is open.

use std::collections::BTreeMap;

use crate::challenge::{Challenge, Judged, Kind};
use crate::trace::{MessageId, Trace};
use crate::tui::what_if::WhatIf;

/// What was done, by the names of challenges, one's own with `own: ` before it: whether nothing better is known.
pub type Progress = BTreeMap<String, bool>;

#[derive(Debug)]
pub struct Challenges {
    all: Vec<Challenge>,
    is_own: bool,
    pub choice: usize,
    pub progress: Progress,
    /// Whether what is done is kept beyond this program.
    pub is_kept: bool,
    pub open: Option<Open>,
}

impl Default for Challenges {
    fn default() -> Self {
        Self::new(Vec::new(), Progress::default())
    }
}

#[derive(Debug, Default)]
pub struct Open {
    /// Of how many of its hints the last is shown; 0 shows what is to be done.
    pub hints: usize,
    pub judged: Option<Judged>,
    /// What is struck on the ladder, and what could become of it; none while the fault plan is shown as fields.
    pub placing: Option<WhatIf>,
}

impl Challenges {
    /// These, or the shipped ones where there are none; the first that is not done is chosen.
    pub fn new(own: Vec<Challenge>, progress: Progress) -> Self {
        let is_own = !own.is_empty();
        let all = if is_own { own } else { Challenge::built_in() };
        let mut challenges = Self { all, is_own, choice: 0, progress, is_kept: true, open: None };
        challenges.choice = challenges.next_left(0).unwrap_or(0);
        challenges
    }

    /// Under which name it is kept that one was done.
    fn kept_as(&self, one: &Challenge) -> String {
        if self.is_own { format!("own: {}", one.name) } else { one.name.to_string() }
    }

    /// The next from the n-th on, and then from the first, that is not done.
    fn next_left(&self, n: usize) -> Option<usize> {
        let is_left = |n: &usize| !self.progress.contains_key(&self.kept_as(&self.all[*n]));
        (n..self.all.len()).chain(0..n).find(is_left)
    }

    /// All of them, each with whether it is done, and done as well as can be.
    pub fn each(&self) -> impl ExactSizeIterator<Item = (&Challenge, Option<bool>)> {
        self.all.iter().map(|one| (one, self.progress.get(&self.kept_as(one)).copied()))
    }

    pub fn chosen(&self) -> &Challenge {
        &self.all[self.choice.min(self.all.len() - 1)]
    }

    pub fn opened(&self) -> Option<(&Challenge, &Open)> {
        self.open.as_ref().map(|open| (self.chosen(), open))
    }

    /// Closes the open one, if one is. After one that was done, the next that is not is chosen.
    pub fn close(&mut self) -> bool {
        let Some(open) = self.open.take() else { return false };
        if open.judged.is_some_and(|judged| judged.score.is_some()) {
            self.choice = self.next_left(self.choice).unwrap_or(self.choice);
        }
        true
    }

    /// What is struck on the ladder, where the open one is done there.
    pub fn placing(&self) -> Option<&WhatIf> {
        self.open.as_ref()?.placing.as_ref()
    }

    /// From the ladder to the fields, and back, where there are faults to be placed.
    pub fn turn_placing(&mut self, trace: &Trace) {
        let places = self.chosen().kind != Kind::Mend;
        if let Some(open) = &mut self.open {
            let on_ladder = open.placing.is_none() && places;
            open.placing = on_ladder.then(|| WhatIf::of_all(trace, MessageId::from_index(0)));
        }
    }

    /// The next hint; after the last what is to be done again.
    pub fn turn_hint(&mut self) {
        let all = self.chosen().hints.len();
        if let Some(open) = &mut self.open {
            open.judged = None;
            open.hints = (open.hints + 1) % (all + 1);
        }
    }

    /// Judges the open one by a run as it stands. Whether there is more to keep.
    pub fn judge_run(&mut self, trace: &Trace) -> bool {
        // The run is another; what was chosen in it stays so.
        if let Some(placing) = self.open.as_mut().and_then(|open| open.placing.as_mut()) {
            let chosen = placing.in_flight().map_or(MessageId::from_index(0), |message| message.id);
            *placing = WhatIf::of_all(trace, chosen);
        }
        self.take(self.chosen().judge_run(trace))
    }

    /// Takes note of how the open one was judged. Whether there is more to keep: something was done that was not, or not so well.
    pub fn take(&mut self, judged: Option<Judged>) -> bool {
        let name = self.kept_as(self.chosen());
        let Some(open) = &mut self.open else { return false };
        let done = judged.as_ref().filter(|judged| judged.score.is_some()).map(|judged| judged.at_par);
        open.judged = judged;
        let Some(at_par) = done else { return false };
        let before = self.progress.get(&name).copied();
        // What was done as well as can be stays so.
        let now = at_par || before == Some(true);
        self.progress.insert(name, now);
        self.is_kept && before != Some(now)
    }
}
