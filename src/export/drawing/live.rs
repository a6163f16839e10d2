//! A seat's screen as vector shapes, for the player's browser. A shape that the previous picture already had is sent
//! only as its index in that picture. All lengths are in SVG units.

use std::collections::HashMap;

use retryscope_screen::widgets::picture::Picture;
use serde::Serialize;

use super::{Corners, GridSize, Shape, shapes};

pub(crate) const STYLE: &str = super::STYLE;

/// The height of a row that is not stretched.
const ROW_HEIGHT: i32 = 24;
const FONT_SIZE: i32 = 20;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Drawing {
    columns: u16,
    rows: u16,
    width: i32,
    height: i32,
    font_size: i32,
    background: String,
    shapes: Vec<SentShape>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum SentShape {
    /// The index of a shape in the previous picture.
    Known(usize),
    Path {
        classes: String,
        colour: String,
        path: String,
    },
    Text {
        classes: String,
        colour: String,
        text: String,
        x: i32,
        y: i32,
        /// The width to which the text is stretched: SVG's `textLength`.
        length: Option<i32>,
    },
}

/// Encodes the pictures that one browser receives.
#[derive(Default)]
pub(crate) struct PictureEncoder {
    /// The index of each shape in the previous picture.
    previous_indices: HashMap<Shape, usize>,
}

impl PictureEncoder {
    /// Encodes the next picture. If it has fewer rows than the browser's window, its rows are stretched to fill the
    /// window. The letters keep their size.
    pub(crate) fn encode(&mut self, picture: &Picture, window_rows: u16) -> Drawing {
        let (columns, rows) = picture.size();
        let stretched_height = ROW_HEIGHT * i32::from(window_rows) / i32::from(rows);
        // Round the row height down to a multiple of 4, so that the parts of characters such as `▘` and `┊` divide a
        // row evenly.
        let grid = GridSize { columns, rows, row_height: stretched_height / 4 * 4 };
        // The first cell always belongs to the title bar, which has the background colour of the whole screen.
        let background = picture.row(0).next().map_or_default(|(.., style)| style.ground);
        let shapes = shapes(picture, grid, background, Corners::Round);

        let sent = shapes.iter().map(|shape| match self.previous_indices.get(shape) {
            Some(index) => SentShape::Known(*index),
            None => in_full(shape),
        });
        let drawing = Drawing {
            columns,
            rows,
            width: grid.width(),
            height: grid.height(),
            font_size: FONT_SIZE,
            background: background.to_string(),
            shapes: sent.collect(),
        };
        self.previous_indices = shapes.into_iter().zip(0..).collect();
        drawing
    }
}

fn in_full(shape: &Shape) -> SentShape {
    let classes = shape.style_classes();
    let colour = shape.colour().to_string();
    match shape {
        Shape::Path { data, .. } => SentShape::Path { classes, colour, path: data.clone() },
        Shape::Text(label) => SentShape::Text {
            classes,
            colour,
            text: label.text.clone(),
            x: label.x(),
            y: label.baseline,
            length: label.text_length(),
        },
    }
}
