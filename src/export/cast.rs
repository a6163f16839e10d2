//! `--format cast`: an [asciicast v2](https://docs.asciinema.org/manual/asciicast/v2/) recording, with a header and one
//! line per screen update.

use serde_json::json;

use super::playback::{Ticks, run_frames};
use crate::tui::app::App;
use crate::tui::picture::Canvas;
use crate::tui::view;

/// How long the finished run stays on screen.
const LAST_FRAME_MS: u32 = 3_000;

const HIDE_CURSOR: &str = "\u{1b}[?25l";
const SHOW_CURSOR: &str = "\u{1b}[?25h";

/// Records the open run from start to end at the given terminal size.
pub fn cast(app: &mut App, (columns, rows): (u16, u16), title: &str) -> Result<String, String> {
    let frames = run_frames(app.trace(), Ticks::Every)?;
    let header = json!({ "version": 2, "width": columns, "height": rows, "title": title });
    let mut lines = vec![header.to_string()];
    let mut canvas = Canvas::new((columns, rows));
    let mut at_ms = 0;
    for frame in frames {
        frame.show(app);
        at_ms = frame.start_ms();
        let begin = if at_ms == 0 { HIDE_CURSOR } else { "" };
        let written = canvas.update(|screen| view::draw(screen, app));
        if !written.is_empty() {
            lines.push(event(at_ms, &format!("{begin}{written}")));
        }
    }
    // A final update holds the last frame on screen and restores the cursor.
    lines.push(event(at_ms + LAST_FRAME_MS, &format!("{SHOW_CURSOR}\u{1b}[{rows};{columns}H")));
    Ok(lines.join("\n") + "\n")
}

fn event(at_ms: u32, written: &str) -> String {
    let written = serde_json::to_string(written).expect("text is JSON");
    format!("[{}.{:03}, \"o\", {written}]", at_ms / 1_000, at_ms % 1_000)
}
