//! The colours of a drawing in each of its themes.

use std::fmt::Write as _;

use super::{Format, Shape, shapes};
use crate::export::film::THEMES;
use crate::tui::app::{self, App};
use crate::tui::picture::Picture;
use crate::tui::theme::rgb::{Rgb, rgb};
use crate::tui::theme::{Appearance, StyleRole, Theme};

/// A table with a row for each colour and a column for each theme. Row 2 becomes the CSS class `c2`.
///
/// A shape holds only its colour in the first theme, which identifies the row. So a screen is rendered in the other
/// themes only if it has a colour that the table lacks.
#[derive(Debug)]
pub(in crate::export) struct Palette {
    themes: Vec<Theme>,
    /// Each colour in each theme, starting with the background and the text.
    colours: Vec<Vec<Rgb>>,
}

impl Palette {
    /// The palette of one theme, or else of dark and light.
    pub(in crate::export) fn new(theme: Option<Theme>) -> Self {
        let themes = theme.map_or(THEMES.to_vec(), |theme| vec![theme]);
        let (background, text) = themes.iter().map(|theme| blank_cell(*theme)).unzip();
        Self { themes, colours: vec![background, text] }
    }

    pub(in crate::export) fn background(&self) -> Rgb {
        self.colours[0][0]
    }

    /// The colour of a style role.
    pub(in crate::export) fn of_role(&mut self, role: StyleRole) -> Rgb {
        let in_theme = |(theme, text): (&Theme, &Rgb)| {
            Appearance { theme: *theme, ..Appearance::default() }.style(role).fg.and_then(rgb).unwrap_or(*text)
        };
        let colour: Vec<Rgb> = self.themes.iter().zip(&self.colours[1]).map(in_theme).collect();
        self.add(&colour);
        colour[0]
    }

    /// Renders the app at `size`, and returns the shapes of the rows that `format` has.
    pub(in crate::export) fn draw(&mut self, app: &mut App, size: (u16, u16), format: Format) -> Vec<Shape> {
        // The backgrounds of a map form regions, in which round corners would leave notches.
        let has_chips = app.screen != app::Screen::Evidence;
        let shapes = shapes(&in_theme(app, self.themes[0], size), format, self.background(), has_chips);
        if shapes.iter().any(|shape| self.index(shape.colour()).is_none()) {
            let pictures: Vec<Picture> = self.themes.iter().map(|theme| in_theme(app, *theme, size)).collect();
            for colour in colours(&pictures) {
                self.add(&colour);
            }
        }
        shapes
    }

    fn index(&self, colour: Rgb) -> Option<usize> {
        self.colours.iter().position(|known| known[0] == colour)
    }

    fn add(&mut self, colour: &[Rgb]) {
        if self.index(colour[0]).is_none() {
            self.colours.push(colour.to_vec());
        }
    }

    /// The class of a colour that this palette has drawn.
    pub(in crate::export) fn class(&self, colour: Rgb) -> String {
        format!("c{}", self.index(colour).expect("a colour of this palette"))
    }

    /// The colour of each class, in each theme.
    pub(in crate::export) fn table(&self) -> Vec<Vec<String>> {
        self.colours.iter().map(|colour| colour.iter().map(Rgb::to_string).collect()).collect()
    }

    /// The CSS rules of each theme, with `scope` before every selector of the second.
    pub(in crate::export) fn styles(&self, scope: &str) -> Vec<String> {
        let mut styles = vec![String::new(); self.themes.len()];
        for (theme, rules) in styles.iter_mut().enumerate() {
            let scope = if theme == 0 { "" } else { scope };
            for (index, colour) in self.colours.iter().enumerate() {
                _ = write!(rules, "{scope}.c{index}{{color:{}}}", colour[theme]);
            }
        }
        styles
    }
}

/// The CSS variables that give a page's own text the colours of its pictures.
pub(in crate::export) fn css_variables() -> String {
    const ROLES: [(&str, StyleRole); 8] = [
        ("text", StyleRole::Text),
        ("accent", StyleRole::Key),
        ("code", StyleRole::Other),
        ("good", StyleRole::Good),
        ("bad", StyleRole::Bad),
        ("other", StyleRole::Unknown),
        ("late", StyleRole::Late),
        ("on-alarm", StyleRole::Alarm),
    ];
    let mut css = String::new();
    for (selector, theme) in [":root", ":root[data-theme=light]"].into_iter().zip(THEMES) {
        let appearance = Appearance { theme, ..Appearance::default() };
        let backgrounds = [("page", appearance.background().bg), ("alarm", appearance.style(StyleRole::Alarm).bg)];
        let texts = ROLES.map(|(name, role)| (name, appearance.style(role).fg));
        _ = write!(css, "{selector}{{");
        for (name, colour) in backgrounds.into_iter().chain(texts) {
            _ = write!(css, "--{name}:{};", colour.and_then(rgb).expect("a painted theme"));
        }
        css += "}\n";
    }
    css
}

fn in_theme(app: &mut App, theme: Theme, size: (u16, u16)) -> Picture {
    let own = std::mem::replace(&mut app.look.theme, theme);
    let picture = Picture::of(app, size);
    app.look.theme = own;
    picture
}

/// The background and the text colour. A theme that keeps the terminal's own gets those of a dark terminal.
fn blank_cell(theme: Theme) -> (Rgb, Rgb) {
    let style = Appearance { theme, ..Appearance::default() }.background();
    (style.bg.and_then(rgb).unwrap_or(Rgb([0x1c; 3])), style.fg.and_then(rgb).unwrap_or(Rgb([0xd3, 0xd7, 0xcf])))
}

/// The background and the text colour of every cell, each in the themes of all pictures.
fn colours(pictures: &[Picture]) -> impl Iterator<Item = Vec<Rgb>> {
    let of_picture = |picture: &Picture| -> Vec<Rgb> {
        let cells = (0..picture.size().1).flat_map(|y| picture.row(y));
        cells.flat_map(|(.., style)| [style.ground, style.text]).collect()
    };
    let themes: Vec<Vec<Rgb>> = pictures.iter().map(of_picture).collect();
    (0..themes[0].len()).map(move |index| themes.iter().map(|colours| colours[index]).collect())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use clap::ValueEnum as _;
    use retryscope_core::model::{Fault, Scenario, Strategy};
    use retryscope_core::sim::simulate;

    use super::*;
    use crate::export::screen::Screen;

    #[test]
    fn a_dark_colour_determines_the_light_one() {
        let strategy = Strategy::preset("new-key-per-attempt").unwrap();
        let run = simulate(&Scenario::new(strategy, Fault::preset("late-commit").unwrap())).unwrap();
        let mut light_of = BTreeMap::new();
        for screen in Screen::value_variants() {
            let mut app = screen.open(run.clone(), None, Appearance::default());
            for colour in colours(&THEMES.map(|theme| in_theme(&mut app, theme, (80, 24)))) {
                assert_eq!(*light_of.entry(colour[0]).or_insert(colour[1]), colour[1], "{screen:?}");
            }
        }
        assert!(light_of.len() > 6, "{light_of:?}");
    }
}
