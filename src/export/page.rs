//! A self-contained HTML document: `--format html`.
//!
//! Each run, or each page of a lesson, is a `<section>` of plain HTML, which can be read without the script. The script
//! (`assets/export`) shows one section at a time, and plays its pre-rendered frames below it. The Content Security
//! Policy blocks the network and all other scripts, as a second defence after escaping.
//!
//! Start reading at `runs`, and then at `lesson`. Both store their frames in a [film](super::film). A *slide* is a
//! lesson page without a stage, such as a title or a chart, and has no animation.

mod appendix;
mod clips;
mod figure;
mod lesson;
mod link;
mod outcomes;
mod progress;
mod runs;
mod speech;
mod stills;
mod summary;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest, Sha256};

use super::drawing;
use super::film::Film;
use super::markup::{Element, element, escape, fill};

pub use lesson::lesson;
pub(crate) use lesson::lesson_with_progress;
pub use runs::{matrix, run};
pub(crate) use stills::stills;

const TEMPLATE: &str = include_str!("../../assets/export/page.html");
const STYLE: &str = include_str!("../../assets/export/player.css");
/// Draws one frame of a `Film`, which holds the pre-rendered pictures of the document.
pub(crate) const STAGE_SCRIPT: &str = include_str!("../../assets/export/stage.js");
const SCRIPTS: [&str; 4] = [
    STAGE_SCRIPT,
    include_str!("../../assets/export/questions.js"),
    include_str!("../../assets/export/narration.js"),
    include_str!("../../assets/export/player.js"),
];

/// Each row has keys with spaces between them, and what they do.
type KeyboardHelp = &'static [(&'static str, &'static str)];

struct HtmlDocument<'a> {
    /// `lesson`, `run` or `matrix`.
    body_class: &'static str,
    title: &'a str,
    /// The preview of a shared link.
    description: &'a str,
    keyboard_help: &'a [KeyboardHelp],
    sections: Vec<Element>,
    /// An element that stays beside the sections: the table of the 16 runs, or the links of a lesson's appendix.
    aside: Option<Element>,
    /// The runs as text, below the controls.
    transcript: Option<Element>,
}

impl HtmlDocument<'_> {
    fn html(self, film: &Film) -> String {
        // Browsers convert CRLF to LF before they check a hash, and a Windows checkout may embed CRLF.
        let [template, script, style] = [TEMPLATE, &SCRIPTS.concat(), STYLE].map(|asset| asset.replace("\r\n", "\n"));
        let light_theme_selector_prefix = "[data-theme=light] ";
        let full_style = section_style() + &style + &film.palette.css_per_theme(light_theme_selector_prefix).concat();
        let help_rows = self.keyboard_help.concat().into_iter().flat_map(|(keys, action)| {
            [element("dt").children(keys.split(' ').map(|key| element("kbd").text(key))), element("dd").text(action)]
        });
        fill(
            &template,
            &[
                ("kind", self.body_class),
                ("title", &escape(self.title)),
                ("description", &escape(self.description)),
                ("script-hash", &hash(&script)),
                ("style-hash", &hash(&full_style)),
                ("style", &full_style),
                ("script", &script),
                ("sections", &lines(self.sections)),
                ("aside", &lines(self.aside)),
                ("transcript", &lines(self.transcript)),
                ("keys", &lines(help_rows)),
                ("film", &film.compressed_json()),
            ],
        )
    }
}

/// The style of sections and their pictures, without that of the player around them.
pub(crate) fn section_style() -> String {
    drawing::css_variables() + &include_str!("../../assets/export/section.css").replace("\r\n", "\n") + drawing::STYLE
}

fn lines(elements: impl IntoIterator<Item = Element>) -> String {
    elements.into_iter().map(|element| element.to_string()).collect::<Vec<_>>().join("\n")
}

/// The hash by which the Content Security Policy allows a script or style.
fn hash(text: &str) -> String {
    STANDARD.encode(Sha256::digest(text))
}
