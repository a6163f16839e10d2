//! `retryscope probe` has completed an order, and retried it after a change: for example after a restart, with
//! reordered JSON, or at a second instance of the service. Did the service still recognise the retry?
//!
//! There must be one effect, and the retry must get a [final answer](crate::probe::judge).

use super::{Finding, Judge, RuleResult, pass, unknown, warn};
use crate::probe::Check;
use crate::probe::trial::{Role, Trial};

impl Judge<'_> {
    /// `occasion` is for the messages, such as "after the restart".
    pub(super) fn judge_later_retry(&self, occasion: &str) -> RuleResult<Finding> {
        self.ensure_retry_was_recognised(occasion)?;
        Ok(pass(format!("1 effect for a retry {occasion}")))
    }

    fn ensure_retry_was_recognised(&self, occasion: &str) -> RuleResult {
        self.ensure_first_succeeded_with_effect()?;
        self.ensure_no_duplicate()?;
        self.ensure_retry_got_final_answer(occasion)?;
        self.ensure_one_effect_is_proven()?;

        // The retry should get the order's id. But some services answer every retry with a bare `{"ok": true}`,
        // whatever the occasion. So require the id only if the ordinary retries of the `replay` check got an id.
        if self.ordinary_retries_have_id() {
            self.ensure_retry_has_id()?;
        }
        Ok(())
    }

    fn ordinary_retries_have_id(&self) -> bool {
        self.observations.trials_of(Check::Replay).iter().all(|trial| {
            let replay_judge = Judge { trial, ..*self };
            replay_judge.ensure_retry_has_id().is_ok()
        })
    }

    /// The retry has sent `{"b": 2, "a": 1}` for `{"a": 1, "b": 2}`.
    pub(super) fn judge_reordered_json(&self) -> RuleResult<Finding> {
        self.ensure_first_succeeded_with_effect()?;
        self.ensure_no_duplicate()?;
        let is_reordered = self.observations.has_reordered_members;
        let occasion = if is_reordered { "with reordered JSON" } else { "with other spacing" };
        let retry = self.trial.last();
        if retry.is_refused() && !self.retry_got_final_answer() {
            let status = retry.describe_status();
            return Ok(warn(format!("a retry {occasion} got {status}, so clients must resend the same bytes")));
        }

        let mut finding = self.judge_later_retry(occasion)?;
        if !is_reordered {
            finding.summary += "; the order was not tested, because no object in --data has two members";
        }
        Ok(finding)
    }

    /// The check's first trial has a single retry. Its later trials are rounds of simultaneous copies.
    pub(super) fn judge_second_instance(&self, control: Option<&Trial>) -> RuleResult<Finding> {
        if self.trial.first().role == Role::Copy {
            self.judge_concurrent()
        } else {
            self.judge_retry_at_second_instance(control)
        }
    }

    /// `control` sends a new key to the second instance, to show that it works and that its effects are counted.
    fn judge_retry_at_second_instance(&self, control: Option<&Trial>) -> RuleResult<Finding> {
        self.ensure_no_duplicate()?;
        // The probe always sends the control after this trial, so this error is only a fallback.
        let control = control.ok_or_else(|| self.first_request_failed_finding())?;
        if control.first().success().is_none() {
            return Ok(unknown(format!(
                "--second-url must accept a new key, but got {}",
                control.first().describe_status()
            )));
        }
        if self.observations.counted_effects(control) == Some(0) {
            return Ok(unknown("the count does not cover --second-url; both instances must share their data"));
        }

        self.ensure_retry_was_recognised("at the second instance")?;
        // A check reports the first of its worst findings. So if the later rounds of copies pass too, this message
        // speaks for them all.
        Ok(pass("1 effect for a retry and for simultaneous copies across both instances"))
    }
}
