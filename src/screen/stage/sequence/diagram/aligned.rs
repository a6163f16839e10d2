//! The diagrams of several runs on one time axis. A row has the same time in all of them.
//!
//! Each run is first laid out alone. The shared *axis* then gives each instant as many rows as the busiest run needs,
//! and every run's rows move to their places on it:
//!
//! ```text
//! axis    run 1           run 2
//! 00:30   timed out       timed out
//! 00:31   model rewords   attempt 2
//! 00:31   attempt 2                     run 2 needs only one row at 00:31, so this one is blank
//! ```

mod placement;
mod selection;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use placement::move_onto_axis;
use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::Trace;
use selection::{Detail, UnalignedRun};

use super::spacing::{Spacing, wait_threshold};
use super::{Diagram, Row, RowKind, RowOptions};

pub(in crate::stage::sequence) struct AlignedDiagrams {
    /// The times and the waits, without any entries.
    pub(in crate::stage::sequence) axis: Diagram,
    pub(in crate::stage::sequence) runs: Vec<Diagram>,
}

/// The most rows that any run needs at each instant.
type RowsPerInstant = BTreeMap<Time, usize>;

impl AlignedDiagrams {
    /// The most spacious diagrams that fit in `height` rows. Of long runs, only the part around `now` is laid out.
    pub(in crate::stage::sequence) fn fitted(runs: &[(&Trace, RowOptions)], height: usize, now: Time) -> Self {
        let mut runs: Vec<UnalignedRun<'_>> =
            runs.iter().map(|(trace, options)| UnalignedRun::new(trace, *options, height, now)).collect();
        let period = common_period(&runs);
        // Only a longer pause is drawn as a wait. A run's threshold is normally its network latency.
        let wait_threshold = runs.iter().map(|run| wait_threshold(run.trace)).max().unwrap_or_default();

        let covers_whole_runs = runs.iter().all(|run| !run.diagram.starts_midway && !run.diagram.ends_midway);
        if covers_whole_runs {
            // Take the most detail that fits in compact spacing, and then spread its rows over the height.
            for detail in Detail::MOST_TO_LEAST {
                let instants = select_and_count_rows(&mut runs, &period, detail);
                let axis_with = |spacing| axis_rows(&instants, spacing, wait_threshold);
                if axis_with(Spacing::COMPACT).len() <= height {
                    let longest_wait = longest_interval(&instants).filter(|interval| *interval > wait_threshold);
                    let spacing = Spacing::best_for_height(height, longest_wait, |spacing| axis_with(spacing).len());
                    return Self::on_axis(runs, &period, axis_with(spacing), spacing);
                }
            }
        }

        // The runs have to scroll.
        let instants = select_and_count_rows(&mut runs, &period, Detail::LEAST);
        Self::on_axis(runs, &period, axis_rows(&instants, Spacing::COMPACT, wait_threshold), Spacing::COMPACT)
    }

    fn on_axis(runs: Vec<UnalignedRun<'_>>, period: &RangeInclusive<Time>, rows: Vec<Row>, spacing: Spacing) -> Self {
        let axis = Diagram {
            rows,
            spacing,
            starts_midway: runs.iter().any(|run| run.diagram.starts_midway),
            ends_midway: runs.iter().any(|run| run.diagram.ends_midway),
            ..Diagram::default()
        };
        let runs = runs.into_iter().map(|run| move_onto_axis(run.diagram, &run.selected_rows, &axis, period)).collect();
        Self { axis, runs }
    }
}

/// The period that all the diagrams cover. The diagram of a long run can start or end *midway* through that run. If one
/// covers 01:00 to 05:00 and another 02:00 to 06:00, the period is 02:00 to 05:00. A run that really ends sooner than
/// the others does not limit the period.
fn common_period(runs: &[UnalignedRun<'_>]) -> RangeInclusive<Time> {
    let first_rows = runs.iter().filter(|run| run.diagram.starts_midway).filter_map(|run| run.diagram.rows.first());
    let last_rows = runs.iter().filter(|run| run.diagram.ends_midway).filter_map(|run| run.diagram.rows.last());
    let end_of_time = Time::from_ms(u64::MAX);
    let start = first_rows.map(|row| row.at).max().unwrap_or(Time::ZERO);
    let end = last_rows.map(|row| row.at).min().unwrap_or(end_of_time);
    start..=end
}

/// The longest time between two successive instants.
fn longest_interval(instants: &RowsPerInstant) -> Option<SimDuration> {
    instants.keys().zip(instants.keys().skip(1)).map(|(from, until)| until.since(*from)).max()
}

fn select_and_count_rows(
    runs: &mut [UnalignedRun<'_>],
    period: &RangeInclusive<Time>,
    detail: Detail,
) -> RowsPerInstant {
    let mut instants = RowsPerInstant::new();
    for run in runs {
        run.select_rows(period, detail);

        let rows = &run.diagram.rows;
        for at_one_instant in run.selected_rows.chunk_by(|one, next| rows[*one].at == rows[*next].at) {
            let most = instants.entry(rows[at_one_instant[0]].at).or_default();
            *most = at_one_instant.len().max(*most);
        }
    }
    instants
}

/// Empty rows for the instants, with the waits and the spacing between them.
fn axis_rows(instants: &RowsPerInstant, spacing: Spacing, wait_threshold: SimDuration) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut previous: Option<Time> = None;
    for (&at, &row_count) in instants {
        match previous {
            None => rows.extend([Row::empty(at, RowKind::Filler)].repeat(spacing.margin)),
            Some(from) if at.since(from) > wait_threshold => rows.extend(spacing.scale.rows_for_wait(from, at)),
            Some(from) => rows.extend([Row::empty(from, RowKind::Filler)].repeat(spacing.before_event)),
        }
        rows.extend([Row::empty(at, RowKind::Event)].repeat(row_count));
        previous = Some(at);
    }
    rows
}
