//! Handles a popup's actions, and draws the popup. For an ordinary screen, both jobs go on to `app/routes.rs`.
//!
//! Suppose that the user opens the menu on a lesson page, and then presses `?`. Three layers are now open:
//!
//! ```text
//! top      the help          stored in `App::overlay`    Layer::Help { page: 0 }
//!          the menu          stored in `App::modal`      Layer::Modal(Modal::Menu { .. })
//! bottom   the lesson page   stored in `App::place`      Layer::Screen(PlaceView::LessonPage)
//! ```
//!
//! A [`Layer`] is only a copy of what is stored. So when `→` turns the help to page 1, that page is written back.

use ratatui::Frame;
use ratatui::layout::Rect;

use crate::app::{App, Layer, Modal, Overlay, PlaceView};
use crate::frame::input::ViewInput;
use crate::keys::Action;
use crate::screens::join::view::JoinInput;
use crate::screens::menu::view::MenuInput;
use crate::screens::reply::ScreenReply;
use crate::screens::{details, help, join, menu, prepared_answers};

impl App {
    /// Gives an action to a layer. The reply says what else the app should do, such as closing that layer.
    pub(in crate::app) fn send_action_to_layer(&mut self, layer: Layer, action: Action) -> ScreenReply {
        match layer {
            // A blanked screen, and the address at which phones join the room, have no actions, so any key closes them.
            Layer::Blank | Layer::Join => ScreenReply::Close,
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
                    // This lists the audience's likely questions, each of which opens a prepared answer.
                    Modal::PreparedAnswers { selected } => {
                        prepared_answers::actions::act(selected, action, &self.lesson_or_quiz)
                    }
                };
                self.modal = Some(modal);
                reply
            }
            // This page shows the table of all runs, with a cursor for picking a run.
            Layer::Screen(PlaceView::LessonPage) if self.is_on_selectable_summary() => {
                ScreenReply::handled_if(self.act_on_summary_page(action))
            }
            Layer::Screen(view) => self.reply_of_view(view, action).unwrap_or(ScreenReply::Ignored),
        }
    }

    /// Draws a layer, or nothing if its state is missing.
    pub(in crate::app) fn draw_layer(&self, frame: &mut Frame<'_>, area: Rect, layer: Layer, input: &ViewInput<'_>) {
        match layer {
            Layer::Blank => {}
            Layer::Join => {
                let Some(phones) = &self.analysis.phones else { return };
                let join_input = JoinInput {
                    phones,
                    workshop_notice: self.workshop.as_ref().map(|workshop| &workshop.join_notice),
                    // While a command waits for a second press, the status message says so: "Press q again".
                    confirmation_prompt: if self.prompt.is_some() { self.status_message() } else { None },
                };
                join::view::draw(frame, area, join_input, input.appearance);
            }
            Layer::Help { page } => help::view::draw(frame, area, page, &self.help_input()),
            Layer::Details { first_paragraph } => {
                details::view::draw(frame, area, &self.details_input(), first_paragraph, input);
            }
            Layer::Modal(Modal::Menu { selected }) => {
                let is_available = &|action| self.refusal_reason(action).is_none();
                menu::view::draw(
                    frame,
                    area,
                    selected,
                    &MenuInput { view: input, contents: self.menu_contents(), is_available },
                );
            }
            Layer::Modal(Modal::PreparedAnswers { selected }) => {
                prepared_answers::view::draw(frame, area, &self.lesson_or_quiz, selected, input);
            }
            Layer::Screen(view) => self.draw_view(frame, area, view, input),
        }
    }
}
