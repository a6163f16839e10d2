//! The tab that maps which policies are safe: the key by the verify, a page for each contract.

use super::work::{AnyTask, Publisher, Task};
use crate::model::strategy::{KeyPolicy, Verify};
use crate::model::{Contract, Scenario, Strategy, Text};
use crate::search::explore::{Exploration, Findings};
use crate::search::map::{KEYS, VERIFIES};
use crate::search::{Bounds, Forbid};
use crate::tui::choice::{Way, turned};
use crate::tui::grid::named_contracts;
use crate::tui::keys::Direction;

/// What is worked out of a page: for each key in turn, and under it for each verify, what a search finds; none where the
/// three make no sense together.
pub type Page = Vec<Option<Findings>>;

pub const POLICIES: usize = KEYS.len() * VERIFIES.len();

#[derive(Debug, Default)]
pub struct Policies {
    /// The contracts, a page each; the scenario's own among them.
    pub contracts: Vec<Contract>,
    pub page: usize,
    /// Which policy of the page is under the cursor.
    pub cursor: usize,
    pub task: Task<Vec<Page>>,
    about: Option<Scenario>,
}

/// How far each search goes.
pub fn bounds() -> Bounds {
    Bounds { calls: 3, faults: 2, ..Bounds::default() }
}

impl Policies {
    /// The space of policies around a scenario, its own contract first worked out.
    pub fn open(&mut self, scenario: &Scenario) {
        if self.about.as_ref() != Some(scenario) {
            let mut contracts = named_contracts(&scenario.contract);
            if !contracts.contains(&scenario.contract) {
                contracts.insert(0, scenario.contract.clone());
            }
            let is_same = self.about.as_ref().is_some_and(|about| is_same_space(about, scenario));
            if !is_same || self.contracts != contracts {
                self.task.renew();
                self.task.latest = Some(vec![Page::new(); contracts.len()]);
                self.contracts = contracts;
            }
            self.about = Some(scenario.clone());
            self.home();
        }
        if self.task.is_due() {
            self.start(scenario.clone());
        }
    }

    /// Works out page after page, the open one first, and tells after every policy.
    fn start(&mut self, about: Scenario) {
        let contracts = self.contracts.clone();
        let first = self.page;
        let mut pages = self.pages().to_vec();
        let progress = |pages: &[Page]| (pages.iter().map(Vec::len).sum(), pages.len() * POLICIES);
        let known = progress(&pages);
        self.task.start(Some(pages.clone()), move |publisher| {
            for page in (first..contracts.len()).chain(0..first) {
                for n in pages[page].len()..POLICIES {
                    let scenario = at(&about, n, &contracts[page]);
                    let found = scenario.check().is_ok().then(|| search(&scenario, publisher));
                    // What was cut short is not a result.
                    if publisher.is_stopped() {
                        return;
                    }
                    pages[page].push(found);
                    publisher.publish(pages.clone(), progress(&pages));
                }
            }
        });
        self.task.progress = known;
    }

    pub fn pages(&self) -> &[Page] {
        self.task.latest.as_deref().unwrap_or_default()
    }

    pub fn shown(&self) -> &[Option<Findings>] {
        self.pages().get(self.page).map_or(&[], Vec::as_slice)
    }

    /// What a search found for the policy under the cursor, once it did; nothing inside where it makes no sense.
    pub fn found(&self) -> Option<&Option<Findings>> {
        self.shown().get(self.cursor)
    }

    /// What Enter opens: the counterexample of an unsafe policy, else the policy's run under the scenario's own faults.
    pub fn opens(&self, of: &Scenario) -> Option<Scenario> {
        let scenario = at(of, self.cursor, self.contracts.get(self.page)?);
        let smallest = &self.found()?.as_ref()?.smallest;
        Some(smallest.as_ref().map(|smallest| smallest.scenario(&scenario)).unwrap_or(scenario))
    }

    /// Where the open run's own policy stands: its page, and which of that it is.
    pub fn own(&self) -> Option<(usize, usize)> {
        let Scenario { strategy, contract, .. } = self.about.as_ref()?;
        let page = self.contracts.iter().position(|known| known == contract)?;
        Some((page, (0..POLICIES).find(|n| key_and_verify(*n) == (strategy.key, strategy.verify))?))
    }

    pub fn step(&mut self, direction: Direction) {
        let across = VERIFIES.len();
        let (column, row) = direction.step((self.cursor % across, self.cursor / across), (across, KEYS.len()));
        self.cursor = row * across + column;
    }

    /// To the open run's own policy.
    pub fn home(&mut self) {
        (self.page, self.cursor) = self.own().unwrap_or_default();
    }

    /// The next contract, or the one before. What is not known of it yet is worked out first.
    pub fn turn_page(&mut self, way: Way) {
        self.page = turned(self.page, self.contracts.len(), way);
        self.task.poll();
        if self.shown().len() < POLICIES {
            self.task.renew();
        }
    }
}

/// The key and the verify of a policy of each page.
pub const fn key_and_verify(n: usize) -> (KeyPolicy, Verify) {
    (KEYS[n / VERIFIES.len()], VERIFIES[n % VERIFIES.len()])
}

/// Whether two scenarios differ in nothing but what the map goes through.
fn is_same_space(a: &Scenario, b: &Scenario) -> bool {
    let Strategy { name, key, verify, .. } = b.strategy.clone();
    let strategy = Strategy { name, key, verify, ..a.strategy.clone() };
    *b == Scenario { strategy, contract: b.contract.clone(), ..a.clone() }
}

/// A scenario with another policy, which is then named for what it is.
fn at(of: &Scenario, n: usize, contract: &Contract) -> Scenario {
    let (key, verify) = key_and_verify(n);
    let mut scenario = Scenario { contract: contract.clone(), expect: None, about: None, ..of.clone() };
    if (of.strategy.key, of.strategy.verify) != (key, verify) {
        let name = Text::new(&format!("{}, {}", key.words(), verify.words()));
        scenario.strategy = Strategy { name, key, verify, ..scenario.strategy };
    }
    scenario
}

fn search(scenario: &Scenario, publisher: &Publisher<Vec<Page>>) -> Findings {
    let mut search = Exploration::new(scenario, bounds(), Forbid::USUAL.to_vec());
    while !publisher.is_stopped() && search.advance(64, || publisher.is_stopped()) {}
    search.findings().clone()
}
