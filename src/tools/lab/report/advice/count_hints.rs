//! Hints for a failed run of the lab, on how to count the effects and how many to expect.
//!
//! If the user has already passed an option, the hint says what to change instead. For example, `settle_hint` is
//! "Pass --settle TIME." without that option, and "Raise --settle." with it.
//!
//! A hint that does not apply is empty, and is left out of the advice.

use super::context::{AdviceContext, ServiceKind};

impl AdviceContext<'_> {
    /// Follows "The requests do not show how many effects the client intends."
    pub(super) const fn unknown_expectation_hint(&self) -> &'static str {
        if self.options.expect.is_some() {
            "Let the client carry out one task per run, and lower --expect to match."
        } else {
            "Pass --expect N with that number."
        }
    }

    /// For a run with more or fewer effects than expected.
    pub(super) const fn wrong_expectation_hint(&self) -> &'static str {
        if self.options.expect.is_some() {
            "If the client intends that many effects, change --expect."
        } else {
            "If the client intends that many effects, pass their number to --expect."
        }
    }

    /// For a write that only follows a failure, and may be intended.
    pub(super) const fn harmless_write_hint(&self) -> &'static str {
        match self.service {
            ServiceKind::PaymentMock => "",
            ServiceKind::Upstream if self.is_counted => {
                "If the extra write is harmless, as an alert is, leave it out of the count, and select the other \
                 writes with --match."
            }
            _ => "If the extra write is harmless, as an alert is, select the other writes with --match.",
        }
    }

    /// For a run whose effects were only inferred from responses.
    pub(super) const fn missing_count_option_hint(&self) -> &'static str {
        if self.options.expect.is_some() {
            "Pass --count, --count-command or --count-tool."
        } else {
            "Pass --count, --count-command or --count-tool, and --expect N."
        }
    }

    /// For a run with too few effects.
    pub(super) fn check_count_hint(&self) -> &'static str {
        if self.service == ServiceKind::Upstream && self.is_counted {
            "Check that the count covers every row."
        } else {
            ""
        }
    }

    /// For a service that writes in the background. `--settle` sets how long the lab waits for late effects.
    pub(super) const fn settle_hint(&self) -> &'static str {
        if self.options.settle.is_some() { "Raise --settle." } else { "Pass --settle TIME." }
    }

    /// For an effect that may only be late. `--settle` applies only to a real service whose effects are counted.
    pub(super) const fn background_writes_hint(&self) -> &'static str {
        match (self.service, self.is_counted, self.options.settle) {
            (ServiceKind::Upstream, true, None) => "If the service writes in the background, pass --settle.",
            (ServiceKind::Upstream, true, Some(_)) => "If the service writes in the background, raise --settle.",
            _ => "",
        }
    }

    /// For a run in which the count seems to have missed a write.
    pub(super) const fn complete_count_hint(&self) -> &'static str {
        match (self.options.has_match_option(), self.options.settle) {
            (false, None) => "Count all rows, exclude other requests with --match, or pass --settle TIME.",
            (false, Some(_)) => "Count all rows, exclude other requests with --match, or raise --settle.",
            (true, None) => "Count all rows, narrow --match, or pass --settle TIME.",
            (true, Some(_)) => "Count all rows, narrow --match, or raise --settle.",
        }
    }

    /// For a count that seems stuck at the page size of a list. `--pointer` selects the JSON value to count.
    pub(super) const fn pagination_hint(&self) -> &'static str {
        if self.options.pointer.is_empty() {
            "If the list is paginated, select its total with --pointer, or count every row with a larger page size or a \
             filter."
        } else {
            "If the list is paginated, change --pointer to its total, or count every row with a larger page size or a \
             filter."
        }
    }
}
