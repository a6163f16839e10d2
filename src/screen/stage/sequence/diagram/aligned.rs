//! The diagrams of several runs on one time axis. A row has the same time in all of them.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::builder::Builder;
use super::spacing::{Spacing, longest_pause};
use super::{AgentEntry, Agents, Diagram, Request, Row, RowKind, Script, Wire, window};
use crate::model::{SimDuration, Time};
use crate::runs::clock::events_until;
use crate::trace::{Payload, Trace};

/// A narrow run gives most events a row, so this many per row fill its stage.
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
    /// Without the prompt responses that nobody reads.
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
        let select = |detail| {
            let shown = traces.iter().zip(&own).map(|(trace, diagram)| shown_rows(trace, diagram, &period, detail));
            let shown: Vec<Vec<usize>> = shown.collect();
            (heights(&own, &shown), shown)
        };
        let fits = |heights: &Heights, spacing| axis(heights, spacing, pause).len() <= height;
        let is_whole = own.iter().all(|diagram| diagram.earlier.is_none() && !diagram.continues);
        let details = [Detail::All, Detail::WithoutUnread, Detail::Bare].into_iter().filter(|_| is_whole);
        let fitting = details.map(select).find(|(heights, _)| fits(heights, Spacing::COMPACT));
        let spacing = fitting.as_ref().map_or(Spacing::COMPACT, |(heights, _)| {
            let pauses = heights.keys().zip(heights.keys().skip(1)).map(|(from, until)| until.since(*from));
            let longest_wait = pauses.max().filter(|longest| *longest > pause);
            Spacing::filling(height, longest_wait, |spacing| axis(heights, spacing, pause).len())
        });
        let (heights, shown) = fitting.unwrap_or_else(|| select(Detail::Bare));
        let axis = Diagram {
            rows: axis(&heights, spacing, pause),
            spacing,
            earlier: own.iter().find_map(|diagram| diagram.earlier),
            continues: own.iter().any(|diagram| diagram.continues),
            ..Diagram::default()
        };
        let runs = own.into_iter().zip(&shown).map(|(diagram, shown)| on_axis(diagram, shown, &axis, &period));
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

/// The indices of the rows that a narrow run shows.
fn shown_rows(trace: &Trace, diagram: &Diagram, period: &RangeInclusive<Time>, detail: Detail) -> Vec<usize> {
    let is_shown = |row: &Row| match (row.agent.map(|cell| cell.entry), row.wire) {
        (Some(AgentEntry::Call { .. }), _) => detail != Detail::Bare,
        // The ledger's side has already given the lookup's result.
        (Some(AgentEntry::Received(id)), Some(Wire::Whole(_))) => {
            !matches!(trace.message(id).payload, Payload::Finding { .. })
        }
        (None, Some(Wire::Whole(id))) if diagram.ignored.contains(&id) => detail == Detail::All,
        _ => true,
    };
    let is_shown = |row: &Row| period.contains(&row.at) && is_shown(row);
    (0..diagram.rows.len()).filter(|index| is_shown(&diagram.rows[*index])).collect()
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
    for lane in &mut diagram.lanes {
        let time_of = |index: Option<usize>| index.map(|index| diagram.rows[index].at);
        let has_landed = time_of(lane.bottom).is_some_and(|at| at < *period.start());
        let has_not_left = time_of(lane.top).is_some_and(|at| at > *period.end());
        // A lane outside the period starts below the last row, and so is never drawn.
        lane.top = if has_landed || has_not_left { Some(rows.len()) } else { lane.top.and_then(|top| places[top]) };
        lane.bottom = lane.bottom.and_then(|bottom| places[bottom]);
    }

    let earlier = diagram.earlier_than(diagram.rows.partition_point(|row| row.at < *period.start()));
    Diagram { rows, spacing: axis.spacing, earlier, ..diagram }
}
