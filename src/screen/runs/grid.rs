//! The grid of runs: every strategy under every fault.
//!
//! Strategies are the columns, and faults are the rows. Each cell runs the grid's `base` scenario, with the column's
//! strategy and the row's fault. If the user's scenario has a custom strategy or fault, that adds a column or a row.
//!
//! ```text
//!             naive retry   …   pinned key   mine
//! none            >1<               1          1       `choice`: the Summary screen's cursor
//! lost-ack         2                1         [2]      `chosen`: the open run, "mine" under lost-ack
//! ```
//!
//! Building a grid computes the outcome of every cell. A cell's full trace is simulated only when it is shown.

mod build;
mod circumstances;
mod column;
mod specs;
mod user_specs;

use std::sync::{Arc, OnceLock};

use retryscope_core::model::circumstance::CircumstanceKind;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Fault, Scenario, SimDuration, Strategy, Time};
use retryscope_core::recipe::fix::{self, RunFix};
use retryscope_core::sim::Simulator;
use retryscope_core::trace::{OutcomeKind, Report, Tally, Trace, names};

use super::clock;
use circumstances::GridCircumstances;

use user_specs::UserSpecs;
pub(crate) use user_specs::named_contracts;

/// A position in the grid, as indices into [`Grid::strategies`] and [`Grid::faults`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cell {
    pub strategy: usize,
    pub fault: usize,
}

/// The preset strategies and faults that a grid shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sets {
    pub strategies: Vec<Strategy>,
    pub faults: Vec<Fault>,
    /// Whether to show all other preset strategies too, after `strategies`.
    pub every_strategy: bool,
    /// Whether to show all other preset faults too, after `faults`.
    pub every_fault: bool,
}

impl Default for Sets {
    /// The four standard strategies and faults.
    fn default() -> Self {
        let strategies = Strategy::presets().to_vec();
        let faults = Fault::presets().to_vec();
        Self { strategies, faults, every_strategy: false, every_fault: false }
    }
}

/// Variations of one scenario by strategy and fault, and optionally a recorded run.
#[derive(Clone, Debug)]
pub struct Grid {
    // ── The parts of each cell's run ──
    /// The settings that all cells share: the user's scenario, with the selected contract and no circumstances.
    pub base: Scenario,
    /// The columns: first the presets, and then the user's strategies.
    pub strategies: Vec<Strategy>,
    /// The rows: first the presets, and then the user's faults.
    pub faults: Vec<Fault>,

    /// Whether each of `strategies` is the preset with a pinned key, whose runs choose their own material arguments.
    pins_each_run: Vec<bool>,

    // ── What the user can select, so that a rebuilt grid offers the same. No cell reads these. ──
    pub sets: Sets,
    /// The user's own scenario. Selecting another contract does not change it.
    user_specs: UserSpecs,

    // ── The selection ──
    /// The cell whose run the user has opened.
    pub chosen: Cell,
    /// The cursor on the Summary screen. Moving the cursor opens no run.
    pub choice: Cell,
    /// A run that was recorded from a real client. It belongs to no cell.
    pub seen: Option<Arc<Trace>>,
    /// Whether the current run is the recorded one, `seen`.
    pub(crate) shows_seen: bool,
    /// Keeps the user's place in time across a short run, as `[requested, shown]`. A switch at 90 s to a run that ends
    /// at 34 s stores `[90 s, 34 s]`, so that switching back returns to 90 s.
    pub clock: [Time; 2],

    // ── Settings that the columns share ──
    /// What happens in every cell besides its fault, such as a restart of the agent.
    circumstances: GridCircumstances,
    /// If set, the preset strategies use this timeout in place of their default.
    preset_timeout: Option<SimDuration>,

    // ── The results ──
    /// One entry for each cell, row by row. `None` if the run exceeds the event limit.
    outcomes: Vec<Option<(Tally, OutcomeKind)>>,
    /// The full traces in the same order as `outcomes`, simulated on first use.
    traces: Vec<OnceLock<Option<Arc<Trace>>>>,
    /// The cache of [`Self::is_fixed_by_preset`], in the same order.
    fixed_by_preset: Vec<OnceLock<bool>>,
    /// The cache of [`Self::simulated_fix`], in the same order.
    fixes: Vec<OnceLock<Option<RunFix>>>,
    /// The summary also shows how a hashed and a pinned key cope if a response is lost and the model rewords its retry.
    /// These are the outcomes of those two runs, which belong to no cell. They are simulated on first use.
    hashed_and_pinned_outcomes: OnceLock<Option<[(Tally, OutcomeKind); 2]>>,
}

impl Grid {
    /// For example "the 16 runs" or, with a custom strategy, "the 16 runs, plus 4 with mine".
    pub fn title(&self) -> String {
        let sets = &self.sets;
        let all = self.outcomes.len();
        let standard = sets.strategies.len() * sets.faults.len();

        // The custom columns and rows come after those of `sets`.
        let strategies = self.strategies.iter().skip(sets.strategies.len()).map(names::strategy_title);
        let faults = self.faults[sets.faults.len()..].iter().map(|fault| fault.name.to_string());
        let custom_names: Vec<String> = strategies.chain(faults).filter(|name| !name.is_empty()).collect();
        // If every preset is shown, the further columns or rows include presets, which are too many to name.
        if custom_names.is_empty() || sets.every_strategy || sets.every_fault {
            return format!("the {all} runs");
        }
        format!("the {standard} runs, plus {} with {}", all - standard, custom_names.join(" and "))
    }

    /// Every cell, row by row.
    pub fn cells(&self) -> impl Iterator<Item = Cell> + use<> {
        let strategies = self.strategies.len();
        let faults = self.faults.len();
        (0..faults).flat_map(move |fault| (0..strategies).map(move |strategy| Cell { strategy, fault }))
    }

    /// A cell's counts and its worst outcome for any agent. `None` if it exceeds the event limit.
    pub fn outcome(&self, cell: Cell) -> Option<(Tally, OutcomeKind)> {
        self.outcomes[self.index(cell)]
    }

    /// A cell's trace, which is simulated on first use. `None` if the run exceeds the event limit.
    pub fn run(&self, cell: Cell) -> Option<&Arc<Trace>> {
        let simulated = || self.spec(cell).simulate().ok().map(Arc::new);
        self.traces[self.index(cell)].get_or_init(simulated).as_ref()
    }

    /// Whether the preset with a pinned key shows the fix for the current run. `decide` simulates several runs, so its
    /// answer for a cell is cached.
    pub(crate) fn is_fixed_by_preset(&self, decide: fn(&Trace) -> bool) -> bool {
        let run = self.current_run();
        if self.shows_seen {
            decide(run)
        } else {
            *self.fixed_by_preset[self.index(self.chosen)].get_or_init(|| decide(run))
        }
    }

    /// The fix for the chosen cell's run. Finding it takes several simulations, so it is cached.
    pub(crate) fn simulated_fix(&self) -> Option<&RunFix> {
        self.fixes[self.index(self.chosen)].get_or_init(|| fix::find(self.current_run().spec())).as_ref()
    }

    /// The first column that has this name, or holds the preset of this name. So a lesson that asks for `pinned-key`
    /// also finds `pinned-intent-key`.
    pub(crate) fn column_named(&self, name: &str) -> Option<usize> {
        self.strategies.iter().position(|strategy| strategy.is_column_named(name))
    }

    /// Whether the columns are the talk's four strategies.
    pub(crate) fn has_standard_strategies(&self) -> bool {
        let standard = Strategy::presets();
        let mut pairs = self.strategies.iter().zip(&standard);
        self.strategies.len() == standard.len() && pairs.all(|(shown, preset)| shown.shares_column_with(preset))
    }

    /// The [current run](crate::runs#terms).
    pub(crate) fn current_run(&self) -> &Arc<Trace> {
        match &self.seen {
            Some(recorded) if self.shows_seen => recorded,
            _ => self.run(self.chosen).expect("a run with too many events is never opened"),
        }
    }

    pub(crate) fn current_spec(&self) -> &RunSpec {
        self.current_run().spec()
    }

    /// Makes `cell` the chosen cell, and returns the time at which to show its run.
    ///
    /// The *requested* time is normally `time_before_switch`. The time that is *shown* can be earlier, because it is
    /// limited to the end of the new run, and rounded down to a whole second or an event.
    ///
    /// Both times are remembered, so that a short run does not make the user lose their place. Suppose that they switch
    /// at 90 s to a run that ends at 34 s. Then 90 s is requested, and 34 s is shown. If they switch again without
    /// moving the clock, 90 s is requested again.
    pub(crate) fn select_cell(&mut self, cell: Cell, time_before_switch: Time) -> Time {
        self.chosen = cell;
        self.shows_seen = false;

        let [last_requested, last_shown] = self.clock;
        let has_clock_moved = time_before_switch != last_shown;
        let requested = if has_clock_moved { time_before_switch } else { last_requested };

        let run = self.current_run();
        let shown = clock::stop_at_or_before(&[run], requested.min(run.end()));
        self.clock = [requested, shown];
        shown
    }

    /// Replaces both the requested and the shown time that [`Self::select_cell`] remembers.
    pub(crate) const fn set_requested_time(&mut self, at: Time) {
        self.clock = [at; 2];
    }

    /// The cell under the cursor on the Summary screen.
    pub(crate) const fn cursor(&self) -> Cell {
        self.choice
    }

    pub(crate) const fn set_cursor(&mut self, cell: Cell) {
        self.choice = cell;
    }

    pub(crate) const fn move_cursor_to_column(&mut self, column: usize) {
        self.choice.strategy = column;
    }

    /// Whether the grid holds a run that was recorded from a real client, even if another run is on screen.
    pub(crate) const fn has_recorded_run(&self) -> bool {
        self.seen.is_some()
    }

    pub(crate) fn inherit_recorded_run(&mut self, other: &Self) {
        self.seen.clone_from(&other.seen);
    }

    /// The cell of `other` with this grid's chosen strategy and fault.
    pub(crate) fn chosen_cell_in(&self, other: &Self) -> Cell {
        self.matching_cell_in(other, self.chosen)
    }

    /// The cell of `other` with the same strategy and fault as `cell`. If the strategy is missing there, this falls
    /// back to the chosen column of `other`. A missing fault falls back to its chosen row.
    fn matching_cell_in(&self, other: &Self, cell: Cell) -> Cell {
        let strategy = other.column_of(&self.strategies[cell.strategy]);
        let fault = other.faults.iter().position(|fault| *fault == self.faults[cell.fault]);
        Cell { strategy: strategy.unwrap_or(other.chosen.strategy), fault: fault.unwrap_or(other.chosen.fault) }
    }

    /// The column with this strategy. If there is none, the presets `pinned-key` and `pinned-intent-key` match each other.
    fn column_of(&self, strategy: &Strategy) -> Option<usize> {
        let exact = self.strategies.iter().position(|other| other.is_variant_of(strategy));
        exact.or_else(|| self.strategies.iter().position(|other| other.shares_column_with(strategy)))
    }

    const fn index(&self, cell: Cell) -> usize {
        cell.fault * self.strategies.len() + cell.strategy
    }
}

impl Grid {
    /// The scenario of a cell's run, with its circumstances applied.
    pub fn scenario(&self, cell: Cell) -> Scenario {
        self.spec(cell).settings().clone()
    }

    /// The outcomes of a hashed and of a pinned key, if a response is lost and the model rewords its retry.
    pub(crate) fn hashed_and_pinned_outcomes(&self) -> Option<&[(Tally, OutcomeKind); 2]> {
        self.hashed_and_pinned_outcomes.get_or_init(|| self.simulate_reworded_retry()).as_ref()
    }

    fn simulate_reworded_retry(&self) -> Option<[(Tally, OutcomeKind); 2]> {
        let lost_response = self.spec_without_circumstances(self.chosen).with_fault(Fault::preset("lost-ack")?);
        let reworded = lost_response.edited(|scenario| {
            scenario.add_circumstance(CircumstanceKind::Rewording.with_default_options(scenario));
        });
        let hashed = reworded.with_strategy(Strategy::hashed_key_preset());
        let pinned = reworded.with_strategy(Strategy::pinned_key_preset());

        let [hashed, pinned] = [hashed, pinned].map(|run| run.outcome_with(&mut Simulator::default()).ok());
        Some([hashed?, pinned?])
    }

    /// The status that the agent reports in every run, such as "completed" in the 16 runs. `None` if the reports
    /// differ, if one is missing, or if there are several agents.
    pub(crate) fn common_report(&self) -> Option<Report> {
        let mut reports = self.outcomes.iter().map(|outcome| {
            let (tally, _) = outcome.as_ref()?;
            let [first_agents_report, ..] = tally.reports;
            first_agents_report
        });
        let first = reports.next().flatten()?;
        let has_one_agent = self.current_run().agents().len() == 1;
        (has_one_agent && reports.all(|report| report == Some(first))).then_some(first)
    }
}
