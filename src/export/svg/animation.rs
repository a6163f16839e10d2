//! A run as a looping SVG: its title, the caption of the latest event, the stage and the Timeline.
//!
//! It is animated with CSS alone, so it also plays in an `<img>` and in a README. A shape is written once for each
//! interval in which it stays on screen. Viewers that do not animate, or that prefer reduced motion, show the last
//! frame.
//!
//! All shapes with the same interval form one *layer*, a `<g>` that CSS shows and hides. The last frame is held for
//! [`LAST_FRAME_MS`], and playback starts halfway through that time, so that the first glance shows the whole run:
//!
//! ```text
//! | last frame held | the run plays | last frame held | and again from the left
//!                   ^ intervals are measured from here
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use retryscope_core::model::Time;
use retryscope_core::model::text::{fit, wrap};
use retryscope_screen::app::App;
use retryscope_screen::frame::input::Medium;
use retryscope_screen::frame::window::SIZE_MIN;
use retryscope_screen::theme::rgb::Rgb;
use retryscope_screen::theme::{StyleRole, Theme};

use super::{Image, ROW_HEIGHT, elements};
use crate::export::drawing::{CELL_WIDTH, GridSize, Palette, Shape};
use crate::export::markup::{Element, element};
use crate::export::playback::{Frame, Ticks, caption_at, run_frames};

const LAST_FRAME_MS: u32 = 6_000;
/// The part of `LAST_FRAME_MS` that comes before the run first plays.
const LEAD_IN_MS: u32 = 3_000;

/// The rows for the title and the caption. A fifth would take a row that the stage needs.
const HEADER_ROWS: u16 = 4;
/// The classes of the title (`t`) and of an event's caption (`e`).
const HEADER_STYLE: &str = ".t,.e{font-family:system-ui,-apple-system,'Segoe UI',Helvetica,Arial,sans-serif}\
    .t{opacity:.7}.e{font-size:26px;font-weight:600}\n";
/// A generous width of a caption's average letter.
const CAPTION_LETTER_WIDTH: i32 = 15;
const CAPTION_LINES: usize = 2;

/// Renders the open run from start to end at `size` (columns, rows).
///
/// # Errors
///
/// Fails if the run has too many events to animate.
pub fn animation(app: &mut App, size: (u16, u16), theme: Option<Theme>, title: &str) -> Result<String, String> {
    let frames = run_frames(app.trace(), Ticks::ForPlayback)?;
    let (columns, image_rows) = size;
    let (_, rows_min) = SIZE_MIN;
    let rows = image_rows.saturating_sub(HEADER_ROWS).max(rows_min);
    let grid = GridSize { columns, rows, row_height: ROW_HEIGHT };
    let mut palette = Palette::new(theme);

    let Recording { backgrounds, foregrounds, captions, total_ms } = record(app, &frames, grid, &mut palette);
    let text_colour = palette.add_role(StyleRole::Text);

    let shapes = backgrounds.into_iter().chain(foregrounds);
    let mut layers: Vec<_> = shapes.map(|(interval, shapes)| (interval, elements(&shapes, &palette))).collect();
    for (interval, captions) in captions {
        let lines =
            captions.iter().flat_map(|(colour, text)| caption_elements(text, &palette.css_class(*colour), grid));
        layers.push((interval, lines.collect()));
    }

    let style = HEADER_STYLE.to_owned() + &keyframes(layers.iter().map(|(interval, _)| *interval), total_ms);
    let title_line =
        header_line(0, &fit(title, grid.columns.into(), "...")).class(palette.css_class(text_colour) + " t");
    let mut content = vec![title_line];
    content.extend(layers.into_iter().map(|(interval, elements)| layer(interval, total_ms).children(elements)));
    let header_height = i32::from(HEADER_ROWS) * ROW_HEIGHT;
    Ok(Image { title, grid, header_height, palette: &palette, style }.render(&content))
}

/// Everything that a run shows, grouped by the interval in which it is visible.
struct Recording {
    /// Backgrounds are kept apart from foregrounds, so that one which appears later does not cover an earlier text.
    backgrounds: BTreeMap<Interval, Vec<Shape>>,
    foregrounds: BTreeMap<Interval, Vec<Shape>>,
    captions: BTreeMap<Interval, Vec<(Rgb, String)>>,
    /// The length of the loop.
    total_ms: u32,
}

fn record(app: &mut App, frames: &[Frame], grid: GridSize, palette: &mut Palette) -> Recording {
    let mut backgrounds = VisibilityLog::new();
    let mut foregrounds = VisibilityLog::new();
    let mut captions = VisibilityLog::new();

    let original_medium = app.replace_medium(Medium::Page);
    // Of several frames within a millisecond, only the last can be seen.
    for frame in frames.chunk_by(|one, next| one.start_ms() == next.start_ms()).filter_map(<[_]>::last) {
        let now_ms = frame.start_ms();
        frame.show(app);
        let (behind, in_front): (Vec<_>, Vec<_>) =
            palette.draw(app, grid.size(), grid).into_iter().partition(Shape::is_background);
        backgrounds.show_only(now_ms, behind);
        foregrounds.show_only(now_ms, in_front);

        if let Some(at) = caption_time(frame) {
            let (role, caption) = caption_at(app, at);
            captions.show_only(now_ms, [(palette.add_role(role), caption)]);
        }
    }
    app.replace_medium(original_medium);

    let total_ms = frames.last().map_or(0, |frame| frame.start_ms()) + LAST_FRAME_MS;
    Recording {
        backgrounds: backgrounds.finish(total_ms),
        foregrounds: foregrounds.finish(total_ms),
        captions: captions.finish(total_ms),
        total_ms,
    }
}

/// The simulated time that a frame's caption describes. `None` keeps the previous caption on screen.
///
/// Only events and the end of the run get a caption. One that described a wait would change with every tick.
const fn caption_time(frame: &Frame) -> Option<Time> {
    if frame.is_last() { Some(frame.position.clock_time) } else { frame.position.caption_event_time }
}

/// The part of the loop in which something is visible.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Interval {
    start_ms: u32,
    end_ms: u32,
}

/// Records when each item appears and disappears.
struct VisibilityLog<T> {
    visible_since: BTreeMap<T, u32>,
    ended: BTreeMap<Interval, Vec<T>>,
}

impl<T: Ord> VisibilityLog<T> {
    const fn new() -> Self {
        Self { visible_since: BTreeMap::new(), ended: BTreeMap::new() }
    }

    /// From `now_ms` on, only these items are visible.
    fn show_only(&mut self, now_ms: u32, items: impl IntoIterator<Item = T>) {
        let mut previous = std::mem::take(&mut self.visible_since);
        for item in items {
            let start_ms = previous.remove(&item).unwrap_or(now_ms);
            self.visible_since.insert(item, start_ms);
        }
        for (item, start_ms) in previous {
            self.ended.entry(Interval { start_ms, end_ms: now_ms }).or_default().push(item);
        }
    }

    /// The items of each interval, in order.
    fn finish(mut self, now_ms: u32) -> BTreeMap<Interval, Vec<T>> {
        self.show_only(now_ms, []);
        self.ended
    }
}

fn caption_elements(text: &str, colour_class: &str, grid: GridSize) -> Vec<Element> {
    let width_within_margins = grid.width() - 2 * CELL_WIDTH;
    let columns = usize::try_from(width_within_margins / CAPTION_LETTER_WIDTH).unwrap_or(0);
    let lines = caption_lines(text, columns);
    lines.iter().zip(1..).map(|(line, index)| header_line(index, line).class(format!("{colour_class} e"))).collect()
}

/// The lines of a caption, with as many of its sentences as fit, and each on its own line if possible.
fn caption_lines(text: &str, columns: usize) -> Vec<String> {
    let sentences: Vec<&str> = text.split_inclusive(". ").collect();
    for count in (1..=sentences.len()).rev() {
        let shown = &sentences[..count];
        let apart: Vec<String> = shown.iter().flat_map(|sentence| wrap(sentence, columns)).collect();
        if apart.len() <= CAPTION_LINES {
            return apart;
        }
        let together = wrap(&shown.concat(), columns);
        if together.len() <= CAPTION_LINES {
            return together;
        }
    }

    // Even the first sentence is too long.
    let mut lines = wrap(text, columns);
    let rest = lines.split_off(CAPTION_LINES - 1).join(" ");
    lines.push(fit(&rest, columns, "..."));
    lines
}

/// Line 0 is the title, and the caption follows.
fn header_line(index: i32, text: &str) -> Element {
    const FIRST_BASELINE: i32 = 14;
    const LINE_HEIGHT: i32 = 32;
    // The stage starts at y = 0, so the header has negative coordinates.
    let header_top = -i32::from(HEADER_ROWS) * ROW_HEIGHT;
    let baseline = header_top + FIRST_BASELINE + LINE_HEIGHT * index;
    element("text").attribute("x", CELL_WIDTH).attribute("y", baseline).text(text)
}

/// An empty layer that is visible during the interval. Layers of the same duration share their [`keyframes`].
fn layer(Interval { start_ms, end_ms }: Interval, total_ms: u32) -> Element {
    let duration_ms = end_ms - start_ms;
    if duration_ms == total_ms {
        return element("g");
    }

    // Shared keyframes always show a layer at the start of their cycle, so each layer shifts its own cycle. A negative
    // CSS delay does that: with -6 s, a 10 s cycle begins 6 s in. It restarts 4 s later, and the layer then appears.
    let appears_at_ms = (start_ms + LEAD_IN_MS) % total_ms;
    let advance_ms = total_ms - appears_at_ms;
    // The `visibility` attribute is for viewers that do not animate, which must show only the last frame.
    let ends_before_last_frame = end_ms < total_ms;
    element("g")
        .attribute("style", format!("animation:v{duration_ms} {total_ms}ms -{advance_ms}ms step-end infinite"))
        .optional_attribute("visibility", ends_before_last_frame.then_some("hidden"))
}

/// One CSS animation for each duration. For example, `v75` shows a layer for 75 ms, and then hides it.
fn keyframes(intervals: impl Iterator<Item = Interval>, total_ms: u32) -> String {
    let durations: BTreeSet<u32> = intervals.map(|interval| interval.end_ms - interval.start_ms).collect();
    let mut style = "@media(prefers-reduced-motion:no-preference){\n".to_owned();
    for duration_ms in durations.into_iter().filter(|duration_ms| *duration_ms < total_ms) {
        // Round up to four decimals, because a gap between two frames would flicker.
        let percent = (f64::from(duration_ms) * 1e6 / f64::from(total_ms)).ceil() / 1e4;
        _ = writeln!(style, "@keyframes v{duration_ms}{{0%{{visibility:visible}}{percent}%,to{{visibility:hidden}}}}");
    }
    style + "}\n"
}
