//! The lesson's last page: the one summary, its runs, and the questions from the audience.

use retryscope::model::spec::RunSpec;
use retryscope::model::{Scenario, Time};
use retryscope_screen::app::{App, Screen};
use retryscope_screen::runs::grid::Cell;
use retryscope_screen::theme::Appearance;
use serde_json::json;

use super::{forward, lesson, page, play_out, present};
use crate::support::effort;
use crate::tui::paint::{SIZE, opened, paint, press, press_in_vain, press_unchecked, screen, text};
use crate::tui::sample::staggered;

fn last_page() -> App {
    let mut app = lesson();
    // After F5, Esc no longer undoes the jump.
    press(&mut app, "End ↓ ↑ F5");
    app
}

fn is_on_last_page(app: &App) -> bool {
    app.drawn_screen() == Screen::Summary
        && app.lesson().is_some_and(|lesson| lesson.is_at_end() && !lesson.is_advanced())
}

#[test]
fn the_last_page_and_the_summary_of_exploration_have_the_same_text_and_table() {
    let mut explored = opened();
    press(&mut explored, "4 F s");
    for size in [(60, 18), SIZE, (120, 40), (200, 55)] {
        let body = |app: &App| {
            let shown = text(&paint(app, size));
            // Only outside the lesson does the summary name the starter, which may cost the table a row.
            let lines = shown.lines().skip(1).take(usize::from(size.1) - 2);
            let words = lines
                .filter(|line| !line.contains("starter"))
                .flat_map(|line| line.split(|c: char| !c.is_alphanumeric()));
            let mut words: Vec<String> = words.filter(|word| !word.is_empty()).map(str::to_owned).collect();
            words.sort_unstable();
            words
        };
        assert_eq!(body(&last_page()), body(&explored));
    }
}

#[test]
fn every_run_can_be_selected_stepped_through_and_left() {
    for (index, mut scenario) in effort::sampled(Scenario::presets().enumerate(), 5) {
        scenario.task.id = retryscope::model::task::Name::new("invoice-7").expect("a name");
        let mut app = last_page();
        // The summary gives the pinned key its record.
        let scenario = RunSpec::from_scenario(scenario.clone()).with_strategy_adding_record(&scenario.strategy);
        let scenario = scenario.settings().clone();
        let cell = app.grid().cells().find(|cell| app.grid().scenario(*cell) == scenario).expect("a cell");
        press(&mut app, &format!("↑ {} {} Enter", "↓ ".repeat(cell.fault), "← ".repeat(3 - cell.strategy)));
        assert_eq!(
            (app.drawn_screen(), app.clock_time(), app.trace().scenario()),
            (Screen::Run, Time::ZERO, &scenario)
        );
        press(&mut app, "→");
        assert!(app.clock_time() > Time::ZERO);
        press(&mut app, ["Esc", "s", "End →", "End PgDn"][index % 4]);
        assert!(is_on_last_page(&app), "{}", screen(&app));
        assert_eq!(app.grid().choice, cell, "the selection stays");
    }
}

#[test]
fn a_clicker_pages_back_whatever_is_selected() {
    let last = page(&last_page());
    for keys in
        ["PgUp", "← ← ← ←", "↑ ↑", "Back", "← ← ↓ PgUp", "← Enter ] Esc PgUp", "z PgUp PgUp", "m ↓ Enter PgUp PgUp"]
    {
        let mut app = last_page();
        press(&mut app, keys);
        assert_eq!(app.lesson().map(|_| page(&app)), Some(last - 1), "{keys}");
    }
    let mut app = last_page();
    press_in_vain(&mut app, "s");
    assert!(is_on_last_page(&app), "there is no second summary");
}

#[test]
fn the_key_bar_offers_exactly_the_arrows_that_move_the_cursor() {
    let starts = [(lesson as fn() -> App, "End"), (lesson, "→ s"), (opened, "s"), (opened, "End →")];
    for (start, opening) in effort::sampled(starts, 2) {
        let moves = ["", "↓", "↓ →", "↓ → →", "↓ 1", "↓ 4", "↓ ↓ ↓ 2", "2 ↑ ↑"];
        for (keys, arrow) in moves.into_iter().flat_map(|keys| ["←", "↑", "↓", "→"].map(|arrow| (keys, arrow)))
        {
            let mut app = start();
            press_unchecked(&mut app, &format!("{opening} {keys}"));
            let before = screen(&app);
            let bar = before.lines().last().expect("a key bar");
            assert!(app.drawn_screen() == Screen::Summary && bar.contains(" select"), "{opening} {keys}\n{before}");

            let is_last_page = is_on_last_page(&app);
            let cursor = app.grid().choice;
            press_unchecked(&mut app, arrow);
            let has_stayed = app.drawn_screen() == Screen::Summary;
            assert_eq!(
                bar.split("  ").any(|hint| hint.contains(arrow) && hint.ends_with(" select")),
                has_stayed && app.grid().choice != cursor,
                "{opening} {keys} {arrow}\n{before}"
            );
            let has_turned_back = is_last_page && arrow == "←" && !has_stayed;
            assert!(!has_turned_back || bar.contains("← page"), "{opening} {keys}\n{before}");
        }
    }
}

#[test]
fn other_runs_than_the_page_describes_replace_its_words_until_esc() {
    for key in ["z", "Z", "P P"] {
        let mut app = last_page();
        let before = screen(&app);
        press(&mut app, key);
        assert!(!screen(&app).contains("only the pinned key"), "{}", screen(&app));
        press(&mut app, "Esc");
        assert_eq!(screen(&app), before, "{key}");
    }
}

#[test]
fn the_right_arrow_reaches_a_closing_page_unless_a_run_is_being_selected() {
    let summary =
        json!({ "run": { "strategy": "pinned-intent-key", "fault": "none" }, "screen": "summary", "say": ["All."] });
    let beats = json!([summary, { "screen": "text", "title": "Thanks" }]);
    for (keys, expected) in [("→", 2), ("↓ →", 1), ("↓ → → → →", 2)] {
        let mut app = present(&beats, Appearance::default());
        press(&mut app, keys);
        assert_eq!(page(&app), expected, "{keys}");
        assert!(expected == 2 || app.grid().choice == Cell { strategy: 1, fault: 1 });
    }
}

#[test]
fn every_question_from_the_audience_is_listed_and_leads_back_with_one_key() {
    let chapters = lesson().lesson_state().lesson.chapters.clone();
    let questions = &chapters[last_page().lesson_state().beat().chapter + 1..];
    assert!(questions.len() > 5);
    for (index, question) in effort::sampled(questions.iter().enumerate(), 3) {
        let own_key = "123456789".chars().nth(index).unwrap_or(' ');
        let label = format!("{own_key}  ");
        let keys = if index < 9 { format!("A {own_key}") } else { format!("A {}Enter", "↓ ".repeat(index)) };
        let mut app = last_page();
        press(&mut app, "A");
        assert!(screen(&app).starts_with("─ Q&A ─"), "{}", screen(&app));
        assert!(screen(&app).contains(&*question.title), "the whole list fits 80x24\n{}", screen(&app));
        // A smaller window scrolls to the selected question.
        press(&mut app, &"↓ ".repeat(index));
        for size in [(60, 18), SIZE, (120, 40)] {
            let shown = text(&paint(&app, size));
            assert!(shown.contains(&format!("{label}{}", question.title)), "{shown}");
        }
        press(&mut app, "Esc");
        for key in staggered(["s", "End", "PgUp", "Esc"], 4, index) {
            press(&mut app, &keys);
            let shown = screen(&app);
            assert!(shown.contains(&format!("Q&A: {}", question.title)) && shown.contains("Esc back"), "{shown}");
            press(&mut app, key);
            assert!(is_on_last_page(&app), "{key}");
        }
        press(&mut app, &keys);
        play_out(&mut app);
        while app.lesson_state().beat().title == question.title {
            forward(&mut app);
        }
        assert!(is_on_last_page(&app), "paging past the answer returns too");
    }
}

#[test]
fn the_arrows_wrap_around_the_list_of_questions() {
    let title_after = |keys: &str| {
        let mut app = last_page();
        press(&mut app, keys);
        app.lesson_state().beat().title.clone()
    };
    assert_eq!(title_after("A ↑ Enter"), title_after("A End Enter"));
    assert_eq!(title_after("A End ↓ Enter"), title_after("A 1"));
}
