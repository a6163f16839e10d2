//! Labels keep their meaning in a window of 60x18.

use retryscope_screen::app::App;

use super::{forward, lesson, page_named};
use crate::tui::paint::{open_file, paint, press, press_unchecked, text};

fn small(app: &App) -> String {
    text(&paint(app, (60, 18)))
}

#[test]
fn a_title_below_its_run_points_up_to_it() {
    let mut app = page_named("A timeout");
    forward(&mut app);

    let shown = small(&app);

    assert!(shown.contains("╰ ▲ The response is lost") && shown.contains("╰ ▲ The request is lost"), "{shown}");
}

#[test]
fn the_headings_of_the_summary_keep_apart() {
    let mut app = lesson();
    press(&mut app, "End");

    let shown = small(&app);

    let headings = shown.lines().find(|row| row.ends_with("pinned key") && row.contains("retry")).expect(&shown);
    assert_eq!(headings.split("  ").filter(|heading| !heading.trim().is_empty()).count(), 4, "{shown}");
    assert!(!shown.contains("then new"), "{shown}");
}

#[test]
fn a_copy_is_named_in_words() {
    let fault = r#"[{"call": 1, "request": {"copies": 4, "apart": "1s"}}]"#;
    for circumstances in ["", r#""second-worker""#] {
        let file = format!(r#"{{"strategy": "naive-retry", "fault": {fault}, "whatIf": [{circumstances}]}}"#);
        let mut app = open_file(&file);

        press(&mut app, "End");

        assert!(small(&app).contains("copy") && !small(&app).contains("1c"), "{}", small(&app));
    }
}

#[test]
fn the_name_of_a_service_says_that_it_is_one() {
    for keys in ["", "w", "x", "c", "s"] {
        let mut app = open_file(r#"{"strategy": "naive-retry", "fault": "lost-ack", "contract": "stripe-v1"}"#);

        press_unchecked(&mut app, keys);

        assert!(small(&app).contains("service: stripe-v1"), "{}", small(&app));
    }
}
