//! Tests how a real HTTP service or MCP tool handles idempotency keys: `retryscope probe`.
//!
//! [`Probe::new`] validates the [`Options`] without connecting (`target`, `template`). Running it sends each
//! check's requests and counts their effects (`checks`, `runner`, `transport`). Pure functions then judge those
//! observations (`judge`, `comparison`) and turn them into three things: a [`Report`], saved runs for the run screen,
//! and the service's measured contract.
//!
//! A *check* tests one property of the service, and a *finding* is its result. A *trial* is one experiment of a check,
//! such as a request and its retry. Start reading at `checks`, and then `judge`.

mod catalog;
mod checks;
mod comparison;
mod contract;
mod error;
mod field_fingerprints;
mod history;
mod judge;
mod key;
mod observations;
mod options;
mod progress;
mod record;
mod redact;
mod reorder;
mod reply;
mod report;
mod runner;
mod target;
mod template;
mod transport;
mod trial;

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

pub use catalog::Check;
pub use error::Error;
pub use options::Options;
pub use progress::Progress;
use progress::ProgressTracker;
pub use report::{Format, Report};
use target::Target;

pub use crate::http::client::MemoryNetwork;

/// A validated probe of one endpoint.
pub struct Probe {
    target: Target,
}

impl Probe {
    /// Validates the options. Sends nothing.
    pub fn new(options: Options) -> Result<Self, Error> {
        Ok(Self { target: Target::new(options)? })
    }

    /// The checks that will have a result.
    pub fn checks(&self) -> impl Iterator<Item = Check> {
        Check::all().filter(|check| check.skip_reason(&self.target.options).is_none())
    }

    /// One line that states the target and the maximum number of write requests.
    pub fn announcement(&self) -> String {
        format!("Probing {} with at most {} real write requests.", self.target.name(), self.target.requests_max())
    }

    /// Lists the requests that the probe would send.
    pub fn dry_run(&self, format: Format) -> String {
        report::render_dry_run(&self.target, format)
    }

    /// Runs the checks, and calls `progress` many times a second, with an estimate of the time left.
    pub fn run(&self, mut progress: impl FnMut(Progress), stop: &AtomicBool) -> Result<Report, Error> {
        let tracker = ProgressTracker::new(&mut progress);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(Error::Runtime)?;

        let report_until_stopped = async {
            while !stop.load(Ordering::Relaxed) {
                tokio::time::sleep(Duration::from_millis(50)).await;
                tracker.report();
            }
        };
        let report = runtime.block_on(async {
            tokio::select! {
                report = self.run_checks(&tracker) => report,
                () = report_until_stopped => Err(Error::Interrupted),
            }
        });
        runtime.shutdown_background();
        report
    }

    /// Runs the checks on the caller's runtime, by whose clock the probe measures and waits.
    pub async fn run_async(&self) -> Result<Report, Error> {
        self.run_checks(&ProgressTracker::new(&mut |_| {})).await
    }

    async fn run_checks(&self, tracker: &ProgressTracker<'_>) -> Result<Report, Error> {
        let observations = Box::pin(checks::run(&self.target, tracker)).await?;
        Ok(Report::new(&self.target, observations))
    }
}
