//! The key bar of a lesson page. A page binds dozens of keys, which would distract an audience, so each phase has one
//! short bar:
//!
//! ```text
//! playing    → skip  ← page  <> tick  space pause  m menu  ? help
//! paused     ←→ tick  [] event  space play  1-4 strategy  c compare  ? help
//! finished   → next  ← page  <[ step back  r replay  c compare  x what if  1-4 strategy  m menu  ? help
//! ```
//!
//! A key that does not work at the moment is left out.

use super::{App, key_labels};
use crate::frame::key_bar::HintRank::{self, Core, Exit, Extra, Important, Screen};
use crate::frame::key_bar::KeyHint;
use crate::keys::Action::{
    self, Close, Code, Compare, HandsOrVotes, Help, JumpToEvent, LockKeyboard, Menu, Move, Open, PageBack, PageForward,
    Play, PreparedAnswers, Quit, Replay, StepClock, Summary, WhatIf,
};
use crate::keys::step::StepDirection::{Back, Forward};
use crate::keys::{self, Direction};
use crate::lesson::actions::{self as page_actions, ForwardEffect, ForwardKey};
use crate::lesson::state::{LessonState, PageKind};
use crate::lesson::status::{PagePhase, PageStatus};

/// The key table lists all the digits under this one action.
const ANY_DIGIT: Action = Action::Nth(0);

/// The hints in display order.
pub(super) fn for_key_bar(app: &App, lesson: &LessonState) -> Vec<KeyHint> {
    let page = app.page_status();
    let mut bar = Bar { app, lesson, page, hints: Vec::new() };
    if page_actions::arrows_step(lesson, page) {
        bar.add_paused_page();
    } else if page_actions::shows_cursor(lesson, page) {
        bar.add_finished_summary();
    } else if page.is_title_with_run {
        bar.add_title_page();
    } else {
        bar.add_page();
    }

    bar.add_usual(&[Close, LockKeyboard, Help], Exit);
    let is_end_of_talk = lesson.is_at_end() && !lesson.is_advanced();
    let is_outside_talk = page.is_title_with_run || is_end_of_talk || lesson.is_quiz_hiding_answers();
    if is_outside_talk && !lesson.is_on_selectable_summary() && !page.phase.is_paused() {
        bar.add_usual(&[Quit], Important);
    }
    bar.hints
}

struct Bar<'a> {
    app: &'a App,
    lesson: &'a LessonState,
    page: PageStatus,
    hints: Vec<KeyHint>,
}

impl Bar<'_> {
    fn add_title_page(&mut self) {
        self.add_forward("→", ForwardKey::RightArrow);
        if let Some(digits) = self.usual_hint(ANY_DIGIT, Core) {
            self.hints.push(KeyHint { label: "pick a strategy", ..digits });
            self.add(Action::Fault(Forward), "f", "fault", Core);
        }
        if !self.page.phase.has_more_to_play() {
            self.add_usual(&[Compare], Screen);
        }
        self.add_usual(&[Summary, Menu], Important);
    }

    fn add_page(&mut self) {
        let shows_options = page_actions::shows_options(self.lesson, self.page);
        self.add_forward("→", ForwardKey::RightArrow);
        if shows_options {
            self.add_usual(&[ANY_DIGIT], Core);
        }
        self.add(PageBack, "←", "page", Core);

        if self.page.phase.has_more_to_play() {
            self.add(StepClock(Forward), "<>", "tick", Core);
        } else if !self.app.is_clock_at_limit(Back) {
            self.add(StepClock(Back), "<[", "step back", Important);
        }

        // Unless the run moves, space means the same as `→`.
        if self.page.phase == PagePhase::Playing {
            self.add_usual(&[Play], Important);
        }
        if shows_options {
            self.add_usual(&[HandsOrVotes], Screen);
        } else if !self.page.phase.has_more_to_play() {
            if self.lesson.is_on_recipe() {
                self.add_usual(&[Code], Core);
            }
            self.add_usual(&[Replay], Extra);
            self.add_usual(&[Compare, PreparedAnswers], Important);
            self.add_usual(&[WhatIf], Screen);
            self.add_usual(&[ANY_DIGIT], Extra);
        }
        self.add_usual(&[Menu], HintRank::Menu);
    }

    fn add_paused_page(&mut self) {
        let (arrows, brackets) = if self.page.phase == PagePhase::PausedAtEnd {
            match self.app.forward_effect(ForwardKey::RightArrow) {
                ForwardEffect::Tick => self.add_forward("space", ForwardKey::Other),
                _ => self.add_forward("→", ForwardKey::RightArrow),
            }
            ("←", "[")
        } else if self.app.is_clock_at_limit(Back) {
            ("→", "]")
        } else {
            (if self.app.appearance().ascii { "<- ->" } else { "←→" }, "[]")
        };
        self.add(StepClock(Forward), arrows, "tick", Core);
        self.add(JumpToEvent(Forward), brackets, "event", Core);
        if self.page.phase.has_more_to_play() {
            self.add_usual(&[Play], Core);
        }

        let withholds_question = self.lesson.page().kind == PageKind::Question && self.page.is_text_withheld;
        if page_actions::shows_cursor(self.lesson, self.page) {
            self.add_usual(&[Move(Direction::Right), Open, PreparedAnswers], Important);
        } else if !withholds_question {
            self.add_usual(&[ANY_DIGIT, Compare], Important);
        }
    }

    fn add_finished_summary(&mut self) {
        let selects = |arrow| key_labels::moves_summary_cursor(self.app, arrow);
        self.add_forward(if selects(Direction::Right) { "PgDn" } else { "→" }, ForwardKey::Other);
        if !selects(Direction::Left) {
            self.add(PageBack, "←", "page", Core);
        }
        self.add_usual(&[PreparedAnswers, Move(Direction::Right), Open, WhatIf], Core);
        self.add_usual(&[Replay], Screen);
    }

    /// The hint is highlighted if the page is waiting for it.
    fn add_forward(&mut self, name: &'static str, key: ForwardKey) {
        let label = match self.app.forward_effect(key) {
            ForwardEffect::Turn if self.page.is_title_with_run && !self.page.phase.is_paused() => "start",
            ForwardEffect::Turn => "next",
            ForwardEffect::PlayOn => "play on",
            ForwardEffect::Skip => "skip",
            ForwardEffect::Tick => "tick",
        };
        let is_suggested = self.page.phase == PagePhase::WaitingAtStop || self.lesson.is_title_page();
        self.hints.extend(self.hint(PageForward, name, label, Core).map(|hint| KeyHint { is_suggested, ..hint }));
    }

    fn add(&mut self, action: Action, key: &'static str, label: &'static str, rank: HintRank) {
        self.hints.extend(self.hint(action, key, label, rank));
    }

    /// Adds hints with the keys and the labels that these actions have on every screen.
    fn add_usual(&mut self, actions: &[Action], rank: HintRank) {
        for action in actions {
            self.hints.extend(self.usual_hint(*action, rank));
        }
    }

    fn usual_hint(&self, action: Action, rank: HintRank) -> Option<KeyHint> {
        let binding = keys::bindings(self.app.context_of_listed_keys()).find(|binding| binding.action == action)?;
        let label = key_labels::label(self.app, self.app.active_key_context(), binding)?;
        let key = key_labels::key_name(self.app, binding);
        self.works(action).then_some(KeyHint { key, label, rank, is_suggested: false })
    }

    fn hint(&self, action: Action, key: &'static str, label: &'static str, rank: HintRank) -> Option<KeyHint> {
        let key = keys::label(key, self.app.appearance().ascii).to_owned();
        self.works(action).then_some(KeyHint { key, label, rank, is_suggested: false })
    }

    fn works(&self, action: Action) -> bool {
        let is_locked_out = self.app.is_locked() && !action.works_while_locked();
        !is_locked_out && self.app.refusal_reason(action).is_none()
    }
}
