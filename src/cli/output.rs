//! Standard output, error messages and exit statuses.

use std::fmt::Write as _;
use std::io::{self, ErrorKind, Write};

use retryscope_outside::internal::files;
use retryscope_platform::terminal::may_recode_output;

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
    /// Prints the error and returns the exit status.
    pub fn tell(self) -> u8 {
        match self {
            Self::Usage(error) if error.use_stderr() => {
                // A failure to write to standard error cannot be reported.
                let _ = error.print();
                2
            }
            // Help and version come this way too, and go to standard output.
            Self::Usage(help) => written(help.print()).map_or_else(Self::tell, |()| 0),
            Self::Input(problems) => {
                problems.lines().for_each(print_error);
                2
            }
            Self::Output(error) => {
                print_error(&format!("the output cannot be written: {}", files::reason(&error)));
                1
            }
            Self::Screen(problem) => {
                print_error(&problem);
                1
            }
        }
    }
}

/// Prints to standard output.
pub fn print(text: &str) -> Result<(), Failure> {
    let mut out = io::stdout().lock();
    written(out.write_all(text.as_bytes()).and_then(|()| out.flush()))
}

/// Prints a JSON file for the user to save. If a shell may decode it with a code page, it is written in ASCII.
pub(super) fn print_json_file(json: &str) -> Result<(), Failure> {
    if !may_recode_output() {
        return print(json);
    }
    // JSON has other characters only inside strings, where an escape means the same.
    let mut ascii = String::with_capacity(json.len());
    for unit in json.encode_utf16() {
        match u8::try_from(unit) {
            Ok(byte) if byte.is_ascii() => ascii.push(byte.into()),
            _ => _ = write!(ascii, "\\u{unit:04x}"),
        }
    }
    print(&ascii)
}

/// An embedded file with LF line endings, even if the program was built from a checkout with CRLF.
pub(super) fn with_lf(embedded: &str) -> String {
    embedded.replace("\r\n", "\n")
}

/// Converts the result of a write. A closed pipe, as with `| head`, is not an error.
pub fn written(result: io::Result<()>) -> Result<(), Failure> {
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
pub(super) fn help(advice: &str) {
    let _ = writeln!(io::stderr(), "\nhelp: {advice}");
}

/// Prints an error to standard error.
fn print_error(problem: &str) {
    let _ = writeln!(io::stderr(), "error: {problem}");
}
