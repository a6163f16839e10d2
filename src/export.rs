//! The formats of `retryscope export`.
//!
//! Each is a pure function of a finished run or of its TUI screens, so the output is the same on every machine. Start
//! reading at [`svg`], which shows how a screen becomes an image.
//!
//! | format | module | content |
//! |---|---|---|
//! | `html` | [`page`] | a self-contained page that plays a run, all 16 runs or a lesson |
//! | `svg` | [`svg`] | an image of a screen |
//! | `cast` | [`cast`] | an asciinema v2 recording |
//! | `txt`, `ansi` | [`Picture`](retryscope_screen::widgets::picture::Picture) | a screen as plain or coloured text |
//! | `mermaid` | [`mermaid`] | a sequence diagram |
//! | `perfetto` | [`perfetto`] | Chrome trace events |
//! | `otlp` | [`otlp`] | OpenTelemetry spans in OTLP/JSON |
//! | `csv`, `jsonl` | [`table`] | the events |
//!
//! The formats share these modules:
//!
//! - `screen` opens the screen to export, and `drawing` turns it into shapes. `live` encodes those for a seat's
//!   browser.
//! - `stops` and `playback` choose the frames of an animation, and `film` stores them for an HTML page.
//! - `markup` builds HTML and SVG elements.
//! - `spans` converts a run to tracing spans.

pub mod cast;
mod drawing;
pub mod film;
pub mod markup;
pub mod mermaid;
pub mod otlp;
pub mod page;
pub mod perfetto;
mod playback;
pub mod screen;
pub mod spans;
pub mod stops;
pub mod svg;
pub mod table;

pub(crate) use drawing::live;
use retryscope_core::model::Scenario;
use retryscope_core::model::text::{is_hidden, width};

/// A file name without extension, such as `retryscope-naive-retry-lost-ack`. It has only letters, digits and hyphens.
pub fn file_stem(scenario: &Scenario) -> String {
    const STEM_BYTES_MAX: usize = 80;

    let name = match scenario.name.as_str() {
        "" => format!("{} {}", scenario.strategy.name, scenario.fault.name),
        name => name.to_owned(),
    };
    let name = without_escapes(&name).replace(is_hidden, "");

    let mut stem = String::from("retryscope");
    let words = name.split(separates_words).filter(|word| !word.is_empty());
    for word in words {
        if stem.len() + word.len() >= STEM_BYTES_MAX {
            break;
        }
        stem.push('-');
        stem.push_str(&word.to_lowercase());
    }
    stem
}

/// A character without width, such as a combining accent, belongs to the letter before it.
fn separates_words(character: char) -> bool {
    !character.is_alphanumeric() && width(character.encode_utf8(&mut [0; 4])) > 0
}

/// Drops the escapes with which `Text` replaces invisible characters, such as `\u{200b}`.
fn without_escapes(name: &str) -> String {
    let mut parts = name.split("\\u{");
    let mut visible = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let after_escape = part.split_once('}').map_or(part, |(_, rest)| rest);
        visible.push_str(after_escape);
    }
    visible
}

#[cfg(test)]
mod tests {
    use retryscope_core::model::{Fault, Strategy, Text};

    use super::*;

    #[test]
    fn a_file_is_named_after_its_run_in_plain_letters() {
        let scenario = Scenario::new(Strategy::preset("naive-retry").unwrap(), Fault::preset("lost-ack").unwrap());
        assert_eq!(file_stem(&scenario), "retryscope-naive-retry-lost-ack");
        for (name, stem) in [
            ("Late commit beats the read-back", "retryscope-late-commit-beats-the-read-back"),
            ("../../etc/passwd", "retryscope-etc-passwd"),
            ("東京: Bäckerei Mu\u{308}ller", "retryscope-東京-bäckerei-mu\u{308}ller"),
            ("a\u{200d}b late", "retryscope-ab-late"),
            ("a\u{200b}b late", "retryscope-ab-late"),
        ] {
            assert_eq!(file_stem(&Scenario { name: Text::new(name), ..scenario.clone() }), stem);
        }
    }
}
