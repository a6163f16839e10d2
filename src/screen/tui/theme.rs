//! What things look like: roles and their styles, glyphs and their ASCII twins. The only place that
//! names a colour or a glyph.

pub mod rgb;
pub(super) mod symbols;

use clap::ValueEnum;
use ratatui::style::{Color, Modifier, Style};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Theme {
    /// The terminal's own background and, where that is dark, its own 16 colours.
    #[default]
    Default,
    /// Dark on a painted light background, for a projector in a bright room.
    Light,
    /// Light on a painted dark background.
    Dark,
    /// The strongest colours on black.
    HighContrast,
    /// No colours: bold, dim, underlined and reversed only.
    Mono,
}

/// What a piece of the screen means. Every state also differs by glyph or word.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum StyleRole {
    Text,
    Dim,
    Title,
    /// The agent, and what it sends.
    Request,
    /// What the service answers.
    Response,
    /// A message that takes longer than the network's latency.
    Late,
    Lookup,
    /// A message that was lost, a call that failed.
    Lost,
    Good,
    Bad,
    /// A charge too many, or none where the agent says that there is one: the strongest ink on a screen.
    Alarm,
    /// Nobody can know.
    Unknown,
    /// An agent that does not know and says so: a right answer, though not a done task.
    Honest,
    /// What an agent beside the first sends.
    Other,
    /// What the client has not learned of.
    Unseen,
    /// The instant at which two runs part.
    Divergence,
    /// The present instant, what is chosen.
    Cursor,
    Key,
}

macro_rules! glyphs {
    ($($name:ident $sign:literal $ascii:literal,)*) => {
        /// A sign, with a twin for terminals that know only ASCII.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        pub enum Glyph {
            $($name,)*
        }

        impl Glyph {
            const fn forms(self) -> (&'static str, &'static str) {
                match self {
                    $(Self::$name => ($sign, $ascii),)*
                }
            }
        }
    };
}

// What it stands for, the sign, and its ASCII twin, each as many columns wide as the other.
glyphs! {
    Horizontal "─" "-",
    Vertical "│" "|",
    TeeDown "┬" "+",
    TeeUp "┴" "+",
    Ellipsis "…" "~",
    Times "×" "x",
    Dot "·" ".",
    Fresh "•" "+",
    Paused "▮▮" "||",
    Playing "▶ " "> ",
    AtEnd "■ " "# ",
    TimerFull "▰" "#",
    TimerEmpty "▱" ".",
    LookingUp "╌" "~",
    Lost "✗" "x",
    OnItsWay "●" "O",
    Done "✓" "*",
    Failed "✗" "x",
    Unsure "?" "?",
    TimedOut "◷" "t",
    Lookup "◉" "L",
    Holding "━" "=",
    Unseen "▓" ":",
    Wrong "█" "#",
    Tick "╵" "'",
    Now "▴" "^",
    Bar "█" "#",
    Honest "◆" "^",
    Down "▒" "%",
    Working "═" "w",
    Crashed "†" "X",
    Resumed "↻" "@",
    Expired "◇" "o",
    Trouble "!" "!",
    Differs "≠" "!",
    More "↺" "r",
    Fold "/" "}",
    Divergence "┊" ";",
    Because "◂" "<",
    Chosen "▸" ">",
    // Outcomes that are neither done, nor wrong in silence, nor unknown; and what else stands on a map.
    HonestFailure "-" "-",
    FalseFailure "!" "!",
    LoudDuplicate "+" "+",
    FalseSuccess "○" "_",
    Never "ø" "o",
    IsTooLong "~" "~",
    Own "●" "@",
    UpperHalf "▀" "\"",
    Level1 "▁" "_",
    Level2 "▂" "_",
    Level3 "▃" ".",
    Level4 "▄" "-",
    Level5 "▅" "-",
    Level6 "▆" "=",
    Level7 "▇" "#",
    Level8 "█" "#",
}

const BLACK: Color = Color::Indexed(16);
const WHITE: Color = Color::Indexed(231);

/// The theme and whether signs are ASCII: all that painting needs to know about looks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Look {
    pub theme: Theme,
    pub ascii: bool,
    /// Whether the terminal's own background is light, on which its own yellow and cyan can hardly be read.
    pub on_light: bool,
}

impl StyleRole {
    /// Its colour in each theme that has colours, in the order of the themes: of the terminal's own 16, then of the 256 that
    /// xterm numbers.
    const fn colours(self) -> [Color; 4] {
        let (own, light, dark, high_contrast) = match self {
            Self::Text | Self::Title | Self::Cursor => (Color::Reset, 234, 253, 231),
            Self::Dim => (Color::Reset, 242, 245, 252),
            Self::Request | Self::Key => (Color::Cyan, 25, 80, 51),
            Self::Response | Self::Good => (Color::Green, 28, 114, 48),
            Self::Late | Self::Unseen => (Color::Yellow, 130, 221, 226),
            Self::Lookup => (Color::Magenta, 24, 75, 117),
            Self::Bad | Self::Alarm | Self::Lost => (Color::Red, 160, 210, 203),
            Self::Unknown | Self::Divergence => (Color::Magenta, 91, 183, 219),
            Self::Honest => (Color::Cyan, 23, 116, 87),
            Self::Other => (Color::LightBlue, 94, 216, 215),
        };
        [own, Color::Indexed(light), Color::Indexed(dark), Color::Indexed(high_contrast)]
    }
}

impl Theme {
    /// As the command line has it.
    pub fn name(self) -> String {
        self.to_possible_value().map_or_else(String::new, |value| value.get_name().to_owned())
    }

    pub fn next(self) -> Self {
        let all = Self::value_variants();
        all[(self as usize + 1) % all.len()]
    }
}

impl Look {
    /// Whether there are signs alone to tell things by: no colours, or nothing but ASCII.
    pub fn is_plain(self) -> bool {
        self.ascii || self.theme == Theme::Mono
    }

    pub const fn glyph(self, glyph: Glyph) -> &'static str {
        let (sign, twin) = glyph.forms();
        if self.ascii { twin } else { sign }
    }

    /// What the whole screen is painted with before anything else.
    pub fn ground(self) -> Style {
        let ground = match self.theme {
            Theme::Default | Theme::Mono => return Style::new(),
            Theme::Light => 231,
            Theme::Dark => 234,
            Theme::HighContrast => 16,
        };
        self.style(StyleRole::Text).bg(Color::Indexed(ground))
    }

    /// What is chosen, whatever colours it has: text and ground change places.
    pub fn chosen(self) -> Style {
        let Style { fg, bg, .. } = self.ground();
        Style { fg: fg.or(Some(Color::Reset)), bg: bg.or(Some(Color::Reset)), ..self.style(StyleRole::Cursor) }
            .remove_modifier(Modifier::DIM | Modifier::UNDERLINED)
    }

    /// What a code that cameras read is painted with: black on white, whatever the theme. Where no colours are allowed at all it
    /// is the terminal's own two, reversed: right where they are light on dark, as most are.
    pub const fn paper(has_colours: bool) -> Style {
        if has_colours { Style::new().fg(BLACK).bg(WHITE) } else { Style::new().add_modifier(Modifier::REVERSED) }
    }

    /// A cell of large letters, by which of its quarters are set: upper left 1, upper right 2, lower left 4, lower right 8.
    pub const fn quarters(self, set: u8) -> char {
        const CELLS: [char; 16] = [' ', '▘', '▝', '▀', '▖', '▌', '▞', '▛', '▗', '▚', '▐', '▜', '▄', '▙', '▟', '█'];
        if self.ascii && set > 0 { '#' } else { CELLS[(set & 15) as usize] }
    }

    /// A strong line through a cell, given as its Braille dots: each quarter that it passes through is filled. With ASCII alone
    /// it has no sign of its own.
    pub fn stroke(self, dots: u8) -> char {
        let quarter = |of: u8, bit: u8| if dots & of == 0 { 0 } else { bit };
        self.quarters(quarter(0x03, 1) | quarter(0x18, 2) | quarter(0x44, 4) | quarter(0xa0, 8))
    }

    /// Bold text on a solid background in the role's colour.
    pub(super) fn filled(self, role: StyleRole) -> Style {
        self.style(role).remove_modifier(Modifier::UNDERLINED).add_modifier(Modifier::REVERSED | Modifier::BOLD)
    }

    /// Idempotency keys and inline code.
    pub(super) fn code(self) -> Style {
        self.style(StyleRole::Unseen).add_modifier(Modifier::BOLD)
    }

    pub fn style(self, role: StyleRole) -> Style {
        use StyleRole::{Alarm, Bad, Cursor, Dim, Divergence, Good, Honest, Key, Late, Title, Unknown};
        let modifier = match (role, self.theme) {
            (Cursor | Alarm, _) => Modifier::REVERSED | Modifier::BOLD,
            (Dim, Theme::Mono) => Modifier::DIM,
            (Dim, Theme::Default) if !self.on_light => Modifier::DIM,
            (Late | Unknown, Theme::Mono) => Modifier::UNDERLINED,
            (Honest, Theme::Mono) => Modifier::UNDERLINED | Modifier::BOLD,
            (Title | Key | Divergence | Good | Honest | Bad, _) => Modifier::BOLD,
            _ => Modifier::empty(),
        };
        let style = Style::new().add_modifier(modifier);
        let theme = if self.theme == Theme::Default && self.on_light { Theme::Light } else { self.theme };
        role.colours().get(theme as usize).map_or(style, |colour| style.fg(*colour))
    }
}
