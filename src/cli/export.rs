//! `export`: a run, all sixteen or the lesson, for the world outside of the terminal.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use clap::{Args, ValueEnum};

use super::out::Out;
use super::output::{Failure, print};
use super::values::Which;
use super::{input, progress};
use crate::advise::Advice;
use crate::export::screen::Screen;
use crate::export::{cast, file_stem, mermaid, otlp, page, perfetto, svg, table};
use crate::lab::save;
use crate::model::{Scenario, Time, gallery};
use crate::report;
use crate::sim::simulate;
use crate::trace::Trace;
use crate::tui::picture::Picture;
use crate::tui::theme::{Look, Theme};
use crate::tui::view::SIZE_MIN;

pub(super) const EXAMPLES: &str = "\
Examples:
  retryscope export --fault lost-ack --format html --out lost-ack.html
  retryscope export --matrix --format html --out runs.html
  retryscope export --lesson --format html --out lesson.html
  retryscope export --case 7 --at 00:37 --format svg > case-7.svg
  retryscope export mine.json --format otlp > trace.json

docs/export.md says what each format is and what opens it.";

const SIZE_MAX: (u16, u16) = (400, 150);

#[derive(Debug, Args)]
pub struct Export {
    #[command(flatten)]
    pub which: Which,
    /// One of the shipped cases, by its number (see: retryscope cases)
    #[arg(long, value_name = "N", conflicts_with = "Which",
          value_parser = clap::value_parser!(u16).range(1..=gallery::FILES.len() as i64))]
    pub case: Option<u16>,
    /// All 16 runs
    #[arg(long, conflicts_with_all = ["Which", "case"])]
    pub matrix: bool,
    /// The whole lesson with its questions, the built-in one or a file
    #[arg(long, value_name = "FILE", num_args = 0..=1, conflicts_with_all = ["Which", "case", "matrix"])]
    pub lesson: Option<Option<PathBuf>>,
    /// What to make
    #[arg(long, value_name = "FORMAT")]
    pub format: Format,
    /// Write to a new file, instead of standard output
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Write over the file of --out
    #[arg(long, requires = "out")]
    pub force: bool,
    /// Where the clock of a still picture stands, such as 00:37 or 37s [default: the end]
    #[arg(long, value_name = "TIME")]
    pub at: Option<Time>,
    /// How many columns and rows a picture or a recording has [default: 100x30]
    #[arg(long, value_name = "WxH")]
    pub size: Option<Size>,
    /// Which screen a still picture shows [default: run]
    #[arg(long, value_name = "SCREEN")]
    pub screen: Option<Screen>,
    /// Colours of a picture or a recording [default: svg light and dark as the reader has it; else the terminal's own]
    #[arg(long, value_name = "THEME")]
    pub theme: Option<Theme>,
    /// Draw with ASCII characters only
    #[arg(long)]
    pub ascii: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// One page that plays the run, and needs no network
    Html,
    /// A screen as a picture
    Svg,
    /// The run as a terminal recording (asciinema)
    Cast,
    /// A screen as plain text
    Txt,
    /// A screen as a terminal prints it, with colours
    Ansi,
    /// A sequence diagram
    Mermaid,
    /// Chrome trace events, which Perfetto opens
    Perfetto,
    /// OpenTelemetry spans as JSON
    Otlp,
    /// The events, a row each
    Csv,
    /// The events, a JSON object a line
    Jsonl,
    /// The run as a looping SVG animation
    AnimatedSvg,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size(u16, u16);

impl FromStr for Size {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let size = text.split_once('x').and_then(|(columns, rows)| Some((columns.parse().ok()?, rows.parse().ok()?)));
        let fits = |&(columns, rows): &(u16, u16)| {
            (SIZE_MIN.0..=SIZE_MAX.0).contains(&columns) && (SIZE_MIN.1..=SIZE_MAX.1).contains(&rows)
        };
        let (w, h) = SIZE_MIN;
        let (most_w, most_h) = SIZE_MAX;
        let allowed = || format!("allowed: columns x rows from {w}x{h} to {most_w}x{most_h}, such as 100x30");
        size.filter(fits).map(|(columns, rows)| Self(columns, rows)).ok_or_else(allowed)
    }
}

impl Format {
    const fn is_still(self) -> bool {
        matches!(self, Self::Svg | Self::Txt | Self::Ansi)
    }
}

impl Export {
    /// Refuses options that would change nothing.
    fn check(&self) -> Result<(), String> {
        let still = self.format.is_still();
        let moves = matches!(self.format, Format::Cast | Format::AnimatedSvg);
        let drawn = still || moves;
        for (option, given, fits, allowed) in [
            ("--at", self.at.is_some(), still, "svg, txt, ansi"),
            ("--screen", self.screen.is_some(), still, "svg, txt, ansi"),
            ("--size", self.size.is_some(), drawn, "svg, txt, ansi, cast, animated-svg"),
            ("--theme", self.theme.is_some(), drawn && self.format != Format::Txt, "svg, ansi, cast, animated-svg"),
            ("--ascii", self.ascii, drawn || self.format == Format::Html, "html, svg, txt, ansi, cast, animated-svg"),
            ("--lesson", true, self.lesson.is_none() || self.format == Format::Html, "html"),
            ("--matrix", true, !self.matrix || still || self.format == Format::Html, "html, svg, txt, ansi"),
        ] {
            if given && !fits {
                let name =
                    self.format.to_possible_value().map_or_else(String::new, |value| value.get_name().to_owned());
                return Err(format!("found {option} with --format {name}, allowed: with {allowed}"));
            }
        }
        Ok(())
    }

    fn run(&self) -> Result<Trace, String> {
        let case = self.case.and_then(|n| gallery::cases().nth(usize::from(n) - 1));
        case.map_or_else(|| self.which.run(), |(_, case)| simulate(&case).map_err(|error| error.to_string()))
    }

    fn made(&self) -> Result<String, Failure> {
        if let Some(file) = &self.lesson {
            return Ok(page::lesson(&input::lesson_state(file.as_deref(), false)?, self.ascii)?);
        }
        if self.matrix && self.format == Format::Html {
            return Ok(page::matrix(self.ascii)?);
        }
        let run = self.run()?;
        Ok(match self.format {
            Format::Html => page::run(&run, self.ascii)?,
            Format::Svg | Format::Txt | Format::Ansi | Format::Cast | Format::AnimatedSvg => self.drawn(run)?,
            Format::Mermaid => mermaid::diagram(&run),
            Format::Perfetto => perfetto::trace(&run),
            Format::Otlp => otlp::trace(&run),
            Format::Csv => table::csv(&run),
            Format::Jsonl => table::jsonl(&run),
        })
    }

    fn drawn(&self, run: Trace) -> Result<String, String> {
        let look = Look { theme: self.theme.unwrap_or_default(), ascii: self.ascii, ..Look::default() };
        let Size(columns, rows) = self.size.unwrap_or(Size(100, 30));
        let screen = self.screen.unwrap_or(if self.matrix { Screen::Summary } else { Screen::Run });
        let title = run.title();
        let at = if self.format == Format::Cast { Some(Time::ZERO) } else { self.at };
        let mut app = screen.open(run, at, look);
        let size = (columns, rows);
        // A map has as many cells as the picture has room for.
        app.resized(size.into());
        app.settle();
        Ok(match self.format {
            Format::Svg => svg::picture(&mut app, size, self.theme, &title),
            Format::Ansi => Picture::of(&app, size).ansi(),
            Format::AnimatedSvg => svg::animation(&mut app, size, self.theme, &title)?,
            Format::Cast => cast::cast(&mut app, size, &title)?,
            _ => Picture::of(&app, size).text(),
        })
    }
}

pub fn export(asked: &Export) -> Result<(), Failure> {
    asked.check()?;
    progress::share(None)?;
    let made = asked.made()?;
    let Some(file) = &asked.out else { return print(&made) };
    Out::open(file, asked.force)?.write(&made)?;
    print(&format!("Written to {}\n", input::shown(file)))
}

const NAMES_MAX: u32 = 100;

/// Writes a run as a page into the directory that the program was started in, under a name that is not taken. Gives the
/// sentence that says where it is.
pub fn keep(run: &Trace, ascii: bool) -> Result<String, String> {
    let page = page::run(run, ascii).map_err(|problem| format!("This run is not exported: {problem}."))?;
    let place = write_new(&file_stem(run.scenario()), "html", &page);
    place.map(|place| format!("This run is now a page that any browser plays: {place}")).map_err(not("exported"))
}

/// The same for a scenario, as a file to open, check and change further.
pub fn keep_scenario(scenario: &Scenario) -> Result<String, String> {
    let place = write_new(&file_stem(scenario), "json", &report::json::pretty(scenario));
    place.map(|place| format!("Saved as a scenario: {place}")).map_err(not("saved"))
}

/// Saves what is advised: a checklist, and the scenario as it should be beside it.
pub fn keep_advice(advice: &Advice) -> Result<String, String> {
    let name = write_new("retries", "json", &report::json::pretty(&advice.recommended())).map_err(not("saved"))?;
    let name = name.split(' ').next().unwrap_or("retries.json");
    let checklist = report::advise::markdown(advice, name);
    let place = write_new("retries", "md", &checklist);
    place.map(|place| format!("Saved {name} and {place}.")).map_err(not("saved"))
}

fn not(done: &str) -> impl Fn(String) -> String {
    move |problem| format!("This run is not {done}: {problem}.")
}

/// Writes a new file, under a name that is not taken: where it is, or why it is nowhere.
fn write_new(stem: &str, ending: &str, content: &str) -> Result<String, String> {
    let name = format!("{stem}.{ending}");
    match save::numbered(Path::new(&name), 1..=NAMES_MAX, content) {
        Ok((path, _)) => {
            let folder = std::env::current_dir().unwrap_or_else(|_| PathBuf::from("."));
            Ok(format!("{} in {}", path.display(), input::shown(&folder)))
        }
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            Err(format!("{NAMES_MAX} files named {stem} are there already"))
        }
        Err(error) => Err(format!("{name} cannot be written: {}", save::reason(&error))),
    }
}
