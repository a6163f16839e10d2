//! Chooses how far `explore` searches. Its *bounds* limit the fault plans, by default to 3 faults in the first 4 calls.
//!
//! A policy can pass only with the bounds that the user asked for. But one failing run is enough to reject it, so a
//! smaller search may do. For example, `--faults 8` may need too many plans. If one lost response already causes a
//! duplicate, the command searches and reports as if the user had passed `--faults 1`.

use retryscope_core::internal::coverage::without_copies;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::search::bounds::OUTAGES;
use retryscope_core::search::{Bounds, Delays, FaultKind};

use super::{BATCHES_PER_UPDATE, ExploreArgs, FaultSelector};
use crate::cli::values::CiFormat;
use crate::report;

/// The bounds that the user asked for, or smaller ones that are enough to break the policy. Fails if the search is too
/// large (not *affordable*) to run without `--force`.
pub(super) fn bounds_to_search(spec: &RunSpec, args: &ExploreArgs) -> Result<Bounds, String> {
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
    let option = affordable_faults.map_or_else(String::new, |faults| format!("--faults {faults}, "));
    Err(format!(
        "this search may need more than {} plans. Narrow it with {option}--delays 90s, or fewer --calls, --outcomes, \
         --pauses or attempts. Pass --force to run it anyway",
        report::thousands(Bounds::PLANS_MAX),
    ))
}

impl ExploreArgs {
    pub(super) fn requested_bounds(&self) -> Bounds {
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
