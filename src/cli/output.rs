//! Standard output, error messages and exit statuses.

use std::fmt::Write as _;
use std::io::{self, ErrorKind, Write};

use retryscope_io::files;
use retryscope_platform::terminal::may_recode_output;

pub(super) const EXIT_OK: u8 = 0;
/// A check failed, the TUI could not run, or standard output could not be written.
pub(super) const EXIT_FAILED: u8 = 1;
/// The arguments or files are invalid, or too large to give a verdict.
pub(super) const EXIT_BAD_INPUT: u8 = 2;

/// The reason that a command did not finish.
#[derive(Debug)]
pub enum Failure {
    /// The arguments are wrong, or ask for help.
    Usage(clap::Error),
    /// Invalid input, with one problem per line.
    Input(String),
    Output(io::Error),
    /// The TUI cannot run.
    Screen(String),
}

impl From<String> for Failure {
    fn from(problems: String) -> Self {
        Self::Input(problems)
    }
}

impl Failure {
    pub(super) fn print_and_return_status(self) -> u8 {
        match self {
            Self::Usage(error) if error.use_stderr() => {
                // A failure to write to standard error cannot be reported.
                let _ = error.print();
                EXIT_BAD_INPUT
            }
            // clap also returns `--help` and `--version` as errors. Their text goes to standard output.
            Self::Usage(help) => match ignore_closed_pipe(help.print()) {
                Ok(()) => EXIT_OK,
                Err(failure) => failure.print_and_return_status(),
            },
            Self::Input(problems) => {
                problems.lines().for_each(print_error);
                EXIT_BAD_INPUT
            }
            Self::Output(error) => {
                print_error(&format!("the output cannot be written: {}", files::reason(&error)));
                EXIT_FAILED
            }
            Self::Screen(problem) => {
                print_error(&problem);
                EXIT_FAILED
            }
        }
    }
}

/// Prints to standard output.
pub fn print(text: &str) -> Result<(), Failure> {
    let mut out = io::stdout().lock();
    ignore_closed_pipe(out.write_all(text.as_bytes()).and_then(|()| out.flush()))
}

/// Prints a JSON file for the user to save. Windows PowerShell 5.1 decodes redirected output with a legacy code page,
/// which garbles UTF-8. If that may happen, only ASCII is printed: `é` becomes `\u00e9`.
pub(super) fn print_json_file(json: &str) -> Result<(), Failure> {
    if !may_recode_output() {
        return print(json);
    }
    // JSON has non-ASCII characters only inside strings, where an escape means the same.
    let mut ascii = String::with_capacity(json.len());
    for unit in json.encode_utf16() {
        match u8::try_from(unit) {
            Ok(byte) if byte.is_ascii() => ascii.push(byte.into()),
            _ => {
                let _ = write!(ascii, "\\u{unit:04x}");
            }
        }
    }
    print(&ascii)
}

/// An embedded file with LF line endings, even if the program was built from a checkout with CRLF.
pub(super) fn with_lf_line_endings(embedded: &str) -> String {
    embedded.replace("\r\n", "\n")
}

/// A closed pipe, as with `| head`, is not an error.
pub(super) fn ignore_closed_pipe(result: io::Result<()>) -> Result<(), Failure> {
    match result {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(Failure::Output(error)),
        _ => Ok(()),
    }
}

/// Prints a warning to standard error.
pub fn warn(warning: &str) {
    let _ = writeln!(io::stderr(), "warning: {warning}");
}

/// Prints advice to standard error, so that standard output keeps its format.
pub(super) fn print_advice(advice: &str) {
    let _ = writeln!(io::stderr(), "\nhelp: {advice}");
}

/// Prints an error to standard error.
fn print_error(problem: &str) {
    let _ = writeln!(io::stderr(), "error: {problem}");
}
