//! Compact storage for many rendered screens. Consecutive frames are nearly identical, so they deflate well, and
//! browsers inflate them natively with `DecompressionStream`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use miniz_oxide::deflate::compress_to_vec_zlib;
use serde::{Serialize, Serializer};

use crate::model::number::place;
use crate::tui::app::App;
use crate::tui::picture::{Picture, ResolvedStyle};
use crate::tui::theme::Theme;

/// The themes of an exported page. The first is the default.
pub const THEMES: [Theme; 2] = [Theme::Dark, Theme::Light];

/// The columns and rows at which frames are rendered: for phones, and for wider screens.
pub(super) type Sizes = [(u16, u16); 2];

pub(super) const RUN_SIZES: Sizes = [(60, 24), (100, 28)];
/// A lesson's screen shares the window with its text and its code.
pub(super) const LESSON_SIZES: Sizes = [(60, 23), (90, 23)];

/// Renders the current screen once per theme.
pub(super) fn in_themes(app: &mut App, themes: &[Theme], size: (u16, u16)) -> Vec<Picture> {
    let own = app.look.theme;
    let picture = |theme: &Theme| {
        app.look.theme = *theme;
        Picture::of(app, size)
    };
    let pictures = themes.iter().map(picture).collect();
    app.look.theme = own;
    pictures
}

/// The style of a cell in each theme.
pub(super) type CellStyle = Vec<ResolvedStyle>;

/// Adjacent cells with the same style.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Segment {
    /// Its column and row.
    pub(super) at: (u32, u32),
    pub(super) columns: u32,
    /// An index into the list of styles.
    pub(super) style: usize,
    /// Whether this is a single wide or multi-character glyph.
    alone: bool,
    pub(super) text: String,
}

impl Serialize for Segment {
    /// Serializes as a tuple, because a page has hundreds of thousands of these.
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        (self.style, &self.text, if self.alone { self.columns } else { 0 }).serialize(to)
    }
}

/// Splits a row into segments. ASCII and other glyphs are kept apart, because a fallback font may have other widths.
pub(super) fn row(pictures: &[Picture], y: u16, palette: &mut Vec<CellStyle>) -> Vec<Segment> {
    let mut cells: Vec<_> = pictures.iter().map(|picture| picture.row(y)).collect();
    let mut segments: Vec<Segment> = Vec::new();
    let mut x = 0;
    let mut own = CellStyle::new();
    while let Some((symbol, columns, style)) = cells[0].next() {
        own.clear();
        own.push(style);
        for other in &mut cells[1..] {
            own.push(other.next().map_or(style, |(.., style)| style));
        }
        // Fast path: most cells have the same style as the previous one.
        let style = match segments.last() {
            Some(segment) if palette[segment.style] == own => segment.style,
            _ => place(palette, |known| *known == own, || own.clone()),
        };
        let alone = columns > 1 || (symbol.len() > 1 && symbol.chars().nth(1).is_some());
        // Keep a space with the word before it. Separate Arabic words would be displayed in the wrong order.
        let is_alike =
            |segment: &Segment| segment.text.as_bytes().first().is_some_and(u8::is_ascii) == symbol.is_ascii();
        let ends_word = |segment: &Segment| symbol == " " && segment.text.ends_with(char::is_alphabetic);
        let continues = |segment: &&mut Segment| {
            segment.style == style && !(alone || segment.alone) && (is_alike(segment) || ends_word(segment))
        };
        if let Some(segment) = segments.last_mut().filter(continues) {
            segment.columns += u32::from(columns);
            segment.text.push_str(symbol);
        } else {
            segments.push(Segment {
                at: (x, y.into()),
                columns: columns.into(),
                style,
                alone,
                text: symbol.to_owned(),
            });
        }
        x += u32::from(columns);
    }
    segments
}

/// A sequence of frames, each rendered at every size.
#[derive(Debug)]
pub(super) struct Film {
    pub(super) sizes: Sizes,
    screens: Vec<[Vec<Vec<Segment>>; 2]>,
    pub(super) palette: Vec<CellStyle>,
}

impl Film {
    pub(super) const fn new(sizes: Sizes) -> Self {
        Self { sizes, screens: Vec::new(), palette: Vec::new() }
    }

    /// Captures the current screen and returns its frame index. Reuses the previous frame if nothing changed.
    pub(super) fn take(&mut self, app: &mut App) -> usize {
        let screen = self.sizes.map(|size| {
            let pictures = in_themes(app, &THEMES, size);
            // The HTML page has its own header and footer.
            (1..size.1 - 1).map(|y| row(&pictures, y, &mut self.palette)).collect()
        });
        if self.screens.last() != Some(&screen) {
            self.screens.push(screen);
        }
        self.screens.len() - 1
    }

    pub(super) fn packed(&self) -> String {
        let screens = serde_json::to_vec(&self.screens).expect("all names in an object are strings");
        STANDARD.encode(compress_to_vec_zlib(&screens, 6))
    }
}
