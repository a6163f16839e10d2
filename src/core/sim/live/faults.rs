//! Which calls a fault strikes in a live run.

use crate::model::draw::{self, Stream};
use crate::model::fault::{Call, CallFault};
use crate::model::number::place;
use crate::model::{Fault, FaultPlan, Scenario, Text};

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum When {
    /// The calls that the plan names.
    #[default]
    AsPlanned,
    /// Every so-manieth call, with what the plan does to its first.
    Every(u32),
    /// Each call with this probability from 0 to 1, drawn from the scenario's seed, with what the plan does to its first.
    Chance(f64),
}

/// The plan that the engine reads: first its own entries, then what strikes others.
#[derive(Debug)]
pub(super) struct Faults {
    plan: FaultPlan,
    /// How many entries are the plan's own.
    own: usize,
    when: When,
    /// What strikes the next call with what it does to its first, whatever was planned.
    pub(super) armed: Option<Fault>,
    /// The fault as it can be told: each call that was struck.
    told: Fault,
    changed: bool,
}

impl Faults {
    pub(super) fn new(scenario: &Scenario, when: When) -> Self {
        let mut plan = scenario.fault.plan.clone();
        let mut told = scenario.fault.clone();
        if when != When::AsPlanned {
            plan.calls.truncate(1);
            told.plan.calls.clear();
        }
        Self { own: plan.calls.len(), plan, when, armed: None, told, changed: when != When::AsPlanned }
    }

    pub(super) const fn plan(&self) -> &FaultPlan {
        &self.plan
    }

    /// The fault as it can be told, where it has changed.
    pub(super) fn told(&mut self) -> Option<Fault> {
        std::mem::take(&mut self.changed).then(|| self.told.clone())
    }

    /// The place of the entry that strikes a call; beyond the end of the plan where none does.
    pub(super) fn place_of(&mut self, call: u32, seed: u32) -> u32 {
        if let Some(fault) = self.armed.take() {
            let strike = fault.plan.calls.first();
            self.tell(call, strike);
            if self.told.plan.len() == usize::from(strike.is_some()) {
                self.told.name.clone_from(&fault.name);
            } else if strike.is_some() {
                self.told.name = Text::new("several faults");
            }
            return strike.map_or(u32::MAX, |strike| self.place_for(strike));
        }
        let strikes = |fault: &CallFault| match self.when {
            When::AsPlanned => fault.call.get() == call,
            When::Every(n) => call.is_multiple_of(n.max(1)),
            When::Chance(p) => draw::share(draw::bits(u64::from(seed), Stream::CallFault, u64::from(call))) < p,
        };
        let Some(place) = self.plan.calls[..self.own].iter().position(strikes) else { return u32::MAX };
        if self.when != When::AsPlanned {
            let strike = self.plan.calls[place];
            self.tell(call, Some(&strike));
        }
        u32::try_from(place).unwrap_or(u32::MAX)
    }

    /// The place of an entry that does the same, whichever call it names.
    fn place_for(&mut self, strike: &CallFault) -> u32 {
        let like = |other: &CallFault| CallFault { call: strike.call, ..*other } == *strike;
        u32::try_from(place(&mut self.plan.calls, like, || *strike)).unwrap_or(u32::MAX)
    }

    /// Takes down how a call was struck, or that it was spared, as far as a plan can name it.
    fn tell(&mut self, call: u32, strike: Option<&CallFault>) {
        let Ok(call) = Call::try_from(u64::from(call)) else { return };
        self.told.plan.calls.retain(|other| other.call != call);
        if self.told.plan.len() < Fault::LONGEST_PLAN {
            self.told.plan.calls.extend(strike.map(|strike| CallFault { call, ..*strike }));
        }
        self.changed = true;
    }
}
