//! Collects the intervals that a timeline draws, such as attempts and waits, so that its axis can scale them.
//!
//! No screen draws this timeline any more, but its `Axis` is released.
//!
//! A *gap* is a stretch of time in which nothing starts or ends. The axis may [fold](super::folds) a long gap.
//!
//! A very long run is only approximated, from its [`IdlePeriods`]: its longest gaps between events.

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::{EventKind, IdlePeriods, Snapshot, Trace};

/// Runs with more events than this are not read event by event, so that a frame's cost does not grow with the run.
const EVENTS_MAX: usize = 400;
/// A gap may be folded if it is this many times as long as the typical gap.
const FOLD_RATIO: u64 = 5;
/// The duration that `Axis` gives to the whole timeline if its run takes no time. The name is released.
pub const WHOLE_MIN: SimDuration = SimDuration::secs(10);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Interval {
    pub(super) from: Time,
    pub(super) until: Time,
}

impl Interval {
    pub(super) fn duration(self) -> SimDuration {
        self.until - self.from
    }

    pub(super) fn contains(self, other: Self) -> bool {
        self.from <= other.from && other.until <= self.until
    }
}

/// The input of an axis.
pub(super) struct Intervals {
    pub(super) end: Time,
    /// Slightly below the median gap between events, which in most runs is the network latency.
    pub(super) typical_gap: SimDuration,
    /// The long gaps between events, in time order.
    pub(super) foldable: Vec<Interval>,
    /// Shortest first. The axis must never draw a longer one narrower than a shorter one.
    /// No interval starts or ends inside a foldable gap.
    pub(super) drawn: Vec<Interval>,
    /// Whether a reported status needs room after the last instant.
    pub(super) ends_with_report: bool,
}

impl Intervals {
    /// The messages, attempts, lookups, waits and gaps of runs on one clock. `idle` must describe the same runs.
    pub(super) fn of_runs(runs: &[&Trace], idle: &IdlePeriods, end: Time) -> Self {
        if runs.iter().map(|run| run.event_count()).sum::<usize>() > EVENTS_MAX {
            return Self::of_idle_periods(idle, end);
        }

        let mut run_intervals = Vec::new();
        for run in runs {
            append_intervals(run, &mut run_intervals);
        }
        for interval in &mut run_intervals {
            *interval = Interval { from: interval.from.min(end), until: interval.until.min(end) };
        }

        // An interval of zero length, such as a key's expiry, ends a gap, but has no width to draw.
        let gaps = gaps_between_endpoints(&run_intervals, end);
        let mut drawn: Vec<_> = run_intervals.into_iter().filter(|interval| interval.from < interval.until).collect();
        drawn.extend(&gaps);
        drawn.sort_unstable_by_key(|interval| (interval.duration(), interval.from));
        drawn.dedup();

        let typical_gap = typical_duration(&gaps);
        let mut last_events = runs.iter().flat_map(|run| run.events_at(end));
        let ends_with_report = last_events.any(|event| matches!(event.what, EventKind::Reported(_)));
        let foldable = gaps.into_iter().filter(|gap| is_long(*gap, typical_gap)).collect();
        Self { end, typical_gap, foldable, drawn, ends_with_report }
    }

    /// A cheap approximation for long runs, which folds at most the longest gap between events.
    ///
    /// Suppose that a run is busy for 10 s, idle for 90 s and busy for 5 s. Only those three intervals are collected.
    /// Even when folded, the gap stays at least as wide as each busy side. So no attempt within a side looks wider.
    pub(super) fn of_idle_periods(idle: &IdlePeriods, end: Time) -> Self {
        let mut gaps: Vec<_> = idle.longest_first().into_iter().map(|(from, until)| Interval { from, until }).collect();
        let last_event_at = idle.last();
        if last_event_at < end {
            gaps.push(Interval { from: last_event_at, until: end });
        }
        // Only the longest gaps are known, so this may overestimate the typical gap.
        let typical_gap = typical_duration(&gaps);

        // The approximation reads no events, so it reserves no room for a final report.
        let unfolded = Self { end, typical_gap, foldable: Vec::new(), drawn: Vec::new(), ends_with_report: false };
        let Some(gap) = gaps.into_iter().max_by_key(|gap| gap.duration()) else { return unfolded };

        let before = Interval { from: Time::ZERO, until: gap.from };
        let after = Interval { from: gap.until, until: end };
        let is_longer_than_both_sides = gap.duration() > before.duration().max(after.duration());
        let is_foldable = is_long(gap, typical_gap) && is_longer_than_both_sides;
        if !is_foldable {
            return unfolded;
        }

        let mut drawn = vec![before, after, gap];
        drawn.sort_unstable_by_key(|interval| interval.duration());
        Self { foldable: vec![gap], drawn, ..unfolded }
    }

    pub(super) const fn whole_run(&self) -> Interval {
        Interval { from: Time::ZERO, until: self.end }
    }
}

/// Appends every interval of a run. The expiry of a key or a lock is an interval of zero length.
fn append_intervals(run: &Trace, intervals: &mut Vec<Interval>) {
    let mut add = |from: Time, until: Time| intervals.push(Interval { from, until: until.max(from) });
    let mut previous_event_at = Time::ZERO;
    for event in run.events() {
        // Add the time since the previous event, so that every event ends a gap.
        add(previous_event_at, event.at);
        previous_event_at = event.at;
        // Skip an attempt, whose `until` is only a deadline. Its real end comes from `final_state`.
        if matches!(event.what, EventKind::AttemptStarted { .. }) {
            continue;
        }
        // A sent message says when it arrives, and a pause when it ends.
        if let Some(until) = event.what.until() {
            add(event.at, until);
        }
    }

    let final_state = Snapshot::at(run, run.end());
    for attempt in final_state.attempts() {
        add(attempt.started_at, attempt.ended.map_or(run.end(), |(at, _)| at));
    }
    for lookup in final_state.lookups() {
        add(lookup.asked_at, lookup.ended.map_or(run.end(), |(at, _)| at));
    }
    for outage in &run.scenario().fault.plan.outages {
        add(Time::ZERO + outage.from, Time::ZERO + outage.until);
    }
    for (at, _) in run.expiries(run.end()) {
        add(*at, *at);
    }
}

/// Cuts the time up to `end` wherever an interval starts or ends, and returns the pieces in time order.
fn gaps_between_endpoints(intervals: &[Interval], end: Time) -> Vec<Interval> {
    let mut instants: Vec<Time> = intervals.iter().flat_map(|interval| [interval.from, interval.until]).collect();
    instants.extend([Time::ZERO, end]);
    instants.sort_unstable();
    instants.dedup();
    instants.windows(2).map(|pair| Interval { from: pair[0], until: pair[1] }).collect()
}

/// A duration just below the median: about 55 % of the gaps are longer. The exact share is a heuristic.
fn typical_duration(gaps: &[Interval]) -> SimDuration {
    let mut durations: Vec<SimDuration> = gaps.iter().map(|gap| gap.duration()).collect();
    durations.sort_unstable_by_key(|duration| std::cmp::Reverse(*duration));
    let longer_gap_count = durations.len() * 55 / 100;
    durations.get(longer_gap_count).copied().unwrap_or(SimDuration::ms(1))
}

fn is_long(gap: Interval, typical_gap: SimDuration) -> bool {
    gap.duration().as_ms() >= FOLD_RATIO * typical_gap.as_ms()
}
