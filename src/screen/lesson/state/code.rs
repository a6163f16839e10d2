//! Chooses the code that a lesson page shows.
//!
//! A beat's staging may ask for the speaker's own listing, or for code that is generated from the run: the harness's
//! retry loop or the service's handler. The default is the harness.
//!
//! Generated code can be a diff from an earlier page. For example, if a naive retry is followed by a pinned key, the
//! second page marks the lines that pin the key.

use retryscope_core::internal::spec::{HasSpec as _, Policy, RunSpec};
use retryscope_core::lesson::Code;
use retryscope_core::model::Contract;
use retryscope_core::model::strategy::KeyPolicy;
use retryscope_core::trace::{Snapshot, Trace};

use super::{LessonState, PageKind};
use crate::explain::code::CodeView;

impl LessonState {
    /// The page's code. A question page has code only if its staging asks for some, because the default code could give
    /// the answer away.
    pub(crate) fn page_code(&self, trace: &Trace, snapshot: &Snapshot<'_>) -> Option<CodeView> {
        let scenario = trace.scenario();
        let policy = trace.spec().policy();
        let staging = self.staging();
        let could_give_answer_away = matches!(self.page().kind, PageKind::Question | PageKind::Results);
        if staging.code.is_none() && (could_give_answer_away || staging.slide.is_some()) {
            return None;
        }

        let code = match &staging.code {
            Some(Code::Own(listing)) => CodeView::from_lesson_listing(listing),
            Some(Code::Service) => CodeView::for_service(trace, snapshot, self.previous_contract(&scenario.contract)),
            // `Code::Harness`. The enum is non-exhaustive.
            Some(_) => CodeView::for_harness(trace, snapshot, self.latest_run_with_other_policy(&policy).as_ref()),
            None if self.shows_diff_by_default(&policy) => {
                CodeView::for_harness(trace, snapshot, self.latest_run_with_other_policy(&policy).as_ref())
            }
            None => CodeView::for_harness(trace, snapshot, None),
        };

        // A note on a flaw, such as `no key`, must not mention keys before the lesson does.
        Some(if self.has_introduced_keys() { code } else { code.without_flaw_notes() })
    }

    /// Whether the page may mention idempotency keys. A lesson waits until its first run with a key, if it has such a
    /// run. A quiz never waits.
    pub(crate) fn has_introduced_keys(&self) -> bool {
        let first_with_key = self.lesson.beats.iter().position(|beat| beat.scenario.strategy.key != KeyPolicy::None);
        self.is_quiz_in_any_phase() || first_with_key.is_none_or(|index| index <= self.page().beat)
    }

    /// Whether a page that does not ask for code shows the harness as a diff from the previous policy.
    fn shows_diff_by_default(&self, current: &Policy) -> bool {
        // If any page asks for code, only such pages get a diff. The runs of a quiz are unrelated, so they get none.
        let lesson_asks_for_code = self.beat_stagings.iter().any(|stagings| stagings.page.code.is_some());
        if lesson_asks_for_code || self.is_reviewing_quiz() {
            return false;
        }

        // Only a new policy gets a diff. If four pages use the policies A, B, B and A, both pages with B get a diff,
        // and the last page does not.
        let mut policies_before_switch =
            self.runs_latest_first().map(|run| run.policy()).skip_while(|policy| policy == current);
        policies_before_switch.all(|policy| policy != *current)
    }

    fn latest_run_with_other_policy(&self, current: &Policy) -> Option<RunSpec> {
        self.runs_latest_first().find(|run| run.policy() != *current)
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
        chapter.map(|beat| &beat.scenario.contract).find(|contract| *contract != current)
    }
}
