//! How long a harness may resend a pinned key.
//!
//! A request that leaves just before the key expires arrives after that, and takes effect again. So the lifetime is the
//! service's retention minus a *margin*: one timeout or a 24th of the retention, whichever is longer.
//!
//! | Retention | Timeout | Lifetime |
//! |---|---|---|
//! | 24 h | 30 s | 23 h |
//! | 5 min | 30 s | 270 s |
//! | 20 s | 30 s | 0 s, which sends once |
//! | The service stores no keys. | any | 0 s, which sends once |
//! | Keys never expire. | any | no limit |

use crate::model::SimDuration;
use crate::model::spec::RunSpec;
use crate::search::extra::priority::key_expiry_margin;

/// The longest lifetime that leaves the margin in this run. Zero means "send once". `None` if keys never expire.
pub(crate) fn longest_safe_resend_period(run: &RunSpec) -> Option<SimDuration> {
    let settings = run.settings();
    if !settings.contract.stores_keys() {
        return Some(SimDuration::ZERO);
    }

    let retention = settings.contract.retention.limit()?.as_ms();
    Some(SimDuration::ms(retention.saturating_sub(key_expiry_margin(settings)?.as_ms())))
}

/// Whether the first agent pins its key, and resends it for longer than [`longest_safe_resend_period`].
pub(crate) fn key_lifetime_lacks_margin(run: &RunSpec) -> bool {
    let Some(pin) = run.key_source().pin_options() else { return false };
    longest_safe_resend_period(run).is_some_and(|longest| pin.key_lifetime > longest)
}
