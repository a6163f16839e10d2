//! `retryscope export`: saves a run, the 16-run summary or a lesson as a page, an image or data.

use std::path::PathBuf;
use std::str::FromStr;

use clap::{Arg, ArgAction, Args, ValueEnum};

#[expect(deprecated, reason = "keeps the released paths")]
pub use super::deprecated::{keep, keep_advice, keep_scenario};
use super::out::Out;
use super::output::{Failure, print};
use super::values::Which;
use super::{input, progress};
use crate::export::screen::Screen;
use crate::export::{cast, mermaid, otlp, page, perfetto, svg, table};
use crate::model::{Time, gallery};
use crate::sim::simulate;
use crate::trace::Trace;
use crate::tui::picture::Picture;
use crate::tui::theme::{Appearance, Theme};
use crate::tui::view::SIZE_MIN;

pub(super) const EXAMPLES: &str = "\
Examples:
  retryscope export --fault lost-ack --format html --out lost-ack.html
  retryscope export --matrix --format html --out runs.html
  retryscope export --lesson --format html --out lesson.html
  retryscope export --case 7 --at 00:37 --format svg > case-7.svg
  retryscope export --format svg --animate > late-commit.svg
  retryscope export mine.json --format otlp > trace.json

docs/export.md describes the formats and the programs that open them.";

const SIZE_MAX: (u16, u16) = (400, 150);
const SIZE_DEFAULT: Size = Size(100, 30);

const OUTPUT: &str = "Output";
const IMAGES: &str = "Images and recordings";

/// The ID of the `--animate` option.
pub(super) const ANIMATE: &str = "animate";

#[derive(Debug, Args)]
pub struct Export {
    #[command(flatten)]
    pub which: Which,
    /// Export incident N of `retryscope cases`
    #[arg(long, value_name = "N", conflicts_with = "Which",
          value_parser = clap::value_parser!(u16).range(1..=gallery::FILES.len() as i64))]
    pub case: Option<u16>,
    /// Export all 16 runs
    #[arg(long, conflicts_with_all = ["Which", "case"])]
    pub matrix: bool,
    /// Export the built-in lesson, or a lesson file
    #[arg(long, value_name = "FILE", num_args = 0..=1, conflicts_with_all = ["Which", "case", "matrix"])]
    pub lesson: Option<Option<PathBuf>>,
    /// Output format
    #[arg(long, value_name = "FORMAT", help_heading = OUTPUT)]
    pub format: Format,
    /// Write to a new file instead of standard output
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub out: Option<PathBuf>,
    /// Overwrite the --out file
    #[arg(long, requires = "out", help_heading = OUTPUT)]
    pub force: bool,
    /// Clock time, such as 00:37 or 37s [default: the end]
    #[arg(long, value_name = "TIME", help_heading = IMAGES)]
    pub at: Option<Time>,
    /// Terminal size in columns and rows [default: 100x30]
    #[arg(long, value_name = "WxH", help_heading = IMAGES)]
    pub size: Option<Size>,
    /// Screen to show [default: run]
    #[arg(long, value_name = "SCREEN", help_heading = IMAGES)]
    pub screen: Option<Screen>,
    /// Colour theme
    ///
    /// By default, an SVG follows the viewer's light or dark mode, and a recording uses the terminal's colours.
    #[arg(long, value_name = "THEME", help_heading = IMAGES)]
    pub theme: Option<Theme>,
    /// Draw with ASCII characters only
    #[arg(long, help_heading = IMAGES)]
    pub ascii: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// An interactive page that works offline
    Html,
    /// An image of a screen
    Svg,
    /// A terminal recording (asciinema)
    Cast,
    /// A screen as plain text
    Txt,
    /// A screen as text with ANSI colours
    Ansi,
    /// A sequence diagram
    Mermaid,
    /// Chrome trace events, which Perfetto opens
    Perfetto,
    /// OpenTelemetry spans as JSON
    Otlp,
    /// One row per event
    Csv,
    /// One JSON object per event
    Jsonl,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size(u16, u16);

impl FromStr for Size {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if let Some((columns, rows)) = text.split_once('x')
            && let (Ok(columns), Ok(rows)) = (columns.parse(), rows.parse())
            && (SIZE_MIN.0..=SIZE_MAX.0).contains(&columns)
            && (SIZE_MIN.1..=SIZE_MAX.1).contains(&rows)
        {
            return Ok(Self(columns, rows));
        }
        let [min, max] = [SIZE_MIN, SIZE_MAX].map(|(columns, rows)| format!("{columns}x{rows}"));
        Err(format!("allowed: columns x rows from {min} to {max}, such as 100x30"))
    }
}

impl Format {
    fn name(self) -> String {
        self.to_possible_value().map_or_else(String::new, |value| value.get_name().to_owned())
    }
}

/// `--animate`. It is not a field of [`Export`], because that would break programs that construct the struct.
pub(super) fn animate_option() -> Arg {
    Arg::new(ANIMATE)
        .long(ANIMATE)
        .help("Make the SVG play the run in a loop")
        .help_heading(IMAGES)
        .action(ArgAction::SetTrue)
        .conflicts_with_all(["at", "screen", "matrix"])
}

/// Writes the export to `--out` or standard output.
pub fn export(options: &Export) -> Result<(), Failure> {
    ExportJob { options, animate: false }.write()
}

pub(super) struct ExportJob<'a> {
    pub(super) options: &'a Export,
    pub(super) animate: bool,
}

impl ExportJob<'_> {
    pub(super) fn write(&self) -> Result<(), Failure> {
        self.validate()?;
        progress::share(None)?;
        let content = self.render()?;
        let Some(file) = &self.options.out else { return print(&content) };
        Out::open(file, self.options.force)?.write(&content)?;
        print(&format!("Written to {}\n", input::shown(file)))
    }

    /// Refuses options that have no effect in the chosen format.
    fn validate(&self) -> Result<(), String> {
        use Format::{Ansi, Cast, Html, Svg, Txt};
        let options = self.options;
        let rules: [(&str, bool, &[Format]); 8] = [
            ("--at", options.at.is_some(), &[Svg, Txt, Ansi]),
            ("--screen", options.screen.is_some(), &[Svg, Txt, Ansi]),
            ("--size", options.size.is_some(), &[Svg, Txt, Ansi, Cast]),
            ("--theme", options.theme.is_some(), &[Svg, Ansi, Cast]),
            ("--ascii", options.ascii, &[Html, Svg, Txt, Ansi, Cast]),
            ("--animate", self.animate, &[Svg]),
            ("--lesson", options.lesson.is_some(), &[Html]),
            ("--matrix", options.matrix, &[Html, Svg, Txt, Ansi]),
        ];
        for (option, is_given, formats) in rules {
            if is_given && !formats.contains(&options.format) {
                let allowed = formats.iter().map(|format| format.name()).collect::<Vec<_>>().join(", ");
                return Err(format!("found {option} with --format {}, allowed: with {allowed}", options.format.name()));
            }
        }
        Ok(())
    }

    fn selected_run(&self) -> Result<Trace, String> {
        match self.options.case.and_then(|number| gallery::cases().nth(usize::from(number) - 1)) {
            Some((_, case)) => simulate(&case).map_err(|error| error.to_string()),
            None => self.options.which.run(),
        }
    }

    fn render(&self) -> Result<String, Failure> {
        let options = self.options;
        if let Some(file) = &options.lesson {
            return Ok(page::lesson(&input::lesson_state(file.as_deref(), false)?, options.ascii)?);
        }
        if options.matrix && options.format == Format::Html {
            return Ok(page::matrix(options.ascii)?);
        }
        let run = self.selected_run()?;
        Ok(match options.format {
            Format::Html => page::run(&run, options.ascii)?,
            Format::Svg | Format::Txt | Format::Ansi | Format::Cast => self.render_screen(run)?,
            Format::Mermaid => mermaid::diagram(&run),
            Format::Perfetto => perfetto::trace(&run),
            Format::Otlp => otlp::trace(&run),
            Format::Csv => table::csv(&run),
            Format::Jsonl => table::jsonl(&run),
        })
    }

    fn render_screen(&self, run: Trace) -> Result<String, String> {
        let options = self.options;
        let look =
            Appearance { theme: options.theme.unwrap_or_default(), ascii: options.ascii, ..Appearance::default() };
        let Size(columns, rows) = options.size.unwrap_or(SIZE_DEFAULT);
        let size = (columns, rows);
        let screen = options.screen.unwrap_or(if options.matrix { Screen::Summary } else { Screen::Run });
        let title = run.title();
        let at = if options.format == Format::Cast { Some(Time::ZERO) } else { options.at };
        let mut app = screen.open(run, at, look);
        // The resolution of a map depends on the screen size.
        app.resized(size.into());
        app.finish_tasks();
        Ok(match options.format {
            Format::Svg if self.animate => svg::animation(&mut app, size, options.theme, &title)?,
            Format::Svg => svg::picture(&mut app, size, options.theme, &title),
            Format::Ansi => Picture::of(&app, size).ansi(),
            Format::Cast => cast::cast(&mut app, size, &title)?,
            _ => Picture::of(&app, size).text(),
        })
    }
}
