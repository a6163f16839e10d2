//! The geometry of the run screen. It depends on the terminal size, not on the run or the lesson page, so the panes stay
//! in place. Only text that exceeds its area moves them, at the expense of the timeline.

use ratatui::layout::{Margin, Rect, Size};

use super::letters::{FULL, QUARTER};
use super::lines::{extent, lower};
use crate::tui::app::{App, Medium};

/// The smallest terminal in which the Code pane is always visible.
const WITH_CODE: Size = Size::new(120, 40);
/// The smallest terminal in which the large view uses the full-size font.
const WITH_FULL_FONT: Size = Size::new(196, 46);
/// The width from which the Events pane is shown.
const WITH_EVENTS: u16 = 186;
pub(super) const CODE_COLUMNS: u16 = 52;
const WIDTH_MAX: u16 = 196;
pub(super) const SELECTOR_ROWS: u16 = 2;
/// A timeline needs a row each for the agent, the messages and the service.
pub(super) const TIMELINE_MIN: u16 = 3;

/// The rows that show the changed lines of a diff.
const CODE_MIN: u16 = 5;

pub(super) struct RunLayout {
    /// Empty if the text needs its rows.
    pub(super) selectors: Rect,
    pub(super) text: Rect,
    /// The border around the text, and the panes beside it. All are empty in a small terminal.
    pub(super) text_pane: Rect,
    pub(super) events: Rect,
    pub(super) code: Rect,
    /// Agent, In flight and Ledger.
    pub(super) panes: [Rect; 3],
    pub(super) status: Rect,
    pub(super) timeline: Rect,
    pub(super) notes: Rect,
}

/// The content that the layout must make room for.
#[derive(Clone, Copy)]
pub(super) struct Demand {
    pub(super) text_rows: usize,
    pub(super) note_rows: usize,
    pub(super) has_selectors: bool,
    /// Whether code takes the timeline's place. It keeps more rows than a timeline if they run short.
    pub(super) shows_code: bool,
}

struct Heights {
    /// Selectors, text and code.
    top: u16,
    panes: u16,
    status: u16,
    timeline: u16,
    spare: u16,
}

impl Heights {
    /// Hands out the rows in order of importance.
    fn new(screen: Rect, app: &App) -> Self {
        let is_large = app.is_large_on(screen.as_size());
        let top_max = match app.medium {
            _ if has_code(screen, app) => u16::MAX,
            Medium::Page if app.lesson().is_some() => 0,
            Medium::Page => 2,
            Medium::Terminal if app.is_observed() => (screen.height / 5).clamp(5, 8),
            Medium::Terminal => 10,
        };
        let mut top = 0;
        let mut panes = 0;
        let mut status = 0;
        let mut timeline = 0;
        let mut spare = screen.height.saturating_sub(2);
        let mut grow = |rows: &mut u16, target: u16| {
            let added = target.saturating_sub(*rows).min(spare);
            *rows += added;
            spare -= added;
        };
        grow(&mut top, top_max.min(4));
        grow(&mut panes, 5);
        grow(&mut status, 1);
        if is_large {
            grow(&mut status, 1 + if fits(screen, WITH_FULL_FONT) { FULL.height } else { QUARTER.height });
            grow(&mut timeline, 5);
            grow(&mut top, top_max.min(if app.lesson().is_some() { 7 } else { 5 }));
        }
        grow(&mut timeline, 8);
        grow(&mut top, top_max.min(7));
        grow(&mut panes, 6);
        grow(&mut timeline, if app.is_observed() { 11 } else { 0 });
        grow(&mut panes, 7);
        grow(&mut top, top_max.min(9));
        grow(&mut timeline, 9);
        grow(&mut panes, 9);
        grow(&mut top, top_max.min(14));
        grow(&mut status, 3);
        grow(&mut timeline, 11);
        grow(&mut panes, 10);
        // A recorded run has a table of its calls below the timeline.
        grow(&mut timeline, if app.is_observed() { 17 } else { 0 });
        grow(&mut top, top_max.min(17));
        grow(&mut panes, 13);
        grow(&mut timeline, 13);
        Self { top, panes, status, timeline, spare }
    }

    /// Frees up to `rows` rows, from the least important part first, and returns how many it freed.
    fn reclaim(&mut self, rows: u16, demand: Demand) -> u16 {
        let (timeline_min, panes_min) = if demand.shows_code { (CODE_MIN, 3) } else { (TIMELINE_MIN, 4) };
        let mut missing = rows;
        let mut shrink = |rows: &mut u16, least: u16| {
            let removed = rows.saturating_sub(least).min(missing);
            *rows -= removed;
            missing -= removed;
        };
        shrink(&mut self.spare, 0);
        shrink(&mut self.timeline, timeline_min);
        shrink(&mut self.status, 1);
        shrink(&mut self.panes, panes_min);
        shrink(&mut self.timeline, 0);
        shrink(&mut self.panes, 2);
        if self.timeline < TIMELINE_MIN {
            self.panes += std::mem::take(&mut self.timeline);
        }
        rows - missing
    }
}

impl RunLayout {
    pub(super) fn new(screen: Rect, app: &App, demand: Demand) -> Self {
        let has_code = has_code(screen, app);
        let mut heights = Heights::new(screen, app);
        let gap = u16::from(heights.spare >= 4);
        heights.spare -= 2 * gap;
        let padding = heights.spare / 2;
        heights.spare -= padding;
        let selector_rows = if demand.has_selectors { SELECTOR_ROWS } else { 0 };
        let needed = extent(demand.text_rows) + if has_code { selector_rows + 2 } else { 0 };
        heights.top += heights.reclaim(needed.saturating_sub(heights.top), demand);
        let note_rows = heights.reclaim(extent(demand.note_rows), demand);

        let mut rest = lower(content(screen), usize::from(1 + padding));
        let mut take = |height: u16, gap: u16| {
            let area = Rect { height: height.min(rest.height), ..rest };
            rest = lower(rest, usize::from(height + gap));
            area
        };
        let top = take(heights.top, gap);
        let panes = take(heights.panes, 0);
        let status = take(heights.status, gap);
        let timeline = take(heights.timeline, 0);
        let notes = take(note_rows, 0);

        let has_selectors = demand.has_selectors && (has_code || needed + SELECTOR_ROWS <= top.height);
        let selectors = Rect { height: if has_selectors { SELECTOR_ROWS } else { 0 }, ..top };
        let below = lower(
            top,
            usize::from(selectors.height + u16::from(has_code && has_selectors && needed < top.height) * gap),
        );
        let [text_pane, events, code] = if has_code { top_panes(below) } else { [Rect::ZERO; 3] };
        let text = if has_code { text_pane.inner(Margin::new(2, 1)) } else { below.inner(Margin::new(1, 0)) };
        Self { selectors, text, text_pane, events, code, panes: three_panes(panes), status, timeline, notes }
    }
}

/// The width of the text, which is needed to wrap it before the rows are known.
pub(super) fn text_columns(screen: Rect, app: &App) -> usize {
    let area = content(screen);
    usize::from(if has_code(screen, app) { top_panes(area)[0].width - 4 } else { area.width.saturating_sub(2) })
}

/// Whether the Code pane has a place of its own. The code of a real client is unknown.
pub(super) const fn has_code(screen: Rect, app: &App) -> bool {
    fits(screen, WITH_CODE) && !app.is_observed()
}

/// The screen without the side margins of a very wide terminal.
pub(super) const fn content(screen: Rect) -> Rect {
    centered_columns(screen, WIDTH_MAX)
}

/// The middle of an area, at least `columns` wide if the area is.
pub(super) const fn centered_columns(area: Rect, columns: u16) -> Rect {
    area.inner(Margin::new(area.width.saturating_sub(columns) / 2, 0))
}

const fn fits(screen: Rect, size: Size) -> bool {
    screen.width >= size.width && screen.height >= size.height
}

/// The text, Events and Code panes. The Events pane is empty unless the area is very wide.
fn top_panes(area: Rect) -> [Rect; 3] {
    if area.width >= WITH_EVENTS {
        return three_panes(area);
    }
    let [text, code] = split(area, area.width - area.width.div_ceil(3).max(CODE_COLUMNS));
    [text, Rect::ZERO, code]
}

pub(super) fn three_panes(area: Rect) -> [Rect; 3] {
    let side = area.width.div_ceil(3);
    let [agent, rest] = split(area, side);
    let [in_flight, ledger] = split(rest, rest.width.saturating_sub(side));
    [agent, in_flight, ledger]
}

/// Splits an area into its first `columns` and the rest.
pub(super) fn split(area: Rect, columns: u16) -> [Rect; 2] {
    let width = columns.min(area.width);
    [Rect { width, ..area }, Rect { x: area.x + width, width: area.width - width, ..area }]
}
