//! Reads the terminal's replies to [`queries`](crate::input::queries), which arrive in the order of the queries.
//!
//! The queries ask for the cursor's column three times: after a non-ASCII test character, at the end of a normal line,
//! and at the end of a line in double size. Konsole with 120 columns reports 2, 120 and 60. So the character took one
//! column, and double size works. tmux, which has no such lines, reports 2, 120 and 120.

use crate::input::InputEvent;

/// F3 with modifiers looks like a position report: Shift+F3 is `ESC [ 1;2 R`. Its "column" is at most this.
const F3_COLUMN_MAX: u16 = 16;

/// The position report that is due next.
#[derive(Clone, Copy, Debug, Default)]
enum Expected {
    #[default]
    AfterTestCharacter,
    EndOfNormalLine,
    EndOfDoubleLine {
        normal_columns: u16,
    },
    Nothing,
}

/// Whether the terminal draws lines in double size, judged by its name alone.
#[derive(Clone, Copy, Debug, Default)]
enum DoubleLineSupport {
    /// The position reports decide.
    #[default]
    Unknown,
    Supported,
    Unsupported,
}

/// The major and minor version.
const FIRST_ITERM_WITH_DOUBLE_LINES: [u32; 2] = [3, 7];

#[derive(Debug, Default)]
pub(super) struct Replies {
    expected: Expected,
    double_lines: DoubleLineSupport,
}

impl Replies {
    /// Takes the text of a device control string, such as the XTVERSION reply `>|XTerm(379)`.
    pub(super) fn read_name(&mut self, reply: &[u8]) {
        if let Some(name) = reply.strip_prefix(b">|") {
            self.double_lines = double_line_support(&String::from_utf8_lossy(name));
        }
    }

    /// Takes a position report, `row;column` counted from 1.
    pub(super) fn read_position(&mut self, reply: &[u8]) -> Option<InputEvent> {
        let column = column(reply);
        // The detection ends here, unless an arm sets the next reply to expect.
        match std::mem::replace(&mut self.expected, Expected::Nothing) {
            Expected::AfterTestCharacter => {
                self.expected = Expected::EndOfNormalLine;
                // The character was printed in column 1, so the cursor should be in column 2.
                let took_two_columns = column == Some(3);
                took_two_columns.then_some(InputEvent::AsciiOnly)
            }
            Expected::EndOfNormalLine => {
                let normal_columns = column?;
                // A real line is wider than any "column" that F3 can send.
                if normal_columns > F3_COLUMN_MAX {
                    self.expected = Expected::EndOfDoubleLine { normal_columns };
                }
                None
            }
            Expected::EndOfDoubleLine { normal_columns } => {
                let has_half_the_columns = column? == normal_columns / 2;
                let has_double_lines = match self.double_lines {
                    DoubleLineSupport::Unknown => has_half_the_columns,
                    DoubleLineSupport::Supported => true,
                    DoubleLineSupport::Unsupported => false,
                };
                has_double_lines.then_some(InputEvent::DoubleSizeLines)
            }
            Expected::Nothing => None,
        }
    }
}

/// Recognises the terminals whose position reports mislead, by a name such as `XTerm(379)` or `iTerm2 3.10.2`.
fn double_line_support(name_and_version: &str) -> DoubleLineSupport {
    match name_and_version.split_once([' ', '(']) {
        // xterm reports half the columns, but draws garbage if its bitmap fonts are missing.
        Some(("XTerm", _)) => DoubleLineSupport::Unsupported,
        // WezTerm and iTerm2 can draw a line in double size, but do not halve the columns that they report for it.
        Some(("WezTerm", _)) => DoubleLineSupport::Supported,
        Some(("iTerm2", version)) => {
            let numbers = version.split(|c: char| !c.is_ascii_digit()).map_while(|number| number.parse::<u32>().ok());
            // `ge` compares number by number, so 3.10 is later than 3.7.
            if numbers.ge(FIRST_ITERM_WITH_DOUBLE_LINES) {
                DoubleLineSupport::Supported
            } else {
                DoubleLineSupport::Unsupported
            }
        }
        _ => DoubleLineSupport::Unknown,
    }
}

fn column(position: &[u8]) -> Option<u16> {
    let (_, column) = str::from_utf8(position).ok()?.split_once(';')?;
    column.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::super::decode::decode_input;
    use super::*;

    fn has_double_lines(name: &str, columns: &[u16]) -> bool {
        let positions: Vec<String> = columns.iter().map(|column| format!("\x1b[1;{column}R")).collect();
        let replies = format!("\x1b[1;2R\x1bP>|{name}\x1b\\{}", positions.concat());
        decode_input(replies.as_bytes()) == [InputEvent::DoubleSizeLines]
    }

    #[test]
    fn a_line_in_double_size_has_half_the_columns() {
        assert!(has_double_lines("Konsole 22.12.3", &[120, 60]));
        assert!(has_double_lines("Konsole 22.12.3", &[121, 60]));
        assert!(!has_double_lines("tmux 3.3a", &[120, 120]));
        assert!(!has_double_lines("XTerm(379)", &[120, 60]));
    }

    #[test]
    fn terminals_that_report_physical_columns_are_known_by_name() {
        for name in ["WezTerm 20240203-110809-5046fc22", "iTerm2 3.7.0beta1", "iTerm2 3.10.2", "iTerm2 4.0"] {
            assert!(has_double_lines(name, &[120, 119]), "{name}");
        }
        for name in ["iTerm2 3.6.11", "iTerm2 nightly", "iTerm2", "kitty(0.40.0)"] {
            assert!(!has_double_lines(name, &[120, 120]), "{name}");
        }
    }

    #[test]
    fn f3_is_not_mistaken_for_a_reply() {
        assert!(!has_double_lines("", &[4, 2]));
        // After the last reply, anything that looks like a position is ignored.
        assert!(!has_double_lines("", &[120, 120, 60]));
    }
}
