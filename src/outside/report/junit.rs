//! What a build server reads: test cases in the XML of `JUnit`, which `check`, `explore` and others share.

use std::fmt::Write as _;

use super::written;
use crate::model::text::escape_markup as escape;

#[derive(Clone, Debug)]
pub struct Case {
    /// What it is called, safe to print.
    pub name: String,
    pub found: Found,
    /// What is to be read with it, safe to print.
    pub out: String,
    /// What to mind; nothing where it is empty.
    pub err: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Found {
    Passed,
    Failure(String),
    /// It could not be decided, and why.
    Error(String),
}

/// The cases as one suite. It has no times: the same cases give the same bytes.
pub fn suite(name: &str, cases: &[Case]) -> String {
    let count = |is: fn(&Found) -> bool| cases.iter().filter(|case| is(&case.found)).count();
    let failures = count(|found| matches!(found, Found::Failure(_)));
    let errors = count(|found| matches!(found, Found::Error(_)));
    written(|out| {
        let name = escape(name);
        let tests = cases.len();
        let counts = format!("tests=\"{tests}\" failures=\"{failures}\" errors=\"{errors}\"");
        writeln!(out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>")?;
        writeln!(out, "<testsuites name=\"{name}\" {counts}>")?;
        writeln!(out, "  <testsuite name=\"{name}\" {counts}>")?;
        for case in cases {
            writeln!(out, "    <testcase classname=\"{name}\" name=\"{}\">", escape(&case.name))?;
            match &case.found {
                Found::Passed => {}
                Found::Failure(why) => writeln!(out, "      <failure message=\"{}\"/>", escape(why))?,
                Found::Error(why) => writeln!(out, "      <error message=\"{}\"/>", escape(why))?,
            }
            writeln!(out, "      <system-out>{}</system-out>", escape(&case.out))?;
            if !case.err.is_empty() {
                writeln!(out, "      <system-err>{}</system-err>", escape(&case.err))?;
            }
            writeln!(out, "    </testcase>")?;
        }
        writeln!(out, "  </testsuite>")?;
        writeln!(out, "</testsuites>")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_case_is_counted_and_no_text_is_taken_for_markup() {
        let case =
            |name: &str, found| Case { name: name.to_owned(), found, out: "a < b".to_owned(), err: String::new() };
        let xml = suite(
            "x",
            &[
                case("<1>", Found::Passed),
                case("2", Found::Failure("\"&".to_owned())),
                case("3", Found::Error("e".to_owned())),
            ],
        );
        assert!(xml.contains("<testsuite name=\"x\" tests=\"3\" failures=\"1\" errors=\"1\">"), "{xml}");
        assert!(xml.contains("name=\"&lt;1&gt;\">\n      <system-out>a &lt; b</system-out>"), "{xml}");
        assert!(xml.contains("<failure message=\"&quot;&amp;\"/>") && xml.contains("<error message=\"e\"/>"), "{xml}");
    }
}
