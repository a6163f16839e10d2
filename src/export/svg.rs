//! SVG images of the screen: `--format svg`, with or without `--animate`.
//!
//! Text stays selectable. Each segment is stretched to the width of its cells, so columns align in any font. Without
//! a theme, the image follows the viewer's light or dark preference.

mod animation;

use std::collections::BTreeMap;
use std::fmt::{self, Write};

use super::film::{CellStyle, Segment, THEMES, in_themes, row};
use super::markup::escape;
use crate::tui::app::App;
use crate::tui::picture::Picture;
use crate::tui::theme::Theme;
use crate::tui::theme::rgb::Rgb;

pub use animation::animation;

/// The cell size in tenths of a pixel. At this height, box-drawing lines connect in common fonts.
const CELL: (u32, u32) = (96, 180);
/// The baseline within a cell, in tenths of a pixel.
const BASELINE: u32 = 140;
const FONT: &str =
    "font:16px 'DejaVu Sans Mono','Cascadia Mono',Menlo,Consolas,'Noto Sans Mono',monospace;white-space:pre";

/// Renders the current screen at `size` (columns, rows), in one theme or in both light and dark.
pub fn picture(app: &mut App, size: (u16, u16), theme: Option<Theme>, title: &str) -> String {
    let pictures = in_themes(app, theme.as_ref().map_or(&THEMES, std::slice::from_ref), size);
    let mut out = String::new();
    write(&mut out, &pictures, title).expect("writing to a string cannot fail");
    out
}

fn write(out: &mut String, pictures: &[Picture], title: &str) -> fmt::Result {
    let size = pictures[0].size();
    let mut palette = Vec::new();
    let segments: Vec<Segment> = (0..size.1).flat_map(|y| row(pictures, y, &mut palette)).collect();
    let backgrounds = backgrounds(&segments, &palette);
    write_header(out, size, title, &palette, &backgrounds)?;
    write_segments(out, &segments, &palette, backgrounds[0])?;
    writeln!(out, "</svg>")
}

/// Writes the opening tag, the styles and the background.
fn write_header(
    out: &mut String,
    (columns, rows): (u16, u16),
    title: &str,
    palette: &[CellStyle],
    backgrounds: &[Rgb],
) -> fmt::Result {
    let width = px(u32::from(columns) * CELL.0);
    let height = px(u32::from(rows) * CELL.1);
    writeln!(
        out,
        // Browsers preserve spaces through CSS; librsvg and resvg need `xml:space`.
        "<svg xmlns=\"http://www.w3.org/2000/svg\" xml:space=\"preserve\" width=\"{width}\" height=\"{height}\" \
         viewBox=\"0 0 {width} {height}\" role=\"img\">"
    )?;
    writeln!(out, "<title>{}</title>", escape(title))?;
    writeln!(out, "<style>\nrect{{shape-rendering:crispEdges}}\ntext{{{FONT}}}")?;
    for (theme, ground) in backgrounds.iter().enumerate() {
        let styles = styles(palette, theme, *ground);
        if theme == 0 {
            write!(out, "{styles}")?;
        } else {
            writeln!(out, "@media(prefers-color-scheme:light){{\n{styles}}}")?;
        }
    }
    writeln!(out, "</style>\n<rect class=\"ground\" width=\"{width}\" height=\"{height}\"/>")
}

fn write_segments(out: &mut String, segments: &[Segment], palette: &[CellStyle], ground: Rgb) -> fmt::Result {
    for Segment { at, columns, style, .. } in
        segments.iter().filter(|segment| palette[segment.style][0].ground != ground)
    {
        let x = px(at.0 * CELL.0);
        let y = px(at.1 * CELL.1);
        let w = px(columns * CELL.0);
        let h = px(CELL.1);
        writeln!(out, "<rect class=\"g{style}\" x=\"{x}\" y=\"{y}\" width=\"{w}\" height=\"{h}\"/>")?;
    }
    for Segment { at, columns, text, style, .. } in segments.iter().filter(|segment| !segment.text.trim().is_empty()) {
        let x = px(at.0 * CELL.0);
        let y = px(at.1 * CELL.1 + BASELINE);
        let length = px(columns * CELL.0);
        let text = escape(text);
        writeln!(
            out,
            "<text class=\"i{style}\" x=\"{x}\" y=\"{y}\" textLength=\"{length}\" lengthAdjust=\"spacingAndGlyphs\">{text}</text>"
        )?;
    }
    Ok(())
}

/// The background color of the image in each theme.
fn backgrounds(segments: &[Segment], palette: &[CellStyle]) -> Vec<Rgb> {
    let themes = palette.first().map_or(1, Vec::len);
    (0..themes).map(|theme| dominant_background(segments, palette, theme)).collect()
}

fn dominant_background(segments: &[Segment], palette: &[CellStyle], theme: usize) -> Rgb {
    let mut columns: BTreeMap<Rgb, u32> = BTreeMap::new();
    for segment in segments {
        *columns.entry(palette[segment.style][theme].ground).or_default() += segment.columns;
    }
    columns.into_iter().max_by_key(|(ground, columns)| (*columns, *ground)).unwrap_or_default().0
}

fn styles(palette: &[CellStyle], theme: usize, ground: Rgb) -> String {
    let mut styles = format!(".ground{{fill:{ground}}}\n");
    for (n, style) in palette.iter().enumerate() {
        let cell = style[theme];
        let bold = if cell.bold { ";font-weight:bold" } else { "" };
        let underlined = if cell.underlined { ";text-decoration:underline" } else { "" };
        let behind = if cell.ground == ground { String::new() } else { format!(".g{n}{{fill:{}}}", cell.ground) };
        writeln!(styles, ".i{n}{{fill:{}{bold}{underlined}}}{behind}", cell.text).expect("a string");
    }
    styles
}

/// Converts tenths of a pixel to pixels.
fn px(tenths: u32) -> f64 {
    f64::from(tenths) / 10.0
}
