//! The presentation of the current page: its staging, its words and its code.
//!
//! *Staging* is the part of a lesson file that says how a page looks, such as its headline, slide or hidden panes. A
//! *beat* is one entry of that file, and has one page, or two if it asks a question.

use std::sync::LazyLock;

use retryscope_core::internal::lesson::{self, Step, answer_note, bars, decisions, steps, tried_fix};
use retryscope_core::internal::spec::{HasSpec as _, Policy, RunSpec};
use retryscope_core::lesson::{Code, Pane, Slide, Staging};
use retryscope_core::model::strategy::KeyPolicy;
use retryscope_core::model::{Contract, Text, Time};
use retryscope_core::trace::{Snapshot, Trace};

use super::{LessonState, Page, PageKind};
use crate::explain::code::CodeView;
use crate::frame::input::Medium;

/// The presentation of a page that has none of its own.
static DEFAULT_STAGING: LazyLock<Staging> = LazyLock::new(Staging::default);

impl LessonState {
    /// The moment that the page shows of its run, which is `trace`.
    pub(crate) fn page_time(&self, trace: &Trace) -> Time {
        let (_, time) = self.run_of(self.page());
        time.min(trace.end())
    }

    /// Whether the page is a recipe, which shows its code only on request.
    pub(crate) fn is_on_recipe(&self) -> bool {
        !decisions(self.staging()).is_empty()
    }

    /// Whether the page has only text: a question without a picture, or the results of a quiz.
    pub(crate) fn is_on_plain_page(&self, medium: Medium) -> bool {
        match self.page().kind {
            PageKind::Question => medium == Medium::Terminal && self.asks_without_picture(),
            PageKind::Results => true,
            PageKind::Text | PageKind::Answer => false,
        }
    }

    /// How the current page is presented.
    pub fn staging(&self) -> &Staging {
        self.staging_of(self.page())
    }

    fn staging_of(&self, page: Page) -> &Staging {
        match (self.staging.get(page.beat), page.kind) {
            (Some(staging), PageKind::Text | PageKind::Question) => &staging.page,
            (Some(staging), PageKind::Answer) => &staging.answer,
            (None, _) | (_, PageKind::Results) => &DEFAULT_STAGING,
        }
    }

    /// The presenter note of the current page. An answer without one has that of its question.
    pub(crate) fn note(&self) -> Option<&Text> {
        if self.page().kind == PageKind::Answer
            && let Some(note) = self.staging.get(self.page().beat).and_then(answer_note)
        {
            return Some(note);
        }
        self.beat().note.as_ref()
    }

    /// All the words of the current page, except for its question and its code.
    pub fn page_text(&self) -> Vec<Text> {
        self.text_of(self.page())
    }

    /// The words of the next page, with its question. Empty on a last page.
    pub(crate) fn next_page_text(&self) -> Vec<Text> {
        self.next_index().map_or_else(Vec::new, |index| self.text_with_question(self.pages[index]))
    }

    pub(crate) fn text_with_question(&self, page: Page) -> Vec<Text> {
        let mut texts = self.text_of(page);
        if page.kind == PageKind::Question {
            texts.extend(self.lesson.beats[page.beat].question.as_ref().map(|question| question.ask.clone()));
        }
        texts
    }

    /// A page's words in reading order: its headline, its slide and sentences, its source and its chat.
    pub(super) fn text_of(&self, page: Page) -> Vec<Text> {
        let staging = self.staging_of(page);
        let mut sentences = self.narration_of(page).to_vec();
        sentences.extend(staging.code.iter().flat_map(steps).map(Step::sentence));

        let mut texts = Vec::from_iter(staging.headline.clone());
        match &staging.slide {
            Some(Slide::Text { title, link }) => {
                texts.extend(title.clone());
                texts.extend(bars(staging).iter().map(|bar| Text::new(&format!("{}: {}.", bar.label, bar.value()))));
                texts.extend(sentences);
                texts.extend(link.clone());
            }
            Some(Slide::Diagram(roles)) => {
                texts.extend(sentences);
                texts.extend(roles.each().map(|(name, provides)| Text::new(&format!("{name}: {provides}."))));
            }
            Some(slide) if sentences.is_empty() => {
                let title = match (slide, &staging.code) {
                    (Slide::Code, Some(Code::Own(listing))) => listing.title.clone(),
                    _ => None,
                };
                texts.push(title.unwrap_or_else(|| Text::new("A page of code.")));
            }
            _ => texts.extend(sentences),
        }

        texts.extend(staging.source.clone());
        if let Some(chat) = &staging.chat {
            let messages = [("User", &chat.user), ("Agent", &chat.agent)];
            texts.extend(messages.map(|(name, message)| Text::new(&format!("{name}: {message}"))));
        }
        texts
    }

    /// The page's code. A question only shows code that it asks for, because any other could give the answer away.
    pub(crate) fn code(&self, trace: &Trace, world: &Snapshot<'_>) -> Option<CodeView> {
        let scenario = trace.scenario();
        let policy = trace.spec().policy();
        let staging = self.staging();
        let code = match &staging.code {
            Some(Code::Own(listing)) => CodeView::own(listing),
            Some(Code::Service) => CodeView::service(trace, world, self.previous_contract(&scenario.contract)),
            Some(_) => CodeView::harness(trace, world, self.previous_run(&policy).as_ref()),
            None if matches!(self.page().kind, PageKind::Question | PageKind::Results) => return None,
            None if staging.slide.is_some() => return None,
            None if self.shows_changes_of(&policy) => {
                CodeView::harness(trace, world, self.previous_run(&policy).as_ref())
            }
            None => CodeView::harness(trace, world, None),
        };
        // A flaw is a note beside a harmful line, such as `no key`. It would give keys away before the lesson gets to
        // them.
        Some(if self.has_introduced_keys() { code } else { code.without_flaws() })
    }

    /// Whether the current beat is a question whose own page has no picture.
    pub(crate) fn asks_without_picture(&self) -> bool {
        let is_hidden = self.staging.get(self.page().beat).is_some_and(|beat| lesson::hides_picture(&beat.page));
        is_hidden && self.beat().question.is_some()
    }

    /// Whether one of the pages is a recipe.
    pub(crate) fn has_recipe(&self) -> bool {
        self.staging.iter().any(|beat| !decisions(&beat.page).is_empty())
    }

    /// The run of the current beat.
    pub(crate) fn beat_run(&self) -> RunSpec {
        self.run_of_beat(self.page().beat)
    }

    /// The inputs of a beat's run. A lesson that was opened from a bare `Lesson` has no staging, so its scenario is
    /// used.
    pub(super) fn run_of_beat(&self, beat: usize) -> RunSpec {
        let spec = self.staging.get(beat).and_then(lesson::run);
        spec.cloned().unwrap_or_else(|| RunSpec::of(self.lesson.beats[beat].scenario.clone()))
    }

    /// A page's run and its moment.
    pub(crate) fn run_of(&self, page: Page) -> (RunSpec, Time) {
        let beat = &self.lesson.beats[page.beat];
        let (PageKind::Answer, Some(question)) = (page.kind, &beat.question) else {
            return (self.run_of_beat(page.beat), beat.at);
        };
        let spec = self.staging.get(page.beat).and_then(lesson::answer_run).cloned();
        let own = spec.or_else(|| question.reveal_run.clone().map(RunSpec::of));
        (own.unwrap_or_else(|| self.run_of_beat(page.beat)), question.reveal_at)
    }

    /// The earlier pages that name a fix and show their ledger, in order: the name, the run and its moment.
    pub(crate) fn earlier_fixes(&self) -> impl Iterator<Item = (&Text, RunSpec, Time)> {
        self.pages[..self.open].iter().filter_map(|page| {
            let staging = self.staging_of(*page);
            let name = tried_fix(staging).filter(|_| !staging.hide.contains(&Pane::Ledger))?;
            let (run, at) = self.run_of(*page);
            Some((name, run, at))
        })
    }

    /// Whether idempotency keys may be mentioned: once a run has had one, or if no later one has.
    pub(crate) fn has_introduced_keys(&self) -> bool {
        let first = self.lesson.beats.iter().position(|beat| beat.scenario.strategy.key != KeyPolicy::None);
        self.has_results_page() || first.is_none_or(|first| first <= self.page().beat)
    }

    /// The runs of the beats so far, latest first.
    fn earlier_runs(&self) -> impl Iterator<Item = RunSpec> {
        (0..=self.page().beat).rev().map(|beat| self.run_of_beat(beat))
    }

    /// The latest run with another policy, which is a strategy with its kind of key.
    fn previous_run(&self, current: &Policy) -> Option<RunSpec> {
        self.earlier_runs().find(|run| run.policy() != *current)
    }

    /// Whether to show the code as a diff from the previous strategy, in a lesson in which no page asks for code. If
    /// its pages use the strategies A, B, B and A, both pages of B get a diff, and the return to A does not. The
    /// answers of a quiz get none, because their runs are unrelated.
    fn shows_changes_of(&self, current: &Policy) -> bool {
        let talks_about_code = self.staging.iter().any(|beat| beat.page.code.is_some());
        let mut before = self.earlier_runs().map(|run| run.policy()).skip_while(|policy| policy == current);
        !talks_about_code && self.pages[0].kind != PageKind::Results && before.all(|policy| policy != *current)
    }

    /// The chapter's previous contract: the faulty service, if this page shows the fixed one.
    fn previous_contract(&self, current: &Contract) -> Option<&Contract> {
        let earlier = self.lesson.beats[..=self.page().beat].iter().rev();
        let chapter = earlier.take_while(|beat| beat.chapter == self.beat().chapter);
        chapter.map(|beat| &beat.scenario.contract).find(|contract| *contract != current)
    }
}
