//! `JUnit` XML for CI, shared by `check`, `explore` and other commands.

use std::fmt::Write as _;

use super::build_string;
use crate::model::text::escape_markup;

/// One test case.
#[derive(Clone, Debug)]
pub struct Case {
    /// Its name, without control characters other than line breaks.
    pub name: String,
    pub found: Found,
    /// The `system-out` text, without control characters.
    pub out: String,
    /// The `system-err` text. Omitted if empty.
    pub err: String,
}

/// The result of a test case.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Found {
    Passed,
    Failure(String),
    /// Undecided, with the reason.
    Error(String),
}

/// A test case that did not run.
#[derive(Clone, Debug)]
pub struct Skipped {
    pub name: String,
    pub reason: String,
}

/// One test suite. It has no timings, so the output is deterministic.
pub fn suite(name: &str, cases: &[Case]) -> String {
    suite_with_skipped(name, cases, &[])
}

/// Like [`suite`], with cases that did not run.
pub fn suite_with_skipped(name: &str, cases: &[Case], skipped: &[Skipped]) -> String {
    let failures = cases.iter().filter(|case| matches!(case.found, Found::Failure(_))).count();
    let errors = cases.iter().filter(|case| matches!(case.found, Found::Error(_))).count();
    build_string(|out| {
        let name = escape_markup(name);
        let tests = cases.len() + skipped.len();
        let mut counts = format!("tests=\"{tests}\" failures=\"{failures}\" errors=\"{errors}\"");
        if !skipped.is_empty() {
            write!(counts, " skipped=\"{}\"", skipped.len())?;
        }

        writeln!(out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>")?;
        writeln!(out, "<testsuites name=\"{name}\" {counts}>")?;
        writeln!(out, "  <testsuite name=\"{name}\" {counts}>")?;
        for case in cases {
            writeln!(out, "    <testcase classname=\"{name}\" name=\"{}\">", escape_markup(&case.name))?;
            match &case.found {
                Found::Passed => {}
                Found::Failure(why) => writeln!(out, "      <failure message=\"{}\"/>", escape_markup(why))?,
                Found::Error(why) => writeln!(out, "      <error message=\"{}\"/>", escape_markup(why))?,
            }
            writeln!(out, "      <system-out>{}</system-out>", escape_markup(&case.out))?;
            if !case.err.is_empty() {
                writeln!(out, "      <system-err>{}</system-err>", escape_markup(&case.err))?;
            }
            writeln!(out, "    </testcase>")?;
        }
        for case in skipped {
            writeln!(out, "    <testcase classname=\"{name}\" name=\"{}\">", escape_markup(&case.name))?;
            writeln!(out, "      <skipped message=\"{}\"/>", escape_markup(&case.reason))?;
            writeln!(out, "    </testcase>")?;
        }
        writeln!(out, "  </testsuite>")?;
        writeln!(out, "</testsuites>")
    })
}
