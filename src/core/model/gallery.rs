//! The gallery of built-in *cases*: publicly reported incidents, each reproduced as a scenario file in `assets/cases`.
//!
//! Each file's `about` field starts by saying whether its sources confirm the incident, in terms that
//! `docs/reference/scenarios.md` defines.

use super::Scenario;

/// Embeds files from a folder in `assets` as `(name, contents)` pairs.
macro_rules! files {
    ($folder:literal: $($name:literal)+) => {
        [$(($name, include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/assets/", $folder, "/", $name, ".json")))),+]
    };
}
pub(crate) use files;

/// The name and JSON text of each case, in display order.
pub const FILES: [(&str, &str); 25] = files! { "cases":
    "01-new-key-each-call" "02-unique-for-every-request" "03-plain-retry" "04-pressed-again"
    "05-key-from-changing-fields" "06-no-key-taken" "07-key-silently-ignored" "08-sent-again-beneath"
    "09-sdk-retries-without-a-key" "10-error-after-the-commit" "11-read-back-times-out" "12-timeout-as-success"
    "13-redelivered-while-running" "14-webhook-an-hour-later" "15-finished-step-runs-again" "16-after-the-keys-day"
    "17-check-then-act" "18-stored-failure" "19-second-payment-swallowed" "20-lagging-replica"
    "21-webhook-and-checkout-race" "22-lock-ends-before-the-work" "23-recorded-before-it-was-done"
    "24-resent-after-a-reset" "25-work-outlives-the-lease"
};

/// The name and scenario of each case, in display order.
pub fn cases() -> impl Iterator<Item = (&'static str, Scenario)> {
    FILES.into_iter().map(|(name, text)| {
        let scenario = Scenario::from_json(text).unwrap_or_else(|error| panic!("{name}: {error}"));
        (name, scenario)
    })
}
