//! A screen as a picture: `--format svg`.
//!
//! Text stays text, in runs that are each held to the width of their cells, so that signs stand below each other
//! whatever font shows them. Without a theme it holds two, and follows the reader's choice of light or dark.

use std::collections::BTreeMap;
use std::fmt::{self, Write};

use super::film::{Look, Run, THEMES, in_themes, row};
use super::markup::escape;
use crate::tui::app::App;
use crate::tui::picture::Picture;
use crate::tui::theme::Theme;
use crate::tui::theme::rgb::Rgb;

/// A cell, in tenths of a pixel. Lines touch at this height in the fonts that most have.
const CELL: (u32, u32) = (96, 180);
/// The text's line in its cell, in tenths of a pixel.
const BASELINE: u32 = 140;
const FONT: &str =
    "font:16px 'DejaVu Sans Mono','Cascadia Mono',Menlo,Consolas,'Noto Sans Mono',monospace;white-space:pre";

/// The screen that the program shows, so many columns by so many rows, in one theme or in light and dark.
pub fn picture(app: &mut App, size: (u16, u16), theme: Option<Theme>, title: &str) -> String {
    let pictures = in_themes(app, theme.as_ref().map_or(&THEMES, std::slice::from_ref), size);
    let mut out = String::new();
    write(&mut out, &pictures, title).expect("a string takes all that is written to it");
    out
}

fn write(out: &mut String, pictures: &[Picture], title: &str) -> fmt::Result {
    let (columns, rows) = pictures[0].size();
    let mut looks = Vec::new();
    let runs: Vec<Run> = (0..rows).flat_map(|y| row(pictures, y, &mut looks)).collect();
    let width = px(u32::from(columns) * CELL.0);
    let height = px(u32::from(rows) * CELL.1);
    writeln!(
        out,
        // Browsers keep blanks by the style, other readers, such as librsvg and resvg, by the attribute alone.
        "<svg xmlns=\"http://www.w3.org/2000/svg\" xml:space=\"preserve\" width=\"{width}\" height=\"{height}\" \
         viewBox=\"0 0 {width} {height}\" role=\"img\">"
    )?;
    writeln!(out, "<title>{}</title>", escape(title))?;
    let grounds: Vec<Rgb> = (0..pictures.len()).map(|theme| commonest_ground(&runs, &looks, theme)).collect();
    writeln!(out, "<style>\nrect{{shape-rendering:crispEdges}}\ntext{{{FONT}}}")?;
    for (theme, ground) in grounds.iter().enumerate() {
        let styles = styles(&looks, theme, *ground);
        if theme == 0 {
            write!(out, "{styles}")?;
        } else {
            writeln!(out, "@media(prefers-color-scheme:light){{\n{styles}}}")?;
        }
    }
    writeln!(out, "</style>\n<rect class=\"ground\" width=\"{width}\" height=\"{height}\"/>")?;
    for Run { at, columns, look, .. } in runs.iter().filter(|run| looks[run.look][0].ground != grounds[0]) {
        let x = px(at.0 * CELL.0);
        let y = px(at.1 * CELL.1);
        let w = px(columns * CELL.0);
        let h = px(CELL.1);
        writeln!(out, "<rect class=\"g{look}\" x=\"{x}\" y=\"{y}\" width=\"{w}\" height=\"{h}\"/>")?;
    }
    for Run { at, columns, text, look, .. } in runs.iter().filter(|run| !run.text.trim().is_empty()) {
        let x = px(at.0 * CELL.0);
        let y = px(at.1 * CELL.1 + BASELINE);
        let length = px(columns * CELL.0);
        let text = escape(text);
        writeln!(
            out,
            "<text class=\"i{look}\" x=\"{x}\" y=\"{y}\" textLength=\"{length}\" lengthAdjust=\"spacingAndGlyphs\">{text}</text>"
        )?;
    }
    writeln!(out, "</svg>")
}

fn commonest_ground(runs: &[Run], looks: &[Look], theme: usize) -> Rgb {
    let mut columns: BTreeMap<Rgb, u32> = BTreeMap::new();
    for run in runs {
        *columns.entry(looks[run.look][theme].ground).or_default() += run.columns;
    }
    columns.into_iter().max_by_key(|(ground, columns)| (*columns, *ground)).unwrap_or_default().0
}

fn styles(looks: &[Look], theme: usize, ground: Rgb) -> String {
    let mut styles = format!(".ground{{fill:{ground}}}\n");
    for (n, look) in looks.iter().enumerate() {
        let ink = look[theme];
        let bold = if ink.bold { ";font-weight:bold" } else { "" };
        let underlined = if ink.underlined { ";text-decoration:underline" } else { "" };
        let behind = if ink.ground == ground { String::new() } else { format!(".g{n}{{fill:{}}}", ink.ground) };
        writeln!(styles, ".i{n}{{fill:{}{bold}{underlined}}}{behind}", ink.text).expect("a string");
    }
    styles
}

/// Tenths of a pixel as pixels, which are written as short as they can be.
fn px(tenths: u32) -> f64 {
    f64::from(tenths) / 10.0
}
