//! The state of the screens, and the questions that other modules ask about it.
//!
//! `view()` names the open screen. On a lesson page, it returns `View::Page`, and `drawn_view()` says what the page
//! shows, such as `View::Run`. `context()` names the key bindings in force.

use std::cell::LazyCell;
use std::path::PathBuf;

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Scenario;
use retryscope_core::trace::{Snapshot, Trace};

use super::{App, Layer, Modal, View};
use crate::explain::code::CodeView;
use crate::keys::Context;
use crate::lesson::voting::Phones;
use crate::runs::message_faults::WhatIf as MessageFaults;
use crate::screens::advice::state::{AdviceState, Page};
use crate::screens::challenges::state::Challenges;
use crate::screens::compare::state::Compare;
use crate::screens::editor::state::Edit;
use crate::screens::game::state::GameState;
use crate::screens::incidents::state::Cases;
use crate::screens::search_map::state::Evidence;
use crate::screens::what_if::state::QuestionList;
use crate::screens::why::state::Why;

/// The state of the secondary screens, computed when they open rather than for each frame.
/// It also holds `quiz_out` and `phones`, which cannot move because they are library API.
#[derive(Debug, Default)]
pub struct Analysis {
    /// The Incidents screen.
    pub cases: LazyCell<Cases>,
    pub why: Option<Why>,
    /// Set while the "What if" screen lists the faults of a single message, instead of its questions.
    pub what_if: Option<MessageFaults>,
    pub compare: Option<Compare>,
    pub edit: Option<Edit>,
    /// The file for the quiz results, if any.
    pub quiz_out: Option<PathBuf>,
    pub phones: Option<Phones>,
    pub challenges: LazyCell<Challenges>,
    pub advising: Option<AdviceState>,
}

/// Private state of the Advice and Map screens. Most screens keep their state in the public [`Analysis`].
#[derive(Debug, Default)]
pub(super) struct AdviceAndMapRuns {
    /// The run for which Advice was last opened.
    pub(super) advice_run: Option<RunSpec>,
    /// The run whose settings the map varies.
    pub(super) map_run: Option<RunSpec>,
}

impl App {
    /// The connection to the audience's phones, if a room is open.
    pub(super) const fn phones(&self) -> Option<&Phones> {
        self.analysis.phones.as_ref()
    }

    /// Whether the user has named a file for the quiz results, with `--out`.
    pub(super) const fn has_results_path(&self) -> bool {
        self.analysis.quiz_out.is_some()
    }

    /// The state of the Search screen and its Map tab.
    pub(super) const fn search_screen(&self) -> &Evidence {
        &self.evidence
    }

    pub(super) const fn search_screen_mut(&mut self) -> &mut Evidence {
        &mut self.evidence
    }

    pub(crate) fn editor_state(&self) -> Option<&Edit> {
        self.analysis.edit.as_ref()
    }

    pub fn challenges(&self) -> &Challenges {
        &self.analysis.challenges
    }

    /// Whether the summary is on screen, by itself or as a lesson page.
    pub(super) fn shows_summary(&self) -> bool {
        self.drawn_view() == View::Summary
    }

    /// Whether the open screen is a level of the game.
    pub(crate) fn is_in_level(&self) -> bool {
        matches!(self.view(), View::Game | View::Fix)
    }

    pub(crate) fn advice_state(&self) -> Option<&AdviceState> {
        self.analysis.advising.as_ref()
    }

    /// Whether the advice screen shows a page after its questions.
    pub(crate) fn shows_advice_result(&self) -> bool {
        self.drawn_view() == View::Advice
            && self.advice_state().is_some_and(|advising| advising.page() != Page::Questions)
    }

    /// The "What if" questions, unless the user has switched that screen to the faults of a single message.
    pub(crate) fn question_list(&self) -> Option<&QuestionList> {
        if self.analysis.what_if.is_some() { None } else { self.place.what_if_questions.as_ref() }
    }

    /// Whether the menu's selection is a chapter of the lesson. The chapters are numbered after the screens.
    pub(crate) fn is_menu_on_chapters(&self) -> bool {
        matches!(self.modal, Some(Modal::Menu { selected }) if selected >= self.menu_contents().entry_count())
    }

    /// The run selected on Search or Map. `None` if there is none or it exceeds the event limit.
    pub fn evidence_run(&self) -> Option<Trace> {
        self.search_screen().selected_trace(self.spec())
    }

    pub fn evidence_scenario(&self) -> Option<Scenario> {
        Some(self.search_screen().selected_run(self.spec())?.to_scenario())
    }

    /// Whether the current screen can show and hide code.
    pub(crate) fn has_code(&self) -> bool {
        // The only slide with code is the slide that shows the recipe.
        let is_slide_without_code = self.slide().is_some() && !self.is_on_recipe();
        let is_run_hidden = is_slide_without_code
            || self.is_on_text_only_page()
            || matches!(self.context(), Context::Details | Context::Menu);
        self.drawn_view() == View::Run && !self.is_observed() && !is_run_hidden
    }

    pub(crate) fn shows_code(&self) -> bool {
        self.place.run.shows_code && self.has_code()
    }

    /// Hides the code, until the page turns.
    pub const fn hide_code(&mut self) {
        self.place.run.shows_code = false;
    }

    /// The code that goes with the current page or run, at the current time. `None` if there is none to show.
    pub fn code(&self) -> Option<CodeView> {
        self.place.run.code(self.lesson_if_on_page(), &self.place.grid, &Snapshot::at(self.trace(), self.place.at))
    }

    /// The game of a challenge, if it is on screen and uncovered. Only then does a seat offer the game's buttons.
    pub(crate) fn visible_game_state(&self) -> Option<&GameState> {
        if self.layer() == Layer::Screen(View::Game) { self.challenges().game() } else { None }
    }
}
