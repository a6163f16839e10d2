//! Chooses the gaps to compress and their widths, so that a longer interval is never narrower than a shorter one.
//!
//! Scales are tried from the largest down. At each, the folds start as narrow as their labels allow and are widened
//! until the intervals are in order. The first scale at which they fit wins. An axis without folds is always in order.
//!
//! A *fold* is a compressed gap between two events. For example, a folded wait of 90 s that is narrower than an attempt
//! of 30 s is *out of order*.

use retryscope_core::model::{SimDuration, Time};

use super::intervals::{Interval, Intervals};
use super::scale::{COLUMN, Scale, share};
use crate::widgets::lines::approximately;

/// The width that lets a typical message carry its label.
pub(super) const MESSAGE_COLUMNS: u64 = 12;
/// The columns of a fold besides its duration: an effect's id at its start, the two fold symbols and the gaps.
const PADDING_COLUMNS: u64 = 9;
/// The share of the axis that is kept for making long folds visibly wider than short ones, in percent.
const RESERVE_PERCENT: u64 = 20;
/// Widening one fold can put another out of order. A scale that is not in order after this many passes is given up.
const PASSES_MAX: usize = 12;
/// Differences in width up to this are rounding errors.
const ROUNDING: u64 = 4;

/// A compressed gap. Widths are in units of [`COLUMN`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Fold {
    pub(super) gap: Interval,
    pub(super) width: u64,
    /// How much narrower it is than at full scale.
    pub(super) saved: u64,
}

impl Fold {
    /// Widens the fold by up to `wanted`, but not beyond full scale. Returns how much it grew.
    fn widen(&mut self, wanted: u64) -> u64 {
        let added = wanted.min(self.saved);
        self.width += added;
        self.saved -= added;
        added
    }
}

/// A scale and its folds that fill `columns`. `None` if folding would gain too little.
pub(super) fn fit(intervals: &Intervals, columns: u64) -> Option<(Scale, Vec<Fold>)> {
    if intervals.foldable.is_empty() {
        return None;
    }
    let room = columns * COLUMN;
    let whole = Interval { from: Time::ZERO, until: intervals.end };
    let narrowest: Vec<u64> = intervals
        .foldable
        .iter()
        .map(|gap| (approximately(gap.duration()).len() as u64 + PADDING_COLUMNS) * COLUMN)
        .collect();
    let mut worthwhile = scales(intervals.typical).take_while(|scale| scale.width(whole.duration()) > room * 3 / 2);
    worthwhile.find_map(|scale| {
        let fold = |(gap, width): (&Interval, &u64)| {
            Some(Fold { gap: *gap, width: *width, saved: scale.width(gap.duration()).checked_sub(*width)? })
        };
        let mut folds: Vec<Fold> = intervals.foldable.iter().zip(&narrowest).filter_map(fold).collect();
        for _ in 0..PASSES_MAX {
            let used = width(whole, scale, &folds);
            if used > room * (100 - RESERVE_PERCENT) / 100 {
                return None;
            }
            if !widen_out_of_order(&intervals.drawn, scale, &mut folds) {
                spread(room - used, &mut folds);
                folds.retain(|fold| fold.saved > 0);
                return Some((scale, folds));
            }
        }
        None
    })
}

/// Ever smaller scales, starting with one at which a typical message can carry its label.
fn scales(typical: SimDuration) -> impl Iterator<Item = Scale> {
    std::iter::successors(Some(Scale { step: typical, columns: MESSAGE_COLUMNS }), |Scale { step, columns }| {
        Some(match columns {
            ..=2 => Scale { step: SimDuration::ms(step.as_ms() * 2), columns: 3 },
            _ => Scale { step: *step, columns: columns - 1 },
        })
    })
}

fn width(interval: Interval, scale: Scale, folds: &[Fold]) -> u64 {
    let saved: u64 = folds.iter().filter(|fold| interval.contains(fold.gap)).map(|fold| fold.saved).sum();
    scale.width(interval.duration()).saturating_sub(saved)
}

/// Widens the folds of each interval that is narrower than a shorter one. Returns whether there was any.
fn widen_out_of_order(shortest_first: &[Interval], scale: Scale, folds: &mut [Fold]) -> bool {
    let mut has_widened = false;
    let mut widest_so_far = 0;
    for interval in shortest_first {
        let own = width(*interval, scale, folds);
        if own + ROUNDING < widest_so_far {
            has_widened = true;
            let mut missing = widest_so_far - own;
            let mut inside: Vec<&mut Fold> = folds.iter_mut().filter(|fold| interval.contains(fold.gap)).collect();
            inside.sort_by_key(|fold| std::cmp::Reverse(fold.gap.duration()));
            for fold in inside {
                missing -= fold.widen(missing);
            }
        }
        widest_so_far = widest_so_far.max(own);
    }
    has_widened
}

/// Shares `spare` among the folds, so that each regains the same fraction of the width that it saved. The intervals are
/// in order now and at full scale, and their widths change linearly in between, so they stay in order.
fn spread(spare: u64, folds: &mut [Fold]) {
    let saved: u64 = folds.iter().map(|fold| fold.saved).sum();
    for fold in folds {
        fold.widen(share(spare, fold.saved, saved));
    }
}
