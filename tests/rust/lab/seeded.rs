//! Runs generated cases. `RETRYSCOPE_CASES` sets their number, and `RETRYSCOPE_SEED` the first seed.

use std::ops::Range;
use std::{env, thread};

use retryscope::model::draw::{self, Stream};

const THREADS: usize = 4;

pub(super) struct Random {
    seed: u64,
    draws: u64,
}

impl Random {
    pub(super) const fn new(seed: u64) -> Self {
        Self { seed, draws: 0 }
    }

    pub(super) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        self.draws += 1;
        let index = draw::bits(self.seed, Stream::CallFault, self.draws) % choices.len() as u64;
        choices[usize::try_from(index).expect("an index")]
    }
}

pub(super) fn seeds(default_cases: u64) -> Range<u64> {
    let setting = |name, default| env::var(name).map_or(default, |value| value.parse().expect("a number"));
    let first = setting("RETRYSCOPE_SEED", 0);
    first..first + setting("RETRYSCOPE_CASES", default_cases)
}

pub(super) fn on_threads<T: Send>(seeds: &Range<u64>, run: fn(u64) -> T) -> Vec<T> {
    thread::scope(|scope| {
        let share = move |index| seeds.clone().skip(index).step_by(THREADS).map(run).collect::<Vec<_>>();
        let workers: Vec<_> = (0..THREADS).map(|index| scope.spawn(move || share(index))).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("no panic")).collect()
    })
}
