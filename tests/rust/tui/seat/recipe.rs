//! The advice's recipe on a phone that is too short for it.

use retryscope_core::lesson::outline::code_outline;
use retryscope_core::recipe;
use retryscope_screen::app::seat::SeatTemplate;
use retryscope_screen::screens::challenges::state::Challenges;

use super::Phone;
use crate::tui::paint::sampled;

/// The sizes of a seat at 320x454 and at 568x320.
const SHORT_PHONES: [(u16, u16); 2] = [(44, 17), (47, 18)];
const TITLE: &str = "the recipe";
const PROMPT: &str = r#""next page" continues the recipe."#;

/// The recipe does not wait for the advice's search, so none is run.
fn on_recipe(size: (u16, u16)) -> Phone {
    let mut phone = Phone::new(&SeatTemplate::new(&Challenges::default()), size);
    phone.keys("Esc y = ← → = Enter Enter");
    assert!(phone.text().contains(TITLE), "{}", phone.text());
    phone
}

/// Follows the prompt for as long as there is one.
fn screenfuls(phone: &mut Phone) -> Vec<String> {
    let mut screenfuls = vec![phone.text()];
    while phone.text().contains(PROMPT) {
        phone.press("Enter");
        screenfuls.push(phone.text());
    }
    screenfuls
}

#[test]
fn every_statement_of_the_recipe_can_be_reached_at_any_size() {
    let sizes =
        [44, 50, 58, 59, 60, 80, 132].into_iter().flat_map(|columns| (16..=30).map(move |rows| (columns, rows)));
    for size in SHORT_PHONES.into_iter().chain(sampled(sizes, 11)) {
        let shown = screenfuls(&mut on_recipe(size)).join("\n");

        let statements = code_outline().lines.iter().map(|line| line.split('#').next().unwrap());
        let mut shown_words = shown.split(|c: char| !c.is_alphanumeric());
        for word in
            statements.flat_map(|line| line.split(|c: char| !c.is_alphanumeric())).filter(|word| !word.is_empty())
        {
            assert!(shown_words.any(|other| other == word), "{word} at {size:?}\n{shown}");
        }
        assert!(shown.contains("4  Ask") && shown.contains(recipe::COMMAND), "{size:?}\n{shown}");
        assert!(!shown.contains("hidden") && !shown.contains('…'), "{size:?}\n{shown}");
    }
}

#[test]
fn back_retraces_the_screenfuls_and_the_last_one_leads_to_the_questions() {
    let mut phone = on_recipe(SHORT_PHONES[0]);
    let forward = screenfuls(&mut phone);
    assert!(forward.len() > 1);

    for earlier in forward.iter().rev().skip(1) {
        phone.press("Esc");
        assert_eq!(phone.text(), *earlier);
    }
    screenfuls(&mut phone);
    phone.press("Enter");

    assert!(phone.text().contains("Does the service accept"), "{}", phone.text());
}

#[test]
fn one_press_goes_back_after_the_window_has_grown() {
    for (size, key) in [((44, 24), "Esc"), ((44, 24), "←"), ((100, 40), "Esc"), ((100, 40), "←")] {
        let mut phone = on_recipe(SHORT_PHONES[0]);
        assert!(screenfuls(&mut phone).len() > 2);
        phone.size = size;
        let last = phone.text();

        phone.keys(key);

        assert_ne!(phone.text(), last, "{key} at {size:?}");
    }
}
