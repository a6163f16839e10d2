//! The three pages that end the talk: no key at all, the recipe, and the summary.

use retryscope::lesson::{Talk, full_text};
use retryscope::model::Task;
use retryscope::tui::app::App;
use retryscope::tui::lesson::LessonState;
use retryscope_core::internal::recipe;
use serde_json::json;

use super::{each_page, lesson, start};
use crate::tui::paint::{paint, press, screen, text, words};

const SIZES: [(u16, u16); 5] = [(60, 18), (80, 24), (100, 30), (120, 40), (200, 55)];

fn shipment(args: &serde_json::Value, id: &str) -> App {
    let effect = json!({ "noun": "shipment", "plural": "shipments", "verb": "books", "done": "booked" });
    let task = json!({ "id": id, "tool": "create_shipment", "args": args, "effect": effect });
    let task: Task = serde_json::from_value(task).expect("a task");
    start(LessonState::of_talk(Talk::from_json(&full_text(&task)).expect("a lesson")))
}

/// A page of the built-in talk and of a speaker's own, at every size, as words.
fn assert_shows(keys: &str, parts: &[&str]) {
    let own_talk = || shipment(&json!({ "orderId": "order-5521", "carrier": "DHL" }), "order-5521");
    for open in [lesson, own_talk] {
        let mut app = open();
        press(&mut app, keys);
        for size in SIZES {
            let shown = text(&paint(&app, size));
            for part in parts {
                assert!(words(&shown).contains(part), "{part}\n{shown}");
            }
        }
    }
}

#[test]
fn without_keys_the_harness_blocks_the_models_repeat() {
    assert_shows("End PgUp PgUp", &["asks again", "BLOCKS", "unknown"]);
}

#[test]
fn the_recipe_shows_its_steps_and_decisions_and_its_code_on_request() {
    let decisions = ["A success", "Every attempt was rejected", "No clear answer", "Anything else", "ask a person"];
    let steps =
        recipe::STEPS.map(|step| step.split_once(' ').map(|(verb, rest)| format!("{} {rest}", verb.to_uppercase())));
    let steps: Vec<&str> = steps[1..].iter().flatten().map(String::as_str).collect();
    assert_shows("End PgUp", &[&steps[..], &decisions, &["retryscope starter", "C code"]].concat());

    let mut app = lesson();
    press(&mut app, "End PgUp");
    let page = screen(&app);
    press(&mut app, "C");
    assert!(!page.contains("def once(") && screen(&app).contains("def once("), "{}", screen(&app));
    press(&mut app, "C");
    assert_eq!(screen(&app), page);
}

#[test]
fn a_detail_that_is_too_long_does_not_hide_the_condition_for_resending() {
    let mut app = lesson();
    press(&mut app, "End PgUp");
    assert!(screen(&app).contains("key not expired, attempts left"), "{}", screen(&app));
}

#[test]
fn the_summary_states_every_report_and_starts_on_the_pinned_key() {
    assert_shows("End", &["All 16 runs report \"completed\", and 7 end in a duplicate.", "hash", "Pin the key."]);

    let mut app = lesson();
    press(&mut app, "End");
    for size in SIZES {
        let shown = text(&paint(&app, size));
        assert_eq!((shown.matches("completed").count(), shown.matches("CHARGES").count()), (16 + 1, 7 + 1), "{shown}");
        assert!(!shown.contains('×') && shown.contains("twice"), "{shown}");
    }
    press(&mut app, "Enter");
    assert_eq!(&*app.trace().scenario().strategy.name, "pinned-intent-key");
}

#[test]
fn a_second_operation_has_its_own_id_in_its_arguments_too() {
    for (id, first, second) in [
        ("order-5521", json!("order-5521"), json!("order-5522")),
        ("ship:order-5521", json!("order-5521"), json!("order-5522")),
        ("order-5521", json!(5521), json!(5522)),
        ("order-5521", json!([{ "ref": "order-5521" }]), json!([{ "ref": "order-5522" }])),
        // This could be a quantity.
        ("order-7", json!(7), json!(7)),
    ] {
        let mut seconds = 0;
        each_page(shipment(&json!({ "orderId": first }), id), |app| {
            if app.trace().scenario().others.is_empty() && app.lesson_state().progress().0 == 5 {
                press(app, "x 6");
                assert_eq!(app.visible_runs()[1].scenario().tasks()[1].args.map()["orderId"], second);
                press(app, "Esc");
            }
            if let [_, task] = app.trace().scenario().tasks()[..] {
                assert_eq!(task.args.map()["orderId"], second);
                // The page says that an operation was lost only if it was.
                assert_eq!(words(&screen(app)).contains("never gets"), app.trace().ledger().len() == 1);
                seconds += 1;
            }
        });
        assert_eq!(seconds, if first == second { 2 } else { 1 });
    }
}
