//! The pre-rendered pictures of an HTML page, which `assets/export/stage.js` plays.
//!
//! ```text
//! film            all pictures of one HTML file
//!   shapes        every path and label, each stored once
//!   clips         one animation for each run or lesson page
//!     steps       one for each frame, with its time and caption
//!       pictures  the indices of the frame's shapes, in each of three *formats* (sizes of window)
//! ```

use std::collections::HashMap;
use std::ops::Not;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use miniz_oxide::deflate::compress_to_vec_zlib;
use retryscope_core::model::{Text, Time};
use retryscope_screen::app::{App, Screen};
use retryscope_screen::theme::{StyleRole, Theme};
use serde::Serialize;
use serde_json::{Value, json};

use super::drawing::{GridSize, Palette, Shape};
use super::playback::{Frame, caption_at};

/// The themes of an exported page. The first is the default.
pub const THEMES: [Theme; 2] = [Theme::Dark, Theme::Light];

const FORMATS: usize = 3;
const COMPRESSION_LEVEL: u8 = 6;

pub(super) struct Film {
    formats: [GridSize; FORMATS],
    pub(super) palette: Palette,
    /// The index of each shape.
    shapes: HashMap<Shape, usize>,
    /// The steps of each run or page.
    clips: Vec<Vec<Step>>,
}

impl Film {
    pub(super) fn new(height: PictureHeight) -> Self {
        // The HTML page can switch between its themes.
        let fixed_theme = None;
        Self {
            formats: height.formats(),
            palette: Palette::new(fixed_theme),
            shapes: HashMap::new(),
            clips: Vec::new(),
        }
    }

    /// Moves the app to a frame and captures it.
    pub(super) fn capture(&mut self, app: &mut App, frame: Frame) -> Step {
        let (role, caption) = caption_at(app, frame.position.clock_time);
        frame.show(app);
        // The HTML page has its own slider. So the run screen is drawn one row taller, and its last row, which holds
        // the progress bar, is cut off.
        let pictures = self.formats.map(|format| {
            let drawn_rows = if app.drawn_screen() == Screen::Run { format.rows + 1 } else { format.rows };
            let terminal_size = (format.columns, drawn_rows);
            // Draw the whole terminal, and crop the picture to `format`.
            let shapes = self.palette.draw(app, terminal_size, format);
            shapes.into_iter().map(|shape| self.intern(shape)).collect()
        });

        let tone = match role {
            StyleRole::Good => "good",
            StyleRole::Bad => "bad",
            _ => "",
        };
        let is_event = !frame.is_between_ticks && !app.trace().events_at(frame.position.clock_time).is_empty();
        Step { pictures, caption, tone, is_event, ..Step::without_picture(frame) }
    }

    /// Stores a shape if it is new, and returns its index.
    fn intern(&mut self, shape: Shape) -> usize {
        let next = self.shapes.len();
        *self.shapes.entry(shape).or_insert(next)
    }

    /// Adds a clip and returns its index.
    pub(super) fn add_clip(&mut self, steps: Vec<Step>) -> usize {
        self.clips.push(steps);
        self.clips.len() - 1
    }

    /// JSON, deflated and in Base64. Consecutive frames are nearly identical, and browsers inflate them natively.
    pub(super) fn compressed_json(&self) -> String {
        STANDARD.encode(compress_to_vec_zlib(self.json().to_string().as_bytes(), COMPRESSION_LEVEL))
    }

    pub(super) fn json(&self) -> Value {
        let mut shapes: Vec<(&Shape, &usize)> = self.shapes.iter().collect();
        shapes.sort_by_key(|(_, index)| **index);
        let shapes = shapes.into_iter().map(|(shape, _)| {
            let classes = shape.classes(&self.palette);
            match shape {
                Shape::Path { data, .. } => json!({ "classes": classes, "path": data }),
                Shape::Text(label) => json!({
                    "classes": classes, "text": label.text,
                    "x": label.x(), "y": label.baseline, "length": label.text_length(),
                }),
            }
        });
        let formats = self.formats.map(
            |format| json!({ "width": format.width(), "height": format.height(), "fontSize": format.font_size() }),
        );
        json!({ "formats": formats, "shapes": shapes.collect::<Vec<_>>(), "clips": self.clips })
    }
}

/// The height of a picture in terminal rows, in a narrow and in a wide window.
#[derive(Clone, Copy)]
pub(super) struct PictureHeight {
    narrow: u16,
    wide: u16,
}

impl PictureHeight {
    /// For a picture that shares the window with a headline and a question, or with a table.
    pub(super) const SHARED_WINDOW: Self = Self { narrow: 26, wide: 21 };
    /// For a picture that has only a caption above it.
    pub(super) const WHOLE_WINDOW: Self = Self { narrow: 31, wide: 23 };

    /// For a wide window, a narrow one, and one that is also short. A narrow picture has just enough columns for the
    /// labels of the 16 runs, and taller letters to stay legible.
    const fn formats(self) -> [GridSize; FORMATS] {
        let wide = GridSize { columns: 96, rows: self.wide, row_height: 24 };
        let narrow = GridSize { columns: 52, rows: self.narrow, row_height: 28 };
        let narrow_and_short = GridSize { rows: 19, ..narrow };
        [wide, narrow, narrow_and_short]
    }
}

/// A frame with its pictures and its words.
#[derive(Default, PartialEq, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
#[serde(rename_all = "camelCase")]
pub(super) struct Step {
    /// The indices of the shapes, in each format.
    pictures: [Vec<usize>; FORMATS],
    /// The simulated time.
    at_ms: u64,
    /// The simulated time as text.
    clock: String,
    /// The real time from the start of playback until this step appears. It is negative before a page's start.
    start_ms: i64,
    /// The `at_ms` of the step whose caption is shown during playback. That may be an earlier step, because a caption
    /// stays until there has been time to read it.
    #[serde(skip_serializing_if = "Option::is_none")]
    caption_at_ms: Option<u64>,
    /// This step's own caption.
    pub(super) caption: String,
    /// The CSS class of the caption.
    pub(super) tone: &'static str,
    /// Whether an event happens in this step, which gives it a mark on the timeline.
    #[serde(skip_serializing_if = "Not::not")]
    pub(super) is_event: bool,
    /// Whether a lesson page's step by event lands here.
    #[serde(skip_serializing_if = "Not::not")]
    is_page_event: bool,
    /// The caption that has replaced the sentence of the page's stop.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) caption_after_stop: Option<Text>,
    /// Whether a lesson page waits here for the speaker.
    #[serde(skip_serializing_if = "Not::not")]
    pub(super) is_stop: bool,
    /// Whether the frame is part of a wait, which plays faster.
    #[serde(skip_serializing_if = "Not::not", rename = "isHurried")]
    is_fast_forwarding: bool,
    /// Whether stepping by one tick (a simulated second) skips this step.
    #[serde(skip_serializing_if = "Not::not")]
    is_between_ticks: bool,
    /// The index of the line of code that is executing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) line: Option<usize>,
    /// The cells of a summary, row by row. A cell is `None` once its run has ended.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) cells: Vec<Option<CellProgress>>,
}

impl Step {
    pub(super) fn without_picture(frame: Frame) -> Self {
        let Frame { position, is_between_ticks, waits_for_speaker, is_page_event, before_start } = frame;
        let start_ms = match before_start {
            Some(remaining) => -i64::try_from(remaining.as_millis().max(1)).unwrap_or(i64::MAX),
            None => frame.start_ms().into(),
        };
        Self {
            at_ms: position.clock_time.as_ms(),
            clock: position.clock_time.to_string(),
            start_ms,
            is_page_event,
            caption_at_ms: position.caption_event_time.map(Time::as_ms),
            is_stop: waits_for_speaker,
            is_fast_forwarding: position.is_fast_forwarding,
            is_between_ticks,
            ..Self::default()
        }
    }
}

/// A cell of a summary whose run is still going on, such as "1 charge, no report yet".
#[derive(PartialEq, Serialize)]
pub(super) struct CellProgress {
    /// The CSS class of the cell.
    pub(super) tone: &'static str,
    pub(super) count: usize,
    pub(super) noun: String,
    pub(super) status: String,
}
