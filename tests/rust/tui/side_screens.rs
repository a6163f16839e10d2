//! The screens that a speaker opens from a page: they describe the runs that they draw, and a clicker leads back.

mod clicker;
mod compare;
mod page_keys;

use std::collections::BTreeMap;

use retryscope::model::spec::RunSpec;
use retryscope::trace::steps::{self, StepKind};
use retryscope::trace::{EventKind, Payload, Refusal, Response, Trace};
use retryscope_core::what_if::WhatIfQuestion;
use retryscope_screen::app::{App, Screen};

use crate::support::effort;
use crate::tui::lesson::{each_page, first_question, forward, is_question, lesson, page_named};
use crate::tui::paint::{open_file, paint, press, press_unchecked, row, screen, text, words};
use crate::tui::sample::staggered;
use crate::tui::what_if::answers::{assert_answer_agrees, counts, has_completed, has_event, requests};
use crate::tui::what_if::questions::answer;
use crate::tui::what_if::reasons::assert_credits_are_earned;

/// Every run and every sentence fits at this size.
const LARGE: (u16, u16) = (200, 55);

/// Visits each run of the built-in lesson, including its prepared answers, on the first page that shows all of it.
/// A quick run visits only every `step`-th.
fn each_run_of_lesson(step: usize, mut visit: impl FnMut(&mut App)) {
    let mut seen: Vec<RunSpec> = Vec::new();
    each_page(lesson(), |app| {
        let shows_run = app.drawn_screen() == Screen::Run && app.slide().is_none() && !is_question(app.lesson_state());
        if shows_run && !seen.contains(app.trace().spec()) {
            let is_sampled = seen.len().is_multiple_of(effort::either(1, step));
            seen.push(app.trace().spec().clone());
            if is_sampled {
                visit(app);
            }
        }
    });
    assert!(seen.len() > 30, "only {} runs", seen.len());
}

fn loses_message(run: &Trace) -> bool {
    run.messages().any(|message| message.arrives_at().is_none())
}

fn times_out(run: &Trace) -> bool {
    has_event(run, |event| matches!(event, EventKind::TimedOut { .. } | EventKind::Resending { .. }))
}

fn restarts(run: &Trace) -> bool {
    has_event(run, |event| matches!(event, EventKind::HarnessCrashed { .. }))
}

fn has_copy(run: &Trace) -> bool {
    requests(run).any(|request| is_copy(request.payload))
}

fn receives(run: &Trace, is_wanted: impl Fn(Response) -> bool) -> bool {
    has_event(run, |event| {
        let EventKind::Arrived(id) = event else { return false };
        matches!(run.message(id).payload, Payload::Response { answer, .. } if is_wanted(answer))
    })
}

fn has_other_words(run: &Trace) -> bool {
    let differs = |agent, args| *run.args(args) != run.task_of(agent).args;
    requests(run).any(|sent| matches!(sent.payload, Payload::Request { args, .. } if differs(sent.agent, args)))
        || steps::all(run).iter().any(|step| matches!(step.kind, StepKind::Called(args) if differs(step.agent, args)))
}

fn has_decision(run: &Trace) -> bool {
    steps::all(run).iter().any(|step| matches!(step.kind, StepKind::PersonDecides { .. }))
}

fn is_right(run: &Trace) -> bool {
    counts(run).iter().all(|count| *count == 1) && has_completed(run)
}

type Fact = fn(&Trace) -> bool;

/// Words that state something about a run, on whichever screen, and the fact behind them.
const STATEMENTS: [(&str, Fact); 21] = [
    ("1 was lost", loses_message),
    ("never arrives", loses_message),
    ("timed out", times_out),
    ("Nothing times out", |run| !times_out(run)),
    ("agent crashed", restarts),
    ("restarted agent", restarts),
    (", the agent restarts", restarts),
    ("request 1 twice", has_copy),
    ("(409)", |run| receives(run, |answer| answer == Response::Refused(Refusal::InProgress))),
    ("A 500 does not mean", |run| receives(run, |answer| matches!(answer, Response::Error { .. }))),
    (", the model rewords", has_other_words),
    ("to reword", |run| !has_other_words(run)),
    ("a person decides after", has_decision),
    ("The person", has_decision),
    ("only one request", |run| requests(run).filter(|request| !is_copy(request.payload)).count() == 1),
    ("the only charge", |run| counts(run) == [1]),
    ("no second charge", |run| counts(run).iter().sum::<usize>() < 2),
    ("there is no duplicate", |run| counts(run).iter().all(|count| *count < 2)),
    ("There is one charge", is_right),
    ("Why are there 2", |run| counts(run).contains(&2)),
    ("without a charge?", |run| counts(run).contains(&0)),
];

const fn is_copy(payload: Payload) -> bool {
    matches!(payload, Payload::Request { copy_of: Some(_), .. })
}

#[track_caller]
fn assert_statements_hold(shown: &str, run: &Trace) {
    for (statement, is_true) in STATEMENTS {
        assert!(!shown.contains(statement) || is_true(run), "{statement:?} is false of {}: {shown}", run.title());
    }
}

#[track_caller]
fn assert_healthy(run: &Trace, shown: &str) {
    let has_fault = loses_message(run) || times_out(run) || restarts(run) || has_copy(run);
    assert!(!has_fault, "a run with a fault is called none: {shown}");
}

#[track_caller]
fn assert_title_names_run(app: &App, run: &Trace) {
    let title = row(&paint(app, LARGE), 0);
    let Some((_, after_strategy)) = title.split_once(" × ") else { return };
    assert!(after_strategy.starts_with(&*run.scenario().fault.name), "{title}");
    if after_strategy.starts_with("none") {
        assert_healthy(run, &title);
    }
}

/// The glyph and the words of the selected question's outcome.
fn selected_outcome(app: &App) -> String {
    let shown = text(&paint(app, LARGE));
    let in_list = shown.lines().filter_map(|line| line.split('│').next()).find(|line| line.contains('▸'));
    let in_list = in_list.expect("a selection");
    words(&in_list[in_list.find(['✓', '×', '◆', '○', '?']).unwrap_or(0)..])
}

#[test]
fn what_if_starts_from_the_run_of_the_page() {
    each_run_of_lesson(5, |app| {
        let on_page = app.trace().clone();

        press_unchecked(app, "x");

        assert_eq!(app.visible_runs()[0].events(), on_page.events(), "{}", on_page.title());
        assert_title_names_run(app, &on_page);
        press_unchecked(app, "Esc");
    });
}

#[test]
fn every_row_of_what_if_describes_the_runs_beside_it() {
    each_run_of_lesson(7, |app| {
        let page_number = app.lesson_state().page_number_and_count().0;
        for (index, question) in staggered(WhatIfQuestion::ALL.iter().enumerate(), 12, page_number) {
            press_unchecked(app, &format!("x 1 {}", "↓ ".repeat(index)));

            assert_answer_agrees(app, *question);
            assert_credits_are_earned(app);
            let runs = app.visible_runs();
            let selected = runs[runs.len() - 1];
            let answer = answer(app, LARGE);
            let (circumstances, headline_and_reason) = answer.split_once("If ").expect("a headline");
            let (_, reason) = headline_and_reason.split_once(". ").expect("a reason");
            assert_statements_hold(reason, selected);
            for run in &runs {
                assert_statements_hold(circumstances, run);
            }
            if runs.len() == 2 {
                assert_eq!(selected_outcome(app).starts_with('✓'), is_right(selected), "{answer}");
            }

            press_unchecked(app, "Esc");
        }
    });
}

#[test]
fn a_run_has_one_outcome_in_what_if_from_whichever_page_it_is_reached() {
    let mut outcomes: BTreeMap<String, Vec<String>> = BTreeMap::new();

    each_run_of_lesson(1, |app| {
        // The last question replaces the page's fault, so several pages lead to one run.
        press_unchecked(app, "x ↑");
        if let [_, changed] = app.visible_runs()[..] {
            outcomes.entry(format!("{:?}", changed.spec())).or_default().push(selected_outcome(app));
        }
        press_unchecked(app, "Esc");
    });

    assert!(outcomes.values().any(|outcomes| outcomes.len() > 2));
    for outcomes in outcomes.values() {
        assert!(outcomes.iter().all(|outcome| *outcome == outcomes[0]), "{outcomes:?}");
    }
}

#[test]
fn why_describes_the_run_of_the_page() {
    each_run_of_lesson(5, |app| {
        let on_page = app.trace().clone();

        press_unchecked(app, "w");

        let shown = text(&paint(app, LARGE));
        let ends_causes = |line: &str| line.trim_start().starts_with("Fix ") || line.contains('╭');
        let causes = words(&shown.lines().skip(1).take_while(|line| !ends_causes(line)).collect::<Vec<_>>().join(" "));
        assert_eq!((app.drawn_screen(), app.trace().events()), (Screen::Why, on_page.events()), "{shown}");
        assert_title_names_run(app, &on_page);
        assert_statements_hold(&causes, &on_page);
        assert!(!is_right(&on_page) || !shown.contains("watch the fix"), "{shown}");
        press_unchecked(app, "Esc");
    });
}

#[test]
fn why_offers_its_fix_in_a_small_window() {
    let mut with_fix = 0;

    each_run_of_lesson(5, |app| {
        press_unchecked(app, "w");
        let [large, small] = [LARGE, (60, 18)].map(|size| text(&paint(app, size)));
        assert_eq!(small.contains("Enter watch the fix"), large.contains("Enter watch the fix"), "{small}");
        with_fix += usize::from(small.contains("Enter watch the fix"));
        press_unchecked(app, "Esc");
    });

    assert!(with_fix > effort::count(10));
}

#[test]
fn a_lost_conflict_is_not_explained() {
    let mut app = page_named("Out of attempts");
    forward(&mut app);

    press(&mut app, "x 3");

    assert!(!answer(&app, LARGE).contains("409"), "{}", answer(&app, LARGE));
}

#[test]
fn what_if_names_the_run_of_a_slide_which_does_not_show_it() {
    for (page, is_slide) in [("Pin the key in code", true), ("The recipe", true), ("A late request again", false)] {
        let mut app = page_named(page);
        press(&mut app, "x");

        let shown = text(&paint(&app, (120, 40)));

        assert_eq!(shown.contains("╭ pinned key"), is_slide, "{shown}");
        assert_eq!(shown.contains("This run"), !is_slide, "{shown}");
    }
}

#[test]
fn a_rewording_without_a_retry_is_not_called_already_true() {
    let mut app = open_file(r#"{ "strategy": "pinned-key", "fault": "none", "whatIf": ["model-rewords"] }"#);
    press(&mut app, "x 4");

    let shown = words(&text(&paint(&app, LARGE)));

    assert!(shown.contains("the model rewords its retry no retry to reword"), "{shown}");
    assert!(!shown.contains("already"), "{shown}");
}

#[test]
#[ignore = "slow: it compares on every page"]
fn compare_opens_finished_from_a_page_that_has_shown_every_effect() {
    let mut pages_that_end_early = 0;
    each_page(lesson(), |app| {
        let shows_run = app.drawn_screen() == Screen::Run && app.slide().is_none() && !is_question(app.lesson_state());
        if !shows_run || app.trace().ledger().iter().any(|effect| effect.at > app.clock_time()) {
            return;
        }
        pages_that_end_early += usize::from(app.clock_time() < app.end_of_run());

        press(app, "c");
        assert!(!screen(app).contains("paused"), "{}", screen(app));
        press(app, "Esc");
    });
    assert!(pages_that_end_early >= 2);
}

#[test]
fn the_title_of_compare_counts_its_strategies_once() {
    let mut app = page_named("The same key, new words");

    press(&mut app, "c");

    assert!(screen(&app).starts_with("─ Compare 5 of 6 strategies under lost-ack "), "{}", screen(&app));
}

#[test]
fn the_second_vote_starts_without_a_marked_option() {
    let mut app = first_question();
    press(&mut app, "V 5 Enter 1 Enter");
    press_unchecked(&mut app, "0 Enter");
    assert!(screen(&app).contains('▸'), "{}", screen(&app));

    press(&mut app, "Tab");

    assert!(!screen(&app).contains('▸'), "{}", screen(&app));
}

#[test]
fn the_link_of_the_incident_is_on_one_row_at_every_size() {
    let app = page_named("It happens");

    for (size, scheme) in [((60, 18), " "), ((80, 24), "https://")] {
        let shown = text(&paint(&app, size));
        assert!(shown.contains(&format!("{scheme}github.com/databricks-solutions/ai-dev-kit/issues/65")), "{shown}");
    }
}
