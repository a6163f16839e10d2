//! A run as a looping SVG. It is animated with CSS alone, so it also plays in an `<img>` and in a README.
//!
//! A segment of text is written once for each interval in which it stays on screen. Viewers that do not animate, or that
//! prefer reduced motion, show the last frame.

use std::collections::BTreeMap;
use std::fmt::{self, Write};

use super::{backgrounds, write_header, write_segments};
use crate::export::film::{CellStyle, Segment, THEMES, in_themes, row};
use crate::export::stops::stops;
use crate::tui::app::App;
use crate::tui::theme::Theme;

const TICK_MS: u32 = 80;
/// A frame with an event stays long enough to read its caption.
const EVENT_MS: u32 = 1_800;
const LAST_FRAME_MS: u32 = 4_000;

struct Frame {
    segments: Vec<Segment>,
    duration_ms: u32,
}

/// The part of the loop in which a segment is visible.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Interval {
    start_ms: u32,
    end_ms: u32,
}

/// Renders the open run from start to end at `size` (columns, rows).
///
/// # Errors
///
/// Fails if the run has too many events to animate.
pub fn animation(app: &mut App, size: (u16, u16), theme: Option<Theme>, title: &str) -> Result<String, String> {
    let themes = theme.as_ref().map_or(&THEMES[..], std::slice::from_ref);
    let end = app.trace().end();
    let mut palette = Vec::new();
    let mut frames = Vec::new();
    app.future = false;
    for at in stops(app.trace())? {
        app.set_clock(at);
        app.player.playing = at < end;
        let pictures = in_themes(app, themes, size);
        let segments = (0..size.1).flat_map(|y| row(&pictures, y, &mut palette)).collect();
        let duration_ms = match app.trace().events_at(at) {
            _ if at == end => LAST_FRAME_MS,
            [] => TICK_MS,
            _ => EVENT_MS,
        };
        frames.push(Frame { segments, duration_ms });
    }
    let mut out = String::new();
    write(&mut out, size, title, &palette, frames).expect("writing to a string cannot fail");
    Ok(out)
}

fn write(
    out: &mut String,
    size: (u16, u16),
    title: &str,
    palette: &[CellStyle],
    mut frames: Vec<Frame>,
) -> fmt::Result {
    let backgrounds = backgrounds(&frames[0].segments, palette);
    for frame in &mut frames {
        frame
            .segments
            .retain(|segment| !segment.text.trim().is_empty() || palette[segment.style][0].ground != backgrounds[0]);
    }
    let total_ms: u32 = frames.iter().map(|frame| frame.duration_ms).sum();
    let percent = |ms: u32| format!("{:.3}%", f64::from(ms) * 100.0 / f64::from(total_ms));
    let layers = layers(frames);

    write_header(out, size, title, palette, &backgrounds)?;
    writeln!(out, "<style>@media(prefers-reduced-motion:no-preference){{")?;
    writeln!(out, "g{{visibility:hidden;animation:{total_ms}ms step-end infinite}}")?;
    for (n, interval) in layers.keys().enumerate() {
        let start = percent(interval.start_ms);
        let end = percent(interval.end_ms);
        write!(out, ".a{n}{{animation-name:a{n}}}")?;
        writeln!(out, "@keyframes a{n}{{{start}{{visibility:visible}}{end}{{visibility:hidden}}}}")?;
    }
    writeln!(out, "}}</style>")?;
    for (n, (interval, segments)) in layers.iter().enumerate() {
        let hidden = if interval.end_ms == total_ms { "" } else { " visibility=\"hidden\"" };
        writeln!(out, "<g class=\"a{n}\"{hidden}>")?;
        write_segments(out, segments, palette, backgrounds[0])?;
        writeln!(out, "</g>")?;
    }
    writeln!(out, "</svg>")
}

/// Groups the segments of all frames by the interval in which they are visible.
fn layers(frames: Vec<Frame>) -> BTreeMap<Interval, Vec<Segment>> {
    let mut layers: BTreeMap<Interval, Vec<Segment>> = BTreeMap::new();
    let mut visible_since: BTreeMap<Segment, u32> = BTreeMap::new();
    let mut now_ms = 0;
    // An empty frame at the end closes every interval.
    for frame in frames.into_iter().chain([Frame { segments: Vec::new(), duration_ms: 0 }]) {
        let mut previous = std::mem::take(&mut visible_since);
        for segment in frame.segments {
            let start_ms = previous.remove(&segment).unwrap_or(now_ms);
            visible_since.insert(segment, start_ms);
        }
        for (segment, start_ms) in previous {
            layers.entry(Interval { start_ms, end_ms: now_ms }).or_default().push(segment);
        }
        now_ms += frame.duration_ms;
    }
    layers
}
