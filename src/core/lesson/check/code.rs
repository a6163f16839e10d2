//! Validates a *listing*: the code that a lesson's author puts above a run, or on a slide of its own.
//!
//! On a slide, a listing can have *steps*, which are numbered explanations of single lines. It can then also have
//! *decisions*, which say what follows each kind of response:
//!
//! ```json
//! { "lines": ["key := savedKey(operationID)", "send(key, args)"],
//!   "steps": [{ "line": 1, "text": "Save the key before sending." }],
//!   "decisions": [{ "after": "A success", "then": "completed" }] }
//! ```

use super::Resolver;
use crate::lesson::folding::{SNIPPET_LINES_MAX, fold_statement};
use crate::lesson::form::ScreenName;
use crate::lesson::staging::{RecipeDecision, Step};
use crate::lesson::{Code, Finding, Listing, limits};
use crate::model::Text;
use crate::model::text::width;

const CODE_LINES_MAX: usize = 200;
/// A step's number is one digit.
const STEPS_MAX: usize = 9;
const DECISIONS_MAX: usize = 4;

impl Resolver {
    pub(super) fn check_code(&mut self, path: &str, code: Option<&Code>, screen: ScreenName) {
        // Only the author's own code needs checks. The other kinds of `Code` are generated from the run.
        let Some(Code::Own(Listing { title, language, lines, highlight, steps, decisions })) = code else { return };
        let path = format!("{path}.code");
        for (field, text) in [("title", title), ("language", language)] {
            if let Some(text) = text {
                self.check_text(format!("{path}.{field}"), text, limits::TITLE);
            }
        }

        let count = lines.len();
        if lines.iter().all(|line| line.is_empty()) {
            return self.error(format!("{path}.lines"), "found no code, allowed: at least one line");
        }
        if count > CODE_LINES_MAX {
            let message = format!("found {count} lines, allowed: at most {CODE_LINES_MAX}");
            return self.error(format!("{path}.lines"), message);
        }
        // A blank line is fine in code, so only a huge line is rejected.
        for line in lines.iter().filter(|line| !line.is_empty()) {
            self.reject_blank_or_huge(format!("{path}.lines"), line);
        }
        for (n, line) in highlight.iter().enumerate() {
            if !(1..=count).contains(&usize::from(*line)) {
                let message = format!("found {line}, allowed: a line from 1 to {count}");
                self.error(format!("{path}.highlight[{n}]"), message);
            }
        }

        if !steps.is_empty() && screen != ScreenName::Code {
            let message = format!("found steps on the screen {screen}, allowed: if screen is code");
            return self.error(format!("{path}.steps"), message);
        }
        self.check_steps(&path, steps, count);
        self.check_decisions(&path, decisions, steps);

        if let Some(message) = code_overflow(lines, steps, screen) {
            self.warnings.push(Finding::at_path(format!("{path}.lines"), message));
        }
    }

    fn check_steps(&mut self, path: &str, steps: &[Step], line_count: usize) {
        if steps.len() > STEPS_MAX {
            let message = format!("found {} steps, allowed: at most {STEPS_MAX}", steps.len());
            return self.error(format!("{path}.steps"), message);
        }
        for (n, Step { line, verb, text }) in steps.iter().enumerate() {
            let path = format!("{path}.steps[{n}]");
            if let Some(verb) = verb {
                self.check_text(format!("{path}.verb"), verb, limits::NAME);
            }
            self.check_text(format!("{path}.text"), text, limits::STEP);
            if !(1..=line_count).contains(&usize::from(*line)) {
                self.error(format!("{path}.line"), format!("found {line}, allowed: a line from 1 to {line_count}"));
            } else if steps[..n].iter().any(|earlier| earlier.line == *line) {
                self.error(format!("{path}.line"), format!("found {line} again, allowed: one step for each line"));
            }
        }
    }

    fn check_decisions(&mut self, path: &str, decisions: &[RecipeDecision], steps: &[Step]) {
        let path = format!("{path}.decisions");
        if decisions.len() > DECISIONS_MAX {
            return self.error(path, format!("found {} decisions, allowed: at most {DECISIONS_MAX}", decisions.len()));
        }
        if !decisions.is_empty() && steps.is_empty() {
            return self.error(path, "found decisions without steps, allowed: together with steps");
        }
        for (n, RecipeDecision { after, detail, .. }) in decisions.iter().enumerate() {
            self.check_text(format!("{path}[{n}].after"), after, limits::TITLE);
            if !detail.is_empty() {
                self.reject_blank_or_huge(format!("{path}[{n}].detail"), detail);
            }
        }
    }
}

/// The warning for a listing that does not fit on its screen, where each step takes one of the rows.
fn code_overflow(lines: &[Text], steps: &[Step], screen: ScreenName) -> Option<String> {
    let is_slide = screen == ScreenName::Code;
    let limit = if is_slide { limits::CODE_PAGE } else { limits::CODE_PANE };
    let rows = limit.rows.saturating_sub(steps.len());

    let count = lines.len();
    // Above a run, the screen breaks the wide lines of a short listing in two.
    let may_fold = !is_slide && count <= SNIPPET_LINES_MAX;
    let columns = lines.iter().map(|line| if may_fold { folded_width(line) } else { width(line) }).max().unwrap_or(0);
    if count <= rows && columns <= limit.columns {
        return None;
    }
    Some(format!(
        "{count} lines of up to {columns} columns, but only {rows} of {} fit; it may be truncated",
        limit.columns
    ))
}

/// The columns that a line needs if it may be broken in two.
fn folded_width(line: &str) -> usize {
    let widest_part = fold_statement(line).iter().map(|part| width(part)).max().unwrap_or(0);
    // Folding adds indentation, so a part can be wider than the whole line.
    widest_part.min(width(line))
}
