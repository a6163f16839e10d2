//! A screen as vector shapes, for SVG images and HTML pages.
//!
//! Lines, blocks and arrowheads are *figures*. They become paths, so they join up in any font and at any scale. The
//! rest stays text, which is stretched to the width of its cells. For example, `──▶ sent` becomes a line, a triangle
//! and the label "sent".
//!
//! Positions are in SVG units from the top left corner. A [`Picture`] is the grid of cells that the TUI has drawn.

mod figures;
pub(crate) mod live;
mod palette;
mod piece;
mod text;

use figures::Figures;
pub(super) use palette::{Palette, css_variables};
use retryscope_screen::theme::rgb::Rgb;
use retryscope_screen::widgets::picture::Picture;
pub(super) use text::Label;
use text::TextStyle;

/// The width of a cell, in the units of a drawing. It is the advance of a typical monospace font of size 20.
pub(super) const CELL_WIDTH: i32 = 12;

/// The CSS classes of the shapes. Colours come from a [`Palette`].
///
/// | Class | Used for |
/// |---|---|
/// | `b`, `u`, `x`, `m` | Bold, underlined, struck-out and centred text |
/// | `g` | A background with round corners |
/// | `k` | A fill with crisp edges: `█`, or a background that touches another |
/// | `f` | A fill with smooth edges: `▶` |
/// | `s` | A translucent fill: `▒` |
/// | `l`, `h`, `d` | Light, heavy and dashed lines: `─`, `━`, `┊` |
pub(super) const STYLE: &str = "\
text{fill:currentColor;font-family:ui-monospace,Menlo,'DejaVu Sans Mono','Cascadia Mono',Consolas,monospace;white-space:pre}
.b{font-weight:700}.u{text-decoration:underline}.x{text-decoration:line-through}.m{text-anchor:middle}
.g,.k,.f,.s{fill:currentColor}.k{shape-rendering:crispEdges}.s{opacity:.4}
.l,.h,.d{fill:none;stroke:currentColor;stroke-width:1.6}.l{stroke-linecap:square}.h{stroke-width:4}.d{stroke-dasharray:4}
";

/// The size of a screen, and of its rows in a drawing.
#[derive(Clone, Copy, Debug)]
pub(super) struct GridSize {
    pub(super) columns: u16,
    pub(super) rows: u16,
    /// A multiple of 4, so that quarter blocks such as `▘` and the dashes of `┊` divide a row evenly.
    pub(super) row_height: i32,
}

impl GridSize {
    pub(super) const fn size(self) -> (u16, u16) {
        (self.columns, self.rows)
    }

    pub(super) fn width(self) -> i32 {
        i32::from(self.columns) * CELL_WIDTH
    }

    pub(super) fn height(self) -> i32 {
        i32::from(self.rows) * self.row_height
    }

    /// Taller rows get taller letters of the same width: size 20 in a row of 24, and size 22 in a row of 28.
    pub(super) const fn font_size(self) -> i32 {
        8 + self.row_height / 2
    }
}

/// Shapes sort in the order in which they are painted.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Shape {
    /// `data` is the `d` attribute of an SVG path.
    Path {
        pen: Pen,
        colour: Rgb,
        data: String,
    },
    Text(Label),
}

/// How a path is painted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Pen {
    /// A background that stands alone.
    RoundedBackground,
    /// A background that touches another, or any background with [`Corners::Square`].
    SquareBackground,
    /// A fill with crisp edges, as for `█`.
    Block,
    /// A translucent fill, as for `▒`.
    Shade,
    LightLine,
    DashedLine,
    HeavyLine,
    /// An opaque fill, as for `▶`.
    SmoothFill,
}

/// The corners of a background that has no other background beside it. Only the Evidence screen needs square ones.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Corners {
    Round,
    Square,
}

impl Shape {
    pub(super) const fn colour(&self) -> Rgb {
        match self {
            Self::Path { colour, .. } | Self::Text(Label { style: TextStyle { colour, .. }, .. }) => *colour,
        }
    }

    pub(super) const fn is_background(&self) -> bool {
        matches!(self, Self::Path { pen: Pen::RoundedBackground | Pen::SquareBackground, .. })
    }

    /// Its classes in [`STYLE`] and in the palette.
    pub(super) fn classes(&self, palette: &Palette) -> String {
        palette.css_class(self.colour()) + &self.style_classes()
    }

    /// Its classes in [`STYLE`], each with a leading space.
    fn style_classes(&self) -> String {
        let classes = match self {
            Self::Text(label) => &label.classes(),
            Self::Path { pen, .. } => match pen {
                Pen::RoundedBackground => " g",
                Pen::SquareBackground | Pen::Block => " k",
                Pen::Shade => " s",
                Pen::LightLine => " l",
                Pen::DashedLine => " d",
                Pen::HeavyLine => " h",
                Pen::SmoothFill => " f",
            },
        };
        classes.to_owned()
    }
}

/// The shapes of a picture's first `grid.rows` rows, in painting order. Cells get no background shape if it would
/// have the colour `background`.
fn shapes(picture: &Picture, grid: GridSize, background: Rgb, corners: Corners) -> Vec<Shape> {
    let mut figures = Figures::new(grid.row_height);
    let mut labels = text::Labels::default();
    for row in 0..grid.rows {
        let top = i32::from(row) * grid.row_height;
        let mut column = 0;
        for (symbol, columns, style) in picture.row(row) {
            let left = i32::from(column) * CELL_WIDTH;
            let width = i32::from(columns) * CELL_WIDTH;
            let cell_background = style.ground;
            let foreground = style.text;
            if cell_background != background {
                figures.add_background(left, top, width, cell_background);
            }
            let is_figure = figures.try_add(symbol, left, top, foreground);
            if is_figure {
                labels.end_label();
            } else if symbol != " " {
                let style = TextStyle::new(style, picture.is_struck_out(column, row));
                labels.add(symbol, left, top + grid.row_height / 2, width, style);
            }
            column += columns;
        }
    }

    let mut shapes = figures.into_shapes(corners);
    shapes.extend(labels.into_labels().into_iter().map(Shape::Text));
    shapes.sort();
    shapes
}
