//! Chooses which gaps of a horizontal time axis to compress, and by how much.
//!
//! Such a gap is a [fold](super::axis). An *interval* is any period that is drawn, such as a message, an attempt or a
//! wait. Folding must keep the run's intervals *in order*: a longer interval is never narrower than a shorter one. For
//! example, if an attempt of 30 s takes 20 columns, a folded wait of 90 s needs at least 20 too.
//!
//! Scales are tried from the largest down. At each, the folds start as narrow as their labels allow and are widened
//! until the intervals are in order. The first scale at which they fit wins. An axis without folds is always in order.
//!
//! Every width is in *units*, unless its name says columns. A column has [`UNITS_PER_COLUMN`] units.

use retryscope_core::model::SimDuration;

use super::intervals::{Interval, Intervals};
use super::scale::{Scale, UNITS_PER_COLUMN, mul_div};
use crate::widgets::lines::short_duration;

/// The width that lets a typical message carry its label.
pub(super) const MESSAGE_COLUMNS: u64 = 12;
/// The columns that a fold needs besides its label, such as `90 s`: an effect's ID, two fold symbols and spaces.
const PADDING_COLUMNS: u64 = 9;
/// The share of the axis that is kept for making long folds visibly wider than short ones, in percent.
const RESERVE_PERCENT: u64 = 20;
/// Widening one fold can put another out of order. A scale that is not in order after this many passes is given up.
const PASSES_MAX: usize = 12;
/// Differences in width up to this are rounding errors.
const ROUNDING_TOLERANCE: u64 = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Fold {
    pub(super) gap: Interval,
    pub(super) width: u64,
    /// How much narrower it is than the unfolded gap.
    pub(super) saved: u64,
}

impl Fold {
    /// Compresses a gap to `width`. `None` if the unfolded gap is already narrower than that.
    fn new(gap: Interval, width: u64, scale: Scale) -> Option<Self> {
        let saved = scale.units_of(gap.duration()).checked_sub(width)?;
        Some(Self { gap, width, saved })
    }

    /// Widens the fold by up to `wanted`, but not beyond the unfolded gap. Returns how much it grew.
    fn widen(&mut self, wanted: u64) -> u64 {
        let added = wanted.min(self.saved);
        self.width += added;
        self.saved -= added;
        added
    }
}

/// A scale and its folds that fill `columns`. `None` if folding would gain too little, or if no scale fits.
pub(super) fn fit(intervals: &Intervals, columns: u64) -> Option<(Scale, Vec<Fold>)> {
    if intervals.foldable.is_empty() {
        return None;
    }
    let axis_width = columns * UNITS_PER_COLUMN;
    let min_widths: Vec<u64> = intervals
        .foldable
        .iter()
        .map(|gap| (short_duration(gap.duration()).len() as u64 + PADDING_COLUMNS) * UNITS_PER_COLUMN)
        .collect();

    // Folding is worthwhile only at a scale at which the unfolded run is over 1.5 times as wide as the axis.
    shrinking_scales(intervals.typical_gap)
        .take_while(|scale| scale.units_of(intervals.whole_run().duration()) > axis_width * 3 / 2)
        .find_map(|scale| Some((scale, folds_at_scale(intervals, &min_widths, scale, axis_width)?)))
}

/// The folds that keep the intervals in order, if they fit. `min_widths` has an entry for each foldable gap.
fn folds_at_scale(intervals: &Intervals, min_widths: &[u64], scale: Scale, axis_width: u64) -> Option<Vec<Fold>> {
    let gaps = intervals.foldable.iter().zip(min_widths);
    let mut folds: Vec<Fold> = gaps.filter_map(|(gap, width)| Fold::new(*gap, *width, scale)).collect();

    for _ in 0..PASSES_MAX {
        let used_width = folded_width(intervals.whole_run(), scale, &folds);
        if used_width > axis_width * (100 - RESERVE_PERCENT) / 100 {
            return None;
        }
        let was_out_of_order = widen_out_of_order(&intervals.drawn, scale, &mut folds);
        if !was_out_of_order {
            share_spare_width(axis_width - used_width, &mut folds);
            folds.retain(|fold| fold.saved > 0);
            return Some(folds);
        }
    }
    None
}

/// Ever smaller scales, starting with one at which a typical gap between events can hold a message's label.
/// For a typical gap of 1 s, they give 12, 11, and so on down to 2 columns per 1 s, then 3 and 2 columns per 2 s,
/// then 3 and 2 per 4 s.
fn shrinking_scales(typical_gap: SimDuration) -> impl Iterator<Item = Scale> {
    std::iter::successors(Some(Scale { step: typical_gap, columns: MESSAGE_COLUMNS }), |Scale { step, columns }| {
        Some(match columns {
            ..=2 => Scale { step: SimDuration::ms(step.as_ms() * 2), columns: 3 },
            _ => Scale { step: *step, columns: columns - 1 },
        })
    })
}

fn folded_width(interval: Interval, scale: Scale, folds: &[Fold]) -> u64 {
    let saved: u64 = folds.iter().filter(|fold| interval.contains(fold.gap)).map(|fold| fold.saved).sum();
    scale.units_of(interval.duration()).saturating_sub(saved)
}

/// Widens the folds of each interval that is narrower than a shorter one. Returns whether there was any.
fn widen_out_of_order(shortest_first: &[Interval], scale: Scale, folds: &mut [Fold]) -> bool {
    let mut has_widened = false;
    let mut widest_so_far = 0;
    for interval in shortest_first {
        let width = folded_width(*interval, scale, folds);
        if width + ROUNDING_TOLERANCE < widest_so_far {
            has_widened = true;
            let mut missing = widest_so_far - width;
            let mut inside: Vec<&mut Fold> = folds.iter_mut().filter(|fold| interval.contains(fold.gap)).collect();
            inside.sort_by_key(|fold| std::cmp::Reverse(fold.gap.duration()));
            for fold in inside {
                missing -= fold.widen(missing);
            }
        }
        widest_so_far = widest_so_far.max(width);
    }
    has_widened
}

/// Shares `spare` among the folds, so that each regains the same fraction of the width that it saved. The intervals are
/// in order now, and also when fully unfolded. Their widths change linearly in between, so they stay in order.
fn share_spare_width(spare: u64, folds: &mut [Fold]) {
    let saved: u64 = folds.iter().map(|fold| fold.saved).sum();
    for fold in folds {
        fold.widen(mul_div(spare, fold.saved, saved));
    }
}
