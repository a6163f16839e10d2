//! The state of the former Policies tab. No screen shows it any more, but its API is released.
//!
//! The tab is a grid, with one page per contract. Each cell is a *policy*: the scenario's strategy with the key setting
//! of its row and the lookup (`Verify`) setting of its column. A background task searches each policy for faults that
//! break it.
//!
//! Only [`Policies::open`] starts that task. A program should call it at first, and again whenever the scenario or the
//! page changes. Further calls do no harm.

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
    /// Shows the grid for `scenario`, and starts to search the policies that have no findings yet.
    pub fn open(&mut self, scenario: &Scenario) {
        if self.cached_scenario.as_ref() != Some(scenario) {
            self.switch_to(scenario);
        }
        if self.task.is_due() {
            self.start(scenario.clone());
        }
    }

    /// Moves the cursor to the policy of a new scenario. Discards the findings if they do not apply to that scenario.
    fn switch_to(&mut self, scenario: &Scenario) {
        // These are the presets. They take only the ledger's initial effects from the scenario's contract.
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

    /// Computes all pages, the current one first, and publishes after each policy.
    fn start(&mut self, base: Scenario) {
        let contracts = self.contracts.clone();
        let first = self.page;
        let mut pages = self.pages().to_vec();
        let initial_progress = progress(&pages);

        self.task.start(Some(pages.clone()), move |publisher| {
            for page in (first..contracts.len()).chain(0..first) {
                let already_done = pages[page].len();
                for n in already_done..POLICIES {
                    let scenario = scenario_of_cell(&base, n, &contracts[page]);
                    let is_valid = scenario.check().is_ok();
                    let findings = if is_valid { Some(search(&scenario, publisher)) } else { None };
                    // Discard a cancelled search.
                    if publisher.is_stopped() {
                        return;
                    }
                    pages[page].push(findings);
                    publisher.publish(pages.clone(), progress(&pages));
                }
            }
        });
        // Starting a task resets its progress to zero, but the findings that were kept count as done.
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

    /// The scenario to play for the selected policy: its counterexample, or else `base` with that policy.
    pub fn selected_scenario(&self, base: &Scenario) -> Option<Scenario> {
        let scenario = scenario_of_cell(base, self.cursor, self.contracts.get(self.page)?);
        let findings = self.found()?.as_ref()?;
        if let Some(counterexample) = &findings.smallest {
            return Some(counterexample.scenario(&scenario));
        }

        // The search found no faults that break the policy. Try a few extra runs, such as one with a crash.
        Some(failing_extra_run(&scenario).unwrap_or(scenario))
    }

    #[deprecated(note = "use `selected_scenario`")]
    pub fn opens(&self, of: &Scenario) -> Option<Scenario> {
        self.selected_scenario(of)
    }

    /// The page and cell index of the scenario's own policy.
    pub fn own(&self) -> Option<(usize, usize)> {
        let Scenario { strategy, contract, .. } = self.cached_scenario.as_ref()?;
        let page = self.contracts.iter().position(|known| known == contract)?;
        let cell = (0..POLICIES).find(|n| key_and_verify(*n) == (strategy.key, strategy.verify))?;
        Some((page, cell))
    }

    pub fn step(&mut self, direction: Direction) {
        let columns = VERIFIES.len();
        let (column, row) = direction.step((self.cursor % columns, self.cursor / columns), (columns, KEYS.len()));
        self.cursor = row * columns + column;
    }

    /// Moves the cursor to the scenario's own policy.
    pub fn home(&mut self) {
        (self.page, self.cursor) = self.own().unwrap_or_default();
    }

    /// Shows the next or previous contract. If that page is incomplete, the next [`Self::open`] computes it first.
    pub fn turn_page(&mut self, way: StepDirection) {
        self.page = wrapping_step(self.page, self.contracts.len(), way);
        // Fetch the latest findings first, because the task may have completed this page meanwhile.
        self.task.poll();
        let is_page_incomplete = self.shown().len() < POLICIES;
        if is_page_incomplete {
            self.task.mark_for_restart();
        }
    }
}

/// How many policies are done, and how many there are.
fn progress(pages: &[Page]) -> (usize, usize) {
    (pages.iter().map(Vec::len).sum(), pages.len() * POLICIES)
}

/// The key and lookup settings of cell `n`.
pub const fn key_and_verify(n: usize) -> (KeyPolicy, Verify) {
    (KEYS[n / VERIFIES.len()], VERIFIES[n % VERIFIES.len()])
}

/// Whether two scenarios differ only in what the grid varies: the contract, and the strategy's key, lookup and name.
fn have_same_grid(a: &Scenario, b: &Scenario) -> bool {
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

/// Searches for faults that cause a duplicate or a false "completed".
fn search(scenario: &Scenario, publisher: &Publisher<Vec<Page>>) -> Findings {
    let mut search = Exploration::new(scenario, bounds(), Forbid::USUAL.to_vec());
    while !publisher.is_stopped() && search.advance(SEARCH_CHUNKS_PER_STEP, || publisher.is_stopped()) {}
    search.findings().clone()
}

/// The scenario of an extra run that ends in a duplicate, a false "completed" or a false "failed".
fn failing_extra_run(scenario: &Scenario) -> Option<Scenario> {
    let any_kind_of_failure = OutcomeKind::ALL.map(Forbid::Kind);
    let failing_run = ExtraRuns::new(scenario, &bounds()).failure(&any_kind_of_failure)?;
    Some(failing_run.scenario)
}
