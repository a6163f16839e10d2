//! The story of the built-in lesson: what each page shows and hides.

use retryscope::model::strategy::KeySource;
use retryscope::model::{Contract, Fault, Scenario, Strategy};
use retryscope_core::lesson::folding::fold_statement;
use retryscope_core::lesson::{Lesson, Slide, quizzes};
use retryscope_screen::app::{App, Screen};
use retryscope_screen::explain::code::Change;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::terminal::notes_window;
use retryscope_screen::theme::Appearance;
use serde_json::json;

use super::{EXPLORE, each_page, first_question, forward, is_question, lesson, page_named, page_where, present, start};
use crate::tui::paint::{SIZE, built_in_lesson, open, paint, press, press_unchecked, row, sampled, screen, text};
use crate::tui::stage::Stage;

const SIZES: [(u16, u16); 4] = [SIZE, (60, 18), (120, 40), (200, 55)];

fn current_line(app: &App) -> Option<String> {
    app.code()?.lines.into_iter().find(|line| line.is_current).map(|line| line.text.trim().to_owned())
}

#[test]
fn the_first_page_shows_the_symptom_and_not_the_cause() {
    for size in SIZES {
        let stage = Stage::of(&lesson(), size);
        let shown = &stage.screen;
        assert!(stage.agent().concat().contains("Done!") && shown.contains("Reported: completed"), "{shown}");
        assert_eq!(stage.ledger().iter().filter(|entry| entry.contains("acme $49.00")).count(), 2, "{shown}");
        assert!(
            !stage.in_flight().is_empty() && !stage.in_flight().concat().contains(char::is_alphanumeric),
            "{shown}"
        );
        for part in ["lost", "timed out", "timeout", "retry ", "attempt"] {
            assert!(!shown.contains(part), "{part}\n{shown}");
        }
    }
}

#[test]
fn the_first_question_shows_only_the_agent_and_its_answer_shows_two_runs() {
    let mut app = first_question();
    for size in SIZES {
        let stage = Stage::of(&app, size);
        let hidden = [stage.in_flight(), stage.ledger()].concat().concat();
        assert!(
            stage.agent().concat().contains("timed out") && !hidden.contains(char::is_alphanumeric),
            "{}",
            stage.screen
        );
        assert!(["$", "1 charge", "00:02"].iter().all(|part| !stage.screen.contains(part)), "{}", stage.screen);
    }
    forward(&mut app);
    for size in SIZES {
        let buffer = paint(&app, size);
        let upper = Stage::on(&buffer);
        let lower = Stage::below(&buffer, upper.bottom).expect("a second run");
        assert_eq!((upper.ledger().len(), lower.ledger().len()), (1, 0), "{}", upper.screen);
        assert_eq!(upper.agent(), lower.agent(), "{}", upper.screen);
        assert!([&upper, &lower].iter().all(|stage| stage.in_flight().concat().contains("lost")), "{}", upper.screen);
    }
}

#[test]
fn keys_are_not_mentioned_before_their_page() {
    let mut is_introduced = false;
    each_page(lesson(), |app| {
        let is_first = !is_introduced && app.trace().scenario().strategy.key != KeySource::None;
        is_introduced |= is_first;
        if is_first {
            assert!(screen(app).contains("idempotency key"), "{}", screen(app));
        }
        if is_introduced {
            return;
        }
        // Stepping back shows a sentence about the event.
        loop {
            for size in sampled(SIZES, 4) {
                let shown = text(&paint(app, size)).to_lowercase();
                assert!(!shown.contains("key") && !shown.contains("idempot"), "{shown}");
            }
            let Some(earlier) = app.trace().event_before(app.clock_time()) else { break };
            app.set_clock(earlier);
        }
    });
    assert!(is_introduced);
}

#[test]
fn no_page_or_note_names_a_path_in_the_repository() {
    let quizzes = quizzes().map(|text| LessonState::quiz(Lesson::from_json(text).expect("a quiz")));
    for state in [built_in_lesson()].into_iter().chain(quizzes) {
        each_page(start(state), |app| {
            let notes = notes_window::lines(Some(&app.presenter_notes()), 200).into_iter().map(|(_, line)| line);
            let shown = notes.chain([screen(app)]).collect::<Vec<_>>().join("\n");
            for path in ["docs/", "src/", "assets/", "tests/", ".md", "README"] {
                assert!(!shown.contains(path), "{path}\n{shown}");
            }
        });
    }
}

#[test]
fn a_page_that_talks_about_code_shows_all_of_it() {
    let mut pages = 0;
    each_page(lesson(), |app| {
        if app.lesson_state().staging().code.is_none() {
            return;
        }
        pages += 1;
        if screen(app).contains("C code") {
            press(app, "C");
        }
        let code = app.code().expect("the page's code");
        for size in SIZES {
            let shown = text(&paint(app, size));
            // Above a run, the title needs a spare row.
            let is_above_run = app.lesson_state().staging().slide.is_none();
            assert!(size.0 < 80 || is_above_run || shown.contains(&code.title), "{shown}");
            // A narrow screen leaves out comments.
            let mut lines = code.lines.iter().map(|line| match line.text.split_once("  #") {
                Some((code, _)) if size < SIZE => code,
                _ => &line.text,
            });
            // It also breaks a wide line.
            let is_shown = |line: &str| {
                shown.contains(line) || (size < SIZE && fold_statement(line).iter().all(|part| shown.contains(part)))
            };
            assert!(lines.all(is_shown), "{shown}");
        }
    });
    assert!(pages >= 3, "{pages}");
}

/// A page that shows the generated code of one side.
fn code_page(side: &str, run: &serde_json::Value) -> serde_json::Value {
    json!({ "run": run, "at": "end", "code": side, "say": ["Code."] })
}

#[test]
fn generated_code_marks_a_faulty_line_and_the_next_page_removes_it() {
    let crash = |key: &str, survives: &str| {
        let crash = json!({ "at": "10s", "resumeAfter": "5s", "key": survives, "progress": "kept" });
        json!({ "strategy": { "name": key, "key": key, "crash": crash }, "fault": "lost-ack" })
    };
    let served =
        |fault: &str, contract| json!({ "strategy": "pinned-intent-key", "fault": fault, "contract": contract });
    let slow = |in_progress: &str| served("none", json!({ "inProgress": in_progress, "processing": "40s" }));
    let crashing = |recorded: &str| served("service-crash", json!({ "recorded": recorded }));
    for (side, runs, faulty) in [
        ("harness", [crash("per-run", "lost"), crash("per-intent", "kept")], "new_key()"),
        ("service", [slow("both-run"), slow("wait")], "keys.get"),
        ("service", [crashing("after"), crashing("with-effect")], "keys.save"),
    ] {
        let mut app = present(&json!(runs.map(|run| code_page(side, &run))), Appearance::default());
        let lines = app.code().expect("code").lines;
        let flaw = lines.iter().filter(|line| line.text.contains(faulty)).find_map(|line| line.flaw).expect("a flaw");
        assert!(screen(&app).contains(flaw), "{}", screen(&app));
        assert_eq!(app.trace().tally().charges, 2, "{faulty}");
        forward(&mut app);
        let lines = app.code().expect("code").lines;
        assert!(lines.iter().any(|line| line.change == Change::Removed && line.text.contains(faulty)), "{lines:?}");
        assert!(lines.iter().all(|line| line.flaw.is_none()), "{lines:?}");
        for size in SIZES {
            let shown = text(&paint(&app, size));
            assert!(lines.iter().all(|line| line.change == Change::Same || shown.contains(&line.text)), "{shown}");
        }
        assert_eq!(app.trace().tally().charges, 1, "{faulty}");
    }
}

#[test]
fn the_services_code_steps_with_the_clock() {
    let run = json!({ "strategy": "pinned-intent-key", "fault": "redelivery" });
    let mut app = present(&json!([code_page("service", &run)]), Appearance::default());
    press(&mut app, "< <");
    assert!(current_line(&app).is_some_and(|line| line.contains("replay")));
    press(&mut app, "<");
    assert_eq!(current_line(&app).as_deref(), Some("response = ledger.add(args)"));
    press(&mut app, "<");
    assert_eq!(current_line(&app), None, "no request has arrived");
}

#[test]
fn exploring_shows_the_code_of_the_side_that_was_switched_last() {
    let contract = json!({ "name": "check-then-act", "inProgress": "both-run", "processing": "40s" });
    let run = json!({ "strategy": "pinned-intent-key", "fault": "none", "contract": contract });
    let mut app = present(&json!([code_page("service", &run)]), Appearance::default());
    for (keys, title, subtitle) in [(EXPLORE, "Service code", ""), ("1", "Harness code", ""), ("p", "Service code", "")]
    {
        press(&mut app, keys);
        let code = app.code().expect("code");
        assert_eq!((&*code.title, &*code.subtitle), (title, subtitle), "{keys}");
    }
}

/// A lesson describes its service in its own words.
#[test]
fn a_contract_is_named_only_outside_the_lesson() {
    let mut app = page_where(|lesson| lesson.beat().run.settings().contract != Contract::default());
    let label = format!("service: {}", app.trace().scenario().contract.name);
    assert!(!screen(&app).contains(&label), "{}", screen(&app));
    press(&mut app, EXPLORE);
    assert!(screen(&app).contains(&label), "{}", screen(&app));

    let [strategy, ..] = Strategy::presets();
    let [fault, ..] = Fault::presets();
    let contract = Contract::preset("stripe-v1").expect("a preset");
    let mut app = open(&Scenario { contract, ..Scenario::new(strategy, fault) }, Appearance::default());
    for keys in ["", "s"] {
        press(&mut app, keys);
        for size in [(60, 18), SIZE, (120, 40)] {
            assert!(
                row(&paint(&app, size), if keys.is_empty() { 2 } else { 0 }).contains("stripe-v1"),
                "{keys} {size:?}"
            );
        }
    }
}

#[test]
fn no_title_or_code_gives_away_an_open_question() {
    let quizzes = quizzes().map(|text| LessonState::quiz(Lesson::from_json(text).expect("a quiz")));
    for state in quizzes.into_iter().chain([built_in_lesson()]) {
        let mut questions = 0;
        each_page(start(state), |app| {
            if !is_question(app.lesson_state()) {
                return;
            }
            questions += 1;
            // The second press of C restores the page.
            for keys in ["C", "C"] {
                press_unchecked(app, keys);
                for size in sampled(SIZES, 4) {
                    let shown = text(&paint(app, size)).to_lowercase();
                    let title = shown.lines().next().expect("a title");
                    assert!(["unknown", "fix", "expir", "success"].iter().all(|word| !title.contains(word)), "{title}");
                    assert!(
                        ["escalate", "seen.response", "cannot know"].iter().all(|part| !shown.contains(part)),
                        "{shown}"
                    );
                }
            }
        });
        assert!(questions >= 5);
    }
}

#[test]
fn a_quiz_numbers_its_questions_and_answers_alike() {
    let quiz = Lesson::from_json(quizzes()[0]).expect("a quiz");
    let mut quiz = LessonState::quiz(quiz);
    let mut titles = vec![quiz.title()];
    while quiz.turn_to_next_page() {
        titles.push(quiz.title());
    }
    assert_eq!([&titles[0], &titles[5], &titles[6]], ["Question 1/6", "Question 6/6", "Results"]);
    assert_eq!([&titles[7], &titles[12]], ["Answer 1/6 A rejected retry", "Answer 6/6 New words"]);
}

#[test]
fn both_lengths_have_an_api_without_keys_and_end_with_the_recipe_and_the_summary() {
    for state in [built_in_lesson(), LessonState::built_in_short()] {
        let mut app = start(state);
        let mut pages = Vec::new();
        while !app.lesson_state().is_at_end() {
            pages.push((app.slide() == Some(&Slide::Code), screen(&app)));
            forward(&mut app);
        }
        assert!(pages.len() < 27, "{} pages and the summary", pages.len());
        assert!(
            pages.iter().any(|(_, shown)| shown.contains("no idempotency keys") && shown.contains("Reported: unknown"))
        );
        let Some((true, recipe)) = pages.last() else { panic!("no code comes before the summary") };
        assert!(recipe.contains("Pin the key") && recipe.contains("retryscope starter"), "{recipe}");
        let summary = screen(&app);
        assert!(app.drawn_screen() == Screen::Summary && summary.contains("Pin the key"), "{summary}");
    }
}

#[test]
fn the_key_is_saved_on_one_page_and_resent_on_the_next_in_large_type() {
    let mut app = page_named("Pin the key");
    let resent = ["March invoice", "March invoice", "Bill for March", "March invoice"];
    for (wordings, is_fixed) in [(&["March invoice"; 2][..], false), (&resent[..], true)] {
        for size in [SIZE, (120, 40)] {
            let stage = Stage::of(&app, size);
            let agent = stage.agent();
            let calls = agent.iter().filter(|entry| !entry.contains("Error"));
            let words: Vec<&str> = calls.filter_map(|entry| entry.split('"').nth(1)).collect();
            assert_eq!(words, wordings, "{}", stage.screen);
            let rows = ["your database: invoice-7", "key 25D8", "args acme $49", "then sends"]
                .map(|part| agent.iter().position(|entry| entry.contains(part)));
            assert!(rows[0].is_some() && rows.is_sorted(), "{}", stage.screen);
            assert_eq!(stage.screen.contains("ignored"), is_fixed, "{}", stage.screen);
            assert_eq!(stage.in_flight().concat().contains('█'), is_fixed && size != SIZE, "{}", stage.screen);
        }
        forward(&mut app);
    }
}

#[test]
fn the_short_lesson_has_20_pages_and_shows_the_pinned_key_under_a_late_request() {
    let mut app = start(LessonState::built_in_short());
    assert_eq!(app.lesson_state().page_number_and_count().1, 20);
    super::turn_until(&mut app, |lesson| {
        let run = &lesson.beat().run.settings();
        (&*run.strategy.name, &*run.fault.name) == ("pinned-key", "late-commit")
    });
    assert!(!app.lesson_state().is_advanced());
}

#[test]
fn the_study_has_two_bars_to_scale_above_its_source() {
    let app = page_named("How often does this happen?");
    for size in SIZES {
        let shown = text(&paint(&app, size));
        let rows: Vec<&str> = shown.lines().collect();
        let row_of = |part: &str| rows.iter().position(|row| row.contains(part)).unwrap_or_else(|| panic!("{shown}"));
        let halves = |label: &str| {
            let bar =
                rows[row_of(label) + 1..].iter().find_map(|row| row.split_whitespace().next()).unwrap_or_default();
            2 * bar.matches('█').count() + bar.matches('▌').count()
        };
        let [long, short] = ["had no key support", "supported keys"].map(halves);
        // To the nearest half of a column.
        assert!(long > usize::from(size.0) && (230 * short).abs_diff(3 * long) <= 115, "{long} {short}\n{shown}");
        assert!(["injected", "supported keys", "withdrew", "limbo-bench"].map(row_of).is_sorted(), "{shown}");
        assert!(shown.contains("23%") && shown.contains("0.3%"), "{shown}");
    }
}

#[test]
fn the_first_call_has_the_argument_that_the_model_later_rewords() {
    let mut app = lesson();
    forward(&mut app);
    assert!(screen(&app).contains("description: \"March invoice\")"), "{}", screen(&app));
}

#[test]
fn the_same_key_with_new_words_is_refused() {
    let app = page_where(|lesson| lesson.title().contains("The same key"));
    let shown = screen(&app);
    assert!(
        ["March invoice", "Bill for March", "= the same key", "! refused"].iter().all(|part| shown.contains(part)),
        "{shown}"
    );
    assert_eq!(app.trace().ledger().len(), 1);
}

#[test]
fn why_says_so_if_it_goes_beyond_the_page() {
    let mut app = first_question();
    for plays_on in [true, false] {
        forward(&mut app);
        press(&mut app, "w");
        assert_eq!(screen(&app).contains("plays on from"), plays_on, "{}", screen(&app));
        press(&mut app, "Esc");
    }
}
