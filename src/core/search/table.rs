//! `explore --table`: the same 1,296 fault plans for every preset strategy and contract.
//!
//! Each of the first four calls gets one of six choices: no fault, request lost, request delayed 90 s, request
//! delivered twice 1 s apart, error after the commit, or response lost. That gives 6⁴ = 1,296 plans. Many are
//! equivalent for a strategy that makes fewer calls, so each row also counts the distinct ones. The delays are those of
//! the `late-commit` and `redelivery` presets; [`explore`](super::explore) tries every delay at which the order of
//! events changes.

use rayon::prelude::*;

use super::bounds::{Bounds, Delays, FaultKind};
use super::explore::Counts;
use super::walk::Target;
use crate::model::by_name::Preset;
use crate::model::fault::FaultPlan;
use crate::model::spec::RunSpec;
use crate::model::{Contract, Fault, Scenario, SimDuration, Strategy, Text};
use crate::sim::Simulator;

/// The number of plans per row.
pub const PLANS: u32 = CHOICES_PER_CALL.pow(CALLS);

/// No fault, or one of the five in [`FaultKind::USUAL`].
const CHOICES_PER_CALL: u32 = 6;

/// The number of calls that can have a fault.
pub const CALLS: u32 = 4;

/// The delay of a late request.
pub const LATE: SimDuration = SimDuration::secs(90);

/// The delay between a request and its copy.
pub const APART: SimDuration = SimDuration::secs(1);

/// The results of one strategy under one contract.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// The strategy's name.
    pub strategy: Text,
    /// The contract's name.
    pub contract: Text,
    /// Plans per outcome, summing to [`PLANS`]. `None` if the strategy and contract are incompatible.
    pub counts: Option<Counts>,
    /// The number of plans that give different runs.
    pub distinct: u32,
}

/// The `n`-th plan of the table. In base six, `n` has one digit for each call, and 0 means no fault. For example, the
/// digits 0100 give call 2 the first of [`FaultKind::USUAL`].
pub fn plan(n: u32) -> FaultPlan {
    let mut plan = FaultPlan::default();
    for call in 1..=CALLS {
        let digit = n / CHOICES_PER_CALL.pow(CALLS - call) % CHOICES_PER_CALL;
        if digit > 0 {
            let kind = FaultKind::USUAL[digit as usize - 1];
            let delay = if kind == FaultKind::Copied { APART } else { LATE };
            Target::Call(call).set_fault(&mut plan, kind, delay);
        }
    }
    plan
}

/// One row per preset strategy and contract, grouped by strategy.
pub fn table() -> Vec<Row> {
    let plans: Vec<FaultPlan> = (0..PLANS).map(plan).collect();
    let pairs: Vec<(Strategy, Contract)> = Strategy::plain_presets()
        .flat_map(|strategy| Contract::all().into_iter().map(move |contract| (strategy.clone(), contract)))
        .collect();
    pairs
        .into_par_iter()
        .map_init(Simulator::default, |simulator, (strategy, contract)| row(simulator, &plans, strategy, contract))
        .collect()
}

fn row(simulator: &mut Simulator, plans: &[FaultPlan], strategy: Strategy, contract: Contract) -> Row {
    let no_fault = Fault { name: Text::new("none"), plan: FaultPlan::default() };
    let scenario = Scenario { contract, ..Scenario::new(strategy, no_fault) };
    let mut row = Row {
        strategy: scenario.strategy.name.clone(),
        contract: scenario.contract.name.clone(),
        counts: None,
        distinct: 0,
    };
    if scenario.check().is_err() {
        return row;
    }

    let spec = RunSpec::from_scenario(scenario);
    let scenario = spec.settings();
    let participants = spec.participants();
    let mut counts = Counts::default();
    for plan in plans {
        // No run has too many events, because a preset makes a few dozen calls at most.
        let Ok(tally) = simulator.count_under(&participants, plan, scenario.seed) else { continue };
        counts.add(tally.worst(&participants));
    }
    row.counts = Some(counts);

    // Count the distinct plans. The search visits only those in which every fault changes the run, and with `pauses: 0`
    // it does not vary jittered backoffs. The default bounds have the same five kinds of fault as the table.
    let delays = Delays::Listed(vec![LATE]);
    let bounds = Bounds { calls: CALLS, faults: CALLS, delays, pauses: 0, ..Bounds::default() };
    super::explore::every_plan(scenario, &bounds, |_, _, _| row.distinct += 1);
    row
}
