//! Many screens in little room: rows of text as the program's own views paint them, deflated. Hardly any row changes from one
//! second to the next, so that little is left of them, and browsers undo it by themselves (`DecompressionStream`).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use miniz_oxide::deflate::compress_to_vec_zlib;
use serde::{Serialize, Serializer};

use crate::model::number::place;
use crate::tui::app::App;
use crate::tui::picture::{Ink, Picture};
use crate::tui::theme::Theme;

/// The themes that a page has, the one that it is written in first.
pub const THEMES: [Theme; 2] = [Theme::Dark, Theme::Light];

/// The sizes that screens are painted at: for a phone, and for everything wider.
pub(super) const SIZES: [(u16, u16); 2] = [(60, 24), (100, 28)];

/// The screen that the program shows, painted in each of these.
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

/// How cells look in each theme.
pub(super) type Look = Vec<Ink>;

/// Cells of one look beside each other.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Run {
    /// Its column and row.
    pub(super) at: (u32, u32),
    pub(super) columns: u32,
    /// The number of their look.
    pub(super) look: usize,
    /// Whether it is one sign that is more than a character, or wider than a column.
    alone: bool,
    pub(super) text: String,
}

impl Serialize for Run {
    /// As short as can be: there are some hundred thousand in a page.
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        (self.look, &self.text, if self.alone { self.columns } else { 0 }).serialize(to)
    }
}

/// A row in runs. Words and signs are apart, since signs may come from another font with other widths.
pub(super) fn row(pictures: &[Picture], y: u16, looks: &mut Vec<Look>) -> Vec<Run> {
    let mut cells: Vec<_> = pictures.iter().map(|picture| picture.row(y)).collect();
    let mut runs: Vec<Run> = Vec::new();
    let mut x = 0;
    let mut own = Look::new();
    while let Some((sign, columns, ink)) = cells[0].next() {
        own.clear();
        own.push(ink);
        for other in &mut cells[1..] {
            own.push(other.next().map_or(ink, |(.., ink)| ink));
        }
        // Most cells look as the one before them does.
        let look = match runs.last() {
            Some(run) if looks[run.look] == own => run.look,
            _ => place(looks, |known| *known == own, || own.clone()),
        };
        let alone = columns > 1 || (sign.len() > 1 && sign.chars().nth(1).is_some());
        // The blank after a word goes with it: Arabic words that are apart would stand in the wrong order.
        let is_alike = |run: &Run| run.text.as_bytes().first().is_some_and(u8::is_ascii) == sign.is_ascii();
        let ends_word = |run: &Run| sign == " " && run.text.ends_with(char::is_alphabetic);
        let goes_on = |run: &&mut Run| run.look == look && !(alone || run.alone) && (is_alike(run) || ends_word(run));
        if let Some(run) = runs.last_mut().filter(goes_on) {
            run.columns += u32::from(columns);
            run.text.push_str(sign);
        } else {
            runs.push(Run { at: (x, y.into()), columns: columns.into(), look, alone, text: sign.to_owned() });
        }
        x += u32::from(columns);
    }
    runs
}

/// Screens in the order in which they were taken, each at all sizes.
#[derive(Debug, Default)]
pub(super) struct Film {
    screens: Vec<[Vec<Vec<Run>>; SIZES.len()]>,
    pub(super) looks: Vec<Look>,
}

impl Film {
    /// Takes the screen that the program shows. Gives the number of the frame; the one before, where nothing changed.
    pub(super) fn take(&mut self, app: &mut App) -> usize {
        let screen = SIZES.map(|size| {
            let pictures = in_themes(app, &THEMES, size);
            // What is open and which keys there are, the page says itself.
            (1..size.1 - 1).map(|y| row(&pictures, y, &mut self.looks)).collect()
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
