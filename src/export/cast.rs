//! `--format cast`: an [asciicast v2](https://docs.asciinema.org/manual/asciicast/v2/) recording, with a header and one
//! line per screen update.

use retryscope_screen::app::{App, draw};
use retryscope_screen::widgets::picture::Canvas;
use serde_json::json;

use super::playback::{Ticks, run_frames};

/// How long the finished run stays on screen.
const LAST_FRAME_MS: u32 = 3_000;

const HIDE_CURSOR: &str = "\u{1b}[?25l";
const SHOW_CURSOR: &str = "\u{1b}[?25h";

/// Records the open run from start to end at the given terminal size.
pub fn cast(app: &mut App, (columns, rows): (u16, u16), title: &str) -> Result<String, String> {
    let frames = run_frames(app.trace(), Ticks::ForStepping)?;
    let header = json!({ "version": 2, "width": columns, "height": rows, "title": title });
    let mut lines = vec![header.to_string()];
    let mut canvas = Canvas::new((columns, rows));
    let mut at_ms = 0;
    for frame in frames {
        frame.show(app);
        at_ms = frame.start_ms();
        let prefix = if at_ms == 0 { HIDE_CURSOR } else { "" };
        let output = canvas.update(|screen| draw::draw(screen, app));
        if !output.is_empty() {
            lines.push(output_event(at_ms, &format!("{prefix}{output}")));
        }
    }
    // A final update holds the last frame on screen and shows the cursor again, in the bottom right corner.
    lines.push(output_event(at_ms + LAST_FRAME_MS, &format!("{SHOW_CURSOR}\u{1b}[{rows};{columns}H")));
    Ok(lines.join("\n") + "\n")
}

fn output_event(at_ms: u32, output: &str) -> String {
    let output = serde_json::to_string(output).expect("text is JSON");
    format!("[{}.{:03}, \"o\", {output}]", at_ms / 1_000, at_ms % 1_000)
}
