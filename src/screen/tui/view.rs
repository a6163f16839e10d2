//! Rendering, as a pure function of the state.

mod advising;
mod caption;
mod cases;
mod challenges;
mod chat;
pub(super) mod chrome;
mod circumstances;
mod code;
mod compare;
mod comparison;
mod details;
mod edit;
mod explore;
mod fault_picker;
pub(super) mod findings;
mod fix_it;
mod footer;
mod help;
mod join;
mod layout;
mod lesson;
mod letters;
pub(super) mod lines;
mod list;
mod menu;
mod narration;
pub(super) mod outcome;
mod pane;
mod preview;
mod qr_code;
mod questions;
mod run;
mod scene;
mod seek_bar;
mod selectors;
mod slide;
mod stage;
mod status;
pub(crate) mod summary;
mod text_block;
mod versus;
mod what_if;
mod why;

pub(super) use lines::write;
use ratatui::Frame;
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;
use ratatui::text::Line;
pub(super) use scene::Scene;

use super::app::{App, Click, Layer, Screen};
use super::picture::Picture;
use super::theme::{Appearance, Glyph, StyleRole};

/// The released path of the horizontal timeline's geometry.
pub mod ladder {
    pub use crate::tui::deprecated::ladder::{axis, band, lanes};
}

/// The smallest supported terminal, in columns and rows.
pub const SIZE_MIN: (u16, u16) = (44, 16);

pub fn draw(frame: &mut Frame<'_>, app: &App) {
    let area = frame.area();
    let appearance = app.appearance();
    // Some themes keep the terminal's background.
    if appearance.background() != Style::new() {
        frame.buffer_mut().set_style(area, appearance.background());
    }
    let is_too_small = area.width < SIZE_MIN.0 || area.height < SIZE_MIN.1;
    if is_too_small && app.layer() != Layer::Blank {
        too_small(frame, area, appearance);
    } else {
        draw_layer(frame, area, app, app.layer());
    }
    replace_non_ascii(frame, appearance);
}

fn draw_layer(frame: &mut Frame<'_>, area: Rect, app: &App, layer: Layer) {
    match layer {
        Layer::Blank => {}
        Layer::Join => join::draw(frame, area, app),
        Layer::Help { page } => help::draw(frame, area, app, page),
        Layer::Details { first_paragraph } => details::draw(frame, area, app, first_paragraph),
        Layer::Menu { selected } => menu::draw(frame, area, app, selected),
        Layer::AudienceQuestions { selected } => questions::draw(frame, area, app, selected),
        Layer::LessonPage | Layer::FinalPane => draw_layer(frame, area, app, app.screen_layer()),
        Layer::Run => run::draw(frame, area, app),
        Layer::Summary => summary::draw(frame, area, app),
        Layer::Incidents => cases::draw(frame, area, app),
        Layer::Why => why::draw(frame, area, app),
        Layer::WhatIf => what_if::draw(frame, area, app),
        Layer::Compare => compare::draw(frame, area, app),
        Layer::SearchAndMap => explore::draw(frame, area, app),
        Layer::Editor | Layer::FaultPicker => edit::draw(frame, area, app),
        Layer::FixIt => fix_it::draw(frame, area, app),
        Layer::Challenges => challenges::draw(frame, area, app),
        Layer::Advice => advising::draw(frame, area, app),
    }
}

/// In ASCII mode, replaces the symbols in text that does not come from the theme.
pub(super) fn replace_non_ascii(frame: &mut Frame<'_>, appearance: Appearance) {
    if !appearance.ascii {
        return;
    }
    let glyphs = [("\u{d7}", appearance.glyph(Glyph::Times)), ("\u{2026}", appearance.glyph(Glyph::Ellipsis))];
    let currencies = [("\u{20ac}", "E"), ("\u{a3}", "L"), ("\u{a5}", "Y")];
    for (symbol, fallback) in glyphs.into_iter().chain(currencies) {
        let cells = frame.buffer_mut().content.iter_mut().filter(|cell| cell.symbol() == symbol);
        cells.for_each(|cell| _ = cell.set_symbol(fallback));
    }
}

/// Whether the screen has clickable parts. Elsewhere the mouse is left to the terminal, for selecting text.
pub(super) fn is_clickable(app: &App) -> bool {
    !app.is_covered() && (app.screen == Screen::Summary || (app.screen == Screen::Run && app.slide().is_none()))
}

/// The target of a click at `position` on a screen that fills `area`.
pub(super) fn click_at(area: Rect, app: &App, position: Position) -> Option<Click> {
    if !is_clickable(app) || area.width < SIZE_MIN.0 || area.height < SIZE_MIN.1 {
        return None;
    }
    if app.screen == Screen::Summary {
        summary::click_at(area, app, position)
    } else {
        run::click_at(area, app, position)
    }
}

impl Picture {
    /// Renders the app at a size in columns and rows.
    pub fn of(app: &App, size: (u16, u16)) -> Self {
        Self::painted(size, |frame| draw(frame, app))
    }
}

/// The caption and its style, for an exported page that displays it as HTML.
pub fn caption_text(app: &App) -> (StyleRole, String) {
    let (role, lines) = caption::lines(&Scene::of(app, app.trace()), usize::MAX, 1);
    (role, lines.join(" "))
}

fn too_small(frame: &mut Frame<'_>, area: Rect, appearance: Appearance) {
    let words = [
        format!("Too small: {}x{}.", area.width, area.height),
        format!("Needs {}x{}.", SIZE_MIN.0, SIZE_MIN.1),
        "q quits.".to_owned(),
    ];
    lines::write_all(frame, area, words.map(|line| Line::styled(line, appearance.style(StyleRole::Text))));
}
