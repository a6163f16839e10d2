//! Terminal colours as RGB, for exports.

use ratatui::style::Color;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Rgb(pub [u8; 3]);

/// The colours that exports use for the terminal's defaults.
pub(crate) const DEFAULT_TEXT: Rgb = Rgb([0xd3, 0xd7, 0xcf]);
pub(crate) const DEFAULT_BACKGROUND: Rgb = Rgb([0x1c, 0x1c, 0x1c]);

/// Typical values of the 16 ANSI colours on a dark background.
const ANSI_COLOURS: [(Color, [u8; 3]); 16] = [
    (Color::Black, [0x1c, 0x1c, 0x1c]),
    (Color::Red, [0xe0, 0x5a, 0x52]),
    (Color::Green, [0x5f, 0xb3, 0x2a]),
    (Color::Yellow, [0xc4, 0xa0, 0x00]),
    (Color::Blue, [0x5a, 0x8b, 0xc9]),
    (Color::Magenta, [0xb0, 0x7f, 0xc0]),
    (Color::Cyan, [0x22, 0xa9, 0xab]),
    (Color::Gray, [0xd3, 0xd7, 0xcf]),
    (Color::DarkGray, [0x80, 0x84, 0x80]),
    (Color::LightRed, [0xff, 0x6f, 0x66]),
    (Color::LightGreen, [0x8a, 0xe2, 0x34]),
    (Color::LightYellow, [0xfc, 0xe9, 0x4f]),
    (Color::LightBlue, [0x72, 0x9f, 0xcf]),
    (Color::LightMagenta, [0xc5, 0x9b, 0xd6]),
    (Color::LightCyan, [0x34, 0xe2, 0xe2]),
    (Color::White, [0xff, 0xff, 0xff]),
];

impl Rgb {
    /// Blends this colour over a background, with the given opacity.
    pub(crate) fn blended_over(self, background: Self, opacity_percent: u16) -> Self {
        let mix = |channel: usize| {
            let sum = u16::from(self.0[channel]) * opacity_percent
                + u16::from(background.0[channel]) * (100 - opacity_percent);
            u8::try_from(sum / 100).unwrap_or(u8::MAX)
        };
        Self([mix(0), mix(1), mix(2)])
    }
}

impl std::fmt::Display for Rgb {
    /// CSS notation: `#1c1c1c`.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let [r, g, b] = self.0;
        write!(f, "#{r:02x}{g:02x}{b:02x}")
    }
}

/// `None` for the terminal's default colour.
pub fn rgb(color: Color) -> Option<Rgb> {
    match color {
        Color::Rgb(r, g, b) => Some(Rgb([r, g, b])),
        Color::Indexed(n) => Some(indexed(n)),
        named => ANSI_COLOURS.iter().find(|(name, _)| *name == named).map(|(_, rgb)| Rgb(*rgb)),
    }
}

/// The xterm palette: 16 ANSI colours, a 6 by 6 by 6 cube, and 24 greys.
fn indexed(n: u8) -> Rgb {
    const STEPS: [u8; 6] = [0, 95, 135, 175, 215, 255];
    match n {
        0..16 => Rgb(ANSI_COLOURS[usize::from(n)].1),
        16..232 => {
            let n = usize::from(n) - 16;
            Rgb([STEPS[n / 36], STEPS[n / 6 % 6], STEPS[n % 6]])
        }
        232.. => Rgb([8 + (n - 232) * 10; 3]),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_colour_on_another_is_mixed() {
        let [colour, expected] = [[200, 100, 0], [100, 50, 0]].map(super::Rgb);
        assert_eq!(colour.blended_over(super::Rgb::default(), 50), expected);
    }
}
