//! The list of the audience's questions.

use std::fmt::Write as _;

use insta::assert_snapshot;
use proptest::prelude::*;
use retryscope::model::spec::RunSpec;
use retryscope::model::strategy::KeySource;
use retryscope::model::{Fault, Scenario, Strategy, Time, gallery};
use retryscope::trace::{Report, Trace};
use retryscope_screen::app::{App, Screen};
use retryscope_screen::lesson::state::PageKind;
use retryscope_screen::theme::Appearance;

use super::{ask, select};
use crate::support::generators::{sensible, times_or};
use crate::tui::lesson::{each_page, first_question, lesson};
use crate::tui::paint::{
    SIZE, app, open, open_spec, paint, press, press_in_vain, press_unchecked, row, sampled, screen, text, words,
};
use crate::tui::sample::staggered;

/// The charges under lost-ack and late-commit, for naive retry, verify then retry, a new key per attempt, the hashed
/// key and the pinned key. F is the report "failed", U is "unknown".
const OUTCOMES: [&str; 12] = [
    "2/2      2/2      2/2      1/1    1/1",
    "2/2      1/2      2/2      2/2    2/2",
    "3F/3F    2/3      3F/3F    1U/1U  1U/1U",
    "2/2      1/2      2/2      2/2    1/1",
    "2/2      1/2      2/2      2/2    2/2",
    "2+1/2+1  1+1/2+1  2+1/2+1  1+0/1+0  1+1/1+1",
    "3/3      2/2      3/3      1/1    1/1",
    "2/3      1/2      2/3      1U/1U  1U/1U",
    "2/1      1/1      2/1      1/1    1/1",
    "1U/1U    1/1U     1U/1U    1U/1U  1U/1U",
    "3F/3F    3F/3F    3F/3F    1U/1U  1U/1U",
    "1/1      1/1      1/1      1/1    1/1",
];

/// Counts the ledger's entries, and not the tally that the list shows.
fn outcome(run: &Trace) -> String {
    let scenario = run.scenario();
    let count = |task| run.ledger().iter().filter(|charge| run.task_of(charge.agent).id == task).count().to_string();
    let counts: Vec<String> = scenario.tasks().iter().map(|task| count(task.id.clone())).collect();
    let report = match run.tally().report().expect("a report").1 {
        Report::Completed => "",
        Report::UnknownEscalate => "U",
        Report::Failed | Report::FailedBecause(_) => "F",
    };
    counts.join("+") + report
}

/// The four columns of the summary, with the hashed key before the pinned one.
fn columns() -> [RunSpec; 5] {
    let first = RunSpec::from_scenario(Scenario::presets().next().expect("a run"));
    let [naive, verify, new_key, pinned] =
        Strategy::presets().map(|strategy| first.with_strategy_adding_record(&strategy));
    [naive, verify, new_key, first.edited(|scenario| scenario.strategy = Strategy::hashed_key_preset().clone()), pinned]
}

#[test]
fn each_question_opens_the_run_that_its_row_announces() {
    for (expected, number) in sampled(OUTCOMES.iter().zip(1..), 4) {
        for (expected, column) in staggered(expected.split_whitespace().zip(columns()), 5, number) {
            for (expected, fault) in expected.split('/').zip(["lost-ack", "late-commit"]) {
                let mut app = open_spec(&column.with_fault(Fault::preset(fault).expect("a fault")));
                let was_duplicate = app.trace().ledger().len() > 1;
                let has_stable_key =
                    !matches!(app.trace().spec().key_source(), KeySource::None | KeySource::PerAttempt);
                select(&mut app, number);
                let list = screen(&app);
                let line = list.lines().find(|line| line.starts_with('▸')).expect("a selection");
                let announced = line.split('│').next().expect("a row").trim_end();
                let shown = match expected {
                    "1" if (number == 9 && was_duplicate) || (number == 12 && !has_stable_key) => "1 charge, by luck",
                    "1" => "1 charge",
                    "2" => "2 charges",
                    "3" | "3F" => "3 charges",
                    "1U" => "asks a person",
                    "1+1" => "1 charge each",
                    "2+1" => "1 charge too many",
                    "1+0" => "1 charge missing",
                    other => panic!("{other}"),
                };
                assert!(announced.ends_with(&format!(" {shown}")), "{shown}\n{list}");
                press(&mut app, "Enter");
                assert_eq!(
                    (app.drawn_screen(), app.clock_time(), &*outcome(app.trace())),
                    (Screen::Run, Time::ZERO, expected),
                    "{list}"
                );
                let stage = screen(&app);
                assert!(!stage.contains("Warning") && !stage.contains("service:"), "{stage}");
                assert_eq!(app.trace().spec().check(), Ok(()));
            }
        }
    }
}

#[test]
fn the_list_shows_the_selected_run_beside_the_original() {
    let mut app = app("pinned-intent-key", "late-commit", Appearance::default());
    select(&mut app, 2);
    for size in [(60, 18), SIZE, (120, 40)] {
        assert_snapshot!(format!("list_{}", size.0), text(&paint(&app, size)));
    }
}

/// The headline and the reason.
pub(crate) fn answer(app: &App, size: (u16, u16)) -> String {
    let shown = text(&paint(app, size));
    let starts_list = |line: &str| line.contains("What if…") || line.starts_with(" 1 ") || line.starts_with("▸1 ");
    let lines = shown.lines().skip(1).take_while(|line| !starts_list(line));
    words(&lines.collect::<Vec<_>>().join("\n"))
}

#[test]
#[ignore = "slow: its snapshot has twelve answers for each of the 16 runs"]
fn every_answer_about_the_16_runs_is_shown_whole() {
    let mut answers = String::new();
    let also_checked_when_small: Vec<Scenario> = sampled(Scenario::presets(), 5).collect();
    for scenario in Scenario::presets() {
        writeln!(answers, "{} under {}", scenario.strategy.title(), scenario.fault.name).expect("a string");
        let mut app =
            open_spec(&RunSpec::from_scenario(scenario.clone()).with_strategy_adding_record(&scenario.strategy));
        press(&mut app, "x");
        for _ in 0..12 {
            let large = answer(&app, (120, 40));
            writeln!(answers, "  {large}").expect("a string");
            if also_checked_when_small.contains(&scenario) {
                let reason = |answer: &str| answer.split_once(". ").expect("a reason").1.to_owned();
                assert_eq!(reason(&answer(&app, SIZE)), reason(&large));
            }
            // The snapshot shows that the selection has moved.
            press_unchecked(&mut app, "↓");
        }
    }
    assert_snapshot!("answers", answers);
}

#[test]
fn the_times_follow_the_settings_of_the_run() {
    let file = r#"{"strategy": {"key": "per-intent", "timeout": "600ms", "backoff": "100ms", "onExhausted": "escalate"},
        "fault": "lost-ack", "network": {"latency": "20ms"}}"#;
    for (number, expected) in [(1, "1"), (3, "1U"), (5, "2"), (7, "1"), (11, "1U")] {
        let mut app = open(&Scenario::from_json(file).expect("a scenario"), Appearance::default());
        ask(&mut app, number);
        assert_eq!(outcome(app.trace()), expected, "question {number}");
        assert!(app.trace().end() < Time::from_ms(3_000), "question {number}");
    }
}

#[test]
fn waiting_longer_says_that_it_depends_on_the_delay() {
    let slower = r#"{"strategy": "naive-retry", "fault": [{"call": 1, "request": {"delay": "5m"}}]}"#;
    for (scenario, reason) in [
        (r#"{"strategy": "naive-retry", "fault": "late-commit"}"#, "only because this delay is 90 s"),
        (r#"{"strategy": "naive-retry", "fault": "lost-ack"}"#, "never arrives"),
        (slower, "5 min is still longer than the timeout of 2 min"),
    ] {
        let mut app = open(&Scenario::from_json(scenario).expect("a scenario"), Appearance::default());
        select(&mut app, 9);
        assert!(answer(&app, SIZE).contains(reason), "{}", screen(&app));
    }
}

#[test]
fn the_headline_says_if_a_wrong_run_turns_right_only_by_luck() {
    for (strategy, number, is_luck) in [
        ("naive-retry", 9, true),
        ("naive-retry", 12, true),
        ("naive-retry", 10, false),
        ("pinned-intent-key", 9, false),
    ] {
        let mut app = app(strategy, "late-commit", Appearance::default());
        select(&mut app, number);
        for size in [(60, 18), SIZE] {
            assert_eq!(answer(&app, size).contains("only by luck"), is_luck, "{}", text(&paint(&app, size)));
        }
    }
}

#[test]
fn the_list_names_luck_beside_the_verdict_of_the_run() {
    for (strategy, is_luck) in [("verify-then-retry", true), ("pinned-intent-key", false)] {
        let mut app = app(strategy, "late-commit", Appearance::default());

        press(&mut app, "x");

        for size in [(60, 18), SIZE, (120, 40)] {
            let shown = text(&paint(&app, size));
            let row = shown.lines().find(|row| row.contains("we wait longer")).expect(&shown);
            let in_list = row.split('│').next().expect("a list");
            assert_eq!(in_list.contains("by luck"), is_luck, "{shown}");
            assert!(in_list.contains('✓'), "{shown}");
        }
    }
}

#[test]
fn an_expired_key_names_the_request_that_came_too_late() {
    for (fault, request) in [("lost-ack", "the retry looks new"), ("late-commit", "the late request 1 looks new")] {
        let mut app = app("pinned-intent-key", fault, Appearance::default());
        select(&mut app, 5);
        let answer = answer(&app, (120, 40));
        assert!(answer.contains(request) && !answer.contains("before the retry"), "{answer}");
    }
}

#[test]
fn a_rewording_shows_the_same_pinned_key_in_both_runs() {
    let mut app = app("pinned-intent-key", "lost-ack", Appearance::default());
    select(&mut app, 4);
    let shown = text(&paint(&app, (120, 40)));
    let chip = regex_lite::Regex::new(r"key ([0-9A-F]{4})\b").expect("a pattern");
    let keys: Vec<&str> = chip.find_iter(&shown).map(|found| found.as_str()).collect();
    assert!(keys.len() >= 4 && keys.iter().all(|key| *key == keys[0]), "{shown}");
}

#[test]
fn why_plays_the_recipe_if_keys_are_ignored_or_expire() {
    for number in [2, 5] {
        for fault in ["lost-ack", "late-commit"] {
            let mut app = app("pinned-intent-key", fault, Appearance::default());
            ask(&mut app, number);
            let contract = app.trace().scenario().contract.clone();
            press(&mut app, "w");
            assert!(words(&screen(&app)).contains("Fix Send once:"), "{}", screen(&app));
            press(&mut app, "Enter");
            assert_eq!((&*outcome(app.trace()), &app.trace().scenario().contract), ("1U", &contract));
            assert!(row(&paint(&app, SIZE), 2).contains("What if"), "{}", screen(&app));
        }
    }
}

#[test]
fn a_second_question_adds_to_the_first_and_esc_takes_one_back() {
    let mut app = app("pinned-intent-key", "lost-ack", Appearance::default());
    let original = screen(&app);
    ask(&mut app, 2);
    let first = screen(&app);
    ask(&mut app, 7);
    assert!(screen(&app).contains("the service ignores keys and two workers take the task"), "{}", screen(&app));
    assert_eq!(outcome(app.trace()), "2");

    select(&mut app, 2);
    assert!(screen(&app).contains("already true"), "{}", screen(&app));
    press(&mut app, "Esc Esc");
    assert_eq!(screen(&app), first);
    press(&mut app, "Esc");
    assert_eq!(screen(&app), original);
}

#[test]
#[ignore = "slow: it opens the screen on every page"]
fn it_opens_from_every_page_except_an_open_question_and_esc_returns_there() {
    each_page(lesson(), |app| {
        let page = screen(app);
        let is_question = app.lesson_state().page().kind == PageKind::Question;
        assert_eq!(page.contains("x what if"), !is_question && !app.lesson_state().is_title_page(), "{page}");
        if is_question {
            return press_in_vain(app, "x");
        }
        for keys in staggered(["x Esc", "x x", "x 9 Enter Esc"], 3, app.lesson_state().page_number_and_count().0) {
            press(app, keys);
            assert_eq!(screen(app), page, "{keys}");
        }
    });
}

#[test]
fn no_way_into_it_reveals_the_answer_to_an_open_question() {
    for keys in ["x", "m x", "m ↓ Enter x", "m ↓ Enter m x"] {
        let mut app = first_question();
        press_unchecked(&mut app, keys);
        assert_ne!(app.drawn_screen(), Screen::WhatIf, "{keys}");
        assert!(screen(&app).contains("would give the answer away"), "{keys}\n{}", screen(&app));
    }
}

#[test]
fn on_the_last_page_it_asks_about_the_selected_run() {
    let mut app = lesson();
    press(&mut app, "End ↓");
    let page = screen(&app);
    press(&mut app, "x");
    assert!(screen(&app).contains("pinned key × late-commit"), "{}", screen(&app));
    press(&mut app, "Esc");
    assert_eq!(screen(&app), page);
}

#[test]
fn a_run_that_a_request_after_the_horizon_would_spoil_gets_no_tick() {
    let file = r#"{"strategy": "pinned-intent-key", "fault": [{"call": 1, "request": {"delay": "2h"}}]}"#;
    let mut app = open(&Scenario::from_json(file).expect("a scenario"), Appearance::default());
    select(&mut app, 2);
    let shown = screen(&app);
    assert!(shown.contains("the service ignores keys ? not final yet") && shown.contains("horizon"), "{shown}");
}

#[test]
fn a_question_that_makes_the_run_too_long_says_so() {
    let file = r#"{"strategy": {"key": "none", "maxAttempts": 1000, "timeout": "1s"}, "fault": "none"}"#;
    let mut app = open(&Scenario::from_json(file).expect("a scenario"), Appearance::default());
    for number in [6, 7] {
        select(&mut app, number);
        assert!(answer(&app, SIZE).contains("too many events, faults or agents"), "{}", screen(&app));
        press(&mut app, "Esc");
    }
}

/// Opens each question's run, and checks that it is the one that the list showed.
fn assert_every_question_works(scenario: &Scenario) {
    let mut app = open(scenario, Appearance::default());
    for number in 1..=12 {
        select(&mut app, number);
        let shown = app.visible_runs().get(1).map(|run| run.spec().clone());
        press_unchecked(&mut app, "Enter");
        if let Some(shown) = shown {
            assert_eq!((app.drawn_screen(), app.trace().spec()), (Screen::Run, &shown), "question {number}");
            assert_eq!(shown.check(), Ok(()), "question {number}");
        } else {
            // This dismisses the message that the question has no run.
            press(&mut app, "Esc");
        }
        press(&mut app, "Esc");
        assert_eq!((app.drawn_screen(), app.trace().scenario()), (Screen::Run, scenario), "question {number}");
    }
}

#[test]
fn every_question_works_for_the_incidents() {
    sampled(gallery::cases(), 25).for_each(|(_, case)| assert_every_question_works(&case));
}

proptest! {
    #![proptest_config(times_or(40, 1))]

    #[test]
    fn every_question_works_for_any_run(scenario in sensible()) {
        assert_every_question_works(&scenario);
    }
}
