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

mod scale;

use retryscope_core::model::SimDuration;
use retryscope_core::trace::Trace;
use scale::{SECOND, WaitScale};

/// The height from which a stage counts as tall, and has more blank rows.
const TALL_HEIGHT_MIN: usize = 18;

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
