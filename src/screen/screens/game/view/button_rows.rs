//! Places the buttons in as few rows as they need.

use ratatui::Frame;
use ratatui::layout::{Position, Rect};

use crate::frame::input::ViewInput;
use crate::keys::{self, Action};
use crate::screens::game::buttons::GameButton;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{LineBuilder, capped_u16, write_line};

/// The width from which the buttons are further apart.
const WIDE_GAP_COLUMNS_MIN: u16 = 100;
const LEFT_MARGIN: u16 = 1;

/// Each button with its area, counted from the top left corner.
pub(super) struct ButtonRows(Vec<(Rect, GameButton)>);

impl ButtonRows {
    /// Empty for a seat, because the browser's page has buttons of its own.
    pub(super) fn new(buttons: Vec<GameButton>, view: &ViewInput<'_>, columns: u16) -> Self {
        if view.is_seat() {
            return Self(Vec::new());
        }

        // A key is drawn with a space on each side, so a small gap is enough.
        let gap = if columns < WIDE_GAP_COLUMNS_MIN { 1 } else { 2 };
        let mut next = Position::new(LEFT_MARGIN, 0);
        let mut placed = Vec::new();
        for button in buttons {
            let width = capped_u16(button_text(&button, view.appearance).width());
            let is_first_in_row = next.x == LEFT_MARGIN;
            if !is_first_in_row && next.x + width > columns {
                next = Position::new(LEFT_MARGIN, next.y + 1);
            }
            placed.push((Rect::new(next.x, next.y, width, 1), button));
            next.x += width + gap;
        }
        Self(placed)
    }

    pub(super) fn height(&self) -> u16 {
        self.0.last().map_or(0, |(button_area, _)| button_area.bottom())
    }

    pub(super) fn draw(&self, frame: &mut Frame<'_>, area: Rect, view: &ViewInput<'_>) {
        for (button_area, button) in &self.0 {
            let button_area =
                Rect { x: area.x + button_area.x, y: area.y + button_area.y, ..*button_area }.intersection(area);
            view.add_click_target(button_area, button.action);
            write_line(frame, button_area, &button_text(button, view.appearance).into_line());
        }
    }
}

fn button_text(button: &GameButton, appearance: Appearance) -> LineBuilder {
    // Only the arrows need other names in an ASCII terminal. `keys::label` takes a `&'static str`, hence the literals.
    let key = match button.key.as_str() {
        "←" => keys::label("←", appearance.ascii),
        "→" => keys::label("→", appearance.ascii),
        key => key,
    };
    let is_main = button.is_move || button.action == Action::PageForward;
    LineBuilder::new(appearance)
        .styled_text(format!(" {key} "), appearance.filled(StyleRole::Highlight))
        .text(if is_main { StyleRole::Title } else { StyleRole::Text }, format!(" {}", button.label))
}
