//! Places the buttons in as few rows as they need.

use ratatui::Frame;
use ratatui::layout::{Position, Rect};

use crate::frame::input::ViewInput;
use crate::keys::Action;
use crate::model::text::width;
use crate::screens::game::buttons::{self, Button};
use crate::screens::game::state::GameState;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{LineBuilder, extent, write};

/// The width from which the buttons are further apart.
const ROOMY_FROM: u16 = 100;

pub(super) struct ButtonRows {
    placed: Vec<(Rect, Button)>,
    top: u16,
}

impl ButtonRows {
    /// A seat has none in its picture, because its page shows them.
    pub(super) fn at_bottom_of(area: Rect, state: &GameState, view: &ViewInput<'_>) -> Self {
        if view.is_seat() {
            return Self { placed: Vec::new(), top: area.bottom() };
        }

        let appearance = view.appearance;
        let left = area.x + 1;
        // The chip of a key has a margin of its own.
        let gap = if area.width < ROOMY_FROM { 1 } else { 2 };
        let mut next = Position::new(left, 0);
        let mut placed = Vec::new();
        for button in buttons::of(state) {
            let columns = extent(width(key(&button, appearance)) + width(&button.label) + 3);
            if next.x > left && next.x + columns > area.right() {
                next = Position::new(left, next.y + 1);
            }
            placed.push((Rect::new(next.x, next.y, columns, 1), button));
            next.x += columns + gap;
        }

        let top = area.bottom().saturating_sub(next.y + 1).max(area.y);
        for (place, _) in &mut placed {
            *place = Rect { y: top + place.y, ..*place }.intersection(area);
        }
        Self { placed, top }
    }

    pub(super) const fn top(&self) -> u16 {
        self.top
    }

    pub(super) fn draw(&self, frame: &mut Frame<'_>, view: &ViewInput<'_>) {
        let appearance = view.appearance;
        for (place, button) in &self.placed {
            view.add_target(*place, button.action);
            let line = LineBuilder::new(appearance)
                .styled_text(format!(" {} ", key(button, appearance)), appearance.filled(StyleRole::Key))
                .text(if button.is_move { StyleRole::Title } else { StyleRole::Text }, format!(" {}", button.label));
            write(frame, *place, &line.line());
        }
    }
}

fn key(button: &Button, appearance: Appearance) -> &str {
    if button.action == Action::PageForward { appearance.right_arrow() } else { &button.key }
}
