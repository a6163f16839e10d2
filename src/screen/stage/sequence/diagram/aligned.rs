//! The diagrams of several runs on one time axis. A row has the same time in all of them.
//!
//! Each run is first laid out alone. The shared *axis* then gives each instant as many rows as the busiest run needs,
//! and every run's rows move to their places on it. If one run has two rows at 00:31 and another has one, the second
//! gets a blank row there.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::{Payload, Trace};

use super::builder::Builder;
use super::spacing::{Spacing, longest_pause};
use super::{AgentEntry, Agents, Diagram, Request, Row, RowKind, Script, Wire, window};
use crate::runs::clock::events_until;

/// Side by side, most events get a row of their own, so this many events per row are enough to fill the height.
const EVENTS_PER_ROW: usize = 2;

pub(in crate::stage::sequence) struct Aligned {
    /// The times and the waits, without any entries.
    pub(in crate::stage::sequence) axis: Diagram,
    pub(in crate::stage::sequence) runs: Vec<Diagram>,
}

/// The most rows that any run needs at each instant.
type Heights = BTreeMap<Time, usize>;

/// Which rows are kept. The least important are left out before the runs have to scroll.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Detail {
    All,
    /// Without the quick responses that arrive after the agent has stopped waiting.
    WithoutUnread,
    /// Also without the row in which the model rewords. The next row still says which words are sent.
    Bare,
}

impl Aligned {
    /// The most spacious diagrams that fit in `height` rows. Of long runs, only the part around `now` is laid out.
    pub(in crate::stage::sequence) fn fitted(runs: &[(&Trace, Script)], height: usize, now: Time) -> Self {
        let traces: Vec<&Trace> = runs.iter().map(|(trace, _)| *trace).collect();
        let own: Vec<Diagram> = runs.iter().map(|(trace, script)| own_diagram(trace, *script, height, now)).collect();
        let period = common_period(&own);
        let pause = traces.iter().map(|trace| longest_pause(trace)).max().unwrap_or_default();
        let is_whole = own.iter().all(|diagram| diagram.earlier.is_none() && !diagram.continues);

        if is_whole {
            for detail in [Detail::All, Detail::WithoutUnread, Detail::Bare] {
                let shown = shown_rows(&traces, &own, &period, detail);
                let heights = heights(&own, &shown);
                if axis(&heights, Spacing::COMPACT, pause).len() <= height {
                    let longest_wait = longest_interval(&heights).filter(|interval| *interval > pause);
                    let spacing =
                        Spacing::filling(height, longest_wait, |spacing| axis(&heights, spacing, pause).len());
                    return Self::new(own, &shown, axis(&heights, spacing, pause), spacing);
                }
            }
        }

        // The runs have to scroll.
        let shown = shown_rows(&traces, &own, &period, Detail::Bare);
        let axis_rows = axis(&heights(&own, &shown), Spacing::COMPACT, pause);
        Self::new(own, &shown, axis_rows, Spacing::COMPACT)
    }

    /// Puts the `shown` rows of each run's own diagram on one axis.
    fn new(own: Vec<Diagram>, shown: &[Vec<usize>], axis_rows: Vec<Row>, spacing: Spacing) -> Self {
        let period = common_period(&own);
        let axis = Diagram {
            rows: axis_rows,
            spacing,
            earlier: own.iter().find_map(|diagram| diagram.earlier),
            continues: own.iter().any(|diagram| diagram.continues),
            ..Diagram::default()
        };
        let runs = own.into_iter().zip(shown).map(|(diagram, shown)| on_axis(diagram, shown, &axis, &period));
        Self { runs: runs.collect(), axis }
    }
}

fn own_diagram(trace: &Trace, script: Script, height: usize, now: Time) -> Diagram {
    let request = Request { trace, until: trace.end(), script, hidden: &[], is_narrow: true };
    let events = trace.event_count();
    let reach = EVENTS_PER_ROW * height.max(1);
    let mut range = 0..events;
    if events > 2 * reach {
        // Nothing after the clock is drawn, so a few later events are enough to place the next rows.
        let around = window(trace, events, reach, now);
        range = around.start..around.end.min(events_until(trace, now) + reach / 8 + 1);
    }
    Builder::build(request, range)
}

/// The period that the diagram of every run covers.
fn common_period(diagrams: &[Diagram]) -> RangeInclusive<Time> {
    let starts = diagrams.iter().filter(|diagram| diagram.earlier.is_some()).filter_map(|diagram| diagram.rows.first());
    let ends = diagrams.iter().filter(|diagram| diagram.continues).filter_map(|diagram| diagram.rows.last());
    let start = starts.map(|row| row.at).max().unwrap_or(Time::ZERO);
    start..=ends.map(|row| row.at).min().unwrap_or(Time::from_ms(u64::MAX))
}

/// For each run, the indices of the rows that it shows.
fn shown_rows(
    traces: &[&Trace],
    diagrams: &[Diagram],
    period: &RangeInclusive<Time>,
    detail: Detail,
) -> Vec<Vec<usize>> {
    let mut shown = Vec::new();
    for (trace, diagram) in traces.iter().zip(diagrams) {
        let in_period = (0..diagram.rows.len()).filter(|index| period.contains(&diagram.rows[*index].at));
        shown.push(in_period.filter(|index| is_kept(trace, diagram, &diagram.rows[*index], detail)).collect());
    }
    shown
}

fn is_kept(trace: &Trace, diagram: &Diagram, row: &Row, detail: Detail) -> bool {
    match (row.agent_entry(), row.wire) {
        (Some(AgentEntry::Call { .. }), _) => detail != Detail::Bare,
        // The ledger's side has already given the lookup's result.
        (Some(AgentEntry::Received(id)), Some(Wire::Whole(_))) => {
            !matches!(trace.message(id).payload, Payload::Finding { .. })
        }
        (None, Some(Wire::Whole(id))) if diagram.ignored.contains(&id) => detail == Detail::All,
        _ => true,
    }
}

/// The longest time between two successive instants.
fn longest_interval(heights: &Heights) -> Option<SimDuration> {
    heights.keys().zip(heights.keys().skip(1)).map(|(from, until)| until.since(*from)).max()
}

fn heights(diagrams: &[Diagram], shown: &[Vec<usize>]) -> Heights {
    let mut heights = Heights::new();
    for (diagram, shown) in diagrams.iter().zip(shown) {
        for rows in shown.chunk_by(|one, next| diagram.rows[*one].at == diagram.rows[*next].at) {
            let most = heights.entry(diagram.rows[rows[0]].at).or_default();
            *most = rows.len().max(*most);
        }
    }
    heights
}

/// Empty rows for the instants, with the waits and the spacing between them.
fn axis(heights: &Heights, spacing: Spacing, longest_pause: SimDuration) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut previous: Option<Time> = None;
    for (&at, &height) in heights {
        match previous {
            None => rows.extend([Row::empty(at, RowKind::Filler)].repeat(spacing.margin)),
            Some(from) if at.since(from) > longest_pause => rows.extend(spacing.wait(from, at)),
            Some(from) => rows.extend([Row::empty(from, RowKind::Filler)].repeat(spacing.before_event)),
        }
        rows.extend([Row::empty(at, RowKind::Event)].repeat(height));
        previous = Some(at);
    }
    rows
}

/// What the agents of a run do after its events at this time.
fn agents_after(diagram: &Diagram, at: Time) -> Agents {
    let next = diagram.rows.get(diagram.rows.partition_point(|row| row.at <= at));
    next.map_or(diagram.end.1, |row| row.agents)
}

/// Moves the `shown` rows of a diagram to their places on the axis.
fn on_axis(mut diagram: Diagram, shown: &[usize], axis: &Diagram, period: &RangeInclusive<Time>) -> Diagram {
    let mut rows = axis.rows.clone();
    let mut places: Vec<Option<usize>> = vec![None; diagram.rows.len()];
    let mut place = 0;
    for &index in shown {
        let row = diagram.rows[index];
        while rows[place].kind != RowKind::Event || rows[place].at < row.at {
            place += 1;
        }
        rows[place] = row;
        places[index] = Some(place);
        place += 1;
    }

    for row in rows.iter_mut().filter(|row| row.agent.is_none()) {
        row.agents = agents_after(&diagram, row.at);
    }

    // A lane is the vertical line of a slow message. Its `bottom` is the row in which it lands.
    for lane in &mut diagram.lanes {
        let has_landed = lane.bottom.is_some_and(|bottom| diagram.rows[bottom].at < *period.start());
        let has_not_left = lane.top.is_some_and(|top| diagram.rows[top].at > *period.end());
        // A lane outside the period starts below the last row, and so is never drawn.
        lane.top = if has_landed || has_not_left { Some(rows.len()) } else { lane.top.and_then(|top| places[top]) };
        lane.bottom = lane.bottom.and_then(|bottom| places[bottom]);
    }

    let earlier = diagram.earlier_than(diagram.rows.partition_point(|row| row.at < *period.start()));
    Diagram { rows, spacing: axis.spacing, earlier, ..diagram }
}
