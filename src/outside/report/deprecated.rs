//! Names from earlier releases, re-exported at their original paths.

#[deprecated = "use `CheckResult`"]
pub type Checked = super::check::CheckResult;

#[deprecated = "use `EventJson`"]
pub type EventForm = super::json::EventJson;
