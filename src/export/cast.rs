//! `--format cast`: an [asciicast v2](https://docs.asciinema.org/manual/asciicast/v2/) recording, with a header and one
//! line per screen update.

use serde_json::json;

use super::stops::stops;
use crate::tui::app::App;
use crate::tui::picture::Canvas;
use crate::tui::view;

/// Display time of a tick, matching playback in the TUI.
const TICK_MS: u64 = 250;
/// Display time of a tick with an event, long enough to read the caption.
const EVENT_MS: u64 = 1_500;

const HIDE_CURSOR: &str = "\u{1b}[?25l";
const SHOW_CURSOR: &str = "\u{1b}[?25h";

/// Records the open run from start to end at the given terminal size.
pub fn cast(app: &mut App, (columns, rows): (u16, u16), title: &str) -> Result<String, String> {
    let stops = stops(app.trace())?;
    let header = json!({ "version": 2, "width": columns, "height": rows, "title": title });
    let mut lines = vec![header.to_string()];
    let mut canvas = Canvas::new((columns, rows));
    let mut at_ms = 0_u64;
    let end = app.trace().end();
    for at in stops {
        app.set_clock(at);
        app.player.playing = at < end;
        let begin = if at_ms == 0 { HIDE_CURSOR } else { "" };
        let written = canvas.update(|frame| view::draw(frame, app));
        lines.push(event(at_ms, &format!("{begin}{written}")));
        let happens = !app.trace().events_at(at).is_empty();
        at_ms += if happens { EVENT_MS } else { TICK_MS };
    }
    // A final update holds the last frame on screen and restores the cursor.
    lines.push(event(at_ms, &format!("{SHOW_CURSOR}\u{1b}[{rows};{columns}H")));
    Ok(lines.join("\n") + "\n")
}

fn event(at_ms: u64, written: &str) -> String {
    let written = serde_json::to_string(written).expect("text is JSON");
    format!("[{}.{:03}, \"o\", {written}]", at_ms / 1_000, at_ms % 1_000)
}
