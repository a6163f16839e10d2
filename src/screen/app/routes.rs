//! Connects each screen to the app: how it opens, which keys it takes, who gets its actions, and who draws it.
//!
//! A new screen is a variant of [`View`], with an arm in each function here. The compiler lists most of them.
//!
//! A `View` names a screen, and a *place* is an open one. A `Layer` is a place, or something over it such as the menu.
//! A `Context` names a set of key bindings: `View::Run` has one each for a simulated, a recorded and a live run.
//!
//! Some state keeps its released name: `evidence` belongs to Search and Map, and `cases` to Incidents.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::internal::spec::RunSpec;

use super::{Analysis, App, Layer, Origin, Overlay, View};
use crate::frame::input::ViewInput;
use crate::keys::{Action, Context, Tab};
use crate::lesson::state::PageKind;
use crate::lesson::workshop::WorkshopQuiz;
use crate::screens::challenges::view::open::{self, ChallengeInput};
use crate::screens::join::view::JoinInput;
use crate::screens::menu::view::MenuInput;
use crate::screens::reply::Reply;
use crate::screens::{
    advice, audience_questions, challenges, compare, details, editor, help, incidents, join, menu, run, search_map,
    summary, what_if, why,
};

/// A list that opens over the current place and takes its keys. An [`Overlay`] can cover it in turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Modal {
    Menu {
        selected: usize,
    },
    /// The list of the lesson's advanced chapters, which answer questions from the audience.
    PreparedAnswers {
        selected: usize,
    },
}

/// Private state of the Advice and Map screens. Most screens keep their state in the public [`Analysis`].
#[derive(Debug, Default)]
pub(super) struct ScreenStates {
    /// The run for which Advice was last opened.
    pub(super) advice_run: Option<RunSpec>,
    /// The run whose settings the map varies.
    pub(super) map_run: Option<RunSpec>,
}

const fn view_opened_by(action: Action) -> Option<View> {
    Some(match action {
        Action::PickRun => View::Run,
        Action::Summary => View::Summary,
        Action::Incidents => View::Incidents,
        Action::Why => View::Why,
        Action::WhatIf => View::WhatIf,
        Action::Compare => View::Compare,
        Action::SearchAndMap => View::Search,
        Action::Edit => View::Editor,
        Action::Challenges => View::Levels,
        Action::Advise => View::Advice,
        _ => return None,
    })
}

impl App {
    /// Opens the screen that an action names, if it names one.
    pub(super) fn open_screen(&mut self, action: Action) {
        match action {
            Action::Menu => self.open_modal(Modal::Menu { selected: self.initial_menu_row() }),
            Action::PreparedAnswers => self.open_modal(Modal::PreparedAnswers { selected: 0 }),
            Action::Summary if self.view() == View::Summary => self.pop(),
            Action::Summary => self.open_summary(Origin::Ordinary),
            Action::SearchAndMapTab(tab) => {
                self.open_view(View::Search);
                self.evidence.turn_to(tab);
            }
            Action::Lesson => self.return_to_lesson(),
            Action::PickRun if self.view() == View::Page => self.explore_page(),
            Action::Quiz => self.open_quiz(),
            Action::QuizBefore => self.open_workshop_quiz(WorkshopQuiz::Before),
            Action::QuizAfter => self.open_workshop_quiz(WorkshopQuiz::After),
            Action::Challenges if self.lesson_or_quiz.workshop_quiz.is_some() => {
                self.close_quiz();
                self.open_view(View::Levels);
            }
            Action::Details => self.open_overlay(Overlay::Details(0)),
            Action::Blank => self.open_overlay(Overlay::Blank),
            Action::ShowJoinAddress if self.has_phone_voting() => self.show_join_screen(),
            Action::ShowJoinAddress => self.show_news("No room is open: retryscope --room opens one."),
            Action::Help => self.open_overlay(Overlay::Help(0)),
            _ => {
                if let Some(view) = view_opened_by(action) {
                    self.toggle_view(view);
                }
            }
        }
    }

    /// Whether the screen that `action` opens is already open.
    pub(crate) fn is_on_screen_of(&self, action: Action) -> bool {
        match (self.view(), action) {
            (View::Page, Action::Summary) => self.lesson_or_quiz.is_on_main_summary(),
            (View::Page, Action::Lesson) => !self.is_quiz_over_lesson(),
            (view, _) => view_opened_by(action) == Some(view),
        }
    }

    /// The context in which the key table looks up a layer's keys.
    pub(super) fn context_of(&self, layer: Layer) -> Context {
        match layer {
            // The help is about the layer below it. The other two have no context of their own.
            Layer::Help { .. } | Layer::Blank | Layer::Join => self.context_of(self.layer_below_overlay()),
            Layer::Details { .. } => Context::Details,
            Layer::Modal(Modal::Menu { .. }) => Context::Menu,
            Layer::Modal(Modal::PreparedAnswers { .. }) => Context::PreparedAnswers,
            Layer::Place(view) => self.context_of_view(view),
        }
    }

    fn context_of_view(&self, view: View) -> Context {
        match view {
            View::Page if self.is_on_selectable_summary() => Context::Summary,
            View::Page if self.lesson_or_quiz.page().kind == PageKind::Question => Context::Question,
            View::Page => Context::Lesson,
            View::Summary => Context::Summary,
            View::Run if self.live.is_some() => Context::Live,
            View::Run if self.is_observed() => Context::Recorded,
            View::Run => Context::Run,
            View::Incidents => Context::Incidents,
            View::Why => Context::Why,
            View::WhatIf => Context::WhatIf,
            View::Compare => Context::Compare,
            View::Search if self.evidence.tab == Tab::Map => Context::Map,
            View::Search => Context::Search,
            View::Editor => self.editor_state().map_or(Context::Edit, editor::actions::context),
            View::Game | View::Fix => challenges::actions::context(self.challenges(), self.editor_state()),
            View::Levels => Context::Challenges,
            View::Advice => self.advice_state().map_or(Context::Advice, advice::actions::context),
        }
    }

    /// The number of items that the digit keys select from.
    pub fn selectable_count(&self) -> usize {
        let Analysis { why, what_if, compare, .. } = &self.analysis;
        let listed = match self.context_for_hints() {
            Context::Question => Some(self.lesson_or_quiz.poll().hands.len()),
            Context::Run | Context::Summary | Context::FirstPage => Some(self.place.grid.strategies.len()),
            Context::PreparedAnswers => Some(self.lesson_or_quiz.advanced_chapters().len()),
            Context::Search | Context::Map => Some(Tab::SHOWN.len()),
            Context::Why => why.as_ref().map(|why| why.links.len()),
            // What if lists its questions or, after Tab, the faults that one message could have.
            Context::WhatIf => match what_if {
                Some(message_faults) => Some(message_faults.alternative_count()),
                None => self.question_list().map(|list| list.answers.len()),
            },
            Context::Compare => compare.as_ref().map(|compare| compare.runs.rows.len()),
            Context::Incidents => Some(self.analysis.cases.listed().count()),
            Context::Challenges => Some(self.challenges().iter_with_status().len()),
            // A move always has the same digit, so the digits on offer may have gaps. All nine therefore count.
            Context::Game => Some(9),
            Context::Advice => self.advice_state().map(|advising| advising.questions.len()),
            _ => None,
        };
        listed.unwrap_or(0)
    }

    /// Gives an action to a layer. A screen ignores the action if its state is missing, which happens if a caller of
    /// the library has set `App::screen` without it.
    pub(super) fn reply_of(&mut self, layer: Layer, action: Action) -> Reply {
        match layer {
            Layer::Blank | Layer::Join => Reply::Close,
            Layer::Help { mut page } => {
                let reply = help::actions::act(&mut page, action);
                self.overlay = Some(Overlay::Help(page));
                reply
            }
            Layer::Details { mut first_paragraph } => {
                let reply = details::actions::act(&mut first_paragraph, action, self.details_input().paragraphs.len());
                self.overlay = Some(Overlay::Details(first_paragraph));
                reply
            }
            Layer::Modal(mut modal) => {
                let reply = match &mut modal {
                    Modal::Menu { selected } => menu::actions::act(selected, action, &self.menu_contents()),
                    Modal::PreparedAnswers { selected } => {
                        audience_questions::actions::act(selected, action, &self.lesson_or_quiz)
                    }
                };
                self.modal = Some(modal);
                reply
            }
            Layer::Place(View::Page) if self.is_on_selectable_summary() => {
                Reply::handled_if(self.act_on_summary_page(action))
            }
            Layer::Place(view) => self.reply_of_view(view, action).unwrap_or(Reply::Ignored),
        }
    }

    /// Gives an action to a screen. Returns `None` if its state is missing.
    fn reply_of_view(&mut self, view: View, action: Action) -> Option<Reply> {
        let terminal_size = self.evidence.size;
        let opened_at = self.place_below().unwrap_or(&self.place).at;
        let Analysis { cases, why, what_if, compare, edit, challenges, advising, .. } = &mut self.analysis;

        let reply = match view {
            // The lesson controls the other screens, so the app handles its actions.
            View::Page => Reply::handled_if(self.act_in_lesson(action)),
            View::Run => {
                let is_at_simulated_end = self.place.at >= self.end_of_run() && !self.is_observed();
                run::actions::act(action, &self.place.grid, is_at_simulated_end)
            }
            View::Summary => self.act_on_summary_table(action),
            View::Incidents => incidents::actions::act(cases, action),
            View::Why => why::actions::act(why.as_mut()?, action, self.place.grid.current_run()),
            View::WhatIf => {
                what_if::actions::act(self.place.questions.as_mut(), what_if, action, &self.place.grid, opened_at)
            }
            View::Compare => compare::actions::act(compare.as_mut()?, action, &self.place.grid),
            View::Search => search_map::actions::act(&mut self.evidence, action, self.place.grid.current_spec()),
            View::Editor => editor::actions::act(edit.as_mut()?, action),
            View::Game | View::Fix => challenges::actions::act(challenges, edit.as_mut()?, action, &self.spawner),
            View::Levels => challenges::actions::act_in_list(challenges, action),
            View::Advice => advice::actions::act(advising.as_mut()?, action, terminal_size),
        };
        Some(reply)
    }

    /// Draws a layer. Returns `None` if its state is missing.
    pub(super) fn draw_layer(
        &self,
        frame: &mut Frame<'_>,
        area: Rect,
        layer: Layer,
        input: &ViewInput<'_>,
    ) -> Option<()> {
        match layer {
            Layer::Blank => {}
            Layer::Join => {
                let join_input = JoinInput {
                    phones: self.analysis.phones.as_ref()?,
                    workshop: self.workshop.as_ref().map(|workshop| &workshop.join_notice),
                    prompt: if self.prompt.is_some() { self.message() } else { None },
                };
                join::view::draw(frame, area, join_input, input.appearance);
            }
            Layer::Help { page } => help::view::draw(frame, area, page, &self.help_input()),
            Layer::Details { first_paragraph } => {
                details::view::draw(frame, area, &self.details_input(), first_paragraph, input);
            }
            Layer::Modal(Modal::Menu { selected }) => {
                let is_available = &|action| self.refusal(action).is_none();
                menu::view::draw(
                    frame,
                    area,
                    selected,
                    &MenuInput { view: input, contents: self.menu_contents(), is_available },
                );
            }
            Layer::Modal(Modal::PreparedAnswers { selected }) => {
                audience_questions::view::draw(frame, area, &self.lesson_or_quiz, selected, input);
            }
            Layer::Place(view) => self.draw_view(frame, area, view, input)?,
        }
        Some(())
    }

    fn draw_view(&self, frame: &mut Frame<'_>, area: Rect, view: View, input: &ViewInput<'_>) -> Option<()> {
        let Analysis { cases, why, what_if, compare, edit, challenges, advising, .. } = &self.analysis;
        match view {
            // A lesson page is drawn as a run, a summary or a comparison.
            View::Page => self.draw_view(frame, area, self.drawn_view(), input)?,
            View::Run => run::view::draw(frame, area, &self.run_input(&self.page_input(input))),
            View::Summary => summary::view::draw(frame, area, &self.page_input(input)),
            View::Incidents => incidents::view::draw(frame, area, cases, input),
            View::Why => why::view::draw(frame, area, why.as_ref()?, input),
            View::WhatIf => {
                what_if::view::draw(frame, area, self.place.questions.as_ref(), what_if.as_ref(), input);
            }
            View::Compare => compare::view::draw(frame, area, compare.as_ref()?, &self.page_input(input)),
            View::Search => search_map::view::draw(frame, area, &self.evidence, input),
            View::Editor => editor::view::draw(frame, area, edit.as_ref()?, input),
            View::Game | View::Fix => {
                open::draw(frame, area, &ChallengeInput { view: input, challenges, edit: edit.as_ref()? });
            }
            View::Levels => match self.seated_audience() {
                Some(audience) => challenges::view::board::draw(frame, area, challenges, audience, input),
                None => challenges::view::draw(frame, area, challenges, input),
            },
            View::Advice => advice::view::draw(frame, area, advising.as_ref()?, input),
        }
        Some(())
    }
}
