//! The former Policies tab: a grid of key and lookup settings, with one page per contract. Its API is released.
//!
//! Each cell is a *policy*: the current strategy with the key setting of its row and the lookup (`Verify`) setting of
//! its column. A background task searches each policy for faults that break it. `Task::mark_for_restart` cancels that
//! task and marks it as *due*, and [`Policies::open`] then restarts it with the policies that have no findings yet.

#![expect(clippy::disallowed_methods, reason = "released items take plain scenarios")]

use retryscope_core::model::strategy::{KeyPolicy, Verify};
use retryscope_core::model::{Contract, Scenario, Strategy, Text};
use retryscope_core::search::explore::{Exploration, Findings};
use retryscope_core::search::map::{KEYS, VERIFIES};
use retryscope_core::search::safety::ExtraRuns;
use retryscope_core::search::{Bounds, Forbid};
use retryscope_core::trace::OutcomeKind;

use crate::explain::wording;
use crate::keys::Direction;
use crate::keys::step::{StepDirection, wrapping_step};
use crate::runs::grid::named_contracts;
use crate::runs::task::{AnyTask, Publisher, Task};

/// The findings computed so far, in row-major order (key, then lookup). `None` marks an invalid combination.
pub type Page = Vec<Option<Findings>>;

pub const POLICIES: usize = KEYS.len() * VERIFIES.len();

const SEARCH_CHUNKS_PER_STEP: usize = 64;

#[derive(Debug, Default)]
pub struct Policies {
    /// One contract per page, including the scenario's own.
    pub contracts: Vec<Contract>,
    pub page: usize,
    /// Which policy of the page is under the cursor.
    pub cursor: usize,
    pub task: Task<Vec<Page>>,
    cached_scenario: Option<Scenario>,
}

/// The bounds of each search.
pub fn bounds() -> Bounds {
    Bounds { calls: 3, faults: 2, ..Bounds::default() }
}

impl Policies {
    /// Searches the variations of the scenario's policy, starting with its own contract.
    pub fn open(&mut self, scenario: &Scenario) {
        if self.cached_scenario.as_ref() != Some(scenario) {
            let mut contracts = named_contracts(&scenario.contract);
            if !contracts.contains(&scenario.contract) {
                contracts.insert(0, scenario.contract.clone());
            }
            let is_same_grid = self.cached_scenario.as_ref().is_some_and(|cached| have_same_grid(cached, scenario));
            if !is_same_grid || self.contracts != contracts {
                self.task.mark_for_restart();
                self.task.latest = Some(vec![Page::new(); contracts.len()]);
                self.contracts = contracts;
            }
            self.cached_scenario = Some(scenario.clone());
            self.home();
        }

        if self.task.is_due() {
            self.start(scenario.clone());
        }
    }

    /// Computes all pages, the current one first, and publishes after each policy.
    fn start(&mut self, base: Scenario) {
        let contracts = self.contracts.clone();
        let first = self.page;
        let mut pages = self.pages().to_vec();
        let progress = |pages: &[Page]| (pages.iter().map(Vec::len).sum(), pages.len() * POLICIES);
        let initial_progress = progress(&pages);

        self.task.start(Some(pages.clone()), move |publisher| {
            for page in (first..contracts.len()).chain(0..first) {
                for n in pages[page].len()..POLICIES {
                    let scenario = scenario_of_cell(&base, n, &contracts[page]);
                    let found = scenario.check().is_ok().then(|| search(&scenario, publisher));
                    // Discard a cancelled search.
                    if publisher.is_stopped() {
                        return;
                    }
                    pages[page].push(found);
                    publisher.publish(pages.clone(), progress(&pages));
                }
            }
        });
        self.task.progress = initial_progress;
    }

    pub fn pages(&self) -> &[Page] {
        self.task.latest.as_deref().unwrap_or_default()
    }

    /// The current page.
    pub fn shown(&self) -> &[Option<Findings>] {
        self.pages().get(self.page).map_or(&[], Vec::as_slice)
    }

    /// The findings under the cursor: `None` until searched, `Some(None)` for an invalid combination.
    pub fn found(&self) -> Option<&Option<Findings>> {
        self.shown().get(self.cursor)
    }

    /// The scenario that Enter opens: the counterexample if there is one, otherwise `base` with the selected policy.
    pub fn selected_scenario(&self, base: &Scenario) -> Option<Scenario> {
        let scenario = scenario_of_cell(base, self.cursor, self.contracts.get(self.page)?);
        let findings = self.found()?.as_ref()?;
        if let Some(smallest) = &findings.smallest {
            return Some(smallest.scenario(&scenario));
        }

        // No combination of faults breaks the policy, but another run may, such as one with a crash.
        let failure = ExtraRuns::new(&scenario, &bounds()).failure(&OutcomeKind::ALL.map(Forbid::Kind));
        Some(failure.map_or(scenario, |failure| failure.scenario))
    }

    #[deprecated(note = "use `selected_scenario`")]
    pub fn opens(&self, of: &Scenario) -> Option<Scenario> {
        self.selected_scenario(of)
    }

    /// The page and cell index of the current run's policy.
    pub fn own(&self) -> Option<(usize, usize)> {
        let Scenario { strategy, contract, .. } = self.cached_scenario.as_ref()?;
        let page = self.contracts.iter().position(|known| known == contract)?;
        Some((page, (0..POLICIES).find(|n| key_and_verify(*n) == (strategy.key, strategy.verify))?))
    }

    pub fn step(&mut self, direction: Direction) {
        let columns = VERIFIES.len();
        let (column, row) = direction.step((self.cursor % columns, self.cursor / columns), (columns, KEYS.len()));
        self.cursor = row * columns + column;
    }

    /// Moves the cursor to the current run's policy.
    pub fn home(&mut self) {
        (self.page, self.cursor) = self.own().unwrap_or_default();
    }

    /// Shows the next or previous contract. If that page is incomplete, the next [`Self::open`] computes it first.
    pub fn turn_page(&mut self, way: StepDirection) {
        self.page = wrapping_step(self.page, self.contracts.len(), way);
        self.task.poll();
        if self.shown().len() < POLICIES {
            self.task.mark_for_restart();
        }
    }
}

/// The key and lookup settings of cell `n`.
pub const fn key_and_verify(n: usize) -> (KeyPolicy, Verify) {
    (KEYS[n / VERIFIES.len()], VERIFIES[n % VERIFIES.len()])
}

/// Whether two scenarios differ only in the settings that the grid varies.
fn have_same_grid(a: &Scenario, b: &Scenario) -> bool {
    // Copy the varied settings from `b` into `a`, and compare.
    let Strategy { name, key, verify, .. } = b.strategy.clone();
    let strategy = Strategy { name, key, verify, ..a.strategy.clone() };
    *b == Scenario { strategy, contract: b.contract.clone(), ..a.clone() }
}

/// `base` with the policy of cell `n`.
fn scenario_of_cell(base: &Scenario, n: usize, contract: &Contract) -> Scenario {
    let (key, verify) = key_and_verify(n);
    let mut scenario = Scenario { contract: contract.clone(), expect: None, about: None, ..base.clone() };
    if (base.strategy.key, base.strategy.verify) != (key, verify) {
        let name = Text::new(&format!("{}, {}", wording::key(key), wording::lookup(verify)));
        scenario.strategy = Strategy { name, key, verify, ..scenario.strategy };
    }
    scenario
}

fn search(scenario: &Scenario, publisher: &Publisher<Vec<Page>>) -> Findings {
    let mut search = Exploration::new(scenario, bounds(), Forbid::USUAL.to_vec());
    // `advance` does the next part of the search, and returns whether any work remains.
    while !publisher.is_stopped() && search.advance(SEARCH_CHUNKS_PER_STEP, || publisher.is_stopped()) {}
    search.findings().clone()
}
