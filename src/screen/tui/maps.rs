//! The evidence about the open run's strategy, contract and network: what a search of every fault plan finds, a map over
//! two of its numbers, the space of policies, and the odds.
//!
//! What takes long is worked out on a thread of its own ([`work`]); each tab keeps what it was told, so that painting
//! only reads it, and nothing is worked out again that is still known.

pub mod chance;
pub mod heat;
pub mod policy;
pub mod risk;
pub mod search;
pub mod work;

use ratatui::layout::Size;
use strum::{IntoStaticStr, VariantArray};

use super::choice::{Way, turned};
use super::theme::Look;
use crate::advise;
use crate::model::{Scenario, Text};
use work::AnyTask;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, IntoStaticStr, VariantArray)]
#[strum(const_into_str)]
pub enum Tab {
    #[default]
    Search,
    Map,
    Policies,
    #[strum(serialize = "Odds: likelihood")]
    Odds,
}

impl Tab {
    pub const ALL: [Self; Self::VARIANTS.len()] = *Self::VARIANTS.first_chunk().unwrap();

    pub fn turn(self, way: Way) -> Self {
        Self::ALL[turned(self as usize, Self::ALL.len(), way)]
    }
}

#[derive(Debug, Default)]
pub struct Evidence {
    pub tab: Tab,
    pub search: search::Search,
    pub heat: heat::Heat,
    pub policy: policy::Policies,
    pub chance: chance::Odds,
    /// The point of no return, along the ladder of the run.
    pub risk: risk::RiskLane,
    /// The terminal's, once it is said.
    pub size: Option<Size>,
}

impl Evidence {
    /// Makes the open tab show what belongs to a scenario, starting what work that needs.
    pub fn open(&mut self, scenario: &Scenario, look: Look) {
        // Its own fault plan, name and story do not matter.
        let plain = Scenario { name: Text::new(""), ..advise::about(scenario) };
        match self.tab {
            Tab::Search => self.search.open(&plain),
            Tab::Map => self.heat.open(scenario, self.size.unwrap_or(Size::new(80, 24)), look),
            Tab::Policies => self.policy.open(&plain),
            Tab::Odds => self.chance.open(&plain),
        }
    }

    /// The work of the open tab. That of the others was left.
    pub fn task(&self) -> &dyn AnyTask {
        match self.tab {
            Tab::Search => &self.search.task,
            Tab::Map => &self.heat.task,
            Tab::Policies => &self.policy.task,
            Tab::Odds => &self.chance.task,
        }
    }

    pub fn is_running(&self) -> bool {
        self.task().is_running() || self.risk.task.is_running()
    }

    /// Stops the work of the open tab until it is asked for again. Whether there was any.
    pub fn stop(&mut self) -> bool {
        let open = self.tab as usize;
        self.tasks()[open].stop()
    }

    /// Lets go of the work of the open tab; it goes on when that is opened again.
    pub fn leave(&mut self) {
        let open = self.tab as usize;
        self.tasks()[open].leave();
    }

    /// The work of each tab, in their order, and that of the risk.
    pub fn tasks(&mut self) -> [&mut dyn AnyTask; 5] {
        let Self { search, heat, policy, chance, risk, .. } = self;
        [&mut search.task, &mut heat.task, &mut policy.task, &mut chance.task, &mut risk.task]
    }
}
