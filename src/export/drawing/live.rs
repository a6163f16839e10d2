//! A seat's screen as vector shapes, for the player's browser. A shape that the previous picture already had is sent
//! only as its index in that picture.

use std::collections::HashMap;

use serde::Serialize;

use super::{Format, Shape, shapes};
use crate::tui::picture::Picture;

pub(crate) const STYLE: &str = super::STYLE;

/// The height of a usual row, and the size of the type in any row.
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
        length: Option<i32>,
    },
}

/// The shapes of the previous picture, with their indices.
#[derive(Default)]
pub(crate) struct Stream(HashMap<Shape, usize>);

impl Stream {
    /// If the picture has fewer rows than the page has room for, they are taller, and their letters are not.
    pub(crate) fn next(&mut self, picture: &Picture, rows_of_page: u16) -> Drawing {
        let (columns, rows) = picture.size();
        // Round down to a multiple of 4, so that quadrants and dashes come out even.
        let row_height = ROW_HEIGHT * i32::from(rows_of_page) / i32::from(rows) / 4 * 4;
        let format = Format { columns, rows, row_height };
        // The title bar starts every picture, and has no background of its own.
        let background = picture.row(0).next().map(|(.., style)| style.ground).unwrap_or_default();
        let rounds_corners = true;
        let shapes = shapes(picture, format, background, rounds_corners);

        let sent =
            shapes.iter().map(|shape| self.0.get(shape).copied().map_or_else(|| in_full(shape), SentShape::Known));
        let drawing = Drawing {
            columns,
            rows,
            width: format.width(),
            height: format.height(),
            font_size: FONT_SIZE,
            background: background.to_string(),
            shapes: sent.collect(),
        };
        self.0 = shapes.into_iter().zip(0..).collect();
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
            length: label.length(),
        },
    }
}
