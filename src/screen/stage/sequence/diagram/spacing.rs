//! Shares out a stage's spare rows between waits, which show time passing, and blank gaps, which stand for no time.
//!
//! On a stage of 24 rows, a run with these four events gets:
//!
//! ```text
//! rows
//!  1   margin
//!  1   00:00 attempt 1
//! 14   a wait, at a scale of 2 s a row: 00:02, 00:04, … 00:28
//!  1   00:30 timed out
//!  2   gap before an exchange
//!  1   attempt 2
//!  1   gap before an event
//!  1   completed
//!  1   margin
//!  1   unused
//! ```
//!
//! A scale is a round duration, such as 1, 2, 3 or 5 s a row. So waits grow in jumps, and usually leave some rows over.
//! At 1 s a row, this wait would need 29 rows.

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::Trace;

use super::{Row, RowKind, WaitRow};

/// The height from which a stage counts as tall, and has more blank rows.
const TALL_HEIGHT_MIN: usize = 18;

const SECOND: u64 = 1_000;
const MINUTE: u64 = 60 * SECOND;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;

/// The durations of a row in milliseconds, from the finest scale to the coarsest.
#[rustfmt::skip]
const SCALES_MS: [u64; 33] = [
    100, 200, 500,
    SECOND, 2 * SECOND, 3 * SECOND, 5 * SECOND, 7_500, 10 * SECOND, 15 * SECOND, 20 * SECOND, 30 * SECOND,
    MINUTE, 2 * MINUTE, 5 * MINUTE, 10 * MINUTE, 15 * MINUTE, 20 * MINUTE, 30 * MINUTE,
    HOUR, 2 * HOUR, 3 * HOUR, 6 * HOUR, 12 * HOUR,
    DAY, 2 * DAY, 5 * DAY, 10 * DAY, 20 * DAY, 50 * DAY, 100 * DAY, 500 * DAY, 5_000 * DAY,
];
/// From this scale on, the axis shows the time of every row of a wait.
const ALL_LABELLED_FROM_MS: u64 = 10 * SECOND;
/// These intervals would put a time on every second or third row, which makes the axis look crowded: 200 ms at
/// 100 ms a row, and 2 s or 3 s at 1 s a row.
const CROWDED_LABEL_INTERVALS_MS: [u64; 3] = [200, 2 * SECOND, 3 * SECOND];
/// A scale finer than a second is used only if no wait is longer than this.
const FRACTIONAL_WAIT_MAX: SimDuration = SimDuration::secs(3);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::stage::sequence) struct Spacing {
    pub(in crate::stage::sequence) scale: WaitScale,
    /// Blank rows above the start of an exchange: an attempt, a lookup or a call of the model.
    pub(super) before_exchange: usize,
    /// Blank rows above any other event.
    pub(super) before_event: usize,
    /// Blank rows at the top. As many stay free at the bottom.
    pub(super) margin: usize,
}

impl Spacing {
    pub(super) const COMPACT: Self =
        Self { scale: WaitScale::ONE_ROW_EACH, before_exchange: 0, before_event: 0, margin: 0 };

    /// The spacing that fills `height` rows best. `rows_with` gives the height of the diagram with a given spacing, and
    /// `longest_wait` is `None` if the run has no wait.
    ///
    /// The spare rows are handed out in the order of the steps below. A step that does not fit is skipped.
    pub(super) fn best_for_height(
        height: usize,
        longest_wait: Option<SimDuration>,
        rows_with: impl Fn(Self) -> usize,
    ) -> Self {
        // The diagram includes the top margin, but not the bottom one.
        let fits = |spacing: Self| rows_with(spacing) + spacing.margin <= height;

        // A lesson may play only the first 30 s of a run. The scale is then chosen for those 30 s, but rows are still
        // built for the rest of the run. Cap each wait, or a later wait of days would get thousands of rows.
        let mut spacing = Self::COMPACT;
        spacing.scale.row_cap = Some(height.max(1));

        // 1. Up to three rows for the longest wait, and then a blank row between exchanges.
        spacing.stretch_waits(longest_wait, 3, fits);
        spacing.widen_if_fits(Self { before_exchange: 1, ..spacing }, fits);

        // 2. On a tall stage, a third of the height for the longest wait, and then a blank row between events.
        if height >= TALL_HEIGHT_MIN && longest_wait.is_some() {
            spacing.stretch_waits(longest_wait, height / 3, fits);
            spacing.widen_if_fits(Self { before_event: 1, before_exchange: 2, ..spacing }, fits);
        }

        // 3. The finest scale that fits, and then margins from the rows that it leaves over.
        spacing.stretch_waits(longest_wait, height, fits);
        spacing.widen_if_fits(Self { margin: 1, ..spacing }, fits);

        // 4. Wider gaps, for the cases that skipped step 2: a short stage, or a run without waits. In a run with waits
        // they grow no larger than in step 2, because a large gap would look like a wait.
        let gap_max = if longest_wait.is_some() { 1 } else { height / 2 };
        for gap in 1..=gap_max {
            // One more row sets exchanges apart from each other. The margins grow a third as fast as the gaps.
            let wider = Self { before_event: gap, before_exchange: gap + 1, margin: gap.div_ceil(3), ..spacing };
            if !fits(wider) {
                break;
            }
            spacing = wider;
        }
        spacing
    }

    fn widen_if_fits(&mut self, wider: Self, fits: impl Fn(Self) -> bool) {
        if fits(wider) {
            *self = wider;
        }
    }

    /// Switches to the finest scale that fits and gives the longest wait at most `row_budget` rows, if there is one.
    fn stretch_waits(&mut self, longest_wait: Option<SimDuration>, row_budget: usize, fits: impl Fn(Self) -> bool) {
        let Some(longest_wait) = longest_wait else { return };
        if let Some(scale) = self.scale.finest_fitting(longest_wait, row_budget, |scale| fits(Self { scale, ..*self }))
        {
            self.scale = scale;
        }
    }

    /// The spacing of a run whose length is not known yet. No wait takes more than a fifth of the height.
    pub(super) fn for_growing_run(trace: &Trace, height: usize) -> Self {
        let is_tall = height >= TALL_HEIGHT_MIN;
        let is_real_client = trace.observed().is_some();
        // Real clients are tested with short timeouts, so their waits get a finer scale.
        let scale_ms = if is_real_client {
            5 * SECOND
        } else if is_tall {
            10 * SECOND
        } else {
            15 * SECOND
        };
        let before_exchange = usize::from(is_tall);
        let scale = WaitScale { ms_per_row: Some(scale_ms), row_cap: Some((height / 5).max(1)) };
        Self { scale, before_exchange, ..Self::COMPACT }
    }
}

/// The threshold above which the time between two events is drawn as a wait, and a message as delayed. With a latency
/// of 2 s, the 2 s in which a request crosses get no rows of their own, but a backoff of 3 s does.
pub(in crate::stage::sequence) fn wait_threshold(trace: &Trace) -> SimDuration {
    let latency = trace.scenario().network.latency;
    // Real clients are tested with timeouts of a second or less.
    let threshold_min = if trace.observed().is_some() { SimDuration::ms(250) } else { SimDuration::secs(1) };
    latency.max(threshold_min)
}

/// All waits of a run have one *scale*, the time that a row stands for. At 10 s a row, the wait from 00:02 to 00:30 has
/// two rows:
///
/// ```text
/// 00:02  response lost
/// 00:10
/// 00:20  waits
/// 00:30  timed out
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::stage::sequence) struct WaitScale {
    /// The duration of a row. With `None`, every wait has one row.
    ms_per_row: Option<u64>,
    /// A wait that would need more rows is squeezed into this many.
    row_cap: Option<usize>,
}

impl WaitScale {
    const ONE_ROW_EACH: Self = Self { ms_per_row: None, row_cap: None };

    /// The rows of a wait. The middle row shows the duration.
    pub(in crate::stage::sequence) fn rows_for_wait(self, from: Time, until: Time) -> impl Iterator<Item = Row> {
        let duration = until.since(from);
        let count = self.clamped_row_count(duration) as u64;
        // A wait is not to scale if it is too short for one row, or so long that its rows were capped.
        let is_to_scale = self.row_count_to_scale(duration) == count;
        let scale_ms = if is_to_scale { self.ms_per_row } else { None };

        (0..count).map(move |index| {
            let mut wait = WaitRow { from, until, shows_duration: index == count / 2, axis_time: None };
            let Some(scale_ms) = scale_ms else {
                // Without a scale, the rows share the wait equally, and the axis shows no times.
                let starts_at = from + SimDuration::ms(duration.as_ms() * index / count);
                return Row::empty(starts_at, RowKind::Wait(wait));
            };

            // At 10 s a row, the rows of a wait from 00:02 stand for the round times 00:10, 00:20 and so on.
            let round_time = Time::from_ms((from.as_ms() / scale_ms + index + 1) * scale_ms);
            if round_time.as_ms().is_multiple_of(label_interval_ms(scale_ms)) {
                wait.axis_time = Some(round_time);
            }

            // The first row also covers 00:02 to 00:10, so that the wait appears on screen as soon as it begins.
            let starts_at = if index == 0 { from } else { round_time };
            Row::empty(starts_at, RowKind::Wait(wait))
        })
    }

    /// The finest scale with the same `row_cap` that `fits`, and draws `longest_wait` in at most `row_budget` rows.
    fn finest_fitting(self, longest_wait: SimDuration, row_budget: usize, fits: impl Fn(Self) -> bool) -> Option<Self> {
        let with_scale = |scale_ms| Self { ms_per_row: Some(scale_ms), ..self };
        let is_too_fine = |&scale_ms: &u64| {
            let scale = with_scale(scale_ms);
            let has_needless_fractions = scale_ms < SECOND && longest_wait > FRACTIONAL_WAIT_MAX;
            has_needless_fractions || scale.clamped_row_count(longest_wait) > row_budget || !fits(scale)
        };
        // A coarser scale never needs more rows, so the scales that are too fine all come first.
        let first_usable = SCALES_MS.partition_point(is_too_fine);
        SCALES_MS.get(first_usable).copied().map(with_scale)
    }

    /// At least one row, and never fewer for a longer wait.
    fn clamped_row_count(self, duration: SimDuration) -> usize {
        let rows = usize::try_from(self.row_count_to_scale(duration)).unwrap_or(usize::MAX);
        rows.clamp(1, self.row_cap.unwrap_or(usize::MAX))
    }

    /// The number of rows that a wait of this length has at the current scale, or 0 if there is no scale.
    ///
    /// Equal waits must get equal heights, wherever they start. A 30 s wait from 00:02 has three multiples of 10 s
    /// inside it, but the same wait from 00:00 has only two. Both waits get the lower count.
    fn row_count_to_scale(self, duration: SimDuration) -> u64 {
        self.ms_per_row.map_or(0, |scale_ms| duration.as_ms().div_ceil(scale_ms).saturating_sub(1))
    }
}

/// The interval between the times that the axis shows. At a fine scale, it is the next coarser scale that is a
/// multiple of `scale_ms` and does not crowd the axis. With a row for each second, every fifth row shows its time.
fn label_interval_ms(scale_ms: u64) -> u64 {
    if scale_ms >= ALL_LABELLED_FROM_MS {
        return scale_ms;
    }
    let mut multiples =
        SCALES_MS.into_iter().filter(|&interval| interval > scale_ms && interval.is_multiple_of(scale_ms));
    multiples.find(|interval| !CROWDED_LABEL_INTERVALS_MS.contains(interval)).unwrap_or(scale_ms)
}
