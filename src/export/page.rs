//! A self-contained HTML page: `--format html`.
//!
//! The TUI's views pre-render every frame at two sizes and in two themes. A small script (`assets/export/player.js`)
//! steps through them and shows captions, questions, code and slides as HTML. The Content Security Policy blocks the
//! network and all other scripts, as a second defense after escaping.

mod code;
mod lesson;
mod runs;

use std::fmt::Write as _;
use std::ops::Not;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::Serialize;
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::film::{Film, Sizes, THEMES};
use super::markup::{escape, fill};
use crate::model::Text;
use crate::tui::app::App;
use crate::tui::picture::ResolvedStyle;
use crate::tui::theme::StyleRole;
use crate::tui::view::caption_text;

use code::{Listing, StepCode};
pub use lesson::lesson;
pub use runs::{matrix, run};

const TEMPLATE: &str = include_str!("../../assets/export/page.html");
const STYLE: &str = include_str!("../../assets/export/player.css");
const SCRIPT: &str = include_str!("../../assets/export/player.js");

#[derive(Serialize)]
struct Data {
    /// The columns and rows of each frame size, without the header and footer.
    sizes: Sizes,
    film: String,
    lesson: bool,
    #[serde(flatten)]
    content: Content,
}

#[derive(Serialize, Default)]
struct Content {
    strips: Vec<Strip>,
    /// The questions of a lesson, with their options.
    questions: Vec<Value>,
    /// The code that a lesson's steps refer to.
    listings: Vec<Listing>,
    /// The runs of a matrix by fault and strategy, in the order of the strips.
    table: Option<Value>,
}

/// A sequence of steps: a run, or a part of a lesson.
#[derive(Serialize)]
struct Strip {
    name: String,
    steps: Vec<Step>,
}

#[derive(Serialize, Default)]
struct Step {
    frame: usize,
    /// The position label: a time or a page number.
    at: String,
    caption: String,
    /// Whether an event happens at this step.
    #[serde(skip_serializing_if = "Not::not")]
    event: bool,
    /// The CSS class of the caption: `good` or `bad`.
    #[serde(skip_serializing_if = "Option::is_none")]
    tone: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    asks: Option<usize>,
    /// The index of the question that this page answers.
    #[serde(skip_serializing_if = "Option::is_none")]
    answers: Option<usize>,
    /// The animation that leads up to this page.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    play: Vec<Step>,
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<StepCode>,
    /// Replaces the frame.
    #[serde(skip_serializing_if = "Option::is_none")]
    slide: Option<Slide>,
}

/// A page of a lesson that is shown as HTML alone.
#[derive(Serialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
enum Slide {
    Text { title: Option<Text>, link: Option<Text> },
    Code,
}

impl Step {
    /// Captures the open run at the current time.
    fn of(film: &mut Film, app: &mut App) -> Self {
        let (role, caption) = caption_text(app);
        let tone = match role {
            StyleRole::Good => Some("good"),
            StyleRole::Bad => Some("bad"),
            _ => None,
        };
        let event = !app.trace().events_at(app.at()).is_empty();
        Self { frame: film.take(app), at: app.at().to_string(), caption, event, tone, ..Self::default() }
    }
}

struct PageText<'a> {
    is_lesson: bool,
    title: &'a str,
    keys: &'a str,
    touch: &'a str,
    /// The transcript, as pairs of heading and text.
    story: Vec<(String, String)>,
}

fn page(film: &Film, content: Content, words: &PageText) -> String {
    let sizes = film.sizes.map(|(columns, rows)| (columns, rows - 2));
    let data = Data { sizes, film: film.packed(), lesson: words.is_lesson, content };
    // Inside a script element, only `<` can end the data or start a comment.
    let data = serde_json::to_string(&data).expect("all names in an object are strings").replace('<', "\\u003c");
    // Browsers convert CRLF to LF before they check a hash, and a Windows checkout may embed CRLF.
    let [template, script, style] = [TEMPLATE, SCRIPT, STYLE].map(|asset| asset.replace("\r\n", "\n"));
    let style = format!("{style}{}", cell_styles(film));
    let mut story = String::new();
    for (heading, lines) in &words.story {
        write!(story, "<h2>{}</h2>\n<pre>{}</pre>\n", escape(heading), escape(lines)).expect("a string");
    }
    fill(
        &template,
        &[
            ("title", &escape(words.title)),
            ("script-hash", &hash(&script)),
            ("style-hash", &hash(&style)),
            ("style", &style),
            ("script", &script),
            ("keys", words.keys),
            ("touch", words.touch),
            ("story", &story),
            ("data", &data),
        ],
    )
}

/// The hash by which the Content Security Policy allows a script or style.
fn hash(text: &str) -> String {
    STANDARD.encode(Sha256::digest(text))
}

fn cell_styles(film: &Film) -> String {
    let mut style = String::new();
    for (t, theme) in THEMES.iter().enumerate() {
        // The first theme is the default.
        let prefix = if t == 0 { String::new() } else { format!("[data-theme=\"{}\"] ", theme.name()) };
        for (n, cell_style) in film.palette.iter().enumerate() {
            writeln!(style, "{prefix}.i{n}{{{}}}", declarations(cell_style[t], t == 0)).expect("a string");
        }
    }
    style
}

fn declarations(cell: ResolvedStyle, with_font: bool) -> String {
    let mut style = format!("color:{};background:{}", cell.text, cell.ground);
    for (is, on) in [(cell.bold, ";font-weight:bold"), (cell.underlined, ";text-decoration:underline")] {
        style.push_str(if is && with_font { on } else { "" });
    }
    style
}
