//! The colours of a drawing in each of its themes.
//!
//! An export stores each shape once, and switches between themes with CSS. For that, it needs this table:
//!
//! | CSS class | First theme (dark) | Second theme (light) |
//! |---|---|---|
//! | `c0`, the background | near black | near white |
//! | `c1`, the text | light grey | dark grey |
//! | `c2` and so on, in the order of first use | bright red | dark red |
//!
//! A colour in the first theme determines the other colours of its entry, so a shape holds only that one. A screen is
//! rendered in the other themes only if it has a colour that the table lacks.

use std::fmt::Write as _;

use retryscope_screen::app::{self, App};
use retryscope_screen::theme::rgb::{Rgb, rgb};
use retryscope_screen::theme::{Appearance, StyleRole, Theme};
use retryscope_screen::widgets::picture::Picture;

use super::{Corners, GridSize, Shape, shapes};
use crate::export::film::THEMES;

const FIRST_THEME: usize = 0;
const BACKGROUND_ENTRY: usize = 0;
const TEXT_ENTRY: usize = 1;

// A theme that leaves these two colours to the terminal gets those of a dark terminal.
const TERMINAL_BACKGROUND: Rgb = Rgb([0x1c; 3]);
const TERMINAL_TEXT: Rgb = Rgb([0xd3, 0xd7, 0xcf]);

#[derive(Debug)]
pub(in crate::export) struct Palette {
    themes: Vec<Theme>,
    /// Each entry has one colour for each of `themes`.
    entries: Vec<Vec<Rgb>>,
}

impl Palette {
    /// The palette of one theme, or else of dark and light.
    pub(in crate::export) fn new(theme: Option<Theme>) -> Self {
        let themes = theme.map_or(THEMES.to_vec(), |theme| vec![theme]);
        let blank_styles = themes.iter().map(|&theme| Appearance { theme, ..Appearance::default() }.background());
        let background_entry =
            blank_styles.clone().map(|style| style.bg.and_then(rgb).unwrap_or(TERMINAL_BACKGROUND)).collect();
        let text_entry = blank_styles.map(|style| style.fg.and_then(rgb).unwrap_or(TERMINAL_TEXT)).collect();
        Self { themes, entries: vec![background_entry, text_entry] }
    }

    /// Renders the app at `size` (columns, rows), and adds its colours to the table. Returns the shapes of the first
    /// `grid.rows` lines of the screen.
    pub(in crate::export) fn draw(&mut self, app: &mut App, size: (u16, u16), grid: GridSize) -> Vec<Shape> {
        // The Evidence screen has a map of outcomes. Round corners would leave notches in its coloured regions.
        let corners = if app.drawn_screen() == app::Screen::Search { Corners::Square } else { Corners::Round };
        let picture = render_in_theme(app, self.themes[FIRST_THEME], size);
        let shapes = shapes(&picture, grid, self.background_colour(), corners);

        let has_new_colour = shapes.iter().any(|shape| self.entry_index(shape.colour()).is_none());
        if has_new_colour {
            let pictures: Vec<Picture> = self.themes.iter().map(|theme| render_in_theme(app, *theme, size)).collect();
            for entry in palette_entries(&pictures) {
                self.add_if_new(&entry);
            }
        }
        shapes
    }

    pub(in crate::export) fn background_colour(&self) -> Rgb {
        self.entries[BACKGROUND_ENTRY][FIRST_THEME]
    }

    /// Adds the text colour of a role, such as `Good`, to the table. Returns that colour in the first theme.
    pub(in crate::export) fn add_role(&mut self, role: StyleRole) -> Rgb {
        let colours = self.themes.iter().zip(&self.entries[TEXT_ENTRY]).map(|(&theme, &default_colour)| {
            Appearance { theme, ..Appearance::default() }.style(role).fg.and_then(rgb).unwrap_or(default_colour)
        });
        let entry: Vec<Rgb> = colours.collect();
        self.add_if_new(&entry);
        entry[FIRST_THEME]
    }

    fn entry_index(&self, colour: Rgb) -> Option<usize> {
        self.entries.iter().position(|entry| entry[FIRST_THEME] == colour)
    }

    fn add_if_new(&mut self, entry: &[Rgb]) {
        if self.entry_index(entry[FIRST_THEME]).is_none() {
            self.entries.push(entry.to_vec());
        }
    }

    /// The colour must be in the table.
    pub(in crate::export) fn css_class(&self, colour: Rgb) -> String {
        format!("c{}", self.entry_index(colour).expect("a colour of this palette"))
    }

    /// The colour of each class, in each theme.
    pub(in crate::export) fn colour_table(&self) -> Vec<Vec<String>> {
        self.entries.iter().map(|entry| entry.iter().map(Rgb::to_string).collect()).collect()
    }

    /// The CSS rules that colour the classes, as one string for each theme.
    /// Every selector of the second theme starts with `second_scope`, as in `[data-theme=light] .c2{color:…}`.
    pub(in crate::export) fn css_per_theme(&self, second_scope: &str) -> Vec<String> {
        let mut styles = vec![String::new(); self.themes.len()];
        for (theme, rules) in styles.iter_mut().enumerate() {
            let scope = if theme == FIRST_THEME { "" } else { second_scope };
            for (index, entry) in self.entries.iter().enumerate() {
                _ = write!(rules, "{scope}.c{index}{{color:{}}}", entry[theme]);
            }
        }
        styles
    }
}

/// The CSS variables that give a page's own text the colours of its pictures.
pub(in crate::export) fn css_variables() -> String {
    // The style sheet has its own names: its `--other` is the role `Unknown`, and not `Other`.
    const ROLES: [(&str, StyleRole); 8] = [
        ("text", StyleRole::Text),
        ("accent", StyleRole::Highlight),
        ("code", StyleRole::IdempotencyKey),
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
            _ = write!(
                css,
                "--{name}:{};",
                colour.and_then(rgb).expect("the dark and light themes set all their colours")
            );
        }
        css += "}\n";
    }
    css
}

fn render_in_theme(app: &mut App, theme: Theme, size: (u16, u16)) -> Picture {
    let original = std::mem::replace(&mut app.appearance_mut().theme, theme);
    let picture = Picture::of(app, size);
    app.appearance_mut().theme = original;
    picture
}

/// Takes the same screen in each theme, and returns two entries for every cell: its background and its text colour.
fn palette_entries(pictures: &[Picture]) -> impl Iterator<Item = Vec<Rgb>> {
    let by_theme: Vec<Vec<Rgb>> = pictures.iter().map(cell_colours).collect();
    (0..by_theme[FIRST_THEME].len()).map(move |index| by_theme.iter().map(|colours| colours[index]).collect())
}

fn cell_colours(picture: &Picture) -> Vec<Rgb> {
    let (_, height) = picture.size();
    let cells = (0..height).flat_map(|y| picture.row(y));
    cells.flat_map(|(.., style)| [style.ground, style.text]).collect()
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
    #[ignore = "slow: it draws every screen in every theme"]
    fn a_dark_colour_determines_the_light_one() {
        let strategy = Strategy::preset("new-key-per-attempt").unwrap();
        let run = simulate(&Scenario::new(strategy, Fault::preset("late-commit").unwrap())).unwrap();
        let mut light_of = BTreeMap::new();
        for screen in Screen::value_variants() {
            let mut app = screen.open(run.clone(), None, Appearance::default());
            for entry in palette_entries(&THEMES.map(|theme| render_in_theme(&mut app, theme, (80, 24)))) {
                let (dark, light) = (entry[0], entry[1]);
                assert_eq!(*light_of.entry(dark).or_insert(light), light, "{screen:?}");
            }
        }
        assert!(light_of.len() > 6, "{light_of:?}");
    }
}
