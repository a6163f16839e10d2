//! Connects each screen to the app: how it opens, which keys it takes, who gets its actions, and who draws it.
//!
//! A new screen is a variant of [`Modal`], with an arm in each function here. The compiler lists most of them.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::internal::spec::RunSpec;

use super::{Analysis, App, Layer, Overlay, Screen};
use crate::keys::{Action, Context, Tab};
use crate::lesson::state::PageKind;
use crate::runs::message_faults::WhatIf;
use crate::screens::challenges::view::open::{self, ChallengeInput};
use crate::screens::menu::view::MenuInput;
use crate::screens::reply::Reply;
use crate::screens::run::state::RunState;
use crate::screens::what_if::state::QuestionList;
use crate::screens::{
    advice, audience_questions, challenges, compare, details, editor, help, incidents, join, menu, run, search_map,
    summary, what_if, why,
};
use crate::stage::input::ViewInput;

/// A screen that opens over the current one and takes its keys. An [`Overlay`] can cover it in turn.
///
/// New screens are added here, because [`Screen`] and [`Overlay`] are public and cannot grow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Modal {
    Menu {
        selected: usize,
    },
    /// The list of the advanced chapters.
    Questions {
        selected: usize,
    },
}

impl Modal {
    /// The help's text for Esc.
    pub(super) const fn escape_help(self) -> &'static str {
        match self {
            Self::Menu { .. } => "close the menu",
            Self::Questions { .. } => "close the list",
        }
    }
}

/// The state of the screens for which the public [`Analysis`] and [`Evidence`](search_map::state::Evidence) have no field.
#[derive(Debug, Default)]
pub(super) struct ScreenStates {
    pub(super) run: RunState,
    /// The questions of What if. If `analysis.what_if` is set, its message is shown instead.
    pub(super) question_list: Option<QuestionList>,
    /// The run of which the map varies the settings.
    pub(super) mapped: Option<RunSpec>,
}

impl App {
    /// Opens the screen that an action names, if it names one.
    pub(super) fn open_screen(&mut self, action: Action) {
        match action {
            Action::Menu => self.open_modal(Modal::Menu { selected: 0 }),
            Action::Summary => self.toggle_summary(),
            Action::Cases => self.toggle(Screen::Cases),
            Action::Explore => self.toggle(Screen::Evidence),
            Action::ExploreTab(tab) => self.open_explore(tab),
            Action::Challenges => self.toggle_challenges(),
            Action::Advise => self.toggle(Screen::Advice),
            Action::Edit => self.open_over_page(Screen::Edit, Self::open_edit),
            Action::Why => self.open_over_page(Screen::Why, Self::open_why),
            Action::WhatIf => self.ask_what_if(),
            Action::Compare => self.open_over_page(Screen::Compare, Self::open_compare),
            Action::Lesson => self.return_to_lesson(),
            Action::PickRun => self.open_exploration(),
            Action::Quiz => self.open_quiz(),
            Action::Details => self.open_overlay(Overlay::Details(0)),
            Action::Blank => self.open_overlay(Overlay::Blank),
            Action::Join if self.analysis.phones.is_some() => self.open_overlay(Overlay::Join),
            Action::Join => self.notify("No room is open: retryscope --room opens one."),
            Action::Help => self.open_overlay(Overlay::Help(0)),
            _ => {}
        }
    }

    /// The context in which the key table looks up a layer's keys.
    pub(super) fn context_of(&self, layer: Layer) -> Context {
        match layer {
            // The help is about the layer below it. Any key closes the other two.
            Layer::Help { .. } | Layer::Blank | Layer::Join => self.context_of(self.layer_below_overlay()),
            Layer::Details { .. } => Context::Details,
            Layer::Modal(Modal::Menu { .. }) => Context::Menu,
            Layer::Modal(Modal::Questions { .. }) => Context::AudienceQuestions,
            Layer::LessonPage if self.talk.lesson.page().kind == PageKind::Question => Context::Question,
            Layer::LessonPage => Context::Lesson,
            Layer::FinalPane | Layer::Summary => Context::Summary,
            Layer::Run if self.live.is_some() => Context::Live,
            Layer::Run if self.is_observed() => Context::Recorded,
            Layer::Run => Context::Run,
            Layer::Incidents => Context::Cases,
            Layer::Why => Context::Why,
            Layer::WhatIf => Context::WhatIf,
            Layer::Compare => Context::Compare,
            Layer::SearchAndMap if self.evidence.tab == Tab::Map => Context::Map,
            Layer::SearchAndMap => Context::Search,
            Layer::Editor => self.edit().map_or(Context::Edit, editor::actions::context),
            Layer::OpenChallenge => challenges::actions::context(self.challenges(), self.edit()),
            Layer::Challenges => Context::Challenges,
            Layer::Advice => self.advising().map_or(Context::Advice, advice::actions::context),
        }
    }

    /// The number of items that the digit keys select from.
    pub fn selectable_count(&self) -> usize {
        let Analysis { why, what_if, compare, .. } = &self.analysis;
        let listed = match self.context() {
            Context::Question => Some(self.talk.lesson.poll().hands.len()),
            Context::Run | Context::Summary => Some(self.grid.strategies.len()),
            Context::AudienceQuestions => Some(self.talk.lesson.advanced_chapters().len()),
            Context::Search | Context::Map => Some(Tab::SHOWN.len()),
            Context::Why => why.as_ref().map(|why| why.links.len()),
            Context::WhatIf => {
                what_if.as_ref().map(WhatIf::listed).or(self.question_list().map(|list| list.answers.len()))
            }
            Context::Compare => compare.as_ref().map(|compare| compare.runs.rows.len()),
            Context::Cases => Some(self.analysis.cases.listed().count()),
            Context::Challenges => Some(self.challenges().each().len()),
            // A move keeps its digit, so the buttons of one stop can have any.
            Context::Game => Some(9),
            Context::Advice => self.advising().map(|advising| advising.questions.len()),
            _ => None,
        };
        listed.unwrap_or(0)
    }

    /// Gives an action to a layer. One whose state is missing ignores it.
    pub(super) fn reply_of(&mut self, layer: Layer, action: Action) -> Reply {
        let Analysis { cases, why, what_if, compare, edit, challenges, advising, .. } = &mut self.analysis;
        let reply = match layer {
            Layer::Blank | Layer::Join => Some(Reply::Close),
            Layer::Help { mut page } => {
                let reply = help::actions::act(&mut page, action);
                self.overlay = Some(Overlay::Help(page));
                Some(reply)
            }
            Layer::Details { mut first_paragraph } => {
                let reply = details::actions::act(&mut first_paragraph, action, self.details_input().paragraphs.len());
                self.overlay = Some(Overlay::Details(first_paragraph));
                Some(reply)
            }
            Layer::Modal(mut modal) => {
                let reply = match &mut modal {
                    Modal::Menu { selected } => menu::actions::act(selected, action, &self.menu_contents()),
                    Modal::Questions { selected } => {
                        audience_questions::actions::act(selected, action, &self.talk.lesson)
                    }
                };
                self.navigation.modal = Some(modal);
                Some(reply)
            }
            // The lesson controls the other screens, so the app handles its actions.
            Layer::LessonPage => self.act_in_lesson(action).then_some(Reply::Handled),
            Layer::FinalPane => self.act_on_final_pane(action).then_some(Reply::Handled),
            Layer::Run => {
                Some(run::actions::act(action, &self.grid, self.at >= self.end_of_run() && !self.is_observed()))
            }
            Layer::Summary => Some(summary::actions::act(&mut self.grid, action)),
            Layer::Incidents => Some(incidents::actions::act(cases, action)),
            Layer::Why => why.as_mut().map(|why| why::actions::act(why, action, self.grid.open())),
            Layer::WhatIf => {
                let asked_at = self.navigation.clock_before_jump.unwrap_or(self.at);
                Some(what_if::actions::act(self.screens.question_list.as_mut(), what_if, action, &self.grid, asked_at))
            }
            Layer::Compare => compare.as_mut().map(|compare| compare::actions::act(compare, action, &self.grid)),
            Layer::SearchAndMap => Some(search_map::actions::act(&mut self.evidence, action, self.grid.open_spec())),
            Layer::Editor => edit.as_mut().map(|edit| editor::actions::act(edit, action)),
            Layer::OpenChallenge => {
                edit.as_mut().map(|edit| challenges::actions::act(challenges, edit, action, &self.spawner))
            }
            Layer::Challenges => Some(challenges::actions::act_in_list(challenges, action)),
            Layer::Advice => advising.as_mut().map(|advising| advice::actions::act(advising, action)),
        };
        reply.unwrap_or(Reply::Ignored)
    }

    /// Draws a layer. Returns `None` if its state is missing.
    pub(super) fn draw_layer(
        &self,
        frame: &mut Frame<'_>,
        area: Rect,
        layer: Layer,
        view: &ViewInput<'_>,
    ) -> Option<()> {
        let Analysis { cases, why, what_if, compare, edit, phones, challenges, advising, .. } = &self.analysis;
        match layer {
            Layer::Blank => {}
            Layer::Join => join::view::draw(frame, area, phones.as_ref()?, view.appearance),
            Layer::Help { page } => help::view::draw(frame, area, page, &self.help_input()),
            Layer::Details { first_paragraph } => {
                details::view::draw(frame, area, &self.details_input(), first_paragraph, view);
            }
            Layer::Modal(Modal::Menu { selected }) => {
                let is_available = &|action| self.refusal(action).is_none();
                menu::view::draw(
                    frame,
                    area,
                    selected,
                    &MenuInput { view, contents: self.menu_contents(), is_available },
                );
            }
            Layer::Modal(Modal::Questions { selected }) => {
                audience_questions::view::draw(frame, area, &self.talk.lesson, selected, view);
            }
            Layer::LessonPage | Layer::FinalPane => self.draw_layer(frame, area, self.screen_layer(), view)?,
            Layer::Run => run::view::draw(frame, area, &self.run_input(&self.page_input(view))),
            Layer::Summary => summary::view::draw(frame, area, &self.page_input(view)),
            Layer::Incidents => incidents::view::draw(frame, area, cases, view),
            Layer::Why => why::view::draw(frame, area, why.as_ref()?, view),
            Layer::WhatIf => {
                what_if::view::draw(frame, area, self.screens.question_list.as_ref(), what_if.as_ref(), view);
            }
            Layer::Compare => compare::view::draw(frame, area, compare.as_ref()?, &self.page_input(view)),
            Layer::SearchAndMap => search_map::view::draw(frame, area, &self.evidence, view),
            Layer::Editor => editor::view::draw(frame, area, edit.as_ref()?, view),
            Layer::OpenChallenge => open::draw(frame, area, &ChallengeInput { view, challenges, edit: edit.as_ref()? }),
            Layer::Challenges => match self.audience() {
                Some(audience) => challenges::view::board::draw(frame, area, challenges, audience, view),
                None => challenges::view::draw(frame, area, challenges, view),
            },
            Layer::Advice => advice::view::draw(frame, area, advising.as_ref()?, view),
        }
        Some(())
    }
}
