//! Builds and simulates a [witness](super). A duplicate or a false report in one makes the verdict of the
//! [safety check](crate::search#terms) "Not safe".
//!
//! For example, a policy may assume that a request without a response had no effect. A witness against that is
//! `Witness::of_profile(profile).with_fault_on_call(1, LostResponse)`, which loses the response to call 1.
//!
//! The check skips a far-fetched witness, such as a request that takes an hour. The verdict then states a condition:
//! "Safe, if no request takes more than 1 h". The skipped witness is only an *illustration* of what could go wrong.

use super::profile::AgentProfile;
use crate::model::circumstance::Circumstance;
use crate::model::fault::{Call, CallFault, Copies, LookupFault, MessageDelivery, RequestDelivery, ServiceOutcome};
use crate::model::spec::RunSpec;
use crate::model::strategy::{Crash, KeySource};
use crate::model::{Fault, FaultPlan, Scenario, SimDuration};
use crate::search::bounds::{Bounds, FaultKind};
use crate::search::extra::exhaustion::MessageCount;
use crate::search::extra::{Trigger, with_fault_plan};
use crate::search::fix::is_duplicate_or_false_report;
use crate::sim::TooManyEvents;
use crate::trace::Trace;

/// The most lookups that a witness loses.
const LOOKUPS_MAX: u32 = 3;
/// The last call that can get a fault. A witness must fit in a scenario file, which limits the number of faults.
const LAST_CALL: u32 = 96;
const _: () = assert!((LAST_CALL + LOOKUPS_MAX) as usize <= Fault::LONGEST_PLAN);

/// A fault of one call.
#[derive(Clone, Copy, Debug)]
pub(super) enum InjectedFault {
    LostRequest,
    RefusedConnection,
    LateRequest(SimDuration),
    /// The network delivers the request a second time, this long after the first.
    CopyAfter(SimDuration),
    ErrorBeforeEffect,
    ErrorAfterEffect,
    Unavailable,
    /// A 429 with this `Retry-After`.
    RateLimit(SimDuration),
    ServiceCrash,
    LostResponse,
    ResetResponse,
}

impl InjectedFault {
    fn apply(self, fault: &mut CallFault) {
        match self {
            Self::LostRequest => fault.request = RequestDelivery::Once(MessageDelivery::Lost),
            Self::RefusedConnection => fault.request = RequestDelivery::Refused,
            Self::LateRequest(delay) => {
                fault.request = RequestDelivery::Once(MessageDelivery::Delayed(capped_to_max_duration(delay)));
            }
            Self::CopyAfter(apart) => {
                let apart = capped_to_max_duration(apart);
                fault.request = RequestDelivery::Copied { copies: Copies::new(2), apart };
            }
            Self::ErrorBeforeEffect => fault.service = ServiceOutcome::ErrorBefore,
            Self::ErrorAfterEffect => fault.service = ServiceOutcome::ErrorAfter,
            Self::Unavailable => fault.service = ServiceOutcome::Unavailable,
            Self::RateLimit(wait) => {
                fault.service = ServiceOutcome::RateLimited { retry_after: wait.min(ServiceOutcome::RETRY_AFTER_MAX) };
            }
            Self::ServiceCrash => fault.service = ServiceOutcome::Crash,
            Self::LostResponse => fault.response = MessageDelivery::Lost,
            Self::ResetResponse => fault.response = MessageDelivery::Reset,
        }
    }
}

/// The time, or the longest that a scenario file can state.
pub(super) fn capped_to_max_duration(time: SimDuration) -> SimDuration {
    time.min(SimDuration::MAX)
}

/// A run that is yet to be simulated.
#[derive(Clone, Debug)]
pub(in crate::search) struct Witness {
    spec: RunSpec,
    plan: FaultPlan,
    /// How a report describes this run if it fails. For example, `Trigger::ServiceCrash` is "a service crash".
    pub(in crate::search) trigger: Trigger,
    affects_verdict: bool,
}

pub(in crate::search) enum WitnessError {
    /// The witness is only an illustration, or needs a copied request that the bounds exclude.
    OutsideCheck,
    /// The witness rewords a retry, but the scenario does not allow that, as with the key `per-intent`.
    InvalidScenario,
    TooManyEvents,
}

impl From<TooManyEvents> for WitnessError {
    fn from(_: TooManyEvents) -> Self {
        Self::TooManyEvents
    }
}

impl Witness {
    /// A run of the agent that `profile` describes, without other agents or faults.
    pub(super) fn of_profile(profile: &AgentProfile) -> Self {
        Self::of_spec(profile.spec_of_agent_alone.clone())
    }

    pub(super) fn of_spec(spec: RunSpec) -> Self {
        Self { spec, plan: FaultPlan::default(), trigger: Trigger::Witness, affects_verdict: true }
    }

    pub(super) fn settings(&self) -> &Scenario {
        self.spec.settings()
    }

    pub(super) fn with_fault_on_call(self, call: u32, fault: InjectedFault) -> Self {
        self.with_fault_on_calls([call], fault)
    }

    /// Stops at the first call beyond `LAST_CALL`.
    pub(super) fn with_fault_on_calls(mut self, calls: impl IntoIterator<Item = u32>, fault: InjectedFault) -> Self {
        for call in calls.into_iter().take_while(|call| *call <= LAST_CALL) {
            fault.apply(self.plan.call_mut(Call::new(call)));
        }
        self
    }

    pub(super) fn with_fault_on_every_call(self, fault: InjectedFault) -> Self {
        self.with_fault_from_call(1, fault)
    }

    /// Adds a fault to this call and all later ones.
    pub(super) fn with_fault_from_call(self, first: u32, fault: InjectedFault) -> Self {
        self.with_fault_on_calls(first..=LAST_CALL, fault)
    }

    /// Loses the first `LOOKUPS_MAX` lookups, so that they cannot tell the client what has happened.
    pub(super) fn with_lost_lookups(mut self) -> Self {
        let lost = |lookup| LookupFault { request: MessageDelivery::Lost, ..LookupFault::none(Call::new(lookup)) };
        self.plan.lookups = (1..=LOOKUPS_MAX).map(lost).collect();
        self
    }

    pub(super) fn with_circumstance(self, circumstance: Circumstance) -> Self {
        Self { spec: self.spec.edited(|scenario| scenario.add_circumstance(circumstance)), ..self }
    }

    pub(super) fn with_key(self, key: KeySource) -> Self {
        Self { spec: self.spec.edited(|scenario| scenario.strategy.set_key(key)), ..self }
    }

    pub(super) fn with_crash(self, crash: Crash) -> Self {
        let spec = self.spec.edited(|scenario| {
            scenario.strategy.crash = Some(crash);
            // With a crash, the strategy is no longer the preset whose name it has.
            scenario.rename_changed_presets();
        });
        Self { spec, ..self }
    }

    pub(super) fn affects_verdict_if(self, affects_verdict: bool) -> Self {
        Self { affects_verdict, ..self }
    }

    pub(super) fn for_illustration_only(self) -> Self {
        self.affects_verdict_if(false)
    }

    pub(super) fn reported_as(self, trigger: Trigger) -> Self {
        Self { trigger, ..self }
    }

    /// Runs the witness for the check of `checked_spec`, with each delay replaced by the nearest one that `bounds`
    /// allows.
    pub(in crate::search) fn run_within(
        mut self,
        bounds: &Bounds,
        checked_spec: &RunSpec,
    ) -> Result<Trace, WitnessError> {
        let has_copy = self.plan.calls.iter().any(|fault| matches!(fault.request, RequestDelivery::Copied { .. }));
        let needs_excluded_copy = has_copy && !bounds.kinds.contains(&FaultKind::Copied);
        if !self.affects_verdict || needs_excluded_copy {
            return Err(WitnessError::OutsideCheck);
        }
        for delay in self.delays_mut() {
            *delay = bounds.delays.nearest_allowed(*delay, checked_spec);
        }
        self.run()
    }

    /// Runs it with its full delays, and extends the simulation so that every late message arrives. `None` if it is
    /// not a valid run, or has too many events.
    pub(super) fn run_ignoring_search_limits(mut self) -> Option<Trace> {
        let longest = self.delays_mut().map(|delay| *delay).max().unwrap_or_default();
        let settings = self.spec.settings();
        self.spec = self.spec.with_horizon_for(capped_to_max_duration(longest + settings.network.latency));
        self.run().ok()
    }

    fn delays_mut(&mut self) -> impl Iterator<Item = &mut SimDuration> {
        self.plan.calls.iter_mut().filter_map(|fault| match &mut fault.request {
            RequestDelivery::Once(MessageDelivery::Delayed(delay)) | RequestDelivery::Copied { apart: delay, .. } => {
                Some(delay)
            }
            RequestDelivery::Once(_) | RequestDelivery::Leased { .. } | RequestDelivery::Refused => None,
        })
    }

    fn run(self) -> Result<Trace, WitnessError> {
        // A witness may add a rewording to any policy, but not every kind of key allows one.
        let is_invalid = self.spec.rewording().is_some() && self.spec.check().is_err();
        if is_invalid {
            return Err(WitnessError::InvalidScenario);
        }

        let run = with_fault_plan(&self.spec, self.plan).simulate()?;
        // A run that does harm may be shown to the user, so drop its faults on calls that were never made.
        if is_duplicate_or_false_report(run.worst()) { Ok(without_unused_faults(&run)?) } else { Ok(run) }
    }
}

/// Whether the agent causes no effect even if nothing fails, as when it omits a key that the service requires.
pub(super) fn has_no_effect_without_faults(profile: &AgentProfile) -> bool {
    Witness::of_profile(profile).run_ignoring_search_limits().is_some_and(|run| run.tally().charges == 0)
}

fn without_unused_faults(run: &Trace) -> Result<Trace, TooManyEvents> {
    let sent = MessageCount::of(run);
    let shortened = run.spec().edited(|scenario| {
        scenario.fault.plan.calls.retain(|fault| fault.call.get() <= sent.calls);
        scenario.fault.plan.lookups.retain(|fault| fault.lookup.get() <= sent.lookups);
    });
    shortened.simulate()
}
