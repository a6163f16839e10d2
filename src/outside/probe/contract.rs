//! Describes the measured behaviour as a scenario, so that `explore` can check a retry policy against it.

use std::time::{SystemTime, UNIX_EPOCH};

use super::judge::{Defect, Status};
use super::trial::{Exchange, Trial};
use super::{Check, Report, record};
use crate::model::contract::{
    InProgress, KeyRecording, Keys, Mismatch, Repeat, Retention, Source, StoredOutcomes, UnfinishedKey,
};
use crate::model::{Contract, Scenario, SimDuration, Text};

impl Report {
    /// A scenario with the measured contract. Its `source.unsaid` lists the assumptions.
    pub fn scenario(&self) -> Scenario {
        let measured = self.contract();
        let unsaid = self.assumptions(&measured);
        let source = Source { address: Text::new(&self.target), read: Text::new(&today()), unsaid };
        let contract = Contract { name: Text::new("probed"), source: Some(source), ..measured };
        Scenario { contract, ..record::scenario("probed service", self.observations.of(Check::Replay)[0].first()) }
    }

    /// Deduplication and locking count only if they were shown, so that `explore` cannot certify a policy on a guess.
    fn contract(&self) -> Contract {
        let processing = SimDuration::ms(record::millis(self.observations.latency).max(1));
        let mut contract = Contract { processing, ..Contract::default() };
        let last = |check| self.observations.of(check).first().map(Trial::last);
        if !self.deduplicates(Check::Replay) || self.has(Check::VolatileHeaders, Defect::Duplicate) {
            return Contract { keys: Keys::Ignored, ..contract };
        }
        if self.observations.of(Check::MissingKey).first().map(Trial::first).is_some_and(Exchange::is_refused) {
            contract.keys = Keys::Required;
        }
        if last(Check::Replay).is_some_and(|retry| retry.success().is_none()) {
            contract.repeat = Repeat::Conflict;
        }
        let mut copies = self.observations.of(Check::Concurrent).iter().flat_map(|trial| &trial.exchanges);
        if !self.deduplicates(Check::Concurrent) || self.has(Check::Disconnect, Defect::Duplicate) {
            contract.in_progress = InProgress::BothRun;
        } else if copies.all(|copy| copy.success().is_some()) {
            contract.in_progress = InProgress::Wait;
        }
        if self.has(Check::ChangedBody, Defect::WrongReplay) {
            contract.mismatch = Mismatch::Answer;
        }
        if last(Check::AfterError).is_some_and(|retry| retry.is_marked_replay() && retry.success().is_none()) {
            contract.stores = StoredOutcomes::Everything;
        }
        if self.has(Check::Retention, Defect::Duplicate) {
            contract.retention = Retention::For(self.retention.unwrap_or_default());
        }
        let interruption_causes = |defect| {
            [Check::Disconnect, Check::AfterError, Check::Restart].into_iter().any(|check| self.has(check, defect))
        };
        if interruption_causes(Defect::Duplicate) {
            contract.recorded = KeyRecording::After;
        } else if interruption_causes(Defect::LostWrite) {
            contract.recorded = KeyRecording::Before;
            contract.unfinished = UnfinishedKey::Success;
        } else if interruption_causes(Defect::StuckKey) {
            contract.recorded = KeyRecording::Before;
        }
        contract
    }

    fn has(&self, check: Check, defect: Defect) -> bool {
        self.findings[&check].defect == Some(defect)
    }

    fn deduplicates(&self, check: Check) -> bool {
        !matches!(self.findings[&check].status, Status::Skipped | Status::Unknown)
            && !self.has(check, Defect::Duplicate)
    }

    fn assumptions(&self, contract: &Contract) -> Vec<Text> {
        let mut notes = vec!["lookups were not measured; assumed to work without lag".to_owned()];
        for (check, finding) in &self.findings {
            let is_unmeasured = matches!(finding.status, Status::Skipped | Status::Unknown);
            let note = match (check, finding.defect) {
                (Check::Replay, _) if is_unmeasured => "not measured; keys are assumed to be ignored",
                (Check::Concurrent, _) if is_unmeasured => "not measured; simultaneous copies are assumed to both run",
                _ if is_unmeasured => "not measured; assumed to pass",
                (Check::Retention, None) => "keys outlived the tested wait; assumed to be kept forever",
                (Check::Retention, Some(_)) => "keys may expire sooner than the tested wait",
                (_, None)
                | (Check::Replay | Check::Concurrent | Check::VolatileHeaders, Some(Defect::Duplicate))
                | (Check::ChangedBody, Some(Defect::WrongReplay)) => continue,
                (
                    Check::Disconnect | Check::AfterError | Check::Restart,
                    Some(Defect::Duplicate | Defect::LostWrite | Defect::StuckKey),
                ) if contract.recorded != KeyRecording::default() => {
                    "failed; approximated as a service crash, which explore injects by default"
                }
                (_, Some(Defect::Duplicate)) if contract.keys == Keys::Ignored => continue,
                (_, Some(_)) => "failed in a way that a contract cannot express",
            };
            notes.push(format!("{check}: {note}"));
        }
        notes.iter().map(|note| Text::new(note)).collect()
    }
}

fn today() -> String {
    let seconds = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    chrono::DateTime::from_timestamp(seconds.cast_signed(), 0).unwrap_or_default().date_naive().to_string()
}
