//! Checks the styles and the glyphs of every theme.

use ratatui::style::{Color, Modifier, Style};
use strum::IntoEnumIterator as _;

use super::rgb::{Rgb, rgb};
use super::{Appearance, Glyph, StyleRole, Theme};

/// The contrast that WCAG 2 requires of text.
const CONTRAST_MIN: f64 = 4.5;
const DIM_OPACITY_PERCENT: u16 = 60;

/// A terminal's own colours, as it ships them.
struct Terminal {
    name: &'static str,
    background: u32,
    text: u32,
    /// The values of [`NAMED`].
    named: [u32; 7],
}

/// The terminal's colours that the theme may use.
const NAMED: [Color; 7] =
    [Color::Red, Color::Green, Color::Cyan, Color::LightRed, Color::LightYellow, Color::LightCyan, Color::White];

#[expect(clippy::unreadable_literal, reason = "colours are written as in CSS")]
const TERMINALS: [Terminal; 4] = [
    Terminal {
        name: "Windows Terminal",
        background: 0x0c0c0c,
        text: 0xcccccc,
        named: [0xc50f1f, 0x13a10e, 0x3a96dd, 0xe74856, 0xf9f1a5, 0x61d6d6, 0xf2f2f2],
    },
    Terminal {
        name: "Ubuntu",
        background: 0x300a24,
        text: 0xffffff,
        named: [0xcc0000, 0x4e9a06, 0x06989a, 0xef2929, 0xfce94f, 0x34e2e2, 0xeeeeec],
    },
    Terminal {
        name: "Xfce",
        background: 0x000000,
        text: 0xffffff,
        named: [0xaa0000, 0x00aa00, 0x00aaaa, 0xff5555, 0xffff55, 0x55ffff, 0xffffff],
    },
    // On a light background, no theme uses the named colours, so these zeros are never read.
    Terminal { name: "black on white", background: 0xffffff, text: 0x000000, named: [0; 7] },
];

impl Terminal {
    fn rgb_of(&self, colour: Option<Color>, default: u32) -> Rgb {
        let value = match colour {
            None | Some(Color::Reset) => default,
            Some(indexed @ Color::Indexed(16..)) => return rgb(indexed).unwrap(),
            Some(named) => self.named[NAMED.iter().position(|known| *known == named).expect("a colour in NAMED")],
        };
        let [_, red, green, blue] = value.to_be_bytes();
        Rgb([red, green, blue])
    }

    /// WCAG 2's contrast ratio between a style's text and its background, from 1 to 21.
    fn contrast(&self, style: Style) -> f64 {
        let background = self.rgb_of(style.bg, self.background);
        let mut text = self.rgb_of(style.fg, self.text);
        if style.add_modifier.contains(Modifier::DIM) {
            text = text.blended_over(background, DIM_OPACITY_PERCENT);
        }
        let [text, background] = [text, background].map(|colour| luminance(colour) + 0.05);
        text.max(background) / text.min(background)
    }
}

/// WCAG 2's relative luminance, from 0 for black to 1 for white.
fn luminance(Rgb(channels): Rgb) -> f64 {
    let linear = |value: f64| if value <= 0.040_45 { value / 12.92 } else { ((value + 0.055) / 1.055).powf(2.4) };
    let [red, green, blue] = channels.map(|channel| linear(f64::from(channel) / 255.0));
    0.2126 * red + 0.7152 * green + 0.0722 * blue
}

/// Every style of an appearance by name, on the screen's background.
fn styles(appearance: Appearance) -> Vec<(String, Style)> {
    let mut styles = vec![
        ("the selection".to_owned(), appearance.selection()),
        ("code".to_owned(), appearance.code_style()),
        // A chip is the coloured label of an idempotency key. Successive keys alternate between two styles.
        ("the first chip".to_owned(), appearance.first_key_chip()),
        ("the second chip".to_owned(), appearance.alternate_key_chip()),
    ];
    for role in StyleRole::iter() {
        styles.push((format!("{role:?}"), appearance.style(role)));
        styles.push((format!("filled {role:?}"), appearance.filled(role)));
        // The band is the grey row that marks the current time.
        if appearance.theme.band_background().is_some() {
            styles.push((format!("{role:?} on the band"), appearance.on_highlight_band(appearance.style(role))));
        }
    }
    styles.into_iter().map(|(name, style)| (name, appearance.background().patch(style))).collect()
}

/// The styles whose contrast is too low, each with its terminal and its contrast.
fn illegible(theme: Theme, terminals: &[Terminal]) -> Vec<String> {
    let mut failures = Vec::new();
    for terminal in terminals {
        // In these palettes, the lighter of the two colours is the larger number.
        let on_light = terminal.background > terminal.text;
        for (name, style) in styles(Appearance { theme, ascii: false, on_light }) {
            let contrast = terminal.contrast(style);
            if contrast < CONTRAST_MIN {
                failures.push(format!("{}: {name}, {contrast:.1}", terminal.name));
            }
        }
    }
    failures
}

/// A painted theme sets its own background.
#[test]
fn every_style_of_the_painted_themes_is_legible_in_any_terminal() {
    for theme in [Theme::Light, Theme::Dark, Theme::HighContrast] {
        assert_eq!(illegible(theme, &TERMINALS), Vec::<String>::new(), "{theme:?}");
    }
}

/// Earlier steps are drawn in `Dim`. A contrast of 7 is WCAG's level AAA.
#[test]
fn the_text_of_earlier_steps_has_a_contrast_of_7() {
    for theme in [Theme::Light, Theme::Dark, Theme::HighContrast] {
        let appearance = Appearance { theme, ..Appearance::default() };
        let contrast = TERMINALS[0].contrast(appearance.background().patch(appearance.style(StyleRole::Dim)));
        assert!(contrast >= 7.0, "{theme:?}: {contrast}");
    }
}

/// Ubuntu's palette has no red that reaches 4.5 on its background.
#[test]
fn the_terminals_palette_is_legible_except_for_ubuntus_red() {
    assert_eq!(
        illegible(Theme::Default, &TERMINALS),
        ["Ubuntu: Lost, 4.2", "Ubuntu: filled Lost, 4.2", "Ubuntu: Bad, 4.2"]
    );
}

#[test]
fn a_duplicate_is_white_on_strong_red() {
    for theme in [Theme::Light, Theme::Dark, Theme::HighContrast] {
        let appearance = Appearance { theme, ..Appearance::default() };
        for style in
            [appearance.style(StyleRole::Alarm), appearance.filled(StyleRole::Alarm), appearance.filled(StyleRole::Bad)]
        {
            assert_eq!(
                [style.fg, style.bg].map(|colour| rgb(colour.unwrap()).unwrap().to_string()),
                ["#ffffff", "#d70000"]
            );
            assert_eq!(style.add_modifier, Modifier::BOLD, "{theme:?}");
        }
    }
}

/// Cascadia Mono is the font of Windows Terminal.
/// The ranges in `has` come from the sources of Cascadia 2407.24, which has all box drawings, blocks and geometric
/// shapes.
#[test]
fn cascadia_mono_has_every_glyph() {
    let has = |symbol: char| matches!(symbol, ' '..='ÿ' | '─'..='◿') || "†‡•…←↑→↓↔↕↲≈≠≡≤≥✓".contains(symbol);
    let appearance = Appearance::default();
    assert!(
        [appearance.effect_bar(), appearance.fast_forward_mark(), appearance.effect_mark()].concat().chars().all(has)
    );
    for glyph in Glyph::ALL {
        let (symbol, _) = glyph.unicode_and_ascii();
        assert!(symbol.chars().all(has), "{glyph:?}");
    }
}
