//! Compare's title, names, verdicts and sentences, read back from the screen and checked against its runs.

use std::collections::BTreeSet;

use regex_lite::Regex;
use retryscope::trace::{EventKind, Report, Trace};
use retryscope_screen::app::App;

use super::{LARGE, assert_healthy, assert_statements_hold, each_run_of_lesson, is_right};
use crate::tui::lesson::page_named;
use crate::tui::paint::{SIZE, open_file, paint, press, press_unchecked, screen, text};
use crate::tui::what_if::answers::{counts, has_completed, has_event};

struct Comparison {
    shown: String,
    title: String,
    /// The rows between the title and the runs. The first is the headline.
    sentences: Vec<String>,
    names: Vec<String>,
    /// The glyph below each run.
    verdicts: Vec<char>,
}

impl Comparison {
    fn read(app: &App) -> Self {
        let shown = text(&paint(app, LARGE));
        let rows: Vec<&str> = shown.lines().collect();
        let top = rows.iter().position(|row| row.contains('╭')).expect("runs");
        let bottom = rows.iter().rposition(|row| row.contains('╯') && !row.contains('│')).expect("runs");

        let numbered_name = Regex::new(r"╭[ \[]\d ([^\]─╮]+)").expect("a pattern");
        let sentences = rows[1..top].iter().map(|row| row.trim().to_owned()).filter(|row| row.ends_with('.'));
        Self {
            title: rows[0].to_owned(),
            sentences: sentences.collect(),
            names: numbered_name.captures_iter(rows[top]).map(|found| found[1].trim().to_owned()).collect(),
            verdicts: rows[bottom + 1].chars().filter(|glyph| "✓×◆○?!".contains(*glyph)).collect(),
            shown: shown.clone(),
        }
    }

    /// The numbers of the runs that a part of the headline names, counted from 1.
    fn runs_named_in(&self, subject: &str) -> Vec<usize> {
        let is_named = |(name, number): &(&String, usize)| {
            let mut words = subject.split([' ', ',']);
            subject.contains(&format!("\"{name}\"")) || words.any(|word| word == *name || word == number.to_string())
        };
        self.names.iter().zip(1..).filter(is_named).map(|(_, number)| number).collect()
    }

    /// A headline of a form that is not listed here fails.
    fn is_headline_true(&self, runs: &[&Trace]) -> bool {
        let numbers_of = |fact: fn(&Trace) -> bool| -> Vec<usize> {
            runs.iter().zip(1..).filter(|(run, _)| fact(run)).map(|(_, number)| number).collect()
        };
        let headline = self.sentences[0].to_lowercase();
        let has_condition = ["under ", "in this case", "without a fault"].iter().any(|it| headline.starts_with(it));
        let claim = if has_condition { headline.split_once(", ").expect("a condition").1 } else { &headline };

        if let Some(faults) = claim.strip_prefix("this strategy goes wrong under ") {
            return self.runs_named_in(faults.trim_end_matches('.')) == numbers_of(is_wrong);
        }
        let (subject, numbers) = if let Some((subject, _)) = claim.split_once(" with exactly one ") {
            (subject, numbers_of(|run| counts(run).iter().all(|count| *count == 1)))
        } else if let Some((subject, _)) = claim.split_once(" wrong") {
            (subject, numbers_of(is_wrong))
        } else {
            return false;
        };

        if subject.starts_with("none of") {
            numbers.is_empty()
        } else if subject.starts_with("all ") {
            numbers.len() == runs.len()
        } else if subject.contains(" of the ") {
            subject.starts_with(&format!("{} of the {} runs", numbers.len(), runs.len()))
        } else {
            self.runs_named_in(subject) == numbers
        }
    }
}

/// A duplicate, a success without an effect, or a failure with one.
fn is_wrong(run: &Trace) -> bool {
    let counts = counts(run);
    let fails = has_event(run, |event| matches!(event, EventKind::Reported(Report::Failed | Report::FailedBecause(_))));
    counts.iter().any(|count| *count > 1) || (counts.contains(&0) && has_completed(run)) || (fails && counts == [1])
}

fn assert_describes_its_runs(app: &App) {
    let comparison = Comparison::read(app);
    let Comparison { shown, title, sentences, names, verdicts } = &comparison;
    let runs = app.visible_runs();

    assert_eq!(names.iter().collect::<BTreeSet<_>>().len(), runs.len(), "a name is missing or shared\n{shown}");
    assert_eq!(verdicts.len(), runs.len(), "{shown}");
    assert!(comparison.is_headline_true(&runs), "{shown}");

    for (index, run) in runs.iter().enumerate() {
        assert_eq!(verdicts[index] == '✓', is_right(run), "{shown}");
        assert_eq!(verdicts[index] == '◆', !is_right(run) && !is_wrong(run), "{shown}");
        if names[index] == "none" || title.contains("under none") || sentences[0].starts_with("Without a fault") {
            assert_healthy(run, shown);
        }
        for sentence in sentences {
            if sentence.starts_with("In each run") {
                assert_statements_hold(sentence, run);
            } else if let Some((_, caption)) = sentence.split_once(&format!("Run {}:", index + 1)) {
                assert_statements_hold(caption, run);
            }
        }
    }
}

#[test]
fn both_comparisons_of_every_page_describe_their_runs() {
    each_run_of_lesson(6, |app| {
        let on_page = app.trace().clone();
        for _ in ["by strategy", "by fault"] {
            press_unchecked(app, "c End");

            assert!(app.visible_runs().iter().any(|run| run.events() == on_page.events()), "{}", screen(app));
            assert_describes_its_runs(app);
        }
        press_unchecked(app, "Esc");
    });
}

#[test]
fn a_strategy_or_a_fault_with_the_name_of_a_preset_is_called_own() {
    let strategy = r#"{"name": "naive-retry", "key": "none", "maxAttempts": 2}"#;
    let fault = r#"{"name": "lost-ack", "plan": [{"call": 1, "request": "lose"}]}"#;
    let mut app = open_file(&format!(r#"{{"strategy": {strategy}, "fault": {fault}}}"#));

    for expected in ["own naive retry", "own lost-ack"] {
        press(&mut app, "c");

        assert_eq!(Comparison::read(&app).names[4], expected);
    }
}

#[test]
fn a_rewording_that_never_happens_is_not_survived() {
    let mut app = page_named("Pin the key");

    press(&mut app, "c");

    assert!(screen(&app).contains("In each run, the model has no retry to reword."), "{}", screen(&app));
}

#[test]
fn the_counts_of_two_operations_are_no_fraction() {
    let mut app = open_file(r#"{"strategy": "pinned-key", "fault": "lost-ack", "whatIf": ["second-operation"]}"#);

    press(&mut app, "c");

    let shown = text(&paint(&app, SIZE));
    assert!(shown.contains("× 2 + 1 charges") && shown.contains("✓ 1 charge each"), "{shown}");
}
