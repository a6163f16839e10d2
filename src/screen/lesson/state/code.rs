//! Chooses the code that a lesson page shows.
//!
//! A beat's staging may ask for the speaker's own listing, or for code that is generated from the run: the harness's
//! retry loop or the service's handler. The default is the harness.
//!
//! Generated code can be a diff from an earlier page. For example, if a naive retry is followed by a pinned key, the
//! second page marks the lines that pin the key.

use retryscope_core::lesson::Code;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::strategy::KeySource;
use retryscope_core::model::{Contract, Strategy};
use retryscope_core::trace::{Snapshot, Trace};

use super::{LessonState, PageKind};
use crate::explain::code::CodeView;

impl LessonState {
    /// The page's code. Questions, quiz results and slides have none, unless their staging asks for code.
    pub(crate) fn page_code(&self, trace: &Trace, snapshot: &Snapshot<'_>) -> Option<CodeView> {
        let scenario = trace.scenario();
        let policy = trace.spec().base_scenario().strategy.clone();
        let staging = self.staging();
        let could_give_answer_away = matches!(self.page().kind, PageKind::Question | PageKind::Results);
        if staging.code.is_none() && (could_give_answer_away || staging.slide.is_some()) {
            return None;
        }

        let code = match &staging.code {
            Some(Code::Own(listing)) => CodeView::from_lesson_listing(listing),
            Some(Code::Service) => CodeView::for_service(trace, snapshot, self.previous_contract(&scenario.contract)),
            requested_code => {
                let shows_diff = requested_code.is_some() || self.gets_automatic_diff(&policy);
                let diff_base = if shows_diff { self.latest_run_with_other_policy(&policy) } else { None };
                CodeView::for_harness(trace, snapshot, diff_base.as_ref())
            }
        };

        // Generated code points out flaws with notes such as `no key`. Hide them until the audience knows about keys.
        Some(if self.has_introduced_keys() { code } else { code.without_flaw_notes() })
    }

    /// Whether the page may mention idempotency keys. A lesson may do so from its first run with a key onwards. A quiz,
    /// or a lesson that has no such run, may do so on every page.
    pub(crate) fn has_introduced_keys(&self) -> bool {
        let first_with_key = self.lesson.beats.iter().position(|beat| *beat.run.key_source() != KeySource::None);
        self.is_quiz_in_any_phase() || first_with_key.is_none_or(|index| index <= self.page().beat)
    }

    /// Whether the harness is shown as a diff without the author asking for it. This is so for a policy that the lesson
    /// has just introduced.
    fn gets_automatic_diff(&self, current: &Strategy) -> bool {
        // An author who asks for code anywhere in the lesson has chosen where the diffs go.
        let author_asks_for_code = self.lesson.beats.iter().any(|beat| beat.staging.page.code.is_some());
        if author_asks_for_code {
            return false;
        }
        // The runs of a quiz are unrelated to each other.
        if self.is_reviewing_quiz() {
            return false;
        }
        !self.has_returned_to_policy(current)
    }

    /// Whether the lesson used the `current` policy before, left it, and has now come back to it. If four pages use the
    /// policies A, B, B and A, this is true only on the fourth.
    fn has_returned_to_policy(&self, current: &Strategy) -> bool {
        let policies = self.runs_latest_first().map(|run| run.base_scenario().strategy.clone());
        let mut before_latest_change = policies.skip_while(|policy| policy == current);
        before_latest_change.any(|policy| policy == *current)
    }

    fn latest_run_with_other_policy(&self, current: &Strategy) -> Option<RunSpec> {
        self.runs_latest_first().find(|run| run.base_scenario().strategy != *current)
    }

    /// The runs of the beats so far.
    fn runs_latest_first(&self) -> impl Iterator<Item = RunSpec> {
        (0..=self.page().beat).rev().map(|beat| self.run_of_beat(beat))
    }

    /// The latest contract in this chapter that differs from `current`. For example, a page with a fixed service is
    /// compared with the faulty service before it.
    fn previous_contract(&self, current: &Contract) -> Option<&Contract> {
        let earlier = self.lesson.beats[..=self.page().beat].iter().rev();
        let chapter = earlier.take_while(|beat| beat.chapter == self.beat().chapter);
        chapter.map(|beat| &beat.run.settings().contract).find(|contract| *contract != current)
    }
}
