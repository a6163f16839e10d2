//! The two pages on which a person decides.

use retryscope_screen::app::App;

use super::{forward, page_where};
use crate::tui::paint::{SIZE, paint, press, screen, text, words};

fn mistake() -> App {
    page_where(|lesson| lesson.title().contains("Why must the person wait?"))
}

fn assert_in_order(shown: &str, parts: &[&str]) {
    let mut rest = shown;
    for part in parts {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("{part} is missing or out of order\n{shown}")).1;
    }
}

#[test]
fn the_mistake_leads_from_the_early_look_to_the_second_charge() {
    let app = mistake();
    for size in [SIZE, (120, 40), (200, 55)] {
        let shown = text(&paint(&app, size));
        assert_in_order(
            &shown,
            &["╭ Person", "waits 10 s", "finds nothing", "again", "failed", "ch_1", "ch_2", "2 charges"],
        );
    }
}

#[test]
fn the_fix_has_the_same_layout_and_one_charge() {
    let mut app = mistake();
    let heads = |app: &App| {
        screen(app).lines().enumerate().find(|(_, row)| row.contains("╭ Person")).map(|(y, row)| (y, row.to_owned()))
    };
    let before = heads(&app).expect("a Person column");
    forward(&mut app);
    assert_eq!(heads(&app), Some(before));
    assert_in_order(&screen(&app), &["waits 90 s", "02:01", "finds ch_1", "completed", "unknown", "1 charge"]);
}

#[test]
fn why_blames_the_early_look_and_its_fix_is_to_wait() {
    let mut app = mistake();
    press(&mut app, "w");
    let shown = words(&text(&paint(&app, (120, 40))));
    assert!(shown.contains("The person looked before request 1 took effect"), "{shown}");
    // The fix covers the slowest request of the safety check, and not only this run's.
    assert!(shown.contains("must first wait as long as a request can take, here 1 h."), "{shown}");
}

#[test]
fn why_explains_the_wait() {
    let mut app = mistake();
    forward(&mut app);
    press(&mut app, "w");
    let shown = words(&text(&paint(&app, (120, 40))));
    assert!(shown.contains("The person waited 90 s, found ch_1"), "{shown}");
}
