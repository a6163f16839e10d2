//! A page's picture agrees with its words, in the built-in lesson and in a speaker's own.

use ratatui::style::Modifier;
use regex_lite::Regex;
use retryscope_core::lesson::full_text;
use retryscope_screen::frame::input::Medium;
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

use super::{each_page, forward, is_question, lesson, page_named, page_where, present};
use crate::tui::paint::{SIZE, find, paint, press, screen, text};
use crate::tui::stage::Stage;

const SIZES: [(u16, u16); 5] = [(60, 18), SIZE, (100, 30), (120, 40), (200, 55)];

fn own_page(run: &Value) -> Value {
    json!({ "run": run, "at": { "event": "reported" }, "compare": "keys", "headline": "Look." })
}

#[test]
fn no_page_of_the_talk_leaves_a_response_in_mid_air() {
    each_page(lesson(), |app| {
        let shown = screen(app);
        assert!(!shown.lines().any(|row| row.contains(" ◀") && row.contains('┤')), "{shown}");
    });
}

#[test]
fn a_page_that_ends_at_the_report_leaves_out_a_response_that_nobody_will_read() {
    let run = json!({ "strategy": "naive-retry", "fault": "redelivery" });
    for (at, responses) in [(json!({ "event": "reported" }), 1), (json!("end"), 2)] {
        let app = present(&json!([{ "run": run, "at": at, "headline": "Look." }]), Appearance::default());

        let shown = screen(&app);

        assert_eq!(shown.matches('┤').count(), responses, "{at}\n{shown}");
    }
}

#[test]
fn no_arrow_carries_an_operation_id() {
    let app = page_named("Two equal invoices");

    for size in SIZES {
        let stage = Stage::of(&app, size);
        assert!(!stage.in_flight().concat().contains("invoice"), "{}", stage.screen);
    }
}

#[test]
fn a_second_operation_is_compared_at_the_time_of_its_start() {
    let app = page_named("Two equal invoices");

    for size in SIZES {
        let stage = Stage::of(&app, size);
        let index = stage.rows.iter().position(|row| row.agent == "another operation").expect(&stage.screen);
        assert_eq!(stage.rows[index].time, "01:00", "{}", stage.screen);
        assert!(stage.rows[index + 1].in_flight.contains("same key"), "{}", stage.screen);
    }
}

#[test]
fn what_if_and_why_neither_claim_a_missing_retry_nor_answer_the_next_question() {
    let run = |fault| json!({ "strategy": "pinned-key", "fault": fault, "whatIf": ["model-rewords"] });
    let options = json!([{ "text": "One", "right": true, "why": "Yes." }, { "text": "Two", "why": "No." }]);
    let question = json!({ "ask": "How many?", "options": options, "reveal": { "headline": "One." } });
    let beats = json!([own_page(&run("none")), { "run": run("lost-ack"), "question": question }]);
    for keys in ["x 5", "w"] {
        let mut app = present(&beats, Appearance::default());

        press(&mut app, keys);

        assert!(screen(&app).contains("the model has no retry to reword"), "{}", screen(&app));
    }
}

#[test]
fn the_opening_request_names_the_operation_id_once() {
    for (id, tool, args) in [
        ("order-4821", "create_shipment", json!({ "order_id": "order-4821", "recipient": "Dana" })),
        ("order-4821", "create_shipment", json!({ "recipient": "Dana" })),
        ("4821", "create_shipment", json!({ "order": 4_821 })),
        ("cus-4821", "create_charge", json!({ "customer": "cus-4821", "amountCents": 4_900 })),
    ] {
        let task = serde_json::from_value(json!({ "id": id, "tool": tool, "args": args })).unwrap();

        let file: Value = serde_json::from_str(&full_text(&task)).unwrap();

        let request = file["chapters"][0]["beats"][0]["chat"]["user"].as_str().unwrap();
        assert_eq!(request.matches(id).count(), 1, "{request}");
    }
}

#[test]
fn long_wordings_beside_a_record_take_the_spare_rows() {
    for (first, retry, sizes) in [
        ("Leave at the back door", "Drop it by the rear entrance", &SIZES[1..]),
        ("Ring the bell at the loading bay and wait", "Wait at the loading bay after ringing the bell", &SIZES[3..]),
    ] {
        let task = json!({ "id": "o-1", "tool": "ship", "args": { "depot": "Leeds-North", "note": first } });
        let rewording = json!({ "model-rewords": { "retry": { "note": retry } } });
        let run = json!({ "task": task, "strategy": "pinned-key", "fault": "lost-ack", "whatIf": [rewording] });

        let app = present(&json!([own_page(&run)]), Appearance::default());

        for size in sizes {
            let stage = Stage::of(&app, *size);
            let agent = stage.agent().join(" ").replace("┃ ", "");
            assert_eq!(agent.matches(first).count(), 3, "written, saved and resent\n{}", stage.screen);
            assert!(agent.contains(retry), "{}", stage.screen);
            assert!(!stage.has_scrolled(), "{}", stage.screen);
        }
    }
}

#[test]
fn no_frame_of_redelivery_speaks_of_one_charge_above_two() {
    let mut app = page_named("Redelivery");
    app.replace_medium(Medium::Page);
    let schedule = app.lesson_state().page_schedule(&[app.trace()]);

    let frames = (0..20).map(|step| {
        app.show_position(Some(schedule.position(schedule.duration() * step / 20)));
        screen(&app)
    });

    let with_duplicate: Vec<String> = frames.filter(|shown| shown.contains("DUPLICATE")).collect();
    assert_ne!(with_duplicate, [] as [String; 0]);
    for shown in with_duplicate {
        assert!(!shown.contains("one charge"), "{shown}");
    }
}

#[test]
fn long_wordings_without_a_record_take_the_spare_rows() {
    let [first, retry] =
        ["Ring the bell at the loading bay and wait", "Wait at the loading bay after ringing the bell"];
    let task = json!({ "id": "o-1", "tool": "ship", "args": { "depot": "Leeds", "note": first } });
    let rewording = json!({ "model-rewords": { "retry": { "note": retry } } });
    let run = json!({ "task": task, "strategy": "hashed-key", "fault": "lost-ack", "whatIf": [rewording] });
    for page in [own_page(&run), json!({ "run": run, "at": "end", "headline": "Look." })] {
        let app = present(&json!([page]), Appearance::default());

        for size in &SIZES[1..] {
            let stage = Stage::of(&app, *size);
            let agent = stage.agent().join(" ");
            assert!(agent.contains(first) && agent.contains(retry), "{}", stage.screen);
        }
    }
}

#[test]
fn unsent_words_are_struck_out_and_called_ignored_and_have_no_key_beside_them() {
    let mut app = page_named("Pin the key");
    forward(&mut app);

    for size in SIZES {
        let buffer = paint(&app, size);
        let stage = Stage::on(&buffer);
        let row = stage.rows.iter().find(|row| row.agent.contains("Bill for")).expect(&stage.screen);
        assert_eq!(buffer[find(&stage.screen, "Bill for")].modifier, Modifier::CROSSED_OUT);
        assert!(row.agent.ends_with("ignored"), "{}", stage.screen);
        assert!(!row.in_flight.contains("same key"), "{}", stage.screen);
    }
}

#[test]
fn no_caption_spells_out_a_key_that_the_arrows_show_by_its_short_name() {
    for name in ["A new key per attempt", "A hashed key", "Two equal invoices"] {
        let mut app = page_named(name);
        let key = app.trace().key_text(app.trace().ledger()[0].key.unwrap());

        while app.clock_time().as_ms() > 0 {
            press(&mut app, "[");

            assert!(!screen(&app).contains(&key), "{}", screen(&app));
        }
    }
}

#[test]
fn a_gauge_separates_every_countdown_from_a_sentence() {
    let bare_time = Regex::new(r"(harness|sends|key|invoice)[^▰▱]* \d+ s( left)?$").unwrap();
    for (chapter, turns) in [("Pin the key", 1), ("No key at all", 0), ("A hashed key", 0)] {
        let mut app = page_named(chapter);
        for _ in 0..turns {
            forward(&mut app);
        }

        let mut gauges = 0;
        while app.clock_time().as_ms() > 0 {
            press(&mut app, "[");

            for entry in SIZES.into_iter().flat_map(|size| Stage::of(&app, size).agent()) {
                assert!(!bare_time.is_match(&entry), "{entry}");
                gauges += usize::from(entry.contains('▰'));
            }
        }
        assert!(gauges > 0);
    }
}

#[test]
fn the_request_that_a_question_names_is_in_view() {
    let mut app = page_where(|lesson| is_question(lesson) && &*lesson.beat().title == "A late request");
    for keys in ["", "v 1"] {
        press(&mut app, keys);
        for size in (18..=24).flat_map(|rows| [(60, rows), (80, rows)]) {
            let shown = text(&paint(&app, size));

            assert!(shown.contains("Request 1 is slow"), "{shown}");
            assert!(shown.lines().any(|row| row.contains("attempt 1") && row.contains("request 1")), "{shown}");
            assert!(shown.lines().any(|row| row.contains("00:39") && row.contains("completed")), "{shown}");
        }
    }
}
