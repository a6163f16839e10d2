//! `explore`: tests a retry policy against every fault plan within bounds. An interrupted search prints its partial
//! result.
//!
//! The *bounds* limit the plans, for example to 3 faults in the first 4 calls. A *counterexample* is a run with a
//! forbidden outcome, such as a duplicate.
//!
//! Two options are easy to confuse: `--outcomes` selects the faults to inject, and `--forbid` selects the
//! outcomes that fail the search.

use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::sync::atomic::{AtomicBool, Ordering};

use clap::Args;
use retryscope_core::model::fault::OutageResponse;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Contract, Fault, SimDuration, Strategy, Text};
use retryscope_core::report;
use retryscope_core::report::outline::ReportLength;
use retryscope_core::search::bounds::{OUTAGES, outage_name};
use retryscope_core::search::coverage::without_copies;
use retryscope_core::search::explore::Exploration;
use retryscope_core::search::{Bounds, Delays, FaultKind, Forbid, table};

use super::interrupt::INTERRUPTED;
use super::output::{EXIT_BAD_INPUT, EXIT_FAILED, EXIT_OK, Failure, print, warn};
use super::output_file::OutputFile;
use super::presets::{preset_parser, spec_from_presets};
use super::values::CiFormat;
use super::{input, interrupt, progress};

/// How many batches of plans are searched between progress updates.
const BATCHES_PER_UPDATE: usize = 32;

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub(super) struct ExploreArgs {
    /// Scenario files to search, ignoring their faults (- for stdin)
    #[arg(value_name = "FILE", conflicts_with_all = ["strategy", "contract", "scenario", "table"])]
    pub(super) files: Vec<PathBuf>,
    /// Retry strategy [default: verify-then-retry]
    ///
    /// The preset guard is a client that looks for a matching effect before it retries. It is not the guard command.
    #[arg(long, value_name = "STRATEGY", value_parser = preset_parser::<Strategy>())]
    pub(super) strategy: Option<Strategy>,
    /// Service contract [default: keyed]
    #[arg(long, value_name = "CONTRACT", value_parser = preset_parser::<Contract>())]
    pub(super) contract: Option<Contract>,
    /// Scenario file, the same as FILE
    #[arg(long, value_name = "FILE", conflicts_with_all = ["strategy", "contract"])]
    pub(super) scenario: Option<PathBuf>,
    /// Inject into the first N calls and lookups [default: 4]
    ///
    /// 1 to 100.
    #[arg(long, value_name = "N", help_heading = "Search bounds",
          value_parser = clap::value_parser!(u32).range(1..=i64::from(Bounds::CALLS_MAX)))]
    pub(super) calls: Option<u32>,
    /// Maximum faults per plan, 0 to 8 [default: 3]
    ///
    /// If a policy fails without any fault, the short text report stops there, unless you set a search bound.
    #[arg(long, value_name = "N", help_heading = "Search bounds",
          value_parser = clap::value_parser!(u32).range(0..=i64::from(Bounds::FAULTS_MAX)))]
    pub(super) faults: Option<u32>,
    /// Fault kinds to inject, comma-separated, or all
    #[arg(id = "outcomes", long = "outcomes", value_name = "NAMES", value_delimiter = ',')]
    #[arg(long_help = outcomes_help(), help_heading = "Search bounds")]
    pub(super) selected_faults: Vec<FaultSelector>,
    /// Leave out requests that the network copies
    ///
    /// If the service takes no keys, no client survives a copy. Unlike --outcomes, this option still tries
    /// the extra runs, such as those with a slow service or a crash.
    #[arg(long, help_heading = "Search bounds")]
    pub(super) no_copies: bool,
    /// Try only these delays, such as 90s,5m
    ///
    /// By default, every delay that changes the order of events is tried.
    #[arg(long, value_name = "TIMES", help_heading = "Search bounds", value_delimiter = ',')]
    pub(super) delays: Vec<SimDuration>,
    /// Jittered backoff delays to search [default: 4]
    ///
    /// With jitter, the agent waits for a random time before each retry. The first N waits are tried at every length
    /// that changes the order of events. Later waits use the scenario's seed. N is 0 to 16.
    #[arg(long, value_name = "N", help_heading = "Search bounds",
          value_parser = clap::value_parser!(u32).range(0..=i64::from(Bounds::PAUSES_MAX)))]
    pub(super) pauses: Option<u32>,
    /// Outcomes that fail the search
    ///
    /// Comma-separated: duplicate, missing, or an outcome name. [default: duplicate,false-success,false-failure]
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub(super) forbid: Vec<Forbid>,
    /// Output format
    #[arg(long, value_name = "FORMAT", default_value = "text", help_heading = "Output")]
    pub(super) format: CiFormat,
    /// Also print the counts, and a run for each failed assumption
    #[arg(long, help_heading = "Output")]
    pub(super) details: bool,
    /// Save the counterexample as a scenario file
    #[arg(long, value_name = "FILE", help_heading = "Output")]
    pub(super) out: Option<PathBuf>,
    /// Allow very large searches, and overwrite --out
    #[arg(long)]
    pub(super) force: bool,
    /// Threads, 1 to 1,024 [default: one per core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1_024))]
    pub(super) jobs: Option<u16>,
    /// Print results for all preset strategies and contracts
    #[arg(long, conflicts_with_all = ["strategy", "contract", "scenario", "calls", "faults", "outcomes", "no_copies", "delays", "pauses", "forbid", "out", "details"])]
    pub(super) table: bool,
}

/// One value of `--outcomes`. That option selects the faults to inject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FaultSelector {
    All,
    One(FaultKind),
    /// A temporary service outage.
    Outage(OutageResponse),
}

impl FromStr for FaultSelector {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        if name == "all" {
            return Ok(Self::All);
        }
        if let Some(outage) = OUTAGES.into_iter().find(|outage| outage_name(*outage) == name) {
            return Ok(Self::Outage(outage));
        }
        match name.parse::<FaultKind>() {
            Ok(kind) => Ok(Self::One(kind)),
            Err(allowed) => Err(format!("{allowed}, {}, all", OUTAGES.map(outage_name).join(", "))),
        }
    }
}

pub(super) fn outcomes_help() -> String {
    let usual: Vec<&str> = FaultKind::USUAL.iter().map(|kind| kind.name()).collect();
    let all = FaultKind::ALL.map(FaultKind::name).join(", ");
    let outages = OUTAGES.map(outage_name).join(", ");
    format!(
        "Fault kinds to inject, comma-separated, or all\n\nKinds: {all}, {outages}\n\nIf you leave out a default kind, \
         explore also skips its extra runs, such as an agent crash, a reset, a 503 or a slow service.\n\n[default: {}]",
        usual.join(",")
    )
}

pub(super) fn run(args: &ExploreArgs) -> Result<u8, Failure> {
    progress::start_thread_pool(args.jobs)?;
    if args.table {
        return print_table(args.format);
    }
    // The search needs at least one kind of fault. Only `--no-copies` can remove the last one.
    let fault_names = args.requested_bounds().names();
    let has_nothing_to_inject = fault_names.is_empty();
    if has_nothing_to_inject {
        return Err("--no-copies leaves out every kind in --outcomes; add another kind".to_owned().into());
    }

    // Validate all inputs and the output path before the search starts.
    let policies = args.policies()?;
    let mut all_bounds = Vec::new();
    for (file, spec) in &policies {
        all_bounds.push(bounds_to_search(spec, args).map_err(|error| input::prefix_with_file_name(*file, &error))?);
    }
    let out = args.out.as_deref().map(|file| OutputFile::create_or_replace(file, args.force)).transpose()?;
    for (file, spec) in &policies {
        for warning in spec.warnings() {
            warn(&input::prefix_with_file_name(*file, &warning));
        }
    }

    let stop = interrupt::flag()?;
    let mut searches = Vec::new();
    for ((file, spec), bounds) in policies.iter().zip(all_bounds) {
        let file = file.map(input::shown);
        let mut search = args.exploration(spec, bounds);
        run_with_progress(&mut search, file.as_deref().unwrap_or("explore"), &stop);
        let was_interrupted = !search.is_done();
        searches.push((file, search));
        if was_interrupted {
            break;
        }
    }

    let mut text = render(&searches, args);
    if let Some(counterexample) = searches.iter().find_map(|(_, search)| search.failure())
        && let (Some(out), Some(file)) = (out, &args.out)
    {
        out.write(&report::json::pretty(counterexample.spec()))?;
        // This line would make JSON or XML invalid.
        if args.format == CiFormat::Text {
            let shown = input::shown(file);
            text = format!("{text}Written to {shown}. Open it with: retryscope {shown}\n");
        }
    }
    print(&text)?;
    Ok(exit_status(&searches))
}

impl ExploreArgs {
    /// The policies to search, each with its file. Without any file, `--strategy` and `--contract` give one policy.
    fn policies(&self) -> Result<Vec<(Option<&Path>, RunSpec)>, String> {
        if self.out.is_some() && self.files.len() > 1 {
            return Err(format!("--out needs a single scenario file, but {} were given", self.files.len()));
        }

        // A message that arrives after the horizon counts as lost, so extend the horizon to the longest of `--delays`.
        let longest_delay = self.delays.iter().max().copied().unwrap_or_default();
        let mut policies = Vec::new();
        for file in self.files.iter().chain(&self.scenario) {
            policies.push((Some(file.as_path()), input::read_spec(file)?.with_horizon_for(longest_delay)));
        }
        if policies.is_empty() {
            let preset = spec_from_presets(self.strategy.clone(), Fault::preset("none"), self.contract.as_ref())?;
            policies.push((None, preset.with_horizon_for(longest_delay)));
        }
        Ok(policies)
    }

    fn exploration(&self, spec: &RunSpec, bounds: Bounds) -> Exploration {
        let forbid = if self.forbid.is_empty() { Forbid::USUAL.to_vec() } else { self.forbid.clone() };
        // `RunSpec::exploration` tries the extra runs, such as an agent crash, only if the bounds have every default
        // kind of fault. A copied request is such a kind, so `--no-copies` needs its own constructor to keep them.
        if self.no_copies { spec.exploration_without_copies(bounds, forbid) } else { spec.exploration(bounds, forbid) }
    }

    fn requested_bounds(&self) -> Bounds {
        let kinds: Vec<FaultKind> = if self.selected_faults.is_empty() {
            FaultKind::USUAL.to_vec()
        } else {
            FaultKind::ALL.into_iter().filter(|kind| self.selects(FaultSelector::One(*kind))).collect()
        };
        let outages = OUTAGES.into_iter().filter(|outage| self.selects(FaultSelector::Outage(*outage))).collect();
        let delays = if self.delays.is_empty() {
            // Every delay that changes the order of events.
            Delays::Critical
        } else {
            let mut delays = self.delays.clone();
            delays.sort_unstable();
            delays.dedup();
            Delays::Listed(delays)
        };

        let default = Bounds::default();
        let bounds = Bounds {
            calls: self.calls.unwrap_or(default.calls),
            faults: self.faults.unwrap_or(default.faults),
            kinds,
            outages,
            delays,
            pauses: self.pauses.unwrap_or(default.pauses),
        };
        if self.no_copies { without_copies(bounds) } else { bounds }
    }

    /// Whether `--outcomes` includes this fault, by name or through `all`.
    fn selects(&self, fault: FaultSelector) -> bool {
        self.selected_faults.contains(&FaultSelector::All) || self.selected_faults.contains(&fault)
    }

    fn sets_any_bound(&self) -> bool {
        let has_limit = self.calls.is_some() || self.faults.is_some() || self.pauses.is_some();
        let selects_faults = !self.selected_faults.is_empty() || !self.delays.is_empty() || self.no_copies;
        has_limit || selects_faults
    }

    fn fails_within(&self, spec: &RunSpec, bounds: &Bounds) -> bool {
        let mut search = self.exploration(spec, bounds.clone());
        let never_stop = || false;
        while search.advance(BATCHES_PER_UPDATE, never_stop) {}
        search.failure().is_some()
    }
}

/// Searches until it is done, or `stop` is set.
fn run_with_progress(search: &mut Exploration, label: &str, stop: &AtomicBool) {
    let stopped = || stop.load(Ordering::Relaxed);
    progress::with_bar(label, |progress| {
        while !stopped() && search.advance(BATCHES_PER_UPDATE, stopped) {
            let (done, total) = search.progress();
            progress.set(done, total);
        }
    });
}

/// Formats searches, each with its file name. If several files were given, JSON has one line per search.
fn render(searches: &[(Option<Text>, Exploration)], args: &ExploreArgs) -> String {
    let json_lines = args.files.iter().chain(&args.scenario).count() > 1;
    let searches = searches.iter().map(|(file, search)| (file.as_deref(), search));
    match args.format {
        CiFormat::Text => searches
            .map(|(file, search)| report::explore::text(file, search, report_length(search, args)))
            .collect::<Vec<_>>()
            .join("\n"),
        CiFormat::Json => searches.map(|(file, search)| report::explore::json(file, search, json_lines)).collect(),
        CiFormat::Junit => {
            let cases: Vec<_> = searches.map(|(file, search)| report::explore::case(file, search)).collect();
            report::junit::suite("retryscope explore", &cases)
        }
    }
}

/// A short report has a line limit, and must leave space for the warnings and the "Written to" line of `--out`.
fn report_length(search: &Exploration, args: &ExploreArgs) -> ReportLength {
    let warning_lines = search.spec().warnings().len();
    let other_lines = if args.out.is_some() { warning_lines + 1 } else { warning_lines };
    ReportLength::from_details_flag(args.details, other_lines)
}

fn exit_status(searches: &[(Option<Text>, Exploration)]) -> u8 {
    if searches.iter().any(|(_, search)| !search.is_done()) {
        return INTERRUPTED;
    }
    if searches.iter().any(|(_, search)| search.failure().is_some()) {
        return EXIT_FAILED;
    }
    // A search that proves nothing must not pass in CI. Either it had to skip runs that were too large, or the probe has
    // found a failure that no run reproduces.
    let is_incomplete = searches.iter().any(|(_, search)| search.coverage_gap().is_some());
    if is_incomplete { EXIT_BAD_INPUT } else { EXIT_OK }
}

fn print_table(format: CiFormat) -> Result<u8, Failure> {
    if format == CiFormat::Junit {
        return Err("--table does not support --format junit; use text or json".to_owned().into());
    }
    let rows = progress::with_bar("explore --table", |_| table::table());
    let text = if format == CiFormat::Json { report::table::json(&rows) } else { report::table::markdown(&rows) };
    print(&text)?;
    Ok(EXIT_OK)
}

/// The bounds that the user asked for, or smaller ones that are enough to break the policy. Fails if the search is too
/// large (not *affordable*) to run without `--force`.
///
/// A policy can pass only with the bounds that the user asked for. But one failing run is enough to reject it, so a
/// smaller search may do. For example, `--faults 8` may need too many plans. If one lost response already causes a
/// duplicate, the command searches and reports as if the user had passed `--faults 1`.
fn bounds_to_search(spec: &RunSpec, args: &ExploreArgs) -> Result<Bounds, String> {
    let bounds = args.requested_bounds();

    // If the policy fails without any fault, a short report shows only that failure, so there is no need to inject any.
    // `pauses` is the number of jittered backoffs for which the search tries several lengths.
    let faultless = Bounds { faults: 0, pauses: 0, ..bounds.clone() };
    let has_short_report = !args.details && args.format == CiFormat::Text;
    if has_short_report && !args.sets_any_bound() && args.fails_within(spec, &faultless) {
        return Ok(faultless);
    }
    if args.force || spec.is_affordable(&bounds) {
        return Ok(bounds);
    }

    // The requested search is too large, but a smaller one with at most one fault may already find a counterexample.
    for faults in [0, 1] {
        let small = Bounds { faults, ..bounds.clone() };
        if faults >= bounds.faults || !spec.is_affordable(&small) {
            break;
        }
        if args.fails_within(spec, &small) {
            return Ok(small);
        }
    }

    // Refuse the search, and suggest the highest `--faults` that is small enough.
    let affordable_faults =
        (0..bounds.faults).rfind(|faults| spec.is_affordable(&Bounds { faults: *faults, ..bounds.clone() }));
    let option = affordable_faults.map_or_default(|faults| format!("--faults {faults}, "));
    Err(format!(
        "this search may need more than {} plans. Narrow it with {option}--delays 90s, or fewer --calls, --outcomes, \
         --pauses or attempts. Pass --force to run it anyway",
        report::thousands(Bounds::PLANS_MAX),
    ))
}
