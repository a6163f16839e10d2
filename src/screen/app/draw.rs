//! Rendering, as a pure function of the state.
//!
//! Everything is first drawn in normal size. Some terminals can then show the *headline*, the line with a page's main
//! point, in double size. A view says where its headline is by setting a *mark* on those cells of the buffer: a style
//! bit that ratatui does not use.

use std::cell::RefCell;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::{App, Layer};
use crate::frame::annotations::Annotations;
use crate::frame::input::ViewInput;
use crate::frame::window::{SIZE_MIN, draw_too_small_notice, replace_non_ascii_if_needed};
use crate::stage::caption;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::headline::double;
use crate::widgets::picture::Picture;

pub fn draw(frame: &mut Frame<'_>, app: &App) {
    draw_in_normal_size(frame, app, &app.view_input(frame.area()));
}

/// Draws into a buffer, and also returns the frame's clickable areas and its text for a screen reader.
pub(super) fn draw_with_annotations(app: &App, (width, height): (u16, u16)) -> (Picture, Annotations) {
    let area = Rect::new(0, 0, width, height);
    let view = ViewInput { annotations: Some(RefCell::default()), ..app.view_input(area) };
    let picture = Picture::painted((width, height), |frame| {
        draw_in_normal_size(frame, app, &view);
    });
    (picture, view.annotations.unwrap_or_default().into_inner())
}

/// Like [`draw`], but the headline is in double size if it fits, and if the terminal and the user allow that. Returns
/// the upper of the two rows that the terminal must then double.
pub(crate) fn draw_with_double_headline(frame: &mut Frame<'_>, app: &App) -> Option<u16> {
    let headline = draw_in_normal_size(frame, app, &app.view_input(frame.area()))?;
    if !app.allows_double_headline() {
        return None;
    }
    double::enlarge(frame.buffer_mut(), headline, app.appearance().background())
}

/// Returns the area of the headline, if there is one that could be enlarged.
fn draw_in_normal_size(frame: &mut Frame<'_>, app: &App, view: &ViewInput<'_>) -> Option<Rect> {
    let area = frame.area();
    let appearance = app.appearance();
    // Some themes keep the terminal's background.
    if appearance.background() != Style::new() {
        frame.buffer_mut().set_style(area, appearance.background());
    }

    let (min_width, min_height) = SIZE_MIN;
    let is_too_small = area.width < min_width || area.height < min_height;
    // A speaker can blank the screen for a pause. A blank screen fits any size.
    if is_too_small && app.top_layer() != Layer::Blank {
        draw_too_small_notice(frame, area, appearance);
    } else {
        app.draw_layer(frame, area, app.top_layer(), view);
    }
    replace_non_ascii_if_needed(frame, appearance);

    // Find the marked cells, and clear their marks so that the finished frame has only real styles.
    double::take_headline_area(frame.buffer_mut())
}

impl Picture {
    /// Renders the app at a size in columns and rows.
    pub fn of(app: &App, size: (u16, u16)) -> Self {
        Self::painted(size, |frame| draw(frame, app))
    }
}

/// The *caption*, a sentence that narrates the run, and its style. An exported page displays the caption as HTML.
pub fn caption_text(app: &App) -> (StyleRole, String) {
    let unlimited_columns = usize::MAX;
    let rows = 1;
    let (role, lines) =
        caption::lines(&Scene::at_clock_time(&app.view_input(Rect::ZERO), app.trace()), unlimited_columns, rows);
    (role, lines.join(" "))
}
