//! The body of a [turn](super), and its response.
//!
//! A *frame* is one drawing of the seat's screen, as a list of shapes. Normally, only the shapes that changed are sent.
//!
//! Each reply has a `frame` number, and a `count` of the turns whose inputs were applied. A turn without inputs does
//! not count. The next turn repeats both numbers, which makes a retry safe:
//!
//! | The browser sends | The seat has | Result |
//! |---|---|---|
//! | Count 4, frame 9, a key press | Count 4, frame 9 | The key press applies. The reply (count 5, frame 10) is lost. |
//! | The same turn again | Count 5, frame 10 | The key press is ignored. Frame 11 is sent in full. |

use std::ops::RangeInclusive;
use std::time::Duration;

use hyper::StatusCode;
use ratatui::layout::Rect;
use retryscope_screen::app::seat::{Seat, SeatButton, SeatFrame, SeatInput};
use retryscope_screen::frame::annotations::Announcement;
use retryscope_screen::frame::window::SIZE_MIN;
use retryscope_screen::widgets::picture::Picture;
use serde::{Deserialize, Serialize};

use crate::export::live::{Drawing, PictureEncoder};
use crate::room::server::Rejection;

pub(super) const TURN_BYTES_MAX: usize = 512;
const INPUTS_MAX: usize = 8;
/// The allowed size of a frame, in terminal cells.
const COLUMNS: RangeInclusive<u16> = SIZE_MIN.0..=132;
const ROWS: RangeInclusive<u16> = SIZE_MIN.1..=48;

pub(super) const INVALID_TURN: Rejection =
    (StatusCode::BAD_REQUEST, "A turn is a JSON object with count, frame, size, isLight and inputs.");
const TOO_MANY_INPUTS: Rejection = (StatusCode::BAD_REQUEST, "A turn can have at most 8 inputs.");
const WRONG_SIZE: Rejection = (StatusCode::BAD_REQUEST, "A frame has 44 to 132 columns, and 16 to 48 rows.");

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Turn {
    /// The seat's count of applied turns, from the latest reply. `None` if the browser has just loaded the game.
    pub(super) count: Option<u64>,
    /// The number of the frame that the browser shows.
    pub(super) frame: Option<u64>,
    /// Columns and rows.
    pub(super) size: (u16, u16),
    /// The browser's colour scheme, with which a new seat starts.
    #[serde(default)]
    pub(super) is_light: bool,
    #[serde(default)]
    pub(super) inputs: Vec<SeatInput>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// The browser has just loaded the game. The device gets a new seat, unless it already has one.
    Open,
    /// Sends the player's inputs.
    Play,
    /// Asks for the next frame of an animation, or whether the host is still there.
    Watch,
}

impl Turn {
    pub(super) fn parse(body: &[u8]) -> Result<Self, Rejection> {
        let turn: Self = serde_json::from_slice(body).map_err(|_| INVALID_TURN)?;
        if turn.inputs.len() > INPUTS_MAX {
            return Err(TOO_MANY_INPUTS);
        }
        let (columns, rows) = turn.size;
        if !COLUMNS.contains(&columns) || !ROWS.contains(&rows) {
            return Err(WRONG_SIZE);
        }
        Ok(turn)
    }

    pub(super) const fn purpose(&self) -> Purpose {
        if self.count.is_none() {
            Purpose::Open
        } else if self.inputs.is_empty() {
            Purpose::Watch
        } else {
            Purpose::Play
        }
    }
}

#[derive(Serialize)]
pub(super) struct Reply {
    /// The seat's count of applied turns, which the browser sends back in its next turn.
    pub(super) count: u64,
    /// The number of the latest frame.
    pub(super) frame: u64,
    /// The milliseconds until the picture changes by itself, as in an animation. `None` if it will not.
    #[serde(rename = "wake", serialize_with = "milliseconds")]
    pub(super) next_frame_in: Option<Duration>,
    /// `None` if the browser already shows the frame.
    pub(super) screen: Option<Screen>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Screen {
    picture: Drawing,
    targets: Vec<Target>,
    buttons: Vec<SeatButton>,
    /// The text for screen readers.
    announcement: Announcement,
    /// Whether the screen is a list, in which a swipe or the mouse wheel stands for the arrow keys.
    is_list: bool,
    /// The advice on screen, as text to copy.
    advice: Option<String>,
}

/// An item of a list, which the browser covers with an invisible button.
#[derive(Serialize)]
struct Target {
    column: u16,
    row: u16,
    columns: u16,
    rows: u16,
    label: String,
}

impl Target {
    fn new(area: Rect, picture: &Picture) -> Self {
        Self { column: area.x, row: area.y, columns: area.width, rows: area.height, label: text_in(picture, area) }
    }
}

impl Screen {
    /// Draws the seat. `encoder` remembers the previous frame, so that unchanged shapes are not sent again.
    pub(super) fn new(seat: &mut Seat, encoder: &mut PictureEncoder, (columns, rows): (u16, u16)) -> Self {
        let SeatFrame { picture, click_targets, buttons, announcement } = seat.frame(columns, rows);
        Self {
            targets: click_targets.iter().map(|area| Target::new(*area, &picture)).collect(),
            picture: encoder.encode(&picture, rows),
            buttons,
            announcement,
            is_list: seat.shows_list(),
            advice: seat.advice_text(),
        }
    }
}

/// The words in the first row of an area.
fn text_in(picture: &Picture, area: Rect) -> String {
    let mut text = String::new();
    for row in area.top()..area.bottom() {
        let mut column = 0;
        for (symbol, width, _) in picture.row(row) {
            if (area.left()..area.right()).contains(&column) {
                text.push_str(symbol);
            }
            column += width;
        }
        text.push(' ');
    }
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[expect(clippy::ref_option, reason = "serde passes a reference to the field")]
fn milliseconds<S: serde::Serializer>(next_frame_in: &Option<Duration>, serializer: S) -> Result<S::Ok, S::Error> {
    next_frame_in.map(|time| time.as_millis()).serialize(serializer)
}
