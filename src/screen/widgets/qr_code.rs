//! QR codes made of terminal cells. A *module* is one black or white square of a code.
//!
//! Many terminals leave gaps around block characters, and only a cell's background fills the whole cell. So modules are
//! drawn as backgrounds wherever possible. They are black on white in every theme and under `NO_COLOR`, because an
//! inverted code does not scan.

use qrcode::{EcLevel, QrCode};
use ratatui::style::Style;
use ratatui::text::{Line, Span};

use crate::theme::Appearance;

/// The margin around the code, in modules: the standard width, then the least that phones can read.
const QUIET_ZONES: [usize; 2] = [4, 2];

/// The quadrants of a half block, as the bits that [`Appearance::quarters`] takes.
const UPPER_HALF: u8 = 0b0011;
const LOWER_HALF: u8 = 0b1100;

/// The code for an address in each possible size, best first. There is none if the address is too long.
pub(crate) fn renderings(appearance: Appearance, address: &str) -> Vec<Vec<Line<'static>>> {
    let Ok(code) = QrCode::with_error_correction_level(address, EcLevel::L) else { return Vec::new() };
    let grids = QUIET_ZONES.map(|quiet_zone| Grid { code: &code, quiet_zone });
    let mut sizes: Vec<_> = grids.iter().map(Grid::in_whole_cells).collect();
    if !appearance.ascii {
        sizes.extend(grids.iter().map(|grid| grid.in_half_cells(appearance)));
    }
    sizes
}

/// The modules of a code and of its margin.
struct Grid<'a> {
    code: &'a QrCode,
    quiet_zone: usize,
}

impl Grid<'_> {
    fn side(&self) -> usize {
        self.code.width() + 2 * self.quiet_zone
    }

    fn shade(&self, x: usize, y: usize) -> Shade {
        let code_range = self.quiet_zone..self.quiet_zone + self.code.width();
        let is_in_code = code_range.contains(&x) && code_range.contains(&y);
        if !is_in_code {
            return Shade::Light;
        }
        self.code[(x - self.quiet_zone, y - self.quiet_zone)].select(Shade::Dark, Shade::Light)
    }

    /// Each module is two cells wide and one row high.
    fn in_whole_cells(&self) -> Vec<Line<'static>> {
        let row = |y| (0..self.side()).map(|x| Span::styled("  ", background(self.shade(x, y)))).collect();
        (0..self.side()).map(row).collect()
    }

    /// Each cell holds two modules, one above the other.
    fn in_half_cells(&self, appearance: Appearance) -> Vec<Line<'static>> {
        let mut lines = Vec::new();
        // Each row of cells is computed from the row above it, which it replaces.
        let mut row = vec![SplitCell::default(); self.side()];
        for y in (0..self.side()).step_by(2) {
            for (x, cell) in row.iter_mut().enumerate() {
                *cell = SplitCell::below(*cell, self.shade(x, y), self.shade(x, y + 1));
            }
            lines.push(row.iter().map(|cell| cell.span(appearance)).collect());
        }
        lines
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Shade {
    #[default]
    Light,
    Dark,
}

/// A cell with two modules. If they differ, one is the background and the other is a half block, `▀` or `▄`.
#[derive(Clone, Copy, Default)]
struct SplitCell {
    upper: Shade,
    lower: Shade,
    background: Shade,
}

impl SplitCell {
    /// Makes the cell below `above`, and chooses its background.
    ///
    /// From the top, a cell has four stripes: a thin gap, `upper`, `lower`, and another gap. A terminal may show the
    /// background in both gaps. A gap is invisible if it touches an area of its own shade. Otherwise a scanner could
    /// take the gap for an extra stripe.
    fn below(above: Self, upper: Shade, lower: Shade) -> Self {
        let background = if above.ends_in(lower) {
            // This hides both gaps. The top gap blends into the cell above, and the bottom gap into the lower module.
            lower
        } else {
            // This hides at least the top gap, which blends into the upper module.
            upper
        };
        Self { upper, lower, background }
    }

    /// Whether the lower module and the gap below it both have this shade.
    fn ends_in(self, shade: Shade) -> bool {
        self.lower == shade && self.background == shade
    }

    fn span(self, appearance: Appearance) -> Span<'static> {
        let upper = if self.upper == self.background { 0 } else { UPPER_HALF };
        let lower = if self.lower == self.background { 0 } else { LOWER_HALF };
        let block = appearance.quarters(upper | lower);
        Span::styled(block.to_string(), background(self.background))
    }
}

/// A black or white background, with the opposite colour for a block character.
const fn background(shade: Shade) -> Style {
    let light = Appearance::QR_CODE;
    match shade {
        Shade::Light => light,
        Shade::Dark => Style { fg: light.bg, bg: light.fg, ..light },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ADDRESS: &str = "http://192.168.100.100:4243";

    /// Whether each of four stripes of a cell is dark, from the top. The outer two are gaps that no glyph covers.
    fn stripes(cell: &Span<'_>) -> [bool; 4] {
        let is_background_dark = cell.style.bg == Appearance::QR_CODE.fg;
        // A block character inverts its half of the cell.
        let half = |block: &str| is_background_dark != (cell.content == block);
        [is_background_dark, half("▀"), half("▄"), is_background_dark]
    }

    #[test]
    fn half_cells_show_the_same_modules_as_whole_cells() {
        let sizes = renderings(Appearance::default(), ADDRESS);
        let [whole_wide, whole_tight, halves_wide, halves_tight] = &sizes[..] else { panic!("expected four sizes") };
        for (whole, halves) in [(whole_wide, halves_wide), (whole_tight, halves_tight)] {
            for (y, row) in whole.iter().enumerate() {
                for (x, module) in row.iter().enumerate() {
                    let [_, upper, lower, _] = stripes(&halves[y / 2].spans[x]);
                    let is_dark = if y.is_multiple_of(2) { upper } else { lower };
                    assert_eq!(is_dark, stripes(module)[0], "{x}, {y}");
                }
            }
        }
    }

    /// A scanner locates a code by its *finder patterns*, the nested squares in three of its corners. A line through
    /// the centre of a pattern must read dark, light, dark, light, dark.
    #[test]
    fn gaps_between_lines_add_no_stripe_to_a_finder_pattern() {
        const MARGIN_COLUMNS: usize = 2;
        const MARGIN_ROWS: usize = 1;
        const FINDER_COLUMNS: usize = 7;
        const FINDER_ROWS: usize = 4;

        let smallest = renderings(Appearance::default(), ADDRESS).pop().unwrap();
        let left_centre = MARGIN_COLUMNS + FINDER_COLUMNS / 2;
        let right_centre = smallest[0].width() - 1 - left_centre;
        let inside_margin = &smallest[MARGIN_ROWS..smallest.len() - MARGIN_ROWS];
        let top = &inside_margin[..FINDER_ROWS];
        let bottom = &inside_margin[inside_margin.len() - FINDER_ROWS..];
        for (rows, centre) in [(top, left_centre), (top, right_centre), (bottom, left_centre)] {
            for x in centre - 1..=centre + 1 {
                let mut colours: Vec<bool> = rows.iter().flat_map(|row| stripes(&row.spans[x])).collect();
                // The pattern has seven modules, so it ends in the middle of its fourth row.
                colours.truncate(colours.len() - 2);
                colours.dedup();
                assert_eq!(colours.iter().filter(|is_dark| **is_dark).count(), 3, "column {x}: {colours:?}");
            }
        }
    }
}
