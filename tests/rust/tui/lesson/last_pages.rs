//! The three pages that end the talk: no key at all, the recipe, and the summary.

use retryscope::model::Task;
use retryscope_core::lesson::{Lesson, full_text};
use retryscope_core::recipe;
use retryscope_core::what_if::WhatIfQuestion;
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

use super::{each_page, lesson, present, start};
use crate::support::text::{assert_contains, assert_lacks};
use crate::tui::paint::{paint, press, sampled, screen, text, words};

const SIZES: [(u16, u16); 5] = [(60, 18), (80, 24), (100, 30), (120, 40), (200, 55)];

fn shipment(args: &Value, id: &str) -> App {
    let effect = json!({ "noun": "shipment", "plural": "shipments", "verb": "books", "done": "booked" });
    let task = json!({ "id": id, "tool": "create_shipment", "args": args, "effect": effect });
    let task: Task = serde_json::from_value(task).expect("a task");
    start(LessonState::new(Lesson::from_json(&full_text(&task)).expect("a lesson")))
}

fn chapter_title(app: &App) -> &str {
    &app.lesson_state().beat().title
}

/// Turns back from the end of the talk to the last page of a chapter.
fn turn_to(title: &str, mut app: App) -> App {
    press(&mut app, "End");
    while chapter_title(&app) != title {
        press(&mut app, "PgUp");
    }
    app
}

/// A page of the built-in talk and of a speaker's own, at every size, as words.
#[track_caller]
fn assert_shows(title: &str, parts: &[&str]) {
    let own_talk = || shipment(&json!({ "orderId": "order-5521", "carrier": "DHL" }), "order-5521");
    for open in [lesson, own_talk] {
        let app = turn_to(title, open());
        for size in SIZES {
            let shown = text(&paint(&app, size));
            for part in parts {
                assert!(words(&shown).contains(part), "{part}\n{shown}");
            }
        }
    }
}

#[test]
fn the_three_pages_end_the_talk() {
    let mut app = lesson();

    let titles = ["End", "PgUp", "PgUp"].map(|key| {
        press(&mut app, key);
        chapter_title(&app).to_owned()
    });

    assert_eq!(titles, ["Summary", "The recipe", "No key at all"]);
}

#[test]
fn without_keys_the_harness_blocks_the_models_repeat() {
    assert_shows("No key at all", &["asks again", "harness blocks", "unknown"]);
}

#[test]
fn the_recipe_shows_its_steps_and_decisions() {
    let decisions = ["A success", "definitely rejected", "409/429/5xx", "Anything else", "ask a person"];
    let steps =
        recipe::STEPS.map(|step| step.split_once(' ').map(|(verb, rest)| format!("{} {rest}", verb.to_uppercase())));
    let steps: Vec<&str> = steps[1..].iter().flatten().map(String::as_str).collect();

    assert_shows("The recipe", &[&steps[..], &decisions, &["retryscope starter", "C code"]].concat());
}

#[test]
fn the_recipe_shows_its_code_on_request() {
    let mut app = turn_to("The recipe", lesson());
    let page = screen(&app);

    press(&mut app, "C");
    let code = screen(&app);
    press(&mut app, "C");

    assert_lacks(&page, "def once(");
    assert_contains(&code, "def once(");
    assert_eq!(screen(&app), page);
}

/// The words of the decision that leads to a resend, without its next step.
fn conditions_for_resending(shown: &str) -> String {
    let rows =
        shown.lines().skip_while(|row| !row.contains(" resend")).take_while(|row| !row.contains("Anything else"));
    let responses = rows.map(|row| row.split(['·', '▷']).next().unwrap_or_default().replace('│', ""));
    words(&responses.collect::<Vec<_>>().join(" "))
}

#[test]
fn the_conditions_for_resending_are_whole_at_every_size_and_for_every_task() {
    let long_id = "order-5521-for-the-warehouse-in-the-north";
    let talks = vec![
        lesson(),
        shipment(&json!({ "orderId": "order-5521", "carrier": "DHL" }), "order-5521"),
        shipment(&json!({ "destinationWarehouseIdentifier": long_id }), long_id),
    ];
    let narrow = (60..=104).flat_map(|columns| [18, 19, 24].map(|rows| (columns, rows)));
    let tall = (18..=55).flat_map(|rows| [60, 80, 200].map(|columns| (columns, rows)));
    for app in talks.into_iter().map(|app| turn_to("The recipe", app)) {
        for size in sampled(narrow.clone().chain(tall.clone()), 7).chain(SIZES) {
            let shown = text(&paint(&app, size));

            let expected = "Timeout/409/429/5xx, API honours keys, key not expired, retries left";
            assert_eq!(conditions_for_resending(&shown), expected, "\n{shown}");
            assert_contains(&shown, "Anything else");
        }
    }
}

/// The words that follow "Anything else" in its decision.
fn examples_of_an_unknown_outcome(shown: &str) -> String {
    let (_, rest) = shown.split_once("Anything else").expect(shown);
    let rows = rest.lines().take_while(|row| !row.contains('╰') && !row.contains("For tested code"));
    let responses = rows.map(|row| row.split(['·', '◆']).next().unwrap_or_default().replace('│', ""));
    words(&responses.collect::<Vec<_>>().join(" "))
}

#[test]
fn the_examples_of_an_unknown_outcome_are_whole_unless_the_rows_run_out() {
    const ALL: &str = ": a rejection after a timeout, no key support, a changed amount";
    let app = turn_to("The recipe", lesson());
    let examples_at = |size| examples_of_an_unknown_outcome(&text(&paint(&app, size)));

    for columns in sampled(60..=130, 5) {
        assert_eq!(examples_at((columns, 24)), ALL, "{columns} columns");
    }
    assert_eq!(examples_at((60, 18)), "");
}

#[test]
fn the_code_of_the_recipe_is_whole_at_every_size() {
    let mut app = turn_to("The recipe", lesson());

    press(&mut app, "C");

    for size in SIZES {
        let shown = text(&paint(&app, size));
        assert_lacks(&shown, "…");
        for part in ["def once(", r#""failed" if op.attempts == 1"#, "else ask_person(op))", "return op.outcome"] {
            assert_contains(&shown, part);
        }
    }
}

#[test]
fn the_smallest_window_keeps_the_conditions_beside_the_notes_and_in_the_code() {
    for (key, condition) in [("n", "key not expired, retries left"), ("C", "API honours the key and retries remain")] {
        let mut app = turn_to("The recipe", lesson());

        press(&mut app, key);

        assert_contains(&text(&paint(&app, (60, 18))), condition);
    }
}

#[test]
fn a_speakers_own_conditions_for_resending_wrap_instead_of_being_cut() {
    let after = "Any timeout, or an overloaded service";
    let detail = " if it has promised to honour our keys, and the key is less than a day old";
    let decisions = json!([
        { "after": after, "detail": detail, "then": "resend" },
        { "after": "Anything else", "then": "unknown" }
    ]);
    let code = json!({ "lines": ["send()"], "steps": [{ "line": 1, "text": "Send it." }], "decisions": decisions });
    let app = present(&json!([{ "screen": "code", "code": code }]), Appearance::default());

    for size in SIZES {
        assert_eq!(conditions_for_resending(&text(&paint(&app, size))), format!("{after}{detail}"), "{size:?}");
    }
}

#[test]
fn the_summary_states_its_conclusion() {
    assert_shows("Summary", &["All 16 runs report \"completed\", and 7 end in a duplicate.", "hash", "Pin the key."]);
}

#[test]
fn the_summary_states_every_report_and_duplicate_in_words() {
    let app = turn_to("Summary", lesson());

    for size in SIZES {
        let shown = text(&paint(&app, size));
        assert_eq!(shown.matches("completed").count(), 16 + 1, "{shown}");
        assert_eq!(shown.matches("CHARGES").count(), 7 + 1, "{shown}");
        assert_contains(&shown, "twice");
        assert_lacks(&shown, "×");
    }
}

#[test]
fn the_summary_starts_on_the_pinned_key() {
    let mut app = turn_to("Summary", lesson());

    press(&mut app, "Enter");

    assert_eq!(&*app.trace().scenario().strategy.name, "pinned-intent-key");
}

/// Opens What if, and selects a question with its digit.
fn select(app: &mut App, question: WhatIfQuestion) {
    let index = WhatIfQuestion::ALL.iter().position(|listed| *listed == question).expect("a listed question");
    press(app, &format!("x {}", index + 1));
}

#[test]
fn a_second_operation_has_its_own_id_in_its_arguments_too() {
    /// The first operation's ID, and the argument `orderId` of each operation.
    struct Case {
        id: &'static str,
        first: Value,
        second: Value,
    }

    for Case { id, first, second } in sampled(
        [
            Case { id: "order-5521", first: json!("order-5521"), second: json!("order-5522") },
            Case { id: "ship:order-5521", first: json!("order-5521"), second: json!("order-5522") },
            Case { id: "order-5521", first: json!(5521), second: json!(5522) },
            Case {
                id: "order-5521",
                first: json!([{ "ref": "order-5521" }]),
                second: json!([{ "ref": "order-5522" }]),
            },
            // This could be a quantity.
            Case { id: "order-7", first: json!(7), second: json!(7) },
        ],
        2,
    ) {
        let mut questions = 0;
        let mut pages_with_two_operations = 0;

        each_page(shipment(&json!({ "orderId": first }), id), |app| {
            if chapter_title(app) == "Naive retry" {
                select(app, WhatIfQuestion::SecondOperation);
                assert_eq!(app.visible_runs()[1].scenario().tasks()[1].args.map()["orderId"], second);
                press(app, "Esc");
                questions += 1;
            }
            if let [_, task] = app.trace().scenario().tasks()[..] {
                assert_eq!(task.args.map()["orderId"], second);
                // The page says that an operation was lost only if it was.
                assert_eq!(words(&screen(app)).contains("never gets"), app.trace().ledger().len() == 1);
                pages_with_two_operations += 1;
            }
        });

        assert_eq!(questions, 1, "{id}, {first}");
        assert_eq!(pages_with_two_operations, if first == second { 2 } else { 1 }, "{id}, {first}");
    }
}
