//! The styles of text on the *band*, the grey row that marks the current time in a sequence diagram.
//!
//! For example, in the light theme, green text on the band gets a light grey background, and turns a darker green to
//! stay legible. The default and monochrome themes keep the terminal's background, so they have no grey.

use ratatui::style::{Color, Modifier, Style};

use super::{Appearance, StyleRole};

impl Appearance {
    /// A style as it looks on the band. A theme without a grey underlines the text instead.
    pub(crate) fn on_highlight_band(self, style: Style) -> Style {
        let Some(band) = self.theme.band_background() else { return style.add_modifier(Modifier::UNDERLINED) };
        let has_own_background = style.add_modifier.contains(Modifier::REVERSED)
            || style.bg.is_some_and(|colour| Some(colour) != self.theme.background());
        if has_own_background {
            return style;
        }

        Style { fg: self.legible_on_band(style.fg), bg: Some(band), ..style }
    }

    /// Replaces a text colour that would be too faint on the band. A `Style` does not remember its role, so the role is
    /// recognised by its colour.
    fn legible_on_band(self, colour: Option<Color>) -> Option<Color> {
        if colour == self.theme.border_colour() {
            return self.theme.text_colour(StyleRole::Dim);
        }
        let faint_roles = [StyleRole::Good, StyleRole::Late, StyleRole::Bad];
        let faint_role = faint_roles.into_iter().find(|role| self.theme.text_colour(*role) == colour);
        faint_role.and_then(|role| self.theme.colour_on_band(role)).or(colour)
    }

    /// Text on the band's grey background, if the theme paints one.
    pub(crate) fn shaded(self, role: StyleRole) -> Style {
        if self.theme.band_background().is_some() {
            self.on_highlight_band(self.line_style(role))
        } else {
            self.line_style(role)
        }
    }
}
